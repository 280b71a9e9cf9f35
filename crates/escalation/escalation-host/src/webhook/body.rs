//! The JSON of an event for the webhook.

use crate::webhook::failure::Cause;
use charter_control::ControlPlane;
use charter_events::{EscalationId, StoredEvent};
use serde_json::{Value, json};

/// Whether a body has what the requester wrote.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FreeText {
    Included,
    Omitted,
}

pub(crate) async fn body(
    control: &ControlPlane,
    stored: &StoredEvent,
    escalation: Option<EscalationId>,
    free_text: FreeText,
) -> Result<String, Cause> {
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
    let data = json!({"offset": offset, "actor": actor, "payload": payload, "escalation": about});
    Ok(json!({"type": stored.type_name, "timestamp": stored.recorded_at, "data": data}).to_string())
}
