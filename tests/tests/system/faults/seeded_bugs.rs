//! The run has to notice bugs. Most are seeded in the servers, by failpoints that only builds for tests have.

use super::{
    fault::Fault,
    invariant::Invariant,
    judge::Seen,
    losses::check_servers_refuse_to_start,
    machines::{Machines, copy_folder},
    run,
    site::Site,
};
use charter_control::failpoints::Bug;
use charter_tests::DatabaseKind;
use sqlx::{Connection, SqliteConnection};

/// A bug shows with some probability in each round. The run ends at the first violation.
const ROUNDS_MAX: usize = 20;

#[track_caller]
fn assert_violates(outcome: anyhow::Result<()>, expected: &[Invariant]) {
    let error = outcome.expect_err("the run has not noticed the bug");
    assert!(error.downcast_ref().is_some_and(|violated| expected.contains(violated)), "{error:?}");
}

async fn run_with(bug: Bug, store: DatabaseKind, fault: Fault) -> anyhow::Result<()> {
    run(Machines::with_faults(store).await?.with_seeded_bug(bug), &[fault], ROUNDS_MAX, 1).await
}

async fn site_on_sqlite() -> Site {
    Site::start(Machines::plain(DatabaseKind::Sqlite).await.unwrap()).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn answer_before_the_commit_is_noticed() {
    let outcome = run_with(Bug::AnswerEarly, DatabaseKind::Postgres, Fault::CommitLost).await;
    // The caller may miss the lost change before the judge does.
    assert_violates(outcome, &[Invariant::EachCommandOnce, Invariant::ChangeHolds]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forgotten_idempotency_key_is_noticed() {
    let outcome = run_with(Bug::ForgetKeys, DatabaseKind::Sqlite, Fault::LateRepeat).await;
    assert_violates(outcome, &[Invariant::EachCommandOnce]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_that_misses_a_revocation_is_noticed() {
    let outcome = run_with(Bug::IgnoreVersion, DatabaseKind::Postgres, Fault::Pause).await;
    assert_violates(outcome, &[Invariant::ChangeHolds]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn trust_in_a_wrong_clock_is_noticed() {
    let outcome = run_with(Bug::TrustHostClock, DatabaseKind::Sqlite, Fault::ClockBehind).await;
    assert_violates(outcome, &[Invariant::TimeIsTrue]);
}

/// Without any evidence a server can't know of a loss, like one that ignores the evidence.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn silent_loss_is_noticed() -> anyhow::Result<()> {
    let mut site = site_on_sqlite().await;
    let _tasks = site.load.spawn(1);
    let folder = site.machines.data_folder(0);
    let copy = tempfile::tempdir()?;
    site.kill_all()?;
    copy_folder(&folder, copy.path())?;
    site.start_all().await?;
    site.commands(2).await?;
    site.load.pause().await;
    site.kill_all()?;
    std::fs::remove_dir_all(&folder)?;
    copy_folder(copy.path(), &folder)?;
    site.nats.stop()?;

    assert_violates(check_servers_refuse_to_start(&mut site).await, &[Invariant::LossIsReported]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn missing_row_of_a_table_is_noticed() -> anyhow::Result<()> {
    let mut site = site_on_sqlite().await;
    let mut seen = Seen::start(&site).await?;
    seen.judge_all(&mut site).await?;
    let url = format!("sqlite://{}", site.machines.data_folder(0).join("tables.db").display());
    let mut tables = SqliteConnection::connect(&url).await?;
    sqlx::query("DELETE FROM groups_g1").execute(&mut tables).await?;

    assert_violates(seen.judge_all(&mut site).await, &[Invariant::CopiesEqualLog]);
    Ok(())
}
