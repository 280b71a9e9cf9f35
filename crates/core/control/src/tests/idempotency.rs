//! A repeated request has one effect and one answer.

use super::fixture::{Fixture, code, group, request_with_key};
use crate::{CommandError, NewToken, RequestMeta};
use charter_events::Hash;
use charter_testkit::ids::shown;
use std::{sync::Arc, time::Duration};
use tokio::sync::Barrier;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_equal_requests_have_one_effect() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let before = fixture.control.head().offset.get();
    for round in 0..1_000 {
        let slug = format!("g{round}");
        let barrier = Arc::new(Barrier::new(2));
        let two = [(); 2].map(|()| {
            let control = fixture.control.clone();
            let barrier = Arc::clone(&barrier);
            let request = request_with_key(&admin, &slug, 1, group(&slug));
            tokio::spawn(async move {
                barrier.wait().await;
                control.submit(request).await
            })
        });
        let [one, other] = two;
        let one = one.await.unwrap().unwrap();
        let other = other.await.unwrap().unwrap();
        assert!(one.repeated != other.repeated, "{one:?} {other:?}");
        assert_eq!((one.command_id, one.first, one.created), (other.command_id, other.first, other.created));
    }
    assert_eq!(fixture.control.head().offset.get(), before + 1_000);
}

#[tokio::test]
async fn repeat_gets_first_answer_from_any_server() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let first = fixture.control.submit(request_with_key(&admin, "k", 1, group("ops"))).await.unwrap();
    let other = Fixture::on_store(fixture.store.clone()).await;
    let again = other.control.submit(request_with_key(&admin, "k", 1, group("ops"))).await.unwrap();
    assert!(again.repeated && !first.repeated);
    assert_eq!(crate::Receipt { repeated: false, ..again }, first);
}

#[tokio::test]
async fn idempotency_key_belongs_to_one_caller_and_request() {
    let fixture = Fixture::new().await;
    let root = fixture.administrator("root").await;
    let other = fixture.administrator("other").await;
    fixture.control.submit(request_with_key(&root, "k", 1, group("ops"))).await.unwrap();
    let reused = fixture.control.submit(request_with_key(&root, "k", 2, group("dev"))).await;
    assert_eq!(code(reused), "idempotency_key_reused");
    let others = fixture.control.submit(request_with_key(&other, "k", 2, group("dev"))).await.unwrap();
    assert!(!others.repeated && fixture.has_group("dev"));
}

#[tokio::test]
async fn refused_request_can_be_repeated_successfully() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.submit(admin.clone(), group("ops")).await.unwrap();
    assert_eq!(
        code(fixture.control.submit(request_with_key(&admin, "k", 1, group("ops"))).await),
        "name_taken"
    );
    let id = super::fixture::group_id(&fixture.control, "ops");
    fixture.submit(admin.clone(), charter_commands::DeleteGroup { group: id }).await.unwrap();
    assert!(fixture.control.submit(request_with_key(&admin, "k", 1, group("ops"))).await.is_ok());
}

#[tokio::test]
async fn secret_is_returned_once() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let issue = || {
        let meta =
            RequestMeta { idempotency: Some(("k".to_owned(), Hash::new([1; 32]))), ..super::fixture::meta() };
        let new =
            NewToken { user: admin.user().unwrap(), name: shown("ci"), expires_at: None, permissions: None };
        fixture.control.accounts().issue_token(admin.clone(), new, meta)
    };
    let issued = issue().await.unwrap();
    assert!(fixture.control.accounts().authenticate(issued.secret.expose()).await.is_ok());
    assert_eq!(issue().await.unwrap_err().code(), "secret_shown_once");
    assert_eq!(fixture.control.policy().tokens_of(admin.user().unwrap()).count(), 1);
}

#[tokio::test]
async fn idempotency_records_are_deleted_after_a_day() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    fixture.control.submit(request_with_key(&admin, "k", 1, group("ops"))).await.unwrap();
    fixture.clock.advance(Duration::from_secs(24 * 3_600));
    fixture.control.housekeeping(true).await;
    assert!(fixture.control.submit(request_with_key(&admin, "k", 1, group("ops"))).await.unwrap().repeated);
    fixture.clock.advance(Duration::from_secs(2 * 3_600));
    fixture.control.housekeeping(true).await;
    assert_eq!(
        code(fixture.control.submit(request_with_key(&admin, "k", 1, group("ops"))).await),
        "name_taken"
    );
}

#[tokio::test]
async fn request_metadata_is_limited() {
    let fixture = Fixture::new().await;
    let admin = fixture.administrator("root").await;
    let long = |bytes: usize| "x".repeat(bytes);
    for (reason, request_id, key, field) in [
        (long(1_025), long(1), long(1), "reason"),
        (long(1), long(129), long(1), "request_id"),
        (long(1), long(1), long(256), "idempotency_key"),
    ] {
        let mut request = request_with_key(&admin, &key, 1, group("ops"));
        request.meta.reason = Some(reason);
        request.meta.request_id = Some(request_id);
        let CommandError::Refused(refusal) = fixture.control.submit(request).await.unwrap_err() else {
            panic!("not refused");
        };
        assert_eq!((refusal.code.as_str(), refusal.field.as_deref()), ("limit_exceeded", Some(field)));
    }
}
