//! `charter review verify`: checks the evidence of a review, and prints what it proves.

use super::report::MEMBERS_UNCHECKED;
use crate::{
    app::App,
    cmd::shared::{documents::read_text, values::counted},
    exit::{Failure, Outcome, error_chain},
    output::{OWN_ROWS, TableLayout, column, text_of},
};
use charter_api_types::{ReviewEvidence, UnknownSpan};
use charter_events::{CeilingSet, Content, GroupId, ReviewItem, ReviewedAccess, Scope, Subject};
use charter_policy::{AccessReview, ReviewOutcome};
use charter_replay_tools::review_evidence::{EvidenceStep, VerifiedReview, verify_evidence};
use charter_transparency::VerifierKey;
use serde_json::{Value, json};
use std::{collections::BTreeMap, path::PathBuf};

const FILE_BYTES_MAX: u64 = 512 * 1024 * 1024;

const PROVEN_ITEM: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("ITEM", "/number"),
        column("WHO", "/who"),
        column("HAS", "/has"),
        column("ON", "/on"),
        column("STATE", "/state"),
        column("CAUSE", "/stayed_because"),
        column("REVIEWER", "/answer/by"),
        column("AT", "/answer/at"),
        column("NOTE", "/answer/note"),
        column("STILL HAS", "/still_has"),
        column("MEMBERS WITH ACCESS", "/members_with_access").if_set(),
        column("ROLE GREW", "/role_grew").if_set(),
    ],
    name: "/number",
    view: None,
};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// File with the evidence, from `charter review evidence` or the dashboard
    file: PathBuf,
    /// Key of the log, from a source that you trust. `charter audit log show` prints the current one
    #[arg(long, value_name = "KEY", value_parser = str::parse::<VerifierKey>)]
    key: VerifierKey,
    /// List each item with its outcome
    #[arg(long)]
    items: bool,
}

pub(super) fn run(app: &App, args: &Args) -> Outcome<()> {
    let VerifiedFile { verified, unknown } = verify_file(args)?;
    let review = &verified.review;
    let mut outcomes: BTreeMap<&str, usize> = BTreeMap::new();
    for outcome in review.items().iter().filter_map(|item| review.outcome(item.number)) {
        *outcomes.entry(outcome.as_str()).or_default() += 1;
    }
    let text = summary(&verified, &unknown, &args.key, &outcomes);
    if args.items {
        text.lines().for_each(|line| app.out.note(line));
        let rows: Vec<Value> = review.items().iter().map(|item| row(review, item)).collect();
        return app.out.rows(&PROVEN_ITEM, &rows);
    }
    let value = json!({
        "trusted_key": args.key.to_string(),
        "checkpoint_size": verified.checkpoint.size,
        "root": verified.checkpoint.root,
        "started": review.started,
        "started_at": review.started_at,
        "closed": review.closed,
        "restores": verified.restores,
        "unknown": unknown,
        "outcomes": outcomes,
        "terms": review.terms,
        "ceilings": review.ceilings(),
        "first_due_at": review.first_due_at,
        "access_checked": review.is_access_checked,
        "still_have": items_with_access(review),
        "members_unchecked": review.are_members_unchecked(),
        "roles_grew": items_with_grown_role(review),
    });
    app.out.value(&value, || text)
}

struct VerifiedFile {
    verified: VerifiedReview,
    /// The accepted losses that the file names without a proof.
    unknown: Vec<UnknownSpan>,
}

fn verify_file(args: &Args) -> Outcome<VerifiedFile> {
    // A reason may quote the file, whose control characters must not reach the terminal.
    let invalid = |why: String| {
        Failure::error(format!("`{}` is not valid evidence: {}", args.file.display(), text_of(&why.into())))
    };
    let text = read_text(&args.file, FILE_BYTES_MAX)?;
    let evidence: ReviewEvidence = serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;
    if evidence.format != ReviewEvidence::FORMAT {
        return Err(invalid(format!("its format is not `{}`", ReviewEvidence::FORMAT)));
    }
    if evidence.key != args.key.to_string() {
        return Err(invalid("it names another key than the one that you trust".to_owned())
            .hint("if the log's key was replaced, pass the one that was current when the file was made"));
    }
    let steps = evidence.steps.iter().map(|step| EvidenceStep { event: &step.event, proof: &step.proof });
    let verified = verify_evidence(&args.key, &evidence.checkpoint, steps)
        .map_err(|error| invalid(error_chain(&error)))?;
    Ok(VerifiedFile { verified, unknown: evidence.unknown })
}

fn summary(
    verified: &VerifiedReview,
    unknown: &[UnknownSpan],
    key: &VerifierKey,
    outcomes: &BTreeMap<&str, usize>,
) -> String {
    let review = &verified.review;
    let started = &review.started;
    let below = if started.only_scope { "without" } else { "with" };
    let mut lines = vec![
        format!("The evidence is complete, and in the signed log of {} events.", verified.checkpoint.size),
        format!("Trusted key: {key}"),
        format!("Review: {} ({})", text_of(&started.name.as_str().into()), started.review),
        format!("Scope: {}, {below} what lies below it", scope_text(started.scope)),
        format!("Started: {} by user:{}", review.started_at, started.by),
    ];
    lines.extend(review.closed.map(|closed| match closed.by {
        Some(by) => format!("Closed: {} by user:{by}, before its date", closed.at),
        None => format!("Closed: {}, after its date had come", closed.at),
    }));
    lines.extend(verified.restores.iter().map(|time| {
        format!("Restored from a backup: {time}. Answers may have been lost, and other evidence may exist.")
    }));
    lines.extend(unknown.iter().map(|UnknownSpan { from, to, .. }| {
        format!("Lost events: from {from} to {to}. Answers may have been lost, and other evidence may exist.")
    }));
    if review.first_due_at != started.due_at {
        lines.push(format!("Extended: from {} to {}", review.first_due_at, started.due_at));
    }
    if review.terms.as_ref().is_some_and(|terms| terms.without_memberships) {
        lines.push("Left out: the memberships of groups".to_owned());
    }
    if started.only_changed {
        lines.push(format!("Left out as unchanged: {}", counted(started.left_out, "item")));
    }
    lines.push(format!("Items: {}", started.items));
    lines.extend(outcomes.iter().map(|(outcome, count)| format!("  {}: {count}", outcome.replace('_', " "))));
    if review.is_access_checked {
        let count = items_with_access(review).len();
        lines.push(format!("Ended or revoked, and the access remained or may have: {count}"));
    } else if review.items().iter().any(|item| still_has(review, item).is_some()) {
        lines.push("It was not checked whether ended or revoked access remained in another way.".to_owned());
    }
    lines.extend(review.are_members_unchecked().then(|| MEMBERS_UNCHECKED.to_owned()));
    let grown = items_with_grown_role(review).len();
    lines.extend(
        (grown > 0).then(|| format!("Kept, and the role gained permissions during the review: {grown}")),
    );
    lines.extend(review.ceilings().iter().map(ceiling_line));
    lines.join("\n")
}

fn ceiling_line(ceiling: &CeilingSet) -> String {
    let groups = |ids: &[GroupId]| ids.iter().map(|id| format!("group:{id}")).collect::<Vec<_>>().join(", ");
    let keys = ceiling.permissions.clone().map(|keys| content_text(&Content::Keys(keys)));
    let bound = ceiling.binds.as_deref().map(groups);
    let excepted = (!ceiling.excepts.is_empty()).then(|| format!(", except {}", groups(&ceiling.excepts)));
    format!(
        "Ceiling in force: {} on {} caps {} for {}{}",
        ceiling.slug,
        scope_text(ceiling.scope),
        keys.as_deref().unwrap_or("all permissions"),
        bound.as_deref().unwrap_or("everyone"),
        excepted.unwrap_or_default()
    )
}

fn items_with_access(review: &AccessReview) -> Vec<u32> {
    let numbers = review.items().iter().map(|item| item.number);
    numbers.filter(|number| review.remaining_access(*number).is_some()).collect()
}

fn items_with_grown_role(review: &AccessReview) -> Vec<u32> {
    review.items().iter().map(|item| item.number).filter(|number| review.role_grew(*number)).collect()
}

/// Says for an ended or revoked item what its subject had of its access at the close.
fn still_has(review: &AccessReview, item: &ReviewItem) -> Option<String> {
    review.outcome(item.number).filter(|outcome| outcome.is_end())?;
    Some(match review.remaining_access(item.number).map(|it| it.sources.as_slice()) {
        None if review.is_access_checked => "nothing".to_owned(),
        None | Some([]) => "not known".to_owned(),
        Some(sources) => sources.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "),
    })
}

fn row(review: &AccessReview, item: &ReviewItem) -> Value {
    let outcome = review.outcome(item.number);
    let has = match &item.access {
        ReviewedAccess::Grant(it) => format!("{} of {}", it.effect.as_str(), content_text(&it.content)),
        ReviewedAccess::Eligibility(it) => format!("eligibility for role:{}", it.role),
        ReviewedAccess::Membership(it) => format!("membership of group:{}", it.group),
    };
    json!({
        "number": item.number,
        "who": match item.access.subject() {
            Subject::User(user) => format!("user:{user}"),
            Subject::Group(group) => format!("group:{group}"),
        },
        "has": has,
        "on": scope_text(item.access.scope()),
        "access": item.access,
        "still_has": still_has(review, item),
        "members_with_access": review.remaining_access(item.number).and_then(|it| it.members),
        "role_grew": review.role_grew(item.number).then_some(true),
        "state": outcome.map(ReviewOutcome::as_str),
        "stayed_because": outcome.and_then(ReviewOutcome::stayed_because),
        "answer": outcome.and_then(ReviewOutcome::answer),
    })
}

fn content_text(content: &Content) -> String {
    match content {
        Content::Role(role) => format!("role:{role}"),
        Content::Keys(keys) => keys.iter().map(|key| key.as_str()).collect::<Vec<_>>().join(", "),
    }
}

fn scope_text(scope: Scope) -> String {
    scope.object().map_or_else(|| "global".to_owned(), |object| format!("object:{object}"))
}
