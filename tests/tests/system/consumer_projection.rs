//! The manual's projection in Python has the same users, groups, members, customers and grants as the server's lists.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

mod random_changes;

use charter_test_services::Nats;
use charter_testkit::{Rng, short_or_full};
use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, Log, PASSWORD, Server, python};
use random_changes::Company;
use rusqlite::types::ValueRef;
use serde_json::{Value, json};
use std::{collections::BTreeSet, process::Output};
use tempfile::TempDir;

const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/examples");
const ROUNDS: usize = 4;
const CHANGES_PER_ROUND: usize = 150;

/// The folder in which the example keeps its database.
pub(crate) struct Projection(TempDir);

impl Projection {
    pub(crate) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn run(&self, arguments: &[&str], reader: &Caller, nats: &Nats) -> Output {
        let mut command = std::process::Command::new(python().unwrap());
        command.arg("-B").args(arguments).current_dir(self.0.path());
        command.env("CHARTER_SERVER", reader.url()).env("CHARTER_TOKEN", reader.secret().unwrap());
        command.env("CHARTER_NATS_URL", nats.url()).output().unwrap()
    }

    /// Starts the example, lets it read the rest of the log, and compares its tables.
    pub(crate) async fn assert_equals_server(&self, reader: &Caller, nats: &Nats) {
        let log = Log::read(reader, 0).await.unwrap();
        let stream = charter_tests::Stream::connect(&nats.url(), log.id).await.unwrap();
        stream.wait_for_sequence(log.head(), 60).await.unwrap();
        let output = self.run(
            &[&format!("{EXAMPLES}/projection.py"), "--until", &log.head().to_string()],
            reader,
            nats,
        );
        assert_eq!((output.status.code(), String::from_utf8_lossy(&output.stderr)), (Some(0), "".into()));

        let groups = list(reader, "/groups?").await;
        let kept_groups = self.rows("SELECT id FROM groups");
        // The server also lists a built-in group that has not been used yet, and so has no event.
        let is_used = |group: &&Value| {
            group["built_in"] != true || kept_groups.contains(&json!([group["id"]]).to_string())
        };
        let mut members = BTreeSet::new();
        for group in groups.iter().filter(is_used) {
            let of_group = list(reader, &format!("/groups/{}/members?", group["id"].as_str().unwrap())).await;
            members.extend(of_group.iter().map(|user| json!([group["id"], user["id"]]).to_string()));
        }
        assert_eq!(self.rows("SELECT group_id, user_id FROM members"), members);

        let row =
            |it: &Value| json!([it["id"], it["name"], it["home"]["id"], u8::from(it["built_in"] == true)]);
        let expected = rows_of(groups.iter().filter(is_used), row);
        assert_eq!(self.rows("SELECT id, name, home, built_in IS NOT NULL FROM groups"), expected);

        let users = list(reader, "/users?").await;
        let row = |it: &Value| json!([it["id"], it["kind"], it["status"], u8::from(it["has_left"] == true)]);
        let expected = rows_of(users.iter().filter(|user| user["status"] != "erased"), row);
        assert_eq!(self.rows("SELECT id, kind, status, has_left FROM users"), expected);

        let expected = rows_of(list(reader, "/customers?").await.iter(), |it| json!([it["id"]]));
        assert_eq!(self.rows("SELECT home FROM customers WHERE integration IS NOT NULL"), expected);

        let columns = "id, subject_id, role, permissions, object, effect, expires_at, affects, child_types";
        let expected = rows_of(list(reader, "/grants?").await.iter(), row_of_grant);
        assert_eq!(self.rows(&format!("SELECT {columns} FROM grants")), expected);
    }

    /// Returns each row as a JSON array.
    fn rows(&self, query: &str) -> BTreeSet<String> {
        let database = rusqlite::Connection::open(self.0.path().join("charter.db")).unwrap();
        let mut statement = database.prepare(query).unwrap();
        let columns = statement.column_count();
        let cell = |value: ValueRef<'_>| match value {
            ValueRef::Integer(number) => json!(number),
            other => json!(other.as_str_or_null().unwrap()),
        };
        let rows = statement.query_map([], |row| {
            Ok((0..columns).map(|column| cell(row.get_ref_unwrap(column))).collect::<Value>().to_string())
        });
        rows.unwrap().map(Result::unwrap).collect()
    }
}

fn row_of_grant(grant: &Value) -> Value {
    let subject = grant["subject"].get("user").unwrap_or(&grant["subject"]["group"]);
    let permissions = grant.get("permissions").map(Value::to_string);
    let terms = ["effect", "expires_at", "affects", "child_types"].map(|name| grant[name].clone());
    let ids = [
        &grant["id"],
        &subject["id"],
        &grant["role"]["id"],
        &json!(permissions),
        &grant["scope"]["object"]["id"],
    ];
    ids.into_iter().cloned().chain(terms).collect()
}

fn rows_of<'a>(items: impl Iterator<Item = &'a Value>, row: impl Fn(&Value) -> Value) -> BTreeSet<String> {
    items.map(|item| row(item).to_string()).collect()
}

/// The path ends with `?` or `&`.
async fn list(caller: &Caller, path: &str) -> Vec<Value> {
    let mut items = Vec::new();
    let mut cursor = String::new();
    loop {
        let page = caller.get(&format!("/api/v1{path}limit=200{cursor}")).await.unwrap().expect(200).unwrap();
        items.extend_from_slice(page.body["items"].as_array().unwrap());
        let Some(next) = page.text("next") else { return items };
        cursor = format!("&cursor={next}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs NATS: make test SUITE=databases"]
async fn tables_equal_the_lists_after_random_changes_and_restarts() {
    let mut types = BTreeSet::new();
    for seed in 0..short_or_full(2, 20) {
        let nats = Nats::start().unwrap();
        let installation = Installation::new(DatabaseKind::Sqlite).unwrap().with_nats(nats.url());
        let mut server = Server::start(&installation).await.unwrap();
        let mut company = Company::new(server.set_up().await.unwrap(), Rng::new(seed)).await;
        let projection = Projection::new();
        for _ in 0..ROUNDS {
            for _ in 0..CHANGES_PER_ROUND {
                company.change().await;
            }
            server.stop().unwrap();
            server = Server::start(&installation).await.unwrap();
            company.continue_as(server.sign_in(ADMIN, PASSWORD).await.unwrap());

            projection.assert_equals_server(&company.admin, &nats).await;
        }
        let log = Log::read(&company.admin, 0).await.unwrap();
        types.extend(log.events.iter().map(|(event, _)| event.type_name.clone()));
    }
    let wanted = "user.offboarded user.reactivated user.deletion_cancelled user.erased history.grant_restored \
                  customer.created customer.ended group.built_in_created group.deleted grant.ended";
    let missing: Vec<&str> = wanted.split(' ').filter(|name| !types.contains(*name)).collect();
    assert_eq!(missing, [""; 0], "the random changes never wrote these");
}

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn example_stops_only_at_an_unknown_event_that_concerns_its_tables() {
    let nats = Nats::start().unwrap();
    let no_server = Caller::new("", Some(String::new()));
    for (event, stops) in
        [("'group.member_added', 2", true), ("'grant.paused', 1", true), ("'module.paused', 1", false)]
    {
        let program = format!(
            "import sys; sys.path.append(sys.argv[1]); import projection; projection.Projection().apply({event}, {{}})"
        );

        let output = Projection::new().run(&["-c", &program, EXAMPLES], &no_server, &nats);

        let says_why = String::from_utf8_lossy(&output.stderr).contains("does not know version");
        assert_eq!((output.status.success(), says_why), (!stops, stops), "{event}");
    }
}
