//! Tries a change on recorded checks: which of them were allowed, still are, and would be refused afterwards.

use crate::{
    question::{Asked, Question},
    row::{Row, RowReader},
};
use charter_events::{PermissionKey, Scope, Timestamp, UserId};
use charter_policy::Policy;
use std::{
    cmp::Reverse,
    collections::{BTreeSet, HashMap},
    ops::ControlFlow,
    sync::Arc,
};
use uuid::Uuid;

/// Any user can ask for a preview, so its work is limited.
const TRIED_ROWS_MAX: usize = 1_000_000;
const REFUSED_QUESTIONS_MAX: usize = 100_000;

/// A change to try.
pub struct Trial {
    pub before: Arc<Policy>,
    pub after: Arc<Policy>,
    pub now: Timestamp,
    /// Only the checks about this user are tried.
    pub user: Option<UserId>,
}

impl Trial {
    /// An application's checks also fail if it may no longer ask.
    fn refuses(&self, question: &Question, permission: &PermissionKey, scope: Scope) -> bool {
        let is_allowed = |policy: &Policy| question.evaluate(policy, permission, scope, self.now).allowed();
        let may_be_asked = |policy: &Policy| question.may_be_asked(policy, scope, self.now);
        let is_refused =
            !is_allowed(&self.after) || (!may_be_asked(&self.after) && may_be_asked(&self.before));
        is_refused && is_allowed(&self.before)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefusedQuestion {
    /// The latest row that has it.
    pub row: Uuid,
    pub user: UserId,
    pub permission: PermissionKey,
    pub scope: Scope,
    pub count: u64,
    pub last_at: Timestamp,
}

#[derive(Debug)]
pub struct Refusals {
    /// Whether every row was tried.
    pub is_complete: bool,
    /// Those that were asked most come first.
    pub questions: Vec<RefusedQuestion>,
}

impl Refusals {
    pub fn requests(&self) -> u64 {
        self.questions.iter().map(|question| question.count).sum()
    }

    pub fn users(&self) -> usize {
        self.questions.iter().map(|question| question.user).collect::<BTreeSet<_>>().len()
    }
}

/// A question, without its caller.
#[derive(PartialEq, Eq, Hash)]
struct QuestionKey {
    user: UserId,
    asked: Asked,
}

pub(crate) struct RunningTrial {
    trial: Trial,
    tried: usize,
    is_complete: bool,
    refused: HashMap<QuestionKey, RefusedQuestion>,
}

impl RunningTrial {
    pub(crate) fn new(trial: Trial) -> Self {
        Self { trial, tried: 0, is_complete: true, refused: HashMap::new() }
    }

    pub(crate) fn finish(self) -> Refusals {
        let mut questions: Vec<_> = self.refused.into_values().collect();
        questions.sort_unstable_by_key(|question| Reverse((question.count, question.row)));
        Refusals { is_complete: self.is_complete, questions }
    }
}

impl RowReader for RunningTrial {
    fn read(&mut self, row: Row) -> ControlFlow<()> {
        if self.tried == TRIED_ROWS_MAX || self.refused.len() == REFUSED_QUESTIONS_MAX {
            self.is_complete = false;
            return ControlFlow::Break(());
        }
        self.tried += 1;
        let user = row.question.user;
        if let Some(permission) = row.question.asked.permission()
            && let Some(scope) = row.question.asked.scope()
            && row.answer.allowed() == Some(true)
            && self.trial.user.is_none_or(|only| only == user)
            && self.trial.refuses(&row.question, permission, scope)
        {
            let last_at = row.tally.last_at;
            let first = RefusedQuestion {
                row: row.id,
                user,
                permission: permission.clone(),
                scope,
                count: 0,
                last_at,
            };
            let refused =
                self.refused.entry(QuestionKey { user, asked: row.question.asked }).or_insert(first);
            refused.count += row.tally.count;
            if last_at > refused.last_at {
                refused.row = row.id;
                refused.last_at = last_at;
            }
        }
        ControlFlow::Continue(())
    }
}
