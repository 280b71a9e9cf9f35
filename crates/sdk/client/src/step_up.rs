//! Giving a fresh proof when the server demands one. A step-up replaces the session, so all copies of a client share
//! its secret.

use charter_api_types::Secret;
use std::{future::Future, pin::Pin};
use tokio::sync::Mutex;

/// The secret of the session that has replaced the old one, or none if the user gave no proof.
pub type Proving<'a> = Pin<Box<dyn Future<Output = Option<Secret>> + Send + 'a>>;

/// Obtains a fresh proof from the user, for [`Client::with_session`](crate::Client::with_session).
pub trait Prover: Send + Sync {
    /// Steps up the session with this secret. It tells the user itself why that failed.
    fn step_up(&self, secret: Secret) -> Proving<'_>;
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
    pub(crate) async fn fresher_than(&self, refused: &Secret) -> Option<Secret> {
        let mut state = self.state.lock().await;
        if state.secret == *refused && !state.is_declined {
            match self.prover.step_up(refused.clone()).await {
                Some(secret) => state.secret = secret,
                None => state.is_declined = true,
            }
        }
        (state.secret != *refused).then(|| state.secret.clone())
    }
}
