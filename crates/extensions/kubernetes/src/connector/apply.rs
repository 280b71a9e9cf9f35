//! Carries out the steps for one binding. Each change names the uid that was read, so it never hits a successor.

use super::{
    desired::DesiredBinding,
    metrics,
    plan::{Owner, Step},
    round::Round,
};
use crate::{
    cluster::{OPTIONAL_JOB_TIME_MAX, has_code, unless_gone},
    names::{CREATED_AT, FINALIZER, TIMER_STARTED_AT},
    objects::{Binding, Place, Record, Timer, later, managed_metadata, new_binding, new_job, owned_by},
    program::describe,
};
use anyhow::{Context, bail, ensure};
use k8s_openapi::{api::batch::v1::Job, apimachinery::pkg::apis::meta::v1::OwnerReference};
use kube::api::{DeleteParams, ObjectMeta, Patch, PatchParams, PostParams, Preconditions};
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

pub(super) struct Failure {
    pub(super) step: Step,
    pub(super) cause: String,
    /// The object has changed since it was read, so the next round knows better.
    pub(super) is_conflict: bool,
}

impl Work {
    /// Returns the first step that failed. Those after it are not tried.
    pub(super) async fn apply(&self, round: &Round<'_>) -> Option<Failure> {
        for step in &self.steps {
            let result = if step.writes_job() && round.settings.keeps_access() {
                self.apply_promptly(round, step).await
            } else {
                self.apply_step(round, step).await
            };
            let Err(error) = result else { continue };
            // A Job that is not the connector's may have taken the name.
            let is_conflict = !matches!(step, Step::CreateTimer { .. })
                && error.downcast_ref().is_some_and(|error| has_code(error, 409));
            if step.writes_job() && !is_conflict {
                metrics::count_refused_job();
            }
            return Some(Failure { step: step.clone(), cause: describe(&error), is_conflict });
        }
        None
    }

    /// However many Jobs there are, a round waits only once for an admission webhook that hangs.
    async fn apply_promptly(&self, round: &Round<'_>, step: &Step) -> anyhow::Result<()> {
        const CAUSE: &str = "the cluster does not write Jobs in time";
        ensure!(!round.jobs_hang.get(), CAUSE);
        let Ok(result) = tokio::time::timeout(OPTIONAL_JOB_TIME_MAX, self.apply_step(round, step)).await
        else {
            round.jobs_hang.set(true);
            bail!(CAUSE);
        };
        result
    }

    async fn apply_step(&self, round: &Round<'_>, step: &Step) -> anyhow::Result<()> {
        let cluster = round.cluster;
        let reporter = round.reporter(self.binding.as_ref().map_or(&self.place, |binding| &binding.place));
        match step {
            Step::CreateTimer { record, deadline } => self.create_timer(round, record, *deadline).await?,
            Step::RenewTimer { record, started_at, deadline } => {
                let mut annotations = record.annotations();
                annotations.insert(TIMER_STARTED_AT, started_at.to_string());
                let metadata = json!({"uid": self.timer()?.uid, "annotations": annotations});
                let patch = json!({"metadata": metadata, "spec": {"activeDeadlineSeconds": deadline}});
                self.jobs(round)
                    .patch(&self.place.name, &PatchParams::default(), &Patch::Merge(patch))
                    .await?;
            }
            Step::DeleteTimer => self.delete_timer(round).await?,
            Step::CreateBinding(owner) => {
                let DesiredBinding { record, role, is_clamped, .. } = self.desired()?;
                let binding =
                    new_binding(self.metadata(record), self.owners(*owner)?, role, &record.requester)?;
                let bindings = cluster.bindings(self.place.namespace.as_deref());
                bindings
                    .create(&PostParams::default(), &binding)
                    .await
                    .context("the cluster refuses the binding")?;
                reporter.start(record, *is_clamped);
            }
            Step::UpdateBinding => {
                let DesiredBinding { record, is_clamped, .. } = self.desired()?;
                cluster.patch_binding(self.binding()?, "annotations", json!(record.annotations())).await?;
                if record.escalation != self.binding()?.record.escalation {
                    reporter.start(record, *is_clamped);
                }
            }
            Step::SetOwner(owner) => {
                let owners = json!(self.owners(*owner)?);
                cluster.patch_binding(self.binding()?, "ownerReferences", owners).await?;
            }
            Step::AdoptBinding => {
                cluster.patch_binding(self.binding()?, "finalizers", Value::Null).await?;
                if let Some(timer) = &self.timer {
                    cluster.patch_binding(self.binding()?, "ownerReferences", json!(owned_by(timer))).await?;
                }
            }
            Step::DeleteBinding => {
                cluster.delete_binding(self.binding()?).await?;
            }
            Step::EndBinding(end) => {
                if cluster.delete_binding(self.binding()?).await? {
                    let record = self.binding()?.effective_record(&round.settings);
                    reporter.end(&record, round.end_of(&record, *end)).await?;
                }
            }
            Step::Report(record, end) => reporter.end(record, round.end_of(record, *end)).await?,
        }
        Ok(())
    }

    async fn create_timer(&self, round: &Round<'_>, record: &Record, deadline: i64) -> anyhow::Result<()> {
        // The finalizer is on the Job, so the record survives an absent connector, and the access does not.
        let metadata = ObjectMeta { finalizers: Some(vec![FINALIZER.to_owned()]), ..self.metadata(record) };
        let job = new_job(metadata, deadline, round.settings.job_image())?;
        self.jobs(round).create(&PostParams::default(), &job).await.context("the cluster refuses the Job")?;
        Ok(())
    }

    async fn delete_timer(&self, round: &Round<'_>) -> anyhow::Result<()> {
        let uid = &self.timer()?.uid;
        let patch = Patch::Merge(json!({"metadata": {"uid": uid, "finalizers": null}}));
        unless_gone(self.jobs(round).patch(&self.place.name, &PatchParams::default(), &patch).await)?;
        unless_gone(self.jobs(round).delete(&self.place.name, &delete_exactly(uid)).await)?;
        Ok(())
    }

    fn jobs(&self, round: &Round<'_>) -> kube::Api<Job> {
        round.cluster.jobs(self.place.namespace.as_deref().unwrap_or_default())
    }

    fn metadata(&self, record: &Record) -> ObjectMeta {
        let mut metadata = managed_metadata(&self.place, record);
        if let Some(desired) = &self.desired {
            let passed = desired.received.and_then(|instant| instant.elapsed().try_into().ok());
            let now = later(desired.now, passed.unwrap_or_default());
            metadata.annotations.get_or_insert_default().insert(CREATED_AT.to_owned(), now.to_string());
        }
        metadata
    }

    fn owners(&self, owner: Owner) -> anyhow::Result<Option<Vec<OwnerReference>>> {
        match owner {
            Owner::Job => Ok(Some(owned_by(self.timer()?))),
            Owner::Connector => Ok(None),
        }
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

/// By default, deleting a Job would leave its binding without an owner.
fn delete_exactly(uid: &str) -> DeleteParams {
    DeleteParams::background()
        .preconditions(Preconditions { uid: Some(uid.to_owned()), resource_version: None })
}
