//! The access that the cluster has. A user who may not list bindings learns it from the connector's last report.

use super::session::{Session, Whose};
use crate::{
    objects::Binding,
    program::warn,
    status::{SeenBinding, State, Status, binding_key},
};
use k8s_openapi::jiff::Timestamp;
use uuid::Uuid;

pub(super) struct HeldRole {
    pub(super) requester: String,
    pub(super) role: String,
    pub(super) scope: String,
    /// By the cluster's clock.
    pub(super) until: Timestamp,
    /// Empty unless it came through Charter.
    pub(super) escalations: Vec<Uuid>,
    /// If the user may list it.
    pub(super) binding: Option<Binding>,
}

pub(super) struct Held {
    pub(super) roles: Vec<HeldRole>,
    pub(super) now: Timestamp,
    /// `None` if the user may list every binding.
    report: Option<Status>,
    /// Whether bindings that were asked for may be missing from `roles`.
    pub(super) is_partial: bool,
}

impl Held {
    pub(super) async fn read(session: &Session, whose: &Whose) -> anyhow::Result<Self> {
        let visible = session.visible_bindings(whose).await?;
        let status = session.cluster.status().await?;
        let now = session.cluster.now().await?;
        let mut roles: Vec<_> =
            visible.bindings.into_iter().map(|binding| listed(session, &status, binding)).collect();
        if visible.is_complete {
            return Ok(Self { roles, now, report: None, is_partial: false });
        }
        if whose.includes(&session.user.name) {
            let reported = reported(session, &status, now, &roles);
            roles.extend(reported);
        }
        let is_partial = !session.is_only_own(whose);
        if is_partial {
            warn("warning: you may not list all bindings, so those of other users may be missing");
        }
        if status.has_taken_over {
            warn(
                "warning: bindings of kube-escalate are left, and only an administrator can list and end them",
            );
        }
        if let Some(read_at) = status.read_at.as_ref().filter(|_| status.is_outdated(now)) {
            warn(&format!(
                "warning: the connector last reported at {}, and the cluster may have changed",
                read_at.0
            ));
        }
        Ok(Self { roles, now, report: Some(status), is_partial })
    }

    pub(super) fn has(&self, escalation: Uuid) -> bool {
        let is_reported = |status: &Status| match status.read_at {
            Some(_) => status
                .bindings
                .values()
                .any(|seen| seen.escalations.contains(&escalation) && lasts(status, seen, self.now)),
            None => status.escalations.get(&escalation) == Some(&State::Bound),
        };
        self.roles.iter().any(|role| role.escalations.contains(&escalation))
            || self.report.as_ref().is_some_and(is_reported)
    }
}

fn lasts(status: &Status, seen: &SeenBinding, now: Timestamp) -> bool {
    let was_ended = seen.escalations.iter().all(|id| status.ended.contains(id));
    !was_ended && (now < seen.until.0 || !seen.has_job)
}

fn listed(session: &Session, status: &Status, binding: Binding) -> HeldRole {
    let record = binding.record.clone();
    let seen = status.bindings.get(binding_key(&binding.place.name));
    let mut escalations = seen.map(|seen| seen.escalations.clone()).unwrap_or_default();
    escalations.extend(record.escalation);
    let until = seen.map(|seen| seen.until.0).or(binding.ends_at(&session.settings));
    HeldRole {
        requester: record.requester,
        role: record.role,
        scope: record.scope,
        until: until.unwrap_or(record.expires_at),
        escalations,
        binding: Some(binding),
    }
}

/// Returns the user's own roles in the report, apart from those that were listed.
fn reported(session: &Session, status: &Status, now: Timestamp, listed: &[HeldRole]) -> Vec<HeldRole> {
    let mut roles = Vec::new();
    for target in session.settings.targets() {
        let name = target.binding_name(&session.user.name);
        let Some(seen) = status.bindings.get(binding_key(&name)) else { continue };
        let is_listed =
            listed.iter().flat_map(|role| &role.binding).any(|binding| binding.place.name == name);
        if !is_listed && lasts(status, seen, now) && session.selects(&target.scope()) {
            roles.push(HeldRole {
                requester: session.user.name.clone(),
                scope: target.scope(),
                role: target.role,
                until: seen.until.0,
                escalations: seen.escalations.clone(),
                binding: None,
            });
        }
    }
    roles
}
