//! The result of a completed backup: JSON for programs, a sentence for people. Must not know how a backup is taken.

use charter_events::{Hash, Offset};
use charter_store::{Operation, OperationState, TABLE_TEXT_BYTES_MAX};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The `kind` of operations that are backups.
pub const BACKUP_OPERATION: &str = "backup";

/// A backup and the key file that belongs to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupResult {
    /// The path of the backup, on the host that took it.
    pub file: String,
    /// The offset of the last event in the backup.
    pub offset: Offset,
    /// The size of the backup, in bytes.
    pub bytes: u64,
    /// The SHA-256 digest of the backup.
    pub sha256: Hash,
    /// The path of the key file that was replaced.
    pub keys_file: String,
    /// How many users' keys are in the key file.
    pub keys: u64,
}

impl fmt::Display for BackupResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, offset, bytes, sha256, keys_file, keys } = self;
        write!(
            f,
            "`{file}`: events up to {offset}, {bytes} bytes, SHA-256 {sha256}; the keys of {keys} users in `{keys_file}`"
        )
    }
}

impl BackupResult {
    /// Returns the result that a backup operation stored. None if it is not done, or if the paths were too long to
    /// store.
    pub fn from_operation(operation: &Operation) -> Option<Self> {
        if operation.kind != BACKUP_OPERATION || operation.state != OperationState::Done {
            return None;
        }
        serde_json::from_str(&operation.detail).ok()
    }

    /// Returns the detail for the operation to store. If the paths make the JSON too long, that is the sentence for
    /// people, which gets truncated.
    pub(crate) fn to_detail(&self) -> String {
        let json = serde_json::to_string(self).ok().filter(|text| text.len() <= TABLE_TEXT_BYTES_MAX);
        json.unwrap_or_else(|| self.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_events::Timestamp;

    fn result(file: &str) -> BackupResult {
        BackupResult {
            file: file.to_owned(),
            offset: Offset::new(7).unwrap(),
            bytes: 1_000,
            sha256: Hash::new([1; 32]),
            keys_file: "/kept/a.keys".to_owned(),
            keys: 2,
        }
    }

    fn operation(state: OperationState, detail: String) -> Operation {
        let now = Timestamp::from_micros(0).unwrap();
        Operation {
            id: uuid::Uuid::nil(),
            kind: BACKUP_OPERATION.to_owned(),
            target: "log".to_owned(),
            state,
            detail,
            done: 14,
            total: 14,
            requested_by: None,
            started_at: now,
            updated_at: now,
        }
    }

    #[test]
    fn only_completed_backup_operation_has_a_result() {
        let made = result("/kept/a.backup");
        let done = operation(OperationState::Done, made.to_detail());
        assert_eq!(BackupResult::from_operation(&done), Some(made.clone()));
        assert_eq!(BackupResult::from_operation(&operation(OperationState::Failed, made.to_detail())), None);
        assert_eq!(
            BackupResult::from_operation(&Operation { kind: "projection.rebuild".to_owned(), ..done }),
            None
        );
        assert_eq!(BackupResult::from_operation(&operation(OperationState::Done, made.to_string())), None);
        let long = result(&"x".repeat(TABLE_TEXT_BYTES_MAX));
        assert_eq!(long.to_detail(), long.to_string());
    }
}
