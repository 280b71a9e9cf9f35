//! Escalates with nothing but the API server.

use super::session::Session;
use crate::{
    cluster::{OPTIONAL_JOB_TIME_MAX, has_code},
    direct::{DirectEscalation, records},
    objects::{Timer, new_job, owned_by},
    program::{describe, print, warn},
    settings::{Seconds, Target, scope_text},
};
use anyhow::{Context, ensure};
use k8s_openapi::api::authorization::v1::SelfSubjectAccessReview;
use kube::{Api, api::PostParams};
use serde_json::json;
use std::time::Duration;
use tokio::time::Instant;

const REASON_CHARS_MAX: usize = 1_000;
/// How long the API servers may take to learn of the record.
const RECORD_DELAY_MAX: Duration = Duration::from_secs(5);

pub(super) async fn run(
    session: &Session,
    role: &str,
    requested: Seconds,
    reason: &str,
) -> anyhow::Result<()> {
    let Session { cluster, settings, user, .. } = session;
    ensure!(!reason.trim().is_empty(), "a reason is required");
    ensure!(reason.chars().count() <= REASON_CHARS_MAX, "the reason has more than 1,000 characters");
    let target = usable_target(session, role).await?;
    let escalation = DirectEscalation::new(settings, &target, user, reason, cluster.now().await?, requested);
    escalation.rehearse(cluster).await?;
    if requested > settings.direct_maximum() {
        warn(&format!("warning: the maximum shortens it to {}", settings.direct_maximum()));
    }
    let timer = create_job(session, &escalation).await;
    let recorded = records(cluster).create(&PostParams::default(), &escalation.new_record()?).await;
    recorded.context("the cluster refuses the record")?;
    create_binding(session, &escalation, timer.as_ref().ok()).await?;

    let place = &escalation.place;
    let end = escalation.record.expires_at;
    print(&format!(
        "✓ Escalated  requester={}  role={role}  scope={}  expires={end}",
        user.name,
        target.scope()
    ))?;
    print(&format!("  Resource: {}/{}", place.binding_kind(), place.name))?;
    if !settings.standalone {
        print("  The connector reports this to Charter, which raises an alarm.")?;
    }
    if let Err(cause) = timer {
        warn(&format!("warning: it ends on time only while the connector runs: {}", describe(&cause)));
    }
    Ok(())
}

async fn usable_target(session: &Session, role: &str) -> anyhow::Result<Target> {
    ensure!(session.settings.direct.is_some(), "the settings of this cluster do not allow direct escalation");
    let scope = scope_text(session.namespace.as_deref());
    let refusal =
        format!("you may not escalate to `{role}` in {scope} directly: see `kubectl escalate targets`");
    let mut targets = session.settings.direct_targets().into_iter();
    let target = targets.find(|target| target.role == role && target.namespace == session.namespace);
    let target = target.context(refusal.clone())?;
    ensure!(may_use(session, &target).await?, refusal);
    ensure!(session.cluster.role(&target).await?.is_some(), "the cluster has no {} `{role}`", target.kind);
    Ok(target)
}

/// RBAC says who may, so an administrator can also give that right with bindings of their own.
pub(super) async fn may_use(session: &Session, target: &Target) -> anyhow::Result<bool> {
    let question = json!({
        "group": "rbac.authorization.k8s.io", "resource": format!("{}s", target.kind.to_lowercase()),
        "name": target.role, "namespace": target.namespace, "verb": "bind",
    });
    let review: SelfSubjectAccessReview =
        serde_json::from_value(json!({"spec": {"resourceAttributes": question}}))?;
    let answer = Api::all(session.cluster.0.clone()).create(&PostParams::default(), &review).await?;
    Ok(answer.status.is_some_and(|status| status.allowed))
}

async fn create_job(session: &Session, escalation: &DirectEscalation) -> anyhow::Result<Timer> {
    let namespace = escalation.place.namespace.as_deref().context("no Job can end a ClusterRoleBinding")?;
    let deadline = escalation.record.expires_at.duration_since(escalation.record.began_at).as_secs();
    let job = new_job(escalation.metadata(), deadline, session.settings.job_image())?;
    let create = async { session.cluster.jobs(namespace).create(&PostParams::default(), &job).await };
    let answer = tokio::time::timeout(OPTIONAL_JOB_TIME_MAX, create).await.ok();
    let created = answer.context("the cluster does not write the Job in time")?;
    Ok(created.context("the cluster refuses the Job")?.into())
}

async fn create_binding(
    session: &Session,
    escalation: &DirectEscalation,
    timer: Option<&Timer>,
) -> anyhow::Result<()> {
    let bindings = session.cluster.bindings(escalation.place.namespace.as_deref());
    let binding = escalation.binding(timer.map(owned_by))?;
    let deadline = Instant::now() + RECORD_DELAY_MAX;
    loop {
        match bindings.create(&PostParams::default(), &binding).await {
            Err(error) if has_code(&error, 422) && Instant::now() < deadline => {
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
            created => {
                return created.map(drop).context("the cluster refuses the binding, and its record stays");
            }
        }
    }
}
