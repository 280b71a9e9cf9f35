//! The limits in time and number of the codes and cookies for applications behind gateways.

use super::{
    fixture::{Fixture, meta, quiet_config, start},
    identity::{PASSWORD, secret, set_up, sign_in},
};
use crate::{AuthError, Authenticated, SecretText, SignInError};
use std::time::Duration;

const ORIGIN: &str = "https://app.example";
const RECIPIENT: [u8; 32] = [7; 32];

async fn cookie_for(fixture: &Fixture, session: &Authenticated) -> SecretText {
    let accounts = fixture.control.accounts();
    let code = accounts.issue_session_code(session, RECIPIENT).await.unwrap();
    accounts.redeem_gateway_code(code.expose(), Some(RECIPIENT), ORIGIN).await.unwrap().unwrap().secret
}

#[tokio::test]
async fn codes_last_a_minute_and_are_limited() {
    let (fixture, _) = set_up().await;
    let (_, session) = sign_in(&fixture, "root").await;
    let accounts = fixture.control.accounts();
    let mut codes = Vec::new();
    for _ in 0..100 {
        codes.push(accounts.issue_session_code(&session, RECIPIENT).await.unwrap());
    }
    let surplus = accounts.issue_session_code(&session, RECIPIENT).await;
    assert!(matches!(surplus, Err(SignInError::TooManyAttempts { .. })), "{surplus:?}");

    fixture.clock.advance(Duration::from_secs(59));
    let in_time = accounts.redeem_gateway_code(codes[0].expose(), Some(RECIPIENT), ORIGIN).await;
    assert_eq!(in_time.unwrap().unwrap().user, session.user);
    fixture.clock.advance(Duration::from_secs(2));
    let late = accounts.redeem_gateway_code(codes[1].expose(), Some(RECIPIENT), ORIGIN).await;
    assert_eq!(late.unwrap_err(), AuthError::Ended);
}

#[tokio::test]
async fn cookie_keeps_its_session_in_use_and_ends_with_it() {
    let (fixture, _) = set_up().await;
    let (_, used) = sign_in(&fixture, "root").await;
    let (_, idle) = sign_in(&fixture, "root").await;
    let used = cookie_for(&fixture, &used).await;
    let idle = cookie_for(&fixture, &idle).await;
    let mut config = quiet_config(fixture.clock.clone());
    config.accounts.session_idle = Duration::from_secs(3_600);
    let control = start(&fixture.store, config).await.unwrap().control;
    let check = async |cookie: &SecretText| {
        control.accounts().authenticate_at_gateway(cookie.expose(), ORIGIN).await.map(drop)
    };
    // A session lasts twelve hours.
    for _ in 0..23 {
        fixture.clock.advance(Duration::from_secs(1_800));
        assert_eq!(check(&used).await, Ok(()));
    }
    assert_eq!(check(&idle).await, Err(AuthError::Ended));
    fixture.clock.advance(Duration::from_secs(1_801));
    assert_eq!(check(&used).await, Err(AuthError::Ended));
}

#[tokio::test]
async fn cookie_ends_with_a_change_of_the_password() {
    let (fixture, _) = set_up().await;
    let (_, session) = sign_in(&fixture, "root").await;
    let cookie = cookie_for(&fixture, &session).await;
    let accounts = fixture.control.accounts();
    assert_eq!(accounts.authenticate_at_gateway(cookie.expose(), ORIGIN).await.unwrap().user, session.user);
    let new = secret("another long passphrase");
    accounts.change_password(&session, &secret(PASSWORD), &new, meta()).await.unwrap();
    assert!(accounts.authenticate_at_gateway(cookie.expose(), ORIGIN).await.is_err());
}
