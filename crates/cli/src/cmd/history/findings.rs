//! `charter audit findings`: lists access that is probably not needed, and fixes it after a preview.

use crate::{
    app::App,
    client::{ApiResponse, Client, typed},
    cmd::shared::{
        args::{ConfirmArgs, LimitArgs},
        decision_log_text::what_is_missing,
        heading::{Heading, HeadingArgs},
        previews::{preview_text, show_preview},
        row_words::{content_name, scope_name},
        values::counted,
    },
    example::example,
    exit::{Exit, Failure, Outcome, ResultExt},
    output::{TableLayout, column, with_members},
};
use charter_api_types::{Finding, FindingKind, FindingList, FixStep, LeaverFinding, PreviewResponse};
use charter_events::Pattern;
use reqwest::Method;
use serde_json::{Value, json};

const ROWS_PER_REQUEST: usize = 500;

const FINDING: TableLayout = TableLayout {
    of: "Finding",
    columns: &[
        column("FINDING", "/id"),
        column("TO", "/to"),
        column("WHAT", "/what"),
        column("ON", "/on"),
        column("UNUSED", "/unused").if_set(),
        column("DAYS USED", "/days_used").if_set(),
    ],
    name: "/id",
    view: Some(in_words),
};

const LEAVER_FINDING: TableLayout = TableLayout {
    of: "LeaverFinding",
    columns: &[
        column("FINDING", "/kind"),
        column("ABOUT", "/user/username /user/id /group/slug"),
        column("COUNT", "/count").if_set(),
        column("ACCOUNTS", "/accounts").if_set(),
        column("NEXT STEP", "/next_step"),
        column("REFUSAL", "/refusal/detail").if_set(),
    ],
    name: "/user/username /user/id /group/slug",
    view: Some(with_account_names),
};

#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter audit findings --days 90 --kind unused_grant"]))]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// How many days of recorded decisions to examine
    #[arg(long, global = true, default_value_t = 30, value_parser = clap::value_parser!(u16).range(1..=3650))]
    days: u16,
    /// Only findings of this kind
    #[arg(long, value_parser = FindingKind::ALL.map(FindingKind::as_str))]
    kind: Option<String>,
    #[command(flatten)]
    limit: LimitArgs,
    #[command(flatten)]
    heading: HeadingArgs,
}

#[derive(Debug, clap::Subcommand)]
enum Verb {
    /// List leavers who keep access, objects or working tokens, and the refused requests of directories
    Leavers(HeadingArgs),
    /// Show what the fix of a finding would do, and then do it
    #[command(after_help = example(&["charter audit findings fix unused_grant:019b6a3c-51e0-7d42-9a17-3c5e0f41b2c7"]))]
    Fix {
        /// Its id, as `charter audit findings` shows it
        finding: String,
        /// The group that approves, if the fix is an eligibility
        #[arg(long, value_name = "GROUP")]
        approvers: Option<String>,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(crate) async fn run(app: &App, args: Args) -> Outcome {
    let client = app.client()?;
    let mut query = vec![("days", args.days.to_string())];
    if let Some(Verb::Leavers(heading)) = args.verb {
        return list_leavers(app, &client, heading).await;
    }
    query.extend(args.kind.map(|kind| ("kind", kind)));
    let Some(Verb::Fix { finding, approvers, confirm }) = args.verb else {
        return list(app, &client, &query, args.limit.limit, args.heading).await;
    };
    query.push(("id", finding.clone()));
    query.extend(approvers.map(|group| ("approvers", group.trim_start_matches("group:").to_owned())));
    let page: FindingList = client.get("/findings", &query).await?.parse()?;
    let Some(found) = page.items.first() else {
        let days = counted(args.days, "day");
        return Err(Failure::error(format!("there is no finding `{finding}` for the last {days}"))
            .hint("`charter audit findings` lists them; give both commands the same `--days`"));
    };
    match found.fix.as_slice() {
        [] if found.needs_approvers => {
            Err(Failure::usage("this fix is an eligibility that needs approval")
                .hint("add `--approvers GROUP`"))
        }
        [] if found.kind == FindingKind::PasswordWithoutFactor => {
            Err(Failure::error("only this administrator can fix that")
                .hint("they run `charter account factor add`"))
        }
        [] => Err(Failure::error("this grant has no fix: no administrator would be left without it")),
        steps => fix(app, &client, steps, confirm.yes).await,
    }
}

async fn list(
    app: &App,
    client: &Client,
    filters: &[(&str, String)],
    rows_max: usize,
    args: HeadingArgs,
) -> Outcome {
    let mut heading = Heading::new("Which access is probably not needed?").query(filters);
    let mut rows = Vec::new();
    let mut cursor = None;
    loop {
        let mut query = filters.to_vec();
        query.push(("limit", (rows_max - rows.len()).clamp(1, ROWS_PER_REQUEST).to_string()));
        query.extend(cursor.clone().map(|cursor| ("cursor", cursor)));
        let page: FindingList = client.get("/findings", &query).await?.parse()?;
        if cursor.is_none() {
            let period =
                format!("Access as it is now, and its use in the last {}", counted(page.days, "day"));
            heading = heading.period_in_words(period).omissions(what_is_not_listed(&page));
        }
        rows.extend(page.items.iter().map(|item| json!(item)));
        cursor = page.next;
        if cursor.is_none() || rows.len() >= rows_max {
            break;
        }
    }
    heading.cut(cursor.is_some(), rows_max).print(app, args)?.rows(&FINDING, &rows)?;
    Ok(Exit::Done)
}

async fn list_leavers(app: &App, client: &Client, args: HeadingArgs) -> Outcome {
    // These findings don't depend on recorded decisions, so ask for as little else as possible.
    let query = [("days", "1".to_owned()), ("limit", "1".to_owned())];
    let page: FindingList = client.get("/findings", &query).await?.parse()?;
    let rows: Vec<Value> =
        page.leavers.iter().flat_map(|leavers| &leavers.items).map(|item| json!(item)).collect();
    let is_cut = page.leavers.as_ref().is_some_and(|leavers| leavers.count > rows.len() as u64);
    let mut heading = Heading::new("Which leavers still have access, objects or working tokens?");
    if let Some(leavers) = page.leavers.filter(|_| is_cut) {
        heading =
            heading.omission(format!("These are the first {} of {} findings.", rows.len(), leavers.count));
    }
    heading.print(app, args)?.incomplete_if(is_cut).rows(&LEAVER_FINDING, &rows)?;
    Ok(Exit::Done)
}

fn with_account_names(row: &Value) -> Outcome<Value> {
    let LeaverFinding { accounts, .. } = typed(row)?;
    let names = (!accounts.is_empty()).then(|| accounts.iter().map(ToString::to_string).collect());
    Ok(with_members(row, names.map(|names| ("accounts", names))))
}

fn what_is_not_listed(page: &FindingList) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(leavers) = &page.leavers {
        let findings = counted(leavers.count, "finding");
        lines.push(format!(
            "`charter audit findings leavers` lists {findings} about leavers and directories."
        ));
    }
    if !page.use_is_known {
        let days = counted(page.days, "day");
        lines
            .push(format!("Unused access was not looked for: that needs {days} of decisions without a gap."));
    }
    lines.extend(what_is_missing(&page.coverage));
    let followers = &page.followers;
    if !followers.permissions.is_empty() {
        let permissions: Vec<_> = followers.permissions.iter().map(Pattern::as_str).collect();
        lines.push(format!(
            "Followers may check `{}` locally, so their use is not known.",
            permissions.join("`, `")
        ));
    }
    if followers.permissions.contains(&Pattern::all()) && followers.log_reader_count > 0 {
        let names: Vec<_> = followers.log_readers.iter().map(ToString::to_string).collect();
        let users = counted(followers.log_reader_count, "user");
        lines.push(format!("  {users} read the log with a token, among them {}.", names.join(", ")));
        lines.push("  `charter serve --follower-permissions` says what they decide.".to_owned());
    }
    if page.grants_of_unknown_use > 0 {
        let grants = counted(page.grants_of_unknown_use, "grant");
        lines.push(format!(
            "The use of {grants} is not known: followers or Charter itself may have checked it."
        ));
    }
    if page.denies_not_examined > 0 {
        lines.push(format!(
            "Denies that were too large or too many to be examined: {}.",
            page.denies_not_examined
        ));
    }
    lines
}

fn in_words(row: &Value) -> Outcome<Value> {
    let Finding { id, grant, role, permissions, eligibility, user, days_used, .. } = typed(row)?;
    let subject = grant.as_ref().map(|it| &it.subject).or(eligibility.as_ref().map(|it| &it.subject));
    let role_name = role.as_ref().map(|it| &it.slug).or(eligibility.as_ref().map(|it| &it.role));
    let granted = grant.as_ref().and_then(|it| content_name(it.role.as_ref(), it.permissions.as_deref()));
    Ok(json!({
        "id": id,
        "to": subject.map(ToString::to_string).or(user.and_then(|user| user.username)),
        "what": role_name.map(|slug| format!("role {slug}")).or(granted),
        "on": eligibility.map(|it| it.scope).or(grant.map(|it| scope_name(&it.scope))),
        "unused": (role.is_some() && !permissions.is_empty()).then_some(permissions),
        "days_used": days_used,
    }))
}

/// A step of a fix, as the client sends it.
struct Change<'a> {
    method: Method,
    path: &'a str,
    seen: ApiResponse,
    body: Option<&'a Value>,
}

impl<'a> Change<'a> {
    fn of(step: &'a FixStep) -> Outcome<Self> {
        Ok(Self {
            method: step.method.parse::<Method>().context("understand the fix")?,
            path: step.path.trim_start_matches("/api/v1"),
            seen: ApiResponse::with_etag(step.if_match.clone()),
            body: step.body.as_ref(),
        })
    }
}

async fn fix(app: &App, client: &Client, steps: &[FixStep], is_confirmed: bool) -> Outcome {
    let changes = steps.iter().map(Change::of).collect::<Outcome<Vec<_>>>()?;
    for Change { method, path, seen, body } in &changes {
        let response = client.preview(method.clone(), path, Some(seen), *body).await?;
        if app.is_preview() {
            show_preview(app, &response.body)?;
            continue;
        }
        let preview: PreviewResponse = response.parse()?;
        app.out.warn(&preview_text(&preview));
    }
    if app.is_preview() {
        return Ok(Exit::Done);
    }
    app.confirm(is_confirmed, &format!("make {}", counted(steps.len(), "change")), "fix")?;
    for (number, Change { method, path, seen, body }) in (1..).zip(changes) {
        client.send_or_preview(method, path, Some(&seen), body.cloned()).await?;
        app.out.note(&format!("Made change {number} of {}.", steps.len()));
    }
    Ok(Exit::Done)
}
