//! Eligibilities and escalations. No decision depends on them: an active escalation has an ordinary grant.

use charter_events::{
    ClusterLinked, Eligibility, EligibilityId, EscalationId, EscalationRequest, GrantId, NameTag, ObjectId,
    Offset, Scope, Subject, Timestamp, UserId,
};
use imbl::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use uuid::Uuid;

/// How long after its original end an unconfirmed revocation is still listed. Some connectors never confirm.
const UNCONFIRMED_SECONDS_MAX: u32 = 86_400;

/// How far an escalation has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum EscalationState {
    /// It waits for approvals.
    Pending,
    /// It waits for its requester to activate it.
    Approved,
    /// Its grant counts.
    Active,
    /// Approvers denied it.
    Denied,
    /// It was ended before its activation.
    Cancelled,
    /// It was not approved, or not activated, in time.
    Lapsed,
    /// It ran to its end.
    Expired,
    /// It was ended early.
    Revoked,
    /// An extension replaced it.
    Extended,
}

impl EscalationState {
    /// All states.
    pub const ALL: [Self; 9] = [
        Self::Pending,
        Self::Approved,
        Self::Active,
        Self::Denied,
        Self::Cancelled,
        Self::Lapsed,
        Self::Expired,
        Self::Revoked,
        Self::Extended,
    ];

    /// Returns the name that the API uses.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Approved => "approved",
            Self::Active => "active",
            Self::Denied => "denied",
            Self::Cancelled => "cancelled",
            Self::Lapsed => "lapsed",
            Self::Expired => "expired",
            Self::Revoked => "revoked",
            Self::Extended => "extended",
        }
    }

    /// Whether it has not ended.
    pub const fn is_open(self) -> bool {
        matches!(self, Self::Pending | Self::Approved | Self::Active)
    }
}

/// Who did something to an escalation, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EscalationNote {
    /// The user, unless it was the server or a module.
    pub by: Option<UserId>,
    /// When the event was recorded.
    pub at: Timestamp,
    /// The reason that was given, which may be empty.
    pub reason: String,
}

/// What a cluster reported of an escalation that was made there. The times are by its clock, which may be wrong.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectUse {
    /// The uid of its record in the cluster.
    pub record: Uuid,
    /// The name in the cluster of a user without an account.
    pub cluster_user: Option<String>,
    /// When it began.
    pub began_at: Timestamp,
    /// When it was to end.
    pub expires_at: Timestamp,
    /// When its binding was gone.
    pub ended_at: Option<Timestamp>,
}

/// A revocation that a cluster has to carry out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ClusterEnd {
    Awaited { original_end: Timestamp },
    Confirmed,
}

/// A request for a role, and what became of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Escalation {
    /// The id that the escalation's events name.
    pub id: EscalationId,
    /// The request.
    pub request: EscalationRequest,
    /// The slug of the role, which may be gone by now.
    pub role_name: String,
    /// `global`, or the type and external id that the object had.
    pub scope_name: String,
    /// When it was requested.
    pub requested_at: Timestamp,
    /// How many extensions led to it.
    pub extension: u32,
    /// When it ended, or ends if nothing else happens.
    pub ends_at: Timestamp,
    /// When it began, and its grant.
    pub activation: Option<(Timestamp, GrantId)>,
    /// The approvals so far, the oldest first.
    pub approvals: Vec<EscalationNote>,
    /// The denials so far, the oldest first.
    pub denials: Vec<EscalationNote>,
    /// Its revocation or cancellation.
    pub early_end: Option<EscalationNote>,
    /// The review, once it has had one.
    pub review: Option<EscalationNote>,
    /// The scope of its eligibility: its own, or a folder above.
    pub eligible_on: Scope,
    /// Present if it was made in a cluster. Then it has no activation, and its request names no role or eligibility
    /// that exists, and perhaps no user.
    pub direct: Option<DirectUse>,
    pub(crate) is_in_cluster: bool,
    pub(crate) cluster_end: Option<ClusterEnd>,
    pub(crate) recorded: EscalationState,
}

impl Escalation {
    /// Returns its state at a time, whether its expiry has been recorded or not.
    pub fn state(&self, now: Timestamp) -> EscalationState {
        match self.recorded {
            EscalationState::Pending | EscalationState::Approved if now >= self.ends_at => {
                EscalationState::Lapsed
            }
            // A direct escalation stays active past `ends_at`, until its end is reported. Only the Kubernetes cluster
            // knows when the role binding is gone.
            EscalationState::Active if self.direct.is_some() => EscalationState::Active,
            EscalationState::Active if now >= self.ends_at => EscalationState::Expired,
            recorded => recorded,
        }
    }

    /// Whether it is a break-glass escalation that has no review yet.
    pub const fn needs_review(&self) -> bool {
        self.request.rules.break_glass && self.review.is_none()
    }

    /// Returns when it began, if it did.
    pub fn began_at(&self) -> Option<Timestamp> {
        let activated_at = self.activation.map(|(at, _)| at);
        activated_at.or_else(|| Some(self.direct.as_ref()?.began_at))
    }

    /// Returns the name in the cluster of a user who has no account.
    pub fn name_without_account(&self) -> Option<&str> {
        self.direct.as_ref()?.cluster_user.as_deref()
    }

    /// Returns whether the cluster has confirmed its end; `None` unless it was revoked on a cluster or a namespace.
    pub fn end_confirmed(&self) -> Option<bool> {
        self.cluster_end.map(|end| end == ClusterEnd::Confirmed)
    }

    /// Whether it was revoked, and the confirmation of its cluster is still awaited.
    pub fn is_unconfirmed(&self, now: Timestamp) -> bool {
        match self.cluster_end {
            Some(ClusterEnd::Awaited { original_end }) => {
                now < original_end.plus_seconds(UNCONFIRMED_SECONDS_MAX)
            }
            Some(ClusterEnd::Confirmed) | None => false,
        }
    }

    /// Returns its grant, which may have ended.
    pub fn grant(&self) -> Option<GrantId> {
        self.activation.map(|(_, grant)| grant)
    }
}

/// Pairs of ids, found by the first. Ids of different kinds never collide.
#[derive(Debug, Clone, Default)]
pub(crate) struct Links(pub(crate) OrdSet<(Uuid, Uuid)>);

impl Links {
    pub(crate) fn of(&self, id: Uuid) -> impl Iterator<Item = Uuid> {
        self.0.range((id, Uuid::nil())..=(id, Uuid::max())).map(|(_, other)| *other)
    }

    pub(crate) fn take(&mut self, id: Uuid) -> Vec<Uuid> {
        let others: Vec<_> = self.of(id).collect();
        for other in &others {
            self.0.remove(&(id, *other));
        }
        others
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Escalations {
    pub(crate) eligibilities: OrdMap<EligibilityId, Arc<Eligibility>>,
    /// From a subject, an approver group, a role or a scope to its eligibilities.
    pub(crate) eligibilities_by_part: Links,
    pub(crate) all: OrdMap<EscalationId, Arc<Escalation>>,
    pub(crate) by_user: Links,
    /// Those whose end has not been recorded.
    pub(crate) unfinished: OrdSet<EscalationId>,
    /// From an active escalation to the grants that may rest on it, and to the subjects of those grants.
    pub(crate) derived: Links,
    /// From an eligibility to the user who last gave it.
    pub(crate) givers: Links,
    /// From an eligibility to the untrusted keepers that its giver had at the time.
    pub(crate) keepers_of_givers: Links,
    /// The eligibilities whose last giver was an administrator at the time.
    pub(crate) from_administrators: OrdSet<EligibilityId>,
    /// From the uid of a record in a cluster to its direct escalations.
    pub(crate) by_record: Links,
    /// The name that a user has linked in a cluster.
    pub(crate) cluster_links: OrdMap<ObjectId, OrdMap<UserId, NameTag>>,
    /// The webhook needs the events after the first offset, up to the second.
    pub(crate) unnotified: Option<(Offset, Offset)>,
}

pub(crate) const fn subject_uuid(subject: Subject) -> Uuid {
    match subject {
        Subject::User(user) => user.as_uuid(),
        Subject::Group(group) => group.as_uuid(),
    }
}

pub(crate) const fn scope_uuid(scope: Scope) -> Uuid {
    match scope {
        Scope::Global => Uuid::nil(),
        Scope::Object(object) => object.as_uuid(),
    }
}

fn links_of(eligibility: &Eligibility) -> impl Iterator<Item = (Uuid, Uuid)> {
    let Eligibility { id, subject, role, scope, rules } = eligibility;
    let parts = [subject_uuid(*subject), role.as_uuid(), scope_uuid(*scope)].into_iter();
    parts.chain(rules.approvers.map(|group| group.as_uuid())).map(|part| (part, id.as_uuid()))
}

impl Escalations {
    pub(crate) fn put_eligibility(&mut self, eligibility: Arc<Eligibility>) {
        self.remove_eligibility(eligibility.id);
        self.eligibilities_by_part.0.extend(links_of(&eligibility));
        self.eligibilities.insert(eligibility.id, eligibility);
    }

    pub(crate) fn remove_eligibility(&mut self, id: EligibilityId) -> Option<()> {
        let removed = self.eligibilities.remove(&id)?;
        self.givers.take(id.as_uuid());
        self.keepers_of_givers.take(id.as_uuid());
        self.from_administrators.remove(&id);
        for link in links_of(&removed) {
            self.eligibilities_by_part.0.remove(&link);
        }
        Some(())
    }

    pub(crate) fn link(&mut self, link: &ClusterLinked) {
        self.cluster_links.entry(link.cluster).or_default().insert(link.user, link.tag);
    }

    pub(crate) fn links(&self) -> impl Iterator<Item = ClusterLinked> {
        self.cluster_links.iter().flat_map(|(cluster, tags)| {
            tags.iter().map(|(user, tag)| ClusterLinked { user: *user, cluster: *cluster, tag: *tag })
        })
    }

    pub(crate) fn unlink_user(&mut self, user: UserId) {
        let remaining = self.cluster_links.iter().map(|(cluster, tags)| (*cluster, tags.without(&user)));
        self.cluster_links = remaining.collect();
    }

    pub(crate) fn put(&mut self, escalation: Arc<Escalation>) {
        let id = escalation.id;
        // Keep a direct escalation, which a cluster only reported, out of `unfinished` and `by_user`. Guards,
        // cool-downs and quotas read those indexes, and must not count it.
        if let Some(direct) = &escalation.direct {
            self.by_record.0.insert((direct.record, id.as_uuid()));
            self.all.insert(id, escalation);
            return;
        }
        if escalation.recorded.is_open() {
            self.unfinished.insert(id);
        } else {
            self.unfinished.remove(&id);
            self.derived.take(id.as_uuid());
        }
        self.by_user.0.insert((escalation.request.user.as_uuid(), id.as_uuid()));
        self.all.insert(id, escalation);
    }
}
