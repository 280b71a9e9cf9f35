//! What an application asks of any of the servers, and what the model says that the answer must be.

use super::model::{Model, document_key, user_key};
use charter_testkit::Rng;
use serde_json::Value;
use std::collections::BTreeSet;

/// The most rows of a page in Charter. Only lists up to this length are timed, so each server sends one response.
pub(super) const PAGE_ROWS: usize = 500;
const CHECKS: usize = 100_000;
const BATCHES: usize = 3_000;
const BATCH_CHECKS: usize = 50;
const WHO_CAN_DOCUMENTS: usize = 20_000;
/// The users whose lists the model computes. It reads all documents for each of them.
const LISTED_USERS: usize = 200;

#[derive(Clone)]
pub(super) enum Call {
    Check {
        user: usize,
        document: usize,
    },
    Batch {
        user: usize,
        documents: Vec<usize>,
    },
    Readers {
        document: usize,
    },
    Readable {
        user: usize,
    },
    /// The same with the names and paths of the documents, which only Charter has.
    ReadableWithNames {
        user: usize,
    },
    Share {
        user: usize,
        document: usize,
    },
}

/// The keys of the allowed documents or users.
pub(super) type Allowed = BTreeSet<String>;

/// The HTTP interface of one server.
pub(super) trait Api {
    fn request(&self, call: &Call) -> Vec<u8>;

    /// Reads the JSON values of a response. Returns `None` if they have another form than expected.
    fn read(&self, call: &Call, values: &[Value]) -> Option<Allowed>;
}

/// Returns the keys of the documents whose decision is `true`; `None` if a decision is missing.
pub(super) fn allowed_among(
    documents: &[usize],
    decision: impl Fn(usize) -> Option<bool>,
) -> Option<Allowed> {
    let decisions: Vec<bool> = (0..documents.len()).map(decision).collect::<Option<_>>()?;
    let allowed = documents.iter().zip(decisions).filter(|(_, is_allowed)| *is_allowed);
    Some(allowed.map(|(document, _)| document_key(*document)).collect())
}

impl Call {
    pub(super) fn expected(&self, model: &Model) -> Allowed {
        let readable_among = |user: usize, documents: &[usize]| {
            documents
                .iter()
                .copied()
                .filter(|document| model.reads(user, *document))
                .map(document_key)
                .collect()
        };
        match self {
            Self::Check { user, document } => readable_among(*user, &[*document]),
            Self::Batch { user, documents } => readable_among(*user, documents),
            Self::Readers { document } => model.readers(*document).into_iter().map(user_key).collect(),
            Self::Readable { user } | Self::ReadableWithNames { user } => {
                model.readable(*user).into_iter().map(document_key).collect()
            }
            Self::Share { .. } => Allowed::new(),
        }
    }
}

/// The calls of each row of the comparison.
pub(super) struct Calls {
    /// About half of them are allowed.
    pub(super) checks: Vec<Call>,
    pub(super) batches: Vec<Call>,
    pub(super) readers: Vec<Call>,
    pub(super) readable: Vec<Call>,
    pub(super) readable_with_names: Vec<Call>,
    pub(super) rows_of_readable: usize,
}

impl Calls {
    pub(super) fn generate(model: &Model, rng: &mut Rng) -> Self {
        let lists: Vec<Vec<usize>> = (0..LISTED_USERS).map(|user| model.readable(user)).collect();
        let with_one_page: Vec<usize> =
            (0..LISTED_USERS).filter(|user| lists[*user].len() < PAGE_ROWS).collect();
        let rows: usize = with_one_page.iter().map(|user| lists[*user].len()).sum();
        let with_batch: Vec<usize> =
            (0..LISTED_USERS).filter(|user| lists[*user].len() >= BATCH_CHECKS).collect();
        let batch = |rng: &mut Rng| {
            let user = with_batch[rng.below(with_batch.len())];
            Call::Batch { user, documents: half_readable(model, &lists[user], rng) }
        };
        Self {
            checks: (0..CHECKS).map(|_| check(model, rng)).collect(),
            batches: (0..BATCHES).map(|_| batch(rng)).collect(),
            readers: (0..WHO_CAN_DOCUMENTS)
                .map(|_| Call::Readers { document: rng.below(model.documents.len()) })
                .collect(),
            rows_of_readable: rows / with_one_page.len().max(1),
            readable_with_names: with_one_page.iter().map(|&user| Call::ReadableWithNames { user }).collect(),
            readable: with_one_page.into_iter().map(|user| Call::Readable { user }).collect(),
        }
    }
}

fn check(model: &Model, rng: &mut Rng) -> Call {
    let document = rng.below(model.documents.len());
    if rng.below(2) == 0 {
        return Call::Check { user: rng.below(model.users), document };
    }
    let readers = Vec::from_iter(model.readers(document));
    Call::Check { user: readers[rng.below(readers.len())], document }
}

fn half_readable(model: &Model, readable: &[usize], rng: &mut Rng) -> Vec<usize> {
    let mut documents = BTreeSet::new();
    while documents.len() < BATCH_CHECKS / 2 {
        documents.insert(readable[rng.below(readable.len())]);
    }
    while documents.len() < BATCH_CHECKS {
        documents.insert(rng.below(model.documents.len()));
    }
    Vec::from_iter(documents)
}

/// Returns shares of random documents with random users.
pub(super) fn shares(model: &Model, count: usize, rng: &mut Rng) -> Vec<Call> {
    let share = |_| Call::Share { user: rng.below(model.users), document: rng.below(model.documents.len()) };
    (0..count).map(share).collect()
}
