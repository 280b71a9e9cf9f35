//! Applies the events of apps.

use super::{AppDeploys, LastSwitch, StartedDeploy};
use crate::{FoldError, features::feature::FoldContext};
use charter_events::{AppDeployStarted, AppEvent, AppSwitch, ExternalId};
use imbl::OrdMap;
use std::sync::Arc;

/// Older switches are only in the log and in the audit history.
const SWITCHES_MAX: usize = 1_000;
const STARTED_DEPLOYS_MAX: usize = 64;

type FoldResult = Result<(), FoldError>;

/// One event being applied.
pub(super) struct Fold<'a> {
    pub(super) apps: &'a mut OrdMap<ExternalId, Arc<AppDeploys>>,
    pub(super) context: FoldContext<'a>,
}

impl Fold<'_> {
    pub(super) fn apply(&mut self, event: AppEvent<'_>) -> FoldResult {
        match event {
            AppEvent::DeployStarted(e) => self.deploy_started(e),
            AppEvent::Deployed(e) => self.switched(&e.app, &e.switch),
            AppEvent::RolledBack(e) => self.switched(&e.app, &e.switch),
        }
        Ok(())
    }

    fn deploy_started(&mut self, e: &AppDeployStarted) {
        let started = StartedDeploy {
            offset: self.context.meta.offset,
            version: e.version.clone(),
            previous: e.previous.clone(),
            sequence: e.sequence,
            rollback: e.rollback,
            requested_by: e.requested_by,
        };
        push_within(&mut self.deploys_of(&e.app).started, started, STARTED_DEPLOYS_MAX);
    }

    fn switched(&mut self, app: &ExternalId, switch: &AppSwitch) {
        let offset = self.context.meta.offset;
        let recorded_at = self.context.meta.recorded_at;
        let deploys = self.deploys_of(app);
        deploys.last =
            Some(LastSwitch { version: switch.version.clone(), sequence: switch.sequence, recorded_at });
        deploys.started.retain(|started| started.sequence > switch.sequence);
        push_within(&mut deploys.switches, offset, SWITCHES_MAX);
    }

    fn deploys_of(&mut self, app: &ExternalId) -> &mut AppDeploys {
        Arc::make_mut(self.apps.entry(app.clone()).or_default())
    }
}

fn push_within<T>(list: &mut Vec<T>, item: T, items_max: usize) {
    if list.len() >= items_max {
        list.remove(0);
    }
    list.push(item);
}
