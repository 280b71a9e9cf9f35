//! Reports the secrets that the restored installation lacks, and how to replace them.

use super::{Report, listing};
use crate::{
    cmd::offline::restore::{plan::Start, replaced_keys},
    exit::Outcome,
};
use charter_events::UserId;
use charter_replay_tools::roll_forward::{Kept, MissingSecret};
use serde_json::{Value, json};

/// How many users without a key a warning names.
const NAMED_USERS_MAX: usize = 5;

impl Report<'_> {
    pub(super) fn users_without_key(&self) -> impl Iterator<Item = UserId> {
        self.plan.secrets.missing.iter().filter_map(|missing| match missing {
            MissingSecret::Key { user } => Some(*user),
            _ => None,
        })
    }

    /// An earlier run may have had other options, so a later run does not know which secrets are missing.
    const fn knows_secrets(&self) -> bool {
        matches!(self.plan.start, Start::New(_))
    }

    pub(super) fn missing_secrets(&self) -> Option<Vec<Value>> {
        let row = |missing: &MissingSecret| {
            let mut row = json!(missing);
            if let Some(members) = row.as_object_mut() {
                members.insert("text".to_owned(), self.describe(missing).into());
            }
            row
        };
        self.knows_secrets().then(|| self.plan.secrets.missing.iter().map(row).collect())
    }

    fn describe(&self, missing: &MissingSecret) -> String {
        let policy = &self.plan.recovery.policy;
        let name = |user: UserId| {
            let profile = policy.user(user).and_then(|it| it.profile);
            let integration = policy.integration_of_user(user).map(|it| &it.name);
            profile
                .and_then(|profile| self.plan.username(user, profile, integration))
                .unwrap_or_else(|| user.to_string())
        };
        match *missing {
            MissingSecret::Key { user } => format!("the key of {user}"),
            MissingSecret::Password { user } => format!("the password of {}", name(user)),
            MissingSecret::Factor { user, factor } => format!("the second factor {factor} of {}", name(user)),
            MissingSecret::Token { user, token } => {
                let token = policy.token(token).map_or_else(|| token.to_string(), |it| it.name.to_string());
                format!("the token \"{token}\" of {}", name(user))
            }
        }
    }

    pub(super) fn warn_of_missing_secrets(&self) -> Outcome<()> {
        let out = &self.app.out;
        let count = self.users_without_key().count();
        if count > 0 {
            let named: Vec<String> =
                self.users_without_key().take(NAMED_USERS_MAX).map(|user| user.to_string()).collect();
            let more = if named.len() == count { "" } else { ", …" };
            out.warn(&format!(
                "{count} users have no key, so their names stay encrypted: {}{more}. A user has no key if they were \
                 created after the key file was written, or were erased later. Delete the erased accounts again.",
                named.join(", ")
            ));
        }
        // The next steps say that all secrets of a kind have ended, if the operator has not kept that kind.
        let is_expected = |missing: &&MissingSecret| match missing {
            MissingSecret::Key { .. } => false,
            MissingSecret::Password { .. } => self.args.kept() >= Kept::Passwords,
            MissingSecret::Token { .. } => self.args.kept() == Kept::Credentials,
            MissingSecret::Factor { .. } => true,
        };
        let missing: Vec<String> =
            self.plan.secrets.missing.iter().filter(is_expected).map(|it| self.describe(it)).collect();
        if !missing.is_empty() && self.knows_secrets() {
            out.warn(&listing(
                "These secrets are not restored, because no backup has them or a later event has ended them:",
                &missing,
            ));
        }
        let keys: Vec<&str> =
            replaced_keys::purposes(self.args, self.plan)?.iter().map(|key| key.as_str()).collect();
        if !keys.is_empty() {
            out.warn(&format!(
                "These keys were replaced later, so the restore replaces them again: {}. `charter system keys ls` shows the \
                 new keys.",
                keys.join(", ")
            ));
        }
        Ok(())
    }

    pub(in crate::cmd::offline::restore) fn print_next_steps(&self) -> Outcome<()> {
        let out = &self.app.out;
        if self.args.trial.is_some() {
            out.note(&format!(
                "The trial succeeded. Delete `{}`: it has the secrets of the backup.",
                self.location
            ));
            return Ok(());
        }
        if self.args.admin.is_none()
            && (self.args.kept() == Kept::Nothing || !self.plan.secrets.missing.is_empty())
        {
            out.note("`charter system recover-admin` gives an administrator a password.");
        }
        if !self.args.take_over && self.plan.has_outdated_stream()? {
            out.warn("Servers publish nothing until `--take-over` has replaced the stream.");
        }
        if !self.knows_secrets() {
            out.note(
                "Start the servers. `charter account token ls --everyone` shows which tokens the earlier run has not kept.",
            );
        } else if self.args.kept() != Kept::Credentials {
            out.note(
                "All sessions and tokens ended, also the token of your monitoring. Start the servers, sign in, and run:\n  \
                 charter account token replace --everyone\n  \
                 charter user reset-link --everyone",
            );
        } else if self.plan.secrets.missing.is_empty() {
            out.note("Tokens and passwords work as before, and all sessions ended. Start the servers.");
        } else {
            out.note(
                "All sessions ended. Start the servers. `charter account token replace --everyone` replaces the missing \
                 tokens, and `charter user reset-link USER` replaces a missing password.",
            );
        }
        Ok(())
    }
}
