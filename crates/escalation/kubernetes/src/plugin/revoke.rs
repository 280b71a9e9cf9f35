//! Ends escalations, and waits until the cluster has no binding of them.

use super::session::Session;
use crate::{
    cluster::unless_gone,
    program::{print, warn},
};
use anyhow::ensure;
use charter_api_types::Escalation;
use kube::api::DeleteParams;
use serde_json::json;

/// Names the binding of an escalation. It names the escalation itself if that has not exactly one.
fn resource(session: &Session, escalation: &Escalation) -> String {
    match (session.cluster_name_of(escalation), session.targets_of(escalation).as_slice()) {
        (Some(user), [target]) if escalation.state == "active" => {
            format!("RoleBinding/{}", target.binding_name(&user))
        }
        _ => format!("Escalation/{}", escalation.id),
    }
}

pub(super) async fn run(session: &Session, of_all: bool, reason: &str) -> anyhow::Result<()> {
    let escalations = session.open_escalations(of_all).await?;
    let bindings = session.taken_over(of_all).await?;
    if escalations.is_empty() && bindings.is_empty() {
        return print("No escalations to revoke.");
    }
    // One that can't be ended must not keep the others in force.
    let mut ended = Vec::new();
    let mut failures = 0;
    for escalation in escalations {
        let user = session.requester_of(&escalation);
        let role = session.roles_of(&escalation);
        let path = format!("/escalations/{}/revoke", escalation.id);
        match session.charter.post::<Escalation>(&path, json!({"reason": reason})).await {
            Ok(_) => ended.push((
                escalation.id,
                format!("✓ Revoked  {}  ({user} → {role})", resource(session, &escalation)),
            )),
            Err(error) => {
                failures += 1;
                warn(&format!("error: can't revoke {user} → {role}: {error}"));
            }
        }
    }
    let is_over = session
        .wait_for(|status| ended.iter().all(|(id, _)| !status.escalations.contains_key(id)).then_some(()));
    let is_over = is_over.await?.is_some();
    ended.iter().try_for_each(|(_, line)| print(line))?;
    for binding in bindings {
        let place = &binding.place;
        let record = &binding.record;
        unless_gone(
            session
                .cluster
                .bindings(place.namespace.as_deref())
                .delete(&place.name, &DeleteParams::default())
                .await,
        )?;
        print(&format!(
            "✓ Revoked  {}/{}  ({} → {})",
            place.binding_kind(),
            place.name,
            record.requester,
            record.role
        ))?;
    }
    if !is_over {
        warn(&format!(
            "warning: the connector does not answer, so access ends within {}",
            session.settings.lease
        ));
    }
    ensure!(failures == 0, "not all escalations are revoked");
    Ok(())
}
