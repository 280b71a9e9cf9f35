//! What the rules do to the entries of a path.

use charter_acl::{Entry, Rule, reconcile};
use proptest::{collection::vec, prelude::*, sample::select, test_runner::RngSeed};

/// An identity, `+` or `-` for the effect, and a letter for the rights.
#[derive(Debug, Clone, PartialEq)]
struct Short(&'static str);

impl Entry for Short {
    fn has_same_identity(&self, other: &Self) -> bool {
        self.0.get(..1) == other.0.get(..1)
    }

    fn replaces(&self, existing: &Self) -> bool {
        self.0.get(..2) == existing.0.get(..2)
    }
}

fn entries(text: &'static str) -> Vec<Short> {
    text.split_whitespace().map(Short).collect()
}

#[test]
fn each_rule_removes_what_it_says() {
    let existing = entries("a+w a-x b+r c+r d+r");
    let managed = entries("c+r");
    for (rule, wanted, add, adopt, remove) in [
        (Rule::Present, "a+r b+r", "a+r", "b+r", "a+w c+r"),
        (Rule::Present, "c+r c+r", "", "", ""),
        (Rule::Present, "", "", "", "c+r"),
        (Rule::Exact, "a+r c+r", "a+r", "", "a+w a-x b+r d+r"),
        (Rule::Absent, "a+r", "", "", "a+w a-x c+r"),
        (Rule::Listed, "a+r", "", "", "a+w c+r"),
    ] {
        let result = reconcile(rule, &entries(wanted), &existing, &managed);
        assert_eq!(
            [result.add, result.adopt, result.remove],
            [add, adopt, remove].map(entries),
            "{rule:?} {wanted}"
        );
    }
}

fn any_entries() -> impl Strategy<Value = Vec<Short>> {
    vec(select(entries("a+r a+w a-r b+r b+w b-w c+r")), 0..6)
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(16), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn second_run_changes_nothing(
        rule in select(&[Rule::Present, Rule::Exact, Rule::Absent, Rule::Listed][..]),
        [wanted, existing, managed] in [any_entries(), any_entries(), any_entries()],
    ) {
        let first = reconcile(rule, &wanted, &existing, &managed);
        let after = [first.managed.clone(), first.unmanaged].concat();
        let second = reconcile(rule, &wanted, &after, &first.managed);
        prop_assert_eq!([second.add, second.adopt, second.remove].concat(), []);
    }
}
