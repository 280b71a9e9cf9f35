//! Says what a command did. The log does not record the kind of a command, so this file recognises it by its events.
//!
//! A command that fits no pattern counts as several changes, so that a batch can't hide a grant behind the sentence of
//! another change.

use super::audit_entries::Cells;
use charter_api_types::AuditAction;
use charter_commands::{Purpose, RecordedReason};
use std::collections::HashSet;
use uuid::Uuid;

/// Events that only a command of their own writes, and that stand for that whole command. Earlier types come first.
const LEADING: &[&str] = &[
    "installation.created",
    "operations.backup_restored",
    "integration.created",
    "integration.removed",
    "integration.removal_started",
    "module.installed",
    "module.upgraded",
    "module.uninstalled",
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

/// Events that give no access, and that many commands cause. In a command without other events, the earliest of these
/// types is the change, and the rest follows from it.
const CONSEQUENCES: &[&str] = &[
    "escalation.eligibility_withdrawn",
    "escalation.revoked",
    "escalation.cancelled",
    "escalation.expired",
    "credential.sessions_ended",
    "credential.session_ended",
    "credential.token_kept",
    "credential.token_revoked",
    "access_request.lapsed",
    "grant.ended",
    "grant.keys_removed",
    "group.built_in_created",
    "integration.resource_added",
    "integration.acted",
    "integration.checked",
    "integration.row_vanished",
    "integration.row_returned",
    "integration.row_confirmed",
    "integration.access_withheld",
    "history.undone",
    "history.set_applied",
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
    let purpose = first.text("reason").and_then(|reason| RecordedReason::parse(reason).purpose);
    let leaving = rows.iter().copied().find(offboards);
    let action = match purpose {
        Some(Purpose::Undo(_)) => AuditAction::Undo,
        Some(Purpose::ApplySet(_)) => AuditAction::Set,
        None if leaving.is_some() => AuditAction::Offboarding,
        None if changes.len() == 1 => AuditAction::Single,
        None if differ_only_in_user(first, &changes) => AuditAction::ForUsers,
        None => AuditAction::Several,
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

/// A user together with an object, or with the platform.
#[derive(PartialEq, Eq, Hash)]
struct Holding {
    user: Option<Uuid>,
    object: Option<Uuid>,
}

impl Holding {
    fn of(row: Cells<'_>) -> Self {
        Self { user: row.id("user_id"), object: row.id("object_id") }
    }
}

/// The changes of a command that explain other events of it.
#[derive(Default)]
struct Causes {
    new_owners: HashSet<Holding>,
    ended_escalations: HashSet<Holding>,
    /// The ids of deleted groups and users, and of new users.
    created_or_deleted: HashSet<Uuid>,
}

impl Causes {
    fn among(rows: &[Cells<'_>]) -> Self {
        let mut causes = Self::default();
        for row in rows {
            match row.event_type() {
                "object.created" | "object.transferred" => {
                    causes.new_owners.extend(row.id("user_id").map(|_| Holding::of(*row)));
                }
                "escalation.revoked" | "escalation.expired" => {
                    causes.ended_escalations.extend(row.id("user_id").map(|_| Holding::of(*row)));
                }
                "group.deleted" => causes.created_or_deleted.extend(row.id("group_id")),
                "user.registered" | "user.erased" => causes.created_or_deleted.extend(row.id("user_id")),
                _ => {}
            }
        }
        causes
    }

    fn explain(&self, row: Cells<'_>) -> bool {
        let has = |column| row.id(column).is_some_and(|id| self.created_or_deleted.contains(&id));
        match row.event_type() {
            "grant.issued" => row.id("role_id").is_some() && self.new_owners.contains(&Holding::of(row)),
            "grant.revoked" | "grant.expired" => {
                row.id("role_id").is_some() && self.ended_escalations.contains(&Holding::of(row))
            }
            // The mark of an unvouched opening changes nothing.
            "user.profile_changed" => {
                row.json("new_value").is_some_and(|it| it.contains_key("untrusted_keeper"))
            }
            "group.member_removed" => has("group_id") || has("user_id"),
            "credential.password_changed" | "user.deletion_scheduled" | "factor.removed" => has("user_id"),
            name => CONSEQUENCES.contains(&name),
        }
    }
}

/// Whether the fold took the row's event for the end of an offboarding.
fn offboards(row: &Cells<'_>) -> bool {
    row.event_type() == "credential.sessions_ended"
        && row.json("new_value").is_some_and(|values| values.contains_key("offboarded"))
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
