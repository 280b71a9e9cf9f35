//! Accounts, credentials and the catalog: names, statuses, and what ends together.

use crate::{catalog::document, commands::*, fixture::*};
use charter_commands::{
    AcceptInvitation, CancelDeletion, ChangePassword, Code, Command, CreateInstallation, EndSession,
    EndSessions, EraseUser, InviteUser, ReactivateUser, RegisterUser, RemovePermissions, RenewInvitation,
    RevokeGrant, RevokeToken, SendResetLink, UpsertCoreCatalog, WithdrawInvitation,
};
use charter_events::{Event, SealedProfile, Subject, UserKind};
use charter_policy::UserStatus;
use charter_testkit::{at, history::parsed, ids, to_group, to_user};

fn register(name: &str) -> RegisterUser {
    RegisterUser {
        user: user(name),
        kind: UserKind::Person,
        profile: ids::profile(name),
        has_password: false,
        has_address: false,
    }
}

cases! {
    fn suspended_account_cannot_send_commands() {
        let mut w = World::with(|h| h.object("server", "o", None, Some("b")));
        let share = issue("c", &["srv.server.read"], on_server("o"));
        w.accepts("b", share.clone());
        let own: [Command; 3] =
            [EndSessions { user: user("b") }.into(), reset("b").into(), revoke("owner:server:o").into()];
        w.given(|h| h.suspended("b"));
        w.refused("b", share, Code::InactiveCaller);
        for command in own {
            w.refused("b", command, Code::InactiveCaller);
        }
        w.refused("nobody", register("new"), Code::InactiveCaller);
    }

    fn user_names_are_unique_across_all_kinds() {
        let mut w = World::new();
        let known_as = |name: &str, other: &str| RegisterUser {
            profile: SealedProfile { external_id: Some(ids::tag(other)), ..ids::profile(name) },
            ..register(name)
        };
        w.accepts("root", register("new"));
        w.accepts("root", known_as("new", "new"));
        assert_eq!(
            w.refused("root", RegisterUser { profile: ids::profile("a"), ..register("new") }, Code::NameTaken)
                .field
                .as_deref(),
            Some("username")
        );
        assert_eq!(
            w.refused("root", known_as("new", "a"), Code::NameTaken).field.as_deref(),
            Some("external_id")
        );
        w.refused("root", register("a"), Code::NameTaken);
        w.refused("root", edit("c", ids::profile("a")), Code::NameTaken);
        w.refused("a", register("new"), Code::Forbidden);
    }

    fn service_with_password_is_refused() {
        let mut w = World::with(|h| h.service("robot"));
        let robot = RegisterUser { kind: UserKind::Service, has_password: true, ..register("new") };
        w.refused("root", robot, Code::InvalidCredential);
        w.refused("root", reset("robot"), Code::InvalidCredential);
        w.ok("root", reset("a"));
        let events = w.ok("root", turn_into("a", UserKind::Service)).events;
        assert_eq!(
            events.iter().map(Event::type_name).collect::<Vec<_>>(),
            ["user.profile_changed", "credential.password_changed", "credential.sessions_ended"]
        );
        assert!(!w.policy.user(user("a")).unwrap().has_password);
    }

    fn invitation_is_accepted_once() {
        let mut w = World::new();
        let invite = InviteUser { user: user("new"), kind: UserKind::Person, profile: ids::profile("new") };
        w.refused("a", invite.clone(), Code::Forbidden);
        w.ok("root", invite);
        w.refused("root", suspend("new"), Code::InvalidState);
        w.refused("root", ReactivateUser { user: user("new") }, Code::InvalidState);
        let accept =
            AcceptInvitation { user: user("new"), profile: ids::profile("chosen"), has_password: true };
        w.refused("root", accept.clone(), Code::SystemOnly);
        let taken = AcceptInvitation { profile: ids::profile("a"), ..accept.clone() };
        w.refused("system", taken, Code::NameTaken);
        w.ok("system", accept.clone());
        w.refused("system", accept, Code::InvalidState);
        assert_eq!(w.policy.user(user("new")).unwrap().status, UserStatus::Active);
    }

    fn invitation_link_requires_the_permissions_of_the_account() {
        let mut w = World::with(|h| allow(h, "a", &["core.user.create"]));
        let renew = |show_link| RenewInvitation { user: user("new"), show_link };
        w.refused("a", renew(true), Code::NotFound);
        w.refused("c", renew(true), Code::Forbidden);
        w.ok("root", InviteUser { user: user("new"), kind: UserKind::Person, profile: ids::profile("new") });
        let events = w.ok("a", renew(true)).events;
        let types: Vec<_> = events.iter().map(Event::type_name).collect();
        assert_eq!(types, ["credential.sessions_ended", "credential.link_made"]);
        w.ok("root", issue("new", &["core.group.read"], charter_events::Scope::Global));
        w.refused("a", renew(true), Code::NotHeld);
        w.accepts("a", renew(false));
        w.accepts("root", renew(true));
        w.ok("root", issue_role("new", "administrator", charter_events::Scope::Global));
        w.refused("a", renew(false), Code::NotHeld);
        w.ok("root", renew(true));
        w.ok(
            "system",
            AcceptInvitation { user: user("new"), profile: ids::profile("new"), has_password: true },
        );
        w.refused("root", renew(true), Code::InvalidState);
        let robot = InviteUser { user: user("r2"), kind: UserKind::Service, profile: ids::profile("r2") };
        w.refused("root", robot, Code::InvalidCredential);
    }

    fn reset_link_requires_the_permissions_of_the_user() {
        let mut w = World::with(|h| allow(h, "a", &["core.user.edit"]));
        let link = |who: &str, show_link| SendResetLink { user: user(who), show_link };
        w.refused("c", link("b", true), Code::Forbidden);
        w.refused("a", link("nobody", true), Code::NotFound);
        let events = w.ok("a", link("c", true)).events;
        let types: Vec<_> = events.iter().map(Event::type_name).collect();
        assert_eq!(types, ["credential.sessions_ended", "credential.link_made"]);
        w.ok("root", issue("c", &["core.group.read"], charter_events::Scope::Global));
        w.refused("a", link("c", true), Code::NotHeld);
        w.accepts("a", link("c", false));
        w.accepts("root", link("c", true));
        // A user with a limited token can't create a link for themselves.
        w.refused_as(&limited_token("root", &["core.user.edit"]), link("root", false), Code::TokenTooNarrow);
        // An administrator's link is only shown to another administrator.
        w.ok("root", issue_role("c", "administrator", charter_events::Scope::Global));
        w.refused("a", link("c", false), Code::NotHeld);
        w.refused("root", link("c", false), Code::InvalidState);
        w.accepts("root", link("c", true));
        for shown in [true, false] {
            w.refused("root", link("root", shown), Code::InvalidState);
        }
        w.ok("root", suspend("b"));
        w.refused("root", link("b", true), Code::InvalidState);
        let robot = RegisterUser {
            user: user("r3"),
            kind: UserKind::Service,
            profile: ids::profile("r3"),
            has_password: false, has_address: false };
        w.ok("root", robot);
        w.refused("root", link("r3", true), Code::InvalidCredential);
    }

    fn invitation_with_grants_cannot_be_withdrawn() {
        let mut w = World::with(|h| allow(h.group("ops", []), "a", &["core.user.create", "core.user.delete"]));
        let invite =
            |who: &str| InviteUser { user: user(who), kind: UserKind::Person, profile: ids::profile("new") };
        let withdraw = |who: &str| WithdrawInvitation { user: user(who) };
        w.ok("a", invite("new"));
        w.refused("c", withdraw("new"), Code::Forbidden);
        w.refused("a", withdraw("c"), Code::InvalidState);
        w.ok("root", issue("new", &["core.group.read"], charter_events::Scope::Global));
        w.refused("root", withdraw("new"), Code::InUse);
        let grant = w.policy.grants_of(Subject::User(user("new"))).next().unwrap().id;
        w.ok("root", RevokeGrant { grant });
        w.ok("root", join("ops", "new"));
        w.refused("root", withdraw("new"), Code::InUse);
        w.ok("root", leave("ops", "new"));
        w.ok("a", withdraw("new"));
        w.refused("a", withdraw("new"), Code::InvalidState);
        w.refused(
            "system",
            AcceptInvitation { user: user("new"), profile: ids::profile("new"), has_password: true },
            Code::InvalidState,
        );
        w.ok("a", invite("again"));
    }

    fn owner_of_objects_cannot_be_deleted() {
        let mut w = World::with(|h| {
            let h = h.object("server", "o", None, Some("b")).object("server", "p", None, Some("b"));
            allow_on(allow(h, "a", &["core.user.delete"]), "a", "p", &["srv.server.read"])
        });
        w.accepts("a", schedule("c", TOMORROW));
        let why = w.refused("a", schedule("b", TOMORROW), Code::OwnsObjects);
        assert_eq!(why.objects, [server("p")], "listed as far as the caller may read them");
        let why = w.refused("root", schedule("b", TOMORROW), Code::OwnsObjects);
        assert_eq!(why.objects.len(), 2);
        w.refused("root", schedule("c", NOW), Code::InvalidTime);
    }

    fn erased_user_loses_everything_for_later_namesakes() {
        let mut w = World::with(|h| {
            let h = allow(h, "a", &["core.user.read"]).group("ops", ["a"]);
            h.grant("ops", to_group("ops").keys(["core.group.read"]))
        });
        w.ok("a", token("a", None, None));
        w.ok("root", schedule("a", TOMORROW));
        assert!(!w.can("a", "core.user.read", charter_events::Scope::Global));
        w.accepts("root", CancelDeletion { user: user("a") });
        w.refused("root", EraseUser { user: user("a") }, Code::SystemOnly);
        w.refused("system", EraseUser { user: user("a") }, Code::InvalidTime);
        w.at(TOMORROW);
        let events = w.ok("system", EraseUser { user: user("a") }).events;
        assert_eq!(
            events.iter().map(Event::type_name).collect::<Vec<_>>(),
            ["grant.ended", "group.member_removed", "credential.token_revoked", "user.erased"]
        );
        for command in [reset("a").into(), suspend("a").into(), schedule("a", "2026-04-01T00:00:00Z").into()] {
            let command: Command = command;
            w.refused("root", command, Code::InvalidState);
        }
        w.refused("root", join("ops", "a"), Code::InvalidState);
        let again = RegisterUser { profile: ids::profile("a"), ..register("again") };
        w.ok("root", again);
        assert_eq!(w.policy.grants_of(Subject::User(user("again"))).count(), 0);
        assert!(!w.can("again", "core.group.read", charter_events::Scope::Global));
    }

    fn restricted_token_cannot_extend_itself() {
        let mut w = World::with(|h| h.object("server", "o", None, Some("b")));
        let limited = limited_token("b", &["core.user.*", "srv.server.read"]);
        w.refused_as(&limited, reset("b"), Code::TokenTooNarrow);
        w.refused_as(&limited, token("b", None, Some(&["srv.server.read"])), Code::SessionRequired);
        w.refused_as(&limited, EndSessions { user: user("b") }, Code::TokenTooNarrow);
        w.accepts("b", reset("b"));
        w.ok("b", token("b", None, Some(&["core.user.read", "srv.server.read"])));
        w.refused("b", token("b", None, None), Code::NameTaken);
        let other = |name: &str, permissions: &[&str]| charter_commands::IssueToken {
            token: ids::token(name),
            ..token("b", None, Some(permissions))
        };
        w.refused("b", other("x", &[]), Code::Empty);
        w.refused("b", other("x", &["srv.server.fly"]), Code::UnknownPermission);
        let expired =
            charter_commands::IssueToken { expires_at: Some(at(NOW)), ..other("x", &["srv.server.read"]) };
        w.refused("b", expired, Code::InvalidTime);
        w.limits.user_tokens = 1;
        w.refused("b", other("x", &["srv.server.read"]), Code::LimitExceeded);
    }

    fn credentials_are_ended_by_their_owner_or_a_user_editor() {
        let mut w = World::with(|h| allow(h, "a", &["core.user.edit"]));
        w.ok("b", token("b", None, None));
        w.ok("root", token("root", None, None));
        let end = |who: &str| RevokeToken { token: ids::token(&format!("token of {who}")) };
        w.accepts("b", end("b"));
        w.accepts("a", end("b"));
        let hidden = w.refused("c", end("b"), Code::NotFound);
        assert_eq!(hidden, w.refused("c", end("nobody"), Code::NotFound));
        w.refused("a", end("root"), Code::NotHeld);
        let session = |time: &str| EndSession {
            session: charter_events::SessionId::from_u128(1),
            user: user("b"),
            expires_at: at(time),
        };
        w.accepts("b", session(SOON));
        w.accepts("a", session(SOON));
        assert!(w.ok("b", session(NOW)).events.is_empty());
        w.refused("c", session(SOON), Code::Forbidden);
    }

    fn password_change_ends_all_sessions() {
        let mut w = World::with(|h| allow(h, "a", &["core.user.edit"]));
        for who in ["a", "c"] {
            let events = w.ok(who, reset("c")).events;
            let names: Vec<_> = events.iter().map(Event::type_name).collect();
            assert_eq!(names, ["credential.password_changed", "credential.sessions_ended"], "{who}");
        }
        let none = ChangePassword { user: user("d"), has_password: false };
        assert!(w.ok("d", none).events.is_empty());
    }

    fn installation_is_created_once() {
        let mut w = World::new();
        let create = CreateInstallation { name: ids::shown("Test") };
        w.refused("system", create, Code::AlreadyInstalled);
        w.refused("root", UpsertCoreCatalog {}, Code::SystemOnly);
        assert!(w.ok("system", UpsertCoreCatalog {}).events.is_empty(), "this revision is logged");
        let keys = w.policy.permissions().filter(|known| known.namespace == "core").count();
        assert_eq!(keys, charter_commands::core_catalog::permissions().unwrap().len());
    }

    fn invalid_catalog_document_is_refused() {
        let mut w = World::new();
        let changed = |change: &dyn Fn(&mut charter_commands::ApplyCatalog)| {
            let mut document = document();
            change(&mut document);
            document
        };
        type Change<'a> = &'a dyn Fn(&mut charter_commands::ApplyCatalog);
        let cases: [(Change<'_>, Code); 8] = [
            (&|d| d.permissions.push(d.permissions[0].clone()), Code::Duplicate),
            (&|d| d.object_types.push(d.object_types[0].clone()), Code::Duplicate),
            (&|d| d.permissions[0].object_types = vec![parsed("nothing")], Code::UnknownObjectType),
            (&|d| d.object_types[0].name = parsed("any"), Code::ReservedName),
            (
                &|d| {
                    d.object_types[0].name = parsed("world");
                    d.object_types[0].read = key("srv.world.read");
                },
                Code::UnknownPermission,
            ),
            (&|d| d.permissions[0].object_types = vec![parsed("any"); 101], Code::LimitExceeded),
            (
                &|d| {
                    d.object_types[0].aliases =
                        vec![
                            charter_events::AliasDefinition { alias: parsed("x"), key: key("srv.server.read") };
                            2
                        ]
                },
                Code::Duplicate,
            ),
            (
                &|d| {
                    d.object_types[0].aliases = vec![charter_events::AliasDefinition {
                        alias: parsed("core.user.read"),
                        key: key("srv.server.read"),
                    }]
                },
                Code::ReservedName,
            ),
        ];
        for (change, code) in cases {
            w.refused("root", changed(change), code);
        }
        w.accepts("root", changed(&|d| d.permissions[0].object_types = vec![parsed("any"), parsed("folder")]));
        let events = w
            .ok(
                "root",
                changed(&|d| {
                    d.permissions.remove(1);
                }),
            )
            .events;
        assert_eq!(events.iter().map(Event::type_name).collect::<Vec<_>>(), ["catalog.permissions_deprecated"]);
    }

    fn key_used_by_an_object_type_cannot_be_removed() {
        let mut w = World::with(|h| h.grant("x", to_user("a").keys(["srv.server.start"])));
        let remove = |text: &str| RemovePermissions { namespace: parsed("srv"), keys: vec![key(text)] };
        w.accepts("root", remove("srv.server.start"));
        w.accepts("module:srv", remove("srv.server.start"));
        w.refused("module:other", remove("srv.server.start"), Code::ForeignNamespace);
        w.refused("root", remove("srv.server.read"), Code::InUse);
        w.refused("root", remove("srv.server.fly"), Code::UnknownPermission);
        w.refused("root", remove("core.user.read"), Code::OutsideNamespace);
        let core = RemovePermissions { namespace: parsed("core"), keys: vec![key("core.user.read")] };
        w.refused("root", core, Code::ForeignNamespace);
        w.refused("root", RemovePermissions { namespace: parsed("srv"), keys: vec![] }, Code::Empty);
    }

    fn large_catalog_is_split_into_events() {
        let mut w = World::new();
        let mut large = document();
        let one = large.permissions[0].clone();
        let long = "é".repeat(128);
        large.permissions.extend((0..5_000).map(|number| charter_events::PermissionDefinition {
            key: parsed(&format!("srv.server.{number:0>100}")),
            description: ids::shown(&long),
            ..one.clone()
        }));
        let events = w.ok("root", large).events;
        assert!(events.len() > 1, "one payload holds at most {} bytes", w.limits.payload_bytes);
        assert!(events.iter().all(|event| event.encode().unwrap().len() <= w.limits.payload_bytes));
        let removed = w.ok("root", document()).events;
        assert!(removed.iter().all(|event| event.encode().unwrap().len() <= w.limits.payload_bytes));
    }
}
