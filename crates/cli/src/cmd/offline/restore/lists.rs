//! Words the lists that a restore shows in its questions and in its report.

use charter_control::decrypt_profile;
use charter_events::{Namespace, SealedProfile, UserId};
use charter_http_core::views::printed_name;
use charter_replay_tools::{
    left_out::{Comparison, DifferenceRow},
    roll_forward::{Advance, Recovery},
};

/// How many items a list has that the operator must act on, or that they read in order to decide.
pub(super) const LINES_MAX: usize = 200;
/// How many items a list has that only tells what was done.
pub(super) const FEW_LINES: usize = 3;

const IS_CUT: &str = "The comparison reached its limit, so this list may lack entries.";

/// Returns a heading with an indented line for each item. Control characters are replaced, because a forged event can
/// put them into names.
pub(super) fn listing(heading: &str, items: &[String], lines_max: usize) -> String {
    let mut lines = vec![heading.to_owned()];
    if items.len() > lines_max {
        lines.push(format!(
            "  These are the first {lines_max} of {}. `-o json` has all of them.",
            items.len()
        ));
    }
    lines.extend(
        items
            .iter()
            .take(lines_max)
            .map(|item| format!("  {}", crate::output::text_of(&item.as_str().into()))),
    );
    lines.join("\n")
}

/// Lists the access that the events give which only a signed head proves.
pub(super) fn gains_of(recovery: &Recovery, advance: &Advance) -> String {
    paragraph(recovery, &gains_heading("a signed head", advance), &advance.gains, LINES_MAX)
        .unwrap_or_default()
}

pub(super) fn gains_heading(source: &str, advance: &Advance) -> String {
    format!("Only {source} proves the events after {}. They give this access:", advance.after)
}

pub(super) fn paragraph(
    recovery: &Recovery,
    heading: &str,
    comparison: &Comparison,
    lines_max: usize,
) -> Option<String> {
    let first_line = comparison.is_cut.then(|| IS_CUT.to_owned());
    let lines: Vec<String> =
        first_line.into_iter().chain(rows(recovery, comparison).into_iter().map(|row| row.text)).collect();
    (!lines.is_empty()).then(|| listing(heading, &lines, lines_max))
}

pub(super) fn rows(recovery: &Recovery, comparison: &Comparison) -> Vec<DifferenceRow> {
    comparison.rows(&|user, profile, integration| username(recovery, user, profile, integration))
}

pub(super) fn username(
    recovery: &Recovery,
    user: UserId,
    profile: &SealedProfile,
    integration: Option<&Namespace>,
) -> Option<String> {
    let names = decrypt_profile(recovery.head.log_id, user, recovery.user_key(user)?, &profile.sealed)?;
    Some(printed_name(&names, integration, true))
}
