//! Queries for eligibilities and escalations.

use crate::{
    AccessControl, Caller, ContentView, Escalation, EscalationState, GrantView, Policy, Position,
    RequiredDuration,
    state::escalations::{scope_uuid, subject_uuid},
    work,
};
use charter_events::{
    Actor, Affects, ChildTypes, Content, CorePermission, Effect, Eligibility, EligibilityId, EscalationId,
    EscalationRequest, EventMeta, GrantId, GrantIssued, GroupId, Offset, PermissionKey, Reach, RoleId, Scope,
    Subject, Timestamp, UserId, UserKind,
};
use std::sync::Arc;
use uuid::Uuid;

/// Returns the grant of an escalation.
pub const fn escalation_grant(
    grant: GrantId,
    user: UserId,
    role: RoleId,
    scope: Scope,
    end: Timestamp,
) -> GrantIssued {
    GrantIssued {
        grant,
        subject: Subject::User(user),
        content: Content::Role(role),
        scope,
        effect: Effect::Allow,
        not_before: None,
        expires_at: Some(end),
        affects: Affects::All,
        child_types: ChildTypes::All,
    }
}

fn potential_grant(subject: Subject, role: RoleId, scope: Scope) -> GrantView<'static> {
    GrantView {
        id: GrantId::UNKNOWN,
        subject,
        content: ContentView::Role(role),
        scope,
        effect: Effect::Allow,
        not_before: None,
        expires_at: None,
        reach: Reach::ALL,
        issued_at: Timestamp::MIN,
        issued_by: &Actor::System,
        changed_at: Offset::ZERO,
        is_owner_grant: false,
        position: Position::new(0),
    }
}

/// Returns the grants that an eligibility is as good as, for guards: one to its subject, and one to its approvers.
pub fn potential_grants(eligibility: &Eligibility) -> impl Iterator<Item = GrantView<'_>> {
    let subjects = eligibility.rules.approvers.map(Subject::Group).into_iter().chain([eligibility.subject]);
    subjects.map(|subject| potential_grant(subject, eligibility.role, eligibility.scope))
}

impl Policy {
    /// Returns an eligibility.
    pub fn eligibility(&self, id: EligibilityId) -> Option<&Eligibility> {
        work::count(work::STEPS_OF_VIEW);
        self.escalations.eligibilities.get(&id).map(Arc::as_ref)
    }

    /// Returns all eligibilities, ordered by id.
    pub fn eligibilities(&self) -> impl Iterator<Item = &Eligibility> {
        self.escalations.eligibilities.values().map(Arc::as_ref)
    }

    /// Returns the eligibilities that name a user, a group, a role or an object.
    pub fn eligibilities_naming(&self, id: Uuid) -> impl Iterator<Item = &Eligibility> {
        self.escalations.eligibilities_by_part.of(id).filter_map(|id| self.eligibility(id.into()))
    }

    /// Returns the eligibilities on a scope.
    pub fn eligibilities_at(&self, scope: Scope) -> impl Iterator<Item = &Eligibility> {
        self.eligibilities_naming(scope_uuid(scope))
    }

    /// Returns the eligibilities of a user and of their groups.
    pub fn eligibilities_of(&self, user: UserId) -> impl Iterator<Item = &Eligibility> {
        self.subjects_of(user).flat_map(|subject| {
            self.eligibilities_naming(subject_uuid(subject))
                .filter(move |eligibility| eligibility.subject == subject)
        })
    }

    /// Returns the eligibilities that a user can escalate by: those of [`Policy::eligibilities_of`] that have not ended
    /// for them.
    pub fn usable_eligibilities_of(
        &self,
        user: UserId,
        now: Timestamp,
    ) -> impl Iterator<Item = &Eligibility> {
        self.eligibilities_of(user)
            .filter(move |eligibility| !self.has_ended_for_giver(eligibility, user, now))
    }

    /// Returns the user who last gave an eligibility; `None` if it was the control plane.
    pub fn eligibility_giver(&self, id: EligibilityId) -> Option<UserId> {
        self.escalations.givers.of(id.as_uuid()).next().map(UserId::new)
    }

    /// Returns all who may have given an eligibility: its giver, and the giver's untrusted keepers at that time.
    pub fn eligibility_givers(&self, id: EligibilityId) -> impl Iterator<Item = UserId> {
        let keepers = self.escalations.keepers_of_givers.of(id.as_uuid()).map(UserId::new);
        self.eligibility_giver(id).into_iter().chain(keepers)
    }

    /// Whether a user gave an eligibility that needs no approval, and no longer holds its role. It would be their way
    /// back, with no other user's consent.
    pub fn has_ended_for_giver(&self, eligibility: &Eligibility, user: UserId, now: Timestamp) -> bool {
        eligibility.rules.approvals == 0
            && self.eligibility_givers(eligibility.id).any(|giver| giver == user)
            && !self.holds_role_permanently(user, eligibility.role, eligibility.scope, now)
    }

    fn holds_role_permanently(&self, user: UserId, role: RoleId, scope: Scope, now: Timestamp) -> bool {
        let Some(role) = self.role(role) else { return false };
        let duration = RequiredDuration::Until(None);
        self.require_content_held(&Caller::of(user), role.permissions, scope, Reach::ALL, duration, now)
            .is_ok()
    }

    /// Returns a user and their groups.
    pub fn subjects_of(&self, user: UserId) -> impl Iterator<Item = Subject> {
        self.groups_of(user).map(Subject::Group).chain([Subject::User(user)])
    }

    /// Returns a user, or the members of a group.
    pub fn users_of(&self, subject: Subject) -> Vec<UserId> {
        match subject {
            Subject::User(user) => vec![user],
            Subject::Group(group) => self.members(group).collect(),
        }
    }

    /// Returns a subject's [potential grants](potential_grants). An open request keeps the approvers that it had.
    pub fn potential_grants_of(&self, subject: Subject) -> impl Iterator<Item = GrantView<'_>> {
        self.potential_grants_by_eligibility(subject).map(|(_, grant)| grant)
    }

    /// Returns the potential grants that count against a trusted manager who adds a member to a group: those at the
    /// group's own scope, and those that an administrator gave.
    #[doc(hidden)]
    pub fn potential_grants_guarding_addition(&self, group: GroupId) -> impl Iterator<Item = GrantView<'_>> {
        let own_scope = self.scope_of_group(group);
        let counts = move |(eligibility, grant): &(EligibilityId, GrantView<'_>)| {
            grant.scope == own_scope
                || self.escalations.from_administrators.contains(eligibility)
                || self.eligibility(*eligibility).is_none()
        };
        self.potential_grants_by_eligibility(Subject::Group(group)).filter(counts).map(|(_, grant)| grant)
    }

    fn potential_grants_by_eligibility(
        &self,
        subject: Subject,
    ) -> impl Iterator<Item = (EligibilityId, GrantView<'_>)> {
        let requests = self.unfinished_escalations().map(|escalation| &escalation.request);
        let of_requests = requests.filter_map(|request| {
            let approvers = Subject::Group(request.rules.approvers?);
            Some((request.eligibility, potential_grant(approvers, request.role, request.scope)))
        });
        self.eligibilities_naming(subject_uuid(subject))
            .flat_map(|eligibility| potential_grants(eligibility).map(|grant| (eligibility.id, grant)))
            .chain(of_requests)
            .filter(move |(_, grant)| grant.subject == subject)
    }

    /// Returns an eligibility, other than for emergencies, whose grant would allow a user something.
    pub fn eligibility_allowing(
        &self,
        user: UserId,
        key: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Option<&Eligibility> {
        let meta =
            EventMeta { offset: self.version.plus(1)?, recorded_at: self.recorded_at, actor: Actor::System };
        let has_key =
            |role| self.role(role).is_some_and(|role| role.permissions.iter().any(|item| item.matches(key)));

        let would_allow = |eligibility: &&Eligibility| {
            let mut after = self.clone();
            let grant = escalation_grant(
                Uuid::max().into(),
                user,
                eligibility.role,
                eligibility.scope,
                now.plus_seconds(1),
            );
            after.apply(&meta, &grant.into()).is_ok() && after.check(user, key, scope, now).allowed()
        };
        self.usable_eligibilities_of(user, now)
            .filter(|eligibility| {
                !eligibility.rules.break_glass
                    && has_key(eligibility.role)
                    && self.is_within(scope, eligibility.scope)
            })
            .filter(would_allow)
            .min_by_key(|eligibility| (eligibility.scope == Scope::Global, eligibility.scope != scope))
    }

    /// Returns an escalation.
    pub fn escalation(&self, id: EscalationId) -> Option<&Escalation> {
        work::count(work::STEPS_OF_VIEW);
        self.escalations.all.get(&id).map(Arc::as_ref)
    }

    /// Returns all escalations there ever were, ordered by id.
    pub fn escalations(&self) -> impl DoubleEndedIterator<Item = &Escalation> {
        self.escalations.all.values().map(Arc::as_ref)
    }

    /// Returns all escalations that a user has requested, and so no direct ones.
    pub fn escalations_of(&self, user: UserId) -> impl Iterator<Item = &Escalation> {
        self.escalations.by_user.of(user.as_uuid()).filter_map(|id| self.escalation(id.into()))
    }

    /// Returns the escalations whose end has not been recorded. It may have passed. Direct ones are left out.
    pub fn unfinished_escalations(&self) -> impl Iterator<Item = &Escalation> {
        self.escalations.unfinished.iter().filter_map(|id| self.escalation(*id))
    }

    /// Whether a grant is that of an unfinished escalation.
    pub fn is_escalation_grant(&self, grant: GrantId) -> bool {
        self.unfinished_escalations().any(|escalation| escalation.grant() == Some(grant))
    }

    /// Returns the active escalations that a user may have permissions from: their own, and those passed on to them.
    pub fn escalations_behind(&self, user: UserId, now: Timestamp) -> impl Iterator<Item = &Escalation> {
        self.unfinished_escalations().filter(move |escalation| {
            let was_passed_on = |subject| {
                self.escalations.derived.0.contains(&(escalation.id.as_uuid(), subject_uuid(subject)))
            };
            escalation.state(now) == EscalationState::Active
                && (escalation.request.user == user || self.subjects_of(user).any(was_passed_on))
        })
    }

    /// Returns the active escalations that a user's grant on a scope may rest on.
    pub fn escalations_behind_grant(
        &self,
        issuer: UserId,
        scope: Scope,
        now: Timestamp,
    ) -> impl Iterator<Item = &Escalation> {
        self.escalations_behind(issuer, now).filter(move |escalation| {
            self.is_within(scope, escalation.request.scope) && !self.holds_everything(issuer, now)
        })
    }

    /// Whether a scope is the outer scope, or lies below it.
    pub fn is_within(&self, scope: Scope, outer: Scope) -> bool {
        match (scope, outer) {
            (Scope::Object(object), Scope::Object(outer)) => {
                object == outer || self.ancestors(object).any(|folder| folder == outer)
            }
            _ => outer == Scope::Global,
        }
    }

    /// Returns the ids of grants that may rest on an escalation, among others.
    pub fn derived_from(&self, escalation: EscalationId) -> impl Iterator<Item = Uuid> {
        self.escalations.derived.of(escalation.as_uuid())
    }

    /// Whether a user is in the approver group of a request.
    pub fn is_approver(&self, request: &EscalationRequest, user: UserId) -> bool {
        request.rules.approvers.is_some_and(|group| self.is_member(group, user))
    }

    /// Whether a caller may know of an escalation: as its requester or approver, or by a permission for escalations.
    pub fn can_see_escalation(&self, caller: &Caller, request: &EscalationRequest, now: Timestamp) -> bool {
        let scope = match request.scope {
            Scope::Object(object) if self.object(object).is_none() => Scope::Global,
            scope => scope,
        };
        let is_approver = caller.user().is_some_and(|user| self.is_approver(request, user));
        let mut keys = [
            CorePermission::EscalationRead,
            CorePermission::EscalationApprove,
            CorePermission::EscalationRevoke,
        ]
        .into_iter()
        .map(CorePermission::key);
        caller.user() == Some(request.user)
            || keys.any(|key| {
                (is_approver && caller.token_allows(key)) || self.at(now).require(caller, key, scope).is_ok()
            })
    }

    /// Whether a caller may review a use of break-glass: as an approver or by a permission, but not their own use.
    #[doc(hidden)]
    pub fn may_review_escalation(
        &self,
        caller: &Caller,
        request: &EscalationRequest,
        now: Timestamp,
    ) -> bool {
        let Some(user) = caller.user().filter(|user| self.is_other_person(*user, request.user, now)) else {
            return false;
        };
        let key = CorePermission::EscalationApprove.key();
        let exists = request.scope.object().is_none_or(|object| self.object(object).is_some());
        let scope = if exists { request.scope } else { Scope::Global };
        (self.is_approver(request, user) && caller.token_allows(key))
            || self.at(now).require(caller, key, scope).is_ok()
    }

    /// Whether `user` is an active person who does not [count as one](Self::count_as_one) with `other`.
    pub fn is_other_person(&self, user: UserId, other: UserId, now: Timestamp) -> bool {
        self.user(user).is_some_and(|user| user.is_active() && user.kind == UserKind::Person)
            && !self.count_as_one(user, other, now)
    }

    /// Returns the range of the log with the events of escalations and access requests that the webhook has not got:
    /// after one offset, up to another.
    pub const fn unnotified_escalation_events(&self) -> Option<(Offset, Offset)> {
        self.escalations.unnotified
    }

    /// Returns the slug of a role, or its id if it is gone.
    pub fn role_name(&self, role: RoleId) -> String {
        self.role(role).map_or_else(
            || role.to_string(),
            |role| self.slug_for(&crate::Caller::System, role.slug.as_str()),
        )
    }

    /// Returns a scope as users type it.
    pub fn scope_name(&self, scope: Scope) -> String {
        let Scope::Object(id) = scope else { return "global".to_owned() };
        match self.object(id).map(|object| (object.object_type, object.external_id)) {
            Some((kind, Some(external))) => format!("{kind}:{external}"),
            Some((kind, None)) => format!("{kind}:{id}"),
            None => id.to_string(),
        }
    }
}
