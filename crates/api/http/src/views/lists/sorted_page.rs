//! Takes one page of groups, roles or objects that contain a text, in a chosen order. It looks at each candidate once,
//! and holds at most two pages of them.

use charter_events::{ExternalId, Offset, unicode::set_search_key};
use charter_http_core::{problem::Problem, request_context::PageRequest};
use charter_policy::{GroupView, ObjectView, Position, RoleView, work};
use std::cmp::Ordering;
use uuid::{Uuid, fmt::Hyphenated};

/// What it costs to search and compare one candidate, besides reading it from the policy.
const STEPS_OF_CANDIDATE: u64 = 8;

/// What a list is sorted by. Entries with the same value are sorted by their ids.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    Name,
    /// The slug of a group or role, or the type of an object.
    Label,
    Created,
    Changed,
}

/// What a search reads of a group, a role or an object.
pub(super) struct Entry<'a> {
    id: Uuid,
    name: &'a str,
    /// The slug or external id, which is searched like the name.
    alias: &'a str,
    /// See [`Order::Label`].
    label: &'a str,
    position: Position,
    changed_at: Offset,
}

impl<'a> From<GroupView<'a>> for Entry<'a> {
    fn from(group: GroupView<'a>) -> Self {
        Self {
            id: group.id.as_uuid(),
            name: group.name.as_str(),
            alias: group.reference,
            label: group.reference,
            position: group.position,
            changed_at: group.changed_at,
        }
    }
}

impl<'a> From<RoleView<'a>> for Entry<'a> {
    fn from(role: RoleView<'a>) -> Self {
        Self {
            id: role.id.as_uuid(),
            name: role.name.as_str(),
            alias: role.slug.as_str(),
            label: role.slug.as_str(),
            position: role.position,
            changed_at: role.changed_at,
        }
    }
}

impl<'a> From<ObjectView<'a>> for Entry<'a> {
    fn from(object: ObjectView<'a>) -> Self {
        Self {
            id: object.id.as_uuid(),
            name: object.name.as_str(),
            alias: object.external_id.map_or("", ExternalId::as_str),
            label: object.object_type.as_str(),
            position: object.position,
            changed_at: object.changed_at,
        }
    }
}

/// The place of an entry in an order. An order uses either the number or the text.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct SortKey {
    number: u64,
    text: String,
    id: Uuid,
}

impl SortKey {
    /// Makes this the key of an entry. A list may have a million candidates, so the text's memory is used again.
    fn set(&mut self, entry: &Entry<'_>, order: Order) {
        self.id = entry.id;
        match order {
            Order::Name => set_search_key(&mut self.text, entry.name),
            Order::Label => entry.label.clone_into(&mut self.text),
            Order::Created => self.number = entry.position.get(),
            Order::Changed => self.number = entry.changed_at.get(),
        }
    }

    /// During an upgrade, a server of another release may get the cursor, so this form must not change.
    fn to_cursor(&self, order: Order) -> String {
        match order {
            Order::Name | Order::Label => format!("{}t{}", self.id, self.text),
            Order::Created | Order::Changed => format!("{}i{}", self.id, self.number),
        }
    }

    fn from_cursor(cursor: &str) -> Option<Self> {
        let (id, value) = cursor.split_at_checked(Hyphenated::LENGTH)?;
        let id = id.parse().ok()?;
        match value.split_at_checked(1)? {
            ("t", text) => Some(Self { number: 0, text: text.to_owned(), id }),
            ("i", number) => Some(Self { number: number.parse().ok()?, text: String::new(), id }),
            _ => None,
        }
    }
}

/// A candidate that may be on the page.
struct Kept<T> {
    key: SortKey,
    view: T,
}

/// The search text and the sort order of a request.
pub(super) struct Search {
    /// A search key.
    pub(super) text: Option<String>,
    pub(super) order: Order,
    pub(super) descending: bool,
}

impl Search {
    /// Whether the oldest entry comes first. The candidates must then come in that order, so that a full page can end
    /// the search.
    pub(super) fn is_in_order_of_creation(&self) -> bool {
        self.order == Order::Created && !self.descending
    }

    /// Returns one page of the candidates, and the cursor of the next page.
    pub(super) fn page<'a, T: Copy + Into<Entry<'a>>>(
        &self,
        page: &PageRequest,
        candidates: impl Iterator<Item = T>,
    ) -> Result<(Vec<T>, Option<String>), Problem> {
        let after = match page.start.key.as_str() {
            "" => None,
            cursor => Some(SortKey::from_cursor(cursor).ok_or_else(Problem::invalid_cursor)?),
        };
        // One entry more than a page shows that there is a next page.
        let first = self.first_after(after.as_ref(), page.limit.saturating_add(1), candidates);
        let (rows, next) = page.take_page_by_key(first.into_iter(), |kept| kept.key.to_cursor(self.order));
        Ok((rows.into_iter().map(|kept| kept.view).collect(), next))
    }

    /// Returns the first matches after a key, in order.
    fn first_after<'a, T: Copy + Into<Entry<'a>>>(
        &self,
        after: Option<&SortKey>,
        count: usize,
        candidates: impl Iterator<Item = T>,
    ) -> Vec<Kept<T>> {
        let keep_first = |kept: &mut Vec<Kept<T>>| {
            kept.sort_by(|one, other| self.compare(&one.key, &other.key));
            kept.truncate(count);
        };
        let mut kept = Vec::new();
        // Enough matches are known up to this key, so no later candidate can be on the page.
        let mut last: Option<SortKey> = None;
        let mut key = SortKey::default();
        let mut buffer = String::new();
        for view in candidates {
            work::count(STEPS_OF_CANDIDATE);
            let entry: Entry<'a> = view.into();
            key.set(&entry, self.order);
            let is_in_range = after.is_none_or(|after| self.compare(&key, after).is_gt())
                && last.as_ref().is_none_or(|last| self.compare(&key, last).is_lt());
            if !is_in_range || !self.matches(&entry, &mut buffer) {
                continue;
            }
            kept.push(Kept { key: key.clone(), view });
            if self.is_in_order_of_creation() && kept.len() == count {
                break;
            }
            if kept.len() == count.saturating_mul(2) {
                keep_first(&mut kept);
                last = kept.last().map(|last| last.key.clone());
            }
        }
        keep_first(&mut kept);
        kept
    }

    fn compare(&self, one: &SortKey, other: &SortKey) -> Ordering {
        if self.descending { other.cmp(one) } else { one.cmp(other) }
    }

    /// Whether the name or the alias contains the text, with or without its accents.
    fn matches(&self, entry: &Entry<'_>, buffer: &mut String) -> bool {
        let Some(wanted) = self.text.as_deref() else { return true };
        [entry.name, entry.alias].into_iter().any(|text| {
            set_search_key(buffer, text);
            buffer.contains(wanted) || (!text.is_ascii() && text.to_lowercase().contains(wanted))
        })
    }
}
