//! What the command line says about an escalation: the denies that beat it, its length, and the access that it gives.

use super::{post, team_on};
use charter_tests::{Caller, DatabaseKind, Installation, Server};
use serde_json::{Value, json};

const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/cli/examples");
const BREAK_GLASS: &str = "escalate --to fixer --break-glass --reason the-lobby-is-down-for-all-players";

/// nina may break the glass for `fixer` on `folder:eu`, and lea oversees that.
struct Team {
    _server: Server,
    installation: Installation,
    admin: Caller,
    nina: Caller,
    lea: Caller,
}

impl Team {
    async fn new() -> Self {
        let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
        let server = Server::start(&installation).await.unwrap();
        let admin = server.set_up().await.unwrap();
        let (nina, lea) = team_on(&server, &admin).await;
        let team = Self { _server: server, installation, admin, nina, lea };
        team.run(&team.admin, "application catalog apply minecraft.yaml");
        team.run(&team.admin, "object create folder:eu");
        for name in ["lobby", "vault"] {
            let server = json!({"type": "server", "name": name, "external_id": name, "parent": "folder:eu"});
            post(&team.admin, "objects", server).await;
        }
        for line in [
            "group create staff",
            "group add staff nina",
            "role create fixer --scope both -p minecraft.server.restart",
            "request eligibility give user:nina --role fixer --on folder:eu --max 30m --approvers leads --break-glass",
        ] {
            team.run(&team.admin, line);
        }
        team
    }

    fn run(&self, caller: &Caller, line: &str) -> String {
        let mut command = self.installation.command().unwrap();
        command.env("CHARTER_SERVER", caller.url()).env("CHARTER_TOKEN", caller.secret().unwrap());
        let output = command.current_dir(EXAMPLES).args(line.split(' ')).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(output.status.success(), "{line}: {text}");
        text
    }

    fn deny(&self, subject: &str, scope: &str) {
        self.run(&self.admin, &format!("grant deny {subject} -p minecraft.server.restart --on {scope}"));
    }

    async fn newest_escalation(&self) -> Value {
        self.nina.get("/api/v1/escalations").await.unwrap().body["items"][0].clone()
    }
}

#[tokio::test]
async fn requester_is_told_the_denies_that_win_and_nothing_hidden() {
    let team = Team::new().await;
    let dry_run = format!("{BREAK_GLASS} --dry-run");
    // The escalation beats the first, and nina can't see the second.
    team.deny("group:staff", "folder:eu");
    team.deny("group:staff", "server:lobby");
    assert!(!team.run(&team.nina, &dry_run).contains("warning"));

    team.run(&team.admin, "grant allow nina -p minecraft.server.read --on server:lobby");
    team.deny("nina", "server:vault");
    team.deny("nina", "folder:eu");
    for line in [&dry_run, BREAK_GLASS] {
        let text = team.run(&team.nina, line);
        for warning in [
            "denies you minecraft.server.restart on folder:eu,",
            "denies a group of yours minecraft.server.restart on server:lobby,",
            "denies you minecraft.server.restart on an object that you can't see,",
        ] {
            assert!(text.contains(warning), "{text}");
        }
        assert_eq!(text.matches("warning").count(), 3, "{text}");
    }
    let show = format!("escalate show {}", team.newest_escalation().await["id"].as_str().unwrap());
    assert!(team.run(&team.nina, &show).contains("warning"));
    assert!(!team.run(&team.lea, &show).contains("warning"));
    assert!(!team.run(&team.nina, "escalate revoke").contains("warning"));
}

#[tokio::test]
async fn escalation_without_a_length_is_not_shortened_and_is_no_own_grant() {
    let team = Team::new().await;
    team.run(&team.nina, BREAK_GLASS);
    assert_eq!(team.newest_escalation().await["seconds"], 1_800);
    let history = team.run(&team.admin, "audit --events -q --type escalation");
    assert!(history.contains("escalation.activated") && !history.contains("clamped"), "{history}");

    let who = team.run(&team.admin, "who minecraft.server.restart server:lobby");
    assert!(who.lines().any(|line| line.starts_with("nina") && line.contains(" escalation")), "{who}");
    let what = team.run(&team.admin, "what nina server:lobby");
    assert!(what.contains("escalation at folder:eu"), "{what}");
}
