//! Servers and nodes refuse a bucket that ignores conditional writes. A mock on loopback stands for such a service.

use super::{
    fixture::Fixture,
    mock::{CREDENTIALS, Fault, Mock, installation, open},
};
use charter_deploy_bucket::Error;
use charter_tests::companion;
use std::{
    process::{Output, Stdio},
    time::Duration,
};
use tokio::process::Command;

#[tokio::test]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn probe_names_each_fault_and_leaves_nothing_behind() {
    for (fault, expected) in [
        (None, None),
        (Some(Fault::IgnoresIfNoneMatch), Some("it accepted `If-None-Match: *` for an object that exists")),
        (Some(Fault::IgnoresIfMatch), Some("it accepted `If-Match` with an outdated ETag")),
        (Some(Fault::RefusesIfMatch), Some("it refused `If-Match` with the current ETag")),
    ] {
        let (mock, address) = Mock::start(fault).await;

        let probed = open(&address).probe_conditional_writes("apps").await;

        assert_eq!(probed.err(), expected.map(Error::IgnoresConditions));
        assert!(mock.lock().unwrap().objects.is_empty(), "{fault:?}");
    }
}

#[tokio::test]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn neither_server_nor_node_starts_on_a_bucket_that_ignores_conditions() {
    let (_mock, address) = Mock::start(Some(Fault::IgnoresIfNoneMatch)).await;
    let installation = installation();
    let mut server = Command::from(installation.command().unwrap());
    server.arg("serve");
    let mut node = Command::new(companion("charter-actors").unwrap());
    node.env_clear().envs(CREDENTIALS).args(["serve", "--app", "acme/chat"]);

    for mut program in [server, node] {
        program
            .args(["--listen", "127.0.0.1:0", "--bucket", &address])
            .stdin(Stdio::null())
            .kill_on_drop(true);
        let ended = tokio::time::timeout(Duration::from_secs(120), program.output()).await;
        let Output { status, stderr, .. } = ended.expect("it has started").unwrap();
        let stderr = String::from_utf8(stderr).unwrap();
        assert!(status.code() == Some(1) && stderr.contains("does not obey conditional writes"), "{stderr}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
async fn server_that_could_not_probe_starts_and_probes_before_a_deploy() {
    let (mock, address) = Mock::start(Some(Fault::DeniesAll)).await;
    let bucket = open(&address);
    let fixture = Fixture::start(installation(), address, bucket, None, tempfile::tempdir().unwrap()).await;
    mock.lock().unwrap().fault = Some(Fault::IgnoresIfMatch);

    fixture.deploy("--actor room=x.wasm").await.fails(5, "(bucket_ignores_conditions)");

    assert!(mock.lock().unwrap().objects.is_empty());
}
