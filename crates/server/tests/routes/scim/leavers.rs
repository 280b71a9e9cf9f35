//! A refusal never keeps a leaver, a directory lifts only its own suspensions, and what is left to do is a finding.

use super::{GROUP, PROVISIONING, Provider, ScimReply, USER};
use crate::{factors, help_desks::demo_company, support::Api};
use charter_events::UserKind;
use serde_json::{Value, json};

/// A service that may not rename users who have any access, because it lacks `core.user.recover`.
pub(super) async fn directory(api: &Api) -> Provider<'_> {
    api.admin("POST", "/users", json!({"username": "scim", "kind": "service"})).await.ok(201);
    api.grant("user:scim", &PROVISIONING, "global").await;
    api.grant("user:scim", &["core.group.delete"], "global").await;
    Provider { api, token: api.token(api.id_of("scim"), None).await }
}

/// Creates Lea, shares a folder with them, and returns their path.
async fn lea(directory: &Provider<'_>) -> String {
    let id = directory.user("lea").await;
    directory.api.grant("user:lea", &["core.folder.read"], "folder:eu").await;
    format!("Users/{id}")
}

pub(super) fn set(path: &str, value: impl Into<Value>) -> Value {
    json!({"op": "Replace", "path": path, "value": value.into()})
}

fn remove(member: &str) -> Value {
    json!({"op": "remove", "path": format!("members[value eq \"{member}\"]")})
}

fn deletion_by_entra(name: &str) -> Value {
    json!([
        set("active", "False"),
        set("userName", format!("11111111222243338444555555555555{name}@example.org"))
    ])
}

pub(super) async fn status(api: &Api, user: &str) -> Value {
    api.admin("GET", &format!("/users/{user}"), Value::Null).await.ok(200).body["status"].take()
}

/// Returns the kind of each finding about leavers, with its user or group.
pub(super) async fn findings(api: &Api) -> Vec<String> {
    let list = api.admin("GET", "/findings", Value::Null).await.ok(200).body;
    let in_words = |item: &Value| {
        let about = item["user"]["username"].as_str().or(item["group"]["slug"].as_str());
        format!("{} {}", item["kind"].as_str().unwrap(), about.unwrap_or("-"))
    };
    list["leavers"]["items"].as_array().into_iter().flatten().map(in_words).collect()
}

#[tokio::test]
async fn deactivation_suspends_whatever_else_is_refused() {
    let api = Api::populated().await;
    let directory = directory(&api).await;
    let at = lea(&directory).await;
    let off = set("active", false);
    let put = |name: &str, value: Value| json!({"schemas": [USER], "userName": "lea", "active": false, name: value});
    for (message, code) in [
        (deletion_by_entra("lea"), 403),
        (json!([set("displayName", "x".repeat(500)), off]), 400),
        (json!([{"op": "move"}, off, set("shoeSize", 44)]), 400),
        (json!([{"op": "replace", "value": {"a[": 1, "active": false}}]), 400),
        (json!(vec![off.clone(); 1_001]), 400),
        (put("emails", json!([{"value": "new@example.org"}])), 403),
        (put("emails", json!([{"value": "no address"}])), 400),
        (put("userName", json!("lea.berg")), 403),
        (put("userName", Value::Null), 400),
    ] {
        let reply = if message.is_array() {
            directory.patch(&at, message).await
        } else {
            directory.send("PUT", &at, message).await
        };

        assert_eq!(reply.status, code, "{}", reply.text);
        assert!(reply.text.contains("despite this error, the user is suspended"), "{}", reply.text);
        assert_eq!(status(&api, "lea").await, "suspended");
        assert_eq!(findings(&api).await, ["refused_request lea"]);
        let back = directory.patch(&at, json!([set("active", true)])).await.ok(200);
        assert_eq!(back.body["active"], true);
        assert_eq!(back.body["userName"], "lea");
        assert!(findings(&api).await.is_empty());
    }
}

#[tokio::test]
async fn failed_precondition_and_used_key_change_nothing_and_a_retry_gets_the_refusal_again() {
    let api = Api::populated().await;
    let directory = directory(&api).await;
    let at = lea(&directory).await;
    let put = |name: Value, active: bool, header: &str, value: &str| {
        let body = json!({"schemas": [USER], "userName": name, "active": active});
        directory.call("PUT", &at).header(header, value).json(&body).send()
    };
    put(json!("lea"), true, "idempotency-key", "used").await.ok(200);
    let head = api.head();
    for name in [json!("other"), json!(7)] {
        assert!(put(name.clone(), false, "if-match", "\"1\"").await.status >= 400);
        assert!(put(name, false, "idempotency-key", "used").await.status >= 400);
    }
    directory
        .patch(&at, json!([set("active", false), set("active", true), set("userName", "other")]))
        .await
        .scim_error(403, None);
    api.unchanged_since(head);

    for _ in 0..2 {
        put(json!("other"), false, "idempotency-key", "new").await.scim_error(403, None);
        assert_eq!(status(&api, "lea").await, "suspended");
    }
}

#[tokio::test]
async fn refused_deletion_of_an_owner_suspends_and_is_a_finding_until_the_offboarding() {
    let api = Api::populated().await;
    let directory = directory(&api).await;
    let at = lea(&directory).await;
    api.admin("POST", "/objects/server/s2/transfer", json!({"owner": "lea"})).await.ok(200);

    directory.call("DELETE", &at).send().await.scim_error(409, None);

    assert_eq!(status(&api, "lea").await, "suspended");
    assert_eq!(findings(&api).await, ["owned_objects lea", "refused_request lea"]);
    let left = api.admin("POST", "/users/lea/offboard", json!({"successor": "ada"})).await.ok(200);
    assert_eq!(left.body["has_left"], true);
    assert!(findings(&api).await.is_empty());
}

#[tokio::test]
async fn leaver_whom_the_directory_may_not_stop_is_a_finding_until_they_are_stopped() {
    let api = Api::new().await;
    let directory = directory(&api).await;
    let outsider = Provider { api: &api, token: api.user("eve").await };
    let ben = api.user_without_token("ben").await.to_string();
    let at = format!("Users/{ben}");
    let group = Provider::admin(&api).await.group("Admins", &[&ben]).await;
    let grant = json!({"subject": "group:admins", "role": "administrator", "scope": "global"});
    api.admin("POST", "/grants", grant).await.ok(201);
    outsider.call("DELETE", &at).send().await.scim_error(403, None);
    assert!(findings(&api).await.is_empty());

    directory.patch(&at, json!([set("active", false)])).await.scim_error(403, None);
    directory.patch(&format!("/Groups/{group}"), json!([remove(&ben)])).await.scim_error(403, None);

    directory.patch(&at, json!([set("userName", "other")])).await.scim_error(403, None);
    directory.patch(&at, json!([set("title", "ignored")])).await.ok(200);
    assert_eq!(findings(&api).await, ["access_kept admins", "access_kept ben"]);
    api.admin("POST", "/users/ben/offboard", json!({})).await.ok(200);
    assert!(findings(&api).await.is_empty());
}

#[tokio::test]
async fn suspension_of_an_invited_user_ends_their_link() {
    let api = Api::new().await;
    let directory = directory(&api).await;
    let mut secrets = Vec::new();
    for name in ["jun", "lee"] {
        secrets.push(
            api.admin("POST", "/invitations", json!({"username": name})).await.ok(201).body["secret"].take(),
        );
    }

    directory
        .patch(&format!("Users/{}", api.id_of("jun")), json!([set("active", false)]))
        .await
        .scim_error(409, None);
    api.admin("POST", "/users/lee/suspend", Value::Null).await.refused(409, "invalid_state");

    for secret in secrets {
        let acceptance = json!({"secret": secret, "password": "a good long password"});
        api.call("POST", "/invitations/accept").json(&acceptance).send().await.refused(401, "invalid_link");
    }
}

#[tokio::test]
async fn directory_lifts_no_suspension_or_offboarding_by_another_caller() {
    let api = Api::populated().await;
    let directory = directory(&api).await;
    let at = lea(&directory).await;
    // Outside SCIM, only the external ids that a service has given show that it is a directory.
    directory
        .send("POST", "/Users", json!({"schemas": [USER], "userName": "kim", "externalId": "1"}))
        .await
        .ok(201);
    let active = json!({"schemas": [USER], "userName": "lea", "active": true});
    for was_active in [true, false] {
        for (route, body) in [("/users/lea/suspend", Value::Null), ("/users/lea/offboard", json!({}))] {
            directory.patch(&at, json!([set("active", was_active)])).await.ok(200);
            api.admin("POST", route, body).await.ok(200);

            assert_eq!(directory.send("PUT", &at, active.clone()).await.ok(200).body["active"], false);
            api.by(&directory.token, "POST", "/users/lea/reactivate", Value::Null)
                .await
                .refused(403, "forbidden");
            directory.call("DELETE", &at).send().await.ok(204);
            directory.send("POST", "/Users", active.clone()).await.scim_error(409, Some("uniqueness"));

            api.admin("POST", "/users/lea/restore", Value::Null).await.ok(200);
            api.admin("POST", "/users/lea/reactivate", Value::Null).await.ok(200);
        }
    }
    api.admin("POST", "/users/lea/schedule-deletion", json!({})).await.ok(200);
    directory.send("POST", "/Users", active).await.scim_error(409, Some("uniqueness"));
    api.by(&directory.token, "POST", "/users/lea/restore", Value::Null).await.refused(403, "forbidden");
}

#[tokio::test]
async fn help_desk_that_creates_people_and_groups_without_external_ids_still_reactivates() {
    let api = Api::populated().await;
    let bot = directory(&api).await.token;
    api.user("carl").await;
    api.by(&bot, "POST", "/groups", json!({"slug": "newsletter"})).await.ok(201);
    api.by(&bot, "POST", "/users", json!({"username": "dora"})).await.ok(201);
    api.admin("POST", "/users/carl/suspend", Value::Null).await.ok(200);

    api.by(&bot, "POST", "/users/carl/reactivate", Value::Null).await.ok(200);
}

#[tokio::test]
async fn suspension_that_arrives_together_with_a_reactivation_stays() {
    let api = Api::populated().await;
    // This service has given no external id, so only its protocol shows that it is a directory.
    let directory = directory(&api).await;
    api.user("lea").await;
    let at = format!("Users/{}", api.id_of("lea"));
    for _ in 0..10 {
        directory.patch(&at, json!([set("active", false)])).await.ok(200);

        let (suspended, reactivated) = tokio::join!(
            api.admin("POST", "/users/lea/suspend", Value::Null),
            directory.patch(&at, json!([set("active", true)])),
        );

        suspended.ok(200);
        reactivated.ok(200);
        assert_eq!(api.admin("GET", "/users/lea", Value::Null).await.ok(200).body["status"], "suspended");
        api.admin("POST", "/users/lea/reactivate", Value::Null).await.ok(200);
    }
}

#[tokio::test]
async fn password_that_a_deleted_leaver_set_stops_working_and_their_service_token_is_a_finding() {
    let api = Api::new().await;
    let directory = directory(&api).await;
    let ned = api.user("ned").await;
    api.grant("user:ned", &["core.user.create", "core.user.edit"], "global").await;
    api.admin("POST", "/users", json!({"username": "robot", "kind": "service"})).await.ok(201);
    api.issue_token(api.id_of("ned"), api.id_of("robot"), None).await;
    let credentials = |name: &str| json!({"username": name, "password": "a good long password"});
    let sign_in = |name: &str| api.call("POST", "/session").json(&credentials(name)).send();
    for name in ["jun", "lee"] {
        api.by(&ned, "POST", "/users", credentials(name)).await.ok(201);
    }
    sign_in("jun").await.ok(201);

    directory.call("DELETE", &format!("Users/{}", api.id_of("ned"))).send().await.ok(204);

    assert_eq!(sign_in("lee").await.status, 401);
    assert_eq!(findings(&api).await, ["working_tokens ned"]);
    api.admin("POST", "/users/ned/offboard", json!({})).await.ok(200);
    assert!(findings(&api).await.is_empty());
}

#[tokio::test]
async fn members_are_removed_whatever_else_is_refused() {
    let api = Api::populated().await;
    let directory = directory(&api).await;
    let leaver = directory.user("lea").await;
    let stayer = directory.user("sam").await;
    let joiner = directory.user("jun").await;
    let at = format!("/Groups/{}", directory.group("Sales", &[&stayer]).await);
    api.grant("group:sales", &["minecraft.report.read"], "global").await;
    let put = |other: &str| {
        let members = json!([{"value": stayer}, {"value": other}]);
        json!({"schemas": [GROUP], "displayName": "Sales", "members": members})
    };
    for (message, code) in [
        (json!([{"op": "add", "path": "members", "value": [{"value": joiner}]}, remove(&leaver)]), 403),
        (json!([set("displayName", ""), remove(&leaver)]), 400),
        (json!([{"op": "remove", "path": "members", "value": [{"value": "x"}, {"value": leaver}]}]), 400),
        (put(&joiner), 403),
        (put("00000000-0000-7000-8000-000000000009"), 400),
    ] {
        api.admin("PUT", "/groups/sales/members/lea", Value::Null).await.ok(204);

        let reply = if message.is_array() {
            directory.patch(&at, message).await
        } else {
            directory.send("PUT", &at, message).await
        };

        assert_eq!(reply.status, code, "{}", reply.text);
        assert!(reply.text.contains("1 membership has ended"), "{}", reply.text);
        assert_eq!(directory.get(&at).await.members(), [stayer.as_str()]);
    }
    let head = api.head();
    directory
        .patch(&at, json!([set("members", json!([{"value": "sam"}]))]))
        .await
        .scim_error(400, Some("invalidValue"));
    api.unchanged_since(head);
    directory.call("DELETE", &at).send().await.scim_error(403, None);
    assert!(directory.get(&at).await.ok(200).members().is_empty());
}

#[tokio::test]
async fn more_members_are_removed_than_one_command_can_remove() {
    let api = Api::new().await;
    let directory = directory(&api).await;
    let at = format!("/Groups/{}", directory.group("Sales", &[]).await);
    let names: Vec<String> = (0..1_001).map(|number| format!("u{number}")).collect();
    for part in names.chunks(500) {
        let users = part.iter().map(|name| json!({"user": {"external_id": name, "username": name}}));
        let members = part.iter().map(|name| json!({"member": {"group": "sales", "user": name}}));
        api.admin("POST", "/changes", json!({"changes": users.chain(members).collect::<Vec<_>>()}))
            .await
            .ok(200);
    }

    let refused = directory.patch(&at, json!([set("displayName", ""), set("members", json!([]))])).await;

    assert!(refused.text.contains("1001 memberships have ended"), "{}", refused.text);
    assert!(directory.get(&at).await.ok(200).members().is_empty());
}

#[tokio::test]
async fn deleted_member_is_removed_in_every_form_and_does_not_return_to_the_group() {
    let api = Api::new().await;
    let directory = directory(&api).await;
    let id = directory.user("lea").await;
    let by_value = json!({"op": "remove", "path": "members", "value": [{"value": id}]});
    for removal in [remove(&id), by_value, set("members", json!([]))] {
        let at = format!("/Groups/{}", directory.group("Sales", &[&id]).await);
        directory.call("DELETE", &format!("Users/{id}")).send().await.ok(204);

        directory.patch(&at, json!([removal])).await.ok(200);

        api.admin("POST", "/users/lea/restore", Value::Null).await.ok(200);
        assert!(directory.get(&at).await.ok(200).members().is_empty());
    }
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn request_of_entra_suspends_every_ordinary_person_of_the_demo_company() {
    let api = demo_company().await;
    let directory = directory(&api).await;
    let policy = api.control.policy();
    let active =
        policy.users().filter(|user| user.is_active() && user.kind == UserKind::Person).map(|user| user.id);
    let people: Vec<_> = active.filter(|user| !policy.is_privileged(*user, api.control.now())).collect();
    assert_eq!(people.len(), 294);

    for id in people.iter().map(ToString::to_string) {
        let reply = directory.patch(&format!("Users/{id}"), deletion_by_entra(&id)).await;

        assert_eq!(status(&api, &id).await, "suspended", "{}", reply.text);
    }
}

#[tokio::test]
async fn new_password_during_a_leave_is_no_suspension_by_the_administrator() {
    let password = json!({"password": "a temporary sentence"});
    for (step, body, status_afterwards) in [
        ("handover", &password, "active"),
        ("credential-reset", &password, "active"),
        ("suspend", &json!({}), "suspended"),
        ("offboard", &json!({}), "suspended"),
    ] {
        let api = Api::populated().await;
        let directory = directory(&api).await;
        let at = lea(&directory).await;
        directory.patch(&at, json!([set("active", false)])).await;
        let reply = api.admin("POST", &format!("/users/lea/{step}"), body.clone()).await;
        assert!(reply.status < 300, "{step}: {}", reply.text);

        directory.patch(&at, json!([set("active", true)])).await;

        assert_eq!(status(&api, "lea").await, status_afterwards, "{step}");
    }
}

#[tokio::test]
async fn removing_a_factor_during_a_leave_is_no_suspension_by_the_administrator() {
    let api = Api::populated().await;
    let directory = directory(&api).await;
    api.user_without_token("bob").await;
    let bob = api.sign_in("bob").await;
    api.by(&bob, "POST", "/user/me/factors", factors::confirmation(&api, &bob).await).await.ok(201);
    let at = format!("Users/{}", api.id_of("bob"));
    directory.patch(&at, json!([set("active", false)])).await;
    assert_eq!(status(&api, "bob").await, "suspended");
    api.admin("DELETE", "/users/bob/factors", Value::Null).await.ok(204);

    directory.patch(&at, json!([set("active", true)])).await;

    assert_eq!(status(&api, "bob").await, "active");
}

#[tokio::test]
async fn directory_stops_a_leaver_who_may_ask_to_be_administrator() {
    let api = Api::populated().await;
    let directory = directory(&api).await;
    let bob = api.user("bob").await;
    let eligibility =
        json!({"subject": "user:bob", "role": "administrator", "scope": "global", "rules": {"approvals": 0}});
    api.admin("POST", "/eligibilities", eligibility).await.ok(200);
    let at = format!("Users/{}", api.id_of("bob"));

    for (message, code) in [(json!([set("active", false)]), 200), (deletion_by_entra("bob"), 403)] {
        assert_eq!(directory.patch(&at, message).await.status, code);
        assert_eq!(api.by(&bob, "GET", "/user/me", Value::Null).await.status, 401);
        directory.patch(&at, json!([set("active", true)])).await;
        assert_eq!(status(&api, "bob").await, "active");
    }

    // A help desk can't bring back such a user whom an administrator has suspended.
    let helper = api.user("helper").await;
    api.grant("user:helper", &["core.user.suspend", "core.user.read"], "global").await;
    api.admin("POST", "/users/bob/suspend", json!({})).await.ok(200);
    assert_eq!(api.by(&helper, "POST", "/users/bob/reactivate", json!({})).await.status, 403);
}
