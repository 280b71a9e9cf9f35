//! Servers of two releases share a store, and the later release has raised the version of the history's tables.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_commands::{CreateGroup, RecoverAdministrator};
use charter_control::{Config, ControlPlane, OnBuilt, Request, RequestMeta};
use charter_events::Via;
use charter_policy::{Caller, Policy};
use charter_store::{MemoryStore, Operation, OperationState, Query, Store};
use charter_store_postgres::PostgresStore;
use charter_store_sqlite::SqliteStore;
use charter_tables::{
    AUDIT_HISTORY, ApplyError, Changes, DIRECTORY, PROJECTIONS, Projection, RecordedEvent, Spec,
};
use charter_test_services::Database;
use charter_testkit::ids::{profile, shown, user};
use charter_tests::eventually;
use std::{
    sync::{Arc, LazyLock},
    time::Duration,
};
use uuid::Uuid;

const WAIT_SECONDS_MAX: u64 = 60;

static LATER_HISTORY: LazyLock<Spec> =
    LazyLock::new(|| Spec { version: AUDIT_HISTORY.version + 1, ..AUDIT_HISTORY });

struct LaterHistory;

impl Projection for LaterHistory {
    fn spec(&self) -> &'static Spec {
        &LATER_HISTORY
    }

    fn apply(
        &self,
        before: &Policy,
        recorded: RecordedEvent<'_>,
        out: &mut Changes,
    ) -> Result<(), ApplyError> {
        projection(&AUDIT_HISTORY).apply(before, recorded, out)
    }
}

fn projection(spec: &Spec) -> &'static dyn Projection {
    *PROJECTIONS.iter().find(|projection| projection.spec().name == spec.name).unwrap()
}

fn administrator() -> Caller {
    Caller::of(user("root"))
}

struct Server {
    control: ControlPlane,
    history: &'static Spec,
}

impl Server {
    async fn start(store: &Arc<dyn Store>, history: &'static dyn Projection) -> Self {
        let config = Config::default().with(|config| {
            config.engine.follow_every = Some(Duration::from_millis(50));
            config.engine.lease_renew_every = Duration::from_millis(100);
            config.engine.version_wait = Duration::from_secs(WAIT_SECONDS_MAX);
            config.projector.projections = vec![projection(&DIRECTORY), history];
            config.projector.tables_poll_every = Duration::from_millis(50);
        });
        let control = ControlPlane::start(Arc::clone(store), config).await.unwrap().control;
        Self { control, history: history.spec() }
    }

    /// Starts the old release on an empty store, and waits for its tables.
    async fn install(store: &Arc<dyn Store>) -> Self {
        let server = Self::start(store, projection(&AUDIT_HISTORY)).await;
        let command =
            RecoverAdministrator { user: user("root"), profile: Some(profile("root")), has_password: true };
        server.control.submit(Request::by_system(command)).await.unwrap();
        server.wait_until_active(1).await;
        server
    }

    /// Makes a change, and reads both projections at that version. Returns the generation of the history.
    async fn change_and_read(&self) -> u32 {
        let slug = format!("g{}", Uuid::now_v7().simple());
        let command = CreateGroup { slug: slug.parse().unwrap(), name: shown(&slug) };
        let request = Request::new(administrator(), command.into(), RequestMeta::new(Via::Api));
        let version = self.control.submit(request).await.unwrap().last;
        let query =
            |spec| Query { spec, table: 0, filters: Vec::new(), descending: true, after: None, limit: 1 };
        self.control.projector().list_rows(&query(&DIRECTORY), version).await.unwrap();
        let page = self.control.projector().list_rows(&query(self.history), version).await.unwrap();
        assert_eq!(page.rows.len(), 1);
        page.generation
    }

    async fn newest_operation(&self) -> Operation {
        self.control.operations().list().await.unwrap().remove(0)
    }

    async fn wait_until_active(&self, number: u32) {
        let is_active = async || {
            let state = self.control.projector().projection(self.history.name).await.unwrap();
            state.operation.is_none()
                && state.generations.iter().any(|one| one.active && one.number == number)
        };
        eventually("the generation is active", WAIT_SECONDS_MAX, is_active).await.unwrap();
    }
}

async fn upgrade_one_server_at_a_time(store: Arc<dyn Store>) {
    let old_leader = Server::install(&store).await;
    let last_old = Server::start(&store, projection(&AUDIT_HISTORY)).await;
    let first_new = Server::start(&store, &LaterHistory).await;
    assert_eq!(first_new.change_and_read().await, 2);
    assert_eq!(old_leader.change_and_read().await, 1);

    // The leadership must go to the other old server, because no new server can update the old tables.
    old_leader.control.shutdown().await;
    let second_new = Server::start(&store, &LaterHistory).await;
    assert_eq!(second_new.change_and_read().await, 2);
    assert_eq!(last_old.change_and_read().await, 1);

    first_new.control.shutdown().await;
    assert_eq!(second_new.change_and_read().await, 2);
    assert_eq!(last_old.change_and_read().await, 1);
    assert_eq!(last_old.newest_operation().await.state, OperationState::Running);

    last_old.control.shutdown().await;
    assert_eq!(second_new.change_and_read().await, 2);
    second_new.wait_until_active(2).await;
    assert_eq!(second_new.change_and_read().await, 2);
    second_new.control.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_releases_read_current_tables_throughout_an_upgrade_in_memory() {
    upgrade_one_server_at_a_time(Arc::new(MemoryStore::default())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn both_releases_read_current_tables_throughout_an_upgrade_on_postgres() {
    let database = Database::fresh("versions").unwrap();
    let owner = database.owner_url.parse().unwrap();
    charter_store_postgres::migrate(&owner, Some(&database.server_role)).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let url = database.server_url.parse().unwrap();
    let store =
        PostgresStore::open(&url, folder.path(), charter_store_postgres::Access::Server).await.unwrap();
    upgrade_one_server_at_a_time(store.clone()).await;
    store.close().await;
    database.remove().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_server_is_ready_at_once_and_can_go_back_on_sqlite() {
    let folder = tempfile::tempdir().unwrap();
    let sqlite = SqliteStore::open(folder.path(), charter_store_sqlite::Access::Server).await.unwrap();
    let store: Arc<dyn Store> = sqlite.clone();
    Server::install(&store).await.control.shutdown().await;

    let new = Server::start(&store, &LaterHistory).await;
    assert!(!new.control.projector().leaves_traffic_to_older_servers());
    assert_eq!(new.change_and_read().await, 2);
    new.wait_until_active(2).await;
    new.control.shutdown().await;

    let old = Server::start(&store, projection(&AUDIT_HISTORY)).await;
    old.control.projector().roll_back(AUDIT_HISTORY.name, &administrator()).await.unwrap();
    assert_eq!(old.change_and_read().await, 1);
    old.control.shutdown().await;
    sqlite.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_tables_stay_current_when_their_operation_is_cancelled_or_replaced() {
    let store: Arc<dyn Store> = Arc::new(MemoryStore::default());
    let old = Server::install(&store).await;
    let new = Server::start(&store, &LaterHistory).await;
    new.change_and_read().await;

    new.control.operations().cancel(new.newest_operation().await.id).await.unwrap();
    assert_eq!(new.change_and_read().await, 2);
    new.control.projector().rebuild(AUDIT_HISTORY.name, OnBuilt::Switch, &administrator()).await.unwrap();
    let kept = new.control.projector().projection(AUDIT_HISTORY.name).await.unwrap().generations;
    assert_eq!(kept.len(), 3, "{kept:?}");
    new.change_and_read().await;
    assert_eq!(old.change_and_read().await, 1);

    old.control.shutdown().await;
    new.wait_until_active(3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_server_that_starts_after_the_upgrade_does_not_stop_the_new_tables() {
    let store: Arc<dyn Store> = Arc::new(MemoryStore::default());
    Server::install(&store).await.control.shutdown().await;
    let new = Server::start(&store, &LaterHistory).await;
    new.wait_until_active(2).await;

    let _old = Server::start(&store, projection(&AUDIT_HISTORY)).await;
    eventually("the old server is seen", WAIT_SECONDS_MAX, async || !new.control.is_only_server())
        .await
        .unwrap();

    for _ in 0..10 {
        assert_eq!(new.change_and_read().await, 2);
    }
    assert!(!new.control.projector().leaves_traffic_to_older_servers());
}
