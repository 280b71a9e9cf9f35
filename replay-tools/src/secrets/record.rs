//! A record beside the log as a line of JSON, in files of secrets and in backups.

use charter_events::{Timestamp, UserId};
use charter_store::{RECORD_VALUE_BYTES_MAX, Record, RecordKind, RecordValue};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use uuid::Uuid;
use zeroize::Zeroizing;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RecordRow {
    #[serde(serialize_with = "write_kind", deserialize_with = "read_kind")]
    kind: RecordKind,
    id: Uuid,
    user: Option<UserId>,
    created_at: Timestamp,
    expires_at: Option<Timestamp>,
    #[serde(serialize_with = "write_value", deserialize_with = "read_value")]
    value: RecordValue,
}

impl From<Record> for RecordRow {
    fn from(Record { kind, id, user, created_at, expires_at, value }: Record) -> Self {
        Self { kind, id, user, created_at, expires_at, value }
    }
}

impl From<RecordRow> for Record {
    fn from(RecordRow { kind, id, user, created_at, expires_at, value }: RecordRow) -> Self {
        Self { kind, id, user, created_at, expires_at, value }
    }
}

fn write_kind<S: Serializer>(kind: &RecordKind, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(kind.as_str())
}

fn read_kind<'de, D: Deserializer<'de>>(deserializer: D) -> Result<RecordKind, D::Error> {
    RecordKind::parse(&String::deserialize(deserializer)?).ok_or_else(|| D::Error::custom("an unknown kind"))
}

fn write_value<S: Serializer>(value: &RecordValue, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&Zeroizing::new(hex::encode(value.expose())))
}

fn read_value<'de, D: Deserializer<'de>>(deserializer: D) -> Result<RecordValue, D::Error> {
    let text = Zeroizing::new(String::deserialize(deserializer)?);
    let bytes = hex::decode(text.as_bytes()).map_err(|_| D::Error::custom("not hex digits"))?;
    let value = RecordValue::new(bytes);
    if value.expose().len() > RECORD_VALUE_BYTES_MAX {
        return Err(D::Error::custom("too long"));
    }
    Ok(value)
}
