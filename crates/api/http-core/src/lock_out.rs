//! A refusal never keeps a leaver. SCIM, the offboarding and the suspension that imports use try their whole request
//! first. If that is refused, they make its suspension and its removals from groups here, as far as the caller may.

use crate::{codes, problem::Problem, request_context::AuthenticatedRequest};
use charter_commands::{Code, LockOut};
use charter_control::{CommandError, Precondition, Request, RequestMeta};
use charter_events::{Hash, UserId};
use charter_policy::{Policy, UserStatus};
use std::sync::Arc;

/// What became of a refused request.
pub struct LockedOut {
    /// The refusal, which now also says what was done.
    pub problem: Problem,
    /// The users whom the caller may not suspend, or may not remove from a group.
    pub remaining_leavers: Vec<UserId>,
}

/// Takes away the access that a refused request would have taken away. A preview, a request with a failed
/// precondition, and a request with a used idempotency key change nothing.
pub async fn after_refusal(
    request: &AuthenticatedRequest,
    refusal: Problem,
    lock_out: LockOut,
    body: Hash,
) -> LockedOut {
    let only = |problem| LockedOut { problem, remaining_leavers: Vec::new() };
    // An older server can read a suspension, even if it can't read the rest of the request.
    let is_refusal = refusal.status().is_client_error() || refusal.error_code() == codes::UPGRADE_IN_PROGRESS;
    if request.preview.is_some() || !is_refusal {
        return only(refusal);
    }
    let Ok(meta) = request.begin_command(body).await else { return only(refusal) };
    if lock_out.account().is_none() && lock_out.removals(&request.policy).is_empty() {
        return only(refusal);
    }
    match submit(request, &lock_out, meta).await {
        Ok(Some(after)) => describe(refusal, &lock_out, &request.policy, &after),
        Ok(None) => only(refusal),
        // Report the outage in place of the refusal, so that the caller sends the request again.
        Err(outage) => only(outage),
    }
}

/// Returns the policy afterwards, or `None` if the request must change nothing.
async fn submit(
    request: &AuthenticatedRequest,
    lock_out: &LockOut,
    meta: RequestMeta,
) -> Result<Option<Arc<Policy>>, Problem> {
    let control = &request.app.control;
    match control.earlier_receipt(&request.caller, &meta).await {
        Ok(None) => {}
        Ok(Some(_)) | Err(CommandError::IdempotencyKeyReused) => return Ok(None),
        Err(error) => return Err(error.into()),
    }
    // Leave the idempotency key unused, or a retry would get this command's success in place of the refusal.
    let meta = RequestMeta { idempotency: None, if_match: None, ..meta };
    let mut precondition = request.if_match.map(|changed_at| match lock_out {
        LockOut::Account(user) => Precondition::Account { user: *user, changed_at },
        LockOut::Leaver { offboarding, .. } => Precondition::Account { user: offboarding.user, changed_at },
        LockOut::Members { group, .. } => Precondition::Group { group: *group, changed_at },
    });
    let mut policy = Arc::clone(&request.policy);
    loop {
        let removals_before = lock_out.removals(&policy).len();
        let command = Request::new(request.caller.clone(), lock_out.clone().into(), meta.clone());
        let receipt = match control.submit(Request { precondition: precondition.take(), ..command }).await {
            Ok(receipt) => receipt,
            Err(CommandError::Refused(refusal)) => {
                let has_changed = policy.version() > request.policy.version();
                // The rules for all commands can refuse a lock-out as a whole, and then the leavers remain.
                let is_too_large = matches!(refusal.code, Code::TooManyConsequences | Code::LimitExceeded);
                return Ok((has_changed || is_too_large).then_some(policy));
            }
            Err(error) => return Err(error.into()),
        };
        policy = control.wait_for_version(receipt.last).await?;
        let removals_left = lock_out.removals(&policy).len();
        if removals_left == 0 || removals_left >= removals_before {
            return Ok(Some(policy));
        }
    }
}

fn describe(refusal: Problem, lock_out: &LockOut, before: &Policy, after: &Policy) -> LockedOut {
    let removals_left = lock_out.removals(after);
    let mut remaining_leavers: Vec<UserId> = removals_left.iter().map(|removal| removal.user).collect();
    let mut done = Vec::new();
    if let Some(user) = lock_out.account().and_then(|user| after.user(user)) {
        let have_links_ended = user.sessions_ended_at.is_some_and(|offset| offset > before.version());
        match user.status {
            UserStatus::Suspended => done.push("the user is suspended".to_owned()),
            UserStatus::Invited if have_links_ended => {
                done.push("the user's invitation link no longer works".to_owned())
            }
            UserStatus::Active | UserStatus::Invited => remaining_leavers.push(user.id),
            UserStatus::AwaitingDeletion | UserStatus::Erased => {}
        }
        if !user.is_active() && matches!(lock_out, LockOut::Leaver { ends_credentials: true, .. }) {
            done.push("their credentials have ended as far as you may end them".to_owned());
        }
    }
    let removed = lock_out.removals(before).len().saturating_sub(removals_left.len());
    match removed {
        0 => {}
        1 => done.push("1 membership has ended".to_owned()),
        _ => done.push(format!("{removed} memberships have ended")),
    }
    let problem = if done.is_empty() {
        refusal
    } else {
        refusal.with_advice(&format!("despite this error, {}", done.join(", and ")))
    };
    LockedOut { problem, remaining_leavers }
}
