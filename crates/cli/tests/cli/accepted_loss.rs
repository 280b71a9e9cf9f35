//! An old copy of the database was put back, and the operator has accepted the loss.

use crate::support::{Home, PASSWORD, Server, UNENCRYPTED};
use charter_test_services::Tool;
use serde_json::{Value, json};
use std::process::Command;

/// A stopping server writes its last segment, so no test has to wait for a round.
const SEGMENTS: [(&str, &str); 1] = [("CHARTER_BACKUP_CHANGES_EVERY", "1h")];

struct Site {
    home: Home,
    server: Option<Server>,
}

impl Site {
    fn new() -> Self {
        let mut home = Home::new();
        let server = Server::start_with(&home.path("data"), &SEGMENTS);
        server.set_up();
        home.server = Some(server.url.clone());
        home.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();
        Self { home, server: Some(server) }
    }

    fn start(&mut self) {
        let server = Server::start_with(&self.home.path("data"), &SEGMENTS);
        self.home.server = Some(server.url.clone());
        self.server = Some(server);
        self.home.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();
    }

    fn stop(&mut self) {
        assert_eq!(self.server.take().unwrap().stop("-TERM"), 0);
    }

    fn copy(&self, from: &str, to: &str) {
        std::fs::copy(self.home.path(from), self.home.path(to)).unwrap();
    }

    /// Makes the changes, and then loses them. The segments still have them.
    fn lose(&mut self, changes: impl FnOnce(&Self)) {
        self.stop();
        self.copy("data/charter.db", "older.db");
        self.start();
        changes(self);
        self.stop();
        self.copy("older.db", "data/charter.db");
        let loss = self.home.run("system accept-loss --data data -o json").json();
        self.home.run(&format!("system accept-loss {}-{} --data data", loss["first"], loss["last"])).done();
        self.start();
    }

    fn compare(&self, token: &str, body: &Value) -> Value {
        let url = format!("{}/api/v1/comparisons", self.server.as_ref().unwrap().url);
        let options = ["-q", "-s", "--noproxy", "*", "--oauth2-bearer", token, "--json"];
        let output = Command::new("curl").args(options).arg(body.to_string()).arg(url).output().unwrap();
        serde_json::from_slice(&output.stdout).unwrap()
    }
}

#[test]
fn segments_continue_and_a_restore_follows_the_new_history() {
    let mut site = Site::new();
    site.home.run("user create ann").done();
    site.lose(|site| drop(site.home.run("user create lost").done()));
    let doctor = |site: &Site| site.home.run("system doctor --data data").stdout;
    site.stop();
    assert!(doctor(&site).contains("no new events are backed up"), "{}", doctor(&site));

    site.start();
    site.home.run("user suspend ann").done();
    site.stop();

    assert!(!doctor(&site).contains("no new events are backed up"), "{}", doctor(&site));
    let restore = "system restore --backups data/backups --data restored --take-over --keep-credentials";
    site.home.run_in(&[UNENCRYPTED], restore).done();
    let server = Server::start(&site.home.path("restored"));
    site.home.server = Some(server.url.clone());
    site.home.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();
    assert_eq!(site.home.run("user show ann -o json").done().json()["status"], "suspended");
    assert_ne!(site.home.run("user show lost").code, 0);
}

#[test]
fn old_copy_with_an_accepted_loss_does_not_take_the_backups_over() {
    let mut site = Site::new();
    site.lose(|site| drop(site.home.run("group create lost").done()));
    // The key file still fits this history, and a whole backup writes it again.
    site.home.run("system backup").done();
    site.stop();
    site.copy("data/charter.db", "copy.db");
    site.start();
    site.home.run("group create second").done();
    site.stop();

    std::fs::create_dir(site.home.path("copy")).unwrap();
    site.copy("copy.db", "copy/charter.db");
    let backups = site.home.path("data/backups");
    let variables = [SEGMENTS[0], UNENCRYPTED, ("CHARTER_BACKUPS", backups.to_str().unwrap())];
    assert_eq!(Server::start_with(&site.home.path("copy"), &variables).stop("-TERM"), 0);

    let files = std::fs::read_dir(backups).unwrap().map(|entry| entry.unwrap().path());
    assert_eq!(files.filter(|path| path.extension().is_some_and(|it| it == "timeline")).count(), 1);
}

#[test]
fn report_and_evidence_of_a_review_name_the_loss() {
    let mut site = Site::new();
    for line in
        ["user create kim", "object folder create eu", "grant allow kim -p core.folder.read --on folder:eu"]
    {
        site.home.run(line).done();
    }
    site.home.run("review start Autumn --on folder:eu").done();
    site.lose(|site| drop(site.home.run("review revoke Autumn 1 --reason Unneeded").done()));
    site.home.run("review close Autumn --yes").done();
    site.home.run("review start Winter --on folder:eu").done();

    let names_loss = |name: &str| {
        let report = site.home.run(&format!("review report {name}")).done();
        (report.stdout + &report.stderr).contains("because events were lost")
    };
    assert!(names_loss("Autumn") && !names_loss("Winter"));
    let evidence = site.home.run("review evidence Autumn").done();
    let file = site.home.file("evidence.json", &evidence.stdout);
    let key = evidence.json()["key"].take();
    let verified = site.home.run(&format!("review verify {file} --key {}", key.as_str().unwrap())).done();
    assert!(verified.stdout.contains("Lost events: from"), "{verified:?}");
}

#[test]
#[ignore = "needs curl: make test"]
fn comparison_from_before_the_loss_removes_nothing() {
    Tool::CURL.require().unwrap();
    let mut site = Site::new();
    let catalog = site.home.file("docs.yaml", "namespace: docs\npermissions: [{key: docs.report.read}]");
    let created =
        site.home.run(&format!("application create docs --folder docs --catalog {catalog} -o json"));
    let token = created.done().json()["secret"].as_str().unwrap().to_owned();
    let mut cursor = Value::Null;
    site.lose(|site| {
        site.home.run("group create lost").done();
        site.home.run("object folder create gone --in docs").done();
        cursor = site.compare(&token, &json!({"types": ["folder"], "allow_empty": true}))["cursor"].take();
    });
    site.home.run("object folder create fresh --in docs").done();
    site.home.run("group create later").done();

    let end = site.compare(&token, &json!({"cursor": cursor, "receipts": []}));

    assert_eq!(end["code"], "stale", "{end}");
}
