//! The summary of previews and comparisons: exact numbers for every caller, and names for those who may read them.

use crate::{escalations::make_eligible, support::Api};
use serde_json::{Value, json};

const READ: &str = "minecraft.server.read";
const RESTART: &str = "minecraft.server.restart";
const LATER: &str = "2100-01-01T00:00:00Z";

/// Adds the group `team` of `u0`, `u1` and so on, and the role `player`.
async fn with_team(size: usize) -> Api {
    let api = Api::populated().await;
    api.admin("POST", "/groups", json!({"slug": "team", "name": "Team"})).await.ok(201);
    for number in 0..size {
        api.user_without_token(&format!("u{number}")).await;
        api.admin("PUT", &format!("/groups/team/members/u{number}"), Value::Null).await.ok(204);
    }
    let role = json!({"slug": "player", "name": "Player", "scope": "both", "permissions": [READ, RESTART]});
    api.admin("POST", "/roles", role).await.ok(201);
    api
}

fn change(method: &str, path: &str, body: &Value) -> Value {
    json!({"method": method, "path": format!("/api/v1{path}"), "body": body, "rows": 0})
}

fn team_on_europe() -> Value {
    json!({"subject": "group:team", "role": "player", "scope": "folder:eu"})
}

async fn preview(api: &Api, secret: &str, change: Value) -> Value {
    api.by(secret, "POST", "/commands/preview", change).await.ok(200).body
}

fn usernames(users: &Value) -> Vec<&str> {
    users["named"].as_array().unwrap().iter().map(|user| user["username"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn line_names_the_group_the_role_the_folder_and_the_exceptions() {
    let api = with_team(5).await;
    api.grant("user:u0", &[READ, RESTART], "folder:eu").await;
    api.grant("user:u1", &[RESTART], "server:s1").await;
    let mut request = change("POST", "/grants", &team_on_europe());
    request["rows"] = json!(1);

    let previewed = preview(&api, &api.admin, request).await;

    // The numbers do not come from the rows, which are cut.
    assert_eq!(previewed["complete"], false);
    let summary = &previewed["summary"];
    let numbers = ["exact", "complete", "gaining", "losing", "line_count"].map(|name| &summary[name]);
    assert_eq!(json!(numbers), json!([true, true, 4, 0, 1]));
    let line = &summary["lines"][0];
    assert_eq!(usernames(&line["users"]), ["u1", "u2", "u3", "u4"]);
    assert_eq!(line["group"]["group"]["slug"], "team");
    assert_eq!(usernames(&line["group"]["except"]), ["u0"]);
    assert_eq!(line["role"]["slug"], "player");
    assert_eq!(line["causes"][0]["kind"], "grant");
    let place = &line["places"][0];
    assert_eq!(place["scope"]["object"]["external_id"], "eu");
    assert_eq!(place["object_count"], 1);
    let exception = &place["exceptions"][0];
    assert_eq!(exception["scope"]["object"]["external_id"], "s1");
    assert_eq!(usernames(&exception["users"]), ["u1"]);
    assert_eq!(exception["permissions"], json!([RESTART]));
}

#[tokio::test]
async fn comparison_without_rows_is_paged_and_says_what_changed_access() {
    let api = with_team(3).await;
    api.admin("POST", "/grants", team_on_europe()).await.ok(201);
    let from = api.head();
    api.admin("DELETE", "/groups/team/members/u0", Value::Null).await.ok(204);
    api.grant("user:u1", &[READ], "server:s2").await;
    let compare = async |query: &str| {
        api.admin("GET", &format!("/history/diff?from={from}&{query}"), Value::Null).await
    };
    compare("rows=1").await.refused(422, "diff_too_large");
    compare("lines=11&names=1000").await.refused(400, "invalid_parameter");

    let first = compare("rows=0&lines=1").await.ok(200).body;
    let second = compare("rows=0&lines=1&lines_from=1").await.ok(200).body;

    assert_eq!(first["changes"], json!([]));
    let told = |response: &Value| {
        let summary = &response["summary"];
        let line = &summary["lines"][0];
        let numbers = [&summary["losing"], &summary["gaining"], &summary["next"]];
        json!([numbers, line["change"], usernames(&line["users"]), line["causes"][0]["kind"]])
    };
    assert_eq!(told(&first), json!([[1, 1, 1], "lost", ["u0"], "membership"]));
    assert_eq!(told(&second), json!([[1, 1, null], "gained", ["u1"], "grant"]));
}

#[tokio::test]
async fn users_and_objects_that_the_caller_may_not_see_are_only_counted() {
    let api = with_team(3).await;
    api.admin("POST", "/grants", team_on_europe()).await.ok(201);
    api.grant("user:u0", &[READ], "server:s2").await;
    let desk = api.user("desk").await;
    api.grant("user:desk", &["core.user.suspend"], "global").await;
    api.grant("user:desk", &[READ], "server:s2").await;

    let previewed = preview(&api, &desk, change("POST", "/users/u0/suspend", &Value::Null)).await;

    let summary = &previewed["summary"];
    assert_eq!(json!([summary["losing"], summary["hidden_lines"], summary["line_count"]]), json!([1, 1, 1]));
    let line = &summary["lines"][0];
    assert_eq!(line["users"], json!({"count": 1, "named": []}));
    assert_eq!(json!([line["cause_count"], line["causes"]]), json!([1, []]));
    let text = summary.to_string();
    assert!(["Europe", "team", "u0", "player"].iter().all(|name| !text.contains(name)), "{text}");
}

#[tokio::test]
async fn owner_gets_the_number_of_a_group_but_can_not_test_who_is_in_it() {
    let api = with_team(3).await;
    let owner = api.user("olga").await;
    api.grant("user:olga", &["core.grant.manage", "core.decision.read", READ], "server:s2").await;
    let share = |subject: &str| json!({"subject": subject, "permissions": [READ], "scope": "server:s2"});

    let alone = preview(&api, &owner, change("POST", "/grants", &share("group:team"))).await;
    let both = json!({"issue": [share("group:team"), share("user:u0")]});
    let together = preview(&api, &owner, change("POST", "/grants/batch", &both)).await;

    assert_eq!(alone["summary"]["gaining"], 3);
    assert_eq!(alone["summary"]["lines"][0]["users"], json!({"count": 3, "named": []}));
    assert_eq!(alone["summary"]["lines"][0]["group"], Value::Null);
    let summary = &together["summary"];
    assert_eq!(json!([summary["exact"], summary["gaining"], summary["lines"]]), json!([false, 0, []]));
}

#[tokio::test]
async fn preview_says_when_a_gain_begins_and_ends() {
    let api = with_team(2).await;
    let deny = json!({
        "subject": "user:u0", "permissions": [READ, RESTART], "scope": "folder:eu", "effect": "deny",
        "expires_at": LATER,
    });
    api.admin("POST", "/grants", deny).await.ok(201);
    api.admin("POST", "/invitations", json!({"username": "ivy"})).await.ok(201);
    api.admin("PUT", "/groups/team/members/ivy", Value::Null).await.ok(204);
    let mut grant = team_on_europe();
    grant["expires_at"] = json!("2101-01-01T00:00:00Z");

    let summary = preview(&api, &api.admin, change("POST", "/grants", &grant)).await["summary"].take();

    let year = |time: &Value| time.as_str().map(|time| time[..4].to_owned());
    let told = |line: &Value| {
        json!([line["kind"], usernames(&line["users"]), year(&line["from"]), year(&line["until"])])
    };
    let lines: Vec<Value> = summary["lines"].as_array().unwrap().iter().map(told).collect();
    let expected = json!([["access", ["u1"], null, "2101"], ["access", ["u0"], "2100", "2101"],]);
    assert_eq!(json!(lines), expected);
    assert_eq!(usernames(&summary["lines"][0]["invited"]), ["ivy"]);
    assert_eq!(summary["gaining"], 2);

    api.admin("POST", "/grants", grant).await.ok(201);
    api.admin("DELETE", "/groups/team/members/ivy", Value::Null).await.ok(204);
    let joined = preview(&api, &api.admin, change("PUT", "/groups/team/members/ivy", &Value::Null)).await;
    assert_eq!(told(&joined["summary"]["lines"][0]), json!(["access_once_accepted", ["ivy"], null, "2101"]));
    assert_eq!(joined["summary"]["gaining"], 0);
}

#[tokio::test]
async fn eligibilities_have_lines_when_users_or_objects_come_and_go() {
    let api = with_team(1).await;
    for name in ["nina", "lea"] {
        api.user_without_token(name).await;
    }
    make_eligible(&api, "fixer", ["nina", "lea"], json!({})).await;
    let mut self_service = team_on_europe();
    self_service["rules"] = json!({"approvals": 0});
    api.admin("POST", "/eligibilities", self_service).await.ok(200);
    let told = async |method: &str, path: &str, body: Value| {
        let previewed = preview(&api, &api.admin, change(method, path, &body)).await;
        let lines = previewed["summary"]["lines"].as_array().unwrap().iter();
        let told = lines.filter(|line| line["kind"] == "eligibility").map(|line| {
            let place = line["places"][0]["scope"]["object"]["external_id"].as_str().unwrap();
            format!("{} {} {place}", usernames(&line["users"]).join(","), line["change"].as_str().unwrap())
        });
        told.collect::<Vec<_>>()
    };
    assert_eq!(told("PUT", "/groups/team/members/lea", Value::Null).await, ["lea gained eu"]);
    assert_eq!(told("POST", "/users/u0/suspend", Value::Null).await, ["u0 lost eu"]);
    let moved = told("POST", "/objects/server/s2/move", json!({"parent": "folder:eu"})).await;
    assert_eq!(moved, ["nina gained s2", "u0 gained s2"]);
    assert!(told("POST", "/grants", team_on_europe()).await.is_empty());
}

#[tokio::test]
async fn preview_warns_of_a_wildcard_and_of_a_deny_without_effect() {
    let api = with_team(1).await;
    let role = json!({"slug": "all", "name": "All", "scope": "both", "permissions": ["minecraft.*"]});
    api.admin("POST", "/roles", role).await.ok(201);
    let wildcard = json!({"subject": "user:u0", "role": "all", "scope": "global"});
    let warnings = async |grant: &Value| {
        preview(&api, &api.admin, change("POST", "/grants", grant)).await["warnings"].to_string()
    };
    assert!(warnings(&wildcard).await.contains("`minecraft.*` beats every deny"));
    api.admin("POST", "/grants", wildcard).await.ok(201);
    let deny =
        json!({"subject": "user:u0", "permissions": [RESTART], "scope": "server:s1", "effect": "deny"});
    assert!(warnings(&deny).await.contains("u0 still has `minecraft."));
}

#[tokio::test]
async fn caller_learns_their_own_gain_in_a_hidden_folder_whose_objects_they_see() {
    let api = with_team(0).await;
    let nina = api.user("nina").await;
    let eligibility =
        json!({"subject": "user:nina", "role": "player", "scope": "folder:eu", "rules": {"approvals": 0}});
    api.admin("POST", "/eligibilities", eligibility).await.ok(200);
    let request = json!({"role": "player", "seconds": 60, "reason": "the lobby is down"});

    let previewed = preview(&api, &nina, change("POST", "/escalations", &request)).await;

    let line = &previewed["summary"]["lines"][0];
    assert_eq!(line["users"]["named"].as_array().unwrap().len(), 1);
    assert_eq!(line["permissions"], json!([READ, RESTART]));
    assert_eq!(
        line["places"],
        json!([{"scope": {"kind": "hidden"}, "exception_count": 0, "exceptions": []}])
    );
}

#[tokio::test]
async fn preview_names_a_moving_folder_by_its_present_path() {
    let api = with_team(1).await;
    api.admin("POST", "/grants", team_on_europe()).await.ok(201);

    let moved = change("POST", "/objects/server/s2/move", &json!({"parent": "folder:eu"}));
    let previewed = preview(&api, &api.admin, moved).await;

    let object = &previewed["summary"]["lines"][0]["places"][0]["scope"]["object"];
    assert_eq!(object["external_id"], "s2");
    assert_eq!(object.get("path"), None);
}
