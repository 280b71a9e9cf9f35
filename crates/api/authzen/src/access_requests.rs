//! The Access Request and Approval Profile: a denial that an eligibility would lift can be requested as an escalation.

use crate::{
    codes::{self, ErrorCode},
    dto::RequestHint,
    names,
    request_dto::{Approval, Submission, Task, TaskResponse, TaskResult},
};
use charter_commands::{Code, EscalationTarget, RequestEscalation, effective_rules};
use charter_events::{
    Eligibility, EscalationId, EscalationRules, Hash, ObjectId, PermissionKey, Scope, Timestamp, UserId,
};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::EscalationState;
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

const HINT_SECONDS: u32 = 600;
const DEFAULT_SECONDS: u32 = 3_600;

/// What an evaluation asked about.
pub(crate) struct Access {
    pub(crate) user: UserId,
    pub(crate) key: PermissionKey,
    pub(crate) object: ObjectId,
}

impl Access {
    fn eligibility<'r>(&self, request: &'r AuthenticatedRequest) -> Option<&'r Eligibility> {
        request.policy.eligibility_allowing(self.user, &self.key, Scope::Object(self.object), request.now)
    }

    fn binding(&self, secret: &[u8; 32], expires_at: Timestamp) -> Option<Hmac<Sha256>> {
        let Self { user, key, object } = self;
        Some(
            Hmac::new_from_slice(secret)
                .ok()?
                .chain_update(format!("access request {user} {key} {object} {expires_at}")),
        )
    }

    pub(crate) fn hint(&self, request: &AuthenticatedRequest) -> Option<RequestHint> {
        let expires_at = self.eligibility(request).map(|_| request.now.plus_seconds(HINT_SECONDS))?;
        let binding = self.binding(&request.app.control.keys().client_key(), expires_at)?;
        Some(RequestHint {
            expires_at,
            binding_token: Hash::new(binding.finalize().into_bytes().into()).to_string(),
        })
    }
}

fn problem(code: ErrorCode, detail: &str) -> Problem {
    Problem::new(code, detail).with_type(format!("urn:openid:authzen:access-request:error:{}", code.name()))
}

fn denied_access(
    request: &AuthenticatedRequest,
    Submission { action, resource, denial, .. }: &Submission,
) -> Option<Access> {
    let access = Access {
        user: request.user,
        key: names::permission(request, &resource.kind, &action.name)?,
        object: request.policy.resolve_object_of(&resource.kind, &resource.id)?,
    };
    let token: Hash = denial.binding_token.as_ref()?.parse().ok()?;
    let keys = request.app.control.keys().accepted_client_keys();
    let is_bound = keys
        .iter()
        .filter_map(|key| access.binding(key.expose(), denial.expires_at))
        .any(|binding| binding.verify_slice(token.as_bytes()).is_ok());
    is_bound.then_some(access)
}

pub(crate) fn command(
    request: &AuthenticatedRequest,
    submission: Submission,
) -> Result<RequestEscalation, Problem> {
    if !names::is_user(&request.app.config, &submission.subject.kind)
        || request.find_user(&submission.subject.id) != Some(request.user)
    {
        return Err(Problem::new(Code::Forbidden, "only the subject can request their access"));
    }
    let access = denied_access(request, &submission)
        .ok_or_else(|| problem(codes::INVALID_DENIAL_BINDING, "the denial is not about this access"))?;
    if request.now >= submission.denial.expires_at {
        return Err(problem(codes::EXPIRED_DENIAL, "the denial has expired: evaluate again"));
    }
    let eligibility = access
        .eligibility(request)
        .ok_or_else(|| problem(codes::NOT_REQUESTABLE, "you are no longer eligible"))?;
    let (until, break_glass) = submission
        .requested_access
        .map(|wanted| (wanted.requested_until, wanted.emergency))
        .unwrap_or_default();
    let (reason, ticket) = submission
        .context
        .map(|context| (context.business_justification, context.ticket))
        .unwrap_or_default();
    let seconds_until = |end: Timestamp| {
        u32::try_from((end.as_micros() - request.now.as_micros()).max(0) / 1_000_000).unwrap_or(u32::MAX)
    };
    let mut command = RequestEscalation {
        target: EscalationTarget::Role {
            role: eligibility.role,
            scope: Some(eligibility.scope),
            break_glass,
        },
        seconds: until.map_or(DEFAULT_SECONDS, seconds_until),
        reason: reason.unwrap_or_default(),
        ticket,
    };
    if until.is_none() {
        // A length that the user did not name is not recorded as shortened.
        let limits = request.app.control.limits();
        let alike = Eligibility {
            rules: EscalationRules { break_glass, ..eligibility.rules.clone() },
            ..eligibility.clone()
        };
        let (_, rules) = effective_rules(&request.policy, request.user, &alike, limits, request.now);
        command.seconds = command.seconds.min(rules.max_seconds);
    }
    Ok(command)
}

pub(crate) fn task(
    request: &AuthenticatedRequest,
    id: Option<EscalationId>,
    endpoint: &str,
) -> Result<TaskResponse, Problem> {
    let known = id
        .and_then(|id| request.policy.escalation(id))
        .filter(|it| request.policy.can_see_escalation(&request.caller, &it.request, request.now));
    let it = known.ok_or_else(|| problem(codes::UNKNOWN_TASK, "no such request, or you can't see it"))?;
    let (status, expires_at) = match it.state(request.now) {
        EscalationState::Pending | EscalationState::Approved => ("pending", Some(it.ends_at)),
        EscalationState::Denied => ("denied", None),
        EscalationState::Cancelled => ("cancelled", None),
        EscalationState::Lapsed => ("expired", None),
        EscalationState::Active
        | EscalationState::Expired
        | EscalationState::Revoked
        | EscalationState::Extended => ("approved", None),
    };
    let approval = it.activation.map(|(approved_at, grant)| Approval {
        id: grant.to_string(),
        approved_at,
        approved_until: it.ends_at,
    });
    Ok(TaskResponse {
        task: Task {
            id: it.id.to_string(),
            status,
            status_endpoint: format!("{endpoint}/{}", it.id),
            expires_at,
        },
        result: approval.map(|approval| TaskResult { mode: "reevaluate", approval }),
    })
}
