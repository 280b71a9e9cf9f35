//! Access checks and searches: `check`, `why`, `who`, `what`, `where`. Exit code 0 means yes, 3 means no. A permission
//! or object that does not exist is an error, never a no.

use crate::{
    app::App,
    client::{ApiResponse, Client},
    cmd::shared::{
        args::{AsOfArgs, LimitArgs},
        eligible_access,
        lists::note_more,
        names::{parse_permission, parse_selection, without_user_prefix},
        object_names::resolve_optional,
        period_report::{PeriodArgs, PeriodReport},
        table_layouts::{ALLOWED_USER, CEILING, EFFECTIVE, GRANT, OBJECT_REF},
        values::counted,
    },
    example::example,
    exit::{Exit, Failure, Outcome},
    output::{Format, rows_of},
};
use charter_api_types::{
    AllowedObjectsRequest, AllowedObjectsResponse, CheckRequest, Decision, DecisionReason, EffectiveRequest,
    EffectiveResponse, EligibleAccess, Explanation, PermissionState, WhoCanRequest, WhoCanResponse,
};
use charter_events::{PermissionKey, suggested_command};
use charter_policy::periods::PermissionSelection;
use serde::Serialize;
use serde_json::Value;

/// The number of rows requested at once.
const PAGE_ROWS: u16 = 500;
const DOES_NOT_APPLY: &str = "the permission does not apply to this type of object";

#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter check alice minecraft.server.restart server:survival"]))]
pub(crate) struct Check {
    /// Username, external id or id; `me` is you
    pub(super) user: String,
    /// Permission, such as minecraft.server.restart
    #[arg(value_parser = parse_permission::<PermissionKey>)]
    pub(super) permission: PermissionKey,
    /// Object as `type:id`, such as server:s1 [default: platform-wide]
    pub(super) object: Option<String>,
    /// The container that holds the object, such as project:7. With it, the object need not be registered
    #[arg(long, value_name = "CONTAINER", requires = "object")]
    pub(super) parent: Option<String>,
    /// Treat the object as a private row, which has nothing from the containers above it
    #[arg(long, requires = "object")]
    pub(super) private: bool,
    #[command(flatten)]
    pub(super) as_of: AsOfArgs,
}

#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter who minecraft.server.restart server:survival",
    "charter who minecraft.server.restart server:survival --from 2026-03-01 --to 2026-03-31",
    "charter who 'minecraft.*' folder:eu --contents --from 30d",
    "charter who privileged --from 90d",
]))]
pub(crate) struct Who {
    /// Permission, such as minecraft.server.restart. With `core.audit.read`, also a wildcard, `role:SLUG` for any
    /// permission of a role, or `privileged`
    #[arg(value_parser = parse_selection)]
    permission: PermissionSelection,
    /// Object as `type:id`, such as server:s1 [default: platform-wide]
    object: Option<String>,
    /// List only the users who may escalate to a role with the permission
    #[arg(long)]
    eligible: bool,
    /// List only the users who had this second permission at the same time. Needs `core.audit.read`
    #[arg(long, value_name = "KEY", value_parser = parse_permission::<PermissionKey>)]
    with: Option<PermissionKey>,
    #[command(flatten)]
    limit: LimitArgs,
    #[command(flatten)]
    as_of: AsOfArgs,
    #[command(flatten)]
    period: PeriodArgs,
}

#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter what alice server:survival", "charter what alice --all"]))]
#[command(mut_arg("limit", |limit| limit.requires("from")))]
pub(crate) struct What {
    /// Username, external id or id; `me` is you
    user: String,
    /// Object as `type:id`, such as server:s1 [default: `--all`; with `--unset` or `-o`, platform-wide]
    object: Option<String>,
    /// Report all access of the user, and why: groups, grants, permissions on each object, owned objects and tokens
    #[arg(long, conflicts_with_all = ["object", "unset"])]
    all: bool,
    /// Also list permissions that are not set
    #[arg(long)]
    unset: bool,
    #[command(flatten)]
    as_of: AsOfArgs,
    #[command(flatten)]
    period: PeriodArgs,
    /// With `--from`: only this permission, those of a wildcard or of `role:SLUG`, or `privileged`
    #[arg(long, value_name = "KEY", value_parser = parse_selection, requires = "from")]
    permission: Option<PermissionSelection>,
    #[command(flatten)]
    limit: LimitArgs,
}

/// On which objects a user may do something.
#[derive(Debug, clap::Args)]
#[command(after_help = example(&["charter where alice minecraft.server.restart server"]))]
pub(crate) struct Where {
    /// Username, external id or id; `me` is you
    user: String,
    /// Permission, such as minecraft.server.restart
    #[arg(value_parser = parse_permission::<PermissionKey>)]
    permission: PermissionKey,
    /// Type of the objects, such as server
    object_type: String,
    #[command(flatten)]
    limit: LimitArgs,
    #[command(flatten)]
    as_of: AsOfArgs,
}

/// Returns the user for the API, which takes no user at all for the caller.
pub(super) fn user_unless_me(user: &str) -> Option<String> {
    (user != "me").then(|| without_user_prefix(user).to_owned())
}

const fn exit_code(decision: &Decision) -> Exit {
    if decision.allowed && !decision.does_not_apply { Exit::Done } else { Exit::Denied }
}

impl Check {
    async fn send(self, app: &App, path: &str) -> Outcome<ApiResponse> {
        let client = app.client()?;
        let mut request = CheckRequest::new(self.permission);
        request.user = user_unless_me(&self.user);
        request.object = resolve_optional(&client, self.object).await?;
        request.parent = resolve_optional(&client, self.parent).await?;
        request.private = (self.private || request.parent.is_some()).then_some(self.private);
        client.post_query(path, &self.as_of.query(), &request).await
    }
}

/// Notes that a decision is about no object, because the object may have been forgotten.
fn note_platform_wide(app: &App, is_platform_wide: bool) {
    if is_platform_wide && app.out.format() == Format::Table {
        app.out.note("Checked platform-wide, because no object is given.");
    }
}

/// Without this, a short list would read as all the access that there is.
fn note_only_platform_wide(app: &App, is_platform_wide: bool) {
    if is_platform_wide {
        app.out.note("Only platform-wide access is listed. For access on an object or a folder, name it.");
    }
}

pub(crate) async fn check(app: &App, args: Check) -> Outcome {
    let is_platform_wide = args.object.is_none();
    let is_private = args.private;
    let answer = args.send(app, "/check").await?;
    let decision: Decision = answer.parse()?;
    app.out.value(&answer.body, || yes_or_no(app, &decision))?;
    if decision.unregistered && app.out.format() == Format::Table {
        app.out.note(if is_private {
            "The object is not registered, and as a private row it inherits nothing."
        } else {
            "The object is not registered, so it inherits from the stated parent."
        });
    }
    if decision.parent_differs && app.out.format() == Format::Table {
        app.out
            .note("The object is registered in another parent, so the stated parent can take access away.");
    }
    note_platform_wide(app, is_platform_wide);
    Ok(exit_code(&decision))
}

pub(super) async fn explain(app: &App, args: Check) -> Outcome {
    let is_platform_wide = args.object.is_none();
    let how_to_ask = args.object.as_ref().filter(|_| args.as_of.is_now()).map(|object| {
        format!(
            "To ask for it: {command}",
            command = suggested_command!("charter request ask {} -p {}", object, args.permission)
        )
    });
    let answer = args.send(app, "/explain").await?;
    let explanation: Explanation = answer.parse()?;
    for warning in &explanation.warnings {
        app.out.warn(&format!("warning: {warning}"));
    }
    let decision = explanation.decision;
    let summary = if decision.does_not_apply { DOES_NOT_APPLY } else { &explanation.summary };
    app.out.value(&answer.body, || format!("{}, {summary}", yes_or_no(app, &decision)))?;
    if app.out.format() == Format::Table && !decision.does_not_apply {
        if !explanation.ceilings.is_empty() {
            app.out.line("")?;
            app.out.rows(&CEILING, &rows_of(&explanation.ceilings))?;
        }
        let hidden_ceilings = decision.ceilings.len().saturating_sub(explanation.ceilings.len());
        if hidden_ceilings > 0 {
            app.out.note(&format!("Not shown: {} that you can't see.", counted(hidden_ceilings, "ceiling")));
        }
        let grants = rows_of(&explanation.grants);
        if !grants.is_empty() {
            app.out.line("")?;
            app.out.rows(&GRANT, &grants)?;
        }
        let hidden = decision.grants.len().saturating_sub(grants.len());
        if hidden > 0 {
            app.out.note(&format!("Not shown: {} that you can't see.", counted(hidden, "grant")));
        }
        if !explanation.overruled.is_empty() {
            app.out.line("\nOverruled:")?;
            app.out.rows(&GRANT, &rows_of(&explanation.overruled))?;
        }
        let asking_may_help = !decision.allowed
            && !decision.unregistered
            && !decision.parent_differs
            && !matches!(decision.reason_code, DecisionReason::Ceiling | DecisionReason::InactiveSubject)
            && explanation.token_allows != Some(false);
        if let Some(text) = how_to_ask.filter(|_| asking_may_help) {
            app.out.note(&text);
        }
    }
    note_platform_wide(app, is_platform_wide);
    Ok(exit_code(&decision))
}

fn yes_or_no(app: &App, decision: &Decision) -> String {
    match (decision.does_not_apply, decision.allowed) {
        (true, _) => app.out.mark("does not apply", false),
        (false, true) => app.out.mark("yes", true),
        (false, false) => app.out.mark("no", false),
    }
}

pub(crate) async fn who(app: &App, args: Who) -> Outcome {
    let permission = match &args.permission {
        PermissionSelection::Key(key) if args.period.from.is_none() && args.with.is_none() => key.clone(),
        _ => return who_in_periods(app, args).await,
    };
    let request = WhoCanRequest {
        permission,
        object: resolve_optional(&app.client()?, args.object).await?,
        limit: Some(PAGE_ROWS),
        cursor: None,
    };
    let query = PagedQuery { path: "/who-can", read: page_of_users, query: args.as_of.query() };
    let page = |cursor| WhoCanRequest { cursor, ..request.clone() };
    let rows_max = if args.eligible { 0 } else { args.limit.limit };
    let found = fetch_rows(&app.client()?, &query, rows_max, page).await?;
    note_only_platform_wide(app, request.object.is_none());
    if args.eligible {
        eligible_access::print_alone(app, &found.eligibilities)?;
        return Ok(Exit::Done);
    }
    app.out.incomplete_if(found.has_more).rows(&ALLOWED_USER, &found.rows)?;
    if found.has_more {
        note_more(app, args.limit.limit);
    }
    eligible_access::print_below(app, &found.eligibilities)?;
    Ok(Exit::Done)
}

/// Only periods answer a question about several permissions. Without `--from`, their span is one version.
async fn who_in_periods(app: &App, args: Who) -> Outcome {
    let Who { permission, object, eligible, with, limit, as_of, mut period } = args;
    if period.from.is_some() && !as_of.is_now() {
        return Err(Failure::usage("`--from` can't be combined with `--as-of`"));
    }
    if period.from.is_none() {
        period.from = as_of.version();
        period.to = as_of.version();
    }
    let report =
        PeriodReport { user: None, permission: Some(permission), with, eligible, object, period, limit };
    super::periods::run(app, report).await
}

pub(crate) async fn where_(app: &App, args: Where) -> Outcome {
    let request = AllowedObjectsRequest {
        user: user_unless_me(&args.user),
        permission: args.permission,
        object_type: args.object_type,
        limit: Some(PAGE_ROWS),
        cursor: None,
    };
    let query = PagedQuery { path: "/allowed-objects", read: page_of_objects, query: args.as_of.query() };
    let page = |cursor| AllowedObjectsRequest { cursor, ..request.clone() };
    let found = fetch_rows(&app.client()?, &query, args.limit.limit, page).await?;
    if found.has_omissions {
        note_incomplete(app);
    }
    app.out.incomplete_if(found.has_omissions || found.has_more).rows(&OBJECT_REF, &found.rows)?;
    if found.has_more {
        note_more(app, args.limit.limit);
    }
    Ok(Exit::Done)
}

pub(crate) async fn what(app: &App, args: What) -> Outcome {
    if args.period.from.is_some() {
        if args.all || args.unset || !args.as_of.is_now() {
            return Err(Failure::usage("`--from` can't be combined with `--as-of`, `--all` or `--unset`"));
        }
        let What { user, permission, object, period, limit, .. } = args;
        let report =
            PeriodReport { user: Some(user), permission, with: None, eligible: false, object, period, limit };
        return super::periods::run(app, report).await;
    }
    // Programs that read another format still get the platform-wide permissions.
    let is_open_question = args.object.is_none() && !args.unset && app.out.format() == Format::Table;
    if args.all || is_open_question {
        return super::review::run(app, &args.user, args.as_of).await;
    }
    let request = EffectiveRequest {
        user: user_unless_me(&args.user),
        object: resolve_optional(&app.client()?, args.object).await?,
    };
    let answer = app.client()?.inspect("/effective", &args.as_of.query(), &request).await?;
    let mut permissions = answer.parse::<EffectiveResponse>()?.permissions;
    permissions.retain(|it| !it.does_not_apply);
    let count = permissions.len();
    permissions.retain(|it| args.unset || it.state != PermissionState::NotSet);
    let rows = rows_of(&permissions);
    note_only_platform_wide(app, request.object.is_none());
    app.out.rows(&EFFECTIVE, &rows)?;
    if rows.len() < count {
        let hidden = counted(count - rows.len(), "other permission");
        app.out.note(&format!("Not set: {hidden}. `--unset` lists them."));
    }
    Ok(Exit::Done)
}

/// Fails if a response says that the permission is not one for the type of its objects.
pub(super) fn refuse_if_not_applicable(does_not_apply: bool) -> Outcome<()> {
    if does_not_apply {
        return Err(Failure::new(Exit::Denied, format!("does not apply: {DOES_NOT_APPLY}"))
            .hint("`charter application permission ls --type TYPE` lists the permissions that apply"));
    }
    Ok(())
}

/// Says that objects are missing from a list, also with `--quiet`.
pub(super) fn note_incomplete(app: &App) {
    app.out.warn("incomplete: objects on which you lack `core.decision.read` are left out");
}

/// A paged query: its route, the member that holds the rows, and its parameters.
struct PagedQuery {
    path: &'static str,
    read: fn(&ApiResponse) -> Outcome<QueryPage>,
    query: Vec<(&'static str, String)>,
}

/// One page of a query.
struct QueryPage {
    rows: Vec<Value>,
    next: Option<String>,
    complete: bool,
    eligibilities: EligibleAccess,
}

fn page_of_users(response: &ApiResponse) -> Outcome<QueryPage> {
    let WhoCanResponse { users, next, eligibilities, does_not_apply, .. } = response.parse()?;
    refuse_if_not_applicable(does_not_apply)?;
    Ok(QueryPage {
        rows: rows_of(&users),
        next,
        complete: true,
        eligibilities: eligibilities.unwrap_or_default(),
    })
}

fn page_of_objects(response: &ApiResponse) -> Outcome<QueryPage> {
    let AllowedObjectsResponse { objects, next, complete, does_not_apply, .. } = response.parse()?;
    refuse_if_not_applicable(does_not_apply)?;
    Ok(QueryPage { rows: rows_of(&objects), next, complete, eligibilities: EligibleAccess::default() })
}

/// What the pages of a query hold.
struct FoundRows {
    rows: Vec<Value>,
    has_more: bool,
    /// Whether the server left out rows that the caller may not know.
    has_omissions: bool,
    eligibilities: EligibleAccess,
}

/// Requests pages until there are no more, or enough rows were read.
async fn fetch_rows<R: Serialize>(
    client: &Client,
    query: &PagedQuery,
    rows_max: usize,
    request: impl Fn(Option<String>) -> R,
) -> Outcome<FoundRows> {
    let mut rows = Vec::new();
    let mut cursor: Option<String> = None;
    let mut has_omissions = false;
    let mut eligibilities = EligibleAccess::default();
    loop {
        let is_first = cursor.is_none();
        let page = (query.read)(&client.inspect(query.path, &query.query, &request(cursor)).await?)?;
        if is_first {
            eligibilities = page.eligibilities;
        }
        has_omissions |= !page.complete;
        rows.extend(page.rows);
        cursor = page.next;
        if cursor.is_none() || rows.len() >= rows_max {
            let has_more = cursor.is_some() || rows.len() > rows_max;
            rows.truncate(rows_max);
            return Ok(FoundRows { rows, has_more, has_omissions, eligibilities });
        }
    }
}
