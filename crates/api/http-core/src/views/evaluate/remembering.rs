//! Remembers the checks of integrations, and the cause of each no. The checks of other callers are ignored.

use super::{Checked, Questions};
use crate::{
    attempt::record_once,
    last_calls::{Answer, Cause, Check, Outcome, RefusedCheck},
    problem::Problem,
};
use charter_events::{PermissionKey, Scope, UserId};
use charter_policy::DecisionReason;

/// The most characters that are kept of a text from a request.
const TEXT_CHARACTERS_MAX: usize = 300;

impl Questions<'_> {
    /// Remembers a result of [`Self::check`] for the application's page.
    pub fn remember(
        &self,
        permission: &PermissionKey,
        object: Option<&str>,
        result: &Result<Checked, Problem>,
    ) {
        let request = self.request;
        let Some(integration) = request.integration() else { return };
        let outcome = match result {
            Ok(checked) => Outcome::Answered(Answer {
                user: checked.subject.user,
                scope: checked.scope,
                unregistered: checked.in_parent.as_ref().and(object).map(shortened),
                cause: (!checked.decision.allowed()).then(|| self.cause_of_no(checked)),
            }),
            Err(problem) => Outcome::Refused(Box::new(RefusedCheck {
                user: self.name.map(shortened),
                object: object.map(shortened),
                code: problem.code(),
                detail: shortened(problem.detail().unwrap_or_default()),
            })),
        };
        let check = Check { at: request.now, permission: permission.clone(), outcome };
        record_once(|| request.app.last_calls.remember_check(integration.service, check));
    }

    fn cause_of_no(&self, checked: &Checked) -> Cause {
        let Some(user) = self.subject.user else { return self.cause_of_unknown_name() };
        let decision = &checked.decision;
        if !self.is_active(user) {
            return Cause::Inactive(user);
        }
        // The answer treats a user whom a ceiling keeps out as unknown, if the request is sent for another user.
        if decision.because == DecisionReason::Ceiling || checked.subject.user.is_none() {
            return self.cause_under_ceiling(user, checked.scope);
        }
        let deny = decision.grants.first().filter(|_| decision.because == DecisionReason::Grant);
        deny.map_or(Cause::NotSet, |deny| Cause::Denied(*deny))
    }

    fn cause_of_unknown_name(&self) -> Cause {
        let name = self.name.unwrap_or_default();
        let account = self.request.app.control.accounts().resolve_user(&self.request.policy, name);
        let is_served = |user: &UserId| {
            self.request.integration().is_some_and(|it| self.request.policy.may_act_for(it, *user))
        };
        match account.filter(|user| !is_served(user)) {
            Some(user) if self.is_active(user) => Cause::NotServed(user),
            // A suspended person is not among all people, so the application does not know them either.
            Some(user) => Cause::Inactive(user),
            None => Cause::UnknownUser(shortened(name)),
        }
    }

    fn is_active(&self, user: UserId) -> bool {
        self.request.policy.user(user).is_some_and(|account| account.is_active())
    }

    fn cause_under_ceiling(&self, user: UserId, scope: Scope) -> Cause {
        let policy = &self.request.policy;
        let mut homes = scope.object().into_iter().flat_map(|object| policy.homes_around(object));
        let foreign = homes.find(|home| {
            policy.members_of_customer(*home).is_some_and(|members| !policy.is_member(members, user))
        });
        foreign.map_or(Cause::Ceiling(user), |customer| Cause::OutsideCustomer { user, customer })
    }
}

fn shortened(text: &str) -> String {
    text.chars().take(TEXT_CHARACTERS_MAX).collect()
}
