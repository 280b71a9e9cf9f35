//! The jobs of a directory.

use super::{
    Jobs,
    company::{Company, READ, change_members, manuals_directory, set_active},
};
use crate::{
    help_desks::{KEEPERS_PAGE, role_in},
    scim::Provider,
    support::Api,
};
use serde_json::{Value, json};

pub(super) async fn directory(jobs: &mut Jobs) {
    let company = Company::new().await;
    let api = &company.api;
    let directory = manuals_directory(api).await;

    let first = directory.user("ines@example.org").await;
    let developers = directory.group("Developers", &[&first]).await;
    jobs.succeeds("create people and a group");

    company.give_role("ada", "group:developers", "member", "folder:eu").await.ok(201);
    let hire = directory.user("jon@example.org").await;
    change_members(&directory, &developers, "add", &hire).await.ok(200);
    assert!(company.can(&hire, READ, "server:s1").await);
    jobs.succeeds("add a hire to a group with a role on a folder");

    let note = company.create("head", "server", "folder:eu").await;
    company.act_on("head", &note, "inheritance", json!({"inherits": false})).await.ok(200);
    company.give_role("head", "group:developers", "viewer", &note).await.ok(201);
    change_members(&directory, &developers, "add", &directory.user("kai@example.org").await).await.ok(200);
    jobs.succeeds("add a hire after an employee shared with the group");

    let names = json!({"userName": "jonas@example.org", "emails": [{"value": "jonas@example.org"}]});
    directory.patch(&format!("Users/{hire}"), json!([{"op": "replace", "value": names}])).await.ok(200);
    jobs.succeeds("rename a person and change their address");

    refused_jobs(&company, &directory, [&first, &hire], jobs).await;
}

async fn refused_jobs(company: &Company, directory: &Provider<'_>, users: [&str; 2], jobs: &mut Jobs) {
    let api = &company.api;
    let [helper, leaver] = users;
    let help_desk = directory.group("Help desk", &[]).await;
    api.grant("group:help-desk", &role_in(KEEPERS_PAGE), "global").await;
    // The page on SCIM names these permissions of a help desk, which the provider needs too.
    let to_ask_why = ["core.decision.read", "core.grant.read", "core.permission.read"];
    api.grant("user:provisioning", &to_ask_why, "global").await;
    let refusal = change_members(directory, &help_desk, "add", helper).await;
    api.admin("POST", &format!("/users/{helper}/handover"), json!({"password": "a temporary password"}))
        .await
        .ok(200);
    // The group is privileged, so the change itself needs the proof of a person.
    let without_proof = change_members(directory, &help_desk, "add", helper).await.ok(403);
    assert!(
        without_proof.text.contains("An administrator has to make this change"),
        "{}",
        without_proof.text
    );
    jobs.is_refused(
        "add a person to the help desk's group",
        &refusal,
        "charter user hand-over",
        &company.add_member("ada", "help-desk", helper).await,
    );
    // The directory's next attempt finds the member there, which settles the finding.
    assert!(change_members(directory, &help_desk, "add", helper).await.status < 300);

    company.act_on("ada", "server:s2", "transfer", json!({"owner": leaver})).await.ok(200);
    jobs.is_refused(
        "deactivate and delete a leaver who owns documents",
        &directory.call("DELETE", &format!("Users/{leaver}")).send().await,
        "an administrator can offboard the user",
        &api.admin("POST", &format!("/users/{leaver}/offboard"), json!({"successor": "lou"})).await,
    );

    assert_eq!(set_active(directory, leaver, true).await.ok(200).body["active"], false);
    let findings = api.admin("GET", "/findings", Value::Null).await;
    jobs.is_refused(
        "rehire a leaver whom an administrator offboarded",
        &findings,
        "reactivate or restore them yourself",
        &api.admin("POST", &format!("/users/{leaver}/reactivate"), Value::Null).await,
    );
    assert_eq!(company.leaver_findings().await, [] as [Value; 0]);
}

/// Builds the demo company, whose groups the directory creates before the plan fills them and gives them access.
async fn provisioned_demo_company(api: &Api) -> (Provider<'_>, Vec<(String, String)>) {
    let directory = manuals_directory(api).await;
    let plan = api.admin("GET", "/demo/company", Value::Null).await.ok(200).body;
    let requests =
        plan["stages"].as_array().unwrap().iter().flat_map(|stage| stage["requests"].as_array().unwrap());
    let mut groups = Vec::new();
    for request in requests {
        let path = request["path"].as_str().unwrap();
        if path == "/groups" {
            let slug = request["body"]["slug"].as_str().unwrap();
            groups.push((slug.to_owned(), directory.group(slug, &[]).await));
            continue;
        }
        let reply = api.admin(request["method"].as_str().unwrap(), path, request["body"].clone()).await;
        assert!(reply.status < 300, "{path}: {}", reply.text);
    }
    (directory, groups)
}

#[tokio::test]
async fn directory_adds_a_member_to_each_group_of_the_demo_company_unless_the_model_keeps_a_guard() {
    let api = Api::new().await;
    let (directory, groups) = provisioned_demo_company(&api).await;
    let hire = directory.user("hire@example.org").await;

    let mut refused = Vec::new();
    for (slug, id) in &groups {
        let gives =
            api.admin("GET", &format!("/groups/{id}?details=true"), Value::Null).await.ok(200).body["gives"]
                .take();
        let listed = |member: &str| gives[member].as_array().cloned().unwrap_or_default();
        let keeps_guard = listed("grants").iter().any(|grant| grant["scope"]["kind"] == "global")
            || listed("ceilings").iter().any(|ceiling| ceiling["excepts"].to_string().contains(id))
            || !listed("eligibilities").is_empty()
            || !listed("approves").is_empty();

        let reply = change_members(&directory, id, "add", &hire).await;

        assert_eq!(reply.status, if keeps_guard { 403 } else { 200 }, "{slug}: {}", reply.text);
        refused.extend(keeps_guard.then_some(slug));
    }
    assert_eq!((groups.len(), refused.len()), (25, 6), "{refused:?}");
}
