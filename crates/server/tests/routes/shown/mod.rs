//! A search for something that Charter shows and that is not true. The other searches compare what it computes.
//!
//! A [`world`] sends random [`deeds`] through the API, and knows what it sent. Its [`facts`] are the naive model of the
//! log. The search compares them with each [`preview`](previews), with the [`sentences`] that `charter audit` prints,
//! with the [`views`] of objects, users and groups, and with the [`causes`] in periods and in the feed.

mod access_requests;
mod account_requests;
mod causes;
mod deeds;
mod examples;
mod facts;
mod oversight_requests;
mod planted;
mod previews;
mod rare_commands;
mod sentences;
mod views;
mod world;

use charter_testkit::short_or_full;
use deeds::Deed;
use std::collections::{BTreeMap, BTreeSet};
use world::World;

const COMMANDS_PER_WORLD: usize = 250;

/// What the search compares.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Shown {
    Preview,
    Sentence,
    ObjectView,
    UserView,
    GroupView,
    Explanation,
    Period,
    Feed,
}

#[derive(Default)]
struct Tally {
    /// How many commands of each kind wrote events.
    done: BTreeMap<Deed, usize>,
    /// The rare commands that were accepted.
    rare: BTreeSet<&'static str>,
    faults: BTreeMap<Shown, Vec<String>>,
}

impl Tally {
    async fn of(seeds: std::ops::Range<u64>, planted: Option<Shown>) -> Self {
        let mut tally = Self::default();
        for seed in seeds {
            let mut world = World::new(seed, planted, tally).await;
            while world.sent.len() < COMMANDS_PER_WORLD {
                world.take_turn().await;
            }
            tally = world.end().await;
        }
        tally
    }

    fn assert_no_faults(&self) {
        let examples = |(shown, all): (&Shown, &Vec<String>)| {
            format!("{} in {shown:?}, such as:\n{}", all.len(), all[..all.len().min(8)].join("\n"))
        };
        assert!(
            self.faults.is_empty(),
            "{}",
            self.faults.iter().map(examples).collect::<Vec<_>>().join("\n\n")
        );
    }
}

/// 1,000 commands that write events, and 50,000 with `CHARTER_TEST_FULL=1`.
#[tokio::test]
async fn all_that_is_shown_equals_the_naive_model() {
    let tally = Tally::of(0..short_or_full(4, 200), None).await;

    tally.assert_no_faults();
    let missing: Vec<&Deed> = Deed::ALL.iter().filter(|deed| !tally.done.contains_key(deed)).collect();
    assert!(missing.len() <= short_or_full(8, 0), "these were never accepted: {missing:?}");
    let missing: Vec<_> = deeds::RARE.iter().filter(|name| !tally.rare.contains(*name)).collect();
    assert!(missing.is_empty(), "`rare_commands.rs` does not send {missing:?}");
}

/// In these worlds, an exception holds anyway for a line's active user, and not for its invited user.
#[tokio::test]
async fn preview_names_an_exception_that_matters_only_to_an_invited_user() {
    for seed in [70, 183] {
        Tally::of(seed..seed + 1, None).await.assert_no_faults();
    }
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn search_finds_a_planted_fault_in_each_thing_that_it_compares() {
    use Shown::{Explanation, Feed, GroupView, ObjectView, Period, Preview, Sentence, UserView};
    for planted in [Preview, Sentence, ObjectView, UserView, GroupView, Explanation, Period, Feed] {
        let tally = Tally::of(0..1, Some(planted)).await;

        assert_eq!(tally.faults.keys().collect::<Vec<_>>(), [&planted]);
    }
}
