//! Each sign counts before the change of the log's format, and means nothing after it.

use crate::fixture::World;
use charter_commands::Undo;
use charter_events::{
    Actor, CeilingSet, CredentialPasswordChanged, CredentialSessionsEnded, Event, FormatChanged,
    GroupCreated, HomeDeclared, ProfileField, Scope, SlugInHome, UserKind, UserProfileChanged, UserSuspended,
};
use charter_policy::Policy;
use charter_testkit::{
    history::parsed,
    ids::{self, user},
};

#[expect(clippy::unwrap_used, reason = "a helper of tests")]
fn old_world() -> World {
    let world = World::with(|history| history.folder("acme", None));
    let log = world.log().iter().cloned().zip(world.actors().iter().cloned());
    let (events, actors): (Vec<_>, Vec<_>) =
        log.filter(|(event, _)| !matches!(event, Event::FormatChanged(_))).unzip();
    World::of(&events, &actors).unwrap()
}

/// Returns whether a fact holds after some events: in the old format, and in the new format.
fn holds_after(events: &[(&str, Event)], fact: impl Fn(&Policy) -> bool) -> [bool; 2] {
    [false, true].map(|is_changed| {
        let mut world = old_world();
        if is_changed {
            world.apply(&FormatChanged {}.into());
        }
        for (actor, event) in events {
            world.apply_by(event, &Actor::User(user(actor)));
        }
        fact(&world.policy)
    })
}

fn sessions_ended() -> Event {
    CredentialSessionsEnded { user: user("a") }.into()
}

fn profile_changed(changed: &[ProfileField]) -> Event {
    UserProfileChanged {
        user: user("a"),
        kind: UserKind::Person,
        profile: ids::profile("a"),
        changed: changed.to_vec(),
    }
    .into()
}

fn is_kept_by_b(policy: &Policy) -> bool {
    policy.keepers(user("a"), policy.recorded_at()).contains(&user("b"))
}

#[test]
fn offboarding_and_second_suspension() {
    let suspension = [("b", UserSuspended { user: user("a") }.into()), ("b", sessions_ended())];
    let followed_by = |actor| [&suspension[..], &[(actor, sessions_ended())]].concat();

    assert_eq!(holds_after(&followed_by("b"), |policy| policy.has_left(user("a"))), [true, false]);
    assert_eq!(
        holds_after(&followed_by("c"), |policy| policy.suspended_only_by(user("a")).is_none()),
        [true, false]
    );
}

#[test]
fn link_and_its_use() {
    let password = CredentialPasswordChanged { user: user("a"), has_password: true };

    assert_eq!(holds_after(&[("b", sessions_ended()), ("a", password.into())], is_kept_by_b), [true, false]);
}

#[test]
fn distrusted_keeper_and_handover() {
    let opened_unvouched = |policy: &Policy| policy.has_opened_unvouched(user("b"), user("a"));
    assert_eq!(holds_after(&[("b", profile_changed(&[]))], opened_unvouched), [true, false]);

    let both = profile_changed(&[ProfileField::Email, ProfileField::Identity]);
    let events = [("b", profile_changed(&[ProfileField::Email])), ("root", both)];
    assert_eq!(holds_after(&events, |policy| !is_kept_by_b(policy)), [true, false]);
}

#[test]
fn old_handover_is_not_undone() {
    let events = [profile_changed(&[ProfileField::Email, ProfileField::Identity])];
    let is_final = |policy: &Policy| {
        Undo::of(policy, policy.version().plus(1).unwrap(), &Actor::User(user("root")), &events).is_err()
    };

    assert_eq!(holds_after(&[], is_final), [true, false]);
}

#[test]
fn customer_by_its_parts() {
    let home = ids::folder("acme");
    let members = ids::group("members");
    let slug = SlugInHome { home, local: "members" }.to_slug().unwrap();
    let ceiling = CeilingSet {
        ceiling: members.as_uuid().into(),
        slug: parsed("only"),
        scope: Scope::Object(home),
        permissions: None,
        binds: None,
        excepts: vec![members],
        integration: None,
    };
    let parts: [Event; 3] = [
        HomeDeclared { folder: home }.into(),
        GroupCreated::new(members, slug, parsed("Members")).into(),
        ceiling.into(),
    ];

    let is_customer = |policy: &Policy| policy.members_of_customer(home) == Some(members);
    assert_eq!(holds_after(&parts.map(|part| ("root", part)), is_customer), [true, false]);
}
