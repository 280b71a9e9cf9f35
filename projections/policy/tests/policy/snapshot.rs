//! Tests that a loaded snapshot equals the policy and behaves the same afterwards, and that invalid bytes are rejected.

use crate::support::folded;
use charter_events::{
    CredentialPasswordChanged, CredentialSessionEnded, CredentialSessionsEnded, CredentialTokenIssued,
    CredentialTokenRevoked, Event, GroupDeleted, Pattern, PermissionsDeprecated, RoleDeleted, SessionId,
    UserDeletionScheduled, UserErased,
};
use charter_policy::{Page, Policy, SnapshotError};
use charter_testkit::{
    History, at,
    history::{owner_grant, parsed},
    ids, to_group, to_user,
    workload::{Conflict, RbacW, Size},
};

const NOW: &str = "2026-03-01T12:00:00Z";
const USE: &str = "game.server.use";

fn world() -> History {
    History::new()
        .keys(&[USE, "game.server.stop"], &["server"])
        .object_type("core", "folder")
        .object_type("game", "server")
        .user("ann")
        .user("ben")
        .group("team", ["ann"])
        .role("user", "both", [USE])
        .role("objects", "object", [USE])
        .folder("f", None)
        .folder("g", Some("f"))
        .object("server", "s", Some("g"), Some("ann"))
        .grant("g1", to_group("team").role("user").on("folder", "f"))
        .grant("g2", to_user("ben").keys([USE]))
}

fn erased(user: &str) -> Event {
    UserErased { user: ids::user(user) }.into()
}

/// Returns a history with everything that a snapshot has to contain.
fn everything() -> History {
    let token = |name: &str, mask: Option<Vec<Pattern>>| CredentialTokenIssued {
        token: ids::token(name),
        user: ids::user("ann"),
        name: ids::shown(name),
        expires_at: Some(at("2027-01-01T00:00:00Z")),
        mask,
    };
    world()
        .by("ann")
        .container_type("game", "realm")
        .object("realm", "north", Some("f"), None)
        .service("bot")
        .invited("dan")
        .suspended("ben")
        .administrator("ann")
        .grant(
            "timed",
            to_user("dan").keys([USE, "game.server.stop"]).from(NOW).until("2026-04-01T00:00:00Z"),
        )
        .grant("deny", to_group("team").keys([USE]).deny().on("server", "s"))
        .transferred("server", "s", &owner_grant("server", "s"), "ben")
        .object("server", "gone", None, None)
        .deleted("server", "gone", &[])
        .role("gone", "both", ["game.server.*"])
        .event(RoleDeleted { role: ids::role("gone") })
        .group("gone", [])
        .event(GroupDeleted { group: ids::group("gone") })
        .user("erased")
        .event(erased("erased"))
        .user("leaving")
        .event(UserDeletionScheduled { user: ids::user("leaving"), erase_at: at("2026-05-01T00:00:00Z") })
        .event(CredentialPasswordChanged { user: ids::user("ann"), has_password: true })
        .event(token("t1", Some(vec![parsed("game.*")])))
        .event(token("t2", None))
        .event(CredentialTokenRevoked { token: ids::token("t2") })
        .event(CredentialSessionsEnded { user: ids::user("ben") })
        .event(session_ended(1, "2027-01-01T00:00:00Z"))
        .event(PermissionsDeprecated { namespace: parsed("game"), keys: vec![parsed(USE)] })
        .revoked("g2")
        .keys_removed(&["game.server.stop"])
}

#[test]
fn container_type_changes_the_digest_and_stays_a_container_type() {
    let plain = world().object_type("game", "realm");
    let container = world().container_type("game", "realm");
    assert_ne!(folded(&plain).digest(), folded(&container).digest());

    let history = container.object_type("game", "realm");
    let mut policy = Policy::new();
    let refused = history.events().iter().position(|(meta, event)| policy.apply(meta, event).is_err());
    assert_eq!(refused, Some(history.events().len() - 1));
}

#[test]
fn objects_of_a_type_that_became_a_container_type_are_containers_in_a_snapshot() {
    let history = world().object_type("game", "realm").object("realm", "north", None, None);
    let policy = folded(&history.container_type("game", "realm"));

    let loaded = Policy::from_snapshot(&policy.to_snapshot().unwrap()).unwrap();

    assert_eq!(loaded.digest(), policy.digest());
    assert!(loaded.object(ids::object("realm", "north")).unwrap().is_container());
}

fn session_ended(number: u128, expires_at: &str) -> CredentialSessionEnded {
    CredentialSessionEnded {
        session: SessionId::from_u128(number),
        user: ids::user("ann"),
        expires_at: at(expires_at),
    }
}

#[test]
fn loaded_snapshot_equals_the_policy_before_and_after_events() {
    let mut policy = folded(&everything());
    let mut loaded = Policy::from_snapshot(&policy.to_snapshot().unwrap()).unwrap();
    let more = everything().user("more").joined("team", "more").grant("more", to_user("more").role("user"));
    for _ in 0..2 {
        assert_eq!(loaded.digest(), policy.digest());
        assert_eq!((loaded.version(), loaded.recorded_at()), (policy.version(), policy.recorded_at()));
        assert_eq!(loaded.to_snapshot().unwrap(), policy.to_snapshot().unwrap());
        assert_eq!(
            format!("{:?}", loaded.users().collect::<Vec<_>>()),
            format!("{:?}", policy.users().collect::<Vec<_>>())
        );
        assert_eq!(
            format!("{:?}", loaded.objects().collect::<Vec<_>>()),
            format!("{:?}", policy.objects().collect::<Vec<_>>())
        );
        assert_eq!(
            format!("{:?}", loaded.grants().collect::<Vec<_>>()),
            format!("{:?}", policy.grants().collect::<Vec<_>>())
        );
        for (meta, event) in more
            .events()
            .iter()
            .filter(|(meta, _)| meta.offset > policy.version())
            .cloned()
            .collect::<Vec<_>>()
        {
            policy.apply(&meta, &event).unwrap();
            loaded.apply(&meta, &event).unwrap();
        }
    }
    assert!(policy.user(ids::user("more")).is_some());
}

#[test]
fn loaded_snapshot_makes_the_same_decisions() {
    let rbac = RbacW::new(Size::Xs, 5);
    let conflict = Conflict::new(5);
    let mut questions: Vec<_> = rbac.questions(2).take(500).map(|q| (q.user, q.key, q.scope)).collect();
    let worlds = [rbac.events().collect::<Vec<_>>(), conflict.events().collect::<Vec<_>>()];
    for events in worlds {
        let mut policy = Policy::new();
        events.iter().for_each(|(meta, event)| policy.apply(meta, event).unwrap());
        let loaded = Policy::from_snapshot(&policy.to_snapshot().unwrap()).unwrap();
        assert_eq!(loaded.digest(), policy.digest());
        for (user, key, scope) in &questions {
            let now = at(NOW);
            assert_eq!(loaded.check(*user, key, *scope, now), policy.check(*user, key, *scope, now));
            let page = Page::first(50);
            assert_eq!(loaded.who_can(key, *scope, now, page), policy.who_can(key, *scope, now, page));
            assert_eq!(
                loaded.allowed_objects(*user, key, "server", now, page),
                policy.allowed_objects(*user, key, "server", now, page)
            );
        }
        questions = conflict.questions(2).take(500).collect();
    }
}

#[test]
fn invalid_snapshot_bytes_are_rejected() {
    let bytes = folded(&everything()).to_snapshot().unwrap();
    let mut other_format = bytes.clone();
    *other_format.first_mut().unwrap() ^= 0xFF;
    let mut too_long = bytes.clone();
    too_long.push(0);
    for (what, bytes) in [
        ("nothing", &[][..]),
        ("another format", &other_format),
        ("cut off", bytes.get(..bytes.len() - 1).unwrap()),
        ("too long", &too_long),
    ] {
        assert!(Policy::from_snapshot(bytes).is_err(), "{what}");
    }
}

#[test]
fn snapshot_of_many_blocks_is_read_piece_by_piece() {
    let mut policy = Policy::new();
    RbacW::new(Size::S, 5).events().for_each(|(meta, event)| policy.apply(&meta, &event).unwrap());
    let mut bytes = Vec::new();
    policy.write_snapshot(&mut bytes).unwrap();

    let (first, second) = bytes.split_at(bytes.len() / 2);
    let loaded = Policy::read_snapshot(std::io::Read::chain(first, second)).unwrap();

    assert_eq!(loaded.digest(), policy.digest());
    assert!(Policy::read_snapshot(first).is_err());
}

/// The reader is public, and does not rely on a checksum.
#[test]
fn damaged_snapshot_never_makes_the_reader_panic() {
    let bytes = folded(&everything()).to_snapshot().unwrap();
    for position in 0..bytes.len() {
        let mut damaged = bytes.clone();
        damaged[position] ^= 0x81;
        drop(Policy::from_snapshot(&damaged));
        assert!(Policy::from_snapshot(&bytes[..position]).is_err(), "cut off at {position}");
    }
}

/// Returns a snapshot with other bytes at a distance before the first text that is `name`.
#[expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a helper of tests")]
fn changed_before(name: &str, distance: usize, bytes: &[u8]) -> Vec<u8> {
    let mut snapshot = folded(&everything()).to_snapshot().unwrap();
    let text = [&(name.len() as u64).to_le_bytes(), name.as_bytes()].concat();
    let start = snapshot.windows(text.len()).position(|window| window == text).unwrap() - distance;
    snapshot[start..start + bytes.len()].copy_from_slice(bytes);
    snapshot
}

#[test]
fn snapshot_whose_folders_are_no_tree_is_rejected() {
    // The parent and one flag precede the name. The objects are `f`, `g` in it, and the server in that.
    for parent in [0_u32, 1, 2, 1_000] {
        let error = Policy::from_snapshot(&changed_before("f", 5, &parent.to_le_bytes())).unwrap_err();
        assert!(matches!(error, SnapshotError::Contradiction("the folders are not a tree")), "{error}");
    }
}

#[test]
fn invalid_name_of_an_object_is_rejected() {
    let line_break = [&1_u64.to_le_bytes()[..], b"\n"].concat();
    let error = Policy::from_snapshot(&changed_before("g", 0, &line_break)).unwrap_err();
    assert!(error.to_string().contains("an object's name or external id is invalid"), "{error}");
}

#[test]
fn invalid_record_of_a_grant_is_rejected() {
    let snapshot = folded(&world()).to_snapshot().unwrap();
    // The last grant is followed by an empty block of 12 bytes. These are distances from the end.
    for (what, distance) in [
        ("the number of records", 1),
        ("the highest byte of the version", 17),
        ("the highest byte of the time", 25),
        ("whether it expires", 33),
        ("whether it begins later", 34),
    ] {
        let mut damaged = snapshot.clone();
        damaged[snapshot.len() - distance] = 0x80;
        let error = Policy::from_snapshot(&damaged).unwrap_err();
        assert!(error.to_string().contains("a record is cut off or invalid"), "{what}: {error}");
    }
}

#[test]
fn block_with_bytes_after_its_records_is_rejected() {
    let mut snapshot = folded(&world()).to_snapshot().unwrap();
    // The last block has 12 bytes: its length, and that it has no records.
    let last_block = snapshot.len() - 12;
    snapshot[last_block] += 1;
    snapshot.push(0);

    let error = Policy::from_snapshot(&snapshot).unwrap_err();

    assert!(error.to_string().contains("a block is longer than its records"), "{error}");
}

#[test]
fn damaged_length_of_a_text_is_rejected_before_it_is_allocated() {
    let error = Policy::from_snapshot(&changed_before("t1", 0, &(1_u64 << 30).to_le_bytes())).unwrap_err();
    assert!(matches!(&error, SnapshotError::Codec(cause) if cause == "LimitExceeded"), "{error}");
}
