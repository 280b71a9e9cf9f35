//! Access reviews through the API: who sees what of them, previews, undo and the history.

use crate::{
    route_fixture::{PreparedRequest, RouteFixture},
    support::Api,
};
use charter_http::RouteRule;
use serde_json::{Value, json};

const RESTART: &str = "minecraft.server.restart";

/// Starts a review, and returns its id.
pub(crate) async fn start(api: &Api, scope: &str) -> String {
    let started =
        api.admin("POST", "/access-reviews", json!({"name": "Autumn", "scope": scope})).await.ok(201);
    started.body["id"].as_str().unwrap().to_owned()
}

/// Prepares a review of a server of the fixture's owner, which has one grant.
pub(crate) async fn prepare(
    fixture: &RouteFixture,
    row: &RouteRule,
    mut prepared: PreparedRequest,
) -> PreparedRequest {
    fixture.create_owned_server(prepared.n).await;
    let scope = format!("server:t{}", prepared.n);
    let action = row.path.rsplit('/').next().unwrap();
    if row.path.contains("{id}") {
        let id = start(&fixture.api, &scope).await;
        if action == "evidence" {
            fixture.api.admin("POST", &format!("/access-reviews/{id}/close"), Value::Null).await.ok(200);
        }
        prepared.set("{id}", id);
    }
    prepared.body = match (row.method, action) {
        ("POST", "access-reviews") => Some(json!({"name": "Autumn", "scope": scope})),
        ("PATCH", _) => Some(json!({"repeats": true})),
        ("POST", "answers") => Some(json!({"keep": [1]})),
        _ => None,
    };
    prepared
}

/// A review of the platform. Olga owns `s1`, on which she, noor and the group `ops` have a grant.
struct Review {
    api: Api,
    path: String,
    olga: String,
    noor: String,
}

impl Review {
    async fn new() -> Self {
        let api = Api::populated().await;
        let olga = api.user("olga").await;
        let noor = api.user("noor").await;
        api.admin("POST", "/objects/server/s1/transfer", json!({"owner": "olga"})).await.ok(200);
        api.admin("POST", "/groups", json!({"slug": "ops"})).await.ok(201);
        api.admin("PUT", "/groups/ops/members/noor", Value::Null).await.ok(204);
        api.grant("user:noor", &[RESTART], "server:s1").await;
        api.grant("user:olga", &[RESTART], "server:s1").await;
        api.grant("group:ops", &["minecraft.server.read"], "server:s1").await;
        api.grant("user:noor", &[RESTART], "server:s2").await;
        let path = format!("/access-reviews/{}", start(&api, "global").await);
        Self { api, path, olga, noor }
    }

    async fn get(&self, secret: &str, rest: &str) -> Value {
        self.api.by(secret, "GET", &format!("{}{rest}", self.path), Value::Null).await.ok(200).body
    }

    async fn olgas_item(&self, pointer: &str, name: &str) -> Value {
        let page = self.get(&self.olga, "/items").await;
        page["items"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it.pointer(pointer) == Some(&json!(name)))
            .unwrap()
            .clone()
    }

    async fn noor_can_restart(&self) -> bool {
        let question = json!({"user": "noor", "permission": RESTART, "object": "server:s1"});
        self.api.admin("POST", "/check", question).await.ok(200).body["allowed"] == true
    }
}

#[tokio::test]
async fn owner_sees_only_what_they_manage_and_after_the_close_only_their_answers() {
    let review = Review::new().await;
    let Review { api, path, olga, noor } = &review;
    let shown = review.get(olga, "").await;
    assert_eq!([&shown["counts"]["items"], &shown["counts"]["waiting_for_you"]], [3, 2]);
    assert_eq!([&shown["complete"], &shown["can_close"]], [false, false]);
    let own = review.olgas_item("/subject/user/username", "olga").await;
    assert_eq!([&own["own"], &own["can_answer"]], [true, false]);
    let of_group = review.olgas_item("/subject/group/slug", "ops").await;
    assert_eq!([own.get("reviewer"), of_group.get("members"), shown.get("left_out")], [None; 3]);
    assert_eq!(of_group["last_use"]["state"], "not_known");
    for rest in ["", "/items"] {
        api.by(noor, "GET", &format!("{path}{rest}"), Value::Null).await.refused(404, "not_found");
    }
    let without_reviewer = review.get(&api.admin, "/items?view=without_reviewer").await;
    assert_eq!(without_reviewer["items"][0]["role"]["slug"], "administrator");
    api.admin("GET", &format!("{path}/evidence"), Value::Null).await.refused(409, "invalid_state");

    api.by(olga, "POST", &format!("{path}/answers"), json!({"keep": [of_group["number"]]})).await.ok(200);
    api.admin("POST", &format!("{path}/close"), Value::Null).await.ok(200);

    let counts = &review.get(olga, "").await["counts"];
    assert_eq!([&counts["items"], &counts["kept"]], [1, 1]);
    api.by(olga, "GET", &format!("{path}/evidence"), Value::Null).await.refused(403, "forbidden");
    let evidence = review.get(&api.admin, "/evidence").await["steps"].to_string();
    assert!(evidence.contains(&api.id_of("olga").to_string()) && !evidence.contains("olga"));
}

#[tokio::test]
async fn pages_of_items_add_up_to_the_review() {
    let review = Review::new().await;
    let admin = &review.api.admin;
    let mut numbers = Vec::new();
    let mut rest = Some("/items?limit=2".to_owned());
    while let Some(next) = rest {
        let page = review.get(admin, &next).await;
        numbers.extend(page["items"].as_array().unwrap().iter().map(|it| it["number"].as_u64().unwrap()));
        rest = page["next"].as_str().map(|cursor| format!("/items?limit=2&cursor={cursor}"));
    }
    assert_eq!(numbers, [1, 2, 3, 4, 5, 6]);
    assert_eq!(
        review.get(admin, "/items?kind=membership&state=open").await["items"][0]["group"]["slug"],
        "ops"
    );
}

#[tokio::test]
async fn revocation_is_previewed_and_undone_like_any_other_and_its_answer_stays() {
    let review = Review::new().await;
    let Review { api, path, olga, .. } = &review;
    let item = review.olgas_item("/subject/user/username", "noor").await;
    let answers = json!({"revoke": [item["number"]], "note": "left the team"});
    let change = json!({"method": "POST", "path": format!("/api/v1{path}/answers"), "body": answers});
    let preview = api.by(olga, "POST", "/commands/preview", change).await.ok(200);
    assert_eq!(preview.texts("events", "type"), ["access_review.answered", "grant.revoked"]);
    assert!(review.noor_can_restart().await);

    api.by(olga, "POST", &format!("{path}/answers"), answers).await.ok(200);

    assert!(!review.noor_can_restart().await);
    let history = api.admin("GET", "/audit?type=access_review", Value::Null).await.ok(200);
    assert!(history.text.contains("kept 0 items and revoked 1 in the access review"), "{}", history.text);
    api.admin("POST", "/history/undo", json!({"offset": api.head()})).await.ok(200);
    assert!(review.noor_can_restart().await);
    let item = review.olgas_item("/subject/user/username", "noor").await;
    assert_eq!([&item["state"], &item["answer"]["note"]], ["revoked", "left the team"]);
}

#[tokio::test]
async fn start_shows_the_reviewers_and_a_revocation_warns_of_access_that_remains() {
    let api = Api::populated().await;
    let olga = api.user("olga").await;
    api.user_without_token("noor").await;
    api.admin("POST", "/objects/server/s1/transfer", json!({"owner": "olga"})).await.ok(200);
    api.grant("user:noor", &[RESTART], "server:s1").await;
    api.grant("user:noor", &[RESTART], "folder:eu").await;
    let preview =
        |path: &str, body| json!({"method": "POST", "path": format!("/api/v1{path}"), "body": body});
    let new = json!({"name": "Autumn", "scope": "server:s1", "reviewers": ["noor"]});
    let loads = api.admin("POST", "/commands/preview", preview("/access-reviews", new)).await.ok(200).body;
    let loads = loads["reviewers"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| json!([it["reviewer"]["username"], it["items"]]));
    assert_eq!(loads.collect::<Value>(), json!([["olga", 1], ["noor", 0]]));

    let review = format!("/access-reviews/{}", start(&api, "server:s1").await);
    let answers = format!("{review}/answers");
    let previewed =
        api.by(&olga, "POST", "/commands/preview", preview(&answers, json!({"revoke": [1]}))).await;
    let answered = api.by(&olga, "POST", &answers, json!({"revoke": [1]})).await;

    let warning = json!(["noor keeps some of this access, through other access that you may not see"]);
    assert_eq!([&previewed.body["warnings"], &answered.body["warnings"]], [&warning; 2]);
    assert_eq!(
        api.admin("POST", &format!("{review}/close"), Value::Null).await.body["counts"]["still_have"],
        1
    );
    let items = api.admin("GET", &format!("{review}/items"), Value::Null).await.body;
    assert_eq!(
        items["items"][0]["still_has"]["through"],
        json!([format!("a grant of {RESTART} on folder:eu")])
    );
}

#[tokio::test]
async fn owner_of_a_home_is_told_through_which_of_its_groups_access_remains() {
    let api = Api::populated().await;
    let olga = api.user("olga").await;
    api.user("noor").await;
    let home = json!({"object": {"type": "folder", "external_id": "sales", "home": true}});
    api.admin("POST", "/changes", json!({"changes": [home]})).await.ok(200);
    api.admin("POST", "/groups", json!({"slug": "sales/leads"})).await.ok(201);
    api.admin("PUT", "/groups/sales%2Fleads/members/noor", Value::Null).await.ok(204);
    api.grant("user:noor", &[RESTART], "folder:sales").await;
    api.admin("POST", "/objects/folder/sales/transfer", json!({"owner": "olga"})).await.ok(200);
    let answers = format!("/access-reviews/{}/answers", start(&api, "folder:sales").await);
    api.grant("group:sales/leads", &[RESTART], "folder:sales").await;

    let answered = api.by(&olga, "POST", &answers, json!({"revoke": [1]})).await.ok(200);

    assert!(answered.text.contains("on folder:sales to the group leads"), "{}", answered.text);
}
