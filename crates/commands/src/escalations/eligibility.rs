//! Gives, changes and withdraws an eligibility. It has no end, so it takes what a grant without an end takes.
//!
//! Refusals: `forbidden` without `core.escalation.configure`; `not_held`; `outlives_holder`; `not_found`; `role_scope`;
//! `owner_grant`; `invalid_rules`; `limit_exceeded`.

use super::{PERMANENT, reason_pattern, require_role_held};
use crate::{
    Code, CommandEvents, Context, Guard, Refusal,
    applicability::require_role_applicable,
    authorize::{object_with_permission, require_global},
    command::Decide,
    delegation::require_held,
    groups::built_in::require_not_built_in,
    users::find_existing_user,
};
use charter_events::{
    CorePermission, Eligibility, EligibilityGiven, EligibilityId, EligibilityWithdrawn, EscalationRules,
    Reach, RoleId, Scope, Subject,
};
use charter_policy::{Policy, RequiredDuration};

const PER_SCOPE_MAX: usize = 1_000;
const MONTH_SECONDS: u32 = 30 * 86_400;

/// Lets a subject escalate to a role. If it has that eligibility already, its rules are replaced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GiveEligibility {
    /// Who may ask.
    pub subject: Subject,
    /// For which role.
    pub role: RoleId,
    /// The scope on which the role may be taken.
    pub scope: Scope,
    /// On which conditions.
    pub rules: EscalationRules,
}

/// Withdraws an eligibility, which ends its escalations.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WithdrawEligibility {
    /// The eligibility.
    pub eligibility: EligibilityId,
}

fn require_configure(policy: &Policy, ctx: &Context<'_>, field: &str, scope: Scope) -> Result<(), Refusal> {
    match scope {
        Scope::Global => require_global(policy, ctx, CorePermission::EscalationConfigure),
        Scope::Object(object) => {
            object_with_permission(policy, ctx, field, object, CorePermission::EscalationConfigure).map(drop)
        }
    }
}

impl Decide for GiveEligibility {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let Self { subject, role, scope, rules } = self.clone();
        require_configure(policy, ctx, "scope", scope)?;
        require_role_applicable(ctx, &policy.role(role).ok_or_else(|| Refusal::not_found("role"))?, scope)?;
        ctx.guard(Guard::HoldToMakeEligible, || {
            require_held(
                policy,
                ctx,
                &[CorePermission::EscalationConfigure.into()],
                scope,
                Reach::ALL,
                PERMANENT,
            )?;
            require_role_held(policy, ctx, role, scope, PERMANENT)
        })?;
        if let Subject::Group(group) = subject {
            require_not_built_in(policy, group, "subject", "can't be eligible")?;
        }
        if let Some(group) = rules.approvers {
            require_not_built_in(policy, group, "approvers", "can't approve")?;
        }
        let exists = match subject {
            Subject::User(user) => find_existing_user(policy, user).is_ok(),
            Subject::Group(group) => policy.group(group).is_some(),
        };
        if !exists {
            return Err(Refusal::not_found("subject"));
        }
        if rules.approvers.is_some_and(|group| policy.group(group).is_none()) {
            return Err(Refusal::not_found("approvers"));
        }
        validate(&rules)?;
        let id = match policy.eligibilities_at(scope).find(|other| {
            (other.subject, other.role, other.rules.break_glass) == (subject, role, rules.break_glass)
        }) {
            Some(known) if known.rules == rules && !relieves_giver(policy, ctx, known) => {
                return Ok(CommandEvents::created(known.id.as_uuid(), Vec::new()));
            }
            Some(known) => known.id,
            None if policy.eligibilities_at(scope).count() >= PER_SCOPE_MAX => {
                return Err(Refusal::limit("scope", "eligibilities on one scope", PER_SCOPE_MAX));
            }
            None => ctx.ids.next().into(),
        };
        Ok(CommandEvents::created(
            id.as_uuid(),
            vec![EligibilityGiven { eligibility: Eligibility { id, subject, role, scope, rules } }.into()],
        ))
    }
}

/// Whether the user who gave an eligibility is among its users. When another user gives it again, it no longer depends
/// on the first one's holding.
fn relieves_giver(policy: &Policy, ctx: &Context<'_>, known: &Eligibility) -> bool {
    policy.eligibility_givers(known.id).any(|giver| {
        known.rules.approvals == 0
            && ctx.caller.user() != Some(giver)
            && policy.subjects_of(giver).any(|subject| subject == known.subject)
    })
}

fn validate(rules: &EscalationRules) -> Result<(), Refusal> {
    let faults = [
        (
            "max_seconds",
            !(1..=MONTH_SECONDS).contains(&rules.max_seconds),
            "an escalation lasts 1 second to 30 days",
        ),
        (
            "pending_seconds",
            !(1..=MONTH_SECONDS).contains(&rules.pending_seconds),
            "a request waits 1 second to 30 days",
        ),
        (
            "activation_seconds",
            rules.activation_seconds > MONTH_SECONDS,
            "the activation window is at most 30 days",
        ),
        ("cooldown_seconds", rules.cooldown_seconds > MONTH_SECONDS, "the cool-down is at most 30 days"),
        ("approvals", rules.approvals > 10, "a request needs at most 10 approvals"),
        ("denials", !(1..=10).contains(&rules.denials), "1 to 10 denials end a request"),
        ("extensions", rules.extensions > 100, "an escalation has at most 100 extensions"),
        ("approvals", rules.break_glass && rules.approvals > 0, "break-glass needs no approval"),
        (
            "approvers",
            rules.approvals > 0 && rules.approvers.is_none(),
            "approvals need a group of approvers",
        ),
        (
            "activation_seconds",
            rules.approvals == 0 && rules.activation_seconds > 0,
            "an activation window needs approvals",
        ),
    ];
    if let Some((field, _, detail)) = faults.into_iter().find(|(_, applies, _)| *applies) {
        return Err(Refusal::for_field(Code::InvalidRules, field, detail));
    }
    rules.reason_pattern.as_deref().map(reason_pattern).transpose().map(drop)
}

impl Decide for WithdrawEligibility {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let known = policy.eligibility(self.eligibility).ok_or_else(|| Refusal::not_found("eligibility"))?;
        require_configure(policy, ctx, "eligibility", known.scope)?;
        ctx.guard(Guard::HoldToRevoke, || {
            require_role_held(policy, ctx, known.role, known.scope, RequiredDuration::Now)
        })?;
        Ok(CommandEvents::single(EligibilityWithdrawn { eligibility: known.id }))
    }
}
