//! Keeps a new customer from taking another customer's folder.
//!
//! An SDK creates a customer by stating that a folder with their key is a home with a ceiling, under a given parent. If
//! another customer has a project with that key, reaching this goal would move the project to the new customer.
//!
//! Refusals: `name_taken`.

use crate::{Code, CommandEvents, Context, Refusal, staging::policy_after};
use charter_events::{Event, ObjectId, Scope};
use charter_policy::Policy;

/// Requires that a folder which becomes a home, or gets a ceiling, leaves no home in the same command.
pub(crate) fn require_no_folder_taken(
    before: &Policy,
    decided: &CommandEvents,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let events = &decided.events;
    let claimed: Vec<ObjectId> = events.iter().filter_map(claimed_folder).collect();
    if claimed.is_empty() || !events.iter().any(|event| matches!(event, Event::ObjectMoved(_))) {
        return Ok(());
    }
    let after = policy_after(before, events, ctx)?;
    let has_left_a_home = |folder: &ObjectId| {
        before.homes_around(*folder).any(|home| !after.is_within(Scope::Object(*folder), Scope::Object(home)))
    };
    let Some(taken) = claimed.into_iter().find(has_left_a_home) else { return Ok(()) };
    let detail = "a folder with this id already lies in another home: choose another id, or move the folder out \
                  in a separate request";
    let item = decided.items.iter().position(|item| item.id == Some(taken.as_uuid()));
    Err(Refusal::for_field(Code::NameTaken, "external_id", detail).at_item(item))
}

fn claimed_folder(event: &Event) -> Option<ObjectId> {
    match event {
        Event::HomeDeclared(e) => Some(e.folder),
        Event::CeilingSet(e) => e.scope.object(),
        _ => None,
    }
}
