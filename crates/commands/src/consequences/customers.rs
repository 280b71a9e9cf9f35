//! Records that a home became a customer, or is no longer one, whichever command completes or removes its parts.

use crate::{Command, Context, Refusal, staging::policy_after};
use charter_events::{Event, ObjectId};
use charter_policy::Policy;
use std::collections::BTreeSet;

pub(crate) fn record_customers(
    before: &Policy,
    command: &Command,
    events: &mut Vec<Event>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    // Each subcommand has already recorded its own customers.
    if command.consists_of_subcommands() {
        return Ok(());
    }
    let homes: BTreeSet<ObjectId> =
        events.iter().filter_map(|event| before.home_whose_parts_change(event)).collect();
    if !homes.is_empty() {
        let after = policy_after(before, events, ctx)?;
        events.extend(homes.into_iter().filter_map(|home| after.change_of_customer(home)));
    }
    Ok(())
}
