//! The interface of permission checks for async code. It evaluates the published policy; there is no second evaluation
//! anywhere.

use crate::control::ControlPlane;
use async_trait::async_trait;
use charter_events::{PermissionKey, Scope};
use charter_policy::{
    AccessControl as _, AccessError, AllowedObjects, Caller, Decision, EffectiveEntry, Page,
};

/// Checks permissions. Each method uses one policy version.
#[async_trait]
pub trait AccessControl: Send + Sync {
    async fn is_allowed(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<Decision, AccessError>;

    /// Checks a permission on several scopes, at one policy version.
    async fn is_allowed_batch(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scopes: &[Scope],
    ) -> Result<Vec<Decision>, AccessError>;

    /// All permissions of the actor on a scope, with the grants that cause each.
    async fn effective(&self, actor: &Caller, scope: Scope) -> Result<Vec<EffectiveEntry>, AccessError>;

    /// One page of the objects of a type on which the actor has a permission.
    async fn allowed_objects(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        object_type: &str,
        page: Page,
    ) -> Result<AllowedObjects, AccessError>;

    /// Like [`Self::is_allowed`], but fails when the permission is not allowed, so that a forgotten `else` can't give
    /// access.
    async fn require(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<(), AccessError>;
}

#[async_trait]
impl AccessControl for ControlPlane {
    async fn is_allowed(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<Decision, AccessError> {
        self.policy().at(self.now()).is_allowed(actor, permission, scope)
    }

    async fn is_allowed_batch(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scopes: &[Scope],
    ) -> Result<Vec<Decision>, AccessError> {
        self.policy().at(self.now()).is_allowed_batch(actor, permission, scopes)
    }

    async fn effective(&self, actor: &Caller, scope: Scope) -> Result<Vec<EffectiveEntry>, AccessError> {
        self.policy().at(self.now()).effective(actor, scope)
    }

    async fn allowed_objects(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        object_type: &str,
        page: Page,
    ) -> Result<AllowedObjects, AccessError> {
        self.policy().at(self.now()).allowed_objects(actor, permission, object_type, page)
    }

    async fn require(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<(), AccessError> {
        self.policy().at(self.now()).require(actor, permission, scope)
    }
}
