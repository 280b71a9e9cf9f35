//! Finds a page of the rows that fit a filter.

use crate::{
    question::Asked,
    row::{Row, RowReader},
};
use charter_events::{GrantId, ObjectId, ObjectReference, PermissionKey, Scope, Timestamp, UserId};
use std::ops::ControlFlow;
use uuid::Uuid;

/// The most rows that are read for one page. The next page continues after them.
const SCANNED_ROWS_MAX: usize = 500_000;

#[derive(Debug, Clone, Default)]
pub struct RowFilter {
    pub user: Option<UserId>,
    pub caller: Option<UserId>,
    /// Also finds the checks on unregistered objects in this container.
    pub object: Option<ObjectId>,
    /// The same object as `type:external_id`. This finds the checks from the time when it was not registered.
    pub object_name: Option<String>,
    pub permission: Option<PermissionKey>,
    pub grant: Option<GrantId>,
    pub allowed: Option<bool>,
    pub from: Option<Timestamp>,
    pub to: Option<Timestamp>,
}

impl RowFilter {
    fn fits_object(&self, asked: &Asked) -> bool {
        let Some(wanted) = self.object else { return true };
        let has_name = asked.unregistered_object().is_some_and(|object| {
            let name = ObjectReference {
                object_type: object.object_type.as_str(),
                name: object.external_id.as_str(),
            };
            self.object_name.as_deref().and_then(ObjectReference::parse) == Some(name)
        });
        has_name || asked.scope() == Some(Scope::Object(wanted))
    }

    fn fits(&self, row: &Row) -> bool {
        let question = &row.question;
        question.asked.is_decision()
            && self.user.is_none_or(|user| question.user == user)
            && self.caller.is_none_or(|caller| question.asker.caller == caller)
            && self.fits_object(&question.asked)
            && self.permission.as_ref().is_none_or(|key| question.asked.permission() == Some(key))
            && self.grant.is_none_or(|grant| row.answer.grants().contains(&grant))
            && self.allowed.is_none_or(|allowed| row.answer.allowed() == Some(allowed))
            && self.to.is_none_or(|to| row.tally.at <= to)
    }
}

#[derive(Debug, Default)]
pub struct RowPage {
    pub rows: Vec<Row>,
    /// The next page has the rows with a lower id. `None` on the last page.
    pub continues_before: Option<Uuid>,
}

pub(crate) struct Search {
    filter: RowFilter,
    limit: usize,
    scanned: usize,
    last_scanned: Option<Uuid>,
    pub(crate) page: RowPage,
}

impl Search {
    pub(crate) fn new(filter: RowFilter, limit: usize) -> Self {
        Self { filter, limit, scanned: 0, last_scanned: None, page: RowPage::default() }
    }
}

impl RowReader for Search {
    fn read(&mut self, row: Row) -> ControlFlow<()> {
        let fits = self.filter.fits(&row);
        if self.scanned == SCANNED_ROWS_MAX || (fits && self.page.rows.len() == self.limit) {
            self.page.continues_before = self.last_scanned;
            return ControlFlow::Break(());
        }
        self.scanned += 1;
        self.last_scanned = Some(row.id);
        if fits {
            self.page.rows.push(row);
        }
        ControlFlow::Continue(())
    }
}
