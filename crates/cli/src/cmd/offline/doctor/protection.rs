//! Recommends second factors and step-up. They are the operator's choice, so neither fails the examination.

use crate::cmd::shared::{times::now, values::counted};
use charter_policy::Policy;

/// The server's settings, which only its configuration can show: they are not in the store.
#[derive(Debug, clap::Args)]
pub(super) struct ProtectionArgs {
    /// Which users need a second factor, as for `serve`
    #[arg(long, env = "CHARTER_REQUIRE_FACTOR", value_name = "USERS")]
    require_factor: Option<String>,
    /// For which steps the server demands a fresh proof, as for `serve`
    #[arg(long, env = "CHARTER_STEP_UP", value_name = "STEPS", default_value = "administrator")]
    step_up: String,
}

/// What was found about one protection.
pub(super) enum Protection {
    InPlace(String),
    Recommended(String),
}

impl ProtectionArgs {
    pub(super) fn examine_factors(&self, policy: &Policy) -> Protection {
        let at = now();
        let with_password = policy
            .users()
            .filter(|user| user.has_password && user.is_active() && policy.is_privileged(user.id, at));
        let exposed = with_password.filter(|user| !policy.has_factor(user.id)).count();
        let required = self.require_factor.as_deref().filter(|users| !users.is_empty());
        match (exposed, required) {
            (0, Some(users)) => Protection::InPlace(format!("required of {users}")),
            (0, None) => Protection::Recommended(
                "this configuration requires none: set `--require-factor administrators`".to_owned(),
            ),
            (count, _) => Protection::Recommended(format!(
                "a password alone signs in {}: `charter account factor add` adds a factor{}",
                counted(count, "privileged user"),
                if required.is_some() { "" } else { ", and `--require-factor` requires one" }
            )),
        }
    }

    pub(super) fn examine_step_up(&self) -> Protection {
        match self.step_up.trim() {
            "none" => Protection::Recommended(
                "an old session or a token can make an administrator: remove `--step-up none`".to_owned(),
            ),
            steps => Protection::InPlace(format!("demanded for {}", steps.replace(',', ", "))),
        }
    }
}
