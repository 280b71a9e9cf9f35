//! What a folder and an S3 bucket have in common, and how they are opened.

use crate::{X, app_in_folder, deploy, flags, refusal};
use bytes::Bytes;
use charter_deploy_bucket::{App, Bucket, Error, Values};
use futures_util::future::try_join_all;

on_every_bucket!(
    conditional_writes_at_once_have_exactly_one_winner,
    conditional_write_does_not_bring_back_a_deleted_object,
    existing_object_is_not_created_again,
    copy_is_an_object_of_its_own,
    listing_returns_the_names_that_were_written,
);

async fn content(bucket: &Bucket, key: &str) -> Option<Bytes> {
    bucket.get(key, 100).await.unwrap().map(|object| object.bytes)
}

/// The first round creates the object, and the others replace it. SeaweedFS takes a second for each.
async fn conditional_writes_at_once_have_exactly_one_winner(app: App) {
    let mut revision = None;
    for round in 0..4 {
        let writes = (0..8).map(|writer| {
            let bucket = app.bucket().clone();
            let revision = revision.clone();
            let text = Bytes::from(format!("{round} {writer}"));
            tokio::spawn(
                async move { (bucket.replace("a/key", revision.as_ref(), text.clone()).await, text) },
            )
        });
        let mut winners = Vec::new();
        for (result, text) in try_join_all(writes).await.unwrap() {
            match result {
                Ok(written) => winners.push((written, text)),
                Err(error) => assert_eq!(error, Error::Conflict),
            }
        }

        assert_eq!(winners.len(), 1, "round {round}");
        let (written, text) = winners.remove(0);
        assert_eq!(content(app.bucket(), "a/key").await, Some(text));
        revision = Some(written);
    }
}

async fn conditional_write_does_not_bring_back_a_deleted_object(app: App) {
    let bucket = app.bucket();
    let revision = bucket.replace("key", None, "1".into()).await.unwrap();
    bucket.delete("key").await.unwrap();

    assert_eq!(bucket.replace("key", Some(&revision), "2".into()).await.err(), Some(Error::Conflict));
    assert_eq!(bucket.contains("key").await, Ok(false));
    assert_eq!(bucket.delete("key").await, Ok(()));
}

async fn existing_object_is_not_created_again(app: App) {
    for text in ["first", "second"] {
        app.bucket().put_if_absent("key", text.into()).await.unwrap();
    }
    assert_eq!(content(app.bucket(), "key").await.unwrap(), "first");
}

async fn copy_is_an_object_of_its_own(app: App) {
    let bucket = app.bucket();
    bucket.put("from", "new".into()).await.unwrap();
    bucket.put("a/to", "old".into()).await.unwrap();

    bucket.copy("from", "a/to").await.unwrap();
    bucket.delete("from").await.unwrap();

    assert_eq!(content(bucket, "a/to").await.unwrap(), "new");
    assert_eq!(refusal(bucket.copy("from", "other").await), "`from` can't be used: it is missing");
}

async fn listing_returns_the_names_that_were_written(app: App) {
    let bucket = app.bucket();
    for key in ["app/ü", "app/b/c", "app/a%20b~", "app2/a", "other"] {
        bucket.replace(key, None, key.into()).await.unwrap();
        assert_eq!(content(bucket, key).await.unwrap(), key);
    }
    let names = |entries: Vec<charter_deploy_bucket::Entry>| {
        entries.into_iter().map(|entry| entry.name).collect::<Vec<_>>()
    };

    assert_eq!(names(bucket.list("app").await.unwrap()), ["a%20b~", "b/c", "ü"]);
    assert_eq!(names(bucket.list_before("app", "b").await.unwrap()), ["a%20b~"]);
    assert!(bucket.list("none").await.unwrap().is_empty());
    let outside = bucket.replace("app/../other", None, "1".into()).await;
    assert_eq!(refusal(outside), "`app/../other` is not the key of an object");
}

#[tokio::test]
async fn missing_folder_is_an_outage_and_not_an_empty_bucket() {
    let (folder, app) = app_in_folder();
    deploy(&app, &["actor room=A"]).await;
    let plan = app.plan_deploy(flags(&["actor room=B"])).await.unwrap();
    let path = folder.path().to_owned();
    folder.close().unwrap();

    for message in [
        refusal(app.current().await),
        refusal(app.load(&crate::id(X)).await),
        refusal(app.stored_versions().await),
        refusal(app.upload(&plan).await),
        refusal(app.switch(&plan).await),
    ] {
        assert_eq!(message, "the bucket is unavailable: its folder is missing");
    }
    assert!(!path.exists());
}

#[test]
fn wrong_address_is_refused_without_showing_credentials() {
    let credentials = Values::from_file(b"AWS_ACCESS_KEY_ID=test\nAWS_SECRET_ACCESS_KEY=hunter2").unwrap();
    let address = "s3://name?endpoint=http://127.0.0.1:1";
    for (address, problem) in [
        ("", "a bucket is a folder, or s3://"),
        ("gs://name", "a bucket is a folder, or s3://"),
        ("s3://?endpoint=http://127.0.0.1:1", "the address names no bucket"),
        ("s3://test:hunter2@name?endpoint=http://127.0.0.1:1", "must not contain credentials"),
        ("s3://name?endpoint=127.0.0.1:1", "the option `endpoint`"),
        (&format!("{address}&secret=hunter2"), "the option `secret`"),
    ] {
        let message = refusal(Bucket::open(address, Some(&credentials)));
        assert!(message.contains(problem) && !message.contains("hunter2"), "{address}: {message}");
    }
    assert!(
        refusal(Bucket::open(address, Some(&Values::default()))).starts_with("the bucket needs credentials")
    );
    let bucket = Bucket::open(address, Some(&credentials)).unwrap();
    assert_eq!(format!("{bucket} {bucket:?}"), format!("{address} Bucket({address:?})"));
}
