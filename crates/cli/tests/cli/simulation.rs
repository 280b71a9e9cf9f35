//! `charter system replay simulate` reads the items of `POST /changes`.

use crate::{changes::prepared, support::Home};
use serde_json::{Value, json};
use std::path::Path;

fn command(ada: &Home, data: &Path, lines: &[Value]) -> String {
    let text: Vec<String> = lines.iter().map(Value::to_string).collect();
    let file = ada.file("items.jsonl", &text.join("\n\n"));
    format!("system replay simulate {file} --data {}", data.display())
}

fn id_of(ada: &Home, user: &str) -> String {
    ada.run(&format!("user get {user} -o json")).done().json()["id"].as_str().unwrap().to_owned()
}

#[test]
fn items_build_on_each_other_and_a_refused_item_is_left_out() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    let bob = id_of(&ada, "bob");
    let lines = [
        json!({"as": id_of(&ada, "ada"), "group": {"slug": "night", "members": [bob]}}),
        json!({"role": {"slug": "ops", "permissions": ["minecraft.server.restart"]}}),
        json!({"grant": {"subject": "group:night", "role": "ops", "scope": "server:s1"}}),
        json!({"as": bob, "role": {"slug": "ops"}, "remove": true}),
    ];

    let run = ada.run(&format!("{} -o json", command(&ada, data.path(), &lines)));

    assert_eq!(run.code, 3, "{run:?}");
    assert!(run.stderr.contains("The system gives the commands without `as`"), "{run:?}");
    let result = run.json();
    let commands = result["commands"].as_array().unwrap();
    let named: Vec<Value> = commands.iter().map(|it| json!([it["line"], it["command"]])).collect();
    assert_eq!(json!(named), json!([[1, "group"], [3, "role"], [5, "grant"], [7, "remove role"]]));
    assert_eq!(commands[2]["events"][0]["type"], "grant.issued");
    assert_eq!(commands[3]["refused"]["code"], "forbidden");
    let gained = &result["changes"][0];
    assert_eq!(
        (&gained["user"]["id"], &gained["permission"]),
        (&json!(bob), &json!("minecraft.server.restart"))
    );
    assert_ne!(ada.run("group get night").code, 0);
}

#[test]
fn user_is_suspended_by_their_id() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    let line =
        json!({"as": id_of(&ada, "ada"), "user": {"external_id": id_of(&ada, "bob"), "active": false}});

    let run = ada.run(&command(&ada, data.path(), &[line])).done();

    assert!(run.stdout.starts_with("1: user: user.suspended"), "{run:?}");
    assert!(!run.stderr.contains("without `as`"), "{run:?}");
}

#[test]
fn invalid_line_is_named() {
    let data = tempfile::tempdir().unwrap();
    let (_server, ada) = prepared(data.path());
    let too_many = vec![json!({"group": {"slug": "a"}}); 10_001];
    for (lines, says) in [
        (vec![json!({"group": {}})], "line 1 is not a valid item: missing field `slug`"),
        (
            vec![json!({"group": {"slug": "a"}}), json!({"command": "group.create"})],
            "line 3 is not a valid item",
        ),
        (vec![json!({})], "exactly one of"),
        (vec![json!({"member": {"group": "a", "user": "bob"}, "remove": true})], "there is no user `bob`"),
        (
            vec![json!({"grant": {"subject": "group:a", "scope": "global"}})],
            "needs a `role` or `permissions`",
        ),
        (vec![json!({"user": {"external_id": "bob", "active": false}})], "needs the user's id"),
        (vec![json!("x".repeat(2 * 1024 * 1024))], "longer than"),
        (too_many, "at most 10000"),
    ] {
        let run = ada.run(&command(&ada, data.path(), &lines));
        assert!(run.code == 2 && run.stderr.contains(says), "{says}: {run:?}");
    }
}
