//! The changes that a plan shows. They are derived from the descriptors that it writes, when it is made and again when
//! it is applied, so that a plan which shows something else is refused.

use super::entries::{describe, normalized};
use crate::{
    accounts::Accounts,
    inheritance::Heir,
    path::ObjectPath,
    steps::Steps,
    tree::{Node, Tree},
};
use charter_acl::{Action, Change, Error, Plan};
use charter_security_descriptor::{Ace, AceFlags, Acl, Descriptor, ObjectKind, Sid};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const WRONG_ORDER: &str =
    "an allow comes before a deny, and wins over it; Explorer reports this order as wrong";
const OFF_WITH_COPIES: &str = "inheritance off, with copies of the inherited entries";

/// A path that a set declares, or declared earlier, as it is before the plan.
pub(super) struct Root<'a> {
    pub(super) path: &'a str,
    pub(super) kind: ObjectKind,
    pub(super) before: &'a Descriptor,
    /// It is unknown at the top of a share, and if it can't be read.
    pub(super) parent: Option<&'a Node>,
    /// Whether turning inheritance off makes the inherited entries explicit ones.
    pub(super) keeps_copies: bool,
    pub(super) managed: &'a [Ace],
    pub(super) accounts: &'a Accounts,
}

fn entries_of(descriptor: &Descriptor, are_inherited: bool) -> Vec<Ace> {
    let entries = descriptor.entries().unwrap_or_default().iter();
    entries.filter(|ace| ace.is_inherited() == are_inherited).cloned().collect()
}

impl Root<'_> {
    /// Returns the inherited entries that it gets with the owner and the group of `after`.
    pub(super) fn inherited(&self, after: &Descriptor, protected: bool) -> Vec<Ace> {
        match self.parent {
            _ if protected && !self.before.is_protected() => Vec::new(),
            Some(parent) if !protected => {
                let descriptor = Descriptor { owner: after.owner, group: after.group, ..self.before.clone() };
                Heir { descriptor: &descriptor, kind: self.kind, parent: &parent.before }
                    .inherited(&parent.after)
            }
            _ => entries_of(self.before, true),
        }
    }

    /// Returns the explicit entries that the plan starts from.
    pub(super) fn existing(&self, protected: bool) -> Vec<Ace> {
        let mut existing = entries_of(self.before, false);
        if protected && !self.before.is_protected() && self.keeps_copies {
            let copy = |ace: Ace| Ace { flags: ace.flags.without(AceFlags::INHERITED), ..ace };
            existing.extend(entries_of(self.before, true).into_iter().map(copy));
        }
        existing
    }

    /// Returns its descriptor with another list. A list that stays the same keeps its control bits.
    pub(super) fn with_list(&self, after: &Descriptor, protected: bool, entries: Vec<Ace>) -> Descriptor {
        let mut result = Descriptor { owner: after.owner, group: after.group, ..self.before.clone() };
        if entries != self.before.entries().unwrap_or_default() || protected != self.before.is_protected() {
            result.dacl =
                Some(Acl { protected, auto_inherited: true, entries: Some(entries), ..Acl::default() });
        }
        result
    }

    /// Describes the way to `after`. It fails if that has a difference for which there is no line.
    pub(super) fn changes(&self, after: &Descriptor, managed_after: &[Ace]) -> Result<Vec<Change>, Error> {
        let protected = after.is_protected();
        let inherited = self.inherited(after, protected);
        let explicit = entries_of(after, false);
        let effects =
            |entries: &[Ace]| -> Vec<Ace> { entries.iter().map(|ace| normalized(ace, self.kind)).collect() };
        let existing = effects(&self.existing(protected));
        let managed = effects(self.managed);
        let managed_after = effects(managed_after);
        let staying = effects(&explicit);
        if *after != self.with_list(after, protected, [explicit, inherited.clone()].concat())
            || staying.iter().any(|ace| !existing.contains(ace) && !managed_after.contains(ace))
            || managed_after.iter().any(|ace| !staying.contains(ace))
        {
            return Err(Error::not_as_shown(format!("its steps change more of {}", self.path)));
        }

        let mut changes = self.settings(after);
        let mut add = |action, entries: &[Ace], is_meant: &dyn Fn(&Ace) -> bool, note: &str| {
            let lines =
                entries.iter().filter(|ace| is_meant(ace)).map(|ace| describe(ace, self.kind, self.accounts));
            changes.extend(lines.map(|line| self.change(action, line + note)));
        };
        add(Action::Remove, &existing, &|ace| !staying.contains(ace), "");
        add(
            Action::Remove,
            &managed,
            &|ace| !existing.contains(ace) && !staying.contains(ace),
            " (already gone)",
        );
        add(
            Action::Remove,
            &managed,
            &|ace| staying.contains(ace) && !managed_after.contains(ace),
            " (it stays)",
        );
        add(Action::Add, &managed_after, &|ace| !existing.contains(ace), "");
        add(Action::Adopt, &managed_after, &|ace| existing.contains(ace) && !managed.contains(ace), "");

        if after.entries().unwrap_or_default() != self.before.entries().unwrap_or_default() {
            if inherited != entries_of(self.before, true) && protected == self.before.is_protected() {
                changes.push(self.change(Action::Set, "inherited entries".to_owned()));
            } else if changes.iter().all(|change| change.action == Action::Adopt) {
                changes.push(self.change(Action::Set, "the order of the entries".to_owned()));
            }
        }
        Ok(changes)
    }

    /// Describes the changes of the owner, the group and the inheritance.
    fn settings(&self, after: &Descriptor) -> Vec<Change> {
        let name =
            |sid: Option<Sid>| sid.map_or_else(|| "not set".to_owned(), |sid| self.accounts.name(&sid));
        let mut lines = Vec::new();
        for (part, was, will_be) in
            [("owner", self.before.owner, after.owner), ("group", self.before.group, after.group)]
        {
            lines.extend((was != will_be).then(|| format!("{part} {} (was {})", name(will_be), name(was))));
        }
        let inheritance = match (self.before.is_protected(), after.is_protected()) {
            (false, true) if self.keeps_copies => Some(OFF_WITH_COPIES),
            (false, true) => Some("inheritance off"),
            (true, false) => Some("inheritance on"),
            _ => None,
        };
        lines.extend(inheritance.map(str::to_owned));
        lines.into_iter().map(|line| self.change(Action::Set, line)).collect()
    }

    fn change(&self, action: Action, what: String) -> Change {
        Change { path: self.path.to_owned(), action, what }
    }
}

/// Returns the changes that are not those of a root: one for each managed path that is gone, and one for all objects
/// that only inherit from a root.
pub(super) fn beside_roots(tree: &Tree, steps: &Steps) -> Vec<Change> {
    let roots: BTreeSet<&ObjectPath> = steps.roots.iter().collect();
    let mut changes = Vec::new();
    for path in steps.managed_before.paths().filter(|path| !roots.contains(path)) {
        let what = "the set's entries (the path no longer exists)".to_owned();
        changes.push(Change { path: path.to_string(), action: Action::Remove, what });
    }
    let mut counts = BTreeMap::new();
    for (path, _) in
        tree.nodes.iter().filter(|(path, node)| node.before != node.after && !roots.contains(path))
    {
        let root =
            std::iter::successors(path.parent(), ObjectPath::parent).find(|above| roots.contains(above));
        counts.entry(root.unwrap_or_default()).or_insert((path, 0)).1 += 1;
    }
    for (root, (first, count)) in counts {
        let others = if count == 1 { String::new() } else { format!(" and {} more", count - 1) };
        let what = format!("inherited entries of {first}{others}");
        changes.push(Change { path: root.to_string(), action: Action::Set, what });
    }
    changes
}

/// Returns every SID that the changes of a plan can name.
pub(crate) fn sids_of(tree: &Tree, steps: &Steps) -> Result<BTreeSet<Sid>, Error> {
    let mut sids = tree.sids();
    let descriptors = steps.objects.iter().flat_map(|step| [&step.before, &step.after]);
    sids.extend(descriptors.filter_map(|descriptor| descriptor.group));
    for path in steps.managed_before.paths() {
        sids.extend(steps.managed_before.get(path)?.iter().map(|ace| ace.sid));
    }
    Ok(sids)
}

/// Refuses a plan that does not show exactly its steps. `tree` has the descriptors before and after them.
pub(crate) fn require_shown(
    plan: &Plan,
    steps: &Steps,
    tree: &Tree,
    accounts: &Accounts,
) -> Result<(), Error> {
    let roots: BTreeSet<&ObjectPath> =
        steps.roots.iter().filter(|root| tree.nodes.contains_key(root)).collect();
    if let Some(path) =
        steps.roots.iter().chain(steps.managed_after.paths()).find(|path| !roots.contains(path))
    {
        return Err(Error::not_as_shown(format!("its steps name {path}")));
    }
    let with_copies = plan.changes.iter().filter(|change| change.what == OFF_WITH_COPIES);
    let with_copies: BTreeSet<&String> = with_copies.map(|change| &change.path).collect();
    let mut derived = beside_roots(tree, steps);
    for (path, node) in &tree.nodes {
        if !roots.contains(path) {
            if node.after != tree.propagated(path, node) {
                return Err(Error::not_as_shown(format!("its steps change more of {path} than it inherits")));
            }
            continue;
        }
        let name = path.to_string();
        let root = Root {
            path: &name,
            kind: node.kind,
            before: &node.before,
            parent: tree.parent(path),
            keeps_copies: with_copies.contains(&name),
            managed: &steps.managed_before.get(path)?,
            accounts,
        };
        derived.extend(root.changes(&node.after, &steps.managed_after.get(path)?)?);
        let is_in_order = node.after.dacl.as_ref().is_none_or(Acl::is_canonical);
        if !is_in_order && !plan.warnings.iter().any(|one| one.path == name && one.message == WRONG_ORDER) {
            return Err(Error::not_as_shown(format!("on {path} an allow would come before a deny")));
        }
    }
    let comparable = |changes: &[Change]| -> BTreeSet<Change> {
        changes
            .iter()
            .map(|change| Change { what: with_names(&change.what, accounts), ..change.clone() })
            .collect()
    };
    match comparable(&derived).symmetric_difference(&comparable(&plan.changes)).next() {
        Some(Change { path, what, .. }) => Err(Error::not_as_shown(format!(
            "its changes and its steps differ in `{}` on {}, or `--accounts` differs from the plan's",
            what.replace(char::is_control, " "),
            path.replace(char::is_control, " ")
        ))),
        None => Ok(()),
    }
}

/// Replaces each SID in a line by its name: a plan shows the SID of an account that it had no reason to look up.
fn with_names(line: &str, accounts: &Accounts) -> String {
    let named = |part: &str| {
        let word = part.trim_end_matches([' ', ')']);
        word.parse::<Sid>().map_or_else(|_| part.to_owned(), |sid| part.replace(word, &accounts.name(&sid)))
    };
    line.split_inclusive(' ').map(named).collect()
}
