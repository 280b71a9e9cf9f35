//! What bounds commands on SQLite: the real writer in this process, without HTTP, authentication, responses, the access
//! log, the Merkle tree, or a load that needs the same cores. The tables follow afterwards, at their best rate.

use crate::{logs::timed, world::World};
use anyhow::Context;
use charter_commands::IssueGrant;
use charter_control::{Engine, EngineConfig, Operations, Projector, ProjectorConfig, Request, RequestMeta};
use charter_events::{Affects, ChildTypes, Content, Effect, Scope, Subject, Via};
use charter_policy::Caller;
use charter_store_sqlite::{Access, SqliteStore};
use charter_testkit::{
    Rng,
    workload::{ROLES, RbacW},
};
use futures_util::future::try_join_all;
use std::{collections::HashSet, path::Path, sync::Arc, time::Duration};

const COMMANDS_OF_ONE_CALLER: usize = 2_000;
const COMMANDS_MAX: usize = 32_000;
const TABLES_POLL: Duration = Duration::from_millis(20);
const TABLES_TIMEOUT: Duration = Duration::from_secs(300);

/// Commands a second.
pub(super) struct Rates {
    pub(super) writer: f64,
    /// It includes loading the snapshot at which the tables are.
    pub(super) tables: f64,
}

/// Issues grants on a copy of an installation.
pub(super) fn measure(world: &World<'_>, installation: &Path, callers: usize) -> anyhow::Result<Rates> {
    let data = world.copy_of(installation)?;
    let commands = COMMANDS_MAX.min(COMMANDS_OF_ONE_CALLER * callers);
    let grants: Vec<_> = new_grants(world).take(commands).collect();
    tokio::runtime::Runtime::new()?.block_on(async {
        let store = SqliteStore::open(data.path(), Access::Server).await?;
        let (engine, _) = Engine::start(store, EngineConfig::default()).await?;
        let submitting =
            grants.chunks(commands / callers).map(|grants| submit(engine.clone(), grants.to_vec()));
        let on_tasks = submitting.map(|caller| async { tokio::spawn(caller).await? });
        let (_, writer_nanos) = timed(try_join_all(on_tasks)).await?;
        let updating = tokio::time::timeout(TABLES_TIMEOUT, timed(update_tables(&engine)));
        let ((), tables_nanos) = updating.await.context("the tables did not catch up")??;
        engine.stop_tasks().await;
        let rate = |nanos: f64| commands as f64 / nanos * 1e9;
        Ok(Rates { writer: rate(writer_nanos), tables: rate(tables_nanos) })
    })
}

async fn submit(engine: Engine, grants: Vec<IssueGrant>) -> anyhow::Result<()> {
    for grant in grants {
        let administrator = Caller::of(RbacW::user_id(0));
        engine.submit(Request::new(administrator, grant.into(), RequestMeta::new(Via::Api))).await?;
    }
    Ok(())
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
