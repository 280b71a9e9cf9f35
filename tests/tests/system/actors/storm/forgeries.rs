//! Shows that the judge notices each kind of fault, in a short history that is written down here.

use super::{
    clients::{Credential, Exchange, Operation, Request},
    history::{Switch, Version},
    judge::{Judge, check_marks, check_order},
};
use crate::actors::node::Answer;
use serde_json::json;
use std::{
    collections::BTreeSet,
    panic::catch_unwind,
    time::{Duration, Instant},
};

/// The rule of `room` at the sequences 1 to 4. Each version has its sequence as its id, and as its greeting.
const RULES: [&str; 4] = ["open", "open", "existing", "internal"];

/// Judges requests to one actor, one after the other. Each is `OPERATION SEQUENCE OUTCOME [COUNT [GREETING]]`.
fn is_accepted(history: &str, stored_marks: &[usize]) -> bool {
    let start = Instant::now();
    let at = |second: usize| start + Duration::from_secs(second as u64);
    let switches = (1..).zip(RULES).map(|(sequence, rule): (u64, _)| {
        let id = sequence.to_string();
        let rules = [("room", rule.to_owned())].into();
        Switch { version: Version { greeting: id.clone(), id, build: 0, rules }, attempt: 0, began: start }
    });
    let exchanges = history.split(", ").enumerate().map(|(number, text)| {
        let words: Vec<_> = text.split(' ').collect();
        let operation = match words[0] {
            "add" => Operation::Add,
            "mark" => Operation::Mark,
            _ => Operation::Read,
        };
        let body = json!({
            "code": words[2], "count": words.get(3).map(|count| count.parse::<u64>().unwrap()),
            "greeting": words.get(4).unwrap_or(&words[1]), "build": "BUILD-0000", "caller": "anonymous", "name": "a",
        });
        let decided_by = Some((words[1].to_owned(), words[1].parse().unwrap()));
        let answer = Some(Answer { status: if words[2] == "ran" { 200 } else { 400 }, decided_by, body });
        let request =
            Request { number, node: 0, class: "room", name: "a".into(), operation, credential: Credential::None };
        Exchange { request, began: at(2 * number + 1), ended: at(2 * number + 2), answer }
    });
    let switches: Vec<_> = switches.collect();
    let exchanges: Vec<_> = exchanges.collect();
    // Both nodes have sequence 4 before the sixth request.
    let judge = Judge { switches: &switches, floors: &[(at(10), 4)] };
    let all = Vec::from_iter(&exchanges);
    let judged = catch_unwind(|| {
        for exchange in &all {
            judge.check_decision(exchange, &all);
        }
        check_order(&all);
        check_marks(&all, &BTreeSet::from_iter(stored_marks.iter().copied()));
    });
    judged.is_ok()
}

#[test]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
fn judge_notices_each_kind_of_fault() {
    const SOUND: &str = "add 3 no_such_actor, add 1 ran 1, mark 2 ran, add 2 outcome_unknown, read 3 ran 2";
    assert!(is_accepted(&format!("{SOUND}, add 4 internal_class"), &[2]));
    for (fault, history, stored_marks) in [
        ("values of another version", "add 1 ran 1 2", &[][..]),
        ("code that ran under `internal`", "add 4 ran 1", &[]),
        ("a refusal under `open`", "add 1 internal_class", &[]),
        ("a new actor under `existing`", "add 3 ran 1", &[]),
        ("an actor that is gone", "add 1 ran 1, read 3 no_such_actor", &[]),
        ("a version that was never deployed", "add 5 ran 1", &[]),
        ("a version that both nodes have left", &format!("{SOUND}, read 3 ran 2"), &[2]),
        ("a lower sequence", "add 2 ran 1, add 1 ran 2", &[]),
        ("a lost increment", "add 1 ran 1, add 1 ran 1", &[]),
        ("an old read", "add 1 ran 1, read 1 ran 0", &[]),
        ("a 503 that has counted", "add 1 unavailable, read 1 ran 1", &[]),
        ("a 503 that has written", "mark 1 unavailable", &[0]),
        ("a lost write", "mark 1 ran", &[]),
        ("a failed actor", "add 1 actor_failed", &[]),
    ] {
        assert!(!is_accepted(history, stored_marks), "{fault}");
    }
}
