//! An oracle for ceilings. It compares the naive model before and after a command, whichever command that was, and
//! finds each way in which a user or an object got out from under a ceiling.

use super::{all_people::without_all_people, exemptions::is_in, gain_oracle::AcceptedCommand};
use crate::fixture::patterns;
use charter_events::{CeilingSet, Effect, Event, GroupId, Pattern, Scope, Subject, Timestamp, UserId};
use charter_testkit::model::{Columns, Coverage, Missing, Target};

impl AcceptedCommand<'_> {
    /// `judges_gains` is false for commands that may give what their caller does not hold, such as an approval.
    pub(super) fn ceiling_violation(&self, columns: &mut Columns, judges_gains: bool) -> Option<String> {
        if let Some(violation) = self.useless_allow() {
            return Some(violation);
        }
        let has_ceilings = !self.before.ceilings.is_empty() || !self.after.ceilings.is_empty();
        if !has_ceilings || self.caller_holds(&[Pattern::all()], Scope::Global, None) {
            return None;
        }
        if self.before.ceilings != self.after.ceilings {
            return Some("the ceilings changed".to_owned());
        }
        let of_ceiling = |ceiling| {
            self.freed_user(ceiling)
                .or_else(|| self.crossing_object(ceiling))
                .or_else(|| self.freed_name(ceiling))
        };
        let mut times = self.times().into_iter().filter(|_| judges_gains);
        self.before
            .ceilings
            .iter()
            .find_map(of_ceiling)
            .or_else(|| times.find_map(|time| self.second_account(columns, time)))
    }

    fn caller_holds(&self, content: &[Pattern], scope: Scope, until: Option<Timestamp>) -> bool {
        let is_in_token =
            |item| self.caller.token_permissions().is_none_or(|all| all.iter().any(|it| it.covers(item)));
        content.iter().all(is_in_token)
            && self.caller.user().is_some_and(|caller| {
                self.before.missing_until(caller, content, Coverage::whole(scope), until, self.now)
                    == Missing::Nothing
            })
    }

    fn freed_user(&self, ceiling: &CeilingSet) -> Option<String> {
        let is_erased =
            |user| self.events.iter().any(|event| matches!(event, Event::UserErased(e) if e.user == user));
        let is_freed = |user: &UserId| {
            let has_left =
                |group: &GroupId| is_in(self.before, *group, *user) && !is_in(self.after, *group, *user);
            let is_opened = self.caller.user().is_some() && self.is_taken_over(*user, self.now);
            let gives_exception = |group: &GroupId| {
                is_in(self.after, *group, *user) && (is_opened || !is_in(self.before, *group, *user))
            };
            !is_erased(*user)
                && (ceiling.binds.iter().flatten().any(has_left)
                    || ceiling.excepts.iter().any(gives_exception))
        };
        let freed = self.after.users.iter().map(|user| user.id).find(is_freed)?;
        let needed = match &ceiling.permissions {
            Some(keys) => keys.iter().cloned().map(Pattern::from).collect(),
            None => patterns(&["core.grant.manage"]),
        };
        (!self.caller_holds(&needed, ceiling.scope, None))
            .then(|| format!("{freed} is a way past {ceiling:?}"))
    }

    fn crossing_object(&self, ceiling: &CeilingSet) -> Option<String> {
        self.before.objects.iter().find_map(|object| {
            let afterwards = self.after.objects.iter().find(|it| it.id == object.id)?;
            let [was_under, is_under] =
                [self.before, self.after].map(|world| world.is_at_or_above(ceiling.scope, Some(object.id)));
            let could_seal = || {
                self.caller_holds(
                    &[Pattern::all()],
                    Scope::Object(object.id),
                    Some(self.now.saturating_add_micros(1)),
                )
            };
            let was_moved_in = is_under && !was_under && afterwards.parent != object.parent;
            ((was_under && !is_under) || (was_moved_in && !could_seal()))
                .then(|| format!("{} crossed {ceiling:?}", object.id))
        })
    }

    /// Gateways know an object by its external id. A capped user could give a freed id to an object outside the folder.
    fn freed_name(&self, ceiling: &CeilingSet) -> Option<String> {
        let caller = self.caller.user().filter(|_| ceiling.scope != Scope::Global)?;
        self.events.iter().find_map(|event| {
            let (object, new_id) = match event {
                Event::ObjectRenamed(e) => (e.object, e.external_id.as_ref()),
                Event::ObjectDeleted(e) => (e.object, None),
                _ => return None,
            };
            let old_id = self.origins.external_ids.get(&object)?.as_ref()?;
            let is_capped = |key: &_| {
                self.before.ceilings_capping(caller, key, Target::At(object)).contains(&ceiling.ceiling)
            };
            (new_id != Some(old_id) && self.before.keys.iter().any(is_capped))
                .then(|| format!("the name {old_id} got out from under {ceiling:?}"))
        })
    }

    /// A user who is capped as a member of a group must not give the capped permission to any other account.
    fn second_account(&self, columns: &mut Columns, time: Timestamp) -> Option<String> {
        let actor = self.caller.user().filter(|actor| !self.before.is_above_ceilings(*actor, time))?;
        let binds_actor = |key: &_, target: Target| {
            let capping = self.before.ceilings_capping(actor, key, target);
            self.before.ceilings.iter().any(|it| it.binds.is_some() && capping.contains(&it.ceiling))
        };
        let known_keys = columns.of(&self.before.keys);
        let after = without_all_people(self.after);
        for user in after.users.iter().map(|user| user.id) {
            let before = self.before_with_exemptions(user);
            let had = before.answer_matrix(columns, user, time);
            let has = after.answer_matrix(columns, user, time);
            for target in after.all_targets() {
                let earlier = self.target_before(target);
                let kept = if self.is_taken_over(user, time) { 0 } else { had.at(earlier) };
                let mut gained =
                    Columns::set(has.at(target) & !kept & known_keys).map(|column| columns.key(column));
                let is_free = |key: &_| after.ceilings_capping(user, key, target).is_empty();
                if let Some(key) = gained.find(|key| binds_actor(key, earlier) && is_free(key)) {
                    return Some(format!(
                        "{user} gains {key} on {target:?} from {time}, where the actor is capped"
                    ));
                }
            }
        }
        None
    }

    fn useless_allow(&self) -> Option<String> {
        let world = self.after;
        let is_new = |id| !world.ceilings.is_empty() && self.before.grants.iter().all(|old| old.id != id);
        world.grants.iter().filter(|it| it.effect == Effect::Allow && is_new(it.id)).find_map(|grant| {
            let Subject::User(user) = grant.subject else { return None };
            let mut keys = world.keys.iter().filter(|key| world.contains_key(grant, key)).peekable();
            let is_useless = keys.peek().is_some()
                && !world.is_above_ceilings(user, self.now)
                && keys.all(|key| !world.ceilings_capping(user, key, grant.scope.into()).is_empty());
            is_useless.then(|| format!("{grant:?} is above a ceiling"))
        })
    }
}
