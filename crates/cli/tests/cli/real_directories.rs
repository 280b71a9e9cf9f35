//! Imports what real directories export. The scripts in `directories/` run each directory, export it, change it, and
//! export it again in several forms.

use crate::support::{Home, RunResult, Server, finish};
use charter_test_services::{Tool, path_with_tools};
use serde_json::Value;
use std::{fmt::Write, fs, process::Command};

const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/directories");

fn run_directory(ada: &Home, command: &mut Command) {
    finish(command.env("PATH", path_with_tools()).current_dir(ada.folder.path()), "").done();
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the name and the detail of each line with this outcome, sorted and without repetitions.
fn lines_with(outcome: &str, report: &RunResult) -> Vec<String> {
    let rows = report.json();
    let rows = rows.as_array().unwrap().iter().filter(|row| row["outcome"] == outcome);
    let mut lines: Vec<_> =
        rows.map(|row| format!("{}: {}", text(&row["name"]), text(&row["detail"]))).collect();
    lines.sort();
    lines.dedup();
    lines
}

fn user(ada: &Home, username: &str) -> Value {
    ada.run(&format!("user show {username} -o json")).done().json()
}

fn members(ada: &Home, group: &str) -> Vec<String> {
    let listed = ada.run(&format!("group members {group} -o name")).done();
    let mut names: Vec<_> = listed.stdout.lines().map(str::to_owned).collect();
    names.sort();
    names
}

/// Asserts that exactly those users are active whom the directory itself lets in.
fn assert_statuses_as_in_directory(ada: &Home, count: usize) {
    let binds = fs::read_to_string(ada.path("binds.txt")).unwrap();
    assert_eq!(binds.lines().count(), count);
    for (username, status) in binds.lines().map(|line| line.split_once(' ').unwrap()) {
        assert_eq!(user(ada, username)["status"], status, "{username}");
    }
}

/// Asserts that other forms of the last export say the same.
fn assert_nothing_changes(ada: &Home, files: &[&str], group_options: &str) {
    let head = || ada.run("audit log show -o json").done().json()["head"].clone();
    let before = head();
    for file in files {
        let users = ada.run(&format!("import users {file} --update --partial -o json")).done();
        assert!(lines_with("unchanged", &users).len() >= 6, "{users:?}");
        let groups =
            ada.run(&format!("import groups {file} --update --partial -o json {group_options}")).done();
        assert!(!lines_with("unchanged", &groups).is_empty(), "{groups:?}");
    }
    assert_eq!(head(), before);
}

#[test]
#[ignore = "needs OpenLDAP: make test SUITE=directories"]
fn exports_of_openldap_are_imported() {
    Tool::OPENLDAP.require().unwrap();
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    run_directory(&ada, Command::new(format!("{SCRIPTS}/openldap.sh")).arg(Tool::OPENLDAP.folder()));

    let first = ada.run("import users before.ldif -o json").done();
    assert_eq!(
        lines_with("created", &first),
        ["eva: ", "llind: ", "noor: ", "omar: ", "pia: ", "sam: ", "tom: "]
    );
    assert_eq!(user(&ada, "sam")["display_name"], "Sam Test");
    assert_eq!(user(&ada, "omar")["display_name"], "Ömar Odeh");
    ada.run("import groups before.ldif").done();
    assert_eq!(members(&ada, "finance"), ["llind", "pia"]);
    assert_eq!(members(&ada, "builders"), ["noor"]);
    let lena = user(&ada, "llind")["id"].clone();

    ada.run("import users cut.ldif --update --partial").fails(2, "the export is incomplete");
    ada.run("import users ldapsearch.ldif --update --partial").done();
    assert_statuses_as_in_directory(&ada, 4);
    // OpenLDAP leaves `shadowExpire` to the systems that ask it.
    assert_eq!(user(&ada, "omar")["status"], "suspended");
    assert_eq!(user(&ada, "lberg")["id"], lena);
    assert_eq!(user(&ada, "llind")["display_name"], "Leo Lind");

    let groups = ada.run("import groups ldapsearch.ldif -o json");
    let refused = lines_with("refused", &groups);
    assert!(matches!(&refused[..], [only] if only.contains("uid=sam,ou=partners")), "{groups:?}");
    assert_eq!(user(&ada, "sam")["groups"], serde_json::json!([]));
    assert_eq!(members(&ada, "finance"), ["lberg", "pia"]);
    assert_eq!(members(&ada, "payroll"), ["llind"]);
    let files = ["unwrapped.ldif", "paged.ldif", "slapcat.ldif"];
    assert_nothing_changes(&ada, &files, "--only finance --only payroll --only builders");
}

#[test]
#[ignore = "needs Samba's domain controller: make test SUITE=directories"]
fn exports_of_a_domain_controller_are_imported() {
    for tool in [Tool::NETWORK_NAMESPACES, Tool::OPENLDAP, Tool::SAMBA_DC] {
        tool.require().unwrap();
    }
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    run_directory(&ada, Command::new("unshare").arg("--net").arg(format!("{SCRIPTS}/samba.sh")));

    let first = ada.run("import users before.ldif -o json").done();
    let created = lines_with("created", &first);
    let names: Vec<_> = created.iter().map(|line| line.split_once(':').unwrap().0).collect();
    assert_eq!(names, ["administrator", "dns-dc", "eva", "guest", "krbtgt", "llind", "omar", "pia", "tom"]);
    assert_eq!(user(&ada, "guest")["status"], "suspended");
    assert_eq!(user(&ada, "omar")["display_name"], "Ömar Odeh");
    ada.run("import groups before.ldif --only Payroll --only OU=Sales,DC=example,DC=org").done();
    let lena = user(&ada, "llind")["id"].clone();

    ada.run("import users ldapsearch.ldif --update --partial --preview").done();
    ada.run("import users ldapsearch.ldif --update --partial").done();
    assert_statuses_as_in_directory(&ada, 6);
    assert_eq!(user(&ada, "lberg")["id"], lena);
    assert_eq!(user(&ada, "llind")["display_name"], "Leo Lind");

    // The renamed group keeps its slug, and the managers of the plant don't join those of sales.
    let plant = "--only OU=Plant,DC=example,DC=org";
    ada.run("import groups ldapsearch.ldif --update --partial --only Salaries").done();
    assert_eq!(members(&ada, "payroll"), ["lberg", "llind"]);
    assert_eq!(ada.run(&format!("import groups ldapsearch.ldif --update --partial {plant}")).code, 5);
    ada.run(&format!("import groups ldapsearch.ldif {plant} --group plant-managers")).done();
    assert_eq!(members(&ada, "managers"), ["eva"]);
    assert_eq!(members(&ada, "plant-managers"), ["lberg"]);
    ada.run(&format!("import groups ldapsearch.ldif --update --partial {plant}")).done();
    assert_nothing_changes(&ada, &["paged.ldif", "ldbsearch.ldif"], &format!("--only Salaries {plant}"));
}

/// Returns an export of about 56 MiB with 87 columns. The status of its last row is invalid.
fn wide_export(rows: usize) -> String {
    let mut text = "SamAccountName,UserPrincipalName,DisplayName,mail,ObjectGUID,Enabled".to_owned();
    (7..=87).for_each(|column| write!(text, ",attribute{column}").unwrap());
    let skipped = ",value".repeat(75) + &",".repeat(6);
    for row in 1..=rows {
        let address = format!("user{row}@example.org");
        let status = if row == rows { "perhaps" } else { "True" };
        let id = format!("11111111-2222-4333-8444-{row:012}");
        write!(text, "\r\nuser{row},{address},User Number {row},{address},{id},{status}{skipped}").unwrap();
    }
    text
}

#[test]
#[ignore = "needs Python, and takes long: make test SUITE=directories"]
fn wide_export_is_read_within_200_megabytes() {
    const MEASURE: &str = "import resource, subprocess, sys\n\
        subprocess.run(sys.argv[1:], stdout=subprocess.DEVNULL)\n\
        print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)";
    let home = Home::new();
    for (rows, message) in [(100_001, "more than 100000 entries"), (100_000, "1 invalid, 99999 not tried")] {
        let file = home.file("wide.csv", &wide_export(rows));
        let mut python = home.command_of("python3".as_ref());
        python.env("PATH", path_with_tools());
        let ran =
            finish(python.args(["-c", MEASURE, env!("CARGO_BIN_EXE_charter"), "import", "users", &file]), "");
        assert!(ran.stderr.contains(message), "{ran:?}");
        let peak_bytes = ran.stdout.trim().parse::<u64>().unwrap() * 1024;
        assert!(peak_bytes <= 200_000_000, "{rows} rows took {peak_bytes} bytes");
    }
}
