//! The new descriptor of one path that a set declares, or declared earlier.

use super::{
    dialects,
    entries::{IN_EVERY_REQUEST, access_names, describe, entries_of, normalized, without_rights},
    shown::{Root, WRONG_ORDER},
};
use crate::{accounts::Accounts, inheritance::CREATORS, tree::Node};
use charter_acl::{
    Declaration, Dialect, Ensure, Entry, Error, Permission, Plan, Reconciled, Rule, Warning, WarningKind,
    reconcile,
};
use charter_security_descriptor::{
    Ace, AceFlags, AceType, Descriptor, ObjectKind, Sid,
    rights::{FILE_ALL, map_generic},
};
use std::collections::BTreeMap;

/// An explicit entry. It is compared by its effect, and written back as it was read.
#[derive(Debug, Clone)]
struct Explicit {
    stored: Ace,
    effect: Ace,
}

impl PartialEq for Explicit {
    fn eq(&self, other: &Self) -> bool {
        self.effect == other.effect
    }
}

impl Entry for Explicit {
    fn has_same_identity(&self, other: &Self) -> bool {
        self.effect.sid == other.effect.sid
    }

    fn replaces(&self, existing: &Self) -> bool {
        Ace { mask: existing.effect.mask, ..self.effect.clone() } == existing.effect
    }
}

/// Plans one path, and adds its changes and warnings to `plan`.
pub(super) struct PathPlanner<'a> {
    pub(super) path: String,
    pub(super) kind: ObjectKind,
    pub(super) before: &'a Descriptor,
    /// It is unknown at the top of a share, and if it can't be read.
    pub(super) parent: Option<&'a Node>,
    pub(super) declaration: &'a Declaration,
    /// What further resources for the path list for removal.
    pub(super) removed: &'a [Permission],
    pub(super) identities: &'a BTreeMap<&'a str, Sid>,
    pub(super) accounts: &'a Accounts,
    pub(super) plan: &'a mut Plan,
}

impl PathPlanner<'_> {
    /// Returns the new descriptor, and the entries that the set manages afterwards.
    pub(super) fn run(mut self, managed: &[Ace]) -> Result<(Descriptor, Vec<Ace>), Error> {
        let path = self.path.clone();
        let root = Root {
            path: &path,
            kind: self.kind,
            before: self.before,
            parent: self.parent,
            // The released module copies inherited entries when it turns inheritance off. The proposal removes them.
            keeps_copies: self.declaration.dialect == Dialect::PuppetlabsAcl && !self.declaration.purge,
            managed,
            accounts: self.accounts,
        };
        let after = self.with_owner_and_group()?;
        let protected = self.protection()?;
        let inherited = root.inherited(&after, protected);
        let existing = self.explicit(&root.existing(protected));
        let wanted = self.wanted(&inherited, &existing)?;
        let mut result = reconcile(Rule::of(self.declaration), &wanted, &existing, &self.explicit(managed));
        self.remove_listed(&mut result)?;
        let after = root.with_list(&after, protected, [self.ordered(&result, &existing), inherited].concat());
        let managed_after: Vec<Ace> = result.managed.into_iter().map(|entry| entry.effect).collect();
        self.warn_of_wide_denies(&managed_after);
        self.check(&after)?;
        self.warn_of_dialect();
        self.plan.changes.extend(root.changes(&after, &managed_after)?);
        Ok((after, managed_after))
    }

    fn remove_listed(&self, result: &mut Reconciled<Explicit>) -> Result<(), Error> {
        for permission in self.removed {
            let stored = without_rights(permission, self.sid(&permission.identity)?);
            let listed = Explicit { effect: normalized(&stored, self.kind), stored };
            if result.managed.iter().any(|entry| listed.replaces(entry)) {
                let cause =
                    format!("another resource for {} adds the entry that this one removes", self.path);
                return Err(Error::invalid(&permission.location, cause));
            }
            result.remove.extend(result.unmanaged.extract_if(.., |entry| listed.replaces(entry)));
        }
        Ok(())
    }

    fn explicit(&self, entries: &[Ace]) -> Vec<Explicit> {
        entries
            .iter()
            .map(|ace| Explicit { stored: ace.clone(), effect: normalized(ace, self.kind) })
            .collect()
    }

    fn sid(&self, identity: &str) -> Result<Sid, Error> {
        let unknown = || Error::invalid(&self.declaration.location, format!("unknown identity `{identity}`"));
        self.identities.get(identity).copied().ok_or_else(unknown)
    }

    fn warn(&mut self, message: String) {
        self.plan.warnings.push(Warning { kind: WarningKind::Other, path: self.path.clone(), message });
    }

    fn with_owner_and_group(&self) -> Result<Descriptor, Error> {
        let sid = |identity: &Option<String>| identity.as_deref().map(|name| self.sid(name)).transpose();
        Ok(Descriptor {
            owner: sid(&self.declaration.owner)?.or(self.before.owner),
            group: sid(&self.declaration.group)?.or(self.before.group),
            ..self.before.clone()
        })
    }

    fn protection(&self) -> Result<bool, Error> {
        let was = self.before.is_protected();
        let protected = self.declaration.inherit_parent_permissions.map_or(was, |inherits| !inherits);
        if was && !protected && self.parent.is_none() {
            let cause = format!(
                "{} does not inherit now, and its parent is outside the target or can't be read: \
                 set `inherit_parent_permissions => false`",
                self.path
            );
            return Err(Error::invalid(&self.declaration.location, cause));
        }
        Ok(protected)
    }

    fn wanted(&mut self, inherited: &[Ace], existing: &[Explicit]) -> Result<Vec<Explicit>, Error> {
        let declaration = self.declaration;
        let mut wanted = Vec::new();
        for permission in &declaration.permissions {
            let sid = self.sid(&permission.identity)?;
            if declaration.ensure == Ensure::Present {
                let has_no_heirs = self.kind == ObjectKind::File && CREATORS.contains(&sid);
                if has_no_heirs && declaration.dialect == Dialect::PuppetlabsAcl {
                    self.warn(format!("`{permission}` is left out: on a file it applies to no account"));
                    continue;
                }
                let entries = entries_of(permission, sid, self.kind, declaration.dialect);
                wanted.extend(entries.map_err(|cause| Error::invalid(&permission.location, cause))?);
                continue;
            }
            wanted.push(without_rights(permission, sid));
            let kept = access_names(allowed(inherited, sid));
            if !kept.is_empty() {
                let warning =
                    Warning::still_inherited(&self.path, &self.accounts.name(&sid), &kept.join(", "));
                self.plan.warnings.push(warning);
            }
        }
        let narrowed = narrowed(&wanted, inherited);
        let mut wanted = self.explicit(&wanted);
        // The proposal writes no entry that narrows in vain. With an inherited deny it could matter, so it is written.
        if declaration.dialect == Dialect::Arm16 && !inherited.iter().any(|ace| ace.kind.denies()) {
            wanted.retain(|entry| {
                let is_covered = inherited.iter().any(|ace| covers(ace, &entry.effect));
                let is_narrowed = narrowed.iter().any(|narrowed| narrowed.sid == entry.effect.sid);
                !(is_narrowed && is_covered) || existing.contains(entry)
            });
        }
        for Narrowed { sid, surplus } in narrowed {
            let is_set = wanted.iter().any(|entry| entry.effect.sid == sid && !entry.effect.kind.denies());
            let warning = if is_set { Warning::narrowing_but_set } else { Warning::narrowing };
            self.plan.warnings.push(warning(&self.path, &self.accounts.name(&sid), &surplus));
        }
        Ok(wanted)
    }

    fn warn_of_dialect(&mut self) {
        let difference = dialects::difference(self.declaration, self.kind, self.before);
        if let Some(difference) = difference.filter(|_| !self.declaration.is_dialect_stated) {
            self.warn(format!(
                "{} states no dialect, and is read as `arm16`. The Puppet module differs in {difference}: \
                 state `dialect: arm16` or `dialect: puppetlabs-acl`",
                self.declaration.location.file
            ));
        }
    }

    fn warn_of_wide_denies(&mut self, managed: &[Ace]) {
        for effect in managed {
            if effect.kind.denies() && effect.mask & IN_EVERY_REQUEST != 0 && effect.mask != FILE_ALL {
                let entry = describe(effect, self.kind, self.accounts);
                self.warn(format!(
                    "`{entry}` also denies reading permissions or synchronizing, so most programs can't open it at all"
                ));
            }
        }
    }

    /// Managed entries come before unmanaged ones of their type. A list that is right already keeps its order.
    fn ordered(&self, result: &Reconciled<Explicit>, existing: &[Explicit]) -> Vec<Ace> {
        let stored = |entry: &Explicit| entry.stored.clone();
        let is_allow = |entry: &Explicit| !entry.effect.kind.denies();
        let is_canonical = self.declaration.dialect == Dialect::Arm16;
        let is_ordered = if result.managed.is_empty() {
            true
        } else if is_canonical {
            existing.is_sorted_by_key(is_allow)
        } else {
            existing.iter().filter(|entry| result.managed.contains(entry)).eq(&result.managed)
        };
        if is_ordered && result.add.is_empty() {
            return existing.iter().filter(|entry| !result.remove.contains(entry)).map(stored).collect();
        }
        let mut entries = result.managed.clone();
        if is_canonical {
            entries.sort_by_key(is_allow);
        }
        let (allows, denies): (Vec<_>, Vec<_>) = result.unmanaged.iter().cloned().partition(is_allow);
        let first_allow = entries.iter().position(is_allow).unwrap_or(entries.len());
        entries.splice(first_allow..first_allow, denies);
        entries.iter().chain(&allows).map(stored).collect()
    }

    fn check(&mut self, after: &Descriptor) -> Result<(), Error> {
        if after.dacl.as_ref().is_some_and(|dacl| !dacl.is_canonical()) {
            self.warn(WRONG_ORDER.into());
        }
        if after.entries().is_some_and(<[Ace]>::is_empty) && after != self.before {
            self.warn("its list becomes empty, which allows nothing to any user".into());
        }
        let fits = after.check_size();
        fits.map_err(|error| Error::invalid(&self.declaration.location, format!("{}: {error}", self.path)))
    }
}

/// Returns what entries allow to one SID on their own object.
fn allowed(entries: &[Ace], sid: Sid) -> u32 {
    let allows =
        entries.iter().filter(|ace| ace.sid == sid && ace.kind == AceType::ALLOW && ace.is_effective());
    allows.fold(0, |mask, ace| mask | map_generic(ace.mask))
}

/// Returns whether an inherited entry allows all that an explicit one would, everywhere.
fn covers(inherited: &Ace, explicit: &Ace) -> bool {
    let children = explicit.flags.without(AceFlags::NO_PROPAGATE | AceFlags::INHERIT_ONLY);
    (inherited.sid, inherited.kind, explicit.kind) == (explicit.sid, AceType::ALLOW, AceType::ALLOW)
        && inherited.is_effective()
        && explicit.mask & !inherited.mask == 0
        && children.without(inherited.flags) == AceFlags::NONE
}

/// An identity that inherits all that a declaration allows it, and more.
struct Narrowed {
    sid: Sid,
    /// The names of the inherited rights that the declaration lacks.
    surplus: String,
}

fn narrowed(wanted: &[Ace], inherited: &[Ace]) -> Vec<Narrowed> {
    let mut narrowed: Vec<Narrowed> = Vec::new();
    for sid in wanted.iter().map(|ace| ace.sid) {
        let denies = wanted.iter().filter(|ace| ace.sid == sid && ace.kind.denies());
        let denied = denies.fold(0, |mask, ace| mask | ace.mask);
        let declared = allowed(wanted, sid);
        let kept = allowed(inherited, sid) & !denied;
        let is_known = narrowed.iter().any(|known| known.sid == sid);
        if declared != 0 && declared & !kept == 0 && declared != kept && !is_known {
            narrowed.push(Narrowed { sid, surplus: access_names(kept & !declared).join(", ") });
        }
    }
    narrowed
}
