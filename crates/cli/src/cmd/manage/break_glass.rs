//! What a user did while they used break-glass, printed for the reviewer of that use.

use crate::{
    app::App,
    client::Client,
    cmd::history::{audit::unknown_changes, audit_sentences::sentence_of, decisions},
    exit::{Outcome, ResultExt},
    output::{Format, OWN_ROWS, TableLayout, column},
};
use charter_api_types::{AuditEntry, Escalation};
use serde_json::json;

const ROWS_MAX: usize = 500;

const CHANGE: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[column("RECORDED", "/recorded_at"), column("WHAT", "/what"), column("REASON", "/reason")],
    name: "/what",
    view: None,
};

/// Prints nothing for another kind of escalation, and for a caller who may not review the use.
pub(super) async fn print_activity(app: &App, client: &Client, escalation: &Escalation) -> Outcome<()> {
    if app.out.format() != Format::Table || !escalation.rules.break_glass || escalation.activated_at.is_none()
    {
        return Ok(());
    }
    let Escalation { id, user, scope, .. } = escalation;
    let changes = match client.list(&format!("/escalations/{id}/changes"), &[], ROWS_MAX).await {
        Err(failure) if matches!(failure.status, Some(403 | 409)) => return Ok(()),
        found => found?,
    };
    let place =
        if scope == "global" { String::new() } else { format!(", as far as the grant on {scope} reached") };
    app.out.line(&format!("\nWhat {user} changed in Charter in that time{place}:"))?;
    changes.unknown.iter().try_for_each(|span| app.out.line(&unknown_changes(span)))?;
    if changes.has_more {
        app.out.line(&format!("Only the newest {ROWS_MAX} are listed."))?;
    }
    let entries: Vec<AuditEntry> =
        serde_json::from_value(changes.rows.into()).context("understand the history")?;
    let row = |it: &AuditEntry| json!({"recorded_at": it.recorded_at, "what": sentence_of(it), "reason": it.reason});
    app.out.rows(&CHANGE, &entries.iter().map(row).collect::<Vec<_>>())?;
    app.out.line(&format!("\nThe recorded checks of {user} in that time{place}:"))?;
    decisions::print_from(app, client, &format!("/escalations/{id}/decisions"), ROWS_MAX).await
}
