//! One client can't use up what others need: password attempts, e-mails, and the queue of the writer.

use super::{
    fixture::{Fixture, group, meta, quiet_config, request, start},
    identity::{PASSWORD, create_user, secret, set_own_password, set_up, sign_in},
};
use crate::{ClientKey, ControlPlane, InvitationAcceptance, SignInError, SignInMethod, SignInOrigin};
use charter_policy::Caller;
use charter_store::{MemoryStore, PausePoint};
use std::time::Duration;

fn from(number: u8) -> Option<SignInOrigin> {
    let address = Some([192, 0, 2, number].into());
    Some(SignInOrigin { method: SignInMethod::Password, address, user_agent: None, proved_at: None })
}

/// A sign-in with a wrong password.
async fn guess(control: &ControlPlane, from: Option<SignInOrigin>, name: &str) -> SignInError {
    control.accounts().sign_in_from(from, name, secret("a wrong guess")).await.unwrap_err()
}

#[tokio::test]
async fn invalid_links_and_setup_codes_lock_out_no_user() {
    let (fixture, _) = set_up().await;
    let control = &fixture.control;
    for number in 0..207 {
        let made_up = secret(&format!("chi_{number:0>43}"));
        let password = secret(PASSWORD);
        let acceptance =
            InvitationAcceptance { secret: made_up.clone(), password: password.clone(), display_name: None };
        assert_eq!(
            control.accounts().accept_invitation(acceptance, meta()).await.unwrap_err().code(),
            "invalid_link"
        );
        let made_up = secret(&made_up.expose().replace("chi_", "chr_"));
        let reset = control.accounts().reset_password_with_link(&made_up, &password, meta()).await;
        assert_eq!(reset.unwrap_err().code(), "invalid_link");
    }
    let (_, auth) = sign_in(&fixture, "root").await;
    let new = secret("another good password");
    control.accounts().change_password(&auth, &secret(PASSWORD), &new, meta()).await.unwrap();

    let new_installation = Fixture::new().await;
    let code = new_installation.setup_code.clone().unwrap();
    let names = || super::identity::test_profile("root");
    for _ in 0..207 {
        let wrong = new_installation
            .control
            .accounts()
            .setup(&secret("WRONG"), names(), secret(PASSWORD), meta())
            .await;
        assert_eq!(wrong.unwrap_err().code(), "wrong_secret");
    }
    new_installation.control.accounts().setup(&code, names(), secret(PASSWORD), meta()).await.unwrap();
}

#[tokio::test]
async fn guesses_from_one_address_do_not_lock_out_others() {
    let (fixture, root) = set_up().await;
    let alice = create_user(&fixture, &root, "alice").await;
    set_own_password(&fixture, alice).await;
    let mut refused = 0;
    for second in 0..10_u8 {
        for number in 0..45 {
            let error = guess(&fixture.control, from(1), &format!("someone-{second}-{number}")).await;
            refused += usize::from(error != SignInError::Refused);
        }
        for name in ["root", "alice"] {
            // Each time from a new address, where no user signed in before.
            let signed_in =
                fixture.control.accounts().sign_in_from(from(100 + second), name, secret(PASSWORD)).await;
            assert!(signed_in.is_ok(), "{name} in second {second}: {signed_in:?}");
        }
        fixture.clock.advance(Duration::from_secs(1));
    }
    assert!(refused > 350, "only {refused} attempts were limited");
}

#[tokio::test]
async fn wrong_passwords_do_not_lock_out_familiar_address() {
    let (mut fixture, _) = set_up().await;
    let as_served = quiet_config(fixture.clock.clone())
        .with(|config| config.engine.limits.proof_demands = [crate::ProofDemand::Administrator].into());
    fixture.control = start(&fixture.store, as_served).await.unwrap().control;
    assert!(fixture.control.accounts().sign_in_from(from(1), "root", secret(PASSWORD)).await.is_ok());
    for _ in 0..10 {
        assert_eq!(guess(&fixture.control, from(2), "root").await, SignInError::Refused);
    }
    let elsewhere = fixture.control.accounts().sign_in_from(from(3), "root", secret(PASSWORD)).await;
    assert!(matches!(elsewhere, Err(SignInError::TooManyAttempts { .. })), "{elsewhere:?}");
    for _ in 0..20 {
        assert!(fixture.control.accounts().sign_in_from(from(1), "root", secret(PASSWORD)).await.is_ok());
    }
}

#[tokio::test]
async fn one_address_can_not_use_up_reset_emails() {
    let (fixture, _, _) = super::one_time_links::set_up_with_mail(|_| {}).await;
    let request_reset = |address, name: String| {
        fixture
            .control
            .accounts()
            .request_password_reset_from(ClientKey::address(Some([192, 0, 2, address].into())), &name)
    };
    let accepted = (0..200).filter(|number| request_reset(1, format!("someone-{number}")).is_ok()).count();
    assert_eq!(accepted, 20);
    request_reset(2, "someone-else".to_owned()).unwrap();
}

#[tokio::test]
async fn disconnecting_client_leaves_queue_space_to_others() {
    let store = MemoryStore::default();
    let fixture = Fixture::on_store(store.clone()).await;
    let root = fixture.administrator("root").await;
    let busy = fixture.administrator("busy").await;
    fixture.control.clone().shutdown().await;
    let config = quiet_config(fixture.clock.clone()).with(|config| {
        config.engine.queue_commands_max = 32;
        config.engine.batch_commands_max = 1;
    });
    let control = start(&store, config).await.unwrap().control;
    let mut paused = store.hooks().pause_at(PausePoint::BeforeCommit);
    let submit = |caller: &Caller, name: String| {
        let control = control.clone();
        let request = request(caller.clone(), group(&name));
        tokio::spawn(async move { control.submit(request).await })
    };
    let first = submit(&busy, "first".to_owned());
    paused.reached().await;
    for number in 0..100 {
        let abandoned = submit(&busy, format!("busy-{number}"));
        tokio::task::yield_now().await;
        abandoned.abort();
    }
    let other = submit(&root, "other".to_owned());
    tokio::task::yield_now().await;
    paused.resume();
    first.await.unwrap().unwrap();
    other.await.unwrap().unwrap();
}
