//! Mistakes in the address of a bucket, and in its credentials.

use super::fixture::Fixture;
use charter_deploy_bucket::{Bucket, Error, Values};
use charter_test_services::S3;
use charter_tests::{DatabaseKind, Installation};

pub(super) async fn missing_bucket_is_not_taken_for_an_empty_one(s3: &S3) {
    let address = format!("s3://misspelt?endpoint=http://localhost:{}", s3.port());
    let credentials = Values::from_pairs(s3.credentials()).unwrap();
    let bucket = Bucket::open(&address, Some(&credentials)).unwrap();
    assert_eq!(bucket.get("key", 1).await.err(), Some(Error::NoSuchBucket));
    assert_eq!(bucket.list("apps").await.err(), Some(Error::NoSuchBucket));
    assert_eq!(bucket.probe_conditional_writes("nodes").await, Err(Error::NoSuchBucket));

    let mut installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    for (name, value) in credentials.iter() {
        installation = installation.with_env(name, value);
    }
    let fixture = Fixture::start(installation, address, bucket, None, tempfile::tempdir().unwrap()).await;
    for flags in ["--actor room=x.wasm --preview", "--actor room=x.wasm"] {
        fixture.deploy(flags).await.fails(5, "(no_such_bucket)");
    }
}

/// Opening a bucket sends no request.
#[test]
#[ignore = "tests deploys with buckets or actor nodes: make test SUITE=deploys"]
fn half_of_a_source_of_credentials_is_refused() {
    let open = |lines: &str| {
        let credentials = Values::from_file(lines.as_bytes()).unwrap();
        Bucket::open("s3://name?endpoint=http://127.0.0.1:1", Some(&credentials))
    };
    for (given, missing) in [
        ("AWS_WEB_IDENTITY_TOKEN_FILE=token", "AWS_ROLE_ARN"),
        ("AWS_CONTAINER_CREDENTIALS_FULL_URI=http://127.0.0.1:1", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
    ] {
        assert!(open(given).unwrap_err().to_string().contains(missing), "{given}");
        open(&format!("{given}\n{missing}=given")).unwrap();
    }
}
