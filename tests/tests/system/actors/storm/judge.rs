//! Compares everything that the clients got with what was deployed, and with what the other clients got.

use super::{
    clients::{COUNTERS, Exchange, Operation, Request},
    history::{BROKEN_BUILD, PERMISSION_RULE, Switch, Version},
};
use crate::actors::node::Client;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Instant,
};

pub(super) struct Judge<'a> {
    pub(super) switches: &'a [Switch],
    /// From each of these moments on, both nodes had at least this sequence.
    pub(super) floors: &'a [(Instant, u64)],
}

impl Judge<'_> {
    /// Asserts all that must hold, and returns how often each kind of outcome occurred.
    pub(super) async fn check(&self, exchanges: &[Exchange], node: &Client) -> BTreeMap<String, usize> {
        let mut actors = BTreeMap::<_, Vec<_>>::new();
        let mut counts = BTreeMap::new();
        for exchange in exchanges {
            actors
                .entry((exchange.request.class, exchange.request.name.as_str()))
                .or_default()
                .push(exchange);
        }
        for ((class, name), all) in actors {
            for exchange in &all {
                *counts.entry(format!("request: {}", self.check_decision(exchange, &all))).or_default() += 1;
            }
            check_order(&all);
            if COUNTERS.contains(&name) {
                let query = "SELECT name FROM counters WHERE name = CAST(value AS TEXT) UNION SELECT 'none'";
                let rows = node.read_patiently(&format!("{class}/{name}/sql"), query).await;
                check_marks(
                    &all,
                    &rows.as_str().unwrap().lines().filter_map(|row| row.parse().ok()).collect(),
                );
            }
        }
        counts
    }

    /// Returns the version that an answer names, if it can have been the one in use.
    fn version(&self, exchange: &Exchange) -> &Version {
        let named = exchange.answer.as_ref().and_then(|answer| answer.decided_by.as_ref());
        let (id, sequence) = named.unwrap_or_else(|| panic!("no version is named: {exchange:?}"));
        let switch = self.switches.get(usize::try_from(*sequence).unwrap() - 1);
        let switch = switch.filter(|switch| switch.version.id == *id && switch.began < exchange.ended);
        let version = &switch.unwrap_or_else(|| panic!("no such switch has happened: {exchange:?}")).version;
        let is_old = self.floors.iter().any(|(since, floor)| *since < exchange.began && sequence < floor);
        assert!(!is_old && version.build != BROKEN_BUILD, "no node had this version: {exchange:?}");
        version
    }

    /// Asserts that code, values and rule are those of one version. `all` are the exchanges with the same actor.
    pub(super) fn check_decision<'e>(&self, exchange: &'e Exchange, all: &[&Exchange]) -> &'e str {
        let outcome = exchange.outcome();
        let Request { class, name, operation, .. } = &exchange.request;
        if exchange.is_uncertain() || matches!(outcome, "unavailable" | "behind") {
            return outcome;
        }
        let decide = |other: &Exchange, exists| {
            self.version(other).decide(class, name, other.request.credential, exists)
        };
        let may_have_created = |other: &&Exchange| {
            other.began < exchange.ended
                && (other.is_uncertain() || other.outcome() == "ran" && decide(other, false) == "ran")
        };
        let may_exist = all.iter().any(may_have_created);
        let must_exist = all.iter().any(|other| other.ended < exchange.began && other.outcome() == "ran");
        let version = self.version(exchange);
        let allowed = [decide(exchange, may_exist), decide(exchange, must_exist)];
        assert!(allowed.contains(&outcome), "{version:?} decides {allowed:?}: {exchange:?}");
        if outcome != "ran" || *operation == Operation::Mark {
            return outcome;
        }
        let state = &exchange.answer.as_ref().unwrap().body;
        let rule = version.rule(class);
        let caller = if rule == PERMISSION_RULE { "user:permitted" } else { "anonymous" };
        let shown = ["build", "greeting", "caller", "name"].map(|member| state[member].as_str().unwrap());
        let build = format!("BUILD-000{}", version.build);
        assert_eq!(shown, [&build, &version.greeting, caller, name], "{version:?}: {exchange:?}");
        match rule.strip_prefix("existing") {
            Some(list) if list.strip_prefix(':') == Some(name) => "ran with a listed name",
            Some(_) => "ran because it existed",
            None if rule == PERMISSION_RULE => "ran for a user",
            None => outcome,
        }
    }
}

/// A request that ran.
struct Run<'a> {
    exchange: &'a Exchange,
    sequence: u64,
    count: Option<u64>,
    is_add: bool,
}

/// Asserts that one actor has behaved like one counter, whose sequence never falls.
pub(super) fn check_order(all: &[&Exchange]) {
    let runs = all.iter().filter(|exchange| exchange.outcome() == "ran").map(|exchange| {
        let answer = exchange.answer.as_ref().unwrap();
        let sequence = answer.decided_by.as_ref().unwrap().1;
        let count = answer.body["count"].as_u64();
        Run { exchange, sequence, count, is_add: exchange.request.operation == Operation::Add }
    });
    let runs: Vec<_> = runs.collect();
    let adds = all.iter().filter(|exchange| exchange.request.operation == Operation::Add);
    let possible: Vec<_> =
        adds.filter(|exchange| exchange.is_uncertain() || exchange.outcome() == "ran").collect();
    let mut increments = BTreeSet::new();
    for run in &runs {
        let Run { exchange, count, .. } = run;
        assert!(!run.is_add || increments.insert(count), "an increment was confirmed twice: {exchange:?}");
        let count_max = possible.iter().filter(|add| add.began < exchange.ended).count() as u64;
        assert!(*count <= Some(count_max), "a refused or repeated request has counted: {exchange:?}");
        for other in &runs {
            let counts = other.count.zip(*count);
            if other.exchange.ended < exchange.began || counts.is_some_and(|(theirs, own)| theirs < own) {
                let is_kept = counts.is_none_or(|(theirs, own)| theirs + u64::from(run.is_add) <= own);
                let earlier = other.exchange;
                assert!(
                    is_kept && other.sequence <= run.sequence,
                    "{exchange:?} goes back behind {earlier:?}"
                );
            }
        }
    }
}

/// Asserts that every confirmed write is kept, and that no refused one has happened.
pub(super) fn check_marks(all: &[&Exchange], stored: &BTreeSet<usize>) {
    for mark in all
        .iter()
        .filter(|exchange| exchange.request.operation == Operation::Mark && !exchange.is_uncertain())
    {
        assert_eq!(stored.contains(&mark.request.number), mark.outcome() == "ran", "is it stored? {mark:?}");
    }
}
