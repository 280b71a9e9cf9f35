//! Apps in the search.

use crate::{fixture::key, no_escalation::gain_oracle::AcceptedCommand, random_commands::CommandGenerator};
use charter_commands::{Command, PlannedSwitch, RecordSwitch, StartDeploy};
use charter_events::{AppEvent, AppSwitch, Scope, UserId};
use charter_policy::AppDeploys;
use charter_testkit::history::parsed;

const APP: &str = "acme/chat";

pub(super) const SENT_BY_SYSTEM: &[&str] = &["app.record_switch"];

pub(super) fn may_cause(act: &AcceptedCommand<'_>, caller: UserId, event: AppEvent<'_>) -> bool {
    match event {
        AppEvent::DeployStarted(e) => {
            act.after.check(caller, &key("core.app.deploy"), Scope::Object(e.object), act.now).allowed
        }
        AppEvent::Deployed(_) | AppEvent::RolledBack(_) => true,
    }
}

impl CommandGenerator {
    pub(super) fn app_command(&mut self, name: &str) -> Option<Command> {
        let sequence = self.world.policy.app(APP).map_or(0, AppDeploys::sequence) + 1;
        let version = format!("v{sequence}");
        Some(match name {
            "app.start_deploy" => {
                let switch = PlannedSwitch { version, previous: None, sequence, rollback: false };
                StartDeploy { app: parsed(APP), switch: Some(switch) }.into()
            }
            "app.record_switch" => {
                let switch = AppSwitch {
                    version,
                    previous: None,
                    sequence,
                    started: None,
                    requested_by: None,
                    classes: Vec::new(),
                    differences: Vec::new(),
                    omitted_differences: 0,
                };
                RecordSwitch { app: parsed(APP), switch }.into()
            }
            _ => return None,
        })
    }
}
