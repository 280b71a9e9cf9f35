//! On random worlds, a filter names nothing that its reader may not see, selects exactly what they may know, and says
//! if that is not all.

use crate::agreement::{
    fixture::{folded, model_of},
    list_filter::{allowed, as_model, histories, query_of, selected},
};
use charter_events::{Event, EventMeta, GrantIssued, ObjectId, Offset, Scope, Timestamp, UserId};
use charter_policy::{Caller, FilterReader, Policy};
use charter_testkit::{
    GrantSpec, Rng,
    history::parsed,
    model::{ListQuestion, Target, World},
    random::History,
};
use std::collections::BTreeSet;

const READ_DECISIONS: &str = "core.decision.read";
const READ_FOLDERS: &str = "core.folder.read";
/// With the read keys of the types of random worlds.
const READER_KEYS: [&str; 5] =
    [READ_DECISIONS, READ_FOLDERS, "a.project.read", "a.server.read", "ab.world.read"];

/// A random world in which one user also has random grants of the keys that decide what they see.
struct WorldWithReader {
    policy: Policy,
    world: World,
    reader: UserId,
    now: Timestamp,
}

impl WorldWithReader {
    fn of(history: &History) -> Option<Self> {
        let mut rng = Rng::new(history.seed);
        let before = model_of(history, None);
        let reader = before.users.iter().find(|user| user.active)?.id;
        let catalog = READER_KEYS
            .iter()
            .fold(charter_testkit::History::empty(), |log, key| log.keys(&[*key], &["any"]));
        let mut added: Vec<Event> = catalog.into_events().into_iter().map(|(_, event)| event).collect();
        let mut scopes = vec![Scope::Global; 2];
        scopes.extend(before.objects.iter().map(|object| Scope::Object(object.id)));
        for number in 0..scopes.len() {
            let keys = [READ_DECISIONS, *rng.pick(&READER_KEYS)];
            let keys: BTreeSet<_> = keys.into_iter().skip(rng.below(2)).collect();
            let spec = GrantSpec::to(charter_events::Subject::User(reader)).keys(keys);
            let spec = if rng.percent(25) { spec.deny() } else { spec };
            added.push(
                GrantIssued { scope: *rng.pick(&scopes), ..spec.issued(&format!("reader{number}")) }.into(),
            );
        }
        let mut events = history.events();
        for event in added {
            let offset = Offset::new(events.len() as u64 + 1).unwrap();
            let meta = EventMeta { offset, ..events.last().unwrap().0.clone() };
            events.push((meta, event));
        }
        let world = World::of(events.iter().map(|(_, event)| event));
        Some(Self { policy: folded(&events).unwrap(), world, reader, now: history.now })
    }

    fn reader_has(&self, key: &str, object: ObjectId) -> bool {
        self.world.check(self.reader, &parsed(key), Target::At(object), self.now).allowed
    }

    fn reader_sees(&self, object: ObjectId) -> bool {
        let object_type = self.policy.type_of_object(object).unwrap();
        let read = &self.policy.object_type(object_type.as_str()).unwrap().definition.read;
        self.reader_has(read.as_str(), object) || self.reader_has(READ_DECISIONS, object)
    }

    /// Asserts the rules for one question, and counts which of them it needed.
    fn assert_rules(&self, question: &ListQuestion, counts: &mut Counts) {
        let caller = Caller::of(self.reader);
        let answer = self
            .policy
            .container_filter(&query_of(question), None, FilterReader::Caller(&caller), self.now)
            .unwrap();
        let filter = as_model(&answer);
        let label = format!("{question:?} for {}: {filter:?}", self.reader);
        let allowed = allowed(&self.policy, question, self.now);
        // A platform-wide wildcard is a decision about the platform, which the route requires the permission for.
        let may_know = |object: &ObjectId| {
            filter.all || question.user == self.reader || self.reader_has(READ_DECISIONS, *object)
        };
        let known: BTreeSet<ObjectId> = allowed.iter().copied().filter(may_know).collect();

        assert_eq!(selected(&self.world, question, &filter), known, "{label}");
        assert!(filter.parents.iter().chain(&filter.deny).all(|named| self.reader_sees(*named)), "{label}");
        assert!(filter.deny.iter().all(may_know), "{label}");

        let unrestricted = self.world.list_filter(question, self.now);
        let mut unnamed = unrestricted.parents.difference(&filter.parents);
        let misses_rows = unnamed.any(|parent| !self.policy.type_of_object(*parent).unwrap().is_folder());
        assert_eq!(answer.base.complete, known == allowed && !misses_rows, "{label}");
        counts.incomplete += usize::from(!answer.base.complete);
        counts.spelt_out += usize::from(filter.allow.len() > unrestricted.allow.len());
        counts.with_exceptions += usize::from(!filter.deny.is_empty());
    }
}

#[derive(Debug, Default)]
struct Counts {
    incomplete: usize,
    spelt_out: usize,
    with_exceptions: usize,
}

#[test]
fn filter_shows_its_reader_only_what_checks_would() {
    let mut counts = Counts::default();
    for history in histories().flat_map(|history| [history.with_ceilings(), history]) {
        let Some(world) = WorldWithReader::of(&history) else { continue };
        for question in history.list_questions(&model_of(&history, None), 12) {
            world.assert_rules(&question, &mut counts);
        }
    }
    assert!(counts.incomplete.min(counts.spelt_out).min(counts.with_exceptions) > 20, "{counts:?}");
}
