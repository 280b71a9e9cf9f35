//! Sends items to `POST /changes`. The server takes all items of a request or none, and an import reports each line.

use super::{is_fatal, while_busy};
use crate::{
    client::Client,
    exit::{Failure, Outcome},
};
use charter_api_types::{ChangeItem, ChangesRequest, ChangesResponse, ITEMS_MAX, ItemResult};
use std::ops::Range;

/// The most bytes of the items of one request. A body has at most 1 MiB.
pub(super) const PART_BYTES_MAX: usize = 900_000;

/// Returns what an item adds to the size of a request.
pub(super) fn bytes_of(item: &ChangeItem) -> usize {
    serde_json::to_vec(item).map_or(PART_BYTES_MAX, |json| json.len() + 1)
}

/// Sends one request, again while the server is too busy.
pub(super) async fn send(client: &Client, items: Vec<ChangeItem>, dry_run: bool) -> Outcome<ChangesResponse> {
    let mut request = ChangesRequest::new(items);
    request.dry_run = dry_run;
    let client = client.for_retries().with_preview(false);
    while_busy(async || client.post("/changes", &request).await).await?.parse()
}

/// Returns the index of the item that a refusal is about, and the refusal without that index, which means nothing to
/// the user.
pub(super) fn refused_item(failure: &Failure) -> Option<(usize, Failure)> {
    let (index, rest) = failure.field.as_deref()?.strip_prefix("changes[")?.split_once(']')?;
    let kind = rest.split('.').nth(1).unwrap_or_default();
    let reason = failure.message.strip_prefix(&format!("changes[{index}].{kind}"));
    let reason = reason.map_or(failure.message.as_str(), |it| it.trim_start_matches(['.', ':', ' ']));
    Some((
        index.parse().ok()?,
        Failure { status: failure.status, ..Failure::new(failure.exit, reason.to_owned()) },
    ))
}

/// Whether two items may state the same grant. They go into one request, because otherwise the second would replace
/// the first.
fn belong_together(one: &ChangeItem, other: &ChangeItem) -> bool {
    let grants = one.grant.as_ref().zip(other.grant.as_ref());
    grants.is_some_and(|(one, other)| one.subject == other.subject && one.scope == other.scope)
}

/// Divides items into requests. Each request has room for one further item.
pub(super) fn parts(items: &[ChangeItem]) -> Vec<Range<usize>> {
    let mut parts = Vec::new();
    let mut part = 0..0;
    let mut bytes = 0;
    for together in items.chunk_by(belong_together) {
        let more_bytes: usize = together.iter().map(bytes_of).sum();
        if !part.is_empty()
            && (part.len() + together.len() >= ITEMS_MAX || bytes + more_bytes > PART_BYTES_MAX)
        {
            let next = part.end..part.end;
            parts.push(std::mem::replace(&mut part, next));
            bytes = 0;
        }
        part.end += together.len();
        bytes += more_bytes;
    }
    parts.extend((!part.is_empty()).then_some(part));
    parts
}

/// An item of an import.
pub(super) struct Tried {
    pub(super) item: ChangeItem,
    /// `None` until the server has answered for the item.
    pub(super) result: Option<Outcome<ItemResult>>,
}

/// Sends items so that a refused item keeps no other item out.
pub(super) struct Sender<'a> {
    pub(super) client: &'a Client,
    /// What each request states first, because a dry run creates nothing that its items need.
    pub(super) needed: Option<&'a ChangeItem>,
    pub(super) dry_run: bool,
}

impl Sender<'_> {
    /// Gives each item its result, and returns the server's warnings. It fails if further requests would fail too.
    pub(super) async fn send_each(&self, items: Vec<&mut Tried>) -> Outcome<Vec<String>> {
        let skipped = usize::from(self.needed.is_some());
        let mut warnings = Vec::new();
        let mut waiting = vec![items];
        waiting.iter_mut().flatten().for_each(|tried| tried.result = None);
        while let Some(mut part) = waiting.pop() {
            if part.is_empty() {
                continue;
            }
            let items =
                self.needed.into_iter().chain(part.iter().map(|tried| &tried.item)).cloned().collect();
            match send(self.client, items, self.dry_run).await {
                Ok(response) => {
                    let results = response.results.into_iter().skip(skipped);
                    part.into_iter().zip(results).for_each(|(tried, result)| tried.result = Some(Ok(result)));
                    warnings.extend(response.warnings);
                }
                Err(failure) if is_fatal(&failure) => return Err(failure),
                Err(failure) => {
                    let named = refused_item(&failure)
                        .and_then(|(index, it)| Some((index.checked_sub(skipped)?, it)));
                    match named.filter(|(index, _)| *index < part.len()) {
                        Some((index, refusal)) => part.remove(index).result = Some(Err(refusal)),
                        None => waiting.push(second_half(&mut part, &failure)),
                    }
                    waiting.push(part);
                }
            }
        }
        Ok(warnings)
    }
}

/// Narrows a refusal down that names no item. If the part can't be divided, all its items count as refused.
fn second_half<'a>(part: &mut Vec<&'a mut Tried>, failure: &Failure) -> Vec<&'a mut Tried> {
    let sizes: Vec<usize> =
        part.chunk_by(|one, other| belong_together(&one.item, &other.item)).map(<[_]>::len).collect();
    if sizes.len() > 1 {
        return part.split_off(sizes.iter().take(sizes.len() / 2).sum());
    }
    for tried in part.drain(..) {
        tried.result = Some(Err(Failure {
            status: failure.status,
            ..Failure::new(failure.exit, failure.message.clone())
        }));
    }
    Vec::new()
}
