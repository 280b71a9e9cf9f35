//! What differs in a request of an integration: whom it acts for, the names that it uses, and how far it reaches. Every
//! method also serves other callers, so a use case needs no branch of its own.

use super::AuthenticatedRequest;
use crate::problem::Problem;
use charter_commands::Code;
use charter_events::{CorePermission, GroupId, ObjectId, ObjectType, PermissionKey, RoleId, Scope, UserId};
use charter_policy::{Integration, ObjectTypeView, ObjectView, PermissionView};

impl AuthenticatedRequest {
    /// Returns the integration that sent the request, as itself or for a user.
    pub fn integration(&self) -> Option<&Integration> {
        self.policy.integration_of_caller(&self.caller)
    }

    /// Returns the same request as one that its integration sends for a user. The credential stays the service's.
    ///
    /// # Errors
    /// 403 if the caller is no integration, or may not act for a user of this name.
    pub fn acting_for(self, name: &str) -> Result<Self, Problem> {
        if self.policy.integration_served_by(&self.caller).is_none() {
            return Err(Self::boundary_problem("only an integration can act for a user"));
        }
        let unknown = || {
            Self::boundary_problem(
                "the user to act for is neither a user of this integration nor a member of a group that it acts for",
            )
        };
        let user = self.find_user(name).ok_or_else(unknown)?;
        let caller = self.caller.acting_for(user).ok_or_else(unknown)?;
        Ok(Self { caller, user, ..self })
    }

    /// Returns the problem of a request that no integration may send, or that only one may.
    pub fn boundary_problem(detail: impl Into<String>) -> Problem {
        Problem::new(Code::IntegrationBoundary, detail)
    }

    /// Returns the scope of a question that names none: the folder of an integration, and otherwise the platform.
    pub fn widest_scope(&self) -> Scope {
        self.integration().map_or(Scope::Global, |integration| Scope::Object(integration.folder))
    }

    /// Whether a scope is within the reach of the request. An integration reaches only its folder.
    pub fn reaches(&self, scope: Scope) -> bool {
        self.integration().is_none_or(
            |integration| matches!(scope, Scope::Object(object) if self.policy.lies_in(integration, object)),
        )
    }

    /// Refuses unless the caller has one of core's keys platform-wide, or is the service of an integration. That one
    /// finds only the users, groups and roles that it may name, and commands check whether it may change them.
    pub fn require_for_directory(&self, permission: CorePermission) -> Result<(), Problem> {
        match self.policy.integration_served_by(&self.caller) {
            Some(_) if self.caller.token_allows(permission.key()) => Ok(()),
            Some(_) | None => self.require(permission, Scope::Global),
        }
    }

    /// Whether a user belongs to the integration that sent the request.
    pub fn is_own_user(&self, user: UserId) -> bool {
        let owner = self.policy.integration_of_user(user);
        self.integration().zip(owner).is_some_and(|(own, owner)| own.service == owner.service)
    }

    /// Finds a user whose access is to end. An integration may no longer act for them, and must still be able to take
    /// back what it gave. The result must not show whether they exist.
    pub fn find_user_to_remove(&self, name: &str) -> Option<UserId> {
        let of_installation = || self.app.control.accounts().resolve_user(&self.policy, name);
        self.find_user(name).or_else(|| self.integration().and_then(|_| of_installation()))
    }

    /// Whether the catalog has a permission, as far as the caller may know. An application is told nothing about the
    /// permissions of other applications and of the platform.
    pub fn knows_permission(&self, key: &PermissionKey) -> bool {
        self.policy.permission(key.as_str()).is_some_and(|known| self.may_know(&known))
    }

    /// Returns the permissions of the catalog that the caller may know, in byte order.
    pub fn known_permissions(&self) -> impl Iterator<Item = PermissionView<'_>> {
        self.policy.permissions().filter(|known| self.may_know(known))
    }

    fn may_know(&self, permission: &PermissionView<'_>) -> bool {
        self.integration().is_none_or(|it| self.policy.is_permission_known_to(it, permission))
    }

    /// Finds an object type by its name as the caller writes it.
    pub fn object_type(&self, name: &str) -> Option<ObjectTypeView<'_>> {
        self.policy.object_type_for(&self.caller, name)
    }

    /// Returns the name under which a type that the caller names is stored. An unknown name stays as it is.
    pub fn stored_type(&self, name: &ObjectType) -> ObjectType {
        self.object_type(name.as_str()).map_or(name, |known| &known.definition.name).clone()
    }

    /// Returns the name of a stored type as the caller writes it.
    pub fn type_name(&self, stored: &ObjectType) -> ObjectType {
        match self.policy.type_name_for(&self.caller, stored.as_str()) {
            name if name == stored.as_str() => stored.clone(),
            short_name => short_name.parse().unwrap_or_else(|_| stored.clone()),
        }
    }

    /// Finds an object of a type by id or external id, whether or not the caller may see it.
    pub fn resolve_object_of(&self, object_type: &str, name: &str) -> Option<ObjectId> {
        match self.integration() {
            Some(_) => self.policy.object_by_key(&self.caller, object_type, name),
            None => self.policy.resolve_object_of(object_type, name),
        }
    }

    /// Finds a group by id or slug.
    pub fn resolve_group(&self, text: &str) -> Option<GroupId> {
        self.policy.group_by_name(&self.caller, text).filter(|group| self.may_name_group(*group))
    }

    /// Finds a role by id or slug.
    pub fn resolve_role(&self, text: &str) -> Option<RoleId> {
        self.policy.role_by_name(&self.caller, text).filter(|role| self.may_name_role(*role))
    }

    /// Returns the external id of an object as the caller writes it or, without one, its id.
    pub fn external_id(&self, view: &ObjectView<'_>) -> String {
        self.policy.key_of(&self.caller, view).map_or_else(|| view.id.to_string(), str::to_owned)
    }
}
