//! The workloads of the benchmark, and their questions.

use crate::facts::Facts;
use charter_events::{Event, EventMeta, PermissionKey, Scope, Timestamp, UserId};
use charter_testkit::{
    at,
    workload::{Conflict, RbacW, Size},
};

/// A log and its questions.
pub(crate) enum Workload {
    /// RBAC-W of a size.
    Rbac(RbacW),
    /// Workload X, with conflicting grants.
    Conflict(Conflict),
}

/// A question, as indexes and as a request.
#[derive(Debug, Clone)]
pub(crate) struct Question {
    pub(crate) user: u32,
    pub(crate) key: u32,
    /// `None` is the global scope.
    pub(crate) object: Option<u32>,
    pub(crate) request: CheckRequest,
}

/// A question as a caller sends it.
#[derive(Debug, Clone)]
pub(crate) struct CheckRequest {
    pub(crate) user: UserId,
    pub(crate) key: PermissionKey,
    pub(crate) scope: Scope,
}

impl Workload {
    /// RBAC-W of a size.
    pub(crate) fn rbac(size: Size, seed: u64) -> Self {
        Self::Rbac(RbacW::new(size, seed))
    }

    /// Workload X, with conflicting grants.
    pub(crate) fn conflict(seed: u64) -> Self {
        Self::Conflict(Conflict::new(seed))
    }

    /// Returns the log, which is generated while it is read.
    pub(crate) fn events(&self) -> Box<dyn Iterator<Item = (EventMeta, Event)> + '_> {
        match self {
            Self::Rbac(rbac) => Box::new(rbac.events()),
            Self::Conflict(conflict) => Box::new(conflict.events()),
        }
    }

    /// Returns the time for evaluations.
    pub(crate) fn now(&self) -> Timestamp {
        match self {
            Self::Rbac(_) => at("2030-01-01T00:00:00Z"),
            Self::Conflict(conflict) => conflict.now(),
        }
    }

    /// Returns questions. About half of those for RBAC-W are allowed.
    pub(crate) fn questions(&self, facts: &Facts, seed: u64, count: usize) -> anyhow::Result<Vec<Question>> {
        let requests: Vec<CheckRequest> = match self {
            Self::Rbac(rbac) => {
                let questions = rbac.questions(seed).take(count);
                questions.map(|q| CheckRequest { user: q.user, key: q.key, scope: q.scope }).collect()
            }
            Self::Conflict(conflict) => {
                let questions = conflict.questions(seed).take(count);
                questions.map(|(user, key, scope)| CheckRequest { user, key, scope }).collect()
            }
        };
        requests.into_iter().map(|request| with_indexes(facts, request)).collect()
    }
}

fn with_indexes(facts: &Facts, request: CheckRequest) -> anyhow::Result<Question> {
    Ok(Question {
        user: facts.user_number(request.user.as_uuid())?,
        key: facts.key_number(&request.key)?,
        object: match request.scope {
            Scope::Global => None,
            Scope::Object(id) => Some(facts.object_number(id.as_uuid())?),
        },
        request,
    })
}
