//! Reports the start and the end of access: as a Kubernetes event, in the log, and in the metrics.

use super::{metrics, plan::End};
use crate::{
    charter::{Charter, CharterError, time},
    cluster::Cluster,
    names::CONNECTOR,
    objects::{Place, Record},
    program::describe,
};
use anyhow::Context;
use charter_api_types::Escalation;
use k8s_openapi::{api::core::v1::Event, jiff::Timestamp};
use kube::{Api, api::PostParams};
use serde_json::{Value, json};
use tokio::sync::Semaphore;

static WAITING: Semaphore = Semaphore::const_new(2_000);
static WRITING: Semaphore = Semaphore::const_new(4);

/// Reports about one binding.
pub(super) struct Reporter<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) charter: &'a Charter,
    pub(super) place: &'a Place,
}

impl Reporter<'_> {
    pub(super) fn start(&self, record: &Record, is_clamped: bool) {
        metrics::count_start(record);
        let until = format!("until {}", record.expires_at);
        self.emit(record, "Normal", "EscalationGranted", &until);
        if is_clamped {
            self.emit(
                record,
                "Warning",
                "EscalationClamped",
                &format!("shortened by a maximum or an approver, {until}"),
            );
        }
    }

    /// Fails if Charter has to say how it ended, and does not answer.
    pub(super) async fn end(&self, record: &Record, end: End) -> Result<(), CharterError> {
        let escalation = match record.escalation.filter(|_| matches!(end, End::Withdrawn | End::Replaced)) {
            Some(id) => match self.charter.get::<Escalation>(&format!("/escalations/{id}")).await {
                Err(CharterError::Refused { .. }) => None,
                answer => Some(answer?),
            },
            None => None,
        };
        let state = escalation.as_ref().map(|escalation| escalation.state.as_str());
        let ended_at = escalation.as_ref().map_or_else(Timestamp::now, |escalation| time(escalation.ends_at));
        let count = |has_expired, at: Timestamp| {
            let lasted = at.min(record.expires_at).duration_since(record.began_at);
            metrics::count_end(record, has_expired, lasted.as_secs_f64());
        };
        match (end, state) {
            (End::Replaced, Some("active")) => {}
            (_, Some("extended")) => self.emit(record, "Normal", "EscalationExtended", "extended"),
            (End::Deleted, _) => {
                count(false, ended_at);
                self.emit(record, "Normal", "EscalationRevoked", "ended in the cluster");
            }
            (End::Interrupted, _) => {
                self.emit(record, "Warning", "EscalationInterrupted", "its lease was not renewed");
            }
            (End::Expired, _) | (_, Some("expired")) => {
                count(true, record.expires_at);
                let text = format!("expired at {}", record.expires_at);
                self.emit(record, "Warning", "EscalationExpired", &text);
            }
            _ => {
                count(false, ended_at.min(Timestamp::now()));
                self.emit(record, "Normal", "EscalationRevoked", &revocation(escalation));
            }
        }
        Ok(())
    }

    /// An event holds nothing up: a namespace that is being deleted takes none, and a webhook may hang on it.
    fn emit(&self, record: &Record, kind: &str, reason: &str, text: &str) {
        let Record { requester, role, scope, .. } = record;
        let escalation = record.escalation.map(tracing::field::display);
        tracing::info!(
            event = reason,
            requester,
            role,
            scope,
            escalation,
            reason = record.reason,
            detail = text
        );
        let place = self.place;
        let now = Timestamp::now().to_string();
        let event = json!({
            "metadata": {"generateName": "kube-escalate-", "annotations": record.annotations()},
            "involvedObject": {
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": place.binding_kind(),
                "namespace": place.namespace, "name": place.name,
            },
            "type": kind, "reason": reason, "message": format!("{requester} → {role} ({scope}): {text}"),
            "source": {"component": CONNECTOR}, "firstTimestamp": now, "lastTimestamp": now, "count": 1,
        });
        let events: Api<Event> =
            Api::namespaced(self.cluster.0.clone(), place.namespace.as_deref().unwrap_or("default"));
        tokio::spawn(async move {
            if let Err(error) = write(events, event).await {
                tracing::warn!(error = describe(&error), "an event can't be written");
            }
        });
    }
}

async fn write(events: Api<Event>, event: Value) -> anyhow::Result<()> {
    let _waiting = WAITING.try_acquire().context("too many wait")?;
    let _writing = WRITING.acquire().await?;
    events.create(&PostParams::default(), &serde_json::from_value(event)?).await?;
    Ok(())
}

fn revocation(escalation: Option<Escalation>) -> String {
    let Some(escalation) = escalation else { return "revoked".to_owned() };
    let Some(note) = escalation.early_end else { return "no longer allowed".to_owned() };
    let by = note.by.and_then(|user| user.username).unwrap_or_else(|| "Charter".to_owned());
    format!("revoked by {by}{}{}", if note.reason.is_empty() { "" } else { ": " }, note.reason)
}
