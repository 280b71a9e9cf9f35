//! Counts each row for the grants and roles that it depends on.
//!
//! Those are the ones that decided it then, and the ones that would decide it now: a grant that has taken the place of
//! another is needed, although it never decided.

use super::Usage;
use crate::{
    question::Asked,
    row::{Answer, Row, RowReader, Tally},
};
use charter_events::{GrantId, GroupId, PermissionKey, Scope, Subject, UserId};
use charter_policy::ContentView;
use std::{ops::ControlFlow, sync::Arc};

impl RowReader for Usage {
    fn read(&mut self, row: Row) -> ControlFlow<()> {
        self.rows += 1;
        let question = &row.question;
        self.last.count(&self.policy, &row);
        match &question.asked {
            Asked::Check { permission, scope } => self.count_check(permission, *scope, &row),
            Asked::CheckInParent { permission, object } => {
                self.count_check(permission, Scope::Object(object.parent), &row);
            }
            Asked::Effective { scope } => self.count_effective(*scope, &row),
            Asked::List { permission } if matches!(row.answer, Answer::ByGrants(_)) => {
                for grant in row.answer.grants() {
                    self.count_grant(*grant, permission, &row);
                }
            }
            Asked::List { permission } => {
                for subject in self.subjects_of(question.user, row.answer.groups()) {
                    self.lists
                        .entry(subject)
                        .or_default()
                        .entry(permission.clone())
                        .or_default()
                        .add(&row.tally);
                }
            }
            Asked::Visit => self.count_visit(question.user, row.answer.groups(), &row.tally),
            Asked::LogRead => {
                self.log_readers.insert(question.user);
                self.count_visit(question.user, row.answer.groups(), &row.tally);
            }
        }
        // The asker has used the permission to ask about others.
        if !question.is_about_asker() {
            self.count_visit(question.asker.user(), &[], &row.tally);
        }
        ControlFlow::Continue(())
    }
}

impl Usage {
    fn count_check(&mut self, permission: &PermissionKey, scope: Scope, row: &Row) {
        if row.answer.allowed() == Some(false) {
            return;
        }
        for grant in row.answer.grants() {
            self.count_grant(*grant, permission, row);
        }
        self.count_deciding_now(permission, scope, row);
    }

    fn count_effective(&mut self, scope: Scope, row: &Row) {
        let policy = Arc::clone(&self.policy);
        for known in policy.permissions() {
            self.count_deciding_now(known.key, scope, row);
        }
        for id in row.answer.grants() {
            let Some(grant) = policy.grant(*id) else { continue };
            for key in self.keys_of(&grant).iter() {
                self.count_grant(*id, key, row);
            }
        }
    }

    fn count_deciding_now(&mut self, permission: &PermissionKey, scope: Scope, row: &Row) {
        let decision = row.question.evaluate(&self.policy, permission, scope, self.now);
        for grant in decision.grants.into_iter().filter(|grant| !row.answer.grants().contains(grant)) {
            self.count_grant(grant, permission, row);
        }
    }

    fn count_grant(&mut self, id: GrantId, permission: &PermissionKey, row: &Row) {
        let Some(grant) = self.policy.grant(id) else {
            self.keys_of_ended_grants.insert(permission.clone());
            return;
        };
        self.grants.entry(id).or_default().add(&row.tally);
        if let ContentView::Role(role) = grant.content {
            self.role_keys.entry(role).or_default().insert(permission.clone());
        }
    }

    fn count_visit(&mut self, user: UserId, groups_then: &[GroupId], tally: &Tally) {
        for subject in self.subjects_of(user, groups_then) {
            self.visits.entry(subject).or_default().add(tally);
        }
    }

    /// Returns the user, and their groups of then and of now.
    fn subjects_of(&self, user: UserId, groups_then: &[GroupId]) -> Vec<Subject> {
        let joined_since = self.policy.groups_of(user).filter(|group| !groups_then.contains(group));
        groups_then
            .iter()
            .copied()
            .chain(joined_since)
            .map(Subject::Group)
            .chain([Subject::User(user)])
            .collect()
    }
}
