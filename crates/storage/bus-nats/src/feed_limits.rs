//! The limits that a user has set on the stream of a feed, and whether the stream has reached them.

use crate::error::MESSAGE_BYTES_MAX;
use async_nats::jetstream::stream::Info;
use std::{fmt, time::Duration};

/// The limits beyond which a stream deletes its oldest messages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct StreamLimits {
    messages_max: Option<u64>,
    subject_messages_max: Option<u64>,
    bytes_max: Option<u64>,
    age_max: Option<Duration>,
}

/// A stream's limits, and how full the stream is.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct StreamRoom {
    /// The limits.
    pub limits: StreamLimits,
    /// Whether the stream is so full that its limits on messages or bytes may have deleted messages of the subject.
    pub is_full: bool,
}

impl StreamLimits {
    /// Returns for how long the stream keeps a message, if that time is limited.
    pub const fn age_max(&self) -> Option<Duration> {
        self.age_max
    }
}

impl StreamRoom {
    pub(crate) fn of(info: &Info, has_subject_messages: bool) -> Self {
        let limit = |value: i64| u64::try_from(value).ok().filter(|value| *value > 0);
        let limits = StreamLimits {
            messages_max: limit(info.config.max_messages),
            subject_messages_max: limit(info.config.max_messages_per_subject),
            bytes_max: limit(info.config.max_bytes),
            age_max: Some(info.config.max_age).filter(|age| !age.is_zero()),
        };
        let messages = info.state.messages;
        let bytes_with_next_message = info.state.bytes.saturating_add(MESSAGE_BYTES_MAX as u64);
        let is_full = limits.messages_max.is_some_and(|max| messages >= max)
            || limits.subject_messages_max.is_some_and(|max| has_subject_messages && messages >= max)
            || limits.bytes_max.is_some_and(|max| messages > 0 && bytes_with_next_message > max);
        Self { limits, is_full }
    }
}

/// Names the limits as the stream's configuration does, such as `max_msgs 100, max_age 60s`.
impl fmt::Display for StreamLimits {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let limits = [
            self.messages_max.map(|max| format!("max_msgs {max}")),
            self.subject_messages_max.map(|max| format!("max_msgs_per_subject {max}")),
            self.bytes_max.map(|max| format!("max_bytes {max}")),
            self.age_max.map(|max| format!("max_age {max:?}")),
        ];
        f.write_str(&limits.into_iter().flatten().collect::<Vec<_>>().join(", "))
    }
}
