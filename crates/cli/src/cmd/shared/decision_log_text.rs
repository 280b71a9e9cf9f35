//! Says in words what the decision log does not know, and which recorded requests a change would refuse.

use super::values::counted;
use crate::cmd::shared::row_words::scope_name;
use charter_api_types::{DecisionCoverage, DecisionGap, DecisionGapCause, RefusedRequests};

const GAPS_MAX: usize = 5;
const QUESTIONS_MAX: usize = 10;

/// Returns the lines that come before any report.
pub(crate) fn what_is_missing(coverage: &DecisionCoverage) -> Vec<String> {
    let mut lines = Vec::new();
    if coverage.kept_days == 0 {
        lines.push(
            "This server records no decisions: `charter serve --decision-days 90` turns recording on."
                .to_owned(),
        );
    }
    let Some(from) = coverage.from else {
        lines.extend((coverage.kept_days > 0).then(|| "No decision is stored yet.".to_owned()));
        return lines;
    };
    lines.push(format!("This covers {from} to {}.", coverage.until));
    lines.extend(coverage.gaps.iter().take(GAPS_MAX).map(gap_text));
    let unlisted = coverage.gap_count.saturating_sub(GAPS_MAX as u64);
    lines.extend((unlisted > 0).then(|| format!("… and {}.", counted(unlisted, "earlier gap"))));
    lines.push("Not seen: what followers decide, and the single rows of filters and lists.".to_owned());
    lines
}

fn gap_text(gap: &DecisionGap) -> String {
    let cause = match gap.cause {
        DecisionGapCause::Dropped => {
            format!("there was no room for {}", counted(gap.dropped.unwrap_or(0), "request"))
        }
        DecisionGapCause::NotRecording => "a server did not record".to_owned(),
        DecisionGapCause::NotStored => "a server was killed, or could not store its decisions".to_owned(),
        DecisionGapCause::NoServer => "no server is known to have run".to_owned(),
    };
    format!("Gap from {} to {}: {cause}.", gap.from, gap.until)
}

pub(crate) fn refused_requests(refused: &RefusedRequests) -> Vec<String> {
    let Some(coverage) = &refused.coverage else {
        return vec![
            "It is not known which requests would be refused: the decision log can't be read.".to_owned(),
        ];
    };
    let mut lines = vec![headline(refused)];
    match &refused.items {
        Some(items) => {
            for item in items.iter().take(QUESTIONS_MAX) {
                let scope = scope_name(&item.scope);
                let times = counted(item.count, "time");
                lines.push(format!("  {}: {} on {scope}, {times}", item.user, item.permission));
            }
            let unlisted = refused.questions.saturating_sub(QUESTIONS_MAX as u64);
            lines.extend((unlisted > 0).then(|| format!("  … and {}", counted(unlisted, "more question"))));
        }
        None if refused.requests > 0 => {
            lines.push("  To see them, you need `core.audit.read` platform-wide.".to_owned())
        }
        None => {}
    }
    lines.extend(what_is_missing(coverage).iter().map(|line| format!("  {line}")));
    lines
}

fn headline(refused: &RefusedRequests) -> String {
    let has_gaps = refused.coverage.as_ref().is_none_or(|it| it.gap_count > 0 || it.from.is_none());
    let tried = if refused.only_own {
        "Only your own requests were tried. Of those"
    } else if !refused.complete {
        "Only the newest of last week's requests were tried. Of those"
    } else if has_gaps {
        "Some of last week's requests may not be recorded. Of the others"
    } else {
        "Of last week's recorded requests"
    };
    match refused.requests {
        0 => format!("{tried}, none would now be refused."),
        requests => {
            format!("{tried}, {requests} by {} would now be refused.", counted(refused.users, "user"))
        }
    }
}
