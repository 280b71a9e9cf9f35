//! Access requests. No decision depends on them: the answer to one is an ordinary grant.

mod audit;
mod queries;
mod request;

pub use request::{AccessRequest, AccessRequestAnswer, AccessRequestEnd, AccessRequestState};

use super::{
    AuditDetails, Operation, UndoAdvice,
    feature::{Feature, FoldContext},
};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::{
    AccessRequestEvent, AccessRequestId, AccessRequestOpened, GrantId, HistoryGrantRestored, UserId,
};
use imbl::{OrdMap, OrdSet};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// All requests, also those that have ended. A snapshot has only their list.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(from = "Record", into = "Record")]
pub(super) struct AccessRequests {
    all: OrdMap<AccessRequestId, Arc<AccessRequest>>,
    of_user: OrdSet<(UserId, AccessRequestId)>,
    /// The first request that each grant answered.
    of_grant: OrdMap<GrantId, AccessRequestId>,
    unfinished: OrdSet<AccessRequestId>,
    /// The grants that undos have issued in place of a request's grant.
    restored_grants: OrdSet<(AccessRequestId, GrantId)>,
}

/// What a snapshot has of the requests. The indexes follow from it.
#[derive(Serialize, Deserialize)]
struct Record {
    requests: Vec<Arc<AccessRequest>>,
    restored_grants: Vec<(AccessRequestId, GrantId)>,
}

impl AccessRequests {
    fn store(&mut self, request: Arc<AccessRequest>) {
        let id = request.id();
        self.of_user.insert((request.asked.user, id));
        if let Some(grant) = request.grant() {
            let first = self.of_grant.get(&grant).map_or(id, |other| id.min(*other));
            self.of_grant.insert(grant, first);
        }
        if request.is_unfinished() {
            self.unfinished.insert(id);
        } else {
            self.unfinished.remove(&id);
        }
        self.all.insert(id, request);
    }

    fn link_restored_grant(&mut self, request: AccessRequestId, grant: GrantId) {
        self.of_grant.insert(grant, request);
        self.restored_grants.insert((request, grant));
    }

    fn open(&mut self, asked: &AccessRequestOpened, context: FoldContext<'_>) -> Result<(), FoldError> {
        if self.all.contains_key(&asked.request) {
            return Err(context.already_exists("access request", &asked.request));
        }
        let opened_at = context.meta.recorded_at;
        self.store(Arc::new(AccessRequest { asked: asked.clone(), opened_at, answer: None, end: None }));
        Ok(())
    }

    fn change(
        &mut self,
        id: AccessRequestId,
        context: FoldContext<'_>,
        change: impl FnOnce(&mut AccessRequest),
    ) -> Result<(), FoldError> {
        let mut request = self.all.get(&id).cloned().ok_or_else(|| context.missing("access request", &id))?;
        change(Arc::make_mut(&mut request));
        self.store(request);
        Ok(())
    }
}

impl Policy {
    /// Links a restored grant to the request that the original grant had answered, if there is one.
    pub(crate) fn note_restored_grant(&mut self, restored: &HistoryGrantRestored) {
        if let Some(request) = self.access_request_of_grant(restored.restores) {
            self.features.access_requests.link_restored_grant(request, restored.grant);
        }
    }
}

impl From<Record> for AccessRequests {
    fn from(record: Record) -> Self {
        let mut requests = Self::default();
        record.requests.into_iter().for_each(|request| requests.store(request));
        for (request, grant) in record.restored_grants {
            requests.link_restored_grant(request, grant);
        }
        requests
    }
}

impl From<AccessRequests> for Record {
    fn from(requests: AccessRequests) -> Self {
        Self {
            requests: requests.all.values().cloned().collect(),
            restored_grants: requests.restored_grants.iter().copied().collect(),
        }
    }
}

impl Feature for AccessRequests {
    type Event<'a> = AccessRequestEvent<'a>;

    fn apply(&mut self, event: AccessRequestEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
        let at = context.meta.recorded_at;
        let answer =
            |by, reason: &str, grant| AccessRequestAnswer { by, at, reason: reason.to_owned(), grant };
        match event {
            AccessRequestEvent::Opened(e) => self.open(e, context),
            AccessRequestEvent::Granted(e) => self.change(e.request, context, |request| {
                request.answer = Some(answer(e.by, &e.reason, Some(e.grant)));
            }),
            AccessRequestEvent::Declined(e) => self.change(e.request, context, |request| {
                request.answer = Some(answer(e.by, &e.reason, None));
            }),
            AccessRequestEvent::Withdrawn(e) => self.change(e.request, context, |request| {
                request.end = Some(AccessRequestEnd { at, lapse: None });
            }),
            AccessRequestEvent::Lapsed(e) => self.change(e.request, context, |request| {
                request.end = Some(AccessRequestEnd { at, lapse: Some(e.cause) });
            }),
        }
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for request in self.all.values() {
            let asked = &request.asked;
            digest.tagged("access request", asked.request.as_uuid());
            digest.id(asked.user.as_uuid());
            digest.text(&asked.reference);
            digest.fields(&(asked.object, asked.is_hidden, &asked.content, asked.seconds, asked.lapses_at));
            digest.optional(request.answer.as_ref(), |digest, answer| {
                digest.fields(&(answer.by, answer.grant))
            });
            digest.optional(request.end, |digest, end| digest.fields(&end.lapse));
        }
    }

    fn audit_details(before: &Policy, event: AccessRequestEvent<'_>) -> AuditDetails {
        audit::details(before, event)
    }

    fn operation(_: &Policy, event: AccessRequestEvent<'_>) -> Operation {
        audit::operation(event)
    }

    fn undo_advice(_: AccessRequestEvent<'_>) -> Option<UndoAdvice> {
        Some(UndoAdvice {
            code: "access_request",
            text: "an access request stays as it is: its requester can withdraw it, or ask again",
        })
    }
}
