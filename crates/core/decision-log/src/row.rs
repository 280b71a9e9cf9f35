//! A row of the decision log: equal questions that got an equal answer within one period.

use crate::question::Question;
use charter_events::{GrantId, GroupId, Hash, Offset, Timestamp, UserId};
use charter_policy::{Decision, DecisionReason, Policy, UserStatus};
use smallvec::SmallVec;
use std::ops::ControlFlow;
use uuid::Uuid;

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Answer {
    Decided {
        allowed: bool,
        reason: DecisionReason,
        grants: SmallVec<[GrantId; 2]>,
    },
    /// The grants that decided any of the permissions, or those that reach the folder of a list.
    ByGrants(Vec<GrantId>),
    /// Any grant to the user, or to one of these groups, may have counted.
    AsMemberOf(Vec<GroupId>),
}

impl Answer {
    pub(crate) fn of(decision: &Decision) -> Self {
        Self::Decided {
            allowed: decision.allowed(),
            reason: decision.because,
            grants: decision.grants.clone(),
        }
    }

    pub const fn allowed(&self) -> Option<bool> {
        match self {
            Self::Decided { allowed, .. } => Some(*allowed),
            Self::ByGrants(_) | Self::AsMemberOf(_) => None,
        }
    }

    pub const fn reason(&self) -> Option<DecisionReason> {
        match self {
            Self::Decided { reason, .. } => Some(*reason),
            Self::ByGrants(_) | Self::AsMemberOf(_) => None,
        }
    }

    pub fn grants(&self) -> &[GrantId] {
        match self {
            Self::Decided { grants, .. } => grants,
            Self::ByGrants(grants) => grants,
            Self::AsMemberOf(_) => &[],
        }
    }

    pub(crate) fn groups(&self) -> &[GroupId] {
        match self {
            Self::AsMemberOf(groups) => groups,
            Self::Decided { .. } | Self::ByGrants(_) => &[],
        }
    }
}

/// When and how often an answer was given.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tally {
    /// The policy version of the first answer.
    pub version: Offset,
    /// The time for which the first answer was evaluated.
    pub at: Timestamp,
    pub last_at: Timestamp,
    pub count: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    pub id: Uuid,
    pub question: Question,
    pub answer: Answer,
    pub tally: Tally,
    /// The hash of the version's last event. After a restore, the same offset can be another event.
    pub hash: Hash,
}

/// A report that is made of rows.
pub(crate) trait RowReader: Send + 'static {
    fn read(&mut self, row: Row) -> ControlFlow<()>;
}

/// The users whom no row may name.
pub(crate) struct ErasedUsers(Vec<UserId>);

impl ErasedUsers {
    pub(crate) fn of(policy: &Policy) -> Self {
        let erased = policy.users().filter(|user| user.status == UserStatus::Erased);
        let mut ids: Vec<UserId> = erased.map(|user| user.id).collect();
        ids.sort_unstable();
        Self(ids)
    }

    /// An erasure is never undone, so the number says which of them a period has seen.
    pub(crate) const fn count(&self) -> usize {
        self.0.len()
    }

    /// Removes the rows about them, and their ids from what they asked about others. Returns whether there were any.
    pub(crate) fn remove_from(&self, rows: &mut Vec<Row>) -> bool {
        let is_erased = |user: &UserId| self.0.binary_search(user).is_ok();
        let before = rows.len();
        rows.retain(|row| !is_erased(&row.question.user));
        let mut is_changed = rows.len() < before;
        for row in rows {
            let asker = &mut row.question.asker;
            for user in asker.acting_for.iter_mut().chain([&mut asker.caller]).filter(|user| is_erased(user))
            {
                *user = UserId::UNKNOWN;
                is_changed = true;
            }
        }
        is_changed
    }
}
