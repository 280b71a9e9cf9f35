//! Accounts: setup, profiles, erasure and recovery.

use super::fixture::{Fixture, meta};
use crate::{Authenticated, IdentityError, NewUser, ProfilePatch, RecoveryTarget, SecretText, SignInError};
use charter_commands::{ScheduleDeletion, SuspendUser};
use charter_events::{DisplayName, Profile, UserId, UserKind};
use charter_policy::{Caller, UserStatus};
use charter_store::{SecretStore, SecretWrite};
use charter_testkit::ids::shown;

pub(super) const PASSWORD: &str = "correct horse battery";

pub(super) fn test_profile(username: &str) -> Profile {
    Profile {
        username: username.parse().unwrap(),
        display_name: Some(shown("Some Body")),
        email: Some(format!("{username}@example.org")),
        login_name: None,
        external_id: None,
        identity: None,
    }
}

pub(super) fn secret(text: &str) -> SecretText {
    SecretText::new(text)
}

/// An installation with its first administrator, `root`.
pub(super) async fn set_up() -> (Fixture, Caller) {
    let fixture = Fixture::new().await;
    let code = fixture.setup_code.clone().unwrap();
    let receipt = fixture
        .control
        .accounts()
        .setup(&code, test_profile("root"), secret(PASSWORD), meta())
        .await
        .unwrap();
    let root = Caller::of(UserId::new(receipt.created.unwrap()));
    (fixture, root)
}

pub(super) async fn create_user(fixture: &Fixture, by: &Caller, username: &str) -> UserId {
    let new =
        NewUser { kind: UserKind::Person, profile: test_profile(username), password: Some(secret(PASSWORD)) };
    let receipt = fixture.control.accounts().register_user(by.clone(), new, meta()).await.unwrap();
    UserId::new(receipt.created.unwrap())
}

/// Replaces the temporary password of a new user with a permanent one.
pub(super) async fn set_own_password(fixture: &Fixture, user: UserId) {
    fixture.control.accounts().reset_password(Caller::System, user, &secret(PASSWORD), meta()).await.unwrap();
}

pub(super) async fn sign_in(fixture: &Fixture, username: &str) -> (SecretText, Authenticated) {
    let signed_in = fixture.control.accounts().sign_in(username, secret(PASSWORD)).await.unwrap();
    let auth = fixture.control.accounts().authenticate(signed_in.secret.expose()).await.unwrap();
    (signed_in.secret, auth)
}

#[tokio::test]
async fn setup_code_creates_one_administrator_once() {
    let fixture = Fixture::new().await;
    let code = fixture.setup_code.clone().unwrap();
    assert!(fixture.control.accounts().setup_is_open());
    let wrong = fixture
        .control
        .accounts()
        .setup(&secret("WRONG"), test_profile("root"), secret(PASSWORD), meta())
        .await;
    assert!(matches!(wrong, Err(IdentityError::WrongSecret { what: "setup code" })));
    // As users type it: case and hyphens are ignored.
    let typed = secret(&code.expose().to_lowercase().replace('-', " "));
    fixture.control.accounts().setup(&typed, test_profile("root"), secret(PASSWORD), meta()).await.unwrap();
    assert!(!fixture.control.accounts().setup_is_open());
    let again = fixture
        .control
        .accounts()
        .setup(&code, test_profile("other"), secret(PASSWORD), meta())
        .await
        .unwrap_err();
    assert_eq!(again.code(), "setup_closed");
    assert!(fixture.store.installation_secrets().await.unwrap().setup_code_hash.is_none());
    let restarted = Fixture::on_store(fixture.store.clone()).await;
    assert!(restarted.setup_code.is_none(), "no code once there was an administrator");
    assert!(restarted.control.accounts().sign_in("root", secret(PASSWORD)).await.is_ok());
}

#[tokio::test]
async fn restart_replaces_setup_code() {
    let first = Fixture::new().await;
    let old = first.setup_code.clone().unwrap();
    let second = Fixture::on_store(first.store.clone()).await;
    let new = second.setup_code.clone().unwrap();
    assert_ne!(old.expose(), new.expose());
    let with_old =
        second.control.accounts().setup(&old, test_profile("root"), secret(PASSWORD), meta()).await;
    assert!(matches!(with_old, Err(IdentityError::WrongSecret { .. })));
    second.control.accounts().setup(&new, test_profile("root"), secret(PASSWORD), meta()).await.unwrap();
}

#[tokio::test]
async fn concurrent_setups_create_one_administrator() {
    let fixture = Fixture::new().await;
    let code = fixture.setup_code.clone().unwrap();
    let (one, other) = tokio::join!(
        fixture.control.accounts().setup(&code, test_profile("one"), secret(PASSWORD), meta()),
        fixture.control.accounts().setup(&code, test_profile("other"), secret(PASSWORD), meta()),
    );
    assert!(one.is_ok() != other.is_ok());
    assert_eq!(fixture.control.policy().administrators(fixture.control.now()).len(), 1);
}

#[tokio::test]
async fn user_is_resolved_by_id_username_or_external_id() {
    let (fixture, root) = set_up().await;
    let profile = Profile {
        external_id: Some("EXT-7".parse().unwrap()),
        login_name: Some("Alice@Corp".to_owned()),
        ..test_profile("alice")
    };
    let new = NewUser { kind: UserKind::Person, profile, password: Some(secret(PASSWORD)) };
    let receipt = fixture.control.accounts().register_user(root.clone(), new, meta()).await.unwrap();
    let alice = UserId::new(receipt.created.unwrap());
    let policy = fixture.control.policy();
    let found = |text: &str| fixture.control.accounts().resolve_user(&policy, text);
    assert_eq!(found(&alice.to_string()), Some(alice));
    assert_eq!(found("alice"), Some(alice));
    assert_eq!(found("EXT-7"), Some(alice));
    let by_username = |text: &str| fixture.control.accounts().user_by_username(&policy, text);
    assert_eq!(
        ["alice", "EXT-7", "alice@corp", &alice.to_string()].map(by_username),
        [Some(alice), None, None, None]
    );
    for text in ["Alice", "ext-7", "alice ", "", "alice@example.org", "alice@corp", &"a".repeat(1_000)] {
        assert_eq!(found(text), None, "{text}");
    }
    // A user can sign in with the login name, in any case, but not with the external id.
    assert!(fixture.control.accounts().sign_in("ALICE@corp", secret(PASSWORD)).await.is_ok());
    assert_eq!(
        fixture.control.accounts().sign_in("EXT-7", secret(PASSWORD)).await.unwrap_err(),
        SignInError::Refused
    );
    // Usernames, login names and external ids share one namespace: no value of another user may be taken in any role.
    for (username, external_id, login_name) in [
        ("alice", None, None),
        ("bob", Some("alice"), None),
        ("bob", Some("EXT-7"), None),
        ("bob", None, Some("ALICE")),
        ("bob", None, Some("alice@CORP")),
    ] {
        let profile = Profile {
            external_id: external_id.map(|id| id.parse().unwrap()),
            login_name: login_name.map(str::to_owned),
            ..test_profile(username)
        };
        let new = NewUser { kind: UserKind::Service, profile, password: None };
        let error = fixture.control.accounts().register_user(root.clone(), new, meta()).await.unwrap_err();
        assert_eq!(error.code(), "name_taken", "{username} {external_id:?} {login_name:?}");
    }
}

#[tokio::test]
async fn invalid_profile_or_password_is_refused() {
    let (fixture, root) = set_up().await;
    let head = fixture.control.head();
    let uuid = "0199c0de-0000-7000-8000-000000000000";
    let with = |change: fn(&mut Profile)| {
        let mut profile = test_profile("alice");
        change(&mut profile);
        profile
    };
    for (profile, password, field, code) in [
        (
            with(|p| p.username = "0199c0de-0000-7000-8000-000000000000".parse().unwrap()),
            PASSWORD,
            "username",
            "reserved_name",
        ),
        (
            with(|p| p.login_name = Some("0199c0de-0000-7000-8000-000000000000".to_owned())),
            PASSWORD,
            "login_name",
            "reserved_name",
        ),
        (with(|p| p.login_name = Some(" x".to_owned())), PASSWORD, "login_name", "invalid_name"),
        (with(|p| p.login_name = Some("x".repeat(129))), PASSWORD, "login_name", "invalid_name"),
        (with(|p| p.email = Some("nobody".to_owned())), PASSWORD, "email", "invalid_email"),
        (with(|p| p.email = Some("a@b@c".to_owned())), PASSWORD, "email", "invalid_email"),
        (with(|p| p.email = Some("a@b\n".to_owned())), PASSWORD, "email", "invalid_email"),
        (with(|p| p.email = Some(format!("a@{}", "b".repeat(253)))), PASSWORD, "email", "invalid_email"),
        (test_profile("alice"), "short", "password", "password_too_short"),
        (test_profile("alice-and-bob"), "Alice-And-Bob", "password", "password_is_name"),
    ] {
        let new = NewUser { kind: UserKind::Person, profile, password: Some(secret(password)) };
        match fixture.control.accounts().register_user(root.clone(), new, meta()).await.unwrap_err() {
            IdentityError::Invalid { field: at, code: with, detail } => {
                assert_eq!((at, with.name()), (field, code));
                assert!(!detail.contains(uuid));
            }
            other => panic!("{other:?}"),
        }
    }
    assert_eq!(fixture.control.head(), head);
}

#[tokio::test]
async fn edited_profile_is_read_back() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let edit = |patch| fixture.control.accounts().edit_user(root.clone(), alice, patch, meta());
    let name: DisplayName = shown("Alice Liddell");
    edit(ProfilePatch { display_name: Some(Some(name.clone())), ..ProfilePatch::default() }).await.unwrap();
    edit(ProfilePatch {
        email: Some(None),
        username: Some("alice2".parse().unwrap()),
        ..ProfilePatch::default()
    })
    .await
    .unwrap();
    let profile = fixture.control.accounts().profile(alice).await.unwrap();
    assert_eq!(
        (profile.username.as_str(), profile.display_name, profile.email),
        ("alice2", Some(name), None)
    );
    let policy = fixture.control.policy();
    assert_eq!(fixture.control.accounts().resolve_user(&policy, "alice2"), Some(alice));
    assert_eq!(fixture.control.accounts().resolve_user(&policy, "alice"), None);
    let head = fixture.control.head();
    edit(ProfilePatch { email: Some(None), ..ProfilePatch::default() }).await.unwrap();
    assert_eq!(fixture.control.head(), head, "an edit without changes appends nothing");
}

#[tokio::test]
async fn concurrent_profile_edits_are_both_kept() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let edit = |patch| fixture.control.accounts().edit_user(root.clone(), alice, patch, meta());
    let (one, other) = tokio::join!(
        edit(ProfilePatch { email: Some(Some("new@example.org".to_owned())), ..ProfilePatch::default() }),
        edit(ProfilePatch { external_id: Some(Some("E1".parse().unwrap())), ..ProfilePatch::default() }),
    );
    assert!(one.is_ok() && other.is_ok());
    let profile = fixture.control.accounts().profile(alice).await.unwrap();
    assert_eq!(profile.email.as_deref(), Some("new@example.org"));
    assert_eq!(profile.external_id.map(|id| id.to_string()).as_deref(), Some("E1"));
}

#[tokio::test]
async fn erased_user_leaves_no_profile_and_a_valid_log() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let (session, _) = sign_in(&fixture, "alice").await;
    assert!(fixture.control.accounts().profile(alice).await.is_some());
    let erase_at = charter_testkit::at("2026-03-10T00:00:00Z");
    fixture.submit(root, ScheduleDeletion { user: alice, erase_at }).await.unwrap();
    fixture.control.housekeeping(true).await;
    assert!(fixture.control.accounts().profile(alice).await.is_some(), "not before the scheduled time");
    fixture.clock.set("2026-03-10T00:00:00Z");
    fixture.control.housekeeping(true).await;
    let status = |control: &crate::ControlPlane| control.policy().user(alice).map(|user| user.status);
    assert_eq!(status(&fixture.control), Some(UserStatus::Erased));
    assert!(fixture.control.accounts().profile(alice).await.is_none());
    assert!(fixture.store.user_key(alice).await.unwrap().is_none());
    assert!(fixture.control.accounts().authenticate(session.expose()).await.is_err());
    assert_eq!(fixture.control.accounts().resolve_user(&fixture.control.policy(), "alice"), None);
    assert!(fixture.control.verify_log().await.is_ok());
    let restarted = Fixture::on_store(fixture.store.clone()).await;
    assert_eq!(status(&restarted.control), Some(UserStatus::Erased));
    assert!(restarted.control.accounts().profile(alice).await.is_none());
}

#[tokio::test]
async fn recovery_creates_or_promotes_administrator() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    fixture.submit(root, SuspendUser { user: alice }).await.unwrap();
    let new = secret("another good password");
    let recovered = fixture
        .control
        .accounts()
        .recover_administrator(RecoveryTarget::Existing(alice), Some(new.clone()), meta())
        .await
        .unwrap();
    assert_eq!(recovered.user, alice);
    assert!(fixture.control.accounts().sign_in("alice", new).await.is_ok());
    let target = RecoveryTarget::New(test_profile("rescue"));
    let rescue = fixture
        .control
        .accounts()
        .recover_administrator(target, Some(secret(PASSWORD)), meta())
        .await
        .unwrap()
        .user;
    let now = fixture.control.now();
    for user in [alice, rescue] {
        assert!(fixture.control.policy().permanent_administrators(now).contains(&user));
    }
    assert!(fixture.control.accounts().sign_in("rescue", secret(PASSWORD)).await.is_ok());
}

#[tokio::test]
async fn recovery_ends_sessions_in_same_command() {
    let (fixture, root) = set_up().await;
    let (session, _) = sign_in(&fixture, "root").await;
    let before = fixture.control.head().offset;
    let target = RecoveryTarget::Existing(root.user().unwrap());
    let receipt =
        fixture.control.accounts().recover_administrator(target, None, meta()).await.unwrap().receipt;
    let events = fixture.control.events(before, 10).await.unwrap();
    assert_eq!(events.len(), 1);
    assert_eq!((events[0].command.command_id, events[0].offset), (receipt.command_id, receipt.last));
    assert!(fixture.control.accounts().authenticate(session.expose()).await.is_err());
}

#[tokio::test]
async fn edit_of_profile_without_key_is_refused_and_is_no_outage() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    fixture.store.write_secrets(&[SecretWrite::DestroyUserKey { user: alice }]).await.unwrap();
    let head = fixture.control.head();
    let patch = ProfilePatch { email: Some(None), ..ProfilePatch::default() };
    let error = fixture.control.accounts().edit_user(root.clone(), alice, patch, meta()).await.unwrap_err();
    assert_eq!((error.code(), fixture.control.head()), ("invalid_state", head));
    // A patch without changes of the profile does not need it.
    let patch = ProfilePatch { kind: Some(UserKind::Service), ..ProfilePatch::default() };
    fixture.control.accounts().edit_user(root, alice, patch, meta()).await.unwrap();
}

#[tokio::test]
async fn edit_of_disconnected_caller_is_kept_by_the_next() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let edit = |patch| {
        let control = fixture.control.clone();
        let root = root.clone();
        tokio::spawn(async move { control.accounts().edit_user(root, alice, patch, meta()).await })
    };
    let mut paused = fixture.store.hooks().pause_at(charter_store::memory::PausePoint::BeforeLock);
    let one =
        edit(ProfilePatch { email: Some(Some("new@example.org".to_owned())), ..ProfilePatch::default() });
    paused.reached().await;
    one.abort();
    assert!(one.await.unwrap_err().is_cancelled());
    let other =
        edit(ProfilePatch { external_id: Some(Some("E1".parse().unwrap())), ..ProfilePatch::default() });
    for _ in 0..1_000 {
        tokio::task::yield_now().await;
    }
    paused.resume();
    other.await.unwrap().unwrap();
    let profile = fixture.control.accounts().profile(alice).await.unwrap();
    assert_eq!(profile.email.as_deref(), Some("new@example.org"));
    assert_eq!(profile.external_id.map(|id| id.to_string()).as_deref(), Some("E1"));
}
