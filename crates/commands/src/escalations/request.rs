//! Asks for a role for a time, or for more time. The requester is always the caller.
//!
//! Refusals: `not_eligible`; `token_too_narrow`; `invalid_time`; `unmet_condition`; `invalid_state`; `not_found`;
//! `limit_exceeded`.

use super::{
    REASON_CHARS_MAX,
    activation::{activate, end_if_activated, independent_approvers},
    reason_pattern, require_token_covers, single_line, visible,
};
use crate::{
    Code, CommandEvents, Context, Guard, Limits, Refusal,
    command::Decide,
    eligibility_reach::{chain, levels_below},
    rules::capped_allows::require_uncapped_escalation,
};
use charter_events::{
    Eligibility, EligibilityId, EscalationClamped, EscalationId, EscalationRequest, EscalationRequested,
    EscalationRules, RoleId, Scope, Timestamp, UserId,
};
use charter_policy::{Escalation, EscalationState, Policy};
use std::cmp::Reverse;

const TICKET_CHARS_MAX: usize = 200;
const BREAK_GLASS_REASON_CHARS_MIN: usize = 30;
const REQUESTS_PER_DAY_MAX: usize = 100;

/// What a request is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EscalationTarget {
    /// A new escalation.
    Role {
        /// The role.
        role: RoleId,
        /// Where. It can be left out if the user is eligible for the role in one place. With an eligibility on a
        /// folder, it can be a Kubernetes namespace below that folder.
        scope: Option<Scope>,
        /// Whether the eligibility for emergencies is meant.
        break_glass: bool,
    },
    /// More time for an active escalation, under the rules as they are now.
    Extension(EscalationId),
}

/// Requests an escalation for the caller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestEscalation {
    /// What it is for.
    pub target: EscalationTarget,
    /// How long. More than the maximum is shortened.
    pub seconds: u32,
    /// Why the role is needed. Approvers see it.
    pub reason: String,
    /// A reference to another system.
    pub ticket: Option<String>,
}

/// What a request would come to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EscalationPlan {
    /// The request as it would be recorded.
    pub request: EscalationRequest,
    /// Its end, if it were activated now.
    pub expires_at: Timestamp,
    /// Every reason for which it would be refused.
    pub unmet: Vec<Refusal>,
}

/// What a request rests on.
struct Basis<'p> {
    eligible: &'p Eligibility,
    /// That of the eligibility, or a namespace below it.
    scope: Scope,
    /// The escalation that is to be extended.
    earlier: Option<&'p Escalation>,
}

/// Returns the eligibility that counts if a user has several like this one: that with the most approvals. Its rules get
/// the lowest maximum of them all, and demand a proof if any eligibility for the role and scope does.
pub fn effective_rules(
    policy: &Policy,
    user: UserId,
    one: &Eligibility,
    limits: &Limits,
    now: Timestamp,
) -> (EligibilityId, EscalationRules) {
    let target =
        |eligibility: &Eligibility| (eligibility.role, eligibility.scope, eligibility.rules.break_glass);
    let alike = || {
        let all = policy.eligibilities_of(user).filter(|eligibility| target(eligibility) == target(one));
        all.filter(|eligibility| !policy.has_ended_for_giver(eligibility, user, now))
    };
    let strictest = alike()
        .min_by_key(|eligibility| {
            (Reverse(eligibility.rules.approvals), eligibility.rules.max_seconds, eligibility.id)
        })
        .unwrap_or(one);
    let max_seconds =
        alike().map(|eligibility| eligibility.rules.max_seconds).fold(limits.escalation_seconds, u32::min);
    let requires_proof = is_proof_demanded(policy, one.role, one.scope);
    (strictest.id, EscalationRules { max_seconds, requires_proof, ..strictest.rules.clone() })
}

/// The eligibilities of all users count, also those for emergencies, so that leaving a group avoids no demand.
fn is_proof_demanded(policy: &Policy, role: RoleId, scope: Scope) -> bool {
    policy.eligibilities_at(scope).any(|other| other.role == role && other.rules.requires_proof)
}

/// An eligibility on a folder is also bound by the demands on the way down to the requested namespace.
fn is_proof_demanded_below(policy: &Policy, eligible: &Eligibility, scope: Scope) -> bool {
    let upwards = scope.object().into_iter().flat_map(|object| chain(policy, object)).map(Scope::Object);
    upwards
        .take_while(|place| *place != eligible.scope)
        .any(|place| is_proof_demanded(policy, eligible.role, place))
}

impl RequestEscalation {
    /// Works out the request without stopping at its first unmet condition.
    ///
    /// # Errors
    /// If the request is malformed, or the caller is not eligible.
    pub fn plan(&self, policy: &Policy, ctx: &Context<'_>) -> Result<EscalationPlan, Refusal> {
        let user =
            ctx.caller.user().ok_or_else(|| Refusal::new(Code::NotEligible, "only a user can escalate"))?;
        if self.seconds == 0 {
            return Err(Refusal::for_field(
                Code::InvalidTime,
                "seconds",
                "an escalation lasts at least a second",
            ));
        }
        let Basis { eligible, scope, earlier } = self.basis(policy, ctx, user)?;
        require_token_covers(policy, ctx, eligible.role)?;
        let (eligibility, mut rules) = effective_rules(policy, user, eligible, ctx.limits, ctx.now);
        rules.requires_proof = if ctx.is_guard_enabled(Guard::DemandBindsRole) {
            rules.requires_proof || is_proof_demanded_below(policy, eligible, scope)
        } else {
            eligible.rules.requires_proof
        };
        let ticket = self
            .ticket
            .as_deref()
            .map(|ticket| single_line("ticket", ticket, TICKET_CHARS_MAX))
            .transpose()?;
        let request = EscalationRequest {
            user,
            eligibility,
            role: eligible.role,
            scope,
            seconds: self.seconds.min(rules.max_seconds),
            requested_seconds: self.seconds,
            reason: single_line("reason", &self.reason, REASON_CHARS_MAX)?,
            ticket: ticket.filter(|ticket| !ticket.is_empty()).or_else(|| earlier?.request.ticket.clone()),
            extends: earlier.map(|earlier| earlier.id),
            rules,
        };
        require_uncapped_escalation(policy, ctx, &request)?;
        let unmet = [unmet_in_text(&request)?, unmet_in_state(policy, &request, earlier, ctx.now)].concat();
        Ok(EscalationPlan { expires_at: end_if_activated(policy, &request, ctx.now), request, unmet })
    }

    fn basis<'p>(&self, policy: &'p Policy, ctx: &Context<'_>, user: UserId) -> Result<Basis<'p>, Refusal> {
        let (role, scope, break_glass, earlier) = match self.target {
            EscalationTarget::Role { role, scope, break_glass } => (role, scope, break_glass, None),
            EscalationTarget::Extension(id) => {
                let earlier = visible(policy, ctx, id)?;
                if earlier.request.user != user {
                    return Err(Refusal::new(Code::Forbidden, "only its requester can extend an escalation"));
                }
                (
                    earlier.request.role,
                    Some(earlier.request.scope),
                    earlier.request.rules.break_glass,
                    Some(earlier),
                )
            }
        };
        let distance = |eligibility: &Eligibility| {
            levels_below(policy, ctx, eligibility, user, scope.unwrap_or(eligibility.scope))
        };
        let for_role = policy
            .eligibilities_of(user)
            .filter(|eligibility| eligibility.role == role && distance(eligibility).is_some());
        let (fitting, others): (Vec<_>, Vec<_>) =
            for_role.partition(|eligibility| eligibility.rules.break_glass == break_glass);
        let has_ended = |eligibility: &&Eligibility| {
            ctx.is_guard_enabled(Guard::EligibilityEndsForItsGiver)
                && policy.has_ended_for_giver(eligibility, user, ctx.now)
        };
        let (ended, fitting): (Vec<_>, Vec<_>) = fitting.into_iter().partition(has_ended);
        // Use the eligibility nearest to the scope, so that an eligibility on a folder can't bypass the stricter rules
        // of an eligibility further down.
        let nearest = fitting.iter().copied().min_by_key(|eligibility| distance(eligibility));
        // An unknown role or object gets the same refusal as a missing eligibility, so the caller can't probe for them.
        let detail = match nearest {
            Some(eligible)
                if scope.is_some() || fitting.iter().all(|other| other.scope == eligible.scope) =>
            {
                return Ok(Basis { eligible, scope: scope.unwrap_or(eligible.scope), earlier });
            }
            Some(_) => {
                return Err(Refusal::for_field(
                    Code::UnmetCondition,
                    "scope",
                    "you are eligible for this role in several places: name one",
                ));
            }
            None if !ended.is_empty() => {
                "you gave this eligibility, or keep the account that gave it, and you don't have its role: another \
                 user has to give it again"
            }
            None if others.is_empty() => "you are not eligible for this role there, or it does not exist",
            None if break_glass => "you are eligible for this role, but not by break-glass",
            None => "you are eligible for this role only by break-glass",
        };
        Err(Refusal::new(Code::NotEligible, detail))
    }
}

fn unmet_in_text(
    EscalationRequest { reason, ticket, rules, .. }: &EscalationRequest,
) -> Result<Vec<Refusal>, Refusal> {
    let mut unmet = Vec::new();
    if rules.break_glass && reason.chars().count() < BREAK_GLASS_REASON_CHARS_MIN {
        unmet.push((
            "reason",
            format!("break-glass needs a reason of at least {BREAK_GLASS_REASON_CHARS_MIN} characters"),
        ));
    } else if reason.is_empty() {
        unmet.push(("reason", "a reason is required".to_owned()));
    }
    if let Some(pattern) = &rules.reason_pattern
        && !reason_pattern(pattern)?.is_match(reason)
    {
        unmet.push(("reason", format!("the reason must match `{pattern}`")));
    }
    if rules.ticket_required && ticket.is_none() {
        unmet.push(("ticket", "a ticket is required".to_owned()));
    }
    Ok(unmet
        .into_iter()
        .map(|(field, detail)| Refusal::for_field(Code::UnmetCondition, field, detail))
        .collect())
}

/// Whether an earlier escalation has to be over, with its cool-down, before a request. A cool-down is for all that an
/// eligibility reaches: otherwise a user could take turns between a folder and its namespaces.
fn is_alike(policy: &Policy, request: &EscalationRequest, earlier: &Escalation) -> bool {
    let shares_cooldown = request.rules.cooldown_seconds > 0
        && policy.eligibility(request.eligibility).is_some_and(|it| it.scope == earlier.eligible_on);
    earlier.request.role == request.role && (earlier.request.scope == request.scope || shares_cooldown)
}

fn unmet_in_state(
    policy: &Policy,
    request: &EscalationRequest,
    earlier: Option<&Escalation>,
    now: Timestamp,
) -> Vec<Refusal> {
    let rules = &request.rules;
    let mut unmet = Vec::new();
    // Count break-glass and ordinary requests separately, so that ordinary requests never use up the emergency quota.
    let own = || {
        policy
            .escalations_of(request.user)
            .filter(|earlier| earlier.request.rules.break_glass == rules.break_glass)
    };
    let alike = || own().filter(|earlier| is_alike(policy, request, earlier));
    let rested_at = alike()
        .filter(|earlier| earlier.activation.is_some())
        .map(|earlier| earlier.ends_at.plus_seconds(rules.cooldown_seconds))
        .max();
    let open = alike().find(|earlier| earlier.state(now).is_open() && Some(earlier.id) != request.extends);
    unmet.extend(match (earlier, open) {
        (Some(earlier), _) if earlier.state(now) != EscalationState::Active => Some(format!(
            "only an active escalation can be extended, and this one is {}",
            earlier.state(now).as_str()
        )),
        (_, Some(open)) => Some(format!(
            "your escalation {} to this role is {} until {}",
            open.id,
            open.state(now).as_str(),
            open.ends_at
        )),
        (Some(earlier), _) if earlier.extension >= rules.extensions => {
            Some(format!("no extension is left: the limit is {}", rules.extensions))
        }
        (Some(earlier), _) => (end_if_activated(policy, request, now) <= earlier.ends_at)
            .then(|| "the escalation already lasts as long as its maximum allows".to_owned()),
        (None, None) => {
            rested_at.filter(|end| now < *end).map(|end| format!("the cool-down lasts until {end}"))
        }
    });
    let approvers = independent_approvers(
        policy,
        request,
        rules.approvers.into_iter().flat_map(|group| policy.members(group)),
        now,
    );
    if approvers < rules.approvals {
        let needed = rules.approvals;
        unmet.push(format!("too few approvers are active and independent of you: {approvers} of {needed}"));
    }
    if own().filter(|earlier| now < earlier.requested_at.plus_seconds(86_400)).count() >= REQUESTS_PER_DAY_MAX
    {
        unmet.push(format!("a user can make {REQUESTS_PER_DAY_MAX} requests in 24 hours"));
    }
    unmet.into_iter().map(|detail| Refusal::new(Code::InvalidState, detail)).collect()
}

impl Decide for RequestEscalation {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let EscalationPlan { request, unmet, .. } = self.plan(policy, ctx)?;
        if let Some(all) = unmet
            .into_iter()
            .reduce(|all, next| Refusal { detail: format!("{}; {}", all.detail, next.detail), ..all })
        {
            return Err(all);
        }
        let escalation = EscalationId::new(ctx.ids.next());
        let mut events = vec![EscalationRequested { escalation, request: request.clone() }.into()];
        if request.seconds < request.requested_seconds {
            events.push(EscalationClamped { escalation, seconds: request.seconds }.into());
        }
        if request.rules.approvals == 0 {
            events.extend(activate(policy, ctx, escalation, &request));
        }
        Ok(CommandEvents::created(escalation.as_uuid(), events))
    }
}
