//! On random worlds, the manual's statements select exactly the allowed objects: on SQLite, on PostgreSQL, and there
//! with row-level security. Every second world has ceilings.

use charter_events::ObjectId;
use charter_policy::{FilterQuery, FilterReader, Page, Policy};
use charter_test_services::Database;
use charter_testkit::{
    model::{ListQuestion, World},
    random::History,
};
use serde_json::json;
use sqlx::{Connection as _, PgConnection};

const MANUAL: &str = concat!(
    include_str!("../../../docs/integrate/first-app.md"),
    include_str!("../../../docs/integrate/lists-in-sql.md"),
);
const PAGE_ROWS: usize = 50;
/// Ids that a careless statement or comparison would confuse or break on.
const AWKWARD_IDS: [&str; 12] =
    ["NULL", "null", "1", "01", "1.0", "o'brien", "\"", "a\\", "{a,b}", "a", "A", "') OR true --"];

/// Returns the block of the manual that is saved under a name.
fn statements(name: &str) -> &'static str {
    let (_, rest) = MANUAL.split_once(&format!("```sql\n-- {name}\n")).unwrap();
    rest.split_once("```").unwrap().0
}

/// A row of the table `docs`.
struct Row {
    id: String,
    folder_id: Option<String>,
    updated: i64,
}

/// The objects of one type in a random world, and questions about them.
struct Case {
    label: String,
    rows: Vec<Row>,
    pages: Vec<ExpectedPage>,
}

struct ExpectedPage {
    /// The filter as JSON.
    filter: String,
    ids: Vec<String>,
}

/// A random world with the ids that an application has for its objects.
struct Application {
    history: History,
    policy: Policy,
    world: World,
}

impl Application {
    fn of(seed: u64) -> Self {
        let history = History::long(seed, 200);
        let history = if seed % 2 == 1 { history.with_ceilings() } else { history };
        let events = history.events();
        let mut policy = Policy::new();
        for (meta, event) in &events {
            policy.apply(meta, event).unwrap();
        }
        Self { history, policy, world: World::of(events.iter().map(|(_, event)| event)) }
    }

    fn id_of(&self, object: ObjectId) -> String {
        let number = self.world.objects.iter().position(|known| known.id == object).unwrap();
        AWKWARD_IDS.get(number).map_or_else(|| object.to_string(), ToString::to_string)
    }

    fn case(&self, object_type: &str) -> Case {
        let objects = (0..).zip(self.policy.objects_of_type(object_type, None));
        let rows = objects.map(|(updated, object)| Row {
            id: self.id_of(object.id),
            folder_id: object.parent.map(|folder| self.id_of(folder)),
            updated,
        });
        let questions = self.history.list_questions(&self.world, 30);
        let of_type = questions.iter().filter(|question| question.object_type == object_type);
        Case {
            label: format!("seed {}, {object_type}", self.history.seed),
            rows: rows.collect(),
            pages: of_type.map(|question| self.page(question)).collect(),
        }
    }

    fn page(&self, question: &ListQuestion) -> ExpectedPage {
        let ListQuestion { user, key, object_type, within } = question;
        let now = self.history.now;
        let query = FilterQuery { user: *user, permission: key, object_type, within: *within };
        let found = self.policy.container_filter(&query, None, FilterReader::Unrestricted, now).unwrap();
        // The manual's table has one column for all parents, and no two objects here have the same id.
        let mut filter = found.base;
        filter.parents.extend(found.container_parents.into_values().flatten());
        let filter = filter.map_ids(|object| self.id_of(object));
        let allowed = self.policy.allowed_objects(*user, key, object_type, now, Page::ALL).objects;
        let lies_within =
            |object: &ObjectId| within.is_none_or(|folder| self.policy.is_below(*object, folder));
        let newest_first = allowed.into_iter().rev().filter(lies_within);
        let filter = json!({
            "all": filter.all, "top": filter.top, "parents": filter.parents, "allow": filter.allow, "deny": filter.deny,
        });
        ExpectedPage {
            filter: filter.to_string(),
            ids: newest_first.take(PAGE_ROWS).map(|object| self.id_of(object)).collect(),
        }
    }
}

/// Returns the cases of 40 worlds, and of 400 with `CHARTER_TEST_FULL=1`. Each part of the condition is in some.
fn cases() -> Vec<Case> {
    let worlds = if std::env::var_os("CHARTER_TEST_FULL").is_some() { 400 } else { 40 };
    let cases_of = |application: Application| ["folder", "server", "world"].map(|of| application.case(of));
    let cases: Vec<Case> = (0..worlds).map(Application::of).flat_map(cases_of).collect();
    for part in [r#""all":true"#, r#""top":true"#, r#""parents":[""#, r#""allow":[""#, r#""deny":[""#] {
        assert!(cases.iter().flat_map(|case| &case.pages).any(|page| page.filter.contains(part)), "{part}");
    }
    cases
}

#[test]
fn filter_selects_the_allowed_rows_on_sqlite() {
    let connection = rusqlite::Connection::open_in_memory().unwrap();
    connection.execute_batch(statements("table.sql")).unwrap();
    let mut list = connection.prepare(statements("sqlite.sql")).unwrap();
    for case in cases() {
        connection.execute("DELETE FROM docs", ()).unwrap();
        for row in &case.rows {
            connection
                .execute("INSERT INTO docs VALUES (?, ?, ?)", (&row.id, &row.folder_id, row.updated))
                .unwrap();
        }
        for page in &case.pages {
            let rows = list.query_map([&page.filter], |row| row.get(0)).unwrap();
            let ids: Vec<String> = rows.map(Result::unwrap).collect();
            assert_eq!(ids, page.ids, "{}: {}", case.label, page.filter);
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn filter_selects_the_allowed_rows_on_postgres_also_by_a_policy() {
    let database = Database::fresh("filter").unwrap();
    let mut owner = PgConnection::connect(&database.owner_url).await.unwrap();
    for name in ["table.sql", "policy.sql"] {
        sqlx::raw_sql(statements(name)).execute(&mut owner).await.unwrap();
    }
    // The policy does not bind a superuser, so only the query's own condition selects there.
    let mut superuser = PgConnection::connect(&database.superuser_url()).await.unwrap();
    sqlx::query("SET synchronous_commit = off").execute(&mut superuser).await.unwrap();
    let list = statements("list.sql").strip_prefix("PREPARE list AS\n").unwrap();
    for case in cases() {
        replace_rows(&mut superuser, &case.rows).await;
        for page in &case.pages {
            let query = sqlx::query_scalar(list).bind(page.filter.as_str());
            let by_condition: Vec<String> = query.fetch_all(&mut superuser).await.unwrap();
            let by_policy = page_by_policy(&mut owner, &page.filter).await;
            assert_eq!(by_condition, page.ids, "{}: {}", case.label, page.filter);
            assert_eq!(by_policy, page.ids, "{}: {}", case.label, page.filter);
        }
    }
    replace_rows(&mut superuser, &[Row { id: "plan".to_owned(), folder_id: None, updated: 1 }]).await;
    let after_the_transaction = sqlx::query("SELECT id FROM docs").fetch_all(&mut owner).await;
    assert!(after_the_transaction.is_err(), "a filter must not stay in its connection");
    database.remove().unwrap();
}

async fn replace_rows(connection: &mut PgConnection, rows: &[Row]) {
    sqlx::query("DELETE FROM docs").execute(&mut *connection).await.unwrap();
    for row in rows {
        let insert = sqlx::query("INSERT INTO docs VALUES ($1, $2, $3)");
        let insert = insert.bind(row.id.as_str()).bind(row.folder_id.as_deref()).bind(row.updated);
        insert.execute(&mut *connection).await.unwrap();
    }
}

async fn page_by_policy(connection: &mut PgConnection, filter: &str) -> Vec<String> {
    let mut transaction = connection.begin().await.unwrap();
    let set = sqlx::query("SELECT set_config('charter.filter', $1, true)").bind(filter);
    set.execute(&mut *transaction).await.unwrap();
    let page = sqlx::query_scalar("SELECT id FROM docs ORDER BY updated DESC, id LIMIT 50");
    let ids = page.fetch_all(&mut *transaction).await.unwrap();
    transaction.commit().await.unwrap();
    ids
}
