//! What the reviewer of a use of break-glass may see: that user's deeds of that time, where the grant reached.

use charter_commands::Code;
use charter_events::{CorePermission, EscalationId, ObjectId, Offset, Reach, Scope, Timestamp, UserId};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::Policy;
use charter_store::AsOf;
use std::sync::Arc;

/// A use of break-glass that the caller may look into.
pub struct BreakGlassUse {
    pub user: UserId,
    pub scope: Scope,
    pub from: Timestamp,
    pub to: Timestamp,
    /// The policy that was last read. Consecutive checks mostly have the same version.
    policy: Arc<Policy>,
}

impl BreakGlassUse {
    /// Finds the escalation that the path names. Auditors may look into it too, and also after its review.
    pub fn of_path(request: &AuthenticatedRequest) -> Result<Self, Problem> {
        let policy = &request.policy;
        let text = request.path_param("id");
        let is_auditor = request.has_core_permission(CorePermission::AuditRead, Scope::Global);
        let known = text.parse::<EscalationId>().ok().and_then(|id| policy.escalation(id));
        let known = known
            .filter(|it| is_auditor || policy.can_see_escalation(&request.caller, &it.request, request.now));
        let known = known.ok_or_else(|| Problem::no_such("escalation", text))?;
        let Some((from, _)) = known.activation.filter(|_| known.request.rules.break_glass) else {
            return Err(Problem::new(
                Code::InvalidState,
                "this escalation is not a use of break-glass in Charter",
            ));
        };
        let is_reviewer = known.needs_review()
            && policy.may_review_escalation(&request.caller, &known.request, request.now);
        if !is_auditor && !is_reviewer {
            let detail =
                "only auditors see what the user did, and until the review also the users who may review it";
            return Err(Problem::new(Code::Forbidden, detail));
        }
        Ok(Self {
            user: known.request.user,
            scope: known.request.scope,
            from,
            to: known.ends_at,
            policy: Arc::clone(policy),
        })
    }

    /// Whether the grant reached an object at a version. The object may have been moved or deleted since, perhaps by
    /// the user. What concerns no object is reached only by a platform-wide grant.
    pub async fn reached(
        &mut self,
        request: &AuthenticatedRequest,
        object: Option<ObjectId>,
        version: Offset,
    ) -> Result<bool, Problem> {
        let Some(object) = object.map(Scope::Object) else { return Ok(self.scope == Scope::Global) };
        // A platform-wide role with a wildcard also reaches the objects that don't inherit.
        if self.scope == Scope::Global || self.scope == object {
            return Ok(true);
        }
        if self.policy.version() != version {
            self.policy = request.app.control.as_of_for(request.share, AsOf::Offset(version)).await?.policy;
        }
        Ok(self.policy.would_reach(self.scope, Reach::ALL, object))
    }
}
