//! `charter review`: starts, answers and closes access reviews, and verifies their evidence.

mod layouts;
mod report;
mod verify;

use crate::{
    app::App,
    client::{ApiResponse, Client, route},
    cmd::shared::{args::LimitArgs, lists::list, object_names, times::parse_end, values::counted},
    example::example,
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::{AccessReview, AccessReviewAnswers, AccessReviewChange, AccessReviewCreate};
use charter_events::Timestamp;
use layouts::{ITEM, REVIEW, REVIEW_IN_FULL};
use reqwest::Method;

const REVIEWS: &str = "/access-reviews";
const IN_PART: &str =
    "warning: this has only the items that you manage: to see all items, you need core.audit.read";

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Start a review of the grants, memberships and eligibilities of a scope
    #[command(after_help = example(&["charter review start 'Autumn review' --on folder:eu --due 30d"]))]
    Start(Start),
    /// List reviews, the newest first
    Ls {
        /// Only those in this state
        #[arg(long, value_parser = ["open", "closed"])]
        state: Option<String>,
        #[command(flatten)]
        limit: LimitArgs,
    },
    /// Show the progress of a review
    Show {
        /// Name or id of the review
        id: String,
    },
    /// List the items of a review, with their last use
    Items(Items),
    /// Confirm that items are still needed. `--reason` says why
    #[command(after_help = example(&["charter review keep 019b6a3c-51e0-7d42-9a17-3c5e0f000007 1 2 5"]))]
    Keep(Answers),
    /// Revoke items at once. `--reason` says why
    #[command(after_help = example(&["charter review revoke 019b6a3c-51e0-7d42-9a17-3c5e0f000007 3 --preview"]))]
    Revoke(Answers),
    /// Give an open review a later due date, or change whether it repeats
    #[command(after_help = example(&["charter review edit 019b6a3c-51e0-7d42-9a17-3c5e0f000007 --due 30d"]))]
    Edit {
        /// Name or id of the review
        id: String,
        /// When it closes: a date, a time, or a duration from now, such as 30d
        #[arg(long, value_name = "TIME", value_parser = parse_end, required_unless_present = "quarterly")]
        due: Option<Timestamp>,
        /// Whether it is started again every 13 weeks
        #[arg(long, value_name = "BOOLEAN")]
        quarterly: Option<bool>,
    },
    /// Close a review before its due date. Unanswered items keep their access
    Close {
        /// Name or id of the review
        id: String,
        /// Do not ask, even if items are open
        #[arg(short, long)]
        yes: bool,
    },
    /// Print a review with names, to hand over: its scope, dates, omissions, totals and all items
    Report {
        /// Name or id of the review
        id: String,
    },
    /// Print the evidence of a closed review, to keep in a file
    Evidence {
        /// Name or id of the review
        id: String,
    },
    /// Verify the evidence of a review, without a server
    #[command(after_help = example(&["charter review verify evidence.json --key \"$KEY\""]))]
    Verify(verify::Args),
}

#[derive(Debug, clap::Args)]
pub(crate) struct Start {
    /// Name of the review, which its reviewers see
    name: String,
    /// Folder or object as `type:id`, such as folder:eu [default: the whole platform]
    #[arg(long, value_name = "OBJECT")]
    on: Option<String>,
    /// When it closes: a date, a time, or a duration such as 30d [default: in 14 days]
    #[arg(long, value_name = "TIME", value_parser = parse_end)]
    due: Option<Timestamp>,
    /// Leave out what is granted below the scope
    #[arg(long)]
    only_scope: bool,
    /// Leave out access that was kept in its last review and has not changed since
    #[arg(long)]
    only_changed: bool,
    /// At the due date, revoke the unanswered allows, if you still have the permission to revoke them
    #[arg(long)]
    revoke_unanswered: bool,
    /// A reviewer who gets the items that they can answer; the other items go to the owners. Can be repeated
    #[arg(long = "reviewer", value_name = "USER")]
    reviewers: Vec<String>,
    /// Leave out the memberships of groups
    #[arg(long)]
    without_memberships: bool,
    /// Start the same review again every 13 weeks
    #[arg(long)]
    quarterly: bool,
}

#[derive(Debug, clap::Args)]
pub(crate) struct Items {
    /// Name or id of the review
    id: String,
    /// Only items that wait for you, or that you answered
    #[arg(long, group = "view")]
    mine: bool,
    /// Only open items that you can answer, including those that wait for another reviewer
    #[arg(long, group = "view")]
    answerable: bool,
    /// Only open items that no owner and no administrator can answer
    #[arg(long, group = "view")]
    without_reviewer: bool,
    /// Only those in this state
    #[arg(long, value_parser = ["open", "kept", "revoked", "ended", "unanswered", "revoked_unanswered"])]
    state: Option<String>,
    /// Only items of this kind
    #[arg(long, value_parser = ["grant", "membership", "eligibility"])]
    kind: Option<String>,
    #[command(flatten)]
    limit: LimitArgs,
}

#[derive(Debug, clap::Args)]
pub(crate) struct Answers {
    /// Name or id of the review
    id: String,
    /// Numbers of at most 500 items
    #[arg(required = true, value_name = "ITEM")]
    items: Vec<u32>,
}

impl Verb {
    const fn named_review(&mut self) -> Option<&mut String> {
        match self {
            Self::Show { id }
            | Self::Edit { id, .. }
            | Self::Close { id, .. }
            | Self::Report { id }
            | Self::Evidence { id }
            | Self::Items(Items { id, .. })
            | Self::Keep(Answers { id, .. })
            | Self::Revoke(Answers { id, .. }) => Some(id),
            Self::Start(_) | Self::Ls { .. } | Self::Verify(_) => None,
        }
    }
}

async fn id_of_review(client: &Client, name: &str) -> Outcome<String> {
    let reviews: Vec<AccessReview> = client.list(REVIEWS, &[], usize::MAX).await?.parse()?;
    let named = reviews.iter().filter(|review| review.name.eq_ignore_ascii_case(name));
    let ids: Vec<String> = named.map(|review| review.id.to_string()).collect();
    let failure = match ids.as_slice() {
        [id] => return Ok(id.clone()),
        [] => Failure::error(format!("no review `{name}`, or you can't see it")),
        _ => Failure::usage(format!("{} reviews are called `{name}`: use the id", ids.len())),
    };
    Err(failure.hint("`charter review ls` lists the reviews"))
}

pub(crate) async fn run(app: &App, mut verb: Verb) -> Outcome {
    if let Some(name) = verb.named_review().filter(|text| uuid::Uuid::try_parse(text).is_err()) {
        *name = id_of_review(&app.client()?, name).await?;
    }
    let noted =
        AccessReviewAnswers { note: app.reason().unwrap_or_default(), ..AccessReviewAnswers::default() };
    match verb {
        Verb::Start(args) => start(app, args).await?,
        Verb::Ls { state, limit } => {
            let query: Vec<_> = state.map(|state| ("state", state)).into_iter().collect();
            list(app, &app.client()?, REVIEWS, &query, limit, &REVIEW).await?;
        }
        Verb::Show { id } => {
            let response = app.client()?.get(&route(&["access-reviews", &id])?, &[]).await?;
            warn_if_in_part(app, &response.parse()?);
            app.out.one(&REVIEW_IN_FULL, &response.body)?;
        }
        Verb::Items(args) => items(app, args).await?,
        Verb::Keep(Answers { id, items }) => {
            answer(app, &id, AccessReviewAnswers { keep: items, ..noted }).await?
        }
        Verb::Revoke(Answers { id, items }) => {
            answer(app, &id, AccessReviewAnswers { revoke: items, ..noted }).await?
        }
        Verb::Edit { id, due, quarterly } => {
            let change = AccessReviewChange { due_at: due, repeats: quarterly };
            let path = route(&["access-reviews", &id])?;
            let response = app.client()?.patch(&path, &ApiResponse::with_etag(None), &change).await?;
            app.report_change("Review", "changed", &REVIEW, &response.body)?;
        }
        Verb::Close { id, yes } => close(app, &id, yes).await?,
        Verb::Report { id } => report::run(app, &id).await?,
        Verb::Evidence { id } => {
            app.out.text(&app.client()?.text(&route(&["access-reviews", &id, "evidence"])?, &[]).await?)?;
        }
        Verb::Verify(args) => verify::run(app, &args)?,
    }
    Ok(Exit::Done)
}

async fn start(app: &App, args: Start) -> Outcome<()> {
    let client = app.client()?;
    let body = AccessReviewCreate {
        name: args.name,
        scope: object_names::resolve_optional(&client, args.on).await?.unwrap_or_else(|| "global".to_owned()),
        due_at: args.due,
        only_scope: args.only_scope,
        only_changed: args.only_changed,
        revoke_unanswered: args.revoke_unanswered,
        reviewers: args.reviewers,
        without_memberships: args.without_memberships,
        repeats: args.quarterly,
    };
    let response = client.post(REVIEWS, &body).await?;
    let review: AccessReview = response.parse()?;
    app.report_change("Review", "started", &REVIEW, &response.body)?;
    app.out.note(&format!(
        "It has {}, and closes at {}.",
        counted(review.counts.items, "item"),
        review.due_at
    ));
    if review.name != body.name.trim() {
        app.out.warn(&format!("warning: this is \"{}\": `charter review ls` lists all reviews", review.name));
    }
    if review.counts.without_reviewer > 0 {
        let items = counted(review.counts.without_reviewer, "item");
        app.out.warn(&format!(
            "warning: {items} without a reviewer: an administrator other than the holder has to review \
             the access"
        ));
    }
    if !review.sends_reminders {
        app.out.note("This server sends no e-mail: tell the reviewers yourself.");
    }
    Ok(())
}

async fn items(app: &App, args: Items) -> Outcome<()> {
    let client = app.client()?;
    let views =
        [("mine", args.mine), ("answerable", args.answerable), ("without_reviewer", args.without_reviewer)];
    let view = views.into_iter().find(|(_, is_chosen)| *is_chosen).map(|(view, _)| view.to_owned());
    let filters = [("view", view), ("state", args.state), ("kind", args.kind)];
    let query: Vec<_> = filters.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    list(app, &client, &route(&["access-reviews", &args.id, "items"])?, &query, args.limit, &ITEM).await
}

async fn answer(app: &App, id: &str, answers: AccessReviewAnswers) -> Outcome<()> {
    let response = app.client()?.post(&route(&["access-reviews", id, "answers"])?, &answers).await?;
    let review: AccessReview = response.parse()?;
    let left = counted(review.counts.waiting_for_you, "item");
    let text =
        if review.uncounted { "Answered.".to_owned() } else { format!("Answered. You have {left} left.") };
    app.report(&text, &REVIEW, &response.body)
}

async fn close(app: &App, id: &str, yes: bool) -> Outcome<()> {
    let client = app.client()?;
    let review = read(&client, id).await?;
    if review.can_close && review.counts.open > 0 {
        let what = format!("close the review with {}", counted(review.counts.open, "open item"));
        app.confirm(yes, &what, &review.name)?;
    }
    let response = client.send(Method::POST, &route(&["access-reviews", id, "close"])?).await?;
    app.report_change("Review", "closed", &REVIEW, &response.body)
}

async fn read(client: &Client, id: &str) -> Outcome<AccessReview> {
    client.get(&route(&["access-reviews", id])?, &[]).await?.parse()
}

fn warn_if_in_part(app: &App, review: &AccessReview) {
    if !review.complete {
        app.out.warn(IN_PART);
    }
}
