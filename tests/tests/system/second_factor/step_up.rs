//! Dangerous steps demand a fresh proof, whichever route leads to them, and only if the operator says so.

use super::{
    app::AppUser,
    requests::{Expectations, NEEDS_PROOF, get, is_signed_in, post, send, text},
    site::Site,
};
use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, PASSWORD, companion, on_both_databases};
use reqwest::Method;
use serde_json::{Value, json};

on_both_databases!(ignore = "needs oathtool: make test SUITE=databases", demanded_proof_has_no_way_round,);

/// A request that takes a dangerous step.
#[derive(Debug)]
struct Step {
    method: Method,
    path: String,
    body: Option<Value>,
    if_match: Option<String>,
}

impl Step {
    fn new(method: Method, path: &str) -> Self {
        Self { method, path: format!("/api/v1{path}"), body: None, if_match: None }
    }

    fn post(path: &str, body: Value) -> Self {
        Self { body: Some(body), ..Self::new(Method::POST, path) }
    }

    fn request(&self, caller: &Caller) -> reqwest::RequestBuilder {
        let mut request = caller.request(self.method.clone(), &self.path);
        if let Some(etag) = &self.if_match {
            request = request.header("if-match", etag);
        }
        match &self.body {
            Some(body) => request.json(body),
            None => request,
        }
    }

    async fn assert_accepted(&self, caller: &Caller) {
        let response = caller.send(self.request(caller)).await.unwrap();
        assert!(response.status < 300, "{self:?}: {response:?}");
    }

    /// The refusal is that of RFC 9470.
    async fn assert_needs_proof(&self, caller: &Caller) {
        let response = self.request(caller).send().await.unwrap();
        assert_eq!(response.status(), 401, "{self:?}");
        let challenge = response.headers()["www-authenticate"].to_str().unwrap();
        assert!(challenge.contains(&format!(" error=\"{NEEDS_PROOF}\"")), "{self:?}: {challenge}");
        assert!(challenge.starts_with("Bearer ") && challenge.contains("max_age=\"300\""), "{challenge}");
        assert_eq!(response.json::<Value>().await.unwrap()["code"], NEEDS_PROOF);
    }
}

fn grant(subject: &str, role: &str) -> Value {
    json!({"subject": subject, "role": role, "scope": "global"})
}

fn eligibility(role: &str, rules: Value) -> Value {
    json!({"subject": "user:rose", "role": role, "scope": "global", "rules": rules})
}

async fn create_role(ada: &Caller, slug: &str) {
    post(ada, "/roles", json!({"slug": slug, "scope": "global", "permissions": ["core.user.read"]}))
        .await
        .accepted();
}

async fn ways_to_an_administrator(ada: &Caller) -> Vec<Step> {
    for username in ["direct", "member", "holder", "former", "mirrored"] {
        post(ada, "/users", json!({"username": username, "kind": "service"})).await.accepted();
    }
    post(ada, "/groups", json!({"slug": "admins"})).await.accepted();
    post(ada, "/grants", grant("group:admins", "administrator")).await.accepted();
    create_role(ada, "growing").await;
    post(ada, "/grants", grant("user:holder", "growing")).await.accepted();
    let former = post(ada, "/grants", grant("user:former", "administrator")).await.accepted();
    let revocation = send(ada, Method::DELETE, &format!("/grants/{}", text(&former["id"]))).await;
    let growth = Step {
        body: Some(json!({"permissions": ["*"]})),
        if_match: get(ada, "/roles/growing").await.etag,
        ..Step::new(Method::PATCH, "/roles/growing")
    };
    vec![
        Step::post("/grants", grant("user:direct", "administrator")),
        Step::new(Method::PUT, "/groups/admins/members/member"),
        growth,
        Step::post("/history/undo", json!({"offset": revocation.version.unwrap()})),
        Step::post("/changes", json!({"changes": [{"grant": grant("user:mirrored", "administrator")}]})),
    ]
}

/// Prepares one request for each demand. `rose` has to exist.
async fn dangerous_steps(site: &Site) -> Vec<Step> {
    let mut steps = ways_to_an_administrator(&site.ada).await;
    AppUser::enrol(site, &site.user("fay").await).await;
    create_role(&site.ada, "weakened").await;
    post(
        &site.ada,
        "/eligibilities",
        eligibility("weakened", json!({"requires_proof": true, "approvals": 0})),
    )
    .await
    .accepted();
    steps.extend([
        Step::post("/eligibilities", eligibility("weakened", json!({"approvals": 0}))),
        Step::new(Method::DELETE, "/users/fay/factors"),
        Step::post("/agents", json!({"name": "node-1"})),
        Step::post("/backups", json!({})),
        Step::post("/keys/rotate", json!({"keys": ["clients"]})),
        Step::post("/modules", json!({"path": companion("charter-module-acl").unwrap()})),
    ]);
    steps
}

async fn start(installation: Installation, folder: &tempfile::TempDir) -> Site {
    let path = |name: &str| folder.path().join(name).display().to_string();
    let installation = installation.with_agents(2).unwrap().with_env("CHARTER_BACKUPS", path("backups"));
    Site::start(installation.with_env("CHARTER_MODULE_FOLDER", path("modules"))).await
}

async fn demanded_proof_has_no_way_round(installation: Installation) {
    let folder = tempfile::tempdir().unwrap();
    let site = start(installation.with_env("CHARTER_STEP_UP", "all"), &folder).await;
    let escalation = EscalationUsers::create(&site).await;
    let steps = dangerous_steps(&site).await;
    let token = site.token_of(&site.ada).await;
    for step in &steps {
        step.assert_needs_proof(&token).await;
    }
    let password = json!({"password": PASSWORD});
    post(&token, "/session/step-up", password.clone()).await.refused(409, "no_session");

    let site = site.with_stale_proofs().await;
    for (server, step) in steps.iter().enumerate() {
        step.assert_needs_proof(&site.ada.with_url(site.url(server))).await;
    }
    Step::post("/user/me/factors/enrolments", json!({"kind": "code"})).assert_needs_proof(&site.ada).await;
    let preview =
        json!({"method": "POST", "path": "/api/v1/grants", "body": grant("user:direct", "administrator")});
    post(&site.ada, "/commands/preview", preview).await.accepted();
    post(&token, "/groups", json!({"slug": "harmless"})).await.accepted();
    post(&site.ada, "/grants", grant("group:harmless", "guarded")).await.accepted();
    post(&site.ada, "/session/step-up", json!({"password": "a wrong guess"}))
        .await
        .refused(403, "wrong_proof");
    steps[0].assert_needs_proof(&site.ada).await;

    let ada = site.step_up(&site.ada.with_url(site.url(1)), password).await;
    assert!(is_signed_in(&ada).await && !is_signed_in(&site.ada).await);
    escalation.check_requester_and_approver(&site).await;
    for step in &steps {
        step.assert_accepted(&ada).await;
    }
    site.stop_and_verify();
}

/// The users of an eligibility that demands a proof. The approver has a factor, and the requester has none.
struct EscalationUsers {
    requester: Caller,
    approver: AppUser,
    tokens: [Caller; 2],
}

impl EscalationUsers {
    async fn create(site: &Site) -> Self {
        let requester = site.user("rose").await;
        let approver = AppUser::enrol(site, &site.user("arno").await).await;
        create_role(&site.ada, "guarded").await;
        post(&site.ada, "/groups", json!({"slug": "approvers"})).await.accepted();
        send(&site.ada, Method::PUT, "/groups/approvers/members/arno").await.accepted();
        let rules = json!({"approvers": "approvers", "requires_proof": true});
        let given = post(&site.ada, "/eligibilities", eligibility("guarded", rules)).await.accepted();
        assert_eq!(given["rules"]["requires_proof"], true);
        let tokens = [site.token_of(&requester).await, site.token_of(&approver.session).await];
        Self { requester, approver, tokens }
    }

    /// Their proofs have to be stale.
    async fn check_requester_and_approver(mut self, site: &Site) {
        let [requesters_token, approvers_token] = &self.tokens;
        let body = json!({"role": "guarded", "seconds": 600, "reason": "the database is down"});
        let request = Step::post("/escalations", body.clone());
        request.assert_needs_proof(requesters_token).await;
        request.assert_needs_proof(&self.requester).await;
        post(&self.requester, "/escalation-dry-run", body.clone()).await.accepted();
        let requester = site.step_up(&self.requester, json!({"password": PASSWORD})).await;
        let escalation = post(&requester, "/escalations", body).await.accepted();

        let approval = Step::post(&format!("/escalations/{}/approve", text(&escalation["id"])), json!({}));
        approval.assert_needs_proof(approvers_token).await;
        approval.assert_needs_proof(&self.approver.session).await;
        assert_eq!(get(&requester, "/users").await.status, 403);
        let proof = self.approver.code_proof(site);
        approval.assert_accepted(&site.step_up(&self.approver.session, proof).await).await;
        get(&requester, "/users").await.accepted();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs oathtool: make test SUITE=databases"]
async fn with_step_up_turned_off_only_an_eligibility_demands_a_proof() {
    let folder = tempfile::tempdir().unwrap();
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_STEP_UP", "none");
    let site = start(installation, &folder).await;
    let escalation = EscalationUsers::create(&site).await;
    let steps = dangerous_steps(&site).await;
    let token = site.token_of(&site.ada).await;
    let site = site.with_stale_proofs().await;
    let protection = get(&token, "/sign-in/protection").await.accepted();
    assert!(protection["require_factor"].is_null() && protection["step_up"][0].is_null(), "{protection}");
    escalation.check_requester_and_approver(&site).await;
    for (step, caller) in steps.iter().zip([&token, &site.ada].into_iter().cycle()) {
        step.assert_accepted(caller).await;
    }
    site.sign_in(0, ADMIN, None).await.accepted();
    site.stop_and_verify();
}
