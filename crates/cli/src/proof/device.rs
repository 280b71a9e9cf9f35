//! Sign-in at the server's identity provider with a device code: this program shows a code, and the user types it in a
//! browser on any machine. The result is a session of the server. This program never receives a secret of the provider.

use super::Demand;
use crate::{
    client::Client,
    exit::{Exit, Failure, Outcome},
    output::Out,
};
use charter_api_types::{DeviceAuthorization, DeviceTokenRequest, SessionStarted};
use charter_server::shutdown_signal;
use std::time::{Duration, Instant};

/// The number of seconds added to the polling interval if the server is polled too often or is unreachable.
const SLOWER_SECONDS: u64 = 5;

/// What to do after a poll that returned no session.
#[derive(Debug, PartialEq, Eq)]
enum PollStep {
    Wait,
    WaitLonger,
    GiveUp,
}

/// Shows the code and waits until the user has typed it.
pub(crate) async fn sign_in(client: &Client, out: Out) -> Outcome<SessionStarted> {
    let shutdown = shutdown_signal()?;
    tokio::select! {
        signed_in = show_code_and_wait(client, "/session/device", out) => signed_in,
        () = shutdown => Err(Failure::new(Exit::NotAuthenticated, "interrupted: you are not signed in")),
    }
}

/// The same, but the provider has to ask who the user is, also if it knows their browser. It catches no signal, because
/// the rest of the command could not be interrupted afterwards.
pub(super) async fn sign_in_again(client: &Client, demand: Demand, out: Out) -> Outcome<SessionStarted> {
    let path = match demand {
        Demand::RecentSignIn => "/session/device?recent=true",
        Demand::FreshProof => "/session/device?fresh=true",
    };
    show_code_and_wait(client, path, out).await
}

async fn show_code_and_wait(client: &Client, path: &str, out: Out) -> Outcome<SessionStarted> {
    let device: DeviceAuthorization = client.post(path, &serde_json::Map::new()).await?.parse()?;
    out.warn(&instructions(&device));
    let bar = out.progress("waiting", None);
    let signed_in = poll_until_signed_in(client, &device).await;
    bar.finish();
    signed_in
}

fn instructions(device: &DeviceAuthorization) -> String {
    let mut text = format!("Open {} and enter {}.", device.verification_uri, device.user_code);
    if let Some(address) = &device.verification_uri_complete {
        text.push_str(&format!("\nOr open {address} and compare the code."));
    }
    text
}

async fn poll_until_signed_in(client: &Client, device: &DeviceAuthorization) -> Outcome<SessionStarted> {
    let began = Instant::now();
    let mut interval = device.interval.max(1);
    while began.elapsed() < Duration::from_secs(device.expires_in) {
        tokio::time::sleep(Duration::from_secs(interval)).await;
        let request = DeviceTokenRequest { device_handle: device.device_handle.clone(), cookie: false };
        match client.post("/session/device/token", &request).await {
            Ok(answer) => return answer.parse(),
            Err(failure) => match next_step(&failure) {
                PollStep::Wait => {}
                PollStep::WaitLonger => interval = interval.saturating_add(SLOWER_SECONDS),
                PollStep::GiveUp => return Err(failure),
            },
        }
    }
    Err(Failure::new(Exit::NotAuthenticated, "the code expired before it was entered")
        .hint("`charter login --oidc` shows a new one"))
}

/// Keeps polling while the provider or the server is unreachable: it may be back before the code expires.
fn next_step(failure: &Failure) -> PollStep {
    match (failure.status, failure.code.as_deref()) {
        (_, Some("authorization_pending")) | (Some(503), _) => PollStep::Wait,
        (Some(429) | None, _) => PollStep::WaitLonger,
        _ => PollStep::GiveUp,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_temporary_errors_keep_sign_in_waiting() {
        let failure = |status, code: &str| Failure {
            status: Some(status),
            code: Some(code.to_owned()),
            ..Failure::error("refused")
        };
        for (status, code, expected) in [
            (409, "authorization_pending", PollStep::Wait),
            (503, "oidc_unavailable", PollStep::Wait),
            (429, "slow_down", PollStep::WaitLonger),
            (429, "rate_limited", PollStep::WaitLonger),
            (403, "denied", PollStep::GiveUp),
            (403, "identity_unknown", PollStep::GiveUp),
            (410, "expired", PollStep::GiveUp),
            (404, "oidc_not_configured", PollStep::GiveUp),
        ] {
            assert_eq!(next_step(&failure(status, code)), expected, "{code}");
        }
        assert_eq!(next_step(&Failure::error("can't reach it")), PollStep::WaitLonger);
    }
}
