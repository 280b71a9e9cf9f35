//! Passwords: validation, and hashing on a bounded number of blocking threads.
//!
//! A password has 8 to 256 characters of any kind and at most 1,024 bytes. It is neither one of the user's names nor a
//! common password. It is not normalised, lower-cased or trimmed: its exact bytes count.

use crate::{
    codes,
    common_passwords::is_common,
    config::SignInLimits,
    error::IdentityError,
    secret::{SecretText, random_bytes},
};
use argon2::{
    Algorithm, Argon2, Params, Version,
    password_hash::{PasswordHasher, PasswordVerifier},
};
use charter_engine::{BlockingPool, ClientKey, CommandError, QueueFull};
use charter_events::Profile;
use charter_store::PasswordHash;
use tokio::sync::OnceCell;

/// The shortest password, in characters.
pub const PASSWORD_CHARS_MIN: usize = 8;
/// The longest password, in characters.
pub const PASSWORD_CHARS_MAX: usize = 256;
const PASSWORD_BYTES_MAX: usize = 1_024;
/// argon2id, 19 MiB, two passes, one lane (the first recommendation of OWASP's password storage cheat sheet).
const MEMORY_KIB: u32 = 19 * 1_024;
const PASSES: u32 = 2;
const LANES: u32 = 1;
const SALT_BYTES: usize = 16;

/// The prefix of a temporary password's stored hash until the password was used.
const TEMPORARY: &str = "temporary:";
/// The prefix of a temporary password's stored hash after the password was used.
const USED: &str = "used:";

/// How often a user may sign in with a password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum RemainingUses {
    /// Any number of times: the user chose the password.
    Unlimited,
    /// Once: another user set the password, and it was not used yet.
    Once,
    /// Never again: another user set the password, and it was used. Its user can still give it as the current password
    /// to replace it.
    UsedUp,
}

/// The stored form of a temporary password's hash.
pub(crate) fn mark_temporary(hash: &PasswordHash) -> PasswordHash {
    PasswordHash::new(format!("{TEMPORARY}{}", phc(hash)))
}

/// The stored form of a temporary password's hash after the password was used.
pub(crate) fn mark_used(hash: &PasswordHash) -> PasswordHash {
    PasswordHash::new(format!("{USED}{}", phc(hash)))
}

/// How often a user may still sign in with the password of a stored hash.
pub(crate) fn remaining_uses(hash: &PasswordHash) -> RemainingUses {
    match hash.expose() {
        text if text.starts_with(TEMPORARY) => RemainingUses::Once,
        text if text.starts_with(USED) => RemainingUses::UsedUp,
        _ => RemainingUses::Unlimited,
    }
}

fn phc(hash: &PasswordHash) -> &str {
    let text = hash.expose();
    text.strip_prefix(TEMPORARY).or_else(|| text.strip_prefix(USED)).unwrap_or(text)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Busy;

impl From<Busy> for IdentityError {
    fn from(Busy: Busy) -> Self {
        Self::TooManyAttempts { retry_after_seconds: 1 }
    }
}

/// Hashes and compares passwords, a few at a time, shared fairly among clients.
pub(crate) struct Passwords {
    pool: BlockingPool,
    /// The hash of a random password. It is compared when a user is unknown or has no password, and created at the
    /// first sign-in.
    dummy_hash: OnceCell<PasswordHash>,
    /// How many passwords were hashed or compared.
    #[cfg(any(test, feature = "test-support"))]
    pub(crate) hash_count: std::sync::atomic::AtomicUsize,
}

impl Passwords {
    pub(crate) fn new(limits: &SignInLimits) -> Self {
        Self {
            pool: BlockingPool::new(limits.hashing_at_once_max, limits.hashing_waiting_max.max(1)),
            dummy_hash: OnceCell::new(),
            #[cfg(any(test, feature = "test-support"))]
            hash_count: std::sync::atomic::AtomicUsize::new(0),
        }
    }

    /// Hashes a password that was validated.
    pub(crate) async fn hash(
        &self,
        client: ClientKey,
        password: &SecretText,
    ) -> Result<PasswordHash, IdentityError> {
        let password = password.clone();
        let hash = self.run_blocking(client, move || hash_bytes(password.expose().as_bytes())).await?;
        hash.ok_or(IdentityError::Command(CommandError::Unavailable { reason: "a password can't be hashed" }))
    }

    /// Whether a password matches a hash. Without a hash the result is `false`, after the same work.
    pub(crate) async fn matches(
        &self,
        client: ClientKey,
        password: &SecretText,
        hash: Option<PasswordHash>,
    ) -> Result<bool, Busy> {
        let has_hash = hash.is_some();
        let dummy_hash = self.dummy_hash.get_or_try_init(|| self.hash_dummy(client)).await?;
        let hash = hash.unwrap_or_else(|| dummy_hash.clone());
        let password = password.clone();
        let matches = self
            .run_blocking(client, move || {
                // A password that is too long can't match. Its beginning is compared nevertheless, so that the work is
                // the same.
                let bytes = password.expose().as_bytes();
                let bytes = bytes.get(..PASSWORD_BYTES_MAX + 1).unwrap_or(bytes);
                hasher().is_some_and(|hasher| hasher.verify_password(bytes, phc(&hash)).is_ok())
            })
            .await?;
        Ok(matches && has_hash)
    }

    async fn hash_dummy(&self, client: ClientKey) -> Result<PasswordHash, Busy> {
        let password = random_bytes::<32>().ok_or(Busy)?;
        self.run_blocking(client, move || hash_bytes(&password)).await?.ok_or(Busy)
    }

    /// Runs work on a blocking thread once it has a permit. The work holds the permit: a caller that disconnects frees
    /// nothing before the work is done.
    async fn run_blocking<T: Send + 'static>(
        &self,
        client: ClientKey,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Busy> {
        let permit = self.pool.enqueue(client).map_err(|QueueFull| Busy)?.await.ok_or(Busy)?;
        #[cfg(any(test, feature = "test-support"))]
        self.hash_count.fetch_add(1, std::sync::atomic::Ordering::SeqCst);
        let done = tokio::task::spawn_blocking(move || {
            let result = work();
            drop(permit);
            result
        });
        done.await.map_err(|_| Busy)
    }
}

fn hasher() -> Option<Argon2<'static>> {
    let params = Params::new(MEMORY_KIB, PASSES, LANES, None).ok()?;
    Some(Argon2::new(Algorithm::Argon2id, Version::V0x13, params))
}

fn hash_bytes(password: &[u8]) -> Option<PasswordHash> {
    let salt = random_bytes::<SALT_BYTES>()?;
    let hash = hasher()?.hash_password_with_salt(password, &salt).ok()?;
    Some(PasswordHash::new(hash.to_string()))
}

/// Refuses an invalid password. The error does not contain it.
pub(crate) fn validate(password: &SecretText, profile: Option<&Profile>) -> Result<(), IdentityError> {
    let invalid = |code, detail| Err(IdentityError::Invalid { field: "password", code, detail });
    let text = password.expose();
    let chars = text.chars().count();
    if chars < PASSWORD_CHARS_MIN {
        return invalid(codes::PASSWORD_TOO_SHORT, "the password is too short: use at least 8 characters");
    }
    if chars > PASSWORD_CHARS_MAX || text.len() > PASSWORD_BYTES_MAX {
        return invalid(
            codes::PASSWORD_TOO_LONG,
            "the password is too long: use at most 256 characters and 1024 bytes",
        );
    }
    let equals_password = |name: &str| name.eq_ignore_ascii_case(text);
    let is_name = profile.is_some_and(|profile| {
        equals_password(profile.username.as_str())
            || profile.login_name.as_deref().is_some_and(equals_password)
            || profile.email.as_deref().is_some_and(equals_password)
    });
    if is_name {
        return invalid(
            codes::PASSWORD_IS_NAME,
            "the password must not be the user's name or e-mail address",
        );
    }
    if is_common(text) {
        let detail = "this password is too common: choose another, such as a few random words";
        return invalid(codes::PASSWORD_TOO_COMMON, detail);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn password_has_8_to_256_characters_of_any_kind() {
        let code = |text: &str| validate(&SecretText::new(text), None).err().map(|error| error.code());
        assert_eq!(code("1234567"), Some("password_too_short"));
        assert_eq!(code("1 is odd"), None);
        assert_eq!(code(" пароль "), None);
        assert_eq!(code(&"xy".repeat(128)), None);
        assert_eq!(code(&"x".repeat(257)), Some("password_too_long"));
        assert_eq!(code(&"\u{1F512}x".repeat(128)), None);
        assert_eq!(code(&"\u{1F512}".repeat(257)), Some("password_too_long"));
    }

    #[test]
    fn common_password_is_refused() {
        for text in ["password", "Password", "12345678", "aaaaaaaa"] {
            assert_eq!(
                validate(&SecretText::new(text), None).unwrap_err().code(),
                "password_too_common",
                "{text}"
            );
        }
    }

    #[test]
    fn password_equal_to_name_of_user_is_refused() {
        let profile = Profile {
            username: "some-user".parse().unwrap(),
            display_name: None,
            email: Some("some@body.example".to_owned()),
            login_name: Some("Some.Body".to_owned()),
            external_id: None,
            identity: None,
        };
        for text in ["some-user", "Some-User", "some@body.example", "some.body"] {
            let error = validate(&SecretText::new(text), Some(&profile)).unwrap_err();
            assert_eq!(error.code(), "password_is_name");
        }
    }

    #[test]
    fn temporary_password_is_stored_with_its_state() {
        let hash = PasswordHash::new("$argon2id$x".to_owned());
        let set = mark_temporary(&hash);
        let used = mark_used(&set);
        assert_eq!(
            [&hash, &set, &used].map(remaining_uses),
            [RemainingUses::Unlimited, RemainingUses::Once, RemainingUses::UsedUp]
        );
        assert_eq!([&hash, &set, &used].map(phc), ["$argon2id$x"; 3]);
    }

    #[tokio::test]
    async fn only_exact_password_matches_its_hash() {
        let passwords = Passwords::new(&SignInLimits::default());
        let secret = SecretText::new("correct horse");
        let hash = passwords.hash(ClientKey::Unidentified, &secret).await.unwrap();
        assert!(hash.expose().starts_with("$argon2id$v=19$m=19456,t=2,p=1$"), "{}", hash.expose());
        assert_eq!(passwords.matches(ClientKey::Unidentified, &secret, Some(hash.clone())).await, Ok(true));
        for wrong in ["correct horse ", "Correct horse", ""] {
            assert_eq!(
                passwords.matches(ClientKey::Unidentified, &SecretText::new(wrong), Some(hash.clone())).await,
                Ok(false)
            );
        }
        assert_eq!(passwords.matches(ClientKey::Unidentified, &secret, None).await, Ok(false));
    }
}
