//! Reports the secrets that the restored installation lacks, and how to replace them.

use super::Report;
use crate::{
    cmd::{
        offline::restore::{
            lists::{LINES_MAX, listing},
            plan::Start,
            replaced_keys,
        },
        shared::values::counted,
    },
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
                .and_then(|profile| self.usernames()(user, profile, integration))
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
        let erased = &self.plan.secrets.erased_later;
        let nameless: Vec<UserId> = self.users_without_key().filter(|user| !erased.contains(user)).collect();
        if !nameless.is_empty() {
            out.warn(&format!(
                "No key was found for {}, whose names stay encrypted until an application or an administrator states them \
                 again: {}. If a user was erased after the restored events, erase the account again.",
                counted(nameless.len(), "user"),
                some_ids(&nameless)
            ));
        }
        if !erased.is_empty() {
            out.warn(&format!(
                "A later event has erased {}, whose accounts are back without names. Erase them again: {}.",
                counted(erased.len(), "user"),
                some_ids(erased)
            ));
        }
        // One sentence says that all secrets of a kind have ended, if the operator has not kept that kind.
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
                LINES_MAX,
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

    pub(super) fn tell_of_credentials(&self) {
        let text = if !self.knows_secrets() {
            "`charter account token ls --everyone` shows which tokens the earlier run has not kept."
        } else if self.args.kept() != Kept::Credentials {
            "All sessions and tokens ended, also the token of your monitoring. Once you have signed in, replace them with \
             `charter account token replace --everyone` and `charter user reset-link --everyone`."
        } else if self.plan.secrets.missing.iter().all(|missing| matches!(missing, MissingSecret::Key { .. }))
        {
            "Tokens and passwords work as before, and all sessions ended."
        } else {
            "All sessions ended. `charter account token replace --everyone` replaces the missing tokens, `charter user \
             reset-link USER` replaces a missing password, and `charter system recover-admin` that of an administrator."
        };
        self.app.out.note(text);
    }
}

fn some_ids(users: &[UserId]) -> String {
    let named: Vec<String> = users.iter().take(NAMED_USERS_MAX).map(UserId::to_string).collect();
    format!("{}{}", named.join(", "), if named.len() == users.len() { "" } else { ", …" })
}
