//! The jobs of a team lead and of a department head.

use super::{
    Jobs,
    company::{Company, READ, RESTART},
};
use serde_json::{Value, json};

pub(super) async fn team_lead(jobs: &mut Jobs) {
    let company = Company::new().await;

    company.change("lead", json!({"group": {"slug": "eu/team", "members": ["kim", "lou"]}})).await.ok(200);
    company.give_role("lead", "group:eu/team", "member", "folder:eu").await.ok(201);
    jobs.succeeds("create the team's group, add colleagues, give it a role");

    for days in [30, 60] {
        let until = company.in_days(days);
        let grant =
            json!({"subject": "user:max", "role": "member", "scope": "folder:eu", "expires_at": until});
        company.change("lead", json!({"grant": grant})).await.ok(200);
    }
    jobs.succeeds("give a contractor 30 days, and extend them");

    let document = company.create("kim", "server", "folder:eu").await;
    company.give_role("kim", "group:eu/team", "viewer", &document).await.ok(201);
    company.add_member("lead", "eu/team", "noa").await.ok(200);
    jobs.succeeds("add a member after a colleague shared a document as viewer");

    let leaver = json!({"leaver": {"home": "folder:eu", "user": "kim", "heir": "lead"}});
    assert_eq!(company.change("lead", leaver).await.ok(200).body["results"], json!([{"outcome": "removed"}]));
    assert!(!company.can("kim", READ, &document).await);
    assert!(company.can("lead", "core.object.move", &document).await);
    jobs.succeeds("remove a member who changes teams, and take over their documents");

    let request = json!({"object": "server:s1", "permissions": [RESTART], "reason": "It hangs."});
    let opened = company.post("lou", "/access-requests", request).await.ok(201).body;
    let approval = format!("/access-requests/{}/grant", opened["id"].as_str().unwrap());
    company.post("lead", &approval, json!({})).await.ok(200);
    jobs.succeeds("approve a request");

    refused_jobs_of_team_lead(&company, jobs).await;
}

async fn refused_jobs_of_team_lead(company: &Company, jobs: &mut Jobs) {
    let until = company.in_days(14);
    let deputy =
        json!({"subject": "user:lou", "role": "team-lead", "scope": "folder:eu", "expires_at": until});
    company.post("lead", "/grants", deputy).await.ok(201);
    jobs.is_refused(
        "a deputy for two weeks adds a new starter",
        &company.add_member("lou", "eu/team", "max").await.refused(403, "outlives_holder"),
        "another user who has these permissions for long enough",
        &company.add_member("lead", "eu/team", "max").await,
    );

    let grant = company.give_role("lead", "user:kim", "member", "server:s1").await.ok(201).body;
    let revocation = format!("/grants/{}", grant["id"].as_str().unwrap());
    company.send("lead", "DELETE", &revocation, Value::Null).await.ok(204);
    let undo = json!({"offset": company.api.head()});
    let refusal = company.post("lead", "/history/undo", undo.clone()).await.refused(403, "forbidden");
    company.api.grant("user:lead", &["core.audit.read"], "global").await;
    jobs.is_refused(
        "undo their own mistaken revocation",
        &refusal,
        "to undo a change, you need it platform-wide",
        &company.post("lead", "/history/undo", undo).await,
    );
}

pub(super) async fn department_head(jobs: &mut Jobs) {
    let company = Company::new().await;

    let team = company.create("head", "folder", "folder:eu").await;
    let as_home = json!({"type": "folder", "external_id": team.split_once(':').unwrap().1, "home": true});
    jobs.is_refused(
        "create a team's folder, with a lead who manages only its group",
        &company.change("head", json!({"object": as_home})).await.refused(403, "not_held"),
        "only an administrator",
        &company.change("ada", json!({"object": as_home})).await,
    );

    let document = company.create("head", "server", "folder:eu").await;
    company.act_on("head", &document, "move", json!({"parent": team})).await.ok(200);
    jobs.succeeds("move a document between teams");

    let confidential = company.create("head", "folder", "folder:eu").await;
    company.act_on("head", &confidential, "inheritance", json!({"inherits": false})).await.ok(200);
    jobs.succeeds("make a confidential folder");

    jobs.is_refused(
        "share the handbook with all people",
        &company.give_role("head", "group:@people", "member", &document).await.refused(403, "not_held"),
        "ask an administrator to share it",
        &company.give_role("ada", "group:@people", "member", &document).await,
    );

    let review = json!({"name": "Spring", "scope": "folder:eu"});
    let started = company.post("head", "/access-reviews", review).await.ok(201).body;
    assert_eq!((&started["counts"]["waiting_for_you"], &started["can_close"]), (&json!(2), &json!(true)));
    jobs.succeeds("start a review of the department");

    let leaver = json!({"leaver": {"home": "folder:eu", "user": "head", "heir": "noa"}});
    assert_eq!(company.change("head", leaver).await.ok(200).body["results"], json!([{"outcome": "removed"}]));
    for folder in ["folder:eu", &confidential] {
        assert!(company.can("noa", "core.folder.manage", folder).await);
        assert!(!company.can("head", "core.folder.read", folder).await);
    }
    jobs.succeeds("hand the department to a successor");
}
