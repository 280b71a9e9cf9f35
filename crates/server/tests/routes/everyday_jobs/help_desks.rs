//! The jobs of a help desk.

use super::{Jobs, company::Company};
use crate::{
    factors::confirmation,
    help_desks::{KEEPERS_PAGE, role_in},
};
use serde_json::{Value, json};

pub(super) async fn help_desk(jobs: &mut Jobs) {
    let company = Company::new().await;
    let api = &company.api;
    company.change("ada", json!({"group": {"slug": "staff", "members": ["kim"]}})).await.ok(200);
    company.give_role("ada", "group:staff", "member", "folder:eu").await.ok(201);
    company.create("kim", "server", "folder:eu").await;
    api.user_without_token("hana").await;
    api.grant("user:hana", &role_in(KEEPERS_PAGE), "global").await;
    let hana = api.sign_in("hana").await;
    let edit = async |session: &str, user: &str, names: Value| {
        api.call("PATCH", &format!("/users/{user}"))
            .by(session)
            .header("if-match", "*")
            .json(&names)
            .send()
            .await
    };

    api.by(&hana, "POST", "/invitations", json!({"username": "sam"})).await.ok(201);
    jobs.succeeds("invite a new starter");

    let membership = json!({"changes": [{"member": {"group": "staff", "user": "sam"}}]});
    jobs.is_refused(
        "give them a colleague's groups",
        &api.by(&hana, "POST", "/changes", membership.clone()).await.refused(403, "forbidden"),
        "ask a manager of the group or an administrator to make the change",
        &company.post("ada", "/changes", membership).await,
    );

    api.by(&hana, "POST", "/users/head/reset-link", Value::Null).await.ok(200);
    jobs.succeeds("reset a department head's password");

    edit(&hana, "kim", json!({"email": "kim@example.org"})).await.ok(200);
    jobs.succeeds("correct an address");

    jobs.is_refused(
        "change a username",
        &edit(&hana, "lead", json!({"username": "lead.new"})).await.refused(403, "not_held"),
        "Ask an administrator",
        &edit(&api.admin, "lead", json!({"username": "lead.new"})).await,
    );

    let kim = api.sign_in("kim").await;
    api.by(&kim, "POST", "/user/me/factors", confirmation(api, &kim).await).await.ok(201);
    jobs.is_refused(
        "help after a lost second factor",
        &api.by(&hana, "DELETE", "/users/kim/factors", Value::Null).await.refused(403, "protected_by_factor"),
        "ask an administrator to do it",
        &api.admin("DELETE", "/users/kim/factors", Value::Null).await,
    );

    let successor = json!({"successor": "lou"});
    jobs.is_refused(
        "offboard a leaver who owns documents",
        &api.by(&hana, "POST", "/users/kim/offboard", successor.clone()).await,
        "an administrator",
        &api.admin("POST", "/users/kim/offboard", successor).await,
    );

    for action in ["suspend", "reactivate"] {
        api.by(&hana, "POST", &format!("/users/max/{action}"), Value::Null).await.ok(200);
    }
    jobs.succeeds("suspend and reactivate");
}
