//! An auditor's requests about accounts, escalations and approvals, compared with a naive model of random histories.
//! The model knows what it sent, and keeps a copy of its state after each command.

use crate::{periods::all_pages, support::Api};
use charter_testkit::{Rng, short_or_full};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const PEOPLE: [&str; 4] = ["ann", "ben", "cem", "dee"];
/// The members of the first group have the privileged role, those of the second may request it, and those of the third
/// approve that.
const GROUPS: [&str; 3] = ["desk", "on-call", "leads"];
const COMMANDS: usize = 60;

#[derive(Clone, Default)]
struct State {
    version: u64,
    status: BTreeMap<&'static str, &'static str>,
    members: BTreeSet<(&'static str, &'static str)>,
    eligibility: Option<String>,
    role_is_privileged: bool,
    /// The active escalations, each with its user.
    escalations: BTreeMap<String, &'static str>,
}

impl State {
    fn is_active(&self, user: &str) -> bool {
        self.status.get(user) == Some(&"active")
    }

    /// Returns the ways in which a user is privileged.
    fn ways(&self, user: &'static str) -> Vec<&'static str> {
        let is_in = |group| self.members.contains(&(group, user));
        let has_role = is_in("desk") || self.escalations.values().any(|holder| *holder == user);
        let is_offered = self.eligibility.is_some();
        let ways = [
            ("has", has_role),
            ("request", is_offered && is_in("on-call")),
            ("approve", is_offered && is_in("leads")),
        ];
        let counts = self.is_active(user) && self.role_is_privileged;
        ways.into_iter().filter(|(_, applies)| counts && *applies).map(|(way, _)| way).collect()
    }
}

struct Approved {
    request: String,
    approver: &'static str,
}

struct World {
    api: Api,
    tokens: BTreeMap<&'static str, String>,
    states: Vec<State>,
    approved: Vec<Approved>,
}

impl World {
    async fn random(seed: u64) -> Self {
        let api = Api::populated().await;
        let role = json!({"slug": "helper", "name": "Helper", "scope": "global", "permissions": ["core.group.create"]});
        api.admin("POST", "/roles", role).await.ok(201);
        for slug in GROUPS {
            api.admin("POST", "/groups", json!({"slug": slug, "name": slug})).await.ok(201);
        }
        api.admin("POST", "/grants", json!({"subject": "group:desk", "role": "helper", "scope": "global"}))
            .await
            .ok(201);
        let first = State { version: api.head().get(), role_is_privileged: true, ..State::default() };
        let mut world = Self { api, tokens: BTreeMap::new(), states: vec![first], approved: Vec::new() };
        let mut rng = Rng::new(seed);
        for _ in 0..COMMANDS {
            let mut state = world.states.last().unwrap().clone();
            world.change(&mut state, &mut rng).await;
            state.version = world.api.head().get();
            if world.states.last().unwrap().version < state.version {
                world.states.push(state);
            }
        }
        world
    }

    async fn change(&mut self, state: &mut State, rng: &mut Rng) {
        let api = &self.api;
        let user = *rng.pick(&PEOPLE);
        let group = *rng.pick(&GROUPS);
        if !state.status.contains_key(user) {
            self.tokens.insert(user, api.user(user).await);
            state.status.insert(user, "active");
            return;
        }
        match rng.below(20) {
            0..=7 if state.members.contains(&(group, user)) && rng.percent(50) && !has_escalation(state) => {
                api.admin("DELETE", &format!("/groups/{group}/members/{user}"), Value::Null).await.ok(204);
                state.members.remove(&(group, user));
            }
            0..=7 => {
                let added = api.admin("PUT", &format!("/groups/{group}/members/{user}"), Value::Null).await;
                state.members.extend((added.status < 300).then_some((group, user)));
            }
            8..=9 => self.change_status(state, user, rng).await,
            10..=11 if state.eligibility.is_none() => {
                let body = json!({"subject": "group:on-call", "role": "helper", "scope": "global", "rules": {"approvers": "leads"}});
                state.eligibility =
                    api.admin("POST", "/eligibilities", body).await.body["id"].as_str().map(str::to_owned);
            }
            10 if !has_escalation(state) => {
                let id = state.eligibility.take().unwrap();
                api.admin("DELETE", &format!("/eligibilities/{id}"), Value::Null).await.ok(204);
            }
            11 if rng.percent(40) || !state.role_is_privileged => {
                state.role_is_privileged = !state.role_is_privileged;
                let key = if state.role_is_privileged { "core.group.create" } else { "core.group.read" };
                api.admin("PATCH", "/roles/helper", json!({"permissions": [key]})).await.ok(200);
            }
            _ => self.escalate_or_end(state, rng).await,
        }
    }

    async fn change_status(&self, state: &mut State, user: &'static str, rng: &mut Rng) {
        let (action, status) = match state.status[user] {
            "active" if rng.percent(50) => ("suspend", "suspended"),
            "active" => ("schedule-deletion", "awaiting_deletion"),
            "suspended" => ("reactivate", "active"),
            _ => ("restore", "active"),
        };
        let body = if action == "schedule-deletion" { json!({}) } else { Value::Null };
        self.api.admin("POST", &format!("/users/{user}/{action}"), body).await.ok(200);
        state.status.insert(user, status);
        state.escalations.retain(|_, holder| *holder != user);
    }

    async fn escalate_or_end(&mut self, state: &mut State, rng: &mut Rng) {
        let api = &self.api;
        if let Some((id, _)) = state.escalations.pop_first() {
            api.admin("POST", &format!("/escalations/{id}/revoke"), json!({"reason": "Done"})).await.ok(200);
            return;
        }
        let active_in = |group| -> Vec<&'static str> {
            PEOPLE
                .into_iter()
                .filter(|it| state.is_active(it) && state.members.contains(&(group, it)))
                .collect()
        };
        let Some((user, approver)) = rng.any(&active_in("on-call")).zip(rng.any(&active_in("leads"))) else {
            return;
        };
        if user == approver || state.eligibility.is_none() {
            return;
        }
        let request = json!({"role": "helper", "seconds": 3_000, "reason": "An incident"});
        let id = api.by(&self.tokens[user], "POST", "/escalations", request).await.ok(201).body["id"].take();
        let id = id.as_str().unwrap().to_owned();
        api.by(&self.tokens[approver], "POST", &format!("/escalations/{id}/approve"), json!({}))
            .await
            .ok(200);
        state.escalations.insert(id.clone(), user);
        self.approved.push(Approved { request: id, approver });
    }

    async fn history(&self, query: &str) -> Vec<Value> {
        let page =
            self.api.admin("GET", &format!("/audit?limit=500&{query}"), Value::Null).await.ok(200).body;
        assert!(page["next"].is_null());
        page["items"].as_array().unwrap().iter().rev().cloned().collect()
    }

    /// Returns the index of the state that an offset belongs to.
    fn state_of(&self, offset: &Value) -> Option<usize> {
        Some(self.states.partition_point(|state| state.version < offset.as_u64().unwrap_or(u64::MAX)))
            .filter(|_| !offset.is_null())
    }

    async fn compare_privileged_users(&self, first: usize) -> usize {
        let mut expected = BTreeSet::new();
        for (user, way) in
            PEOPLE.into_iter().flat_map(|user| ["has", "request", "approve"].map(|way| (user, way)))
        {
            let applies =
                |index: usize| self.states.get(index).is_some_and(|it| it.ways(user).contains(&way));
            for began in (1..self.states.len()).filter(|index| applies(*index) && !applies(index - 1)) {
                let ended = (began..self.states.len()).find(|index| !applies(*index));
                if ended.is_none_or(|ended| ended > first) {
                    expected.insert(format!("{user} {way} {:?} {ended:?}", Some(began)));
                }
            }
        }
        let question = format!("permission=privileged&rows=2&from={}", self.states[first].version);
        let (periods, _) = all_pages(&self.api, &question).await;
        let found = periods.iter().filter(|it| it["user"]["username"] != "ada").map(|it| {
            let way = it["eligibility"]["lets"].as_str().unwrap_or("has");
            let [began, ended] = ["began", "ended"].map(|end| self.state_of(&it[end]["policy_version"]));
            format!("{} {way} {began:?} {ended:?}", it["user"]["username"].as_str().unwrap())
        });
        assert_eq!(found.collect::<BTreeSet<_>>(), expected);
        expected.len()
    }

    async fn compare_movements(&self) {
        let found = self.history(&format!("type=movements&from={}", self.states[0].version + 1)).await;
        let mut expected = Vec::new();
        for (index, pair) in self.states.windows(2).enumerate() {
            let groups = |state: &State, user| GROUPS.map(|group| state.members.contains(&(group, user)));
            let is_changed = |user: &&'static str| {
                pair[0].status.get(user) != pair[1].status.get(user)
                    || groups(&pair[0], *user) != groups(&pair[1], *user)
            };
            for user in PEOPLE.into_iter().filter(is_changed) {
                let left = self.states[..=index]
                    .iter()
                    .rposition(|state| state.is_active(user))
                    .map(|last| last + 1);
                expected.push(match (pair[0].is_active(user), pair[1].is_active(user)) {
                    (_, false) => format!("{user} leaver {left:?}"),
                    (false, true) => format!("{user} joiner None"),
                    (true, true) => format!("{user} mover None"),
                });
            }
        }
        let line = |entry: &Value| {
            let ending = found.iter().find(|it| it["recorded_at"] == entry["movement"]["access_ended_at"]);
            let left = ending.and_then(|it| self.state_of(&it["offset"]));
            let user = entry["user"]["username"].as_str().unwrap();
            format!("{user} {} {left:?}", entry["movement"]["kind"].as_str().unwrap())
        };
        assert_eq!(found.iter().map(line).collect::<Vec<_>>(), expected);
    }

    async fn compare_accounts(&self, state: &State) {
        let path = format!("/users?details=true&as_of={}", state.version);
        let accounts = self.api.admin("GET", &path, Value::Null).await.ok(200).body["items"].take();
        let line = |it: &Value| {
            let groups =
                GROUPS.map(|slug| it["groups"].as_array().unwrap().iter().any(|group| group["slug"] == slug));
            format!("{} {} {groups:?}", it["username"].as_str().unwrap(), it["status"].as_str().unwrap())
        };
        let found: BTreeSet<String> = accounts.as_array().unwrap().iter().skip(1).map(line).collect();
        let expected = state.status.iter().map(|(user, status)| {
            format!("{user} {status} {:?}", GROUPS.map(|group| state.members.contains(&(group, user))))
        });
        assert_eq!(found, expected.collect());
    }

    async fn compare_approvals(&self) {
        let issued = self.history(&format!("type=grant.issued&from={}", self.states[0].version + 1)).await;
        let approval =
            |it: &Value| json!([it["approval"]["request"], it["approval"]["approved_by"][0]["username"]]);
        let expected: Vec<Value> = self.approved.iter().map(|it| json!([it.request, it.approver])).collect();
        assert_eq!(issued.iter().map(approval).collect::<Vec<_>>(), expected);
        for Approved { request, .. } in &self.approved {
            let sample = self.history(&format!("q={request}")).await;
            let mut types: Vec<&str> = sample.iter().map(|it| it["type"].as_str().unwrap()).collect();
            types[4..].sort_unstable();
            let begun =
                ["escalation.requested", "escalation.approved", "grant.issued", "escalation.activated"];
            let has_ended = !self.states.last().unwrap().escalations.contains_key(request);
            let ended = ["escalation.revoked", "grant.revoked"].into_iter().filter(|_| has_ended);
            assert_eq!(types, begun.into_iter().chain(ended).collect::<Vec<_>>());
            assert!(sample.iter().all(|entry| entry["approval"]["request"] == **request));
            assert_eq!(sample[0]["approval"]["approved_by"], json!([]), "a request has no approval yet");
        }
    }
}

fn has_escalation(state: &State) -> bool {
    !state.escalations.is_empty()
}

#[tokio::test]
async fn privileged_users_movements_accounts_and_approvals_equal_those_of_the_naive_model() {
    let mut periods = 0;
    let mut approvals = 0;
    for seed in 0..short_or_full(8, 200) {
        println!("seed {seed}");
        let world = World::random(seed).await;
        let middle = Rng::new(seed).below(world.states.len());
        periods += world.compare_privileged_users(0).await + world.compare_privileged_users(middle).await;
        world.compare_movements().await;
        world.compare_accounts(&world.states[middle]).await;
        world.compare_approvals().await;
        approvals += world.approved.len();
    }
    assert!(periods > 50 && approvals > 3, "{periods} periods, {approvals} approvals");
}

#[tokio::test]
async fn request_to_an_owner_is_found_with_its_grant_and_the_review_of_that_grant() {
    let api = Api::populated().await;
    let nina = api.user("nina").await;
    api.grant("user:nina", &["minecraft.server.read"], "server:s1").await;
    let asked =
        json!({"object": "server:s1", "permissions": ["minecraft.server.restart"], "reason": "It hangs"});
    let id = api.by(&nina, "POST", "/access-requests", asked).await.ok(201).body["id"].take();
    let id = id.as_str().unwrap();
    let granted = api.admin("POST", &format!("/access-requests/{id}/grant"), json!({})).await.ok(200).body;
    let review =
        api.admin("POST", "/access-reviews", json!({"name": "Autumn", "scope": "folder:eu"})).await.ok(201);
    let review = format!("/access-reviews/{}", review.body["id"].as_str().unwrap());
    let items = api.admin("GET", &format!("{review}/items"), Value::Null).await.ok(200).body["items"].take();
    for item in items.as_array().unwrap().iter().filter(|item| item["subject"]["user"]["username"] == "nina")
    {
        api.admin("POST", &format!("{review}/answers"), json!({"keep": [item["number"]]})).await.ok(200);
    }

    let sample = api.admin("GET", &format!("/audit?q={id}"), Value::Null).await.ok(200);

    let expected =
        ["access_review.answered", "grant.issued", "access_request.granted", "access_request.opened"];
    assert_eq!(sample.texts("items", "type"), expected);
    let periods = all_pages(&api, "from=0&user=nina&permission=minecraft.server.restart").await.0;
    for approval in [&sample.body["items"][1]["approval"], &periods[0]["through"][0]["approval"]] {
        assert_eq!((&approval["request"], &approval["grant"]), (&json!(id), &granted["answer"]["grant"]));
        assert_eq!(approval["approved_by"][0]["username"], "ada");
    }
}

#[tokio::test]
async fn last_sign_in_is_that_before_the_asked_version_and_only_for_auditors() {
    let api = Api::populated().await;
    let reader = api.user("reader").await;
    api.grant("user:reader", &["core.user.read"], "global").await;
    api.set_chosen_password("reader").await;
    let before = api.head();
    api.sign_in("reader").await;
    api.user_without_token("later").await;
    let between = api.head();
    api.sign_in("reader").await;
    let last = async |secret: &str, query: &str| {
        let list = api.by(secret, "GET", &format!("/users?details=true{query}"), Value::Null).await.ok(200);
        list.body["items"][1]["last_sign_in"]
            .as_str()
            .map(|time| time.parse::<charter_events::Timestamp>().unwrap())
    };

    assert_eq!(last(&api.admin, &format!("&as_of={before}")).await, None);
    let earlier = last(&api.admin, &format!("&as_of={between}")).await;
    assert!(earlier.is_some() && earlier < last(&api.admin, "").await);
    assert_eq!(last(&reader, "").await, None);
}
