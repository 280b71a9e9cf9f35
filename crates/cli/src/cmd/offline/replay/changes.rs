//! `charter system replay diff` and `simulate`: which users gained and lost which permissions, and what commands would
//! do, from the log alone. Nothing is written, and the names of users stay encrypted.

use super::{
    as_of::scope_ref,
    change_rows::print_changes,
    counted, open_reader,
    simulation::{Simulated, read, simulate},
    source::{Log, LogSourceArgs},
    tool_failure,
};
use crate::{
    app::App,
    cmd::shared::{
        heading::{self, HeadingArgs},
        names::without_user_prefix,
        times::{now, parse_first_version, parse_last_version, parse_version},
    },
    exit::{Exit, Failure, Outcome, ResultExt},
    output::Format,
};
use charter_api_types::{
    AccessChange, Change, ChangeScope, Decision, DecisionReason, ScopeRef, SubjectKind, UserRef, Verdict,
};
use charter_events::{NameTag, PermissionKey};
use charter_http::views::past_names::PastNames;
use charter_policy::{Diff, DiffBound, DiffBounds, DiffChange, DiffFilter, DiffScope, Policy};
use charter_replay_tools::{
    Progress, ToolError,
    as_of::{HistoricalPolicy, as_of},
    diff::{Comparison, diff},
};
use charter_store::AsOf;
use serde_json::{Value, json};
use std::path::PathBuf;

/// A comparison on the caller's own machine may take longer than one on a server.
const STEPS_MAX: u64 = 100_000_000;

#[derive(Debug, clap::Args)]
pub(crate) struct DiffArgs {
    #[command(flatten)]
    source: LogSourceArgs,
    /// First version: an offset, a date, a time such as 2026-03-01T12:00:00Z, or how long ago, such as `12h` or `30d`
    #[arg(long, value_parser = parse_first_version, value_name = "OFFSET|TIME")]
    from: AsOf,
    /// Second version; a date means the end of that day in UTC [default: the end of the log]
    #[arg(long, value_parser = parse_last_version, value_name = "OFFSET|TIME")]
    to: Option<AsOf>,
    /// Only changes for this user. With `--file`, use their id
    #[arg(long)]
    user: Option<String>,
    /// Only changes on this object, as `type:id` such as server:s1, or `global` for platform-wide ones
    #[arg(long)]
    object: Option<String>,
    /// Only changes of this permission
    #[arg(long)]
    permission: Option<PermissionKey>,
    /// List a change for an administrator on each object instead of once
    #[arg(long)]
    every_place: bool,
    /// Fail if there are more changes than this
    #[arg(long, default_value_t = 100_000, value_name = "ROWS")]
    rows: usize,
}

#[derive(Debug, clap::Args)]
pub(crate) struct SimulateArgs {
    #[command(flatten)]
    source: LogSourceArgs,
    /// File with items of `POST /changes`, one a line, such as {"as": "01a2…", "grant": {"subject": "group:ops",
    /// "role": "operator", "scope": "folder:eu"}}; `-` is stdin. `as` is the id of the user who makes the change.
    /// Without it, permissions are not checked
    commands: PathBuf,
    /// Version: an offset, or a time such as 2026-03-01T12:00:00Z [default: the end of the log]
    #[arg(long, value_parser = parse_version, value_name = "OFFSET|TIME")]
    at: Option<AsOf>,
    /// Print at most this many changes
    #[arg(long, default_value_t = 100_000, value_name = "ROWS")]
    rows: usize,
}

pub(super) async fn run_diff(app: &App, args: DiffArgs) -> Outcome {
    let log = args.source.open(app).await?;
    if let Some(to) = args.to {
        log.warn_if_ended(app, to);
    }
    let done = compare(app, &args, &log).await;
    log.close().await;
    let Comparison { from, to, diff } = done?;
    if let Some(bound) = diff.ended_by {
        let what = match bound {
            DiffBound::Rows => format!("there are more than {} changes", args.rows),
            DiffBound::Steps => "the versions differ too much to compare them".to_owned(),
        };
        return Err(Failure::error(what).hint("select a part with `--user`, `--object` or `--permission`"));
    }
    let rows = access_changes(&from.policy, &to.policy, &diff);
    let end = |historical: &HistoricalPolicy| {
        let head = historical.version.head;
        json!({"policy_version": head.offset, "at": historical.version.now, "hash": head.hash})
    };
    if is_text_format(app) {
        heading::of_comparison(
            from.version.head.offset,
            from.version.now,
            to.version.head.offset,
            to.version.now,
        )
        .filter("user", args.user)
        .filter("object", args.object)
        .filter("permission", args.permission)
        .total(counted(rows.len(), "change"))
        .print(app, HeadingArgs::default())?;
        print_changes(app, &rows)?;
    } else {
        app.out.value(&json!({"from": end(&from), "to": end(&to), "changes": rows}), String::new)?;
    }
    Ok(Exit::Done)
}

async fn compare(app: &App, args: &DiffArgs, log: &Log) -> Outcome<Comparison> {
    let present = now();
    let last = args.to.unwrap_or(AsOf::Time(present));
    log.require_known(args.from)?;
    log.require_known(last)?;
    let is_named = args.user.is_some() || args.object.is_some();
    let newest = if is_named { log.newest_policy().await? } else { Policy::new() };
    let tags = match &args.user {
        Some(text) => log.tags_of_user(&newest, text).await?,
        None => Vec::new(),
    };
    let filter = |from: &HistoricalPolicy, to: &HistoricalPolicy| {
        let versions = [from.policy.version(), to.policy.version()];
        let mut past =
            PastNames::during(&newest, Some(versions[0].min(versions[1])..=versions[0].max(versions[1])));
        let filter = filter_of(args, &mut past, &tags, [&from.policy, &to.policy])?;
        past.reused.iter().for_each(|name| app.out.warn(&heading::other_holders(name)));
        Ok(filter)
    };
    let bounds = DiffBounds { rows_max: args.rows, steps_max: STEPS_MAX };
    let bar = app.out.progress("replaying", None);
    let done = diff(log.store(), args.from, last, present, filter, bounds, |Progress { at, .. }| {
        bar.set_position(at.get())
    })
    .await;
    bar.finish();
    done.map_err(DiffError::into_failure)
}

/// The user and the object must exist in one of the two compared versions.
fn filter_of(
    args: &DiffArgs,
    past: &mut PastNames<'_>,
    tags: &[NameTag],
    compared: [&Policy; 2],
) -> Outcome<DiffFilter> {
    let missing =
        |kind: &str, text: &str| Failure::error(format!("there was no {kind} `{text}` in these versions"));
    let mut filter =
        DiffFilter { key: args.permission.clone(), every_place: args.every_place, ..DiffFilter::default() };
    if let Some(text) = &args.user {
        let user =
            past.user(without_user_prefix(text), tags).map_err(|error| Failure::error(error.to_string()))?;
        filter.user =
            Some(compared.iter().find_map(|it| it.user(user)).ok_or_else(|| missing("user", text))?.id);
    }
    if let Some(text) = &args.object {
        let scope = past.scope(text).map_err(|error| Failure::error(error.to_string()))?;
        if scope.object().is_some_and(|id| compared.iter().all(|it| it.object(id).is_none())) {
            return Err(missing("object", text));
        }
        filter.scope = Some(scope);
    }
    Ok(filter)
}

/// Why a comparison failed: an error in the log, or a filter that names something unknown.
enum DiffError {
    Tool(ToolError),
    Names(Failure),
}

impl DiffError {
    fn into_failure(self) -> Failure {
        match self {
            Self::Tool(error) => tool_failure(&error),
            Self::Names(failure) => failure,
        }
    }
}

impl From<ToolError> for DiffError {
    fn from(error: ToolError) -> Self {
        Self::Tool(error)
    }
}

impl From<Failure> for DiffError {
    fn from(failure: Failure) -> Self {
        Self::Names(failure)
    }
}

pub(super) async fn run_simulate(app: &App, args: SimulateArgs) -> Outcome {
    let commands = read(open_reader(&args.commands)?.as_mut())?;
    if commands.iter().any(|line| line.caller.is_none()) {
        app.out.warn(
            "The system gives the commands without `as`, so permissions are not checked. Add `\"as\": \"USER ID\"` to \
             check them.",
        );
    }
    let log = args.source.open(app).await?;
    let version = args.at.unwrap_or_else(|| AsOf::Time(now()));
    let bar = app.out.progress("replaying", None);
    let historical =
        as_of(log.store(), version, now(), |Progress { at, .. }| bar.set_position(at.get())).await;
    bar.finish();
    log.close().await;
    let historical = historical.map_err(|error| tool_failure(&error))?;
    let bounds = DiffBounds { rows_max: args.rows, steps_max: STEPS_MAX };
    let now = historical.version.now;
    let mut after = historical.policy.clone();
    let done = simulate(&mut after, now, &commands)?;
    let diff = historical.policy.diff(now, &after, now, &DiffFilter::default(), bounds);
    show(app, &historical, &done, &access_changes(&historical.policy, &after, &diff), diff.ended_by.is_none())
}

fn show(
    app: &App,
    historical: &HistoricalPolicy,
    done: &[Simulated],
    rows: &[AccessChange],
    complete: bool,
) -> Outcome {
    let lines: Vec<Value> = done.iter().map(line_json).collect::<Outcome<_>>()?;
    if is_text_format(app) {
        for line in done {
            match &line.outcome {
                Ok(events) if events.is_empty() => {
                    app.out.line(&format!("{}: {}: changes nothing", line.line, line.item))?
                }
                Ok(events) => {
                    let names: Vec<&str> = events.iter().map(|event| event.type_name()).collect();
                    app.out.line(&format!("{}: {}: {}", line.line, line.item, names.join(", ")))?;
                }
                Err(refusal) => {
                    let mark = app.out.mark("refused", false);
                    app.out.line(&format!("{}: {}: {mark}: {refusal}", line.line, line.item))?;
                }
            }
        }
        if !rows.is_empty() {
            app.out.line("")?;
            print_changes(app, rows)?;
        }
        if !complete {
            app.out.warn("The list is incomplete: there are more changes.");
        }
        app.out
            .note(&format!("Nothing was changed: simulated at version {}.", historical.version.head.offset));
    } else {
        let at = json!({"policy_version": historical.version.head.offset, "at": historical.version.now});
        let value = json!({"at": at, "commands": lines, "changes": rows, "complete": complete});
        app.out.value(&value, String::new)?;
    }
    let refused = done.iter().any(|line| line.outcome.is_err());
    Ok(if refused { Exit::Denied } else { Exit::Done })
}

fn line_json(line: &Simulated) -> Outcome<Value> {
    let mut value = json!({"line": line.line, "command": line.item});
    let (name, details) = match &line.outcome {
        Ok(events) => {
            let events = events.iter().map(|event| {
                let payload = event.encode().context("write an event")?;
                let payload: Value = serde_json::from_slice(&payload).context("write an event")?;
                Ok(json!({"type": event.type_name(), "payload": payload}))
            });
            ("events", Value::from(events.collect::<Outcome<Vec<Value>>>()?))
        }
        Err(refusal) => {
            let code = refusal.code.as_str();
            let field = &refusal.field;
            let detail = &refusal.detail;
            let missing = &refusal.missing;
            ("refused", json!({"code": code, "field": field, "detail": detail, "missing": missing}))
        }
    };
    if let Some(members) = value.as_object_mut() {
        members.insert(name.to_owned(), details);
    }
    Ok(value)
}

fn is_text_format(app: &App) -> bool {
    matches!(app.out.format(), Format::Table | Format::Name)
}

/// Converts the changes to the API's type, but without the names of users, which the log encrypts.
fn access_changes(before: &Policy, after: &Policy, diff: &Diff) -> Vec<AccessChange> {
    let place = |scope| scope_ref(&[after, before], scope);
    let decision = |made: &charter_policy::Decision| Decision {
        allowed: made.allowed(),
        verdict: if made.allowed() { Verdict::Allow } else { Verdict::Deny },
        reason_code: reason(made.because),
        scope: made.scope.map(place),
        subject: made.subject.map(|subject| match subject {
            charter_policy::SubjectKind::User => SubjectKind::User,
            charter_policy::SubjectKind::Group => SubjectKind::Group,
        }),
        grants: made.grants.to_vec(),
        policy_version: made.version,
        at: made.at,
        does_not_apply: false,
        ceilings: Vec::new(),
        unregistered: false,
        parent_differs: false,
    };
    let rows = diff.rows.iter().filter_map(|row| {
        let scope = match row.scope {
            DiffScope::Everywhere => ChangeScope::Everywhere,
            DiffScope::At(scope) => match place(scope) {
                ScopeRef::Global => ChangeScope::Global,
                ScopeRef::Object { object } => ChangeScope::Object { object },
                ScopeRef::Hidden => return None,
            },
        };
        Some(AccessChange {
            does_not_apply: !row.applies(before, after),
            user: UserRef {
                id: row.user,
                username: None,
                display_name: None,
                external_id: None,
                deleted: false,
            },
            permission: row.key.clone(),
            scope,
            change: match row.change {
                DiffChange::Gained => Change::Gained,
                DiffChange::Lost => Change::Lost,
            },
            before: decision(&row.before),
            after: decision(&row.after),
        })
    });
    rows.collect()
}

const fn reason(why: charter_policy::DecisionReason) -> DecisionReason {
    match why {
        charter_policy::DecisionReason::Administrator => DecisionReason::Administrator,
        charter_policy::DecisionReason::Grant => DecisionReason::Grant,
        charter_policy::DecisionReason::NotSet => DecisionReason::NotSet,
        charter_policy::DecisionReason::InactiveSubject => DecisionReason::InactiveSubject,
        charter_policy::DecisionReason::Ceiling => DecisionReason::Ceiling,
        charter_policy::DecisionReason::UnknownPermission => DecisionReason::UnknownPermission,
        charter_policy::DecisionReason::TokenTooNarrow => DecisionReason::TokenTooNarrow,
    }
}
