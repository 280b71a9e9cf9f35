//! Turns findings into lines: those with the same users, keys and span are one line with several places.

use super::{
    causes::CauseIx,
    findings::{Exception, Finding},
    key_set::KeySet,
    states::IndexMap,
    timeline::Span,
};
use crate::{
    DiffChange,
    containers::index::{ObjectIx, UserIx},
};
use charter_events::EligibilityId;
use std::cmp::Reverse;

/// What the users of a line gain or lose.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum LineKind {
    /// Access.
    Access,
    /// Access that begins when they accept their invitation.
    AccessOnceAccepted,
    /// The right to ask for access, by this eligibility.
    Eligibility(EligibilityId),
}

#[derive(Debug)]
pub(super) struct Line {
    pub(super) kind: LineKind,
    pub(super) span: Span,
    /// In the order of their creation.
    pub(super) users: Vec<UserIx>,
    /// The users for whom it also holds once they accept their invitation.
    pub(super) invited: Vec<UserIx>,
    /// Whether all its users are invited, so that it holds only once they accept.
    pub(super) is_for_invited: bool,
    pub(super) keys: KeySet,
    pub(super) places: Vec<Place>,
    pub(super) causes: Vec<CauseIx>,
}

#[derive(Debug)]
pub(super) struct Place {
    pub(super) scope: ObjectIx,
    pub(super) exceptions: Vec<Exception>,
}

#[derive(PartialEq, Eq, Hash)]
struct LineKey {
    kind: LineKind,
    span: Span,
    users: Vec<UserIx>,
    keys: KeySet,
}

pub(super) fn of_findings(findings: Vec<Finding>) -> Vec<Line> {
    let mut lines: Vec<Line> = Vec::new();
    let mut by_key = IndexMap::<LineKey, usize>::default();
    for mut finding in findings {
        finding.users.sort_unstable();
        let kind = if finding.is_for_invited { LineKind::AccessOnceAccepted } else { LineKind::Access };
        for span in finding.timeline.spans() {
            let users = users_of_span(&finding, span);
            if users.is_empty() {
                continue;
            }
            let place = Place { scope: finding.scope, exceptions: exceptions_for(&finding, &users) };
            let key = LineKey { kind, span, users, keys: finding.keys.clone() };
            let index = *by_key.entry(key).or_insert_with_key(|key| {
                let users = key.users.clone();
                lines.push(Line {
                    kind,
                    span,
                    users,
                    invited: Vec::new(),
                    is_for_invited: finding.is_for_invited,
                    keys: key.keys.clone(),
                    places: Vec::new(),
                    causes: Vec::new(),
                });
                lines.len() - 1
            });
            if let Some(line) = lines.get_mut(index) {
                line.places.push(place);
                line.causes.extend(&finding.causes);
            }
        }
    }
    for line in &mut lines {
        line.causes.sort_unstable();
        line.causes.dedup();
    }
    join_invited(lines)
}

/// What a line says for a user who is in no exception but those for all of its users.
#[derive(PartialEq, Eq, Hash)]
struct Statement {
    span: Span,
    keys: KeySet,
    scopes: Vec<ObjectIx>,
    exceptions: Vec<(ObjectIx, KeySet)>,
}

impl Line {
    fn exceptions(&self) -> impl Iterator<Item = &Exception> {
        self.places.iter().flat_map(|place| &place.exceptions)
    }

    fn is_for_all(&self, exception: &Exception) -> bool {
        exception.users.len() == self.users.len()
    }

    fn statement(&self) -> Statement {
        let for_all = self.exceptions().filter(|exception| self.is_for_all(exception));
        Statement {
            span: self.span,
            keys: self.keys.clone(),
            scopes: self.places.iter().map(|place| place.scope).collect(),
            exceptions: for_all.map(|exception| (exception.object, exception.keys.clone())).collect(),
        }
    }
}

/// Invited users need no line of their own if one of active users says the same.
fn join_invited(lines: Vec<Line>) -> Vec<Line> {
    let (of_invited, mut lines): (Vec<Line>, Vec<Line>) =
        lines.into_iter().partition(|line| line.kind == LineKind::AccessOnceAccepted);
    if of_invited.is_empty() {
        return lines;
    }
    let by_statement: IndexMap<Statement, usize> = lines.iter().map(Line::statement).zip(0..).collect();
    for line in of_invited {
        let is_uniform = line.exceptions().all(|exception| line.is_for_all(exception));
        let same = by_statement.get(&line.statement()).filter(|_| is_uniform);
        match same.and_then(|index| lines.get_mut(*index)) {
            Some(same) => same.invited.extend(line.users),
            None => lines.push(line),
        }
    }
    lines
}

/// Leaves out the users for whom the span covers no object.
fn users_of_span(finding: &Finding, span: Span) -> Vec<UserIx> {
    let Some(unproven) = finding.unproven.iter().find(|unproven| unproven.span == span) else {
        return finding.users.clone();
    };
    let mut left_out = unproven.users.clone();
    left_out.sort_unstable();
    finding.users.iter().copied().filter(|user| left_out.binary_search(user).is_err()).collect()
}

fn exceptions_for(finding: &Finding, users: &[UserIx]) -> Vec<Exception> {
    let mut exceptions = finding.exceptions.clone();
    if users.len() < finding.users.len() {
        for exception in &mut exceptions {
            exception.users.retain(|user| users.binary_search(user).is_ok());
        }
        exceptions.retain(|exception| !exception.users.is_empty());
    }
    exceptions.sort_by_key(|exception| Reverse(exception.users.len()));
    exceptions
}

/// The sort is stable, and the walk is the same for the same states, so pages of lines fit together.
pub(super) fn sort(lines: &mut [Line]) {
    lines.sort_by_key(|line| {
        let rank = match line.kind {
            LineKind::Access => 0,
            LineKind::AccessOnceAccepted => 1,
            LineKind::Eligibility(_) => 2,
        };
        (rank, line.span.change == DiffChange::Gained, Reverse(line.users.len()), line.span.from)
    });
}
