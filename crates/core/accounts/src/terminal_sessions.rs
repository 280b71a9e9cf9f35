//! The session that the command line gets from a browser, with PKCE (RFC 7636).
//!
//! It can do nothing that the browser's session could not: it has the same beginning, the same end and the same proof.
//! It can be ended by itself, so an open browser is not enough to get it.

use crate::{
    accounts::Accounts,
    authenticate::{AuthError, Authenticated},
    error::IdentityError,
    secret::{SESSION_PREFIX, SecretText, hash_of, new_secret},
    sign_in::{SignInError, with_short_user_agent},
    sign_in_records::entry::SignInOutcome,
    signed_in::SignedIn,
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_commands::{Code, Refusal};
use charter_engine::{Credential, CredentialCheck};
use charter_events::{SessionId, Timestamp};
use charter_store::{CredentialRow, SignInOrigin};

/// A proof for the command line has to stay fresh for this long, so that the user can type their next command.
const PROOF_SECONDS_LEFT_MIN: u32 = 240;

impl Accounts {
    /// Refuses a caller who may not sign the command line in now.
    ///
    /// # Errors
    /// [`IdentityError::NoSession`] for a token; `insufficient_user_authentication`.
    pub fn require_may_sign_in_terminal(
        &self,
        auth: &Authenticated,
        needs_proof: bool,
    ) -> Result<(), IdentityError> {
        let Credential::Session(_) = auth.credential else { return Err(IdentityError::NoSession) };
        let check = CredentialCheck::from(auth);
        let is_sufficient = if needs_proof {
            check.has_fresh_proof(self.engine.now().plus_seconds(PROOF_SECONDS_LEFT_MIN))
        } else {
            !self.is_old_session(&check)
        };
        if is_sufficient {
            return Ok(());
        }
        let detail = "you need a fresh proof of who you are to sign the command line in";
        Err(Refusal::new(Code::InsufficientUserAuthentication, detail).into())
    }

    /// Issues a code for the program that knows the verifier of this challenge. Call
    /// [`Self::require_may_sign_in_terminal`] first.
    ///
    /// # Errors
    /// [`SignInError`].
    pub async fn issue_terminal_code(
        &self,
        auth: &Authenticated,
        challenge: &str,
    ) -> Result<SecretText, SignInError> {
        self.end_surplus_sessions(auth.user).await?;
        self.issue_session_code(auth, recipient(challenge)).await
    }

    /// Exchanges a code for a session. Of `client`, only the address and the user agent count.
    ///
    /// # Errors
    /// [`AuthError`], if the code is unknown, spent or expired, its session has ended, or the verifier is wrong.
    pub async fn redeem_terminal_code(
        &self,
        code: &str,
        verifier: &str,
        client: SignInOrigin,
    ) -> Result<SignedIn, AuthError> {
        // Another server may have just ended the browser's session.
        if !self.engine.sync().await {
            return Err(AuthError::Unavailable);
        }
        let challenge = URL_SAFE_NO_PAD.encode(hash_of(verifier));
        let code =
            self.open_session_code(code, Some(recipient(&challenge))).await?.ok_or(AuthError::Unknown)?;
        let browser = &*code.session.row;
        let must_change_password =
            self.must_change_password(browser).await.map_err(|_| AuthError::Unavailable)?;
        let origin = with_short_user_agent(SignInOrigin {
            method: browser.origin.as_ref().map_or(client.method, |origin| origin.method),
            proved_at: browser.origin.as_ref().and_then(|origin| origin.proved_at),
            ..client
        });
        let row = CredentialRow {
            origin: Some(origin.clone()),
            last_used: Some(self.engine.now()),
            ..browser.clone()
        };
        let (secret, hash) = new_secret(SESSION_PREFIX).ok_or(AuthError::Unavailable)?;
        self.exchange_session_code(&code, hash, row).await?;
        self.record_sign_in(Some(browser.user), origin, SignInOutcome::Accepted, None, None);
        Ok(SignedIn {
            secret,
            session: SessionId::new(code.row.id),
            user: browser.user,
            expires_at: browser.expires_at.unwrap_or(Timestamp::MAX),
            must_change_password,
        })
    }
}

/// No recipient at a gateway has this form, so an application can't turn its code into a session.
fn recipient(challenge: &str) -> [u8; 32] {
    hash_of(&format!("terminal {challenge}"))
}
