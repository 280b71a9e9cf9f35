//! The eligibilities of a preview, with their rules: those that the command gives or withdraws, and those of the
//! summary's lines.

use crate::views::UserNames;
use charter_api_types as dto;
use charter_events::{EligibilityId, Event, Subject, UserId};
use charter_http::views::{
    BeforeAndAfter,
    access::{eligibilities::eligibilities, eligible_access::can_see},
};
use charter_http_core::request_context::PAGE_ROWS_MAX;
use charter_policy::{DiffChange, LineKind, LineView, Summary};
use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Changed {
    eligibility: EligibilityId,
    /// `None` if the eligibility changes for its whole subject.
    member: Option<UserId>,
    change: DiffChange,
}

pub(crate) struct ChangedEligibilities(BTreeSet<Changed>);

impl ChangedEligibilities {
    pub(super) fn of(sides: &BeforeAndAfter, summary: &Summary<'_>) -> Self {
        Self(summary.lines().flat_map(|line| of_line(sides, &line)).collect())
    }

    /// Adds the eligibilities that the events name. They may have no line, as when only their rules change.
    pub(crate) async fn describe(
        self,
        sides: &BeforeAndAfter,
        events: &[Event],
    ) -> Option<dto::EligibilityChanges> {
        let named: BTreeSet<Changed> = events.iter().filter_map(of_event).collect();
        let mut all = self.0;
        all.retain(|it| !named.contains(&Changed { member: None, ..*it }));
        all.extend(named);
        if all.is_empty() {
            return None;
        }
        let mut changes = dto::EligibilityChanges::default();
        let mut listed = Vec::new();
        for it in all {
            let side = if sides.after.policy.eligibility(it.eligibility).is_some() {
                &sides.after
            } else {
                &sides.before
            };
            let Some(known) = side.policy.eligibility(it.eligibility) else { continue };
            if !can_see(side, known) || it.member.is_some_and(|user| !may_name(sides, known.subject, user)) {
                changes.hidden += 1;
            } else if listed.len() == PAGE_ROWS_MAX {
                changes.more += 1;
            } else {
                listed.extend(
                    eligibilities(side, std::slice::from_ref(known)).await.pop().map(|shown| (it, shown)),
                );
            }
        }
        let names = UserNames::of(&sides.after, listed.iter().filter_map(|(it, _)| it.member)).await;
        for (it, eligibility) in listed {
            let member = it.member.map(|user| names.user(user));
            changes.items.push(dto::EligibilityChange { change: change(it.change), member, eligibility });
        }
        Some(changes)
    }
}

fn of_event(event: &Event) -> Option<Changed> {
    let whole = |eligibility, change| Some(Changed { eligibility, member: None, change });
    match event {
        Event::EligibilityGiven(e) => whole(e.eligibility.id, DiffChange::Gained),
        Event::EligibilityWithdrawn(e) => whole(e.eligibility, DiffChange::Lost),
        _ => None,
    }
}

fn of_line(sides: &BeforeAndAfter, line: &LineView<'_>) -> Vec<Changed> {
    let LineKind::Eligibility(eligibility) = line.kind() else { return Vec::new() };
    let policy = line.allowing_policy();
    let whole = Changed { eligibility, member: None, change: line.change() };
    let Some(Subject::Group(group)) = policy.eligibility(eligibility).map(|it| it.subject) else {
        return vec![whole];
    };
    let is_active = |user: &UserId| policy.user(*user).is_some_and(|it| it.is_active());
    let is_for_all = !line.is_once_accepted()
        && !line.users().any(|user| joins_or_leaves(sides, Subject::Group(group), user))
        && policy.members(group).filter(is_active).all(|user| line.has_user(user));
    if is_for_all {
        vec![whole]
    } else {
        line.users().map(|user| Changed { member: Some(user), ..whole }).collect()
    }
}

/// A caller who may not read a group still knows whom their own command adds or removes.
fn may_name(sides: &BeforeAndAfter, subject: Subject, user: UserId) -> bool {
    let reads_group = matches!(subject, Subject::Group(group) if sides.before.reads_group(group));
    reads_group || user == sides.before.user || joins_or_leaves(sides, subject, user)
}

fn joins_or_leaves(sides: &BeforeAndAfter, subject: Subject, user: UserId) -> bool {
    let Subject::Group(group) = subject else { return false };
    sides.before.policy.is_member(group, user) != sides.after.policy.is_member(group, user)
}

pub(super) const fn change(change: DiffChange) -> dto::Change {
    match change {
        DiffChange::Gained => dto::Change::Gained,
        DiffChange::Lost => dto::Change::Lost,
    }
}
