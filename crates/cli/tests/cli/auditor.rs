//! The manual's eight requests of an auditor, in the demo company and with only the auditor's role.

use crate::{
    manual::read_page,
    periods::csv_rows,
    support::{Home, PASSWORD, Server},
};
use std::collections::{BTreeMap, BTreeSet};

type Row = BTreeMap<String, String>;

const FORMULA: &str = "=HYPERLINK(\"x\"), für Jürgen";

fn as_auditor(server: &Server, administrator: &Home) -> (Home, String) {
    administrator.run("user create outside-auditor --kind service").done();
    administrator.run("grant allow outside-auditor --role company-auditor").done();
    let token = administrator.run("-q account token create audit --user outside-auditor").done().stdout;
    (Home::at(server), token.trim().to_owned())
}

/// Creates a person, and returns the home in which they are signed in.
fn person(server: &Server, admin: &Home, name: &str) -> Home {
    let home = Home::at(server);
    admin.run(&format!("user create {name}")).done();
    let link = admin.run(&format!("user reset-link {name} -q")).done().stdout;
    home.run_with(&["account", "reset-password", "--stdin"], &format!("{link}{PASSWORD}\n")).done();
    home.run_with(&["login", name, "--password-stdin"], PASSWORD).done();
    home
}

/// Returns the commands of the page's first section.
fn requests() -> Vec<String> {
    let page = read_page("audit/investigating.md");
    let section = page.split("\n## ").nth(1).unwrap();
    section.lines().filter_map(|line| line.strip_prefix("charter ")).map(str::to_owned).collect()
}

/// Runs a request into a file, as a shell does, and returns the file's text.
fn save(auditor: &Home, token: &str, request: &str) -> String {
    let (command, name) = request.split_once(" > ").unwrap_or((request, "printed"));
    let file = std::fs::File::create(auditor.path(name)).unwrap();
    let arguments = command.split(' ').map(|argument| argument.trim_matches('\''));
    let done = auditor.command().env("CHARTER_TOKEN", token).args(arguments).stdout(file).output().unwrap();
    assert!(done.status.success(), "{request}: {}", String::from_utf8_lossy(&done.stderr));
    std::fs::read_to_string(auditor.path(name)).unwrap()
}

/// Reads a file as a spreadsheet does, below its heading.
fn sheet(text: &str) -> Vec<Row> {
    assert!(text.is_ascii() || text.starts_with('\u{feff}'), "a spreadsheet needs the byte order mark");
    let text = text.trim_start_matches('\u{feff}');
    let table = if text.starts_with("Question,") { text.split_once("\n\n").unwrap().1 } else { text };
    let rows: Vec<Row> =
        csv::Reader::from_reader(table.as_bytes()).deserialize().map(Result::unwrap).collect();
    for (column, cell) in rows.iter().flatten() {
        assert!(!cell.starts_with(['=', '+', '-', '@']), "`{cell}` in `{column}` is a formula");
        assert!(
            column != "incomplete" && !cell.contains('…') && !cell.ends_with(" more"),
            "`{cell}` in `{column}`"
        );
    }
    assert!(!rows.is_empty(), "{text}");
    rows
}

fn find<'a>(rows: &'a [Row], cells: &[(&str, &str)]) -> &'a Row {
    let found = rows.iter().find(|row| cells.iter().all(|(column, cell)| row[*column] == *cell));
    found.unwrap_or_else(|| panic!("no row has {cells:?}"))
}

#[test]
fn each_request_is_one_command_whose_file_opens_in_a_spreadsheet() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    ada.run("demo --company").done();
    let (auditor, token) = as_auditor(&server, &ada);
    let request = csv_rows(&ada, "escalate history --user dev.patel --state pending")[0]["id"].clone();
    ada.run("group add team-leads ada").done();
    ada.run(&format!("escalate approve {request}")).done();
    ada.run("request eligibility give group:on-call --role help-desk --approvers team-leads").done();
    let nina = person(&server, &ada, "nina");
    ada.run("group add on-call nina").done();
    let emergency = "--break-glass --reason the-player-data-of-production-is-damaged";
    nina.run(&format!("escalate --to game-operator --on folder:eu-production-player-data {emergency}"))
        .done();
    ada.run_with(&["user", "suspend", "sam.okafor", "--reason", FORMULA], "").done();
    let keys = "core.folder.read -p core.grant.read -p core.group.read -p core.role.read -p core.user.edit";
    ada.run(&format!("role create wide --scope global -p {keys}")).done();
    auditor.file("kept.checkpoint", &ada.run("audit log checkpoint").done().stdout);
    let key = ada.run("audit log show -o json").done().json()["verifier_key"].as_str().unwrap().to_owned();
    let requests = requests().into_iter().map(|it| it.replace("REQUEST", &request).replace("KEY", &key));

    let files: Vec<String> = requests.map(|request| save(&auditor, &token, &request)).collect();

    let [access, changes, movements, accounts, privileged, proof, conflicts, sample] = &files[..] else {
        panic!("the page has {} requests", files.len())
    };
    let mut newest_first = sheet(access);
    newest_first.sort_by_key(|row| std::cmp::Reverse(row["began"].clone()));
    let escalated = find(&newest_first, &[("username", "dev.patel"), ("approved_by", "ada")]).clone();
    assert_eq!(escalated["request_id"], request);
    let changes = sheet(changes);
    assert!(changes.len() > 1_000);
    find(&changes, &[("type", "grant.issued"), ("request_id", &request), ("approved_by", "ada")]);
    find(&changes, &[("type", "grant.issued"), ("request_kind", "break_glass"), ("approved_by", "")]);
    assert!(
        find(&changes, &[("type", "role.created"), ("role", "wide")])["after"].contains("core.user.edit")
    );
    let leaver = find(&sheet(movements), &[("username", "sam.okafor"), ("movement", "leaver")]).clone();
    assert_eq!([&leaver["access_ended"], &leaver["reason"]], [&leaver["time"], &format!("'{FORMULA}")]);
    let accounts = sheet(accounts);
    let olga = find(&accounts, &[("username", "olga.petrova"), ("name", "Ольга Петрова")]);
    assert!(olga["groups"].contains("on-call") && !olga["created"].is_empty());
    find(&accounts, &[("id", &leaver["user_id"]), ("status", "suspended"), ("last_sign_in", "not known")]);
    let privileged = sheet(privileged);
    find(&privileged, &[("username", "eleni.papadaki"), ("eligible_to", "")]);
    find(&privileged, &[("username", "olga.petrova"), ("eligible_to", "request")]);
    find(&privileged, &[("username", "lena.fischer"), ("eligible_to", "approve")]);
    assert!(privileged.iter().all(|row| row["username"] != "dev.patel"));
    assert!(proof.contains("match the checkpoint"), "{proof}");
    let conflicts = sheet(conflicts);
    find(&conflicts, &[("username", "dev.patel"), ("began", &escalated["began"])]);
    assert!(conflicts.iter().all(|row| row["username"] != "tom.reyes"));
    let steps: Vec<String> = sheet(sample).iter().rev().map(|row| row["type"].clone()).collect();
    assert_eq!(
        steps,
        ["escalation.requested", "escalation.approved", "grant.issued", "escalation.activated"]
    );

    for (report, permission) in
        [(access, "minecraft.* --object folder:eu --contents"), (&files[4], "privileged")]
    {
        let offline = format!(
            "system replay periods --file log.ndjson --permission {permission} --from 90d -o csv --heading"
        );
        let offline = save(&auditor, "", &offline).replace(",incomplete\n", ",after_the_file\n");
        assert_eq!(evidence(&offline), evidence(report));
    }
}

/// Returns the hash in a report's heading, and the cells of its rows that name no user.
fn evidence(text: &str) -> (String, BTreeSet<[String; 6]>) {
    let hash = text.lines().find_map(|line| line.strip_prefix("Hash,")).unwrap();
    let columns = ["user_id", "permissions", "began_offset", "grant_id", "approved_by_id", "eligibility_id"];
    (hash.to_owned(), sheet(text).iter().map(|row| columns.map(|column| row[column].clone())).collect())
}

#[test]
fn question_about_any_access_needs_no_span_and_a_mistyped_wildcard_is_refused() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let home = server.set_up();

    for selection in
        ["*", "core.*", "role:administrator", "privileged", "core.user.edit --with core.role.edit"]
    {
        assert_eq!(csv_rows(&home, &format!("who {selection}"))[0]["username"], "ada", "{selection}");
    }
    home.run("who croe.*").fails(1, "never had a permission `croe.*`");
    home.run("audit log export --out log").done();
    home.run("audit log export --out log").fails(1, "log");
}
