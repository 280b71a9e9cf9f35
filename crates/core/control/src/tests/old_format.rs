//! While a server of release 0.6.0 runs, the log keeps its old format. Access can be taken away throughout, and nothing
//! is written that the old format would misread.

use super::{
    fixture::{Fixture, code, group, meta, request},
    fleet::add_old_server,
};
use crate::{Request, RequestMeta};
use charter_commands::{
    AddMember, ChangePassword, Command, EditUser, EndSessions, HandOver, IssueGrant, LockOut, OffboardUser,
    RemoveMember, RevokeGrant, SendResetLink, SuspendUser, offboarding::AccountEnd,
};
use charter_events::{
    Affects, ChildTypes, CommandId, CommandMeta, Content, Effect, Event, GroupCreated, ProfileField, Scope,
    Subject, UserId, Via,
};
use charter_policy::{Caller, Policy};
use charter_store::{Batch, Chain, LogStore, MemoryStore, ServerStore};
use charter_testkit::{at, history::parsed, ids};
use uuid::Uuid;

const REFUSED: &str = "upgrade_in_progress";

/// A new server beside the lease of an old one, on a log with the group `ops`.
struct Upgrade {
    fixture: Fixture,
    old_server: Uuid,
    root: Caller,
    alice: UserId,
}

impl Upgrade {
    async fn begin() -> Self {
        let store = MemoryStore::default();
        write_old_log(&store).await;
        let old_server = add_old_server(&store, "installation.format_changed.v1").await;
        let fixture = Fixture::on_store(store).await;
        let root = fixture.administrator("root").await;
        let alice = fixture.register_person(&root, "alice").await;
        fixture.control.housekeeping(false).await;
        assert!(fixture.control.policy().has_old_format());
        Self { fixture, old_server, root, alice }
    }

    async fn finish(&self) {
        self.fixture.store.end_lease(self.old_server).await.unwrap();
        self.fixture.control.housekeeping(false).await;
    }

    async fn send(&self, command: impl Into<Command>) -> &'static str {
        code(self.fixture.submit(self.root.clone(), command).await)
    }

    fn grant(&self, effect: Effect) -> IssueGrant {
        IssueGrant {
            subject: Subject::User(self.alice),
            content: Content::Keys(vec![parsed("core.group.read")]),
            scope: Scope::Global,
            effect,
            not_before: None,
            expires_at: None,
            affects: Affects::All,
            child_types: ChildTypes::All,
        }
    }

    fn offboarding(&self) -> OffboardUser {
        OffboardUser {
            user: self.alice,
            successor: None,
            account: AccountEnd::Suspend,
            keeps_issued_tokens: false,
        }
    }
}

async fn write_old_log(store: &MemoryStore) {
    let current = Fixture::new().await.control.events(charter_events::Offset::ZERO, 100).await.unwrap();
    let mut events: Vec<Event> = current.iter().map(|event| event.decode().unwrap()).collect();
    events.retain(|event| !matches!(event, Event::FormatChanged(_)));
    events.push(GroupCreated::new(ids::group("ops"), parsed("ops"), parsed("Ops")).into());
    let actor = Caller::System.attribution(&Policy::new());
    let meta = CommandMeta {
        command_id: CommandId::from_u128(1),
        actor,
        via: Via::System,
        request_id: None,
        reason: None,
    };
    let mut append = store.append().await.unwrap();
    let events =
        Chain::new(append.head()).extend(&meta, &events, at("2026-03-01T12:00:00Z"), &mut Uuid::now_v7);
    append.write(&Batch { events: events.unwrap(), ..Batch::default() }).await.unwrap();
    append.commit().await.unwrap();
}

#[tokio::test]
async fn access_is_given_and_taken_away_during_the_upgrade() {
    let upgrade = Upgrade::begin().await;
    let user = upgrade.alice;
    let group = ids::group("ops");
    let allow = upgrade.fixture.submit(upgrade.root.clone(), upgrade.grant(Effect::Allow)).await.unwrap();
    let commands: [Command; 6] = [
        RevokeGrant { grant: allow.created.unwrap().into() }.into(),
        upgrade.grant(Effect::Deny).into(),
        AddMember { group, user }.into(),
        RemoveMember { group, user }.into(),
        EndSessions { user }.into(),
        SuspendUser { user }.into(),
    ];
    for command in commands {
        assert_eq!(upgrade.send(command.clone()).await, "accepted", "{command:?}");
    }
}

#[tokio::test]
async fn leaver_whom_another_user_has_suspended_still_leaves_their_groups() {
    let upgrade = Upgrade::begin().await;
    let user = upgrade.alice;
    let group = ids::group("ops");
    upgrade.send(AddMember { group, user }).await;
    let other = upgrade.fixture.administrator("other").await;
    upgrade.fixture.submit(other, SuspendUser { user }).await.unwrap();

    assert_eq!(upgrade.send(upgrade.offboarding()).await, REFUSED);
    let lock_out = LockOut::Leaver { offboarding: upgrade.offboarding(), ends_credentials: false };
    assert_eq!(upgrade.send(lock_out).await, "accepted");

    assert!(!upgrade.fixture.control.policy().is_member(group, user));
}

#[tokio::test]
async fn command_that_needs_the_new_format_waits_for_the_last_old_server() {
    let upgrade = Upgrade::begin().await;
    let user = upgrade.alice;
    let by_root = |command: Command| request(upgrade.root.clone(), command);
    let with_meta = |effect, meta| Request::new(upgrade.root.clone(), upgrade.grant(effect).into(), meta);
    let changed = vec![ProfileField::Email, ProfileField::Identity];
    // The old format takes the end of the sessions for a link, and the user's next password for its use.
    let other = upgrade.fixture.administrator("other").await;
    upgrade.fixture.submit(other, EndSessions { user }).await.unwrap();
    let requests = || {
        [
            request(Caller::of(user), ChangePassword { user, has_password: true }),
            by_root(group("new").into()),
            by_root(SendResetLink { user, show_link: true }.into()),
            by_root(
                EditUser { user, kind: None, profile: Some(ids::profile("alice")), changed: changed.clone() }
                    .into(),
            ),
            with_meta(Effect::Allow, RequestMeta { reason: Some("undoes 3".to_owned()), ..meta() }),
            with_meta(Effect::Deny, RequestMeta { applied_set: Some(parsed("web")), ..meta() }),
            by_root(HandOver { user, profile: None, has_password: true }.into()),
            by_root(upgrade.offboarding().into()),
        ]
    };
    for request in requests() {
        let name = request.command.name();
        assert_eq!(code(upgrade.fixture.control.submit(request).await), REFUSED, "{name}");
    }

    upgrade.finish().await;

    for request in requests() {
        let name = request.command.name();
        assert_eq!(code(upgrade.fixture.control.submit(request).await), "accepted", "{name}");
    }
}
