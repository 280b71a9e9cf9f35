//! Exported logs and the files of a backups' place: their readers agree.
//! Each input is read as it is, and with its hashes mended.

use crate::{
    fixture_log,
    seeds::{self, Seeds},
};
use charter_events::{EventJson, Hash, Head, LogId};
use charter_replay_tools::{backup, import, ndjson, verify_file::verify_file};
use charter_store::{WrappingKeys, chain};
use flate2::{
    Compression,
    bufread::{GzDecoder, GzEncoder},
};
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};
use std::io::Read;

pub(crate) fn run(input: &[u8]) -> bool {
    check(input) | mended(input).is_some_and(|file| check(file.as_bytes()))
}

fn check(file: &[u8]) -> bool {
    let imported = import::check(&mut &*file, |_| {}).ok();
    if let Ok(verified) = verify_file(&mut &*file, &[], |_| {}) {
        assert_eq!(imported.as_ref().map(import::Checked::head), Some(verified.scanned.head));
    }
    let contents = backup::check(&mut &*file, &mut |_| true).ok();
    if let Ok(verified) = backup::verify(&mut &*file, &WrappingKeys::default(), &mut |_| true) {
        assert_eq!(contents, Some(verified.contents));
        assert_eq!(verified.policy.version(), verified.contents.head.offset);
    }
    if let Some(contents) = contents {
        assert_eq!(contents.digest, digest(file), "a part of the file is not covered");
    }
    let has_keys = backup::read_keys(&mut &*file, &WrappingKeys::default()).is_ok();
    let has_secrets = backup::read_secrets(&mut &*file, &WrappingKeys::default()).is_ok();
    let is_timeline = backup::Timeline::read(file).is_ok();
    let formats =
        [imported.is_some(), contents.is_some(), has_keys, has_secrets, is_timeline, is_segment(file)];
    let formats = formats.into_iter().filter(|is_read| *is_read).count();
    assert!(formats <= 1, "one file has two formats");
    formats == 1
}

/// Reads a file as a segment, as it is and compressed. A segment that is read must survive being written again.
fn is_segment(file: &[u8]) -> bool {
    let mut compressed = Vec::new();
    assert!(GzEncoder::new(file, Compression::none()).read_to_end(&mut compressed).is_ok());
    let Ok(segment) = backup::read_segment(file).or_else(|_| backup::read_segment(&compressed)) else {
        return false;
    };
    let written = backup::write_segment(segment.timeline, segment.previous, &segment.events);
    assert_eq!(written.and_then(|file| backup::read_segment(&file.bytes)).ok(), Some(segment));
    true
}

fn digest(bytes: &[u8]) -> Hash {
    Hash::new(Sha256::digest(bytes).into())
}

/// Returns the file with a valid chain, a first line that names its head, and a last line with its digest.
fn mended(input: &[u8]) -> Option<String> {
    let mut lines = str::from_utf8(input).ok()?.lines();
    let mut header: Map<String, Value> = serde_json::from_str(lines.next()?).ok()?;
    let log_id: LogId = header.get("log_id")?.as_str()?.parse().ok()?;
    let mut head = chain::empty(log_id);
    let mut rows = Vec::new();
    for line in lines.filter(|line| !line.starts_with("{\"end\"")) {
        rows.push(chained(line, &mut head).unwrap_or_else(|| line.to_owned()) + "\n");
    }
    header.insert("head".to_owned(), json!(head.offset));
    header.insert("head_hash".to_owned(), json!(head.hash));
    let header = Value::Object(header);
    if let Ok(of_export) = serde_json::from_value::<ndjson::Header>(header.clone()) {
        return Some(format!("{}\n{}", serde_json::to_string(&of_export).ok()?, rows.concat()));
    }
    let file = format!("{header}\n{}", rows.concat());
    let end = json!({"end": {"rows": rows.len(), "sha256": digest(file.as_bytes())}});
    Some(format!("{file}{end}\n"))
}

/// Makes a line that is an event the next one of a log.
pub(crate) fn chained(line: &str, head: &mut Head) -> Option<String> {
    let mut event = serde_json::from_str::<EventJson<'_>>(line).ok()?.into_event();
    event.offset = head.offset.plus(1)?;
    event.prev_hash = head.hash;
    event.hash = chain::hash(head.log_id, &event);
    *head = Head { offset: event.offset, hash: event.hash, ..*head };
    serde_json::to_string(&EventJson::new(&event).ok()?).ok()
}

pub(crate) fn seeds() -> Seeds {
    let backup = fixture_log::backup()?;
    let lines: Vec<&str> = backup.split_inclusive('\n').collect();
    let events = fixture_log::events()?;
    let backup_header = lines.first().copied().unwrap_or_default();
    let after_events: String = lines.iter().skip(1 + events.len()).copied().collect();
    let export_header =
        json!({"format": ndjson::FORMAT, "log_id": LogId::from_u128(1), "head": 0, "head_hash": Hash::ZERO});
    let mut texts = seeds::texts(fixture_log::BACKUP_FOLDER, ".keys")?;
    // Logs of one short command each keep an execution fast.
    let short = lines.iter().skip(1).zip(&events).filter(|(_, event)| event.command_size == 1);
    for (line, _) in short.step_by(4) {
        texts.push(format!("{export_header}\n{line}{line}"));
        texts.push(format!("{backup_header}{line}{after_events}"));
    }
    let header: Value = serde_json::from_str(backup_header)?;
    let start = chain::empty(serde_json::from_value(header.get("log_id").cloned().unwrap_or_default())?);
    let first_command = events.chunk_by(|_, next| next.command_index > 0).next().unwrap_or_default();
    let segment = backup::write_segment(backup::FIRST_TIMELINE, start, first_command)?;
    texts.push(std::io::read_to_string(GzDecoder::new(segment.bytes.as_slice()))?);
    Ok(seeds::as_bytes(texts))
}
