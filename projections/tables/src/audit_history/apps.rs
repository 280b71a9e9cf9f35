//! The entries of events of apps. Each has a `summary`: one sentence for people.

use super::entry::Entry;
use charter_events::{AppEvent, AppSwitch, ExternalId, ObjectId};

impl Entry<'_> {
    pub(super) fn app_event(self, event: AppEvent<'_>) -> Self {
        match event {
            AppEvent::DeployStarted(e) => {
                let what = if e.rollback { "began to roll APP back to" } else { "began to deploy APP as" };
                self.optional_old_value("version", e.previous.as_deref()).app(
                    &e.app,
                    Some(e.object),
                    what,
                    (&e.version, e.sequence),
                )
            }
            AppEvent::Deployed(e) if e.switch.started.is_none() => {
                self.switch(&e.app, e.object, "found APP deployed as", &e.switch)
            }
            AppEvent::Deployed(e) => self.switch(&e.app, e.object, "deployed APP as", &e.switch),
            AppEvent::RolledBack(e) => self.switch(&e.app, e.object, "rolled APP back to", &e.switch),
        }
    }

    fn switch(self, app: &ExternalId, object: Option<ObjectId>, what: &str, switch: &AppSwitch) -> Self {
        self.app(app, object, what, (&switch.version, switch.sequence))
            .asked_by(switch.requested_by)
            .optional_old_value("version", switch.previous.as_deref())
            .new_list("differences", switch.differences.iter().map(String::as_str))
    }

    fn app(self, app: &ExternalId, object: Option<ObjectId>, what: &str, to: (&str, u64)) -> Self {
        let (version, sequence) = to;
        let summary = format!("{} version {version}", what.replace("APP", app.as_str()));
        object
            .into_iter()
            .fold(self, Self::object)
            .new_value("app", app.as_str())
            .new_value("version", version)
            .new_value("sequence", sequence)
            .search_term(&summary)
            .new_value("summary", summary)
    }
}
