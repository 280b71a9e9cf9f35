//! The accounts that SDDL abbreviates, such as `DU`. A file of descriptors does not say which domain they belong to.
//!
//! So each has a stand-in for its SID, which is written as the abbreviation again. Plans and journals hold that too,
//! and don't depend on the file of accounts.

use charter_security_descriptor::{Descriptor, Sid};

/// The abbreviations that stand for users of the machine. All others are groups of its domain.
const USERS: [&str; 2] = ["LA", "LG"];
const NAMES: [(&str, &str); 17] = [
    ("RO", "Enterprise Read-only Domain Controllers"),
    ("LA", "Administrator"),
    ("LG", "Guest"),
    ("DA", "Domain Admins"),
    ("DU", "Domain Users"),
    ("DG", "Domain Guests"),
    ("DC", "Domain Computers"),
    ("DD", "Domain Controllers"),
    ("CA", "Cert Publishers"),
    ("SA", "Schema Admins"),
    ("EA", "Enterprise Admins"),
    ("PA", "Group Policy Creator Owners"),
    ("CN", "Cloneable Domain Controllers"),
    ("AP", "Protected Users"),
    ("KA", "Key Admins"),
    ("EK", "Enterprise Key Admins"),
    ("RS", "RAS and IAS Servers"),
];

pub(crate) struct Abbreviation {
    pub(crate) letters: &'static str,
    pub(crate) stand_in: Sid,
    /// Such as `Domain Users (DU)`, which can't be mistaken for the account of a known domain.
    pub(crate) name: String,
    pub(crate) is_user: bool,
}

pub(crate) fn all() -> impl Iterator<Item = Abbreviation> {
    NAMES.into_iter().filter_map(|(letters, name)| {
        let owned = Descriptor::from_sddl(&format!("O:{letters}"), Some(&Sid::UNNAMED_DOMAIN)).ok()?;
        let name = format!("{name} ({letters})");
        Some(Abbreviation { letters, stand_in: owned.owner?, name, is_user: USERS.contains(&letters) })
    })
}

pub(crate) fn is_stand_in(sid: &Sid) -> bool {
    sid.rid_in(&Sid::UNNAMED_DOMAIN).is_some() && all().any(|one| one.stand_in == *sid)
}

impl Abbreviation {
    /// Returns whether it would mean this account in the account's own domain.
    pub(crate) fn may_mean(&self, sid: &Sid) -> bool {
        *sid != self.stand_in && sid.domain_rid() == self.stand_in.domain_rid()
    }
}
