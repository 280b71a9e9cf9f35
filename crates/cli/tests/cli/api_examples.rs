//! Sends the examples of the API's pages to a server, in their order, with a shell and curl as a reader does.

use crate::support::{Server, finish, program};
use charter_manual::api_examples::{self, Example};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    fs,
    path::Path,
    process::Command,
    thread,
    time::{Duration, Instant},
};
use totp_rs::Totp;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// Makes curl print the status after the body.
const CURL_WITH_STATUS: &str = r#"curl() { command curl -q -s --noproxy '*' -w '\n%{http_code}' "$@"; }"#;
const WAIT_MAX: Duration = Duration::from_secs(60);

struct Response {
    status: u16,
    text: String,
    json: Value,
}

/// A reader's shell, with the variables that earlier examples have set.
struct Shell<'a> {
    folder: &'a Path,
    variables: BTreeMap<String, String>,
}

impl Shell<'_> {
    fn run(&self, command: &str) -> Response {
        let mut shell = Command::new("sh");
        shell.args(["-uc", &format!("{CURL_WITH_STATUS}\n{command}")]);
        let output = finish(shell.envs(&self.variables).current_dir(self.folder), "");
        let (text, status) = output.stdout.rsplit_once('\n').unwrap_or((&output.stderr, ""));
        let json = serde_json::from_str(text).unwrap_or_default();
        Response { status: status.parse().unwrap_or(0), text: text.to_owned(), json }
    }

    /// Sends an example, and keeps the values that later examples use. The error is the unexpected response.
    fn send(&mut self, example: &Example) -> Result<(), String> {
        let deadline = Instant::now() + WAIT_MAX;
        let mut response = self.run(&example.command);
        while !has_awaited_values(example, &response) && Instant::now() < deadline {
            thread::sleep(Duration::from_millis(50));
            response = self.run(&example.command);
        }
        let fault = format!("{}: {} {}", example.route, response.status, response.text);
        let is_expected = match &example.refusal {
            Some(code) => response.json["code"] == *code,
            None => (200..400).contains(&response.status) && has_awaited_values(example, &response),
        };
        if !is_expected {
            return Err(fault);
        }
        for saved in &example.saved {
            let value = response.json.pointer(&saved.pointer).ok_or_else(|| fault.clone())?;
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            // A reader scans this address with an authenticator app, and types the code that the app shows.
            if text.starts_with("otpauth:") {
                let code = Totp::from_url(&text).unwrap().generate(seconds_since_1970());
                self.variables.insert("CODE".to_owned(), code.to_string());
            }
            self.variables.insert(saved.variable.clone(), text);
        }
        Ok(())
    }
}

fn seconds_since_1970() -> u64 {
    std::time::UNIX_EPOCH.elapsed().unwrap().as_secs()
}

fn has_awaited_values(example: &Example, response: &Response) -> bool {
    example.awaited.iter().all(|awaited| {
        let expected: Value = serde_json::from_str(&awaited.value).unwrap();
        *response.json.pointer(&awaited.pointer).unwrap_or(&Value::Null) == expected
    })
}

#[test]
#[ignore = "needs curl: make test"]
fn examples_of_the_api_work_as_printed() {
    charter_test_services::Tool::CURL.require().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let bucket = folder.path().join("bucket");
    fs::create_dir(&bucket).unwrap();
    let actor = Path::new(ROOT).join("crates/extensions/actors/examples/counter.wasm");
    fs::copy(actor, folder.path().join("counter.wasm")).unwrap();
    let module = program("charter-module-minetest");
    let settings = [("CHARTER_BUCKET", bucket.to_str().unwrap()), ("CHARTER_DECISION_DAYS", "7")];
    let server = Server::start_with(&folder.path().join("data"), &settings);
    let variables = [
        (api_examples::SERVER, server.url.as_str()),
        ("SETUP_CODE", server.code.as_deref().unwrap()),
        ("MODULE", module.to_str().unwrap()),
    ];
    let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let mut shell = Shell { folder: folder.path(), variables };
    let document = shell.run(r#"curl "$CHARTER_SERVER/api/openapi.json""#).json;
    let text = fs::read_to_string(Path::new(ROOT).join("crates/support/manual/assets/api-examples.txt"));
    let examples = api_examples::parse(&text.unwrap(), &document).unwrap();

    let faults: Vec<_> = examples.iter().filter_map(|example| shell.send(example).err()).collect();

    assert!(examples.len() > 250 && faults.is_empty(), "{}", faults.join("\n"));
}
