//! The log of an installation that used every feature, from the backup among the fixtures.

use crate::seeds;
use charter_events::{EventJson, StoredEvent};
use charter_policy::Policy;

pub(crate) const BACKUP_FOLDER: &str = "tests/fixtures/sqlite-4/backup";

pub(crate) fn backup() -> anyhow::Result<String> {
    Ok(seeds::texts(BACKUP_FOLDER, ".backup")?.concat())
}

pub(crate) fn events() -> anyhow::Result<Vec<StoredEvent>> {
    let backup = backup()?;
    let lines = backup.lines().filter(|line| line.starts_with("{\"offset\""));
    lines.map(|line| Ok(serde_json::from_str::<EventJson<'_>>(line)?.into_event())).collect()
}

/// Returns the policy at each version, from 0.
pub(crate) fn policies() -> anyhow::Result<Vec<Policy>> {
    let mut policy = Policy::new();
    let mut policies = vec![policy.clone()];
    for event in events()? {
        policy.apply(&event.meta(), &event.decode()?)?;
        policies.push(policy.clone());
    }
    Ok(policies)
}
