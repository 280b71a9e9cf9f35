//! What the log says about the synchronization of an integration's tables: its maximum age, and the users and customers
//! whose rows have vanished.

use super::Integrations;
use crate::{Policy, digest::writer::DigestWriter};
use charter_events::{EventMeta, IntegrationRow, Offset, Timestamp, UserId, WithheldAccess};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum age of an integration, unless an administrator has changed it.
pub const DEFAULT_MAX_AGE_SECONDS: u32 = 60;
/// How long a user or customer is kept after their row has vanished.
const KEPT_FOR_SECONDS: u32 = 30 * 86_400;

/// Whether an integration's tables are followed, and how closely they must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SyncSettings {
    /// The event after the first complete pass, and its time.
    pub start: Option<(Offset, Timestamp)>,
    /// `None` if the integration's data never counts as stale.
    pub max_age_seconds: Option<u32>,
}

impl Default for SyncSettings {
    fn default() -> Self {
        Self { start: None, max_age_seconds: Some(DEFAULT_MAX_AGE_SECONDS) }
    }
}

/// A user or customer whose row has vanished. After the row has returned, this lasts while access is withheld.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Absence {
    /// The integration's service.
    pub integration: UserId,
    /// When the row vanished.
    pub since: Timestamp,
    /// Whether the tables have the id again.
    pub has_returned: bool,
    /// The last event that changed this.
    pub changed_at: Offset,
    #[serde(with = "as_list")]
    withheld: Arc<Vec<WithheldAccess>>,
}

impl Absence {
    /// Returns the access that a confirmation gives back, oldest first.
    pub fn withheld(&self) -> &[WithheldAccess] {
        &self.withheld
    }

    /// Whether the row has been absent for so long that its user or customer is to be deleted.
    pub fn is_due(&self, now: Timestamp) -> bool {
        !self.has_returned && self.since.plus_seconds(KEPT_FOR_SECONDS) <= now
    }
}

mod as_list {
    use super::{Arc, Deserialize, Serialize, WithheldAccess};
    use serde::{Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(list: &[WithheldAccess], to: S) -> Result<S::Ok, S::Error> {
        list.serialize(to)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Arc<Vec<WithheldAccess>>, D::Error> {
        Vec::deserialize(from).map(Arc::new)
    }
}

impl Integrations {
    /// A row that vanishes again keeps what was withheld the first time.
    pub(super) fn row_vanished(&mut self, integration: UserId, row: IntegrationRow, meta: &EventMeta) {
        let withheld = self.absences.remove(&row).map(|earlier| earlier.withheld).unwrap_or_default();
        let absence = Absence {
            integration,
            since: meta.recorded_at,
            has_returned: false,
            changed_at: meta.offset,
            withheld,
        };
        self.absences.insert(row, absence);
    }

    /// Returns `None` if the row has not vanished.
    pub(super) fn change_absence(
        &mut self,
        row: IntegrationRow,
        meta: &EventMeta,
        change: AbsenceChange<'_>,
    ) -> Option<()> {
        let absence = self.absences.get_mut(&row)?;
        absence.changed_at = meta.offset;
        match change {
            AbsenceChange::Withhold(access) => Arc::make_mut(&mut absence.withheld).push(access.clone()),
            AbsenceChange::Return => absence.has_returned = true,
            AbsenceChange::Settle(count) => {
                absence.withheld = Arc::new(absence.withheld.iter().skip(count as usize).cloned().collect());
            }
        }
        if absence.has_returned && absence.withheld.is_empty() {
            self.absences.remove(&row);
        }
        Some(())
    }

    pub(super) fn digest_sync(&self, digest: &mut DigestWriter) {
        for (service, settings) in &self.syncs {
            digest.tagged("sync of an integration", service.as_uuid());
            digest.optional(settings.start, |digest, (offset, _)| digest.number(offset.get()));
            digest.optional(settings.max_age_seconds, |digest, seconds| digest.number(seconds.into()));
        }
        for (row, absence) in &self.absences {
            match row {
                IntegrationRow::User(user) => digest.tagged("absent user", user.as_uuid()),
                IntegrationRow::Customer(home) => digest.tagged("absent customer", home.as_uuid()),
            }
            digest.number(absence.changed_at.get());
            digest.number(absence.withheld.len() as u64);
        }
    }
}

#[derive(Clone, Copy)]
pub(super) enum AbsenceChange<'a> {
    Withhold(&'a WithheldAccess),
    Return,
    /// Forgets this many of the oldest withheld things.
    Settle(u32),
}

impl Policy {
    /// Whether any integration is followed, or has a maximum age of its own.
    #[inline]
    pub fn has_syncs(&self) -> bool {
        !self.features.integrations.syncs.is_empty()
    }

    /// Returns the settings of the integration that has this service.
    pub fn sync_settings(&self, service: UserId) -> SyncSettings {
        self.features.integrations.syncs.get(&service).copied().unwrap_or_default()
    }

    /// Returns the services of the integrations whose first pass is complete, with their settings.
    pub fn followed_integrations(&self) -> impl Iterator<Item = (UserId, SyncSettings)> {
        let syncs = self.features.integrations.syncs.iter();
        syncs
            .filter(|(_, settings)| settings.start.is_some())
            .map(|(service, settings)| (*service, *settings))
    }

    /// Returns what is known of a row that has vanished.
    pub fn absence(&self, row: IntegrationRow) -> Option<&Absence> {
        self.features.integrations.absences.get(&row)
    }

    /// Whether a row has vanished and has not returned.
    pub fn is_absent(&self, row: IntegrationRow) -> bool {
        self.absence(row).is_some_and(|absence| !absence.has_returned)
    }

    /// Returns an integration's rows that have returned, and whose withheld access awaits a confirmation.
    pub fn unconfirmed_rows(&self, service: UserId) -> impl Iterator<Item = (IntegrationRow, &Absence)> {
        let absences = self.features.integrations.absences.iter();
        let own = absences.filter(move |(_, absence)| absence.integration == service && absence.has_returned);
        own.map(|(row, absence)| (*row, absence))
    }
}
