//! What the callers of an integration may do: its service, and the users that it acts for.
//!
//! The service has the permissions that the integration covers on everything in its folder, whatever is granted, denied
//! or not inherited there. A user that it acts for has their own permissions, but only in that folder, and without
//! their platform-wide wildcards.

use super::evaluator::subjects_of;
use crate::{Caller, Integration, Policy};
use charter_events::{Scope, Subject, UserId};
use std::borrow::Cow;

/// How the permissions of a caller are found at a scope.
pub(crate) enum Standing {
    /// The caller's grants decide.
    ByGrants,
    /// The caller is the service of the integration that the scope lies in.
    Service,
    /// The caller has nothing there.
    Outside,
}

impl Policy {
    /// Returns the integration whose service the caller is, or that acts for them.
    #[inline]
    pub fn integration_of_caller(&self, caller: &Caller) -> Option<&Integration> {
        match caller {
            Caller::User { id: service, .. } | Caller::ActingFor { service, .. } => {
                self.integration_of_service(*service)
            }
            Caller::Module(_) | Caller::System => None,
        }
    }

    /// Returns the integration whose service the caller is. It acts for no user then.
    pub fn integration_served_by(&self, caller: &Caller) -> Option<&Integration> {
        self.integration_of_service(caller.user()?)
    }

    /// Whether an integration may act for a user: one of its own, or a member of a group that it was given.
    pub fn may_act_for(&self, integration: &Integration, user: UserId) -> bool {
        self.integration_of_user(user).is_some_and(|it| it.service == integration.service)
            || integration.acts_for.iter().any(|group| self.is_member(*group, user))
    }

    /// Whether an integration may name a subject: a user that it may act for, one of its own groups, or a group that it
    /// was given.
    pub fn is_known_to(&self, integration: &Integration, subject: Subject) -> bool {
        match subject {
            Subject::User(user) => self.may_act_for(integration, user),
            Subject::Group(group) => {
                self.integration_of_group(group).is_some_and(|it| it.service == integration.service)
                    || integration.acts_for.contains(&group)
            }
        }
    }

    /// Whether a caller of an integration can still do anything. Any other caller can.
    pub fn is_in_service(&self, caller: &Caller) -> bool {
        let Some(integration) = self.integration_of_caller(caller) else {
            return !matches!(caller, Caller::ActingFor { .. });
        };
        let may_act = match caller {
            Caller::ActingFor { user, .. } => self.may_act_for(integration, *user),
            Caller::User { .. } | Caller::Module(_) | Caller::System => true,
        };
        may_act && !integration.is_being_removed && self.active_principal(integration.service).is_some()
    }

    /// Returns the policy by which a caller's own permissions are evaluated. For a user that an integration acts for,
    /// it lacks their platform-wide grants of roles with a wildcard: no user administers through an application.
    pub fn as_seen_by(&self, caller: &Caller) -> Cow<'_, Self> {
        let mut seen = Cow::Borrowed(self);
        let Caller::ActingFor { user, .. } = caller else { return seen };
        let subjects = self.known_principal(*user).into_iter().flat_map(subjects_of);
        for entry in subjects.flat_map(|subject| self.administrators.addressed_to(subject)) {
            let reduced = seen.to_mut();
            reduced.administrators.remove(&entry);
            reduced.global.remove(&entry);
        }
        seen
    }

    #[inline]
    pub(crate) fn standing(&self, caller: &Caller, scope: Scope) -> Standing {
        let is_acting = matches!(caller, Caller::ActingFor { .. });
        let Some(integration) = self.integration_of_caller(caller) else {
            return if is_acting { Standing::Outside } else { Standing::ByGrants };
        };
        match scope {
            Scope::Object(object) if self.lies_in(integration, object) && self.is_in_service(caller) => {
                if is_acting {
                    Standing::ByGrants
                } else {
                    Standing::Service
                }
            }
            Scope::Object(_) | Scope::Global => Standing::Outside,
        }
    }
}
