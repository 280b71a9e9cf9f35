//! The descriptor, its two lists, and the canonical order of entries (MS-DTYP 2.4.5, 2.4.6).

use crate::{ace::Ace, sid::Sid};

/// Who owns an object, who may use it, and what is audited.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Descriptor {
    /// May read and change the list, unless it has an entry for [`Sid::OWNER_RIGHTS`].
    pub owner: Option<Sid>,
    /// The primary group. It has no rights of its own.
    pub group: Option<Sid>,
    /// Who may do what. Without it, every user may do everything.
    pub dacl: Option<Acl>,
    /// What is audited.
    pub sacl: Option<Acl>,
    /// The control bits that no other member expresses, such as "owner defaulted". SDDL has no form for them.
    pub other_control: u16,
}

/// An access control list, with the control bits that belong to it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Acl {
    /// `P`: the object inherits nothing.
    pub protected: bool,
    /// `AI`: inherited entries are marked as such.
    pub auto_inherited: bool,
    /// `AR`: asks the file system to store `AI`.
    pub auto_inherit_required: bool,
    /// `None` is the null list, which allows everything. An empty list allows nothing.
    pub entries: Option<Vec<Ace>>,
}

impl Descriptor {
    /// Returns the entries that decide about access, or `None` if access is not controlled.
    pub fn entries(&self) -> Option<&[Ace]> {
        self.dacl.as_ref()?.entries.as_deref()
    }

    pub(crate) fn lists(&self) -> impl Iterator<Item = &[Ace]> {
        self.dacl.iter().chain(&self.sacl).filter_map(|list| list.entries.as_deref())
    }

    /// Returns the owner, the group, and the account of each entry.
    pub fn sids(&self) -> impl Iterator<Item = Sid> {
        self.lists().flatten().map(|ace| ace.sid).chain(self.owner).chain(self.group)
    }

    /// Returns whether the object inherits nothing from its parent.
    pub fn is_protected(&self) -> bool {
        self.dacl.as_ref().is_some_and(|dacl| dacl.protected)
    }
}

impl Acl {
    /// Returns whether explicit denies come first, then explicit allows, then inherited entries.
    pub fn is_canonical(&self) -> bool {
        self.entries.iter().flatten().is_sorted_by_key(rank)
    }

    /// Brings the entries into the canonical order. Entries of one rank keep their order.
    pub fn canonicalize(&mut self) {
        if let Some(entries) = &mut self.entries {
            entries.sort_by_key(rank);
        }
    }
}

/// Inherited entries have one rank: their order is that of the ancestors, which the list does not record.
fn rank(ace: &Ace) -> u8 {
    if ace.is_inherited() { 2 } else { u8::from(!ace.kind.denies()) }
}
