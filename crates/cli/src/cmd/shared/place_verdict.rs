//! What a restore from only the place of the backups would say. The doctor, the listing and a trial share this answer.

use super::times::now;
use crate::exit::error_chain;
use charter_control::decrypt_profile;
use charter_events::{LogId, Offset};
use charter_replay_tools::{
    backup::{BackupError, BadFile, Place},
    roll_forward::{Missing, Recovery, RecoveryError, rehearse},
};
use std::{fmt, time::Duration};
use tokio::time::{Instant, sleep};

/// A running server writes the key file and the secrets file first, and by default the segment with their last events
/// within this time.
const SEGMENT_FOLLOWS_WITHIN: Duration = Duration::from_secs(5);
const LISTED_EVERY: Duration = Duration::from_millis(500);

pub(crate) enum PlaceVerdict {
    Empty,
    /// The restore would write nothing, for this reason.
    Refused(String),
    Restored {
        last: Offset,
        missing: Vec<Missing>,
        bad_files: Vec<BadFile>,
    },
}

impl PlaceVerdict {
    pub(crate) async fn of(place: &Place, log_id: LogId) -> Self {
        let verdict = match Self::try_of(place, log_id).await {
            // A server has merged segments since the listing.
            Err(RecoveryError::Backup(BackupError::Missing(_))) => Self::try_of(place, log_id).await,
            verdict => verdict,
        };
        verdict.unwrap_or_else(|error| Self::Refused(error_chain(&error)))
    }

    async fn try_of(place: &Place, log_id: LogId) -> Result<Self, RecoveryError> {
        let Some(mut recovery) = rehearse(place, log_id, now()).await? else { return Ok(Self::Empty) };
        keep_fitting_keys(&mut recovery);
        let missing = missing_in_place(place, &recovery).await?;
        Ok(Self::Restored { last: recovery.head.offset, missing, bad_files: recovery.bad_files().to_vec() })
    }

    pub(crate) fn has_fault(&self) -> bool {
        match self {
            Self::Empty => false,
            Self::Refused(_) => true,
            Self::Restored { missing, .. } => !missing.is_empty(),
        }
    }

    pub(crate) fn bad_files(&self) -> &[BadFile] {
        match self {
            Self::Restored { bad_files, .. } => bad_files,
            Self::Empty | Self::Refused(_) => &[],
        }
    }
}

impl fmt::Display for PlaceVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty => write!(f, "there is nothing to restore"),
            Self::Refused(why) => write!(f, "a restore would fail: {why}"),
            Self::Restored { last, missing, .. } if missing.is_empty() => {
                write!(f, "a restore would work, up to event {last}")
            }
            Self::Restored { last, missing, .. } => {
                let missing: Vec<String> = missing.iter().map(Missing::to_string).collect();
                write!(
                    f,
                    "a restore would be incomplete: it would reach event {last}, and lack {}",
                    missing.join("; ")
                )
            }
        }
    }
}

pub(crate) fn keep_fitting_keys(recovery: &mut Recovery) {
    let log_id = recovery.head.log_id;
    recovery
        .keep_fitting_keys(|user, key, names| decrypt_profile(log_id, user, key, &names.sealed).is_some());
}

/// Returns what a restore with `--keep-credentials` lacks, apart from the events that a running server was just about
/// to back up.
pub(crate) async fn missing_in_place(
    place: &Place,
    recovery: &Recovery,
) -> Result<Vec<Missing>, RecoveryError> {
    let mut missing = recovery.missing_with_credentials(now())?;
    let lacks_only_the_end = recovery.remainder.last_known == recovery.head.offset;
    if let Some(Missing::Events { last, .. }) = missing.first().filter(|_| lacks_only_the_end)
        && segments_arrive(place, recovery, *last).await?
    {
        missing.remove(0);
    }
    Ok(missing)
}

async fn segments_arrive(place: &Place, recovery: &Recovery, last: Offset) -> Result<bool, BackupError> {
    let deadline = Instant::now() + SEGMENT_FOLLOWS_WITHIN;
    loop {
        let installation = place.installation(recovery.head.log_id).await?;
        let mut end = recovery.head.offset;
        for part in installation.segments_of(installation.timelines.current()) {
            if part.segment.first.get() <= end.get() + 1 {
                end = end.max(part.last);
            }
        }
        if end >= last || installation.segments.is_empty() || Instant::now() >= deadline {
            return Ok(end >= last);
        }
        sleep(LISTED_EVERY).await;
    }
}
