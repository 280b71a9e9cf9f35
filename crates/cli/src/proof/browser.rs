//! Sign-in through the dashboard. The browser brings a code to a port on loopback, and only this program has the
//! verifier that the code needs (RFC 7636 and RFC 8252). A browser on another machine can't reach that port, so its
//! user pastes the address instead.

use super::{Demand, opener::open_browser, pasted::next_line};
use crate::{
    client::Client,
    exit::{Exit, Failure, Outcome, ResultExt},
    output::Out,
};
use axum::{
    Router,
    extract::Query,
    http::{StatusCode, Uri},
    routing::get,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_api_types::{Secret, SessionStarted, TerminalSignIn};
use serde::Deserialize;
use sha2::{Digest, Sha256};
use std::{net::Ipv4Addr, time::Duration};
use tokio::{net::TcpListener, sync::mpsc};

const WAIT: Duration = Duration::from_secs(300);
/// How many characters of the challenge the user compares with the page.
const COMPARED_CHARS: usize = 6;

/// What the browser brings.
#[derive(Deserialize)]
struct Callback {
    state: String,
    /// It is missing if the user has cancelled.
    code: Option<Secret>,
}

pub(crate) async fn sign_in(client: &Client, demand: Demand, out: Out) -> Outcome<SessionStarted> {
    let mut random = [0; 32];
    getrandom::fill(&mut random)
        .map_err(|error| Failure::error(format!("can't get random numbers: {error}")))?;
    let verifier = Secret::new(URL_SAFE_NO_PAD.encode(random));
    let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(verifier.expose()));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.context("listen for the browser")?;
    let port = listener.local_addr().context("listen for the browser")?.port();
    let proof = if demand == Demand::FreshProof { "&proof=yes" } else { "" };
    let address = format!("{}/#/terminal?port={port}{proof}&challenge={challenge}", client.server());
    let compared: String = challenge.chars().take(COMPARED_CHARS).collect();
    out.warn(&format!("Open this address in a browser. Confirm if the page shows {compared}.\n{address}"));
    out.note(
        "If the browser is on another machine, its last page fails to load. Paste that page's address here.",
    );
    if open_browser(&address).is_err() {
        out.note("No browser could be started, so copy the address.");
    }
    let code = receive_code(listener, challenge, out).await?;
    let started = client.post("/session/terminal", &TerminalSignIn { code, verifier }).await;
    started.map_err(|failure| Failure { hints: Vec::new(), ..failure })?.parse()
}

/// Any page can send a request to this port, so a request without the right state changes nothing.
async fn receive_code(listener: TcpListener, state: String, out: Out) -> Outcome<Secret> {
    let pasted = pasted_code(state.clone(), out);
    let (sender, mut received) = mpsc::channel(1);
    let respond = move |Query(callback): Query<Callback>| async move {
        if callback.state == state && sender.try_send(callback.code).is_ok() {
            (StatusCode::OK, "You can close this tab. Your terminal shows the result.")
        } else {
            (StatusCode::BAD_REQUEST, "The command line is not waiting for this sign-in.")
        }
    };
    let serving = tokio::spawn(axum::serve(listener, Router::new().route("/", get(respond))).into_future());
    let first_answer = async {
        tokio::select! {
            code = received.recv() => code.flatten(),
            Some(callback) = pasted => callback.code,
        }
    };
    let answer = tokio::time::timeout(WAIT, first_answer).await;
    serving.abort();
    match answer {
        Ok(code) => code.ok_or_else(|| Failure::new(Exit::NotAuthenticated, "cancelled in the browser")),
        Err(_) => Err(Failure::new(Exit::NotAuthenticated, "no browser has confirmed within five minutes")),
    }
}

/// Waits until the user pastes the address of this sign-in. Returns `None` if stdin can't be read.
async fn pasted_code(state: String, out: Out) -> Option<Callback> {
    loop {
        let line = next_line().await?;
        match callback_in(&line) {
            Some(callback) if callback.state == state => return Some(callback),
            Some(_) => out.warn("That address belongs to another sign-in."),
            None if line.trim().is_empty() => {}
            None => out.warn(
                "Paste the whole address that the browser shows after you confirm. It has `127.0.0.1`.",
            ),
        }
    }
}

/// Reads only the query, because browsers may leave the scheme out of a copied address. The address is never opened.
fn callback_in(line: &str) -> Option<Callback> {
    let (_, rest) = line.split_once('?')?;
    let query = rest.split(|c: char| c.is_whitespace() || c.is_control() || "#\"'>".contains(c)).next()?;
    let uri: Uri = format!("/?{query}").parse().ok()?;
    Query::try_from_uri(&uri).ok().map(|Query(callback)| callback)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_read_as_people_paste_it() {
        for line in [
            "http://127.0.0.1:4711/?state=s&code=c",
            "  127.0.0.1:4711/?state=s&code=c \r",
            "'http://localhost:4711/?code=c&state=s'",
            "<http://127.0.0.1:4711/?state=s&code=c#>",
            "\u{1b}[200~http://127.0.0.1:4711/?state=s&code=c\u{1b}[201~",
        ] {
            let callback = callback_in(line).unwrap();
            assert_eq!((callback.state.as_str(), callback.code), ("s", Some(Secret::new("c"))), "{line}");
        }
        assert!(callback_in("http://127.0.0.1:4711/?state=s").unwrap().code.is_none());
        for line in ["", "yes", "https://charter.example/#/terminal?port=4711&challenge=s"] {
            assert!(callback_in(line).is_none(), "{line}");
        }
    }
}
