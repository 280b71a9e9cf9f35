//! Brings a grant to its goal. A grant is known by its subject, content, scope, effect and reach.

use super::{
    goal::{AccessGoal, GrantGoal, OtherTimes},
    staged::StagedChanges,
};
use crate::{
    IssueGrant, RevokeGrant,
    grants::require_manage_over,
    homes::may_revoke_as_manager,
    item_result::{ItemOutcome, ItemResult},
    refusal::{Code, Refusal},
};
use charter_events::{Content, Effect, GrantId, Subject};
use charter_policy::{GrantView, Policy, RequiredDuration};
use uuid::Uuid;

/// How the grants that exist differ from a goal.
pub(super) struct GrantDifference {
    /// The grant that is as the goal says.
    pub(super) existing: Option<Uuid>,
    /// The grants that differ only in their times, and that the request does not state too.
    pub(super) replaced: Vec<GrantId>,
    pub(super) changed: Vec<&'static str>,
}

impl GrantDifference {
    pub(super) fn of(policy: &Policy, issue: &IssueGrant, other_times: &OtherTimes) -> Self {
        let candidates = policy.grants_at_for(issue.scope, issue.subject);
        let alike = candidates.filter(|grant| issue.has_terms_of(grant, &issue.content));
        let (same, mut others): (Vec<_>, Vec<_>) =
            alike.partition(|grant| issue.is_same_grant(grant, &issue.content));
        // Never replace the grant of an escalation, because the escalation decides when that grant ends.
        others.retain(|grant| !policy.is_escalation_grant(grant.id) && !other_times.spares(grant));
        let mut changed = Vec::new();
        if others.iter().any(|grant| grant.not_before != issue.not_before) {
            changed.push("not_before");
        }
        if others.iter().any(|grant| grant.expires_at != issue.expires_at) {
            changed.push("expires_at");
        }
        let existing = same.first().map(|grant| grant.id.as_uuid());
        Self { existing, replaced: others.iter().map(|grant| grant.id).collect(), changed }
    }
}

/// Whether a grant is an allow that neither an ownership nor an escalation gives.
pub(super) fn is_share(policy: &Policy, grant: &GrantView<'_>) -> bool {
    grant.effect == Effect::Allow && !grant.is_owner_grant && !policy.is_escalation_grant(grant.id)
}

/// Whether a grant is an allow that an `access` item replaces.
pub(super) fn is_other_share(policy: &Policy, grant: &GrantView<'_>, like: &IssueGrant) -> bool {
    is_share(policy, grant) && !like.has_terms_of(grant, &like.content)
}

impl StagedChanges<'_, '_> {
    /// Issues the grant unless it exists, and revokes those that differ from it only in their times. Otherwise an end
    /// could never be brought forward.
    pub(super) fn ensure_grant(&mut self, goal: &GrantGoal) -> Result<ItemResult, Refusal> {
        if goal.expires_at.is_some_and(|end| end <= self.ctx.now) {
            return self.end_grant(goal);
        }
        let issue = self.names().issue_of(goal);
        let GrantDifference { existing, replaced, changed } =
            GrantDifference::of(self.policy(), &issue, &goal.other_times);
        // Run `IssueGrant` for an existing grant too, so that its guards hide the grant from callers who could not
        // issue it.
        let id = match self.send(issue) {
            Err(refusal) if refusal.code == Code::AlreadyGranted => existing,
            Err(refusal)
                if matches!(refusal.code, Code::DeprecatedPermission | Code::OwnerGrant)
                    && existing.is_some() =>
            {
                existing
            }
            issued => issued?,
        };
        if existing.is_none() && replaced.is_empty() {
            return Ok(ItemResult::created(id));
        }
        self.revoke(replaced)?;
        Ok(ItemResult::updated(id, changed))
    }

    /// Reaches a goal whose end has passed. That is no error, because a request may arrive late or be sent again. The
    /// goal gives nothing, and still replaces the grants that would last longer.
    fn end_grant(&mut self, goal: &GrantGoal) -> Result<ItemResult, Refusal> {
        let now = self.ctx.now;
        let lasts = |policy: &Policy, grant: &GrantView<'_>, like: &IssueGrant| {
            like.has_terms_of(grant, &like.content)
                && !grant.has_ended(now)
                && !goal.other_times.spares(grant)
                && !policy.is_escalation_grant(grant.id)
        };
        let changed = if self.revoke_selected(goal, lasts)? { vec!["expires_at"] } else { Vec::new() };
        Ok(ItemResult::updated(None, changed))
    }

    pub(super) fn remove_grant(&mut self, goal: &GrantGoal) -> Result<ItemResult, Refusal> {
        self.revoke_selected(goal, |_, grant, like| like.has_terms_of(grant, &like.content))
            .map(ItemResult::gone)
    }

    /// Gives the role first: a user who lowers their own role may no longer share afterwards.
    pub(super) fn ensure_access(&mut self, access: &AccessGoal) -> Result<ItemResult, Refusal> {
        let goal = access.to_grant();
        let mut result = match access.role {
            Some(_) => Some(self.ensure_grant(&goal)?),
            None => None,
        };
        let had_other_shares = self.revoke_selected(&goal, is_other_share)?;
        if let Some(result) = result.as_mut().filter(|_| had_other_shares) {
            result.outcome = ItemOutcome::Changed;
            result.changed.insert(0, "role");
        }
        Ok(result.unwrap_or(ItemResult::gone(had_other_shares)))
    }

    /// Revokes the selected grants among those of the goal's subject on its scope. `selects` also gets the goal as a
    /// command. Returns whether there were any.
    fn revoke_selected(
        &mut self,
        goal: &GrantGoal,
        selects: impl Fn(&Policy, &GrantView<'_>, &IssueGrant) -> bool,
    ) -> Result<bool, Refusal> {
        if let Some(name) = goal.scope.as_ref().filter(|name| self.names().find_object(name).is_none()) {
            self.require_may_know_missing(&name.object_type, "scope")?;
            return Ok(false);
        }
        let subject = self.names().subject_to_revoke(&goal.subject);
        let issue = IssueGrant { subject, ..self.names().issue_of(goal) };
        let candidates = self.policy().grants_at_for(issue.scope, issue.subject);
        let selected = candidates.filter(|grant| selects(self.policy(), grant, &issue));
        let alike: Vec<GrantId> = selected.map(|grant| grant.id).collect();
        let existed = !alike.is_empty();
        // Callers may give up their own allows without the permission to manage grants. If no grant matched, that
        // exemption applies only to callers who may know whether the object exists, because success would reveal it.
        let may_know_scope = existed || self.may_know_missing_scope(goal);
        let gives_up_own = self.is_own_allow(&issue) && may_know_scope;
        if !gives_up_own && !self.revokes_as_manager(&alike) {
            require_manage_over(self.policy(), self.ctx, issue.scope, goal.reach, RequiredDuration::Now)?;
        }
        if !existed {
            self.require_known_content(&issue.content)?;
        }
        self.revoke(alike)?;
        Ok(existed)
    }

    /// The grants have the same subject, scope and effect, so the first grant stands for all.
    fn revokes_as_manager(&self, alike: &[GrantId]) -> bool {
        let first = alike.first().and_then(|id| self.policy().grant(*id));
        first.is_some_and(|grant| may_revoke_as_manager(self.policy(), self.ctx.caller, &grant, self.ctx.now))
    }

    /// Users may always give up an allow of their own.
    fn is_own_allow(&self, issue: &IssueGrant) -> bool {
        issue.effect == Effect::Allow && self.ctx.caller.user().map(Subject::User) == Some(issue.subject)
    }

    fn may_know_missing_scope(&self, goal: &GrantGoal) -> bool {
        let scope = goal.scope.as_ref();
        scope.is_some_and(|name| self.require_may_know_missing(&name.object_type, "scope").is_ok())
    }

    pub(super) fn revoke(&mut self, grants: Vec<GrantId>) -> Result<(), Refusal> {
        for grant in grants {
            // Skip a grant that is already gone. Revoking an escalation's grant earlier in this loop also revokes the
            // grants that depend on the escalation.
            if self.policy().grant(grant).is_some() {
                self.send(RevokeGrant { grant })?;
            }
        }
        Ok(())
    }

    /// A mistyped role or key must not read as a grant that is gone.
    fn require_known_content(&self, content: &Content) -> Result<(), Refusal> {
        let policy = self.policy();
        match content {
            Content::Role(role) => policy.role(*role).map(drop).ok_or_else(|| Refusal::not_found("role")),
            Content::Keys(keys) => match keys.iter().find(|key| policy.permission(key.as_str()).is_none()) {
                Some(key) => {
                    let detail = format!("the catalog has no permission `{key}`");
                    Err(Refusal::for_field(Code::UnknownPermission, "keys", detail))
                }
                None => Ok(()),
            },
        }
    }
}
