//! One-time links: invitations and password resets.

use super::{
    fixture::{Fixture, group, meta, quiet_config, start},
    identity::{PASSWORD, create_user, secret, sign_in, test_profile},
};
use crate::{
    AuthError, Config, ControlPlane, Email, EmailStatus, IdentityError, InvitationAcceptance,
    IssuedInvitation, MailError, Mailer, NewToken, SecretText, SignInError, SignInLimits,
};
use async_trait::async_trait;
use charter_commands::{AddMember, SuspendUser};
use charter_events::{Offset, UserId};
use charter_policy::{Caller, UserStatus};
use charter_store::{CredentialKind, MemoryStore, SecretStore};
use charter_testkit::ids::shown;
use std::{
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

/// A mail server that stores e-mails, after the failures that a test sets.
#[derive(Default)]
pub(super) struct FakeMailServer {
    emails: Mutex<Vec<Email>>,
    failures: Mutex<Vec<MailError>>,
    attempts: Mutex<usize>,
    /// Whether sending an e-mail never completes.
    stalled: AtomicBool,
}

#[async_trait]
impl Mailer for FakeMailServer {
    async fn send(&self, email: &Email) -> Result<(), MailError> {
        *self.attempts.lock().unwrap() += 1;
        if self.stalled.load(Ordering::SeqCst) {
            std::future::pending::<()>().await;
        }
        if let Some(error) = self.failures.lock().unwrap().pop() {
            return Err(error);
        }
        self.emails.lock().unwrap().push(email.clone());
        Ok(())
    }
}

impl FakeMailServer {
    /// Waits for the requested e-mail with this number. Notices don't count.
    pub(super) async fn email(&self, number: usize) -> Email {
        for _ in 0..2_000 {
            if let Some(email) = self.requested_emails().into_iter().nth(number) {
                return email;
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        panic!("e-mail {number} was not sent")
    }

    /// From now on, sending an e-mail never completes.
    fn stall(&self) {
        self.stalled.store(true, Ordering::SeqCst);
    }

    fn count(&self) -> usize {
        self.requested_emails().len()
    }

    /// Waits for this many notices of account changes.
    pub(super) async fn notices(&self, count: usize) -> Vec<Email> {
        for _ in 0..2_000 {
            let emails = self.emails.lock().unwrap().clone();
            let notices: Vec<Email> =
                emails.into_iter().filter(|email| email.subject.ends_with("was changed")).collect();
            if notices.len() >= count {
                return notices;
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        panic!("fewer than {count} notices were sent")
    }

    /// All e-mails except notices of account changes.
    fn requested_emails(&self) -> Vec<Email> {
        let emails = self.emails.lock().unwrap();
        emails.iter().filter(|email| !email.subject.ends_with("was changed")).cloned().collect()
    }
}

/// The secret after `#` in an e-mail.
pub(super) fn secret_in(email: &Email) -> SecretText {
    let text = email.text.expose();
    let rest = text.split_once('#').unwrap_or_else(|| panic!("no link: {text}")).1;
    SecretText::new(rest.split_whitespace().next().unwrap())
}

/// An installation that sends e-mail, with its administrator `root`.
pub(super) async fn set_up_with_mail(
    change: impl FnOnce(&mut Config),
) -> (Fixture, Arc<FakeMailServer>, Caller) {
    let mail_server = Arc::new(FakeMailServer::default());
    let store = MemoryStore::default();
    let mut fixture = Fixture::on_store(store.clone()).await;
    let mut config = quiet_config(fixture.clock.clone()).with(|config| {
        config.accounts.mailer = Some(mail_server.clone());
        config.accounts.mail_retry_pause = Duration::from_millis(1);
        config.accounts.public_url = Some("https://charter.example/".to_owned());
    });
    change(&mut config);
    let started = start(&store, config).await.unwrap();
    fixture.control = started.control;
    fixture.setup_code = started.setup_code;
    let code = fixture.setup_code.clone().unwrap();
    let receipt = fixture
        .control
        .accounts()
        .setup(&code, test_profile("root"), secret(PASSWORD), meta())
        .await
        .unwrap();
    let root = Caller::of(UserId::new(receipt.created.unwrap()));
    (fixture, mail_server, root)
}

fn accept(
    control: &ControlPlane,
    link: &SecretText,
) -> impl Future<Output = Result<UserId, IdentityError>> + use<> {
    let acceptance =
        InvitationAcceptance { secret: link.clone(), password: secret(PASSWORD), display_name: None };
    let control = control.clone();
    async move { control.accounts().accept_invitation(acceptance, meta()).await.map(|(user, _)| user) }
}

fn code<T>(result: Result<T, IdentityError>) -> &'static str {
    result.map_or_else(|error| error.code(), |_| "accepted")
}

fn kind_of(auth: &crate::Authenticated) -> &'static str {
    match auth.credential {
        crate::Credential::Session(_) => "chs_",
        crate::Credential::Token(_) => "cht_",
    }
}

fn generous_limits() -> SignInLimits {
    SignInLimits {
        per_name_burst: 100_000,
        overall_burst: 100_000,
        hashing_waiting_max: 100_000,
        ..SignInLimits::default()
    }
}

#[tokio::test]
async fn mailed_invitation_link_activates_account_once() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let invited = fixture.control.accounts().invite(root, test_profile("alice"), meta()).await.unwrap();
    assert!(invited.link.is_none(), "the inviting user does not see a mailed link");
    let email = mail_server.email(0).await;
    assert_eq!((email.to.as_str(), email.subject.as_str()), ("alice@example.org", "Invitation to Charter"));
    let link = secret_in(&email);
    let text = email.text.expose();
    assert!(text.contains(&format!("https://charter.example/invitation#{}", link.expose())), "{text}");
    assert!(
        !text.contains('?')
            && text.contains("charter user invitation accept --server https://charter.example/")
    );
    assert_eq!(
        fixture.control.accounts().sign_in("alice", secret(PASSWORD)).await.unwrap_err(),
        SignInError::Refused
    );

    assert_eq!(accept(&fixture.control, &link).await.unwrap(), invited.user);

    assert!(fixture.control.accounts().sign_in("alice", secret(PASSWORD)).await.is_ok());
    assert_eq!(code(accept(&fixture.control, &link).await), "invalid_link");
    let left = fixture.store.credentials_of(invited.user, CredentialKind::Invitation).await.unwrap();
    assert!(left.is_empty(), "{left:?}");
}

#[tokio::test]
async fn link_is_returned_without_mail_server_or_address() {
    let (fixture, root) = super::identity::set_up().await;
    let shown =
        fixture.control.accounts().invite(root, test_profile("alice"), meta()).await.unwrap().link.unwrap();
    assert!(shown.url.is_none(), "no public URL is configured");
    assert!(accept(&fixture.control, &shown.secret).await.is_ok());

    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let without = charter_events::Profile { email: None, ..test_profile("bob") };
    let link = fixture.control.accounts().invite(root, without, meta()).await.unwrap().link.unwrap();
    let url = link.url.unwrap();
    assert_eq!(url.expose(), format!("https://charter.example/invitation#{}", link.secret.expose()));
    assert_eq!(mail_server.count(), 0);
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn concurrent_uses_of_a_link_succeed_once() {
    let (fixture, mail_server, root) =
        set_up_with_mail(|config| config.accounts.sign_in = generous_limits()).await;
    let invited =
        fixture.control.accounts().invite(root.clone(), test_profile("alice"), meta()).await.unwrap();
    let link = secret_in(&mail_server.email(0).await);
    let uses: Vec<_> = (0..200).map(|_| tokio::spawn(accept(&fixture.control, &link))).collect();
    let mut codes = Vec::new();
    for result in uses {
        codes.push(code(result.await.unwrap()));
    }
    assert_eq!(codes.iter().filter(|code| **code == "accepted").count(), 1, "{codes:?}");
    assert!(codes.iter().all(|code| ["accepted", "invalid_link"].contains(code)), "{codes:?}");

    // The same for a password reset link.
    fixture.control.accounts().request_password_reset("alice").unwrap();
    let link = secret_in(&mail_server.email(1).await);
    let head = fixture.control.head().offset;
    let uses: Vec<_> = (0..200)
        .map(|number| {
            let control = fixture.control.clone();
            let link = link.clone();
            let new = secret(&format!("password number {number}"));
            tokio::spawn(async move {
                control.accounts().reset_password_with_link(&link, &new, meta()).await.map(drop)
            })
        })
        .collect();
    let mut accepted = Vec::new();
    for (number, result) in uses.into_iter().enumerate() {
        match result.await.unwrap() {
            Ok(()) => accepted.push(number),
            Err(error) => assert_eq!(error.code(), "invalid_link"),
        }
    }
    assert_eq!(accepted.len(), 1, "{accepted:?}");
    let events = fixture.control.events(head, 10).await.unwrap();
    assert_eq!(events.len(), 3, "one password change, the use of the link, and the end of the sessions");
    let new = secret(&format!("password number {}", accepted[0]));
    assert!(fixture.control.accounts().sign_in("alice", new).await.is_ok());
    assert_eq!(fixture.control.policy().user(invited.user).unwrap().status, UserStatus::Active);
}

#[tokio::test]
async fn expired_replaced_or_withdrawn_link_is_invalid() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let IssuedInvitation { user, .. } =
        fixture.control.accounts().invite(root.clone(), test_profile("alice"), meta()).await.unwrap();
    let first = secret_in(&mail_server.email(0).await);
    fixture.control.accounts().renew_invitation(root.clone(), user, meta()).await.unwrap();
    let second = secret_in(&mail_server.email(1).await);
    assert_eq!(code(accept(&fixture.control, &first).await), "invalid_link");
    fixture.clock.advance(Duration::from_secs(7 * 24 * 3_600));
    assert_eq!(code(accept(&fixture.control, &second).await), "invalid_link");

    fixture.control.accounts().renew_invitation(root.clone(), user, meta()).await.unwrap();
    let third = secret_in(&mail_server.email(2).await);
    fixture.control.accounts().withdraw_invitation(root.clone(), user, meta()).await.unwrap();
    assert_eq!(code(accept(&fixture.control, &third).await), "invalid_link");
    assert!(fixture.store.user_key(user).await.unwrap().is_none(), "the encryption key is destroyed");
    assert!(fixture.control.accounts().profile(user).await.is_none());
    assert!(
        fixture.control.accounts().invite(root, test_profile("alice"), meta()).await.is_ok(),
        "the username is free again"
    );
}

#[tokio::test]
async fn link_replaced_while_it_is_used_is_invalid() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let IssuedInvitation { user, .. } =
        fixture.control.accounts().invite(root.clone(), test_profile("alice"), meta()).await.unwrap();
    let link = secret_in(&mail_server.email(0).await);
    // The writer is paused with another command while the link is replaced and then used.
    let mut paused = fixture.store.hooks().pause_at(charter_store::memory::PausePoint::BeforeLock);
    let control = fixture.control.clone();
    let before = tokio::spawn(async move {
        let request = super::fixture::request(root.clone(), group("ops"));
        control.submit(request).await.unwrap();
        root
    });
    paused.reached().await;
    let control = fixture.control.clone();
    let caller = Caller::System;
    let renewed =
        tokio::spawn(async move { control.accounts().renew_invitation(caller, user, meta()).await });
    fixture.wait_for_queued(1).await;
    let taken = tokio::spawn(accept(&fixture.control, &link));
    fixture.wait_for_queued(2).await;
    paused.resume();
    before.await.unwrap();
    renewed.await.unwrap().unwrap();
    assert_eq!(code(taken.await.unwrap()), "invalid_link");
}

#[tokio::test]
async fn password_reset_request_does_not_reveal_accounts() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let alice = create_user(&fixture, &root, "alice").await;
    let suspended = create_user(&fixture, &root, "suspended").await;
    fixture.submit(root.clone(), SuspendUser { user: suspended }).await.unwrap();
    let head = fixture.control.head().offset;
    for name in ["alice", "unknown", "suspended", "", "ROOT\u{0}", "root"] {
        fixture.control.accounts().request_password_reset(name).unwrap();
    }
    let emails = [mail_server.email(0).await, mail_server.email(1).await];
    assert!(emails.iter().any(|email| email.to == "alice@example.org"));
    let roots = emails.iter().find(|email| email.to == "root@example.org").unwrap();
    assert!(!roots.text.expose().contains('#'), "an administrator gets no link: {:?}", roots.text.expose());
    for _ in 0..2 {
        fixture.control.accounts().request_password_reset("alice").unwrap();
        fixture.control.accounts().request_password_reset("unknown").unwrap();
    }
    for name in ["alice", "unknown"] {
        let error = fixture.control.accounts().request_password_reset(name).unwrap_err();
        assert!(matches!(error, IdentityError::TooManyAttempts { retry_after_seconds: 600 }), "{name}");
    }
    assert_eq!(fixture.control.head().offset, head, "anonymous requests append no events");
    mail_server.email(3).await;
    let links = fixture.store.credentials_of(alice, CredentialKind::Reset).await.unwrap();
    assert_eq!(links.len(), 1, "only the last link is valid");

    let (fixture, _) = super::identity::set_up().await;
    for name in ["root", "unknown"] {
        assert_eq!(fixture.control.accounts().request_password_reset(name).unwrap_err().code(), "no_mail");
    }
}

#[tokio::test]
async fn reset_link_ends_all_sessions_and_ends_with_them() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let alice = create_user(&fixture, &root, "alice").await;
    let (session, auth) = sign_in(&fixture, "alice").await;
    let request_reset = |email: usize| {
        fixture.control.accounts().request_password_reset("alice").unwrap();
        mail_server.email(email)
    };
    let new = secret("another good password");
    let reset = |link: SecretText| {
        let control = fixture.control.clone();
        let new = new.clone();
        async move { code(control.accounts().reset_password_with_link(&link, &new, meta()).await) }
    };
    let link = secret_in(&request_reset(0).await);
    let too_short =
        fixture.control.accounts().reset_password_with_link(&link, &secret("short"), meta()).await;
    assert_eq!(code(too_short), "password_too_short", "the link is still valid");
    assert_eq!(reset(link.clone()).await, "accepted");
    assert_eq!(
        fixture.control.accounts().authenticate(session.expose()).await.unwrap_err(),
        AuthError::Ended
    );
    assert!(!fixture.control.accounts().is_still_valid(&auth).await);
    assert_eq!(reset(link).await, "invalid_link");

    // Whatever ends the user's sessions makes the link invalid.
    let link = secret_in(&request_reset(1).await);
    fixture.control.accounts().end_sessions(Caller::of(alice), alice, meta()).await.unwrap();
    assert_eq!(reset(link).await, "invalid_link");
    fixture.clock.advance(Duration::from_secs(600));
    let link = secret_in(&request_reset(2).await);
    fixture.clock.advance(Duration::from_secs(3_600));
    assert_eq!(reset(link).await, "invalid_link");
    // The link of a user who becomes an administrator is invalid.
    let link = secret_in(&request_reset(3).await);
    let recovery = super::fixture::request(
        Caller::System,
        charter_commands::RecoverAdministrator { user: alice, profile: None, has_password: false },
    );
    fixture.control.submit(recovery).await.unwrap();
    assert_eq!(reset(link).await, "invalid_link");
}

#[tokio::test]
async fn email_is_retried_unless_refused_permanently() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    *mail_server.failures.lock().unwrap() = vec![MailError::Failed(Some(451)), MailError::Failed(None)];
    fixture.control.accounts().invite(root.clone(), test_profile("alice"), meta()).await.unwrap();
    mail_server.email(0).await;
    assert_eq!(*mail_server.attempts.lock().unwrap(), 3);
    *mail_server.failures.lock().unwrap() = vec![MailError::Refused(Some(550))];
    fixture.control.accounts().invite(root.clone(), test_profile("bob"), meta()).await.unwrap();
    fixture.control.accounts().invite(root, test_profile("carol"), meta()).await.unwrap();
    assert_eq!(mail_server.email(1).await.to, "carol@example.org");
    assert_eq!(*mail_server.attempts.lock().unwrap(), 5, "a permanent refusal is not retried");
}

#[tokio::test]
async fn email_status_of_invitation_survives_restart() {
    let (fixture, mail_server, root) =
        set_up_with_mail(|config| config.accounts.mail_drain = Duration::from_millis(20)).await;
    let status = async |control: &ControlPlane, user| {
        control.accounts().pending_invitation(user).await.unwrap().map(|link| link.email_status)
    };
    let IssuedInvitation { user: sent, .. } =
        fixture.control.accounts().invite(root.clone(), test_profile("alice"), meta()).await.unwrap();
    mail_server.email(0).await;
    for _ in 0..2_000 {
        if status(&fixture.control, sent).await == Some(Some(EmailStatus::Sent)) {
            break;
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    assert_eq!(status(&fixture.control, sent).await, Some(Some(EmailStatus::Sent)));

    // One e-mail is refused permanently. Another server was running and might be sending it, so its status changes only
    // after the maximum delivery time.
    mail_server.failures.lock().unwrap().push(MailError::Refused(Some(550)));
    let IssuedInvitation { user: refused, .. } =
        fixture.control.accounts().invite(root.clone(), test_profile("bob"), meta()).await.unwrap();
    let max_delivery_time = Duration::from_secs(200);
    fixture.clock.advance(max_delivery_time);
    for _ in 0..2_000 {
        if status(&fixture.control, refused).await != Some(Some(EmailStatus::Waiting)) {
            break;
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    assert_eq!(status(&fixture.control, refused).await, Some(Some(EmailStatus::Failed)));
    // One e-mail is still being sent when the server shuts down.
    mail_server.stall();
    let IssuedInvitation { user: stalled, .. } =
        fixture.control.accounts().invite(root.clone(), test_profile("carol"), meta()).await.unwrap();
    assert_eq!(status(&fixture.control, stalled).await, Some(Some(EmailStatus::Waiting)));
    let without_address = charter_events::Profile { email: None, ..test_profile("dave") };
    let IssuedInvitation { user: shown, link, .. } =
        fixture.control.accounts().invite(root.clone(), without_address, meta()).await.unwrap();
    assert!(link.is_some());
    assert_eq!(status(&fixture.control, shown).await, Some(None));

    let store = fixture.store.clone();
    fixture.control.shutdown().await;
    fixture.clock.advance(5 * max_delivery_time);
    let started = start(&store, quiet_config(fixture.clock.clone())).await.unwrap();
    let after = async |user| status(&started.control, user).await;
    assert_eq!(after(sent).await, Some(Some(EmailStatus::Sent)));
    assert_eq!(after(stalled).await, Some(Some(EmailStatus::Failed)), "no server is sending it any more");
    assert_eq!(after(shown).await, Some(None));
    let renewed = started.control.accounts().renew_invitation(root.clone(), stalled, meta()).await.unwrap();
    assert!(renewed.link.is_some(), "a server without mail returns the link");
    assert_eq!(after(stalled).await, Some(None));
    started.control.accounts().withdraw_invitation(root, stalled, meta()).await.unwrap();
    assert_eq!(after(stalled).await, None);
}

#[tokio::test]
async fn shutdown_attempts_each_email_once_more() {
    let (fixture, mail_server, root) =
        set_up_with_mail(|config| config.accounts.mail_retry_pause = Duration::from_secs(3_600)).await;
    mail_server.failures.lock().unwrap().push(MailError::Failed(Some(451)));
    fixture.control.accounts().invite(root, test_profile("alice"), meta()).await.unwrap();
    for _ in 0..2_000 {
        if *mail_server.attempts.lock().unwrap() == 1 {
            break;
        }
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    assert_eq!(mail_server.count(), 0, "it waits for another attempt");
    fixture.control.shutdown().await;
    assert_eq!((mail_server.count(), *mail_server.attempts.lock().unwrap()), (1, 2));
}

#[tokio::test]
async fn secret_of_one_kind_is_invalid_as_another() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let alice = create_user(&fixture, &root, "alice").await;
    fixture.control.accounts().invite(root.clone(), test_profile("bob"), meta()).await.unwrap();
    let invitation = secret_in(&mail_server.email(0).await);
    fixture.control.accounts().request_password_reset("alice").unwrap();
    let reset = secret_in(&mail_server.email(1).await);
    let (session, _) = sign_in(&fixture, "alice").await;
    let new = NewToken { user: alice, name: shown("ci"), expires_at: None, permissions: None };
    let token = fixture.control.accounts().issue_token(Caller::of(alice), new, meta()).await.unwrap().secret;
    let head = fixture.control.head().offset;
    let kinds = [("chs_", &session), ("cht_", &token), ("chi_", &invitation), ("chr_", &reset)];
    for (kind, secret) in kinds {
        for as_kind in ["chs_", "cht_", "chi_", "chr_"] {
            if kind == as_kind {
                continue;
            }
            // Once unchanged, and once with the prefix of the other kind.
            let with_other_prefix = format!("{as_kind}{}", secret.expose().strip_prefix(kind).unwrap());
            for shown in [secret.clone(), SecretText::new(with_other_prefix)] {
                let new = super::identity::secret("another good password");
                let is_valid = match as_kind {
                    "chi_" => accept(&fixture.control, &shown).await.is_ok(),
                    "chr_" => fixture
                        .control
                        .accounts()
                        .reset_password_with_link(&shown, &new, meta())
                        .await
                        .is_ok(),
                    // A secret that authenticates does so as its own kind.
                    _ => fixture.control.accounts().authenticate(shown.expose()).await.is_ok_and(|auth| {
                        shown.expose() != secret.expose() || !kind_of(&auth).starts_with(kind)
                    }),
                };
                assert!(!is_valid, "{kind} as {as_kind}");
            }
        }
    }
    assert_eq!(fixture.control.head().offset, head);
    assert!(fixture.control.accounts().authenticate(session.expose()).await.is_ok());
    assert!(accept(&fixture.control, &invitation).await.is_ok(), "none of this used up the link");
}

#[tokio::test]
async fn renewing_invitation_needs_permission() {
    let (fixture, root) = super::identity::set_up().await;
    let helper = create_user(&fixture, &root, "helper").await;
    fixture.submit(root.clone(), group("staff")).await.unwrap();
    let IssuedInvitation { user, .. } =
        fixture.control.accounts().invite(root.clone(), test_profile("alice"), meta()).await.unwrap();
    let staff = super::fixture::group_id(&fixture.control, "staff");
    fixture.submit(root.clone(), AddMember { group: staff, user }).await.unwrap();
    let refused = fixture.control.accounts().renew_invitation(Caller::of(helper), user, meta()).await;
    assert_eq!(code(refused), "forbidden");
    assert!(fixture.control.accounts().renew_invitation(root, user, meta()).await.unwrap().link.is_some());
    assert!(fixture.control.events(Offset::ZERO, 10_000).await.unwrap().len() > 1);
}

#[tokio::test]
async fn admin_reset_link_works_once_and_ends_with_sessions() {
    let (fixture, mail_server, root) = set_up_with_mail(|_| {}).await;
    let alice = create_user(&fixture, &root, "alice").await;
    let (session, _) = sign_in(&fixture, "alice").await;
    let new = secret("another good password");
    let reset = |link: SecretText| {
        let control = fixture.control.clone();
        let new = new.clone();
        async move { code(control.accounts().reset_password_with_link(&link, &new, meta()).await) }
    };
    let send = || fixture.control.accounts().send_reset_link(root.clone(), alice, meta());
    assert!(send().await.unwrap().link.is_none());
    assert_eq!(
        fixture.control.accounts().authenticate(session.expose()).await.unwrap_err(),
        AuthError::Ended
    );
    let first = secret_in(&mail_server.email(0).await);
    send().await.unwrap();
    let second = secret_in(&mail_server.email(1).await);
    assert_eq!(reset(first).await, "invalid_link", "only the last link is valid");
    assert_eq!(reset(second.clone()).await, "accepted");
    assert_eq!(reset(second).await, "invalid_link");
    send().await.unwrap();
    let third = secret_in(&mail_server.email(2).await);
    fixture.submit(root.clone(), SuspendUser { user: alice }).await.unwrap();
    assert_eq!(reset(third).await, "invalid_link");
    assert_eq!(code(send().await), "invalid_state", "a suspended account gets no link");
    assert_eq!(mail_server.count(), 3);
}
