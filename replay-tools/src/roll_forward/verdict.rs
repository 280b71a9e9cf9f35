//! Says what a restore is known to lack. The exit code and the report's last lines follow from this one list. Pure.

use super::{ChosenSecrets, Judgements, Kept, Recovery, RecoveryError};
use charter_events::{Offset, Timestamp};
use std::fmt;

/// What the operator has chosen, besides the goal and the kept credentials.
#[derive(Debug, Clone, Copy, Default)]
pub struct Choices {
    /// A trial gives no one access.
    pub is_trial: bool,
    /// Whether the operator abandons events, and has yet to say which of their revocations to repeat.
    pub has_open_choice: bool,
    /// Whether a revocation that the operator has chosen to repeat can't be repeated safely.
    pub lacks_repetition: bool,
    /// Whether the operator has named a backup, although the place has a newer backup.
    pub passes_newer_backup: bool,
    /// Whether the operator has given a backup's path, and no place has files of its installation.
    pub has_only_backup_file: bool,
    pub ignores_signed_heads: bool,
    pub takes_over: bool,
}

/// Something that the restored installation lacks, and that the operator has not chosen to leave out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Missing {
    Events {
        first: Offset,
        last: Offset,
    },
    /// Why a file is unusable that no other file makes up for.
    File(String),
    /// How many keys of users, passwords, second factors and tokens no source has.
    Secrets(usize),
    /// Left-out events had taken access away, and the restore can't repeat that.
    Revocations,
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Events { first, last } if first == last => write!(f, "event {first}"),
            Self::Events { first, last } => write!(f, "events {first} to {last}"),
            Self::File(why) => write!(f, "the content of a file, because {why}"),
            Self::Secrets(1) => write!(f, "1 secret"),
            Self::Secrets(count) => write!(f, "{count} secrets"),
            Self::Revocations => write!(f, "changes that may have taken access away"),
        }
    }
}

impl Recovery {
    /// Returns nothing if the restore is whole, as far as any source knows.
    pub fn missing(
        &self,
        secrets: &ChosenSecrets,
        judgements: &Judgements,
        choices: Choices,
    ) -> Vec<Missing> {
        let mut missing = Vec::from_iter(self.missing_events(choices));
        missing.extend(self.sources.lost_files.iter().cloned().map(Missing::File));
        missing.extend(Some(secrets.lost.len()).filter(|count| *count > 0).map(Missing::Secrets));
        let goes_on_from_here = choices.takes_over || (self.is_deliberate && !choices.is_trial);
        let gives_access_back =
            choices.has_open_choice || choices.lacks_repetition || self.gives_access_back(judgements);
        if self.has_newer_rival() || (goes_on_from_here && gives_access_back) {
            missing.push(Missing::Revocations);
        }
        missing
    }

    /// Returns what a restore with `--keep-credentials` and no other option lacks.
    ///
    /// # Errors
    /// [`RecoveryError`].
    pub fn missing_with_credentials(&self, now: Timestamp) -> Result<Vec<Missing>, RecoveryError> {
        let secrets = self.choose_secrets(Kept::Credentials)?;
        Ok(self.missing(&secrets, &self.judge(&self.policy, now)?, Choices::default()))
    }

    /// Returns up to when the sign-ins and decisions are restored. Only a whole backup has them.
    pub fn records_until(&self) -> Option<Timestamp> {
        Some(self.backup()).filter(|backup| backup.has_activity).map(|backup| backup.contents.made_at)
    }

    fn missing_events(&self, choices: Choices) -> Option<Missing> {
        let remainder = &self.remainder;
        let are_all_declined = choices.ignores_signed_heads && remainder.missing_count == 0;
        // Each backup replaces the key file, so a later key file only says that the operator has chosen an older
        // backup.
        let is_older_file =
            choices.has_only_backup_file && Some(remainder.last_expected) <= self.sources.keys_head;
        if choices.passes_newer_backup || is_older_file || are_all_declined {
            return None;
        }
        let last = remainder.last_expected;
        let first = self.head.offset.plus(1).filter(|first| *first <= last)?;
        Some(Missing::Events { first, last })
    }

    /// The operator decides about each abandoned command that could be judged, so those commands don't count.
    fn gives_access_back(&self, judgements: &Judgements) -> bool {
        judgements.unproven.needs_operator()
            || judgements.abandoned.as_ref().is_some_and(|judgement| judgement.gap_at.is_some())
            || self.beyond_declined.as_ref().is_some_and(|comparison| !comparison.is_empty())
    }
}
