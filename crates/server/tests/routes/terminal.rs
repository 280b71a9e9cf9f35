//! The sign-in of the command line through a browser. A random search compares it with a naive model, in which the
//! command line gets exactly what the browser's session has.

use crate::{
    as_of::OffsetClock,
    factors,
    support::{Api, PASSWORD},
};
use charter_control::Config;
use charter_testkit::Rng;
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

/// The example of RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
/// After one pause, a code and a proof have expired. After two pauses, a sign-in is no longer recent.
const PAUSE: Duration = Duration::from_secs(360);

pub(crate) fn confirmation(needs_proof: bool) -> Value {
    json!({"challenge": CHALLENGE, "port": 4000, "needs_proof": needs_proof})
}

/// Returns the body that exchanges the code, unless the confirmation is refused.
pub(crate) async fn confirm(api: &Api, secret: &str, needs_proof: bool) -> Option<Value> {
    let reply = api.by(secret, "POST", "/session/terminal/confirm", confirmation(needs_proof)).await;
    let location = reply.body["location"].as_str()?;
    let code = location.strip_prefix(&format!("http://127.0.0.1:4000/?state={CHALLENGE}&code=")).unwrap();
    Some(json!({"code": code, "verifier": VERIFIER}))
}

async fn exchange(api: &Api, body: &Value) -> Option<String> {
    let reply = api.call("POST", "/session/terminal").json(body).send().await;
    assert!([201, 401].contains(&reply.status), "{}", reply.text);
    reply.body["secret"].as_str().map(str::to_owned)
}

#[tokio::test]
async fn token_gets_no_code_and_a_code_gives_one_session() {
    let api = Api::new().await;
    let token = api.user("bob").await;
    api.by(&token, "POST", "/session/terminal/confirm", confirmation(false)).await.refused(409, "no_session");

    let body = confirm(&api, &api.admin, false).await.unwrap();
    api.by(body["code"].as_str().unwrap(), "GET", "/user/me", Value::Null).await.ok(401);
    let (first, second) = tokio::join!(exchange(&api, &body), exchange(&api, &body));
    assert!(first.xor(second).is_some());
    let sessions = api.admin("GET", "/user/me/sessions", Value::Null).await.ok(200);
    let ends = sessions.texts("items", "expires_at");
    assert_eq!(ends, [ends[0].as_str(); 2]);
}

#[tokio::test]
async fn sessions_that_follow_a_temporary_password_ask_for_a_new_password() {
    let api = Api::new().await;
    api.admin("POST", "/users", json!({"username": "bob", "password": PASSWORD})).await.ok(201);
    let bob = api.session("bob", PASSWORD).await;

    for (browser, must_change) in [(&bob, json!(true)), (&api.admin, Value::Null)] {
        let body = confirm(&api, browser, false).await.unwrap();
        let terminal = api.call("POST", "/session/terminal").json(&body).send().await.ok(201);
        assert_eq!(terminal.body["must_change_password"], must_change);
    }
    let proved = api.by(&bob, "POST", "/session/step-up", json!({"password": PASSWORD})).await.ok(201);
    assert_eq!(proved.body["must_change_password"], true);

    let secret = proved.body["secret"].as_str().unwrap();
    let first_factor = factors::confirmation(&api, secret).await;
    let added = api.by(secret, "POST", "/user/me/factors", first_factor).await.ok(201);
    assert_eq!(added.body["session"]["must_change_password"], true);
}

struct Session {
    secret: String,
    pauses_since_sign_in: u32,
    has_ended: bool,
}

struct Code {
    body: Value,
    session: usize,
    is_usable: bool,
}

struct Search {
    api: Api,
    clock: Arc<OffsetClock>,
    sessions: Vec<Session>,
    codes: Vec<Code>,
    exchanged_count: usize,
}

impl Search {
    async fn turn(&mut self, rng: &mut Rng) {
        let newest: Vec<usize> = (0..self.sessions.len()).rev().take(3).collect();
        let Some(index) = rng.any(&newest).filter(|_| rng.percent(90)) else {
            let secret = self.api.session("bob", PASSWORD).await;
            return self.sessions.push(Session { secret, pauses_since_sign_in: 0, has_ended: false });
        };
        let session = &mut self.sessions[index];
        match rng.below(16) {
            0 | 1 => {
                self.clock.advance(PAUSE);
                self.sessions.iter_mut().for_each(|session| session.pauses_since_sign_in += 1);
                self.codes.iter_mut().for_each(|code| code.is_usable = false);
            }
            2 => {
                let status = if session.has_ended { 401 } else { 204 };
                self.api.by(&session.secret, "DELETE", "/session", Value::Null).await.ok(status);
                session.has_ended = true;
            }
            3 => {
                self.api.admin("DELETE", "/users/bob/sessions", Value::Null).await.ok(204);
                self.sessions.iter_mut().for_each(|session| session.has_ended = true);
            }
            4..10 => {
                let needs_proof = rng.percent(30);
                let pauses_max = u32::from(!needs_proof);
                let body = confirm(&self.api, &session.secret, needs_proof).await;
                assert_eq!(body.is_some(), !session.has_ended && session.pauses_since_sign_in <= pauses_max);
                self.codes.extend(body.map(|body| Code { body, session: index, is_usable: true }));
            }
            _ => self.exchange_last_code(rng.percent(80)).await,
        }
    }

    async fn exchange_last_code(&mut self, knows_verifier: bool) {
        let Some(code) = self.codes.last_mut() else { return };
        let verifier = if knows_verifier { VERIFIER } else { CHALLENGE };
        let secret = exchange(&self.api, &json!({"code": code.body["code"], "verifier": verifier})).await;
        let Session { pauses_since_sign_in, has_ended, .. } = self.sessions[code.session];
        assert_eq!(secret.is_some(), code.is_usable && knows_verifier && !has_ended);
        code.is_usable = false;
        self.exchanged_count += usize::from(secret.is_some());
        self.sessions.extend(secret.map(|secret| Session { secret, pauses_since_sign_in, has_ended }));
    }
}

#[tokio::test]
async fn command_line_never_gets_more_than_the_session_of_the_browser_has() {
    let clock = Arc::new(OffsetClock::default());
    let mut config = Config::default();
    config.engine.clock = clock.clone();
    let api = Api::with_config(config).await;
    api.user_without_token("bob").await;
    api.set_chosen_password("bob").await;
    let mut search = Search { api, clock, sessions: Vec::new(), codes: Vec::new(), exchanged_count: 0 };
    let mut rng = Rng::part(1, 65, 0);
    for _ in 0..600 {
        search.turn(&mut rng).await;
    }
    assert!(search.exchanged_count >= 10, "{}", search.exchanged_count);
}
