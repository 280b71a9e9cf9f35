//! What an object inherits from its folder.
//!
//! This follows Win32's "ACE Inheritance Rules". The pseudocode of MS-DTYP 2.5.3.4.4 contradicts them, and Windows.

use crate::{
    ace::{Ace, AceFlags},
    descriptor::{Acl, Descriptor},
    rights::map_generic,
    sid::Sid,
};

/// Files and folders inherit different entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ObjectKind {
    /// An object that holds no others.
    File,
    /// A container.
    Folder,
}

impl Descriptor {
    /// Returns the entries that an object with this owner and group inherits from `parent`, in their order.
    pub fn inherited_from(&self, parent: &Self, kind: ObjectKind) -> Vec<Ace> {
        let mut inherited = Vec::new();
        for ace in parent.entries().unwrap_or_default() {
            for copy in self.copies_of(ace, kind).into_iter().flatten() {
                if !inherited.contains(&copy) {
                    inherited.push(copy);
                }
            }
        }
        inherited
    }

    /// Returns this descriptor with its inherited entries replaced by what `parent` passes on.
    ///
    /// A protected descriptor stays as it is. So does a null list with nothing to inherit; otherwise the result may be
    /// an empty list, and is never a null one.
    #[must_use]
    pub fn propagated_from(&self, parent: &Self, kind: ObjectKind) -> Self {
        self.with_inherited(self.inherited_from(parent, kind))
    }

    /// Like [`propagated_from`](Self::propagated_from), with inherited entries that the caller has computed.
    #[must_use]
    pub fn with_inherited(&self, inherited: Vec<Ace>) -> Self {
        if self.is_protected() || self.entries().is_none() && inherited.is_empty() {
            return self.clone();
        }
        let explicit = self.entries().unwrap_or_default().iter().filter(|ace| !ace.is_inherited());
        let entries: Vec<Ace> = explicit.cloned().chain(inherited).collect();
        if self.entries() == Some(&entries) {
            return self.clone();
        }
        Self {
            dacl: Some(Acl { auto_inherited: true, entries: Some(entries), ..Acl::default() }),
            ..self.clone()
        }
    }

    /// Returns the copy that applies to the child, and the copy that the child only passes on.
    fn copies_of(&self, ace: &Ace, kind: ObjectKind) -> [Option<Ace>; 2] {
        let applies = ace.flags.has(match kind {
            ObjectKind::File => AceFlags::OBJECT_INHERIT,
            ObjectKind::Folder => AceFlags::CONTAINER_INHERIT,
        });
        let passes_on = kind == ObjectKind::Folder
            && ace.flags.is_inheritable()
            && !ace.flags.has(AceFlags::NO_PROPAGATE);
        let sid = match ace.sid {
            Sid::CREATOR_OWNER => self.owner.unwrap_or(ace.sid),
            Sid::CREATOR_GROUP => self.group.unwrap_or(ace.sid),
            sid => sid,
        };
        let mask = map_generic(ace.mask);
        let flags = ace.flags.without(AceFlags::INHERIT_ONLY) | AceFlags::INHERITED;
        let is_for_creator = matches!(ace.sid, Sid::CREATOR_OWNER | Sid::CREATOR_GROUP);
        if applies && passes_on && !is_for_creator && mask == ace.mask {
            return [Some(Ace { flags, ..ace.clone() }), None];
        }
        let inheritance = AceFlags::OBJECT_INHERIT | AceFlags::CONTAINER_INHERIT | AceFlags::NO_PROPAGATE;
        [
            applies.then(|| Ace { flags: flags.without(inheritance), sid, mask, ..ace.clone() }),
            passes_on.then(|| Ace { flags: flags | AceFlags::INHERIT_ONLY, ..ace.clone() }),
        ]
    }
}
