//! The messages of a feed, as CloudEvents and as lines for people.

use crate::exit::{Outcome, ResultExt};
use charter_api_types::{AccessFeedCause, AccessFeedCauseKind, AccessFeedChange, AccessFeedRow};
use charter_control::access_feed::FeedCursor;
use charter_events::PermissionKey;
use serde::{Deserialize, Serialize};
use serde_json::json;
use sha2::{Digest, Sha256};
use uuid::{Builder, Uuid};

/// The type and the data of a CloudEvent.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "type", content = "data")]
pub(super) enum Message {
    /// The present state follows, so subscribers delete their rows.
    #[serde(rename = "charter.access.reset")]
    Reset,
    /// The feed begins without the state. The cursor lets a publisher continue here before the first change.
    #[serde(rename = "charter.access.started")]
    Started { cursor: String },
    #[serde(rename = "charter.access.changed")]
    Changed(Box<AccessFeedChange>),
    /// The feed is current up to the message with this id. A sign of life is never stored.
    #[serde(rename = "charter.access.alive", skip_deserializing)]
    Alive { last: String },
}

/// What ties a message to the earlier messages of its subject.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Links {
    /// The id of the message before this message, by which a subscriber notices a gap.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) previous: Option<String>,
    /// Only publishers read this attribute. Release 0.5.0 did not write it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) beginning: Option<Beginning>,
}

/// The last reset or start of a subject, without which the later messages don't give the whole state. The attributes of
/// a CloudEvent can't be objects, so it is written as `SEQUENCE:ID`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub(super) struct Beginning {
    pub(super) sequence: u64,
    /// The sequence alone would also match a message of a stream that was created again.
    pub(super) id: String,
}

impl From<Beginning> for String {
    fn from(beginning: Beginning) -> Self {
        format!("{}:{}", beginning.sequence, beginning.id)
    }
}

impl TryFrom<String> for Beginning {
    type Error = std::num::ParseIntError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let (sequence, id) = text.split_once(':').unwrap_or_default();
        Ok(Self { sequence: sequence.parse()?, id: id.to_owned() })
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct CloudEvent {
    specversion: String,
    pub(super) id: String,
    source: String,
    #[serde(flatten)]
    pub(super) links: Links,
    #[serde(flatten)]
    pub(super) message: Message,
}

impl CloudEvent {
    pub(super) fn new(message: Message, permission: &PermissionKey, links: Links) -> Outcome<Self> {
        let id = message.id(permission)?.to_string();
        Ok(Self { specversion: "1.0".to_owned(), id, source: source_of(permission), links, message })
    }

    pub(super) fn is_about(&self, permission: &PermissionKey) -> bool {
        self.source == source_of(permission)
    }

    pub(super) fn to_json(&self) -> Outcome<String> {
        serde_json::to_string(self).context("write a change of access")
    }
}

fn source_of(permission: &PermissionKey) -> String {
    format!("urn:charter:access:{permission}")
}

impl Message {
    /// Returns where the feed continues after this message. After a reset, it continues with the present state.
    pub(super) fn cursor(&self) -> Option<&str> {
        match self {
            Self::Reset | Self::Alive { .. } => None,
            Self::Started { cursor } => Some(cursor),
            Self::Changed(change) => Some(&change.cursor),
        }
    }

    pub(super) const fn is_beginning(&self) -> bool {
        matches!(self, Self::Reset | Self::Started { .. })
    }

    /// Whether access has changed, in contrast to a beginning and to the state that follows a beginning.
    pub(super) fn is_news(&self) -> bool {
        matches!(self, Self::Changed(change) if change.cause.kind != AccessFeedCauseKind::State)
    }

    /// A change keeps its id when it is sent again, so that a receiver can drop the repetition. A reset and the state
    /// after it must never be dropped, so they get new ids.
    fn id(&self, permission: &PermissionKey) -> Outcome<Uuid> {
        let change = match self {
            Self::Changed(change) if change.cause.kind != AccessFeedCauseKind::State => change,
            _ => return Ok(Uuid::now_v7()),
        };
        // The time of a command depends on when it was read, but the time at which a grant begins or ends does not.
        let instant = (change.cause.kind == AccessFeedCauseKind::Time).then_some(change.at);
        let ids =
            |rows: &[AccessFeedRow]| rows.iter().map(|row| (row.user_id, row.object_id)).collect::<Vec<_>>();
        let facts = json!([
            permission,
            FeedCursor::log_hash_in(&change.cursor),
            instant,
            ids(&change.lost),
            ids(&change.gained)
        ]);
        let hash = Sha256::digest(serde_json::to_vec(&facts).context("write a change of access")?);
        Ok(Builder::from_custom_bytes(hash.first_chunk().copied().unwrap_or_default()).into_uuid())
    }
}

/// Returns one line for each row, with the losses first. A renamed row has one line, with its new name.
pub(super) fn lines_of(change: &AccessFeedChange) -> Vec<String> {
    let cause = cause_text(&change.cause);
    let line = |verb: &str, row: &AccessFeedRow| {
        let user = row.user.clone().unwrap_or_else(|| row.user_id.to_string());
        let place = match (&row.object_type, &row.object) {
            (Some(object_type), Some(object)) => format!("{object_type}:{object}"),
            _ => "platform-wide".to_owned(),
        };
        format!("{}  {user}  {verb}  {place}  {cause}", change.at)
    };
    let gain = if change.cause.kind == AccessFeedCauseKind::State { "has" } else { "gained" };
    let losses = change.lost.iter().filter(|row| !row.renamed).map(|row| line("lost", row));
    let gains = change.gained.iter().map(|row| line(if row.renamed { "keeps" } else { gain }, row));
    losses.chain(gains).collect()
}

fn cause_text(cause: &AccessFeedCause) -> String {
    match cause.kind {
        AccessFeedCauseKind::State => "at the start of the feed".to_owned(),
        AccessFeedCauseKind::Time => match (cause.began.is_empty(), cause.ended.is_empty()) {
            (false, true) => "a grant began".to_owned(),
            (true, false) => "a grant ended".to_owned(),
            _ => "grants began or ended".to_owned(),
        },
        AccessFeedCauseKind::Outside => "a change from outside the application".to_owned(),
        _ => {
            let event = cause.event.as_deref().unwrap_or("a command");
            let actor = cause.actor.as_ref().map(|actor| format!(" by {actor}")).unwrap_or_default();
            let reason = cause.reason.as_ref().map(|reason| format!(": {reason:?}")).unwrap_or_default();
            format!("{event}{actor}{reason}")
        }
    }
}
