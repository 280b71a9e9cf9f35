//! What Charter says in one round, and which ends the connector confirms to it.

use super::{
    desired::{self, Live},
    namespaces,
    round::{Outcome, Round},
};
use crate::status::ended_marks;
use charter_api_types::{Escalation, REPORT_PERMISSION};
use serde_json::json;
use uuid::Uuid;

const ENDED_HERE: &str = "it was ended in the cluster";

#[derive(Default)]
pub(super) struct Answer {
    pub(super) live: Live,
    /// All that Charter calls active, newest first.
    pub(super) active: Vec<Uuid>,
    pub(super) can_report: bool,
    /// Those that were revoked in Charter or ended in the cluster, of which Charter has no confirmation.
    unconfirmed: Vec<Escalation>,
}

impl Answer {
    pub(super) async fn ask(round: &mut Round<'_>, outcome: &mut Outcome) -> anyhow::Result<Self> {
        let charter = round.charter;
        desired::require_sight(charter, &round.settings).await?;
        round.settings.selected = namespaces::select(round, outcome).await?;
        let settings = &round.settings;
        let can_report = charter.has_permission(REPORT_PERMISSION, &settings.object(None)).await?;
        let mut answer = Self { can_report, ..Self::default() };
        if can_report {
            // These are read first, so that none of them, and none that they continue, is among the active ones.
            answer.unconfirmed = charter.escalations(settings, "state=unconfirmed").await?;
        } else {
            let problem = format!("its token lacks {REPORT_PERMISSION}: run `charter-kubernetes register`");
            outcome.note_problem("reports", problem);
        }
        let mut active = charter.escalations(settings, "state=active").await?;
        answer.active = active.iter().map(|escalation| escalation.id).collect();
        let extensions = extensions_of_ended(round, &active).await?;
        round.mark_ended(extensions, outcome).await;
        let ended: Vec<_> =
            active.extract_if(.., |escalation| round.previous.ended.contains(&escalation.id)).collect();
        answer.live = desired::confirm(charter, &round.settings, &active).await?;
        answer.live.refused.extend(ended.iter().map(|escalation| (escalation.id, ENDED_HERE.to_owned())));
        if can_report {
            answer.unconfirmed.extend(ended);
        }
        Ok(answer)
    }

    /// A binding may still name an escalation that the revoked one continued. So an end is confirmed once every binding
    /// that was read in its scope belongs to a live escalation.
    pub(super) async fn confirm_ends(&self, round: &Round<'_>) -> anyhow::Result<()> {
        let is_live = |id| self.active.contains(&id) && !round.previous.ended.contains(&id);
        let records = round.bindings.iter().map(|binding| &binding.record);
        let outdated: Vec<_> =
            records.filter(|record| record.escalation.is_some_and(|id| !is_live(id))).collect();
        for escalation in &self.unconfirmed {
            let scope = round.settings.scope_in_cluster(&escalation.scope);
            if outdated.iter().all(|record| record.scope != scope) {
                let path = format!("/escalations/{}/confirm-end", escalation.id);
                round.charter.post::<Escalation>(&path, json!({"reason": ENDED_HERE})).await?;
            }
        }
        let over: Vec<Uuid> =
            round.previous.ended.iter().copied().filter(|id| !self.active.contains(id)).collect();
        if !over.is_empty() {
            round.cluster.change_status(ended_marks(&over, None)).await?;
        }
        Ok(())
    }
}

/// While no connector ran, an escalation may have been extended before its binding was deleted.
async fn extensions_of_ended(round: &Round<'_>, active: &[Escalation]) -> anyhow::Result<Vec<Uuid>> {
    let ended = &round.previous.ended;
    let mut found = Vec::new();
    for escalation in active.iter().filter(|escalation| !ended.is_empty() && !ended.contains(&escalation.id))
    {
        let mut before = escalation.extends;
        while let Some(id) = before.filter(|id| !ended.contains(id)) {
            before = round.charter.get::<Escalation>(&format!("/escalations/{id}")).await?.extends;
        }
        found.extend(before.map(|_| escalation.id));
    }
    Ok(found)
}
