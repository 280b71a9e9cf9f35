//! Tells the server how current it is, and learns when every server has the repairs. Both requests run beside the jobs,
//! so a slow server delays no look at the marks.

use super::currency::{Currency, Lag, Rules, after, before};
use crate::{context::Context, counter, database::Lock, error::Error, part::Part};
use charter_client::types::{SyncCurrent, SyncHead, SyncLag, SyncState};
use charter_events::Timestamp;
use std::{
    sync::Arc,
    time::{Duration, Instant},
};
use tokio::task::JoinSet;

const REPORT_EVERY_MAX: Duration = Duration::from_secs(5);
const REPORTS_IN_MAX_AGE: u32 = 6;
/// How soon a report follows a repair or a failed report.
const REPORT_SOON: Duration = Duration::from_millis(500);

/// The result of a request.
pub(super) enum Reply {
    Report(Result<SyncState, Error>),
    /// The marks whose repairs were waited for, and the event that every server has now.
    Everywhere(Vec<i64>, Result<SyncHead, Error>),
}

pub(super) struct Reports {
    context: Arc<Context>,
    lock: Arc<Lock>,
    /// The server's last response, and when it arrived.
    state: SyncState,
    received_at: Instant,
    excuses_earlier_run: bool,
    /// `None` while a report is under way.
    next_report: Option<Instant>,
    sent_at: Instant,
    /// Whether something has happened since then that the server should learn soon.
    has_news: bool,
    has_report_failed: bool,
    /// The newest event that every server is known to have.
    everywhere: Option<SyncHead>,
    is_waiting_for_servers: bool,
    running: JoinSet<Reply>,
}

impl Reports {
    pub(super) fn new(context: Arc<Context>, lock: Arc<Lock>, state: SyncState) -> Self {
        let is_recent =
            |time: Timestamp| state.max_age_seconds.is_none_or(|age| time.plus_seconds(age) > state.now);
        Self {
            context,
            lock,
            excuses_earlier_run: state.backlog_since.is_some() || state.current_at.is_some_and(is_recent),
            state,
            received_at: Instant::now(),
            next_report: Some(Instant::now()),
            sent_at: Instant::now(),
            has_news: false,
            has_report_failed: false,
            everywhere: None,
            is_waiting_for_servers: false,
            running: JoinSet::new(),
        }
    }

    pub(super) const fn state(&self) -> &SyncState {
        &self.state
    }

    /// Returns the server's time. The way of the last response is not counted, so the time is never too late.
    pub(super) fn now(&self) -> Timestamp {
        after(self.state.now, self.received_at.elapsed())
    }

    pub(super) fn time_of(&self, instant: Instant) -> Timestamp {
        before(self.now(), instant.elapsed())
    }

    pub(super) fn interval(&self) -> Duration {
        (self.max_age() / REPORTS_IN_MAX_AGE).min(REPORT_EVERY_MAX)
    }

    fn max_age(&self) -> Duration {
        self.state.max_age_seconds.map_or(Duration::MAX, |seconds| Duration::from_secs(seconds.into()))
    }

    pub(super) fn rules(&self) -> Rules {
        let named_before = before(self.now(), self.interval());
        Rules { max_age: self.max_age(), named_before, excuses_earlier_run: self.excuses_earlier_run }
    }

    pub(super) fn is_due(&self) -> bool {
        self.next_report.is_some_and(|at| {
            at <= Instant::now() || (self.has_news && self.sent_at.elapsed() >= REPORT_SOON)
        })
    }

    /// A report after a repair raises the counter, so that an earlier copy of the database can't undo the repair.
    pub(super) const fn report_soon(&mut self) {
        self.has_news = true;
    }

    pub(super) fn report(&mut self, currency: Currency<'_>, pass_from: Option<u64>) {
        let Currency { at, backlog_since, lags } = currency;
        let mut current =
            SyncCurrent { at, pass_from, backlog_since, users: Vec::new(), containers: Vec::new() };
        for (part, Lag { since, is_from_earlier_run }) in lags {
            let lag = |name| SyncLag { name, since, from_earlier_run: is_from_earlier_run };
            match part {
                Part::User(id) => current.users.push(lag(id.clone())),
                Part::Container(id) => {
                    current.containers.push(lag(self.context.file().container_reference(id)))
                }
                Part::Rest => current.at = current.at.min(since),
            }
        }
        let context = Arc::clone(&self.context);
        let lock = Arc::clone(&self.lock);
        let known = self.state.counter.unwrap_or_default();
        let seen = self.everywhere;
        self.next_report = None;
        self.sent_at = Instant::now();
        self.has_news = false;
        self.running.spawn(async move {
            Reply::Report(counter::advance(&context, &lock, known, seen, Some(current)).await)
        });
    }

    pub(super) fn reported(&mut self, state: Option<SyncState>) {
        self.has_report_failed = state.is_none();
        if let Some(state) = state {
            self.state = state;
            self.received_at = Instant::now();
        }
        self.next_report =
            Some(Instant::now() + if self.has_report_failed { REPORT_SOON } else { self.interval() });
    }

    /// After a restore, the versions that were seen stand for other events, or for none.
    pub(super) fn forget_versions(&mut self) {
        self.everywhere = None;
        self.context.api().forget_versions();
    }

    /// Whether every server is known to have all that the comparisons so far have seen and done.
    pub(super) fn is_everywhere(&self) -> bool {
        self.everywhere.is_some_and(|head| head.version.get() >= self.context.api().seen_version())
    }

    /// After an outage, a report comes first. It shows whether the log still has the event that was seen last.
    pub(super) const fn can_wait_for_servers(&self) -> bool {
        !self.is_waiting_for_servers && !self.has_report_failed
    }

    pub(super) fn wait_for_servers(&mut self, marks: Vec<i64>) {
        let context = Arc::clone(&self.context);
        self.is_waiting_for_servers = true;
        self.running.spawn(async move {
            let result = context.api().wait_for_all_servers().await;
            if result.is_err() {
                tokio::time::sleep(REPORT_SOON).await;
            }
            Reply::Everywhere(marks, result)
        });
    }

    pub(super) fn waited_for_servers(&mut self, head: Option<SyncHead>) {
        self.is_waiting_for_servers = false;
        self.everywhere = head.or(self.everywhere);
    }

    /// Waits for the next request to end. It never returns while none is under way.
    pub(super) async fn next(&mut self) -> Reply {
        match self.running.join_next().await {
            Some(Ok(reply)) => reply,
            Some(Err(error)) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            Some(Err(_)) | None => std::future::pending().await,
        }
    }
}
