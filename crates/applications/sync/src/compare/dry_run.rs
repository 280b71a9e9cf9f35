//! Has the server find the differences, without repairing them yet.

use crate::{
    api::Statement,
    error::Error,
    item::Item,
    report::{Fault, NAME_REPLACED, Outcome},
    tables::{INVALID_ROW, InvalidRows},
};
use charter_client::types::ComparisonResponse;
use std::collections::BTreeSet;

/// The server takes 1,000 items in a page.
pub(super) const PAGE_ITEMS: usize = 1_000;
/// An item is stated without such a member if the server refuses its value.
const NAMES: [&str; 3] = ["name", "display_name", "username"];

/// An item that does not hold in Charter.
#[derive(Debug, Clone)]
pub(super) struct Differing {
    pub(super) item: Item,
    pub(super) outcome: Outcome,
    pub(super) changed: Vec<String>,
}

impl Differing {
    pub(super) fn changes(&self, member: &str) -> bool {
        self.changed.iter().any(|changed| changed == member)
    }

    /// Whether the repair shuts out a user or customer whose row has vanished, or records the return of that row.
    pub(super) fn changes_absence(&self) -> bool {
        self.changes("absent")
    }
}

#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) differing: Vec<Differing>,
    /// The containers that the server has named for moved objects or for users.
    pub(super) found_in: BTreeSet<String>,
    pub(super) invalid: InvalidRows,
    /// The repairs that the server would refuse, as far as a dry run can tell.
    pub(super) foreseen_refusals: Vec<Fault>,
    /// Whether the server left out something that only Charter has, because it changed during the comparison.
    pub(super) is_incomplete: bool,
}

impl Found {
    pub(super) async fn state(&mut self, statement: &mut Statement<'_>, items: &[Item]) -> Result<(), Error> {
        for page in pages(items, |item| item) {
            let mut page = page.to_vec();
            let reply = send_valid_items(statement, &mut page, &mut self.invalid).await?;
            self.found_in.extend(reply.found_in);
            for reported in reply.differences {
                let item =
                    reported.item.and_then(|index| page.get(index)).ok_or(Error::Response("item"))?.clone();
                let refusal = reported.not_repaired.filter(|refusal| refusal.code != "stale");
                self.foreseen_refusals
                    .extend(refusal.map(|refusal| item.fault(&refusal.code, refusal.detail)));
                self.differing.push(Differing {
                    item,
                    outcome: Outcome::of(reported.outcome)?,
                    changed: reported.changed,
                });
            }
        }
        Ok(())
    }

    /// Ends a statement, and adds the removals of what only Charter has.
    pub(super) async fn end(&mut self, statement: &mut Statement<'_>) -> Result<(), Error> {
        while let Some(reply) = statement.surplus().await? {
            self.is_incomplete |= reply.surplus_left;
            for reported in reply.differences {
                let item =
                    reported.change.as_ref().and_then(Item::of_surplus).ok_or(Error::Response("change"))?;
                self.differing.push(Differing { item, outcome: Outcome::Removed, changed: Vec::new() });
            }
        }
        Ok(())
    }
}

/// Divides a list into pages. A grant takes one place on its page for each of its times.
pub(super) fn pages<T>(mut rest: &[T], item_of: impl Fn(&T) -> &Item) -> impl Iterator<Item = &[T]> {
    std::iter::from_fn(move || {
        let mut places = 0;
        let fits = |next: &&T| {
            places += 1 + item_of(next).later_times.len();
            places <= PAGE_ITEMS
        };
        let (page, later) = rest.split_at(rest.iter().take_while(fits).count());
        rest = later;
        (!page.is_empty()).then_some(page)
    })
}

/// Sends a page. The server refuses a page with an invalid item as a whole, so the page is sent again without that item
/// until it is accepted.
pub(super) async fn send_valid_items(
    statement: &mut Statement<'_>,
    page: &mut Vec<Item>,
    invalid: &mut InvalidRows,
) -> Result<ComparisonResponse, Error> {
    while !page.is_empty() {
        match statement.page(page).await {
            Ok(reply) => return Ok(reply),
            Err(error) => match RefusedItem::of(&error).filter(|refused| refused.index < page.len()) {
                Some(refused) => refused.take_out_of(page, invalid),
                None => return Err(error),
            },
        }
    }
    Ok(ComparisonResponse::default())
}

/// The item because of which the server has refused a page.
struct RefusedItem {
    index: usize,
    member: String,
    detail: String,
}

impl RefusedItem {
    /// Reads a problem's `field`, such as `changes[3].object.name`.
    fn of(error: &Error) -> Option<Self> {
        let Error::Charter(charter_client::Error::Refused(refusal)) = error else { return None };
        let field = refusal.field().filter(|_| refusal.status.is_client_error())?;
        let (index, rest) = field.strip_prefix("changes[")?.split_once(']')?;
        let member = rest.split(['.', '[']).nth(2).unwrap_or_default();
        let detail = refusal.detail().unwrap_or_default();
        Some(Self { index: index.parse().ok()?, member: member.to_owned(), detail: detail.to_owned() })
    }

    fn take_out_of(self, page: &mut Vec<Item>, invalid: &mut InvalidRows) {
        let detail = match self.member.as_str() {
            "" => self.detail,
            member => format!("the column `{member}` is refused: {}", self.detail),
        };
        let item = page.remove(self.index);
        let mut terms = item.terms();
        let value = terms.remove(&self.member);
        if value.is_some() && NAMES.contains(&self.member.as_str()) {
            invalid.faults.push(item.fault(NAME_REPLACED, detail));
            page.insert(self.index, item.with_terms(&terms));
            return;
        }
        // Many rows can share an unknown role, and each of them would cost a request.
        let is_shared = value.is_some() && ["role", "permissions", "effect"].contains(&self.member.as_str());
        let has_same_value =
            |other: &mut Item| is_shared && other.terms().get(&self.member) == value.as_ref();
        for refused in page.extract_if(.., has_same_value).chain([item]) {
            invalid.leave_out(&refused, refused.fault(INVALID_ROW, detail.clone()));
        }
    }
}
