//! What bounds commands: bare axum in front of the real writer, without authentication, names to resolve, real
//! responses, the access log or the Merkle tree. The tables follow afterwards, with both cores to themselves.

use super::{
    bare_commands::Grant,
    client::request,
    commands::{BARE_SECONDS, start_bare},
    fleet::{Fleet, Log},
    load::Requests,
    process::Process,
    server::installation,
};
use crate::{
    logs::timed,
    measure::{Spread, count, ratio},
    report::Report,
    world::World,
};
use anyhow::Context;
use axum::{Json, Router, http::StatusCode, routing::post, serve::ListenerExt};
use charter_commands::IssueGrant;
use charter_control::{Engine, EngineConfig, Operations, Projector, ProjectorConfig, Request, RequestMeta};
use charter_events::{Affects, ChildTypes, Content, Effect, Scope, Subject, Via};
use charter_policy::Caller;
use charter_store_postgres::PostgresStore;
use charter_store_sqlite::SqliteStore;
use charter_testkit::{
    Rng,
    workload::{ROLES, RbacW},
};
use std::{
    collections::HashSet,
    net::Ipv4Addr,
    path::Path,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{net::TcpListener, runtime::Runtime};

const SECONDS: f64 = 2.0;
/// More than a writer accepts in that time.
const COMMANDS_MAX: usize = 200_000;
/// As in a server.
const FOLLOW_EVERY: Duration = Duration::from_millis(25);
const TABLES_POLL: Duration = Duration::from_millis(20);
const TABLES_TIMEOUT: Duration = Duration::from_secs(300);

pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    report.section(&format!("What bounds commands at {}", world.name));
    report.paragraph(
        "Bare axum in front of the real writer, and afterwards the tables alone. A lasting load needs both, on the \
         same cores.",
    );
    report.head(&["what", "the writer, per second", "ratio to bare axum", "the tables, per second", "ratio"]);
    let mut writers = BareWriters::new(world);
    let folder = world.private_folder()?;
    let bare = start_bare("bare-commands", folder.path().join("bare.db").as_os_str())?;
    writers.compare(report, "SQLite", &Log::Sqlite(&installation(world)?), &bare)?;
    let Some(mut fleet) = Fleet::install(report, world)? else { return Ok(()) };
    fleet.grow_to(world, 3, &[])?;
    let bare = start_bare("bare-postgres", fleet.postgres.admin_url().as_ref())?;
    writers.compare(report, "one writer on PostgreSQL", &fleet.stop(1), &bare)?;
    writers.compare(report, "three writers on PostgreSQL", &fleet.stop(3), &bare)?;
    report.paragraph("");
    Ok(())
}

/// Commands a second.
struct Rates {
    writer: f64,
    /// It includes loading the snapshot at which the tables are.
    tables: f64,
}

type Grants = Arc<Mutex<Vec<IssueGrant>>>;

/// Issues a new grant for each request, whatever that names.
struct BareWriters<'a> {
    world: &'a World<'a>,
    new_grants: Box<dyn Iterator<Item = IssueGrant> + 'a>,
    unused: Grants,
}

impl<'a> BareWriters<'a> {
    fn new(world: &'a World<'a>) -> Self {
        Self { world, new_grants: Box::new(new_grants(world)), unused: Grants::default() }
    }

    fn compare(
        &mut self,
        report: &mut Report,
        place: &str,
        log: &Log<'_>,
        bare: &Process,
    ) -> anyhow::Result<()> {
        let grant = serde_json::json!({"subject": "", "role": "", "scope": ""});
        let requests =
            Requests::repeatable(&self.world.folder, &[request("/api/v1/grants", "", Some(&grant))])?;
        for callers in [1, 64] {
            let mut of_writer = Vec::new();
            let mut of_tables = Vec::new();
            let mut limits = Vec::new();
            for _ in 0..self.world.options.repeats {
                limits.push(requests.load(bare.port, callers, BARE_SECONDS)?.per_second);
                let rates = self.measure(log, &requests, callers)?;
                of_writer.push(rates.writer);
                of_tables.push(rates.tables);
            }
            let mut cells = vec![format!("{place}, {callers} at a time")];
            for rates in [of_writer, of_tables] {
                let share = Spread::of_ratios(&rates, &limits);
                cells.extend([Spread::of(rates).text(count), share.text(ratio)]);
            }
            report.row(&cells);
        }
        Ok(())
    }

    fn measure(&mut self, log: &Log<'_>, requests: &Requests, callers: usize) -> anyhow::Result<Rates> {
        self.refill()?;
        let copy;
        let runtime = Runtime::new()?;
        let engines = match log {
            Log::Sqlite(installation) => {
                copy = self.world.copy_of(installation)?;
                vec![runtime.block_on(on_sqlite(copy.path()))?]
            }
            Log::Postgres { url, folders } => runtime.block_on(on_postgres(url, folders))?,
        };
        let serving =
            engines.iter().map(|engine| runtime.block_on(serve(engine.clone(), Arc::clone(&self.unused))));
        let ports: Vec<u16> = serving.collect::<anyhow::Result<_>>()?;
        let first = engines[0].version();
        let writer = requests.load_all(&ports, callers, SECONDS)?.per_second;
        runtime.block_on(async {
            let updating = tokio::time::timeout(TABLES_TIMEOUT, timed(update_tables(&engines[0])));
            let ((), nanos) = updating.await.context("the tables did not catch up")??;
            let commands = engines[0].version().get() - first.get();
            for engine in &engines {
                engine.close().await;
            }
            Ok(Rates { writer, tables: commands as f64 / nanos * 1e9 })
        })
    }

    fn refill(&mut self) -> anyhow::Result<()> {
        let mut unused = self.unused.lock().ok().context("a handler panicked")?;
        let missing = COMMANDS_MAX - unused.len();
        unused.extend(self.new_grants.by_ref().take(missing));
        Ok(())
    }
}

async fn on_sqlite(folder: &Path) -> anyhow::Result<Engine> {
    let store = SqliteStore::open(folder, charter_store_sqlite::Access::Server).await?;
    Ok(Engine::start(store, EngineConfig::default()).await?.0)
}

async fn on_postgres(url: &str, folders: &[&Path]) -> anyhow::Result<Vec<Engine>> {
    let config = || EngineConfig { follow_every: Some(FOLLOW_EVERY), ..EngineConfig::default() };
    let mut engines = Vec::new();
    for folder in folders {
        let store =
            PostgresStore::open(&url.parse()?, folder, charter_store_postgres::Access::Server).await?;
        // This leaves a snapshot at the head, so that neither the start nor the tables replay beside the load.
        Engine::start(store.clone(), config()).await?.0.close().await;
        engines.push(Engine::start(store, config()).await?.0);
    }
    Ok(engines)
}

/// Serves until the runtime ends, and returns the port.
async fn serve(engine: Engine, grants: Grants) -> anyhow::Result<u16> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let port = listener.local_addr()?.port();
    let router = Router::new().route("/api/v1/grants", post(move |sent| issue(engine, grants, sent)));
    // Without the option a response is only slower, which the figures would show.
    let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
    tokio::spawn(async move { axum::serve(listener, router).await });
    Ok(port)
}

async fn issue(engine: Engine, grants: Grants, sent: Json<Grant>) -> Result<Json<Grant>, StatusCode> {
    let grant = grants.lock().ok().and_then(|mut grants| grants.pop()).ok_or(StatusCode::GONE)?;
    // A request may name what another server has just created.
    if !engine.sync().await {
        return Err(StatusCode::SERVICE_UNAVAILABLE);
    }
    let request = Request::new(Caller::of(RbacW::user_id(0)), grant.into(), RequestMeta::new(Via::Api));
    engine.submit(request).await.map(|_| sent).map_err(|_| StatusCode::CONFLICT)
}

async fn update_tables(engine: &Engine) -> anyhow::Result<()> {
    Arc::new(Projector::new(engine, Operations::new(engine.clone()), ProjectorConfig::default())).start();
    while engine
        .store()
        .generations()
        .await?
        .iter()
        .any(|one| one.active && one.checkpoint.offset < engine.version())
    {
        tokio::time::sleep(TABLES_POLL).await;
    }
    Ok(())
}

/// The writer refuses a grant that exists.
fn new_grants(world: &World<'_>) -> impl Iterator<Item = IssueGrant> {
    let rbac = RbacW::new(world.size, world.options.seed);
    let mut rng = Rng::part(world.options.seed, 101, 0);
    let mut granted = HashSet::new();
    let draw = move || {
        let user = rng.below(super::grants::USERS.min(rbac.user_count()));
        let role = rng.below(ROLES);
        let object = rng.between(rbac.folder_count(), rbac.object_count() - 1);
        let may_exist = rbac.grants_on(object).iter().any(|grant| !grant.to_group && grant.subject == user);
        (!may_exist && granted.insert((user, role, object))).then(|| IssueGrant {
            subject: Subject::User(RbacW::user_id(user)),
            content: Content::Role(RbacW::role_id(role)),
            scope: Scope::Object(RbacW::object_id(object)),
            effect: Effect::Allow,
            not_before: None,
            expires_at: None,
            affects: Affects::All,
            child_types: ChildTypes::All,
        })
    };
    std::iter::repeat_with(draw).flatten()
}
