//! Whether an event concerns something that the evaluator reads for an object: an entry on the object's chain of
//! scopes, a platform-wide wildcard, a ceiling over the object, or a group or role that those name.
//!
//! Such an event need not change any decision. A second grant of the same access changes none, and an auditor still
//! wants to see it.

use super::evaluator::Target;
use crate::{
    Policy,
    containers::index::{RoleOrKeys, SubjectIx},
    state::entries::{Entries, Entry},
    work,
};
use charter_events::{
    Area, CeilingEvent, CeilingId, EscalationEvent, Event, GrantEvent, GrantId, GroupEvent, GroupId,
    ObjectEvent, ObjectId, RoleEvent, RoleId, Scope,
};

impl Policy {
    /// Whether an event concerns something that reaches an object in this policy. Ask the policy before the event for
    /// what the event ends, and the policy after it for what it begins. Accounts and the catalog don't count.
    pub fn is_reached_by(&self, object: ObjectId, event: &Event) -> bool {
        let Some(target) = self.target(Scope::Object(object)) else { return false };
        let reached = Reached { policy: self, object, target };
        match event.area() {
            Area::Grant(GrantEvent::Issued(e)) => reached.by_grant(e.grant),
            Area::Grant(GrantEvent::Revoked(e)) => reached.by_grant(e.grant),
            Area::Grant(GrantEvent::Ended(e)) => reached.by_grant(e.grant),
            Area::Grant(GrantEvent::Expired(e)) => reached.by_grant(e.grant),
            Area::Grant(GrantEvent::KeysRemoved(e)) => reached.by_grant(e.grant),
            Area::Group(GroupEvent::MemberAdded(e)) => reached.by_group(e.group),
            Area::Group(GroupEvent::MemberRemoved(e)) => reached.by_group(e.group),
            Area::Role(RoleEvent::PermissionsChanged(e)) => reached.by_role(e.role),
            Area::Object(ObjectEvent::Moved(e)) => reached.by_place_of(e.object),
            Area::Object(ObjectEvent::InheritanceChanged(e)) => {
                reached.distance_to(Scope::Object(e.object)).is_some()
            }
            Area::Ceiling(CeilingEvent::Set(e)) => reached.by_ceiling(e.ceiling),
            Area::Ceiling(CeilingEvent::Removed(e)) => reached.by_ceiling(e.ceiling),
            Area::Escalation(event) => {
                scope_of(self, event).and_then(|scope| reached.distance_to(scope)).is_some()
            }
            Area::Group(_)
            | Area::Role(_)
            | Area::Object(_)
            | Area::Installation(_)
            | Area::Catalog(_)
            | Area::User(_)
            | Area::Credential(_)
            | Area::Operations(_)
            | Area::History(_)
            | Area::Feature(_) => false,
        }
    }
}

fn scope_of(policy: &Policy, event: EscalationEvent<'_>) -> Option<Scope> {
    match event {
        EscalationEvent::EligibilityGiven(e) => Some(e.eligibility.scope),
        EscalationEvent::EligibilityWithdrawn(e) => Some(policy.eligibility(e.eligibility)?.scope),
        EscalationEvent::Requested(e) => Some(e.request.scope),
        EscalationEvent::DirectReported(e) => Some(Scope::Object(e.object)),
        EscalationEvent::ClusterLinked(e) => Some(Scope::Object(e.cluster)),
        _ => Some(policy.escalation(event.escalation()?)?.request.scope),
    }
}

struct Reached<'p> {
    policy: &'p Policy,
    object: ObjectId,
    target: Target,
}

impl<'p> Reached<'p> {
    /// Returns `None` for a scope that is not on the object's chain.
    fn distance_to(&self, scope: Scope) -> Option<usize> {
        let wanted = self.policy.target(scope)?.object;
        self.policy.scope_chain(self.target).find(|it| it.object == wanted).map(|it| it.distance)
    }

    /// Whether any of the entries that `select` takes from each list reaches the object.
    fn by_any<I: Iterator<Item = Entry>>(&self, select: impl Fn(&'p Entries) -> I) -> bool {
        select(&self.policy.administrators).next().is_some()
            || self.policy.scope_chain(self.target).any(|scope| {
                select(scope.entries)
                    .any(|entry| entry.flags.reaches(scope.distance, self.target.is_container))
            })
    }

    fn by_grant(&self, id: GrantId) -> bool {
        let policy = self.policy;
        let Some(grant) = policy.grant(id) else { return false };
        match self.distance_to(grant.scope) {
            Some(distance) => grant.reach.reaches(distance, self.target.is_container),
            None => policy.subject_ix(grant.subject).is_some_and(|subject| {
                policy.administrators.addressed_to(subject).any(|entry| policy.grant_id(entry.grant) == id)
            }),
        }
    }

    fn by_group(&self, id: GroupId) -> bool {
        let Some(group) = self.policy.group_ix(id) else { return false };
        let mut in_ceilings = self.policy.ceilings_over(self.target.object).flat_map(|it| it.named_groups());
        self.by_any(|entries| entries.addressed_to(SubjectIx::group(group)))
            || in_ceilings.any(|it| it == group)
    }

    fn by_role(&self, id: RoleId) -> bool {
        let Some(role) = self.policy.role_ix(id) else { return false };
        let gives_role = move |entry: &Entry| {
            work::count(1);
            matches!(entry.content.unpack(), RoleOrKeys::Role(it) if it == role)
        };
        self.by_any(|entries| entries.iter().filter(gives_role))
    }

    fn by_ceiling(&self, id: CeilingId) -> bool {
        self.policy.ceilings_over(self.target.object).any(|ceiling| ceiling.id == id)
    }

    /// Ceilings also apply where inheritance is off, so a folder beyond the chain counts while it lies under a ceiling.
    fn by_place_of(&self, folder: ObjectId) -> bool {
        let policy = self.policy;
        let has_ceiling =
            |above: ObjectId| policy.objects.find(above).is_some_and(|it| policy.ceilings.has_any_at(it));
        self.distance_to(Scope::Object(folder)).is_some()
            || (policy.is_below(self.object, folder) && policy.ancestors(folder).any(has_ceiling))
    }
}
