//! Which request led to a grant, and who approved it. Ended requests stay in the policy, so the newest policy knows
//! this for every grant that ever existed.

use crate::{Escalation, Policy};
use charter_events::{AccessRequestId, EscalationId, GrantId, ReviewedAccess, Timestamp, UserId};
use uuid::Uuid;

/// What a user asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestKind {
    /// Access from an object's owner.
    AccessRequest,
    /// A temporary role.
    Escalation,
    /// A temporary role in an emergency.
    BreakGlass,
}

impl RequestKind {
    /// Returns the name used in the API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::AccessRequest => "access_request",
            Self::Escalation => "escalation",
            Self::BreakGlass => "break_glass",
        }
    }
}

/// An access request or an escalation, as it stood at some time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approval {
    /// The id of the access request or the escalation.
    pub request: Uuid,
    /// Which of them it is.
    pub kind: RequestKind,
    /// The users who had approved it by then.
    pub approvers: Vec<UserId>,
    /// Its grant, if it had one by then.
    pub grant: Option<GrantId>,
}

impl Policy {
    /// Returns an access request or an escalation as it stood at a time.
    #[doc(hidden)]
    pub fn approval(&self, request: Uuid, at: Timestamp) -> Option<Approval> {
        if let Some(escalation) = self.escalation(EscalationId::new(request)) {
            return Some(of_escalation(escalation, at));
        }
        let answer = self.access_request(AccessRequestId::new(request))?.answer.as_ref();
        let yes = answer.filter(|answer| answer.grant.is_some() && answer.at <= at);
        Some(Approval {
            request,
            kind: RequestKind::AccessRequest,
            approvers: Vec::from_iter(yes.map(|answer| answer.by)),
            grant: yes.and_then(|answer| answer.grant),
        })
    }

    /// Returns the request that a user's grant had answered by a time. An owner's yes may name a grant that existed
    /// before, and that grant was then not issued by the approval.
    #[doc(hidden)]
    pub fn approval_of_grant(&self, grant: GrantId, user: UserId, at: Timestamp) -> Option<Approval> {
        let approval = match self.access_request_of_grant(grant) {
            Some(request) => self.approval(request.as_uuid(), at)?,
            None => of_escalation(self.escalations_of(user).find(|it| it.grant() == Some(grant))?, at),
        };
        approval.grant.is_some().then_some(approval)
    }

    /// Returns the times at which reviewers kept or revoked a grant in access reviews.
    #[doc(hidden)]
    pub fn times_of_reviews(&self, grant: GrantId) -> Vec<Timestamp> {
        let is_grant =
            |access: &ReviewedAccess| matches!(access, ReviewedAccess::Grant(it) if it.grant == grant);
        let times = self.access_reviews().filter_map(|review| {
            crate::work::count(review.items().len() as u64);
            let item = review.items().iter().find(|item| is_grant(&item.access))?;
            Some(review.outcome(item.number)?.answer()?.at)
        });
        times.collect()
    }
}

fn of_escalation(escalation: &Escalation, at: Timestamp) -> Approval {
    let is_emergency = escalation.request.rules.break_glass;
    Approval {
        request: escalation.id.as_uuid(),
        kind: if is_emergency { RequestKind::BreakGlass } else { RequestKind::Escalation },
        approvers: escalation.approvals.iter().filter(|it| it.at <= at).filter_map(|it| it.by).collect(),
        grant: escalation.grant().filter(|_| escalation.began_at().is_some_and(|began| began <= at)),
    }
}
