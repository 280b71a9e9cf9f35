//! The JSON of an event for the webhook.

use crate::webhook::failure::Cause;
use charter_control::ControlPlane;
use charter_events::{AccessRequestId, EscalationId, StoredEvent};
use charter_policy::{AccessRequest, Policy};
use serde_json::{Value, json};

const ANSWERERS_MAX: usize = 50;

/// Whether a body has what the requester wrote.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FreeText {
    Included,
    Omitted,
}

/// An event for the webhook, and what it is about.
pub(crate) struct Pending {
    pub(crate) stored: StoredEvent,
    pub(crate) escalation: Option<EscalationId>,
    pub(crate) access_request: Option<AccessRequestId>,
}

pub(crate) async fn body(
    control: &ControlPlane,
    event: &Pending,
    free_text: FreeText,
) -> Result<String, Cause> {
    let Pending { stored, escalation, access_request } = event;
    let policy = control.policy();
    let mut about = Value::Null;
    if let Some(it) = escalation.and_then(|id| policy.escalation(id)) {
        let username = control.accounts().profile(it.request.user).await.map(|names| names.username);
        let (reason, ticket) = match free_text {
            FreeText::Included => (it.request.reason.as_str(), it.request.ticket.as_deref()),
            FreeText::Omitted => ("", None),
        };
        about = json!({
            "id": it.id, "user": it.request.user, "username": username, "role": it.role_name, "scope": it.scope_name,
            "seconds": it.request.seconds, "reason": reason, "ticket": ticket,
            "break_glass": it.request.rules.break_glass,
        });
        if let (Some(direct), Some(members)) = (&it.direct, about.as_object_mut()) {
            let direct = json!({"record": direct.record, "cluster_user": direct.cluster_user, "began_at": direct.began_at});
            members.insert("direct".to_owned(), direct);
        }
        if let (FreeText::Omitted, Some(members)) = (free_text, about.as_object_mut()) {
            members.insert("text_omitted".to_owned(), true.into());
        }
    }
    let payload: Value = serde_json::from_slice(&stored.payload)?;
    let offset = stored.offset;
    let actor = &stored.command.actor;
    let mut data = json!({"offset": offset, "actor": actor, "payload": payload, "escalation": about});
    if let (Some(it), Some(members)) =
        (access_request.and_then(|id| policy.access_request(id)), data.as_object_mut())
    {
        members.insert("access_request".to_owned(), describe_request(control, &policy, it).await);
    }
    Ok(json!({"type": stored.type_name, "timestamp": stored.recorded_at, "data": data}).to_string())
}

async fn describe_request(control: &ControlPlane, policy: &Policy, request: &AccessRequest) -> Value {
    let asked = &request.asked;
    let username = control.accounts().profile(asked.user).await.map(|names| names.username);
    let mut answerers = policy.answerers(request, control.now());
    answerers.truncate(ANSWERERS_MAX);
    let profiles = control.accounts().profiles(&answerers).await;
    let answerers: Vec<_> = answerers.iter().filter_map(|user| Some(&profiles.get(user)?.username)).collect();
    json!({
        "id": request.id(), "user": asked.user, "username": username, "access": policy.content_name(&asked.content),
        "object": asked.reference, "seconds": asked.seconds, "reason": asked.reason, "hidden": asked.is_hidden,
        "answerers": answerers,
    })
}
