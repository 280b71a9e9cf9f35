//! Creating, changing and removing integrations. What they may do themselves is in `confinement`.

mod change;
mod create;
mod remove;
mod revision;
mod start_sync;

pub use change::ChangeIntegration;
pub use create::CreateIntegration;
pub use remove::RemoveIntegration;
pub use revision::StateRevision;
pub use start_sync::StartSync;

use crate::{Code, Context, Guard, Refusal, delegation::require_administrator, groups::built_in::first_use};
use charter_events::{Event, GroupId, IntegrationCounts, Namespace};
use charter_policy::{Integration, Policy, RequiredDuration};

/// The largest number of integrations.
pub const INTEGRATIONS_MAX: usize = 1_000;
/// The largest number of groups whose members one integration acts for.
pub const ACTS_FOR_GROUPS_MAX: usize = 100;
/// The maximum ages that an integration can have. Reports and their way to each server need the shortest age.
const MAX_AGE_SECONDS: std::ops::RangeInclusive<u32> = 5..=86_400;
/// What an integration may create, unless the administrator says otherwise.
pub const DEFAULT_QUOTA: IntegrationCounts = IntegrationCounts {
    users: 1_000_000,
    groups: 100_000,
    roles: 1_000,
    objects: 1_000_000,
    grants: 5_000_000,
};

/// An integration is no permission that could be held or passed on, and it does not end.
fn require_permanent_administrator(policy: &Policy, ctx: &Context<'_>) -> Result<(), Refusal> {
    ctx.guard(Guard::AdministratorForIntegration, || {
        require_administrator(policy, ctx, RequiredDuration::Until(None))
    })
}

fn find_integration<'p>(policy: &'p Policy, name: &Namespace) -> Result<&'p Integration, Refusal> {
    policy.integration(name.as_str()).ok_or_else(|| Refusal::not_found("integration"))
}

/// Returns the groups sorted and without duplicates.
fn valid_groups(policy: &Policy, groups: &[GroupId]) -> Result<Vec<GroupId>, Refusal> {
    if groups.len() > ACTS_FOR_GROUPS_MAX {
        return Err(Refusal::limit("acts_for", "groups that an integration acts for", ACTS_FOR_GROUPS_MAX));
    }
    for id in groups {
        if policy.group(*id).is_none() && policy.built_in_group(*id).is_none() {
            return Err(Refusal::for_field(Code::NotFound, "acts_for", "no such group"));
        }
        if let Some(owner) = policy.integration_of_group(*id) {
            let detail = format!("one of these groups belongs to the integration `{}`", owner.name);
            return Err(Refusal::for_field(Code::IntegrationBoundary, "acts_for", detail));
        }
    }
    let mut groups = groups.to_vec();
    groups.sort();
    groups.dedup();
    Ok(groups)
}

/// Returns the events that bring the built-in ones among these groups into the log, which gives them their members.
fn first_uses(policy: &Policy, groups: &[GroupId]) -> Result<Vec<Event>, Refusal> {
    groups.iter().filter_map(|group| first_use(policy, *group).transpose()).collect()
}
