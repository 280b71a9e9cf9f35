//! The API server is away at an escalation's end. In `make test-long` that lasts for minutes, after which the cluster's
//! controllers have reached their longest pause between attempts to connect.

use super::{fixture::Fixture, incidents::SETTINGS};
use charter_tests::eventually;
use std::time::{Duration, Instant};

async fn outage_of_the_api_server(fixture: &mut Fixture, case: &str, end: Instant) {
    let is_full = std::env::var_os("CHARTER_TEST_FULL").is_some();
    fixture.server = None;
    fixture.cluster.control("stop api").unwrap();
    tokio::time::sleep_until((end + Duration::from_secs(if is_full { 300 } else { 0 })).into()).await;
    fixture.cluster.control("start api").unwrap();
    let back = Instant::now();
    let has_ended = async || {
        tokio::time::sleep(Duration::from_millis(200)).await;
        fixture.access().await == [false; 2]
    };
    eventually(case, 200, has_ended).await.unwrap();
    fixture.wait_for_end(case, back).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn connector_ends_access_when_the_api_server_is_back() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    let (_, end) = fixture.escalate(10).await;
    fixture.cluster.control("stop controllers").unwrap();
    outage_of_the_api_server(&mut fixture, "expiry, from the return of the API server", end).await;
}

#[tokio::test]
#[ignore = "needs Kubernetes: make test SUITE=kubernetes"]
async fn controllers_end_access_when_the_api_server_is_back() {
    let mut fixture = Fixture::start_with(SETTINGS).await;
    let (_, end) = fixture.escalate(10).await;
    fixture.connector = None;
    let case = "expiry without the connector, from the return of the API server";
    outage_of_the_api_server(&mut fixture, case, end).await;
}
