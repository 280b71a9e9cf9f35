//! Time-boxed escalation: who is eligible for a role, and what becomes of each request.

use crate::{
    EligibilityId, EscalationId, GrantId, GroupId, NameTag, ObjectId, Offset, RoleId, Scope, Subject,
    Timestamp, UserId, duration_text, registry::payload,
};
use uuid::Uuid;

/// The conditions of an eligibility.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct EscalationRules {
    /// The longest time of one escalation.
    pub max_seconds: u32,
    /// A regular expression that has to be found in the reason.
    pub reason_pattern: Option<String>,
    /// Whether a request has to name a ticket.
    pub ticket_required: bool,
    /// The group whose members approve, deny, end and review.
    pub approvers: Option<GroupId>,
    /// How many approvals a request needs.
    pub approvals: u32,
    /// How many denials end a request.
    pub denials: u32,
    /// How long a request waits for its approvals.
    pub pending_seconds: u32,
    /// How long the requester has to activate an approved request. With 0 the last approval activates it.
    pub activation_seconds: u32,
    /// How long a user has to wait after an escalation.
    pub cooldown_seconds: u32,
    /// How often an escalation can be extended.
    pub extensions: u32,
    /// Whether it is for emergencies: no approval, a longer reason, an alarm, and a review.
    pub break_glass: bool,
    /// Whether the requester and the approvers need a fresh proof of who they are, which a token can't give.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_proof: bool,
}

payload! {
    /// The right to ask for a role for a time. It allows nothing by itself.
    Eligibility {
        /// Its id.
        id: EligibilityId,
        /// Who may ask.
        subject: Subject,
        /// For which role.
        role: RoleId,
        /// Where.
        scope: Scope,
        /// On which conditions.
        rules: EscalationRules,
    }
}

payload! {
    /// What a user asked for.
    EscalationRequest {
        /// The requester, who gets the role.
        user: UserId,
        /// The eligibility.
        eligibility: EligibilityId,
        /// The role.
        role: RoleId,
        /// Where.
        scope: Scope,
        /// The length that counts.
        seconds: u32,
        /// The length that they asked for.
        requested_seconds: u32,
        /// Why.
        reason: String,
        /// A reference to another system.
        ticket: Option<String>,
        /// The escalation that it is to continue.
        extends: Option<EscalationId>,
        /// The rules as they were, with the lowest maximum as `max_seconds`.
        rules: EscalationRules,
    }
}

payload! {
    /// A subject may escalate to a role. If the id is known, its rules change, for later requests.
    EligibilityGiven {
        /// The eligibility.
        eligibility: Eligibility,
    }
}

payload! {
    /// A user asked for a role for a time. A request never changes, but an approver can shorten it.
    EscalationRequested {
        /// The escalation.
        escalation: EscalationId,
        /// The request.
        request: EscalationRequest,
    }
}

payload! {
    /// A request was shortened, by its maximum or by the approver whose approval follows.
    EscalationClamped {
        /// The escalation.
        escalation: EscalationId,
        /// The length that counts.
        seconds: u32,
    }
}

payload! {
    /// An approver denied a request.
    EscalationDenied {
        /// The escalation.
        escalation: EscalationId,
        /// The approver.
        by: UserId,
        /// Why; it may be empty.
        reason: String,
        /// Whether this denial ends the request.
        is_final: bool,
    }
}

payload! {
    /// An approver approved a request.
    EscalationApproved {
        /// The escalation.
        escalation: EscalationId,
        /// The approver.
        by: UserId,
        /// Why; it may be empty.
        reason: String,
        /// Whether the request has all its approvals now.
        is_final: bool,
    }
}

payload! {
    /// An escalation began. The same command issued its grant.
    EscalationActivated {
        /// The escalation.
        escalation: EscalationId,
        /// The grant.
        grant: GrantId,
        /// The end of both.
        expires_at: Timestamp,
    }
}

payload! {
    /// A break-glass escalation began. Its review is open from now on.
    EscalationAlarmRaised {
        /// The escalation.
        escalation: EscalationId,
    }
}

payload! {
    /// An extension replaced an escalation.
    EscalationExtended {
        /// The escalation.
        escalation: EscalationId,
        /// The extension.
        successor: EscalationId,
    }
}

payload! {
    /// An active escalation ended early.
    EscalationRevoked {
        /// The escalation.
        escalation: EscalationId,
        /// The user whose command ended it; null for the server or a module.
        by: Option<UserId>,
        /// Why.
        reason: String,
    }
}

payload! {
    /// A request ended before its activation.
    EscalationCancelled {
        /// The escalation.
        escalation: EscalationId,
        /// The user whose command ended it; null for the server or a module.
        by: Option<UserId>,
        /// Why.
        reason: String,
    }
}

payload! {
    /// The time of an escalation, or of a request, has passed. This is a record, and changes no decision.
    EscalationExpired {
        /// The escalation.
        escalation: EscalationId,
    }
}

payload! {
    /// A break-glass escalation was reviewed.
    EscalationReviewed {
        /// The escalation.
        escalation: EscalationId,
        /// The reviewer.
        by: UserId,
        /// What they found.
        reason: String,
    }
}

payload! {
    /// An eligibility is gone. The same command ends its escalations.
    EligibilityWithdrawn {
        /// The eligibility.
        eligibility: EligibilityId,
    }
}

payload! {
    /// The webhook needs no event up to an offset any more.
    EscalationNotified {
        /// The last event that it got.
        through: Offset,
    }
}

payload! {
    /// A cluster reported that a user took a role there without Charter. This is a record, and grants nothing.
    DirectEscalationReported {
        /// The escalation.
        escalation: EscalationId,
        /// The uid of its record in the cluster.
        record: Uuid,
        /// Where, as `cluster:NAME` or `namespace:CLUSTER/NAME`.
        place: String,
        /// The object of that place, or of its cluster if the reporter knows no such object.
        object: ObjectId,
        /// The user; null if they have no account.
        user: Option<UserId>,
        /// Their name in the cluster; null if they have an account.
        cluster_user: Option<String>,
        /// The name of the Kubernetes role.
        role: String,
        /// Why; it may be empty.
        reason: String,
        /// When it began, by the cluster's clock.
        began_at: Timestamp,
        /// When it is to end, by the cluster's clock.
        expires_at: Timestamp,
    }
}

payload! {
    /// A cluster reported that the binding of a direct escalation is gone.
    DirectEscalationEnded {
        /// The escalation.
        escalation: EscalationId,
        /// When, by the cluster's clock.
        ended_at: Timestamp,
    }
}

payload! {
    /// A cluster confirmed that it has no binding of a revoked escalation.
    EscalationEndConfirmed {
        /// The escalation.
        escalation: EscalationId,
    }
}

payload! {
    /// A user stated the name by which a cluster knows them. It replaces their earlier one there.
    ClusterLinked {
        /// The user.
        user: UserId,
        /// The cluster.
        cluster: ObjectId,
        /// The tag of the name, which differs for each user and cluster.
        tag: NameTag,
    }
}

impl DirectEscalationReported {
    fn summary(&self) -> String {
        let Self { role, place, began_at, expires_at, .. } = self;
        let by = self.cluster_user.as_ref().map(|name| format!(" by {name}")).unwrap_or_default();
        let what = format!("was made directly{by}, to {role} on {place}, from {began_at} until {expires_at}");
        if self.reason.is_empty() { what } else { format!("{what}: {}", self.reason) }
    }
}

impl super::EscalationEvent<'_> {
    /// Returns the escalation that the event is about.
    pub const fn escalation(&self) -> Option<EscalationId> {
        Some(match self {
            Self::Requested(e) => e.escalation,
            Self::Clamped(e) => e.escalation,
            Self::Denied(e) => e.escalation,
            Self::Approved(e) => e.escalation,
            Self::Activated(e) => e.escalation,
            Self::AlarmRaised(e) => e.escalation,
            Self::Extended(e) => e.escalation,
            Self::Revoked(e) => e.escalation,
            Self::Cancelled(e) => e.escalation,
            Self::Expired(e) => e.escalation,
            Self::Reviewed(e) => e.escalation,
            Self::DirectReported(e) => e.escalation,
            Self::DirectEnded(e) => e.escalation,
            Self::EndConfirmed(e) => e.escalation,
            Self::EligibilityGiven(_)
            | Self::EligibilityWithdrawn(_)
            | Self::Notified(_)
            | Self::ClusterLinked(_) => return None,
        })
    }

    /// Returns what happened, in words that follow "the escalation", "the eligibility" or "the user".
    pub fn summary(&self) -> String {
        let (what, reason) = match self {
            Self::EligibilityGiven(e) => {
                return format!("was given, for up to {}", duration_text(e.eligibility.rules.max_seconds));
            }
            Self::Requested(e) => {
                return format!(
                    "was requested for {}: {}",
                    duration_text(e.request.requested_seconds),
                    e.request.reason
                );
            }
            Self::Clamped(e) => return format!("was shortened to {}", duration_text(e.seconds)),
            Self::Activated(e) => return format!("is active until {}", e.expires_at),
            Self::EligibilityWithdrawn(_) => ("was withdrawn", ""),
            Self::Approved(e) => {
                (if e.is_final { "was approved" } else { "got an approval" }, e.reason.as_str())
            }
            Self::Denied(e) => (if e.is_final { "was denied" } else { "got a denial" }, e.reason.as_str()),
            Self::AlarmRaised(_) => ("is break-glass, and needs a review", ""),
            Self::Extended(_) => ("was extended", ""),
            Self::Revoked(e) => ("was ended early", e.reason.as_str()),
            Self::Cancelled(e) => ("was cancelled", e.reason.as_str()),
            Self::Expired(_) => ("expired", ""),
            Self::Reviewed(e) => ("was reviewed", e.reason.as_str()),
            Self::Notified(_) => ("was sent to the webhook", ""),
            Self::DirectReported(e) => return e.summary(),
            Self::DirectEnded(e) => return format!("ended in the cluster at {}", e.ended_at),
            Self::EndConfirmed(_) => ("has no binding in the cluster any more", ""),
            Self::ClusterLinked(_) => ("linked their name in the cluster", ""),
        };
        if reason.is_empty() { what.to_owned() } else { format!("{what}: {reason}") }
    }
}
