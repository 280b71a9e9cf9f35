//! What happens to the app, the nodes, the server and the bucket. Each step ends when clients have seen its effect.

use super::{
    clients::{COUNTERS, Clients, Exchange},
    history::{Attempt, BROKEN_BUILD, CLASSES, Change, PERMISSION_RULE, Report, label},
};
use crate::{
    actors::node::{Node, TIMEOUT_SECONDS},
    deploy_cli::fixture::Fixture,
};
use charter_deploy_bucket::{Error, Values};
use charter_test_services::{CommitFault, Proxy, ProxyMode, signal};
use charter_testkit::Rng;
use charter_tests::eventually;
use std::{
    cell::RefCell,
    sync::{Arc, atomic::Ordering::SeqCst},
    time::Instant,
};

#[derive(Debug, Clone, Copy)]
pub(super) enum Step {
    /// Deploys a rule for `room`, until clients have had these outcomes.
    Rule(&'static str, &'static [&'static str]),
    ListGuest,
    /// Deploys and rollbacks, two at once, without waiting for the nodes.
    Burst,
    /// Two deploys that were planned on the same version.
    Conflict,
    Reopen,
    BrokenBuild,
    KillNode {
        until_takeover: bool,
    },
    PauseNode {
        until_takeover: bool,
    },
    KillServerBeforeSwitch,
    KillServerAfterSwitch,
    CutNode,
    CutAll,
}

pub(super) const STEPS: [Step; 12] = [
    Step::Rule("existing", &["no_such_actor", "ran"]),
    Step::Rule(PERMISSION_RULE, &["unauthenticated", "forbidden", "ran"]),
    Step::ListGuest,
    Step::Burst,
    Step::Conflict,
    Step::Reopen,
    Step::BrokenBuild,
    Step::KillNode { until_takeover: true },
    Step::KillNode { until_takeover: false },
    Step::PauseNode { until_takeover: true },
    Step::PauseNode { until_takeover: false },
    Step::KillServerBeforeSwitch,
];
pub(super) const STEPS_WITH_PROXIES: [Step; 3] = [Step::KillServerAfterSwitch, Step::CutNode, Step::CutAll];

pub(super) struct Storm {
    pub(super) nodes: [Node; 2],
    /// Each node reaches S3 through its own.
    pub(super) proxies: Vec<Proxy>,
    pub(super) clients: Arc<Clients>,
    pub(super) rng: Rng,
    pub(super) attempts: RefCell<Vec<Attempt>>,
    pub(super) floors: Vec<(Instant, u64)>,
    /// The node that the last fault has hit. The other one has its actors then, and is next.
    pub(super) victim: usize,
    pub(super) fixture: Fixture,
}

pub(super) fn rule(class: &'static str, rule: &str) -> Change {
    Change::Deploy { build: None, rule: Some((class, rule.to_owned())) }
}

impl Storm {
    pub(super) async fn run(&mut self, step: Step) {
        match step {
            Step::Rule(mode, outcomes) => self.show_rule(mode, outcomes).await,
            Step::ListGuest => self.list_guest().await,
            Step::Burst => {
                for _ in 0..3 {
                    // Two rollbacks at once would be the same switch, which both would report.
                    let one = self.any_deploy();
                    let other = self.any_change();
                    tokio::join!(self.attempt(one), self.attempt(other));
                }
            }
            Step::Conflict => self.conflict().await,
            Step::Reopen => {
                self.insist(rule("room", "open")).await;
                self.show_rule("internal", &["internal_class"]).await;
                let refused = self.attempt(Change::Rollback { allow_reopen: false }).await;
                assert_eq!(refused, Report::Refused("reopens"));
                self.insist(Change::Rollback { allow_reopen: true }).await;
            }
            Step::BrokenBuild => self.broken_build().await,
            Step::KillNode { until_takeover } => {
                let victim = self.next_victim();
                self.hit_node(|storm| storm.nodes[victim].signal("KILL"), until_takeover).await;
                self.nodes[victim].restart();
            }
            Step::PauseNode { until_takeover } => {
                let victim = self.next_victim();
                // In a folder, a paused node may hold the lock of an actor, which no other node can take then.
                let has_locks = self.proxies.is_empty();
                self.hit_node(|storm| storm.nodes[victim].signal("STOP"), until_takeover && !has_locks).await;
                if until_takeover {
                    self.clients.until(1, "a client gives up", |exchange| exchange.answer.is_none()).await;
                }
                self.nodes[victim].signal("CONT");
            }
            Step::CutNode => {
                let victim = self.next_victim();
                self.hit_node(|storm| storm.proxies[victim].set(ProxyMode::Cut), true).await;
                self.until_unavailable(victim).await;
                self.proxies[victim].set(ProxyMode::Pass);
            }
            Step::KillServerBeforeSwitch => self.kill_server(false).await,
            Step::KillServerAfterSwitch => self.kill_server(true).await,
            Step::CutAll => self.cut_all().await,
        }
        self.settle().await;
    }

    /// `hall` always admits its counters, so that they count whatever the rule of `room` is.
    fn any_deploy(&mut self) -> Change {
        let listed = format!("existing:guest-{}", self.clients.guest.load(SeqCst) + self.rng.below(2));
        let (class, modes): (_, &[&str]) = match self.rng.below(2) {
            0 => ("hall", &["open", "existing", &listed]),
            _ => ("room", &["open", "existing", &listed, "internal", PERMISSION_RULE]),
        };
        let rule = self.rng.percent(70).then(|| (class, (*self.rng.pick(modes)).to_owned()));
        Change::Deploy { build: self.rng.percent(30).then(|| self.rng.below(BROKEN_BUILD)), rule }
    }

    fn any_change(&mut self) -> Change {
        if self.rng.percent(30) {
            Change::Rollback { allow_reopen: self.rng.percent(50) }
        } else {
            self.any_deploy()
        }
    }

    fn next_victim(&mut self) -> usize {
        self.victim = 1 - self.victim;
        self.victim
    }

    async fn attempt(&self, change: Change) -> Report {
        let number = self.attempts.borrow().len();
        let flags = change.flags(&self.fixture, number);
        self.attempts.borrow_mut().push(Attempt { change, began: Instant::now(), report: Report::Unknown });
        let report = Report::of(self.fixture.deploy(&flags).await);
        self.attempts.borrow_mut()[number].report = report.clone();
        report
    }

    /// Makes a switch. The write of a server that was killed may still arrive, and come first.
    pub(super) async fn insist(&self, change: Change) {
        let mut report = self.attempt(change.clone()).await;
        if report == Report::Refused("conflict") {
            report = self.attempt(change).await;
        }
        assert!(matches!(report, Report::Switched { .. }), "{report:?}");
    }

    /// Waits until both nodes have the current version, and clients have used it.
    pub(super) async fn settle(&mut self) {
        let sequence = self.fixture.current().await.sequence;
        for node in &self.nodes {
            node.client.until_ready_at(sequence).await;
        }
        self.floors.push((Instant::now(), sequence));
        for node in [0, 1] {
            self.clients
                .until(5, "both nodes serve", |exchange| {
                    exchange.request.node == node && exchange.outcome() == "ran"
                })
                .await;
        }
    }

    async fn show_rule(&mut self, mode: &str, outcomes: &[&str]) {
        self.insist(rule("room", mode)).await;
        self.settle().await;
        for outcome in outcomes {
            self.clients.until(2, outcome, |exchange| is_from_room(exchange, outcome)).await;
        }
    }

    async fn list_guest(&mut self) {
        let guest = self.clients.guest.load(SeqCst) + 1;
        let name = format!("guest-{guest}");
        self.show_rule(&format!("existing:{name}"), &[]).await;
        self.clients.guest.store(guest, SeqCst);
        self.clients
            .until(1, "a guest", |exchange| exchange.request.name == name && is_from_room(exchange, "ran"))
            .await;
    }

    /// Waits until the server has permitted the attempts with these numbers, so that only their switches are left.
    async fn until_started(&self, numbers: &[usize]) {
        let have_started = async || {
            let reasons: Vec<_> =
                self.fixture.events().await.into_iter().filter_map(|event| event.command.reason).collect();
            numbers.iter().all(|number| reasons.contains(&label(*number)))
        };
        eventually("the deploys have begun", TIMEOUT_SECONDS, have_started).await.unwrap();
    }

    async fn conflict(&mut self) {
        let code = Change::Deploy { build: Some(self.rng.below(BROKEN_BUILD)), rule: None };
        let access = rule("room", "existing");
        let next = self.attempts.borrow().len();
        let hold = self.fixture.hold_switches();
        let release = async {
            self.until_started(&[next, next + 1]).await;
            drop(hold);
        };
        tokio::join!(self.attempt(code), self.attempt(access), release);
    }

    /// Its rule must never apply, because its code can't run.
    async fn broken_build(&self) {
        // The write of a server that was killed may still arrive, and come first.
        if self.deploy_broken_build_as_another_tool().await == Err(Error::Conflict) {
            self.deploy_broken_build_as_another_tool().await.unwrap();
        }
        for node in &self.nodes {
            node.client.until_it_has_a_problem().await;
        }
        self.clients.until_more(30).await;
        self.insist(Change::Rollback { allow_reopen: true }).await;
    }

    async fn deploy_broken_build_as_another_tool(&self) -> Result<(), Error> {
        let file = format!("{BROKEN_BUILD}.wasm");
        let greeting = format!("GREETING={}", label(self.attempts.borrow().len()));
        let values = Values::from_file(greeting.as_bytes()).unwrap();
        let mut deploy = self.fixture.components(&CLASSES.map(|class| (class, file.as_str())));
        deploy.config = CLASSES.map(|class| (class.parse().unwrap(), values.clone())).into();
        deploy.access.insert("room".parse().unwrap(), "internal".parse().unwrap());
        let app = self.fixture.stored();
        let began = Instant::now();
        let plan = app.plan_deploy(deploy).await.unwrap();
        // Once it is replaced, no server could record the base.
        self.fixture.recorded_up_to(plan.base.as_ref().unwrap().sequence).await;
        app.upload(&plan).await.unwrap();
        app.switch(&plan).await?;
        let change =
            Change::Deploy { build: Some(BROKEN_BUILD), rule: Some(("room", "internal".to_owned())) };
        let report =
            Report::Switched { version: plan.target.version.to_string(), sequence: plan.target.sequence };
        self.attempts.borrow_mut().push(Attempt { change, began, report });
        Ok(())
    }

    /// Hits the victim at some point of a switch, and makes another switch that the victim misses.
    async fn hit_node(&mut self, fault: impl FnOnce(&Self), until_takeover: bool) {
        let changes = [self.any_change(), self.any_deploy()];
        let delay = self.rng.below(20);
        let [during, after] = changes;
        tokio::join!(self.attempt(during), async {
            self.clients.until_more(delay).await;
            fault(self);
        });
        self.attempt(after).await;
        if until_takeover {
            let app = self.fixture.stored();
            let name = self.victim.to_string();
            let is_over = async || {
                app.heartbeats().await.unwrap().iter().all(|(_, heartbeat, _)| heartbeat.name != name)
            };
            eventually("the lease is over", TIMEOUT_SECONDS, is_over).await.unwrap();
            for name in COUNTERS {
                let is_counter =
                    |exchange: &Exchange| exchange.request.class == "hall" && exchange.request.name == name;
                self.clients
                    .until(2, "the other node goes on", |exchange| {
                        is_counter(exchange) && exchange.outcome() == "ran"
                    })
                    .await;
            }
        }
    }

    async fn until_unavailable(&self, node: usize) {
        self.clients
            .until(5, "503", |exchange| exchange.request.node == node && exchange.outcome() == "unavailable")
            .await;
    }

    async fn cut_all(&mut self) {
        let during = self.any_change();
        let after = self.any_deploy();
        let delay = self.rng.below(20);
        let set = |mode| self.proxies.iter().chain(&self.fixture.proxy).for_each(|proxy| proxy.set(mode));
        tokio::join!(self.attempt(during), async {
            self.clients.until_more(delay).await;
            set(ProxyMode::Cut);
        });
        let (report, ..) =
            tokio::join!(self.attempt(after), self.until_unavailable(0), self.until_unavailable(1));
        assert_eq!(report, Report::Refused("bucket_unavailable"));
        set(ProxyMode::Pass);
    }

    /// Kills the server while it waits for the write of `current`, before or after the bucket has it.
    async fn kill_server(&mut self, has_switched: bool) {
        // The nodes need the server for this rule.
        self.insist(rule("room", PERMISSION_RULE)).await;
        let change = self.any_deploy();
        let next = self.attempts.borrow().len();
        let before = self.fixture.current().await.sequence;
        let hold = (!has_switched).then(|| self.fixture.hold_switches());
        self.fixture
            .proxy
            .iter()
            .filter(|_| has_switched)
            .for_each(|proxy| proxy.set(ProxyMode::AtNextCommit(CommitFault::WithholdResponse)));
        tokio::join!(self.attempt(change), async {
            self.until_started(&[next]).await;
            let is_time = async || !has_switched || self.fixture.current().await.sequence > before;
            eventually("`current` is written", TIMEOUT_SECONDS, is_time).await.unwrap();
            signal(self.fixture.fleet.server(0).unwrap().pid(), "KILL").unwrap();
        });
        drop(hold);
        self.fixture.fleet.kill(0).unwrap();
        self.clients.until_more(30).await;
        self.fixture.fleet.restart(0).await.unwrap();
    }
}

/// Whether `room` has given this outcome. A mark does not count, because its response does not show the state.
fn is_from_room(exchange: &Exchange, outcome: &str) -> bool {
    let shows_state = exchange.answer.as_ref().is_some_and(|answer| answer.body.is_object());
    exchange.request.class == "room" && exchange.outcome() == outcome && shows_state
}
