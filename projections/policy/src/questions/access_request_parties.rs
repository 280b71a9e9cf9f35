//! What a user can ask for, and who sees and answers an access request.

use crate::{AccessControl, AccessRequest, Caller, Page, Policy, RequiredDuration, RoleView};
use charter_events::{
    CorePermission, ObjectType, Pattern, Reach, RoleScope, Scope, SeededRole, Subject, Timestamp, UserId,
    UserKind,
};

/// The most users with `core.grant.manage` among whom those who can answer are searched.
const CANDIDATES_MAX: usize = 1_000;

impl Policy {
    /// Whether a caller can ask for a role on objects of a type. It depends on no object, so it reveals none.
    pub fn is_requestable(&self, caller: &Caller, role: &RoleView<'_>, object_type: &ObjectType) -> bool {
        let namespace = self.object_type(object_type.as_str()).map(|known| known.namespace);
        let is_known = match (self.integration_of_caller(caller), self.integration_of_role(role.id)) {
            (Some(integration), _) => self.is_role_known_to(integration, role.id),
            (None, Some(owner)) => object_type.is_folder() || namespace == Some(&owner.name),
            (None, None) => true,
        };
        is_known
            && role.scope != RoleScope::Global
            && role.seeded != Some(SeededRole::Owner)
            && self.permissions().any(|known| {
                known.applies_to_type(object_type)
                    && role.permissions.iter().any(|item| item.matches(known.key))
            })
    }

    /// Whether the caller may see a request, as its requester or as a reader.
    pub fn can_see_access_request(&self, caller: &Caller, request: &AccessRequest, now: Timestamp) -> bool {
        self.is_requester(caller, request) || self.can_read_access_request(caller, request, now)
    }

    /// Whether a request is the caller's own. An integration knows only those that it sent, and a limited token none.
    pub fn is_requester(&self, caller: &Caller, request: &AccessRequest) -> bool {
        caller.user() == Some(request.asked.user)
            && match caller {
                Caller::ActingFor { service, .. } => request.asked.integration == Some(*service),
                _ => caller.token_permissions().is_none_or(|patterns| patterns.contains(&Pattern::all())),
            }
    }

    /// Whether a caller may read a request of another user: they read or manage the grants on its object, or read
    /// the log.
    pub fn can_read_access_request(&self, caller: &Caller, request: &AccessRequest, now: Timestamp) -> bool {
        let has =
            |permission: CorePermission, scope| self.at(now).require(caller, permission.key(), scope).is_ok();
        let is_reader =
            |scope| has(CorePermission::GrantManage, scope) || has(CorePermission::GrantRead, scope);
        caller.user() != Some(request.asked.user)
            && self.is_known_requester(caller, request)
            && (self.requested_scope(request).is_some_and(is_reader)
                || has(CorePermission::AuditRead, Scope::Global))
    }

    /// Whether a caller could grant what another user asks for, at least for a moment.
    pub fn can_answer(&self, caller: &Caller, request: &AccessRequest, now: Timestamp) -> bool {
        let Some(scope) = self.requested_scope(request) else { return false };
        let content = self.content_items(&request.asked.content);
        let manage = [CorePermission::GrantManage.into()];
        caller.user() != Some(request.asked.user)
            && self.is_known_requester(caller, request)
            && self.require_held(caller, &manage, scope, Reach::ALL, RequiredDuration::Now, now).is_ok()
            && self
                .require_content_held(caller, &content, scope, Reach::ALL, RequiredDuration::Now, now)
                .is_ok()
    }

    /// Returns people who can answer a request: the owner, then others, then administrators.
    pub fn answerers(&self, request: &AccessRequest, now: Timestamp) -> Vec<UserId> {
        let Some(object) = request.asked.object.and_then(|id| self.object(id)) else { return Vec::new() };
        let manage = CorePermission::GrantManage.key();
        let page = Page { limit: CANDIDATES_MAX, ..Page::ALL };
        let managers = self.who_can(manage, Scope::Object(object.id), now, page).users;
        let others = managers.iter().map(|it| it.user).filter(|user| Some(*user) != object.owner);
        let mut users: Vec<UserId> = object.owner.into_iter().chain(others).collect();
        users.retain(|user| {
            self.user(*user).is_some_and(|user| user.kind == UserKind::Person)
                && self.can_answer(&Caller::of(*user), request, now)
        });
        users.sort_by_key(|user| Some(*user) != object.owner && self.is_administrator(*user, now));
        users
    }

    fn requested_scope(&self, request: &AccessRequest) -> Option<Scope> {
        request.asked.object.filter(|id| self.object(*id).is_some()).map(Scope::Object)
    }

    /// An integration learns nothing of users whom it can't name.
    fn is_known_requester(&self, caller: &Caller, request: &AccessRequest) -> bool {
        let requester = Subject::User(request.asked.user);
        // When an integration acts for a user, hide the requests of users who are shut out of the object. Any user can
        // request any object, and one customer must not learn of another customer's users.
        let is_outsider = matches!(caller, Caller::ActingFor { .. })
            && self.requested_scope(request).is_some_and(|scope| self.is_shut_out(request.asked.user, scope));
        !is_outsider
            && self
                .integration_of_caller(caller)
                .is_none_or(|integration| self.is_known_to(integration, requester))
    }
}
