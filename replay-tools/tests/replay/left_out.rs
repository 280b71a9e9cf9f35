//! Events that a restore leaves out are judged as a whole. What the restored state allows in addition is taken away,
//! and nothing is given, even if the events are forged.

use charter_events::{
    CeilingId, CeilingSet, CredentialPasswordChanged, CredentialSessionsEnded, Eligibility, EligibilityGiven,
    EligibilityId, EscalationRules, Event, GroupCreated, Head, HomeDeclared, LogId, ObjectId, ObjectRenamed,
    Offset, PermissionKey, ProfileField, Scope, SlugInHome, StoredEvent, Subject, Timestamp,
    UserDeletionScheduled, UserErased, UserId, UserKind, UserProfileChanged,
};
use charter_policy::{Policy, UserStatus};
use charter_replay_tools::left_out::{Comparison, Fate, Judgement, LeftOut, Words};
use charter_store::{Chain, chain};
use charter_store_conformance::meta;
use charter_testkit::{History, Rng, ids, model::World, random, short_or_full, to_group, to_user};
use std::collections::BTreeSet;
use uuid::Uuid;

const READ: &str = "core.folder.read";
const MANAGE: &str = "core.folder.manage";
const USERS: [&str; 3] = ["ann", "bob", "cid"];
const GROUPS: [&str; 3] = ["staff", "barred", "mixed"];
const FOLDERS: [&str; 3] = ["open", "vault", "inner"];

/// Adds the permissions that the guards ask for, even of the system.
fn with_core_keys(history: History, policy: &Policy) -> History {
    let missing = |keys: &'static str| {
        keys.split(' ').filter(|key| policy.permission(key).is_none()).collect::<Vec<_>>()
    };
    let on_folders = "core.folder.read core.folder.manage core.folder.create core.object.move core.grant.read \
                      core.grant.manage core.escalation.configure";
    let global = "core.user.read core.user.suspend core.user.edit core.group.read core.group.manage core.role.read \
                  core.role.edit";
    history.keys(&missing(on_folders), &["folder"]).keys(&missing(global), &[])
}

fn backup() -> Policy {
    let history = with_core_keys(History::new(), &Policy::new())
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

fn folded(policy: Policy, history: &History) -> Policy {
    applied(policy, history.events().iter().map(|(_, event)| event))
}

fn applied<'a>(mut policy: Policy, events: impl IntoIterator<Item = &'a Event>) -> Policy {
    for event in events {
        let offset = policy.version().plus(1).unwrap();
        let recorded_at = if offset.get() == 1 {
            charter_testkit::at("2026-03-01T12:00:00Z")
        } else {
            policy.recorded_at()
        };
        policy
            .apply(
                &charter_events::EventMeta { offset, recorded_at, actor: charter_events::Actor::System },
                event,
            )
            .unwrap();
    }
    policy
}

fn fork_of(policy: &Policy) -> Head {
    Head { offset: policy.version(), recorded_at: policy.recorded_at(), ..chain::empty(LogId::from_u128(1)) }
}

fn stored(restored: &Policy, commands: &[Vec<Event>]) -> Vec<StoredEvent> {
    let mut chain = Chain::new(fork_of(restored));
    let store = |events: &Vec<Event>| {
        chain.extend(&meta(1), events, restored.recorded_at(), &mut Uuid::now_v7).unwrap()
    };
    commands.iter().flat_map(store).collect()
}

fn judge_stored(restored: &Policy, events: &[StoredEvent], now: Timestamp) -> Judgement {
    let last_known = events.last().map_or(Offset::ZERO, |event| event.offset);
    let fork = fork_of(restored);
    Judgement::new(&LeftOut {
        restored,
        fork,
        current: restored,
        events,
        last_known,
        only_lack_proof: true,
        now,
    })
    .unwrap()
}

fn commands_of(history: History) -> Vec<Vec<Event>> {
    history.into_events().into_iter().map(|(_, event)| vec![event]).collect()
}

/// The judgement of some left-out events, and the state after its commands.
struct Outcome {
    judgement: Judgement,
    after: Policy,
}

impl Outcome {
    fn on(restored: &Policy, left_out: History) -> Self {
        let judgement =
            judge_stored(restored, &stored(restored, &commands_of(left_out)), restored.recorded_at());
        Self { after: applied(restored.clone(), judgement.commands().flatten()), judgement }
    }

    fn of(left_out: History) -> Self {
        Self::on(&backup(), left_out)
    }

    fn allows(&self, user: &str, key: &str, folder: &str) -> bool {
        allows(&self.after, user, key, folder)
    }

    fn remaining(&self) -> Vec<&'static str> {
        kinds(&self.judgement.remaining)
    }
}

fn kinds(comparison: &Comparison) -> Vec<&'static str> {
    comparison.rows(&|_, _, _| None).iter().map(|row| row.kind).collect()
}

fn allows(policy: &Policy, user: &str, key: &str, folder: &str) -> bool {
    let scope = Scope::Object(ids::object("folder", folder));
    policy.check(ids::user(user), &key.parse().unwrap(), scope, policy.recorded_at()).allowed()
}

fn ceiling(folder: &str, group: &str) -> CeilingSet {
    CeilingSet {
        ceiling: CeilingId::from_u128(1),
        slug: "never".parse().unwrap(),
        scope: Scope::Object(ids::object("folder", folder)),
        permissions: Some(vec![READ.parse().unwrap()]),
        binds: Some(vec![ids::group(group)]),
        excepts: Vec::new(),
        integration: None,
    }
}

#[test]
fn access_that_left_out_events_took_away_is_taken_away_again() {
    let later = History::empty;
    let cases = [
        (later().revoked("cid"), "cid", "open"),
        (later().left("staff", "ann"), "ann", "open"),
        (later().suspended("cid"), "cid", "open"),
        (later().grant("deny", to_user("cid").keys([READ]).deny().on("folder", "inner")), "cid", "inner"),
        (later().joined("barred", "cid"), "cid", "inner"),
        (later().event(ceiling("open", "staff")), "ann", "open"),
        (later().role_changed("reader", &[MANAGE], &[READ]), "ann", "open"),
        (later().inherits("folder", "inner", false), "cid", "inner"),
        (later().moved("folder", "inner", None), "cid", "inner"),
    ];
    for (number, (left_out, user, folder)) in cases.into_iter().enumerate() {
        let outcome = Outcome::of(left_out);
        assert!(
            allows(&backup(), user, READ, folder) && !outcome.allows(user, READ, folder),
            "case {number}"
        );
        assert!(
            !outcome.judgement.additional.is_empty() && !outcome.judgement.needs_operator(),
            "case {number}"
        );
        assert_eq!(outcome.judgement.fates, [Fate::Repeated], "case {number}");
    }
}

#[test]
fn what_both_states_allow_stays() {
    let later = History::empty;
    let wider = to_user("cid").keys([READ, MANAGE, "core.folder.create"]).on("folder", "open");
    let deny = || to_user("cid").keys([READ]).deny().on("folder", "open");
    let removed = charter_events::CeilingRemoved { ceiling: CeilingId::from_u128(1) };
    let cases = [
        later().revoked("cid").grant("promoted", wider),
        later().role_changed("reader", &["core.folder.*"], &[READ]),
        later().suspended("cid").reactivated("cid"),
        later().left("staff", "ann").joined("staff", "ann"),
        later().grant("deny", deny()).revoked("deny"),
        later().event(ceiling("open", "staff")).event(removed),
        later().inherits("folder", "inner", false).inherits("folder", "inner", true),
        later()
            .revoked("staff")
            .group("again", ["ann", "bob"])
            .grant("again", to_group("again").role("reader").on("folder", "open")),
    ];
    for (number, left_out) in cases.into_iter().enumerate() {
        let judgement = Outcome::of(left_out).judgement;
        assert_eq!(judgement.commands().count(), 0, "case {number}");
        assert!(
            judgement.additional.is_empty() && judgement.fates.iter().all(|fate| *fate == Fate::Lost),
            "case {number}"
        );
    }
}

#[test]
fn replaced_grant_keeps_only_the_part_that_its_successor_has_too() {
    let successor = to_user("cid").keys([READ, "core.folder.create"]).on("folder", "open");

    let outcome = Outcome::of(History::empty().revoked("cid").grant("successor", successor));

    let allowed = [READ, MANAGE, "core.folder.create"].map(|key| outcome.allows("cid", key, "open"));
    assert_eq!(allowed, [true, false, false]);
    assert!(!outcome.judgement.needs_operator());
}

#[test]
fn change_that_also_gives_access_is_left_to_the_operator() {
    let later = History::empty;
    for left_out in
        [later().left("mixed", "ann"), later().folder("new", None).moved("folder", "inner", Some("new"))]
    {
        let outcome = Outcome::of(left_out);
        assert_eq!(outcome.judgement.commands().count(), 0);
        assert!(outcome.remaining().contains(&"access"));
        assert!(outcome.judgement.fates.iter().all(|fate| *fate == Fate::MayHaveTakenAccess));
    }
}

#[test]
fn move_that_takes_access_only_with_a_later_change_is_repeated() {
    let more = History::empty().folder("capped", None).folder("paper", None).group("contractors", ["bob"]);
    let more = more
        .grant("paper", to_user("cid").keys([READ]).on("folder", "paper"))
        .event(ceiling("capped", "contractors"));
    let restored = folded(backup(), &more);

    let outcome = Outcome::on(
        &restored,
        History::empty().moved("folder", "paper", Some("capped")).joined("contractors", "cid"),
    );

    assert!(!outcome.allows("cid", READ, "paper") || outcome.remaining() == ["access"]);
    assert_eq!(kinds(&outcome.judgement.additional), ["access"]);
}

#[test]
fn grant_that_begins_later_is_taken_away_too() {
    let future = to_user("ann").keys([MANAGE]).on("folder", "vault").from("2030-01-01T00:00:00Z");
    let restored = folded(backup(), &History::empty().grant("future", future));

    let outcome = Outcome::on(&restored, History::empty().revoked("future"));

    assert!(outcome.judgement.additional.rows(&|_, _, _| None)[0].text.contains(", from 2030-01-01"));
    assert!(outcome.after.grant(ids::grant("future")).is_none());
}

#[test]
fn approval_that_was_demanded_later_is_demanded_again() {
    let given = |max_seconds, approvals| {
        let rules = EscalationRules {
            max_seconds,
            reason_pattern: None,
            ticket_required: false,
            approvers: (approvals > 0).then(|| ids::group("mixed")),
            approvals,
            denials: 1,
            pending_seconds: 3_600,
            activation_seconds: 0,
            cooldown_seconds: 0,
            extensions: 0,
            break_glass: false,
            requires_proof: false,
        };
        let subject = Subject::User(ids::user("bob"));
        let eligibility = Eligibility {
            id: EligibilityId::from_u128(1),
            subject,
            role: ids::role("reader"),
            scope: Scope::Global,
            rules,
        };
        History::empty().event(EligibilityGiven { eligibility })
    };
    let restored = folded(backup(), &given(8 * 3_600, 0));

    let outcome = Outcome::on(&restored, given(900, 1));

    assert_eq!(kinds(&outcome.judgement.additional), ["eligibility"]);
    let rules = &outcome.after.eligibility(EligibilityId::from_u128(1)).unwrap().rules;
    assert_eq!([rules.max_seconds, rules.approvals], [900, 1]);
    assert!(!outcome.judgement.needs_operator());
    assert_eq!(
        Outcome::on(&folded(backup(), &given(900, 1)), given(8 * 3_600, 0)).judgement.commands().count(),
        0
    );
}

#[test]
fn access_that_returns_only_later_is_reported() {
    let later_grant = to_user("cid").keys([READ]).on("folder", "open").from("2026-04-01T00:00:00Z");
    let restored = folded(backup(), &History::empty().grant("later", later_grant));

    // The membership is not repeated, because it also gives access. So its deny is missing when the grant begins.
    let outcome = Outcome::on(&restored, History::empty().revoked("cid").joined("mixed", "cid"));

    assert!(!outcome.allows("cid", READ, "inner"));
    assert_eq!(outcome.remaining(), ["access"]);
}

#[test]
fn private_object_that_filters_would_select_is_reported() {
    let outcome =
        Outcome::of(History::empty().folder("salaries", Some("open")).inherits("folder", "salaries", false));

    assert_eq!(outcome.remaining(), ["unknown_object"]);
    assert!(!Outcome::of(History::empty().folder("notes", Some("open"))).judgement.needs_operator());
}

#[test]
fn reused_external_id_no_longer_opens_the_earlier_object() {
    let renamed = |name: &str, id: &str| ObjectRenamed {
        object: ids::object("folder", name),
        name: ids::shown(name),
        external_id: Some(id.parse().unwrap()),
    };

    let outcome =
        Outcome::of(History::empty().event(renamed("open", "archive")).event(renamed("vault", "open")));

    assert_eq!(kinds(&outcome.judgement.additional), ["external_id"]);
    assert_eq!(outcome.after.object_by_external_id("folder", "open"), None);
    assert!(!outcome.judgement.needs_operator());
}

#[test]
fn changed_address_and_identity_are_reported_and_suspend_no_user() {
    let user = ids::user("bob");
    let changed = vec![ProfileField::Email, ProfileField::Identity];
    let edit = UserProfileChanged { user, kind: UserKind::Person, profile: ids::profile("robert"), changed };

    let outcome = Outcome::of(History::empty().event(edit));

    assert_eq!(outcome.remaining(), ["account"]);
    assert!(outcome.after.user(user).unwrap().is_active());
}

#[test]
fn deleted_or_erased_account_is_only_suspended_and_reported() {
    let user = ids::user("cid");
    let deletion = UserDeletionScheduled { user, erase_at: backup().recorded_at().plus_seconds(1) };
    for left_out in
        [History::empty().event(deletion), History::empty().revoked("cid").event(UserErased { user })]
    {
        let outcome = Outcome::of(left_out);
        assert_eq!(outcome.after.user(user).unwrap().status, UserStatus::Suspended);
        assert_eq!(outcome.remaining(), ["account"]);
        // A directory lifts only its own suspensions, and a reactivation brings no grant of an erased user back.
        assert_eq!(outcome.after.suspended_only_by(user), None);
    }
    let erased = Outcome::of(History::empty().revoked("cid").event(UserErased { user }));
    assert_eq!(erased.after.grant_count_of(Subject::User(user)), 0);
}

#[test]
fn second_suspension_and_removed_password_are_repeated() {
    let user = ids::user("bob");
    let mut restored = folded(
        backup(),
        &History::empty().event(CredentialPasswordChanged { user: ids::user("ann"), has_password: true }),
    );
    let (mut by_ann, suspension) = History::empty().by("ann").suspended("bob").into_events().remove(0);
    by_ann.offset = restored.version().plus(1).unwrap();
    by_ann.recorded_at = restored.recorded_at();
    restored.apply(&by_ann, &suspension).unwrap();
    assert_eq!(restored.suspended_only_by(user), Some(ids::user("ann")));
    let removal = CredentialPasswordChanged { user: ids::user("ann"), has_password: false };

    let outcome =
        Outcome::on(&restored, History::empty().event(CredentialSessionsEnded { user }).event(removal));

    assert_eq!(outcome.after.suspended_only_by(user), None);
    assert!(!outcome.after.user(ids::user("ann")).unwrap().has_password);
}

#[test]
fn gap_stops_the_fold_and_the_rest_is_named() {
    let restored = backup();
    let mut events =
        stored(&restored, &commands_of(History::empty().revoked("cid").suspended("ann").suspended("bob")));
    let missing = events.remove(1).offset;

    let judgement = judge_stored(&restored, &events, restored.recorded_at());

    assert_eq!(judgement.gap_at, Some(missing));
    assert_eq!(judgement.fates, [Fate::Repeated, Fate::NotJudged]);
    assert!(judgement.needs_operator());
}

#[test]
fn groups_of_earlier_and_later_homes_are_named_as_users_write_them() {
    let with_home = |name: &str| {
        let folder = ids::object("folder", name);
        let slug = SlugInHome { home: folder, local: "on-call" }.to_slug().unwrap();
        let group = GroupCreated::new(ids::group(name), slug, ids::shown(name));
        History::empty().folder(name, None).event(HomeDeclared { folder }).event(group)
    };
    let restored = folded(backup(), &with_home("eu"));
    let mut words = Words::new(&restored, &|_, _, _| None);

    let events = with_home("us").joined("eu", "bob").into_events();
    let texts: Vec<String> = events.iter().map(|(_, event)| words.describe_decoded(event)).collect();

    assert_eq!(texts[2], "Created the group us/on-call");
    assert!(texts[3].ends_with("to the group eu/on-call"), "{texts:?}");
}

/// All that the naive model allows, among the users, permissions and objects of one world.
#[derive(Debug)]
pub(crate) struct Decisions(BTreeSet<(UserId, PermissionKey, Scope)>);

impl Decisions {
    pub(crate) fn of(world: &World, among: &World, now: Timestamp) -> Self {
        let scopes = among.objects.iter().map(|object| Scope::Object(object.id)).chain([Scope::Global]);
        let mut allowed = BTreeSet::new();
        for scope in scopes {
            for user in &among.users {
                let keys = among.keys.iter().filter(|key| world.check(user.id, key, scope, now).allowed);
                allowed.extend(keys.map(|key| (user.id, key.clone(), scope)));
            }
        }
        Self(allowed)
    }

    pub(crate) fn without(&self, other: &Self) -> Self {
        Self(&self.0 - &other.0)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    fn are_reported_by(&self, comparison: &Comparison) -> bool {
        let rows = comparison.rows(&|_, _, _| None);
        self.0.iter().all(|(user, _, _)| rows.iter().any(|row| row.users.contains(user)))
    }
}

fn has_object(world: &World, id: ObjectId) -> bool {
    world.objects.iter().any(|object| object.id == id)
}

/// The random catalogs lack the permissions that the deletion of other objects asks for.
fn keeps_deleted_folders_only_for_their_contents(after: &World, lost: &World) -> bool {
    let folders = after.objects.iter().filter(|object| object.object_type.as_str() == "folder");
    let mut returned = folders.filter(|folder| !has_object(lost, folder.id));
    returned.all(|folder| after.objects.iter().any(|object| object.parent == Some(folder.id)))
}

#[test]
fn random_left_out_events_are_judged_as_the_naive_model_says() {
    let mut taken_whole = 0;
    let mut taken_in_part = 0;
    for seed in 0..short_or_full(120, 3_000) {
        let history = random::History::long(seed, 110);
        let kept = 110 - Rng::new(seed).between(1, 25);
        let commands: Vec<Vec<Event>> = history.steps.iter().map(|step| step.events.clone()).collect();
        let mut restored = Policy::new();
        for (meta, event) in history.events().iter().take(commands[..kept].concat().len()) {
            restored.apply(meta, event).unwrap();
        }
        let restored = folded(restored.clone(), &with_core_keys(History::empty(), &restored));
        let mut chain = Chain::new(fork_of(&restored));
        let store =
            |step: &random::Step| chain.extend(&meta(1), &step.events, step.at, &mut Uuid::now_v7).unwrap();
        let left_out: Vec<StoredEvent> = history.steps[kept..].iter().flat_map(store).collect();

        let judgement = judge_stored(&restored, &left_out, history.now);

        let before = World::of(commands[..kept].iter().flatten());
        let lost = World::of(commands.iter().flatten());
        let after = World::of(commands[..kept].iter().flatten().chain(judgement.commands().flatten()));
        assert!(keeps_deleted_folders_only_for_their_contents(&after, &lost), "seed {seed}");
        // The model takes every object that it is asked about as existing.
        let mut undeleted = before.clone();
        undeleted.objects.retain(|object| has_object(&lost, object.id));
        for days in [0, 2, 400] {
            let time = history.now.plus_seconds(days * 86_400);
            let [before, lost, after] =
                [&before, &lost, &after].map(|world| Decisions::of(world, &undeleted, time));
            let additional = before.without(&lost);
            assert!(after.without(&before).is_empty(), "seed {seed} gives {:?}", after.without(&before));
            let taken_from_both = before.without(&additional).without(&after);
            assert!(taken_from_both.is_empty(), "seed {seed} takes {taken_from_both:?}");
            assert!(
                additional.are_reported_by(&judgement.additional),
                "seed {seed} hides some of {additional:?}"
            );
            let remaining = after.without(&lost);
            assert!(remaining.are_reported_by(&judgement.remaining), "seed {seed} leaves {remaining:?}");
            if !additional.is_empty() {
                *(if remaining.is_empty() { &mut taken_whole } else { &mut taken_in_part }) += 1;
            }
        }
    }
    println!("All additional access was taken away in {taken_whole} cases, and not all in {taken_in_part}.");
    assert!(taken_whole > 50 && taken_in_part > 50, "{taken_whole} and {taken_in_part}");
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
fn forged_events_give_no_access_even_after_their_suspensions_and_denies_are_lifted() {
    let backup = backup();
    for seed in 0..500 {
        // A forger sends only events that fit the state.
        let mut lost = backup.clone();
        let mut fits = |events: &Vec<Event>| {
            let mut next = lost.clone();
            let offset = lost.version().plus(1).unwrap();
            let meta = charter_events::EventMeta {
                offset,
                recorded_at: lost.recorded_at(),
                actor: charter_events::Actor::System,
            };
            next.apply(&meta, &events[0]).map(|()| lost = next).is_ok()
        };
        let commands: Vec<Vec<Event>> =
            commands_of(forged(&mut Rng::new(seed))).into_iter().filter(|events| fits(events)).collect();
        let judgement = judge_stored(&backup, &stored(&backup, &commands), backup.recorded_at());
        let is_lifted = |event: &&Event| match event {
            Event::GrantIssued(issued) => issued.effect == charter_events::Effect::Deny,
            _ => matches!(event, Event::UserSuspended(_)),
        };
        let lifted =
            applied(backup.clone(), judgement.commands().flatten().filter(|event| !is_lifted(event)));
        for user in USERS {
            for (folder, key) in FOLDERS.into_iter().flat_map(|folder| [(folder, READ), (folder, MANAGE)]) {
                assert!(
                    allows(&backup, user, key, folder) || !allows(&lifted, user, key, folder),
                    "seed {seed}: {user} gains {key} on {folder}"
                );
            }
        }
    }
}
