//! [`DecisionLog`], and the calls by which decisions are recorded. They only count in memory, and can't fail.

use crate::{
    config::{DecisionLogConfig, DecisionSink},
    folder_lists::grants_reaching,
    question::{Asked, Asker, Question, Source},
    recording::{Occurrence, Recording, RowKey},
    row::Answer,
    stored::period::Period,
    usage::UseReport,
};
use charter_engine::{BlockingPool, Engine};
use charter_events::{ObjectId, PermissionKey, Scope, Timestamp, UserId};
use charter_policy::{AccessControl, AccessError, At, Caller, Decision, EffectiveEntry};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use tokio::sync::Notify;

const CONCURRENT_REPORTS_MAX: usize = 3;
const QUEUED_REPORTS_MAX: usize = 64;
/// A list that depends on more grants takes several rows, because a row has to fit into a block.
const GRANTS_OF_LIST_ROW_MAX: usize = 2_000;

pub struct DecisionLog {
    pub(crate) engine: Engine,
    pub(crate) config: DecisionLogConfig,
    pub(crate) started_at: Timestamp,
    /// Absent on a server that records nothing. It is never locked for longer than the copy of one block takes.
    recording: Option<Mutex<Recording>>,
    /// Held while blocks are written, so that an older copy of one never follows a newer.
    pub(crate) flushing: tokio::sync::Mutex<()>,
    pub(crate) period_ended: Notify,
    pub(crate) sink: OnceLock<Arc<dyn DecisionSink>>,
    pub(crate) reports: BlockingPool,
    /// The last report on all use, if it took long.
    pub(crate) cached_use: Mutex<Option<Arc<UseReport>>>,
}

impl DecisionLog {
    /// Begins to record, if the configuration says so. [`Self::start`] has it written regularly.
    pub fn new(engine: &Engine, config: DecisionLogConfig) -> Self {
        let started_at = engine.now();
        let first_period = Period::begin(engine.server_id(), started_at, config.days);
        Self {
            engine: engine.clone(),
            started_at,
            recording: (config.days > 0).then(|| Mutex::new(Recording::new(first_period, config.bytes_max))),
            config,
            flushing: tokio::sync::Mutex::default(),
            period_ended: Notify::new(),
            sink: OnceLock::new(),
            reports: BlockingPool::for_long_tasks(CONCURRENT_REPORTS_MAX, QUEUED_REPORTS_MAX),
            cached_use: Mutex::default(),
        }
    }

    pub const fn is_recording(&self) -> bool {
        self.recording.is_some()
    }

    pub const fn kept_days(&self) -> u16 {
        self.config.days
    }

    /// Returns who asks, if that is to be recorded.
    pub fn asker(&self, source: Source, caller: &Caller) -> Option<Asker> {
        Asker::new(source, caller).filter(|_| self.is_recording())
    }

    /// Returns the time from which a user's own questions are recorded again, if they have used up their share. Until
    /// then the server refuses their questions, because no check may go unrecorded.
    pub fn next_share_at(&self, user: UserId, now: Timestamp) -> Option<Timestamp> {
        self.recording()?.next_share_at(user).filter(|time| now < *time)
    }

    /// Evaluates a caller's own permission as [`AccessControl::is_allowed`] does, and records the decision.
    ///
    /// # Errors
    /// Those of the evaluation.
    pub fn check_caller(
        &self,
        access: At<'_>,
        source: Source,
        caller: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<Decision, AccessError> {
        let outcome = access.is_allowed(caller, permission, scope);
        let Some(asker) = self.asker(source, caller) else { return outcome };
        let asked = Asked::Check { permission: permission.clone(), scope };
        let question = Question { asker, user: asker.user(), asked };
        let answer = match &outcome {
            Ok(decision) => Answer::of(decision),
            Err(AccessError::TokenTooNarrow { .. }) => {
                let unlimited = question.evaluate(access.policy(), permission, scope, access.now());
                Answer::of(&unlimited.restricted_to_token(caller, permission))
            }
            Err(_) => return outcome,
        };
        let key = RowKey { question, answer };
        self.count(Occurrence { key, version: access.policy().version(), at: access.now(), is_own: false });
        outcome
    }

    /// Records that a user's permissions on a scope were asked for, with the decision of each.
    pub fn record_effective<'a>(
        &self,
        access: At<'_>,
        asker: Asker,
        user: UserId,
        scope: Scope,
        entries: impl IntoIterator<Item = &'a EffectiveEntry>,
    ) {
        let mut grants: Vec<_> =
            entries.into_iter().flat_map(|entry| &entry.decision.grants).copied().collect();
        grants.sort_unstable();
        grants.dedup();
        grants.shrink_to_fit();
        self.count_at(
            access,
            Question { asker, user, asked: Asked::Effective { scope } },
            Answer::ByGrants(grants),
        );
    }

    /// Records a question whose single decisions are not seen: a list, a visit, or a read of the event log.
    pub fn record_use(&self, access: At<'_>, question: Question) {
        let groups = access.policy().groups_of(question.user).collect();
        self.count_at(access, question, Answer::AsMemberOf(groups));
    }

    /// Records a list of the objects in one folder. It uses only the grants that reach that folder.
    pub fn record_list_within(&self, access: At<'_>, question: &Question, folder: ObjectId) {
        let Some(permission) = question.asked.permission() else { return };
        let grants = grants_reaching(access, question.user, permission, folder);
        let mut parts = grants.chunks(GRANTS_OF_LIST_ROW_MAX);
        let first = parts.next().unwrap_or_default();
        for part in [first].into_iter().chain(parts) {
            self.count_at(access, question.clone(), Answer::ByGrants(part.to_vec()));
        }
    }

    fn count_at(&self, access: At<'_>, question: Question, answer: Answer) {
        self.count(Occurrence {
            is_own: question.is_sent_by_its_user(),
            key: RowKey { question, answer },
            version: access.policy().version(),
            at: access.now(),
        });
    }

    fn count(&self, occurrence: Occurrence) {
        self.count_all([occurrence]);
    }

    pub(crate) fn count_all(&self, occurrences: impl IntoIterator<Item = Occurrence>) {
        let Some(mut recording) = self.recording() else { return };
        for occurrence in occurrences {
            if recording.advance(occurrence.at) {
                self.period_ended.notify_one();
            }
            recording.count(occurrence, || self.engine.head());
        }
    }

    pub(crate) fn recording(&self) -> Option<MutexGuard<'_, Recording>> {
        Some(self.recording.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
