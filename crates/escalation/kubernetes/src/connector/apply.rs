//! Carries out the steps for one binding. Each change names the uid that was read, so it never hits a successor.

use super::{desired::DesiredBinding, plan::Step, report::Reporter};
use crate::{
    charter::Charter,
    cluster::{Cluster, unless_gone},
    names::TIMER_STARTED_AT,
    objects::{Binding, Place, Timer, new_binding, new_job, owned_by},
};
use anyhow::Context;
use k8s_openapi::api::batch::v1::Job;
use kube::{
    Api,
    api::{DeleteParams, Patch, PatchParams, PostParams, Preconditions},
};
use serde_json::{Value, json};

/// One binding with its Job, as they are and as they should be.
#[derive(Debug, Default)]
pub(super) struct Work {
    /// Where the Job is, or would be.
    pub(super) place: Place,
    pub(super) timer: Option<Timer>,
    pub(super) binding: Option<Binding>,
    pub(super) desired: Option<DesiredBinding>,
    pub(super) steps: Vec<Step>,
}

impl Work {
    pub(super) fn reporter<'a>(&'a self, cluster: &'a Cluster, charter: &'a Charter) -> Reporter<'a> {
        Reporter {
            cluster,
            charter,
            place: self.binding.as_ref().map_or(&self.place, |binding| &binding.place),
        }
    }

    pub(super) async fn apply(&self, cluster: &Cluster, charter: &Charter) -> anyhow::Result<()> {
        let jobs: Api<Job> =
            Api::namespaced(cluster.0.clone(), self.place.namespace.as_deref().unwrap_or_default());
        for step in &self.steps {
            match step {
                Step::CreateTimer { record, deadline } => {
                    let job = new_job(&self.place, record, *deadline)?;
                    jobs.create(&PostParams::default(), &job).await.context("the cluster refuses the Job")?;
                }
                Step::RenewTimer { record, started_at, deadline } => {
                    let mut annotations = record.annotations();
                    annotations.insert(TIMER_STARTED_AT, started_at.to_string());
                    let metadata = json!({"uid": self.timer()?.uid, "annotations": annotations});
                    let patch = json!({"metadata": metadata, "spec": {"activeDeadlineSeconds": deadline}});
                    jobs.patch(&self.place.name, &PatchParams::default(), &Patch::Merge(patch)).await?;
                }
                Step::DeleteTimer => {
                    let uid = &self.timer()?.uid;
                    let patch = Patch::Merge(json!({"metadata": {"uid": uid, "finalizers": null}}));
                    unless_gone(jobs.patch(&self.place.name, &PatchParams::default(), &patch).await)?;
                    unless_gone(jobs.delete(&self.place.name, &delete_exactly(uid)).await)?;
                }
                Step::CreateBinding => {
                    let DesiredBinding { record, role, .. } = self.desired()?;
                    let binding = serde_json::from_value(new_binding(self.timer()?, record, role))?;
                    let bindings = cluster.bindings(self.place.namespace.as_deref());
                    let created = bindings.create(&PostParams::default(), &binding).await;
                    created.context("the cluster refuses the binding")?;
                }
                Step::UpdateBinding => {
                    let annotations = json!(self.desired()?.record.annotations());
                    patch_binding(cluster, self.binding()?, "annotations", annotations).await?;
                }
                Step::AdoptBinding => {
                    let binding = self.binding()?;
                    patch_binding(cluster, binding, "finalizers", Value::Null).await?;
                    if let Some(timer) = &self.timer {
                        patch_binding(cluster, binding, "ownerReferences", owned_by(timer)).await?;
                    }
                }
                Step::DeleteBinding => delete_binding(cluster, self.binding()?).await?,
                Step::Report(record, end) => self.reporter(cluster, charter).end(record, *end).await?,
            }
        }
        Ok(())
    }

    fn timer(&self) -> anyhow::Result<&Timer> {
        self.timer.as_ref().context("the plan needs a Job that is not there")
    }

    fn binding(&self) -> anyhow::Result<&Binding> {
        self.binding.as_ref().context("the plan needs a binding that is not there")
    }

    fn desired(&self) -> anyhow::Result<&DesiredBinding> {
        self.desired.as_ref().context("the plan needs an escalation that is not there")
    }
}

/// Kubernetes lets the connector change finalizers and owners of a binding whose role it may not bind.
async fn patch_binding(cluster: &Cluster, binding: &Binding, member: &str, value: Value) -> kube::Result<()> {
    let patch = Patch::Merge(json!({"metadata": {"uid": binding.uid, member: value}}));
    let bindings = cluster.bindings(binding.place.namespace.as_deref());
    unless_gone(bindings.patch(&binding.place.name, &PatchParams::default(), &patch).await)
}

async fn delete_binding(cluster: &Cluster, binding: &Binding) -> kube::Result<()> {
    if binding.has_finalizers {
        patch_binding(cluster, binding, "finalizers", Value::Null).await?;
    }
    let bindings = cluster.bindings(binding.place.namespace.as_deref());
    unless_gone(bindings.delete(&binding.place.name, &delete_exactly(&binding.uid)).await)
}

/// By default, deleting a Job would leave its binding without an owner.
fn delete_exactly(uid: &str) -> DeleteParams {
    DeleteParams::background()
        .preconditions(Preconditions { uid: Some(uid.to_owned()), resource_version: None })
}
