//! What the audit history and exports say about the events of access requests.

use crate::{
    Policy,
    features::description::{Activity, AuditDetails, Operation, Target},
};
use charter_events::{AccessRequestEvent, AccessRequestOpened, duration_text};

pub(super) fn details(before: &Policy, event: AccessRequestEvent<'_>) -> AuditDetails {
    let asked = match event {
        AccessRequestEvent::Opened(asked) => Some(asked),
        _ => before.access_request(event.request()).map(|request| &request.asked),
    };
    let Some(asked) = asked else { return AuditDetails::default() };
    let what = describe(before, asked);
    let details = match event {
        AccessRequestEvent::Opened(e) => {
            AuditDetails::of(format!("asked for {what}")).new_value("reason", e.reason.as_str())
        }
        // The grant may be shorter than the request, and only the grant's own event has its end.
        AccessRequestEvent::Granted(e) => {
            AuditDetails::of(format!("granted a request that asked for {what}"))
                .new_value("grant", e.grant.to_string())
                .new_value("reason", e.reason.as_str())
        }
        AccessRequestEvent::Declined(e) => {
            AuditDetails::of(format!("declined a request for {what}")).new_value("reason", e.reason.as_str())
        }
        AccessRequestEvent::Withdrawn(_) => AuditDetails::of(format!("withdrew their request for {what}")),
        AccessRequestEvent::Lapsed(e) => {
            AuditDetails::of(format!("ended a request for {what}: {}", e.cause.text()))
                .new_value("cause", e.cause.as_str())
        }
    };
    let id = asked.request.to_string();
    let details = details.search_term(&id).new_value("request", id);
    let object = asked.object.filter(|id| before.object(*id).is_some());
    AuditDetails { object, user: Some(asked.user), ..details }
}

fn describe(before: &Policy, asked: &AccessRequestOpened) -> String {
    let length =
        asked.seconds.map_or_else(|| "without an end".to_owned(), |it| format!("for {}", duration_text(it)));
    let object = asked.object.and_then(|id| before.object(id));
    let name = object.map_or(asked.reference.as_str(), |object| object.name.as_str());
    format!("{} on {name} {length}", before.content_name(&asked.content))
}

pub(super) fn operation(event: AccessRequestEvent<'_>) -> Operation {
    let activity = match event {
        AccessRequestEvent::Opened(_) => Activity::Create,
        AccessRequestEvent::Granted(_) => Activity::Other("Grant"),
        AccessRequestEvent::Declined(_) => Activity::Other("Decline"),
        AccessRequestEvent::Withdrawn(_) => Activity::Other("Withdraw"),
        AccessRequestEvent::Lapsed(_) => Activity::Other("Lapse"),
    };
    let target = Target::Entity { kind: "access request", id: event.request().to_string(), name: None };
    Operation { activity, target }
}
