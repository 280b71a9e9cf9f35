//! Where one user's share, ceiling or quota met the work of another.

use super::{
    company::{Company, READ, RESTART, change_members, leaver_findings, manuals_directory, set_active},
    customers::{self, MANAGE, Tracker, access, member, object, removal},
};
use crate::{
    help_desks::{KEEPERS_PAGE, role_in},
    integrations::{Docs, READ as READ_DOC},
};
use serde_json::{Value, json};

#[tokio::test]
async fn applications_ceiling_on_a_staff_group_stops_only_members_who_remove_themselves() {
    let docs = Docs::new().await;
    let api = &docs.api;
    let directory = manuals_directory(api).await;
    let [ines, jon, hana, kim] = ["ines", "jon", "hana", "kim"];
    let mut ids = Vec::new();
    for name in [ines, jon, hana, kim] {
        ids.push(api.user_without_token(name).await.to_string());
    }
    let employees = directory.group("Employees", &ids.iter().map(String::as_str).collect::<Vec<_>>()).await;
    docs.act_for_members_of("employees").await;
    api.grant("group:employees", &[READ], "folder:eu").await;
    api.grant("user:hana", &role_in(KEEPERS_PAGE), "global").await;
    let archive =
        json!({"scope": "folder:eu", "slug": "archived", "permissions": [READ_DOC], "binds": ["employees"]});
    docs.apply(json!([{"ceiling": archive}])).await;

    change_members(&directory, &employees, "remove", &ids[0]).await.ok(200);
    api.admin("POST", "/users/jon/offboard", json!({})).await.ok(200);
    api.by(&api.sign_in(hana).await, "POST", "/users/kim/reset-link", Value::Null).await.ok(200);
    let own = api.by(&api.sign_in(kim).await, "DELETE", "/groups/employees/members/kim", Value::Null).await;

    own.refused(403, "not_held");
    let members = api.admin("GET", "/groups/employees/members", Value::Null).await.ok(200);
    assert_eq!(members.texts("items", "username"), [hana, kim]);
}

#[tokio::test]
async fn owners_share_keeps_no_contractor_out_of_their_ceiling_and_a_refusal_says_what_is_at_stake() {
    let company = Company::new().await;
    let directory = manuals_directory(&company.api).await;
    let developers = directory.group("Developers", &[]).await;
    let contractors = directory.group("Contractors", &[]).await;
    company.api.grant("group:developers", &[RESTART], "folder:eu").await;
    let ceiling = json!({"scope": "folder:eu", "slug": "no-restart", "permissions": [RESTART], "binds": ["contractors"]});
    company.post("ada", "/ceilings", ceiling).await.ok(200);
    company.give_role("head", "group:contractors", "viewer", "server:s1").await.ok(201);
    let hire = async |name: &str| {
        let user = directory.user(name).await;
        change_members(&directory, &developers, "add", &user).await.ok(200);
        (change_members(&directory, &contractors, "add", &user).await.status, user)
    };

    let (status, first) = hire("first@example.org").await;
    assert_eq!((status, company.can(&first, RESTART, "server:s1").await), (200, false));

    company.api.grant("group:contractors", &["minecraft.report.read"], "global").await;
    let (status, second) = hire("second@example.org").await;
    change_members(&directory, &contractors, "remove", &company.api.id_of("kim").to_string()).await.ok(200);
    let findings = company.leaver_findings().await;
    assert_eq!((status, &findings[0]["at_stake"]), (403, &json!("limits_not_applied")));
    assert_eq!(findings[0]["accounts"][0]["id"], second);
    company.add_member("ada", "contractors", &second).await.ok(200);
    assert_eq!(company.leaver_findings().await, [] as [Value; 0]);
}

#[tokio::test]
async fn removed_administrator_who_is_invited_as_a_guest_has_no_access_from_before() {
    let members = "organisation:1/members";
    for way in 0..4 {
        let tracker = Tracker::new().await;
        let team = json!({"group": {"slug": "organisation:1/team", "members": ["bob"]}});
        let share = json!({"grant": {"subject": "group:organisation:1/team", "role": "writer", "scope": "project:2"}});
        let diary =
            object("project:3", json!({"parent": "organisation:1", "owner": "bob", "inherits": false}));
        let deny = json!({"grant": {"subject": "user:bob", "permissions": [customers::READ], "scope": "task:1", "effect": "deny"}});
        let editor = [member(1, "mia"), access("mia", "writer", "project:1")];
        tracker
            .0
            .apply(json!([
                member(1, "bob"),
                access("bob", "admin", "organisation:1"),
                team,
                share,
                diary,
                deny
            ]))
            .await;
        tracker.0.apply(json!(editor)).await;
        let path = "/groups/organisation:1%2Fmembers/members/bob";
        let removed = match way {
            0 => {
                tracker
                    .0
                    .try_apply(json!([removal(json!({"member": {"group": members, "user": "bob"}}))]))
                    .await
            }
            1 => tracker.0.try_apply(json!([{"group": {"slug": members, "members": ["ann", "mia"]}}])).await,
            2 => tracker.0.send_for("ann", "DELETE", path, Value::Null).await,
            _ => tracker.0.send_for("bob", "DELETE", path, Value::Null).await,
        };
        assert!(removed.status < 300, "{}", removed.text);

        let invitation = json!([access("bob", "writer", "project:1"), member(1, "bob")]);
        tracker.guarded("mia", "project:1", invitation).await.ok(200);

        assert!(tracker.can("bob", "tracker.project.read", "project:1").await);
        for (permission, object) in [
            (MANAGE, "organisation:1"),
            ("tracker.project.read", "project:2"),
            ("tracker.project.read", "project:3"),
            (customers::READ, "task:1"),
        ] {
            assert!(!tracker.can("bob", permission, object).await, "{way}: {permission} on {object}");
        }
    }
}

#[tokio::test]
async fn admission_keeps_what_its_request_states_and_an_administrators_undo_restores_the_member() {
    let tracker = Tracker::new().await;
    let role = access("bob", "admin", "organisation:1");
    let plain_removal = removal(json!({"member": {"group": "organisation:1/members", "user": "bob"}}));
    tracker.0.apply(json!([member(1, "bob"), role])).await;

    tracker.0.apply(json!([plain_removal])).await;
    tracker.0.apply(json!([role, member(1, "bob")])).await;
    assert!(tracker.can("bob", MANAGE, "organisation:1").await);

    tracker.0.apply(json!([plain_removal])).await;
    tracker.0.api.admin("POST", "/history/undo", json!({"offset": tracker.0.api.head()})).await.ok(200);
    assert!(tracker.can("bob", MANAGE, "organisation:1").await);
}

#[tokio::test]
async fn earlier_owner_of_a_moved_project_gets_nothing_back_by_joining_its_new_customer() {
    let tracker = Tracker::new().await;
    let shared = [member(1, "bob"), member(1, "gus"), access("gus", "writer", "project:1")];
    tracker.0.apply(json!(shared)).await;
    tracker.0.apply(json!([object("project:1", json!({"owner": "bob"}))])).await;
    tracker.0.apply(json!([object("project:1", json!({"parent": "organisation:2"}))])).await;

    tracker.apply_for("zoe", json!([member(2, "bob"), member(2, "gus")])).await.ok(200);

    for user in ["bob", "gus"] {
        assert!(!tracker.can(user, customers::READ, "task:1").await, "{user}");
    }
}

#[tokio::test]
async fn application_above_its_quota_still_takes_access_away() {
    let tracker = Tracker::new().await;
    tracker.0.apply(json!([member(1, "bob"), access("bob", "admin", "organisation:1")])).await;
    let change = tracker.0.api.call("PATCH", "/integrations/tracker").by(&tracker.0.api.admin);
    change.header("if-match", "*").json(&json!({"quota": {"grants": 20}})).send().await.ok(200);
    let projects = (10..60).map(|key| object(&format!("project:{key}"), json!({"parent": "organisation:2"})));
    tracker.apply_for("zoe", projects.collect()).await.ok(200);
    let deny = |scope: &str| json!([{"grant": {"subject": "user:bob", "permissions": [customers::READ], "scope": scope, "effect": "deny"}}]);

    let mut demotion = access("bob", "writer", "organisation:1");
    tracker.apply_for("ann", json!([demotion])).await.ok(200);
    demotion["access"]["expires_at"] = json!("2100-01-01T00:00:00Z");
    tracker.apply_for("ann", json!([demotion])).await.ok(200);
    for scope in ["project:1", "project:2"] {
        tracker.apply_for("ann", deny(scope)).await.ok(200);
    }

    tracker.apply_for("ann", deny("task:1")).await.refused(409, "quota_exceeded");
    let share = tracker.0.try_apply(json!([member(1, "gus"), access("gus", "writer", "task:1")])).await;
    assert_eq!(share.refused(409, "quota_exceeded").body["field"], "changes[1].access");
}

#[tokio::test]
async fn guarded_change_and_named_parent_cross_no_customer() {
    let tracker = Tracker::new().await;
    tracker.0.apply(json!([object("project:9", json!({"parent": "folder:tracker", "owner": "yan"}))])).await;
    for (item, status) in [
        (member(1, "yan"), 404),
        (access("yan", "admin", "organisation:1"), 404),
        (access("yan", "admin", "folder:tracker"), 403),
        (access("gus", "writer", "project:9"), 200),
    ] {
        assert_eq!(tracker.guarded("yan", "project:9", json!([item])).await.status, status, "{item}");
    }
    for change in [json!({"name": "Mine"}), json!({"owner": "ann"})] {
        let reply = tracker.guarded("ann", "project:1", json!([object("organisation:1", change)])).await;
        reply.refused(403, "integration_boundary");
    }

    tracker.0.apply(json!([object("project:20", json!({"parent": "organisation:2"}))])).await;
    tracker.apply_for("ann", json!([object("task:77", json!({"parent": "project:1"}))])).await.ok(200);
    let check = json!({
        "user": "ann", "permission": customers::READ, "object": "task:77", "parent": "project:20", "private": false,
    });
    let decision = tracker.0.send("POST", "/check", check).await.ok(200).body;
    assert_eq!((&decision["allowed"], &decision["parent_differs"]), (&json!(false), &json!(true)));
}

#[tokio::test]
async fn weaker_manager_locks_out_no_administrator_of_a_customer() {
    let tracker = Tracker::new().await;
    let manager =
        [MANAGE, "core.group.read", "core.group.create", "core.group.manage", "tracker.organisation.read"];
    let on_home = |subject: &str, permissions: &[&str], effect: &str| json!({"grant": {"subject": subject, "permissions": permissions, "scope": "organisation:1", "effect": effect}});
    let group = |slug: &str, members: &[&str]| json!({"group": {"slug": format!("organisation:1/{slug}"), "members": members}});
    let admins = json!({"grant": {"subject": "group:organisation:1/admins", "role": "admin", "scope": "organisation:1"}});
    let members = ["mia", "bob", "gus"].map(|user| member(1, user));
    tracker.0.apply(json!(members)).await;
    tracker.0.apply(json!([on_home("user:mia", &manager, "allow"), group("admins", &["bob"]), admins])).await;
    let deny_to_trap = on_home("group:organisation:1/trap", &[MANAGE], "deny");

    for changes in [
        json!([on_home("user:ann", &[MANAGE], "deny")]),
        json!([group("trap", &["bob"]), deny_to_trap]),
        json!([group("trap", &[]), deny_to_trap, group("trap", &["bob"])]),
    ] {
        tracker.apply_for("mia", changes).await.refused(403, "not_held");
    }

    let harmless = json!([on_home("user:gus", &[MANAGE], "deny"), group("trap", &["gus"]), deny_to_trap]);
    tracker.apply_for("mia", harmless).await.ok(200);
    tracker.apply_for("ann", json!([on_home("user:mia", &[MANAGE], "deny")])).await.ok(200);
}

#[tokio::test]
async fn application_lifts_only_its_own_suspension_and_still_mirrors_and_erases() {
    let tracker = Tracker::new().await;
    let api = &tracker.0.api;
    let user = |key: &str, active: bool| json!({"user": {"external_id": key, "active": active}});
    tracker.0.apply(json!([member(1, "bob"), user("gus", false)])).await;
    api.admin("POST", "/users/tracker:bob/suspend", Value::Null).await.ok(200);
    api.admin("POST", "/users/tracker:mia/schedule-deletion", json!({})).await.ok(200);

    let mirrored = object("task:5", json!({"parent": "project:1", "owner": "bob"}));
    let items = json!([user("bob", false), user("bob", true)]);
    tracker.0.apply(json!([items[0]])).await;
    let reply =
        tracker.0.try_apply(json!([items[1], user("mia", true), user("gus", true), mirrored])).await.ok(200);

    let reported: Vec<&Value> =
        reply.body["results"].as_array().unwrap().iter().map(|it| &it["active"]).collect();
    assert_eq!(reported, [&json!(false), &json!(false), &Value::Null, &Value::Null]);
    tracker.0.send("POST", "/users/bob/reactivate", Value::Null).await.refused(403, "forbidden");
    assert_eq!(
        tracker.compare(json!([user("bob", true)]), false).await[0]["not_repaired"]["code"],
        "forbidden"
    );
    let findings = leaver_findings(api).await;
    assert!(
        findings.len() == 2 && findings.iter().all(|it| it["at_stake"] == "user_locked_out"),
        "{findings:?}"
    );
    let erasure = removal(json!({"user": {"external_id": "mia", "erase": true}}));
    assert_eq!(tracker.0.apply(json!([erasure])).await, ["removed"]);
}

#[tokio::test]
async fn refused_rehire_is_a_finding_until_the_directory_agrees() {
    let company = Company::new().await;
    let directory = manuals_directory(&company.api).await;
    let user = directory.user("ines@example.org").await;
    company.post("ada", &format!("/users/{user}/suspend"), Value::Null).await.ok(200);

    set_active(&directory, &user, true).await.ok(200);
    let name = json!([{"op": "replace", "path": "displayName", "value": "Ines"}]);
    directory.patch(&format!("Users/{user}"), name).await.ok(200);
    assert_eq!(company.leaver_findings().await[0]["at_stake"], "user_locked_out");

    set_active(&directory, &user, false).await.ok(200);
    assert_eq!(company.leaver_findings().await, [] as [Value; 0]);
}

#[tokio::test]
async fn application_is_told_nothing_about_other_keys_or_the_grants_of_the_platform() {
    let docs = Docs::new().await;
    let catalog = json!({"permissions": [{"key": "payroll.salary.read", "object_types": ["any"]}]});
    let other = json!({"name": "payroll", "folder": "payroll", "catalog": catalog});
    docs.api.admin("POST", "/integrations", other).await.ok(201);
    docs.api.grant("group:staff", &["core.user.suspend"], "global").await;

    for path in ["/effective", "/effective?details=true"] {
        let own = docs.send_for("alice", "POST", path, json!({"object": "doc:plan"})).await.ok(200);
        let is_foreign =
            |key: &String| ["payroll.", "minecraft.", "core.user."].iter().any(|it| key.starts_with(it));
        let keys = own.texts("permissions", "permission");
        assert!(keys.contains(&READ_DOC.to_owned()) && !keys.iter().any(is_foreign), "{keys:?}");
    }
    assert!(
        !docs
            .send_for("alice", "GET", "/objects/doc/plan", Value::Null)
            .await
            .ok(200)
            .text
            .contains("payroll")
    );
    for key in ["payroll.salary.read", "payroll.salary.guess", "core.user.suspend"] {
        let question = json!({"permission": key, "object": "doc:plan"});
        docs.send("POST", "/who-can", question).await.refused(422, "unknown_permission");
        let feed =
            docs.send("GET", &format!("/access-changes?permission={key}&folder=docs"), Value::Null).await;
        feed.refused(422, "unknown_permission");
    }
    let tracker = Tracker(docs);
    let guess =
        |key: &str| json!({"grant": {"subject": "group:staff", "permissions": [key], "scope": "global"}});
    let guesses = ["core.user.suspend", "core.user.delete"];
    assert_eq!(tracker.compare(json!(guesses.map(guess)), true).await.len(), 2);
    assert_eq!(tracker.compare(json!(guesses.map(guess).map(removal)), true).await.len(), 0);
}

#[tokio::test]
async fn supporters_objects_do_not_outlast_the_support() {
    let tracker = Tracker::new().await;
    let end = tracker.0.api.control.now().plus_seconds(3_600);
    let mut support = access("gus", "admin", "organisation:1");
    support["access"]["expires_at"] = json!(end);
    tracker.0.apply(json!([member(1, "gus"), support])).await;
    let project = |name, owner| object(name, json!({"parent": "organisation:1", "owner": owner}));
    tracker.apply_for("gus", json!([project("project:7", "gus"), project("project:8", "ann")])).await.ok(200);
    let owners_end = async |name: &str| {
        let grants = tracker.0.send("GET", &format!("/grants?scope={name}"), Value::Null).await.ok(200).body;
        grants["items"][0]["expires_at"].clone()
    };

    assert_eq!([owners_end("project:7").await, owners_end("project:8").await], [json!(end), Value::Null]);
    tracker.0.apply(json!([project("project:7", "gus")])).await;
    assert_eq!(owners_end("project:7").await, json!(end));
    tracker.0.send("POST", "/objects/project/7/transfer", json!({"owner": "gus"})).await.ok(200);
    assert_eq!(owners_end("project:7").await, Value::Null);
}

#[tokio::test]
async fn deleted_user_is_marked_in_the_lists_of_members() {
    let tracker = Tracker::new().await;
    tracker.0.apply(json!([member(1, "bob"), removal(json!({"user": {"external_id": "bob"}}))])).await;

    for list in ["members", "memberships"] {
        let path = format!("/groups/organisation:1%2Fmembers/{list}");
        let items = tracker.0.send_for("ann", "GET", &path, Value::Null).await.ok(200).body["items"].take();
        assert_eq!([&items[0]["deleted"], &items[1]["deleted"]], [&Value::Null, &json!(true)], "{items}");
    }
}

#[tokio::test]
async fn private_objects_stay_with_their_owner_and_the_response_says_so() {
    let company = Company::new().await;
    company.give_role("lead", "user:kim", "member", "folder:eu").await.ok(201);
    for owner in ["kim", "head"] {
        let diary = company.create(owner, "server", "folder:eu").await;
        company.act_on(owner, &diary, "inheritance", json!({"inherits": false})).await.ok(200);
    }
    let removal = json!({"changes": [{"leaver": {"home": "folder:eu", "user": "kim", "heir": "lead"}}]});

    for (user, path, body, warning) in [
        ("lead", "/changes", removal, "the user keeps 1 object"),
        ("head", "/objects/folder/eu/transfer", json!({"owner": "noa"}), "the earlier owner keeps 1 object"),
    ] {
        let request = json!({"method": "POST", "path": format!("/api/v1{path}"), "body": body});
        let previewed = company.post(user, "/commands/preview", request).await.ok(200).body;
        let done = company.post(user, path, body).await.ok(200).body;
        for reply in [previewed, done] {
            assert!(reply["warnings"].to_string().contains(warning), "{reply}");
        }
    }
}

#[tokio::test]
async fn owner_reviews_only_their_own_home_and_closes_only_their_own_review() {
    let company = Company::new().await;
    company.change("ada", json!({"group": {"slug": "staff", "members": ["kim"]}})).await.ok(200);
    company.give_role("ada", "group:staff", "member", "folder:eu").await.ok(201);
    let start = async |user: &str, scope: &str| {
        company.post(user, "/access-reviews", json!({"name": "Spring", "scope": scope})).await
    };
    let path_of = |review: &Value| format!("/access-reviews/{}", review["id"].as_str().unwrap());

    for (user, scope) in [("lead", "folder:eu"), ("head", "global")] {
        let refusal = start(user, scope).await.refused(403, "not_held");
        assert!(refusal.text.contains("the owner of a home"), "{}", refusal.text);
    }
    let own = path_of(&start("head", "folder:eu").await.ok(201).body);
    let others = path_of(&start("ada", "folder:eu").await.ok(201).body);

    let items = company.send("ada", "GET", &format!("{own}/items"), Value::Null).await.ok(200);
    assert_eq!(items.texts("items", "kind"), ["grant", "grant"]);
    company.post("head", &format!("{others}/close"), Value::Null).await.refused(403, "not_held");
    let closed = company.post("head", &format!("{own}/close"), Value::Null).await.ok(200).body;
    assert_eq!(closed["counts"]["unanswered"], 2);
}
