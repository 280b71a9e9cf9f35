//! Computes a plan from declarations and from what was read. It must not know how anything is read or written.

pub(crate) mod access;
mod declared;
mod dialects;
mod entries;
mod joined;
pub(crate) mod shown;

pub(crate) use joined::Joined;

use crate::{
    abbreviations,
    accounts::Accounts,
    inheritance::lacks_creator,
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
    pub(crate) declarations: &'a BTreeMap<ObjectPath, Joined>,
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
                after.check_size().map_err(|error| Error::Failed(format!("{path}: {error}")))?;
            }
            tree.nodes.insert(path, Node { after, ..node });
        }
        plan.changes.extend(shown::beside_roots(&tree, &steps));
        plan.changes.sort_by(|a, b| a.path.cmp(&b.path));
        self.warn(&tree, plan);
        self.warn_of_abbreviations(&tree, plan);
        // What the plan shows depends only on its steps, so an apply can check it when other files have come and gone.
        let concerned = concerned(&tree, &roots);
        tree.nodes.retain(|path, _| concerned.contains(path));
        access::compare(&tree, self.accounts, plan);
        for (path, Node { before, after, .. }) in tree.nodes {
            steps.objects.push(Step { path, before, after });
        }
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
        let undeclared = Joined::default();
        let Joined { declaration, removed } = self.declarations.get(path).unwrap_or_else(|| {
            plan.warnings.push(Warning::undeclared(&path.to_string()));
            &undeclared
        });
        let planner = PathPlanner {
            path: path.to_string(),
            kind: node.kind,
            before: &node.before,
            parent,
            declaration,
            removed,
            identities: self.identities,
            accounts: self.accounts,
            plan,
        };
        let (after, entries) = planner.run(&self.managed.get(path)?)?;
        managed.extend(path, entries).map(|()| after)
    }

    /// Removing an account's entries would miss those that the file has under its abbreviation.
    fn warn_of_abbreviations(&self, tree: &Tree, plan: &mut Plan) {
        let sids = tree.sids();
        for one in abbreviations::all() {
            let is_unnamed = self.accounts.name(&one.stand_in) == one.name;
            let is_open =
                |sid: &Sid| sids.contains(&one.stand_in) && (is_unnamed || !self.accounts.knows(sid));
            for (identity, _) in self.identities.iter().filter(|(_, sid)| is_open(sid) && one.may_mean(sid)) {
                let message = format!(
                    "`{identity}` and the file's `{0}` count as two accounts. If they are one, write `{0}` as its \
                     `sid` in the file of accounts, and declare it by its name",
                    one.letters
                );
                plan.warnings.push(Warning { kind: WarningKind::Other, path: String::new(), message });
            }
        }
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
        let ownerless = tree.nodes.iter().filter(|(path, node)| {
            tree.parent(path).is_some_and(|parent| node.heir_of(parent).has_unnamed_creator())
        });
        warn(
            ownerless.map(|(path, _)| path).collect(),
            "its descriptor does not name its creator, so any inherited entry with the creator's rights counts as theirs",
        );
        if self.accounts.is_listing_refused {
            let message = "the server refuses to list its users, so gains and losses name groups";
            warn(vec![&ObjectPath::default()], message);
        }
    }
}

/// `icacls /save` leaves owners out. Without one, a new entry for the creator would become one for no account.
fn require_known_creator(path: &ObjectPath, before: &Descriptor, after: &Descriptor) -> Result<(), Error> {
    let is_unresolved =
        |descriptor: &Descriptor| descriptor.entries().into_iter().flatten().any(lacks_creator);
    if is_unresolved(after) && !is_unresolved(before) {
        return Err(Error::Refused(format!(
            "{path} would inherit a new entry for its creator, and its descriptor names no owner or group: \
             save the descriptors with them, as `(Get-Acl PATH).Sddl` does"
        )));
    }
    Ok(())
}

/// Returns the roots, the objects that change, and the folders above both. It also returns what a changing folder
/// holds: who may delete that can change, and an undo would otherwise take it for new.
fn concerned(tree: &Tree, roots: &BTreeSet<&ObjectPath>) -> BTreeSet<ObjectPath> {
    let changes = |node: &Node| node.before != node.after;
    let mut paths = BTreeSet::new();
    for (path, node) in tree.nodes.iter().rev() {
        if paths.contains(path)
            || roots.contains(path)
            || changes(node)
            || tree.parent(path).is_some_and(changes)
        {
            paths.insert(path.clone());
            paths.extend(path.parent());
        }
    }
    paths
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
