//! What the tables have for one part, in the order in which it can be created.

use super::rows::{INVALID_ROW, Row};
use crate::{
    file::Queries,
    item::{Item, Kind, text},
    part::Part,
    report::Fault,
};
use chrono::{SecondsFormat, Utc};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, HashMap},
};

/// The server allows no deeper tree, and a cycle of parents ends here.
const DEPTH_MAX: usize = 64;
/// Still later times of a grant are stated when earlier ones have ended.
const LATER_TIMES_MAX: usize = 99;

/// The rows that could not be stated as they are.
#[derive(Debug, Default)]
pub(crate) struct InvalidRows {
    pub(crate) faults: Vec<Fault>,
    /// Whether a row was left out. An object that seems to be gone may be that row, so no object is deleted.
    pub(crate) lacks_row: bool,
    /// Whether a row that may be a deny was left out or lacks a value, so that no deny is removed.
    pub(crate) lacks_deny: bool,
    /// The denies that are not stated, or that may reach less than their rows say.
    pub(crate) failed_denies: Vec<Item>,
}

impl InvalidRows {
    pub(crate) fn leave_out(&mut self, item: &Item, fault: Fault) {
        self.lacks_row |= item.kind != Kind::User;
        self.lacks_deny |= item.kind == Kind::Deny;
        self.failed_denies.extend((item.kind == Kind::Deny).then(|| item.clone()));
        self.faults.push(fault);
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.faults.extend(other.faults);
        self.lacks_row |= other.lacks_row;
        self.lacks_deny |= other.lacks_deny;
        self.failed_denies.extend(other.failed_denies);
    }
}

/// What the tables say about an object that a deny names and that the deny's part lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DeniedObject {
    /// The object is a container, or its row has another `container`.
    InOtherPart,
    /// The object has no row, and the queries of its type have the column `inherits`.
    CanBePrivate,
    /// The object has no row. If it became private, a later row could not make it inherit again.
    CannotBePrivate,
}

#[derive(Debug, Default)]
pub(crate) struct Content {
    pub(crate) items: Vec<Item>,
    pub(crate) invalid: InvalidRows,
}

impl Content {
    pub(super) fn push(&mut self, row: Row) {
        self.invalid.lacks_deny |= row.fault.is_some() && row.item.kind == Kind::Deny;
        match row.fault {
            Some(fault) if !row.is_usable => return self.invalid.leave_out(&row.item, fault),
            fault => self.invalid.faults.extend(fault),
        }
        self.invalid.failed_denies.extend(row.lacks_scope.then(|| row.item.clone()));
        self.items.push(row.item);
    }

    /// Gives up the rows of a container that no row describes. Each query that has such rows is reported once.
    pub(crate) fn leave_out_all(&mut self, container: &str) {
        let of_items = self.items.iter().map(|item| item.query.as_deref().map(str::to_owned));
        let queries: BTreeSet<_> =
            of_items.chain(self.invalid.faults.drain(..).map(|fault| fault.query)).collect();
        let fault = |query| {
            Fault {
            query,
            description: format!("the container `{}`", container.escape_debug()),
            code: INVALID_ROW.to_owned(),
            detail: "rows name this container, and no row describes it: they give no access. Unless Charter has this customer, a deny among them suspends its users".to_owned(),
        }
        };
        let mut failed_denies = std::mem::take(&mut self.invalid.failed_denies);
        failed_denies.extend(self.items.drain(..).filter(|item| item.kind == Kind::Deny));
        self.invalid = InvalidRows {
            faults: queries.into_iter().map(fault).collect(),
            failed_denies,
            ..InvalidRows::default()
        };
    }

    /// Whether an item describes this customer or object.
    pub(crate) fn has_object(&self, reference: &str) -> bool {
        self.items.iter().any(|item| is_object(item) && item.place.as_deref() == Some(reference))
    }

    /// `folder` is the application's folder, as `folder:<id>`.
    pub(super) fn tidy(
        &mut self,
        file: &Queries,
        part: &Part,
        folder: &str,
        denied_objects: &BTreeMap<String, DeniedObject>,
    ) {
        let around = part.container().map_or_else(|| folder.to_owned(), |id| file.container_reference(id));
        self.settle_contradictions(file, &around);
        self.settle_stray_denies(denied_objects, &around);
        self.put_parents_first();
        self.join_grants_that_differ_in_times();
    }

    fn put_parents_first(&mut self) {
        let parent_of = |item: &Item| text(&item.terms(), "parent").map(Box::<str>::from);
        let objects = self.items.iter().filter(|item| item.kind == Kind::Object);
        let parents: HashMap<Box<str>, Box<str>> =
            objects.filter_map(|item| item.place.clone().zip(parent_of(item))).collect();
        self.items.sort_by_cached_key(|item| {
            let own = item.place.as_ref().filter(|_| item.kind == Kind::Object);
            std::iter::successors(own, |object| parents.get(*object)).take(DEPTH_MAX).count()
        });
    }

    /// Charter knows a grant by all but its times, and keeps only the times that one page states. So the rows of one
    /// grant become one item. The row that is in effect and lasts longest comes first.
    fn join_grants_that_differ_in_times(&mut self) {
        if !self.items.iter().any(has_times) {
            return;
        }
        let now = Utc::now().to_rfc3339_opts(SecondsFormat::Micros, true);
        let (mut grants, others): (Vec<Item>, Vec<Item>) =
            self.items.drain(..).partition(|item| matches!(item.kind, Kind::Allow | Kind::Deny));
        grants.sort_by_cached_key(|grant| {
            let terms = grant.terms();
            let start = text(&terms, "not_before").filter(|start| **start > *now).map(str::to_owned);
            let end = text(&terms, "expires_at").map(str::to_owned);
            let has_ended = end.as_ref().is_some_and(|end| *end <= now);
            (has_ended, start, end.is_some(), Reverse(end))
        });
        self.items = others;
        let mut positions = HashMap::new();
        for grant in grants {
            let mut terms = grant.terms();
            let has_ended = text(&terms, "expires_at").is_some_and(|end| *end <= *now);
            terms.retain(|member, _| !["not_before", "expires_at", "effect"].contains(&member.as_str()));
            terms.sort_keys();
            let key = (grant.kind, serde_json::Value::from(terms).to_string());
            let position = *positions.entry(key).or_insert(self.items.len());
            let Some(first) = self.items.get_mut(position) else {
                self.items.push(grant);
                continue;
            };
            let is_new = first.later_times.iter().chain([&first.json]).all(|it| it.get() != grant.json.get());
            if is_new && !has_ended && first.later_times.len() < LATER_TIMES_MAX {
                first.later_times.push(grant.json);
            }
        }
    }
}

pub(super) const fn is_object(item: &Item) -> bool {
    matches!(item.kind, Kind::Customer | Kind::Object)
}

fn has_times(item: &Item) -> bool {
    let json = item.json.get();
    matches!(item.kind, Kind::Allow | Kind::Deny)
        && (json.contains("\"expires_at\"") || json.contains("\"not_before\""))
}
