//! Credentials that another user created. Such a password is valid for one sign-in, and all of them end with a
//! handover. Also tests the renewal of tokens.

use super::{
    fixture::{Fixture, meta},
    fleet::passive_server,
    identity::{PASSWORD, secret, set_up, sign_in, test_profile},
    linked_identities::{create_helper, global_grant},
};
use crate::{
    AuthError, IdentityError, InvitationAcceptance, NewToken, NewUser, SecretText, SignInError, WaysIn,
};
use charter_events::{UserId, UserKind};
use charter_policy::Caller;
use charter_store::{CredentialKind, SecretStore};
use charter_testkit::{at, ids::shown};

const EDITS_USERS: &[&str] = &["core.user.create", "core.user.edit"];

async fn account(fixture: &Fixture, by: &Caller, kind: UserKind, username: &str) -> UserId {
    let password = (kind == UserKind::Person).then(|| secret(PASSWORD));
    let new = NewUser { kind, profile: test_profile(username), password };
    let created = fixture.control.accounts().register_user(by.clone(), new, meta()).await.unwrap();
    UserId::new(created.created.unwrap())
}

fn token_for(user: UserId) -> NewToken {
    NewToken { user, name: shown("ci"), expires_at: Some(at("2026-04-01T00:00:00Z")), permissions: None }
}

#[tokio::test]
async fn temporary_password_is_valid_for_one_sign_in_overall() {
    let (fixture, root) = set_up().await;
    account(&fixture, &root, UserKind::Person, "alice").await;
    let other = passive_server(&fixture.store).await;
    let attempts = (0..8).map(|number| {
        let control = if number % 2 == 0 { fixture.control.clone() } else { other.clone() };
        tokio::spawn(async move { control.accounts().sign_in("alice", secret(PASSWORD)).await })
    });
    let mut succeeded = Vec::new();
    let mut refused = Vec::new();
    for attempt in attempts.collect::<Vec<_>>() {
        match attempt.await.unwrap() {
            Ok(signed_in) => succeeded.push(signed_in),
            Err(error) => refused.push(error),
        }
    }
    assert_eq!((succeeded.len(), refused), (1, vec![SignInError::PasswordUsedUp; 7]));
    let signed_in = succeeded.remove(0);
    assert!(signed_in.must_change_password);

    let auth = fixture.control.accounts().authenticate(signed_in.secret.expose()).await.unwrap();
    let same =
        fixture.control.accounts().change_password(&auth, &secret(PASSWORD), &secret(PASSWORD), meta()).await;
    assert_eq!(same.unwrap_err().code(), "password_not_new");
    let own = secret("another good password");
    fixture.control.accounts().change_password(&auth, &secret(PASSWORD), &own, meta()).await.unwrap();
    for _ in 0..2 {
        assert!(
            !fixture.control.accounts().sign_in("alice", own.clone()).await.unwrap().must_change_password
        );
    }
    assert_eq!(
        fixture.control.accounts().sign_in("alice", secret(PASSWORD)).await.unwrap_err(),
        SignInError::Refused
    );
}

#[tokio::test]
async fn handover_ends_the_credentials_that_a_keeper_knows() {
    let (fixture, root) = set_up().await;
    let helper = create_helper(&fixture, &root, EDITS_USERS).await;
    let alice = account(&fixture, &helper, UserKind::Person, "alice").await;
    let robot = account(&fixture, &helper, UserKind::Service, "robot").await;
    let token =
        fixture.control.accounts().issue_token(helper.clone(), token_for(robot), meta()).await.unwrap();
    let (session, _) = sign_in(&fixture, "alice").await;
    let authenticate = |secret: SecretText| {
        let control = fixture.control.clone();
        async move { control.accounts().authenticate(secret.expose()).await.map(|auth| auth.user) }
    };

    let accounts = fixture.control.accounts();
    let new_password = secret("another good password");
    for (user, password) in [(alice, Some(new_password.clone())), (robot, None)] {
        let promote = || fixture.submit(root.clone(), global_grant(user, &["core.role.edit"]));
        assert_eq!(promote().await.unwrap_err().code(), "identity_not_confirmed");
        accounts
            .hand_over(root.clone(), user, WaysIn { email: None, identity: None, password }, meta())
            .await
            .unwrap();
        promote().await.unwrap();
    }

    assert_eq!(authenticate(session).await, Err(AuthError::Ended));
    assert_eq!(authenticate(token.secret).await, Err(AuthError::Unknown), "its hash is removed");
    assert_eq!(accounts.sign_in("alice", secret(PASSWORD)).await.unwrap_err(), SignInError::Refused);
    assert!(accounts.sign_in("alice", new_password).await.unwrap().must_change_password);
    assert!(fixture.store.credentials_of(robot, CredentialKind::Token).await.unwrap().is_empty());
}

#[tokio::test]
async fn temporary_password_of_a_privileged_account_works_only_while_its_setter_is_trusted() {
    let (fixture, root) = set_up().await;
    let helper = create_helper(&fixture, &root, &["core.user.create", "core.user.vouch"]).await;
    let alice = account(&fixture, &helper, UserKind::Person, "alice").await;
    fixture.submit(root.clone(), global_grant(alice, &["core.role.edit"])).await.unwrap();
    let user = helper.user().unwrap();
    let sign_in = || fixture.control.accounts().sign_in("alice", secret(PASSWORD));

    fixture.submit(root.clone(), charter_commands::SuspendUser { user }).await.unwrap();
    assert_eq!(sign_in().await.unwrap_err(), SignInError::Refused);
    fixture.submit(root, charter_commands::ReactivateUser { user }).await.unwrap();
    assert!(sign_in().await.unwrap().must_change_password);
}

#[tokio::test]
async fn link_that_a_help_desk_saw_ends_when_its_user_becomes_privileged() {
    let (fixture, root) = set_up().await;
    let helper = create_helper(&fixture, &root, EDITS_USERS).await;
    let accept = |secret: SecretText| {
        let acceptance =
            InvitationAcceptance { secret, password: self::secret(PASSWORD), display_name: None };
        let control = fixture.control.clone();
        async move { control.accounts().accept_invitation(acceptance, meta()).await.map(|(user, _)| user) }
    };
    for (name, key, stays_valid) in [("alice", "core.role.read", true), ("bob", "core.role.edit", false)] {
        let invited =
            fixture.control.accounts().invite(root.clone(), test_profile(name), meta()).await.unwrap();
        let invited =
            fixture.control.accounts().renew_invitation(helper.clone(), invited.user, meta()).await.unwrap();
        fixture.submit(root.clone(), global_grant(invited.user, &[key])).await.unwrap();
        let accepted = accept(invited.link.unwrap().secret).await;
        if stays_valid {
            assert_eq!(accepted.unwrap(), invited.user);
        } else {
            assert!(matches!(accepted, Err(IdentityError::InvalidLink)), "{accepted:?}");
            // A link created by a trusted user is valid.
            let again = fixture
                .control
                .accounts()
                .renew_invitation(root.clone(), invited.user, meta())
                .await
                .unwrap();
            assert_eq!(accept(again.link.unwrap().secret).await.unwrap(), invited.user);
        }
    }
}

#[tokio::test]
async fn renewed_token_invalidates_old_secret_everywhere() {
    let (fixture, root) = set_up().await;
    let robot = account(&fixture, &root, UserKind::Service, "robot").await;
    let old = fixture.control.accounts().issue_token(root, token_for(robot), meta()).await.unwrap();
    let other = passive_server(&fixture.store).await;
    let there = other.accounts().authenticate(old.secret.expose()).await.unwrap();
    let auth = fixture.control.accounts().authenticate(old.secret.expose()).await.unwrap();

    let (one, two) = tokio::join!(
        fixture.control.accounts().renew_token(&auth, meta()),
        fixture.control.accounts().renew_token(&auth, meta())
    );
    let (renewed, refused) = if one.is_ok() { (one, two) } else { (two, one) };
    assert!(refused.is_err(), "of two concurrent renewals, one succeeds");
    let new = renewed.unwrap();

    assert_eq!(new.token, old.token);
    let with_new = fixture.control.accounts().authenticate(new.secret.expose()).await.unwrap();
    assert_eq!((&with_new.caller, with_new.expires_at), (&auth.caller, auth.expires_at));
    assert!(fixture.control.accounts().authenticate(old.secret.expose()).await.is_err());
    assert!(fixture.control.accounts().renew_token(&auth, meta()).await.is_err());
    other.wait_for_version(new.receipt.last).await.unwrap();
    assert!(!other.accounts().is_still_valid(&there).await, "also for a request in progress");
    assert!(other.accounts().authenticate(old.secret.expose()).await.is_err());
    assert!(other.accounts().authenticate(new.secret.expose()).await.is_ok());
    let restarted = Fixture::on_store(fixture.store.clone()).await;
    assert!(restarted.control.accounts().authenticate(old.secret.expose()).await.is_err());
    assert!(restarted.control.accounts().authenticate(new.secret.expose()).await.is_ok());

    let (_, session) = sign_in(&fixture, "root").await;
    assert_eq!(
        fixture.control.accounts().renew_token(&session, meta()).await.unwrap_err().code(),
        "invalid_state"
    );
}
