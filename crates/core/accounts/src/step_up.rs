//! A signed-in user proves again who they are, with the strongest that their account has. The session is replaced, so
//! that a copy of its secret gains nothing by the proof.

use crate::{
    accounts::Accounts,
    authenticate::Authenticated,
    error::{IdentityError, no_randomness},
    factors::{FactorProof, ProofOptions},
    secret::{SESSION_PREFIX, SecretText, new_secret},
    signed_in::SignedIn,
};
use charter_commands::{EndSession, ProofDemand};
use charter_engine::{
    CommandError, Credential, CredentialCheck, NewCredential, Receipt, Request, RequestMeta,
};
use charter_events::{SessionId, Timestamp, UserId};
use charter_store::{CredentialRef, CredentialRow, SecretWrite, SignInMethod, SignInOrigin};
use uuid::Uuid;

/// What a signed-in user shows to prove who they are.
#[derive(Debug, Clone)]
pub enum Proof {
    /// It counts only for an account without factors.
    Password(SecretText),
    Factor(FactorProof),
}

/// A session with a fresh proof, which is to replace another one.
pub(crate) struct Replacement {
    old: SessionId,
    secret: SecretText,
    must_change_password: bool,
    pub(crate) credential: NewCredential,
}

impl Replacement {
    pub(crate) fn remove_old(&self) -> SecretWrite {
        SecretWrite::RemoveCredential(CredentialRef::Id(self.old.as_uuid()))
    }
}

impl Accounts {
    /// Refuses a step that is no command, or that has an effect before its command, if the operator demands a fresh
    /// proof for it and the caller has none.
    ///
    /// # Errors
    /// `insufficient_user_authentication`.
    pub fn require_proof(&self, auth: &Authenticated, demand: ProofDemand) -> Result<(), IdentityError> {
        let is_demanded = self.engine.config().limits.proof_demands.contains(&demand);
        if is_demanded && !CredentialCheck::from(auth).has_fresh_proof(self.engine.now()) {
            return Err(demand.refusal().into());
        }
        Ok(())
    }

    /// Returns the ways in which the caller can step up.
    ///
    /// # Errors
    /// [`IdentityError::NoSession`] for a token; other [`IdentityError`]s.
    pub async fn step_up_options(&self, auth: &Authenticated) -> Result<ProofOptions, IdentityError> {
        session_of(auth)?;
        if self.engine.policy().has_factor(auth.user) {
            return self.factor_options(auth.user).await;
        }
        Ok(self.first_factors(auth.user).await)
    }

    /// Returns whether a user can sign in with a password, and at the identity provider.
    pub(crate) async fn first_factors(&self, user: UserId) -> ProofOptions {
        let policy = self.engine.policy();
        let may_use_password = self.may_use_password(&policy, user).await;
        let user = policy.user(user);
        let has_identity =
            user.as_ref().and_then(|user| user.profile).is_some_and(|profile| profile.identity.is_some());
        ProofOptions {
            password: may_use_password && user.is_some_and(|user| user.has_password),
            provider: has_identity && self.config.oidc_issuer.is_some(),
            ..ProofOptions::default()
        }
    }

    /// Verifies a proof, and replaces the caller's session by one that has it.
    ///
    /// # Errors
    /// [`IdentityError::WrongProof`], [`IdentityError::NoSession`], and other [`IdentityError`]s.
    pub async fn step_up(
        &self,
        auth: &Authenticated,
        proof: &Proof,
        meta: RequestMeta,
    ) -> Result<SignedIn, IdentityError> {
        let session = session_of(auth)?;
        // A factor that another server has just added or removed counts here at once.
        if !self.engine.sync().await {
            return Err(CommandError::Unavailable { reason: "the database can't be reached" }.into());
        }
        match proof {
            Proof::Factor(proof) => self.verify_factor(auth.user, proof).await?,
            Proof::Password(_) if self.engine.policy().has_factor(auth.user) => {
                return Err(IdentityError::WrongProof);
            }
            Proof::Password(password) => match self.require_password(auth.user, password).await {
                Err(IdentityError::WrongSecret { .. }) => return Err(IdentityError::WrongProof),
                checked => checked?,
            },
        }
        let replacement = self.proved_session(auth).await?;
        let command =
            EndSession { session, user: auth.user, expires_at: auth.expires_at.unwrap_or(Timestamp::MAX) };
        let request = Request {
            secrets: vec![replacement.remove_old()],
            credential: Some(replacement.credential.clone()),
            returns_secret: true,
            ..Request::new(auth.caller.clone(), command.into(), meta.with_credential_check(auth))
        };
        let receipt = self.engine.submit(request).await?;
        Ok(self.begin_replacement(replacement, &receipt))
    }

    /// Prepares the session that follows the caller's. It ends when that would have.
    pub(crate) async fn proved_session(&self, auth: &Authenticated) -> Result<Replacement, IdentityError> {
        let old = session_of(auth)?;
        let (secret, hash) = new_secret(SESSION_PREFIX).ok_or_else(no_randomness)?;
        let now = self.engine.now();
        let unknown =
            SignInOrigin { method: SignInMethod::Password, address: None, user_agent: None, proved_at: None };
        let origin = SignInOrigin { proved_at: Some(now), ..auth.row.origin.clone().unwrap_or(unknown) };
        let row = CredentialRow {
            id: Uuid::now_v7(),
            created_at: now,
            last_used: Some(now),
            origin: Some(origin),
            ..(*auth.row).clone()
        };
        let must_change_password = self.must_change_password(&row).await?;
        Ok(Replacement { old, secret, must_change_password, credential: NewCredential { hash, row } })
    }

    /// Returns the session that a command has stored.
    pub(crate) fn begin_replacement(&self, replacement: Replacement, receipt: &Receipt) -> SignedIn {
        let NewCredential { hash, row } = replacement.credential;
        let signed_in = SignedIn {
            secret: replacement.secret,
            session: SessionId::new(row.id),
            user: row.user,
            expires_at: row.expires_at.unwrap_or(Timestamp::MAX),
            must_change_password: replacement.must_change_password,
        };
        self.cache_credential(&hash, CredentialRow { created_at_version: receipt.last, ..row });
        signed_in
    }
}

const fn session_of(auth: &Authenticated) -> Result<SessionId, IdentityError> {
    match auth.credential {
        Credential::Session(session) => Ok(session),
        Credential::Token(_) => Err(IdentityError::NoSession),
    }
}
