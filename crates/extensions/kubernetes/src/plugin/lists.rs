//! `status` and `targets`.

use super::{
    account::Account,
    direct,
    held::Held,
    session::{Session, Whose},
};
use crate::{
    cluster::has_code,
    connector::end_in_cluster,
    program::print,
    settings::{Seconds, Target},
};
use anyhow::ensure;
use charter_api_types::{Eligibility, EscalationRules};
use k8s_openapi::jiff::Timestamp;
use std::collections::BTreeMap;

/// Lists Charter's escalations with what the cluster has of them, and then what only the cluster has.
pub(super) async fn status(session: &Session, whose: &Whose) -> anyhow::Result<()> {
    let account = Account::open_if_possible(session).await;
    let mut held = Held::read(session, whose).await?;
    let now = held.now;
    let left = |end: Timestamp| match u32::try_from(end.duration_since(now).as_secs()) {
        Ok(seconds) => Seconds(seconds).to_string(),
        Err(_) => "overdue".to_owned(),
    };
    let mut rows = Vec::new();
    if let Some(account) = &account {
        let open = account.open_escalations(whose).await?;
        for escalation in &open {
            let end = (escalation.state == "active").then(|| end_in_cluster(&session.settings, escalation));
            let is_held = held.has(escalation.id);
            let remaining = match end {
                Some(end) if is_held => left(end),
                Some(_) => String::new(),
                None => escalation.state.clone(),
            };
            rows.push([
                account.requester_of(escalation),
                session.roles_of(escalation),
                session.settings.scope_in_cluster(&escalation.scope),
                end.map(|end| end.to_string()).unwrap_or_default(),
                remaining,
                if is_held { "yes" } else { "no" }.to_owned(),
            ]);
        }
        held.roles.retain(|role| !open.iter().any(|escalation| role.escalations.contains(&escalation.id)));
    }
    for role in held.roles {
        let state = match role.binding {
            Some(binding) if binding.is_direct && !session.settings.standalone => "yes, directly",
            _ if account.is_some() && !role.escalations.is_empty() => "yes, but Charter does not list it",
            _ => "yes",
        };
        let until = format!("{:.0}", role.until);
        rows.push([role.requester, role.role, role.scope, until, left(role.until), state.to_owned()]);
    }
    let if_empty = match account {
        _ if held.is_partial => "No active escalations that you may see.",
        None if !session.settings.standalone => "No active escalations in the cluster.",
        _ => "No active escalations.",
    };
    table(["REQUESTER", "ROLE", "SCOPE", "EXPIRES AT", "REMAINING", "IN CLUSTER"], rows, if_empty)
}

pub(super) async fn targets(session: &Session) -> anyhow::Result<()> {
    let settings = &session.settings;
    let account = Account::open_if_possible(session).await;
    let mut offers = Offers { session, rows: Vec::new(), descriptions: BTreeMap::new() };
    if let Some(account) = &account {
        account.require_same_user().await?;
        let targets = settings.targets();
        for eligibility in account.charter.list::<Eligibility>("/user/me/eligibilities").await? {
            offers.add_eligibility(&targets, eligibility).await?;
        }
        if !offers.rows.is_empty() {
            account.link().await?;
        }
    }
    for target in settings.direct_targets() {
        if direct::may_use(session, &target).await? {
            offers
                .add(&target, settings.direct_maximum(), if settings.standalone { "" } else { "--direct" })
                .await?;
        }
    }
    let mut rows = offers.rows;
    rows.retain(|[_, scope, ..]| session.selects(scope));
    rows.sort();
    rows.dedup();
    ensure!(
        account.is_some() || settings.standalone || !rows.is_empty(),
        "you can't escalate without Charter"
    );
    table(
        ["TARGET", "SCOPE", "DESCRIPTION", "MAX DURATION", "NEEDS"],
        rows,
        "You may not escalate to any role.",
    )
}

struct Offers<'a> {
    session: &'a Session,
    rows: Vec<[String; 5]>,
    /// Many namespaces offer the same ClusterRole.
    descriptions: BTreeMap<String, String>,
}

impl Offers<'_> {
    async fn add_eligibility(&mut self, targets: &[Target], eligibility: Eligibility) -> anyhow::Result<()> {
        let settings = &self.session.settings;
        let maximum =
            eligibility.rules.max_seconds.map_or(settings.max_duration, Seconds).min(settings.max_duration);
        let needs = needs(&eligibility.rules);
        let reached: Vec<&Target> =
            targets.iter().filter(|target| settings.reaches(&eligibility.scope, target)).collect();
        if reached.iter().any(|target| target.charter_role() == eligibility.role) {
            for target in reached.iter().filter(|target| target.charter_role() == eligibility.role) {
                self.add(target, maximum, &needs).await?;
            }
            return Ok(());
        }
        // It may be a role of Charter that holds several of the cluster's.
        for target in reached {
            self.rows.push([
                eligibility.role.clone(),
                target.scope(),
                String::new(),
                maximum.to_string(),
                needs.clone(),
            ]);
        }
        Ok(())
    }

    async fn add(&mut self, target: &Target, maximum: Seconds, needs: &str) -> anyhow::Result<()> {
        let key = if target.kind == "Role" {
            format!("{}/{}", target.scope(), target.role)
        } else {
            target.role.clone()
        };
        if !self.descriptions.contains_key(&key) {
            let role = match self.session.cluster.role(target).await {
                Err(error) if has_code(&error, 403) => None,
                role => role?,
            };
            self.descriptions.insert(key.clone(), role.and_then(|role| role.description).unwrap_or_default());
        }
        let description = self.descriptions.get(&key).cloned().unwrap_or_default();
        self.rows.push([
            target.role.clone(),
            target.scope(),
            description,
            maximum.to_string(),
            needs.to_owned(),
        ]);
        Ok(())
    }
}

fn needs(rules: &EscalationRules) -> String {
    let needs = [
        rules.break_glass.then_some("--break-glass"),
        rules.ticket_required.then_some("--ticket"),
        (rules.approvals.unwrap_or(0) > 0).then_some("approval"),
        rules.requires_proof.then_some("a fresh proof"),
    ];
    needs.into_iter().flatten().collect::<Vec<_>>().join(", ")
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
