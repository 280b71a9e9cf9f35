//! Which escalations the events of a command may concern. The others are not checked again, so that one user's
//! escalations don't make the commands of all other users costly.

use charter_events::{EscalationRequest, Event, GrantId, Subject};
use charter_policy::Policy;
use std::collections::BTreeSet;

pub(super) enum Concerned {
    /// The escalations of these users, and of the members of these groups.
    Subjects(BTreeSet<Subject>),
    All,
}

impl Concerned {
    pub(super) fn by(before: &Policy, events: &[Event]) -> Self {
        let subjects: Option<_> = events.iter().map(|event| only_subject(before, event)).collect();
        subjects.map_or(Self::All, Self::Subjects)
    }

    pub(super) fn includes(&self, before: &Policy, request: &EscalationRequest) -> bool {
        match self {
            Self::Subjects(subjects) => before.subjects_of(request.user).any(|it| subjects.contains(&it)),
            Self::All => true,
        }
    }
}

/// Returns the subject whose access an event changes, if the event is known to change that of no other subject.
fn only_subject(before: &Policy, event: &Event) -> Option<Subject> {
    let subject_of = |grant: GrantId| before.grant(grant).map(|grant| grant.subject);
    match event {
        Event::GrantIssued(e) => Some(e.subject),
        Event::GrantRevoked(e) => subject_of(e.grant),
        Event::GrantEnded(e) => subject_of(e.grant),
        Event::GroupMemberAdded(e) => Some(Subject::User(e.user)),
        Event::GroupMemberRemoved(e) => Some(Subject::User(e.user)),
        Event::UserSuspended(e) => Some(Subject::User(e.user)),
        Event::CredentialSessionsEnded(e) => Some(Subject::User(e.user)),
        Event::UserSuspendedAgain(e) => Some(Subject::User(e.user)),
        Event::UserOffboarded(e) => Some(Subject::User(e.user)),
        _ => None,
    }
}
