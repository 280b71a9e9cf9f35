//! Clients that keep sending requests through both nodes, and note everything that they get.

use super::history::CLASSES;
use crate::actors::node::{Answer, Client, TIMEOUT_SECONDS};
use charter_testkit::Rng;
use charter_tests::eventually;
use reqwest::Method;
use std::{
    sync::{
        Mutex,
        atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
    },
    time::{Duration, Instant},
};

/// The actors of each class that live through the whole storm.
pub(super) const COUNTERS: [&str; 2] = ["a", "b"];
/// Clients give up on a paused node, so that the others see what happens meanwhile.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(4);
const PAUSE: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Credential {
    None,
    Permitted,
    Other,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Operation {
    Read,
    Add,
    /// Stores a row with the number of the request, which shows in the end whether exactly this request has run.
    Mark,
}

#[derive(Debug, Clone)]
pub(super) struct Request {
    pub(super) number: usize,
    pub(super) node: usize,
    pub(super) class: &'static str,
    pub(super) name: String,
    pub(super) operation: Operation,
    pub(super) credential: Credential,
}

#[derive(Debug, Clone)]
pub(super) struct Exchange {
    pub(super) request: Request,
    pub(super) began: Instant,
    pub(super) ended: Instant,
    pub(super) answer: Option<Answer>,
}

impl Exchange {
    /// Returns `ran`, `no answer`, or the code of the refusal.
    pub(super) fn outcome(&self) -> &str {
        match &self.answer {
            None => "no answer",
            Some(Answer { status: 200, .. }) => "ran",
            Some(answer) => answer.body["code"].as_str().unwrap_or("unexpected"),
        }
    }

    pub(super) fn is_uncertain(&self) -> bool {
        matches!(self.outcome(), "no answer" | "outcome_unknown")
    }
}

pub(super) struct Clients {
    pub(super) nodes: [Client; 2],
    /// The tokens of [`Credential::Permitted`] and [`Credential::Other`].
    tokens: [String; 2],
    /// Clients ask for the actor `guest-NUMBER`, which a rule may list.
    pub(super) guest: AtomicUsize,
    pub(super) stop: AtomicBool,
    pub(super) exchanges: Mutex<Vec<Exchange>>,
    requests: AtomicUsize,
}

impl Clients {
    pub(super) fn new(nodes: [Client; 2], tokens: [String; 2]) -> Self {
        let (guest, stop, exchanges, requests) = Default::default();
        Self { nodes, tokens, guest, stop, exchanges, requests }
    }

    pub(super) async fn run(&self, node: usize, mut rng: Rng) {
        while !self.stop.load(SeqCst) {
            let number = self.requests.fetch_add(1, SeqCst);
            let operations = [Operation::Read, Operation::Add, Operation::Add, Operation::Mark];
            let (name, operation) = match rng.below(8) {
                0 => (format!("new-{number}"), Operation::Add),
                1 => (format!("guest-{}", self.guest.load(SeqCst)), Operation::Add),
                _ => ((*rng.pick(&COUNTERS)).to_owned(), *rng.pick(&operations)),
            };
            let credential = *rng.pick(&[Credential::None, Credential::Permitted, Credential::Other]);
            let class = CLASSES[rng.below(CLASSES.len())];
            self.send(Request { number, node, class, name, operation, credential }).await;
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Returns whether the request ran.
    pub(super) async fn send(&self, request: Request) -> bool {
        let (route, body) = match request.operation {
            Operation::Read => ("state", String::new()),
            Operation::Add => ("add", String::new()),
            Operation::Mark => ("sql", format!("INSERT INTO counters VALUES ('{0}', {0})", request.number)),
        };
        let path = format!("{}/{}/{route}", request.class, request.name);
        let http = self.nodes[request.node].request(Method::POST, &path).body(body).timeout(REQUEST_TIME_MAX);
        let http = match request.credential {
            Credential::None => http,
            Credential::Permitted => http.bearer_auth(&self.tokens[0]),
            Credential::Other => http.bearer_auth(&self.tokens[1]),
        };
        let began = Instant::now();
        let answer = match Answer::of(http).await {
            Err(error) if error.is_connect() => return false,
            answer => answer.ok(),
        };
        let exchange = Exchange { request, began, ended: Instant::now(), answer };
        let ran = exchange.outcome() == "ran";
        self.exchanges.lock().unwrap().push(exchange);
        ran
    }

    /// Reads each counter through both nodes.
    pub(super) async fn read_all(&self) {
        for (class, name) in CLASSES.into_iter().flat_map(|class| COUNTERS.map(|name| (class, name))) {
            for node in [0, 1] {
                let operation = Operation::Read;
                let credential = Credential::None;
                let read = Request { number: 0, node, class, name: name.to_owned(), operation, credential };
                eventually("a read runs", TIMEOUT_SECONDS, async || self.send(read.clone()).await)
                    .await
                    .unwrap();
            }
        }
    }

    /// Waits until this many more exchanges of a kind have ended.
    pub(super) async fn until(&self, count: usize, what: &str, is_one: impl Fn(&Exchange) -> bool) {
        let start = self.exchanges.lock().unwrap().len();
        let seen =
            async || self.exchanges.lock().unwrap()[start..].iter().filter(|it| is_one(it)).count() >= count;
        eventually(what, TIMEOUT_SECONDS, seen).await.unwrap();
    }

    pub(super) async fn until_more(&self, count: usize) {
        self.until(count, "clients go on", |_| true).await;
    }
}
