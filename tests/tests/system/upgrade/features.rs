//! Today's programs go on where those of earlier releases stopped: with an agent's folder, the data of modules, a
//! bucket, and the journals and saved plans of `charter acl`. `tests/fixtures/features.sh` shows what was done.

use super::{
    Fixture, SQLITE_4, SQLITE_5,
    answers::contains,
    upgraded_server::{TIMEOUT_SECONDS, UpgradedServer},
};
use charter_test_services::free_port;
use charter_tests::{Background, Caller, companion, eventually};
use serde_json::{Value, json};
use std::{fs, os::unix::fs::symlink, process::Command};

/// The fixtures that have these files.
const FIXTURES: [&Fixture; 2] = [&SQLITE_4, &SQLITE_5];
/// What `files.sddl` had before the first apply.
const FIRST_DESCRIPTORS: &str = "lab/\nO:BAG:BAD:AI(A;OICI;FA;;;BA)\n";

fn start_agent(upgraded: &UpgradedServer) -> Background {
    fs::create_dir(upgraded.files.path("runtimes")).unwrap();
    for name in ["charter-runtime-acl", "charter-runtime-minetest"] {
        symlink(companion(name).unwrap(), upgraded.files.path("runtimes").join(name)).unwrap();
    }
    let mut agent = Command::new(companion("charter-agent").unwrap());
    agent.args(["run", "--state", "agent", "--runtimes", "runtimes"]).current_dir(upgraded.files.path(""));
    Background(agent.args(["--server", &upgraded.installation.agent_addresses()[0]]).spawn().unwrap())
}

/// A target of `charter acl`, on which one file was applied and the plan of another one was saved.
struct Target<'a> {
    upgraded: &'a UpgradedServer,
    /// What the names of its files in the folder `acl` begin with.
    name: &'a str,
    flags: &'a str,
}

impl Target<'_> {
    fn is_as_in(&self, file: &str) -> bool {
        let Self { upgraded, name, flags } = self;
        upgraded.json(&format!("acl plan acl/{name}-{file}.pp {flags}"))["changes"] == json!([])
    }

    fn check_first_apply(&self) {
        let history = self.upgraded.json(&format!("acl history {}", self.flags));
        assert_eq!(history.as_array().unwrap().len(), 1, "{history}");
        assert_eq!(history[0]["reason"], "Für das Labor");
        assert!(self.is_as_in("applied") && !self.is_as_in("planned"));
    }

    fn apply_saved_plan(&self) {
        self.upgraded.run(&format!("acl apply acl/{}-plan.json {}", self.name, self.flags));
        assert!(self.is_as_in("planned"));
    }

    fn undo_all(&self) {
        let applies = self.upgraded.run(&format!("acl history -o name {}", self.flags));
        for id in applies.lines() {
            self.upgraded.run(&format!("acl undo {id} {}", self.flags));
        }
        assert!(!self.is_as_in("applied") && !self.is_as_in("planned"));
    }
}

fn check_game_server(upgraded: &UpgradedServer, name: &str, backups: usize) {
    let get =
        |path: &str| upgraded.json(&format!("application module call minetest GET servers/{name}{path}"));
    let settings = &get("")["settings"];
    assert_eq!((&settings["motd"], &settings["max_users"]), (&json!("Moin ⚓"), &json!(7)), "{}", get(""));
    assert_eq!(get("/files/rules"), "be kind");
    assert_eq!(get("/backups")["items"].as_array().unwrap().len(), backups);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn journal_and_saved_plan_of_a_file_are_applied_and_undone() {
    for fixture in FIXTURES {
        let upgraded = UpgradedServer::on_sqlite(fixture).await;
        upgraded.files.relocate_journal("acl/journals", "acl/files.sddl");
        upgraded.files.relocate(&upgraded.files.path("acl/file-plan.json"));
        let target = Target {
            upgraded: &upgraded,
            name: "file",
            flags: "--target sddl:acl/files.sddl --state acl/journals",
        };

        target.check_first_apply();
        target.apply_saved_plan();
        target.undo_all();

        assert_eq!(upgraded.files.read("acl/files.sddl"), FIRST_DESCRIPTORS);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn saved_plan_for_objects_is_applied() {
    for fixture in FIXTURES {
        let upgraded = UpgradedServer::on_sqlite(fixture).await;
        // The plan names the server, which has another port here.
        let mut plan: Value = serde_json::from_str(&upgraded.files.read("acl/charter-plan.json")).unwrap();
        plan["target"] = upgraded.server.url.as_str().into();
        fs::write(upgraded.files.path("acl/charter-plan.json"), plan.to_string()).unwrap();

        Target { upgraded: &upgraded, name: "charter", flags: "--target charter" }.apply_saved_plan();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn apply_on_objects_is_undone() {
    for fixture in FIXTURES {
        let upgraded = UpgradedServer::on_sqlite(fixture).await;
        let target = Target { upgraded: &upgraded, name: "charter", flags: "--target charter" };

        target.check_first_apply();
        target.undo_all();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs faketime: make test SUITE=databases"]
async fn agent_connects_with_its_folder_and_modules_keep_their_data() {
    for fixture in FIXTURES {
        let upgraded = UpgradedServer::soon_after(fixture).await;
        upgraded.files.relocate_journal("agent/runtimes/acl/journals", "agent/runtimes/acl/files.sddl");
        for plan in fs::read_dir(upgraded.files.path("agent/runtimes/acl/plans/files")).unwrap() {
            upgraded.files.relocate(&plan.unwrap().path());
        }
        // The fixture lacks the programs of its modules.
        for module in ["acl", "minetest"] {
            let program = companion(&format!("charter-module-{module}")).unwrap();
            upgraded.run(&format!("application module upgrade {module} {}", program.display()));
        }
        let jobs = "application module call minetest GET servers/island/jobs";
        assert_eq!(upgraded.json(jobs)["items"][0]["state"], "queued");

        // The node of the newer fixture has its certificate from a wrapped authority that has been replaced since.
        let _agent = start_agent(&upgraded);

        upgraded.until_printed("system agent ls", "connected").await;
        let has_run = async || upgraded.json(jobs)["items"][0]["state"] == "succeeded";
        eventually("the queued job has run", TIMEOUT_SECONDS, has_run).await.unwrap();
        check_game_server(&upgraded, "survival", 1);
        check_game_server(&upgraded, "island", 2);
        let target = Target { upgraded: &upgraded, name: "node", flags: "--target acl-target:eu-1.files" };
        target.check_first_apply();
        target.apply_saved_plan();
        target.undo_all();
        assert_eq!(upgraded.files.read("agent/runtimes/acl/files.sddl"), FIRST_DESCRIPTORS);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs faketime: make test SUITE=databases"]
async fn active_escalation_counts_and_its_extension_is_approved() {
    for fixture in FIXTURES {
        let upgraded = UpgradedServer::soon_after(fixture).await;
        assert_eq!(upgraded.run("check nina core.user.read").trim(), "yes");
        let pending = upgraded.run("escalate status --state pending -o name");
        let lea = upgraded.server.sign_in("lea", "a long night shift").await.unwrap();

        let approved = lea.post(&format!("/api/v1/escalations/{}/approve", pending.trim()), &json!({})).await;

        assert_eq!(approved.unwrap().expect(200).unwrap().body["approvals"][0]["by"]["username"], "lea");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn node_runs_the_app_of_the_bucket_with_its_state() {
    for fixture in FIXTURES {
        run_the_app(&UpgradedServer::on_sqlite(fixture).await).await;
    }
}

async fn run_the_app(upgraded: &UpgradedServer) {
    let address = format!("127.0.0.1:{}", free_port().unwrap());
    let mut command = Command::new(companion("charter-actors").unwrap());
    command.args(["serve", "--app", "acme/site", "--bucket", "bucket", "--heartbeat", "300ms"]);
    command.env_clear().args(["--listen", &address]).current_dir(upgraded.files.path(""));
    let _node = Background(command.spawn().unwrap());
    let client = Caller::new(&format!("http://{address}"), None);
    let is_ready = async || client.get("/readyz").await.is_ok_and(|response| response.status == 200);
    eventually("the node is ready", TIMEOUT_SECONDS, is_ready).await.unwrap();
    let version = &upgraded.json("deploy ls --app acme/site")[0]["version"];

    let ready = client.get("/readyz").await.unwrap().body;
    assert!(
        contains(&ready, &json!({"ready": true, "sequence": 3, "version": version, "problem": null})),
        "{ready}"
    );
    assert_eq!(client.get_text("/actors/counter/visits").await.unwrap(), "Moin, the count is 3\n");
    assert_eq!(client.get("/actors/counter/other").await.unwrap().code(), "no_such_actor");

    upgraded.run("deploy --app acme/site --access counter=open");
    let has_followed = async || client.get("/readyz").await.unwrap().body["sequence"] == 4;
    eventually("the node applies the deploy", TIMEOUT_SECONDS, has_followed).await.unwrap();
    assert_eq!(client.get_text("/actors/counter/other").await.unwrap(), "Moin, the count is 0\n");
}
