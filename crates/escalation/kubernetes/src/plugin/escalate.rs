//! Requests an escalation, and waits until the cluster has it.

use super::session::Session;
use crate::{
    charter::{CharterError, time},
    connector::end_in_cluster,
    program::{print, warn},
    settings::{Seconds, scope_text},
    status::State,
};
use anyhow::{Context, bail};
use charter_api_types::Escalation;
use k8s_openapi::jiff::Timestamp;
use serde_json::json;

const HINT: &str = "`kubectl escalate targets` lists what you may ask for";

#[derive(Debug, clap::Args)]
pub(super) struct Request {
    /// The role
    #[arg(long, value_name = "ROLE")]
    to: String,
    /// How long, such as 30m or 1h30m. More than the ceiling is shortened
    #[arg(long, allow_hyphen_values = true)]
    duration: Seconds,
    /// Why
    #[arg(long)]
    reason: String,
    /// A reference to another system, such as INC-42
    #[arg(long)]
    ticket: Option<String>,
    /// Use your eligibility for emergencies, which raises an alarm
    #[arg(long)]
    break_glass: bool,
}

pub(super) async fn run(session: &Session, request: Request) -> anyhow::Result<()> {
    session.require_same_user().await?;
    end_those_past_the_ceiling(session).await?;
    let escalation = submit(session, &request).await?;
    let user = &session.cluster_user;
    let role = session.roles_of(&escalation);
    let scope = session.scope_of(&escalation);
    if escalation.state != "active" {
        print(&format!("✓ Requested  requester={user}  role={role}  scope={scope}"))?;
        return print(&format!("  It waits for approval: charter escalate approve {}", escalation.id));
    }
    let end = end_in_cluster(&session.settings, &escalation);
    if escalation.seconds < request.duration.0 || end.as_second() < time(escalation.ends_at).as_second() {
        let ceiling = Seconds(escalation.seconds).min(session.settings.max_duration);
        warn(&format!("warning: the ceiling shortens it to {ceiling}"));
    }
    wait_for_binding(session, &escalation).await?;
    print(&format!("✓ Escalated  requester={user}  role={role}  scope={scope}  expires={end}"))?;
    for target in session.targets_of(&escalation) {
        print(&format!("  Resource: RoleBinding/{}", target.binding_name(user)))?;
        if let Some(account) = target.impersonated() {
            print(&format!("  Use it with: kubectl --as={account} COMMAND"))?;
        }
    }
    Ok(())
}

/// Charter does not know the ceiling of the cluster, and would refuse a new escalation while the old one is active.
async fn end_those_past_the_ceiling(session: &Session) -> anyhow::Result<()> {
    for escalation in session.open_escalations(false).await? {
        let end = end_in_cluster(&session.settings, &escalation);
        let now = Timestamp::now();
        if escalation.state == "active"
            && end.as_second() < time(escalation.ends_at).as_second()
            && end <= now
        {
            let reason = json!({"reason": "the ceiling of the cluster has ended it"});
            session
                .charter
                .post::<Escalation>(&format!("/escalations/{}/revoke", escalation.id), reason)
                .await?;
        }
    }
    Ok(())
}

async fn submit(session: &Session, request: &Request) -> anyhow::Result<Escalation> {
    let mut targets = session.settings.targets();
    targets.retain(|target| target.namespace == session.namespace);
    let scope = scope_text(session.namespace.as_deref());
    // Any other name may be a role of Charter that holds several of the cluster's.
    let role = targets
        .iter()
        .find(|target| target.role == request.to)
        .map_or(request.to.clone(), |target| target.charter_role());
    let body = json!({
        "role": role, "scope": session.settings.object(session.namespace.as_deref()),
        "seconds": request.duration.0,
        "reason": request.reason, "ticket": request.ticket, "break_glass": request.break_glass,
    });
    match session.charter.post("/escalations", body).await {
        Err(CharterError::Refused { code, .. }) if code == "not_eligible" => {
            bail!("you may not escalate to `{}` in {scope}: {HINT}", request.to)
        }
        result => Ok(result?),
    }
}

/// An escalation that the cluster refuses is ended, so that it does not begin later unnoticed.
async fn wait_for_binding(session: &Session, escalation: &Escalation) -> anyhow::Result<()> {
    let id = escalation.id;
    let state = session
        .wait_for(|mut status| status.escalations.remove(&id).filter(|state| *state != State::Changing));
    let cause = match state.await? {
        Some(State::Bound) => return Ok(()),
        Some(State::Refused(cause)) => cause,
        _ => "the connector made no binding in time: `charter-kubernetes check` says why".to_owned(),
    };
    let reason = json!({"reason": format!("{cause:.900}")});
    let revoked = session.charter.post::<Escalation>(&format!("/escalations/{id}/revoke"), reason).await;
    revoked.with_context(|| format!("{cause}; and the escalation {id} can't be ended"))?;
    bail!("you are not escalated: {cause}")
}
