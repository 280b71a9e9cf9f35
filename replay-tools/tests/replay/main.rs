//! Tests of exports, imports, backups, verification and rebuilds.

mod as_of;
mod backup;
mod derived_data;
mod export_import;
#[cfg(test)]
mod kept_backups;
#[cfg(test)]
mod later_events;
#[cfg(test)]
mod periods;
mod secrets;
mod simulation;
mod tamper;
