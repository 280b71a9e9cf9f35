//! Encrypts each user's profile with a separate key, and computes the keyed tags by which names are looked up.
//!
//! An encrypted profile is `0x01 ‖ nonce (24 bytes) ‖ XChaCha20-Poly1305(profile as JSON, padded with spaces)`, with
//! the log id and the user id as associated data, so that it can't be moved to another user or log.
//!
//! A tag is `HMAC-SHA-256(tag key, "charter-name\0" ‖ text)`. Usernames, login names (in lower case) and external ids
//! share it. The tag of an identity is `HMAC-SHA-256(tag key, "charter-identity\0" ‖ length of the issuer (8 bytes,
//! big-endian) ‖ issuer ‖ subject)`, so no name and no other identity has the same. The names of an integration's users
//! have `HMAC-SHA-256(tag key, "charter-integration\0" ‖ id of its service (16 bytes) ‖ text)`.

use crate::{codes, error::IdentityError, secret::random_bytes};
use chacha20poly1305::{
    XChaCha20Poly1305, XNonce,
    aead::{Aead, KeyInit, Payload},
};
use charter_commands::Code;
use charter_events::{Identity, LogId, NameTag, Profile, Sealed, SealedProfile, UserId};
use charter_policy::Policy;
use charter_store::{Key32, UserKey};
use hmac::{Hmac, Mac};
use sha2::Sha256;
use uuid::Uuid;
use zeroize::Zeroizing;

/// The longest e-mail address, in bytes.
pub const EMAIL_BYTES_MAX: usize = 254;
/// The longest login name, in characters.
pub const LOGIN_NAME_CHARS_MAX: usize = 128;
/// Profiles are padded to a multiple of this, so that their length says little about the names in them.
const PADDING_BYTES: usize = 128;
const VERSION: u8 = 1;
const NONCE_BYTES: usize = 24;

/// The system provides no random numbers, or the profile is larger than any valid one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the profile can't be encrypted")]
pub(crate) struct EncryptError;

/// Encrypts and decrypts the profiles of one log, and computes its tags.
pub(crate) struct ProfileCipher {
    log_id: LogId,
    tagger: Tagger,
}

impl ProfileCipher {
    pub(crate) fn new(log_id: LogId, tag_key: &Key32) -> Self {
        Self { log_id, tagger: Tagger::new(tag_key) }
    }

    /// The tag of a username or external id.
    pub(crate) fn tag(&self, text: &str) -> NameTag {
        self.tagger.name_tag(text)
    }

    /// The tag of a login name, which is the same in any case.
    pub(crate) fn login_name_tag(&self, text: &str) -> NameTag {
        self.tag(&text.to_lowercase())
    }

    /// The tag of an identity at a provider.
    pub(crate) fn identity_tag(&self, identity: &Identity) -> NameTag {
        let issuer = identity.issuer.as_str().as_bytes();
        let subject = identity.subject.as_str().as_bytes();
        let length = (issuer.len() as u64).to_be_bytes();
        self.tagger.tag(&[b"charter-identity\0", &length, issuer, subject])
    }

    /// The tag of a username or external id in the space of the integration with this service.
    pub(crate) fn integration_tag(&self, service: UserId, text: &str) -> NameTag {
        self.tagger.integration_tag(service, text)
    }

    /// See [`name_tags`].
    pub(crate) fn name_tags(&self, policy: &Policy, text: &str) -> Vec<NameTag> {
        self.tagger.name_tags(policy, text)
    }

    /// The tag of a text for one purpose, such as counting attempts. It equals no tag for another purpose and no tag of
    /// a name.
    pub(crate) fn purpose_tag(&self, purpose: &str, text: &str) -> NameTag {
        self.tag(&format!("\0{purpose}\0{text}"))
    }

    /// Encrypts a profile that was validated.
    pub(crate) fn encrypt(
        &self,
        user: UserId,
        key: &UserKey,
        profile: &Profile,
    ) -> Result<SealedProfile, EncryptError> {
        let mut plain = Zeroizing::new(serde_json::to_vec(profile).map_err(|_| EncryptError)?);
        let padded = plain.len().next_multiple_of(PADDING_BYTES);
        plain.resize(padded, b' ');
        let bytes = seal(key, &associated_data(self.log_id, user), &plain)?;
        Ok(SealedProfile {
            sealed: Sealed::new(&bytes),
            username: self.tag(profile.username.as_str()),
            login_name: profile.login_name.as_deref().map(|name| self.login_name_tag(name)),
            external_id: profile.external_id.as_ref().map(|id| self.tag(id.as_str())),
            identity: profile.identity.as_ref().map(|identity| self.identity_tag(identity)),
        })
    }

    /// Decrypts a profile. None when it was not encrypted for this user of this log with this key.
    pub(crate) fn decrypt(&self, user: UserId, key: &UserKey, encrypted: &Sealed) -> Option<Profile> {
        decrypt_profile(self.log_id, user, key, encrypted)
    }
}

/// Decrypts a profile without a store, as a restore does with the key file of a backup.
pub fn decrypt_profile(log_id: LogId, user: UserId, key: &UserKey, encrypted: &Sealed) -> Option<Profile> {
    serde_json::from_slice(&open(key, &associated_data(log_id, user), encrypted.as_bytes())?).ok()
}

fn associated_data(log_id: LogId, user: UserId) -> [u8; 32] {
    let mut bytes = [0; 32];
    let (log, rest) = bytes.split_at_mut(16);
    log.copy_from_slice(log_id.as_uuid().as_bytes());
    rest.copy_from_slice(user.as_uuid().as_bytes());
    bytes
}

/// Encrypts data of a user, so that it can be read only with the same associated data.
pub(crate) fn seal(key: &UserKey, associated: &[u8], plain: &[u8]) -> Result<Vec<u8>, EncryptError> {
    let nonce: [u8; NONCE_BYTES] = random_bytes().ok_or(EncryptError)?;
    let payload = Payload { msg: plain, aad: associated };
    let encrypted = XChaCha20Poly1305::new(key.expose().into())
        .encrypt(&XNonce::from(nonce), payload)
        .map_err(|_| EncryptError)?;
    Ok([&[VERSION][..], &nonce, &encrypted].concat())
}

/// Reverses [`seal`].
pub(crate) fn open(key: &UserKey, associated: &[u8], sealed: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let (version, rest) = sealed.split_first()?;
    let (nonce, encrypted) = rest.split_first_chunk::<NONCE_BYTES>()?;
    if *version != VERSION {
        return None;
    }
    let payload = Payload { msg: encrypted, aad: associated };
    XChaCha20Poly1305::new(key.expose().into())
        .decrypt(&XNonce::from(*nonce), payload)
        .ok()
        .map(Zeroizing::new)
}

/// Returns the tags that a user's name may have in a log, which contains no names. The name is a username, an external
/// id, or `docs:alice` for the user of an integration. The most likely tag comes first.
pub fn name_tags(key: &Key32, policy: &Policy, text: &str) -> Vec<NameTag> {
    Tagger::new(key).name_tags(policy, text)
}

/// An HMAC that has read its key. That takes as long as a tag itself, and each check by a name needs a tag.
struct Tagger(Hmac<Sha256>);

impl Tagger {
    fn new(key: &Key32) -> Self {
        // HMAC fills a short key up with zeros. A whole block needs no check of its length.
        let mut block = Zeroizing::new([0; 64]);
        block.split_at_mut(32).0.copy_from_slice(key.expose());
        Self(Hmac::new((&*block).into()))
    }

    fn name_tag(&self, text: &str) -> NameTag {
        self.tag(&[b"charter-name\0", text.as_bytes()])
    }

    fn integration_tag(&self, service: UserId, text: &str) -> NameTag {
        self.tag(&[b"charter-integration\0", service.as_uuid().as_bytes(), text.as_bytes()])
    }

    fn name_tags(&self, policy: &Policy, text: &str) -> Vec<NameTag> {
        let in_integration = text.split_once(':').and_then(|(integration, name)| {
            let tag = self.integration_tag(policy.integration(integration)?.service, name);
            Some([tag, tag.set_aside()])
        });
        [self.name_tag(text)].into_iter().chain(in_integration.into_iter().flatten()).collect()
    }

    fn tag(&self, parts: &[&[u8]]) -> NameTag {
        let mut mac = self.0.clone();
        parts.iter().for_each(|part| mac.update(part));
        NameTag::new(mac.finalize().into_bytes().into())
    }
}

/// Refuses a profile with an invalid member. The error does not contain its value.
pub(crate) fn check_profile(profile: &Profile) -> Result<(), IdentityError> {
    let invalid = |field, code, detail| Err(IdentityError::Invalid { field, code, detail });
    let is_uuid = |text: &str| Uuid::try_parse(text).is_ok();
    if is_uuid(profile.username.as_str()) {
        return invalid(
            "username",
            Code::ReservedName.error_code(),
            "the username looks like an id: choose another",
        );
    }

    if let Some(name) = &profile.login_name {
        let chars = name.chars().count();
        if !(1..=LOGIN_NAME_CHARS_MAX).contains(&chars)
            || name.chars().any(char::is_control)
            || name.trim() != name
        {
            return invalid(
                "login_name",
                codes::INVALID_NAME,
                "must have 1 to 128 characters, without spaces at the ends",
            );
        }
        if is_uuid(name) {
            return invalid(
                "login_name",
                Code::ReservedName.error_code(),
                "the login name looks like an id: choose another",
            );
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Attempts for one purpose must not use up those for another, and no name may have the tag of a count.
    #[test]
    fn purpose_tags_and_name_tags_are_unique() {
        let cipher = ProfileCipher::new(LogId::from_u128(1), &Key32::new([7; 32]));
        let texts = ["", "a", "\0", "\0a", "a\0", "sign-in", "\0sign-in\0", "\0sign-in\0a", "setup"];
        let mut tags = std::collections::HashMap::new();
        for purpose in ["sign-in", "password", "forgotten", "setup", ""] {
            for text in texts {
                let previous = tags.insert(cipher.purpose_tag(purpose, text), (purpose, text));
                assert_eq!(previous, None, "the same as {purpose} {text}");
            }
        }
        // Names don't contain this character.
        for name in texts.into_iter().filter(|name| !name.contains('\0')) {
            assert_eq!(tags.get(&cipher.tag(name)), None, "{name}");
        }
    }

    #[test]
    fn identity_tags_and_name_tags_are_unique() {
        let key = Key32::new([7; 32]);
        let cipher = ProfileCipher::new(LogId::from_u128(1), &key);
        let identity_at = |issuer: &str, subject: &str| Identity {
            issuer: issuer.parse().unwrap(),
            subject: subject.parse().unwrap(),
        };
        let identity = |subject| identity_at("https://id.example.org", subject);
        let pairs = [
            identity("a"),
            identity("aa"),
            identity_at("https://id.example.orga", "a"),
            identity_at("https://id.example.org/", "a"),
            identity("/a"),
        ];
        let mut tags: std::collections::BTreeSet<_> =
            pairs.iter().map(|pair| cipher.identity_tag(pair)).collect();
        assert_eq!(tags.len(), pairs.len());
        let names =
            ["a", "aa", "https://id.example.orga", "https://id.example.org a", "https://id.example.org\0a"];
        tags.extend(names.iter().map(|name| Tagger::new(&key).name_tag(name)));
        assert_eq!(tags.len(), pairs.len() + names.len());
    }
}
