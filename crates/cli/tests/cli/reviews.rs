//! Imports of files, and access reviews.

use crate::support::{Home, RunResult, Server};
use serde_json::{Value, json};

const CATALOG: &str = "namespace: game
permissions:
  - {key: game.server.read, description: See servers, object_types: [server]}
  - {key: game.server.create, description: Create servers, object_types: [server]}
  - {key: game.server.manage, description: Manage servers, object_types: [server]}
  - {key: game.server.restart, description: Restart servers, object_types: [server]}
object_types:
  - {name: server, read: game.server.read, create: game.server.create, manage: game.server.manage}
";

fn set_up_with_catalog(server: &Server) -> Home {
    let ada = server.set_up();
    let catalog = ada.file("game.yaml", CATALOG);
    for command in [
        format!("application catalog apply {catalog}").as_str(),
        "object folder create eu",
        "object create server:s1 --in eu",
    ] {
        ada.run(command).done();
    }
    ada
}

/// Returns the outcome of each line, by its number.
fn outcomes(ran: &RunResult) -> Vec<(u64, String)> {
    let rows = ran.json();
    let rows = rows.as_array().unwrap().iter();
    rows.map(|row| (row["line"].as_u64().unwrap(), row["outcome"].as_str().unwrap().to_owned())).collect()
}

fn every_outcome_is(ran: &RunResult, outcome: &str) -> bool {
    let all = outcomes(ran);
    !all.is_empty() && all.iter().all(|(_, actual)| actual == outcome)
}

fn offset(home: &Home) -> Value {
    home.run("audit log show -o json").json()["head"].clone()
}

#[test]
fn repeated_import_changes_nothing() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = set_up_with_catalog(&server);
    let users = ada.file(
        "users.csv",
        "\u{feff}username,display_name,email\nbob,Bob,bob@example.org\nc-3,\"C, the 3rd\",\n",
    );
    let groups = json!([
        {"slug": "ops", "name": "Operations", "members": ["bob"]},
        {"slug": "ops", "members": ["bob", "c-3"]},
    ]);
    let groups = ada.file("groups.json", &groups.to_string());
    let grants = "subject,role,permissions,scope,expires_at\n\
        bob,,game.server.read game.server.restart,server:s1,\n\
        group:ops,viewer,,folder:eu,2999-01-01T00:00:00Z\n";
    let grants = ada.file("grants.csv", grants);

    let before = offset(&ada);
    let dry = ada.run(&format!("import users {users} --preview -o json"));
    assert!(every_outcome_is(&dry, "created"), "{dry:?}");
    assert!(dry.stderr.contains("users: 2 created (dry run: nothing was changed)."), "{dry:?}");
    assert_eq!(offset(&ada), before, "a dry run wrote something");

    for (what, file) in [("users", &users), ("groups", &groups), ("grants", &grants)] {
        let first = ada.run(&format!("import {what} {file} -o json"));
        assert_eq!(first.code, 0, "{first:?}");
        assert!(!every_outcome_is(&first, "unchanged"), "{first:?}");
    }
    ada.run("group members ops -q -o name").is(0, "bob\nc-3\n", "");
    ada.run("check bob game.server.restart server:s1").is(0, "yes\n", "");
    let before = offset(&ada);
    for (what, file) in [("users", &users), ("groups", &groups), ("grants", &grants)] {
        let again = ada.run(&format!("import {what} {file} -o json")).done();
        assert!(every_outcome_is(&again, "unchanged"), "{again:?}");
    }
    assert_eq!(offset(&ada), before, "an import that changes nothing wrote something");

    // Differences are reported, and only applied with `--update`.
    let users = ada.file("users.csv", "username,display_name\nbob,Robert\n");
    let result = ada.run(&format!("import users {users} -o json"));
    assert_eq!((result.code, outcomes(&result)), (5, vec![(2, "differs".to_owned())]), "{result:?}");
    assert_eq!(offset(&ada), before);
    ada.run(&format!("import users {users} --update --partial")).done();
    assert_eq!(ada.run("user get bob -o json").json()["display_name"], "Robert");
}

#[test]
fn import_is_limited_to_callers_permissions() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = set_up_with_catalog(&server);
    for command in [
        "user create bob",
        "user create mallory",
        "grant allow mallory -p core.grant.manage -p game.server.read --on server:s1",
    ] {
        ada.run(command).done();
    }
    ada.run_with(&["user", "reset-password", "mallory", "--password-stdin"], crate::support::PASSWORD).done();
    let mallory = Home::at(&server);
    let login = ["login", "mallory", "--password-stdin"];
    mallory.run_with(&login, crate::support::PASSWORD).done();
    let grants = "subject,permissions,scope\n\
        bob,game.server.read,server:s1\n\
        mallory,game.server.restart,server:s1\n\
        bob,game.server.read,folder:eu\n";
    let grants = mallory.file("grants.csv", grants);
    let ran = mallory.run(&format!("import grants {grants} -o json"));
    let expected =
        [(2, "created"), (3, "refused"), (4, "refused")].map(|(line, what)| (line, what.to_owned()));
    assert_eq!((ran.code, outcomes(&ran)), (3, expected.to_vec()), "{ran:?}");
    assert!(ran.json()[1]["detail"].as_str().unwrap().contains("game.server.restart"), "{ran:?}");
    let users = mallory.file("users.csv", "username\neve\n");
    let ran = mallory.run(&format!("import users {users} -o json"));
    assert_eq!((ran.code, every_outcome_is(&ran, "refused")), (3, true), "{ran:?}");
    // The caller is not signed in: the first line ends the import, and the others are not sent.
    let anonymous = Home::at(&server);
    let grants = anonymous.file("grants.csv", "subject,permissions\nbob,a.b.c\nbob,a.b.d\n");
    let ran = anonymous.run(&format!("import grants {grants} -o json"));
    let expected = [(2, "refused"), (3, "not tried")].map(|(line, what)| (line, what.to_owned()));
    assert_eq!((ran.code, outcomes(&ran)), (4, expected.to_vec()), "{ran:?}");
}

#[test]
fn invalid_import_file_changes_nothing() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    let before = offset(&ada);
    let users = ada.file("users.csv", "username,email\nbob,\nNot A Name,\nbob,\n");
    let ran = ada.run(&format!("import users {users} -o json"));
    let expected =
        [(2, "not tried"), (3, "invalid"), (4, "invalid")].map(|(line, what)| (line, what.to_owned()));
    assert_eq!((ran.code, outcomes(&ran)), (2, expected.to_vec()), "{ran:?}");
    assert!(ran.stderr.contains("Nothing was imported"), "{ran:?}");
    for (name, text, message) in [
        ("a.csv", "username,password\nbob,secret\n", "no column `password`"),
        ("a.json", "{\"username\":\"bob\"}", "not a list of objects"),
        ("a.txt", "username\nbob\n", "whether it is CSV, LDIF or JSON"),
    ] {
        let file = ada.file(name, text);
        ada.run(&format!("import users {file}")).fails(2, message);
    }
    ada.run("import users nowhere.csv").fails(1, "nowhere.csv");
    assert_eq!(offset(&ada), before);
}

/// Starts with a user `bob` who has grants, a group and an object.
fn with_bob(server: &Server) -> Home {
    let ada = set_up_with_catalog(server);
    for command in [
        "user create bob --name =cmd",
        "group create ops",
        "group add ops bob",
        "grant allow group:ops --role viewer --on folder:eu",
        "grant allow bob -p game.server.restart --on server:s1 --until 30d",
        "grant deny bob -p game.server.read --on server:s1",
        "object create server:s2",
        "object transfer server:s2 bob",
    ] {
        ada.run(command).done();
    }
    ada
}

#[test]
fn review_lists_everything_a_user_has() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = with_bob(&server);
    let review = ada.run("what bob --all -o json").done().json();
    assert_eq!(review["user"]["username"], "bob");
    assert_eq!(review["memberships"][0]["slug"], "ops");
    let grants: Vec<&Value> = review["grants"].as_array().unwrap().iter().collect();
    assert_eq!(grants.len(), 4, "two direct ones, the owner's and the group's: {review}");
    assert_eq!(grants.iter().filter(|grant| grant["through"] == "ops").count(), 1);
    let roles: Vec<&str> =
        review["roles"].as_array().unwrap().iter().map(|role| role["slug"].as_str().unwrap()).collect();
    assert_eq!(roles, ["owner", "viewer"]);
    let at = |place: &str, key: &str| {
        let places = review["places"].as_array().unwrap();
        let found_place = places.iter().find(|found| found["place"] == place).unwrap();
        let mut rows = found_place["permissions"].as_array().unwrap().iter();
        rows.find(|row| row["permission"] == key).map(|row| row["state"].as_str().unwrap().to_owned())
    };
    assert_eq!(at("server:s1", "game.server.restart").as_deref(), Some("allowed"));
    assert_eq!(at("server:s1", "game.server.read").as_deref(), Some("denied"));
    assert_eq!(at("server:s2", "game.server.manage").as_deref(), Some("allowed"));
    assert_eq!(at("global", "game.server.read"), None);
    assert_eq!(review["owned"][0]["external_id"], "s2");
    assert_eq!(review["not_shown"], json!([]));
    assert_eq!(review["incomplete"], json!([]));

    let paper = ada.run("what bob --all").done().stdout;
    for line in [
        "Which access does bob",
        "Groups: 1",
        "Grants: 4",
        "Roles in these grants: 2",
        "Owned objects: 1",
        "group:ops",
        "(direct)",
        "Resulting permissions",
    ] {
        assert!(paper.contains(line), "{line}: {paper}");
    }
    let sheet = ada.run("what bob --all -o csv").done().stdout;
    assert!(sheet.starts_with("section,place,what,state,through,begins,ends,detail\n"), "{sheet}");
    assert!(sheet.contains("permission,server:s1,game.server.read,denied,own grant at server:s1"), "{sheet}");
    assert!(sheet.contains(",'=cmd\n"), "a name is no formula: {sheet}");
}

#[test]
fn review_hides_what_caller_may_not_see_and_says_so() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = with_bob(&server);
    ada.run_with(&["user", "reset-password", "bob", "--password-stdin"], crate::support::PASSWORD).done();
    let bob = Home::at(&server);
    bob.run_with(&["login", "bob", "--password-stdin"], crate::support::PASSWORD).done();
    bob.run("account token create laptop --until 7d -q").done();
    let own = bob.run("what me --all -o json").done().json();
    assert_eq!(own["tokens"][0]["name"], "laptop");
    assert_eq!(own["owned"][0]["external_id"], "s2");
    let missing = own["not_shown"].to_string();
    assert!(missing.contains("core.user.read"), "{missing}");
    // Bob's lists are incomplete, and the report says so.
    assert!(own["incomplete"].as_array().unwrap().contains(&json!("grants")), "{own}");
    for what in ["account and groups", "owned objects that you can't see"] {
        assert!(missing.contains(what), "{what}: {missing}");
    }
    ada.run("user create carol").done();
    ada.run_with(&["user", "reset-password", "carol", "--password-stdin"], crate::support::PASSWORD).done();
    let carol = Home::at(&server);
    carol.run_with(&["login", "carol", "--password-stdin"], crate::support::PASSWORD).done();
    carol.run("what ada --all").fails(3, "you can't see the access of this user");
    ada.run("what bob server:s1 --all").fails(2, "cannot be used with");
    let past = ada.run("what bob --all --as-of 3 -o json");
    assert_ne!(past.code, 0, "bob did not exist yet: {past:?}");
}

/// Creates the user `vera` with a platform-wide grant, and signs them in.
fn reviewer(server: &Server, ada: &Home, granted: &str) -> Home {
    ada.run("user create vera").done();
    ada.run(&format!("grant allow vera {granted}")).done();
    ada.run_with(&["user", "reset-password", "vera", "--password-stdin"], crate::support::PASSWORD).done();
    let vera = Home::at(server);
    vera.run_with(&["login", "vera", "--password-stdin"], crate::support::PASSWORD).done();
    vera
}

/// Returns the text of a report, without the lines that have its version and time.
fn review_text(home: &Home, arguments: &str) -> Vec<String> {
    let text = home.run(&format!("what {arguments} --all")).done().stdout;
    text.lines()
        .filter(|line| !line.starts_with("Period") && !line.starts_with("Made"))
        .map(str::to_owned)
        .collect()
}

fn assert_has_lines(text: &[String], lines: &[&str]) {
    for line in lines {
        assert!(text.iter().any(|found| found == line), "{line}: {text:#?}");
    }
}

#[test]
fn readers_review_says_first_what_may_be_missing_and_reveals_none_of_it() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = set_up_with_catalog(&server);
    let reads =
        ["user", "group", "role", "grant", "folder", "decision"].map(|it| format!("-p core.{it}.read"));
    let vera = reviewer(&server, &ada, &reads.join(" "));
    ada.run("user create bob").done();
    let without_access = review_text(&vera, "bob");
    for command in [
        "object folder create vault",
        "grant allow bob -p core.folder.read --on folder:vault",
        "object inherit folder:vault off",
    ] {
        ada.run(command).done();
    }
    assert_has_lines(&review_text(&ada, "bob"), &["Grants: 1"]);

    let text = review_text(&vera, "bob");
    assert_eq!(text, without_access, "the hidden grant shows");
    assert!(text[1].starts_with("Not included"), "{text:#?}");
    let headings = [
        "Groups: 0",
        "Grants: unknown",
        "Roles in these grants: unknown",
        "Resulting permissions: may be incomplete",
        "Eligibilities: unknown",
        "Owned objects: unknown",
        "API tokens: unknown",
    ];
    assert_has_lines(&text, &headings);

    let json = vera.run("what bob --all -o json").done();
    let incomplete = json!(["grants", "roles", "places", "eligibilities", "owned", "tokens"]);
    assert_eq!(json.json()["incomplete"], incomplete);
    assert!(json.stderr.contains("may be incomplete: grants, roles"), "{json:?}");
    let sheet = vera.run("what bob --all -o csv").done().stdout;
    let after_user = sheet.lines().skip(2).take_while(|row| row.starts_with("not shown,"));
    let sections: Vec<&str> = after_user.map(|row| row.rsplit(',').next().unwrap()).collect();
    assert_eq!(sections, ["grant", "role", "permission", "eligibility", "owned", "token"], "{sheet}");

    ada.run("grant allow bob -p core.folder.read --on folder:eu").done();
    assert_has_lines(&review_text(&vera, "bob"), &["Grants: may be incomplete, 1 shown"]);
    ada.run("grant allow vera -p core.audit.read").done();
    assert_has_lines(&review_text(&vera, "bob"), &["Grants: 2", "Eligibilities: 0", "Owned objects: 0"]);
    let historical = review_text(&vera, &format!("bob --as-of {}", offset(&ada)));
    assert_has_lines(&historical, &["Grants: 2", "Eligibilities: 0", "API tokens: unknown"]);
}

#[test]
fn review_without_the_groups_marks_all_that_comes_through_them() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = with_bob(&server);
    let vera = reviewer(&server, &ada, "-p core.audit.read");
    let bob = ada.run("user get bob -o json").json()["id"].as_str().unwrap().to_owned();
    let review = vera.run(&format!("what {bob} --all --as-of {} -o json", offset(&ada))).done().json();
    assert_eq!(
        review["incomplete"],
        json!(["user", "memberships", "grants", "roles", "places", "owned", "tokens"])
    );
}

#[test]
fn review_lists_tokens_for_a_caller_who_may_list_them() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    let vera = reviewer(&server, &ada, "--role viewer");
    vera.run("account token create laptop --until 7d -q").done();
    let text = review_text(&ada, "vera");
    assert_has_lines(&text, &["API tokens: 1"]);
    assert!(!text.iter().any(|line| line.starts_with("Not included")), "{text:#?}");
    assert_eq!(ada.run("what vera --all -o json").done().json()["tokens"][0]["name"], "laptop");
    let sheet = ada.run("what vera --all -o csv").done().stdout;
    assert!(sheet.contains("\ntoken,,laptop,"), "{sheet}");
}

#[test]
fn own_review_says_that_a_limited_token_hides_permissions() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = set_up_with_catalog(&server);
    let secret = ada.run("account token create narrow --only core.* -q").done().stdout;
    let text = ada.run_in(&[("CHARTER_TOKEN", secret.trim())], "what me --all").done().stdout;
    assert!(text.contains("  permissions that your token does not allow\n"), "{text}");
    assert!(text.contains("\nResulting permissions: may be incomplete\n"), "{text}");
}

#[test]
fn question_without_an_object_does_not_look_complete() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = with_bob(&server);

    let report = ada.run("what bob").done();
    assert!(report.stdout.contains("server:s1"), "{report:?}");
    let users = ada.run("who game.server.read").done();
    assert!(users.stderr.contains("Only platform-wide access is listed"), "{users:?}");
}
