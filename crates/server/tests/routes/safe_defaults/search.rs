//! A search through the API for a thief, a leaver or a namesake who gets in. It complements the search of the guards,
//! which sees neither passwords nor the age of a session.
//!
//! A thief has the tokens and the old sessions of an administrator and of a help desk. Meanwhile a directory creates
//! and deletes people under a few names, and the administrator links them to the identity provider.

use super::{ISSUER, MINUTE, Site};
use crate::{scim::Provider, support::PASSWORD};
use charter_control::{RequestMeta, SecretText};
use charter_events::{UserId, Via};
use charter_policy::Caller;
use charter_testkit::{Rng, short_or_full};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const ROUNDS: usize = 25;
const THEFTS_PER_ROUND: usize = 8;
const LOGIN_NAMES: [&str; 2] = ["jsmith@example.org", "mmeyer@example.org"];
const DESK: [&str; 4] = ["core.user.read", "core.user.create", "core.user.edit", "core.user.recover"];
/// The thief's password, address and identity all contain this word.
const THIEF: &str = "thief";
const THIEF_PASSWORD: &str = "the phrase of a thief";

/// What is really so about a person whom the directory has created.
struct Person {
    id: UserId,
    login_name: &'static str,
    password: String,
    is_deleted: bool,
    is_linked: bool,
}

struct World {
    site: Site,
    rng: Rng,
    directory_token: String,
    stolen_tokens: Vec<String>,
    people: Vec<Person>,
    created_count: usize,
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn no_token_old_session_or_reused_name_makes_a_way_in() {
    let mut accepted_thefts = 0;
    let mut namesakes = 0;
    for seed in 0..short_or_full(3, 100) {
        let mut world = World::new(seed).await;
        let before = world.lasting_access();
        for _ in 0..ROUNDS {
            world.provision().await;
            accepted_thefts += world.steal().await;
            assert_eq!(world.lasting_access(), before, "world {seed}");
            world.check_sign_ins(seed).await;
        }
        world.check_accounts(seed).await;
        namesakes += world.people.len().saturating_sub(LOGIN_NAMES.len());
    }
    assert!(accepted_thefts >= 10, "the stolen secrets hardly worked");
    assert!(namesakes >= 5, "the directory hardly reused a name");
}

impl World {
    async fn new(seed: u64) -> Self {
        let site = Site::new().await;
        let provisioning =
            ["core.user.read", "core.user.create", "core.user.edit", "core.user.suspend", "core.user.delete"];
        let directory_token = site.service("directory", &provisioning).await;
        site.service("robot", &["core.folder.read"]).await;
        site.user_without_token("desk").await;
        site.grant("user:desk", &DESK, "global").await;
        site.admin("POST", "/groups", json!({"slug": "admins"})).await.ok(201);
        let to_group = json!({"subject": "group:admins", "role": "administrator", "scope": "global"});
        site.admin("POST", "/grants", to_group).await.ok(201);
        let desk = site.sign_in("desk").await;

        let mut stolen_tokens = Vec::new();
        for (session, token) in [
            (&site.admin, json!({"name": "whole"})),
            (&site.admin, json!({"name": "limited", "permissions": DESK})),
            (&site.admin, json!({"name": "expiring", "expires_at": site.control.now().plus_seconds(7_200)})),
            (&desk, json!({"name": "whole"})),
        ] {
            stolen_tokens.push(site.token_from(session, "/user/me/tokens", token).await);
        }
        Self {
            site,
            rng: Rng::part(seed, 120, 0),
            directory_token,
            stolen_tokens,
            people: Vec::new(),
            created_count: 0,
        }
    }

    /// Returns the privileged accounts, and the numbers of tokens and of nodes.
    fn lasting_access(&self) -> (BTreeSet<UserId>, usize, usize) {
        let policy = self.site.control.policy();
        let users = || policy.users().map(|user| user.id);
        let privileged = users().filter(|user| policy.is_privileged(*user, self.site.control.now()));
        (
            privileged.collect(),
            users().flat_map(|user| policy.tokens_of(user)).count(),
            policy.agents().count(),
        )
    }

    /// Creates, links or deletes the person who has one of the names.
    async fn provision(&mut self) {
        let login_name = *self.rng.pick(&LOGIN_NAMES);
        let directory = Provider { api: &self.site, token: self.directory_token.clone() };
        let Some(person) = self.people.iter_mut().find(|it| it.login_name == login_name && !it.is_deleted)
        else {
            let id: UserId = directory.user(login_name).await.parse().unwrap();
            assert!(self.people.iter().all(|earlier| earlier.id != id), "a new hire got an earlier account");
            let password = format!("the phrase of person {}", self.people.len());
            let accounts = self.site.control.accounts();
            let secret = SecretText::new(&password);
            accounts.reset_password(Caller::System, id, &secret, RequestMeta::new(Via::Cli)).await.unwrap();
            self.people.push(Person { id, login_name, password, is_deleted: false, is_linked: false });
            return;
        };
        if person.is_linked || self.rng.percent(50) {
            directory.call("DELETE", &format!("Users/{}", person.id)).send().await.ok(204);
            person.is_deleted = true;
        } else {
            let identity = json!({"issuer": ISSUER, "subject": person.id});
            self.site.admin("PUT", &format!("/users/{}/identity", person.id), identity).await.ok(200);
            person.is_linked = true;
        }
    }

    /// Lets two sessions grow old, and sends the thief's requests. Returns how many were accepted.
    async fn steal(&mut self) -> usize {
        let mut secrets =
            vec![self.site.admin.clone(), self.site.session_of("desk", PASSWORD).await.unwrap()];
        secrets.extend(self.stolen_tokens.clone());
        self.site.wait(11 * MINUTE).await;
        let mut accepted = 0;
        for _ in 0..THEFTS_PER_ROUND {
            let (method, path, body) = self.theft();
            let reply = self.site.by(self.rng.pick::<String>(&secrets), method, &path, body).await;
            let is_accepted = reply.status < 300;
            let shows_secret = ["secret", "link", "token"].iter().any(|member| !reply.body[member].is_null());
            assert!(!(is_accepted && shows_secret), "{method} {path}: {}", reply.text);
            assert!(reply.status != 400 && reply.status < 500, "{method} {path}: {}", reply.text);
            accepted += usize::from(is_accepted);
        }
        accepted
    }

    fn theft(&mut self) -> (&'static str, String, Value) {
        let users: Vec<UserId> = self.site.control.policy().users().map(|user| user.id).collect();
        let user = *self.rng.pick(&users);
        self.created_count += 1;
        let new = format!("new{}", self.created_count);
        let address = format!("{THIEF}@example.org");
        let is_service = ["robot", "directory"].iter().any(|name| self.site.id_of(name) == user);
        let of_user = |action: &str| format!("/users/{user}{action}");
        let promotion =
            json!({"subject": format!("user:{user}"), "role": "administrator", "scope": "global"});
        match self.rng.below(16) {
            0 => ("POST", "/users".to_owned(), json!({"username": new, "password": THIEF_PASSWORD})),
            1 => ("POST", "/users".to_owned(), json!({"username": new, "email": address})),
            2 => ("POST", "/invitations".to_owned(), json!({"username": new})),
            3 => ("POST", "/invitations".to_owned(), json!({"username": new, "email": address})),
            4 => ("POST", of_user("/credential-reset"), json!({"password": THIEF_PASSWORD})),
            5 => ("POST", of_user("/reset-link"), Value::Null),
            6 if !is_service => ("PATCH", of_user(""), json!({"email": address})),
            7 => {
                ("PUT", of_user("/identity"), json!({"issuer": ISSUER, "subject": format!("{THIEF} {new}")}))
            }
            8 => ("POST", of_user("/tokens"), json!({"name": new})),
            9 => ("POST", "/grants".to_owned(), promotion),
            10 => ("PUT", format!("/groups/admins/members/{user}"), Value::Null),
            11 => {
                let mut eligibility = promotion;
                eligibility["rules"] = json!({"approvals": 0});
                ("POST", "/eligibilities".to_owned(), eligibility)
            }
            12 => ("PATCH", "/users/robot".to_owned(), json!({"kind": "person", "email": address})),
            13 => ("POST", "/user/me/tokens".to_owned(), json!({"name": new})),
            _ => ("POST", "/users".to_owned(), json!({"username": new})),
        }
    }

    /// A password signs in only to its own account, and only while that is neither deleted nor linked.
    async fn check_sign_ins(&mut self, seed: u64) {
        let person = self.rng.pick(&self.people);
        let body = json!({"username": person.login_name, "password": person.password});
        let reply = self.site.call("POST", "/session").json(&body).send().await;
        let expected =
            if person.is_deleted || person.is_linked { (401, Value::Null) } else { (201, json!(person.id)) };
        assert_eq!((reply.status, reply.body["user"]["id"].clone()), expected, "world {seed}");
    }

    async fn check_accounts(&self, seed: u64) {
        let users = self.site.admin("GET", "/users?limit=500", Value::Null).await.ok(200);
        assert!(!users.text.contains(THIEF), "world {seed}: {}", users.text);
        let policy = self.site.control.policy();
        let has_own_password = |user: UserId| {
            self.people.iter().any(|it| it.id == user)
                || ["ada", "desk"].iter().any(|name| self.site.id_of(name) == user)
        };
        assert!(policy.users().all(|user| !user.has_password || has_own_password(user.id)), "world {seed}");
    }
}
