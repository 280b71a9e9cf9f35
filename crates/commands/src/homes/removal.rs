//! Orders the ordinary deletions that remove a home with all that it holds.

use crate::{Command, DeleteGroup, DeleteObject, DeleteRole, RemoveCeiling};
use charter_events::{CeilingId, GroupId, ObjectId, RoleId, Scope};
use charter_policy::Policy;
use std::cmp::Reverse;

/// One deletion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RemovalStep {
    Role(RoleId),
    Group(GroupId),
    Ceiling(CeilingId),
    Object(ObjectId),
}

impl From<RemovalStep> for Command {
    fn from(step: RemovalStep) -> Self {
        match step {
            RemovalStep::Role(role) => DeleteRole { role }.into(),
            RemovalStep::Group(group) => DeleteGroup { group }.into(),
            RemovalStep::Ceiling(ceiling) => RemoveCeiling { ceiling }.into(),
            RemovalStep::Object(object) => DeleteObject { object }.into(),
        }
    }
}

/// Returns the deletions, the deepest object first. The ceilings of a folder come when the folder is empty.
pub fn removal_steps(policy: &Policy, home: ObjectId) -> Vec<RemovalStep> {
    let mut deepest_first: Vec<ObjectId> = policy.subtree(home).chain([home]).collect();
    deepest_first.sort_by_cached_key(|object| Reverse(policy.depth(*object)));
    deepest_first.into_iter().flat_map(|object| steps_of(policy, object)).collect()
}

fn steps_of(policy: &Policy, object: ObjectId) -> Vec<RemovalStep> {
    let home = policy.is_home(object).then_some(object);
    let is_in_ceiling = |group: &GroupId| {
        policy.ceilings_binding(*group).chain(policy.ceilings_excepting(*group)).next().is_some()
    };
    let groups = home.into_iter().flat_map(|home| policy.groups_of_home(home));
    let (in_ceilings, others): (Vec<GroupId>, Vec<GroupId>) = groups.partition(is_in_ceiling);

    let mut steps: Vec<RemovalStep> =
        home.into_iter().flat_map(|home| policy.roles_of_home(home)).map(RemovalStep::Role).collect();
    steps.extend(others.into_iter().map(RemovalStep::Group));
    steps.extend(policy.ceilings_at(Scope::Object(object)).map(|terms| RemovalStep::Ceiling(terms.ceiling)));
    steps.extend(in_ceilings.into_iter().map(RemovalStep::Group));
    steps.push(RemovalStep::Object(object));
    steps
}
