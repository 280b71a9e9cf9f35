//! Two servers on one log: whatever the order of their steps, a command is decided at the head.

use super::fixture::{Fixture, ManualClock, code, group, quiet_config, request};
use crate::{
    Config,
    interleaving::{Racer, interleave, orders},
};
use charter_commands::{ChangePassword, Command, Guard, Guards, RevokeGrant, ScheduleDeletion, SuspendUser};
use charter_events::{Subject, UserId};
use charter_policy::{Caller, Policy};
use charter_store::MemoryStore;
use charter_testkit::{at, ids::user};
use std::{sync::Arc, time::Duration};

/// How an administrator can remove themselves.
#[derive(Debug, Clone, Copy)]
enum Removal {
    GiveUpGrant,
    Suspend,
    ScheduleDeletion,
    RemovePassword,
}

const REMOVALS: [Removal; 4] =
    [Removal::GiveUpGrant, Removal::Suspend, Removal::ScheduleDeletion, Removal::RemovePassword];

impl Removal {
    fn command(self, policy: &Policy, id: UserId) -> Command {
        match self {
            Self::GiveUpGrant => {
                let grant = policy.grants_of(Subject::User(id)).next().unwrap().id;
                RevokeGrant { grant }.into()
            }
            Self::Suspend => SuspendUser { user: id }.into(),
            Self::ScheduleDeletion => {
                ScheduleDeletion { user: id, erase_at: at("2026-04-01T00:00:00Z") }.into()
            }
            Self::RemovePassword => ChangePassword { user: id, has_password: false }.into(),
        }
    }
}

/// The last two administrators remove themselves at the same time, each in their own way and through another server.
/// Returns which commands were accepted, and how many lasting administrators are left.
async fn race(order: u32, removals: [Removal; 2], config: Config) -> ([bool; 2], usize) {
    let store = MemoryStore::default();
    let fixture = Fixture::on_store(store.clone()).await;
    fixture.administrator("one").await;
    fixture.administrator("two").await;
    let policy = fixture.control.policy();
    let racer = |config| Racer::start(Arc::new(store.clone()), config);
    let mut servers = [racer(config.clone()).await.unwrap(), racer(config).await.unwrap()];
    for (server, (name, removal)) in servers.iter_mut().zip(["one", "two"].into_iter().zip(removals)) {
        let id = user(name);
        server.submit(request(Caller::of(id), removal.command(&policy, id))).await;
    }
    interleave(&mut servers, order).await;
    let left = crate::fold_log(&store, None).await.unwrap().policy;
    // Otherwise they would follow the log during all races after this one.
    servers.iter().for_each(|server| server.control().stop_signal().cancel());
    let answered = servers.map(|server| server.was_accepted());
    (answered, left.permanent_administrators(fixture.control.now()).len())
}

async fn assert_one_is_left(order: u32, removals: [Removal; 2], config: Config) {
    let (answered, left) = race(order, removals, config).await;
    assert_eq!(left, 1, "{removals:?} in order {order:012b}");
    assert_eq!(
        answered.iter().filter(|yes| **yes).count(),
        1,
        "{removals:?} in order {order:012b}: {answered:?}"
    );
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn racing_servers_leave_one_administrator_in_every_order() {
    assert_eq!(orders().count(), 924);
    for order in orders() {
        assert_one_is_left(order, [Removal::GiveUpGrant, Removal::Suspend], quiet_config(ManualClock::new()))
            .await;
    }
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn racing_servers_that_follow_leave_one_administrator() {
    let often = Duration::from_millis(1);
    for order in orders() {
        let config = quiet_config(ManualClock::new()).with(|config| {
            config.engine.follow_every = Some(often);
            config.engine.lease_renew_every = often;
        });
        assert_one_is_left(order, [Removal::Suspend, Removal::RemovePassword], config).await;
    }
}

#[tokio::test]
async fn any_two_racing_removals_leave_one_administrator() {
    for first in REMOVALS {
        for second in REMOVALS {
            for order in orders().step_by(61) {
                assert_one_is_left(order, [first, second], quiet_config(ManualClock::new())).await;
            }
        }
    }
}

#[tokio::test]
async fn race_without_the_guard_leaves_no_administrator() {
    for order in orders().step_by(97) {
        let disabled_guards = Guards::only(Guard::LastAdministrator);
        let config =
            quiet_config(ManualClock::new()).with(|config| config.engine.disabled_guards = disabled_guards);
        let (answered, left) = race(order, [Removal::GiveUpGrant, Removal::Suspend], config).await;
        assert_eq!((answered, left), ([true, true], 0), "order {order:012b}");
    }
}

#[tokio::test]
async fn command_is_decided_on_events_of_other_server() {
    let store = MemoryStore::default();
    let one = Fixture::on_store(store.clone()).await;
    let other = Fixture::on_store(store).await;
    let admin = one.administrator("root").await;
    assert!(other.control.policy().user(admin.user().unwrap()).is_none());
    // The other server has not seen the administrator. A refusal based on what it has seen would be wrong.
    other.submit(admin.clone(), group("ops")).await.unwrap();
    assert_eq!(code(one.submit(admin.clone(), group("ops")).await), "name_taken");
    one.submit(admin, group("dev")).await.unwrap();
    assert!(one.has_group("ops") && one.control.head().offset > other.control.head().offset);
}

#[tokio::test]
async fn two_busy_servers_have_equal_policies() {
    let store = MemoryStore::default();
    let one = Fixture::on_store(store.clone()).await;
    let other = Fixture::on_store(store.clone()).await;
    let admin = one.administrator("root").await;
    let mut callers = tokio::task::JoinSet::new();
    for number in 0..200 {
        let control = if number % 2 == 0 { one.control.clone() } else { other.control.clone() };
        let command = request(admin.clone(), group(&format!("g{}", number / 2)));
        callers.spawn(async move { control.submit(command).await.is_ok() });
    }
    let accepted = callers.join_all().await.into_iter().filter(|accepted| *accepted).count();
    assert_eq!(accepted, 100, "each name once, whichever server was faster");
    one.submit(admin.clone(), group("last")).await.unwrap();
    other.submit(admin, group("very-last")).await.unwrap();
    let folded = crate::fold_log(&store, None).await.unwrap();
    assert_eq!(folded.policy.digest(), other.control.policy().digest());
    assert_eq!(folded.policy.groups().count(), 102);
}
