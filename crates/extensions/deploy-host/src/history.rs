//! Reads the events of deploys back from the log. The policy only knows their offsets.

use crate::{
    apps::Apps,
    error::{Result, unavailable},
};
use charter_control::{CommandError, Receipt};
use charter_deploy_bucket::AppName;
use charter_events::{AppDeployStarted, AppSwitch, Event, Offset, StoredEvent, Timestamp};

/// A switch as the log has it.
#[derive(Debug, Clone)]
pub struct RecordedSwitch {
    /// The offset of its event.
    pub offset: Offset,
    /// When it was recorded.
    pub recorded_at: Timestamp,
    /// The reason of the user who began it.
    pub reason: Option<String>,
    /// Whether it is a rollback.
    pub rollback: bool,
    pub switch: AppSwitch,
}

impl Apps {
    /// Reads the switch at an offset that the policy lists.
    ///
    /// # Errors
    /// Fails if the log can't be read.
    pub async fn recorded_switch(&self, offset: Offset) -> Result<RecordedSwitch> {
        let stored = self.event_at(offset).await?;
        let (rollback, switch) = match stored.decode() {
            Ok(Event::AppDeployed(event)) => (false, event.switch),
            Ok(Event::AppRolledBack(event)) => (true, event.switch),
            _ => return Err(unavailable("the event of a deploy can't be read")),
        };
        Ok(RecordedSwitch {
            offset,
            recorded_at: stored.recorded_at,
            reason: stored.command.reason,
            rollback,
            switch,
        })
    }

    pub(crate) async fn event_at(&self, offset: Offset) -> Result<StoredEvent> {
        let before = Offset::new(offset.get().saturating_sub(1)).unwrap_or_default();
        let mut events = self.control.events(before, 1).await.map_err(CommandError::from)?;
        events.pop().ok_or(unavailable("the event of a deploy can't be read"))
    }

    /// Returns the deploy that a command began, with its offset. A deploy of the current version begins none.
    pub(crate) async fn started_by(&self, receipt: &Receipt) -> Result<Option<(Offset, AppDeployStarted)>> {
        let reached = self.control.wait_for_version(receipt.last).await;
        reached.map_err(|_| unavailable("this server is behind the log"))?;
        for offset in (receipt.first.get()..=receipt.last.get()).filter_map(Offset::new) {
            let stored = self.event_at(offset).await?;
            if let Ok(Event::AppDeployStarted(started)) = stored.decode()
                && stored.command.command_id == receipt.command_id
            {
                return Ok(Some((offset, started)));
            }
        }
        Ok(None)
    }

    /// Returns the switch that a deploy was to make, if the log has it.
    pub(crate) async fn switch_for(
        &self,
        name: &AppName,
        began_at: Offset,
        started: &AppDeployStarted,
    ) -> Result<Option<RecordedSwitch>> {
        let policy = self.control.policy();
        let switches = policy.app(name.as_str()).map(|known| known.switches.as_slice()).unwrap_or_default();
        for offset in switches.iter().filter(|offset| **offset > began_at) {
            let recorded = self.recorded_switch(*offset).await?;
            if recorded.switch.sequence >= started.sequence {
                let is_it = recorded.switch.sequence == started.sequence
                    && recorded.switch.version == started.version;
                return Ok(is_it.then_some(recorded));
            }
        }
        Ok(None)
    }
}
