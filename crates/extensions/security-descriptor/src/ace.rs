//! Access control entries (MS-DTYP 2.4.4).

use crate::sid::Sid;
use std::ops::BitOr;

/// The type of an entry. Every value has a known layout.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AceType(pub(crate) u8);

impl AceType {
    pub const ALLOW: Self = Self(0);
    pub const DENY: Self = Self(1);

    /// Returns `None` for the compound type, which Windows does not use, and for types that are not specified.
    pub fn new(code: u8) -> Option<Self> {
        (code <= 0x15 && code != 4).then_some(Self(code))
    }

    /// Returns whether it denies, with or without an object type or a condition.
    pub fn denies(self) -> bool {
        matches!(self.0, 1 | 6 | 0xA | 0xC)
    }

    /// Returns whether it allows or denies depending on claims of the user or the device.
    pub fn is_conditional(self) -> bool {
        matches!(self.0, 9..=0xC)
    }

    /// Returns whether its entries can name object types, as in Active Directory.
    pub fn has_object_types(self) -> bool {
        matches!(self.0, 5..=8 | 0xB | 0xC | 0xF | 0x10)
    }
}

/// How an entry is inherited, and what is audited.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct AceFlags(pub u8);

impl AceFlags {
    /// The entry applies to the object alone.
    pub const NONE: Self = Self(0);
    /// `OI`: files inherit the entry.
    pub const OBJECT_INHERIT: Self = Self(0x1);
    /// `CI`: folders inherit the entry.
    pub const CONTAINER_INHERIT: Self = Self(0x2);
    /// `NP`: only direct children inherit the entry.
    pub const NO_PROPAGATE: Self = Self(0x4);
    /// `IO`: the entry does not apply to the object itself.
    pub const INHERIT_ONLY: Self = Self(0x8);
    /// `ID`: the entry came from the parent.
    pub const INHERITED: Self = Self(0x10);

    /// Returns whether any of the flags is set.
    pub fn has(self, flags: Self) -> bool {
        self.0 & flags.0 != 0
    }

    /// Returns these flags without the others.
    #[must_use]
    pub fn without(self, flags: Self) -> Self {
        Self(self.0 & !flags.0)
    }

    /// Returns whether anything in a folder inherits the entry.
    pub fn is_inheritable(self) -> bool {
        self.has(Self::OBJECT_INHERIT | Self::CONTAINER_INHERIT)
    }
}

impl BitOr for AceFlags {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

/// A GUID, in the byte order of the binary form.
pub type Guid = [u8; 16];

/// One entry of an access control list.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Ace {
    /// What the entry does.
    pub kind: AceType,
    /// How it is inherited.
    pub flags: AceFlags,
    /// The [rights](crate::rights) that it is about.
    pub mask: u32,
    /// The user or group that it is about.
    pub sid: Sid,
    /// The property or class that it is limited to, if its type can have one.
    pub object_type: Option<Guid>,
    /// The class of children that inherit it, if its type can have one.
    pub inherited_object_type: Option<Guid>,
    /// The condition or the attribute of types that have one. It is kept, and never evaluated.
    pub data: Vec<u8>,
    /// The same as SDDL has it, with its parentheses. Neither form is translated into the other.
    pub data_in_sddl: Option<String>,
}

impl Ace {
    /// Returns an entry without object types and without a condition.
    pub fn new(kind: AceType, flags: AceFlags, mask: u32, sid: Sid) -> Self {
        Self {
            kind,
            flags,
            mask,
            sid,
            object_type: None,
            inherited_object_type: None,
            data: Vec::new(),
            data_in_sddl: None,
        }
    }

    /// Returns whether the entry came from the parent.
    pub fn is_inherited(&self) -> bool {
        self.flags.has(AceFlags::INHERITED)
    }

    /// Returns whether the entry applies to the object that has it.
    pub fn is_effective(&self) -> bool {
        !self.flags.has(AceFlags::INHERIT_ONLY)
    }
}
