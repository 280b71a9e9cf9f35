//! Grants that differ only in their times follow one rule in an import, in `/changes` and in the tables: a request
//! keeps all times that it states, and replaces the other times.

use super::{
    database::Kind,
    rules::loaded,
    tracker::{FILE, READ, Tracker},
};
use charter_tests::Metrics;
use serde_json::{Value, json};

#[derive(Debug, Clone, Copy)]
enum Way {
    Import,
    Changes,
    Sync,
}

const ENDED: (&str, &str) = ("2020-03-01T00:00:00Z", "2020-04-01T00:00:00Z");
const MARCH: (&str, &str) = ("2090-03-01T00:00:00Z", "2090-04-01T00:00:00Z");
const MAY: (&str, &str) = ("2090-05-01T00:00:00Z", "2090-06-01T00:00:00Z");
const JUNE: (&str, &str) = ("2090-06-01T00:00:00Z", "2090-07-01T00:00:00Z");
const HEADINGS: &str = "subject,permissions,scope,not_before,expires_at\n";

fn csv(times: &[(&str, &str)]) -> String {
    times
        .iter()
        .fold(HEADINGS.to_owned(), |csv, (start, end)| format!("{csv}user:1,{READ},task:12,{start},{end}\n"))
}

async fn state(tracker: &mut Tracker, way: Way, times: &[(&str, &str)]) {
    match way {
        Way::Import => drop(tracker.import_grants(&csv(times), &["--update"])),
        Way::Changes => {
            let item = |(start, end): &(&str, &str)| {
                json!({"grant": {
                    "subject": "user:1", "permissions": [READ], "scope": "task:12", "not_before": start, "expires_at": end,
                }})
            };
            let changes = json!({"changes": times.iter().map(item).collect::<Vec<_>>()});
            tracker.application.post("/api/v1/changes", &changes).await.unwrap().expect(200).unwrap();
        }
        Way::Sync => {
            tracker.database.run("DROP TABLE IF EXISTS visits; CREATE TABLE visits (first, last)").await;
            for (start, end) in times {
                tracker.database.run(&format!("INSERT INTO visits VALUES ('{start}', '{end}')")).await;
            }
            let terms =
                format!("'user:1' AS subject, '{READ}' AS permissions, 'task:12' AS scope, 1 AS container");
            tracker.set_file(&format!(
                "{FILE}  - SELECT {terms}, first AS not_before, last AS expires_at FROM visits"
            ));
            tracker.sync();
        }
    }
}

async fn starts(tracker: &Tracker) -> Vec<String> {
    let grants = tracker.application.get("/api/v1/grants?scope=task:12&subject=user:1").await.unwrap().body;
    let start = |grant: &Value| grant["not_before"].as_str().unwrap().to_owned();
    let mut starts: Vec<String> = grants["items"].as_array().unwrap().iter().map(start).collect();
    starts.sort();
    starts
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn march_and_june_give_the_same_grants_in_each_way() {
    for way in [Way::Import, Way::Changes, Way::Sync] {
        let mut tracker = loaded(Kind::Sqlite).await;
        for (stated, expected) in [
            (&[MARCH][..], &[MARCH][..]),
            (&[JUNE, MARCH], &[MARCH, JUNE]),
            (&[MAY, JUNE, ENDED], &[MAY, JUNE]),
            (&[JUNE], &[JUNE]),
            (&[ENDED], &[]),
            (&[MARCH, JUNE], &[MARCH, JUNE]),
        ] {
            state(&mut tracker, way, stated).await;
            let expected: Vec<&str> = expected.iter().map(|(start, _)| *start).collect();
            assert_eq!(starts(&tracker).await, expected, "{way:?}: {stated:?}");

            let version = tracker.version().await;
            state(&mut tracker, way, stated).await;
            assert_eq!(tracker.version().await, version, "{way:?} again: {stated:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn import_without_update_replaces_nothing() {
    let tracker = loaded(Kind::Sqlite).await;
    tracker.import_grants(&csv(&[MARCH]), &[]);

    assert_eq!(tracker.import_grants(&csv(&[MAY, JUNE]), &[]), ["differs", "differs"]);
    assert_eq!(starts(&tracker).await, [MARCH.0]);
    assert_eq!(tracker.import_grants(&csv(&[JUNE, MARCH]), &[]), ["created", "unchanged"]);
    assert_eq!(starts(&tracker).await, [MARCH.0, JUNE.0]);
}

async fn request_count(tracker: &Tracker) -> f64 {
    Metrics::fetch(&tracker.administrator).await.unwrap().value("charter_http_requests_total").unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn thousand_grants_take_at_most_ten_requests_and_a_refused_line_keeps_no_other_out() {
    let mut tracker = loaded(Kind::Sqlite).await;
    let numbers = "WITH RECURSIVE n(id) AS (SELECT 100 UNION ALL SELECT id + 1 FROM n WHERE id < 1099)";
    tracker.database.run(&format!("{numbers} INSERT INTO people SELECT id, true, 'Kim' FROM n")).await;
    tracker
        .database
        .run("INSERT INTO memberships SELECT 1, id, false, false FROM people WHERE id >= 100")
        .await;
    tracker.sync();
    let line = |user| format!("user:{user},{READ},task:{},,\n", if user == 600 { 99 } else { 12 });
    let file = HEADINGS.to_owned() + &(100..1_100).map(line).collect::<String>();
    let before = request_count(&tracker).await;

    let outcomes = tracker.import_grants(&file, &[]);

    // The count includes the earlier request for the metrics.
    assert!(request_count(&tracker).await - before <= 11.0);
    assert_eq!(outcomes.iter().filter(|outcome| *outcome == "created").count(), 999);
    assert_eq!(outcomes.get(500).unwrap(), "refused");
}
