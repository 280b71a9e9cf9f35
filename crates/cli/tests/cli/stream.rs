//! The log is published while the server runs.

use crate::support::{Home, Server};
use charter_test_services::Nats;

#[test]
#[ignore = "needs NATS: make test SUITE=databases"]
fn stream_contains_whole_log_after_shutdown() {
    let nats = Nats::start().unwrap();
    let url = nats.url();
    let variables = [("CHARTER_NATS_URL", url.as_str())];
    let data = tempfile::tempdir().unwrap();
    let server = Server::start_with(data.path(), &variables);
    let ada = server.set_up();
    for number in 0..20 {
        ada.run(&format!("group create g{number}")).done();
    }
    assert_eq!(server.stop("-TERM"), 0);
    let home = Home::new();
    let doctor = home.run_in(
        &variables,
        &format!("system doctor --backup-every none -o json --data {}", data.path().display()),
    );
    let rows = doctor.done().json();
    let stream = rows.as_array().unwrap().iter().find(|row| row["check"] == "stream").unwrap().clone();
    assert!(stream["detail"].as_str().unwrap().contains(": 1 to "), "{stream}");
    assert!(stream["detail"].as_str().unwrap().ends_with(", 0 behind the log"), "{stream}");
}
