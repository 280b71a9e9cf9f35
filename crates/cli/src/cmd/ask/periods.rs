//! `charter who --from` and `charter what --from`: the periods of access, from a server.

use crate::{
    app::App,
    cmd::shared::{names::without_user_prefix, object_names::resolve_optional, period_report::PeriodReport},
    exit::Outcome,
};
use charter_api_types::{AccessPeriods, CurrentUser, LogInfo};
use charter_store::AsOf;

const PATH: &str = "/history/periods";
/// A server that has not read the previous page reads the log again, so pages are as large as it allows.
const PAGE_ROWS_MAX: usize = 10_000;

pub(super) async fn run(app: &App, report: PeriodReport) -> Outcome {
    let client = app.client()?;
    let user = match report.user.as_deref() {
        Some("me") => Some(client.get("/user/me", &[]).await?.parse::<CurrentUser>()?.user.id.to_string()),
        user => user.map(|name| without_user_prefix(name).to_owned()),
    };
    let period = report.period;
    let limit = report.limit.limit;
    // The present begins at the head of the log. This machine's clock may be ahead of the server's.
    let from = match period.from {
        Some(from) => from,
        None => AsOf::Offset(client.get("/log", &[]).await?.parse::<LogInfo>()?.head),
    };
    let parameters = [
        ("from", Some(from.to_string())),
        ("with", report.with.as_ref().map(ToString::to_string)),
        ("eligible", report.eligible.then(|| "true".to_owned())),
        ("to", period.to.map(|to| to.to_string())),
        ("user", user),
        ("permission", report.permission.as_ref().map(ToString::to_string)),
        ("object", resolve_optional(&client, report.object.clone()).await?),
        ("contents", Some(period.contents.to_string())),
        ("every_place", Some(period.every_place.to_string())),
        ("rows", Some(limit.clamp(1, PAGE_ROWS_MAX).to_string())),
    ];
    let query: Vec<_> = parameters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let mut answer: AccessPeriods = client.get(PATH, &query).await?.parse()?;
    let bar = app.out.progress("reading the log", Some(answer.to.policy_version.get()));
    while answer.items.len() < limit
        && let Some(cursor) = answer.next.take()
    {
        answer.read_to.iter().for_each(|offset| bar.set_position(offset.get()));
        let query = [query.clone(), vec![("cursor", cursor)]].concat();
        let page: AccessPeriods = client.get(PATH, &query).await?.parse()?;
        answer.items.extend(page.items);
        answer.next = page.next;
        answer.read_to = page.read_to;
    }
    bar.finish();
    let has_next_page = answer.next.is_some();
    report.print(app, answer, has_next_page)
}
