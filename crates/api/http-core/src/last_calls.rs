//! The last checks and the last refusal of each integration, so that a developer sees their calls arrive. They are
//! only in this server's memory, whether or not decisions are recorded.

use charter_api_types::LastRefusal;
use charter_events::{GrantId, ObjectId, PermissionKey, Scope, Timestamp, UserId};
use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Mutex, MutexGuard, PoisonError},
};

/// A refusal that follows another so soon is probably its consequence, and the first refusal explains more.
const CONSEQUENCE_SECONDS: u32 = 1;

/// The most checks that are remembered of one integration.
const CHECKS_MAX: usize = 50;

/// A check that an integration has sent.
#[derive(Debug, Clone)]
pub struct Check {
    /// When it arrived.
    pub at: Timestamp,
    /// What was asked for.
    pub permission: PermissionKey,
    pub outcome: Outcome,
}

#[derive(Debug, Clone)]
pub enum Outcome {
    Answered(Answer),
    Refused(Box<RefusedCheck>),
}

#[derive(Debug, Clone)]
pub struct Answer {
    /// `None` for a user that the integration does not know.
    pub user: Option<UserId>,
    /// The object, or the parent of an unregistered object.
    pub scope: Scope,
    /// The object as the integration named it, if it is not registered.
    pub unregistered: Option<String>,
    /// Why the answer was no; `None` for a yes.
    pub cause: Option<Cause>,
}

/// Why a check got a no. This may say more than the integration was told.
#[derive(Debug, Clone)]
pub enum Cause {
    /// No account has this name.
    UnknownUser(String),
    /// The name belongs to an account that the integration does not serve.
    NotServed(UserId),
    Inactive(UserId),
    /// The first of the denies that decided.
    Denied(GrantId),
    /// The object belongs to a customer of which the user is no member.
    OutsideCustomer {
        user: UserId,
        customer: ObjectId,
    },
    Ceiling(UserId),
    NotSet,
}

/// A check that got an error. The user and the object are the texts of the request.
#[derive(Debug, Clone)]
pub struct RefusedCheck {
    pub user: Option<String>,
    pub object: Option<String>,
    pub code: &'static str,
    pub detail: String,
}

impl Check {
    /// Returns the answer, unless the check got an error.
    pub const fn answer(&self) -> Option<&Answer> {
        match &self.outcome {
            Outcome::Answered(answer) => Some(answer),
            Outcome::Refused(_) => None,
        }
    }
}

/// What is remembered of one integration.
#[derive(Debug, Clone, Default)]
pub struct Calls {
    /// Its last checks, the newest first.
    pub checks: VecDeque<Check>,
    /// The newest answered check that no longer fits into the list.
    earlier_answered: Option<Check>,
    /// A refusal after the last answered check.
    pub refusal: Option<LastRefusal>,
}

impl Calls {
    /// Returns the last check that was answered, however many errors have followed it.
    pub fn last_answered(&self) -> Option<&Check> {
        self.checks.iter().find(|check| check.answer().is_some()).or(self.earlier_answered.as_ref())
    }

    fn add(&mut self, check: Check) {
        if check.answer().is_some() {
            self.refusal = None;
        }
        if self.checks.len() == CHECKS_MAX
            && let Some(oldest) = self.checks.pop_back().filter(|oldest| oldest.answer().is_some())
        {
            self.earlier_answered = Some(oldest);
        }
        self.checks.push_front(check);
    }
}

/// What is remembered of all integrations.
pub struct LastCalls {
    /// When the server started.
    pub since: Timestamp,
    by_service: Mutex<BTreeMap<UserId, Calls>>,
}

impl LastCalls {
    pub(crate) fn new(since: Timestamp) -> Self {
        Self { since, by_service: Mutex::default() }
    }

    /// Returns the calls of the integration that has this service.
    pub fn of(&self, service: UserId) -> Calls {
        self.lock().get(&service).cloned().unwrap_or_default()
    }

    pub(crate) fn remember_check(&self, service: UserId, check: Check) {
        self.lock().entry(service).or_default().add(check);
    }

    pub(crate) fn remember_refusal(&self, service: UserId, refusal: LastRefusal) {
        let mut by_service = self.lock();
        let last = &mut by_service.entry(service).or_default().refusal;
        if last.as_ref().is_none_or(|last| last.at.plus_seconds(CONSEQUENCE_SECONDS) < refusal.at) {
            *last = Some(refusal);
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<UserId, Calls>> {
        self.by_service.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
