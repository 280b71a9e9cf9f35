//! The access check (MS-DTYP 2.5.3.2).
//!
//! For each right, the first entry that names it decides. The specification subtracts all denies when the maximum is
//! requested, whatever their position; Windows does not.

use crate::{
    ace::AceType,
    descriptor::Descriptor,
    rights::{DELETE, DELETE_CHILD, FILE_ALL, READ_CONTROL, WRITE_DAC, map_generic},
    sid::Sid,
};
use std::collections::BTreeSet;

/// The SID of a user, and those of all groups that they are in. Privileges are not considered.
pub type Token = BTreeSet<Sid>;

impl Descriptor {
    /// Returns all rights that this descriptor gives to a user.
    ///
    /// A condition counts as unknown, as it does for a user without claims: its deny applies, its allow does not.
    pub fn access(&self, token: &Token) -> u32 {
        let Some(entries) = self.entries() else { return FILE_ALL };
        let effective = || entries.iter().filter(|ace| ace.is_effective());
        let is_owner = self.owner.is_some_and(|owner| token.contains(&owner));
        let has_implicit_rights = is_owner && !effective().any(|ace| ace.sid == Sid::OWNER_RIGHTS);
        let mut granted = if has_implicit_rights { READ_CONTROL | WRITE_DAC } else { 0 };
        let mut denied = 0;
        for ace in effective() {
            if !(token.contains(&ace.sid) || is_owner && ace.sid == Sid::OWNER_RIGHTS) {
                continue;
            }
            if ace.kind == AceType::ALLOW {
                granted |= map_generic(ace.mask) & !denied;
            } else if ace.kind.denies() {
                denied |= map_generic(ace.mask);
            }
        }
        granted & FILE_ALL
    }

    /// Like [`access`](Self::access), with the right to delete that a folder gives on what it holds (MS-FSA 2.1.4.14).
    pub fn access_in(&self, folder: Option<&Self>, token: &Token) -> u32 {
        let may_delete = folder.is_some_and(|folder| folder.access(token) & DELETE_CHILD != 0);
        self.access(token) | if may_delete { DELETE } else { 0 }
    }
}
