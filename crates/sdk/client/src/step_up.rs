//! Giving a fresh proof when the server demands one. A step-up replaces the session, so all copies of a client share
//! its secret.

use crate::Error;
use charter_api_types::Secret;
use std::{future::Future, pin::Pin};
use tokio::sync::Mutex;

/// The secret of the session that has replaced the old one, or none if the user gave no proof.
pub type Proving<'a> = Pin<Box<dyn Future<Output = Option<Secret>> + Send + 'a>>;

/// Obtains a fresh proof from the user, for [`Client::with_session`](crate::Client::with_session).
pub trait Prover: Send + Sync {
    /// Steps up the session with this secret. It tells the user itself why that failed.
    fn step_up(&self, secret: Secret) -> Proving<'_>;

    /// Does the same after `recent_sign_in_required`. An identity provider need not state the time of that sign-in.
    fn sign_in_again(&self, secret: Secret) -> Proving<'_> {
        self.step_up(secret)
    }
}

/// What a refusal asks of a session.
#[derive(Clone, Copy)]
pub(crate) enum Demand {
    FreshProof,
    RecentSignIn,
}

impl Demand {
    pub(crate) fn of(error: &Error) -> Option<Self> {
        match error {
            Error::Refused(refusal) if refusal.needs_fresh_proof() => Some(Self::FreshProof),
            Error::Refused(refusal) if refusal.code() == Some("recent_sign_in_required") => {
                Some(Self::RecentSignIn)
            }
            _ => None,
        }
    }
}

pub(crate) struct Session {
    prover: Box<dyn Prover>,
    /// It is locked during a step-up, because the old secret may have ended already.
    state: Mutex<State>,
}

struct State {
    secret: Secret,
    /// A user who gave no proof is not asked again for each further request.
    is_declined: bool,
}

impl Session {
    pub(crate) fn new(secret: Secret, prover: Box<dyn Prover>) -> Self {
        Self { prover, state: Mutex::new(State { secret, is_declined: false }) }
    }

    pub(crate) async fn secret(&self) -> Secret {
        self.state.lock().await.secret.clone()
    }

    /// Returns a secret with a fresher proof than the refused one. Requests that are refused together share a step-up.
    pub(crate) async fn fresher_than(&self, refused: &Secret, demand: Demand) -> Option<Secret> {
        let mut state = self.state.lock().await;
        if state.secret == *refused && !state.is_declined {
            let proving = match demand {
                Demand::FreshProof => self.prover.step_up(refused.clone()),
                Demand::RecentSignIn => self.prover.sign_in_again(refused.clone()),
            };
            match proving.await {
                Some(secret) => state.secret = secret,
                None => state.is_declined = true,
            }
        }
        (state.secret != *refused).then(|| state.secret.clone())
    }
}
