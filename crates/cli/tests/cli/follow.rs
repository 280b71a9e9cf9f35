//! `charter follow`: what it prints, that it continues from its snapshot, and how it ends.

use crate::support::{Home, Server, finish};
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    io::{BufRead, BufReader, Lines, Read},
    path::Path,
    process::{Child, ChildStdout, Stdio},
};

/// A running `charter follow`; killed when dropped.
struct FollowProcess {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl FollowProcess {
    /// Starts the follower of this build, or under `make compat` the follower of the previous release.
    fn start(home: &Home, args: &str) -> Self {
        let mut command = match std::env::var_os("CHARTER_EARLIER") {
            Some(folder) => home.command_of(&Path::new(&folder).join("charter")),
            None => home.command(),
        };
        command.args(["follow", "-o", "jsonl"]).args(args.split_whitespace());
        let child =
            command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::inherit()).spawn().unwrap();
        Self::of(child)
    }

    fn of(mut child: Child) -> Self {
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        Self { child, lines }
    }

    /// Interrupts the process. Returns its exit code, or `None` if it only ends with the timeout of its request.
    fn interrupt(&mut self) -> Option<i32> {
        charter_test_services::signal(self.child.id(), "INT").unwrap();
        for _ in 0..1_500 {
            if let Some(status) = self.child.try_wait().unwrap() {
                return status.code();
            }
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        None
    }

    /// Returns this member of the next line that has it.
    fn next(&mut self, member: &str) -> Value {
        loop {
            let line = self.lines.next().unwrap().unwrap();
            let value: Value = serde_json::from_str(&line).unwrap();
            if !value[member].is_null() {
                return value[member].clone();
            }
        }
    }

    fn stop(mut self, signal: &str) -> Option<i32> {
        charter_test_services::signal(self.child.id(), signal.trim_start_matches('-')).unwrap();
        self.child.wait().unwrap().code()
    }
}

impl Drop for FollowProcess {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

#[test]
fn follow_prints_events_and_continues_from_snapshot() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let home = server.set_up();
    let folder = home.path("state").display().to_string();
    let mut follow = FollowProcess::start(&home, &format!("--folder {folder}"));
    let status = follow.next("status");
    assert_eq!((status["source"].as_str(), &status["stopped"]), (Some("http"), &Value::Null));
    home.run("user create bob").done();
    assert_eq!(follow.next("type"), "user.registered");
    assert_eq!(follow.stop("-INT"), Some(0));
    assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 1, "a snapshot is kept");
    let mut follow = FollowProcess::start(&home, &format!("--folder {folder}"));
    follow.next("status");
    assert_eq!(follow.stop("-TERM"), Some(0));
}

#[test]
fn changed_decision_is_printed() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let home = server.set_up();
    home.run("user create bob").done();
    let mut follow = FollowProcess::start(&home, "--check bob core.user.read");
    assert_eq!(follow.next("decision")["allowed"], false);
    home.run("grant allow user:bob --permission core.user.read").done();
    let decision = follow.next("decision");
    assert_eq!((&decision["allowed"], decision["because"].as_str()), (&Value::Bool(true), Some("grant")));
    home.run("user suspend bob").done();
    assert_eq!(follow.next("decision")["because"], "inactive_subject");
    assert_eq!(follow.stop("-INT"), Some(0));
}

/// Creates a directory, and five members of a group who each own a folder. Returns the directory's token.
fn add_leavers(home: &Home) -> String {
    home.run("group create crew").done();
    home.run("grant allow group:crew -p core.group.read").done();
    for name in ["bob", "cleo", "dan", "eve", "finn"] {
        home.run(&format!("user create {name}")).done();
        home.run(&format!("group add crew {name}")).done();
        home.run(&format!("object create folder:{name}")).done();
        home.run(&format!("object transfer folder:{name} {name}")).done();
    }
    home.run("user create directory --kind service").done();
    home.run("grant allow user:directory -p core.user.read -p core.user.edit").done();
    home.run("grant allow user:directory -p core.user.suspend -p core.user.delete").done();
    home.run("account token create scim --user directory").done().stdout.trim().to_owned()
}

async fn send_scim(home: &Home, token: &str, method: Method, user: &str) -> u16 {
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let shown = home.run(&format!("user show {user} -o json")).done().json();
    let url = format!("{}/scim/v2/Users/{}", home.server.as_deref().unwrap(), shown["id"].as_str().unwrap());
    let mut request = reqwest::Client::new().request(method.clone(), url).bearer_auth(token);
    if method == Method::PUT {
        let schemas = ["urn:ietf:params:scim:schemas:core:2.0:User"];
        let renamed = json!({"schemas": schemas, "userName": "gone", "active": false});
        request = request.header("content-type", "application/scim+json").body(renamed.to_string());
    }
    request.send().await.unwrap().status().as_u16()
}

#[tokio::test]
async fn follower_sees_each_way_in_which_users_leave() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let home = server.set_up();
    let token = add_leavers(&home);
    let mut events = FollowProcess::start(&home, "");
    let mut decisions = FollowProcess::start(&home, "--check finn core.group.read");
    events.next("status");
    assert_eq!(decisions.next("decision")["allowed"], true);

    assert_eq!(send_scim(&home, &token, Method::PUT, "bob").await, 403);
    assert_eq!(send_scim(&home, &token, Method::DELETE, "cleo").await, 409);
    home.run("user suspend bob").done();
    home.run("group remove crew cleo").done();
    home.run("user offboard cleo --successor ada --yes").done();
    home.run("user offboard dan --successor ada --delete --yes").done();
    let file = home.file("users.csv", "username,email,status\neve,eve@example.org,suspended\n");
    let mut import = home.command();
    import.env("CHARTER_TOKEN", &token).args(["import", "users", &file, "--update"]);
    assert_eq!(finish(&mut import, "").code, 3);
    home.run("user offboard finn --successor ada --yes").done();
    home.run("group create end").done();

    assert_eq!(decisions.next("decision")["because"], "inactive_subject");
    let types: Vec<Value> =
        std::iter::repeat_with(|| events.next("type")).take_while(|it| it != "group.created").collect();
    let count = |name: &str| types.iter().filter(|it| *it == name).count();
    assert_eq!((count("user.suspended"), count("user.offboarded")), (4, 3), "{types:?}");
}

#[test]
fn decision_is_unknown_without_confirmed_state() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let home = server.set_up();
    let mut follow = FollowProcess::start(&home, "--check me core.user.read");
    assert_eq!(follow.next("decision")["allowed"], true);
    assert!(follow.next("status")["age_seconds"].as_f64().unwrap() < 60.0);
    drop(server);
    let decision = follow.next("decision");
    assert!(decision["allowed"].is_null());
    assert!(decision["because"].as_str().unwrap().contains("has not confirmed"), "{decision}");
    assert_eq!(follow.stop("-INT"), Some(0));
}

#[test]
fn follow_is_interruptible_before_first_response() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let home = Home::new();
    let token = format!("cht_{}", "A".repeat(43));
    let mut command = home.command();
    command.env("CHARTER_SERVER", format!("http://{}", silent.local_addr().unwrap()));
    let child = command.arg("follow").env("CHARTER_TOKEN", token).stdout(Stdio::piped()).spawn().unwrap();
    let mut follow = FollowProcess::of(child);
    // The request has arrived, and the follower waits for the response.
    let (mut connection, _) = silent.accept().unwrap();
    assert!(connection.read(&mut [0; 4]).unwrap() > 0);
    assert_eq!(follow.interrupt(), Some(0));
}

#[test]
fn follow_error_is_one_line() {
    let data = Home::new();
    let server = Server::start(&data.path("data"));
    let home = server.set_up();
    Home::at(&server).run("follow").fails(4, "you are not signed in");
    let unknown = format!("cht_{}", "A".repeat(43));
    home.run_in(&[("CHARTER_TOKEN", &unknown)], "follow").fails(4, "does not accept the token");
    let unreachable = [("CHARTER_SERVER", "http://127.0.0.1:1"), ("CHARTER_TOKEN", unknown.as_str())];
    home.run_in(&unreachable, "follow").fails(1, "`http://127.0.0.1:1` can't be reached");
    home.run_in(&[("CHARTER_NATS_URL", "https://u:hush@h")], "follow")
        .fails(2, "not the address of a NATS server");
    home.run("follow --check bob").fails(2, "--check");
    home.run("follow --check me core.user.read s1").fails(2, "`s1` is not the name of an object");
}
