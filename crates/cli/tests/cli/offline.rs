//! The program without a server: parsing, contexts, scenario files, completions, exit codes.

use crate::support::{Home, finish};

const HOLDS: &str = "
name: nearest wins
catalog: [{key: minecraft.server.restart, object_types: [server]}]
users: [alice]
objects: [{type: server, name: s1}]
grants: [{name: g1, to: 'user:alice', keys: [minecraft.server.restart], on: 'server:s1'}]
checks: [{user: alice, permission: minecraft.server.restart, on: 'server:s1', expect: allow}]
";

#[test]
fn scenario_that_holds_exits_0_with_counts() {
    let home = Home::new();
    let file = home.file("holds.yaml", HOLDS);
    home.run(&format!("application test {file}")).is(0, "", "1 scenario, 1 expectation: all passed.\n");
}

#[test]
fn scenario_that_differs_exits_1_with_both_results() {
    let home = Home::new();
    let file = home.file("differs.yaml", &HOLDS.replace("expect: allow", "expect: deny"));
    let ran = home.run(&format!("application test {file}"));
    ran.fails(1, "1 scenario, 1 expectation: 1 failed");
    assert!(
        ran.stdout.contains("expected  deny") && ran.stdout.contains("got       allow"),
        "{}",
        ran.stdout
    );
    let rows = home.run(&format!("application test -o json {file}")).json();
    assert_eq!(rows[0]["outcome"], "differs");
}

#[test]
fn refused_scenario_file_exits_2_with_location() {
    let home = Home::new();
    let unknown_user = home.file("refused.yaml", &HOLDS.replace("user:alice", "user:bob"));
    let ran = home.run(&format!("application test {unknown_user}"));
    ran.fails(2, "1 invalid");
    assert!(ran.stdout.contains("refused.yaml:") && ran.stdout.contains("grants[0]"), "{}", ran.stdout);
    home.run("application test nothing-there.yaml").fails(2, "1 invalid");
    home.run("application test Cargo.toml").fails(2, "1 invalid");
    let fine = home.file("fine.yaml", HOLDS);
    home.run(&format!("application test {fine} nothing-there.yaml"))
        .fails(2, "1 scenario, 1 expectation: 1 invalid");
}

#[test]
fn completions_exist_for_every_shell() {
    let home = Home::new();
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let ran = home.run(&format!("completions {shell}")).done();
        assert!(ran.stdout.contains("charter") && ran.stdout.contains("recover-admin"), "{shell}");
    }
    home.run("completions cobol").fails(2, "invalid value");
}

/// Returns the commit of the checkout. An unpacked archive has none.
fn checked_out_commit() -> Option<String> {
    let mut git = std::process::Command::new("git");
    git.args(["--git-dir", "../../.git", "rev-parse", "--short=12", "HEAD"]);
    let output = git.output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8(output.stdout).unwrap().trim().to_owned())
}

#[test]
fn version_is_printed_in_any_format() {
    let home = Home::new();
    let version = env!("CARGO_PKG_VERSION");
    let commit = checked_out_commit();
    let in_text = commit.as_deref().unwrap_or("unknown");
    home.run("version").is(0, &format!("charter {version} (commit {in_text})\n"), "");
    assert_eq!(home.run("version -o json").json()["commit"].as_str(), commit.as_deref());
    home.run("--version").is(0, &format!("charter {version}\n"), "");
    assert_eq!(home.run("version -o json").json()["version"], version);
    assert!(home.run("version -o yaml").stdout.contains(&format!("version: {version}")));
}

#[test]
fn invalid_arguments_exit_2() {
    let home = Home::new();
    for args in [
        "",
        "frobnicate",
        "check",
        "check alice",
        "check alice Minecraft.server.restart",
        "grant allow alice",
        "grant allow alice --role r -p a.b.c",
        "grant deny alice",
        "grant allow alice --role r --until yesterday",
        "object mv server:s1",
        "object inherit server:s1 maybe",
        "role create Ops",
        "-o xml version",
    ] {
        assert_eq!(home.run(args).code, 2, "{args}");
    }
}

#[test]
fn unreachable_server_is_one_line_and_a_hint() {
    let home = Home { server: Some("http://127.0.0.1:1".to_owned()), ..Home::new() };
    let ran = home.run("account whoami");
    ran.fails(1, "error: can't reach http://127.0.0.1:1: ");
    assert!(ran.stderr.contains("\nhint: `charter serve` starts a server"), "{}", ran.stderr);
    assert_eq!(ran.stderr.lines().count(), 2, "{}", ran.stderr);
    let home = Home { server: Some("ftp://x".to_owned()), ..home };
    home.run("account whoami").fails(2, "`ftp://x` is not the URL of a server");
}

#[test]
fn contexts_are_created_selected_and_removed() {
    let home = Home::new();
    home.run("account context ls -o json").is(0, "[]\n", "");
    home.run("account context create eu http://127.0.0.1:7401").done();
    home.run("account context create us http://127.0.0.1:7402").done();
    home.run("account context create us http://127.0.0.1:7403").fails(5, "the context `us` already exists");
    home.run("account context use us").is(0, "", "The current context is us.\n");
    home.run("account context ls -o name").is(0, "eu\nus\n", "");
    home.run("account context get").is(
        0,
        "name       us\ncurrent    yes\nserver     http://127.0.0.1:7402\nuser       -\nexpires    -\nsigned in  no\n",
        "",
    );
    home.run("account context use asia").is(
        1,
        "",
        "error: there is no context `asia`\nhint: `charter account context ls` lists them\n",
    );
    home.run("account context rm us").done();
    home.run("account context ls -o name").is(0, "eu\n", "");
    home.run("--context asia account whoami").fails(1, "there is no context `asia`");
}

#[test]
fn plain_text_on_public_address_is_refused() {
    let home = Home::new();
    home.run("serve --listen 0.0.0.0:7400").fails(2, "can be reached from other machines");
    assert!(!home.path(".local").exists(), "nothing was created");
}

#[test]
fn missing_input_without_terminal_is_usage_error() {
    let home = Home { server: Some("http://127.0.0.1:1".to_owned()), ..Home::new() };
    home.run("login").fails(2, "`USERNAME` is missing");
    home.run("login ada").fails(2, "a password is needed");
    home.run("role rm ops").is(
        2,
        "",
        "error: this would delete role ops and end its grants\nhint: add `--yes` to confirm it\n",
    );
}

#[test]
fn closed_pipe_is_no_error() {
    let home = Home::new();
    let mut shell = std::process::Command::new("sh");
    shell.arg("-c").arg(format!(
        "set -o pipefail 2>/dev/null; '{}' completions bash | head -n 1",
        env!("CARGO_BIN_EXE_charter")
    ));
    let ran = finish(shell.env("HOME", home.folder.path()), "");
    assert_eq!(ran.stderr, "");
}

/// Returns the URL of a server that sends this response to one request.
fn server_with_response(head: &str, body: Vec<u8>) -> (String, std::thread::JoinHandle<()>) {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let head =
        format!("HTTP/1.1 200 OK\r\nConnection: close\r\n{head}Content-Length: {}\r\n\r\n", body.len());
    let server = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let mut request = [0; 4096];
        assert!(std::io::Read::read(&mut stream, &mut request).unwrap() > 0);
        std::io::Write::write_all(&mut stream, head.as_bytes()).unwrap();
        // The client may stop reading.
        drop(std::io::Write::write_all(&mut stream, &body));
    });
    (url, server)
}

#[test]
fn too_large_response_is_an_error() {
    let (url, server) = server_with_response("", vec![b' '; 65 * 1024 * 1024]);
    let home = Home { server: Some(url), ..Home::new() };
    home.run("system servers -o json").fails(1, "is larger than 64 MiB");
    server.join().unwrap();
}

#[test]
fn program_alone_prints_help() {
    for server in [None, Some("http://127.0.0.1:1".to_owned())] {
        let home = Home { server, ..Home::new() };
        home.run("").fails(2, "Connect your first application").fails(2, "Run the server");
        let missing = home.run("check bob");
        missing.fails(2, "Usage: charter check <USER> <PERMISSION> [OBJECT]\n");
    }
}

#[test]
fn stale_response_prints_one_notice() {
    let (url, server) = server_with_response("Policy-Stale: 9\r\n", b"{\"items\":[]}".to_vec());
    let home = Home { server: Some(url), ..Home::new() };
    let ran = home.run("system servers -o json -q");
    ran.is(0, "[]\n", "The server can't reach its database. This answer is 9 seconds old.\n");
    server.join().unwrap();
}

#[test]
fn empty_variables_count_as_unset() {
    let home = Home::new();
    let empty = ["CHARTER_DATA", "CHARTER_DATABASE_URL", "CHARTER_NATS_URL", "CHARTER_NATS_CREDENTIALS"];
    let ran = home.run_in(&empty.map(|name| (name, "")), "system doctor");
    ran.fails(1, "there is no data folder `").fails(1, "share/charter`");
    home.run_in(&[("CHARTER_TOKEN_FILE", "")], "version").done();
}

#[test]
fn missing_data_folder_is_named() {
    let home = Home::new();
    for verb in ["system doctor", "system verify"] {
        home.run(&format!("{verb} --data nowhere")).is(
            1,
            "",
            "error: there is no data folder `nowhere`\nhint: use `--data FOLDER`, or set `CHARTER_DATA`\n",
        );
    }
}
