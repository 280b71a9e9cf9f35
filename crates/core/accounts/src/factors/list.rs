//! Lists a user's factors, and says of whom the operator requires one.

use super::records::FactorSecret;
use crate::{
    accounts::Accounts, authenticate::Authenticated, config::FactorRequirement, error::IdentityError,
};
use charter_engine::Credential;
use charter_events::{DisplayName, FactorId, FactorKind, Timestamp, UserId};
use charter_policy::Policy;
use charter_store::SignInMethod;

/// A factor, as shown to its user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FactorInfo {
    pub id: FactorId,
    pub kind: FactorKind,
    pub name: Option<DisplayName>,
    pub added_at: Timestamp,
    /// For recovery codes: how many are not used yet.
    pub codes_left: Option<u32>,
    /// Whether its record is missing or damaged, so that it proves nothing.
    pub is_unreadable: bool,
    pub counter_went_back_at: Option<Timestamp>,
}

impl Accounts {
    /// A user's factors, the oldest first.
    ///
    /// # Errors
    /// When the store can't be read.
    pub async fn factors(&self, user: UserId) -> Result<Vec<FactorInfo>, IdentityError> {
        let policy = self.engine.policy();
        if !policy.has_factor(user) {
            return Ok(Vec::new());
        }
        let records = self.records_of(user).await?;
        let stored = records.factors().await?;
        let mut listed = Vec::new();
        for factor in policy.factors_of(user) {
            let record = stored.iter().find(|record| record.id == factor.id);
            let codes_left = match record.map(|record| &record.secret) {
                Some(FactorSecret::RecoveryCodes(hashes)) => {
                    Some(records.unspent_codes(factor.id, hashes).await?)
                }
                _ => None,
            };
            let name = record.and_then(|record| record.name.clone());
            listed.push(FactorInfo {
                id: factor.id,
                kind: factor.kind,
                name,
                added_at: factor.added_at,
                codes_left,
                is_unreadable: record.is_none(),
                counter_went_back_at: record.and_then(|record| record.counter_went_back_at),
            });
        }
        Ok(listed)
    }

    /// Whether users can add passkeys here.
    pub fn offers_passkeys(&self) -> bool {
        self.relying_party().is_some()
    }

    /// Of whom the operator requires a factor.
    pub fn factor_requirement(&self) -> Option<FactorRequirement> {
        self.config.require_factor
    }

    /// Whether the operator requires a factor of this user when they sign in with their password.
    pub fn requires_factor(&self, policy: &Policy, user: UserId) -> bool {
        let is_named = match self.config.require_factor {
            None => return false,
            Some(FactorRequirement::Everyone) => true,
            Some(FactorRequirement::Administrators) => policy.is_privileged(user, self.engine.now()),
        };
        is_named && policy.user(user).is_some_and(|user| user.has_password)
    }

    /// Whether a session can do nothing but add a factor. The first factor ends all sessions, so one that began without
    /// it never becomes a full one.
    pub fn must_add_factor(&self, auth: &Authenticated) -> bool {
        // Earlier builds did not record the method.
        let by_password =
            auth.row.origin.as_ref().is_none_or(|origin| origin.method == SignInMethod::Password);
        if self.config.require_factor.is_none()
            || !matches!(auth.credential, Credential::Session(_))
            || !by_password
        {
            return false;
        }
        let policy = self.engine.policy();
        !policy.has_factor(auth.user) && self.requires_factor(&policy, auth.user)
    }

    /// Counts the active administrators who can sign in with a password alone.
    pub async fn administrators_without_factor(&self, policy: &Policy) -> usize {
        let now = self.engine.now();
        let unprotected = policy
            .users()
            .filter(|user| user.is_active() && user.has_password && !policy.has_factor(user.id));
        let administrators: Vec<UserId> =
            unprotected.map(|user| user.id).filter(|user| policy.is_administrator(*user, now)).collect();
        let mut count = 0;
        for user in administrators {
            count += usize::from(self.may_use_password(policy, user).await);
        }
        count
    }
}
