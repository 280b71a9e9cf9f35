//! What the log knows of apps. No decision depends on it.

mod audit;
mod fold;

use super::{
    AuditDetails, Operation, UndoAdvice,
    feature::{Feature, FoldContext, as_entries},
};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::{AppEvent, ExternalId, ObjectId, Offset, Timestamp, UserId, names::APP};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The deploys of one app. They outlast its object, because its bucket and its nodes do.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppDeploys {
    /// The last recorded switch.
    pub last: Option<LastSwitch>,
    /// The offsets of the newest switches, the oldest first.
    pub switches: Vec<Offset>,
    /// The deploys that began and that no switch has overtaken, the oldest first. They may have failed.
    pub started: Vec<StartedDeploy>,
}

/// The last recorded switch of an app.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastSwitch {
    /// The version that it made current.
    pub version: String,
    /// The number of the switch. Each is higher than the one before.
    pub sequence: u64,
    /// When it was recorded.
    pub recorded_at: Timestamp,
}

/// A deploy or a rollback that was permitted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartedDeploy {
    /// The offset of its event.
    pub offset: Offset,
    /// The version to switch to.
    pub version: String,
    /// The version to switch from.
    pub previous: Option<String>,
    /// The number that the switch is to have.
    pub sequence: u64,
    /// Whether it is a rollback.
    pub rollback: bool,
    /// The user who began it.
    pub requested_by: UserId,
}

impl AppDeploys {
    /// Returns the sequence of the last recorded switch, or 0.
    pub fn sequence(&self) -> u64 {
        self.last.as_ref().map_or(0, |last| last.sequence)
    }

    /// Returns the deploys that would explain a switch, the newest first.
    pub fn started_for(&self, version: &str, sequence: u64) -> impl Iterator<Item = &StartedDeploy> {
        self.started
            .iter()
            .rev()
            .filter(move |deploy| deploy.version == version && deploy.sequence == sequence)
    }
}

/// The deploys of all apps, by `TENANT/APP`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Apps(#[serde(with = "as_entries")] OrdMap<ExternalId, Arc<AppDeploys>>);

impl Feature for Apps {
    type Event<'a> = AppEvent<'a>;

    fn apply(&mut self, event: AppEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
        fold::Fold { apps: &mut self.0, context }.apply(event)
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for (name, deploys) in &self.0 {
            digest.text("app");
            digest.text(name.as_str());
            digest.optional(deploys.last.as_ref(), |digest, last| digest.text(&last.version));
            digest.number(deploys.sequence());
            digest.number(deploys.started.len() as u64);
            for started in &deploys.started {
                digest.fields(&(&started.version, started.sequence, started.rollback));
                digest.id(started.requested_by.as_uuid());
            }
        }
    }

    fn audit_details(_: &Policy, event: AppEvent<'_>) -> AuditDetails {
        audit::details(event)
    }

    fn operation(_: &Policy, event: AppEvent<'_>) -> Operation {
        audit::operation(event)
    }

    fn undo_advice(_: AppEvent<'_>) -> Option<UndoAdvice> {
        Some(UndoAdvice {
            code: "app",
            text: "a deploy can't be undone: use `charter deploy --rollback`, or deploy again",
        })
    }
}

impl Policy {
    /// Returns the deploys of the app `TENANT/APP`.
    pub fn app(&self, name: &str) -> Option<&AppDeploys> {
        self.features.apps.0.get(name).map(Arc::as_ref)
    }

    /// Returns all apps with a deploy, ordered by name.
    pub fn apps(&self) -> impl Iterator<Item = (&ExternalId, &AppDeploys)> {
        self.features.apps.0.iter().map(|(name, deploys)| (name, deploys.as_ref()))
    }

    /// Returns the object on which the permissions for an app are checked. Objects of a type that another namespace
    /// registered under the same name are no apps.
    pub fn app_object(&self, name: &str) -> Option<ObjectId> {
        self.object_type(APP).filter(|known| known.namespace.is_core())?;
        self.object_by_external_id(APP, name)
    }
}
