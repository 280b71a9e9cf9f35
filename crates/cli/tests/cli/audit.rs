//! `charter audit`: the audit history with its names and filters.

use crate::support::{Home, PASSWORD, Server};

#[test]
fn audit_shows_names_and_applies_filters() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let ada = server.set_up();
    ada.run("demo").done();
    ada.run_with(&["user", "create", "kim", "--name", "Kim", "--password-stdin"], PASSWORD).done();
    ada.run_in(&[], "grant allow kim -p minecraft.server.restart --on server:survival --reason Ticket-7")
        .done();

    let output = ada.run("audit --subject kim --type grant --events -q").done().stdout;
    let row = output.lines().nth(1).unwrap();
    for part in
        ["grant.issued", "user:kim, server:survival", "permissions=minecraft.server.restart", "Ticket-7"]
    {
        assert!(row.contains(part), "{part} is not in\n{output}");
    }
    assert_eq!(output.lines().count(), 2, "{output}");
    let found = ada.run("audit --object server:survival --search TICKET-7 -o json").done().json();
    assert_eq!(found.as_array().unwrap().len(), 1);
    assert_eq!(found[0]["user"]["username"], "kim");
    let offset = found[0]["offset"].to_string();
    let here = ada.run(&format!("audit --from {offset} --to {offset} -o name")).done();
    assert_eq!(here.stdout.trim(), offset);
    assert_eq!(ada.run("audit --from 1h --limit 1 -o name").done().stdout.trim(), offset);
    assert_eq!(ada.run("audit --to 1h -o json").done().json(), serde_json::json!([]));
    ada.run("audit --from yesterday").fails(2, "use an offset");
    ada.run("audit --type nothing").fails(1, "type: must be an event type such as `grant.issued`");
    ada.run("audit --object server:none").fails(1, "not");
}

fn run_all(home: &Home, commands: &[&str]) {
    for command in commands {
        home.run(command).done();
    }
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in\n{text}");
    }
}

#[test]
fn offboarding_is_one_sentence_whose_offset_and_time_include_it() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let ada = server.set_up();
    run_all(
        &ada,
        &["user create kim", "group create crew", "group add crew kim", "grant allow kim -p core.user.read"],
    );
    ada.run("user offboard kim --yes").done();

    let table = ada.run("audit --limit 2 -q").done().stdout;

    assert_contains(&table, &["ada offboarded kim", "ada gave kim core.user.read on the platform"]);
    assert_eq!(table.lines().count(), 3, "{table}");
    for (row, answer) in table.lines().skip(1).zip(["no", "yes"]) {
        for version in row.split_whitespace().take(2) {
            let check = ada.run(&format!("check kim core.user.read --as-of {version}"));
            assert!(check.stdout.starts_with(answer), "{version}: {check:?}");
        }
    }
    let filtered = ada.run("audit --subject group:crew --limit 1").done().stdout;
    assert_contains(
        &filtered,
        &["Only the first 1", "ada offboarded kim", "ada removed kim from group:crew"],
    );
}

#[test]
fn password_that_an_offboarding_ends_is_called_removed() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let ada = server.set_up();
    ada.run_with(&["user", "create", "kim", "--password-stdin"], PASSWORD).done();
    ada.run("user offboard kim --yes").done();

    let table = ada.run("audit --type credential.password_changed --limit 1").done().stdout;

    assert_contains(&table, &["ada removed the password of kim"]);
}

#[test]
fn empty_report_says_what_it_is_and_files_for_programs_get_no_heading() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let ada = server.set_up();
    let question = "audit --subject ada --from 2020-03-01 --to 2020-03-31";
    let heading =
        ["Question", "From 2020-03-01T00:00:00Z to 2020-03-31T23:59:59.999999Z", "subject=user:ada"];

    assert_contains(&ada.run(question).done().stdout, &heading);
    assert_contains(&ada.run(&format!("{question} -o csv --heading")).done().stdout, &heading);
    let file = ada.run(&format!("{question} -o csv")).done().stdout;
    assert!(file.starts_with("offset,time,type,author,") && file.lines().count() == 1, "{file}");
    ada.run(&format!("{question} -o json")).is(0, "[]\n", "");
    for report in ["audit decisions", "audit sign-in ls", "audit findings", "what ada --all"] {
        assert!(ada.run(report).done().stdout.starts_with("Question"), "{report}");
    }
    let comparison = ada.run("audit diff --from 0s --user ada").done().stdout;
    assert_contains(&comparison, &["Only two instants are compared", "user=ada"]);
}

#[test]
fn options_and_files_read_the_same_times_and_durations() {
    let data = Home::new();
    let server = Server::start_with(&data.path("data"), &[("CHARTER_TOKEN_MAX", "2w")]);
    let ada = server.set_up();
    let ends = [
        ("2099-03-31", "2099-03-31T23:59:59Z"),
        ("2099-03-31T12:00:00+0100", "2099-03-31T11:00:00Z"),
        ("2099-03-31T12:00-02", "2099-03-31T14:00:00Z"),
    ];
    for (index, (written, meant)) in ends.into_iter().enumerate() {
        ada.run(&format!("user create u{index}")).done();
        let grant = ada.run(&format!("grant allow u{index} -p core.user.read --until {written} -o json"));
        assert_eq!(grant.done().json()["expires_at"], meant);
        let file = ada.file(
            "grants.csv",
            &format!("subject,permissions,scope,expires_at\nu{index},core.user.read,global,{written}\n"),
        );
        assert_eq!(
            ada.run(&format!("import grants {file} -o json")).done().json()[0]["outcome"],
            "unchanged"
        );
        ada.run(&format!("check ada core.user.read --as-of {written}")).fails(1, "beyond_head");
    }
    ada.run("grant allow u0 -p core.role.read --until 1h30m").done();
    let latest = ada.run("audit --limit 1 -o json").done().json();
    let today = &latest[0]["recorded_at"].as_str().unwrap()[..10];
    ada.run(&format!("check u0 core.role.read --as-of {today}")).done();
    assert_contains(&ada.run("audit --to 20261231 -q").done().stderr, &["write `--to 2026-12-31`"]);
}

#[test]
fn report_of_a_review_has_its_scope_omissions_totals_and_what_members_keep() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let ada = server.set_up();
    run_all(
        &ada,
        &[
            "user create kim",
            "object folder create eu",
            "group create leads",
            "group add leads kim",
            "grant allow group:leads -p core.folder.read --on folder:eu",
            "grant allow kim -p core.folder.read",
            "review start Autumn --on folder:eu --without-memberships",
        ],
    );
    let revoked = ada.run("review revoke Autumn 1 --reason Unneeded").done();
    assert_contains(&revoked.stderr, &["1 member of leads keeps some of this access"]);
    ada.run("review close Autumn").done();

    for format in ["table", "csv"] {
        let report = ada.run(&format!("review report Autumn -q -o {format}")).done().stdout;
        assert_contains(
            &report,
            &["on folder:eu still needed? (Autumn", "closed 2", "The memberships of groups."],
        );
        assert_contains(
            &report,
            &["1 item, 1 revoked", "may have: 1", "group:leads", "Unneeded", "1 member: a grant"],
        );
    }
}

#[test]
fn evidence_of_release_0_4_0_verifies_and_says_that_members_were_not_checked() {
    // Release 0.4.0 wrote this file for a review that revoked a grant to a group.
    let text = include_str!("evidence-0.4.0.json");
    let evidence: serde_json::Value = serde_json::from_str(text).unwrap();
    let home = Home::new();
    let file = home.file("evidence.json", text);
    let verified =
        home.run(&format!("review verify {file} --key {}", evidence["key"].as_str().unwrap())).done();
    assert_contains(&verified.stdout, &["revoked: 1", "did not check what members of groups kept"]);
}
