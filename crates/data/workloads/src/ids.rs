//! Deterministic ids: sequential ones, and ones that derive from a name, so that a test can refer to a resource by
//! name.

use charter_events::{
    DisplayName, GrantId, GroupId, NameTag, ObjectId, RoleId, Sealed, SealedProfile, TokenId, UserId,
};
use uuid::Uuid;

/// A generator that counts up from 1. Every id has the form of a UUIDv7.
#[derive(Debug, Clone, Default)]
pub struct SequentialIds(u64);

impl SequentialIds {
    /// Creates a generator that starts at 1.
    pub const fn new() -> Self {
        Self(0)
    }

    /// Returns the next id.
    #[expect(
        clippy::should_implement_trait,
        reason = "an endless source is no iterator with an end to test for"
    )]
    pub fn next(&mut self) -> Uuid {
        self.0 += 1;
        shaped(0, u128::from(self.0))
    }
}

/// Creates a UUIDv7 from a kind and a number.
pub const fn shaped(kind: u16, number: u128) -> Uuid {
    let number = number & ((1 << 62) - 1);
    Uuid::from_u128(
        (0x019b_7600_0000 << 80) | (7 << 76) | (((kind & 0xfff) as u128) << 64) | (2 << 62) | number,
    )
}

/// Returns a 64-bit hash of a text (FNV-1a, then mixed).
pub fn hashed(text: &str, salt: u64) -> u64 {
    let fnv = text.bytes().fold(0xcbf2_9ce4_8422_2325_u64 ^ salt, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    crate::rng::mixed(fnv)
}

fn named(kind: u16, name: &str) -> Uuid {
    shaped(kind, u128::from(hashed(name, u64::from(kind))))
}

/// Returns the id of the user with this name.
pub fn user(name: &str) -> UserId {
    UserId::new(named(1, name))
}

/// Returns the id of the group with this slug.
pub fn group(slug: &str) -> GroupId {
    GroupId::new(named(2, slug))
}

/// Returns the id of the role with this slug.
pub fn role(slug: &str) -> RoleId {
    RoleId::new(named(3, slug))
}

/// Returns the id of the object with this type and name.
pub fn object(object_type: &str, name: &str) -> ObjectId {
    ObjectId::new(named(4, &format!("{object_type}:{name}")))
}

/// Returns the id of the folder with this name.
pub fn folder(name: &str) -> ObjectId {
    object("folder", name)
}

/// Returns the id of the grant with this name.
pub fn grant(name: &str) -> GrantId {
    GrantId::new(named(5, name))
}

/// Returns the id of the token with this name.
pub fn token(name: &str) -> TokenId {
    TokenId::new(named(6, name))
}

/// Returns a tag that derives from a name. It is no HMAC, but different names have different tags.
pub fn tag(name: &str) -> NameTag {
    let mut bytes = [0; 32];
    for (salt, chunk) in (1_u64..).zip(bytes.chunks_exact_mut(8)) {
        chunk.copy_from_slice(&hashed(name, salt << 32).to_be_bytes());
    }
    NameTag::new(bytes)
}

/// Returns a profile with only a username. It is not encrypted: its bytes are the name.
pub fn profile(name: &str) -> SealedProfile {
    SealedProfile {
        sealed: Sealed::new(name.as_bytes()),
        username: tag(name),
        login_name: None,
        external_id: None,
        identity: None,
    }
}

/// Parses a display name.
///
/// # Panics
/// Panics if the text is not valid.
pub fn shown(text: &str) -> DisplayName {
    text.parse().expect("a test's display name is valid")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sequential_ids_are_valid_uuid_v7() {
        let mut ids = SequentialIds::new();
        let one = ids.next();
        let two = ids.next();
        assert!(one < two);
        assert_eq!((one.get_version_num(), two.get_version_num()), (7, 7));
        assert_eq!(one.get_variant(), uuid::Variant::RFC4122);
    }

    #[test]
    fn named_ids_are_stable_and_differ_by_kind() {
        assert_eq!(user("a"), user("a"));
        assert_ne!(user("a").as_uuid(), group("a").as_uuid());
        assert_ne!(tag("a"), tag("b"));
    }
}
