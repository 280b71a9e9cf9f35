//! Requests an escalation, and waits until the cluster has it.

use super::{
    account::Account,
    direct,
    session::{Session, Whose},
};
use crate::{
    charter::{CharterError, time},
    connector::end_in_cluster,
    program::{print, warn},
    settings::{Seconds, scope_text},
    status::{State, Status},
};
use anyhow::{Context, bail};
use charter_api_types::Escalation;
use charter_events::suggested_command;
use k8s_openapi::jiff::Timestamp;
use serde_json::json;

const HINT: &str = "`kubectl escalate targets` lists what you may ask for";

#[derive(Debug, clap::Args)]
pub(super) struct Request {
    /// The role
    #[arg(long, value_name = "ROLE")]
    to: String,
    /// How long, such as 30m or 1h30m. A duration above the maximum is shortened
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
    /// Create the binding yourself, without Charter and the connector; that raises an alarm too
    #[arg(long)]
    direct: bool,
}

pub(super) async fn run(session: &Session, request: Request) -> anyhow::Result<()> {
    if request.direct || session.settings.standalone {
        let ticket = request.ticket.map(|ticket| format!("{ticket}: ")).unwrap_or_default();
        return direct::run(session, &request.to, request.duration, &(ticket + &request.reason)).await;
    }
    let account = Account::open(session).await.inspect_err(|_| suggest_direct(session))?;
    through_charter(&account, &request).await.inspect_err(|error| {
        if matches!(error.downcast_ref(), Some(CharterError::Unreachable { .. })) {
            suggest_direct(session);
        }
    })
}

fn suggest_direct(session: &Session) {
    if session.settings.direct.is_some() {
        warn("hint: in an emergency, `--direct` escalates without Charter and the connector");
    }
}

async fn through_charter(account: &Account<'_>, request: &Request) -> anyhow::Result<()> {
    let session = account.session;
    account.require_same_user().await?;
    account.link().await?;
    end_those_that_the_cluster_ended(account).await?;
    let escalation = submit(account, request).await?;
    let user = &session.user.name;
    let role = session.roles_of(&escalation);
    let scope = session.settings.scope_in_cluster(&escalation.scope);
    if escalation.state != "active" {
        print(&format!("✓ Requested  requester={user}  role={role}  scope={scope}"))?;
        let command = suggested_command!("charter escalate approve {}", escalation.id);
        return print(&format!("  It waits for approval: {command}"));
    }
    let end = end_in_cluster(&session.settings, &escalation);
    if escalation.seconds < request.duration.0 || end.as_second() < time(escalation.ends_at).as_second() {
        let maximum = Seconds(escalation.seconds).min(session.settings.max_duration);
        warn(&format!("warning: the maximum shortens it to {maximum}"));
    }
    let status = wait_for_binding(account, &escalation).await?;
    print(&format!("✓ Escalated  requester={user}  role={role}  scope={scope}  expires={end}"))?;
    for target in session.targets_of(&escalation) {
        print(&format!("  Resource: {}", target.resource(user)))?;
        if let Some(account) = target.impersonated() {
            print(&format!("  Use it with: kubectl --as={account} COMMAND"))?;
            print("  Or without that flag in: kubectl escalate shell")?;
        }
    }
    if status.bindings.values().any(|seen| seen.escalations.contains(&escalation.id) && !seen.has_job) {
        warn("warning: it has no Job, so it ends on time only while the connector runs");
    }
    Ok(())
}

/// Charter does not know the maximum of the cluster, and would refuse a new escalation while the old one is active.
async fn end_those_that_the_cluster_ended(account: &Account<'_>) -> anyhow::Result<()> {
    let session = account.session;
    let ended = session.cluster.status().await?.ended;
    let open = account.open_escalations(&Whose::User(session.user.name.clone())).await?;
    for escalation in open.iter().filter(|escalation| escalation.state == "active") {
        let end = end_in_cluster(&session.settings, escalation);
        if end.as_second() < time(escalation.ends_at).as_second() && end <= Timestamp::now() {
            account.revoke(escalation.id, "the maximum of the cluster has ended it").await?;
        } else if ended.contains(&escalation.id) {
            account.revoke(escalation.id, "it was ended in the cluster").await?;
        }
    }
    Ok(())
}

async fn submit(account: &Account<'_>, request: &Request) -> anyhow::Result<Escalation> {
    let session = account.session;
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
    match account.charter.post("/escalations", body).await {
        Err(CharterError::Refused { code, .. }) if code == "not_eligible" => {
            bail!("you may not escalate to `{}` in {scope}: {HINT}", request.to)
        }
        result => Ok(result?),
    }
}

/// An escalation that the cluster refuses is ended, so that it does not begin later unnoticed.
async fn wait_for_binding(account: &Account<'_>, escalation: &Escalation) -> anyhow::Result<Status> {
    let id = escalation.id;
    let is_decided =
        |status: &Status| status.escalations.get(&id).is_some_and(|state| *state != State::Changing);
    let status =
        account.session.wait_for(|status| Some(status).filter(is_decided)).await?.unwrap_or_default();
    let cause = match status.escalations.get(&id) {
        Some(State::Bound) => return Ok(status),
        Some(State::Refused(cause)) => cause,
        _ => {
            suggest_direct(account.session);
            "the connector made no binding in time: `charter-kubernetes check` says why"
        }
    };
    let revoked = account.revoke(id, &format!("{cause:.900}")).await;
    revoked.with_context(|| format!("{cause}; and the escalation {id} can't be ended"))?;
    bail!("you are not escalated: {cause}")
}
