//! Requests to the real API.

use crate::server::{SOON, Server};
use charter_client::{
    Client, Error, Method, Request, Response, StatusCode, route,
    types::{CheckBatchRequest, CheckItem, CheckRequest, CurrentUser, FilterRequest, Group},
};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

#[tokio::test]
async fn checks_follow_a_grant() {
    let server = Server::start().await;
    server.create("/users", json!({"username": "bob", "kind": "service"})).await;
    let user = Some("bob".to_owned());
    let mut request = CheckRequest::new("core.user.read".parse().unwrap());
    request.user.clone_from(&user);
    assert!(!server.admin.check(&request).await.unwrap().allowed);

    let grant = json!({"subject": "user:bob", "permissions": ["core.user.read"], "scope": "global"});
    server.create("/grants", grant).await;
    assert!(server.admin.check(&request).await.unwrap().allowed);
    let item = |key: &str| CheckItem::new(key.parse().unwrap());
    let checks = vec![item("core.group.read"), item("core.user.read")];
    let mut batch = CheckBatchRequest::new(checks);
    batch.user = user;
    let results = server.admin.check_batch(&batch).await.unwrap().results;
    assert_eq!(results.iter().map(|decision| decision.allowed).collect::<Vec<_>>(), [false, true]);
}

#[tokio::test]
async fn filter_follows_a_grant() {
    let server = Server::start().await;
    server.create("/users", json!({"username": "bob", "kind": "service"})).await;
    server.create("/objects", json!({"type": "folder", "name": "Europe", "external_id": "eu"})).await;
    let grant = json!({"subject": "user:bob", "permissions": ["core.folder.read"], "scope": "folder:eu"});
    server.create("/grants", grant).await;
    let mut request = FilterRequest::new("core.folder.read".parse().unwrap(), "folder");
    request.user = Some("bob".to_owned());

    let filter = server.admin.filter(&request).await.unwrap();

    assert!(filter.complete && !filter.all && !filter.top);
    assert_eq!([filter.parents, filter.allow], [["eu"], ["eu"]]);
}

#[tokio::test]
async fn secret_says_who_the_current_user_is() {
    let server = Server::start().await;
    let current = server.admin.current_user().await.unwrap();
    assert!(current.administrator);
    assert_eq!(current.user.id, server.admin.user("ada").await.unwrap().id);
    let error = server.admin.with_secret(None).current_user().await.unwrap_err();
    assert_eq!(error.status(), Some(StatusCode::UNAUTHORIZED));
}

#[tokio::test]
async fn refusal_has_status_and_code() {
    let server = Server::start().await;
    let error = server.admin.user("bob").await.unwrap_err();
    assert_eq!(error.status(), Some(StatusCode::NOT_FOUND));
    assert_eq!(error.code(), Some("not_found"));
    assert!(error.to_string().ends_with(" (not_found)"), "{error}");
}

#[test]
fn route_segments_are_encoded_or_refused() {
    assert_eq!(route(&["users", "a/b c"]).unwrap(), "/users/a%2Fb%20c");
    assert_eq!(route(&["users", "s1.eu"]).unwrap(), "/users/s1.eu");
    for text in ["", ".", ".."] {
        assert!(matches!(route(&["users", text]), Err(Error::InvalidName(_))), "{text}");
    }
}

#[tokio::test]
async fn list_follows_cursors_and_says_when_it_was_cut() {
    let server = Server::start().await;
    // One more than a page holds.
    let count = 501;
    for number in 0..count {
        server.create("/groups", json!({"slug": format!("g{number}")})).await;
    }
    let whole = server.admin.list::<Group>("/groups", &[], usize::MAX).await.unwrap();
    assert_eq!(whole.rows.len(), count);
    assert!(!whole.has_more);
    let cut = server.admin.list::<Group>("/groups", &[], 2).await.unwrap();
    assert_eq!(cut.rows, whole.rows.into_iter().take(2).collect::<Vec<_>>());
    assert!(cut.has_more);
}

#[tokio::test]
async fn repeated_change_is_made_once_only_by_a_client_for_retries() {
    let server = Server::start().await;
    let body = json!({"slug": "ops"});
    let retrying = server.admin.for_retries();
    let first: Group = retrying.post("/groups", &body).await.unwrap();
    let second: Group = retrying.post("/groups", &body).await.unwrap();
    assert_eq!(first.id, second.id);
    let other: Group = retrying.post("/groups", &json!({"slug": "dev"})).await.unwrap();
    assert_ne!(first.id, other.id);
    let error = server.admin.post::<Group>("/groups", &body).await.unwrap_err();
    assert_eq!(error.status(), Some(StatusCode::CONFLICT));
}

#[tokio::test]
async fn change_with_an_outdated_etag_is_refused() {
    let server = Server::start().await;
    server.create("/groups", json!({"slug": "ops"})).await;
    let read: Response<Group> = server.admin.send(Request::new(Method::GET, "/groups/ops")).await.unwrap();
    let etag = read.metadata.etag.unwrap();
    let rename = |name: &str| {
        Request::new(Method::PATCH, "/groups/ops").if_match(&etag).json(&json!({"name": name})).unwrap()
    };
    let renamed: Response<Group> = server.admin.send(rename("Operations")).await.unwrap();
    assert!(renamed.metadata.policy_version > read.metadata.policy_version);
    let error = server.admin.send::<Group>(rename("Others")).await.unwrap_err();
    assert_eq!(error.status(), Some(StatusCode::PRECONDITION_FAILED));
}

#[tokio::test]
async fn object_is_found_by_its_folder_and_name_unless_several_have_it() {
    let server = Server::start().await;
    server.create("/objects", json!({"type": "folder", "name": "Europe", "external_id": "eu"})).await;
    let lobby =
        |id: &str| json!({"type": "folder", "name": "Lobby", "external_id": id, "parent": "folder:eu"});
    server.create("/objects", lobby("one")).await;
    assert_eq!(server.admin.resolve_object("folder:eu/Lobby").await.unwrap(), "folder:one");
    assert_eq!(server.admin.resolve_object("folder:eu/Hall").await.unwrap(), "folder:eu/Hall");
    server.create("/objects", lobby("two")).await;
    let error = server.admin.resolve_object("folder:eu/Lobby").await.unwrap_err();
    assert!(matches!(&error, Error::AmbiguousName { references, .. } if references.len() == 2), "{error}");
}

#[tokio::test]
async fn stale_response_is_an_error_unless_it_is_allowed() {
    let server = Server::start().await;
    let mut outcome = server.admin.current_user().await;
    assert!(outcome.is_ok(), "{outcome:?}");
    server.store.hooks().set_unavailable(true);
    for _ in 0..1_000 {
        if matches!(outcome, Err(Error::Stale { .. })) {
            break;
        }
        tokio::time::sleep(SOON).await;
        outcome = server.admin.current_user().await;
    }
    assert!(matches!(outcome, Err(Error::Stale { .. })), "{outcome:?}");
    let refusal = server.admin.get::<Value>("/nothing", &[]).await;
    assert!(matches!(refusal, Err(Error::Stale { .. })), "{refusal:?}");

    let observed = Arc::new(Mutex::new(None));
    let shared = Arc::clone(&observed);
    let builder = Client::builder(&server.url).allow_stale();
    let builder = builder.on_response(move |metadata| *shared.lock().unwrap() = metadata.stale_seconds);
    let tolerant = builder.build().unwrap().with_secret(server.secret.clone());
    let response: Response<CurrentUser> = tolerant.send(Request::new(Method::GET, "/user/me")).await.unwrap();
    assert!(response.metadata.stale_seconds.is_some());
    assert_eq!(*observed.lock().unwrap(), response.metadata.stale_seconds);
}
