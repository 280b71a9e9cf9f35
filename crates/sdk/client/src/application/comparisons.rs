//! Has the server compare a container with the application's own database.

use super::{
    arguments::{ObjectName, all_parsed},
    charter::Charter,
    error::Error,
};
use crate::request::Request;
use charter_api_types::{
    ChangeItem, ComparedKind, ComparisonRequest, ComparisonResponse, ItemOutcome, MirrorDifference,
    NotRepaired,
};
use std::time::Duration;

/// The server takes 1,000 items in a page, but only 1 MiB.
const PAGE_ITEMS: usize = 500;
const SPARE_SECONDS_DEFAULT: u32 = 10;

/// What [`Charter::compare`] compares. The default is the application's folder, in which nothing counts as surplus.
#[derive(Debug, Clone, Copy, Default)]
#[must_use]
pub struct CompareOptions<'a> {
    container: Option<&'a str>,
    types: &'a [&'a str],
    kinds: &'a [ComparedKind],
    repairs: bool,
    allows_empty: bool,
    spare_seconds: Option<u32>,
}

impl<'a> CompareOptions<'a> {
    /// Compares only this container, such as `folder:acme`.
    pub const fn container(self, container: &'a str) -> Self {
        Self { container: Some(container), ..self }
    }

    /// Says that the statement has all objects of these types, so that any other such object is surplus.
    pub const fn types(self, types: &'a [&'a str]) -> Self {
        Self { types, ..self }
    }

    /// Says the same of these kinds of item.
    pub const fn kinds(self, kinds: &'a [ComparedKind]) -> Self {
        Self { kinds, ..self }
    }

    /// Has [`Charter::compare`] repair each difference at once. That is safe only if your program changes Charter after
    /// its commits. Otherwise call [`Charter::repair`].
    pub const fn repair(self) -> Self {
        Self { repairs: true, ..self }
    }

    /// Lets a statement without any item remove things. Without this, such a statement fails with the code `empty`.
    pub const fn allow_empty(self) -> Self {
        Self { allows_empty: true, ..self }
    }

    /// Tells [`Charter::repair`] for how long a transaction may stay open after it has changed Charter, from 0 to 300.
    /// The default is 10.
    pub const fn spare_seconds(self, seconds: u32) -> Self {
        Self { spare_seconds: Some(seconds), ..self }
    }
}

/// The result of [`Charter::compare`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Comparison {
    /// The stated items that differed, in their order, and then what only Charter had.
    pub differences: Vec<Difference>,
    /// What the caller should know about the comparison, as text for people.
    pub warnings: Vec<String>,
}

/// Something that Charter had otherwise than the statement.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Difference {
    /// What a repair does: `Created`, `Changed` or `Removed`.
    pub outcome: ItemOutcome,
    /// The item of `POST /changes` that repairs the difference.
    pub change: ChangeItem,
    /// The members of the item that differed.
    pub changed: Vec<String>,
    /// Why the difference stays, if the server refuses to repair it.
    pub not_repaired: Option<NotRepaired>,
}

/// A difference names a stated item by its index in the page, or else has an item of its own.
fn change_of<'a>(difference: &'a MirrorDifference, page: &'a [ChangeItem]) -> Option<&'a ChangeItem> {
    difference.item.map_or(difference.change.as_ref(), |index| page.get(index))
}

/// Takes the items that a container should hold, and sends them page by page.
#[derive(Debug)]
pub struct Statement {
    charter: Charter,
    cursor: Option<String>,
    receipts: Vec<String>,
    unsent: Vec<ChangeItem>,
    found: Comparison,
    /// Set if the server has left something alone for a transaction that may still be open.
    read_again_in: Option<Duration>,
    /// The first error of `add`. If the caller ignores that error, the missing items must not count as surplus.
    failure: Option<Error>,
}

impl Charter {
    /// Compares Charter with the items that `read` adds to the statement, always as the application itself.
    ///
    /// Read your database inside `read`, which runs only after the server has begun the comparison. The server then
    /// leaves alone what changes in Charter meanwhile. If `read` fails, nothing is removed as surplus.
    pub async fn compare<E: From<Error>>(
        &self,
        options: CompareOptions<'_>,
        read: impl AsyncFnOnce(&mut Statement) -> Result<(), E>,
    ) -> Result<Comparison, E> {
        let mut statement = Statement::begin(self, options.spare_seconds(0)).await?;
        read(&mut statement).await?;
        statement.finish().await?;
        Ok(statement.found)
    }

    /// Like [`Self::compare`], and repairs each difference.
    ///
    /// A repair may have to give access by undoing a change of the last [seconds](CompareOptions::spare_seconds), whose
    /// transaction may still be open. This function then waits until that time is over, and calls `read` once more.
    /// The result has the repairs of the first round before the differences of the second.
    pub async fn repair<E: From<Error>>(
        &self,
        options: CompareOptions<'_>,
        read: impl AsyncFnOnce(&mut Statement) -> Result<(), E> + Clone,
    ) -> Result<Comparison, E> {
        let mut first = Statement::begin(self, options.repair()).await?;
        read.clone()(&mut first).await?;
        first.finish().await?;
        let Some(wait) = first.read_again_in else { return Ok(first.found) };
        tokio::time::sleep(wait).await;

        // If what `read` takes its items from is used up by now, the second statement must remove nothing.
        let allows_empty = options.allows_empty && first.receipts.is_empty();
        let mut second = Statement::begin(self, CompareOptions { allows_empty, ..options.repair() }).await?;
        first.found.differences.retain(|difference| difference.not_repaired.is_none());
        second.found = first.found;
        read(&mut second).await?;
        second.finish().await?;
        Ok(second.found)
    }
}

impl Statement {
    /// States an item as [`Charter::apply`] takes it. Add each item after the items that it names.
    pub async fn add(&mut self, item: impl Into<ChangeItem>) -> Result<(), Error> {
        self.require_whole()?;
        self.unsent.push(item.into());
        let added = if self.unsent.len() >= PAGE_ITEMS { self.send_page().await } else { Ok(()) };
        self.failure = added.clone().err();
        added
    }

    async fn begin(charter: &Charter, options: CompareOptions<'_>) -> Result<Self, Error> {
        let CompareOptions { container, types, kinds, repairs, allows_empty, spare_seconds } = options;
        container.map(ObjectName::parse).transpose()?;
        let mut statement = Self {
            charter: charter.clone(),
            cursor: None,
            receipts: Vec::new(),
            unsent: Vec::new(),
            found: Comparison::default(),
            read_again_in: None,
            failure: None,
        };
        let body = ComparisonRequest {
            container: container.map(str::to_owned),
            types: Some(all_parsed("types", types)?),
            kinds: Some(kinds.to_vec()),
            dry_run: Some(!repairs),
            allow_empty: Some(allows_empty),
            spare_seconds: Some(spare_seconds.unwrap_or(SPARE_SECONDS_DEFAULT)),
            ..ComparisonRequest::default()
        };
        statement.exchange(&body, |reply| reply.cursor.is_some()).await?;
        Ok(statement)
    }

    fn require_whole(&self) -> Result<(), Error> {
        self.failure.clone().map_or(Ok(()), Err)
    }

    fn continuation(&self) -> ComparisonRequest {
        ComparisonRequest { cursor: self.cursor.clone(), ..ComparisonRequest::default() }
    }

    async fn send_page(&mut self) -> Result<(), Error> {
        let body = ComparisonRequest { changes: Some(self.unsent.clone()), ..self.continuation() };
        self.exchange(&body, |reply| reply.cursor.is_some() && reply.receipt.is_some()).await
    }

    async fn finish(&mut self) -> Result<(), Error> {
        self.require_whole()?;
        if !self.unsent.is_empty() {
            self.send_page().await?;
        }
        while self.cursor.is_some() {
            let body = ComparisonRequest { receipts: Some(self.receipts.clone()), ..self.continuation() };
            self.exchange(&body, |_| true).await?;
        }
        Ok(())
    }

    /// Sends one request of the comparison, and takes over its reply. The unsent items stay until there is a reply.
    async fn exchange(
        &mut self,
        body: &ComparisonRequest,
        is_whole: fn(&ComparisonResponse) -> bool,
    ) -> Result<(), Error> {
        let request = Request::question("/comparisons").json(body).map_err(Error::invalid_argument)?;
        let page = &self.unsent;
        let fits = |reply: &ComparisonResponse| {
            is_whole(reply) && reply.differences.iter().all(|reported| change_of(reported, page).is_some())
        };
        let reply: ComparisonResponse = self.charter.transport.send(request, None, fits).await?;
        for reported in reply.differences {
            let change = change_of(&reported, page).cloned().unwrap_or_default();
            let MirrorDifference { outcome, changed, not_repaired, .. } = reported;
            self.found.differences.push(Difference { outcome, change, changed, not_repaired });
        }
        for warning in reply.warnings {
            if !self.found.warnings.contains(&warning) {
                self.found.warnings.push(warning);
            }
        }
        let wait = reply.read_again_in_ms.map(Duration::from_millis);
        self.read_again_in = self.read_again_in.max(wait);
        self.cursor = reply.cursor;
        self.receipts.extend(reply.receipt);
        self.unsent.clear();
        Ok(())
    }
}
