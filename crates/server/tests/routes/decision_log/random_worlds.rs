//! On random installations, what the decision log says equals what asking the server gives.

use super::site::{DAY, HOUR, Site, recording, revocation};
use crate::{
    authzen_agreement::{KEYS, OBJECTS, RandomInstallation, USERS, grant},
    support::Api,
};
use charter_events::Subject;
use charter_testkit::{Rng, short_or_full};
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};

/// The decisions of one world in the test of explanations.
const DECISIONS_OF_WORLD: usize = 500;

struct World {
    site: Site,
    rng: Rng,
}

impl World {
    async fn new(seed: u64) -> Self {
        let clock = Arc::default();
        let api = RandomInstallation::on(Api::with_config(recording(&clock)).await, seed).await.api;
        Self { site: Site::of(api, clock).await, rng: Rng::part(seed, 40, 0) }
    }

    /// Returns different checks.
    fn questions(&mut self, count: usize) -> Vec<Value> {
        let mut questions = Vec::new();
        while questions.len() < count {
            let (kind, name) = self.rng.pick(&OBJECTS);
            let permission = self.rng.pick(&KEYS).0;
            let question = json!({"user": self.rng.pick(&USERS), "permission": permission, "object": format!("{kind}:{name}")});
            if !questions.contains(&question) {
                questions.push(question);
            }
        }
        questions
    }

    async fn ask(&self, path: &str, question: &Value) -> Value {
        self.site.api.admin("POST", path, question.clone()).await.ok(200).body
    }

    /// Asks without being recorded.
    async fn is_allowed(&self, question: &Value) -> bool {
        self.ask("/explain", question).await["decision"]["allowed"] == true
    }

    /// Returns a change that would be accepted.
    async fn change(&mut self) -> Value {
        loop {
            let change = self.any_change();
            if self.site.api.admin("POST", "/commands/preview", change.clone()).await.status == 200 {
                return change;
            }
        }
    }

    fn any_change(&mut self) -> Value {
        let rng = &mut self.rng;
        let api = &self.site.api;
        let user = rng.pick(&USERS);
        let (kind, name) = rng.pick(&OBJECTS);
        let of_others = |subject| subject != Subject::User(api.id_of("ada"));
        let grants: Vec<_> =
            api.control.policy().grants().filter(|it| of_others(it.subject)).map(|it| it.id).collect();
        match (rng.below(10), rng.any(&grants)) {
            (0..=2, Some(grant)) => revocation(grant),
            (3, _) => {
                let path = format!("/api/v1/groups/g{}/members/{user}", rng.below(2));
                json!({"method": rng.pick(&["PUT", "DELETE"]), "path": path})
            }
            (4, _) => {
                let path =
                    format!("/api/v1/users/{user}/{}", rng.pick(&["suspend", "reactivate", "reactivate"]));
                json!({"method": "POST", "path": path})
            }
            (5, _) => {
                let path = format!("/api/v1/objects/{kind}/{name}/inheritance");
                json!({"method": "POST", "path": path, "body": {"inherits": rng.percent(60)}})
            }
            _ => {
                let mut grant = grant(rng);
                if rng.percent(60) {
                    let begin = api.control.now().plus_seconds(HOUR * rng.between(1, 2) as u32);
                    grant["not_before"] = json!(begin);
                    grant["expires_at"] = json!(begin.plus_seconds(HOUR * rng.between(1, 4) as u32));
                }
                json!({"method": "POST", "path": "/api/v1/grants", "body": grant})
            }
        }
    }

    async fn make_change(&mut self) {
        let change = self.change().await;
        self.site.apply(&change).await;
    }
}

#[tokio::test]
async fn explanation_afterwards_equals_the_one_given_then() {
    let mut by_timed_grants = 0;
    for seed in 0..short_or_full(2, 100_000 / DECISIONS_OF_WORLD) {
        let mut world = World::new(seed as u64).await;
        let mut given = Vec::new();
        while given.len() < DECISIONS_OF_WORLD {
            world.make_change().await;
            if world.rng.percent(30) {
                world.site.api.control.housekeeping(false).await;
            }
            // Grants begin and end after the version's last event.
            world.site.pass(HOUR).await;
            for question in world.questions(20) {
                let decision = world.ask("/check", &question).await;
                let explanation = world.ask("/explain", &question).await;
                assert_eq!(explanation["decision"], decision);
                by_timed_grants += usize::from(explanation["grants"][0]["expires_at"].is_string());
                given.push(explanation);
            }
        }
        world.make_change().await;
        world.site.pass(DAY).await;

        let rows = world.site.all("/decisions?limit=333").await;
        assert_eq!(rows.len(), given.len());
        for (row, then) in rows.iter().rev().zip(&given) {
            assert_eq!(&world.site.why(row).await["explanation"], then, "seed {seed}");
        }
    }
    assert!(by_timed_grants > 0);
}

#[tokio::test]
async fn refused_requests_equal_asking_again_after_the_change() {
    let mut total = 0;
    for seed in 0..short_or_full(3, 40) {
        let mut world = World::new(seed as u64).await;
        let mut allowed = Vec::new();
        for _ in 0..6 {
            for question in world.questions(30) {
                if world.ask("/check", &question).await["allowed"] == true {
                    allowed.push(question);
                }
            }
            world.site.pass(HOUR / 2).await;
            let mut still_allowed = Vec::new();
            for question in &allowed {
                still_allowed.extend(world.is_allowed(question).await.then_some(question));
            }
            // Few random changes take away what was used.
            let change = match world.rng.any(&still_allowed).filter(|_| world.rng.percent(50)) {
                Some(used) => {
                    revocation(world.ask("/explain", used).await["grants"][0]["id"].as_str().unwrap())
                }
                None => world.change().await,
            };
            let foretold = world.site.refused(&world.site.api.admin, &change).await;
            world.site.apply(&change).await;

            let mut refused = BTreeMap::new();
            for question in still_allowed {
                if !world.is_allowed(question).await {
                    *refused.entry(question.to_string()).or_default() += 1;
                }
            }
            assert_eq!(counts_by_question(&foretold), refused, "seed {seed}: {change}");
            assert_eq!(foretold["requests"], refused.values().sum::<u64>());
            total += refused.len();
        }
    }
    assert!(total > 5, "{total}");
}

fn counts_by_question(refused: &Value) -> BTreeMap<String, u64> {
    let of_item = |item: &Value| {
        let object =
            ["type", "external_id"].map(|member| item["scope"]["object"][member].as_str().unwrap()).join(":");
        let question =
            json!({"user": item["user"]["username"], "permission": item["permission"], "object": object});
        (question.to_string(), item["count"].as_u64().unwrap())
    };
    refused["items"].as_array().unwrap().iter().map(of_item).collect()
}

#[tokio::test]
async fn removing_all_that_is_called_unused_changes_no_recorded_answer() {
    let mut fixed = BTreeMap::new();
    for seed in 0..short_or_full(8, 80) {
        let mut world = World::new(seed as u64).await;
        let keys = KEYS.map(|(key, _)| key);
        let wide_role =
            json!({"method": "PATCH", "path": "/api/v1/roles/reads", "body": {"permissions": keys}});
        world.site.apply(&wide_role).await;
        world.site.pass(2 * DAY).await;
        let list =
            json!({"user": world.rng.pick(&USERS), "permission": world.rng.pick(&keys), "type": "doc"});
        let effective = json!({"user": world.rng.pick(&USERS), "object": "doc:b"});
        world.ask("/allowed-objects", &list).await;
        world.ask("/effective", &effective).await;
        // A refused check is no use of a grant that would allow it later.
        let mut checks = Vec::new();
        for questions in world.questions(20).chunks(5) {
            for question in questions {
                if world.ask("/check", question).await["allowed"].as_bool().unwrap() {
                    checks.push(question.clone());
                }
            }
            world.make_change().await;
            world.site.pass(HOUR).await;
        }
        let findings = world.site.all("/findings?days=1&limit=5").await;
        let answers = async || {
            let mut answers = vec![world.ask("/allowed-objects", &list).await["objects"].take()];
            let states = world.ask("/effective", &effective).await["permissions"].take();
            answers.extend(states.as_array().unwrap().iter().map(|entry| json!(entry["state"] == "allowed")));
            for question in &checks {
                answers.push(json!(world.is_allowed(question).await));
            }
            answers
        };

        let before = answers().await;
        for kind in ["unused_grant", "unused_permissions", "deny_without_effect"] {
            for finding in findings.iter().filter(|finding| finding["kind"] == kind) {
                world.site.fix(finding).await;
                *fixed.entry(kind).or_insert(0) += 1;
            }
        }
        assert_eq!(answers().await, before, "seed {seed}");
    }
    assert_eq!(fixed.len(), 3, "{fixed:?}");
}
