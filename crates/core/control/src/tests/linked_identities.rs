//! Accounts that are linked to an identity at a provider, and which user an identity signs in as.

use super::{
    fixture::{Fixture, meta, quiet_config, start},
    fleet::passive_server,
    identity::{PASSWORD, create_user, secret, set_own_password, set_up, sign_in, test_profile},
};
use crate::{
    AccountChange, AuthError, ControlPlane, IdentityError, InvitationAcceptance, NewAccount, NewUser,
    ProfilePatch, SecretText, SignInError, SignInLimits,
};
use charter_commands::{
    CancelDeletion, ChangePassword, Code, EraseUser, IssueGrant, ReactivateUser, ScheduleDeletion,
    SuspendUser,
};
use charter_events::{
    Affects, ChildTypes, Content, Effect, Identity, IssuedSubject, Issuer, Scope, Subject, UserId, UserKind,
};
use charter_policy::Caller;
use charter_testkit::{at, history::parsed};
use std::collections::BTreeSet;

const ISSUER: &str = "https://id.example.org";
const OTHER_ISSUER: &str = "https://id.example.org/";

fn identity_at(issuer: &str, subject: &str) -> Identity {
    Identity { issuer: issuer.parse().unwrap(), subject: subject.parse().unwrap() }
}

fn identity(subject: &str) -> Identity {
    identity_at(ISSUER, subject)
}

async fn link(control: &ControlPlane, by: &Caller, user: UserId, identity: Option<Identity>) -> &'static str {
    code(control.accounts().set_identity(by.clone(), user, identity, meta()).await)
}

async fn sign_in_as(control: &ControlPlane, identity: &Identity) -> Result<UserId, SignInError> {
    control.accounts().sign_in_with_identity(identity).await.map(|signed_in| signed_in.user)
}

fn code<T>(result: Result<T, IdentityError>) -> &'static str {
    result.map_or_else(|error| error.code(), |_| "done")
}

/// Creates a user with these permissions only.
pub(super) async fn create_helper(fixture: &Fixture, root: &Caller, keys: &[&str]) -> Caller {
    let helper = create_user(fixture, root, "helper").await;
    fixture.submit(root.clone(), global_grant(helper, keys)).await.unwrap();
    Caller::of(helper)
}

/// A permanent grant of these keys on the whole platform.
pub(super) fn global_grant(user: UserId, keys: &[&str]) -> IssueGrant {
    IssueGrant {
        subject: Subject::User(user),
        content: Content::Keys(keys.iter().map(|key| parsed(key)).collect()),
        scope: Scope::Global,
        effect: Effect::Allow,
        not_before: None,
        expires_at: None,
        affects: Affects::All,
        child_types: ChildTypes::All,
    }
}

#[tokio::test]
async fn subject_never_matches_names_or_ids_of_other_users() {
    let (fixture, root) = set_up().await;
    let control = &fixture.control;
    let profile = charter_events::Profile {
        external_id: Some("1".parse().unwrap()),
        login_name: Some("Alice@Corp".to_owned()),
        ..test_profile("alice")
    };
    let new = NewUser { kind: UserKind::Person, profile, password: Some(secret(PASSWORD)) };
    let created = control.accounts().register_user(root.clone(), new, meta()).await.unwrap();
    let alice = UserId::new(created.created.unwrap());
    // All names and ids of alice, as subjects of other users or of none.
    let names_and_ids = ["1", &alice.to_string(), "alice", "alice@example.org", "Alice@Corp", "alice@corp"];
    for subject in names_and_ids {
        assert_eq!(sign_in_as(control, &identity(subject)).await, Err(SignInError::Refused), "{subject}");
    }
    let mut users = BTreeSet::new();
    for (number, subject) in names_and_ids.into_iter().enumerate() {
        let other = create_user(&fixture, &root, &format!("other{number}")).await;
        assert_eq!(link(control, &root, other, Some(identity(subject))).await, "done", "{subject}");
        let signed_in = control.accounts().sign_in_with_identity(&identity(subject)).await.unwrap();
        assert_eq!(signed_in.user, other, "{subject}");
        let auth = control.accounts().authenticate(signed_in.secret.expose()).await.unwrap();
        assert_eq!(auth.caller, Caller::of(other), "{subject}");
        assert!(users.insert(other) && other != alice);
        // The same subject at another provider is another identity, and so is one that differs in a character.
        assert_eq!(sign_in_as(control, &identity_at(OTHER_ISSUER, subject)).await, Err(SignInError::Refused));
        assert_eq!(sign_in_as(control, &identity(&format!("{subject} "))).await, Err(SignInError::Refused));
    }
    assert_eq!(sign_in_as(control, &identity("ALICE")).await, Err(SignInError::Refused));
    // A subject is no reference to a user, and no name to sign in with.
    let policy = control.policy();
    assert_eq!(control.accounts().resolve_user(&policy, "1"), Some(alice));
    assert_eq!(control.accounts().resolve_user(&policy, &alice.to_string()), Some(alice));
    let other = create_user(&fixture, &root, "apart").await;
    assert_eq!(link(control, &root, other, Some(identity("sub-7"))).await, "done");
    let policy = control.policy();
    for text in ["sub-7", ISSUER, "https://id.example.org sub-7"] {
        assert_eq!(control.accounts().resolve_user(&policy, text), None, "{text}");
        assert_eq!(
            control.accounts().sign_in(text, secret(PASSWORD)).await.unwrap_err(),
            SignInError::Refused,
            "{text}"
        );
    }
    // An identity is linked to one account at most.
    assert_eq!(link(control, &root, alice, Some(identity("sub-7"))).await, Code::NameTaken.as_str());
    assert_eq!(link(control, &root, alice, Some(identity_at(OTHER_ISSUER, "sub-7"))).await, "done");
    assert_eq!(sign_in_as(control, &identity_at(OTHER_ISSUER, "sub-7")).await, Ok(alice));
    assert_eq!(sign_in_as(control, &identity("sub-7")).await, Ok(other));
}

#[tokio::test]
async fn inactive_account_is_refused_like_unknown_identity() {
    let (fixture, root) = set_up().await;
    let control = &fixture.control;
    let alice = create_user(&fixture, &root, "alice").await;
    assert_eq!(link(control, &root, alice, Some(identity("a"))).await, "done");
    assert_eq!(sign_in_as(control, &identity("a")).await, Ok(alice));
    fixture.submit(root.clone(), SuspendUser { user: alice }).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("a")).await, Err(SignInError::Refused));
    fixture.submit(root.clone(), ReactivateUser { user: alice }).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("a")).await, Ok(alice));
    let erase_at = at("2026-03-11T12:00:00Z");
    fixture.submit(root.clone(), ScheduleDeletion { user: alice, erase_at }).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("a")).await, Err(SignInError::Refused));
    fixture.submit(root.clone(), CancelDeletion { user: alice }).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("a")).await, Ok(alice));
    // An invited user can't sign in before accepting, even when a directory has linked them.
    let guest = control.accounts().invite(root.clone(), test_profile("guest"), meta()).await.unwrap().user;
    assert_eq!(link(control, &root, guest, Some(identity("g"))).await, "done");
    assert_eq!(sign_in_as(control, &identity("g")).await, Err(SignInError::Refused));
    // After the erasure, the identity can be linked to another user, and does not lead to the old one.
    fixture.submit(root.clone(), ScheduleDeletion { user: alice, erase_at }).await.unwrap();
    fixture.clock.set("2026-03-11T12:00:00Z");
    fixture.submit(Caller::System, EraseUser { user: alice }).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("a")).await, Err(SignInError::Refused));
    let bob = create_user(&fixture, &root, "bob").await;
    assert_eq!(link(control, &root, bob, Some(identity("a"))).await, "done");
    assert_eq!(sign_in_as(control, &identity("a")).await, Ok(bob));
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn password_guessing_does_not_limit_identity_sign_in() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    fixture.control.accounts().set_identity(root.clone(), alice, Some(identity("a")), meta()).await.unwrap();
    let guess = async |name: &str| {
        fixture.control.accounts().sign_in(name, SecretText::new("a guess")).await.unwrap_err()
    };
    let mut guesses = 0;
    while guess(&format!("someone{guesses}")).await == SignInError::Refused {
        guesses += 1;
        assert!(guesses <= SignInLimits::default().overall_burst, "attempts are never limited");
    }
    for _ in 0..=SignInLimits::default().per_name_burst {
        assert_eq!(sign_in_as(&fixture.control, &identity("nobody")).await, Err(SignInError::Refused));
        assert_eq!(sign_in_as(&fixture.control, &identity("a")).await, Ok(alice));
    }
}

#[tokio::test]
async fn linking_and_unlinking_end_sessions_everywhere() {
    let (fixture, root) = set_up().await;
    let control = &fixture.control;
    let other = passive_server(&fixture.store).await;
    let alice = create_user(&fixture, &root, "alice").await;
    set_own_password(&fixture, alice).await;
    let (by_password, _) = sign_in(&fixture, "alice").await;
    assert_eq!(link(control, &root, alice, Some(identity("a"))).await, "done");
    assert_eq!(control.accounts().authenticate(by_password.expose()).await.unwrap_err(), AuthError::Ended);
    // The other server does not poll the log by itself.
    let session = other.accounts().sign_in_with_identity(&identity("a")).await.unwrap();
    assert_eq!(control.accounts().authenticate(session.secret.expose()).await.unwrap().user, alice);
    // Linking the same identity again changes nothing.
    assert_eq!(link(control, &root, alice, Some(identity("a"))).await, "done");
    assert!(control.accounts().authenticate(session.secret.expose()).await.is_ok());
    assert_eq!(link(control, &root, alice, None).await, "done");
    assert_eq!(control.accounts().authenticate(session.secret.expose()).await.unwrap_err(), AuthError::Ended);
    assert_eq!(sign_in_as(&other, &identity("a")).await, Err(SignInError::Refused));
    assert!(control.accounts().sign_in("alice", secret(PASSWORD)).await.is_ok());
}

#[tokio::test]
async fn linking_needs_same_permissions_as_password_reset() {
    let (fixture, root) = set_up().await;
    let control = &fixture.control;
    let helper = create_helper(&fixture, &root, &["core.user.edit"]).await;
    let member = create_user(&fixture, &root, "weak").await;
    assert_eq!(link(control, &helper, member, Some(identity("w"))).await, "done");
    let head = control.head();
    let me = root.user().unwrap();
    assert_eq!(link(control, &helper, me, Some(identity("h"))).await, Code::NotHeld.as_str());
    assert_eq!(
        link(control, &helper, helper.user().unwrap(), Some(identity("h"))).await,
        Code::NotHeld.as_str()
    );
    assert_eq!(link(control, &Caller::of(member), member, None).await, Code::Forbidden.as_str());
    assert_eq!(control.head(), head);
    assert_eq!(link(control, &root, me, Some(identity("r"))).await, "done");
    assert_eq!(sign_in_as(control, &identity("r")).await, Ok(me));
    // The identity is now the administrator's only way to sign in, so it can't be unlinked.
    fixture.submit(root.clone(), ChangePassword { user: me, has_password: false }).await.unwrap();
    assert_eq!(link(control, &root, me, None).await, Code::LastAdministrator.as_str());
    assert_eq!(control.accounts().sign_in("root", secret(PASSWORD)).await.unwrap_err(), SignInError::Refused);
}

#[tokio::test]
async fn change_of_kind_ends_the_identity_and_a_linked_service_gets_no_session() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    assert_eq!(link(&fixture.control, &root, alice, Some(identity("a"))).await, "done");
    let patch = ProfilePatch { kind: Some(UserKind::Service), ..ProfilePatch::default() };
    fixture.control.accounts().edit_user(root.clone(), alice, patch, meta()).await.unwrap();
    assert_eq!(fixture.control.accounts().profile(alice).await.unwrap().identity, None);
    assert_eq!(sign_in_as(&fixture.control, &identity("a")).await, Err(SignInError::Refused));

    let accounts = fixture.control.accounts();
    let linked_user = || accounts.user_by_identity(&fixture.control.policy(), &identity("robot"));
    let turn_into = async |kind| {
        let patch = ProfilePatch { kind: Some(kind), ..ProfilePatch::default() };
        accounts.edit_user(root.clone(), alice, patch, meta()).await.unwrap();
    };
    assert_eq!(link(&fixture.control, &root, alice, Some(identity("robot"))).await, "done");
    turn_into(UserKind::Service).await;
    assert_eq!(linked_user(), Some(alice));
    assert_eq!(sign_in_as(&fixture.control, &identity("robot")).await, Err(SignInError::Refused));
    turn_into(UserKind::Person).await;
    assert_eq!(linked_user(), None);
}

#[tokio::test]
async fn invitation_is_accepted_once_with_an_identity() {
    let (fixture, root) = set_up().await;
    let control = &fixture.control;
    let bob = create_user(&fixture, &root, "bob").await;
    assert_eq!(link(control, &root, bob, Some(identity("b"))).await, "done");
    let invited = control.accounts().invite(root.clone(), test_profile("guest"), meta()).await.unwrap();
    let guest = invited.user;
    let link_secret = invited.link.unwrap().secret;
    let name = Some(parsed("The Guest"));
    // The identity of another user is refused, and the link stays valid.
    let taken_identity =
        control.accounts().accept_invitation_with_identity(&link_secret, identity("b"), None, meta()).await;
    assert_eq!(code(taken_identity), Code::NameTaken.as_str());
    let accepted = control
        .accounts()
        .accept_invitation_with_identity(&link_secret, identity("g"), name.clone(), meta())
        .await;
    assert_eq!(accepted.unwrap().0, guest);
    let profile = control.accounts().profile(guest).await.unwrap();
    assert_eq!((profile.display_name.clone(), profile.identity.clone()), (name, Some(identity("g"))));
    assert_eq!(sign_in_as(control, &identity("g")).await, Ok(guest));
    assert!(!control.policy().user(guest).unwrap().has_password);
    assert_eq!(
        control.accounts().sign_in("guest", secret(PASSWORD)).await.unwrap_err(),
        SignInError::Refused
    );
    for again in ["g", "other"] {
        let again = control
            .accounts()
            .accept_invitation_with_identity(&link_secret, identity(again), None, meta())
            .await;
        assert_eq!(code(again), "invalid_link");
    }
    let acceptance =
        InvitationAcceptance { secret: link_secret, password: secret(PASSWORD), display_name: None };
    assert_eq!(code(control.accounts().accept_invitation(acceptance, meta()).await), "invalid_link");
    let wrong = control
        .accounts()
        .accept_invitation_with_identity(&secret("chi_no"), identity("x"), None, meta())
        .await;
    assert_eq!(code(wrong), "invalid_link");
}

#[tokio::test]
async fn linked_invitee_can_not_accept_as_another_identity() {
    let (fixture, root) = set_up().await;
    let control = &fixture.control;
    for by_password in [true, false] {
        let username = if by_password { "one" } else { "two" };
        let invited = control.accounts().invite(root.clone(), test_profile(username), meta()).await.unwrap();
        let guest = invited.user;
        let link_secret = invited.link.unwrap().secret;
        // Linking ends the user's sessions and the first link, so the invitation is renewed.
        fixture
            .control
            .accounts()
            .set_identity(root.clone(), guest, Some(identity(username)), meta())
            .await
            .unwrap();
        let renewed = control
            .accounts()
            .renew_invitation(root.clone(), guest, meta())
            .await
            .unwrap()
            .link
            .unwrap()
            .secret;
        let old = control
            .accounts()
            .accept_invitation_with_identity(&link_secret, identity(username), None, meta())
            .await;
        assert_eq!(code(old), "invalid_link", "the sessions ended, and the link with them");
        let passed_on =
            control.accounts().accept_invitation_with_identity(&renewed, identity("x"), None, meta()).await;
        assert_eq!(code(passed_on), Code::InvalidCredential.as_str());
        if by_password {
            let acceptance =
                InvitationAcceptance { secret: renewed, password: secret(PASSWORD), display_name: None };
            control.accounts().accept_invitation(acceptance, meta()).await.unwrap();
            assert!(control.accounts().sign_in(username, secret(PASSWORD)).await.is_ok());
        } else {
            let same = control
                .accounts()
                .accept_invitation_with_identity(&renewed, identity(username), None, meta())
                .await;
            assert_eq!(code(same), "done");
        }
        assert_eq!(sign_in_as(control, &identity(username)).await, Ok(guest));
    }
}

/// An installation with an identity provider. Its subjects are the external ids of the directory, if
/// `ids_are_subjects`.
async fn set_up_directory(ids_are_subjects: bool) -> (Fixture, Caller) {
    let (mut fixture, root) = set_up().await;
    let config = quiet_config(fixture.clock.clone()).with(|config| {
        config.accounts.oidc_issuer = Some(ISSUER.parse::<Issuer>().unwrap());
        config.accounts.oidc_scim_external_id = ids_are_subjects;
    });
    fixture.control = start(&fixture.store, config).await.unwrap().control;
    (fixture, root)
}

fn account(external_id: &str) -> NewAccount {
    NewAccount {
        login_name: format!("login-{external_id}"),
        display_name: None,
        email: None,
        external_id: Some(external_id.parse().unwrap()),
        active: true,
    }
}

fn with_external_id(external_id: Option<&str>) -> AccountChange {
    let external_id = Some(external_id.map(|id| id.parse().unwrap()));
    AccountChange {
        names: ProfilePatch { external_id, ..ProfilePatch::default() },
        ..AccountChange::default()
    }
}

#[tokio::test]
async fn directory_links_by_external_id_if_configured() {
    let (fixture, root) = set_up_directory(true).await;
    let control = &fixture.control;
    let created =
        control.accounts().provision_user(root.clone(), account("1"), meta()).await.unwrap().receipt;
    let alice = UserId::new(created.created.unwrap());
    assert_eq!(sign_in_as(control, &identity("1")).await, Ok(alice));
    let inactive = NewAccount { active: false, ..account("2") };
    control.accounts().provision_user(root.clone(), inactive, meta()).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("2")).await, Err(SignInError::Refused));
    // A changed external id links another identity, and a removed one unlinks it. An identity that an administrator
    // linked stays.
    let change = |to: Option<&'static str>| {
        control.accounts().change_account(root.clone(), alice, with_external_id(to), meta())
    };
    change(Some("11")).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("1")).await, Err(SignInError::Refused));
    assert_eq!(sign_in_as(control, &identity("11")).await, Ok(alice));
    assert_eq!(code(change(Some("2")).await), Code::NameTaken.as_str());
    change(None).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("11")).await, Err(SignInError::Refused));
    change(Some("12")).await.unwrap();
    assert_eq!(link(control, &root, alice, Some(identity("by hand"))).await, "done");
    change(None).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("by hand")).await, Ok(alice));
    let long = control
        .accounts()
        .change_account(root.clone(), alice, with_external_id(Some(&"x".repeat(256))), meta())
        .await;
    assert_eq!(code(long), "invalid_name");
    assert!("x".repeat(255).parse::<IssuedSubject>().is_ok());
}

#[tokio::test]
async fn directory_does_not_link_without_permission_or_setting() {
    let (fixture, root) = set_up_directory(true).await;
    let control = &fixture.control;
    let by = create_helper(&fixture, &root, &["core.user.create", "core.user.edit"]).await;
    let member = create_user(&fixture, &root, "weak").await;
    control.accounts().change_account(by.clone(), member, with_external_id(Some("w")), meta()).await.unwrap();
    assert_eq!(sign_in_as(control, &identity("w")).await, Ok(member));
    let head = control.head();
    let administrator = control
        .accounts()
        .change_account(by.clone(), root.user().unwrap(), with_external_id(Some("r")), meta())
        .await;
    assert_eq!(code(administrator), Code::NotHeld.as_str());
    assert_eq!(control.head(), head, "all or nothing");
    let me = by.user().unwrap();
    let own_account =
        control.accounts().change_account(by.clone(), me, with_external_id(Some("h")), meta()).await;
    assert_eq!(code(own_account), Code::NotHeld.as_str());

    let (fixture, root) = set_up_directory(false).await;
    let control = &fixture.control;
    let created =
        control.accounts().provision_user(root.clone(), account("1"), meta()).await.unwrap().receipt;
    let alice = UserId::new(created.created.unwrap());
    control.accounts().change_account(root, alice, with_external_id(Some("2")), meta()).await.unwrap();
    for subject in ["1", "2"] {
        assert_eq!(sign_in_as(control, &identity(subject)).await, Err(SignInError::Refused));
    }
    assert_eq!(control.accounts().profile(alice).await.unwrap().identity, None);
}
