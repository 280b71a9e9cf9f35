//! The configuration of a server. Flags override environment variables, which override one file. An unknown or invalid
//! option prevents the start, and other machines can reach a server only if it is configured so.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_tests::{DatabaseKind, Installation, Server};
use serde_json::Value;
use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    path::PathBuf,
    process::{Child, Command, Output, Stdio},
    time::{Duration, Instant},
};

const SECRET: &str = "hunter2-and-more";

struct ConfiguredInstallation {
    installation: Installation,
    file: PathBuf,
}

impl ConfiguredInstallation {
    fn with_file(text: &str) -> Self {
        let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_default_backups();
        let file = installation.data_folder(0).join("charter.toml");
        std::fs::write(&file, text).unwrap();
        make_private(&file);
        Self { installation, file }
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = self.installation.command().unwrap();
        command.args(arguments).arg("--config").arg(&self.file);
        command
    }

    fn run(&self, arguments: &[&str]) -> Output {
        self.command(arguments).output().unwrap()
    }
}

fn make_private(file: &PathBuf) {
    use std::os::unix::fs::PermissionsExt;
    std::fs::set_permissions(file, std::fs::Permissions::from_mode(0o600)).unwrap();
}

fn stderr(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Runs a command that prints the options, and returns them.
fn list_options(mut command: Command) -> Vec<Value> {
    let output = command.args(["-o", "json"]).output().unwrap();
    assert!(output.status.success(), "{}", stderr(&output));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn row<'a>(rows: &'a [Value], key: &str) -> &'a Value {
    rows.iter().find(|row| row["key"] == key).unwrap()
}

#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn empty_or_misspelled_key_in_file_prevents_start() {
    let keys = list_options(ConfiguredInstallation::with_file("").command(&["system", "config", "show"]));
    assert!(keys.len() > 15);
    for key in keys.iter().map(|row| row["key"].as_str().unwrap()) {
        for text in [format!("\n{key} = \"\""), format!("\n{key}x = \"1\""), format!("\n{key} = null")] {
            let configured = ConfiguredInstallation::with_file(&text);
            let refused = configured.run(&["serve"]);
            let output = stderr(&refused);
            assert_eq!(refused.status.code(), Some(2), "{text}: {output}");
            assert!(output.contains("charter.toml:2: "), "{text}: {output}");
            assert_eq!(configured.run(&["system", "config", "check"]).status.code(), Some(2), "{text}");
        }
    }
}

#[test]
fn empty_variable_is_refused_or_ignored() {
    let configured = ConfiguredInstallation::with_file("");
    let without = list_options(configured.command(&["system", "config", "show"]));
    for key in without.iter().map(|row| row["key"].as_str().unwrap()) {
        let mut command = configured.command(&["system", "config", "show", "-o", "json"]);
        let output = command.env(format!("CHARTER_{}", key.to_uppercase()), "").output().unwrap();
        if output.status.success() {
            let rows: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
            let value = row(&rows, key)["value"].clone();
            // The tests set the data folder of every process. Without it, the one in the home folder is used.
            assert!(value.is_null() || value == row(&without, key)["value"], "{key}: {value}");
        } else {
            assert_eq!(output.status.code(), Some(2), "{key}: {}", stderr(&output));
        }
    }
}

#[test]
fn misspelled_variable_prevents_start() {
    for (name, meant) in [
        ("CHARTER_LISTN", "CHARTER_LISTEN"),
        ("CHARTER_DATABASE_ULR", "CHARTER_DATABASE_URL"),
        ("CHARTER_TLS_CERTIFICATES", "CHARTER_TLS_CERTIFICATE"),
    ] {
        let configured = ConfiguredInstallation::with_file("");
        let mut command = configured.command(&["serve"]);
        let refused = command.env(name, SECRET).output().unwrap();
        let output = stderr(&refused);
        assert_eq!(refused.status.code(), Some(2), "{output}");
        assert!(output.contains(name) && output.contains(meant) && !output.contains(SECRET), "{output}");
    }
}

#[test]
fn variable_overrides_file_and_source_is_shown() {
    let text = format!(
        "log = \"debug\"\nstale_decisions = 7\ndatabase_url = \"postgres://a:{SECRET}@b/c\"\nbackups = \"none\"\n"
    );
    let configured = ConfiguredInstallation::with_file(&text);
    let mut command = configured.command(&["system", "config", "show"]);
    command.env("CHARTER_STALE_DECISIONS", "9");
    let rows = list_options(command);
    for (key, value, from) in [
        ("log", "debug", "line 1"),
        ("stale_decisions", "9", "CHARTER_STALE_DECISIONS"),
        ("database_url", "***", "line 3"),
        ("log_format", "text", "default"),
    ] {
        let row = row(&rows, key);
        assert_eq!((row["value"].as_str(), row["from"].as_str()), (Some(value), Some(from)));
    }
    let checked = configured.run(&["system", "config", "check"]);
    assert!(checked.status.success(), "{}", stderr(&checked));
    assert!(!stderr(&checked).contains(SECRET));
}

#[test]
fn invalid_or_conflicting_option_is_reported_with_its_line() {
    for (text, line, expected) in [
        ("\nlisten = \"0.0.0.0:7400\"\n", 2, "tls is not set up"),
        ("tls_certificate = \"/nowhere/c.pem\"\n", 1, "--tls-key"),
        ("tls_key = \"/nowhere/k.pem\"\ntls_certificate = \"/nowhere/c.pem\"\n", 2, "/nowhere/k.pem"),
        ("\n\ntrusted_proxy = [\"0.0.0.0/0\"]\n", 3, "every address"),
        ("log = \"x=y=z\"\n", 1, "what to log"),
        ("database_url = \"mysql://a:hunter2@b/c\"\n", 1, "postgres"),
        ("nats_url = \"http://a:hunter2@b/c\"\n", 1, "nats"),
    ] {
        let checked = ConfiguredInstallation::with_file(text).run(&["system", "config", "check"]);
        let stderr = stderr(&checked);
        assert_eq!(checked.status.code(), Some(2), "{text}: {stderr}");
        let position = format!("charter.toml:{line}: ");
        assert!(stderr.lines().any(|line| line.contains(&position)), "{text}: {stderr}");
        assert!(stderr.to_lowercase().contains(expected) && !stderr.contains("hunter2"), "{text}: {stderr}");
    }
}

#[test]
fn file_with_secret_readable_by_others_prevents_start() {
    use std::os::unix::fs::PermissionsExt;
    let configured =
        ConfiguredInstallation::with_file(&format!("database_url = \"postgres://a:{SECRET}@b/c\"\n"));
    std::fs::set_permissions(&configured.file, std::fs::Permissions::from_mode(0o644)).unwrap();
    for verb in [&["serve"][..], &["system", "config", "check"], &["system", "config", "show"]] {
        let refused = configured.run(verb);
        let output = stderr(&refused);
        assert_eq!(refused.status.code(), Some(2), "{output}");
        assert!(
            output.contains("others may read it") && output.contains("chmod 600") && !output.contains(SECRET)
        );
    }
}

/// Starts a server. Returns its process, and its stdout up to the line with its address.
fn start_server(mut command: Command) -> (Child, String) {
    let mut child =
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut output = String::new();
    for line in BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok) {
        output.push_str(&line);
        output.push('\n');
        if line.contains("listening on") {
            break;
        }
    }
    (child, output)
}

#[test]
fn plaintext_for_other_machines_requires_flag() {
    let configured = ConfiguredInstallation::with_file("listen = \"0.0.0.0:0\"\n");
    let refused = configured.run(&["serve"]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(stderr(&refused).contains("--allow-plaintext"), "{}", stderr(&refused));

    let (mut child, output) = start_server(configured.command(&["serve", "--allow-plaintext"]));
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(output.contains("listening on  http://0.0.0.0:"), "{output}");
}

#[test]
fn certificate_reloads_on_sighup_and_readable_key_is_refused() {
    let generated = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let configured = ConfiguredInstallation::with_file("");
    let folder = configured.installation.data_folder(0);
    let certificate = folder.join("certificate.pem");
    let key = folder.join("key.pem");
    std::fs::write(&certificate, generated.cert.pem()).unwrap();
    std::fs::write(&key, generated.signing_key.serialize_pem()).unwrap();
    let text = format!(
        "listen = \"127.0.0.1:0\"\ntls_certificate = {:?}\ntls_key = {:?}\n",
        certificate.display().to_string(),
        key.display().to_string()
    );
    std::fs::write(&configured.file, text).unwrap();
    let refused = configured.run(&["serve"]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(stderr(&refused).contains("private key, and others may read it"), "{}", stderr(&refused));

    make_private(&key);
    let (mut child, output) = start_server(configured.command(&["serve"]));
    assert!(output.contains("listening on  https://127.0.0.1:"), "{output}");
    charter_test_services::signal(child.id(), "HUP").unwrap();
    let mut log = BufReader::new(child.stderr.take().unwrap()).lines().map_while(Result::ok);
    let deadline = Instant::now() + Duration::from_secs(20);
    let was_reloaded = log.any(|line| {
        assert!(Instant::now() < deadline, "{line}");
        line.contains("the certificate was reloaded")
    });
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(was_reloaded);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn default_rate_limits_apply_to_a_person_and_not_to_an_application() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let new = serde_json::json!({"name": "docs", "folder": "docs", "catalog": {}});
    let created = admin.post("/api/v1/integrations", &new).await.unwrap().expect(201).unwrap();
    let application = charter_tests::Caller::new(&server.url, created.text("secret").map(str::to_owned));

    let of_person = admin.request(reqwest::Method::GET, "/api/v1/objects").send().await.unwrap();
    let of_application = application.request(reqwest::Method::GET, "/api/v1/objects").send().await.unwrap();

    assert_eq!(of_person.headers()["ratelimit-policy"], "\"credential\";q=2000;w=2, \"caller\";q=4000;w=2");
    assert_eq!(of_application.status(), 200);
    assert_eq!(of_application.headers().get("ratelimit-policy"), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn connection_and_rate_limits_are_as_configured() {
    const CONNECTIONS: usize = 20;
    let installation = Installation::new(DatabaseKind::Sqlite)
        .unwrap()
        .with_env("CHARTER_ADDRESS_CONNECTIONS", CONNECTIONS.to_string())
        .with_env("CHARTER_CREDENTIAL_RATE", "70")
        .with_env("CHARTER_CALLER_RATE", "90");
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let me = admin.request(reqwest::Method::GET, "/api/v1/user/me").send().await.unwrap();
    let policy: Vec<&str> = me.headers()["ratelimit-policy"].to_str().unwrap().split(", ").collect();
    assert_eq!(policy, ["\"credential\";q=140;w=2", "\"caller\";q=180;w=2"]);

    let address = server.url.trim_start_matches("http://").to_owned();
    let answered = tokio::task::spawn_blocking(move || {
        let open = (0..2 * CONNECTIONS).map(|_| TcpStream::connect(&address).unwrap());
        let mut open: Vec<TcpStream> = open.collect();
        let is_answered = |stream: &mut TcpStream| {
            // Writing fails if the server has closed the connection.
            let written = stream.write_all(b"GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n");
            let mut first = [0; 12];
            written.and_then(|()| stream.read_exact(&mut first)).is_ok() && &first == b"HTTP/1.1 200"
        };
        open.iter_mut().filter_map(|stream| is_answered(stream).then_some(())).count()
    });
    let answered = answered.await.unwrap();
    // The connections of the test's own caller count too.
    assert!((CONNECTIONS / 2..=CONNECTIONS).contains(&answered), "{answered}");
}
