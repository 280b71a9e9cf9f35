//! What the search has seen in all worlds so far.

use std::collections::BTreeMap;

struct Fault {
    count: usize,
    first_case: String,
}

#[derive(Default)]
pub(super) struct Tally {
    pub(super) hostile_commands: usize,
    /// How often each situation occurred.
    pub(super) counts: BTreeMap<String, usize>,
    faults: BTreeMap<String, Fault>,
}

impl Tally {
    pub(super) fn count(&mut self, situation: &str) {
        self.count_if(true, situation);
    }

    pub(super) fn count_if(&mut self, has_occurred: bool, situation: &str) {
        if has_occurred {
            *self.counts.entry(situation.to_owned()).or_default() += 1;
        }
    }

    /// The search continues after a fault, so that one run shows every kind of fault.
    pub(super) fn add_fault(&mut self, kind: String, case: String) {
        self.faults.entry(kind).or_insert(Fault { count: 0, first_case: case }).count += 1;
    }

    pub(super) fn assert_no_faults(&self) {
        let lines: Vec<String> = self
            .faults
            .iter()
            .map(|(kind, Fault { count, first_case })| format!("{kind} ({count} times)\n    {first_case}"))
            .collect();
        assert!(lines.is_empty(), "{}", lines.join("\n"));
    }

    pub(super) fn assert_seen(&self, situation: &str) {
        assert!(self.counts.contains_key(situation), "this situation never occurred: {situation}");
    }
}
