//! `charter audit sign-in`: lists and exports the history of sign-ins.

mod ocsf;

use crate::{
    app::App,
    client::Client,
    cmd::shared::{
        args::LimitArgs,
        heading::{Heading, HeadingArgs},
        names::without_user_prefix,
        times::parse_first_version,
        values::counted,
    },
    example::example,
    exit::{Exit, Outcome, ResultExt},
    output::{TableLayout, column},
};
use charter_api_types as dto;
use charter_events::Timestamp;
use charter_store::AsOf;
use serde_json::Value;

const ROWS_PER_REQUEST: usize = 500;

const SIGN_IN: TableLayout = TableLayout {
    of: "SignInEntry",
    columns: &[
        column("WHEN", "/at"),
        column("USER", "/user/username /user/id"),
        column("METHOD", "/method"),
        column("OUTCOME", "/outcome"),
        column("REASON", "/reason"),
        column("FROM", "/address"),
    ],
    name: "/id",
    view: None,
};

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List your sign-ins and failures, or those of others, newest first
    #[command(after_help = example(&["charter audit sign-in ls --everyone --outcome refused --from 12h"]))]
    Ls {
        /// List the sign-ins of this user instead of yours
        #[arg(long = "user", alias = "for", value_name = "USER")]
        user: Option<String>,
        /// List the sign-ins of all users, and failures that match no account
        #[arg(long, conflicts_with = "user")]
        everyone: bool,
        #[command(flatten)]
        filter: SignInFilterArgs,
        #[command(flatten)]
        limit: LimitArgs,
        #[command(flatten)]
        heading: HeadingArgs,
    },
    /// Print everyone's sign-ins and failures as OCSF Authentication events, one a line
    #[command(after_help = example(&["charter audit sign-in export --from 2h > sign-ins.ndjson"]))]
    Export {
        #[command(flatten)]
        filter: SignInFilterArgs,
    },
}

#[derive(Debug, clap::Args)]
pub(crate) struct SignInFilterArgs {
    /// Only sign-ins with this outcome
    #[arg(long, value_parser = ["accepted", "refused", "limited", "unavailable"])]
    outcome: Option<String>,
    /// Start at a date, a time, or some time ago, such as `12h` or `30d`
    #[arg(long, value_parser = parse_start, value_name = "TIME")]
    from: Option<Timestamp>,
}

fn parse_start(text: &str) -> Result<Timestamp, String> {
    match parse_first_version(text)? {
        AsOf::Time(time) => Ok(time),
        AsOf::Offset(_) => Err("sign-ins have no offsets: give a date, a time, or some time ago".to_owned()),
    }
}

/// Reads a list of sign-ins page by page.
struct Pages<'a> {
    client: &'a Client,
    path: &'static str,
    filters: Vec<(&'static str, String)>,
    cursor: Option<String>,
}

impl<'a> Pages<'a> {
    fn new(client: &'a Client, path: &'static str, filter: SignInFilterArgs) -> Self {
        let mut filters = Vec::new();
        filters.extend(filter.outcome.map(|outcome| ("outcome", outcome)));
        filters.extend(filter.from.map(|from| ("from", from.to_string())));
        Self { client, path, filters, cursor: None }
    }

    async fn read(&mut self, rows: usize) -> Outcome<dto::SignInList> {
        let mut query = self.filters.clone();
        query.push(("limit", rows.clamp(1, ROWS_PER_REQUEST).to_string()));
        query.extend(self.cursor.take().map(|cursor| ("cursor", cursor)));
        let page: dto::SignInList = self.client.get(self.path, &query).await?.parse()?;
        self.cursor.clone_from(&page.next);
        Ok(page)
    }
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Ls { user, everyone, filter, limit, heading } => {
            let other = user.as_deref().filter(|user| *user != "me").map(without_user_prefix);
            let path = if everyone || other.is_some() { "/sign-ins" } else { "/user/me/sign-ins" };
            let mut pages = Pages::new(&client, path, filter);
            pages.filters.extend(other.map(|user| ("user", user.to_owned())));
            list(app, pages, limit.limit, heading).await?;
        }
        Verb::Export { filter } => export(app, Pages::new(&client, "/sign-ins", filter)).await?,
    }
    Ok(Exit::Done)
}

async fn list(app: &App, mut pages: Pages<'_>, rows_max: usize, args: HeadingArgs) -> Outcome<()> {
    let mut page = pages.read(rows_max).await?;
    let question =
        if pages.path == "/sign-ins" { "Who signed in, or tried to?" } else { "When did you sign in?" };
    let heading = Heading::new(question).query(&pages.filters).omissions(what_is_missing(&page));
    let heading = retention(&page).into_iter().fold(heading, Heading::caveat);
    let mut entries = page.items;
    while pages.cursor.is_some() && entries.len() < rows_max {
        page = pages.read(rows_max - entries.len()).await?;
        entries.extend(page.items);
    }
    let rows: Result<Vec<Value>, _> = entries.iter().take(rows_max).map(serde_json::to_value).collect();
    let out = heading.cut(pages.cursor.is_some() || entries.len() > rows_max, rows_max).print(app, args)?;
    out.rows(&SIGN_IN, &rows.context("print the sign-ins")?)
}

async fn export(app: &App, mut pages: Pages<'_>) -> Outcome<()> {
    let log: dto::LogInfo = pages.client.get("/log", &[]).await?.parse()?;
    let mut page = pages.read(ROWS_PER_REQUEST).await?;
    retention(&page).iter().for_each(|sentence| app.out.note(sentence));
    what_is_missing(&page).iter().for_each(|sentence| app.out.warn(sentence));
    loop {
        for entry in &page.items {
            app.out.line(&ocsf::authentication(entry, log.log_id).to_string())?;
        }
        if page.next.is_none() {
            return Ok(());
        }
        page = pages.read(ROWS_PER_REQUEST).await?;
    }
}

fn retention(page: &dto::SignInList) -> Option<String> {
    (page.kept_days > 0).then(|| format!("Sign-ins are kept for {}.", counted(page.kept_days, "day")))
}

fn what_is_missing(page: &dto::SignInList) -> Vec<String> {
    let mut sentences = Vec::new();
    if page.kept_days == 0 {
        sentences.push("This server records no sign-ins: it runs with `--sign-in-days 0`.".to_owned());
    }
    for dto::UnknownSpan { from, to, restore, .. } in &page.unknown {
        let why = if restore.is_some() { "a backup was restored" } else { "events were lost" };
        sentences.push(format!("Sign-ins from {from} to {to} may be missing, because {why}."));
    }
    if let Some(dropped) = page.dropped.filter(|dropped| *dropped > 0) {
        let dropped = counted(dropped, "attempt");
        sentences.push(format!("Not recorded in that time, because there were too many: {dropped}."));
    }
    sentences
}
