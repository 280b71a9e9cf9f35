//! Tests all projections with a history that contains every event type.

use crate::support::{changes_of, fold};
use charter_events::{
    CeilingId, CeilingRemoved, CeilingSet, CredentialLinkMade, CredentialLinkUsed, FormatChanged,
    KeeperDistrusted, UserHandedOver, UserOffboarded, UserSuspendedAgain, *,
};
use charter_policy::Policy;
use charter_tables::{PROJECTIONS, Value};
use charter_testkit::{
    History, at,
    history::{parsed, sorted},
    ids, to_group, to_user,
};
use std::collections::BTreeSet;

/// Returns a valid history with every event type.
pub(crate) fn full_history() -> Vec<(EventMeta, Event)> {
    let history = History::new()
        .keys(&["mc.server.read", "mc.server.create", "mc.server.manage", "mc.server.start"], &["any"])
        .object_type("mc", "server")
        .container_type("mc", "network")
        .event(UserRegistered { user: ids::user("anna"), kind: UserKind::Person, profile: profile("anna") })
        .administrator("anna")
        .at("2026-02-01T08:00:00Z")
        .by("anna");
    add_examples(add_deletions(add_ceiling(add_resources(add_users(history))))).into_events()
}

/// The examples of each of these areas tell one story, in the order of the registry.
fn add_examples(history: History) -> History {
    let example = |kind: &EventType| {
        let path =
            format!("{}/../../event-schemas/examples/{}.v1.json", env!("CARGO_MANIFEST_DIR"), kind.name);
        Event::decode(kind.name, 1, &std::fs::read(path).unwrap()).unwrap()
    };
    let is_told_by_examples = |event: &Event| {
        matches!(
            event.area(),
            Area::Operations(OperationsEvent::ClockCorrected(_) | OperationsEvent::KeyRotated(_))
                | Area::History(_)
                | Area::Escalation(_)
                | Area::Feature(_)
        )
    };
    let mut story: Vec<Event> = EVENT_TYPES.iter().map(example).filter(is_told_by_examples).collect();
    // The registry lists the events of sync after the removal of their integration.
    story.sort_by_key(|event| {
        matches!(event, Event::IntegrationRemovalStarted(_) | Event::IntegrationRemoved(_))
    });
    story.into_iter().fold(history, |history, event| match event {
        // Only a user who exists can be linked or accepted.
        Event::ClusterLinked(link) => history.event(ClusterLinked { user: ids::user("tom"), ..link }),
        Event::KeeperReplaced(_) => {
            history.event(KeeperReplaced { user: ids::user("anna"), keeper: ids::user("tom") })
        }
        Event::KeeperDistrusted(_) => {
            history.event(KeeperDistrusted { user: ids::user("anna"), keeper: ids::user("tom") })
        }
        event => history.event(event),
    })
}

fn add_users(history: History) -> History {
    let tom = ids::user("tom");
    let job = ids::user("job");
    history
        .event(UserInvited { user: tom, kind: UserKind::Person, profile: profile("tom") })
        .event(UserRegistered { user: tom, kind: UserKind::Person, profile: profile("tom") })
        .event(UserProfileChanged {
            user: tom,
            kind: UserKind::Person,
            profile: profile("thomas"),
            changed: vec![ProfileField::Username, ProfileField::Email],
        })
        .event(UserProfileChanged {
            user: tom,
            kind: UserKind::Person,
            profile: SealedProfile { identity: Some(ids::tag("tom at home")), ..profile("thomas") },
            changed: vec![ProfileField::Identity],
        })
        .event(UserRegistered { user: job, kind: UserKind::Service, profile: profile("job") })
        .event(CredentialPasswordChanged { user: tom, has_password: true })
        .event(CredentialTokenIssued {
            token: ids::token("ci"),
            user: job,
            name: ids::shown("Build Machine"),
            expires_at: Some(at("2026-06-01T00:00:00Z")),
            mask: Some(sorted(["mc.*"])),
        })
        .event(CredentialSessionEnded {
            session: SessionId::from_u128(9),
            user: tom,
            expires_at: at("2026-03-01T00:00:00Z"),
        })
        .event(CredentialSessionsEnded { user: tom })
        .event(FormatChanged {})
        .event(CredentialLinkMade { user: tom, shown: true })
        .event(CredentialLinkUsed { user: tom, shown: true })
        .event(UserHandedOver { user: tom })
}

fn add_resources(history: History) -> History {
    history
        .group("crew", ["tom"])
        .event(GroupRenamed { group: ids::group("crew"), name: ids::shown("The Crew") })
        .event(GroupExternalIdChanged { group: ids::group("crew"), external_id: "crew-7".parse().ok() })
        .event(GroupSlugChanged { group: ids::group("crew"), slug: "team".parse().unwrap() })
        .event(GroupSlugChanged { group: ids::group("crew"), slug: "crew".parse().unwrap() })
        .event(GroupBuiltInCreated::new(GroupId::ALL_PEOPLE, ids::shown("All people")))
        .role("runner", "both", ["mc.server.start"])
        .event(RoleRenamed { role: ids::role("runner"), name: ids::shown("Runs Servers") })
        .role_changed("runner", &["mc.server.read"], &["mc.server.start"])
        .folder("Games", None)
        .folder("Old", None)
        .object("server", "survival", Some("Games"), Some("tom"))
        .event(ObjectRenamed {
            object: ids::object("server", "survival"),
            name: ids::shown("Survival World"),
            external_id: Some(parsed("mc-17")),
        })
        .moved("server", "survival", Some("Old"))
        .inherits("server", "survival", false)
        .grant(
            "crew runs",
            to_group("crew").role("runner").on("folder", "Games").affects(Affects::ChildrenOnly),
        )
        .grant(
            "two keys",
            to_user("tom").keys(["mc.server.read", "mc.server.start"]).until("2026-02-10T00:00:00Z"),
        )
        .event(GrantKeysRemoved { grant: ids::grant("two keys"), keys: vec![parsed("mc.server.start")] })
        .event(PermissionsDeprecated { namespace: parsed("mc"), keys: vec![parsed("mc.server.start")] })
        .event(PermissionsRemoved { namespace: parsed("mc"), keys: vec![parsed("mc.server.start")] })
}

fn add_ceiling(history: History) -> History {
    let ceiling = CeilingId::from_u128(1);
    let set = CeilingSet {
        ceiling,
        slug: parsed("never-start"),
        scope: charter_events::Scope::Global,
        permissions: Some(vec![parsed("mc.server.start")]),
        binds: Some(vec![ids::group("crew")]),
        excepts: Vec::new(),
        integration: None,
    };
    history.event(set).event(CeilingRemoved { ceiling })
}

fn add_deletions(history: History) -> History {
    let anna = ids::user("anna");
    let tom = ids::user("tom");
    history
        .at("2026-02-11T00:00:00Z")
        .event(GrantExpired { grant: ids::grant("two keys") })
        .event(UserSuspended { user: tom })
        .event(UserReactivated { user: tom })
        .transferred("server", "survival", "owner:server:survival", "anna")
        .deleted("server", "survival", &["owner:server:survival:anna"])
        .event(ObjectTypesRemoved { namespace: parsed("mc"), types: vec![parsed("server")] })
        .revoked("crew runs")
        .left("crew", "tom")
        .event(GroupDeleted { group: ids::group("crew") })
        .event(RoleDeleted { role: ids::role("runner") })
        .event(CredentialTokenRenewed { token: ids::token("ci") })
        .event(CredentialTokenKept { token: ids::token("ci") })
        .event(CredentialTokenRevoked { token: ids::token("ci") })
        .event(UserDeletionScheduled { user: tom, erase_at: at("2026-03-11T00:00:00Z") })
        .event(UserSuspendedAgain { user: tom })
        .event(UserOffboarded { user: tom })
        .event(UserDeletionCancelled { user: tom })
        .event(UserErased { user: tom })
        .event(ProjectionSkipped { projection: parsed("directory"), skipped: offset(3) })
        .event(ProjectionRebuilt {
            projection: parsed("directory"),
            version: 1,
            generation: 2,
            up_to: offset(40),
            digest: Hash::new([7; 32]),
            differed: false,
            asked_by: Some(anna),
        })
        .event(BackupTaken {
            head: offset(41),
            hash: Hash::new([1; 32]),
            digest: Hash::new([2; 32]),
            asked_by: None,
        })
        .event(BackupRestored {
            head: offset(41),
            hash: Hash::new([1; 32]),
            digest: Hash::new([2; 32]),
            complete: false,
        })
}

fn offset(number: u64) -> Offset {
    Offset::new(number).unwrap()
}

/// Returns an encrypted profile whose bytes would be recognised in any row.
fn profile(name: &str) -> SealedProfile {
    SealedProfile { sealed: Sealed::new(format!("person-{name}").as_bytes()), ..ids::profile(name) }
}

#[test]
fn full_history_has_an_audit_entry_for_every_event_type() {
    let events = full_history();
    let found: BTreeSet<_> = events.iter().map(|(_, event)| event.type_name()).collect();
    let registered: BTreeSet<_> = EVENT_TYPES.iter().map(|kind| kind.name).collect();
    assert_eq!(found, registered);
    let folded = fold(&events, 1);
    let entries = folded.rows("audit_history", "audit_entries");
    let types: Vec<_> = entries.iter().map(|row| row[4].clone()).collect();
    assert_eq!(types, events.iter().map(|(_, event)| Value::text(event.type_name())).collect::<Vec<_>>());
}

#[test]
fn erased_user_keeps_a_row_and_deleted_items_lose_theirs() {
    let folded = fold(&full_history(), 1);
    let users = folded.rows("directory", "users");
    let tom = users.iter().find(|row| row[0] == Value::Uuid(ids::user("tom").as_uuid())).unwrap();
    assert_eq!(tom[1..4], [Value::text("person"), Value::text("erased"), Value::Bool(false)]);
    assert_eq!(users.len(), 3);
    for (projection, table, remaining) in [
        // The group of all people remains, with the one person who does.
        ("directory", "groups", 1),
        ("directory", "group_members", 1),
        ("directory", "objects", 2),
        ("grant_sets", "grants", 1),
        ("access_index", "access_entries", 1),
    ] {
        assert_eq!(folded.rows(projection, table).len(), remaining, "{table}");
    }
}

#[test]
fn rows_never_contain_profile_data() {
    let folded = fold(&full_history(), 1);
    let tags: Vec<String> = ["anna", "tom", "thomas"].map(|name| ids::tag(name).to_string()).into();
    for (projection, tables) in &folded.tables {
        for row in tables.values().flatten() {
            let text = match row {
                Value::Text(text) => text.clone(),
                Value::Bytes(bytes) => String::from_utf8_lossy(bytes).into_owned(),
                Value::Null | Value::Uuid(_) | Value::Int(_) | Value::Bool(_) => continue,
            };
            assert!(!text.contains("person-"), "{projection}: {text}");
            assert!(!text.contains("thomas"), "{projection}: {text}");
            assert!(!tags.iter().any(|tag| text.contains(tag)), "{projection}: {text}");
        }
    }
}

#[test]
fn event_about_a_missing_resource_is_an_error() {
    let policy = Policy::new();
    let meta = EventMeta { offset: offset(1), recorded_at: at("2026-02-01T08:00:00Z"), actor: Actor::System };
    let user = ids::user("nobody");
    let group = ids::group("none");
    let cases: Vec<(&str, Event)> = vec![
        ("directory", UserSuspended { user }.into()),
        ("directory", GroupMemberAdded { group, user }.into()),
        ("directory", RoleDeleted { role: ids::role("none") }.into()),
        ("directory", ObjectMoved { object: ids::folder("none"), parent: None }.into()),
        ("grant_sets", GrantRevoked { grant: ids::grant("none") }.into()),
        ("grant_sets", GrantKeysRemoved { grant: ids::grant("none"), keys: Vec::new() }.into()),
        ("access_index", GrantExpired { grant: ids::grant("none") }.into()),
        ("audit_history", GrantEnded { grant: ids::grant("none"), by: EndedBy::User(user) }.into()),
        ("audit_history", CredentialTokenRevoked { token: ids::token("none") }.into()),
        ("audit_history", GroupRenamed { group, name: ids::shown("None") }.into()),
        ("audit_history", GroupExternalIdChanged { group, external_id: None }.into()),
    ];
    for (name, event) in cases {
        let projection = PROJECTIONS.iter().find(|projection| projection.spec().name == name).unwrap();
        let error = changes_of(*projection, &policy, &meta, &event).unwrap_err();
        assert!(error.why.ends_with("does not exist"), "{name}: {error}");
    }
}
