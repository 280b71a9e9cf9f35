//! `status` and `targets`.

use super::session::Session;
use crate::{
    cluster::has_code,
    connector::end_in_cluster,
    program::print,
    settings::{Seconds, scope_text},
};
use charter_api_types::Eligibility;
use k8s_openapi::jiff::Timestamp;

pub(super) async fn status(session: &Session, of_all: bool) -> anyhow::Result<()> {
    let times = |end: Timestamp| {
        let left = u32::try_from(end.duration_since(Timestamp::now()).as_secs()).unwrap_or(0);
        (end.to_string(), Seconds(left).to_string())
    };
    let mut rows = Vec::new();
    for escalation in session.open_escalations(of_all).await? {
        let (end, left) = match escalation.state.as_str() {
            "active" => times(end_in_cluster(&session.settings, &escalation)),
            state => ("-".to_owned(), state.to_owned()),
        };
        rows.push([
            session.requester_of(&escalation),
            session.roles_of(&escalation),
            session.scope_of(&escalation),
            end,
            left,
        ]);
    }
    for record in session.taken_over(of_all).await?.into_iter().map(|binding| binding.record) {
        let (end, left) = times(record.expires_at);
        rows.push([record.requester, record.role, record.scope, end, left]);
    }
    table(["REQUESTER", "ROLE", "SCOPE", "EXPIRES AT", "REMAINING"], rows, "No active escalations.")
}

pub(super) async fn targets(session: &Session) -> anyhow::Result<()> {
    session.require_same_user().await?;
    let settings = &session.settings;
    let mut rows = Vec::new();
    let eligibilities: Vec<Eligibility> = session.charter.list("/user/me/eligibilities").await?;
    let targets = settings.targets();
    for eligibility in eligibilities.into_iter().filter(|eligibility| settings.has_scope(&eligibility.scope))
    {
        let scope = scope_text(eligibility.scope.strip_prefix(&settings.object(Some(""))));
        if !session.selects(&scope) {
            continue;
        }
        let target = targets
            .iter()
            .find(|target| target.object == eligibility.scope && target.charter_role() == eligibility.role);
        let role = match target {
            Some(target) => match session.cluster.role(target).await {
                Err(error) if has_code(&error, 403) => None,
                role => role?,
            },
            None => None,
        };
        let needs = [
            (eligibility.rules.break_glass, "--break-glass"),
            (eligibility.rules.ticket_required, "--ticket"),
            (eligibility.rules.approvals.unwrap_or(0) > 0, "approval"),
        ];
        let needs: Vec<&str> =
            needs.into_iter().filter_map(|(applies, what)| applies.then_some(what)).collect();
        let ceiling =
            eligibility.rules.max_seconds.map_or(settings.max_duration, Seconds).min(settings.max_duration);
        rows.push([
            target.map_or(eligibility.role, |target| target.role.clone()),
            scope,
            role.and_then(|role| role.description).unwrap_or_default(),
            ceiling.to_string(),
            needs.join(", "),
        ]);
    }
    rows.sort();
    table(
        ["TARGET", "SCOPE", "DESCRIPTION", "MAX DURATION", "NEEDS"],
        rows,
        "You may not escalate to any role.",
    )
}

/// Prints columns as kubectl does.
fn table<const N: usize>(head: [&str; N], rows: Vec<[String; N]>, if_empty: &str) -> anyhow::Result<()> {
    if rows.is_empty() {
        return print(if_empty);
    }
    let cell = |text: String| if text.is_empty() { "-".to_owned() } else { text.replace('\n', " ") };
    let rows: Vec<_> =
        [head.map(str::to_owned)].into_iter().chain(rows.into_iter().map(|row| row.map(cell))).collect();
    let mut widths = [0; N];
    for row in &rows {
        widths.iter_mut().zip(row).for_each(|(width, text)| *width = text.chars().count().max(*width));
    }
    rows.iter().try_for_each(|row| {
        let cells: Vec<String> =
            row.iter().zip(widths).map(|(text, width)| format!("{text:width$}")).collect();
        print(cells.join("   ").trim_end())
    })
}
