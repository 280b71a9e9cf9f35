//! The run has to notice bugs. Most are seeded in the servers, by failpoints that only builds for tests have.

use super::{
    fault::Fault,
    fixture::Fixture,
    invariant::Invariant,
    judge::Seen,
    losses::check_servers_refuse_to_start,
    machines::{Machines, copy_folder},
    run,
};
use charter_control::failpoints::Bug;
use charter_tests::DatabaseKind;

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

async fn fixture_on_sqlite() -> Fixture {
    Fixture::start(Machines::plain(DatabaseKind::Sqlite).await.unwrap()).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=fault-harness"]
async fn answer_before_the_commit_is_noticed() {
    let outcome = run_with(Bug::AnswerEarly, DatabaseKind::Postgres, Fault::CommitLost).await;
    // The caller may miss the lost change before the judge does.
    assert_violates(outcome, &[Invariant::EachCommandOnce, Invariant::ChangeHolds]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=fault-harness"]
async fn forgotten_idempotency_key_is_noticed() {
    let outcome = run_with(Bug::ForgetKeys, DatabaseKind::Sqlite, Fault::LateRepeat).await;
    assert_violates(outcome, &[Invariant::EachCommandOnce]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=fault-harness"]
async fn server_that_misses_a_revocation_is_noticed() {
    let outcome = run_with(Bug::IgnoreVersion, DatabaseKind::Postgres, Fault::Pause).await;
    assert_violates(outcome, &[Invariant::ChangeHolds]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=fault-harness"]
async fn trust_in_a_wrong_clock_is_noticed() {
    let outcome = run_with(Bug::TrustHostClock, DatabaseKind::Sqlite, Fault::ClockBehind).await;
    assert_violates(outcome, &[Invariant::TimeIsTrue]);
}

/// Without any evidence a server can't know of a loss, like one that ignores the evidence.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=fault-harness"]
async fn silent_loss_is_noticed() -> anyhow::Result<()> {
    let mut fixture = fixture_on_sqlite().await;
    let _tasks = fixture.load.spawn(1);
    let folder = fixture.machines.data_folder(0);
    let copy = tempfile::tempdir()?;
    fixture.kill_all()?;
    copy_folder(&folder, copy.path())?;
    fixture.start_all().await?;
    fixture.commands(2).await?;
    fixture.load.pause().await;
    fixture.kill_all()?;
    std::fs::remove_dir_all(&folder)?;
    copy_folder(copy.path(), &folder)?;
    fixture.nats.stop()?;

    assert_violates(check_servers_refuse_to_start(&mut fixture).await, &[Invariant::LossIsReported]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "runs servers under load or faults: make test SUITE=fault-harness"]
async fn missing_row_of_a_table_is_noticed() -> anyhow::Result<()> {
    let mut fixture = fixture_on_sqlite().await;
    let mut seen = Seen::start(&fixture).await?;
    seen.judge_all(&mut fixture).await?;
    let tables = rusqlite::Connection::open(fixture.machines.data_folder(0).join("tables.db"))?;
    tables.execute("DELETE FROM groups_g1", ())?;

    assert_violates(seen.judge_all(&mut fixture).await, &[Invariant::CopiesEqualLog]);
    Ok(())
}
