//! The checks of one request. They are counted together, because all requests take turns at one lock for that.

use crate::{
    log::DecisionLog,
    question::{Asked, Asker, Question},
    recording::{Occurrence, RowKey},
    row::Answer,
};
use charter_events::{PermissionKey, Scope, UserId};
use charter_policy::{Decision, ObjectInParent};

/// Other requests wait for no more checks than these.
const CHECKS_MAX: usize = 128;

/// Checks about one user. Dropping the series records the checks that it still holds, also if the request fails.
pub struct CheckSeries<'a> {
    log: &'a DecisionLog,
    asker: Asker,
    user: UserId,
    checks: Vec<Occurrence>,
}

impl<'a> CheckSeries<'a> {
    pub const fn new(log: &'a DecisionLog, asker: Asker, user: UserId) -> Self {
        Self { log, asker, user, checks: Vec::new() }
    }

    pub fn record(&mut self, permission: &PermissionKey, scope: Scope, decision: &Decision) {
        self.add(Asked::Check { permission: permission.clone(), scope }, decision);
    }

    pub fn record_in_parent(
        &mut self,
        permission: &PermissionKey,
        object: &ObjectInParent,
        decision: &Decision,
    ) {
        let object = Box::new(object.clone());
        self.add(Asked::CheckInParent { permission: permission.clone(), object }, decision);
    }

    #[inline]
    fn add(&mut self, asked: Asked, decision: &Decision) {
        if self.checks.len() == CHECKS_MAX {
            self.log.count_all(self.checks.drain(..));
        }
        // Most requests have one check, and a request with a second check usually has many.
        if self.checks.len() == 1 {
            self.checks.reserve(CHECKS_MAX - 1);
        }
        let question = Question { asker: self.asker, user: self.user, asked };
        let is_own = question.is_sent_by_its_user();
        let key = RowKey { question, answer: Answer::of(decision) };
        self.checks.push(Occurrence { key, version: decision.version, at: decision.at, is_own });
    }
}

impl Drop for CheckSeries<'_> {
    fn drop(&mut self) {
        if !self.checks.is_empty() {
            self.log.count_all(self.checks.drain(..));
        }
    }
}

impl DecisionLog {
    pub fn record_check(
        &self,
        asker: Asker,
        user: UserId,
        permission: &PermissionKey,
        scope: Scope,
        decision: &Decision,
    ) {
        CheckSeries::new(self, asker, user).record(permission, scope, decision);
    }
}
