//! Regular work on the bucket: recording switches that the log lacks, and collecting old versions. Every server does
//! it, because neither can go wrong by being done twice.

use crate::{apps::Apps, error::Result};
use charter_control::PeriodicWork;
use charter_deploy_bucket::{AppName, Collection, Retention};
use charter_events::Offset;
use chrono::{DateTime, TimeDelta};
use std::time::Duration;

/// The whole bucket is looked at once in this many rounds.
const ROUNDS_PER_SWEEP: u32 = 60;

struct Housekeeping {
    apps: Apps,
    round: u32,
    version_of_last_round: Offset,
}

impl PeriodicWork for Housekeeping {
    const PAUSE: Duration = Duration::from_secs(10);

    async fn round(&mut self) {
        let up_to = std::mem::replace(&mut self.version_of_last_round, self.apps.control.version());
        self.apps.complete_deploys(up_to).await;
        if self.round == 0
            && let Err(error) = self.apps.sweep().await
        {
            tracing::warn!(%error, "the apps in the bucket can't be listed");
        }
        self.round = (self.round + 1) % ROUNDS_PER_SWEEP;
    }
}

impl Apps {
    /// How long a directory stays in any case, because a deploy on another server may be writing it.
    pub const AGE_SECONDS_MIN: u32 = 3_600;

    /// Begins the regular work, with a first round at once. It ends with the control plane.
    pub fn start_housekeeping(&self) {
        let work =
            Housekeeping { apps: self.clone(), round: 0, version_of_last_round: self.control.version() };
        self.control.spawn(work.repeat_until(self.control.stop_signal().clone()));
    }

    /// Deletes the versions of an app beyond `previous_versions` that are older than `age_seconds`, or only lists them.
    /// It checks no permission.
    ///
    /// # Errors
    /// Fails in an outage, and if the manifest of a version that stays can't be read.
    pub async fn collect(
        &self,
        name: &AppName,
        previous_versions: usize,
        age_seconds: u32,
        dry_run: bool,
    ) -> Result<Collection> {
        let app = self.app(name);
        let _no_deploy = self.lock_of(name).write_owned().await;
        let now = DateTime::from_timestamp_micros(self.control.now().as_micros()).unwrap_or_default();
        let written_before = now - TimeDelta::seconds(age_seconds.into());
        // A rollback on another server may be about to switch to the version before the current one.
        let retention = Retention { previous_versions: previous_versions.max(1), written_before };
        if dry_run {
            return Ok(Collection { deleted: app.collectable(retention).await?, was_interrupted: false });
        }
        // Its differences need the version before it.
        self.record_current(&app).await?;
        let collection = app.collect(retention).await?;
        if !collection.deleted.is_empty() {
            let versions: Vec<_> = collection.deleted.iter().map(|version| version.as_str()).collect();
            tracing::info!(app = %name, versions = versions.join(","), "old versions were deleted");
        }
        Ok(collection)
    }

    /// A deploy that began after `up_to` is probably running on another server, which records it as its user.
    async fn complete_deploys(&self, up_to: Offset) {
        let policy = self.control.policy();
        let started =
            policy.apps().filter(|(_, deploys)| deploys.started.iter().any(|it| it.offset <= up_to));
        let names: Vec<AppName> = started.filter_map(|(name, _)| name.as_str().parse().ok()).collect();
        for name in names {
            self.look_after(&name, false).await;
        }
    }

    /// An app without an object is recorded, so that its name is not free, but another tool may manage its versions.
    async fn sweep(&self) -> Result<()> {
        let entries = self.bucket.list("apps").await?;
        let names: Vec<AppName> =
            entries.iter().filter_map(|entry| entry.name.strip_suffix("/current")?.parse().ok()).collect();
        for name in names {
            let has_object = self.control.policy().app_object(name.as_str()).is_some();
            self.look_after(&name, has_object).await;
        }
        Ok(())
    }

    async fn look_after(&self, name: &AppName, collects: bool) {
        // A deploy that runs on this server records its own switch, as its user.
        if self.lock_of(name).try_write().is_err() {
            return;
        }
        let done = if collects {
            self.collect(name, self.previous_versions(), Self::AGE_SECONDS_MIN, false).await.map(drop)
        } else {
            self.record_current(&self.app(name)).await
        };
        if let Err(error) = done {
            tracing::warn!(app = %name, %error, "the housekeeping of an app failed, and is tried again");
        }
    }
}
