//! Writes what a server has recorded: first the blocks that have changed, then the period that says they are complete.
//!
//! A write may be abandoned at any point. A block counts as written only once the store has confirmed it.

use crate::{
    config::{DecisionSink, FLUSH_SECONDS},
    error::{DecisionLogError, Result},
    log::DecisionLog,
    recording::{BlockCopy, Table},
    row::{ErasedUsers, Row},
    stored::{
        self, BLOCKS_WRITTEN_MAX, block,
        period::{Period, PeriodId, PeriodState, Sighting, row_number},
    },
};
use charter_engine::with_timeout;
use charter_events::{Hash, Offset};
use charter_store::causes;
use std::{
    collections::{BTreeMap, btree_map::Entry},
    sync::Arc,
    time::Duration,
};

const FLUSH_PAUSE: Duration = Duration::from_secs(FLUSH_SECONDS as u64);

/// What has to be written of one period.
struct Unwritten {
    period: Period,
    is_stored: bool,
    blocks: Vec<usize>,
}

impl DecisionLog {
    /// Is called by a server before it answers questions, also if it records none: that is a gap.
    pub async fn start(self: &Arc<Self>, sink: Option<Arc<dyn DecisionSink>>) {
        if let Some(sink) = sink {
            self.sink.get_or_init(|| sink);
        }
        let mut is_written = self.write_round().await;
        let log = Arc::clone(self);
        let rounds = async move {
            while log.is_recording() || !is_written {
                // The pause ends early when a period is full.
                drop(tokio::time::timeout(FLUSH_PAUSE, log.period_ended.notified()).await);
                is_written = log.write_round().await;
            }
        };
        self.engine.spawn(self.engine.stop_signal().clone().run_until_cancelled_owned(rounds));
    }

    /// Writes the rest, and that this server decides nothing more.
    pub async fn stop(&self) {
        match self.recording() {
            Some(mut recording) => recording.open.period.state = PeriodState::Stopped,
            None => return,
        }
        self.write_round().await;
    }

    /// Returns whether everything is written. What is not stays in memory, and reports name it as a gap.
    pub(crate) async fn write_round(&self) -> bool {
        let written = if self.is_recording() { self.flush().await } else { self.announce_gap().await };
        if let Err(error) = &written {
            metrics::counter!("charter_decision_log_failures_total").increment(1);
            tracing::warn!(error = %causes(error), "the decision log can't be written now");
        }
        written.is_ok()
    }

    async fn announce_gap(&self) -> Result<()> {
        let periods = stored::periods(&self.engine).await?.all;
        let recorded = periods.iter().filter(|period| period.state != PeriodState::NotRecording);
        let Some(kept_days) = recorded.map(|period| period.kept_days).max() else { return Ok(()) };
        let begun = Period::begin(self.engine.server_id(), self.started_at, kept_days);
        let period = Period { state: PeriodState::NotRecording, ..begun };
        stored::write(&self.engine, &[stored::put_period(&period)?]).await
    }

    /// Writes all that was recorded until now.
    ///
    /// # Errors
    /// If the store refuses it, or does not answer.
    pub async fn flush(&self) -> Result<()> {
        let _flushing = self.flushing.lock().await;
        let erased = ErasedUsers::of(&self.engine.policy());
        for unwritten in self.unwritten(&erased) {
            self.write_period(unwritten, &erased).await?;
        }
        Ok(())
    }

    /// Whether one transaction would write all that has changed.
    pub(crate) fn has_little_unwritten(&self) -> bool {
        self.recording().is_some_and(|mut recording| {
            recording.tables().map(|table| table.changed_blocks().count()).sum::<usize>()
                <= BLOCKS_WRITTEN_MAX
        })
    }

    fn unwritten(&self, erased: &ErasedUsers) -> Vec<Unwritten> {
        let servers = self.engine.servers();
        let Some(mut recording) = self.recording() else { return Vec::new() };
        let now = self.engine.now();
        recording.advance(now);
        let open = &mut recording.open.period;
        open.until = now;
        for lease in
            servers.iter().filter(|lease| lease.answers_checks() && lease.server != self.engine.server_id())
        {
            open.peers.insert(lease.server, Sighting { started_at: lease.started_at, seen_at: now });
        }
        let totals = std::mem::take(&mut recording.unreported);
        metrics::counter!("charter_decisions_recorded_total").increment(totals.recorded);
        metrics::counter!("charter_decisions_dropped_total").increment(totals.dropped);
        let of_table = |table: &mut Table| {
            table.note_erasures(erased.count());
            let blocks = table.changed_blocks().collect();
            Unwritten { period: table.period.clone(), is_stored: table.is_stored, blocks }
        };
        recording.tables().map(of_table).collect()
    }

    fn with_table<T>(&self, id: PeriodId, work: impl FnOnce(&mut Table) -> T) -> Option<T> {
        self.recording()?.tables().find(|table| table.period.id == id).map(work)
    }

    async fn write_period(&self, unwritten: Unwritten, erased: &ErasedUsers) -> Result<()> {
        let Unwritten { mut period, is_stored, blocks } = unwritten;
        if !is_stored {
            let begun = Period { state: PeriodState::Open, until: period.from, ..period.clone() };
            stored::write(&self.engine, &[stored::put_period(&begun)?]).await?;
            self.with_table(period.id, |table| table.is_stored = true);
        }
        for numbers in blocks.chunks(BLOCKS_WRITTEN_MAX) {
            self.write_blocks(&period, numbers, erased).await?;
        }
        period.bytes = self.with_table(period.id, |table| table.written_bytes()).unwrap_or_default();
        stored::write(&self.engine, &[stored::put_period(&period)?]).await?;
        if period.state == PeriodState::Continued {
            let ended = self.recording().and_then(|mut recording| recording.take_ended(period.id));
            drop(ended);
        }
        Ok(())
    }

    async fn write_blocks(&self, period: &Period, numbers: &[usize], erased: &ErasedUsers) -> Result<()> {
        let copy_of = |number: &usize| self.with_table(period.id, |table| table.copy(*number)).flatten();
        let copies: Vec<BlockCopy> = numbers.iter().filter_map(copy_of).collect();
        let mut writes = Vec::new();
        let mut sizes = Vec::new();
        let mut changed = Vec::new();
        for copy in &copies {
            let mut rows = self.rows_of(period.id, copy).await?;
            erased.remove_from(&mut rows);
            let bytes = block::encode(&rows)?;
            sizes.push(bytes.len());
            writes.push(stored::put_block(period, period.id.row(copy.first_row), bytes));
            if self.sink.get().is_some() {
                let is_changed = |row: &Row| {
                    copy.rows.get(row_number(row.id) - copy.first_row).is_some_and(|copied| copied.is_changed)
                };
                changed.extend(
                    rows.into_iter().filter(|row| row.question.asked.is_decision() && is_changed(row)),
                );
            }
            // Requests share this thread.
            tokio::task::yield_now().await;
        }
        stored::write(&self.engine, &writes).await?;
        if let Some(sink) = self.sink.get() {
            sink.publish(&changed).await;
        }
        for (copy, bytes) in copies.iter().zip(sizes) {
            self.with_table(period.id, |table| table.mark_written(copy, bytes));
        }
        Ok(())
    }

    async fn rows_of(&self, period: PeriodId, copy: &BlockCopy) -> Result<Vec<Row>> {
        let mut read_hashes = BTreeMap::new();
        let mut rows = Vec::with_capacity(copy.rows.len());
        for (nth, row) in copy.rows.iter().enumerate() {
            let version = row.tally.version;
            let hash = match (row.hash, read_hashes.entry(version)) {
                (Some(hash), _) => hash,
                (None, Entry::Occupied(read)) => *read.get(),
                (None, Entry::Vacant(unread)) => {
                    let hash = self.read_hash(version).await?;
                    self.with_table(period, |table| table.remember_hash(version, hash));
                    *unread.insert(hash)
                }
            };
            let key = row.key.clone();
            let id = period.row(copy.first_row + nth);
            rows.push(Row { id, question: key.question, answer: key.answer, tally: row.tally, hash });
        }
        Ok(rows)
    }

    async fn read_hash(&self, version: Offset) -> Result<Hash> {
        let store = self.engine.store();
        let before = Offset::new(version.get().saturating_sub(1)).unwrap_or(Offset::ZERO);
        let hashes =
            with_timeout(stored::STORE_WAIT, "reading the hash of a version", store.hashes(before, 1))
                .await?;
        hashes
            .first()
            .copied()
            .ok_or_else(|| DecisionLogError::failed(format!("the log has no version {version}")))
    }
}
