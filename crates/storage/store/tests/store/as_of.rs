//! Historical versions of a log, by offset and by time.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]

use charter_events::{Actor, CommandId, CommandMeta, Event, GroupCreated, Head, Offset, Timestamp, Via};
use charter_store::{
    Append, Batch, Chain, LogStore, MemoryStore,
    as_of::{AsOf, InvalidAsOf, ResolveVersionError, resolve_version},
};
use uuid::Uuid;

fn group(number: u128) -> Event {
    let slug = format!("g{number}");
    let name = slug.parse().unwrap();
    GroupCreated::new(Uuid::from_u128(number).into(), slug.parse().unwrap(), name).into()
}

fn at(second: i64) -> Timestamp {
    Timestamp::from_micros(second * 1_000_000).unwrap()
}

/// Makes a log of commands, each given by its number of events and the second when it was recorded.
async fn log(commands: &[(usize, i64)]) -> (MemoryStore, Head) {
    let store = MemoryStore::default();
    let mut append: Box<dyn Append> = store.append().await.unwrap();
    let mut chain = Chain::new(append.head());
    let mut ids = 0_u128;
    for (events, second) in commands {
        let mut id = || {
            ids += 1;
            Uuid::from_u128(ids)
        };
        let meta = CommandMeta {
            command_id: CommandId::new(id()),
            actor: Actor::System,
            via: Via::System,
            request_id: None,
            reason: None,
        };
        let payloads: Vec<Event> = (0..*events).map(|number| group(number as u128)).collect();
        let events = chain.extend(&meta, &payloads, at(*second), &mut id).unwrap();
        append.write(&Batch { events, ..Batch::default() }).await.unwrap();
    }
    let head = append.commit().await.unwrap();
    (store, head)
}

/// The offset and the second to evaluate at, or the kind of error.
async fn resolve(
    store: &MemoryStore,
    end: &Head,
    requested: AsOf,
    now: i64,
) -> Result<(u64, i64), &'static str> {
    match resolve_version(store, end, &[], requested, at(now)).await {
        Ok(version) => {
            let event = &store.read(Offset::ZERO, 100).await.unwrap()[version.head.offset.get() as usize - 1];
            assert_eq!((version.head.hash, version.head.recorded_at), (event.hash, event.recorded_at));
            assert!(event.ends_command());
            Ok((version.head.offset.get(), version.now.as_micros() / 1_000_000))
        }
        Err(ResolveVersionError::BeyondHead { head, .. }) => {
            assert_eq!(head, end.offset);
            Err("beyond")
        }
        Err(ResolveVersionError::BeforeFirstEvent { .. }) => Err("before"),
        Err(ResolveVersionError::Lost(_)) => Err("lost"),
        Err(ResolveVersionError::Store(_)) => Err("store"),
    }
}

#[tokio::test]
async fn offset_within_a_command_means_the_last_complete_command() {
    // The commands have the offsets 1 to 3, 4, and 5 to 6.
    let (store, end) = log(&[(3, 10), (1, 20), (2, 30)]).await;
    for (offset, expected) in [
        (0, Err("before")),
        (1, Err("before")),
        (2, Err("before")),
        (3, Ok((3, 10))),
        (4, Ok((4, 20))),
        (5, Ok((4, 20))),
        (6, Ok((6, 30))),
        (7, Err("beyond")),
        (u64::MAX >> 1, Err("beyond")),
    ] {
        let requested = AsOf::Offset(Offset::new(offset).unwrap());
        assert_eq!(resolve(&store, &end, requested, 100).await, expected, "{offset}");
    }
}

#[tokio::test]
async fn time_means_the_last_event_recorded_until_then() {
    let (store, end) = log(&[(2, 10), (1, 20), (1, 20), (1, 20), (3, 31)]).await;
    for (second, expected) in [
        (9, Err("before")),
        (10, Ok((2, 10))),
        (19, Ok((2, 19))),
        (20, Ok((5, 20))),
        (30, Ok((5, 30))),
        (31, Ok((8, 31))),
        (40, Ok((8, 40))),
        (41, Err("beyond")),
    ] {
        assert_eq!(resolve(&store, &end, AsOf::Time(at(second)), 40).await, expected, "{second}");
    }
    let behind = resolve(&store, &end, AsOf::Time(at(31)), 5).await;
    assert_eq!(behind, Ok((8, 31)), "a clock behind the log hides no events");
}

#[tokio::test]
async fn every_time_of_a_long_log_matches_a_linear_search() {
    let commands: Vec<(usize, i64)> = (0..200).map(|n| (1 + n % 3, n as i64 / 4 * 7)).collect();
    let (store, end) = log(&commands).await;
    let mut events = Vec::new();
    while events.len() < end.offset.get() as usize {
        events.extend(store.read(Offset::new(events.len() as u64).unwrap(), 1_000).await.unwrap());
    }
    for second in -1..360 {
        let expected = events.iter().filter(|event| event.recorded_at <= at(second)).count() as u64;
        let resolved = resolve_version(&store, &end, &[], AsOf::Time(at(second)), at(1_000)).await;
        assert_eq!(resolved.ok().map_or(0, |version| version.head.offset.get()), expected, "{second}");
    }
}

#[tokio::test]
async fn empty_log_has_no_version() {
    let store = MemoryStore::default();
    let end = store.head().await.unwrap();
    for (requested, expected) in [
        (AsOf::Offset(Offset::ZERO), "before"),
        (AsOf::Offset(Offset::new(1).unwrap()), "beyond"),
        (AsOf::Time(at(5)), "before"),
    ] {
        assert_eq!(resolve(&store, &end, requested, 10).await, Err(expected));
    }
}

#[test]
fn version_is_an_offset_or_a_time() {
    assert_eq!("57".parse(), Ok(AsOf::Offset(Offset::new(57).unwrap())));
    assert_eq!("99999999999999999999".parse(), Ok(AsOf::Offset(Offset::MAX)));
    assert_eq!("1970-01-01T02:00:10+02:00".parse(), Ok(AsOf::Time(at(10))));
    for text in ["", "-1", "+1", "1.5", "yesterday", "2026-03-01", "0x10", "١"] {
        assert_eq!(text.parse::<AsOf>(), Err(InvalidAsOf), "{text}");
    }
}
