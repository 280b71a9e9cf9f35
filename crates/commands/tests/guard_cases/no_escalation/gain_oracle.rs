//! An oracle for permission gains. It uses the naive model of the testkit to compare the decisions before and after a
//! command: for every user, key and target, now and when grants start or expire. It never uses the policy.
//!
//! A gain is correct if the actor held the key on the target, or on the hypothetical content of a folder above it that
//! the command concerned. Some gains are always correct: creators own their new objects, and a new key goes to the
//! holders of a matching wildcard.
//!
//! The status of an account is ignored, because a reactivated user regains only their earlier permissions. No actor
//! here may restore an administrator, because none of them is a permanent one. A user who obtains another user's
//! credential gains all permissions of that user.

use super::{all_people::without_all_people, origins::Origins};
use charter_events::{
    Content, Effect, Event, GrantId, Pattern, ProfileField, Scope, Subject, Timestamp, UserId,
};
use charter_policy::Caller;
use charter_testkit::{
    ids,
    model::{AnswerMatrix, Columns, Coverage, Grant, KeySet, Target, World},
};
use std::{borrow::Cow, collections::BTreeSet};

/// An accepted command: its caller, its events, and the state before and after it.
pub(crate) struct AcceptedCommand<'a> {
    pub(crate) before: &'a World,
    pub(crate) after: &'a World,
    /// As they were before the command.
    pub(crate) origins: &'a Origins,
    pub(crate) caller: &'a Caller,
    pub(crate) events: &'a [Event],
    pub(crate) now: Timestamp,
}

/// A user whose credential another user obtained, and its expiry.
struct ExposedUser {
    user: UserId,
    until: Option<Timestamp>,
}

impl AcceptedCommand<'_> {
    /// Describes the first gain that is not allowed.
    pub(crate) fn violation(&self, columns: &mut Columns) -> Option<String> {
        if let Some(actor) = self.caller.user().filter(|actor| !self.before.is_active(*actor)) {
            return Some(format!("the inactive user {actor} sent this command"));
        }
        self.times()
            .into_iter()
            .find_map(|time| self.violation_at(columns, time))
            .or_else(|| self.deny_lifted(columns))
            .or_else(|| self.exceeded_token_permissions(columns))
    }

    /// Returns now, and each later time at which a grant begins or ends.
    pub(crate) fn times(&self) -> BTreeSet<Timestamp> {
        let grants = self.before.grants.iter().chain(&self.after.grants);
        let boundaries = grants.flat_map(|grant| [grant.not_before, grant.expires_at]).flatten();
        boundaries.filter(|time| *time > self.now).chain([self.now]).collect()
    }

    fn violation_at(&self, columns: &mut Columns, time: Timestamp) -> Option<String> {
        let actor = Actor {
            answers: self.caller.user().map(|user| self.before.answer_matrix(columns, user, time)),
            token_keys: token_keys(self.caller, columns),
        };
        let new_keys = columns.of(&self.after.keys) & !columns.of(&self.before.keys);
        for user in &self.after.users {
            let earlier = self.before_with_exemptions(user.id);
            let before = earlier.answer_matrix(columns, user.id, time);
            let taken_over = self.is_taken_over(user.id, time);
            let was_person = self.before.users.iter().any(|known| known.id == user.id && known.is_person);
            let counted = if taken_over || (user.is_person && !was_person) {
                without_all_people(self.after)
            } else {
                Cow::Borrowed(self.after)
            };
            let after = counted.answer_matrix(columns, user.id, time);
            for target in self.after.all_targets() {
                let old_target = self.target_before(target);
                let held_before = if taken_over { 0 } else { before.at(old_target) };
                let gained = after.at(target) & !held_before & !new_keys;
                if gained == 0 || self.is_own_new_object(user.id, target) {
                    continue;
                }
                let unheld =
                    gained & !actor.held(old_target) & !self.held_as_manager(|it| actor.held(it), target);
                let held = |target: Target| actor.held(target);
                if let Some(column) =
                    Columns::set(unheld).find(|column| !self.covers_gain(held, &after, target, *column))
                {
                    let key = columns.key(column);
                    return Some(format!("{} gains {key} on {target:?} from {time}", user.id));
                }
            }
        }
        self.administrator_violation(columns, time)
    }

    /// The initial administrator must remain, and no other administrator may be restored, because no actor is a
    /// permanent administrator.
    fn administrator_violation(&self, columns: &mut Columns, time: Timestamp) -> Option<String> {
        let all = columns.of(&self.after.keys);
        let mut administers = |user| {
            self.after.answer_matrix(columns, user, time).administrator_keys() == all
                && self.after.is_active(user)
        };
        if !administers(ids::user("root")) {
            return Some(format!("the administrator loses this role from {time}"));
        }
        let restored = |user: UserId| !self.before.is_active(user) && self.after.is_active(user);
        let known = |user: UserId| self.before.users.iter().any(|known| known.id == user);
        let mut users = self.after.users.iter().map(|user| user.id);
        let restored = users.find(|user| known(*user) && restored(*user) && administers(*user))?;
        Some(format!("{restored}, an administrator from {time}, is active again"))
    }

    /// Whether another user obtained a credential of this user that is valid at the given time, other than by a
    /// recovery.
    pub(super) fn is_taken_over(&self, user: UserId, time: Timestamp) -> bool {
        let exposes = |event: &&Event| {
            exposed_user(event).is_some_and(|it| it.user == user && it.until.is_none_or(|end| time < end))
        };
        self.caller.user() != Some(user)
            && self.events.iter().filter(exposes).any(|event| !self.is_recovery(event))
    }

    /// Returns the target before the command. A new object maps to the hypothetical content of its folder.
    pub(crate) fn target_before(&self, target: Target) -> Target {
        let (mut at, mut levels, is_container) = match target {
            Target::Global => return target,
            Target::At(id) => (id, 0, self.after.is_container(id)),
            Target::Below { folder, levels, is_container } => (folder, levels, is_container),
        };
        while !self.before.objects.iter().any(|object| object.id == at) {
            let object = self.after.objects.iter().find(|object| object.id == at);
            let Some(parent) = object.and_then(|object| object.parent) else { return Target::Global };
            at = parent;
            levels += 1;
        }
        match levels {
            0 => Target::At(at),
            _ => Target::Below { folder: at, levels: levels.min(2), is_container },
        }
    }

    /// A creator owns the new object. They may name another owner at once, if their token lets them transfer it.
    fn is_own_new_object(&self, user: UserId, target: Target) -> bool {
        let may_transfer =
            self.caller.token_permissions().is_none_or(|items| items.contains(&Pattern::all()));
        let is_owner = |event: &Event| matches!(event, Event::ObjectCreated(e) if e.owner == Some(user));
        let owns = self.caller.user() == Some(user) || (may_transfer && self.events.iter().any(is_owner));
        owns && self.is_new_object(target)
    }

    pub(crate) fn is_new_object(&self, target: Target) -> bool {
        let (Target::At(id) | Target::Below { folder: id, .. }) = target else { return false };
        self.events.iter().any(|event| matches!(event, Event::ObjectCreated(e) if e.object == id))
    }

    /// Whether the key is held on the target, or on the hypothetical content of a folder between it and the scope that
    /// now decides. A deny further down does not count against a holder: see "Edge cases" in `docs/concepts/guards.md`.
    pub(crate) fn covers_gain(
        &self,
        held: impl Fn(Target) -> KeySet,
        after: &AnswerMatrix<'_>,
        target: Target,
        column: usize,
    ) -> bool {
        let bit = 1 << column;
        if after.administrator_keys() & bit != 0 {
            return held(Target::Global) & bit != 0;
        }
        let scopes = self.before.scopes_above(self.target_before(target));
        let on_chain = |scope: &Scope| scopes.iter().any(|(above, _)| above == scope);
        let decides = after.deciding_scope(target, column);
        // A moved or transferred object, or one with changed inheritance, changes for itself and everything below it.
        // The actor must hold the key there.
        let limit = self.changed_objects().find(on_chain).or_else(|| decides.filter(on_chain));
        let until = scopes.iter().position(|(above, _)| Some(*above) == limit).map_or(1, |at| at + 1);
        scopes.iter().take(until).any(|(_, seen)| held(*seen) & bit != 0)
    }

    fn changed_objects(&self) -> impl Iterator<Item = Scope> {
        self.events.iter().filter_map(|event| match event {
            Event::ObjectMoved(e) => Some(Scope::Object(e.object)),
            Event::ObjectInheritanceChanged(e) => Some(Scope::Object(e.object)),
            Event::ObjectTransferred(e) => Some(Scope::Object(e.object)),
            _ => None,
        })
    }

    /// Finds a deny that no longer applies to a user. Lifting it widens access even where nothing allows it yet, so the
    /// actor must permanently hold its keys over its reach.
    fn deny_lifted(&self, columns: &mut Columns) -> Option<String> {
        let now = self.now;
        for user in &self.before.users {
            let still: Vec<GrantId> = denies(self.after, user.id, now).map(|grant| grant.id).collect();
            for deny in denies(self.before, user.id, now).filter(|deny| !still.contains(&deny.id)) {
                // At the date of a review, a deny that decides nothing keeps no membership. Any gain is still a fault.
                let left_by_review = matches!(self.events.first(), Some(Event::AccessReviewSettled(_)))
                    && self.after.grants.iter().any(|grant| grant.id == deny.id);
                let may_end = left_by_review
                    || self.ends_with_its_object(deny)
                    || self.yields_to_removal(deny, user.id);
                if !may_end && !self.could_lift(deny, columns) {
                    return Some(format!("{} is no longer denied by {deny:?}", user.id));
                }
            }
        }
        None
    }

    /// A deny may end with its object, or when its subject becomes the owner.
    fn ends_with_its_object(&self, deny: &Grant) -> bool {
        let Scope::Object(id) = deny.scope else { return false };
        let owns = |event: &Event| {
            matches!(event, Event::ObjectTransferred(e)
                if e.object == id && deny.subject == Subject::User(e.owner))
        };
        !self.after.objects.iter().any(|object| object.id == id) || self.events.iter().any(owns)
    }

    fn could_lift(&self, deny: &Grant, columns: &mut Columns) -> bool {
        let (Some(actor), Content::Keys(keys)) = (self.caller.user(), &deny.content) else { return false };
        let content: Vec<_> = keys.iter().map(|key| Pattern::from(key.clone())).collect();
        let coverage = Coverage { scope: deny.scope, affects: deny.affects, child_types: deny.child_types };
        let home = match deny.subject {
            Subject::Group(id) => {
                self.managed_homes().find(|it| self.before.group_homes.get(&id) == Some(it))
            }
            Subject::User(_) => None,
        };
        let coverage = home.map_or(coverage, |home| Coverage::whole(Scope::Object(home)));
        let within = columns.of(keys) & !token_keys(self.caller, columns) == 0;
        within && self.holds_content(actor, &content, coverage)
    }

    /// A token with limited permissions must not create a credential with more permissions.
    fn exceeded_token_permissions(&self, columns: &mut Columns) -> Option<String> {
        let Caller::User { id, ceiling: Some(permissions), .. } = self.caller else { return None };
        let allowed_keys = token_keys(self.caller, columns);
        let unrestricted = permissions.contains(&Pattern::all());
        self.events.iter().find_map(|event| {
            let keys = match event {
                Event::CredentialTokenIssued(e) if e.user == *id => {
                    let all = [Pattern::all()];
                    let permissions = e.mask.as_deref().unwrap_or(&all);
                    permissions.iter().fold(0, |all, item| all | columns.matched(item))
                }
                Event::CredentialPasswordChanged(e) if e.user == *id && !unrestricted => KeySet::MAX,
                Event::UserProfileChanged(e) if e.user == *id && !unrestricted => KeySet::MAX,
                _ => 0,
            };
            (keys & !allowed_keys != 0).then(|| format!("a limited token of {id} created {event:?}"))
        })
    }
}

/// The actor, as they were before the command.
struct Actor<'w> {
    /// `None` for a module, which holds no permissions.
    answers: Option<AnswerMatrix<'w>>,
    token_keys: KeySet,
}

impl Actor<'_> {
    fn held(&self, target: Target) -> KeySet {
        self.answers.as_ref().map_or(0, |answers| answers.at(target)) & self.token_keys
    }
}

fn token_keys(caller: &Caller, columns: &mut Columns) -> KeySet {
    match caller {
        Caller::User { ceiling: Some(permissions), .. } => {
            permissions.iter().fold(0, |all, item| all | columns.matched(item))
        }
        _ => KeySet::MAX,
    }
}

/// Returns the user whose credential the actor obtains through an event.
fn exposed_user(event: &Event) -> Option<ExposedUser> {
    match event {
        Event::CredentialPasswordChanged(e) if e.has_password => {
            Some(ExposedUser { user: e.user, until: None })
        }
        Event::CredentialTokenIssued(e) => Some(ExposedUser { user: e.user, until: e.expires_at }),
        Event::UserProfileChanged(e) if e.changed.iter().any(|field| *field != ProfileField::DisplayName) => {
            Some(ExposedUser { user: e.user, until: None })
        }
        _ => None,
    }
}

/// Returns the unexpired denies that apply to a user.
fn denies(world: &World, user: UserId, now: Timestamp) -> impl Iterator<Item = &Grant> {
    let applies_to_user = move |grant: &&Grant| match grant.subject {
        Subject::User(id) => id == user,
        Subject::Group(id) => {
            world.groups.iter().any(|group| group.id == id && group.members.contains(&user))
        }
    };
    let is_active_deny =
        move |grant: &&Grant| grant.effect == Effect::Deny && grant.expires_at.is_none_or(|end| now < end);
    world.grants.iter().filter(is_active_deny).filter(applies_to_user)
}
