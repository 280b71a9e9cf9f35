//! Sign-in, sessions and tokens.

use super::{
    faulty_store::FaultyStore,
    fixture::{Fixture, group, meta, quiet_config, request},
    fleet::start_server,
    identity::{PASSWORD, create_user, secret, set_own_password, set_up, sign_in, test_profile},
};
use crate::{AuthError, Authenticated, IdentityError, NewToken, NewUser, Request, SecretText, SignInError};
use charter_commands::{EndSessions, ReactivateUser, RevokeToken, SuspendUser};
use charter_events::UserKind;
use charter_policy::Caller;
use charter_testkit::ids::shown;
use std::time::Duration;

#[tokio::test]
async fn refused_sign_in_takes_same_work_whatever_is_wrong() {
    let (fixture, root) = set_up().await;
    let suspended = create_user(&fixture, &root, "suspended").await;
    fixture.submit(root.clone(), SuspendUser { user: suspended }).await.unwrap();
    let new = NewUser { kind: UserKind::Service, profile: test_profile("robot"), password: None };
    fixture.control.accounts().register_user(root.clone(), new, meta()).await.unwrap();
    // The first comparison also creates the dummy hash.
    assert!(fixture.control.accounts().sign_in("root", secret(PASSWORD)).await.is_ok());
    let cases = [
        ("root", "wrong password"),
        ("nobody", PASSWORD),
        ("suspended", PASSWORD),
        ("robot", PASSWORD),
        ("robot", ""),
        ("", ""),
        ("Root", "wrong password"),
        ("root", &"x".repeat(100_000)),
    ];
    for (name, password) in cases {
        let before = fixture.control.accounts().password_hash_count();
        let error = fixture.control.accounts().sign_in(name, secret(password)).await.unwrap_err();
        assert_eq!(error, SignInError::Refused, "{name}");
        assert_eq!(fixture.control.accounts().password_hash_count() - before, 1, "{name}");
    }
}

/// A secret with another character at this index.
fn with_changed_character(secret: &str, index: usize) -> String {
    let mut characters: Vec<char> = secret.chars().collect();
    characters[index] = if characters[index] == 'A' { 'B' } else { 'A' };
    characters.into_iter().collect()
}

#[tokio::test]
async fn wrong_secret_takes_same_lookups_whatever_is_wrong() {
    let (fixture, root) = set_up().await;
    let (session, _) = sign_in(&fixture, "root").await;
    let user = root.user().unwrap();
    let new = NewToken { user, name: shown("ci"), expires_at: None, permissions: None };
    let token = fixture.control.accounts().issue_token(root, new, meta()).await.unwrap();
    let store = FaultyStore::on(&fixture.store);
    // Another server, which has cached none of them yet.
    let other = start_server(store.clone(), quiet_config(fixture.clock.clone())).await;
    store.take_lookups();
    for valid in [session.expose(), token.secret.expose()] {
        let (prefix, rest) = valid.split_at(4);
        let last = valid.len() - 1;
        let of_other_kind = if prefix == "chs_" { "cht_" } else { "chs_" };
        let wrong = [
            with_changed_character(valid, 4),
            with_changed_character(valid, last / 2),
            with_changed_character(valid, last),
            format!("{prefix}{}", "x".repeat(rest.len())),
            format!("{of_other_kind}{rest}"),
        ];
        for secret in &wrong {
            assert_eq!(other.accounts().authenticate(secret).await.unwrap_err(), AuthError::Unknown);
            assert_eq!(store.take_lookups(), 1, "the first time");
            assert_eq!(other.accounts().authenticate(secret).await.unwrap_err(), AuthError::Unknown);
            assert_eq!(store.take_lookups(), 0, "the hash is cached as unknown");
        }
        assert!(other.accounts().authenticate(valid).await.is_ok());
        assert_eq!(store.take_lookups(), 1, "a valid one takes the same");
        assert!(other.accounts().authenticate(valid).await.is_ok());
        assert_eq!(store.take_lookups(), 0);
    }
}

#[tokio::test]
async fn guessing_is_limited_for_known_and_unknown_names() {
    let (fixture, _) = set_up().await;
    for name in ["root", "nobody"] {
        for _ in 0..10 {
            assert_eq!(
                fixture.control.accounts().sign_in(name, secret("wrong one")).await.unwrap_err(),
                SignInError::Refused
            );
        }
        let error = fixture.control.accounts().sign_in(name, secret(PASSWORD)).await.unwrap_err();
        assert_eq!(error, SignInError::TooManyAttempts { retry_after_seconds: 15 }, "{name}");
    }
    fixture.clock.advance(Duration::from_secs(15));
    assert!(fixture.control.accounts().sign_in("root", secret(PASSWORD)).await.is_ok());
}

#[tokio::test]
async fn session_ends_by_expiry_suspension_or_sign_out() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    set_own_password(&fixture, alice).await;
    let authenticate = |secret: &SecretText| {
        let control = fixture.control.clone();
        let text = secret.expose().to_owned();
        async move { control.accounts().authenticate(&text).await.map(|auth| auth.user) }
    };
    let (one, auth) = sign_in(&fixture, "alice").await;
    let (two, _) = sign_in(&fixture, "alice").await;
    assert_eq!((authenticate(&one).await, authenticate(&two).await), (Ok(alice), Ok(alice)));
    assert_eq!(fixture.control.accounts().sessions(alice).await.unwrap().len(), 2);
    // Signing out ends one session.
    fixture.control.accounts().sign_out(&auth, meta()).await.unwrap().unwrap();
    assert_eq!((authenticate(&one).await, authenticate(&two).await), (Err(AuthError::Ended), Ok(alice)));
    assert!(!fixture.control.accounts().is_still_valid(&auth).await);
    assert_eq!(fixture.control.accounts().sessions(alice).await.unwrap().len(), 1);
    // Suspension ends all, and reactivation restores none.
    fixture.submit(root.clone(), SuspendUser { user: alice }).await.unwrap();
    assert_eq!(authenticate(&two).await, Err(AuthError::Ended));
    fixture.submit(root.clone(), ReactivateUser { user: alice }).await.unwrap();
    assert_eq!(authenticate(&two).await, Err(AuthError::Ended));
    // The last one expires.
    let (three, _) = sign_in(&fixture, "alice").await;
    fixture.clock.advance(Duration::from_secs(12 * 3_600 - 1));
    assert_eq!(authenticate(&three).await, Ok(alice));
    fixture.clock.advance(Duration::from_secs(1));
    assert_eq!(authenticate(&three).await, Err(AuthError::Ended));
    assert!(fixture.control.accounts().sessions(alice).await.unwrap().is_empty());
}

#[tokio::test]
async fn restarted_server_knows_which_sessions_ended() {
    let (fixture, root) = set_up().await;
    let (active, _) = sign_in(&fixture, "root").await;
    let (ended, auth) = sign_in(&fixture, "root").await;
    fixture.control.accounts().sign_out(&auth, meta()).await.unwrap();
    let restarted = Fixture::on_store(fixture.store.clone()).await;
    assert_eq!(
        restarted.control.accounts().authenticate(active.expose()).await.unwrap().user,
        root.user().unwrap()
    );
    assert!(restarted.control.accounts().authenticate(ended.expose()).await.is_err());
}

#[tokio::test]
async fn password_change_ends_all_other_sessions() {
    let (fixture, root) = set_up().await;
    let (here, auth) = sign_in(&fixture, "root").await;
    let (elsewhere, _) = sign_in(&fixture, "root").await;
    let new = secret("another good password");
    let wrong = fixture
        .control
        .accounts()
        .change_password(&auth, &secret("not the one"), &new, meta())
        .await
        .unwrap_err();
    assert!(matches!(wrong, IdentityError::WrongSecret { what: "password" }));
    let before = fixture.control.head().offset;
    let changed =
        fixture.control.accounts().change_password(&auth, &secret(PASSWORD), &new, meta()).await.unwrap();
    let command = changed.receipt.command_id;
    let renewed = changed.session.unwrap();
    let events = fixture.control.events(before, 10).await.unwrap();
    assert!(events.len() == 2 && events.iter().all(|event| event.command.command_id == command));
    let now = fixture.control.accounts().authenticate(renewed.secret.expose()).await.unwrap();
    assert_eq!((now.user, now.credential), (root.user().unwrap(), auth.credential));
    // Copies of the session's old secret are invalid.
    assert!(fixture.control.accounts().authenticate(here.expose()).await.is_err());
    assert!(!fixture.control.accounts().is_still_valid(&auth).await);
    assert_eq!(
        fixture.control.accounts().authenticate(elsewhere.expose()).await.unwrap_err(),
        AuthError::Ended
    );
    assert_eq!(
        fixture.control.accounts().sign_in("root", secret(PASSWORD)).await.unwrap_err(),
        SignInError::Refused
    );
    assert!(fixture.control.accounts().sign_in("root", new).await.is_ok());
    let restarted = Fixture::on_store(fixture.store.clone()).await;
    assert!(restarted.control.accounts().authenticate(renewed.secret.expose()).await.is_ok());
    assert!(restarted.control.accounts().authenticate(here.expose()).await.is_err());
    assert!(restarted.control.accounts().authenticate(elsewhere.expose()).await.is_err());
}

#[tokio::test]
async fn password_reset_ends_all_sessions() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let (session, _) = sign_in(&fixture, "alice").await;
    let new = secret("another good password");
    fixture.control.accounts().reset_password(root, alice, &new, meta()).await.unwrap();
    assert_eq!(
        fixture.control.accounts().authenticate(session.expose()).await.unwrap_err(),
        AuthError::Ended
    );
    assert!(fixture.control.accounts().sign_in("alice", new).await.is_ok());
}

#[tokio::test]
async fn token_acts_for_its_user_until_expiry_or_revocation() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let permissions = vec!["core.user.read".parse().unwrap()];
    let expires_at = charter_testkit::at("2026-03-01T13:00:00Z");
    let issue = |expires_at, permissions, name: &str| {
        let new = NewToken { user: alice, name: shown(name), expires_at, permissions };
        fixture.control.accounts().issue_token(Caller::of(alice), new, meta())
    };
    let short = issue(Some(expires_at), Some(permissions.clone()), "short").await.unwrap();
    let long = issue(None, None, "long").await.unwrap();
    let authenticate = |secret: &SecretText| {
        let control = fixture.control.clone();
        let text = secret.expose().to_owned();
        async move { control.accounts().authenticate(&text).await }
    };
    let auth = authenticate(&short.secret).await.unwrap();
    assert_eq!(
        auth.caller,
        Caller::User { id: alice, ceiling: Some(permissions.into()), token: Some(short.token) }
    );
    assert_eq!(auth.expires_at, Some(expires_at));
    let all = Caller::User { id: alice, ceiling: None, token: Some(long.token) };
    assert_eq!(authenticate(&long.secret).await.unwrap().caller, all);
    assert_eq!(fixture.control.accounts().tokens(alice).await.unwrap().len(), 2);
    fixture.clock.set("2026-03-01T13:00:00Z");
    assert_eq!(authenticate(&short.secret).await.unwrap_err(), AuthError::Ended);
    // Housekeeping writes the last use.
    fixture.control.housekeeping(false).await;
    let tokens = fixture.control.accounts().tokens(alice).await.unwrap();
    let last_used = tokens.iter().find(|token| token.id == long.token).unwrap().last_used;
    assert!(last_used.is_some());
    fixture.control.accounts().revoke_token(Caller::of(alice), long.token, meta()).await.unwrap();
    assert_eq!(authenticate(&long.secret).await.unwrap_err(), AuthError::Ended);
    let restarted = Fixture::on_store(fixture.store.clone()).await;
    assert!(restarted.control.accounts().authenticate(long.secret.expose()).await.is_err());
}

#[tokio::test]
async fn command_of_ended_credential_appends_nothing() {
    let (fixture, root) = set_up().await;
    let user = root.user().unwrap();
    let new = NewToken { user, name: shown("ci"), expires_at: None, permissions: None };
    let issued = fixture.control.accounts().issue_token(root.clone(), new, meta()).await.unwrap();
    let by_token = fixture.control.accounts().authenticate(issued.secret.expose()).await.unwrap();
    let (_, by_session) = sign_in(&fixture, "root").await;
    let request_of = |auth: &Authenticated, slug| {
        Request::new(auth.caller.clone(), group(slug).into(), meta().with_credential_check(auth))
    };
    let codes = fixture
        .submit_in_two_batches(vec![
            request_of(&by_token, "before"),
            request_of(&by_session, "with-session"),
            request(root.clone(), RevokeToken { token: issued.token }),
            request_of(&by_token, "token"),
            request_of(&by_session, "still-valid"),
            request(root, EndSessions { user }),
            request_of(&by_session, "session"),
        ])
        .await;
    let done = "accepted";
    let ended = "inactive_caller";
    assert_eq!(codes, [done, done, done, ended, done, done, ended]);
    assert!(!fixture.has_group("token") && !fixture.has_group("session"));
}

#[tokio::test]
async fn sign_in_attempts_do_not_block_password_change() {
    let (fixture, root) = set_up().await;
    let (_, auth) = sign_in(&fixture, "root").await;
    let id = root.user().unwrap().to_string();
    while fixture.control.accounts().sign_in(&id, secret("wrong one")).await.unwrap_err()
        == SignInError::Refused
    {}
    let new = secret("another good password");
    fixture.control.accounts().change_password(&auth, &secret(PASSWORD), &new, meta()).await.unwrap();
}

#[tokio::test]
async fn secret_of_one_kind_is_unknown_as_another() {
    let (fixture, root) = set_up().await;
    let (session, _) = sign_in(&fixture, "root").await;
    let as_token = session.expose().replace("chs_", "cht_");
    assert_eq!(fixture.control.accounts().authenticate(&as_token).await.unwrap_err(), AuthError::Unknown);
    let new = NewToken { user: root.user().unwrap(), name: shown("ci"), expires_at: None, permissions: None };
    let issued = fixture.control.accounts().issue_token(root, new, meta()).await.unwrap();
    let as_session = issued.secret.expose().replace("cht_", "chs_");
    assert_eq!(fixture.control.accounts().authenticate(&as_session).await.unwrap_err(), AuthError::Unknown);
    let setup = Fixture::new().await.setup_code.unwrap();
    assert_eq!(
        fixture.control.accounts().authenticate(setup.expose()).await.unwrap_err(),
        AuthError::Malformed
    );
}

#[tokio::test]
async fn caller_without_permission_causes_no_hashing() {
    let (fixture, root) = set_up().await;
    let alice = Caller::of(create_user(&fixture, &root, "alice").await);
    let before = fixture.control.accounts().password_hash_count();
    let new =
        NewUser { kind: UserKind::Person, profile: test_profile("bob"), password: Some(secret(PASSWORD)) };
    let error = fixture.control.accounts().register_user(alice.clone(), new, meta()).await.unwrap_err();
    assert_eq!(error.code(), "forbidden");
    let reset = fixture
        .control
        .accounts()
        .reset_password(alice, root.user().unwrap(), &secret(PASSWORD), meta())
        .await;
    assert_eq!(reset.unwrap_err().code(), "forbidden");
    assert_eq!(fixture.control.accounts().password_hash_count(), before);
}
