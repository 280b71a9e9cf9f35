//! Says what a command did. A deed such as an offboarding, a handover or an undo has an event of its own.
//!
//! A command that fits no pattern counts as several changes, so that a batch can't hide a grant behind the sentence of
//! another change.

use super::{
    audit_entries::Cells,
    command_causes::{CONSEQUENCES, Causes, states},
};
use charter_api_types::AuditAction;
use std::collections::HashSet;
use uuid::Uuid;

/// Events that only a command of their own writes, and that stand for that whole command. Earlier types come first.
const LEADING: &[&str] = &[
    "installation.created",
    "operations.backup_restored",
    "operations.clock_corrected",
    "user.handed_over",
    "credential.link_made",
    "credential.link_used",
    "integration.created",
    "integration.removed",
    "integration.removal_started",
    "module.installed",
    "module.upgraded",
    "module.uninstalled",
    "app.deploy_started",
    "access_review.started",
    "access_review.closed",
    "access_review.answered",
    "access_review.settled",
    "access_request.granted",
    "escalation.direct_reported",
    "escalation.alarm_raised",
    "escalation.approved",
    "escalation.extended",
    "escalation.activated",
    "escalation.requested",
];

pub(super) struct CommandAction<'a> {
    pub(super) action: AuditAction,
    pub(super) main: Cells<'a>,
    pub(super) changes: usize,
    /// What a command gave to the user whom it invited or created.
    pub(super) given: Vec<Cells<'a>>,
}

/// Takes the rows of one command, oldest first. Returns `None` if there are none.
pub(super) fn action_of<'a>(rows: &[Cells<'a>]) -> Option<CommandAction<'a>> {
    let changes = changes_among(rows);
    let first = *changes.first()?;
    let leaving = rows.iter().copied().find(|row| states(*row, "offboarded"));
    let action = if first.undoes().is_some() {
        AuditAction::Undo
    } else if first.text("acl_set").is_some() {
        AuditAction::Set
    } else if leaving.is_some() {
        AuditAction::Offboarding
    } else if changes.len() == 1 {
        AuditAction::Single
    } else if differ_only_in_user(first, &changes) {
        AuditAction::ForUsers
    } else {
        AuditAction::Several
    };
    let main = end_of_account(&changes).or(leaving).unwrap_or(first);
    Some(CommandAction { action, main, changes: changes.len(), given: given_to_new_user(&changes) })
}

/// Returns the rows that don't merely follow from other rows.
fn changes_among<'a>(rows: &[Cells<'a>]) -> Vec<Cells<'a>> {
    let types: HashSet<&str> = rows.iter().map(Cells::event_type).collect();
    let of_first_type = |among: &[&str]| {
        let wanted = among.iter().find(|name| types.contains(**name))?;
        Some(rows.iter().copied().filter(|row| row.event_type() == *wanted).collect::<Vec<_>>())
    };
    if let Some(leading) = of_first_type(LEADING) {
        return leading;
    }
    let causes = Causes::among(rows);
    let changes: Vec<_> = rows.iter().copied().filter(|row| !causes.explain(*row)).collect();
    if changes.is_empty() { of_first_type(CONSEQUENCES).unwrap_or_else(|| rows.to_vec()) } else { changes }
}

/// Returns the row that suspends or deletes an account, if the command does that to only one user.
fn end_of_account<'a>(changes: &[Cells<'a>]) -> Option<Cells<'a>> {
    let ends_account =
        |row: &&Cells<'_>| matches!(row.event_type(), "user.suspended" | "user.deletion_scheduled");
    let mut ends = changes.iter().filter(ends_account);
    let first = *ends.next()?;
    ends.all(|row| row.id("user_id") == first.id("user_id")).then_some(first)
}

/// Returns the further changes, if the first change makes an account and all others give access to that account.
fn given_to_new_user<'a>(changes: &[Cells<'a>]) -> Vec<Cells<'a>> {
    let Some((first, others)) = changes.split_first() else { return Vec::new() };
    let gives = |row: &Cells<'_>| {
        matches!(row.event_type(), "group.member_added" | "grant.issued" | "escalation.eligibility_given")
            && row.id("user_id") == first.id("user_id")
    };
    let is_new_user = matches!(first.event_type(), "user.invited" | "user.registered");
    if is_new_user && others.iter().all(gives) { others.to_vec() } else { Vec::new() }
}

fn differ_only_in_user(first: Cells<'_>, changes: &[Cells<'_>]) -> bool {
    let is_alike = |row: &Cells<'_>| {
        ["event_type", "old_value", "new_value"]
            .into_iter()
            .all(|column| row.text(column) == first.text(column))
            && ["group_id", "role_id", "object_id"]
                .into_iter()
                .all(|column| row.id(column) == first.id(column))
    };
    let users: HashSet<Uuid> = changes.iter().filter_map(|row| row.id("user_id")).collect();
    users.len() == changes.len() && changes.iter().all(is_alike)
}
