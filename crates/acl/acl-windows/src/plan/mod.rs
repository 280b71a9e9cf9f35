//! Computes a plan from declarations and from what was read. It must not know how anything is read or written.

pub(crate) mod access;
mod declared;
mod dialects;
mod entries;
pub(crate) mod shown;

use crate::{
    accounts::Accounts,
    path::ObjectPath,
    steps::{Managed, Step, Steps},
    tree::{Node, Tree},
};
use charter_acl::{Declaration, Error, Plan, Warning, WarningKind};
use charter_security_descriptor::{Descriptor, Sid};
use declared::PathPlanner;
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::Arc,
};

/// Everything but the tree that a plan depends on.
pub(crate) struct Planner<'a> {
    pub(crate) declarations: &'a BTreeMap<ObjectPath, &'a Declaration>,
    pub(crate) identities: &'a BTreeMap<&'a str, Sid>,
    pub(crate) accounts: &'a Accounts,
    pub(crate) managed: &'a Managed,
}

impl Planner<'_> {
    /// Fills in `plan`, and returns its steps.
    pub(crate) fn run(&self, mut tree: Tree, plan: &mut Plan) -> Result<Steps, Error> {
        let roots: BTreeSet<&ObjectPath> = self.declarations.keys().chain(self.managed.paths()).collect();
        let mut steps = Steps { managed_before: self.managed.clone(), ..Steps::default() };
        let mut descriptors: HashSet<Arc<Descriptor>> = HashSet::new();
        for (path, node) in tree.nodes.clone() {
            let after = if roots.contains(&path) {
                steps.roots.push(path.clone());
                Arc::new(self.root(&path, &node, tree.parent(&path), plan, &mut steps.managed_after)?)
            } else {
                tree.propagated(&path, &node)
            };
            require_known_creator(&path, &node.before, &after)?;
            let after = descriptors.get(&after).cloned().unwrap_or(after);
            if descriptors.insert(after.clone()) {
                after.to_bytes().map_err(|error| Error::Failed(format!("{path}: {error}")))?;
            }
            tree.nodes.insert(path, Node { after, ..node });
        }
        plan.changes.extend(shown::beside_roots(&tree, &steps));
        plan.changes.sort_by(|a, b| a.path.cmp(&b.path));
        self.warn(&tree, plan);
        access::compare(&tree, self.accounts, plan);
        steps.objects = steps_of(&tree, &roots);
        Ok(steps)
    }

    fn root(
        &self,
        path: &ObjectPath,
        node: &Node,
        parent: Option<&Node>,
        plan: &mut Plan,
        managed: &mut Managed,
    ) -> Result<Descriptor, Error> {
        let undeclared = Declaration::default();
        let declaration = self.declarations.get(path).copied().unwrap_or_else(|| {
            plan.warnings.push(Warning::undeclared(&path.to_string()));
            &undeclared
        });
        let planner = PathPlanner {
            path: path.to_string(),
            kind: node.kind,
            before: &node.before,
            parent: parent.map(|parent| &*parent.after),
            declaration,
            identities: self.identities,
            accounts: self.accounts,
            plan,
        };
        let (after, entries) = planner.run(&self.managed.get(path)?)?;
        managed.extend(path, entries).map(|()| after)
    }

    fn warn(&self, tree: &Tree, plan: &mut Plan) {
        let mut warn = |paths: Vec<&ObjectPath>, message: &str| {
            let Some((path, others)) = paths.split_first() else { return };
            let others =
                if others.is_empty() { String::new() } else { format!(" (and {} more)", others.len()) };
            let message = format!("{message}{others}");
            plan.warnings.push(Warning { kind: WarningKind::Other, path: path.to_string(), message });
        };
        let changed_where = |test: fn(&Descriptor) -> bool| {
            let changed =
                tree.nodes.iter().filter(|(_, node)| node.before != node.after && test(&node.before));
            changed.map(|(path, _)| path).collect::<Vec<_>>()
        };
        warn(tree.links.iter().collect(), "this is a link: it is neither changed nor followed");
        warn(
            tree.aliases.keys().collect(),
            "this is a second name of an object, which inherits by its first name",
        );
        warn(
            changed_where(|descriptor| {
                descriptor.entries().into_iter().flatten().any(|ace| ace.kind.is_conditional())
            }),
            "conditional entries are not evaluated: gains and losses assume that their denies apply, and their allows don't",
        );
        let mut unmarked = changed_where(|descriptor| {
            let is_marked = descriptor.dacl.as_ref().is_some_and(|dacl| dacl.auto_inherited);
            !is_marked && descriptor.entries().into_iter().flatten().any(|ace| !ace.is_inherited())
        });
        unmarked.retain(|path| !self.declarations.contains_key(path));
        warn(
            unmarked,
            "its list does not mark inherited entries, so all its entries count as explicit, and stay",
        );
        if self.accounts.is_listing_refused {
            let message = "the server refuses to list its users, so gains and losses name groups";
            warn(vec![&ObjectPath::default()], message);
        }
    }
}

/// `icacls /save` leaves owners out. Without one, the creator's inherited entry would become one for no account.
fn require_known_creator(path: &ObjectPath, before: &Descriptor, after: &Descriptor) -> Result<(), Error> {
    let is_unresolved = |descriptor: &Descriptor| {
        let mut inherited = descriptor.entries().into_iter().flatten().filter(|ace| ace.is_inherited());
        inherited.any(|ace| ace.is_effective() && [Sid::CREATOR_OWNER, Sid::CREATOR_GROUP].contains(&ace.sid))
    };
    if is_unresolved(after) && !is_unresolved(before) {
        return Err(Error::Refused(format!(
            "{path} inherits an entry for its creator, and its descriptor names no owner or group: \
             save the descriptors with them, as `(Get-Acl PATH).Sddl` does"
        )));
    }
    Ok(())
}

/// Returns the objects that change, and those that must stay as they are: the roots, their parents, and objects whose
/// entries fit only the new parent, which an undo would otherwise take for new ones.
fn steps_of(tree: &Tree, roots: &BTreeSet<&ObjectPath>) -> Vec<Step> {
    let is_needed = |(path, node): &(&ObjectPath, &Node)| {
        let fits = |parent: &Node| node.before.propagated_from(&parent.before, node.kind) == *node.before;
        node.before != node.after
            || node.is_outside
            || roots.contains(path)
            || !tree.parent(path).is_none_or(fits)
    };
    let step = |(path, node): (&ObjectPath, &Node)| Step {
        path: path.clone(),
        before: node.before.clone(),
        after: node.after.clone(),
    };
    tree.nodes.iter().filter(is_needed).map(step).collect()
}

/// Describes the explicit entries of an object, if it has any that the language can express.
pub(crate) fn declaration_of(path: &ObjectPath, node: &Node, accounts: &Accounts) -> Option<Declaration> {
    let explicit = node.before.entries()?.iter().filter(|ace| !ace.is_inherited());
    let permissions: Vec<_> = explicit.map(|ace| entries::permission_of(ace, node.kind, accounts)).collect();
    let declaration = Declaration {
        title: path.to_string(),
        target: path.to_string(),
        purge: permissions.iter().all(Option::is_some),
        permissions: permissions.into_iter().flatten().collect(),
        inherit_parent_permissions: Some(!node.before.is_protected()),
        ..Declaration::default()
    };
    let is_dialect_stated = dialects::difference(&declaration, node.kind, &node.before).is_some();
    (!declaration.permissions.is_empty()).then_some(Declaration { is_dialect_stated, ..declaration })
}
