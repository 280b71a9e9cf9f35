//! Commands are slowed for tables that are far behind, and for no others.

use super::{
    rebuild::{create_group, with_groups},
    test_projections::{Quirk, config_with, slugs, test_projection, wait_until, wait_until_idle},
};
use crate::{ControlPlane, tests::fleet::start_server};
use charter_events::Offset;
use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

const DELAY_MAX: Duration = Duration::from_millis(2);

/// Starts a server that allows a backlog of two events, and creates five groups.
async fn after_five_commands(quirk: Quirk) -> ControlPlane {
    let (store, admin) = with_groups(3).await;
    let projection = test_projection("behind", 1, quirk);
    let mut config = config_with(&[projection]);
    config.engine.backlog_events = 2;
    let control = start_server(store, config).await;
    slugs(&control, projection).await;
    wait_until_idle(&control).await;
    create_group(&control, &admin, "followed").await;
    slugs(&control, projection).await;
    for slug in ["first", "second", "third", "fourth", "fifth"] {
        create_group(&control, &admin, slug).await;
    }
    control
}

#[tokio::test]
async fn commands_are_slowed_until_the_tables_catch_up() {
    static RELEASED: AtomicBool = AtomicBool::new(false);
    let control = after_five_commands(Quirk::WaitsFor("first", &RELEASED)).await;

    let delay = control.command_delay();
    RELEASED.store(true, Ordering::Relaxed);

    assert_eq!(delay, DELAY_MAX);
    wait_until("the delay ends", || async { control.command_delay().is_zero() }).await;
}

#[tokio::test]
async fn stopped_tables_slow_no_command() {
    let control = after_five_commands(Quirk::Refuses("first")).await;

    wait_until("the tables stop", || async { !control.projector().degraded().is_empty() }).await;

    assert_eq!(control.command_delay(), Duration::ZERO);
}

#[tokio::test]
async fn writer_rests_after_each_command() {
    let (store, admin) = with_groups(5).await;
    let mut config = config_with(&[]);
    config.engine.backlog_events = 2;
    let control = start_server(store, config).await;
    control.report_slowest_reader(Some(Offset::ZERO));
    tokio::time::pause();
    let began = tokio::time::Instant::now();

    for slug in ["first", "second", "third"] {
        create_group(&control, &admin, slug).await;
    }

    assert!(began.elapsed() >= 2 * DELAY_MAX, "{:?}", began.elapsed());
}
