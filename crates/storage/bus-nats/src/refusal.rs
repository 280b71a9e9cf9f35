//! What JetStream's error codes mean. No other file may know a code.

use async_nats::jetstream::{self, ErrorCode};

/// Why JetStream refused a request or a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Refusal {
    /// The server or the account has no JetStream.
    NotEnabled,
    /// A cluster has no leader, or the nodes of a stream are starting. The same request can succeed later.
    Temporary,
    NoStream,
    NoMessage,
    NameExists,
    /// Another stream has some of the subjects.
    SubjectOverlap,
    /// The account accepts only streams that have a size limit.
    SizeLimitRequired,
    /// The last message is not the expected message, or a cluster is still replicating another message.
    OtherLastMessage,
    Other,
}

impl Refusal {
    pub(crate) fn of(error: &jetstream::Error) -> Self {
        match error.error_code() {
            ErrorCode::JETSTREAM_NOT_ENABLED | ErrorCode::JETSTREAM_NOT_ENABLED_FOR_ACCOUNT => {
                Self::NotEnabled
            }
            ErrorCode::CLUSTER_NOT_AVAILABLE
            | ErrorCode::CLUSTER_NOT_LEADER
            | ErrorCode::CLUSTER_INCOMPLETE
            | ErrorCode::STREAM_OFFLINE => Self::Temporary,
            ErrorCode::STREAM_NOT_FOUND | ErrorCode::STREAM_NOT_MATCH => Self::NoStream,
            ErrorCode::NO_MESSAGE_FOUND => Self::NoMessage,
            ErrorCode::STREAM_NAME_EXIST => Self::NameExists,
            ErrorCode::STREAM_SUBJECT_OVERLAP => Self::SubjectOverlap,
            ErrorCode::STREAM_MAX_BYTES_REQUIRED => Self::SizeLimitRequired,
            ErrorCode::STREAM_WRONG_LAST_SEQUENCE
            | ErrorCode::STREAM_WRONG_LAST_SEQUENCE_CONSTANT
            | ErrorCode::STREAM_EXPECTED_LAST_SEQ_PER_SUBJECT_NOT_READY => Self::OtherLastMessage,
            _ => Self::Other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_answer_of_a_cluster_to_a_second_publisher_means_another_last_message() {
        for code in [10071, 10163, 10164] {
            let error = serde_json::from_value(serde_json::json!({"code": 400, "err_code": code})).unwrap();
            assert_eq!(Refusal::of(&error), Refusal::OtherLastMessage, "{code}");
        }
    }
}
