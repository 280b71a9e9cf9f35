//! Undo, exports for other systems, and rebuilt projections, on SQLite and PostgreSQL.

use crate::{
    databases::database_variables,
    support::{Home, Server},
};
use charter_test_services::Database;
use serde_json::Value;
use std::path::Path;

fn head(ada: &Home) -> u64 {
    ada.run("audit events ls --limit 1000 -o json").done().json().as_array().unwrap().len() as u64
}

#[test]
fn undo_needs_confirmation_and_can_be_undone() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    ada.run("user create bob").done();
    ada.run("group create ops").done();
    ada.run("group add ops bob").done();
    ada.run("grant allow group:ops -p core.user.read").done();
    ada.run("group rm ops --yes").done();
    let at = head(&ada);
    ada.run("check bob core.user.read").fails(3, "");

    // Without a terminal and without `--yes`, it prints what it would do, and does nothing.
    let shown = ada.run(&format!("undo {at}"));
    shown.fails(2, &format!("this would undo the change that event {at} belongs to"));
    for part in
        ["group.created", "group.member_added", "grant.issued", "+ bob gains core.user.read everywhere"]
    {
        assert!(shown.stderr.contains(part), "{part}: {}", shown.stderr);
    }
    assert_eq!(head(&ada), at);
    let only = ada.run(&format!("--preview undo {at}")).done();
    assert!(only.stderr.contains("group.created"), "{only:?}");
    assert_eq!(head(&ada), at);

    let undone = ada.run(&format!("undo {at} --yes")).done();
    let first = at - 2;
    let last = at + 5;
    let message = format!(
        "Undid events {first} to {at} with events {} to {last}. `charter undo {last}` reverses this.\n",
        at + 1
    );
    assert_eq!(undone.stdout, message);
    ada.run("check bob core.user.read").done();
    let event = ada.run(&format!("audit events ls --after {at} -o json")).done().json();
    assert_eq!(event[0]["payload"]["first"], first);
    let again = ada.run(&format!("undo {last} --yes -o json")).done().json();
    assert_eq!(again["undone_last"], Value::from(last));
    ada.run("check bob core.user.read").fails(3, "");
}

#[test]
fn refused_undo_names_its_reason() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    ada.run("undo 1 --yes").fails(5, "it is part of the first setup");
    ada.run("undo 0 --yes").fails(1, "before the installation was created");
    ada.run("undo 999999 --yes").fails(1, "is after the last event");
    ada.run("undo x --yes").fails(2, "use a whole number");
    ada.run("object folder create eu").done();
    ada.run("object folder rm eu --yes").done();
    let refused = ada.run(&format!("undo {} --yes", head(&ada)));
    refused.fails(5, "(not_undoable)").fails(5, "`object.deleted` at offset");
}

/// Tests the store that these variables and this data folder name.
fn exports_and_rebuilds(variables: &[(&str, &str)], data: &Path) {
    let server = Server::start_with(data, variables);
    let ada = server.set_up();
    ada.run("demo").done();
    let home = Home::new();
    let run = |args: &str| home.run_in(variables, &format!("{args} --data {}", data.display()));
    let lines = |form: &str| -> Vec<Value> {
        let text = run(&format!("system replay export --format {form}")).done().stdout;
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    };
    for form in ["cloudevents", "ocsf"] {
        let message = run(&format!("system replay export --format {form}")).done().stderr;
        assert!(message.contains("It can't be imported.") && !message.contains("--secrets"), "{message}");
        let secrets = home.path("secrets");
        run(&format!("system replay export --format {form} --secrets {}", secrets.display()))
            .fails(2, "can't be imported");
        assert!(!secrets.exists());
    }
    let own = lines("charter");
    let clouds = lines("cloudevents");
    let ocsf = lines("ocsf");
    assert!(own.len() > 50);
    assert_eq!((clouds.len(), ocsf.len()), (own.len() - 1, own.len() - 1));
    for ((event, cloud), ocsf) in own[1..].iter().zip(&clouds).zip(&ocsf) {
        assert_eq!((&cloud["data"], &cloud["specversion"]), (event, &Value::from("1.0")));
        assert_eq!(ocsf["unmapped"]["hash"], event["hash"]);
        assert_eq!(ocsf["metadata"]["version"], "1.7.0");
    }
    home.run_in(variables, "system replay export --format xml").fails(2, "cloudevents");

    // The server runs meanwhile, and has its own tables.
    let into = home.path("new");
    let built = run(&format!("system replay rebuild --into {} -o json", into.display())).done().json();
    let built = built.as_array().unwrap();
    assert_eq!(built.len(), 4, "{built:?}");
    for one in built {
        assert_eq!(one["compared"], "equal", "{one}");
        assert!(one["rows"].as_u64().unwrap() > 0, "{one}");
    }
    assert!(into.join("tables.db").is_file());
    run(&format!("system replay rebuild --into {}", into.display())).fails(2, "already exists");
    run("system replay rebuild nothing").fails(2, "use one of ");
    let one = run("system replay rebuild directory").done().stdout;
    assert!(one.contains("equal to the active tables."), "{one}");
    assert_eq!(server.stop("-TERM"), 0);
    run("system replay rebuild").done();
}

#[test]
fn sqlite_log_is_exported_and_tables_are_rebuilt() {
    let data = tempfile::tempdir().unwrap();
    exports_and_rebuilds(&[], data.path());
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn postgres_log_is_exported_and_tables_are_rebuilt() {
    let database = Database::fresh("history").unwrap();
    let data = tempfile::tempdir().unwrap();
    exports_and_rebuilds(&database_variables(&database), data.path());
    database.remove().unwrap();
}
