//! Adds a factor in two steps: Charter makes a secret or a challenge, and the user shows that their device has it.
//! Until then it protects nothing and locks no one out.

use super::{
    codes::{Code, CodeSecret},
    list::FactorInfo,
    passkeys::{NewPasskey, PasskeyEnrolment},
    proofs::{log_refusal, unavailable},
    records::{Challenge, FactorSecret, SingleUse, StoredFactor, UserRecords, passkeys},
    recovery_codes::NewRecoveryCodes,
};
use crate::{
    accounts::Accounts,
    authenticate::Authenticated,
    codes,
    error::{IdentityError, no_randomness},
    secret::SecretText,
    signed_in::SignedIn,
};
use charter_commands::{AddFactor, own_factors_refusal};
use charter_engine::{CredentialCheck, Receipt, Request, RequestMeta};
use charter_events::{DisplayName, FactorId, FactorKind};
use charter_store::{RecordKind, SecretWrite};
use uuid::Uuid;

/// An enrolment that waits for the user's answer.
#[derive(Debug, Clone)]
pub struct Enrolment {
    pub id: Uuid,
    pub options: EnrolmentOptions,
}

/// What the user's device needs.
#[derive(Debug, Clone)]
pub enum EnrolmentOptions {
    Code(CodeEnrolment),
    Passkey(PasskeyEnrolment),
}

/// What an authenticator app needs.
#[derive(Debug, Clone)]
pub struct CodeEnrolment {
    /// The secret in base 32.
    pub secret: SecretText,
    /// The same with the names of installation and user, for a QR code.
    pub uri: SecretText,
}

/// What shows that the user's device has the new factor.
#[derive(Debug, Clone)]
pub enum EnrolmentAnswer {
    Code(SecretText),
    Passkey(NewPasskey),
}

#[derive(Debug, Clone)]
pub struct AddedFactor {
    pub receipt: Receipt,
    pub factor: FactorInfo,
    /// For the first factor. They are returned once.
    pub recovery_codes: Option<Vec<SecretText>>,
    /// For the first factor, which ends all sessions: the one that replaces the caller's.
    pub session: Option<SignedIn>,
}

#[derive(Debug, Clone)]
pub struct ReplacedCodes {
    pub receipt: Receipt,
    /// They are returned once.
    pub codes: Vec<SecretText>,
}

/// A new factor whose answer was right.
struct Confirmed {
    kind: FactorKind,
    secret: FactorSecret,
    /// Spends the answer.
    spent: Option<SecretWrite>,
}

/// New recovery codes, before they are stored.
struct PreparedCodes {
    id: FactorId,
    codes: Vec<SecretText>,
    write: SecretWrite,
}

impl Accounts {
    /// Begins to add a factor to the caller's account.
    ///
    /// # Errors
    /// `insufficient_user_authentication`; [`IdentityError::PasskeysUnavailable`]; other [`IdentityError`]s.
    pub async fn begin_enrolment(
        &self,
        auth: &Authenticated,
        kind: FactorKind,
    ) -> Result<Enrolment, IdentityError> {
        if !CredentialCheck::from(auth).has_fresh_proof(self.engine.now()) {
            return Err(own_factors_refusal().into());
        }
        let records = self.records_of(auth.user).await?;
        let profile = self.profile(auth.user).await;
        let name = profile.map_or_else(|| auth.user.to_string(), |profile| profile.username.to_string());
        let id = Uuid::now_v7();
        let options = match kind {
            FactorKind::Code => {
                let secret = CodeSecret::new().ok_or_else(no_randomness)?;
                let uri = secret.uri(&self.installation_name(), &name).ok_or(IdentityError::Invalid {
                    field: "kind",
                    code: codes::INVALID_VALUE,
                    detail: "an authenticator app can't show the name of this installation or user",
                })?;
                let options = CodeEnrolment { secret: secret.base32(), uri };
                records.store_challenge(id, &Challenge::NewCode(secret)).await?;
                EnrolmentOptions::Code(options)
            }
            FactorKind::Passkey => {
                let party = self.relying_party().ok_or(IdentityError::PasskeysUnavailable)?;
                let known = passkeys(&records.factors().await?);
                let started = party.begin_enrolment(auth.user, &name, &known).map_err(unavailable)?;
                records.store_challenge(id, &Challenge::NewPasskey(Box::new(started.state))).await?;
                EnrolmentOptions::Passkey(started.for_browser)
            }
            FactorKind::RecoveryCodes => {
                let detail = "must be `code` or `passkey`: recovery codes come with the first of those";
                return Err(IdentityError::Invalid { field: "kind", code: codes::INVALID_VALUE, detail });
            }
        };
        Ok(Enrolment { id, options })
    }

    /// Adds the factor of an enrolment.
    ///
    /// # Errors
    /// [`IdentityError::EnrolmentExpired`], [`IdentityError::WrongProof`], and other [`IdentityError`]s.
    pub async fn add_factor(
        &self,
        auth: &Authenticated,
        enrolment: Uuid,
        name: Option<DisplayName>,
        answer: &EnrolmentAnswer,
        meta: RequestMeta,
    ) -> Result<AddedFactor, IdentityError> {
        let records = self.records_of(auth.user).await?;
        let challenge = records.challenge(enrolment).await?.ok_or(IdentityError::EnrolmentExpired)?;
        // With the id of its enrolment, a factor is added once, however many requests race.
        let factor = FactorId::new(enrolment);
        let Confirmed { kind, secret, spent } = self.confirm(&records, factor, challenge, answer)?;
        let is_first = !self.engine.policy().has_factor(auth.user);
        let recovery = is_first.then(|| prepare_codes(&records)).transpose()?;
        let replacement = if is_first { Some(self.proved_session(auth).await?) } else { None };
        let mut secrets = vec![
            records.put_factor(&StoredFactor::new(factor, name.clone(), secret))?,
            SecretWrite::RemoveRecord { kind: RecordKind::Challenge, id: enrolment },
        ];
        secrets.extend(spent);
        secrets.extend(recovery.iter().map(|recovery| recovery.write.clone()));
        secrets.extend(replacement.iter().map(|replacement| replacement.remove_old()));
        let command =
            AddFactor { factor, kind, recovery_codes: recovery.as_ref().map(|recovery| recovery.id) };
        let request = Request {
            secrets,
            credential: replacement.as_ref().map(|replacement| replacement.credential.clone()),
            returns_secret: is_first,
            ..Request::new(auth.caller.clone(), command.into(), meta.with_credential_check(auth))
        };
        let receipt = self.engine.submit(request).await?;
        let policy = self.engine.policy();
        let logged = policy.factors_of(auth.user).iter().find(|known| known.id == factor);
        let added_at = logged.map_or(records.now, |known| known.added_at);
        Ok(AddedFactor {
            receipt,
            factor: FactorInfo {
                id: factor,
                kind,
                name,
                added_at,
                codes_left: None,
                is_unreadable: false,
                counter_went_back_at: None,
            },
            recovery_codes: recovery.map(|recovery| recovery.codes),
            session: replacement.map(|replacement| self.begin_replacement(replacement, &receipt)),
        })
    }

    /// Replaces the caller's recovery codes. The new ones are returned once.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn replace_recovery_codes(
        &self,
        auth: &Authenticated,
        meta: RequestMeta,
    ) -> Result<ReplacedCodes, IdentityError> {
        let PreparedCodes { id, codes, write } = prepare_codes(&self.records_of(auth.user).await?)?;
        let command = AddFactor { factor: id, kind: FactorKind::RecoveryCodes, recovery_codes: None };
        let request = Request::new(auth.caller.clone(), command.into(), meta.with_credential_check(auth));
        let receipt =
            self.engine.submit(Request { secrets: vec![write], returns_secret: true, ..request }).await?;
        Ok(ReplacedCodes { receipt, codes })
    }

    fn confirm(
        &self,
        records: &UserRecords<'_>,
        factor: FactorId,
        challenge: Challenge,
        answer: &EnrolmentAnswer,
    ) -> Result<Confirmed, IdentityError> {
        match (challenge, answer) {
            (Challenge::NewCode(secret), EnrolmentAnswer::Code(typed)) => {
                let step = Code::parse(typed).and_then(|code| secret.step_of(&code, records.now));
                let used = SingleUse::Code { factor, step: step.ok_or(IdentityError::WrongProof)? };
                let spent = Some(SecretWrite::PutRecord(records.spent(used)));
                Ok(Confirmed { kind: FactorKind::Code, secret: FactorSecret::Code(secret), spent })
            }
            (Challenge::NewPasskey(state), EnrolmentAnswer::Passkey(new)) => {
                let party = self.relying_party().ok_or(IdentityError::PasskeysUnavailable)?;
                let passkey = party.finish_enrolment(new, &state).inspect_err(log_refusal);
                let secret = FactorSecret::Passkey(Box::new(passkey.map_err(|_| IdentityError::WrongProof)?));
                Ok(Confirmed { kind: FactorKind::Passkey, secret, spent: None })
            }
            _ => Err(IdentityError::WrongProof),
        }
    }
}

fn prepare_codes(records: &UserRecords<'_>) -> Result<PreparedCodes, IdentityError> {
    let NewRecoveryCodes { codes, hashes } = NewRecoveryCodes::new().ok_or_else(no_randomness)?;
    let id = FactorId::new(Uuid::now_v7());
    let write = records.put_factor(&StoredFactor::new(id, None, FactorSecret::RecoveryCodes(hashes)))?;
    Ok(PreparedCodes { id, codes, write })
}
