//! A node as another user in another network namespace, while its cable, its agent and its server fail.

use super::{
    network::{NODE_ADDRESS, Network},
    *,
};
use std::os::unix::fs::MetadataExt;

const NODE_USER: u32 = 65_534;
/// Counts the starts of the game, and holds each one back while the file `hold` exists.
const GAME: &str = r#"#!/bin/sh
echo >> starts
while [ -e hold ]; do sleep 0.05; done
exec minetestserver "$@"
"#;

struct Story {
    node: Node,
    fixture: Fixture,
    network: Network,
    olga: Caller,
}

impl Story {
    async fn begin() -> Self {
        let fixture = Fixture::new("minetest", 2).await;
        let network = Network::new();
        let launcher = format!(
            "ip netns exec {} setpriv --reuid {NODE_USER} --regid {NODE_USER} --clear-groups",
            network.node
        );
        let mut node =
            Node::new(&fixture, &launcher, &format!("address = '{NODE_ADDRESS}'\nprogram = './game'"));
        let program = charter_test_services::installed("minetestserver").unwrap();
        let script = GAME.replace("minetestserver", &format!("'{}'", program.display()));
        fs::write(node.data().join("game"), script).unwrap();
        for path in [&node.data().join("game"), fixture.folder.path()] {
            fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
        }
        assert!(
            Command::new("chown")
                .args(["-R", &NODE_USER.to_string()])
                .arg(&node.folder)
                .status()
                .unwrap()
                .success()
        );
        node.enroll(
            &fixture,
            &fixture
                .agent_addresses()
                .iter()
                .map(|server| network.forward(server.clone()))
                .collect::<Vec<_>>(),
        );
        node.start(&fixture).await;
        Self { olga: fixture.create_server_on_node().await, node, fixture, network }
    }

    fn starts(&self) -> u64 {
        fs::metadata(self.node.data().join("starts")).unwrap().len()
    }

    async fn game_answers_after_starts(&self, starts: u64) {
        self.fixture.until_game_answers_to(|| self.network.player()).await;
        assert_eq!(self.starts(), starts);
    }

    /// Lets something happen in the middle of a restart, and returns that job.
    async fn during_a_restart(&mut self, fault: impl FnOnce(&mut Self)) -> Value {
        let before = self.starts();
        let hold = self.node.data().join("hold");
        fs::write(&hold, "").unwrap();
        let job = self.fixture.queue(&self.olga, "restart", 600).await;
        eventually("the restart is half done", 60, async || self.starts() > before).await.unwrap();
        self.fixture.until_job(&self.olga, &job, "running").await;
        fault(self);
        fs::remove_file(hold).unwrap();
        job
    }

    async fn cable_is_pulled(&mut self) {
        let running = self.during_a_restart(|story| story.network.set_cable("down")).await;
        let fixture = &self.fixture;
        let olga = &self.olga;
        let patient = fixture.queue(olga, "restart", 600).await;
        let hurried = fixture.queue(olga, "restart", 1).await;
        fixture.until_printed("audit --events -q", "node eu-1 disconnected: it sent no heartbeat").await;
        fixture.until_job(olga, &hurried, "expired").await;
        assert_eq!(
            fixture.call(olga, "GET servers/survival", Value::Null, 503).await["code"],
            "node_unavailable"
        );
        assert!(fixture.call(olga, "GET servers", Value::Null, 200).await["items"][0]["running"].is_null());
        self.network.set_cable("up");
        fixture.until_job(olga, &running, "succeeded").await;
        fixture.until_job(olga, &patient, "succeeded").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn each_job_runs_at_most_once_and_its_user_learns_the_outcome() {
    charter_test_services::Tool::NETWORK_NAMESPACES.require().unwrap();
    let mut story = Story::begin().await;
    story.fixture.call(&story.olga, "POST servers/survival/start", json!({}), 200).await;
    story.fixture.call(&story.olga, "POST servers/survival/restart", json!({}), 200).await;
    story.game_answers_after_starts(2).await;
    let game = story.fixture.processes("minetestserver")[0];
    assert_eq!(fs::metadata(format!("/proc/{game}")).unwrap().uid(), NODE_USER);
    story.fixture.until_printed("audit --events -q --actor ada", "enrolled node eu-1").await;
    story
        .fixture
        .until_printed("audit --events -q", "restart on node eu-1 is running: starting the game")
        .await;

    story.cable_is_pulled().await;
    story.game_answers_after_starts(4).await;

    let job = story.during_a_restart(|story| assert!(!story.node.end("KILL"))).await;
    story.fixture.until_printed("system agent ls", "eu-1 offline").await;
    story.node.start(&story.fixture).await;
    story.fixture.until_job(&story.olga, &job, "unknown").await;
    // The start went on without the agent, and the next one has taken its game over.
    story.game_answers_after_starts(5).await;

    let holder = async |fixture: &Fixture| {
        fixture.admin.get("/api/v1/agents/eu-1").await.unwrap().body["server"].as_str().unwrap().to_owned()
    };
    story.fixture.fleet.server(0).unwrap().wait_for_output(&holder(&story.fixture).await).await.unwrap();
    let job = story.during_a_restart(|story| story.fixture.fleet.kill(0).unwrap()).await;
    story.fixture.admin = story.fixture.fleet.admin(1).unwrap();
    story.olga = story.olga.with_url(story.fixture.admin.url());
    story.fixture.until_job(&story.olga, &job, "succeeded").await;
    story.fixture.call(&story.olga, "POST servers/survival/restart", json!({}), 200).await;
    story.game_answers_after_starts(7).await;
    assert!(story.node.end("TERM"));
    story.fixture.fleet.stop_and_verify().unwrap();
}
