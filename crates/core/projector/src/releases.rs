//! Finds out from the leases which running servers belong to a release with older tables. Pure functions.
//!
//! A server can update only the tables of its own versions. So while older servers run, one of them must keep the
//! leadership of the tables. The servers of this release choose a second leader for the tables that only they have.

use crate::config::ProjectorConfig;
use charter_store::{Lease, Task};
use charter_tables::Spec;
use std::collections::BTreeMap;
use uuid::Uuid;

/// Begins the note in a lease that has a server's versions as a JSON object. Other releases read this note, so its form
/// must never change.
const NOTE_PREFIX: &str = "tables=";

/// The version of each projection that a server has, by the projection's name.
type Versions = BTreeMap<String, u32>;

impl ProjectorConfig {
    /// Returns the note for this server's lease, from which other servers learn the versions of its tables.
    pub fn lease_note(&self) -> String {
        format!("{NOTE_PREFIX}{}", serde_json::Value::from_iter(self.versions()))
    }

    fn versions(&self) -> Versions {
        let specs = self.projections.iter().map(|projection| projection.spec());
        specs.map(|spec| (spec.name.to_owned(), spec.version)).collect()
    }
}

fn versions_of(lease: &Lease) -> Versions {
    let note = lease.event_types.iter().find_map(|entry| entry.strip_prefix(NOTE_PREFIX));
    note.and_then(|note| serde_json::from_str(note).ok()).unwrap_or_default()
}

/// Whether another server has an earlier version of a projection, or only some of this server's projections. A server
/// without any projection never leads, and so does not count.
fn is_older(theirs: &Versions, ours: &Versions) -> bool {
    let has_earlier = theirs.iter().any(|(name, version)| ours.get(name).is_some_and(|own| version < own));
    let has_fewer =
        theirs.len() < ours.len() && theirs.iter().all(|(name, version)| ours.get(name) == Some(version));
    has_earlier || (has_fewer && !theirs.is_empty())
}

/// The running servers whose tables are older than those of this server.
#[derive(Debug, Default)]
pub(crate) struct OlderServers {
    versions: Vec<Versions>,
    /// Whether one of them answers requests. A command on the host also holds a lease.
    pub(crate) take_traffic: bool,
}

impl OlderServers {
    pub(crate) fn among(leases: &[Lease], own_id: Uuid, config: &ProjectorConfig) -> Self {
        let ours = config.versions();
        let mut older = Self::default();
        for lease in leases.iter().filter(|lease| lease.server != own_id) {
            let theirs = versions_of(lease);
            if is_older(&theirs, &ours) {
                older.versions.push(theirs);
                older.take_traffic |= lease.answers_checks();
            }
        }
        older
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.versions.is_empty()
    }

    /// Returns the versions in which these servers have a projection.
    pub(crate) fn versions_of(&self, projection: &str) -> impl Iterator<Item = u32> {
        self.versions.iter().filter_map(move |versions| versions.get(projection).copied())
    }

    /// Whether these servers update the tables of this definition, so that this server must leave the tables to them.
    pub(crate) fn update(&self, spec: &Spec) -> bool {
        self.versions_of(spec.name).any(|version| version == spec.version)
    }

    /// Whether one of these servers reads an earlier version of these tables.
    pub(crate) fn read_earlier(&self, spec: &Spec) -> bool {
        self.versions_of(spec.name).any(|version| version < spec.version)
    }

    /// Returns the task that a server may lead beside these servers.
    pub(crate) fn task_for(&self, config: &ProjectorConfig) -> Task {
        if self.is_empty() {
            return Task::Tables;
        }
        // The sum grows with every release that changes a table.
        let release: u32 = config.versions().values().sum();
        Task::NewerTables(u16::try_from(release).unwrap_or(u16::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::{Offset, Timestamp};
    use charter_tables::AUDIT_HISTORY;

    fn beside(notes: &[&str]) -> OlderServers {
        let lease = Lease {
            server: Uuid::from_u128(1),
            build: String::new(),
            started_at: Timestamp::MIN,
            version: Offset::ZERO,
            event_types: notes.iter().map(ToString::to_string).collect(),
            expires_at: Timestamp::MIN,
        };
        OlderServers::among(&[lease], Uuid::nil(), &ProjectorConfig::default())
    }

    #[test]
    fn server_with_an_earlier_history_reads_it() {
        let note = r#"tables={"audit_history":1}"#;
        let older = beside(&[note]);
        assert!(older.take_traffic && older.read_earlier(&AUDIT_HISTORY) && !older.update(&AUDIT_HISTORY));
        assert!(!beside(&[note, Lease::ANSWERS_NO_CHECKS]).take_traffic);
    }

    #[test]
    fn server_with_the_same_tables_or_later_tables_or_none_is_not_older() {
        let same = ProjectorConfig::default().lease_note();
        for note in [same.as_str(), r#"tables={"audit_history":999}"#, "tables={}"] {
            assert!(beside(&[note]).is_empty(), "{note}");
        }
    }

    #[test]
    fn server_that_lacks_a_projection_updates_its_other_projections() {
        let older = beside(&[&format!(r#"tables={{"audit_history":{}}}"#, AUDIT_HISTORY.version)]);
        assert!(older.update(&AUDIT_HISTORY) && !older.update(&charter_tables::DIRECTORY));
    }
}
