//! Sends each event at least once and in order. The log is the queue and records the position, so one server at a time
//! sends, and any other one can go on.

use crate::endpoint::{Endpoint, Failure};
use charter_commands::RecordNotified;
use charter_control::{ControlPlane, Request};
use charter_events::{Area, EscalationEvent, Offset, StoredEvent};
use charter_store::{Backoff, Task};
use serde_json::{Value, json};
use std::{convert::Infallible, time::Duration};

const POLL_EVERY: Duration = Duration::from_millis(500);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// Older events are skipped, so that one which is always refused does not block the others for ever.
const AGE_SECONDS_MAX: u32 = 86_400;
const PAGE_EVENTS: usize = 1_000;

/// Runs until it is dropped.
pub async fn deliver(control: ControlPlane, endpoint: Endpoint) -> Infallible {
    let (mut lead, mut position, mut backoff) = (None, Offset::ZERO, Backoff::new(POLL_EVERY, LONGEST_PAUSE));
    loop {
        let mut result = Ok(());
        if let Some((after, last)) = control.policy().unnotified_escalation_events()
            && control.ensure_leadership(Task::Webhook, &mut lead).await
        {
            position = position.max(after);
            result = catch_up(&control, &endpoint, &mut position, last).await;
        }
        metrics::gauge!("charter_webhook_failing").set(u8::from(result.is_err()));
        match result {
            Ok(()) => backoff.reset(),
            Err(error) => {
                tracing::warn!(error = %charter_store::causes(&*error), "an event did not reach the webhook")
            }
        }
        tokio::time::sleep(backoff.next_pause()).await;
    }
}

async fn catch_up(
    control: &ControlPlane,
    endpoint: &Endpoint,
    position: &mut Offset,
    last: Offset,
) -> Result<(), Failure> {
    while *position < last {
        for stored in control.events(*position, PAGE_EVENTS).await? {
            if let Area::Escalation(event) = stored.decode()?.area()
                && !matches!(event, EscalationEvent::Notified(_))
            {
                if control.now() < stored.recorded_at.plus_seconds(AGE_SECONDS_MAX) {
                    let body = body(control, &stored, event).await?.to_string();
                    endpoint
                        .send(&stored.event_id.to_string(), control.now().as_micros() / 1_000_000, body)
                        .await?;
                } else {
                    tracing::warn!(offset = %stored.offset, "an event is too old for the webhook");
                }
            }
            *position = stored.offset;
        }
    }
    control.submit(Request::by_system(RecordNotified { through: *position })).await?;
    Ok(())
}

async fn body(
    control: &ControlPlane,
    stored: &StoredEvent,
    event: EscalationEvent<'_>,
) -> Result<Value, Failure> {
    let (policy, mut escalation) = (control.policy(), Value::Null);
    if let Some(it) = event.escalation().and_then(|id| policy.escalation(id)) {
        let username = control.accounts().profile(it.request.user).await.map(|names| names.username);
        escalation = json!({
            "id": it.id, "user": it.request.user, "username": username, "role": it.role_name, "scope": it.scope_name,
            "seconds": it.request.seconds, "reason": it.request.reason, "ticket": it.request.ticket,
            "break_glass": it.request.rules.break_glass,
        });
    }
    let payload: Value = serde_json::from_slice(&stored.payload)?;
    let (offset, actor) = (stored.offset, &stored.command.actor);
    let data = json!({"offset": offset, "actor": actor, "payload": payload, "escalation": escalation});
    Ok(json!({"type": stored.type_name, "timestamp": stored.recorded_at, "data": data}))
}
