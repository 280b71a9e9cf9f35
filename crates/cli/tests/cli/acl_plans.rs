//! `charter acl` on Charter's own objects: a plan does what it shows, and says what it does not see or change.

use crate::{
    acl::{apply, demo},
    support::{Home, PASSWORD, RunResult},
};
use serde_json::{Value, json};

const NOT_SHOWN: &str = "the plan does not show what it would do";

fn declare(object: &str, settings: &str, permission: &str) -> String {
    format!("acl {{ '{object}': {settings} permissions => [{{ {permission} }}] }}\n")
}

fn plan_of(home: &Home, text: &str, flags: &str) -> Value {
    home.file("site.pp", text);
    home.run(&format!("acl plan site.pp -o json {flags}")).done().json()
}

fn apply_file(home: &Home, plan: &Value, flags: &str) -> RunResult {
    home.file("edited.json", &plan.to_string());
    home.run(&format!("acl apply edited.json {flags}"))
}

fn with(original: &Value, member: &str, value: impl Into<Value>) -> Value {
    let mut changed = original.clone();
    changed[member] = value.into();
    changed
}

/// The group has no members, so none of these steps changes who gains and loses today.
#[test]
fn steps_that_a_plan_does_not_show_are_refused() {
    let (_data, _server, home) = demo();
    home.run("group create later").done();
    home.run("grant allow group:later -p minecraft.server.stop --on server:survival").done();
    let elsewhere = plan_of(&home, &declare("server:survival", "ensure => absent,", "identity => later"), "");
    let jun = home.run("user show jun -o json").done().json()["id"].clone();
    let honest = plan_of(&home, &declare("server:lobby", "", "identity => later, rights => [read]"), "");
    let reader = &honest["steps"]["issue"][0];
    let soon = "2099-01-01T00:00:00Z";
    let administrator =
        json!({"subject": "user:jun", "scope": "global", "role": "administrator", "not_before": soon});
    let stopper = with(reader, "permissions", json!(["minecraft.server.stop"]));
    let for_jun = with(&stopper, "subject", format!("user:{}", jun.as_str().unwrap()));
    for (member, value) in [
        ("issue", json!([reader, administrator])),
        ("issue", json!([reader, with(&for_jun, "not_before", soon)])),
        ("issue", json!([reader, stopper])),
        ("issue", json!([stopper])),
        ("issue", json!([with(reader, "expires_at", soon)])),
        ("issue", json!([with(reader, "subject", "group:later")])),
        ("issue", json!([with(reader, "effect", "deny")])),
        ("issue", json!([])),
        ("revoke", elsewhere["steps"]["revoke"].clone()),
        ("inheritance", json!([{"object": reader["scope"], "inherits": true}])),
        ("inheritance", json!([{"object": "server:survival", "inherits": true}])),
    ] {
        let edited = with(&honest, "steps", with(&honest["steps"], member, value));
        apply_file(&home, &edited, "").fails(5, NOT_SHOWN);
    }
    assert_eq!(home.run("acl history -o json").done().json(), json!([]));
    apply_file(&home, &honest, "").done();
}

#[test]
fn a_plan_shows_rights_in_the_default_mapping_and_an_earlier_wording_still_applies() {
    let (_data, _server, home) = demo();
    home.file("mapping.yaml", "server: {read: [$read, minecraft.console.read]}");
    let text = declare("server:lobby", "", "identity => jun, rights => [read, '*.*.start']");
    let plan = plan_of(&home, &text, "--mapping mapping.yaml");
    assert_eq!(
        plan["changes"][0]["what"],
        "allow user:jun read, minecraft.console.read, minecraft.server.start"
    );
    let id = apply_file(&home, &plan, "-o name").done().stdout;
    home.run(&format!("acl undo {id}")).done();

    let mut earlier = plan_of(&home, &text, "--mapping mapping.yaml");
    earlier.as_object_mut().unwrap().remove("last_apply");
    earlier["changes"][0]["what"] = "allow user:jun read, *.*.start".into();
    apply_file(&home, &earlier, "").fails(5, NOT_SHOWN);
    apply_file(&home, &earlier, "--mapping mapping.yaml").done();
}

#[test]
fn a_plan_is_void_once_its_set_was_applied_on_other_objects() {
    let (_data, _server, home) = demo();
    let reader = "identity => jun, rights => [read]";
    let mut old = plan_of(&home, &declare("server:lobby", "", reader), "");
    apply(&home, &declare("server:survival", "", reader));

    apply_file(&home, &old, "").fails(5, "the set `default` was applied or undone since the plan");
    old.as_object_mut().unwrap().remove("last_apply");
    apply_file(&home, &old, "").fails(5, "the set `default` was applied or undone since the plan");
}

#[test]
fn drift_reports_what_one_apply_could_not_change() {
    let (_data, _server, home) = demo();
    let site = declare("server:lobby", "purge => true,", "identity => jun, rights => [read]");
    apply(&home, &site);
    let other =
        plan_of(&home, &declare("server:lobby", "", "identity => hugo, rights => [read]"), "--set other");
    apply_file(&home, &other, "").done();
    home.file("site.pp", &site);
    let drift = home.run("acl drift site.pp --detailed-exitcode");
    assert!(drift.fails(6, "belongs to the set `other`").stdout.contains("- allow user:hugo"));

    // Each entry has another set of keys.
    let rights = ["read", "start", "stop", "restart", "configure", "manage"];
    let mut entries = Vec::new();
    for user in ["alice", "bruno", "chiara", "dmitri", "emeka", "farah", "greta"] {
        for bits in 1..1 << rights.len() {
            let chosen = rights.iter().enumerate().filter(|(bit, _)| bits & 1 << bit != 0);
            let keys: Vec<_> = chosen.map(|(_, action)| format!("minecraft.server.{action}")).collect();
            entries.push(format!("identity => {user}, rights => [{}]", keys.join(", ")));
        }
    }
    home.file("many.pp", &declare("server:creative", "", &entries.join(" }, { ")));
    home.run("acl plan many.pp --set many").fails(5, "one apply issues at most 400 grants, not 441");
    let drift = home.run("acl drift many.pp --set many --detailed-exitcode");
    drift.fails(6, "who gains and loses is not shown: one apply issues at most 400 grants");
    assert!(drift.stdout.contains("+ allow user:greta"), "{}", drift.stdout);
}

#[test]
fn eligibilities_and_escalations_are_listed_instead_of_no_changes() {
    let (_data, server, home) = demo();
    let reader = "identity => jun, rights => [read]";
    apply(&home, &declare("server:lobby", "purge => true,", reader));
    home.file("open.pp", &declare("server:lobby", "", reader));
    home.run_with(&["user", "create", "olga", "--password-stdin"], PASSWORD).done();
    home.run("request eligibility give olga --self-service --role game-operator --on server:lobby").done();
    let olga = Home::at(&server);
    olga.run_with(&["login", "olga", "--password-stdin"], PASSWORD).done();
    olga.run("escalate --to game-operator --on server:lobby --for 10m --reason Outage").done();

    for (command, code) in [("drift site.pp", 6), ("plan site.pp", 6), ("drift open.pp", 0)] {
        let result = home.run(&format!("acl {command} --detailed-exitcode"));
        result.fails(code, "server:lobby: user:olga may escalate to role:game-operator, without approval");
        result.fails(code, "server:lobby: user:olga is escalated to role:game-operator until");
        assert!(result.stdout.starts_with("There is access by escalation"), "{}", result.stdout);
    }

    let reading =
        "core.audit.read core.grant.read core.role.read core.user.read core.group.read core.folder.read";
    let keys: String = reading.split(' ').map(|key| format!(" -p {key}")).collect();
    home.run("user create bot --kind service").done();
    home.run(&format!("grant allow bot -p minecraft.server.read -p core.permission.read{keys}")).done();
    home.file("token", &home.run("account token create drift --for bot -q").done().stdout);
    let blind = home.run("acl drift open.pp --detailed-exitcode --token-file token");
    blind.fails(6, "its eligibilities are not shown");
    assert!(blind.stdout.starts_with("Not everything could be compared"), "{}", blind.stdout);
}

#[test]
fn a_plan_names_whom_the_deny_of_a_group_does_not_stop() {
    let (_data, _server, home) = demo();
    home.run("group add builders ada").done();
    let entries = "identity => builders, rights => [execute], type => deny }, \
                   { identity => greta, rights => [execute] }, { identity => farah, rights => [read]";

    let (plan, _) = apply(&home, &declare("server:lobby", "", entries));

    let messages: Vec<_> = plan["warnings"].as_array().unwrap().iter().map(|one| &one["message"]).collect();
    let expected = [
        "the deny to group:builders does not stop user:ada: a platform-wide wildcard beats every deny",
        "the deny to group:builders does not stop user:greta: a user's own allow beats the deny of their group",
    ];
    assert_eq!(messages, expected);
    let may_stop = |user| home.run(&format!("check {user} minecraft.server.stop server:lobby")).code == 0;
    assert_eq!(["ada", "greta", "farah"].map(may_stop), [true, true, false]);
}

#[test]
fn json_files_of_a_folder_are_read_or_named() {
    let home = Home::new();
    home.file("files.sddl", "a/\nO:BAG:BAD:AI(A;OICI;FA;;;BA)\nb/\nO:BAG:BAD:AI(A;OICI;FA;;;BA)\n");
    std::fs::create_dir(home.path("set")).unwrap();
    home.file("set/a.pp", &declare("a", "", "identity => Users, rights => [read]"));
    home.file(
        "set/b.json",
        r#"{"acl": {"b": {"permissions": [{"identity": "Users", "rights": ["read"]}]}}}"#,
    );
    home.file("set/package.json", "{}");
    let plan = "acl plan set --target sddl:files.sddl --out set/plan.json -o json -q";
    // The second run finds the plan of the first.
    for _ in 0..2 {
        let result = home.run(plan).done();
        assert_eq!(result.json()["changes"][1]["path"], "/b");
        assert_eq!(result.stderr, "warning: `set/package.json` is left out: it has no member `acl`\n");
    }
    home.file("set/c.json", r#"{"acl": {"#);
    home.run(plan).fails(2, "set/c.json:");
}
