//! Carries a plan over to the objects that exist now. On a share in use, files come and go while a plan is reviewed.
//!
//! What the plan shows is checked against the tree as it was planned, and the present tree is written.

use crate::{
    inheritance::{Heir, lacks_creator},
    path::ObjectPath,
    steps::{Step, Steps},
    tree::{Node, Tree},
};
use charter_acl::Error;
use charter_security_descriptor::ObjectKind;
use std::collections::{BTreeMap, BTreeSet};

/// What a plan means for the present objects.
#[derive(Default)]
pub(crate) struct Rebased {
    /// Parents come first.
    pub(crate) objects: Vec<Step>,
    /// The paths that an interrupted run has written already.
    pub(crate) written: BTreeSet<ObjectPath>,
    /// The objects that were created or replaced since the plan, and change like their siblings.
    pub(crate) new: BTreeSet<ObjectPath>,
}

/// Returns the tree that the steps were planned on. `present` was just read, and says which objects are folders.
pub(crate) fn as_planned(present: &Tree, steps: &Steps) -> Tree {
    let folders: BTreeSet<ObjectPath> = steps.objects.iter().filter_map(|step| step.path.parent()).collect();
    let mut tree = Tree::default();
    // Plans of earlier builds leave out the folders that don't change.
    tree.nodes
        .extend(folders.iter().filter_map(|path| Some((path.clone(), present.nodes.get(path)?.clone()))));
    for Step { path, before, after } in &steps.objects {
        let mut node =
            Node { kind: ObjectKind::File, before: before.clone(), after: after.clone(), is_outside: false };
        if let Some(now) = present.nodes.get(path) {
            node.kind = now.kind;
            node.is_outside = now.is_outside;
        } else if folders.contains(path) || tree.propagated(path, &node) != *after {
            // Steps don't record the kind. It shows in what the object holds or inherits.
            node.kind = ObjectKind::Folder;
        }
        tree.nodes.insert(path.clone(), node);
    }
    tree
}

/// Puts the planned descriptors into a tree that was just read.
pub(crate) fn onto(tree: &mut Tree, steps: &Steps, is_resumed: bool) -> Result<Rebased, Error> {
    let roots: BTreeSet<&ObjectPath> = steps.roots.iter().collect();
    if let Some(root) = roots.iter().find(|root| !tree.nodes.contains_key(root)) {
        return Err(Error::Moved(format!("{root} is gone")));
    }
    let planned: BTreeMap<_, _> = steps.objects.iter().map(|step| (&step.path, step)).collect();
    let mut rebased = Rebased::default();
    for (path, mut node) in tree.nodes.clone() {
        let step = planned.get(&path).copied();
        let is_written = step.is_some_and(|step| is_resumed && node.before == step.after);
        if let Some(step) = step.filter(|_| is_written) {
            node.before = step.before.clone();
            rebased.written.insert(path.clone());
        }
        let is_fixed = is_written || node.is_outside || roots.contains(&path);
        node.after = match step {
            Some(step) if is_fixed => step.after.clone(),
            _ => tree.propagated(&path, &node),
        };
        let actual = Step { path: path.clone(), before: node.before.clone(), after: node.after.clone() };
        if step == Some(&actual) {
            rebased.objects.push(actual);
        } else if actual.is_change() || step.is_some_and(|step| is_fixed || step.is_change()) {
            let parent = tree.parent(&path).filter(|_| !is_fixed);
            if !parent.is_some_and(|parent| is_like_its_siblings(&node, parent, step)) {
                return Err(Error::Moved(match step {
                    Some(_) => format!("the permissions of {path} were changed"),
                    None => format!("{path} is new or was changed, and has other entries than it inherits"),
                }));
            }
            rebased.new.insert(path.clone());
            rebased.objects.push(actual);
        }
        tree.nodes.insert(path, node);
    }
    Ok(rebased)
}

/// A program that saves a file often replaces it, which gives it another owner. That loses nothing that was reviewed
/// unless the `planned` object had entries of its own.
fn is_like_its_siblings(node: &Node, parent: &Node, planned: Option<&Step>) -> bool {
    let heir = node.heir_of(parent);
    heir.only_inherits()
        && planned.is_none_or(|step| Heir { descriptor: &step.before, ..heir }.only_inherits())
        && !node.after.entries().into_iter().flatten().any(lacks_creator)
}
