//! Ends every escalation in the cluster. Without a connector, a binding that has no Job would stay for good.

use crate::{
    cluster::{Cluster, managed, unless_gone},
    connector::ROUND_EVERY,
    program::print,
};
use anyhow::ensure;
use k8s_openapi::api::batch::v1::Job;
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use serde_json::json;

pub(crate) async fn end_all(cluster: &Cluster) -> anyhow::Result<()> {
    let bindings = cluster.managed_bindings().await?;
    let escalations: Vec<_> = bindings.iter().filter_map(|binding| binding.record.escalation).collect();
    if !escalations.is_empty() {
        cluster.mark_ended(&escalations).await?;
    }
    for binding in &bindings {
        cluster.delete_binding(binding).await?;
        print(&format!("Ended the role {} of {}.", binding.record.role, binding.record.requester))?;
    }
    if !bindings.is_empty() {
        // A connector that still runs reports these ends to Charter.
        tokio::time::sleep(ROUND_EVERY).await;
    }
    for job in Api::<Job>::all(cluster.0.clone()).list(&managed()).await? {
        let jobs = cluster.jobs(&job.namespace().unwrap_or_default());
        let without_finalizers = Patch::Merge(json!({"metadata": {"finalizers": null}}));
        unless_gone(jobs.patch(&job.name_any(), &PatchParams::default(), &without_finalizers).await)?;
        unless_gone(jobs.delete(&job.name_any(), &DeleteParams::background()).await)?;
    }
    ensure!(cluster.managed_bindings().await?.is_empty(), "a user has escalated meanwhile: run this again");
    print("No escalation is left in this cluster.")
}
