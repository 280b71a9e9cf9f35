//! The abbreviations of SDDL, each table in the order in which Windows prints them.

use crate::{
    rights::{FILE_ALL, FILE_EXECUTE, FILE_READ, FILE_WRITE},
    sid::Sid,
};

pub(super) const NULL_LIST: &str = "NO_ACCESS_CONTROL";
/// The type of mandatory labels, whose rights have their own abbreviations.
pub(super) const LABEL: u8 = 0x11;
/// The types with a condition or an attribute.
pub(super) const TYPES_WITH_DATA: &[(&str, u8)] =
    &[("XA", 9), ("XD", 0xA), ("ZA", 0xB), ("XU", 0xD), ("RA", 0x12), ("FL", 0x15)];

#[rustfmt::skip]
pub(super) const TYPES: &[(&str, u8)] = &[
    ("A", 0), ("D", 1), ("AU", 2), ("AL", 3), ("OA", 5), ("OD", 6), ("OU", 7), ("OL", 8), ("ML", LABEL),
    ("SP", 0x13), ("TL", 0x14),
];

#[rustfmt::skip]
pub(super) const FLAGS: &[(&str, u32)] = &[
    ("OI", 0x1), ("CI", 0x2), ("NP", 0x4), ("IO", 0x8), ("ID", 0x10), ("CR", 0x20), ("SA", 0x40), ("FA", 0x80),
];

#[rustfmt::skip]
pub(super) const SINGLE_RIGHTS: &[(&str, u32)] = &[
    ("CC", 0x1), ("DC", 0x2), ("LC", 0x4), ("SW", 0x8), ("RP", 0x10), ("WP", 0x20), ("DT", 0x40), ("LO", 0x80),
    ("CR", 0x100), ("SD", 0x1_0000), ("RC", 0x2_0000), ("WD", 0x4_0000), ("WO", 0x8_0000),
    ("GA", 1 << 28), ("GX", 1 << 29), ("GW", 1 << 30), ("GR", 1 << 31),
];

#[rustfmt::skip]
pub(super) const COMBINED_RIGHTS: &[(&str, u32)] = &[
    ("FA", FILE_ALL), ("FR", FILE_READ), ("FW", FILE_WRITE), ("FX", FILE_EXECUTE),
];

/// These are read and never written: they mislead on files, and Samba can't read them.
#[rustfmt::skip]
pub(super) const REGISTRY_RIGHTS: &[(&str, u32)] = &[
    ("KA", 0xF_003F), ("KR", 0x2_0019), ("KW", 0x2_0006), ("KX", 0x2_0019),
];

pub(super) const LABEL_RIGHTS: &[(&str, u32)] = &[("NW", 0x1), ("NR", 0x2), ("NX", 0x4)];

/// The positions of a GUID's bytes in its text: the first three groups are little-endian.
pub(super) const GUID_ORDER: [usize; 16] = [3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15];

#[rustfmt::skip]
const FIXED_SIDS: &[(&str, u64, &[u32])] = &[
    ("WD", 1, &[0]), ("CO", 3, &[0]), ("CG", 3, &[1]), ("OW", 3, &[4]), ("NU", 5, &[2]), ("IU", 5, &[4]),
    ("SU", 5, &[6]), ("AN", 5, &[7]), ("ED", 5, &[9]), ("PS", 5, &[10]), ("AU", 5, &[11]), ("RC", 5, &[12]),
    ("SY", 5, &[18]), ("LS", 5, &[19]), ("NS", 5, &[20]), ("WR", 5, &[33]), ("UD", 5, &[84, 0, 0, 0, 0, 0]),
    ("AC", 15, &[2, 1]), ("LW", 16, &[4096]), ("ME", 16, &[8192]), ("MP", 16, &[8448]), ("HI", 16, &[12288]),
    ("SI", 16, &[16384]), ("AS", 18, &[1]), ("SS", 18, &[2]),
];

#[rustfmt::skip]
const BUILTIN_RIDS: &[(&str, u32)] = &[
    ("BA", 544), ("BU", 545), ("BG", 546), ("PU", 547), ("AO", 548), ("SO", 549), ("PO", 550), ("BO", 551),
    ("RE", 552), ("RU", 554), ("RD", 555), ("NO", 556), ("MU", 558), ("LU", 559), ("IS", 568), ("CY", 569),
    ("ER", 573), ("CD", 574), ("RA", 575), ("ES", 576), ("MS", 577), ("HA", 578), ("AA", 579), ("RM", 580),
];

#[rustfmt::skip]
pub(super) const DOMAIN_RIDS: &[(&str, u32)] = &[
    ("RO", 498), ("LA", 500), ("LG", 501), ("DA", 512), ("DU", 513), ("DG", 514), ("DC", 515), ("DD", 516),
    ("CA", 517), ("SA", 518), ("EA", 519), ("PA", 520), ("CN", 522), ("AP", 525), ("KA", 526), ("EK", 527),
    ("RS", 553),
];

pub(super) fn value_of<T: Copy>(table: &[(&str, T)], name: &str) -> Option<T> {
    table.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| *value)
}

pub(super) fn name_of<T: PartialEq>(table: &[(&'static str, T)], value: &T) -> Option<&'static str> {
    table.iter().find(|(_, known)| known == value).map(|(name, _)| *name)
}

pub(super) fn sid_of(alias: &str, domain: Option<&Sid>) -> Option<Sid> {
    let fixed = FIXED_SIDS.iter().find(|(name, ..)| name.eq_ignore_ascii_case(alias));
    fixed
        .and_then(|(_, authority, parts)| Sid::new(*authority, parts))
        .or_else(|| Sid::BUILTIN.with_rid(value_of(BUILTIN_RIDS, alias)?))
        .or_else(|| domain?.with_rid(value_of(DOMAIN_RIDS, alias)?))
}

pub(super) fn alias_of(sid: &Sid, domain: Option<&Sid>) -> Option<&'static str> {
    let fixed = FIXED_SIDS.iter().find(|(_, authority, parts)| Sid::new(*authority, parts) == Some(*sid));
    fixed
        .map(|(name, ..)| *name)
        .or_else(|| name_of(BUILTIN_RIDS, &sid.rid_in(&Sid::BUILTIN)?))
        .or_else(|| name_of(DOMAIN_RIDS, &sid.rid_in(domain?)?))
}
