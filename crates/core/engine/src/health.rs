//! Whether this server is ready, and if not, why. A fault of the log is permanent. An unavailable store may come back.
//! A forked stream stops only the publisher.

use crate::codes::{self, ErrorCode};
use charter_events::Offset;
use std::sync::{
    Mutex, PoisonError,
    atomic::{AtomicBool, Ordering},
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotReady {
    /// The log differs from what was written. Commands are refused.
    #[error("the log is damaged at offset {offset}")]
    Damaged {
        /// The first damaged offset.
        offset: Offset,
    },
    /// Something outside the log proves that it was longer. Commands and questions are refused.
    #[error("the log has lost events {first} to {last}: `charter system accept-loss` says what to do")]
    EventsLost {
        /// The first event that is known to be lost.
        first: Offset,
        /// The last event that is known to be lost.
        last: Offset,
    },
    /// A restore with `--take-over` has continued the log in another store. Commands and questions are refused.
    #[error(
        "a restore has replaced this installation: stop this server. If that was a mistake, \
         `charter system backup take-back` reverses it"
    )]
    Replaced,
    /// The log holds an event that this build can't read. The policy ends before it.
    #[error("this version of Charter does not know the event at offset {offset}: upgrade the server")]
    UnknownEvent { offset: Offset },
    /// The log holds an event that contradicts those before it.
    #[error("the event at offset {offset} contradicts earlier events")]
    Inconsistent { offset: Offset },
    #[error("the database can't be reached")]
    StoreUnavailable,
    /// The store answers reads, and has not taken a write since the last write failed.
    #[error(
        "the database takes no writes: it may be read-only, have no free connection, or have a full disk"
    )]
    StoreUnwritable,
    /// The writer's task has panicked.
    #[error("the writer has failed: restart the server")]
    WriterEnded,
    /// The follower's task has panicked.
    #[error("the log follower has failed: restart the server")]
    FollowerEnded,
    /// The store's clock has jumped ahead of this server's. Commands are refused until the clocks agree, or an
    /// operator confirms the store's.
    #[error("the clocks of the database and this server differ")]
    ClockDiffers,
    /// The server is shutting down.
    #[error("the server is shutting down")]
    Stopping,
    /// The published stream differs from the log. Nothing more is published, but questions are answered and commands
    /// accepted.
    #[error("the stream differs from the log at offset {offset}")]
    StreamForked {
        /// The first offset that differs.
        offset: Offset,
    },
}

impl NotReady {
    pub const fn code(&self) -> &'static str {
        self.error_code().name()
    }

    /// Returns the code with its status.
    pub const fn error_code(&self) -> ErrorCode {
        match self {
            Self::Damaged { .. } => codes::LOG_DAMAGED,
            Self::EventsLost { .. } => codes::EVENTS_LOST,
            Self::Replaced => codes::INSTALLATION_REPLACED,
            Self::UnknownEvent { .. } => codes::EVENT_UNKNOWN,
            Self::Inconsistent { .. } => codes::LOG_INCONSISTENT,
            Self::StoreUnavailable => codes::STORE_UNAVAILABLE,
            Self::StoreUnwritable => codes::STORE_UNWRITABLE,
            Self::WriterEnded => codes::WRITER_ENDED,
            Self::FollowerEnded => codes::FOLLOWER_ENDED,
            Self::ClockDiffers => codes::CLOCK_DIFFERS,
            Self::Stopping => codes::STOPPING,
            Self::StreamForked { .. } => codes::STREAM_FORKED,
        }
    }

    /// Returns the reason that refused commands get.
    pub(crate) const fn reason(&self) -> &'static str {
        match self {
            Self::Damaged { .. } => "the log is damaged",
            Self::EventsLost { .. } => "the log has lost events",
            Self::Replaced => "a restore has replaced this installation",
            Self::UnknownEvent { .. } => "the log has an event that this version of Charter does not know",
            Self::Inconsistent { .. } => "the log contradicts itself",
            Self::StoreUnavailable => "the database can't be reached",
            Self::StoreUnwritable => "the database takes no writes",
            Self::WriterEnded => "the writer has failed: restart the server",
            Self::FollowerEnded => "the log follower has failed: restart the server",
            Self::ClockDiffers => "the clocks of the database and this server differ",
            Self::Stopping => "the server is shutting down",
            Self::StreamForked { .. } => "the stream differs from the log",
        }
    }

    /// Whether a server with this fault still follows an intact log, and so answers checks correctly.
    pub(crate) const fn spares_checks(&self) -> bool {
        matches!(
            self,
            Self::StoreUnwritable | Self::StreamForked { .. } | Self::ClockDiffers | Self::WriterEnded
        )
    }

    /// A more severe reason replaces a less severe one.
    const fn severity(&self) -> u8 {
        match self {
            Self::StreamForked { .. } | Self::ClockDiffers => 0,
            Self::StoreUnavailable | Self::StoreUnwritable => 1,
            Self::Stopping => 2,
            Self::UnknownEvent { .. }
            | Self::Inconsistent { .. }
            | Self::Damaged { .. }
            | Self::EventsLost { .. }
            | Self::Replaced
            | Self::WriterEnded
            | Self::FollowerEnded => 3,
        }
    }
}

/// Whether a server is ready, and at which version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Readiness {
    /// The version of the policy that decisions are based on.
    pub version: Offset,
    /// Why it is not ready. None if it is.
    pub not_ready: Option<NotReady>,
    /// Whether a load balancer should send it requests. A fault that spares checks often hits all servers together,
    /// and taking them all out would stop the checks too.
    pub is_in_service: bool,
}

impl Readiness {
    pub const fn is_ready(&self) -> bool {
        self.not_ready.is_none()
    }
}

/// The published stream differs from the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StreamFault {
    /// The first offset that differs.
    pub offset: Offset,
}

/// The most severe reason of log and store (of equally severe ones the first), and separately the fault of the stream.
#[derive(Debug, Default)]
pub(crate) struct Health {
    log: Mutex<Option<NotReady>>,
    stream: Mutex<Option<StreamFault>>,
    /// Whether any lasting reason takes the server out of service, even if `log` names an earlier reason.
    is_out_of_service: AtomicBool,
}

impl Health {
    /// Returns why this server is not ready. The fault of the stream is returned only if there is no other reason.
    pub(crate) fn get(&self) -> Option<NotReady> {
        let forked = || {
            let stream = *self.stream.lock().unwrap_or_else(PoisonError::into_inner);
            stream.map(|StreamFault { offset }| NotReady::StreamForked { offset })
        };
        self.log_reason().or_else(forked)
    }

    fn log_reason(&self) -> Option<NotReady> {
        *self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns why writing is forbidden: only because of the log itself. An unavailable store is tried again, and a
    /// server that is shutting down completes the queued commands.
    pub(crate) fn write_blocker(&self) -> Option<NotReady> {
        self.log_reason().filter(|reason| reason.severity() == 3)
    }

    /// Whether the store did not answer or rejected a write, and has not worked since.
    pub(crate) fn is_store_suspect(&self) -> bool {
        self.log_reason() == Some(NotReady::StoreUnavailable)
    }

    pub(crate) fn is_out_of_service(&self) -> bool {
        self.is_out_of_service.load(Ordering::Relaxed)
    }

    /// Records a reason. Returns whether it is new.
    pub(crate) fn fail(&self, reason: NotReady) -> bool {
        if !reason.spares_checks() && reason != NotReady::StoreUnavailable {
            self.is_out_of_service.store(true, Ordering::Relaxed);
        }
        let mut current = self.log.lock().unwrap_or_else(PoisonError::into_inner);
        let is_new = current.is_none_or(|known| known.severity() < reason.severity());
        if is_new {
            match reason {
                NotReady::Stopping => tracing::info!("shutting down"),
                NotReady::StoreUnavailable => {
                    tracing::error!(code = reason.code(), "not ready: the database has failed")
                }
                _ => tracing::error!(code = reason.code(), %reason, "not ready"),
            }
            *current = Some(reason);
        }
        is_new
    }

    /// Records that the store accepted a write, or returned its head while that was locked.
    pub(crate) fn clear_store_failure(&self) {
        let mut current = self.log.lock().unwrap_or_else(PoisonError::into_inner);
        if *current == Some(NotReady::StoreUnavailable) {
            tracing::info!("the database can be reached again");
            *current = None;
        }
    }

    /// Sets or clears the fault of the stream.
    pub(crate) fn set_stream_fault(&self, fault: Option<StreamFault>) {
        let mut current = self.stream.lock().unwrap_or_else(PoisonError::into_inner);
        match (*current, fault) {
            (before, Some(StreamFault { offset })) if before != fault => {
                tracing::error!(%offset, "the stream differs from the log");
            }
            // Log nothing if the fault is unchanged or cleared. The publisher logs why it clears a fault, because only
            // the publisher knows whether the stream matches the log again or this server has stopped publishing.
            _ => {}
        }
        *current = fault;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_log_stays_damaged_when_store_answers() {
        let health = Health::default();
        let damaged = NotReady::Damaged { offset: Offset::new(3).unwrap() };
        health.fail(NotReady::StoreUnavailable);
        health.clear_store_failure();
        assert_eq!(health.get(), None);
        health.fail(NotReady::Stopping);
        health.fail(NotReady::StoreUnavailable);
        assert_eq!((health.get(), health.write_blocker()), (Some(NotReady::Stopping), None));
        health.fail(damaged);
        health.fail(NotReady::Stopping);
        health.clear_store_failure();
        assert_eq!(health.get(), Some(damaged));
        assert_eq!(health.write_blocker(), Some(damaged));
    }

    #[test]
    fn forked_stream_is_least_severe_and_blocks_no_writes() {
        let health = Health::default();
        let offset = Offset::new(7).unwrap();
        health.set_stream_fault(Some(StreamFault { offset }));
        assert_eq!(health.get(), Some(NotReady::StreamForked { offset }));
        assert_eq!(health.get().map(|reason| reason.code()), Some("stream_forked"));
        assert_eq!((health.write_blocker(), health.is_store_suspect()), (None, false));
        health.fail(NotReady::StoreUnavailable);
        assert_eq!(health.get(), Some(NotReady::StoreUnavailable));
        health.clear_store_failure();
        assert_eq!(health.get(), Some(NotReady::StreamForked { offset }));
        health.set_stream_fault(None);
        assert_eq!(health.get(), None);
    }
}
