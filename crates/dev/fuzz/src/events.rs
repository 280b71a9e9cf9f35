//! The events of an imported log, behind its hash chain: they are refused, or give a policy that answers.
//!
//! The first byte of an input chooses a version of the fixtures' log. Each line after it is `TYPE PAYLOAD`, and
//! continues that log.

use crate::{
    fixture_log, questions,
    seeds::{self, Seeds},
};
use charter_events::{Actor, Event, EventMeta, StoredEvent};
use charter_policy::Policy;
use std::sync::LazyLock;

/// The number of consecutive events in a seed.
const SEED_EVENTS: usize = 3;

static POLICIES: LazyLock<Vec<Policy>> = LazyLock::new(|| fixture_log::policies().expect("the log is valid"));

pub(crate) fn run(input: &[u8]) -> bool {
    let Some((version, lines)) = input.split_first() else { return false };
    let Some(start) = POLICIES.get(usize::from(*version)) else { return false };
    let mut policy = start.clone();
    for event in String::from_utf8_lossy(lines).lines().filter_map(decode) {
        let meta = EventMeta {
            offset: policy.version().plus(1).expect("the log is short"),
            recorded_at: policy.recorded_at(),
            actor: policy.users().next().map_or(Actor::System, |user| Actor::User(user.id)),
        };
        let mut next = policy.clone();
        if next.apply(&meta, &event).is_ok() {
            policy = next;
        }
    }
    let has_grown = policy.version() > start.version();
    if has_grown {
        questions::check(&policy);
    }
    has_grown
}

fn decode(line: &str) -> Option<Event> {
    let (type_name, payload) = line.split_once(' ')?;
    let event = Event::decode(type_name, 1, payload.as_bytes()).ok()?;
    let encoded = event.encode().expect("an event that was read can be written");
    let reread = Event::decode(event.type_name(), event.schema(), &encoded).expect("it was just written");
    assert_eq!(reread, event);
    Some(event)
}

pub(crate) fn seeds() -> Seeds {
    let line = |event: &StoredEvent| [event.type_name.as_bytes(), b" ", &event.payload, b"\n"].concat();
    let mut inputs = Vec::new();
    for (version, events) in (0..=u8::MAX).zip(fixture_log::events()?.windows(SEED_EVENTS)) {
        inputs.push([version].into_iter().chain(events.iter().flat_map(line)).collect());
    }
    for name in seeds::names("event-schemas/examples", ".v1.json")? {
        let payload = seeds::text(&format!("event-schemas/examples/{name}"))?.replace('\n', "");
        inputs.push(format!("\0{} {payload}\n", name.trim_end_matches(".v1.json")).into_bytes());
    }
    Ok(inputs)
}
