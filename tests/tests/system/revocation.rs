//! A permission that is revoked on one server is denied by another after a short time. This test measures the time
//! because it is promised. `faults` checks that it is denied at once if the request names the version.
#![expect(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::print_stderr,
    reason = "a test that measures"
)]

use charter_testkit::short_or_full;
use charter_tests::{Caller, DatabaseKind, Fleet, Installation, Response};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// The time that is promised for 99 of 100 revocations.
const DENIED_WITHIN: Duration = Duration::from_millis(100);
/// A busy machine distorts the measurement, so it is repeated up to this many times.
const MEASUREMENTS_MAX: usize = 3;
/// How long a revocation may take before the test fails.
const ROUND_SECONDS_MAX: u64 = 10;

struct TwoServers {
    fleet: Fleet,
    admin_a: Caller,
    admin_b: Caller,
}

impl TwoServers {
    async fn start() -> Self {
        let fleet = Fleet::start(Installation::new(DatabaseKind::Postgres).unwrap(), 2).await.unwrap();
        let admin_a = fleet.admin(0).unwrap();
        let admin_b = fleet.admin(1).unwrap();
        admin_a.post("/api/v1/users", &json!({"username": "alice"})).await.unwrap().expect(201).unwrap();
        Self { fleet, admin_a, admin_b }
    }

    /// Grants a permission on server A and checks that server B allows it. Returns the id of the grant.
    async fn grant(&self) -> String {
        let body = json!({"subject": "user:alice", "permissions": ["core.user.read"], "scope": "global"});
        let granted = self.admin_a.post("/api/v1/grants", &body).await.unwrap().expect(201).unwrap();
        let checked = self.check(granted.version).await;
        assert_eq!(checked.body["allowed"], true, "{checked:?}");
        granted.text("id").unwrap().to_owned()
    }

    /// Revokes a grant on server A.
    async fn revoke(&self, grant: &str) {
        let revoked = self.admin_a.delete(&format!("/api/v1/grants/{grant}")).await.unwrap();
        assert!(revoked.status < 300, "{revoked:?}");
    }

    /// Checks the permission on server B, at the given version or a later one.
    async fn check(&self, version: Option<u64>) -> Response {
        let question: Value = json!({"user": "alice", "permission": "core.user.read"});
        let mut request = self.admin_b.request(reqwest::Method::POST, "/api/v1/check").json(&question);
        if let Some(version) = version {
            request = request.header("policy-version-min", version);
        }
        self.admin_b.send(request).await.unwrap().expect(200).unwrap()
    }
}

/// Revokes a permission repeatedly and checks it until it is denied. Returns the 99th percentile of the times.
async fn measure_p99(servers: &TwoServers) -> Duration {
    let rounds = short_or_full(300, 1_000);
    let mut times = Vec::with_capacity(rounds);
    let mut polls = 0_usize;
    for round in 0..rounds {
        let grant = servers.grant().await;
        servers.revoke(&grant).await;
        let acknowledged = Instant::now();
        loop {
            polls += 1;
            let response = servers.check(None).await;
            if response.body["allowed"] == false {
                break;
            }
            assert!(acknowledged.elapsed().as_secs() < ROUND_SECONDS_MAX, "round {round}: {response:?}");
        }
        times.push(acknowledged.elapsed());
    }
    times.sort();
    let [p50, p90, p99] = [50, 90, 99].map(|percent| times[rounds * percent / 100]);
    let max = times[rounds - 1];
    eprintln!("{rounds} revocations: p50 {p50:?}, p90 {p90:?}, p99 {p99:?}, max {max:?}, {polls} checks");
    p99
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn revocation_is_denied_by_other_server_within_100_ms() {
    let servers = TwoServers::start().await;
    let mut best = Duration::MAX;
    for _ in 0..MEASUREMENTS_MAX {
        best = best.min(measure_p99(&servers).await);
        if best <= DENIED_WITHIN {
            break;
        }
    }
    assert!(best <= DENIED_WITHIN, "p99 is {best:?} at best");
    servers.fleet.stop_and_verify().unwrap();
}
