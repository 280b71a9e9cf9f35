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
}

#[derive(Serialize)]
struct CloudEvent<'a> {
    specversion: &'static str,
    id: String,
    source: String,
    #[serde(flatten)]
    message: &'a Message,
}

impl Message {
    /// Returns where the feed continues after this message. After a reset, it continues with the present state.
    pub(super) fn cursor(&self) -> Option<&str> {
        match self {
            Self::Reset => None,
            Self::Started { cursor } => Some(cursor),
            Self::Changed(change) => Some(&change.cursor),
        }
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

    pub(super) fn to_cloud_event(&self, permission: &PermissionKey) -> Outcome<String> {
        let event = CloudEvent {
            specversion: "1.0",
            id: self.id(permission)?.to_string(),
            source: format!("urn:charter:access:{permission}"),
            message: self,
        };
        serde_json::to_string(&event).context("write a change of access")
    }
}

/// Returns one line for each row, with the losses first.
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
    let losses = change.lost.iter().map(|row| line("lost", row));
    losses.chain(change.gained.iter().map(|row| line(gain, row))).collect()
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
