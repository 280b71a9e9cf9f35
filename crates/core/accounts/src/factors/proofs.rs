//! Verifies that a user holds one of their factors. Each proof works once.

use super::{
    codes::Code,
    passkeys::{PasskeyChallenge, PasskeyProof},
    records::{Challenge, FactorSecret, SingleUse, StoredFactor, UserRecords, passkeys},
};
use crate::{accounts::Accounts, error::IdentityError, secret::SecretText};
use charter_engine::CommandError;
use charter_events::UserId;
use charter_store::{RecordKind, SecretWrite};
use uuid::Uuid;
use webauthn_rs::prelude::WebauthnError;

/// How many wrong one-time codes a user has in a period, on all servers together.
const GUESSES_MAX: u32 = 10;
const GUESS_PERIOD_SECONDS: i64 = 15 * 60;

/// What a user shows to prove that they hold a factor.
#[derive(Debug, Clone)]
pub enum FactorProof {
    /// A one-time code or a recovery code.
    Code(SecretText),
    Passkey(PasskeyProof),
}

/// The ways in which a user can prove who they are.
#[derive(Debug, Clone, Default)]
pub struct ProofOptions {
    pub password: bool,
    /// A new sign-in at the identity provider.
    pub provider: bool,
    pub code: bool,
    pub recovery_code: bool,
    pub passkey: Option<PasskeyChallenge>,
}

impl Accounts {
    /// Returns the proofs that a user's factors can give, with a new challenge for their passkeys.
    pub(crate) async fn factor_options(&self, user: UserId) -> Result<ProofOptions, IdentityError> {
        let records = self.records_of(user).await?;
        let factors = records.factors().await?;
        let mut options = ProofOptions::default();
        for factor in &factors {
            match &factor.secret {
                FactorSecret::Code(_) => options.code = true,
                FactorSecret::RecoveryCodes(hashes) => {
                    options.recovery_code = records.unspent_codes(factor.id, hashes).await? > 0;
                }
                FactorSecret::Passkey(_) => {}
            }
        }
        let known = passkeys(&factors);
        if let Some(party) = self.relying_party().filter(|_| !known.is_empty()) {
            let id = Uuid::now_v7();
            let started = party.challenge(id, &known).map_err(unavailable)?;
            records.store_challenge(id, &Challenge::Signature(Box::new(started.state))).await?;
            options.passkey = Some(started.for_browser);
        }
        Ok(options)
    }

    /// Verifies a proof, and spends it.
    pub(crate) async fn verify_factor(&self, user: UserId, proof: &FactorProof) -> Result<(), IdentityError> {
        let records = self.records_of(user).await?;
        let factors = records.factors().await?;
        let is_proved = match proof {
            FactorProof::Code(typed) => match Code::parse(typed) {
                Some(code) => spend_code(&records, &factors, &code).await?,
                None => spend_recovery_code(&records, &factors, typed).await?,
            },
            FactorProof::Passkey(proof) => self.spend_signature(&records, factors, proof).await?,
        };
        if is_proved { Ok(()) } else { Err(IdentityError::WrongProof) }
    }

    async fn spend_signature(
        &self,
        records: &UserRecords<'_>,
        factors: Vec<StoredFactor>,
        proof: &PasskeyProof,
    ) -> Result<bool, IdentityError> {
        let party = self.relying_party().ok_or(IdentityError::PasskeysUnavailable)?;
        let Some(Challenge::Signature(state)) = records.challenge(proof.challenge_id).await? else {
            return Ok(false);
        };
        let verified = party.verify(proof, &state).inspect_err(log_refusal);
        // The library looks at the counter only after it has verified the signature.
        if matches!(verified, Err(WebauthnError::CredentialPossibleCompromise)) {
            return self.report_copied_passkey(records, factors, proof).await.map(|()| false);
        }
        let Ok(result) = verified else { return Ok(false) };
        // The challenge names the passkeys of its time. One that was removed since is not found here.
        for mut factor in factors {
            let FactorSecret::Passkey(passkey) = &mut factor.secret else { continue };
            let Some(has_changed) = passkey.update_credential(&result) else { continue };
            let counter = has_changed.then(|| records.put_factor(&factor)).transpose()?;
            return Ok(records
                .spend(SingleUse::Challenge(proof.challenge_id), counter.into_iter().collect())
                .await?);
        }
        Ok(false)
    }
}

/// A guess is spent before the code is compared, so that requests at the same time get no more of them. A right code
/// gives it back.
async fn spend_code(
    records: &UserRecords<'_>,
    factors: &[StoredFactor],
    code: &Code,
) -> Result<bool, IdentityError> {
    let guess = spend_guess(records).await?;
    for factor in factors {
        let FactorSecret::Code(secret) = &factor.secret else { continue };
        let Some(step) = secret.step_of(code, records.now) else { continue };
        let give_back = SecretWrite::RemoveRecord { kind: RecordKind::Spent, id: guess.id() };
        return Ok(records.spend(SingleUse::Code { factor: factor.id, step }, vec![give_back]).await?);
    }
    Ok(false)
}

async fn spend_guess(records: &UserRecords<'_>) -> Result<SingleUse, IdentityError> {
    let seconds = records.now.as_micros() / 1_000_000;
    for number in 0..GUESSES_MAX {
        let guess = SingleUse::Guess { user: records.user, period: seconds / GUESS_PERIOD_SECONDS, number };
        if records.spend(guess, Vec::new()).await? {
            return Ok(guess);
        }
    }
    let retry_after_seconds = (GUESS_PERIOD_SECONDS - seconds % GUESS_PERIOD_SECONDS).unsigned_abs();
    Err(IdentityError::TooManyAttempts { retry_after_seconds })
}

async fn spend_recovery_code(
    records: &UserRecords<'_>,
    factors: &[StoredFactor],
    typed: &SecretText,
) -> Result<bool, IdentityError> {
    for factor in factors {
        let FactorSecret::RecoveryCodes(hashes) = &factor.secret else { continue };
        let Some(index) = hashes.position(typed) else { continue };
        return Ok(records.spend(SingleUse::RecoveryCode { factor: factor.id, index }, Vec::new()).await?);
    }
    Ok(false)
}

/// The client learns only that its proof is wrong. An operator with a wrong public URL needs the reason.
pub(super) fn log_refusal(error: &WebauthnError) {
    tracing::info!(%error, "a passkey was refused");
}

pub(super) fn unavailable(error: WebauthnError) -> IdentityError {
    tracing::error!(%error, "the challenge for a passkey can't be made");
    CommandError::Unavailable { reason: "the challenge for a passkey can't be made" }.into()
}
