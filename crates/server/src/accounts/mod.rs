//! How users sign in, and how long their sessions last, as configured on the command line.

pub(crate) mod oidc;
pub(crate) mod smtp_mailer;

use crate::{
    error::{Result, ServerError},
    input::parse_seconds,
    reporter::Reporter,
};
use charter_control::{Config, ControlPlane, FactorRequirement, PasswordUsers, ProofDemand};
use charter_events::UserId;
use oidc::OidcArgs;
use std::{collections::BTreeSet, time::Duration};

const NAMED_USERS_MAX: usize = 20;

/// Who signs in with a password, and how long sessions and tokens last.
#[derive(Debug, clap::Args)]
pub(crate) struct AccountArgs {
    /// Users who can sign in with a password: `all`, `none`, or usernames of administrators, separated by commas. All
    /// others sign in at the identity provider, and can't avoid its second factor
    #[arg(long, env = "CHARTER_PASSWORD_USERS", value_name = "USERS", default_value = "all")]
    password_users: String,
    /// End a session after this many minutes without use. Every session ends after twelve hours
    #[arg(long, env = "CHARTER_SESSION_IDLE", value_name = "MINUTES", default_value_t = 240)]
    #[arg(value_parser = clap::value_parser!(u64).range(5..=720))]
    session_idle: u64,
    /// Keep sign-ins and failures for this many days. With 0, none is recorded
    #[arg(long, env = "CHARTER_SIGN_IN_DAYS", value_name = "DAYS", default_value_t = 90)]
    #[arg(value_parser = clap::value_parser!(u16).range(0..=3650))]
    sign_in_days: u16,
    /// Keep the username, display name and external id of a deleted user for this many days after their erasure, for
    /// auditors
    #[arg(long, env = "CHARTER_DELETED_NAME_DAYS", value_name = "DAYS", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u16).range(0..=3650))]
    deleted_name_days: u16,
    /// The longest life of a new API token, such as `90d`. A token that is created without an expiry lasts this long
    #[arg(long, env = "CHARTER_TOKEN_MAX", value_name = "DURATION", value_parser = parse_seconds)]
    token_max: Option<u32>,
    /// Users who need a second factor when they sign in with a password: `administrators`, which means all
    /// privileged accounts, or `everyone`. Until they have one, they can only add it
    #[arg(long, env = "CHARTER_REQUIRE_FACTOR", value_name = "USERS", value_parser = parse_requirement)]
    require_factor: Option<FactorRequirement>,
    /// Steps that need a proof of identity from the last five minutes, which a token can't give: `all`, or any of
    /// `administrator`, `module`, `node`, `backup`, `keys` and `weakening`, separated by commas. With `none`, a
    /// token or an unattended session can make an administrator
    #[arg(long, env = "CHARTER_STEP_UP", value_name = "STEPS", default_value = "administrator")]
    #[arg(value_parser = parse_demands)]
    step_up: BTreeSet<ProofDemand>,
}

fn parse_requirement(text: &str) -> std::result::Result<FactorRequirement, String> {
    let named = FactorRequirement::ALL.into_iter().find(|users| users.as_str() == text.trim());
    named.ok_or_else(|| "use `administrators` or `everyone`".to_owned())
}

fn parse_demands(text: &str) -> std::result::Result<BTreeSet<ProofDemand>, String> {
    match text.trim() {
        "all" => return Ok(ProofDemand::ALL.into()),
        "none" => return Ok(BTreeSet::new()),
        _ => {}
    }
    let parse = |name: &str| {
        let named = ProofDemand::ALL.into_iter().find(|demand| demand.as_str() == name.trim());
        named.ok_or_else(|| {
            format!("use `all`, `none`, or any of {}", ProofDemand::ALL.map(ProofDemand::as_str).join(", "))
        })
    };
    text.split(',').map(parse).collect()
}

impl AccountArgs {
    /// Refuses settings that leave users no way to sign in.
    pub(crate) fn check(&self, provider: &OidcArgs) -> Result<()> {
        if self.users()? == PasswordUsers::All || provider.issuer()?.is_some() {
            return Ok(());
        }
        Err(ServerError::usage(
            "without passwords, users need an identity provider: `--oidc-issuer` is missing",
        ))
    }

    pub(crate) fn without_step_up(self) -> Self {
        Self { step_up: BTreeSet::new(), ..self }
    }

    fn users(&self) -> Result<PasswordUsers> {
        self.password_users.parse().map_err(|error| {
            ServerError::usage(format!("`{}` is not a list of users: {error}", self.password_users))
                .hint("set `--password-users` to `all`, `none`, or usernames such as `ada,grace`")
        })
    }

    /// Adds these settings to those of the control plane.
    pub(crate) fn control_config(&self, mut config: Config) -> Result<Config> {
        let session_idle = Duration::from_secs(self.session_idle * 60);
        config.accounts.password_users = self.users()?;
        config.accounts.session_idle = session_idle;
        config.accounts.sign_in_days = self.sign_in_days;
        config.accounts.deleted_name_days = self.deleted_name_days;
        config.engine.limits.token_seconds = self.token_max;
        config.accounts.require_factor = self.require_factor;
        config.engine.limits.proof_demands = self.step_up.clone();
        Ok(config)
    }
}

/// Warns if no administrator can sign in. The server starts all the same.
pub(crate) fn warn_if_no_administrator_can_sign_in(reporter: &dyn Reporter, control: &ControlPlane) {
    if !control.accounts().an_administrator_can_sign_in() {
        reporter.warn(
            "No administrator can sign in: none has a password that they can use, or an identity at the provider. \
             `--password-users NAME` allows a password for one.",
        );
    }
}

/// Warns of tokens from before the limit. Ending them here would stop programs without notice.
pub(crate) fn warn_of_lasting_tokens(reporter: &dyn Reporter, control: &ControlPlane) {
    let Some(latest) = control.limits().latest_token_end(control.now()) else { return };
    let policy = control.policy();
    let has_lasting_token =
        |user: &UserId| policy.tokens_of(*user).any(|token| token.expires_at.is_none_or(|end| end > latest));
    let users: Vec<UserId> = policy.users().map(|user| user.id).filter(has_lasting_token).collect();
    if users.is_empty() {
        return;
    }
    // Logs hold no names, because an erasure does not reach them.
    let ids: Vec<String> = users.iter().take(NAMED_USERS_MAX).map(UserId::to_string).collect();
    reporter.warn(&format!(
        "Earlier tokens last longer than `--token-max`, and still work. Replace them: \
         `charter account token ls --user ID` lists those of a user. Their users ({} of {}): {}",
        ids.len(),
        users.len(),
        ids.join(", "),
    ));
}
