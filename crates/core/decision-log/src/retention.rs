//! Keeps the stored periods within their days and bytes, and free of erased users. One server does this for all.

use crate::{
    DAY_MICROS,
    coverage::BEHIND_SECONDS_MAX,
    error::Result,
    log::DecisionLog,
    row::ErasedUsers,
    stored::{
        self, BLOCKS_WRITTEN_MAX, block,
        period::{Period, PeriodId, PeriodState},
    },
};
use charter_events::Timestamp;
use charter_store::{Record, RecordKind, SecretWrite};

impl DecisionLog {
    /// Deletes the periods that are too old or have no room, and removes erased users from the others.
    ///
    /// # Errors
    /// If the store fails. The next call goes on where this one stopped.
    #[expect(clippy::cast_precision_loss, reason = "a gauge is a float")]
    pub async fn tidy(&self) -> Result<()> {
        let periods = stored::periods(&self.engine).await?;
        if periods.all.is_empty() {
            return Ok(());
        }
        let now = self.engine.now();
        let erased = ErasedUsers::of(&self.engine.policy());
        let mut bytes: u64 = periods.all.iter().map(|period| period.bytes).sum();
        let mut horizon = periods.horizon.unwrap_or(Timestamp::MIN);
        let mut finished: Vec<Period> =
            periods.all.into_iter().filter(|it| self.is_finished(it, now)).collect();
        finished.sort_by_key(|period| period.until);
        for period in finished {
            // A server that records nothing was given no size either.
            let has_no_room = self.is_recording() && bytes > self.config.bytes_max;
            if has_no_room || period.until < horizon || self.is_too_old(&period, now) {
                horizon = horizon.max(period.until.saturating_add_micros(1));
                stored::write(&self.engine, &[stored::put_horizon(horizon)]).await?;
                self.delete(period.id).await?;
                bytes -= period.bytes;
                if has_no_room && !self.is_too_old(&period, now) {
                    metrics::counter!("charter_decision_log_cuts_total").increment(1);
                }
            } else if period.erasures < erased.count() {
                self.remove_erased(period, &erased).await?;
            }
        }
        metrics::gauge!("charter_decision_log_bytes").set(bytes as f64);
        Ok(())
    }

    /// Whether its server will not write it again.
    fn is_finished(&self, period: &Period, now: Timestamp) -> bool {
        let is_running = || self.engine.servers().iter().any(|lease| lease.server == period.server);
        period.state != PeriodState::Open
            || (period.until.plus_seconds(BEHIND_SECONDS_MAX) < now && !is_running())
    }

    fn is_too_old(&self, period: &Period, now: Timestamp) -> bool {
        let days = if self.is_recording() { self.config.days } else { period.kept_days };
        period.until.saturating_add_micros(i64::from(days) * DAY_MICROS) < now
    }

    async fn delete(&self, period: PeriodId) -> Result<()> {
        let remove = |kind, id| SecretWrite::RemoveRecord { kind, id };
        self.change_blocks(period, |block| Ok(Some(remove(RecordKind::Decisions, block.id)))).await?;
        stored::write(&self.engine, &[remove(RecordKind::DecisionPeriod, period.first_row())]).await
    }

    async fn remove_erased(&self, period: Period, erased: &ErasedUsers) -> Result<()> {
        let without_erased = |record: &Record| {
            let mut rows = block::decode(record.id, record.value.expose())?;
            if !erased.remove_from(&mut rows) {
                return Ok(None);
            }
            Ok(Some(stored::put_block(&period, record.id, block::encode(&rows)?)))
        };
        self.change_blocks(period.id, without_erased).await?;
        stored::write(&self.engine, &[stored::put_period(&Period { erasures: erased.count(), ..period })?])
            .await
    }

    async fn change_blocks(
        &self,
        period: PeriodId,
        change: impl Fn(&Record) -> Result<Option<SecretWrite>>,
    ) -> Result<()> {
        let mut before = Some(period.end());
        loop {
            let mut blocks = stored::blocks_before(&self.engine, before, BLOCKS_WRITTEN_MAX).await?;
            blocks.retain(|block| PeriodId::of_row(block.id) == period);
            let mut writes = Vec::new();
            for block in &blocks {
                writes.extend(change(block)?);
            }
            stored::write(&self.engine, &writes).await?;
            if blocks.len() < BLOCKS_WRITTEN_MAX {
                return Ok(());
            }
            before = blocks.last().map(|block| block.id);
        }
    }
}
