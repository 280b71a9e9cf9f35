//! The trait by which use cases check access, and its implementation by a policy at a time.

use super::integration_callers::Standing;
use crate::{
    AllowedObjects, Caller, Decision, DecisionReason, EffectiveEntry, Page, Policy, PreparedCheck, Verdict,
};
use charter_events::{PermissionKey, Scope, Timestamp, UserId};
use smallvec::SmallVec;

/// Why access is refused or can't be evaluated.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AccessError {
    /// The key is not in the catalog.
    #[error("the catalog has no permission `{0}`")]
    UnknownPermission(PermissionKey),
    /// The caller does not have the permission.
    #[error("this needs the permission `{permission}`")]
    Forbidden {
        /// The required permission.
        permission: PermissionKey,
        /// The decision that denied it.
        decision: Box<Decision>,
    },
    /// The token permissions do not include the key, whether or not the user has it.
    #[error("the token is limited to permissions that do not include `{permission}`")]
    TokenTooNarrow {
        /// The required permission.
        permission: PermissionKey,
    },
    /// The current state is not known for certain. A policy at a time never returns this.
    #[error("access can't be checked: {0}")]
    Unavailable(String),
}

impl AccessError {
    /// Returns the error code used in the API.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::UnknownPermission(_) => "unknown_permission",
            Self::Forbidden { .. } => "forbidden",
            Self::TokenTooNarrow { .. } => "token_too_narrow",
            Self::Unavailable(_) => "unavailable",
        }
    }
}

/// The access checks of a use case for its caller. The system and modules are not permission-checked: they get the
/// decision of an administrator, without grants.
pub trait AccessControl {
    /// Evaluates one permission on a scope.
    ///
    /// # Errors
    /// [`AccessError::UnknownPermission`], [`AccessError::TokenTooNarrow`].
    fn is_allowed(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<Decision, AccessError>;

    /// Evaluates one permission on each scope, all at one policy version.
    ///
    /// # Errors
    /// [`AccessError::UnknownPermission`], [`AccessError::TokenTooNarrow`].
    fn is_allowed_batch(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scopes: &[Scope],
    ) -> Result<Vec<Decision>, AccessError>;

    /// Evaluates each key of the catalog for the caller at a scope, in byte order.
    ///
    /// # Errors
    /// None today.
    fn effective(&self, actor: &Caller, scope: Scope) -> Result<Vec<EffectiveEntry>, AccessError>;

    /// Returns the objects of a type on which the caller has a permission.
    ///
    /// # Errors
    /// [`AccessError::UnknownPermission`], [`AccessError::TokenTooNarrow`].
    fn allowed_objects(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        of: &str,
        page: Page,
    ) -> Result<AllowedObjects, AccessError>;

    /// Returns an error instead of a denial, so that a forgotten `else` can't leak access.
    ///
    /// # Errors
    /// Any [`AccessError`].
    fn require(&self, actor: &Caller, permission: &PermissionKey, scope: Scope) -> Result<(), AccessError>;
}

/// A policy at a time.
#[derive(Debug, Clone, Copy)]
pub struct At<'a> {
    policy: &'a Policy,
    now: Timestamp,
}

impl Policy {
    /// Returns the policy at a time, for the access checks of use cases.
    pub const fn at(&self, now: Timestamp) -> At<'_> {
        At { policy: self, now }
    }
}

impl<'a> At<'a> {
    /// Returns the policy.
    pub const fn policy(&self) -> &'a Policy {
        self.policy
    }

    /// Returns the time.
    pub const fn now(&self) -> Timestamp {
        self.now
    }

    /// Prepares the checks of one permission of a caller. Returns `None` unless their grants alone decide, at every
    /// scope: [`AccessControl::is_allowed`] knows the other cases.
    pub fn prepare(&self, actor: &Caller, permission: &PermissionKey) -> Option<PreparedCheck<'a>> {
        let user =
            actor.user().filter(|_| actor.token_allows(permission) && self.has_no_integration(actor))?;
        PreparedCheck::new(self.policy, user, permission, self.now)
    }

    /// Whether a caller has a permission on all that they reach, so that no deny, no folder without inheritance and no
    /// ceiling takes the permission away anywhere.
    pub fn allows_everywhere(&self, actor: &Caller, permission: &PermissionKey) -> bool {
        match self.checked_user(actor, permission) {
            Ok(Some(user)) if self.has_no_integration(actor) => {
                self.policy.allows_everywhere(user, permission, self.now)
            }
            Ok(Some(user)) => self.policy.integration_served_by(actor).is_some_and(|integration| {
                self.check_caller(actor, user, permission, Scope::Object(integration.folder)).allowed()
            }),
            Ok(None) => true,
            Err(_) => false,
        }
    }

    /// Returns the user to evaluate; `None` if the caller is not permission-checked.
    fn checked_user(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
    ) -> Result<Option<UserId>, AccessError> {
        if self.policy.registered_permission(permission).is_none() {
            return Err(AccessError::UnknownPermission(permission.clone()));
        }
        if !actor.token_allows(permission) {
            return Err(AccessError::TokenTooNarrow { permission: permission.clone() });
        }
        Ok(actor.user())
    }

    fn check_caller(
        &self,
        actor: &Caller,
        user: UserId,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Decision {
        if self.has_no_integration(actor) {
            return self.policy.check(user, permission, scope, self.now);
        }
        let is_covered =
            || self.policy.integration_of_caller(actor).is_some_and(|it| it.covers(permission.as_str()));
        match self.policy.standing(actor, scope) {
            Standing::ByGrants => self.policy.as_seen_by(actor).check(user, permission, scope, self.now),
            Standing::Service if is_covered() => self.allow_trusted_caller(),
            Standing::Service | Standing::Outside => self.policy.denied(DecisionReason::NotSet, self.now),
        }
    }

    fn allowed_through_integration(
        &self,
        actor: &Caller,
        user: UserId,
        permission: &PermissionKey,
        of: &str,
        page: Page,
    ) -> AllowedObjects {
        let is_allowed = |id| self.check_caller(actor, user, permission, Scope::Object(id)).allowed();
        match self.policy.integration_served_by(actor) {
            Some(integration) if !integration.covers(permission.as_str()) => AllowedObjects::default(),
            Some(_) => self.policy.objects_where(of, page, is_allowed),
            None => {
                let rest = Page { limit: usize::MAX, ..page };
                let anywhere =
                    self.policy.as_seen_by(actor).allowed_objects(user, permission, of, self.now, rest);
                self.policy.page_of_ids(anywhere.objects.into_iter().filter(|id| is_allowed(*id)), page.limit)
            }
        }
    }

    /// Whether the caller's grants alone decide, at every scope.
    fn has_no_integration(&self, actor: &Caller) -> bool {
        !matches!(actor, Caller::ActingFor { .. }) && self.policy.integration_of_caller(actor).is_none()
    }

    fn allow_trusted_caller(&self) -> Decision {
        Decision {
            verdict: Verdict::Allow,
            because: DecisionReason::Administrator,
            scope: None,
            subject: None,
            grants: SmallVec::new(),
            version: self.policy.version(),
            at: self.now,
        }
    }
}

impl AccessControl for At<'_> {
    fn is_allowed(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<Decision, AccessError> {
        Ok(match self.checked_user(actor, permission)? {
            Some(user) => self.check_caller(actor, user, permission, scope),
            None => self.allow_trusted_caller(),
        })
    }

    fn is_allowed_batch(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scopes: &[Scope],
    ) -> Result<Vec<Decision>, AccessError> {
        let Some(user) = self.checked_user(actor, permission)? else {
            return Ok(scopes.iter().map(|_| self.allow_trusted_caller()).collect());
        };
        if !self.has_no_integration(actor) {
            return Ok(scopes
                .iter()
                .map(|scope| self.check_caller(actor, user, permission, *scope))
                .collect());
        }
        let questions: Vec<_> = scopes.iter().map(|scope| (permission.clone(), *scope)).collect();
        Ok(self.policy.check_batch(user, &questions, self.now))
    }

    fn effective(&self, actor: &Caller, scope: Scope) -> Result<Vec<EffectiveEntry>, AccessError> {
        let Some(user) = actor.user() else {
            return Ok(self.policy.effective_with(self.now, || self.allow_trusted_caller()));
        };
        let entries = if self.has_no_integration(actor) {
            self.policy.effective(user, scope, self.now)
        } else {
            let entry = |key: &PermissionKey| {
                EffectiveEntry::new(key.clone(), self.check_caller(actor, user, key, scope))
            };
            self.policy.permissions().map(|known| entry(known.key)).collect()
        };
        Ok(entries.into_iter().map(|entry| entry.restricted_to_token(actor)).collect())
    }

    fn allowed_objects(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        of: &str,
        page: Page,
    ) -> Result<AllowedObjects, AccessError> {
        Ok(match self.checked_user(actor, permission)? {
            Some(user) if self.has_no_integration(actor) => {
                self.policy.allowed_objects(user, permission, of, self.now, page)
            }
            Some(user) => self.allowed_through_integration(actor, user, permission, of, page),
            None => self.policy.all_objects(of, page),
        })
    }

    fn require(&self, actor: &Caller, permission: &PermissionKey, scope: Scope) -> Result<(), AccessError> {
        let decision = self.is_allowed(actor, permission, scope)?;
        if decision.allowed() {
            return Ok(());
        }
        Err(AccessError::Forbidden { permission: permission.clone(), decision: Box::new(decision) })
    }
}
