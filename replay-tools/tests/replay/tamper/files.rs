//! Changes to an exported log are detected with the first invalid offset.

use super::{events, exported, log_of};
use charter_replay_tools::{
    ToolError, VerifyError,
    verify::verify,
    verify_file::{FileState, verify_file},
};
use charter_store::{Fault, FaultKind};

const EVENTS: usize = 1_000;

fn lines(file: &[u8]) -> Vec<&[u8]> {
    file.split_inclusive(|byte| *byte == b'\n').collect()
}

fn verified(mut file: &[u8]) -> Result<u64, VerifyError> {
    verify_file(&mut file, &[], |_| ()).map(|original| original.scanned.events)
}

fn fault(file: &[u8]) -> Fault {
    match verified(file) {
        Err(VerifyError::Tool(ToolError::Chain { fault, .. })) => fault,
        other => unreachable!("{other:?}"),
    }
}

#[tokio::test]
async fn file_and_store_have_the_same_result() {
    let store = log_of(EVENTS).await;
    let file = exported(&store).await;
    let here = verify(&store, |_| ()).await.unwrap();
    let there = verify_file(&mut file.as_slice(), &[], |_| ()).unwrap();
    assert_eq!((here.scanned, here.root, here.digest), (there.scanned, there.root, there.digest));
    assert_eq!(here.recorded_at, there.recorded_at);
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn each_changed_byte_is_detected_at_its_offset() {
    let file = exported(&log_of(EVENTS).await).await;
    let lines = lines(&file);
    let mut state = FileState::first(lines[0]).unwrap();
    let mut flipped = 0;
    for (offset, line) in (1_u64..).zip(&lines[1..]) {
        let mut bytes = line.to_vec();
        for at in 0..bytes.len() {
            bytes[at] ^= 1 << (at % 8);
            // A new line break splits the line, so only the first part is tested.
            let end = bytes.iter().position(|byte| *byte == b'\n').map_or(bytes.len(), |end| end + 1);
            let found = state.clone().line(&bytes[..end]).unwrap_err();
            assert_eq!(found.offset.get(), offset, "byte {at}: {found}");
            bytes[at] = line[at];
            flipped += 1;
        }
        state.line(line).unwrap();
    }
    state.end().unwrap();
    assert!(flipped > 400 * EVENTS, "only {flipped} bytes were flipped");
}

#[tokio::test]
async fn each_changed_bit_is_detected() {
    let file = exported(&log_of(20).await).await;
    let lines = lines(&file);
    let mut state = FileState::first(lines[0]).unwrap();
    for line in &lines[1..] {
        for at in 0..line.len() {
            for bit in 0..8 {
                let mut bytes = line.to_vec();
                bytes[at] ^= 1 << bit;
                let end = bytes.iter().position(|byte| *byte == b'\n').map_or(bytes.len(), |end| end + 1);
                assert!(state.clone().line(&bytes[..end]).is_err(), "byte {at}, bit {bit}");
            }
        }
        state.line(line).unwrap();
    }
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn each_changed_byte_of_the_header_is_detected() {
    let file = exported(&log_of(60).await).await;
    let length = lines(&file)[0].len();
    let head = lines(&file).len() as u64 - 1;
    let parsed = |line: &[u8]| serde_json::from_slice::<serde_json::Value>(line).ok();
    let original = parsed(lines(&file)[0]).unwrap();
    for at in 0..length {
        let mut bytes = file.clone();
        bytes[at] ^= 1 << (at % 8);
        let Fault { offset, what } = fault(&bytes);
        if offset.get() == 0 {
            assert!(matches!(what, FaultKind::Unreadable(_)), "byte {at}: {what}");
            continue;
        }
        // The header is still valid, but for another log.
        let found = parsed(lines(&bytes)[0]).unwrap();
        let expected = match found["head"].as_u64().unwrap() {
            _ if found["log_id"] != original["log_id"] => 1,
            more if more > head => head + 1,
            fewer if fewer < head => fewer + 1,
            _ => head,
        };
        assert_eq!(offset.get(), expected, "byte {at}: {what}");
    }
}

#[tokio::test]
async fn deleted_and_swapped_lines_are_detected() {
    let file = exported(&log_of(EVENTS).await).await;
    let lines = lines(&file);
    let mut state = FileState::first(lines[0]).unwrap();
    for offset in 1..lines.len() {
        let expected = offset as u64;
        // The line that follows if this one is deleted or moved.
        match lines.get(offset + 1) {
            Some(next) => {
                let found = state.clone().line(next).unwrap_err();
                assert_eq!((found.offset.get(), found.what), (expected, FaultKind::Missing));
            }
            None => assert_eq!(state.end().unwrap_err().offset.get(), expected),
        }
        let far = (offset * 7 + 500) % (lines.len() - 1) + 1;
        if far > offset {
            assert_eq!(state.clone().line(lines[far]).unwrap_err().offset.get(), expected);
        }
        if let Some(before) = lines.get(offset - 1).filter(|_| offset > 1) {
            let twice = state.clone().line(before).unwrap_err();
            assert_eq!(twice.offset.get(), expected, "a repeated line: {twice}");
        }
        state.line(lines[offset]).unwrap();
    }
    // The same with some whole files.
    for offset in [1, 2, 500, lines.len() - 2] {
        let mut swapped = lines.clone();
        swapped.swap(offset, offset + 1);
        assert_eq!(fault(&swapped.concat()).offset.get(), offset as u64);
        let mut shorter = lines.clone();
        shorter.remove(offset);
        assert_eq!(fault(&shorter.concat()).offset.get(), offset as u64);
    }
}

#[tokio::test]
async fn truncation_is_detected_at_the_first_missing_event() {
    let file = exported(&log_of(300).await).await;
    let ends: Vec<usize> = lines(&file)
        .iter()
        .scan(0, |end, line| {
            *end += line.len();
            Some(*end)
        })
        .collect();
    for cut in (0..file.len()).step_by(4_001).chain(ends.iter().rev().skip(1).copied()) {
        let whole = ends.iter().filter(|end| **end <= cut).count() as u64;
        // Without a complete header nothing is known about the log.
        assert_eq!(fault(&file[..cut]).offset.get(), whole, "cut at byte {cut}");
    }
    let longer = [file.as_slice(), lines(&file).last().unwrap()].concat();
    let Fault { offset, what } = fault(&longer);
    assert_eq!((offset.get(), what), (lines(&file).len() as u64, FaultKind::BeyondHead));
}

#[tokio::test]
async fn each_changed_envelope_member_is_detected() {
    let store = log_of(40).await;
    let file = exported(&store).await;
    let lines = lines(&file);
    let members = [
        "offset",
        "event_id",
        "command_id",
        "command_index",
        "command_size",
        "type",
        "schema",
        "recorded_at",
        "actor",
        "via",
        "request_id",
        "reason",
        "payload",
        "prev_hash",
        "hash",
    ];
    let all = events(&store).await;
    let mut state = FileState::first(lines[0]).unwrap();
    let mut tried = std::collections::BTreeMap::new();
    for at in 1..lines.len() - 1 {
        let read = |line: &[u8]| serde_json::from_slice::<serde_json::Value>(line).unwrap();
        let own = read(lines[at]);
        let next = read(lines[at + 1]);
        for member in members {
            // The next event's value is well formed but wrong here. All events have the same schema, so that is
            // increased.
            if own.get(member) == next.get(member) && member != "schema" {
                continue;
            }
            *tried.entry(member).or_insert(0) += 1;
            let mut changed = all[at - 1].clone();
            let other = &all[at];
            match member {
                "offset" => changed.offset = other.offset,
                "event_id" => changed.event_id = other.event_id,
                "command_id" => changed.command.command_id = other.command.command_id,
                "command_index" => changed.command_index = other.command_index,
                "command_size" => changed.command_size = other.command_size,
                "type" => changed.type_name.clone_from(&other.type_name),
                "schema" => changed.schema += 1,
                "recorded_at" => changed.recorded_at = other.recorded_at,
                "actor" => changed.command.actor = other.command.actor.clone(),
                "via" => changed.command.via = other.command.via,
                "request_id" => changed.command.request_id.clone_from(&other.command.request_id),
                "reason" => changed.command.reason.clone_from(&other.command.reason),
                "payload" => changed.payload.clone_from(&other.payload),
                "prev_hash" => changed.prev_hash = other.prev_hash,
                _ => changed.hash = other.hash,
            }
            let json = charter_events::EventJson::new(&changed).unwrap();
            let line = serde_json::to_string(&json).unwrap() + "\n";
            let found = state.clone().line(line.as_bytes()).unwrap_err();
            assert_eq!(found.offset.get(), at as u64, "{member}: {found}");
        }
        state.line(lines[at]).unwrap();
    }
    let untried: Vec<_> = members.into_iter().filter(|member| !tried.contains_key(member)).collect();
    assert!(untried.is_empty(), "never changed: {untried:?}");
}
