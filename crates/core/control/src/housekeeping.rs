//! Regular background work: records expired grants, erases accounts that are due, deletes old rows, stores when
//! credentials were last used. Decisions never wait for any of it. One server does this for all, but each stores the
//! uses that it has seen.

use crate::{
    backup,
    control::{ControlPlane, ControlState, LeaderWork},
    erasures, inactive_issuers,
};
use charter_commands::{
    ChangeFormat, Command, EraseUser, ExpireEscalations, ExpireGrants, UpsertCoreCatalog,
};
use charter_engine::{CommandError, Request};
use charter_events::{Timestamp, UserId};
use charter_policy::UserStatus;
use charter_store::{DELETE_ROWS_MAX, SecretWrite, Task, causes};
use std::{sync::atomic::Ordering, time::Duration};

/// Idempotency records are kept for a day, and a little longer.
const IDEMPOTENCY_RECORDS_KEPT_FOR: Duration = Duration::from_secs(25 * 3_600);
/// Rows of ended sessions and tokens are kept for a while, so that users can see them.
const ENDED_CREDENTIALS_KEPT_FOR: Duration = Duration::from_secs(24 * 3_600);
/// Expired records are kept for a while, so that what was used once is still known to a server whose clock is behind.
const EXPIRED_RECORDS_KEPT_FOR: Duration = Duration::from_secs(15 * 60);
/// Old rows are deleted once in this many rounds.
const ROUNDS_PER_CLEANUP: u32 = 30;
/// The most accounts that one round erases.
const ERASED_PER_ROUND_MAX: usize = 100;

pub(crate) async fn run(control: ControlPlane) {
    let every = control.inner.config.housekeeping_every;
    let stop = control.stop_signal();
    let mut round: u32 = 0;
    while stop.run_until_cancelled(tokio::time::sleep(every)).await.is_some() {
        control.housekeeping(round.is_multiple_of(ROUNDS_PER_CLEANUP)).await;
        round = round.wrapping_add(1);
    }
}

impl ControlPlane {
    /// Adds a feature's deadlines to each later round.
    pub async fn add_leader_work(&self, work: LeaderWork) {
        self.inner.leader_work.lock().await.push(work);
    }

    /// Whether this server did the last round of housekeeping for all servers.
    pub async fn leads_housekeeping(&self) -> bool {
        self.inner.housekeeping_lead.lock().await.is_some()
    }

    /// Runs one round of housekeeping. The background task does this regularly.
    pub async fn housekeeping(&self, delete_old_rows: bool) {
        let inner = &self.inner;
        inner.historical_policies.remove_idle();
        inner.feed_resources.remove_idle();
        if !self.probe_store().await {
            return;
        }
        self.accounts().flush_last_uses().await;
        self.accounts().flush_sign_ins().await;
        if !self.accepts_commands() {
            return;
        }
        if let Err(error) = bring_catalog_up_to_date(self).await {
            tracing::warn!(error = %causes(&error), "the core catalog can't be updated now");
        }
        if let Err(error) = change_old_format(self).await {
            tracing::warn!(error = %causes(&error), "the format of the log can't be changed now");
        }
        let is_leader = is_leader(inner).await;
        if is_leader {
            self.expire_grants().await;
            if self.policy().unfinished_escalations().any(|it| it.ends_at <= self.now()) {
                // A failure is logged, and the next round tries again.
                drop(self.submit_as_system(ExpireEscalations {}.into(), Vec::new()).await);
            }
            let of_features = inner.leader_work.lock().await.clone();
            for work in of_features {
                work(self.clone()).await;
            }
        }
        // A server whose erasures wait looks in each round, because the clock may be confirmed at another one.
        if delete_old_rows || self.erasures_wait_since().is_some() {
            match erasures::erasable_until(self, is_leader).await {
                Ok(until) if is_leader => {
                    if let Err(error) = inactive_issuers::round(self, until).await {
                        tracing::warn!(error = %causes(&error), "the tokens of inactive issuers can't be ended now");
                    }
                    self.erase_users(until).await;
                }
                Ok(_) => {}
                Err(error) => {
                    tracing::warn!(error = %causes(&error), "erasures have to wait for the database")
                }
            }
            if is_leader && delete_old_rows {
                self.delete_old_rows().await;
            }
        }
        if is_leader
            && (delete_old_rows || inner.decision_log.is_recording())
            && let Err(error) = inner.decision_log.tidy().await
        {
            tracing::warn!(error = %causes(&error), "old decisions, and those of erased users, can't be deleted now");
        }
        // Each server may have its own key file.
        backup::refresh_keys(self).await;
    }

    /// Records expired grants, in commands of limited size.
    async fn expire_grants(&self) {
        while !self.policy().grants_ending_by(self.now(), 1).is_empty() {
            let before = self.head().offset;
            let result = self.submit_as_system(ExpireGrants {}.into(), Vec::new()).await;
            // If a command recorded nothing, the next one would not either.
            if result.is_err() || self.head().offset == before {
                return;
            }
        }
    }

    async fn erase_users(&self, until: Timestamp) {
        let policy = self.policy();
        let due = |user: &charter_policy::UserView<'_>| {
            user.status == UserStatus::AwaitingDeletion && user.erase_at.is_some_and(|at| at <= until)
        };
        let users: Vec<UserId> = policy.users().filter(due).map(|user| user.id).collect();
        let mut overdue = users.len();
        let mut erased = 0;
        for user in users {
            let mut secrets = vec![
                SecretWrite::DestroyUserKey { user },
                SecretWrite::RemovePassword { user },
                SecretWrite::RemoveCredentialsOf { user, kind: None },
            ];
            match self.accounts().keep_names_of(user).await {
                Ok(kept_names) => secrets.extend(kept_names),
                Err(error) => {
                    tracing::warn!(error = %causes(&error), "erasures wait until the names can be kept");
                    break;
                }
            }
            match self.submit_as_system(EraseUser { user }.into(), secrets).await {
                Ok(()) => {
                    self.accounts().forget(user);
                    overdue = overdue.saturating_sub(1);
                    erased += 1;
                }
                // An account that can't be erased must not delay the others.
                Err(CommandError::Refused(_)) => {
                    tracing::warn!(%user, "an account is due for deletion, and can't be deleted")
                }
                // What failed for one account would fail for all.
                Err(_) => break,
            }
            if erased >= ERASED_PER_ROUND_MAX {
                break;
            }
        }
        let overdue = u32::try_from(overdue).unwrap_or(u32::MAX);
        metrics::gauge!("charter_erasures_overdue").set(f64::from(overdue));
    }

    /// Submits a command of housekeeping, and logs a failure.
    pub async fn submit_as_system(
        &self,
        command: Command,
        secrets: Vec<SecretWrite>,
    ) -> Result<(), CommandError> {
        let name = command.name();
        let request = Request { secrets, ..Request::by_system(command) };
        match self.submit(request).await {
            Ok(_) => Ok(()),
            Err(error) => {
                tracing::warn!(command = name, error = %causes(&error), "a housekeeping command failed");
                Err(error)
            }
        }
    }

    async fn delete_old_rows(&self) {
        let now = self.time();
        let store = &self.inner.store;
        while store
            .delete_idempotency_records_before(earlier(now, IDEMPOTENCY_RECORDS_KEPT_FOR))
            .await
            .is_ok_and(is_full)
        {}
        while store
            .delete_credentials_expired_before(earlier(now, ENDED_CREDENTIALS_KEPT_FOR))
            .await
            .is_ok_and(is_full)
        {}
        loop {
            match store.delete_records_expired_before(earlier(now, EXPIRED_RECORDS_KEPT_FOR)).await {
                Ok(rows) if is_full(rows) => {}
                Ok(_) => break,
                Err(error) => {
                    tracing::warn!(error = %causes(&error), "expired records can't be deleted now");
                    break;
                }
            }
        }
    }
}

/// Whether this server leads housekeeping. If two servers both believe so, the second one finds nothing left to do.
async fn is_leader(inner: &ControlState) -> bool {
    let mut lead = inner.housekeeping_lead.lock().await;
    let leads = inner.engine.ensure_leadership(Task::Housekeeping, &mut lead).await;
    metrics::gauge!("charter_housekeeping_leads").set(if leads { 1.0 } else { 0.0 });
    leads
}

const fn is_full(rows: usize) -> bool {
    rows >= DELETE_ROWS_MAX
}

fn earlier(now: Timestamp, duration: Duration) -> Timestamp {
    now.saturating_add_micros(-i64::try_from(duration.as_micros()).unwrap_or(i64::MAX))
}

/// Upgrades core's catalog to this build's, unless that was done before.
pub(crate) async fn bring_catalog_up_to_date(control: &ControlPlane) -> Result<(), CommandError> {
    if control.inner.catalog_due.load(Ordering::Relaxed) {
        control.submit(Request::by_system(UpsertCoreCatalog {})).await?;
        control.inner.catalog_due.store(false, Ordering::Relaxed);
    }
    Ok(())
}

/// Ends the format of old logs, unless a server of release 0.6.0 still has a lease. That release can't start on the log
/// afterwards, so a command on the host, such as a backup before the upgrade, leaves the format as it is.
pub(crate) async fn change_old_format(control: &ControlPlane) -> Result<(), CommandError> {
    if !control.policy().has_old_format() || !control.inner.config.engine.answers_checks {
        return Ok(());
    }
    match control.submit(Request::by_system(ChangeFormat {})).await {
        Ok(_) => tracing::info!("the log has the new format, which releases up to 0.6.0 can't read"),
        Err(CommandError::UpgradeInProgress { reason }) => {
            tracing::debug!(reason, "the log keeps its old format for now");
        }
        Err(error) => return Err(error),
    }
    Ok(())
}
