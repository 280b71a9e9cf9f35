//! Random transactions, with rollbacks, moves between customers and reused ids, while the command, the server and the
//! database are disturbed. Two copies of the command run, with its own triggers. Checks and lists run throughout.

mod disturbances;

use super::{
    database::Kind,
    model::{TASKS, Tables, USERS},
    tracker::{FILE, LISTED_TABLES, READ, Tracker, answer_of},
};
use charter_testkit::{Rng, short_or_full};
use charter_tests::{Background, Caller, DatabaseKind, Server, eventually};
use disturbances::Disturbance;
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

struct Run {
    tracker: Tracker,
    second_server: Option<Server>,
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

    async fn transaction(&mut self, disturbance: Disturbance) {
        let before = self.current();
        let mut after = before.clone();
        for _ in 0..=self.rng.below(6) {
            after.change_at_random(&mut self.rng);
        }
        let database = &mut self.tracker.database;
        database.run(&format!("BEGIN; {}", before.statements_to(&after))).await;
        if disturbance == Disturbance::KilledDatabase {
            return database.crash_and_restart().await;
        }
        if self.rng.percent(20) {
            return database.run("ROLLBACK").await;
        }
        self.moves += before.moves_to(&after);
        self.commits.lock().unwrap().all.push(after);
        database.run("COMMIT").await;
    }

    async fn round(&mut self, disturbance: Disturbance) {
        let disturbed_at = self.rng.below(TRANSACTIONS_IN_ROUND as _) as u64;
        for number in 0..TRANSACTIONS_IN_ROUND {
            let now = if number == disturbed_at { disturbance } else { Disturbance::None };
            self.transaction(now).await;
            tokio::time::sleep(Duration::from_millis(self.rng.below(40) as u64)).await;
            self.begin(now).await;
        }
        self.end(disturbance).await;
    }

    /// Waits as an application does. Every server must then give the answers of the tables at once.
    async fn wait_until_equal(&mut self, label: &str) {
        let tables = self.current();
        let tracker = &mut self.tracker;
        let waited =
            eventually("the marks are gone", 90, async || tracker.database.mark_count().await == 0).await;
        assert!(waited.is_ok(), "{label}: {}\n{tables:?}\n{}", tracker.differences(), tracker.log());
        let second = self.second_server.iter().map(|server| tracker.application.with_url(&server.url));
        for server in second.chain([tracker.application.clone()]) {
            for (user, task) in (0..USERS).flat_map(|user| (0..TASKS).map(move |task| (user, task))) {
                assert_eq!(
                    answer_of(&server, user, task).await,
                    Some(tables.allows(user, task)),
                    "{label}: user {user}, task {task} in {tables:?}\n{}",
                    tracker.log()
                );
            }
        }
        let waited = eventually("no difference is left", 90, async || tracker.differences().is_empty()).await;
        assert!(waited.is_ok(), "{label}: {}\n{tables:?}\n{}", tracker.differences(), tracker.log());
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
        let question = json!({
            "user": user.to_string(), "permission": READ, "object": format!("task:{checked}"),
            "parent": format!("project:{}", task.project), "private": task.is_private,
        });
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
    // Several servers need PostgreSQL as their store.
    let has_two_servers = kind != Kind::Sqlite;
    let store = if has_two_servers { DatabaseKind::Postgres } else { DatabaseKind::Sqlite };
    let mut tracker = Tracker::start_with_store(kind, store).await;
    let second_server = if has_two_servers { Some(tracker.start_second_server().await) } else { None };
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
    let mut run = Run { tracker, second_server, copies, commits, rng, moves: 0, kind };

    let rounds = Disturbance::ALL.into_iter().cycle().take(short_or_full(Disturbance::ALL.len(), 300));
    for (number, disturbance) in rounds.enumerate() {
        run.round(disturbance).await;
        run.wait_until_equal(&format!("seed {seed}, round {number} with {disturbance:?}")).await;
        if asking.is_finished() {
            break;
        }
    }
    stop.store(true, Ordering::Relaxed);
    assert!(asking.await.unwrap() > 100, "the checks and lists gave too little to test anything");
    assert!(run.moves > 2, "only {} tasks moved between customers", run.moves);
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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs MariaDB: make test SUITE=databases"]
async fn charter_ends_equal_to_the_tables_of_mariadb() {
    charter_ends_equal_to_the_tables(Kind::MariaDb, 4).await;
}
