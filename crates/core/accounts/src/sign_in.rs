//! Sign-in with a password, or with an identity that a provider has just verified. The error never says what was wrong,
//! and a password takes the same work whatever is wrong.

use crate::{
    accounts::Accounts,
    attempt_limiter::Attempt,
    config::PasswordUsers,
    error::IdentityError,
    factors::{FactorProof, ProofOptions},
    passwords::{self, Busy, RemainingUses},
    secret::{SESSION_PREFIX, SecretText, hash_of, new_secret},
    signed_in::SignedIn,
};
use charter_commands::{EndSession, FRESH_PROOF_SECONDS};
use charter_engine::{ClientKey, RequestMeta};
use charter_events::{Identity, SessionId, Timestamp, UserId, UserKind, Via, unicode::comparable};
use charter_policy::{Caller, Policy};
use charter_store::{
    CredentialKind, CredentialRow, PasswordHash, SecretWrite, SignInMethod, SignInOrigin, StoreError,
    USER_AGENT_BYTES_MAX, causes,
};
use std::sync::Arc;
use uuid::Uuid;

/// The least age of a proof that lacks the user's second factor. It has a minute to spare for the servers' clocks.
const AGE_WITHOUT_FACTOR_MICROS: i64 = (FRESH_PROOF_SECONDS as i64 + 60) * 1_000_000;

/// How many sessions a user may have. A further one ends the oldest.
const SESSIONS_PER_USER_MAX: usize = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SignInError {
    /// The name or the password is wrong, or the account is not active. The client does not learn which (401).
    #[error("the name or password is wrong, or the account is not active")]
    Refused,
    /// No user of this installation has a password (409).
    #[error("this installation has no passwords: sign in with the identity provider")]
    PasswordsOff,
    /// The password is right, but another user set it, so it was valid for one sign-in, which has happened (401).
    #[error(
        "another user set this password, and it worked for one sign-in only: ask an administrator for a new one, or \
         for a link to choose your own"
    )]
    PasswordUsedUp,
    /// The password is right, and the user has a second factor (401).
    #[error(
        "this account has a second factor: sign in with a one-time code, a passkey or a recovery code too"
    )]
    SecondFactorRequired,
    /// The password is right, and the proof of the second factor is not (401).
    #[error("this proof is wrong, has expired or was used before")]
    WrongProof,
    /// There were too many attempts at the name, from the address, or overall (429).
    #[error("too many attempts: wait a while, then try again")]
    TooManyAttempts {
        /// Seconds until the next attempt is allowed.
        retry_after_seconds: u64,
    },
    /// The store is unreachable, or the system provides no random numbers (503).
    #[error("sign-in does not work now: try again later")]
    Unavailable,
}

impl From<StoreError> for SignInError {
    fn from(error: StoreError) -> Self {
        tracing::error!(error = %causes(&error), "a sign-in failed");
        Self::Unavailable
    }
}

impl From<IdentityError> for SignInError {
    fn from(error: IdentityError) -> Self {
        match error {
            IdentityError::WrongProof | IdentityError::PasskeysUnavailable => Self::WrongProof,
            IdentityError::TooManyAttempts { retry_after_seconds } => {
                Self::TooManyAttempts { retry_after_seconds }
            }
            error => {
                tracing::error!(error = %causes(&error), "a second factor can't be checked");
                Self::Unavailable
            }
        }
    }
}

impl From<Busy> for SignInError {
    fn from(Busy: Busy) -> Self {
        Self::TooManyAttempts { retry_after_seconds: 1 }
    }
}

/// A password that was right.
struct CheckedPassword {
    /// The policy from before it was read.
    policy: Arc<Policy>,
    user: UserId,
    /// Its stored hash, if it works for one sign-in.
    temporary: Option<PasswordHash>,
    /// It still counts against the limits.
    attempt: Attempt,
}

/// Truncates the user agent to the length that the store holds.
pub(crate) fn with_short_user_agent(mut origin: SignInOrigin) -> SignInOrigin {
    if let Some(text) = &mut origin.user_agent {
        text.truncate(text.floor_char_boundary(USER_AGENT_BYTES_MAX));
    }
    origin
}

/// A temporary password stops working with the account of the user who set it, because that user knows it.
fn has_password_from_leaver(policy: &Policy, user: UserId) -> bool {
    let setter = policy.password_set_by(user).and_then(|setter| policy.user(setter));
    setter.is_some_and(|setter| !setter.is_active())
}

impl Accounts {
    /// Begins a session for a user who gives their name and password.
    ///
    /// # Errors
    /// [`SignInError`].
    pub async fn sign_in(&self, name: &str, password: SecretText) -> Result<SignedIn, SignInError> {
        self.sign_in_from(None, name, password).await
    }

    /// Like [`Self::sign_in`], with the origin of the session, which is shown to its user. Guesses from elsewhere can't
    /// lock out a name at an address that it recently signed in from.
    ///
    /// # Errors
    /// [`SignInError`].
    pub async fn sign_in_from(
        &self,
        origin: Option<SignInOrigin>,
        name: &str,
        password: SecretText,
    ) -> Result<SignedIn, SignInError> {
        self.sign_in_with_proof(origin, name, password, None).await
    }

    /// Like [`Self::sign_in_from`], with the proof that a user with a second factor needs.
    ///
    /// # Errors
    /// [`SignInError`].
    pub async fn sign_in_with_proof(
        &self,
        origin: Option<SignInOrigin>,
        name: &str,
        password: SecretText,
        proof: Option<&FactorProof>,
    ) -> Result<SignedIn, SignInError> {
        let from = ClientKey::address(origin.as_ref().and_then(|origin| origin.address));
        let CheckedPassword { policy, user, temporary, attempt } =
            self.check_password(from, name, password).await?;
        if policy.has_factor(user) {
            let Some(proof) = proof else {
                self.sign_in_limiter.give_back(&attempt);
                return Err(SignInError::SecondFactorRequired);
            };
            self.verify_factor(user, proof).await?;
        }
        self.sign_in_limiter.succeeded(&attempt, self.engine.time());
        let origin = origin.map(|origin| SignInOrigin { proved_at: Some(self.engine.now()), ..origin });
        self.begin_session(&policy, user, temporary, origin).await
    }

    /// Returns the proofs with which a user can complete their sign-in, if their password is right.
    ///
    /// # Errors
    /// [`SignInError`].
    pub async fn sign_in_options(
        &self,
        from: ClientKey,
        name: &str,
        password: SecretText,
    ) -> Result<ProofOptions, SignInError> {
        let checked = self.check_password(from, name, password).await?;
        self.sign_in_limiter.give_back(&checked.attempt);
        Ok(self.factor_options(checked.user).await?)
    }

    async fn check_password(
        &self,
        from: ClientKey,
        name: &str,
        password: SecretText,
    ) -> Result<CheckedPassword, SignInError> {
        if *self.password_users() == PasswordUsers::None {
            return Err(SignInError::PasswordsOff);
        }
        let limiter = &self.sign_in_limiter;
        let name_tag = self.profile_cipher.purpose_tag("sign-in", &comparable(name));
        let attempt = limiter
            .attempt(name_tag.as_bytes(), from, self.engine.time())
            .map_err(|retry_after_seconds| SignInError::TooManyAttempts { retry_after_seconds })?;
        // Users that another server has just created, and passwords that it has just changed, are effective here at
        // once. This happens for unknown names too, so that it takes the same time.
        if !self.engine.sync().await {
            return Err(SignInError::Unavailable);
        }
        // The policy is read before the password: a password that is changed meanwhile ends the session at once.
        let policy = self.engine.policy();
        let user = self.user_by_login(&policy, name).filter(|user| !has_password_from_leaver(&policy, *user));
        // The store is read for unknown names too, so that it takes the same time.
        let hash = self.store.password(user.unwrap_or(UserId::UNKNOWN)).await?;
        let hash = hash.filter(|_| user.is_some());
        let matches = self.passwords.matches(from, &password, hash.clone()).await;
        // A password that was not compared does not count as an attempt.
        let matches = matches.inspect_err(|_| limiter.give_back(&attempt))?;
        let (user, hash) = user.zip(hash).filter(|_| matches).ok_or(SignInError::Refused)?;
        // This reads the user's names, so it comes last. Otherwise its time would show that the account exists.
        if !self.may_use_password(&policy, user).await {
            return Err(SignInError::Refused);
        }
        let temporary = match passwords::remaining_uses(&hash) {
            RemainingUses::Unlimited => None,
            RemainingUses::Once => Some(hash),
            // This counts as an attempt: the user who set the password knows it too.
            RemainingUses::UsedUp => return Err(SignInError::PasswordUsedUp),
        };
        Ok(CheckedPassword { policy, user, temporary, attempt })
    }

    /// Whether a session began with a temporary password, which its user has not replaced yet.
    pub(crate) async fn must_change_password(&self, session: &CredentialRow) -> Result<bool, StoreError> {
        if session.origin.as_ref().is_some_and(|origin| origin.method != SignInMethod::Password) {
            return Ok(false);
        }
        let hash = self.store.password(session.user).await?;
        Ok(hash.is_some_and(|hash| passwords::remaining_uses(&hash) == RemainingUses::UsedUp))
    }

    /// Begins a session for the user who is linked to an identity. Only its issuer and subject count. The error is the
    /// same whether no user is linked or their account is not active.
    ///
    /// The caller must have just verified the provider's proof of the identity; nothing is verified here.
    ///
    /// # Errors
    /// [`SignInError`].
    pub async fn sign_in_with_identity(&self, identity: &Identity) -> Result<SignedIn, SignInError> {
        self.sign_in_with_identity_from(None, identity).await
    }

    /// Like [`Self::sign_in_with_identity`], with the origin of the session, which is shown to its user.
    ///
    /// # Errors
    /// [`SignInError`].
    pub async fn sign_in_with_identity_from(
        &self,
        origin: Option<SignInOrigin>,
        identity: &Identity,
    ) -> Result<SignedIn, SignInError> {
        // Nothing is guessed and nothing is hashed here, so these attempts are not counted with those at passwords,
        // which any client can make.
        if !self.engine.sync().await {
            return Err(SignInError::Unavailable);
        }
        // The session begins at this version, so unlinking the identity meanwhile ends it at once.
        let policy = self.engine.policy();
        // A service's identity counts only at gateways, so a service gets no session.
        let may_sign_in = |user: &UserId| {
            policy.user(*user).is_some_and(|user| user.is_active() && user.kind == UserKind::Person)
        };
        let user =
            self.user_by_identity(&policy, identity).filter(may_sign_in).ok_or(SignInError::Refused)?;
        // The provider does not know Charter's own factors. So for a user who has a factor, its sign-in counts as too
        // old for a step-up, but may still be recent.
        let age_micros_min = if policy.has_factor(user) { AGE_WITHOUT_FACTOR_MICROS } else { 0 };
        let latest = self.engine.now().saturating_add_micros(-age_micros_min);
        let origin = origin
            .map(|origin| SignInOrigin { proved_at: origin.proved_at.map(|at| at.min(latest)), ..origin });
        self.begin_session(&policy, user, None, origin).await
    }

    /// Begins a session for a person of a demo. Nothing is verified, so no other installation may call this.
    ///
    /// # Errors
    /// [`SignInError`].
    pub async fn sign_in_visitor_of_demo(
        &self,
        origin: SignInOrigin,
        name: &str,
    ) -> Result<SignedIn, SignInError> {
        let policy = self.engine.policy();
        let user = self.resolve_user(&policy, name).and_then(|user| policy.user(user));
        let person = user
            .filter(|user| user.is_active() && user.kind == UserKind::Person)
            .ok_or(SignInError::Refused)?
            .id;
        self.begin_session(
            &policy,
            person,
            None,
            Some(SignInOrigin { proved_at: Some(self.engine.now()), ..origin }),
        )
        .await
    }

    /// Finds an active user by username or login name, in any case, who has a password that `password_users` allows.
    pub(crate) fn user_by_login(&self, policy: &Policy, name: &str) -> Option<UserId> {
        let (user, ..) = self
            .users_by_spelling(policy, name)
            .find(|(_, names, tag)| names.username == *tag || names.login_name == Some(*tag))?;
        let user = policy.user(user)?;
        let has_password = user.has_password && !policy.has_untrusted_password(user.id, self.engine.now());
        (user.is_active() && has_password && self.is_allowed_a_password(policy, &user)).then_some(user.id)
    }

    /// Begins a session. `temporary` is the stored hash of the temporary password that it uses up.
    async fn begin_session(
        &self,
        policy: &Policy,
        user: UserId,
        temporary: Option<PasswordHash>,
        origin: Option<SignInOrigin>,
    ) -> Result<SignedIn, SignInError> {
        let (secret, hash) = new_secret(SESSION_PREFIX).ok_or(SignInError::Unavailable)?;
        let now = self.engine.now();
        let duration_micros = i64::try_from(self.config.session_duration.as_micros()).unwrap_or(i64::MAX);
        let row = CredentialRow {
            kind: CredentialKind::Session,
            id: temporary.as_ref().map_or_else(Uuid::now_v7, id_of_only_session),
            user,
            created_at: now,
            expires_at: Some(now.saturating_add_micros(duration_micros)),
            created_at_version: policy.version(),
            last_used: None,
            origin: origin.map(with_short_user_agent),
            recipient_tag: None,
        };
        self.end_surplus_sessions(user).await?;
        let must_change_password = temporary.is_some();
        let mut writes = vec![SecretWrite::PutCredential { hash: hash.clone(), row: row.clone() }];
        writes.extend(temporary.map(|old| {
            let new = passwords::mark_used(&old);
            SecretWrite::ReplacePassword { user, old, new }
        }));
        match self.store.write_secrets(&writes).await {
            Err(StoreError::Refused(_)) if must_change_password => return Err(SignInError::PasswordUsedUp),
            written => written?,
        }
        let signed_in = SignedIn {
            secret,
            session: SessionId::new(row.id),
            user,
            expires_at: row.expires_at.unwrap_or(Timestamp::MAX),
            must_change_password,
        };
        self.cache_credential(&hash, row);
        Ok(signed_in)
    }

    /// Ends a user's oldest sessions, on every server, when they have as many as allowed.
    pub(crate) async fn end_surplus_sessions(&self, user: UserId) -> Result<(), SignInError> {
        let sessions = self.store.sessions_of(user).await?;
        if sessions.len() >= SESSIONS_PER_USER_MAX {
            let tag = self.profile_cipher.purpose_tag("surplus", &user.to_string());
            let attempt =
                self.surplus_session_limiter.attempt_by_identified(tag.as_bytes(), self.engine.time());
            attempt.map_err(|retry_after_seconds| SignInError::TooManyAttempts { retry_after_seconds })?;
        }
        for row in sessions.into_iter().skip(SESSIONS_PER_USER_MAX - 1) {
            let expires_at = row.expires_at.unwrap_or(Timestamp::MAX);
            let command = EndSession { session: SessionId::new(row.id), user, expires_at };
            let ended = self.end_session_with(Caller::of(user), command, RequestMeta::new(Via::System)).await;
            ended.map_err(|error| {
                tracing::error!(error = %causes(&error), "the oldest session can't be ended");
                SignInError::Unavailable
            })?;
        }
        Ok(())
    }
}

/// The id of the only session that a temporary password can begin. A second one, at the same time or on another server,
/// would have the same id, which the store refuses.
fn id_of_only_session(hash: &PasswordHash) -> Uuid {
    let [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, ..] = hash_of(hash.expose());
    uuid::Builder::from_custom_bytes([a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]).into_uuid()
}
