//! Tests of exports, imports, backups, verification and rebuilds.

mod as_of;
mod backup;
#[cfg(test)]
mod backup_folder;
mod derived_data;
mod diffs;
mod export_import;
#[cfg(test)]
mod kept_backups;
#[cfg(test)]
mod left_out;
#[cfg(test)]
mod periods;
#[cfg(test)]
mod roll_forward;
mod secrets;
mod tamper;
