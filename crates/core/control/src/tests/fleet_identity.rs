//! Accounts and credentials on several servers: what one server creates or ends is effective on the others at once.

use super::{
    fixture::{Fixture, meta},
    fleet::{eventually, passive_server, polling, start_server},
    identity::{PASSWORD, create_user, secret, set_up, sign_in, test_profile},
};
use crate::{AuthError, NewToken, ProfilePatch, SecretText, SignInError};
use charter_commands::ScheduleDeletion;
use charter_events::{Offset, Profile, UserId};
use charter_policy::Caller;
use charter_store::{CredentialKind, CredentialRow, SecretStore, SecretWrite, memory::PausePoint};
use charter_testkit::{at, ids::shown};
use std::time::Duration;
use uuid::Uuid;

fn token_of(user: UserId) -> NewToken {
    NewToken { user, name: shown("ci"), expires_at: None, permissions: None }
}

#[tokio::test]
async fn new_credential_is_valid_on_other_servers_at_once() {
    let (fixture, root) = set_up().await;
    let other = passive_server(&fixture.store).await;
    // The token and its user are newer than the policy of the other server.
    let alice = create_user(&fixture, &root, "alice").await;
    let issued =
        fixture.control.accounts().issue_token(Caller::of(alice), token_of(alice), meta()).await.unwrap();
    assert!(other.policy().user(alice).is_none());
    assert_eq!(other.accounts().authenticate(issued.secret.expose()).await.unwrap().user, alice);
    let bob = create_user(&fixture, &root, "bob").await;
    let (session, _) = sign_in(&fixture, "bob").await;
    assert!(other.policy().user(bob).is_none());
    assert_eq!(other.accounts().authenticate(session.expose()).await.unwrap().user, bob);
    // A revocation is effective on the other server once it has read the event.
    fixture.control.accounts().revoke_token(Caller::of(alice), issued.token, meta()).await.unwrap();
    other.wait_for_version(fixture.control.head().offset).await.unwrap();
    assert_eq!(other.accounts().authenticate(issued.secret.expose()).await.unwrap_err(), AuthError::Ended);
}

#[tokio::test]
async fn credential_of_unreached_version_is_unavailable() {
    let (fixture, root) = set_up().await;
    let (secret, hash) = crate::Accounts::new_secret(crate::SESSION_PREFIX).unwrap();
    let row = CredentialRow {
        kind: CredentialKind::Session,
        id: Uuid::from_u128(9),
        user: root.user().unwrap(),
        created_at: fixture.control.now(),
        expires_at: None,
        created_at_version: Offset::new(1_000_000).unwrap(),
        last_used: None,
        origin: None,
        recipient_tag: None,
    };
    fixture.store.write_secrets(&[SecretWrite::PutCredential { hash, row }]).await.unwrap();
    assert_eq!(
        fixture.control.accounts().authenticate(secret.expose()).await.unwrap_err(),
        AuthError::Unavailable
    );
}

#[tokio::test]
async fn new_user_and_password_are_valid_on_other_servers() {
    let (fixture, root) = set_up().await;
    let other = passive_server(&fixture.store).await;
    let alice = create_user(&fixture, &root, "alice").await;
    let session = other.accounts().sign_in("alice", secret(PASSWORD)).await.unwrap().secret;
    let new = secret("another good password");
    fixture.control.accounts().reset_password(root, alice, &new, meta()).await.unwrap();
    assert_eq!(other.accounts().sign_in("alice", secret(PASSWORD)).await.unwrap_err(), SignInError::Refused);
    // For that sign-in, the other server has read the events that ended the session.
    assert_eq!(other.accounts().authenticate(session.expose()).await.unwrap_err(), AuthError::Ended);
    let again = other.accounts().sign_in("alice", new).await.unwrap().secret;
    assert_eq!(other.accounts().authenticate(again.expose()).await.unwrap().user, alice);
    assert_eq!(fixture.control.accounts().authenticate(again.expose()).await.unwrap().user, alice);
}

#[tokio::test]
async fn session_continues_everywhere_after_password_change() {
    let (fixture, root) = set_up().await;
    let other = passive_server(&fixture.store).await;
    let (here, auth) = sign_in(&fixture, "root").await;
    let (elsewhere, _) = sign_in(&fixture, "root").await;
    let authenticate = |text: &SecretText| {
        let other = other.clone();
        let text = text.expose().to_owned();
        async move { other.accounts().authenticate(&text).await.map(|auth| auth.user) }
    };
    let id = root.user().unwrap();
    assert_eq!((authenticate(&here).await, authenticate(&elsewhere).await), (Ok(id), Ok(id)));
    let new = secret("another good password");
    let changed =
        fixture.control.accounts().change_password(&auth, &secret(PASSWORD), &new, meta()).await.unwrap();
    let renewed = changed.session.unwrap().secret;
    other.wait_for_version(changed.receipt.last).await.unwrap();
    for _ in 0..2 {
        assert_eq!(
            (authenticate(&renewed).await, authenticate(&elsewhere).await),
            (Ok(id), Err(AuthError::Ended))
        );
        assert_eq!(
            authenticate(&here).await,
            Err(AuthError::Unknown),
            "copies of the old secret are invalid"
        );
    }
}

#[tokio::test]
async fn concurrent_password_reset_overrules_own_change() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let issued =
        fixture.control.accounts().issue_token(Caller::of(alice), token_of(alice), meta()).await.unwrap();
    let auth = fixture.control.accounts().authenticate(issued.secret.expose()).await.unwrap();
    let mut paused = fixture.store.hooks().pause_at(PausePoint::BeforeLock);
    let control = fixture.control.clone();
    let changing = tokio::spawn(async move {
        let old = secret(PASSWORD);
        let new = secret("the intruder's password");
        control.accounts().change_password(&auth, &old, &new, meta()).await
    });
    paused.reached().await;
    let other = start_server(fixture.store.clone(), polling(Duration::from_millis(5))).await;
    let new = secret("another good password");
    other.accounts().reset_password(root, alice, &new, meta()).await.unwrap();
    paused.resume();
    assert_eq!(changing.await.unwrap().unwrap_err().code(), "stale");
    assert!(fixture.control.accounts().sign_in("alice", new).await.is_ok());
}

#[tokio::test]
async fn surplus_session_ends_the_oldest_on_every_server() {
    let (fixture, root) = set_up().await;
    let user = root.user().unwrap();
    let other = start_server(fixture.store.clone(), polling(Duration::from_millis(5))).await;
    let (first, _) = sign_in(&fixture, "root").await;
    assert!(other.accounts().authenticate(first.expose()).await.is_ok());
    let at = fixture.control.now().saturating_add_micros(1);
    let more = |number: u128| {
        let (_, hash) = crate::Accounts::new_secret(crate::SESSION_PREFIX).unwrap();
        let created_at_version = fixture.control.head().offset;
        let row = CredentialRow {
            kind: CredentialKind::Session,
            id: Uuid::from_u128(number),
            user,
            created_at: at,
            expires_at: Some(at.saturating_add_micros(3_600_000_000)),
            created_at_version,
            last_used: None,
            origin: None,
            recipient_tag: None,
        };
        SecretWrite::PutCredential { hash, row }
    };
    let writes: Vec<_> = (1..=99).map(more).collect();
    fixture.store.write_secrets(&writes).await.unwrap();
    fixture.control.accounts().sign_in("root", secret(PASSWORD)).await.unwrap();
    other.wait_for_version(fixture.control.head().offset).await.unwrap();
    assert_eq!(other.accounts().authenticate(first.expose()).await.unwrap_err(), AuthError::Ended);
    assert_eq!(fixture.control.accounts().sessions(user).await.unwrap().len(), 100);
}

#[tokio::test]
async fn session_missing_from_store_can_be_ended() {
    let (fixture, root) = set_up().await;
    let (text, auth) = sign_in(&fixture, "root").await;
    let crate::Credential::Session(session) = auth.credential else { panic!("no session") };
    let row = charter_store::CredentialRef::Id(session.as_uuid());
    fixture.store.write_secrets(&[SecretWrite::RemoveCredential(row)]).await.unwrap();
    assert!(fixture.control.accounts().authenticate(text.expose()).await.is_ok(), "the credential is cached");
    let user = root.user().unwrap();
    fixture.control.accounts().end_session(root, user, session, meta()).await.unwrap();
    assert_eq!(fixture.control.accounts().authenticate(text.expose()).await.unwrap_err(), AuthError::Ended);
}

#[tokio::test]
async fn setup_takes_latest_code_and_closes_on_all_servers() {
    let fixture = Fixture::new().await;
    let old = fixture.setup_code.clone().unwrap();
    let other = Fixture::on_store(fixture.store.clone()).await;
    let new = other.setup_code.clone().unwrap();
    let wrong = other
        .control
        .accounts()
        .setup(&old, test_profile("root"), secret(PASSWORD), meta())
        .await
        .unwrap_err();
    assert_eq!(wrong.code(), "wrong_secret");
    let behind = passive_server(&fixture.store).await;
    fixture.control.accounts().setup(&new, test_profile("root"), secret(PASSWORD), meta()).await.unwrap_err();
    // A third server has shown a third code. The latest one is valid on every server.
    let newest = Fixture::on_store(fixture.store.clone()).await.setup_code.unwrap();
    fixture.control.accounts().setup(&newest, test_profile("root"), secret(PASSWORD), meta()).await.unwrap();
    let closed =
        behind.accounts().setup(&newest, test_profile("other"), secret(PASSWORD), meta()).await.unwrap_err();
    assert_eq!(closed.code(), "setup_closed");
    assert!(!behind.accounts().setup_is_open());
}

#[tokio::test]
async fn erasure_on_another_server_evicts_profile() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let other = start_server(fixture.store.clone(), polling(Duration::from_millis(1))).await;
    assert!(other.accounts().profile(alice).await.is_some() && other.accounts().is_profile_cached(alice));
    let erase_at = at("2026-03-10T00:00:00Z");
    fixture.submit(root, ScheduleDeletion { user: alice, erase_at }).await.unwrap();
    fixture.clock.set("2026-03-10T00:00:00Z");
    fixture.control.housekeeping(true).await;
    eventually("the profile is evicted", || !other.accounts().is_profile_cached(alice)).await;
    assert!(other.accounts().profile(alice).await.is_none());
}

#[tokio::test]
async fn profile_edits_on_two_servers_are_both_kept() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let other = start_server(fixture.store.clone(), polling(Duration::from_millis(5))).await;
    let mut paused = fixture.store.hooks().pause_at(PausePoint::BeforeLock);
    let patch = ProfilePatch { external_id: Some(Some("E1".parse().unwrap())), ..ProfilePatch::default() };
    let control = other.clone();
    let by = root.clone();
    let editing = tokio::spawn(async move { control.accounts().edit_user(by, alice, patch, meta()).await });
    paused.reached().await;
    let patch = ProfilePatch { email: Some(Some("new@example.org".to_owned())), ..ProfilePatch::default() };
    fixture.control.accounts().edit_user(root, alice, patch, meta()).await.unwrap();
    paused.resume();
    editing.await.unwrap().unwrap();
    let Profile { email, external_id, .. } = other.accounts().profile(alice).await.unwrap();
    assert_eq!(email.as_deref(), Some("new@example.org"));
    assert_eq!(external_id.map(|id| id.to_string()).as_deref(), Some("E1"));
}
