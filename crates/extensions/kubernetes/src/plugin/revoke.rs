//! Ends escalations: in Charter, and in the cluster itself where Charter or the connector can't.

use super::{
    account::Account,
    held::{Held, HeldRole},
    session::{Session, Whose},
};
use crate::{
    cluster::{has_code, unless_gone},
    program::{describe, print, warn},
    status::State,
};
use anyhow::{Context, ensure};
use charter_api_types::Escalation;
use kube::api::DeleteParams;
use uuid::Uuid;

/// What Charter has revoked.
#[derive(Default)]
struct Revoked {
    ids: Vec<Uuid>,
    failures: usize,
    is_confirmed: bool,
}

pub(super) async fn run(session: &Session, whose: &Whose, reason: &str) -> anyhow::Result<()> {
    let account = Account::open_if_possible(session).await;
    let mut revoked = match &account {
        Some(account) => revoke_in_charter(account, whose, reason).await.unwrap_or_else(|error| {
            warn(&format!("error: can't revoke in Charter: {}", describe(&error)));
            Revoked { failures: 1, ..Revoked::default() }
        }),
        None => Revoked::default(),
    };
    let mut held = Held::read(session, whose).await?;
    // The user's own cluster-wide role may be what lets them end the others.
    held.roles.sort_by_key(|role| role.requester == session.user.name);
    // One that can't be ended must not keep the others in force.
    let mut deleted = Vec::new();
    for role in &held.roles {
        match end_in_cluster(session, role).await {
            Ok(()) => deleted.extend(&role.escalations),
            Err(_) if role.escalations.iter().any(|id| revoked.ids.contains(id)) => {}
            Err(error) => {
                revoked.failures += 1;
                warn(&format!(
                    "error: can't revoke {} → {}: {}",
                    role.requester,
                    role.role,
                    describe(&error)
                ));
            }
        }
    }
    if !revoked.is_confirmed && revoked.ids.iter().any(|id| held.has(*id) && !deleted.contains(&id)) {
        let settings = &session.settings;
        let bound = if settings.keeps_access() {
            "until its end".to_owned()
        } else {
            format!("up to {}", settings.lease)
        };
        warn(&format!(
            "warning: the cluster has not confirmed it, so access lasts {bound}, \
             unless the connector or an administrator of the cluster ends it"
        ));
    }
    ensure!(revoked.failures == 0, "not all escalations are revoked");
    ensure!(
        account.is_some() || !held.is_partial,
        "only an administrator of the cluster can end those of others"
    );
    if revoked.ids.is_empty() && held.roles.is_empty() {
        let knows_all = account.is_some() || session.settings.standalone;
        ensure!(knows_all, "the cluster has nothing to revoke, but Charter may still have an escalation");
        print("No escalations to revoke.")?;
    }
    Ok(())
}

async fn revoke_in_charter(account: &Account<'_>, whose: &Whose, reason: &str) -> anyhow::Result<Revoked> {
    let mut revoked = Revoked::default();
    let mut lines = Vec::new();
    for escalation in account.open_escalations(whose).await? {
        let user = account.requester_of(&escalation);
        let role = account.session.roles_of(&escalation);
        match account.revoke(escalation.id, reason).await {
            Ok(()) => {
                revoked.ids.push(escalation.id);
                lines.push(format!("✓ Revoked  {}  ({user} → {role})", resource(account, &escalation)));
            }
            Err(error) => {
                revoked.failures += 1;
                warn(&format!("error: can't revoke {user} → {role}: {error}"));
            }
        }
    }
    let is_over = account.session.wait_for(|status| {
        let is_gone = |id| matches!(status.escalations.get(id), None | Some(State::Refused(_)));
        revoked.ids.iter().all(is_gone).then_some(())
    });
    revoked.is_confirmed = is_over.await?.is_some();
    lines.iter().try_for_each(|line| print(line))?;
    Ok(revoked)
}

/// Names the binding of an escalation. It names the escalation itself if that has not exactly one.
fn resource(account: &Account<'_>, escalation: &Escalation) -> String {
    match (account.cluster_name_of(escalation), account.session.targets_of(escalation).as_slice()) {
        (Some(user), [target]) if escalation.state == "active" => target.resource(&user),
        _ => format!("Escalation/{}", escalation.id),
    }
}

async fn end_in_cluster(session: &Session, role: &HeldRole) -> anyhow::Result<()> {
    let binding = role.binding.as_ref();
    let place =
        &binding.context("that takes Charter and the connector, or an administrator of the cluster")?.place;
    let bindings = session.cluster.bindings(place.namespace.as_deref());
    unless_gone(bindings.delete(&place.name, &DeleteParams::default()).await)?;
    if !role.escalations.is_empty() {
        // The connector notices a deletion by itself, unless it is away until the lease has ended.
        match session.cluster.mark_ended(&role.escalations).await {
            Err(error) if has_code(&error, 403) => {}
            marked => marked?,
        }
    }
    print(&format!(
        "✓ Revoked  {}/{}  ({} → {})",
        place.binding_kind(),
        place.name,
        role.requester,
        role.role
    ))
}
