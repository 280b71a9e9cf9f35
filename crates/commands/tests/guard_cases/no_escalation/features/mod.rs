//! The part of each feature in the search: its commands, and who may cause its events. The commands name what exists,
//! so that many are accepted. A new feature does not compile until [`may_cause`] names it.

mod access_requests;
mod access_reviews;
mod agents;
mod apps;
mod factors;
mod integrations;
mod modules;

use super::gain_oracle::AcceptedCommand;
use crate::random_commands::CommandGenerator;
use charter_commands::{Command, DeclareHome};
use charter_events::{FeatureEvent, KeeperEvent, ObjectId, UserId};

/// For each feature, the commands that only the server sends.
pub(super) const SENT_BY_SYSTEM: &[&[&str]] = &[
    modules::SENT_BY_SYSTEM,
    agents::SENT_BY_SYSTEM,
    apps::SENT_BY_SYSTEM,
    access_requests::SENT_BY_SYSTEM,
    access_reviews::SENT_BY_SYSTEM,
];

pub(super) fn command(generator: &mut CommandGenerator, area: &str, name: &str) -> Option<Command> {
    match area {
        "module" => generator.module_command(name),
        "agent" => generator.agent_command(name),
        "app" => generator.app_command(name),
        "integration" => generator.integration_command(name),
        "access_request" => generator.access_request_command(name),
        "access_review" => generator.access_review_command(name),
        "home" => Some(DeclareHome { folder: generator.folder().unwrap_or(ObjectId::UNKNOWN) }.into()),
        "factor" => generator.factor_command(name),
        _ => None,
    }
}

/// Whether a user may cause an event, by the naive model.
pub(super) fn may_cause(act: &AcceptedCommand<'_>, caller: UserId, event: FeatureEvent<'_>) -> bool {
    match event {
        FeatureEvent::Module(event) => modules::may_cause(act, caller, event),
        FeatureEvent::Agent(event) => agents::may_cause(act, caller, event),
        FeatureEvent::App(event) => apps::may_cause(act, caller, event),
        FeatureEvent::AccessRequest(event) => access_requests::may_cause(act, caller, event),
        FeatureEvent::AccessReview(event) => access_reviews::may_cause(act, caller, event),
        FeatureEvent::Factor(event) => factors::may_cause(act, caller, event),
        FeatureEvent::Keeper(KeeperEvent::Distrusted(e)) => e.keeper == caller,
        FeatureEvent::Keeper(KeeperEvent::Replaced(_)) => act.caller_has_permanently("core.user.vouch"),
        // This search has no caller of an integration: `integrations` is the search for those.
        FeatureEvent::Integration(_) | FeatureEvent::Home(_) | FeatureEvent::Customer(_) => {
            act.has_permanently(caller, "*")
        }
    }
}
