//! The rules for names that a user is given now. Names that they already have stay valid.

use crate::{
    accounts::Accounts,
    codes::{self, Code},
    error::IdentityError,
    profile_encryption::{EMAIL_BYTES_MAX, check_profile},
};
use charter_events::{
    Profile, UserId,
    reference::parse_id,
    unicode::{composed, decomposed},
};
use lettre::message::Mailbox;

/// The name by which commands and routes refer to the caller.
pub(crate) const CALLER: &str = "me";

/// Whether a text is one address and nothing else. The parser of the mailer decides, so that no address is accepted
/// which the mailer would refuse.
pub fn is_email_address(text: &str) -> bool {
    text.len() <= EMAIL_BYTES_MAX
        && !text.contains(|letter: char| letter.is_control() || letter.is_whitespace())
        && text.parse::<Mailbox>().is_ok_and(|mailbox| mailbox.email.to_string() == text)
}

impl Accounts {
    /// Validates a profile, and returns it with its new names composed (NFC). `before` is the profile so far.
    pub(crate) fn with_valid_names(
        &self,
        mut profile: Profile,
        before: Option<&Profile>,
    ) -> Result<Profile, IdentityError> {
        let policy = self.engine.policy();
        let reserved = |field, detail| {
            Err(IdentityError::Invalid { field, code: Code::ReservedName.error_code(), detail })
        };
        if profile.username.as_str() == CALLER
            && before.is_none_or(|before| before.username != profile.username)
        {
            return reserved("username", "`me` means the user who is signed in: choose another username");
        }
        // Directories use UUIDs too. An id is looked up first, so only one that exists here would be ambiguous.
        let external_id = profile.external_id.as_ref().and_then(|id| parse_id(id.as_str()));
        if external_id.is_some_and(|id| policy.user(UserId::new(id)).is_some()) {
            return reserved("external_id", "the external id is the id of a user in Charter: choose another");
        }
        let old_name = before.and_then(|before| before.login_name.as_deref());
        if let Some(name) = profile.login_name.as_mut().filter(|name| Some(name.as_str()) != old_name) {
            // If an earlier build stored this name decomposed, it keeps that form: the command then finds it taken.
            let is_stored_decomposed =
                policy.user_by_tag(&self.profile_cipher.login_name_tag(&decomposed(name))).is_some();
            *name = if is_stored_decomposed { decomposed(name) } else { composed(name) };
        }
        if before.is_none_or(|before| before.display_name != profile.display_name) {
            profile.display_name =
                profile.display_name.map(|name| composed(name.as_str()).parse().unwrap_or(name));
        }
        check_profile(&profile)?;
        let is_new_address = before.is_none_or(|before| before.email != profile.email);
        if is_new_address && profile.email.as_deref().is_some_and(|address| !is_email_address(address)) {
            let detail = "must be an address such as `name@example.org`, with at most 254 bytes";
            return Err(IdentityError::Invalid { field: "email", code: codes::INVALID_EMAIL, detail });
        }
        Ok(profile)
    }
}
