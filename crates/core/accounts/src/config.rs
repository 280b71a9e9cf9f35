//! The configuration of sign-in, sessions, one-time links and e-mail.

use crate::mail_port::Mailer;
use charter_events::{InvalidName, Issuer, Slug};
use std::{str::FromStr, sync::Arc, time::Duration};

/// Limits on guessing passwords. A bucket holds `burst` attempts and gains one every `refill`.
#[derive(Debug, Clone, Copy)]
pub struct SignInLimits {
    /// How many attempts at one name are possible at once.
    pub per_name_burst: u32,
    /// How long it takes to gain another attempt at the name.
    pub per_name_refill: Duration,
    /// How many attempts from one address, or one /64 of IPv6, may fail at once.
    pub per_address_burst: u32,
    /// How long it takes to gain another attempt from there.
    pub per_address_refill: Duration,
    /// How many attempts at all names together are possible at once.
    pub overall_burst: u32,
    /// How long it takes to gain another attempt overall.
    pub overall_refill: Duration,
    /// How many passwords are hashed at the same time.
    pub hashing_at_once_max: usize,
    /// How many password checks may wait.
    pub hashing_waiting_max: usize,
}

impl Default for SignInLimits {
    fn default() -> Self {
        Self {
            per_name_burst: 10,
            per_name_refill: Duration::from_secs(15),
            per_address_burst: 50,
            per_address_refill: Duration::from_secs(1),
            overall_burst: 200,
            overall_refill: Duration::from_millis(50),
            hashing_at_once_max: 2,
            hashing_waiting_max: 64,
        }
    }
}

/// The users that may have a password and sign in with it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum PasswordUsers {
    #[default]
    All,
    /// The users with these names, for as long as they are administrators.
    Administrators(Vec<Slug>),
    /// No user: all sign in at the identity provider.
    None,
}

impl FromStr for PasswordUsers {
    type Err = InvalidName;

    /// Parses `all`, `none`, or usernames separated by commas.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.trim() {
            "all" => Ok(Self::All),
            "none" => Ok(Self::None),
            names => names
                .split(',')
                .map(|name| name.trim().parse())
                .collect::<Result<_, _>>()
                .map(Self::Administrators),
        }
    }
}

/// The users who need a second factor when they sign in with a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FactorRequirement {
    Administrators,
    Everyone,
}

impl FactorRequirement {
    pub const ALL: [Self; 2] = [Self::Administrators, Self::Everyone];

    /// The name that the setting has for it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Administrators => "administrators",
            Self::Everyone => "everyone",
        }
    }
}

#[derive(Clone)]
pub struct AccountsConfig {
    /// How long a session lasts at most.
    pub session_duration: Duration,
    /// A session that is idle for this time ends earlier, to about two minutes.
    pub session_idle: Duration,
    /// For how many days sign-ins and failures are kept. With 0, none is recorded.
    pub sign_in_days: u16,
    /// For how many days the names of a deleted user are kept after the erasure.
    pub deleted_name_days: u16,
    /// The users that may have a password and sign in with it.
    pub password_users: PasswordUsers,
    pub require_factor: Option<FactorRequirement>,
    /// Limits on guessing passwords.
    pub sign_in: SignInLimits,
    /// Sends e-mails. When absent, one-time links are returned to the callers that create them.
    pub mailer: Option<Arc<dyn Mailer>>,
    /// The pause before an e-mail is attempted again. Each further pause is longer.
    pub mail_retry_pause: Duration,
    /// How long the shutdown waits for e-mails that are being sent.
    pub mail_drain: Duration,
    /// The public URL of this installation, with which one-time links begin.
    pub public_url: Option<String>,
    /// The identity provider at which users may sign in.
    pub oidc_issuer: Option<Issuer>,
    /// Whether the external ids of the directory are the subjects of that provider. The directory then links an account
    /// to an identity by setting its external id.
    pub oidc_scim_external_id: bool,
    pub invitation_duration: Duration,
    /// How long a password reset link is valid.
    pub reset_link_duration: Duration,
}

impl Default for AccountsConfig {
    fn default() -> Self {
        Self {
            session_duration: Duration::from_secs(12 * 3_600),
            session_idle: Duration::from_secs(12 * 3_600),
            sign_in_days: 90,
            deleted_name_days: 0,
            password_users: PasswordUsers::All,
            require_factor: None,
            sign_in: SignInLimits::default(),
            mailer: None,
            mail_retry_pause: Duration::from_secs(2),
            mail_drain: Duration::from_secs(10),
            public_url: None,
            oidc_issuer: None,
            oidc_scim_external_id: false,
            invitation_duration: Duration::from_secs(7 * 24 * 3_600),
            reset_link_duration: Duration::from_secs(3_600),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn password_users_parse_all_none_or_usernames() {
        let names = |names: &[&str]| {
            PasswordUsers::Administrators(names.iter().map(|name| name.parse().unwrap()).collect())
        };
        for (text, parsed) in [
            ("all", PasswordUsers::All),
            ("none", PasswordUsers::None),
            ("ada", names(&["ada"])),
            ("ada, grace", names(&["ada", "grace"])),
        ] {
            assert_eq!(text.parse(), Ok(parsed), "{text}");
        }
        for invalid in ["", "ada,", "Ada", "ada grace"] {
            assert!(invalid.parse::<PasswordUsers>().is_err(), "{invalid}");
        }
    }
}
