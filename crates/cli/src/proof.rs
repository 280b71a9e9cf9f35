//! Asks users to prove who they are: by a code when they sign in, and again when the server demands a fresh proof.

mod answers;
pub(crate) mod browser;
pub(crate) mod device;
mod opener;
mod pasted;

pub(crate) use answers::{AnswerSource, CODE_VARIABLE};

use crate::{
    client::Client,
    contexts,
    exit::{Exit, Failure, Outcome},
    output::{Out, hide_progress},
};
use charter_api_types::{CurrentUser, Proof, ProofOptions, Secret, SessionStarted};
use charter_client::{Method, Prover, Proving};

/// How often a user at a terminal is asked. The server allows few wrong proofs.
const TRIES_MAX: usize = 3;

/// What the server asks of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Demand {
    /// A sign-in of the last ten minutes. An identity provider need not state its time.
    RecentSignIn,
    /// The proof of a step-up.
    FreshProof,
}

/// Asks for a proof that the options allow, and sends it. At a terminal a wrong one can be typed again.
pub(crate) async fn prove<Sent: Future<Output = Outcome<SessionStarted>>>(
    options: &ProofOptions,
    source: AnswerSource,
    out: Out,
    send: impl Fn(Proof) -> Sent,
) -> Outcome<SessionStarted> {
    let mut tries = 1;
    loop {
        let answer = source.read(options, out)?;
        match send(answer.proof).await {
            Err(failure) if answer.is_typed && failure.has_code("wrong_proof") && tries < TRIES_MAX => {
                out.warn(&format!("Try again: {}", failure.message));
                tries += 1;
            }
            result => return result,
        }
    }
}

/// Gives a fresh proof for the client's session, and returns the session that replaces it.
pub(crate) async fn step_up(
    client: &Client,
    demand: Demand,
    source: AnswerSource,
    out: Out,
) -> Outcome<SessionStarted> {
    let options: ProofOptions = client.send(Method::POST, "/session/step-up/challenge").await?.parse()?;
    if options.provider && !options.password {
        return step_up_at_provider(client, demand, source, out).await;
    }
    if options.passkey.is_some() && !options.code && source == AnswerSource::Terminal {
        return step_up_in_browser(client, demand, out).await;
    }
    let send = |proof: Proof| async move { client.post("/session/step-up", &proof).await?.parse() };
    prove(&options, source, out, send).await
}

async fn step_up_at_provider(
    client: &Client,
    demand: Demand,
    source: AnswerSource,
    out: Out,
) -> Outcome<SessionStarted> {
    let anonymous = Client::new(client.server().to_owned(), None, None)?;
    // Keycloak ignores the request for a new sign-in in this flow, and follows it in a browser. A provider may also
    // have this flow turned off for the client.
    let may_work_in_browser = |failure: &Failure| {
        let codes = ["no_proof_from_provider", "sign_in_too_weak", "no_device_flow", "oidc_unavailable"];
        codes.iter().any(|code| failure.has_code(code))
    };
    match replace_session_by(client, device::sign_in_again(&anonymous, demand, out), out).await {
        Err(failure) if may_work_in_browser(&failure) && source == AnswerSource::Terminal => {
            out.warn(&format!("That did not work: {}. The dashboard is another way.", failure.message));
            step_up_in_browser(client, demand, out).await
        }
        Err(failure) if may_work_in_browser(&failure) => {
            Err(failure.hint("you are still signed in. Try `charter account step-up --browser`"))
        }
        result => result,
    }
}

pub(crate) async fn step_up_in_browser(client: &Client, demand: Demand, out: Out) -> Outcome<SessionStarted> {
    let anonymous = Client::new(client.server().to_owned(), None, None)?;
    replace_session_by(client, browser::sign_in(&anonymous, demand, out), out).await
}

/// This is a new sign-in, and the browser may be signed in to another account than this program.
async fn replace_session_by(
    client: &Client,
    sign_in: impl Future<Output = Outcome<SessionStarted>>,
    out: Out,
) -> Outcome<SessionStarted> {
    let before: CurrentUser = client.get("/user/me", &[]).await?.parse()?;
    let started = sign_in.await?;
    if started.user.id != before.user.id {
        let other = Client::new(client.server().to_owned(), started.secret, None)?;
        other.send(Method::DELETE, "/session").await?;
        return Err(Failure::new(Exit::Denied, "you signed in as another user"));
    }
    if let Err(failure) = client.send(Method::DELETE, "/session").await {
        out.warn(&format!("warning: your earlier session continues: {}", failure.message));
    }
    Ok(started)
}

/// Steps up the session of a context in the middle of a command, by asking at the terminal.
#[derive(Debug)]
pub(crate) struct TerminalProver {
    pub(crate) context: String,
    pub(crate) server: String,
    pub(crate) out: Out,
}

impl TerminalProver {
    async fn replace_session(&self, secret: Secret, demand: Demand) -> Outcome<Option<Secret>> {
        let _hidden = hide_progress();
        self.out.warn(match demand {
            Demand::FreshProof => "This step needs a fresh proof of who you are.",
            Demand::RecentSignIn => "You signed in a while ago, so prove again who you are.",
        });
        let client = Client::new(self.server.clone(), Some(secret), None)?;
        let started = step_up(&client, demand, AnswerSource::Terminal, self.out).await?;
        contexts::save_session(&self.context, &self.server, &started).map_err(|failure| {
            failure.hint("your session was replaced: `charter login` signs you in again")
        })?;
        Ok(started.secret)
    }

    fn prove(&self, secret: Secret, demand: Demand) -> Proving<'_> {
        Box::pin(async move {
            self.replace_session(secret, demand).await.unwrap_or_else(|failure| {
                self.out.warn(&failure.describe());
                None
            })
        })
    }
}

impl Prover for TerminalProver {
    fn step_up(&self, secret: Secret) -> Proving<'_> {
        self.prove(secret, Demand::FreshProof)
    }

    fn sign_in_again(&self, secret: Secret) -> Proving<'_> {
        self.prove(secret, Demand::RecentSignIn)
    }
}
