//! `charter system replay as-of`: shows what was allowed at an earlier version, from the log alone.

use super::{
    counted,
    source::{Log, NamedLogSourceArgs},
    tool_failure,
};
use crate::{
    app::App,
    cmd::shared::{
        table_layouts::EFFECTIVE,
        times::{now, parse_version},
    },
    exit::{Exit, Failure, Outcome},
    output::{Format, OWN_ROWS, TableLayout, column},
};
use charter_api_types::{ObjectRef, ScopeRef};
use charter_events::{PermissionKey, Scope, UserId};
use charter_http::views::past_names::PastNames;
use charter_policy::{Decision, DecisionReason, EffectiveState, Page, Policy, SubjectKind, Verdict};
use charter_replay_tools::{
    Progress,
    as_of::{HistoricalPolicy, as_of},
};
use charter_store::AsOf;
use serde_json::{Value, json};

const ALLOWED_USER: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("USER", "/user"),
        column("USERNAME", "/username").if_set(),
        column("BECAUSE", "/because"),
        column("GRANTS", "/grants"),
    ],
    name: "/user",
    view: None,
};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Version: an offset, a time such as 2026-03-01T12:00:00Z, or how long ago, such as `12h` or `30d`
    #[arg(value_parser = parse_version, value_name = "VERSION")]
    at: AsOf,
    #[command(flatten)]
    source: NamedLogSourceArgs,
    /// List what this user may do. With `--permission`, check that (exit code 0 yes, 3 no). In an export, use their id
    #[arg(long)]
    user: Option<String>,
    /// List who has this permission, such as minecraft.server.restart
    #[arg(long, value_name = "KEY")]
    permission: Option<PermissionKey>,
    /// Object as `type:id`, such as server:s1 [default: platform-wide]
    #[arg(long, value_name = "OBJECT")]
    object: Option<String>,
}

pub(super) async fn run(app: &App, args: Args) -> Outcome {
    if args.object.is_some() && args.user.is_none() && args.permission.is_none() {
        return Err(Failure::usage("`--object` needs `--user` or `--permission`"));
    }
    let log = args.source.open(app).await?;
    let done = print_answer(app, &args, &log).await;
    log.close().await;
    done
}

async fn print_answer(app: &App, args: &Args, log: &Log) -> Outcome {
    log.require_known(args.at)?;
    let bar = app.out.progress("replaying", None);
    let historical =
        as_of(log.store(), args.at, now(), |Progress { at, .. }| bar.set_position(at.get())).await;
    bar.finish();
    let historical = historical.map_err(|error| tool_failure(&error))?;
    let head = historical.version.head;
    log.warn_if_ended(app, args.at);
    if args.user.is_none() && args.permission.is_none() {
        print_version(app, &historical)?;
        return Ok(Exit::Done);
    }
    app.out.note(&format!("As of version {}, {}.", head.offset, historical.version.now));
    let policy = &historical.policy;
    let scope = args.object.as_deref().map_or(Ok(Scope::Global), |text| find_object(policy, text))?;
    if let Some(key) = &args.permission
        && policy.permission(key.as_str()).is_none()
    {
        return Err(Failure::error(format!("the catalog had no permission `{key}` at this version")));
    }
    match (&args.user, &args.permission) {
        (Some(text), Some(key)) => {
            let user = find_user(log, policy, text).await?;
            print_decision(app, &policy.check(user, key, scope, historical.version.now))
        }
        (Some(text), None) => print_permissions(app, &historical, find_user(log, policy, text).await?, scope),
        (None, Some(key)) => print_allowed_users(app, log, &historical, key, scope).await,
        (None, None) => Ok(Exit::Done),
    }
}

/// Prints the version, and how much its policy contained.
fn print_version(app: &App, historical: &HistoricalPolicy) -> Outcome<()> {
    let head = historical.version.head;
    let policy = &historical.policy;
    let digest = hex::encode(policy.digest());
    let value = json!({
        "log_id": head.log_id,
        "version": head.offset,
        "at": historical.version.now,
        "recorded_at": head.recorded_at,
        "hash": head.hash,
        "state_digest": digest,
        "users": policy.user_count(),
        "groups": policy.group_count(),
        "roles": policy.role_count(),
        "objects": policy.object_count(),
        "grants": policy.grant_count(),
        "permissions": policy.permissions().count(),
    });
    app.out.value(&value, || {
        format!(
            "version {}  recorded {}  hash {}\nstate {digest}\n{}, {}, {}, {}, {}, {}",
            head.offset,
            head.recorded_at,
            head.hash,
            counted(policy.user_count(), "user"),
            counted(policy.group_count(), "group"),
            counted(policy.role_count(), "role"),
            counted(policy.object_count(), "object"),
            counted(policy.grant_count(), "grant"),
            counted(policy.permissions().count(), "permission"),
        )
    })
}

/// Finds an object by `type:id` or `type:external_id`, as of that version.
pub(super) fn find_object(policy: &Policy, text: &str) -> Outcome<Scope> {
    policy
        .resolve_object(text)
        .map(Scope::Object)
        .ok_or_else(|| Failure::error(format!("there was no object `{text}` at this version")))
}

/// Names a scope, as the first of these policies that contains it calls it.
pub(super) fn scope_ref(states: &[&Policy], scope: Scope) -> ScopeRef {
    let Scope::Object(id) = scope else { return ScopeRef::Global };
    let Some((state, view)) = states.iter().find_map(|state| Some((state, state.object(id)?))) else {
        return ScopeRef::Hidden;
    };
    let folders = state.ancestors(id).filter_map(|folder| state.object(folder));
    let mut path: Vec<_> = folders.map(|folder| Some(folder.name.to_string())).collect();
    path.reverse();
    let object = ObjectRef {
        id: view.id,
        object_type: view.object_type.clone(),
        container: view.has_container_type(),
        external_id: view.external_id.map_or_else(|| view.id.to_string(), ToString::to_string),
        name: view.name.to_string(),
        path,
    };
    ScopeRef::Object { object }
}

/// Finds the user who had a name at a version, or else the name's latest holder if they existed then.
async fn find_user(log: &Log, historical: &Policy, text: &str) -> Outcome<UserId> {
    let version = historical.version();
    let newest =
        if version == log.head_offset().await? { historical.clone() } else { log.newest_policy().await? };
    let user = log.find_user(&newest, &mut PastNames::during(&newest, Some(version..=version)), text).await?;
    let missing = || Failure::error(format!("there was no user `{text}` at this version"));
    Ok(historical.user(user).ok_or_else(missing)?.id)
}

fn print_decision(app: &App, decision: &Decision) -> Outcome {
    let allowed = decision.allowed();
    let value = json!({
        "allowed": allowed,
        "verdict": if decision.verdict == Verdict::Allow { "allow" } else { "deny" },
        "because": reason_code(decision.because),
        "grants": decision.grants,
        "policy_version": decision.version,
        "at": decision.at,
    });
    app.out.value(&value, || {
        let mark = app.out.mark(if allowed { "yes" } else { "no" }, allowed);
        format!("{mark}: {}, {}", reason_code(decision.because), counted(decision.grants.len(), "grant"))
    })?;
    Ok(if allowed { Exit::Done } else { Exit::Denied })
}

const fn reason_code(why: DecisionReason) -> &'static str {
    match why {
        DecisionReason::Administrator => "administrator",
        DecisionReason::Grant => "grant",
        DecisionReason::NotSet => "not_set",
        DecisionReason::InactiveSubject => "inactive_subject",
        DecisionReason::Ceiling => "ceiling",
        DecisionReason::UnknownPermission => "unknown_permission",
        DecisionReason::TokenTooNarrow => "token_too_narrow",
    }
}

fn print_permissions(app: &App, historical: &HistoricalPolicy, user: UserId, scope: Scope) -> Outcome {
    let entries = historical.policy.effective(user, scope, historical.version.now);
    let rows: Vec<Value> = entries
        .iter()
        .filter(|entry| app.out.format() != Format::Table || entry.state != EffectiveState::NotSet)
        .map(|entry| {
            let state = match entry.state {
                EffectiveState::Allowed => "allowed",
                EffectiveState::Denied => "denied",
                EffectiveState::NotSet => "not_set",
            };
            let decision = &entry.decision;
            let subject = decision.subject.map(|subject| match subject {
                SubjectKind::User => "user",
                SubjectKind::Group => "group",
            });
            json!({
                "permission": entry.key,
                "state": state,
                "because": reason_code(decision.because),
                "reason_code": reason_code(decision.because),
                "scope": decision.scope.map(|scope| scope_ref(&[&historical.policy], scope)),
                "subject": subject,
                "grants": decision.grants,
            })
        })
        .collect();
    app.out.rows(&EFFECTIVE, &rows)?;
    Ok(Exit::Done)
}

/// Users appear under the names that they had then, so that the rest of the log need not be replayed.
async fn print_allowed_users(
    app: &App,
    log: &Log,
    historical: &HistoricalPolicy,
    key: &PermissionKey,
    scope: Scope,
) -> Outcome {
    let found = historical.policy.who_can(key, scope, historical.version.now, Page::ALL);
    let names =
        log.names(app, &historical.policy, found.users.iter().map(|holder| holder.user).collect()).await?;
    let row = |holder: &charter_policy::AllowedUser| {
        let why = reason_code(holder.how.because);
        let grants = &holder.how.grants;
        json!({"user": holder.user, "username": names.user(holder.user).username, "because": why, "grants": grants})
    };
    app.out.rows(&ALLOWED_USER, &found.users.iter().map(row).collect::<Vec<_>>())?;
    Ok(Exit::Done)
}
