//! Later events take access away again, and never give any, even if they are forged.

use charter_events::{
    CeilingId, CeilingSet, CredentialPasswordChanged, CredentialSessionsEnded, Event, GroupCreated,
    HomeDeclared, LogId, ProfileField, Scope, SlugInHome, UserDeletionScheduled, UserKind,
    UserProfileChanged,
};
use charter_policy::{AccessControl, Caller, Policy, UserStatus};
use charter_replay_tools::later_events::{Fate, Plan};
use charter_store::chain;
use charter_store_conformance::{EventWriter, meta};
use charter_testkit::{History, Rng, ids, to_group, to_user};

const READ: &str = "core.folder.read";
const MANAGE: &str = "core.folder.manage";
const USERS: [&str; 3] = ["ann", "bob", "cid"];
const GROUPS: [&str; 3] = ["staff", "barred", "mixed"];
const FOLDERS: [&str; 3] = ["open", "vault", "inner"];

fn backup() -> Policy {
    let history = History::new()
        .keys(
            &[READ, MANAGE, "core.folder.create", "core.object.move", "core.grant.read", "core.grant.manage"],
            &["folder"],
        )
        .keys(
            &[
                "core.user.read",
                "core.user.suspend",
                "core.group.read",
                "core.group.manage",
                "core.role.read",
                "core.role.edit",
            ],
            &[],
        )
        .user("ada")
        .administrator("ada")
        .user("ann")
        .user("bob")
        .user("cid")
        .folder("open", None)
        .folder("vault", None)
        .folder("inner", Some("open"))
        .role("reader", "both", [READ])
        .group("staff", ["ann", "bob"])
        .group("barred", ["bob"])
        .group("mixed", ["ann"])
        .grant("staff", to_group("staff").role("reader").on("folder", "open"))
        .grant("barred", to_group("barred").keys([READ]).deny().on("folder", "inner"))
        .grant("mixed", to_group("mixed").keys([READ]).on("folder", "vault"))
        .grant("mixed-deny", to_group("mixed").keys([READ]).deny().on("folder", "inner"))
        .grant("cid", to_user("cid").keys([READ, MANAGE]).on("folder", "open"));
    folded(Policy::new(), &history)
}

fn folded(mut policy: Policy, history: &History) -> Policy {
    for (meta, event) in history.events() {
        let mut meta = meta.clone();
        meta.offset = policy.version().plus(1).unwrap();
        meta.recorded_at = meta.recorded_at.max(policy.recorded_at());
        policy.apply(&meta, event).unwrap();
    }
    policy
}

fn plan(later: History) -> Plan {
    plan_on(&backup(), later)
}

fn plan_on(backup: &Policy, later: History) -> Plan {
    let events: Vec<Event> = later.into_events().into_iter().map(|(_, event)| event).collect();
    let stored = EventWriter::new(chain::empty(LogId::from_u128(1))).with(&meta(1), &events);
    Plan::new(backup, backup, &stored, &|_, _| None, backup.recorded_at()).unwrap()
}

fn fates(later: History) -> Vec<&'static str> {
    fates_on(&backup(), later)
}

fn fates_on(backup: &Policy, later: History) -> Vec<&'static str> {
    let word = |fate| match fate {
        Fate::Repeated => "repeated",
        Fate::InPlace => "in place",
        Fate::Lost => "lost",
        Fate::NeedsOperator(_) => "operator",
    };
    plan_on(backup, later).changes.into_iter().map(|change| word(change.fate)).collect()
}

#[test]
fn only_what_took_access_away_is_repeated() {
    let later = History::empty;
    assert_eq!(
        fates(later().revoked("cid").revoked("cid").revoked("barred")),
        ["repeated", "in place", "lost"]
    );
    assert_eq!(fates(later().left("mixed", "ann").left("barred", "bob")), ["operator", "lost"]);
    assert_eq!(
        fates(later().joined("staff", "cid").joined("barred", "cid").joined("mixed", "cid")),
        ["lost", "repeated", "operator"]
    );
    assert_eq!(fates(later().role_changed("reader", &[MANAGE], &[READ])), ["repeated"]);
    assert_eq!(fates(later().inherits("folder", "inner", false)), ["repeated"]);
    assert_eq!(fates(later().moved("folder", "inner", Some("vault"))), ["repeated"]);
    assert_eq!(fates(later().moved("folder", "vault", Some("open"))), ["lost"]);
    assert_eq!(
        fates(later().folder("new", None).moved("folder", "inner", Some("new"))),
        ["lost", "operator"]
    );
    assert_eq!(fates(later().administrator("bob")), ["lost"]);
}

#[test]
fn move_that_takes_access_only_with_later_changes_is_not_lost() {
    let with_ceiling = History::empty()
        .folder("capped", None)
        .folder("box", None)
        .folder("paper", None)
        .group("contractors", ["bob"])
        .grant("paper", to_user("cid").keys([READ]).on("folder", "paper"))
        .event(CeilingSet {
            ceiling: CeilingId::from_u128(1),
            slug: "never".parse().unwrap(),
            scope: Scope::Object(ids::object("folder", "capped")),
            permissions: Some(vec![READ.parse().unwrap()]),
            binds: Some(vec![ids::group("contractors")]),
            excepts: Vec::new(),
            integration: None,
        });
    let backup = folded(backup(), &with_ceiling);
    let moved_to =
        |folder| History::empty().moved("folder", "paper", Some(folder)).joined("contractors", "cid");

    assert_eq!(fates_on(&backup, moved_to("capped")), ["repeated", "repeated"]);
    let moved_on = moved_to("capped").moved("folder", "paper", Some("box"));
    assert_eq!(fates_on(&backup, moved_on), ["lost", "repeated", "lost"]);
    let moved_with_box = moved_to("box").moved("folder", "box", Some("capped"));
    assert_eq!(fates_on(&backup, moved_with_box), ["operator", "repeated", "operator"]);
}

#[test]
fn person_who_became_a_service_needs_the_operator() {
    let changed_to = |kind| {
        let profile = ids::profile("bob");
        History::empty().event(UserProfileChanged {
            user: ids::user("bob"),
            kind,
            profile,
            changed: Vec::new(),
        })
    };
    assert_eq!(fates(changed_to(UserKind::Service)), ["operator"]);
    assert_eq!(fates(changed_to(UserKind::Person)), ["lost"]);
}

#[test]
fn lost_handover_is_named_and_suspends_all_but_the_last_administrator() {
    for (name, status) in [("bob", UserStatus::Suspended), ("ada", UserStatus::Active)] {
        let user = ids::user(name);
        let signs_in = CredentialPasswordChanged { user: ids::user("ada"), has_password: true };
        let backup = folded(backup(), &History::empty().event(signs_in));
        let changed = vec![ProfileField::Email, ProfileField::Identity];
        let handover =
            UserProfileChanged { user, kind: UserKind::Person, profile: ids::profile(name), changed };

        let plan = plan_on(&backup, History::empty().event(handover));

        assert_eq!(plan.policy.user(user).unwrap().status, status);
        let change = &plan.changes[0];
        assert!(change.text.starts_with("Handed over"), "{change:?}");
        assert!(matches!(&change.fate, Fate::NeedsOperator(why) if why.contains("hand it over again")));
    }
}

#[test]
fn groups_of_earlier_and_later_homes_are_named_as_users_write_them() {
    let with_home = |name: &str| {
        let folder = ids::object("folder", name);
        let slug = SlugInHome { home: folder, local: "on-call" }.to_slug().unwrap();
        let group = GroupCreated { group: ids::group(name), slug, name: ids::shown(name) };
        History::empty().folder(name, None).event(HomeDeclared { folder }).event(group)
    };
    let backup = folded(backup(), &with_home("eu"));

    let changes = plan_on(&backup, with_home("us").joined("eu", "bob")).changes;

    assert_eq!(changes[2].text, "Created the group us/on-call");
    assert!(changes[3].text.ends_with("to the group eu/on-call"), "{changes:?}");
}

#[test]
fn lost_second_suspension_is_repeated() {
    let user = ids::user("bob");
    let backup = folded(backup(), &History::empty().by("ann").suspended("bob"));
    assert_eq!(backup.suspended_only_by(user), Some(ids::user("ann")));

    let plan = plan_on(&backup, History::empty().event(CredentialSessionsEnded { user }));

    assert_eq!(plan.policy.suspended_only_by(user), None);
}

#[test]
fn forged_deletion_erases_no_account() {
    let user = ids::user("bob");
    let plan = plan(
        History::empty()
            .event(UserDeletionScheduled { user, erase_at: backup().recorded_at().plus_seconds(1) }),
    );
    assert_eq!(plan.policy.user(user).unwrap().status, UserStatus::Suspended);
    assert!(matches!(plan.changes[0].fate, Fate::NeedsOperator(_)));
}

fn forged(rng: &mut Rng) -> History {
    (0..8).fold(History::empty(), |later, number| {
        let user = USERS[rng.below(3)];
        let group = GROUPS[rng.below(3)];
        let folder = FOLDERS[rng.below(3)];
        let grant = to_user(user).keys([READ]).on("folder", folder);
        match rng.below(9) {
            0 => later.suspended(user),
            1 => later.joined(group, user),
            2 => later.left(group, user),
            3 => later.revoked(group),
            4 => later.grant(&number.to_string(), grant),
            5 => later.grant(&number.to_string(), grant.deny()),
            6 => later.moved("folder", folder, FOLDERS.get(rng.below(4)).copied()),
            7 => later.inherits("folder", folder, rng.percent(50)),
            _ => later.role_changed("reader", &[MANAGE], &[]),
        }
    })
}

#[test]
fn forged_events_give_no_access_even_after_their_suspensions_are_lifted() {
    let backup = backup();
    for seed in 0..1_000 {
        let restored = plan(forged(&mut Rng::new(seed))).policy;
        let suspended = USERS.into_iter().filter(|user| !restored.user(ids::user(user)).unwrap().is_active());
        let lifted = folded(restored.clone(), &suspended.fold(History::empty(), History::reactivated));
        for user in USERS {
            for (folder, key) in FOLDERS.into_iter().flat_map(|folder| [(folder, READ), (folder, MANAGE)]) {
                let scope = Scope::Object(ids::object("folder", folder));
                let caller = Caller::of(ids::user(user));
                let allows = |policy: &Policy| {
                    policy.at(policy.recorded_at()).require(&caller, &key.parse().unwrap(), scope).is_ok()
                };
                assert!(allows(&backup) || !allows(&lifted), "seed {seed}: {user} gains {key} on {folder}");
            }
        }
    }
}
