//! Measures a sorted page of documents as an application gets it: the filter from a server, then its own query.

use super::{
    application::{FOLDER, READ, send_items, start_server},
    client::{Client, request},
    server::Server,
};
use crate::{
    measure::{self, Spread, count, shown},
    report::Report,
    world::{DatabaseKind, World},
};
use anyhow::{Context, ensure};
use charter_test_services::Postgres;
use serde_json::{Value, json};
use sqlx::{Connection, PgConnection};

/// The statements are those that the manual prints.
const MANUAL: &str = concat!(
    include_str!("../../../../../docs/integrate/first-app.md"),
    include_str!("../../../../../docs/integrate/lists-in-sql.md"),
);
const DOCUMENTS: usize = 100_000;
const FOLDERS: usize = 2_000;
const TOP_FOLDERS: usize = 20;
const PAGE_ROWS: usize = 50;
/// A page takes milliseconds, so each repeat has many.
const PAGES_PER_REPEAT: usize = 20;
const PAGE_NANOS_MAX: f64 = 25e6;

/// A document, from which all else about it follows.
#[derive(Debug, Clone, Copy)]
struct Document(usize);

impl Document {
    fn all() -> impl Iterator<Item = Self> {
        (0..DOCUMENTS).map(Self)
    }

    fn id(self) -> String {
        format!("document-{}", self.0)
    }

    fn folder_id(self) -> String {
        format!("folder-{}", self.0 % FOLDERS)
    }

    /// A prime factor gives each document another time, in an order unlike that of the folders.
    const fn updated(self) -> i64 {
        (self.0 * 7_919 % DOCUMENTS) as i64
    }

    /// The reader's group has a grant on every second top folder.
    const fn is_in_readable_folder(self) -> bool {
        self.0.is_multiple_of(2)
    }

    /// An exception has its inheritance off in a readable folder, and is shared with the reader in another.
    const fn is_exception(self) -> bool {
        self.0.is_multiple_of(199)
    }

    const fn is_readable(self) -> bool {
        self.is_in_readable_folder() != self.is_exception()
    }
}

/// Measures the first page in each database.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = start_server(world)?;
    send_items(&server, &library(), "created")?;
    server.wait_for_tables()?;
    let readable = Document::all().filter(|document| document.is_readable()).count();
    report.section("Lists in SQL");
    report.paragraph(&format!(
        "A user may read {readable} of {DOCUMENTS} documents in {FOLDERS} folders. A page is the {PAGE_ROWS} that were \
         updated last. For each page, an integration asks for the filter again, over HTTP."
    ));
    if world.options.databases.contains(&DatabaseKind::Sqlite) {
        measure_sqlite(report, world, &server)?;
    }
    if world.options.databases.contains(&DatabaseKind::Postgres) {
        match Postgres::start_durable() {
            Ok(postgres) => measure_postgres(report, world, &server, &postgres)?,
            Err(error) => report.paragraph(&format!("PostgreSQL was not measured: {error:#}.")),
        }
    }
    Ok(())
}

/// Returns the items that create the users, folders, documents and grants.
fn library() -> Vec<Value> {
    let grant = |subject: &str, scope: String| {
        let grant = json!({"subject": subject, "permissions": [READ], "scope": scope});
        json!({"grant": grant})
    };
    let mut items = vec![
        json!({"user": {"external_id": "reader"}}),
        json!({"user": {"external_id": "author"}}),
        json!({"group": {"slug": "readers"}}),
        json!({"member": {"group": "readers", "user": "reader"}}),
    ];
    for number in 0..FOLDERS {
        let name = format!("folder-{number}");
        let is_top = number < TOP_FOLDERS;
        let parent =
            if is_top { FOLDER.to_owned() } else { format!("folder:folder-{}", number % TOP_FOLDERS) };
        items.push(json!({"object": {"type": "folder", "external_id": name, "parent": parent}}));
        if is_top && number.is_multiple_of(2) {
            items.push(grant("group:readers", format!("folder:{name}")));
        }
    }
    for document in Document::all() {
        let id = document.id();
        let parent = format!("folder:{}", document.folder_id());
        let inherits = !(document.is_exception() && document.is_in_readable_folder());
        let object = json!({"type": "doc", "external_id": id, "parent": parent, "owner": "author", "inherits": inherits});
        items.push(json!({"object": object}));
        if document.is_exception() && !document.is_in_readable_folder() {
            items.push(grant("user:reader", format!("doc:{id}")));
        }
    }
    items
}

/// Returns the block of the manual that is saved under a name.
fn statements(name: &str) -> anyhow::Result<&'static str> {
    let block =
        MANUAL.split_once(&format!("```sql\n-- {name}\n")).and_then(|(_, rest)| rest.split_once("```"));
    Ok(block.with_context(|| format!("the manual has no {name}"))?.0.trim_start_matches("PREPARE list AS\n"))
}

fn measure_sqlite(report: &mut Report, world: &World<'_>, server: &Server) -> anyhow::Result<()> {
    let folder = world.private_folder()?;
    let mut connection = rusqlite::Connection::open(folder.path().join("docs.db"))?;
    let transaction = connection.transaction()?;
    transaction.execute_batch(statements("table.sql")?)?;
    transaction.execute("DELETE FROM docs", ())?;
    for document in Document::all() {
        let row = (document.id(), document.folder_id(), document.updated());
        transaction.execute("INSERT INTO docs VALUES (?, ?, ?)", row)?;
    }
    transaction.commit()?;
    let mut list = connection.prepare(statements("sqlite.sql")?)?;
    measure_pages(report, world, server, "SQLite", |filter| {
        Ok(list.query_map([filter], |row| row.get(0))?.collect::<Result<_, _>>()?)
    })
}

fn measure_postgres(
    report: &mut Report,
    world: &World<'_>,
    server: &Server,
    postgres: &Postgres,
) -> anyhow::Result<()> {
    let database = postgres.database("lists")?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let mut connection = runtime.block_on(async {
        let mut connection = PgConnection::connect(&database.owner_url).await?;
        sqlx::raw_sql(statements("table.sql")?).execute(&mut connection).await?;
        sqlx::raw_sql("TRUNCATE docs").execute(&mut connection).await?;
        let line = |document: Document| {
            format!("{}\t{}\t{}\n", document.id(), document.folder_id(), document.updated())
        };
        let mut copy = connection.copy_in_raw("COPY docs FROM STDIN").await?;
        copy.send(Document::all().map(line).collect::<String>().into_bytes()).await?;
        copy.finish().await?;
        sqlx::raw_sql("VACUUM ANALYZE docs").execute(&mut connection).await?;
        anyhow::Ok(connection)
    })?;
    let list = statements("list.sql")?;
    measure_pages(report, world, server, "PostgreSQL", |filter| {
        Ok(runtime.block_on(sqlx::query_scalar(list).bind(filter).fetch_all(&mut connection))?)
    })
}

/// Measures pages, and fails unless each has the right rows. `query` gets the filter as JSON.
fn measure_pages(
    report: &mut Report,
    world: &World<'_>,
    server: &Server,
    database: &str,
    mut query: impl FnMut(&str) -> anyhow::Result<Vec<String>>,
) -> anyhow::Result<()> {
    let question = json!({"user": "reader", "permission": READ, "type": "doc"});
    let question = request("/api/v1/filter", &server.service_token, Some(&question));
    let mut client = Client::connect(server.port())?;
    let expected = first_page();
    let mut filter_bytes = 0;
    let mut asking = Vec::new();
    let mut querying = Vec::new();
    for _ in 0..usize::from(world.options.repeats) * PAGES_PER_REPEAT {
        let (filter, nanos) = measure::once(|| client.ask(&question).map(|filter: Value| filter.to_string()));
        let filter = filter?;
        asking.push(nanos);
        let (page, nanos) = measure::once(|| query(&filter));
        querying.push(nanos);
        ensure!(page? == expected, "{database} returned a wrong page");
        filter_bytes = filter.len();
    }
    let both = Spread::of(asking.iter().zip(&querying).map(|(filter, page)| filter + page).collect());
    report.head(&[database, "time"]);
    report.row(&[format!("the filter, of {} bytes", count(filter_bytes as f64)), shown(Spread::of(asking))]);
    report.row(&["the query".to_owned(), shown(Spread::of(querying))]);
    report.row(&["both".to_owned(), shown(both)]);
    report.paragraph("");
    let what = format!("a sorted page with its filter, on {database}");
    report.goal(&what, "≤ 25 ms", &shown(both), both.median <= PAGE_NANOS_MAX);
    Ok(())
}

fn first_page() -> Vec<String> {
    let mut readable: Vec<Document> = Document::all().filter(|document| document.is_readable()).collect();
    readable.sort_unstable_by_key(|document| std::cmp::Reverse(document.updated()));
    readable.into_iter().take(PAGE_ROWS).map(Document::id).collect()
}
