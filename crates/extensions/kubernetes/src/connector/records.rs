//! Follows direct escalations by their records: announces them, reports them to Charter, and ends them if need be.

use super::{
    metrics,
    plan::{End, seconds},
    round::{Outcome, RETRY_AFTER, Round},
};
use crate::{
    cluster::{OPTIONAL_JOB_TIME_MAX, managed, unless_gone},
    direct::{ANNOUNCED, ENDED_AT, RECORD, StoredRecord, records},
    objects::Binding,
    program::describe,
};
use charter_api_types::DirectEscalationReceipt;
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

/// A record comes before its binding. If that is not seen within this time, it is gone already, or was refused.
const BINDING_SECONDS_MAX: i64 = 10;
const KEPT_SECONDS: i64 = 30 * 86_400;
const PRUNE_EVERY: Duration = Duration::from_secs(3_600);
/// Closed records must not hold up the escalations that begin meanwhile.
const CLOSED_REPORTS_IN_A_ROUND: usize = 20;
const REASON_CHARS_MAX: usize = 1_000;

#[derive(Default)]
pub(super) struct Records {
    pruned_at: Option<Instant>,
    /// The uids of the live ones that Charter has.
    reported: BTreeSet<String>,
    /// The closed records that are still to be reported again. `None` until Charter answers, and after each outage.
    closed_to_report: Option<Vec<StoredRecord>>,
}

impl Records {
    /// The records are read after the bindings, so each binding's record is among them.
    pub(super) async fn follow(
        &mut self,
        round: &Round<'_>,
        can_report: bool,
        outcome: &mut Outcome,
    ) -> anyhow::Result<()> {
        let mut open = list(round, "open").await?;
        for binding in round.bindings.iter().filter(|binding| binding.is_direct) {
            let has_record =
                open.iter().any(|stored| stored.place == binding.place && stored.ended_at.is_none());
            if !has_record || !is_offered(round, binding) {
                end_now(round, binding, "it has no open record, or its role is no longer offered").await?;
            }
        }
        self.reported.retain(|uid| open.iter().any(|stored| stored.uid == *uid));
        for stored in &mut open {
            if let Err(error) = self.follow_one(round, stored, can_report).await {
                let problem = format!("{} is not reported: {}", stored.place.name, describe(&error));
                outcome.note_problem(&stored.place.name, problem);
            }
            if !stored.is_announced {
                outcome.come_back_in(RETRY_AFTER);
            }
        }
        let closed = self.report_closed(round, can_report, outcome).await?;
        let is_standalone = round.settings.standalone;
        metrics::set_unreported(if is_standalone { 0 } else { open.len() - self.reported.len() + closed });
        if is_standalone || (can_report && closed == 0) {
            self.prune(round).await?;
        }
        Ok(())
    }

    /// Charter lacks a closed record after a restore, and after a time as `standalone`. It ignores a report that it
    /// already has. Returns how many records are left.
    async fn report_closed(
        &mut self,
        round: &Round<'_>,
        can_report: bool,
        outcome: &mut Outcome,
    ) -> kube::Result<usize> {
        let mut waiting = match self.closed_to_report.take() {
            _ if !can_report => return Ok(0),
            Some(waiting) => waiting,
            None => list(round, "closed").await?,
        };
        for stored in waiting.split_off(waiting.len().saturating_sub(CLOSED_REPORTS_IN_A_ROUND)) {
            if let Err(error) = report(round, &stored).await {
                let problem = format!("{} is not reported: {}", stored.place.name, describe(&error));
                outcome.note_problem(&stored.place.name, problem);
                waiting.insert(0, stored);
            }
        }
        Ok(self.closed_to_report.insert(waiting).len())
    }

    async fn follow_one(
        &mut self,
        round: &Round<'_>,
        stored: &mut StoredRecord,
        can_report: bool,
    ) -> anyhow::Result<()> {
        let binding = round.bindings.iter().find(|binding| binding.place == stored.place);
        // The alarm does not depend on the cluster accepting a change of the record.
        let noted = note_progress(round, stored, binding.is_some()).await;
        if can_report {
            let receipt = report(round, stored).await?;
            self.reported.insert(stored.uid.clone());
            if let Some(binding) = binding
                && let Some(cause) = receipt.must_end
            {
                // Otherwise its user could create it again, with no new alarm.
                let voided = change(round, stored, json!({"subjects": null})).await;
                end_now(round, binding, &cause).await?;
                voided?;
            }
        }
        if stored.ended_at.is_some() && (can_report || round.settings.standalone) {
            change(round, stored, json!({"metadata": {"labels": {RECORD: "closed"}}})).await?;
        }
        noted
    }

    async fn prune(&mut self, round: &Round<'_>) -> anyhow::Result<()> {
        if self.pruned_at.is_some_and(|instant| instant.elapsed() < PRUNE_EVERY) {
            return Ok(());
        }
        self.pruned_at = Some(Instant::now());
        for stored in list(round, "closed").await? {
            if stored.ended_at.is_some_and(|end| seconds(end, round.now) > KEPT_SECONDS) {
                unless_gone(
                    records(round.cluster).delete(&stored.place.name, &DeleteParams::default()).await,
                )?;
            }
        }
        Ok(())
    }
}

async fn list(round: &Round<'_>, state: &str) -> kube::Result<Vec<StoredRecord>> {
    let found =
        records(round.cluster).list(&ListParams::default().labels(&format!("{RECORD}={state}"))).await?;
    Ok(found.iter().map(|record| StoredRecord::read(&round.settings, &record.metadata)).collect())
}

async fn change(round: &Round<'_>, stored: &StoredRecord, patch: Value) -> kube::Result<()> {
    records(round.cluster)
        .patch(&stored.place.name, &PatchParams::default(), &Patch::Merge(patch))
        .await
        .map(drop)
}

fn is_offered(round: &Round<'_>, binding: &Binding) -> bool {
    let targets = round.settings.direct_targets();
    targets
        .iter()
        .any(|target| target.namespace == binding.place.namespace && target.bound_role() == binding.role)
}

async fn end_now(round: &Round<'_>, binding: &Binding, cause: &str) -> kube::Result<()> {
    if round.cluster.delete_binding(binding).await? {
        tracing::warn!(binding = binding.place.name, cause, "a direct escalation is ended");
    }
    Ok(())
}

async fn note_progress(
    round: &Round<'_>,
    stored: &mut StoredRecord,
    has_binding: bool,
) -> anyhow::Result<()> {
    let may_still_begin = seconds(stored.record.began_at, round.now) < BINDING_SECONDS_MAX;
    if !stored.is_announced && (has_binding || !may_still_begin) {
        change(round, stored, json!({"metadata": {"annotations": {ANNOUNCED: "true"}}})).await?;
        stored.is_announced = true;
        round.reporter(&stored.place).start(&stored.record, stored.is_clamped);
    }
    if stored.is_announced && !has_binding && stored.ended_at.is_none() && is_gone(round, stored).await? {
        // A Job has ended the binding on time, also while no connector ran.
        let was_timed = stored.place.namespace.is_some() && !stored.has_outlasted;
        let ended_at = if was_timed { round.now.min(stored.record.expires_at) } else { round.now };
        // Without its subjects, the record admits no further binding.
        let annotations = json!({ENDED_AT: ended_at.to_string()});
        change(round, stored, json!({"metadata": {"annotations": annotations}, "subjects": null})).await?;
        stored.ended_at = Some(ended_at);
        let end = End::by_time(round.now, stored.record.expires_at);
        round.reporter(&stored.place).end(&stored.record, end).await?;
        delete_job(round, stored).await;
    }
    Ok(())
}

/// Another connector may have announced a binding that is newer than this round's list.
async fn is_gone(round: &Round<'_>, stored: &StoredRecord) -> kube::Result<bool> {
    let by_name = managed().fields(&format!("metadata.name={}", stored.place.name));
    Ok(round.cluster.bindings(stored.place.namespace.as_deref()).list(&by_name).await?.items.is_empty())
}

async fn delete_job(round: &Round<'_>, stored: &StoredRecord) {
    let Some(namespace) = &stored.place.namespace else { return };
    let delete =
        async { round.cluster.jobs(namespace).delete(&stored.place.name, &DeleteParams::background()).await };
    if !tokio::time::timeout(OPTIONAL_JOB_TIME_MAX, delete)
        .await
        .is_ok_and(|result| unless_gone(result).is_ok())
    {
        tracing::warn!(job = stored.place.name, "a Job can't be deleted, and stays until its deadline");
    }
}

async fn report(round: &Round<'_>, stored: &StoredRecord) -> anyhow::Result<DirectEscalationReceipt> {
    let record = &stored.record;
    let user = round.charter.user_called(&round.settings, &record.requester).await?;
    // Clean and truncate the reason, so that a user can't make Charter reject the report.
    let reason: String =
        record.reason.replace(char::is_control, " ").chars().take(REASON_CHARS_MAX).collect();
    let report = json!({
        "id": stored.uid, "scope": round.settings.object(record.namespace()),
        "user": user.map(|user| user.id), "cluster_user": record.requester,
        "role": record.role, "reason": reason,
        "began_at": record.began_at.to_string(), "expires_at": record.expires_at.to_string(),
        "ended_at": stored.ended_at.map(|time| format!("{time:.6}")),
    });
    Ok(round.charter.post("/direct-escalations", report).await?)
}
