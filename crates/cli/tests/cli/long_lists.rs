//! A file has no default limit: each list has the same rows and values in CSV and JSON, also beyond 1,000 rows.

use crate::{
    manual::read_page,
    periods::{csv_rows, serve_history},
    support::Home,
};
use charter_events::{
    AccessRequestOpened, Content, Eligibility, EligibilityGiven, EscalationRequest, EscalationRequested,
    EscalationRules, Scope, Subject,
};
use charter_testkit::{History, at, ids, to_group, to_user};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

const ROWS: usize = 1_050;
const READ: &str = "docs.doc.read";

/// The verb, its arguments, and some columns of CSV, each with its member in JSON.
const LONG_LISTS: [(&str, &str, &str); 21] = [
    ("application permission ls", "", "permission=/key description=/description"),
    (
        "audit",
        "",
        "offset=/offset type=/type time=/recorded_at user_id=/user/id command_id=/command_id after=/new",
    ),
    ("audit events ls", "", "offset=/offset type=/type recorded=/recorded_at"),
    ("escalate history", "", "id=/id user_id=/user/id requested=/requested_at outcome=/state reason=/reason"),
    ("escalate ls", "", "id=/id role=/role"),
    ("grant ls", "", "grant=/id user_id=/subject/user/id object_id=/scope/object/id issued=/issued_at"),
    ("group ls", "", "id=/id slug=/slug member_count=/members"),
    ("group members", "all", "username=/id"),
    ("object folder ls", "", "name=/name"),
    ("object ls", "", "name=/name"),
    ("request eligibility ls", "", "id=/id role=/role scope_id=/scope"),
    ("request ls", "--kind owner", "id=/id user_id=/user/id requested=/opened_at outcome=/state"),
    ("review items", "REVIEW", "item=/number outcome=/state user_id=/subject/user/id"),
    ("role ls", "", "id=/id slug=/slug name=/name"),
    ("system replay periods", "--file log.jsonl --permission READ --object DOC --from 0", "user_id=/user/id"),
    ("user invitation ls", "", "username=/user/id"),
    ("user ls", "", "id=/id status=/status created=/created_at kind=/kind"),
    ("what", "READER --from 0 --every-place", "object_id=/scope/object/id began=/began/at"),
    ("where", "READER READ doc", "name=/name"),
    ("who", "READ DOC", "user=/user/id"),
    ("who", "READ DOC --from 0", "user_id=/user/id began=/began/at began_offset=/began/command/offset"),
];

/// These lists have few rows here. They take the same option as the others.
const SHORT_LISTS: [&str; 8] = [
    "audit decisions",
    "audit decisions ls",
    "audit findings",
    "audit sign-in ls",
    "ceiling ls",
    "deploy ls",
    "escalate targets",
    "review ls",
];

fn company() -> History {
    let keys: Vec<String> = (0..ROWS).map(|number| format!("docs.doc.action{number}")).collect();
    let mut history =
        History::new().at("2026-02-01T00:00:00Z").object_type("docs", "doc").keys(&[READ], &["doc"]);
    history = history.keys(&keys.iter().map(String::as_str).collect::<Vec<_>>(), &["doc"]).group("all", []);
    history = history
        .user("reader")
        .folder("top", None)
        .grant("top", to_user("reader").keys([READ]).on("folder", "top"));
    for number in 0..ROWS {
        let name = format!("n{number}");
        history =
            history.user(&name).joined("all", &name).invited(&format!("invited{number}")).group(&name, []);
        history =
            history.role(&name, "object", [READ]).folder(&name, None).object("doc", &name, Some("top"), None);
        history =
            with_requests(history.grant(&name, to_user(&name).role(&name).on("doc", &name)), &name, number);
    }
    history.grant("all", to_group("all").keys([READ]).on("doc", "n0"))
}

fn with_requests(history: History, name: &str, number: usize) -> History {
    let id = |kind: u64| uuid::Uuid::from_u64_pair(kind, number as u64);
    let user = ids::user(name);
    let role = ids::role(name);
    let object = ids::object("doc", name);
    let rules: EscalationRules = serde_json::from_value(serde_json::json!({
        "max_seconds": 3_600, "ticket_required": false, "approvals": 0, "denials": 1, "pending_seconds": u32::MAX,
        "activation_seconds": 0, "cooldown_seconds": 0, "extensions": 0, "break_glass": false,
    }))
    .unwrap();
    let scope = Scope::Object(object);
    let eligibility =
        Eligibility { id: id(1).into(), subject: Subject::User(user), role, scope, rules: rules.clone() };
    let request = EscalationRequest {
        user,
        eligibility: eligibility.id,
        role,
        scope,
        seconds: 60,
        requested_seconds: 60,
        reason: format!("For \"{name}\", once"),
        ticket: None,
        extends: None,
        rules,
    };
    let asked = AccessRequestOpened {
        request: id(3).into(),
        user,
        reference: object.to_string(),
        object: Some(object),
        is_hidden: false,
        content: Content::Role(role),
        seconds: None,
        reason: name.to_owned(),
        lapses_at: at("2126-01-01T00:00:00Z"),
        integration: None,
    };
    history
        .event(EligibilityGiven { eligibility })
        .event(EscalationRequested { escalation: id(2).into(), request })
        .event(asked)
}

/// A server builds the tables of a long log after its start, and refuses some lists until then.
fn wait_for_tables(home: &Home) {
    let is_current = |row: &Value| row["status"] == "following" && row["behind"] == 0;
    let deadline = Instant::now() + Duration::from_secs(120);
    loop {
        let listed = home.run("system projections ls -o json").json();
        if listed.get("items").unwrap_or(&listed).as_array().unwrap().iter().all(is_current) {
            return;
        }
        assert!(Instant::now() < deadline, "the tables are not built: {listed}");
        std::thread::sleep(Duration::from_millis(200));
    }
}

/// Compares both files of a list, and returns their number of rows.
fn compare(home: &Home, command: &str, columns: &str) -> usize {
    let rows = csv_rows(home, command);
    let document = home.run(&format!("{command} -o json")).done().json();
    let items = document.get("items").unwrap_or(&document).as_array().unwrap();
    assert_eq!(rows.len(), items.len(), "{command}");
    for (column, pointer) in columns.split_whitespace().filter_map(|pair| pair.split_once('=')) {
        let text = |item: &Value| match item.pointer(pointer) {
            None => String::new(),
            Some(value) => value.as_str().map_or_else(|| value.to_string(), str::to_owned),
        };
        for (row, item) in rows.iter().zip(items) {
            let cell = row.get(column).unwrap_or_else(|| panic!("`{command}` lacks `{column}`: {row:?}"));
            let is_named_by_id = pointer.ends_with("/id") && *cell == "ada";
            assert!(
                cell.trim_start_matches('\'') == text(item) || is_named_by_id,
                "{command}: {column} of {item} is {cell}"
            );
        }
    }
    rows.len()
}

#[test]
#[ignore = "reads 40 long lists: make test SUITE=slow"]
fn each_list_has_the_same_rows_and_values_in_csv_and_json() {
    let (_server, home) = serve_history(company());
    let review = home.run("review start All --on global -o name").done().stdout;
    wait_for_tables(&home);
    let document = format!("doc:{}", ids::object("doc", "n0"));
    for (verb, arguments, columns) in LONG_LISTS {
        let arguments = arguments.replace("READER", &ids::user("reader").to_string()).replace("READ", READ);
        let command =
            format!("{verb} {}", arguments.replace("DOC", &document).replace("REVIEW", review.trim()));

        assert!(compare(&home, &command, columns) >= ROWS, "{command}");

        let cut = csv_rows(&home, &format!("{command} --limit 2 -q"));
        assert!(
            cut.len() == 2 && cut[0].get("incomplete").is_some_and(|mark| mark == "yes"),
            "{command}: {cut:?}"
        );
    }
    for verb in SHORT_LISTS.into_iter().filter(|verb| !matches!(*verb, "deploy ls" | "audit decisions")) {
        compare(&home, verb, "");
    }
    assert!(home.run("user ls").fails(0, "Only the first 1000").stdout.lines().count() == 1_001);
}

#[test]
fn each_verb_with_a_limit_is_compared_and_limits_only_a_table() {
    let reference = read_page("reference/commands.md");
    let sections = reference.split("# charter ").filter(|section| section.contains("`--limit <"));
    let verbs: BTreeSet<&str> = sections
        .inspect(|section| assert!(section.contains("1000 in a table"), "{section}"))
        .map(|section| section.lines().next().unwrap())
        .collect();
    assert_eq!(verbs, LONG_LISTS.iter().map(|(verb, ..)| *verb).chain(SHORT_LISTS).collect());
}
