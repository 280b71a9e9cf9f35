//! What goes wrong between the random transactions.

use super::Run;
use crate::sync::{
    database::{Database, Kind},
    model::{TASKS, Tables, USERS},
    tracker::TABLES,
};
use charter_test_services::PostgresSettings;
use std::{process::Command, time::Duration};

const SHORT_MAX_AGE_SECONDS: u32 = 5;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Disturbance {
    None,
    KilledCommand,
    KilledServer,
    KilledDatabase,
    RewrittenTable,
    RenamedTable,
    TruncatedTable,
    HiddenRows,
    DroppedTrigger,
    PausedCommands,
    WrongDatabase,
}

impl Disturbance {
    pub(super) const ALL: [Self; 11] = [
        Self::None,
        Self::KilledCommand,
        Self::RewrittenTable,
        Self::KilledServer,
        Self::RenamedTable,
        Self::KilledDatabase,
        Self::TruncatedTable,
        Self::HiddenRows,
        Self::DroppedTrigger,
        Self::PausedCommands,
        Self::WrongDatabase,
    ];
}

impl Run {
    pub(super) async fn begin(&mut self, disturbance: Disturbance) {
        match disturbance {
            Disturbance::None | Disturbance::KilledDatabase => {}
            Disturbance::KilledCommand => {
                // The older copy usually has the lock.
                drop(self.copies.remove(0));
                self.copies.push(self.tracker.follow(&[]));
            }
            Disturbance::KilledServer => self.tracker.kill_server(),
            Disturbance::RewrittenTable => self.rewrite_or_lock_table().await,
            Disturbance::RenamedTable => self.rename_table_for_a_moment().await,
            Disturbance::TruncatedTable => self.truncate_shares().await,
            Disturbance::HiddenRows => self.hide_most_rows_for_a_moment().await,
            Disturbance::DroppedTrigger => self.drop_trigger().await,
            Disturbance::PausedCommands => self.pause_for_longer_than_the_maximum_age().await,
            Disturbance::WrongDatabase => self.run_against_wrong_databases().await,
        }
    }

    pub(super) async fn end(&mut self, disturbance: Disturbance) {
        match disturbance {
            Disturbance::KilledServer => self.tracker.restart_server().await,
            Disturbance::DroppedTrigger | Disturbance::RenamedTable => self.tracker.install_triggers(),
            _ => {}
        }
    }

    async fn rewrite_or_lock_table(&mut self) {
        let table = *self.rng.pick(&["blocks", "memberships", "shares"]);
        let retype = |to: &str| format!("ALTER TABLE {table} ALTER user_id TYPE {to}");
        let [begin, end] = match self.kind {
            Kind::Postgres => {
                [format!("BEGIN; {}; {}", retype("bigint"), retype("integer")), "COMMIT".to_owned()]
            }
            Kind::MySql | Kind::MariaDb => {
                [format!("LOCK TABLES {table} WRITE; ALTER TABLE {table} FORCE"), "UNLOCK TABLES".to_owned()]
            }
            Kind::Sqlite => ["BEGIN EXCLUSIVE".to_owned(), "COMMIT; VACUUM".to_owned()],
        };
        self.tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('team:0'), ('team:1')").await;
        self.tracker.database.run(&begin).await;
        tokio::time::sleep(Duration::from_millis(self.rng.below(500) as u64)).await;
        self.tracker.database.run(&end).await;
    }

    async fn rename_table_for_a_moment(&mut self) {
        let table = *self.rng.pick(&["blocks", "memberships", "shares", "teams"]);
        self.tracker.database.run(&format!("ALTER TABLE {table} RENAME TO renamed")).await;
        self.tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('team:0'), ('team:1')").await;
        tokio::time::sleep(Duration::from_millis(self.rng.below(500) as u64)).await;
        self.tracker.database.run(&format!("ALTER TABLE renamed RENAME TO {table}")).await;
    }

    async fn truncate_shares(&mut self) {
        let statements = match self.kind {
            Kind::Postgres => "TRUNCATE shares",
            // These run no trigger for it.
            Kind::MySql | Kind::MariaDb => {
                "TRUNCATE shares; INSERT INTO charter_marks (changed) VALUES ('*')"
            }
            Kind::Sqlite => "DELETE FROM shares",
        };
        let after = self.current().without_shares();
        self.commits.lock().unwrap().all.push(after);
        self.tracker.database.run(statements).await;
    }

    async fn hide_most_rows_for_a_moment(&mut self) {
        let all = self.current();
        for (tables, label) in [(Tables::first(), "with hidden rows"), (all, "after the rows have returned")]
        {
            let statements = self.current().statements_to(&tables);
            self.commits.lock().unwrap().all.push(tables);
            self.tracker.database.run(&format!("BEGIN; {statements} COMMIT")).await;
            self.wait_until_equal(label).await;
        }
        self.tracker.confirm(&["--yes"]);
    }

    async fn drop_trigger(&mut self) {
        let statement = match self.kind {
            Kind::Postgres => "DROP TRIGGER charter_marks_memberships_rows ON memberships",
            _ => "DROP TRIGGER charter_marks_memberships_delete",
        };
        self.tracker.database.run(statement).await;
    }

    async fn pause_for_longer_than_the_maximum_age(&mut self) {
        self.tracker.set_max_age(SHORT_MAX_AGE_SECONDS).await;
        // A copy that is paused within a transaction of SQLite would keep the application from writing.
        self.tracker.database.run(if self.kind == Kind::Sqlite { "BEGIN EXCLUSIVE" } else { "BEGIN" }).await;
        self.signal_copies("-STOP");
        self.tracker.database.run("COMMIT").await;
        self.transaction(Disturbance::None).await;
        tokio::time::sleep(Duration::from_secs(SHORT_MAX_AGE_SECONDS.into())).await;
        for (user, task) in (0..USERS).flat_map(|user| (0..TASKS).map(move |task| (user, task))) {
            assert_ne!(self.tracker.answer(user, task).await, Some(true), "user {user}, task {task}");
        }
        self.signal_copies("-CONT");
        self.tracker.set_max_age(60).await;
    }

    fn signal_copies(&self, signal: &str) {
        for copy in &self.copies {
            assert!(
                Command::new("kill").args([signal, &copy.0.id().to_string()]).status().unwrap().success()
            );
        }
    }

    async fn run_against_wrong_databases(&mut self) {
        let mut other = Database::start(Kind::Sqlite).await;
        other.run(&format!("{TABLES}{}", Tables::default().statements_to(&Tables::first()))).await;
        self.tracker.address = Some(other.url());
        assert!(self.tracker.sync_with_exit(1).contains("--accept-database"));
        if let Database::Postgres(primary, _) = &self.tracker.database {
            let standby = primary.start_standby(&PostgresSettings::default(), primary.port()).unwrap();
            self.tracker.address = Some(standby.admin_url());
            assert!(self.tracker.sync_with_exit(1).contains("the database is a standby"));
        }
        self.tracker.address = None;
    }
}
