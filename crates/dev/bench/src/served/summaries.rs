//! Measures how long a server takes to say who gains and loses: the exact numbers, and the first page of lines.

use super::server::{Server, object_name};
use crate::{
    measure::{self, Spread, shown},
    report::Report,
    world::World,
};
use anyhow::{Context, ensure};
use charter_testkit::workload::{ADMINISTRATORS, GrantedContent, RbacW, Size, WILDCARD_ROLES};
use serde_json::{Value, json};

const COMPANY_NANOS_MAX: f64 = 100e6;
const COMPANY_LINES_MAX: u64 = 10;
const SIZE_M_NANOS_MAX: f64 = 1e9;

/// A request whose response has a summary.
struct Question {
    about: &'static str,
    path: String,
    body: Option<Value>,
}

fn preview(about: &'static str, method: &str, path: &str, body: &Value) -> Question {
    let change = json!({"method": method, "path": format!("/api/v1{path}"), "body": body, "rows": 0});
    Question { about, path: "/api/v1/commands/preview".to_owned(), body: Some(change) }
}

/// The least that a preview costs.
fn without_difference() -> Question {
    preview("a preview without a difference", "POST", "/groups", &json!({"slug": "previewed"}))
}

/// The worst of several questions.
#[derive(Default)]
struct Worst {
    nanos: f64,
    lines: u64,
    is_inexact: bool,
}

/// Measures the changes of an ordinary day at a size of the workload.
pub(crate) fn run(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = Server::start(world, &[])?;
    let rbac = RbacW::new(world.size, world.options.seed);
    report.section(&format!("Who gains and who loses at {}", world.name));
    let worst = measure_all(report, world, &server, &changes_of_workload(&rbac)?)?;
    if world.size == Size::M {
        let is_met = worst.nanos <= SIZE_M_NANOS_MAX && !worst.is_inexact;
        report.goal(
            "exact numbers and the first page at M, the slowest",
            "≤ 1 s",
            &measure::time(worst.nanos),
            is_met,
        );
    }
    Ok(())
}

fn changes_of_workload(rbac: &RbacW) -> anyhow::Result<Vec<Question>> {
    // The first grant on an object is to a group.
    let has_role = |object: &usize| matches!(rbac.grants_on(*object)[0].given, GrantedContent::Role(_));
    let mut top_folders = (0..rbac.folder_count()).take_while(|object| rbac.parent(*object).is_none());
    let grant =
        format!("/grants/{}", RbacW::grant_id(top_folders.find(has_role).context("no group has a role")?, 0));

    let mut content = rbac.role_content(WILDCARD_ROLES);
    let lacked = rbac.keys().iter().find(|key| !content.iter().any(|item| item.matches(key)));
    content[0] = lacked.context("the role has all keys")?.clone().into();
    let role_change = json!({"permissions": content});
    let role = format!("/roles/{}", RbacW::role_id(WILDCARD_ROLES));

    let user = RbacW::user_id(ADMINISTRATORS);
    let group = RbacW::group_id(rbac.groups_of(ADMINISTRATORS)[0]);
    let folder = format!("/objects/folder/{}/move", RbacW::object_id(0));
    let promotion = json!({"subject": format!("user:{user}"), "role": "administrator", "scope": "global"});
    Ok(vec![
        preview("move a top folder into another", "POST", &folder, &json!({"parent": object_name(rbac, 1)})),
        preview("add a permission to a role, and remove one", "PATCH", &role, &role_change),
        preview("revoke a group's role on a top folder", "DELETE", &grant, &Value::Null),
        preview("remove a member", "DELETE", &format!("/groups/{group}/members/{user}"), &Value::Null),
        preview("suspend a user", "POST", &format!("/users/{user}/suspend"), &Value::Null),
        preview("make a user administrator", "POST", "/grants", &promotion),
    ])
}

/// Measures large changes in the company of `charter demo --company`.
pub(crate) fn run_on_company(report: &mut Report, world: &World<'_>) -> anyhow::Result<()> {
    let server = Server::with_company(world)?;
    let grants = server.ask("/api/v1/grants?subject=group:everyone&scope=folder:eu", None)?;
    let grant =
        format!("/grants/{}", grants["items"][0]["id"].as_str().context("Everyone has no grant on Europe")?);
    let from = server.ask("/api/v1/user/me", None)?["policy_version"].take();
    server.ask("/api/v1/groups/operations/members", Some(&json!({"remove": ["olga.petrova"]})))?;
    server.ask("/api/v1/users/omar.haddad/suspend", Some(&json!({})))?;

    let role_change = json!({
        "permissions": ["core.folder.read", "minecraft.console.read", "minecraft.server.read", "minecraft.server.stop"],
    });
    let questions = [
        preview(
            "move North America's Production into Europe",
            "POST",
            "/objects/folder/na-production/move",
            &json!({"parent": "folder:eu"}),
        ),
        preview(
            "add a permission to the viewer role, and remove one",
            "PATCH",
            "/roles/game-viewer",
            &role_change,
        ),
        preview("revoke the grant of Everyone", "DELETE", &grant, &Value::Null),
        Question {
            about: "compare, after a member was removed and another suspended",
            path: format!("/api/v1/history/diff?from={from}&rows=0"),
            body: None,
        },
    ];
    report.section("Who gains and who loses in the company");
    let worst = measure_all(report, world, &server, &questions)?;
    let is_met = worst.nanos <= COMPANY_NANOS_MAX && !worst.is_inexact;
    report.goal("a summary in the company, the slowest", "≤ 100 ms", &measure::time(worst.nanos), is_met);
    report.goal("its lines, the most", "≤ 10", &worst.lines.to_string(), worst.lines <= COMPANY_LINES_MAX);
    Ok(())
}

fn measure_all(
    report: &mut Report,
    world: &World<'_>,
    server: &Server,
    all: &[Question],
) -> anyhow::Result<Worst> {
    report.paragraph(
        "Over HTTP, as an administrator, with the command's guards and without the single changes.",
    );
    report.head(&["change", "lose", "gain", "lines", "time"]);
    let mut worst = Worst::default();
    for Question { about, path, body } in all.iter().chain([&without_difference()]) {
        let mut summary = Value::Null;
        let mut samples = Vec::new();
        for _ in 0..world.options.repeats {
            let (response, nanos) = measure::once(|| server.ask(path, body.as_ref()));
            summary = response.context(*about)?["summary"].take();
            samples.push(nanos);
        }
        ensure!(summary.is_object(), "{about}: the response has no summary");
        let time = Spread::of(samples);
        let lines = summary["line_count"].as_u64().unwrap_or_default();
        let at_least = |is_exact: &Value| if is_exact == true { "" } else { "at least " };
        let users = |name: &str| format!("{}{}", at_least(&summary["exact"]), summary[name]);
        let line_count = format!("{}{lines}", at_least(&summary["complete"]));
        report.row(&[(*about).to_owned(), users("losing"), users("gaining"), line_count, shown(time)]);
        worst.nanos = worst.nanos.max(time.median);
        worst.lines = worst.lines.max(lines);
        worst.is_inexact |= summary["complete"] != true;
    }
    report.paragraph("");
    Ok(worst)
}
