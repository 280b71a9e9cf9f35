//! Makes every query of the policy and of the model, and compares the results.

use crate::agreement::fixture::Effort;
use charter_events::{PermissionKey, Reach, Scope, Subject, UserId};
use charter_policy::{
    AllowedObjects, Caller, Decision, DecisionReason, EffectiveState, MissingPermissions, Page, Policy,
    RequiredDuration, SubjectKind, WhoCan,
};
use charter_testkit::{
    model::{self, Answer, Missing, State, World},
    random::{History, HoldingQuestion, Question},
};
use std::collections::BTreeSet;

/// A policy and the model of the same history.
pub(crate) struct ModelComparison<'a> {
    pub(crate) policy: &'a Policy,
    pub(crate) world: &'a World,
    pub(crate) history: &'a History,
}

impl ModelComparison<'_> {
    pub(crate) fn difference(&self, effort: Effort) -> Option<String> {
        let questions = self.history.questions(self.world, effort.checks);
        let few = || questions.iter().take(effort.lists);
        questions
            .iter()
            .find_map(|q| self.check(q))
            .or_else(|| self.batch(&questions))
            .or_else(|| few().find_map(|q| self.effective(q.user, q.scope)))
            .or_else(|| few().find_map(|q| self.who_can(&q.key, q.scope)))
            .or_else(|| few().find_map(|q| self.allowed_objects(q)))
            .or_else(|| few().find_map(|q| self.allows_anywhere(q)))
            .or_else(|| {
                self.history
                    .holding_questions(self.world, effort.held)
                    .iter()
                    .find_map(|held| self.held(held))
            })
    }

    fn check(&self, q: &Question) -> Option<String> {
        let now = self.history.now;
        let decision = self.policy.check(q.user, &q.key, q.scope, now);
        let expected = self.world.check(q.user, &q.key, q.scope, now);
        let prepared = self.policy.at(now).prepare(&Caller::of(q.user), &q.key);
        let same = matches_model(&decision, &expected)
            && prepared.is_some_and(|check| check.allows(q.scope)) == decision.allowed()
            && decision.version == self.policy.version()
            && decision.at == now;
        (!same).then(|| format!("check {q:?}\n  model  {expected:?}\n  policy {decision:?}"))
    }

    /// Checks that a batch returns the same decisions as single checks.
    fn batch(&self, questions: &[Question]) -> Option<String> {
        let user = questions.first()?.user;
        let checks: Vec<_> = questions.iter().map(|q| (q.key.clone(), q.scope)).collect();
        let answers = self.policy.check_batch(user, &checks, self.history.now);
        let each: Vec<Decision> = checks
            .iter()
            .map(|(key, scope)| self.policy.check(user, key, *scope, self.history.now))
            .collect();
        (answers != each).then(|| format!("a batch of {user} differs from single checks"))
    }

    fn effective(&self, user: UserId, scope: Scope) -> Option<String> {
        let actual = self.policy.effective(user, scope, self.history.now);
        let expected = self.world.effective(user, scope, self.history.now);
        let same = actual.len() == expected.len()
            && actual.iter().zip(&expected).all(|(actual, (key, state, answer))| {
                actual.key == *key
                    && state_matches_model(actual.state, *state)
                    && matches_model(&actual.decision, answer)
            });
        (!same).then(|| format!("effective {user} {scope:?}\n  model  {expected:?}\n  policy {actual:?}"))
    }

    fn who_can(&self, key: &PermissionKey, scope: Scope) -> Option<String> {
        let now = self.history.now;
        let expected = self.world.who_can(key, scope, now);
        let actual = self.policy.who_can(key, scope, now, Page::ALL);
        let found: BTreeSet<UserId> = actual.users.iter().map(|holder| holder.user).collect();
        let right = actual.users.len() == expected.len()
            && actual.next.is_none()
            && found.len() == expected.len()
            && actual.users.iter().all(|holder| {
                expected.iter().any(|(user, answer)| {
                    *user == holder.user && matches_model(&holder.how, answer) && {
                        let through: BTreeSet<_> = holder.through.iter().copied().collect();
                        through == self.deciding_groups(answer) && through.len() == holder.through.len()
                    }
                })
            });
        if !right {
            return Some(format!("who_can {key} {scope:?}\n  model  {expected:?}\n  policy {actual:?}"));
        }
        self.who_can_by_pages(key, scope, &actual)
    }

    fn who_can_by_pages(&self, key: &PermissionKey, scope: Scope, whole: &WhoCan) -> Option<String> {
        let mut page = Page::first(1);
        let mut paged = Vec::new();
        for _ in 0..whole.users.len() + 2 {
            let part = self.policy.who_can(key, scope, self.history.now, page);
            let full = part.users.len() <= 1;
            paged.extend(part.users);
            match part.next {
                Some(next) if full => page.after = Some(next),
                _ => break,
            }
        }
        (paged != whole.users).then(|| format!("who_can {key} {scope:?}: pages {paged:?}, whole {whole:?}"))
    }

    /// Returns the groups that the deciding grants were issued to.
    fn deciding_groups(&self, answer: &Answer) -> BTreeSet<charter_events::GroupId> {
        let grants = self.world.grants.iter().filter(|grant| answer.grants.contains(&grant.id));
        grants
            .filter_map(|grant| match grant.subject {
                Subject::Group(group) => Some(group),
                Subject::User(_) => None,
            })
            .collect()
    }

    fn allowed_objects(&self, q: &Question) -> Option<String> {
        let now = self.history.now;
        ["folder", "project", "server", "world"].into_iter().find_map(|object_type| {
            let expected = self.world.allowed_objects(q.user, &q.key, object_type, now);
            let whole = self.policy.allowed_objects(q.user, &q.key, object_type, now, Page::ALL);
            let found: BTreeSet<_> = whole.objects.iter().copied().collect();
            let everywhere = self.world.check(q.user, &q.key, Scope::Global, now).reason
                == model::Reason::Administrator
                && !self.world.has_capped_wildcard(q.user, &q.key, now);
            let right = found == expected
                && found.len() == whole.objects.len()
                && whole.next.is_none()
                && whole.all == everywhere;
            if !right {
                return Some(format!(
                    "allowed_objects {q:?} {object_type}\n  model  {expected:?}\n  policy {whole:?}"
                ));
            }
            self.allowed_objects_by_pages(q, object_type, &whole)
        })
    }

    fn allowed_objects_by_pages(
        &self,
        q: &Question,
        object_type: &str,
        whole: &AllowedObjects,
    ) -> Option<String> {
        let mut page = Page::first(1);
        let mut paged = Vec::new();
        for _ in 0..whole.objects.len() + 2 {
            let part = self.policy.allowed_objects(q.user, &q.key, object_type, self.history.now, page);
            let full = part.objects.len() <= 1;
            paged.extend(part.objects);
            match part.next {
                Some(next) if full => page.after = Some(next),
                _ => break,
            }
        }
        (paged != whole.objects)
            .then(|| format!("allowed_objects {q:?} {object_type}: pages {paged:?}, whole {whole:?}"))
    }

    fn allows_anywhere(&self, q: &Question) -> Option<String> {
        let now = self.history.now;
        let actual = self.policy.allows_anywhere(q.user, &q.key, now);
        let expected = self.world.allows_anywhere(q.user, &q.key, now);
        (actual != expected).then(|| format!("allows_anywhere {q:?}: model {expected}, policy {actual}"))
    }

    fn held(&self, held: &HoldingQuestion) -> Option<String> {
        let now = self.history.now;
        let charter_testkit::model::Coverage { scope, affects, child_types } = held.coverage;
        let duration = held.until.map_or(RequiredDuration::Now, RequiredDuration::Until);
        let caller = Caller::of(held.user);
        let actual = self.policy.require_held(
            &caller,
            &held.content,
            scope,
            Reach { affects, child_types },
            duration,
            now,
        );
        let expected = match held.until {
            None => match self.world.missing(held.user, &held.content, held.coverage, now) {
                missing if missing.is_empty() => Missing::Nothing,
                missing => Missing::Now(missing),
            },
            Some(end) => self.world.missing_until(held.user, &held.content, held.coverage, end, now),
        };
        (!missing_matches_model(&actual, &expected))
            .then(|| format!("held {held:?}\n  model  {expected:?}\n  policy {actual:?}"))
    }
}

fn missing_matches_model(actual: &Result<(), MissingPermissions>, expected: &Missing) -> bool {
    match (actual, expected) {
        (Ok(()), Missing::Nothing) => true,
        (Err(found), Missing::Now(missing)) => {
            !found.held_now && !found.more && found.items.iter().eq(missing.iter())
        }
        // The evaluator may report the missing permissions of any of the later times.
        (Err(found), Missing::Later(missing)) => {
            found.held_now && !found.items.is_empty() && found.items.iter().all(|item| missing.contains(item))
        }
        _ => false,
    }
}

/// Whether a decision and its reason match the model's.
pub(crate) fn matches_model(actual: &Decision, expected: &Answer) -> bool {
    let because = match expected.reason {
        model::Reason::Administrator => DecisionReason::Administrator,
        model::Reason::Ceiling => DecisionReason::Ceiling,
        model::Reason::Grant => DecisionReason::Grant,
        model::Reason::NotSet => DecisionReason::NotSet,
        model::Reason::InactiveSubject => DecisionReason::InactiveSubject,
        model::Reason::UnknownPermission => DecisionReason::UnknownPermission,
    };
    let subject = |own: bool| if own { SubjectKind::User } else { SubjectKind::Group };
    let winner = expected.reason == model::Reason::Grant;
    actual.allowed() == expected.allowed
        && actual.because == because
        && actual.grants.len() == expected.grants.len()
        && actual.grants.iter().all(|grant| expected.grants.contains(grant))
        && (!winner
            || actual.scope.zip(actual.subject) == expected.winner.map(|(scope, own)| (scope, subject(own))))
}

const fn state_matches_model(actual: EffectiveState, expected: State) -> bool {
    matches!(
        (actual, expected),
        (EffectiveState::Allowed, State::Allowed)
            | (EffectiveState::Denied, State::Denied)
            | (EffectiveState::NotSet, State::NotSet)
    )
}
