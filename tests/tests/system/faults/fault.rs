//! The kinds of fault. Each happens while the load runs, and is repaired as the manual says.

use super::{
    alerts, clocks, database, disks, fixture::Fixture, judge::Seen, losses, lost_database,
    machines::Machines, processes, stream,
};
use anyhow::ensure;
use charter_test_services::{CommitFault, StopMode};
use charter_testkit::Rng;
use charter_tests::DatabaseKind;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    Kill,
    KillWithinCommit,
    Terminate,
    QuietRestart,
    Hangup,
    Pause,
    StalledLogReader,
    LateRepeat,
    FailingDisk,
    FullDisk,
    NatsAway,
    StreamDeleted,
    StreamRestored,
    ClockAhead,
    ClockBehind,
    ClockAheadAtStart,
    LostEnd,
    LostDatabase,
    KillWithinAppend,
    PausedLeader,
    SilentLink,
    CommitLost,
    CommitUnanswered,
    ConnectionsEnded,
    LeadershipsEnded,
    DatabaseCrash,
    DatabaseRestart,
    DatabaseReadOnly,
    DatabaseClockAhead,
    DatabaseClockBehind,
    Failover,
    FailoverWhileCommitWaits,
}

const ON_BOTH_STORES: [Fault; 18] = [
    Fault::Kill,
    Fault::KillWithinCommit,
    Fault::Terminate,
    Fault::QuietRestart,
    Fault::Hangup,
    Fault::Pause,
    Fault::StalledLogReader,
    Fault::LateRepeat,
    Fault::FailingDisk,
    Fault::FullDisk,
    Fault::NatsAway,
    Fault::StreamDeleted,
    Fault::StreamRestored,
    Fault::ClockAhead,
    Fault::ClockBehind,
    Fault::ClockAheadAtStart,
    Fault::LostEnd,
    Fault::LostDatabase,
];

const ON_POSTGRES: [Fault; 14] = [
    Fault::KillWithinAppend,
    Fault::PausedLeader,
    Fault::SilentLink,
    Fault::CommitLost,
    Fault::CommitUnanswered,
    Fault::ConnectionsEnded,
    Fault::LeadershipsEnded,
    Fault::DatabaseCrash,
    Fault::DatabaseRestart,
    Fault::DatabaseReadOnly,
    Fault::DatabaseClockAhead,
    Fault::DatabaseClockBehind,
    Fault::Failover,
    Fault::FailoverWhileCommitWaits,
];

impl Fault {
    /// The kinds that these machines can have. `only` selects some by their names, with commas between them.
    pub(super) fn possible_on(machines: &Machines, only: Option<&str>) -> anyhow::Result<Vec<Self>> {
        let mut kinds = ON_BOTH_STORES.to_vec();
        if machines.store() == DatabaseKind::Postgres {
            kinds.extend(ON_POSTGRES);
        }
        if machines.small_disk.is_none() {
            println!("NOT TESTED without mount: {:?}", Self::FullDisk);
            kinds.retain(|kind| *kind != Self::FullDisk);
        }
        let Some(only) = only else { return Ok(kinds) };
        let names: Vec<_> = only.split(',').collect();
        let selected: Vec<_> =
            kinds.iter().copied().filter(|kind| names.contains(&format!("{kind:?}").as_str())).collect();
        ensure!(selected.len() == names.len(), "`{only}` are not all among {kinds:?}");
        Ok(selected)
    }

    pub(super) async fn happen(
        self,
        fixture: &mut Fixture,
        seen: &mut Seen,
        rng: &mut Rng,
    ) -> anyhow::Result<()> {
        let server = rng.below(fixture.count());
        match self {
            Self::Kill => processes::kill(fixture, rng).await,
            Self::KillWithinCommit => disks::kill_within_commit(fixture).await,
            Self::Terminate => processes::terminate(fixture, server).await,
            Self::QuietRestart => alerts::restart_quietly(fixture, server).await,
            Self::Hangup => processes::hang_up(fixture, server).await,
            Self::Pause => processes::pause(fixture, server, rng).await,
            Self::StalledLogReader => processes::stall_log_reader(fixture, server).await,
            Self::LateRepeat => database::repeat_late(fixture, server).await,
            Self::FailingDisk => disks::fail(fixture, rng).await,
            Self::FullDisk => disks::fill(fixture).await,
            Self::NatsAway => stream::stop_nats(fixture).await,
            Self::StreamDeleted => stream::delete(fixture, seen).await,
            Self::StreamRestored => stream::restore_old_copy(fixture).await,
            Self::ClockAhead => clocks::jump_on_server(fixture, server, clocks::AHEAD).await,
            Self::ClockBehind => clocks::jump_on_server(fixture, server, clocks::BEHIND).await,
            Self::ClockAheadAtStart => clocks::start_ahead(fixture).await,
            Self::LostEnd => losses::lose_end(fixture, seen).await,
            Self::LostDatabase => lost_database::lose_and_restore(fixture, seen).await,
            Self::KillWithinAppend => processes::kill_within_append(fixture, server).await,
            Self::PausedLeader => processes::pause_leader(fixture, rng).await,
            Self::SilentLink => database::silence_link_of_leader(fixture, rng).await,
            Self::CommitLost => database::cut_commit(fixture, server, CommitFault::LoseRequest).await,
            Self::CommitUnanswered => database::cut_commit(fixture, server, CommitFault::LoseResponse).await,
            Self::ConnectionsEnded => database::end_sessions(fixture, database::ALL_SESSIONS).await,
            Self::LeadershipsEnded => database::end_sessions(fixture, database::LEADING_SESSIONS).await,
            Self::DatabaseCrash => database::restart(fixture, StopMode::Immediate).await,
            Self::DatabaseRestart => database::restart(fixture, StopMode::Fast).await,
            Self::DatabaseReadOnly => database::make_read_only(fixture).await,
            Self::DatabaseClockAhead => clocks::jump_on_database(fixture, clocks::AHEAD).await,
            Self::DatabaseClockBehind => clocks::jump_on_database(fixture, clocks::BEHIND).await,
            Self::Failover => losses::fail_over(fixture).await,
            Self::FailoverWhileCommitWaits => losses::fail_over_while_commit_waits(fixture, seen, rng).await,
        }
    }
}
