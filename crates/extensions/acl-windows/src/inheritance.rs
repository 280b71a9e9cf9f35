//! What an object inherits when its folder changes, also if its descriptor names no owner or group.
//!
//! `icacls /save` leaves both out. What `CREATOR OWNER` became is then read from the object's own entries: it is what
//! nothing else in the folder explains.

use charter_security_descriptor::{Ace, Descriptor, ObjectKind, Sid};
use std::collections::BTreeSet;

pub(crate) const CREATORS: [Sid; 2] = [Sid::CREATOR_OWNER, Sid::CREATOR_GROUP];

/// An object in its folder, both as they are before a change.
pub(crate) struct Heir<'a> {
    pub(crate) descriptor: &'a Descriptor,
    pub(crate) kind: ObjectKind,
    pub(crate) parent: &'a Descriptor,
}

/// Returns whether an inherited entry still has the placeholder where an account belongs.
pub(crate) fn lacks_creator(ace: &Ace) -> bool {
    ace.is_inherited() && ace.is_effective() && CREATORS.contains(&ace.sid)
}

impl Heir<'_> {
    /// Returns what it inherits from `new_parent`. An entry for an unknown creator keeps its placeholder.
    pub(crate) fn inherited(&self, new_parent: &Descriptor) -> Vec<Ace> {
        let copies = self.descriptor.inherited_from(new_parent, self.kind);
        if !copies.iter().any(lacks_creator) || self.descriptor.is_protected() {
            return copies;
        }
        let earlier = self.descriptor.inherited_from(self.parent, self.kind);
        let unexplained = self.unexplained(&earlier);
        let mut entries = Vec::new();
        for copy in copies {
            if lacks_creator(&copy) {
                let accounts = accounts_for(&copy, &earlier, &unexplained);
                entries.extend(accounts.into_iter().map(|sid| Ace { sid, ..copy.clone() }));
            } else {
                entries.push(copy);
            }
        }
        let mut seen = BTreeSet::new();
        entries.retain(|ace| seen.insert(ace.clone()));
        entries
    }

    /// Returns whether it inherits an entry for a creator whom its descriptor does not name.
    pub(crate) fn has_unnamed_creator(&self) -> bool {
        let Descriptor { owner, group, .. } = self.descriptor;
        (owner.is_none() || group.is_none())
            && !self.descriptor.is_protected()
            && self.descriptor.inherited_from(self.parent, self.kind).iter().any(lacks_creator)
    }

    /// Returns whether it has what the folder passes on, and nothing else, like an object that was just created there.
    pub(crate) fn only_inherits(&self) -> bool {
        let inherited = self.inherited(self.parent);
        let is_same = |entries: &[Ace]| BTreeSet::from_iter(entries) == BTreeSet::from_iter(&inherited);
        !self.descriptor.is_protected() && self.descriptor.entries().is_some_and(is_same)
    }

    fn unexplained(&self, earlier: &[Ace]) -> Vec<&Ace> {
        let entries = self.descriptor.entries().unwrap_or_default().iter();
        entries.filter(|ace| lacks_creator(ace) || ace.is_inherited() && !earlier.contains(ace)).collect()
    }
}

/// Returns the accounts that take the place of the placeholder in `copy`. `earlier` is what it inherited so far.
fn accounts_for(copy: &Ace, earlier: &[Ace], unexplained: &[&Ace]) -> Vec<Sid> {
    let made_from = |source: &Ace| -> Vec<Sid> {
        let made = unexplained.iter().filter(|ace| ***ace == Ace { sid: ace.sid, ..source.clone() });
        made.map(|ace| ace.sid).collect()
    };
    if earlier.contains(copy) {
        return made_from(copy);
    }
    // New rights go only to an account that nothing but this placeholder can explain.
    let (own, other): (Vec<&Ace>, Vec<&Ace>) =
        earlier.iter().filter(|ace| lacks_creator(ace)).partition(|ace| ace.sid == copy.sid);
    let creators: BTreeSet<Sid> = own.into_iter().flat_map(made_from).collect();
    let is_certain =
        creators.len() == 1 && !other.into_iter().flat_map(made_from).any(|sid| creators.contains(&sid));
    if is_certain { Vec::from_iter(creators) } else { vec![copy.sid] }
}
