//! Sign-in through the dashboard, in a browser on this machine. The browser brings a code to a port on loopback, and
//! only this program has the verifier that the code needs (RFC 7636 and RFC 8252).

use crate::{
    client::Client,
    exit::{Exit, Failure, Outcome, ResultExt},
    output::Out,
    prompts::is_at_terminal,
};
use axum::{Router, extract::Query, http::StatusCode, routing::get};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_api_types::{Secret, SessionStarted, TerminalSignIn};
use serde::Deserialize;
use sha2::{Digest, Sha256};
use std::{
    net::Ipv4Addr,
    process::{Command, Stdio},
    time::Duration,
};
use tokio::{net::TcpListener, sync::mpsc};

const WAIT: Duration = Duration::from_secs(300);
/// How many characters of the challenge the user compares with the page.
const COMPARED_CHARS: usize = 6;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    SignIn,
    StepUp,
}

/// What the browser brings.
#[derive(Deserialize)]
struct Callback {
    state: String,
    /// It is missing if the user has cancelled.
    code: Option<Secret>,
}

pub(crate) async fn sign_in(client: &Client, purpose: Purpose, out: Out) -> Outcome<SessionStarted> {
    let mut random = [0; 32];
    getrandom::fill(&mut random)
        .map_err(|error| Failure::error(format!("can't get random numbers: {error}")))?;
    let verifier = Secret::new(URL_SAFE_NO_PAD.encode(random));
    let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(verifier.expose()));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.context("listen for the browser")?;
    let port = listener.local_addr().context("listen for the browser")?.port();
    let proof = if purpose == Purpose::StepUp { "&proof=yes" } else { "" };
    let address = format!("{}/#/terminal?port={port}{proof}&challenge={challenge}", client.server());
    let compared: String = challenge.chars().take(COMPARED_CHARS).collect();
    out.warn(&format!(
        "Open this address in a browser on this machine. Confirm if the page shows {compared}.\n{address}"
    ));
    if is_at_terminal() && open_browser(&address).is_err() {
        out.note("No browser could be started, so copy the address.");
    }
    let code = receive_code(listener, challenge).await?;
    let started = client.post("/session/terminal", &TerminalSignIn { code, verifier }).await;
    started.map_err(|failure| Failure { hints: Vec::new(), ..failure })?.parse()
}

fn open_browser(address: &str) -> std::io::Result<()> {
    let mut opener = Command::new(if cfg!(target_os = "macos") { "open" } else { "xdg-open" });
    opener.arg(address).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(drop)
}

/// Any page can send a request to this port, so a request without the right state changes nothing.
async fn receive_code(listener: TcpListener, state: String) -> Outcome<Secret> {
    let (sender, mut received) = mpsc::channel(1);
    let respond = move |Query(callback): Query<Callback>| async move {
        if callback.state == state && sender.try_send(callback.code).is_ok() {
            (StatusCode::OK, "You can close this tab. Your terminal shows the result.")
        } else {
            (StatusCode::BAD_REQUEST, "The command line is not waiting for this sign-in.")
        }
    };
    let serving = tokio::spawn(axum::serve(listener, Router::new().route("/", get(respond))).into_future());
    let answer = tokio::time::timeout(WAIT, received.recv()).await;
    serving.abort();
    match answer {
        Ok(code) => {
            code.flatten().ok_or_else(|| Failure::new(Exit::NotAuthenticated, "cancelled in the browser"))
        }
        Err(_) => Err(Failure::new(Exit::NotAuthenticated, "no browser has confirmed within five minutes")),
    }
}
