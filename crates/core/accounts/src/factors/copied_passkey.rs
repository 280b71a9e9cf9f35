//! A passkey whose counter has gone back may have been copied (WebAuthn, 6.1.1). Its user has to learn of that.

use super::{
    passkeys::PasskeyProof,
    records::{FactorSecret, SingleUse, StoredFactor, UserRecords},
};
use crate::{
    accounts::Accounts,
    error::IdentityError,
    notices::{Notice, QueueShare},
};

impl Accounts {
    /// Logs each such signature. The first is also kept with the factor, and mailed to the user.
    pub(super) async fn report_copied_passkey(
        &self,
        records: &UserRecords<'_>,
        factors: Vec<StoredFactor>,
        proof: &PasskeyProof,
    ) -> Result<(), IdentityError> {
        let has_signed = |factor: &StoredFactor| match &factor.secret {
            FactorSecret::Passkey(passkey) => proof.is_by(passkey),
            FactorSecret::Code(_) | FactorSecret::RecoveryCodes(_) => false,
        };
        let Some(mut factor) = factors.into_iter().find(has_signed) else { return Ok(()) };
        let user = records.user;
        tracing::warn!(%user, factor = %factor.id, "the counter of a passkey went back, so it may have been copied");
        if factor.counter_went_back_at.is_some() {
            return Ok(());
        }
        factor.counter_went_back_at = Some(records.now);
        if records.spend(SingleUse::Challenge(proof.challenge_id), vec![records.put_factor(&factor)?]).await?
        {
            let text = "One of your passkeys was just refused, because it counts fewer uses than it did before. That \
                happens when a copy of the passkey exists.\n\nThe list of your second factors marks the passkey. \
                Add a new passkey, remove the marked passkey, and change your password.\n";
            let subject = "Your passkey may have been copied".to_owned();
            let notice = Notice { recipients: vec![user], subject, text: text.to_owned() };
            self.notify(notice, QueueShare::AlarmAbout(user)).await;
        }
        Ok(())
    }
}
