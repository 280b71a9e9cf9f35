//! Historical queries, answered by a server and from its log alone.

use crate::support::{Home, Server};

const RESTART: &str = "minecraft.server.restart";

fn head(home: &Home) -> String {
    home.run("audit events ls -o json --limit 500").done().json().as_array().unwrap().last().unwrap()["offset"]
        .to_string()
}

fn assert_inventory_has_one_revocation(data: &Home, source: &str) {
    let inventory = data.run(&format!("system replay inventory {source} -o json")).done().json();
    assert_eq!(inventory["events"], inventory["head"]);
    let kinds = inventory["kinds"].as_array().unwrap();
    let revoked = kinds.iter().find(|kind| kind["type"] == "grant.revoked").unwrap();
    assert_eq!((&revoked["events"], &revoked["readable"]), (&1.into(), &true.into()));
}

#[test]
fn historical_decisions_agree_between_server_and_log() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let ada = server.set_up();
    ada.run("demo").done();
    ada.run_with(&["user", "create", "kim", "--name", "Kim", "--password-stdin"], crate::support::PASSWORD)
        .done();
    let grant = ada.run(&format!("grant allow kim -p {RESTART} --on server:survival -o name")).done();
    let granted = head(&ada);
    ada.run(&format!("grant revoke {} --yes", grant.stdout.trim())).done();
    let revoked = head(&ada);
    let question = format!("kim {RESTART} server:survival");

    ada.run(&format!("check {question}")).is(3, "no\n", "");
    let output = format!("As of version {granted}, <time>.\n");
    ada.run(&format!("check {question} --as-of {granted}")).is(0, "yes\n", &output);
    ada.run(&format!("why {question} --as-of {granted} -o json")).done();
    let id = grant.stdout.trim();
    for (command, text, is_shown) in [
        (format!("who {RESTART} server:survival --as-of {granted}"), "kim", true),
        (format!("who {RESTART} server:survival --as-of {revoked}"), "kim", false),
        (format!("what kim server:survival --as-of {granted}"), RESTART, true),
        (format!("where kim {RESTART} server --as-of {granted}"), "survival", true),
        (format!("grant ls --to kim --as-of {granted} -o json"), id, true),
        (format!("grant ls --to kim --as-of {revoked} -o json"), id, false),
        (format!("object access server:survival --as-of {granted} -o json"), id, true),
    ] {
        assert_eq!(ada.run(&command).done().stdout.contains(text), is_shown, "{command}");
    }
    ada.run(&format!("role get viewer --as-of {granted}")).done();
    ada.run(&format!("check {question} --as-of 1000000")).fails(1, "beyond_head");
    ada.run(&format!("check {question} --as-of yesterday")).fails(2, "use an offset, a time");

    let file = data.path("log.jsonl").display().to_string();
    let folder = data.path("data").display().to_string();
    data.run(&format!("system replay export --data {folder} --out {file}")).done();
    let kim = ada.run("user get kim -o json").done().json()["id"].as_str().unwrap().to_owned();
    for from in [format!("--data {folder}"), format!("--file {file}")] {
        for (version, code) in [(&granted, 0), (&revoked, 3)] {
            let arguments = format!("--user {kim} --permission {RESTART} --object server:survival");
            let ran = data.run(&format!("system replay as-of {version} {from} {arguments} -o json"));
            assert_eq!((ran.code, &ran.json()["allowed"]), (code, &(code == 0).into()), "{ran:?}");
            assert_eq!(ran.json()["policy_version"].to_string(), *version);
            let who = data.run(&format!(
                "system replay as-of {version} {from} --permission {RESTART} --object server:survival"
            ));
            assert_eq!(who.done().stdout.contains(&kim), code == 0);
        }
        let all = data.run(&format!("system replay as-of {revoked} {from} -o json")).done().json();
        assert_eq!(all["version"].to_string(), revoked);
        assert_inventory_has_one_revocation(&data, &from);
        data.run(&format!("system replay as-of 0 {from}")).fails(1, "before the installation was created");
        data.run(&format!("system replay as-of 2999-01-01T00:00:00Z {from}"))
            .fails(1, "is after the last event");
        data.run(&format!("system replay as-of 5 {from} --object server:survival"))
            .fails(2, "`--object` needs");
    }
    let by_name = format!("--user kim --permission {RESTART} --object server:survival");
    assert_eq!(data.run(&format!("system replay as-of {granted} --data {folder} {by_name}")).code, 0);
    data.run(&format!("system replay as-of {granted} --file {file} {by_name}"))
        .fails(2, "names of users are encrypted");
    let verified = data.run(&format!("system replay verify --data {folder} -o json")).done().json();
    let whole =
        data.run(&format!("system replay as-of {} --data {folder} -o json", verified["head"])).done().json();
    assert_eq!(whole["state_digest"], verified["state_digest"]);
}

#[test]
fn replay_prints_like_the_server_and_reads_one_log() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let ada = server.set_up();
    ada.run("demo").done();
    ada.run_with(&["user", "create", "kim", "--password-stdin"], crate::support::PASSWORD).done();
    ada.run(&format!("grant allow kim -p {RESTART} --on server:survival")).done();
    let granted = head(&ada);
    let kim = ada.run("user get kim -o json").done().json()["id"].clone();
    let kim = kim.as_str().unwrap();
    let file = data.path("log.jsonl").display().to_string();
    let folder = data.path("data").display().to_string();
    data.run(&format!("system replay export --data {folder} --out {file}")).done();

    let server_output = ada.run("what kim server:survival").done().stdout;
    for from in [format!("--data {folder}"), format!("--file {file}")] {
        let arguments = format!("{from} --user {kim} --object server:survival");
        let output = data.run(&format!("system replay as-of {granted} {arguments}")).done();
        assert!(output.stdout.contains("own grant at server:survival"), "{output:?}");
        assert_eq!(output.stdout, server_output);
        let output =
            data.run(&format!("system replay as-of {granted} {arguments} --permission {RESTART}")).done();
        assert!(output.stdout.ends_with("grant, 1 grant\n"), "{output:?}");
    }
    let as_of = format!("system replay as-of {granted}");
    for reads in ["system replay verify", "system replay inventory", as_of.as_str()] {
        data.run(&format!("{reads} --data {folder} --file {file}")).fails(2, "can't be used together");
        data.run_in(&[("CHARTER_DATA", &folder)], &format!("{reads} --file {file}")).done();
    }
}

#[test]
fn invalid_version_is_refused_by_every_verb() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let ada = server.set_up();
    let data = format!("--data {}", data.path("data").display());
    for arguments in [
        "audit diff --from yesterday".to_owned(),
        "audit --from yesterday".to_owned(),
        "check ada core.user.read --as-of yesterday".to_owned(),
        format!("system replay diff --from yesterday {data}"),
        format!("system replay as-of yesterday {data}"),
    ] {
        ada.run(&arguments).fails(2, "use an offset, a time");
    }
    ada.run("audit diff --from 0s").done();
    ada.run("audit --from 1h").done();
}
