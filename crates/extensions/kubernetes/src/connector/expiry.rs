//! Deletes each managed binding at its end, if no Job does. It asks neither Charter nor who leads, so it also works
//! while Charter hangs, and from the first second of a connector that waits for its predecessor's leadership.

use super::{
    failures::Failures,
    metrics,
    plan::End,
    report::Reporter,
    round::{RETRY_AFTER, ROUND_EVERY, SOON},
};
use crate::{
    charter::Charter,
    cluster::{Cluster, list_managed},
    direct::{OUTLASTED, records},
    names::MANAGED,
    objects::{Binding, later},
    program::describe,
    settings::Settings,
};
use futures_util::StreamExt;
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams, WatchParams},
};
use std::{collections::BTreeMap, pin::pin};
use tokio::{sync::Notify, time::Instant};

/// How long a Job gets to end its own binding.
const JOB_DELAY_MAX: SignedDuration = SignedDuration::from_secs(1);

pub(super) struct Expiry<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) charter: &'a Charter,
    /// Is notified when a managed binding changes.
    pub(super) changed: &'a Notify,
}

impl Expiry<'_> {
    pub(super) async fn run(&self, mut settings: Settings) {
        let mut log = Failures::default();
        loop {
            let mut failures = BTreeMap::new();
            // Settings that can't be read must not keep access alive.
            match self.cluster.settings().await {
                Ok(current) => settings = current,
                Err(error) => failures.extend([("the settings".to_owned(), describe(&error))]),
            }
            if let Err(error) = self.end_and_wait(&settings, &mut failures).await {
                metrics::set_reachable("cluster", false);
                failures.insert("expiry".to_owned(), describe(&error));
                tokio::time::sleep(RETRY_AFTER).await;
            }
            log.replace(failures);
        }
    }

    async fn end_and_wait(
        &self,
        settings: &Settings,
        failures: &mut BTreeMap<String, String>,
    ) -> anyhow::Result<()> {
        let [namespaced_api, cluster_wide_api] = self.cluster.all_bindings();
        let namespaced = list_managed(&namespaced_api).await?;
        let cluster_wide = list_managed(&cluster_wide_api).await?;
        let now = self.cluster.now().await?;
        let read_at = Instant::now();
        let mut pause = ROUND_EVERY;
        for binding in namespaced.bindings.iter().chain(&cluster_wide.bindings) {
            let Some(due_at) = due_at(settings, binding) else { continue };
            if now < due_at {
                pause = pause.min(due_at.duration_since(now).unsigned_abs());
            } else if let Err(error) = self.end(settings, binding).await {
                failures.insert(binding.place.name.clone(), describe(&error));
                pause = pause.min(RETRY_AFTER);
            }
        }
        tokio::select! {
            () = tokio::time::sleep_until(read_at + pause) => {}
            () = self.watch(&namespaced_api, &namespaced.version) => {}
            () = self.watch(&cluster_wide_api, &cluster_wide.version) => {}
        }
        Ok(())
    }

    async fn end(&self, settings: &Settings, binding: &Binding) -> anyhow::Result<()> {
        if binding.is_direct && binding.place.namespace.is_some() {
            self.mark_as_outlasted(binding).await;
        }
        // The leader reports the others, from their Job or their record.
        if self.cluster.delete_binding(binding).await? && binding.owners.is_empty() && !binding.is_direct {
            let reporter = Reporter { cluster: self.cluster, charter: self.charter, place: &binding.place };
            reporter.end(&binding.effective_record(settings), End::Expired).await?;
        }
        Ok(())
    }

    /// Without this mark, the history would say that a Job has ended the binding on time. The end does not wait long.
    async fn mark_as_outlasted(&self, binding: &Binding) {
        let patch = Patch::Merge(serde_json::json!({"metadata": {"annotations": {OUTLASTED: "true"}}}));
        let marking =
            async { records(self.cluster).patch(&binding.place.name, &PatchParams::default(), &patch).await };
        if !matches!(tokio::time::timeout(RETRY_AFTER, marking).await, Ok(Ok(_))) {
            tracing::warn!(
                binding = binding.place.name,
                "a direct escalation ends late, and its record can't say so"
            );
        }
    }

    /// Returns after the next change. If the watch fails, it returns after a pause, so that the bindings are polled.
    async fn watch(&self, api: &Api<DynamicObject>, version: &str) {
        let managed = WatchParams::default().labels(&format!("{MANAGED}=true")).disable_bookmarks();
        let change = async { pin!(api.watch(&managed, version).await.ok()?).next().await?.ok() };
        match change.await {
            None | Some(kube::api::WatchEvent::Error(_)) => tokio::time::sleep(RETRY_AFTER).await,
            Some(_) => {
                self.changed.notify_one();
                // Many changes at once lead to one reading.
                tokio::time::sleep(SOON).await;
            }
        }
    }
}

fn due_at(settings: &Settings, binding: &Binding) -> Option<Timestamp> {
    let end = binding.ends_at(settings)?;
    Some(if binding.owners.is_empty() { end } else { later(end, JOB_DELAY_MAX) })
}
