//! Issues an allow or deny grant.
//!
//! Refusals, in the order of the checks: `invalid_reach`, `invalid_time`, `deny_needs_keys`, `empty` and
//! `limit_exceeded` for requests that are invalid in every state; `not_found` for an object that the caller may not
//! see, `forbidden` without `core.grant.manage` over the reach; `not_found` or `role_scope` for the role, `owner_grant`
//! for the role `owner`; `unknown_permission`, `deprecated_permission` and `type_mismatch` for keys; `not_held` or
//! `outlives_holder` for content that the caller does not hold over the reach until the grant expires; `owner_denied`;
//! `not_found` or `invalid_state` for the subject; `already_granted`; `limit_exceeded`. For a built-in group:
//! `built_in_group`, and `not_held` or `outlives_holder` without `core.grant.manage` platform-wide.

use super::require_manage_over;
use crate::{
    CommandEvents, Context, Guard,
    applicability::{Deprecated, require_keys_applicable, require_role_applicable},
    command::Decide,
    consequences::escalations::require_few_derived,
    delegation::{items, require_administrator, require_content_held},
    groups::built_in::{built_in_subject, prepare_grant},
    refusal::{Code, Refusal},
};
use charter_events::{
    Affects, ChildTypes, Content, Effect, GrantId, GrantIssued, Pattern, PermissionKey, Reach, Scope,
    Subject, Timestamp,
};
use charter_policy::{ContentView, GrantView, ObjectView, Policy, RequiredDuration, UserStatus};

/// Issues an allow or deny grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IssueGrant {
    /// The user or group that the grant is for.
    pub subject: Subject,
    /// A role, or permission keys in any order.
    pub content: Content,
    /// The platform or the object that the grant applies to.
    pub scope: Scope,
    /// Whether the grant allows or denies.
    pub effect: Effect,
    /// The grant is active from this time on. Without it the grant is active at once.
    pub not_before: Option<Timestamp>,
    /// The grant is active until just before this time. Without it the grant never expires.
    pub expires_at: Option<Timestamp>,
    /// The levels below a folder that the grant applies to.
    pub affects: Affects,
    /// The kinds of objects below a folder that the grant applies to.
    pub child_types: ChildTypes,
}

impl Decide for IssueGrant {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        self.validate(ctx)?;
        let reach = self.reach();
        let duration = RequiredDuration::Until(self.expires_at);
        let object = require_manage_over(policy, ctx, self.scope, reach, duration)?;
        self.require_reach_fits(object.as_ref())?;
        let (content, required) = self.valid_content(policy, ctx, object.as_ref())?;
        ctx.guard(Guard::HoldToIssue, || {
            require_content_held(policy, ctx, &required, self.scope, reach, duration)
                .map_err(|refusal| refusal.describe_not_held(self.not_held_detail(policy, ctx)))
        })?;
        self.require_owner_not_denied(policy, ctx, object.as_ref())?;
        self.require_subject(policy)?;
        if self.expires_at.is_some() {
            require_few_derived(policy, ctx, self.scope)?;
        }
        self.require_new_grant(policy, ctx, &content)?;
        let grant = GrantId::new(ctx.ids.next());
        let issued = GrantIssued {
            grant,
            subject: self.subject,
            content,
            scope: self.scope,
            effect: self.effect,
            not_before: self.not_before,
            expires_at: self.expires_at,
            affects: self.affects,
            child_types: self.child_types,
        };
        let mut events = Vec::new();
        if let Some(group) = built_in_subject(policy, self.subject) {
            events.extend(prepare_grant(policy, ctx, &issued, &group)?);
        }
        events.push(issued.into());
        Ok(CommandEvents::created(grant.as_uuid(), events))
    }
}

impl IssueGrant {
    const fn reach(&self) -> Reach {
        Reach { affects: self.affects, child_types: self.child_types }
    }

    /// Checks what is invalid in every state. These refusals come first because they reveal nothing about the state.
    fn validate(&self, ctx: &Context<'_>) -> Result<(), Refusal> {
        let reach = self.reach();
        if !reach.is_valid() {
            let detail = "`self_only` can't be combined with child types";
            return Err(Refusal::for_field(Code::InvalidReach, "child_types", detail));
        }
        if self.scope == Scope::Global && reach != Reach::ALL {
            return Err(Refusal::for_field(
                Code::InvalidReach,
                "affects",
                "a platform-wide grant can't be limited to parts of a folder",
            ));
        }
        ctx.guard(Guard::GrantPeriod, || self.require_times(ctx.now))?;
        match (&self.content, self.effect) {
            (Content::Role(_), Effect::Deny) => ctx.guard(Guard::DenyNamesKeys, || {
                Err(Refusal::for_field(
                    Code::DenyNeedsKeys,
                    "role",
                    "a deny takes permission keys, not a role",
                ))
            }),
            (Content::Role(_), Effect::Allow) => Ok(()),
            (Content::Keys(keys), _) if keys.is_empty() => {
                Err(Refusal::for_field(Code::Empty, "keys", "name a role, or at least one permission"))
            }
            (Content::Keys(keys), _) if keys.len() > ctx.limits.inline_keys => {
                Err(Refusal::limit("keys", "permission keys in one grant", ctx.limits.inline_keys))
            }
            (Content::Keys(_), _) => Ok(()),
        }
    }

    fn not_held_detail(&self, policy: &Policy, ctx: &Context<'_>) -> String {
        match &self.content {
            Content::Role(id) => {
                let slug = policy
                    .role(*id)
                    .map(|role| policy.slug_for(ctx.caller, role.slug.as_str()))
                    .unwrap_or_default();
                format!("you can't grant the role `{slug}`: you don't have all of its permissions")
            }
            Content::Keys(_) => "you can't grant or deny permissions that you don't have yourself".to_owned(),
        }
    }

    fn require_times(&self, now: Timestamp) -> Result<(), Refusal> {
        let Some(end) = self.expires_at else { return Ok(()) };
        if end <= now {
            return Err(Refusal::for_field(
                Code::InvalidTime,
                "expires_at",
                "the expiry time has already passed",
            ));
        }
        if self.not_before.is_some_and(|begin| begin >= end) {
            return Err(Refusal::for_field(
                Code::InvalidTime,
                "not_before",
                "the grant would end before it starts",
            ));
        }
        Ok(())
    }

    fn require_reach_fits(&self, object: Option<&ObjectView<'_>>) -> Result<(), Refusal> {
        match object {
            Some(object) if !object.is_container() && self.reach() != Reach::ALL => Err(Refusal::for_field(
                Code::InvalidReach,
                "affects",
                "only a grant on a folder can apply to objects below it",
            )),
            _ => Ok(()),
        }
    }

    /// Returns the content as it is recorded, and as the patterns that the caller must hold.
    fn valid_content(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        object: Option<&ObjectView<'_>>,
    ) -> Result<(Content, Vec<Pattern>), Refusal> {
        match &self.content {
            Content::Role(id) => {
                let role = policy.role(*id).ok_or_else(|| Refusal::not_found("role"))?;
                require_role_applicable(ctx, &role, self.scope)?;
                Ok((self.content.clone(), role.permissions.to_vec()))
            }
            Content::Keys(keys) => {
                let mut keys: Vec<PermissionKey> = keys.clone();
                keys.sort();
                keys.dedup();
                let required = items(&keys);
                let content = Content::Keys(keys.clone());
                let gives_access = self.effect == Effect::Allow && !self.shortens_a_grant(policy, &content);
                let deprecated = if gives_access { Deprecated::Refused } else { Deprecated::Accepted };
                require_keys_applicable(policy, ctx, &keys, object, deprecated)?;
                Ok((content, required))
            }
        }
    }

    /// Whether a grant with the same terms and the same start ends later.
    fn shortens_a_grant(&self, policy: &Policy, content: &Content) -> bool {
        let Some(end) = self.expires_at else { return false };
        policy.grants_at_for(self.scope, self.subject).any(|grant| {
            self.has_terms_of(&grant, content)
                && grant.not_before == self.not_before
                && grant.expires_at.is_none_or(|present_end| end < present_end)
        })
    }

    /// Only an administrator may deny access to the owner of the object itself.
    fn require_owner_not_denied(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        object: Option<&ObjectView<'_>>,
    ) -> Result<(), Refusal> {
        let owner = object.and_then(|object| object.owner).map(Subject::User);
        if self.effect != Effect::Deny || owner != Some(self.subject) {
            return Ok(());
        }
        ctx.guard(Guard::OwnerDenied, || {
            require_administrator(policy, ctx, RequiredDuration::Now).map_err(|_| {
                let detail = "only an administrator can deny permissions to an object's owner. A manager of a home can \
                              instead remove the owner from that home, with an heir";
                Refusal::for_field(Code::OwnerDenied, "subject", detail)
            })
        })
    }

    /// This check comes last, so that callers who may not issue the grant learn nothing about users and groups.
    fn require_subject(&self, policy: &Policy) -> Result<(), Refusal> {
        match self.subject {
            Subject::Group(group) if policy.built_in_group(group).is_some() => Ok(()),
            Subject::Group(group) => {
                policy.group(group).map(|_| ()).ok_or_else(|| Refusal::not_found("subject"))
            }
            Subject::User(user) => match policy.user(user) {
                None => Err(Refusal::not_found("subject")),
                Some(user) if user.status == UserStatus::Erased => {
                    Err(Refusal::for_field(Code::InvalidState, "subject", "this user was deleted"))
                }
                Some(_) => Ok(()),
            },
        }
    }

    fn require_new_grant(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        content: &Content,
    ) -> Result<(), Refusal> {
        ctx.guard(Guard::NoDuplicateGrant, || {
            let mut existing = policy.grants_at_for(self.scope, self.subject);
            match existing.find(|grant| self.is_same_grant(grant, content)) {
                Some(grant) => {
                    let detail = format!("grant `{}` already does this", grant.id);
                    Err(Refusal::new(Code::AlreadyGranted, detail))
                }
                None => Ok(()),
            }
        })?;
        ctx.guard(Guard::GrantsPerSubject, || {
            let maximum = ctx.limits.subject_scope_grants;
            if policy.grants_at_for(self.scope, self.subject).take(maximum).count() >= maximum {
                return Err(Refusal::limit("subject", "grants to one subject on one scope", maximum));
            }
            Ok(())
        })?;
        let maximum = ctx.limits.object_grants;
        if self.scope != Scope::Global && policy.grant_count_at(self.scope) >= maximum {
            return Err(Refusal::limit("scope", "grants on one object", maximum));
        }
        Ok(())
    }

    /// Whether an existing grant equals the one that this command would issue with the given content.
    pub(crate) fn is_same_grant(&self, grant: &GrantView<'_>, content: &Content) -> bool {
        grant.not_before == self.not_before
            && grant.expires_at == self.expires_at
            && self.has_terms_of(grant, content)
    }

    /// Whether an existing grant has the same effect, reach and content.
    pub(crate) fn has_terms_of(&self, grant: &GrantView<'_>, content: &Content) -> bool {
        grant.effect == self.effect
            && grant.reach == self.reach()
            && match (&grant.content, content) {
                (ContentView::Role(existing), Content::Role(required)) => existing == required,
                (ContentView::Keys(existing), Content::Keys(required)) => {
                    existing.iter().copied().eq(required)
                }
                _ => false,
            }
    }
}
