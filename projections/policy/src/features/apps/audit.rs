//! What the audit history and exports say about the events of apps.

use crate::features::description::{Activity, AuditDetails, Operation, Target};
use charter_events::{AppEvent, AppSwitch, ExternalId, ObjectId};

pub(super) fn details(event: AppEvent<'_>) -> AuditDetails {
    match event {
        AppEvent::DeployStarted(e) => {
            let what = if e.rollback { "began to roll APP back to" } else { "began to deploy APP as" };
            let details = of_version(&e.app, what, &e.version, e.sequence);
            AuditDetails { object: Some(e.object), ..details }
                .optional_old_value("version", e.previous.as_deref())
        }
        AppEvent::Deployed(e) if e.switch.started.is_none() => {
            of_switch(&e.app, e.object, "found APP deployed as", &e.switch)
        }
        AppEvent::Deployed(e) => of_switch(&e.app, e.object, "deployed APP as", &e.switch),
        AppEvent::RolledBack(e) => of_switch(&e.app, e.object, "rolled APP back to", &e.switch),
    }
}

fn of_switch(app: &ExternalId, object: Option<ObjectId>, what: &str, switch: &AppSwitch) -> AuditDetails {
    let details = of_version(app, what, &switch.version, switch.sequence)
        .optional_old_value("version", switch.previous.as_deref());
    let new_lists = vec![("differences", switch.differences.clone())];
    AuditDetails { object, asked_by: switch.requested_by, new_lists, ..details }
}

fn of_version(app: &ExternalId, what: &str, version: &str, sequence: u64) -> AuditDetails {
    AuditDetails::of(format!("{} version {version}", what.replace("APP", app.as_str())))
        .new_value("app", app.as_str())
        .new_value("version", version)
        .new_value("sequence", sequence)
}

pub(super) fn operation(event: AppEvent<'_>) -> Operation {
    let (activity, name) = match event {
        AppEvent::DeployStarted(e) => (Activity::Other("Start Deploy"), &e.app),
        AppEvent::Deployed(e) => (Activity::Update, &e.app),
        AppEvent::RolledBack(e) => (Activity::Other("Roll Back"), &e.app),
    };
    Operation { activity, target: Target::named("app", name.as_str()) }
}
