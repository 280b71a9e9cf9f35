//! What the audit history and exports say about the events of integrations.

use crate::{
    Policy,
    features::description::{Activity, AuditDetails, Operation, Target},
};
use charter_events::{
    GroupId, IntegrationCounts, IntegrationEvent, IntegrationResource, IntegrationRow, UserId,
};
use serde_json::{Value, json};

pub(super) fn details(before: &Policy, event: IntegrationEvent<'_>) -> AuditDetails {
    let name = name(before, event);
    let known = before.integration_of_service(service(event));
    let saying = |what: &str| {
        AuditDetails::of(format!("{what} the integration {name}")).new_value("integration", name.as_str())
    };
    match event {
        IntegrationEvent::Created(e) => AuditDetails { object: Some(e.folder), ..saying("created") }
            .new_value("acts_for", groups(before, &e.acts_for))
            .new_value("quota", quota(e.quota)),
        IntegrationEvent::Changed(e) => saying("changed")
            .optional_old_value("acts_for", known.map(|it| groups(before, &it.acts_for)))
            .optional_old_value("quota", known.map(|it| quota(it.quota)))
            .new_value("acts_for", groups(before, &e.acts_for))
            .new_value("quota", quota(e.quota)),
        IntegrationEvent::ResourceAdded(e) => match e.resource {
            IntegrationResource::User(id) => saying("added a user to").new_value("user", id.to_string()),
            IntegrationResource::Group(id) => saying("added a group to").new_value("group", id.to_string()),
            IntegrationResource::Role(id) => saying("added a role to").new_value("role", id.to_string()),
        },
        IntegrationEvent::Acted(_) => saying("acted through"),
        IntegrationEvent::Checked(e) => {
            let object = before.object(e.object).map_or("an object", |object| object.name.as_str());
            let details = saying(&format!("passed the check for {} on {object} in", e.permission));
            AuditDetails { object: Some(e.object), ..details }
                .new_value("permission", e.permission.as_str())
                .search_term(e.permission.as_str())
        }
        IntegrationEvent::RemovalStarted(_) => saying("began to remove"),
        IntegrationEvent::Removed(_) => saying("removed"),
        IntegrationEvent::SyncStarted(_) => saying("began to follow the tables of"),
        IntegrationEvent::MaxAgeChanged(e) => saying("changed the maximum age of")
            .optional_old_value("max_age_seconds", Some(before.sync_settings(e.integration).max_age_seconds))
            .new_value("max_age_seconds", e.seconds),
        IntegrationEvent::RowVanished(e) => about_row(e.row, saying("lost a row in the tables of")),
        IntegrationEvent::AccessWithheld(e) => about_row(e.row, saying("had access withheld for a row of")),
        IntegrationEvent::RowReturned(e) => about_row(e.row, saying("got a row back in the tables of")),
        IntegrationEvent::RowConfirmed(e) => about_row(e.row, saying("had a returned row confirmed by")),
    }
}

fn about_row(row: IntegrationRow, details: AuditDetails) -> AuditDetails {
    match row {
        IntegrationRow::User(user) => AuditDetails { user: Some(user), ..details },
        IntegrationRow::Customer(home) => AuditDetails { object: Some(home), ..details },
    }
}

pub(super) fn operation(before: &Policy, event: IntegrationEvent<'_>) -> Operation {
    let activity = match event {
        IntegrationEvent::Created(_) => Activity::Create,
        IntegrationEvent::Changed(_)
        | IntegrationEvent::ResourceAdded(_)
        | IntegrationEvent::SyncStarted(_)
        | IntegrationEvent::MaxAgeChanged(_)
        | IntegrationEvent::RowVanished(_)
        | IntegrationEvent::AccessWithheld(_)
        | IntegrationEvent::RowReturned(_)
        | IntegrationEvent::RowConfirmed(_) => Activity::Update,
        IntegrationEvent::Acted(_) => Activity::Other("Act For User"),
        IntegrationEvent::Checked(_) => Activity::Other("Pass Check"),
        IntegrationEvent::RemovalStarted(_) => Activity::Other("Start Removal"),
        IntegrationEvent::Removed(_) => Activity::Delete,
    };
    let id = service(event).to_string();
    Operation {
        activity,
        target: Target::Entity { kind: "integration", id, name: Some(name(before, event)) },
    }
}

const fn service(event: IntegrationEvent<'_>) -> UserId {
    match event {
        IntegrationEvent::Created(e) => e.integration,
        IntegrationEvent::Changed(e) => e.integration,
        IntegrationEvent::ResourceAdded(e) => e.integration,
        IntegrationEvent::Acted(e) => e.integration,
        IntegrationEvent::Checked(e) => e.integration,
        IntegrationEvent::RemovalStarted(e) => e.integration,
        IntegrationEvent::Removed(e) => e.integration,
        IntegrationEvent::SyncStarted(e) => e.integration,
        IntegrationEvent::MaxAgeChanged(e) => e.integration,
        IntegrationEvent::RowVanished(e) => e.integration,
        IntegrationEvent::AccessWithheld(e) => e.integration,
        IntegrationEvent::RowReturned(e) => e.integration,
        IntegrationEvent::RowConfirmed(e) => e.integration,
    }
}

fn name(before: &Policy, event: IntegrationEvent<'_>) -> String {
    if let IntegrationEvent::Created(e) = event {
        return e.name.to_string();
    }
    let service = service(event);
    before.integration_of_service(service).map_or_else(|| service.to_string(), |it| it.name.to_string())
}

/// Names each group by its slug, or by its id if it was deleted.
fn groups(before: &Policy, ids: &[GroupId]) -> Vec<String> {
    let name =
        |id: &GroupId| before.group(*id).map_or_else(|| id.to_string(), |group| group.reference.to_owned());
    ids.iter().map(name).collect()
}

fn quota(counts: IntegrationCounts) -> Value {
    json!(counts)
}
