//! The history of sign-ins and failures, as records beside the log. A name that a client typed is never stored: it
//! may be a password.
//!
//! A sign-in never waits for its record. Records wait in memory until housekeeping writes them.

use crate::{
    accounts::Accounts,
    sign_in_records::entry::{self, DAY_MICROS, SignInEntry, SignInOutcome, SignInProof},
};
use charter_events::{Timestamp, UserId};
use charter_policy::{Policy, UserStatus};
use charter_store::{
    RECORDS_LISTED_MAX, Record, RecordKind, RecordQuery, SecretWrite, SignInOrigin, StoreError,
    USER_AGENT_BYTES_MAX, causes,
};
use uuid::Uuid;

/// How often the store is read for one page. Then the page ends, and the next one continues the search.
const READS_PER_PAGE_MAX: usize = 10;
/// A user's last sign-in is usually among so many of their newest entries.
const NEWEST_ENTRIES: usize = 10;

/// Selects a page of the history.
#[derive(Debug, Clone, Copy)]
pub struct SignInQuery {
    pub user: Option<UserId>,
    pub outcome: Option<SignInOutcome>,
    /// Only entries from this time on.
    pub from: Option<Timestamp>,
    /// [`SignInPage::continues_before`] of the previous page.
    pub before: Option<Uuid>,
    pub limit: usize,
}

/// A page of the history, newest first. It may be short although another one follows.
#[derive(Debug, Clone, Default)]
pub struct SignInPage {
    pub entries: Vec<SignInEntry>,
    pub continues_before: Option<Uuid>,
}

impl Accounts {
    /// Returns for how many days sign-ins are kept.
    pub fn sign_in_days(&self) -> u16 {
        self.config.sign_in_days
    }

    /// Finds the user with this username or login name, whether or not they can sign in.
    pub fn user_named_at_sign_in(&self, name: &str) -> Option<UserId> {
        let policy = self.engine.policy();
        let mut users = self.users_by_spelling(&policy, name);
        let found = users.find(|(_, names, tag)| names.username == *tag || names.login_name == Some(*tag));
        found.map(|(user, ..)| user)
    }

    /// Adds a sign-in to the history, or counts it as dropped. `reason` is the code of its error.
    pub fn record_sign_in(
        &self,
        user: Option<UserId>,
        origin: SignInOrigin,
        outcome: SignInOutcome,
        reason: Option<&'static str>,
        proof: Option<SignInProof>,
    ) {
        if self.sign_in_days() == 0 {
            return;
        }
        let shortened = |text: String| {
            text.get(..text.floor_char_boundary(USER_AGENT_BYTES_MAX)).unwrap_or_default().to_owned()
        };
        let entry = SignInEntry {
            proof,
            id: Uuid::now_v7(),
            at: self.engine.time(),
            user,
            method: origin.method,
            outcome,
            reason: reason.map(str::to_owned),
            address: origin.address,
            user_agent: origin.user_agent.map(shortened),
        };
        let is_kept = self.sign_in_history.pending().add(entry);
        metrics::counter!("charter_sign_ins_dropped_total").increment(u64::from(!is_kept));
    }

    /// Writes the sign-ins that wait. After a failure or a cancellation they still wait.
    pub async fn flush_sign_ins(&self) {
        if let Err(error) = self.write_sign_ins().await {
            tracing::warn!(error = %causes(&error), "sign-ins can't be recorded now");
        }
    }

    async fn write_sign_ins(&self) -> Result<(), StoreError> {
        let _writing = self.sign_in_history.writing.lock().await;
        let unwritten = self.sign_in_history.pending().unwritten();
        if unwritten.entries.is_empty() && unwritten.dropped.is_empty() {
            return Ok(());
        }
        let kept = self.sign_in_micros();
        let policy = self.engine.policy();
        let mut records = Vec::new();
        for entry in unwritten.entries.iter().filter(|entry| !is_erased(&policy, entry.user)) {
            records.push(entry.to_record(entry.at.saturating_add_micros(kept))?);
        }
        records.extend(unwritten.dropped.iter().map(|dropped| dropped.to_record(kept)));
        let writes: Vec<SecretWrite> = records.into_iter().map(SecretWrite::PutRecord).collect();
        self.store.write_secrets(&writes).await?;
        self.remove_sign_ins_of_erased(&unwritten.entries).await?;
        self.sign_in_history.pending().mark_written(&unwritten);
        Ok(())
    }

    /// An erasure removes its user's records, but not those that were written a moment after it.
    async fn remove_sign_ins_of_erased(&self, written: &[SignInEntry]) -> Result<(), StoreError> {
        if !self.engine.sync().await {
            return Err(StoreError::unavailable("looking for erasures", "the log can't be read"));
        }
        let policy = self.engine.policy();
        let erased = written.iter().filter_map(|entry| entry.user).filter(|id| is_erased(&policy, Some(*id)));
        let writes: Vec<SecretWrite> =
            erased.map(|user| SecretWrite::RemoveRecordsOf { kind: RecordKind::SignIn, user }).collect();
        self.store.write_secrets(&writes).await
    }

    /// Returns a page of the history. It has all sign-ins at this server, and those that the others have written.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn sign_ins(&self, query: SignInQuery) -> Result<SignInPage, StoreError> {
        self.flush_sign_ins().await;
        let now = self.engine.time();
        let oldest =
            now.saturating_add_micros(-self.sign_in_micros()).max(query.from.unwrap_or(Timestamp::MIN));
        let is_in_time = |record: &Record| record.created_at >= oldest && !has_expired(record, now);
        let limit = if query.outcome.is_some() { RECORDS_LISTED_MAX } else { query.limit.saturating_add(1) };
        let mut read =
            RecordQuery { kind: RecordKind::SignIn, user: query.user, before: query.before, limit };
        let mut entries: Vec<SignInEntry> = Vec::new();
        for _ in 0..READS_PER_PAGE_MAX {
            let records = self.store.records(read).await?;
            for record in records.iter().filter(|record| is_in_time(record)) {
                let entry = SignInEntry::from_record(record)?;
                if query.outcome.is_some_and(|outcome| outcome != entry.outcome) {
                    continue;
                }
                if entries.len() >= query.limit {
                    return Ok(SignInPage { continues_before: entries.last().map(|last| last.id), entries });
                }
                entries.push(entry);
            }
            if records.len() < read.rows_max() || !records.iter().any(is_in_time) {
                return Ok(SignInPage { entries, continues_before: None });
            }
            read.before = records.last().map(|last| last.id);
        }
        Ok(SignInPage { entries, continues_before: read.before })
    }

    /// Returns when a user last signed in up to a time, as far as the kept entries say.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn last_sign_in(
        &self,
        user: UserId,
        until: Timestamp,
    ) -> Result<Option<Timestamp>, StoreError> {
        let now = self.engine.time();
        let oldest = now.saturating_add_micros(-self.sign_in_micros());
        let is_kept = |record: &&Record| record.created_at >= oldest && !has_expired(record, now);
        let mut read =
            RecordQuery { kind: RecordKind::SignIn, user: Some(user), before: None, limit: NEWEST_ENTRIES };
        loop {
            let records = self.store.records(read).await?;
            for record in records.iter().filter(is_kept).filter(|record| record.created_at <= until) {
                if SignInEntry::from_record(record)?.outcome == SignInOutcome::Accepted {
                    return Ok(Some(record.created_at));
                }
            }
            if records.len() < read.rows_max() {
                return Ok(None);
            }
            read =
                RecordQuery { before: records.last().map(|last| last.id), limit: RECORDS_LISTED_MAX, ..read };
        }
    }

    /// Returns how many sign-ins all servers have dropped on the days that are kept, as far as they have written that.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn dropped_sign_ins(&self) -> Result<u64, StoreError> {
        let now = self.engine.time();
        let oldest = now.saturating_add_micros(-self.sign_in_micros() - DAY_MICROS);
        let mut query = RecordQuery::of_kind(RecordKind::DroppedSignIns);
        let mut total: u64 = 0;
        loop {
            let records = self.store.records(query).await?;
            for record in records.iter().filter(|it| it.created_at >= oldest && !has_expired(it, now)) {
                total = total.saturating_add(entry::dropped_count(record)?);
            }
            if records.len() < query.rows_max() {
                return Ok(total);
            }
            query.before = records.last().map(|last| last.id);
        }
    }

    fn sign_in_micros(&self) -> i64 {
        i64::from(self.sign_in_days()) * DAY_MICROS
    }
}

fn has_expired(record: &Record, now: Timestamp) -> bool {
    record.expires_at.is_some_and(|end| end <= now)
}

fn is_erased(policy: &Policy, user: Option<UserId>) -> bool {
    user.is_some_and(|user| policy.user(user).is_none_or(|user| user.status == UserStatus::Erased))
}
