//! `charter system replay periods`: lists who had access during a span of time, from the log alone.

use super::{
    source::{Log, NamedLogSourceArgs},
    tool_failure,
};
use crate::{
    app::App,
    cmd::shared::{
        args::LimitArgs,
        names::parse_selection,
        period_report::{PeriodArgs, PeriodReport},
        times::now,
    },
    example::example,
    exit::{Failure, Outcome, error_chain},
};
use charter_events::PermissionKey;
use charter_http::views::past_names::PastNames;
use charter_http_management::{periods_response, users_in_periods};
use charter_policy::{
    Policy,
    periods::{PermissionSelection, QuestionParts},
};
use charter_replay_tools::{
    as_of::fold_to,
    periods::{KnownLog, PeriodReader, PeriodsError},
};
use charter_store::AsOf;

#[derive(Debug, clap::Args)]
#[command(after_help = example(&[
    "charter system replay periods --file log.jsonl --permission core.user.edit --from 30d",
]))]
pub(crate) struct Args {
    #[command(flatten)]
    source: NamedLogSourceArgs,
    /// List the periods of this user. In an export, use their id
    #[arg(long)]
    user: Option<String>,
    /// List who had this permission, any of a wildcard or of `role:SLUG`, or a `privileged` one
    #[arg(long, value_name = "KEY", value_parser = parse_selection, required_unless_present = "user")]
    permission: Option<PermissionSelection>,
    /// List only the users who had this second permission at the same time
    #[arg(long, value_name = "KEY")]
    with: Option<PermissionKey>,
    /// List only the users who could escalate to a role with the permission
    #[arg(long)]
    eligible: bool,
    /// Object as `type:id`, such as server:s1 [default: platform-wide; with `--user`, anywhere]
    #[arg(long, value_name = "OBJECT")]
    object: Option<String>,
    #[command(flatten)]
    period: PeriodArgs,
    #[command(flatten)]
    limit: LimitArgs,
}

pub(super) async fn run(app: &App, args: Args) -> Outcome {
    let Args { source, user, permission, with, eligible, object, period, limit } = args;
    let from = period
        .from
        .ok_or_else(|| Failure::usage("`--from` is missing").hint("`--from 0` is the whole log"))?;
    let log = source.open(app).await?;
    let report = PeriodReport { user, permission, with, eligible, object, period, limit };
    let done = print_periods(app, &log, from, &report).await;
    log.close().await;
    done
}

async fn print_periods(app: &App, log: &Log, from: AsOf, report: &PeriodReport) -> Outcome {
    let bar = app.out.progress("replaying", None);
    let head = log.head().await?;
    let policy = log.newest_policy().await?;
    let known = KnownLog { store: log.store(), head, policy: &policy, now: now(), ends_at: log.ends_at() };
    let span = known.span(from, report.period.to).await.map_err(|error| tool_failure(&error.into()))?;
    let span = span.ok_or_else(|| Failure::usage("`--to` is before `--from`"))?;
    let span = span.with_lost_times(log.lost_times());
    let reader = PeriodReader { log: known, span: &span };
    let mut past = PastNames::during(&policy, Some(span.states.first.version..=span.states.last.version));
    let parts = parts(log, &policy, &mut past, report).await?;
    let mut at_end = policy.clone();
    if parts.names_role() && span.last_head != head {
        at_end = fold_to(log.store(), &span.last_head, |_| ()).await.map_err(|error| tool_failure(&error))?;
    }
    let question = parts.question(&policy, &at_end).map_err(|error| Failure::error(error.to_string()))?;
    drop(at_end);
    bar.finish();
    let bar = app.out.progress("reading the log", Some(span.last_head.offset.get()));
    let page = reader.read_all(&question, report.limit.limit, |offset| bar.set_position(offset.get())).await;
    let found = reader.with_origins(page.map_err(failure)?).await.map_err(failure)?;
    bar.finish();
    let names = log.names(app, &policy, users_in_periods(&found, &policy)).await?;
    let mut answer = periods_response(&span, &found, &policy, &|user| names.user(user));
    answer.reused_names = past.reused;
    answer.role_permissions = question.patterns().iter().map(ToString::to_string).collect();
    report.print(app, answer, found.page.next.is_some())
}

async fn parts(
    log: &Log,
    policy: &Policy,
    past: &mut PastNames<'_>,
    report: &PeriodReport,
) -> Outcome<QuestionParts> {
    let scope = match &report.object {
        Some(text) => Some(past.scope(text).map_err(|error| Failure::error(error.to_string()))?),
        None => None,
    };
    let user = match &report.user {
        Some(text) => Some(log.find_user(policy, past, text).await?),
        None => None,
    };
    Ok(QuestionParts {
        user,
        permissions: report.permission.clone(),
        with: report.with.clone(),
        scope,
        contents: report.period.contents,
        every_place: report.period.every_place,
        eligible: report.eligible,
    })
}

fn failure(error: PeriodsError) -> Failure {
    match error {
        PeriodsError::Log(error) => tool_failure(&error),
        error => Failure::error(error_chain(&error)),
    }
}
