//! A search for a user who can't be stopped. The other searches ask whether anyone gains too much, and would be content
//! with guards that refuse everything.
//!
//! In each [`world`], hostile users take [`turns`] to send random [`commands`] and to fill limits. In between, the
//! staff try [`suspensions`] and [`removals`] through SCIM, the API and the program `charter`. The [`rules`] say from
//! the naive model which of those attempts must succeed.

mod commands;
mod removals;
mod rules;
mod suspensions;
mod tally;
mod turns;
mod world;

use charter_commands::Limits;
use charter_testkit::short_or_full;
use removals::Removal;
use suspensions::Suspension;
use tally::Tally;
use world::World;

const ROUNDS_PER_WORLD: usize = 20;
const HOSTILE_COMMANDS_PER_ROUND: usize = 50;

/// The documented limits take too many commands to reach, so most worlds have smaller limits.
fn limits_of(seed: u64) -> Limits {
    let small = Limits {
        folder_depth_levels: 4,
        group_members: 6,
        subject_scope_grants: 5,
        object_grants: 12,
        user_tokens: 4,
        access_requests_a_day: 3,
        ..Limits::default()
    };
    match seed % 4 {
        0 => Limits::default(),
        1 => Limits { command_events: 30, ..small },
        _ => small,
    }
}

/// 8,000 hostile commands, and 200,000 with `CHARTER_TEST_FULL=1`.
#[tokio::test]
#[ignore = "takes long, and runs the program `charter`: make test SUITE=slow"]
async fn access_can_be_taken_away_whatever_hostile_users_did() {
    let mut tally = Tally::default();
    for seed in 0..short_or_full(8, 200) {
        let mut world = World::new(seed, limits_of(seed), tally).await;
        for round in 0..ROUNDS_PER_WORLD {
            let enough = (seed as usize * ROUNDS_PER_WORLD + round + 1) * HOSTILE_COMMANDS_PER_ROUND;
            while world.tally.hostile_commands < enough {
                world.take_turn().await;
            }
            let choice = seed as usize + round;
            world.try_removal(Removal::ALL[choice % Removal::ALL.len()]).await;
            let way = Suspension::ALL[choice % Suspension::ALL.len()];
            if let Some(leaver) = world.any_leaver(way) {
                world.try_suspension(way, leaver).await;
            }
            world.bring_users_back().await;
        }
        tally = world.end().await;
    }
    println!("{} hostile commands: {:#?}", tally.hostile_commands, tally.counts);
    tally.assert_no_faults();
    assert_conclusive(&tally);
}

/// The size of an offboarding and the work of a command have limits that no setting makes smaller.
#[tokio::test]
#[ignore = "takes long, and runs the program `charter`: make test SUITE=slow"]
async fn access_can_be_taken_from_a_user_who_has_more_than_one_command_can_remove() {
    let mut world = World::new(0, Limits::default(), Tally::default()).await;
    let hoarder = world.add_hoarder().await;
    for way in Suspension::ALL {
        world.join_provisioned_group(hoarder).await;
        world.try_suspension(way, hoarder).await;
        world.bring_users_back().await;
    }
    for way in [Removal::ByManager, Removal::Scim, Removal::ScimWithAddition, Removal::ScimReplacing] {
        world.join_provisioned_group(hoarder).await;
        world.try_removal(way).await;
        world.tally.assert_seen(&format!("{way:?}"));
    }
    world.end().await.assert_no_faults();
}

/// Worlds in which nothing stands in the way would let any product pass.
fn assert_conclusive(tally: &Tally) {
    let accepted: Vec<usize> = tally
        .counts
        .iter()
        .filter(|(name, _)| name.starts_with("accepted "))
        .map(|(_, count)| *count)
        .collect();
    assert!(accepted.len() >= 30, "only {} kinds of hostile command were accepted", accepted.len());
    assert!(accepted.iter().sum::<usize>() * 5 >= tally.hostile_commands, "too few commands were accepted");
    for way in Suspension::ALL {
        tally.assert_seen(&format!("{way:?}"));
    }
    for way in Removal::ALL {
        tally.assert_seen(&format!("{way:?}"));
    }
    for situation in [
        "limit of credential.issue_token",
        "limit of grant.issue",
        "limit of group.add_member",
        "limit of object.create",
        "leaver is an administrator",
        "leaver is in a bound group",
        "leaver is invited",
        "leaver owns objects",
        "leaver has a token",
        "suspension was part of a refused request",
        "offboarding was complete",
        "directory lifted its own suspension",
        "group has an allow further down that the caller lacks",
        "group has a deny further down that the caller lacks",
        "group belongs to a home",
        "an application's ceiling binds the group",
    ] {
        tally.assert_seen(situation);
    }
}
