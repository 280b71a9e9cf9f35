//! Random transactions, with rollbacks, moves between customers and reused ids, while the command, the server and the
//! database are killed. Two copies of the command run, with its own triggers. Checks and lists run throughout.

use super::{
    database::Kind,
    model::{TASKS, Tables, USERS},
    tracker::{FILE, LISTED_TABLES, READ, Tracker},
};
use charter_testkit::{Rng, short_or_full};
use charter_tests::{Background, Caller, eventually};
use serde_json::{Value, json};
use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

const TRANSACTIONS_IN_ROUND: u64 = 12;

/// All commits so far. Charter was last seen equal to the commit `equal_to`, so it may answer from no earlier commit.
struct Commits {
    all: Vec<Tables>,
    equal_to: usize,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Victim {
    None,
    Command,
    Server,
    Database,
    /// A migration rewrites or locks a table, and changes no row.
    Table,
}

struct Run {
    tracker: Tracker,
    copies: Vec<Background>,
    commits: Arc<Mutex<Commits>>,
    rng: Rng,
    moves: usize,
    kind: Kind,
}

impl Run {
    fn current(&self) -> Tables {
        self.commits.lock().unwrap().all.last().unwrap().clone()
    }

    async fn transaction(&mut self, victim: Victim) {
        let before = self.current();
        let mut after = before.clone();
        for _ in 0..=self.rng.below(6) {
            after.change_at_random(&mut self.rng);
        }
        let database = &mut self.tracker.database;
        database.run(&format!("BEGIN; {}", before.statements_to(&after))).await;
        if victim == Victim::Database {
            return database.crash_and_restart().await;
        }
        if self.rng.percent(20) {
            return database.run("ROLLBACK").await;
        }
        self.moves += before.moves_to(&after);
        self.commits.lock().unwrap().all.push(after);
        database.run("COMMIT").await;
    }

    async fn round(&mut self, victim: Victim) {
        let killed_at = self.rng.below(TRANSACTIONS_IN_ROUND as _) as u64;
        for number in 0..TRANSACTIONS_IN_ROUND {
            let victim = if number == killed_at { victim } else { Victim::None };
            self.transaction(victim).await;
            tokio::time::sleep(Duration::from_millis(self.rng.below(40) as u64)).await;
            match victim {
                Victim::Command => {
                    // The older copy usually has the lock.
                    drop(self.copies.remove(0));
                    self.copies.push(self.tracker.follow(&[]));
                }
                Victim::Server => self.tracker.kill_server(),
                Victim::Table => self.migrate().await,
                Victim::None | Victim::Database => {}
            }
        }
        if victim == Victim::Server {
            self.tracker.restart_server().await;
        }
    }

    async fn migrate(&mut self) {
        let table = *self.rng.pick(&["blocks", "memberships", "shares"]);
        let retype = |to: &str| format!("ALTER TABLE {table} ALTER user_id TYPE {to}");
        let [begin, end] = match self.kind {
            Kind::Postgres => {
                [format!("BEGIN; {}; {}", retype("bigint"), retype("integer")), "COMMIT".to_owned()]
            }
            Kind::MySql => {
                [format!("LOCK TABLES {table} WRITE; ALTER TABLE {table} FORCE"), "UNLOCK TABLES".to_owned()]
            }
            Kind::Sqlite => ["BEGIN EXCLUSIVE".to_owned(), "COMMIT; VACUUM".to_owned()],
        };
        self.tracker.database.run("INSERT INTO charter_marks (changed) VALUES ('team:0'), ('team:1')").await;
        self.tracker.database.run(&begin).await;
        tokio::time::sleep(Duration::from_millis(self.rng.below(500) as u64)).await;
        self.tracker.database.run(&end).await;
    }

    async fn wait_until_equal(&mut self, label: &str) {
        let tables = self.current();
        let tracker = &mut self.tracker;
        let is_equal = async || tracker.database.mark_count().await == 0 && tracker.differences().is_empty();
        let waited = eventually("Charter equals the tables", 90, is_equal).await;
        assert!(waited.is_ok(), "{label}: {}\n{tables:?}\n{}", tracker.differences(), tracker.log());
        for user in 0..USERS {
            for task in 0..TASKS {
                let expected = tables.allows(user, task);
                assert_eq!(
                    tracker.can(user, task).await,
                    expected,
                    "{label}: user {user}, task {task} in {tables:?}"
                );
            }
        }
        let mut commits = self.commits.lock().unwrap();
        commits.equal_to = commits.all.len() - 1;
    }
}

/// Returns the tasks that a check and a list give to a user, as the application would ask for its current rows. A
/// request that fails gives nothing.
async fn given(application: &Caller, tables: &Tables, user: u8, checked: u8) -> Vec<u8> {
    let ask = async |path: &str, body: Value| {
        application.post(path, &body).await.map(|it| it.body).unwrap_or_default()
    };
    let mut given = Vec::new();
    if let Some(task) = tables.tasks.get(&checked) {
        let mut question =
            json!({"user": user.to_string(), "permission": READ, "object": format!("task:{checked}")});
        if !task.is_private {
            question["parent"] = format!("project:{}", task.project).into();
        }
        given.extend((ask("/api/v1/check", question).await["allowed"] == true).then_some(checked));
    }
    let question =
        json!({"user": user.to_string(), "permission": READ, "type": "task", "parent_types": ["project"]});
    let filter = ask("/api/v1/filter", question).await;
    let has = |list: &Value, id: u8| list.as_array().is_some_and(|ids| ids.contains(&id.to_string().into()));
    let listed = tables.tasks.iter().filter(|(id, task)| {
        let is_in_parent =
            has(&filter["container_parents"]["project"], task.project) && !has(&filter["deny"], **id);
        has(&filter["allow"], **id) || (is_in_parent && !task.is_private)
    });
    given.extend(listed.map(|(id, _)| *id));
    given
}

/// Asks until it is stopped. Returns how often access was given.
async fn ask_throughout(
    application: Caller,
    commits: Arc<Mutex<Commits>>,
    stop: Arc<AtomicBool>,
    seed: u64,
) -> usize {
    let mut rng = Rng::new(seed);
    let mut count = 0;
    while !stop.load(Ordering::Relaxed) {
        let (oldest, rows) = {
            let commits = commits.lock().unwrap();
            (commits.equal_to, commits.all.last().unwrap().clone())
        };
        let user = rng.below(USERS.into()) as u8;
        for id in given(&application, &rows, user, rng.below(TASKS.into()) as u8).await {
            let task = rows.tasks[&id];
            let gave_it = |commit: &Tables| {
                commit.allows(user, id) || (!task.is_private && commit.allows_in_project(user, task.project))
            };
            let commits = commits.lock().unwrap();
            let possible = &commits.all[oldest..];
            assert!(
                possible.iter().any(gave_it),
                "seed {seed}: user {user} got task {id} from none of {possible:#?}"
            );
            count += 1;
        }
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    count
}

async fn charter_ends_equal_to_the_tables(kind: Kind, seed: u64) {
    let mut tracker = Tracker::start(kind).await;
    tracker.set_file(&format!("{FILE}{LISTED_TABLES}"));
    tracker.install_triggers();
    let mut rng = Rng::new(seed);
    let mut first = Tables::first();
    (0..150).for_each(|_| first.change_at_random(&mut rng));
    tracker.database.run(&Tables::default().statements_to(&first)).await;
    let copies = vec![tracker.follow(&[]), tracker.follow(&[])];
    let commits = Arc::new(Mutex::new(Commits { all: vec![first], equal_to: 0 }));
    let stop = Arc::new(AtomicBool::new(false));
    let asking = tokio::spawn(ask_throughout(
        tracker.application.clone(),
        Arc::clone(&commits),
        Arc::clone(&stop),
        seed,
    ));
    let mut run = Run { tracker, copies, commits, rng, moves: 0, kind };

    let victims =
        [Victim::None, Victim::Command, Victim::Table, Victim::Server, Victim::Table, Victim::Database];
    for (number, victim) in victims.into_iter().cycle().take(short_or_full(18, 300)).enumerate() {
        run.round(victim).await;
        run.wait_until_equal(&format!("seed {seed}, round {number} with {victim:?}")).await;
        if asking.is_finished() {
            break;
        }
    }
    stop.store(true, Ordering::Relaxed);
    assert!(asking.await.unwrap() > 100, "the checks and lists gave too little to test anything");
    assert!(run.moves > 5, "only {} tasks moved between customers", run.moves);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes long: make test SUITE=databases"]
async fn charter_ends_equal_to_the_tables_of_sqlite() {
    charter_ends_equal_to_the_tables(Kind::Sqlite, 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn charter_ends_equal_to_the_tables_of_postgres() {
    charter_ends_equal_to_the_tables(Kind::Postgres, 2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MySQL: make test SUITE=databases"]
async fn charter_ends_equal_to_the_tables_of_mysql() {
    charter_ends_equal_to_the_tables(Kind::MySql, 3).await;
}
