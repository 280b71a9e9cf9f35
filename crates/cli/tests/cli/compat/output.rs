//! What programs read of this program's output, and what collectors read of `/metrics`, stays compatible with earlier
//! builds: the members of JSON, the columns of CSV, and the labels of metrics. `tests/compat` describes the earlier
//! ones.

use super::assert_compatible;
use crate::support::{Home, Server, finish};
use charter_testkit::Surface;
use serde_json::Value;
use std::path::Path;

/// The commands that are run against a server, in order. The part before `|` names the output; the rest is this test's
/// own. `<…>` is replaced by the last name that the command in it lists. A `*` in front means that the output is a
/// list, which is read as CSV too.
const SERVER_COMMANDS: &[&str] = &[
    "demo |",
    "*user ls |",
    "*user get | farah",
    "user create | bob --name Bob --email bob@example.org --external-id b-1 --login-name bob@login",
    "user edit | bob --name Robert",
    "user identity set | bob --issuer https://id.example --subject 7",
    "*user identity show | bob",
    "user invite | ivy --email ivy@example.org",
    "*invitation ls |",
    "user rm | bob --at 30d --yes",
    "user restore | bob",
    "*role ls |",
    "role create | temp --name Temporary -p minecraft.server.read",
    "role edit | temp --add minecraft.server.restart",
    "*role get | temp",
    "*group ls |",
    "group create | crew --name Crew",
    "group edit | crew --name Mannschaft",
    "*group get | crew",
    "*group members | builders",
    "*object ls |",
    "object create | server:s9 --name Nine --in folder:eu",
    "object edit | server:s9 --name Neun",
    "object mv | server:s9 folder:guild",
    "object inherit | server:s9 off",
    "object access | server:survival",
    "object transfer | server:s9 bob",
    "*object get | server:s9",
    "folder create | attic --name Attic",
    "*folder ls |",
    "folder mv | attic eu",
    "*folder get | attic",
    "grant allow | user:bob --role game-support --on server:lobby --until 30d",
    "grant deny | user:bob -p minecraft.server.read --on server:lobby --from 1d --until 30d",
    "*grant ls |",
    "*grant get | <grant ls --to bob>",
    "*permission ls |",
    "permission ls --tree |",
    "*permission types |",
    "token create | robot --until 30d --only core.user.read",
    "*token ls |",
    "*session ls |",
    "check | chiara minecraft.server.restart server:survival",
    "why | chiara minecraft.server.restart server:survival",
    "*who | minecraft.server.restart server:tournament",
    "*what | farah world:overworld",
    "*what --all | farah",
    // Only a historical report has gaps for an administrator.
    "what --all | farah --as-of 80",
    "*where | farah minecraft.world.read world",
    "*import users | users.csv",
    "diff | --from 40 --user bob",
    "grant allow --preview | user:bob --role builder --on server:survival",
    "role rm | temp --yes",
    "undo | <events ls> --yes",
    "*audit |",
    "*events ls |",
    "log show |",
    "log checkpoint |",
    "log prove | 3",
    "*servers |",
    "*projections ls |",
    "projections rebuild | directory",
    "*projections operations |",
    "backup |",
    "*context ls |",
    "*context get |",
    "*whoami |",
];

/// The commands that are run on the data folder after the server has ended.
const HOST_COMMANDS: &[&str] = &[
    "*config show |",
    "version |",
    "test | reach.yaml",
    "verify |",
    "*doctor |",
    "migrate |",
    "migrate --check |",
    "replay verify |",
    "replay as-of 100 |",
    "*replay as-of 100 --permission | core.user.read",
    "*replay as-of 100 --user | <replay as-of 100 --permission core.user.read>",
    "replay diff | --from 50",
    "replay inventory |",
    "replay prove | --offset 3",
    "replay rebuild | directory",
];

/// Describes each member of a value, and its type if it is set.
pub(super) fn describe_members(surface: &mut Surface, name: &str, value: &Value) {
    surface.offer(name);
    let kind = match value {
        // Whether a member is set depends on the resource.
        Value::Null => return,
        Value::Bool(_) => "truth",
        Value::Number(_) => "number",
        Value::String(_) => "text",
        Value::Array(items) => {
            items.iter().for_each(|item| describe_members(surface, &format!("{name}[]"), item));
            "list"
        }
        Value::Object(object) => {
            object
                .iter()
                .for_each(|(member, value)| describe_members(surface, &format!("{name}.{member}"), value));
            "object"
        }
    };
    surface.offer_with(name, kind);
}

/// Describes each column with its position, because scripts cut rows by it.
fn describe_columns(surface: &mut Surface, name: &str, csv: &str) {
    for (position, column) in (1..).zip(csv.lines().next().unwrap_or_default().split(',')) {
        surface.offer(&format!("{name} column {position} {column}"));
    }
}

/// Describes each metric with the labels of its lines.
pub(super) fn describe_labels(surface: &mut Surface, metrics: &str) {
    for line in metrics.lines().filter(|line| !line.starts_with('#')) {
        let Some((name, rest)) = line.split_once('{') else { continue };
        for label in
            rest.split('}').next().unwrap_or_default().split("\",").filter_map(|l| l.split('=').next())
        {
            surface.offer_with(&format!("metric {name}"), &format!("label {label}"));
        }
    }
}

/// Runs a command. `<…>` is replaced by the last name that the command in it lists.
fn run(home: &Home, variables: &[(&str, &str)], line: &str, format: &str) -> String {
    let mut line = line.to_owned();
    while let Some((before, rest)) = line.split_once('<') {
        let (listing, after) = rest.split_once('>').unwrap();
        let names = run(home, variables, listing, "name");
        line = format!("{before}{}{after}", names.lines().last().unwrap());
    }
    // The data on the host is this build's.
    let mut program = if variables.is_empty() { home.command() } else { home.command_of_this_build() };
    let arguments = format!("{line} -o {format}");
    finish(program.envs(variables.iter().copied()).args(arguments.split_whitespace()), "").done().stdout
}

pub(super) fn describe_outputs(
    surface: &mut Surface,
    home: &Home,
    variables: &[(&str, &str)],
    steps: &[&str],
) {
    for step in steps {
        let (is_list, step) = step.strip_prefix('*').map_or((false, *step), |step| (true, step));
        let (name, arguments) = step.split_once('|').unwrap();
        let line = format!("{name}{arguments}");
        let name = name.trim();
        let text = run(home, variables, &line, "json");
        if text.is_empty() {
            // This command only prints a note.
            surface.offer(&format!("charter {name} json "));
            continue;
        }
        let json =
            serde_json::from_str(&text).unwrap_or_else(|error| panic!("`charter {line}`: {error}: {text}"));
        describe_members(surface, &format!("charter {name} json "), &json);
        if is_list {
            describe_columns(surface, &format!("charter {name} csv"), &run(home, variables, &line, "csv"));
        }
    }
}

pub(super) async fn metrics_of(home: &Home) -> String {
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let contexts = std::fs::read_to_string(home.path(".config/charter/contexts.toml")).unwrap();
    let secret = contexts.lines().find_map(|line| line.strip_prefix("secret = ")).unwrap().trim_matches('"');
    let url = format!("{}/metrics", home.server.as_deref().unwrap());
    let sent = reqwest::Client::new().get(url).bearer_auth(secret).send().await.unwrap();
    sent.error_for_status().unwrap().text().await.unwrap()
}

#[tokio::test]
async fn output_of_earlier_builds_exists_for_compat() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let home = server.set_up();
    home.file("users.csv", "username,display_name\nimported,Imported\n");
    let reach = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/decisions/reach.yaml");
    std::fs::copy(reach, home.path("reach.yaml")).unwrap();
    let mut surface = Surface::default();

    describe_outputs(&mut surface, &home, &[], SERVER_COMMANDS);
    describe_labels(&mut surface, &metrics_of(&home).await);
    assert_eq!(server.stop("-TERM"), 0);
    describe_outputs(&mut surface, &home, &[("CHARTER_DATA", data.path().to_str().unwrap())], HOST_COMMANDS);

    assert_compatible("output.txt", &surface, "programs read it");
}

#[test]
fn removed_member_or_column_is_found() {
    let of = |json: Value, csv: &str| {
        let mut surface = Surface::default();
        describe_members(&mut surface, "json", &json);
        describe_columns(&mut surface, "csv", csv);
        surface
    };
    let before = of(serde_json::json!([{"id": 1, "name": null}]), "id,name\n");
    let breaks = |json: Value, csv: &str| before.broken_by(&of(json, csv), "programs read it");
    let same: Vec<String> = Vec::new();
    assert_eq!(breaks(serde_json::json!([{"id": 1, "name": "a", "more": 1}]), "id,name,more\n"), same);
    assert_eq!(
        breaks(serde_json::json!([{"id": 1}]), "id,name\n"),
        ["`json[].name` is gone: programs read it"]
    );
    assert_eq!(
        breaks(serde_json::json!([{"id": "1", "name": null}]), "id,name\n"),
        ["`json[].id` no longer has `number`: programs read it"]
    );
    assert_eq!(
        breaks(serde_json::json!([{"id": 1, "name": null}]), "id,more,name\n"),
        ["`csv column 2 name` is gone: programs read it"]
    );
}
