//! The new descriptor of one path that a set declares, or declared earlier.

use super::entries::{IN_EVERY_REQUEST, access_names, describe, entries_of, normalized};
use crate::accounts::Accounts;
use charter_acl::{
    Action, Change, Declaration, Dialect, Ensure, Entry, Error, Plan, Reconciled, Rule, Warning, WarningKind,
    reconcile,
};
use charter_security_descriptor::{
    Ace, AceFlags, AceType, Acl, Descriptor, ObjectKind, Sid,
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
    /// The parent's planned descriptor. It is unknown at the top of a share.
    pub(super) parent: Option<&'a Descriptor>,
    pub(super) declaration: &'a Declaration,
    pub(super) identities: &'a BTreeMap<&'a str, Sid>,
    pub(super) accounts: &'a Accounts,
    pub(super) plan: &'a mut Plan,
}

impl PathPlanner<'_> {
    /// Returns the new descriptor, and the entries that the set manages afterwards.
    pub(super) fn run(mut self, managed: &[Ace]) -> Result<(Descriptor, Vec<Ace>), Error> {
        let changes = self.plan.changes.len();
        let mut after = self.with_owner_and_group()?;
        let protected = self.protection()?;
        let (old_inherited, mut existing): (Vec<Ace>, Vec<Ace>) =
            self.before.entries().unwrap_or_default().iter().cloned().partition(Ace::is_inherited);
        let inherited = match self.parent {
            _ if protected && self.before.is_protected() => old_inherited.clone(),
            _ if protected => Vec::new(),
            Some(parent) => after.inherited_from(parent, self.kind),
            None => old_inherited.clone(),
        };
        if protected && !self.before.is_protected() && self.keeps_copies() {
            let copy = |ace: &Ace| Ace { flags: ace.flags.without(AceFlags::INHERITED), ..ace.clone() };
            existing.extend(old_inherited.iter().map(copy));
        }
        let (existing, managed) = (self.explicit(&existing), self.explicit(managed));
        let wanted = self.wanted(&inherited, &existing)?;
        let result = reconcile(Rule::of(self.declaration), &wanted, &existing, &managed);
        self.report(&result, &existing, &managed);

        let mut entries = self.ordered(&result, &existing);
        entries.extend(inherited.iter().cloned());
        let is_same = entries == self.before.entries().unwrap_or_default();
        if !is_same || protected != self.before.is_protected() {
            after.dacl =
                Some(Acl { protected, auto_inherited: true, entries: Some(entries), ..Acl::default() });
        }
        if !is_same && inherited != old_inherited && protected == self.before.is_protected() {
            self.change(Action::Set, "inherited entries".to_owned());
        } else if !is_same && self.plan.changes.iter().skip(changes).all(|c| c.action == Action::Adopt) {
            self.change(Action::Set, "the order of the entries".to_owned());
        }
        self.check(&after)?;
        Ok((after, result.managed.into_iter().map(|entry| entry.effect).collect()))
    }

    /// The released module copies inherited entries when it turns inheritance off. The proposal removes them.
    fn keeps_copies(&self) -> bool {
        self.declaration.dialect == Dialect::PuppetlabsAcl && !self.declaration.purge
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

    fn change(&mut self, action: Action, what: String) {
        self.plan.changes.push(Change { path: self.path.clone(), action, what });
    }

    fn warn(&mut self, message: String) {
        self.plan.warnings.push(Warning { kind: WarningKind::Other, path: self.path.clone(), message });
    }

    fn with_owner_and_group(&mut self) -> Result<Descriptor, Error> {
        let (mut after, declaration) = (self.before.clone(), self.declaration);
        for (part, identity, account) in
            [("owner", &declaration.owner, &mut after.owner), ("group", &declaration.group, &mut after.group)]
        {
            let Some(sid) = identity.as_deref().map(|identity| self.sid(identity)).transpose()? else {
                continue;
            };
            let was = account.replace(sid);
            if was != Some(sid) {
                let was = was.map_or_else(|| "not set".to_owned(), |was| self.accounts.name(&was));
                self.change(Action::Set, format!("{part} {} (was {was})", self.accounts.name(&sid)));
            }
        }
        Ok(after)
    }

    fn protection(&mut self) -> Result<bool, Error> {
        let was = self.before.is_protected();
        let protected = self.declaration.inherit_parent_permissions.map_or(was, |inherits| !inherits);
        if was && !protected && self.parent.is_none() {
            let cause = format!(
                "{} does not inherit now, and its parent is outside the target: set `inherit_parent_permissions => false`",
                self.path
            );
            return Err(Error::invalid(&self.declaration.location, cause));
        }
        if protected != was {
            let copies =
                if protected && self.keeps_copies() { ", with copies of the inherited entries" } else { "" };
            self.change(Action::Set, format!("inheritance {}{copies}", if protected { "off" } else { "on" }));
        }
        Ok(protected)
    }

    fn wanted(&mut self, inherited: &[Ace], existing: &[Explicit]) -> Result<Vec<Explicit>, Error> {
        let (declaration, mut wanted) = (self.declaration, Vec::new());
        for permission in &declaration.permissions {
            let sid = self.sid(&permission.identity)?;
            if declaration.ensure == Ensure::Present {
                let entries = entries_of(permission, sid, self.kind, declaration.dialect);
                wanted.extend(entries.map_err(|cause| Error::invalid(&permission.location, cause))?);
                continue;
            }
            wanted.push(Ace::new(AceType::ALLOW, AceFlags::NONE, 0, sid));
            let kept = access_names(allowed(inherited, sid));
            if !kept.is_empty() {
                let warning =
                    Warning::still_inherited(&self.path, &self.accounts.name(&sid), &kept.join(", "));
                self.plan.warnings.push(warning);
            }
        }
        let narrowed = self.narrowed(&wanted, inherited);
        let mut wanted = self.explicit(&wanted);
        // The proposal writes no entry that narrows in vain. With an inherited deny it could matter, so it is written.
        if declaration.dialect == Dialect::Arm16 && !inherited.iter().any(|ace| ace.kind.denies()) {
            wanted.retain(|entry| {
                let is_covered = inherited.iter().any(|ace| covers(ace, &entry.effect));
                !(narrowed.contains(&entry.effect.sid) && is_covered) || existing.contains(entry)
            });
        }
        Ok(wanted)
    }

    /// Warns of the identities that inherit all that they are allowed here and more, and returns them.
    fn narrowed(&mut self, wanted: &[Ace], inherited: &[Ace]) -> Vec<Sid> {
        let mut narrowed = Vec::new();
        for sid in wanted.iter().map(|ace| ace.sid) {
            let denies = wanted.iter().filter(|ace| ace.sid == sid && ace.kind.denies());
            let denied = denies.fold(0, |mask, ace| mask | ace.mask);
            let (declared, kept) = (allowed(wanted, sid), allowed(inherited, sid) & !denied);
            if declared != 0 && declared & !kept == 0 && declared != kept && !narrowed.contains(&sid) {
                let surplus = access_names(kept & !declared).join(", ");
                self.plan.warnings.push(Warning::narrowing(&self.path, &self.accounts.name(&sid), &surplus));
                narrowed.push(sid);
            }
        }
        narrowed
    }

    fn report(&mut self, result: &Reconciled<Explicit>, existing: &[Explicit], managed: &[Explicit]) {
        let gone =
            managed.iter().filter(|entry| !existing.contains(entry) && !result.managed.contains(entry));
        let gone: Vec<Explicit> = gone.cloned().collect();
        for (action, entries, note) in [
            (Action::Remove, &result.remove, ""),
            (Action::Remove, &gone, " (already gone)"),
            (Action::Add, &result.add, ""),
            (Action::Adopt, &result.adopt, ""),
        ] {
            for entry in entries {
                self.change(action, describe(&entry.effect, self.kind, self.accounts) + note);
            }
        }
        for Explicit { effect, .. } in &result.managed {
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
            self.warn(
                "an allow comes before a deny, and wins over it; Explorer reports this order as wrong".into(),
            );
        }
        if after.entries().is_some_and(<[Ace]>::is_empty) && after != self.before {
            self.warn("its list becomes empty, which allows nothing to any user".into());
        }
        let fits = after.to_bytes().map(drop);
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
