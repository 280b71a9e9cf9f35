//! What the uninstallation of a module deletes and changes.

use crate::{
    Context, DeleteObject, Limits, Refusal, catalog::namespace_removal, command::Decide,
    staging::apply_events,
};
use charter_events::{Event, GrantId, Namespace, ObjectId, Offset, Pattern, RoleId, Scope, Timestamp};
use charter_policy::{Caller, Policy};
use std::collections::{BTreeMap, BTreeSet};

/// What the uninstallation of a module deletes and changes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UninstallPlan {
    /// The objects that are deleted.
    pub objects: Vec<ObjectId>,
    /// The grants that end: those on the objects, and allows that list only the module's keys.
    pub ended_grants: BTreeSet<GrantId>,
    /// The grants that lose the module's keys, and keep others.
    pub reduced_grants: BTreeSet<GrantId>,
    /// The roles that change, each with what it loses.
    pub roles: BTreeMap<RoleId, Vec<Pattern>>,
}

impl UninstallPlan {
    /// Computes the plan from the events that the uninstallation would append.
    pub fn of(policy: &Policy, module: &Namespace) -> Self {
        let mut plan = Self { objects: objects_of(policy, module).collect(), ..Self::default() };
        let on_objects = plan.objects.iter().flat_map(|object| policy.grants_at(Scope::Object(*object)));
        plan.ended_grants = on_objects.map(|grant| grant.id).collect();
        for event in namespace_removal(policy, module) {
            match event {
                Event::GrantEnded(e) => plan.ended_grants.extend([e.grant]),
                Event::GrantKeysRemoved(e) if !plan.ended_grants.contains(&e.grant) => {
                    plan.reduced_grants.extend([e.grant])
                }
                Event::RolePermissionsChanged(e) => plan.roles.entry(e.role).or_default().extend(e.removed),
                _ => {}
            }
        }
        plan
    }

    /// Returns the policy that the uninstallation would leave.
    ///
    /// # Errors
    /// The refusal at which the uninstallation would stop.
    pub fn outcome(policy: &Policy, module: &Namespace, now: Timestamp) -> Result<Policy, Refusal> {
        let limits = Limits::default();
        let mut no_ids = uuid::Uuid::nil;
        let mut ctx = Context::new(&Caller::System, now, &mut no_ids, &limits);
        let mut after = policy.clone();
        for object in objects_of(policy, module) {
            let events = DeleteObject { object }.decide(&after, &mut ctx)?.events;
            apply_events(&mut after, &events, &ctx)?;
        }
        let events = namespace_removal(&after, module);
        apply_events(&mut after, &events, &ctx)?;
        Ok(after)
    }

    /// Returns the last offset at which one of its objects, grants or roles was created or changed.
    pub(super) fn changed_at(&self, policy: &Policy) -> Offset {
        let objects = self.objects.iter().filter_map(|id| Some(policy.object(*id)?.changed_at));
        let grants = self
            .ended_grants
            .union(&self.reduced_grants)
            .filter_map(|id| Some(policy.grant(*id)?.changed_at));
        let roles = self.roles.keys().filter_map(|id| Some(policy.role(*id)?.changed_at));
        objects.chain(grants).chain(roles).max().unwrap_or(Offset::ZERO)
    }
}

pub(super) fn objects_of(policy: &Policy, module: &Namespace) -> impl Iterator<Item = ObjectId> {
    policy
        .object_types_in(module)
        .flat_map(|name| policy.objects_of_type(name.as_str(), None))
        .map(|object| object.id)
}
