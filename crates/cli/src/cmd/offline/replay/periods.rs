//! `charter system replay periods`: lists who had access during a span of time, from the log alone.

use super::{
    source::{Log, NamedLogSourceArgs},
    tool_failure,
};
use crate::{
    app::App,
    cmd::shared::{
        args::LimitArgs,
        period_report::{PeriodArgs, PeriodReport},
        times::now,
    },
    example::example,
    exit::{Failure, Outcome, error_chain},
};
use charter_events::{PermissionKey, Scope};
use charter_http::views::past_names::PastNames;
use charter_http_management::{periods_response, users_in_periods};
use charter_policy::{
    Policy,
    periods::{PageLimits, PeriodQuestion},
};
use charter_replay_tools::periods::{KnownLog, PeriodReader, PeriodsError};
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
    /// List who had this permission, such as minecraft.server.restart
    #[arg(long, value_name = "KEY", required_unless_present = "user")]
    permission: Option<PermissionKey>,
    /// Object as `type:id`, such as server:s1 [default: platform-wide; with `--user`, anywhere]
    #[arg(long, value_name = "OBJECT")]
    object: Option<String>,
    #[command(flatten)]
    period: PeriodArgs,
    #[command(flatten)]
    limit: LimitArgs,
}

pub(super) async fn run(app: &App, args: Args) -> Outcome {
    let Args { source, user, permission, object, period, limit } = args;
    let from = period
        .from
        .ok_or_else(|| Failure::usage("`--from` is missing").hint("`--from 0` is the whole log"))?;
    let log = source.open(app).await?;
    let report = PeriodReport { user, permission, object, period, limit: limit.limit };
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
    let reader = PeriodReader::from_first_event(known, &span);
    let mut past = PastNames::during(&policy, Some(span.states.first.version..=span.states.last.version));
    let question = question(log, &policy, &mut past, report).await?;
    let limits = PageLimits { first: 0, rows: report.limit, steps_max: u64::MAX };
    let mut found = reader.page(&question, limits).await.map_err(failure)?;
    while found.page.periods.len() < report.limit
        && let Some(first) = found.page.next
    {
        let further = reader.page(&question, PageLimits { first, ..limits }).await.map_err(failure)?;
        found.page.periods.extend(further.page.periods);
        found.page.next = further.page.next;
        found.origins.extend(further.origins);
    }
    bar.finish();
    let names = log.names(app, &policy, users_in_periods(&found)).await?;
    let mut answer = periods_response(&span, &found, &|user| names.user(user));
    answer.reused_names = past.reused;
    report.print(app, answer, found.page.next.is_some())
}

async fn question(
    log: &Log,
    policy: &Policy,
    past: &mut PastNames<'_>,
    report: &PeriodReport,
) -> Outcome<PeriodQuestion> {
    if let Some(key) = report.permission.as_ref().filter(|key| !policy.has_had_permission(key)) {
        return Err(Failure::error(format!("the catalog never had a permission `{key}`")));
    }
    let scope = match &report.object {
        Some(text) => Some(past.scope(text).map_err(|error| Failure::error(error.to_string()))?),
        None => None,
    };
    let contents = report.period.contents;
    let question = match (&report.user, report.permission.clone()) {
        (Some(text), key) => {
            PeriodQuestion::what(log.find_user(policy, past, text).await?, key, scope, contents)
        }
        (None, Some(key)) => PeriodQuestion::who(key, scope.unwrap_or(Scope::Global), contents),
        (None, None) => return Err(Failure::usage("give `--user` or `--permission`")),
    };
    Ok(question.with_every_place(report.period.every_place))
}

fn failure(error: PeriodsError) -> Failure {
    match error {
        PeriodsError::Log(error) => tool_failure(&error),
        error => Failure::error(error_chain(&error)),
    }
}
