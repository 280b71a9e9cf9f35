//! Reads the stored rows of a time, the newest period first, and hands them to a report on a blocking thread.

use crate::{
    DAY_MICROS,
    coverage::{Coverage, Present},
    error::{DecisionLogError, Result},
    log::DecisionLog,
    row::{ErasedUsers, Row, RowReader},
    stored::{self, BLOCKS_READ_MAX, block},
};
use charter_engine::ClientKey;
use charter_events::Timestamp;
use charter_store::Record;
use std::time::Duration;
use uuid::Uuid;

/// How long a report waits for its turn.
pub(crate) const QUEUE_WAIT: Duration = Duration::from_secs(10);

/// The rows to read.
#[derive(Clone, Copy)]
pub(crate) struct Scan {
    /// Only those that were last asked from this time on.
    pub(crate) since: Timestamp,
    /// Only those with a lower id.
    pub(crate) before: Option<Uuid>,
}

pub(crate) struct Scanned<R> {
    pub(crate) reader: R,
    pub(crate) coverage: Coverage,
}

/// What goes from one page of blocks to the next.
struct Progress<R> {
    reader: R,
    scan: Scan,
    erased: ErasedUsers,
    is_stopped: bool,
}

impl<R: RowReader> Progress<R> {
    fn read(mut self, blocks: &[Record]) -> Result<Self> {
        let Scan { since, before } = self.scan;
        let is_wanted = |row: &Row| row.tally.last_at >= since && before.is_none_or(|before| row.id < before);
        for record in blocks {
            let mut rows = block::decode(record.id, record.value.expose())?;
            self.erased.remove_from(&mut rows);
            if rows.into_iter().rev().filter(is_wanted).try_for_each(|row| self.reader.read(row)).is_break() {
                self.is_stopped = true;
                break;
            }
        }
        Ok(self)
    }
}

pub(crate) fn days_before(time: Timestamp, days: u16) -> Timestamp {
    time.saturating_add_micros(-i64::from(days) * DAY_MICROS)
}

impl DecisionLog {
    pub(crate) async fn scan<R: RowReader>(
        &self,
        client: ClientKey,
        scan: Scan,
        reader: R,
    ) -> Result<Scanned<R>> {
        let turn = self.reports.enqueue(client).map_err(|_| DecisionLogError::Busy)?;
        let _permit =
            tokio::time::timeout(QUEUE_WAIT, turn).await.ok().flatten().ok_or(DecisionLogError::Busy)?;
        let present = self.present();
        let mut periods = stored::periods(&self.engine).await?;
        let oldest = periods.all.iter().find(|period| period.until >= scan.since);
        let lowest_id = oldest.map_or(Uuid::max(), |period| period.id.first_row());
        let erased = ErasedUsers::of(&self.engine.policy());
        let mut progress = Progress { reader, scan, erased, is_stopped: false };
        let mut before = scan.before;
        // A page of a list needs few blocks, and other reports all.
        let mut limit = 4;
        loop {
            let mut blocks = stored::blocks_before(&self.engine, before, limit).await?;
            blocks.retain(|block| block.id >= lowest_id);
            let is_last_page = blocks.len() < limit;
            before = blocks.last().map(|block| block.id);
            let reading = tokio::task::spawn_blocking(move || progress.read(&blocks));
            progress = reading.await.map_err(DecisionLogError::failed)??;
            if is_last_page || progress.is_stopped {
                break;
            }
            limit = BLOCKS_READ_MAX;
        }
        // Blocks may have been deleted before their turn came.
        periods.horizon = stored::horizon(&self.engine).await?;
        Ok(Scanned { reader: progress.reader, coverage: Coverage::of(&periods, &present, scan.since) })
    }

    fn present(&self) -> Present {
        let servers = self.engine.servers().into_iter().filter(|lease| lease.answers_checks());
        let leases = servers.map(|lease| (lease.server, lease.started_at));
        Present {
            now: self.engine.now(),
            servers: leases.chain([(self.engine.server_id(), self.started_at)]).collect(),
            stale_seconds: u32::try_from(self.engine.config().stale_decisions.as_secs()).unwrap_or(u32::MAX),
        }
    }
}
