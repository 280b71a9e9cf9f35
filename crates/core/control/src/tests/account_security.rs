//! Operations that need a recent sign-in, users that may have a password, and notices of account changes.

use super::{
    fixture::{Fixture, meta, quiet_config, start},
    identity::{PASSWORD, create_user, secret, set_own_password, set_up, sign_in, test_profile},
    one_time_links::{secret_in, set_up_with_mail},
};
use crate::{
    AuthError, CommandError, Config, IdentityError, InvitationAcceptance, NewToken, PasswordUsers,
    ProfilePatch, SignInError,
};
use charter_events::{Identity, UserId};
use charter_policy::Caller;
use charter_testkit::ids::shown;
use std::time::Duration;

fn code<T>(result: Result<T, IdentityError>) -> &'static str {
    result.map_or_else(|error| error.code(), |_| "done")
}

fn address(address: &str) -> ProfilePatch {
    ProfilePatch { email: Some(Some(address.to_owned())), ..ProfilePatch::default() }
}

#[tokio::test]
async fn old_session_changes_address_only_with_password() {
    let (fixture, _, root) = set_up_with_mail(|_| {}).await;
    let user = root.user().unwrap();
    let (_, auth) = sign_in(&fixture, "root").await;
    let control = &fixture.control;
    let change_address = || {
        control.accounts().edit_user(
            root.clone(),
            user,
            address("other@example.org"),
            meta().with_credential_check(&auth),
        )
    };
    assert_eq!(code(control.accounts().require_recent_sign_in(&auth, None).await), "done");
    fixture.clock.advance(Duration::from_secs(601));
    assert_eq!(code(control.accounts().require_recent_sign_in(&auth, None).await), "recent_sign_in_required");
    assert_eq!(
        code(change_address().await),
        "recent_sign_in_required",
        "password reset links are sent there"
    );
    assert_eq!(
        code(control.accounts().require_recent_sign_in(&auth, Some(&secret("a guess"))).await),
        "wrong_secret"
    );
    assert_eq!(code(control.accounts().require_recent_sign_in(&auth, Some(&secret(PASSWORD))).await), "done");
    let (_, auth) = sign_in(&fixture, "root").await;
    let changed = control.accounts().edit_user(
        root.clone(),
        user,
        address("other@example.org"),
        meta().with_credential_check(&auth),
    );
    assert_eq!(code(changed.await), "done");
}

#[tokio::test]
async fn token_changes_no_address_or_identity_of_its_user() {
    let (fixture, _, root) = set_up_with_mail(|_| {}).await;
    let user = root.user().unwrap();
    let new = NewToken { user, name: shown("an hour"), expires_at: None, permissions: None };
    let token = fixture.control.accounts().issue_token(root.clone(), new, meta()).await.unwrap();
    let auth = fixture.control.accounts().authenticate(token.secret.expose()).await.unwrap();
    let head = fixture.control.head();
    let caller = || auth.caller.clone();
    let changed = fixture.control.accounts().edit_user(
        caller(),
        user,
        address("other@example.org"),
        meta().with_credential_check(&auth),
    );
    assert_eq!(code(changed.await), "recent_sign_in_required");
    let identity =
        Identity { issuer: "https://id.example.org".parse().unwrap(), subject: "7".parse().unwrap() };
    let linked = fixture.control.accounts().set_identity(
        caller(),
        user,
        Some(identity),
        meta().with_credential_check(&auth),
    );
    assert_eq!(code(linked.await), "recent_sign_in_required");
    assert_eq!(fixture.control.head(), head);
}

#[tokio::test]
async fn own_password_change_needs_current_password() {
    let (fixture, root) = set_up().await;
    let user = root.user().unwrap();
    let head = fixture.control.head();
    let new = secret("another good password");
    let reset = fixture.control.accounts().reset_password(root.clone(), user, &new, meta()).await;
    assert_eq!(code(reset), "current_password_required");
    // Nor can they create a reset link for themselves.
    let link = fixture.control.accounts().send_reset_link(root.clone(), user, meta()).await;
    assert_ne!(code(link), "done");
    assert_eq!(fixture.control.head(), head);
    assert!(fixture.control.accounts().sign_in("root", secret(PASSWORD)).await.is_ok());
}

#[tokio::test]
async fn changed_address_invalidates_sent_links() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let control = &fixture.control;
    let alice = create_user(&fixture, &root, "alice").await;
    control.accounts().request_password_reset("alice").unwrap();
    let reset = secret_in(&mail_server.email(0).await);
    let bob = control.accounts().invite(root.clone(), test_profile("bob"), meta()).await.unwrap().user;
    let invitation = secret_in(&mail_server.email(1).await);
    let other_name = ProfilePatch { display_name: Some(Some(shown("Alice"))), ..ProfilePatch::default() };
    control.accounts().edit_user(root.clone(), alice, other_name, meta()).await.unwrap();
    for user in [alice, bob] {
        let changed = address(&format!("{user}@example.org"));
        control.accounts().edit_user(root.clone(), user, changed, meta()).await.unwrap();
    }
    let new = secret("another good password");
    assert_eq!(code(control.accounts().reset_password_with_link(&reset, &new, meta()).await), "invalid_link");
    let acceptance = InvitationAcceptance { secret: invitation, password: new, display_name: None };
    assert_eq!(code(control.accounts().accept_invitation(acceptance, meta()).await), "invalid_link");
}

/// Starts another server of the same installation, with changed settings.
async fn start_with(fixture: &Fixture, change: impl FnOnce(&mut Config)) -> crate::ControlPlane {
    let mut config = quiet_config(fixture.clock.clone());
    change(&mut config);
    start(&fixture.store, config).await.unwrap().control
}

#[tokio::test]
async fn password_users_setting_restricts_use_and_reset() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    set_own_password(&fixture, alice).await;
    let (_, before) = sign_in(&fixture, "alice").await;
    let new = || secret("another good password");

    let named = |name: &str| PasswordUsers::Administrators(vec![name.parse().unwrap()]);
    let control = start_with(&fixture, |config| config.accounts.password_users = named("root")).await;
    assert!(control.accounts().an_administrator_can_sign_in());
    assert!(control.accounts().sign_in("root", secret(PASSWORD)).await.is_ok());
    assert_eq!(
        control.accounts().sign_in("alice", secret(PASSWORD)).await.unwrap_err(),
        SignInError::Refused
    );
    assert_eq!(
        code(control.accounts().reset_password(root.clone(), alice, &new(), meta()).await),
        "passwords_off"
    );
    assert_eq!(
        code(control.accounts().change_password(&before, &secret(PASSWORD), &new(), meta()).await),
        "passwords_off"
    );

    // A named user who is no administrator can't sign in either.
    let control = start_with(&fixture, |config| config.accounts.password_users = named("alice")).await;
    assert!(!control.accounts().an_administrator_can_sign_in());
    assert_eq!(
        control.accounts().sign_in("alice", secret(PASSWORD)).await.unwrap_err(),
        SignInError::Refused
    );

    let control = start_with(&fixture, |config| config.accounts.password_users = PasswordUsers::None).await;
    assert!(!control.accounts().an_administrator_can_sign_in());
    assert_eq!(
        control.accounts().sign_in("root", secret(PASSWORD)).await.unwrap_err(),
        SignInError::PasswordsOff
    );
}

#[tokio::test]
async fn idle_session_ends_and_used_one_continues() {
    let (fixture, root) = set_up().await;
    let control =
        start_with(&fixture, |config| config.accounts.session_idle = Duration::from_secs(3_600)).await;
    let idle = control.accounts().sign_in("root", secret(PASSWORD)).await.unwrap().secret;
    let used = control.accounts().sign_in("root", secret(PASSWORD)).await.unwrap().secret;
    let user = root.user().unwrap();
    for _ in 0..4 {
        fixture.clock.advance(Duration::from_secs(1_200));
        assert_eq!(control.accounts().authenticate(used.expose()).await.map(|auth| auth.user), Ok(user));
    }
    assert_eq!(control.accounts().authenticate(idle.expose()).await.unwrap_err(), AuthError::Ended);
    control.housekeeping(false).await;
    assert_eq!(control.accounts().sessions(user).await.unwrap().len(), 1);
}

#[tokio::test]
async fn security_changes_are_notified_by_email() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let alice = create_user(&fixture, &root, "alice").await;
    let new = NewToken { user: alice, name: shown("backup job"), expires_at: None, permissions: None };
    fixture.control.accounts().issue_token(Caller::of(alice), new, meta()).await.unwrap();
    fixture
        .control
        .accounts()
        .edit_user(root.clone(), alice, address("new@example.org"), meta())
        .await
        .unwrap();
    let notices = mail_server.notices(3).await;
    let find = |to: &str, text: &str| {
        notices.iter().any(|email| email.to == to && email.text.expose().contains(text))
    };
    assert!(find("alice@example.org", "backup job") && find("alice@example.org", "with your own password"));
    for to in ["alice@example.org", "new@example.org"] {
        assert!(find(to, "Your e-mail address was changed") && find(to, "by an administrator"), "{to}");
    }
}

#[tokio::test]
async fn own_changes_are_limited_for_each_user() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let bob = create_user(&fixture, &root, "bob").await;
    let issue = |user: UserId| {
        let control = fixture.control.clone();
        async move {
            let new = NewToken { user, name: shown("ci"), expires_at: None, permissions: None };
            let issued = control.accounts().issue_token(Caller::of(user), new, meta()).await?;
            control.accounts().revoke_token(Caller::of(user), issued.token, meta()).await
        }
    };
    let mut pairs = 0;
    let refused = loop {
        match issue(alice).await {
            Ok(_) => pairs += 1,
            Err(error) => break error,
        }
    };
    assert_eq!((pairs, refused.code()), (150, "too_many_own_changes"));
    let IdentityError::Command(CommandError::TooManyOwnChanges { retry_after_seconds }) = refused else {
        panic!("{refused:?}")
    };
    assert!((1..=12).contains(&retry_after_seconds));
    issue(bob).await.unwrap();
    fixture.clock.advance(Duration::from_secs(3_600));
    issue(alice).await.unwrap();
}

#[tokio::test]
async fn ending_no_sessions_appends_no_event() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    let head = fixture.control.head();
    let ended = fixture.control.accounts().end_sessions(Caller::of(alice), alice, meta()).await.unwrap();
    assert_eq!((ended.last, fixture.control.head()), (head.offset, head));
    let of_other_user =
        fixture.control.accounts().end_sessions(Caller::of(alice), root.user().unwrap(), meta()).await;
    assert_eq!(code(of_other_user), "forbidden");
    sign_in(&fixture, "alice").await;
    fixture.control.accounts().end_sessions(Caller::of(alice), alice, meta()).await.unwrap();
    assert_ne!(fixture.control.head(), head);
}
