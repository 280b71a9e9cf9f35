//! An installation, the facts of its log, and the loop that sends one request and compares what is shown of it.

use super::{
    Shown, Tally,
    deeds::Deed,
    facts::{Author, Facts, KEYS, Status},
    planted,
};
use crate::support::{Api, PASSWORD, Reply};
use charter_control::{Clock, Config};
use charter_events::{Actor, Event, Offset, Timestamp, UserId};
use charter_testkit::Rng;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};
use uuid::Uuid;

#[derive(Default)]
pub(super) struct ManualClock(pub(super) AtomicU32);

impl Clock for ManualClock {
    fn now(&self) -> Timestamp {
        Timestamp::default().plus_seconds(1_780_000_000 + self.0.load(Ordering::SeqCst))
    }
}

/// A request, and the sentence that the history must have for it.
#[derive(Default)]
pub(super) struct Sent {
    /// `None` for the holder of a link.
    pub(super) caller: Option<UserId>,
    pub(super) method: &'static str,
    pub(super) path: String,
    pub(super) body: Value,
    /// `<by>` stands for the caller, `<new>` for what the request creates, and `*` for any text.
    pub(super) sentence: String,
    /// The sentence for the part of the request that is made although the whole is refused.
    pub(super) if_refused: Option<String>,
    /// The username that the request gives to a user.
    pub(super) username: String,
    /// Whether the caller signs in for the request. Otherwise the staff use their tokens.
    pub(super) signs_in: bool,
}

/// One command of the log.
pub(super) struct Logged {
    pub(super) first: Offset,
    pub(super) events: Vec<Event>,
    pub(super) before: Facts,
    pub(super) at: Timestamp,
}

/// A secret that sets a user's password.
pub(super) struct Link {
    pub(super) secret: String,
    pub(super) maker: UserId,
}

pub(super) struct World {
    pub(super) api: Api,
    pub(super) facts: Facts,
    pub(super) rng: Rng,
    pub(super) clock: Arc<ManualClock>,
    /// The first administrator, a second one, and a help desk's member. No deed is about these users.
    pub(super) staff: Vec<UserId>,
    pub(super) log: Vec<Logged>,
    /// The expected sentence of each command that the search has sent, by the command's last offset.
    pub(super) sent: BTreeMap<u64, String>,
    pub(super) links: BTreeMap<UserId, Link>,
    /// The last offsets of the commands that the server sent when time had passed.
    pub(super) of_time: Vec<u64>,
    pub(super) feed_cursor: String,
    pub(super) name_count: u32,
    tokens: BTreeMap<UserId, String>,
    pub(super) tally: Tally,
    planted: Option<Shown>,
    seed: u64,
    read_up_to: Offset,
}

pub(super) fn catalog(further_keys: u32) -> Value {
    let further = (0..further_keys).map(|number| format!("docs.doc.other{number}"));
    let keys = KEYS.map(str::to_owned).into_iter().chain(["docs.doc.manage".to_owned()]).chain(further);
    let permissions: Vec<Value> =
        keys.map(|key| json!({"key": key, "description": key, "object_types": ["doc"]})).collect();
    let doc = json!({"name": "doc", "read": KEYS[0], "create": KEYS[1], "manage": "docs.doc.manage"});
    json!({"permissions": permissions, "object_types": [doc]})
}

impl World {
    pub(super) async fn new(seed: u64, planted: Option<Shown>, tally: Tally) -> Self {
        let clock = Arc::new(ManualClock::default());
        let config = Config::default().with(|config| {
            config.engine.clock = clock.clone();
            config.engine.verify_every = None;
            // The search runs the housekeeping itself, so that a seed always gives the same world.
            config.housekeeping_every = Duration::from_secs(3_600);
        });
        let api = Api::with_config(config).await;
        let mut world = Self {
            staff: vec![api.id_of("ada")],
            facts: Facts::default(),
            rng: Rng::new(seed),
            log: Vec::new(),
            sent: BTreeMap::new(),
            links: BTreeMap::new(),
            of_time: Vec::new(),
            feed_cursor: String::new(),
            name_count: 0,
            tokens: BTreeMap::new(),
            read_up_to: Offset::ZERO,
            api,
            clock,
            tally,
            planted,
            seed,
        };
        world.api.admin("PUT", "/catalog/docs", catalog(0)).await.ok(200);
        world.read_log("ada").await;
        world.add_staff().await;
        world.start_feed().await;
        for deed in
            [Deed::RegisterUser, Deed::CreateGroup, Deed::CreateRole, Deed::CreateObject, Deed::CreateObject]
                .repeat(3)
        {
            world.send(deed).await;
        }
        world
    }

    async fn add_staff(&mut self) {
        for name in ["max", "hana"] {
            self.api.admin("POST", "/users", json!({"username": name})).await.ok(201);
            self.read_log(name).await;
            self.staff.push(self.api.id_of(name));
            let promotion =
                json!({"subject": format!("user:{name}"), "role": "administrator", "scope": "global"});
            self.api.admin("POST", "/grants", promotion).await.ok(201);
        }
        for user in self.staff.clone() {
            self.token_of(user).await;
        }
    }

    pub(super) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    pub(super) async fn take_turn(&mut self) {
        let mut choice = self.rng.below(Deed::ALL.iter().map(|deed| deed.weight()).sum());
        let is_chosen = |deed: &&Deed| choice.checked_sub(deed.weight()).map(|rest| choice = rest).is_none();
        let deed = *Deed::ALL.iter().find(is_chosen).unwrap();
        if self.send(deed).await {
            self.compare_views().await;
        }
        if self.rng.percent(3) {
            self.pass_time().await;
        }
    }

    /// Returns whether the request wrote events.
    async fn send(&mut self, deed: Deed) -> bool {
        let Some(sent) = deed.request(self) else { return false };
        self.clock.0.fetch_add(1, Ordering::SeqCst);
        let token = match sent.caller {
            Some(caller) if sent.signs_in => Some(self.new_session_of(caller).await),
            Some(caller) => Some(self.token_of(caller).await),
            None => None,
        };
        self.compare_feed().await;
        let preview = self.preview(&sent, token.as_deref()).await;
        let before = self.facts.clone();
        let logged = self.log.len();
        let reply = self.call(&sent, token.as_deref(), &sent.path, &sent.body).await;
        assert!(reply.status < 500, "world {}: {deed:?}: {}", self.seed, reply.text);
        self.read_log(&sent.username).await;
        if self.log.len() == logged {
            return false;
        }
        *self.tally.done.entry(deed).or_default() += 1;
        self.expect_sentence(&sent, &reply, logged);
        self.keep_link(&sent, &reply, logged);
        if let Some(preview) = preview.filter(|_| reply.status < 300) {
            self.compare_preview(deed, &preview, &before);
        }
        self.compare_feed().await;
        true
    }

    async fn preview(&mut self, sent: &Sent, token: Option<&str>) -> Option<Value> {
        let mut body = json!({
            "method": sent.method, "path": format!("/api/v1{}", sent.path), "rows": 0, "lines": 200, "names": 50
        });
        if !sent.body.is_null() {
            body["body"] = sent.body.clone();
        }
        // Other callers may not see all that a preview is about.
        sent.caller.filter(|caller| self.staff.contains(caller) && !sent.path.starts_with("/scim"))?;
        let reply =
            self.call(&Sent { method: "POST", ..Sent::default() }, token, "/commands/preview", &body).await;
        (reply.status == 200).then(|| self.as_shown(Shown::Preview, reply.body))
    }

    async fn call(&self, sent: &Sent, token: Option<&str>, path: &str, body: &Value) -> Reply {
        let call = self.api.call(sent.method, path);
        let reason = format!("number {}", self.log.len());
        let call = match token {
            Some(token) => call.by(token).header("if-match", "*").header("x-reason", &reason),
            None => call,
        };
        if body.is_null() { call.send().await } else { call.json(body).send().await }
    }

    /// In every fourth world, the requests that give a credential have the session or the password that they need. In
    /// the other worlds they are refused, which keeps the histories that the tests of single seeds depend on.
    pub(super) const fn gives_credentials(&self) -> bool {
        self.seed % 4 == 1
    }

    pub(super) async fn new_session_of(&mut self, user: UserId) -> String {
        let body = json!({"username": self.facts.name(user), "password": PASSWORD});
        let session = self.api.call("POST", "/session").json(&body).send().await.ok(201);
        self.read_log("").await;
        session.body["secret"].as_str().unwrap().to_owned()
    }

    /// Many deeds end a user's sessions, so a secret is tried before its use.
    async fn token_of(&mut self, user: UserId) -> String {
        if let Some(token) = self.tokens.get(&user)
            && (self.staff.contains(&user)
                || self.api.by(token, "GET", "/user/me", Value::Null).await.status == 200)
        {
            return token.clone();
        }
        // Other users sign in, because a token may not outlast any of their access.
        let token = match self.staff.contains(&user) {
            true => self.api.token(user, None).await,
            false => self.api.sign_in(self.facts.name(user)).await,
        };
        self.read_log("").await;
        self.tokens.insert(user, token.clone());
        token
    }

    fn keep_link(&mut self, sent: &Sent, reply: &Reply, logged: usize) {
        let user = self.log[logged].events.iter().find_map(|event| match event {
            Event::UserInvited(e) => Some(e.user),
            Event::CredentialSessionsEnded(e) => Some(e.user),
            _ => None,
        });
        if let (Some(user), Some(secret), Some(maker)) = (user, reply.body["secret"].as_str(), sent.caller) {
            self.links.insert(user, Link { secret: secret.to_owned(), maker });
        }
    }

    async fn pass_time(&mut self) {
        self.clock.0.fetch_add(self.rng.between(100, 3_000) as u32, Ordering::SeqCst);
        let logged = self.log.len();
        self.api.control.housekeeping(true).await;
        self.read_log("").await;
        self.of_time.extend(self.log[logged..].iter().map(Logged::last));
        self.compare_feed().await;
    }

    /// Brings the facts to the head of the log.
    pub(super) async fn read_log(&mut self, username: &str) {
        while self.read_up_to < self.api.head() {
            for stored in self.api.control.events(self.read_up_to, 1_000).await.unwrap() {
                if stored.command_index == 0 {
                    let before = self.facts.clone();
                    self.log.push(Logged {
                        first: stored.offset,
                        events: Vec::new(),
                        before,
                        at: stored.recorded_at,
                    });
                }
                let user = match stored.command.actor {
                    Actor::User(user) | Actor::Service(user) => Some(user),
                    Actor::Module(_) | Actor::System => None,
                };
                let event = stored.decode().unwrap();
                self.facts.apply(&event, &Author { user, reason: stored.command.reason.clone() }, username);
                self.log.last_mut().unwrap().events.push(event);
                self.read_up_to = stored.offset;
            }
        }
    }

    /// Asks as the first administrator.
    pub(super) async fn ask(&mut self, shown: Shown, method: &str, path: &str, body: Value) -> Value {
        let reply = self.api.by(self.administrator_token(), method, path, body).await;
        if reply.status != 200 {
            self.add_fault(shown, &format!("{path}: {}", reply.text));
        }
        self.as_shown(shown, reply.body)
    }

    pub(super) fn administrator_token(&self) -> &str {
        &self.tokens[&self.staff[0]]
    }

    pub(super) fn as_shown(&self, shown: Shown, mut answer: Value) -> Value {
        if self.planted == Some(shown) {
            planted::spoil(shown, &mut answer);
        }
        answer
    }

    pub(super) fn compare<T: PartialEq + std::fmt::Debug>(
        &mut self,
        shown: Shown,
        what: &str,
        seen: T,
        true_value: T,
    ) {
        if seen != true_value {
            self.add_fault(shown, &format!("{what} is {seen:?}, but should be {true_value:?}"));
        }
    }

    pub(super) fn add_fault(&mut self, shown: Shown, text: &str) {
        let text = format!("world {}, offset {}: {text}", self.seed, self.read_up_to);
        self.tally.faults.entry(shown).or_default().push(text);
    }

    pub(super) async fn end(mut self) -> Tally {
        self.compare_periods().await;
        self.send_rare_commands().await;
        self.compare_sentences().await;
        self.api.control.stop_tasks().await;
        self.tally
    }

    /// Returns a user who is not of the staff, and whom the search has created.
    pub(super) fn any_user(&mut self, statuses: &[Status]) -> Option<UserId> {
        let is_wanted = |(user, status): &(&UserId, &Status)| {
            statuses.contains(status) && self.facts.name(**user).starts_with('u')
        };
        let users: Vec<UserId> =
            self.facts.statuses.iter().filter(is_wanted).map(|(user, _)| *user).collect();
        self.rng.any(&users)
    }

    /// Returns an unused name. Half of the names were used before, if their holder is gone or renamed.
    pub(super) fn new_name(&mut self, prefix: &str) -> String {
        let earlier = format!("{prefix}{}", self.rng.below(self.name_count as usize + 1));
        let is_taken = self.facts.names.values().any(|it| it.reference.rsplit(':').next() == Some(&earlier));
        self.name_count += 1;
        if is_taken || self.rng.percent(50) { format!("{prefix}{}", self.name_count) } else { earlier }
    }

    /// Makes a request of one of the two administrators.
    pub(super) fn request(
        &mut self,
        method: &'static str,
        path: String,
        body: Value,
        sentence: String,
    ) -> Sent {
        let caller = Some(self.staff[self.rng.below(2)]);
        Sent { caller, method, path, body, sentence, ..Sent::default() }
    }
}

impl Logged {
    pub(super) fn last(&self) -> u64 {
        self.first.get() + self.events.len() as u64 - 1
    }
}

pub(super) fn id_in<T: From<Uuid>>(value: &Value) -> T {
    T::from(value.as_str().unwrap_or_else(|| panic!("{value} is no id")).parse().unwrap())
}

pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
