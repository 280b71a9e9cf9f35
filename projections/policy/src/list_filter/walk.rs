//! Finds the folders and the exceptions of a filter. It begins at the user's grants, and descends only while a folder
//! allows what lies deeper. Of a folder's objects it evaluates only those that may differ from what the folder says.

use super::{
    access::Access,
    types::{FILTER_IDS_MAX, FilterError},
    visibility::Visibility,
};
use crate::{
    containers::index::{ObjectIx, TypeIx},
    questions::evaluator::Target,
    state::{
        ancestry::Ancestry,
        objects::{Node, Objects},
    },
};
use charter_events::{Effect, ObjectType};
use std::collections::BTreeSet;

/// The objects that a filter is about.
#[derive(Debug, Clone, Copy)]
pub(super) struct Domain {
    pub(super) object_type: TypeIx,
    pub(super) is_container_type: bool,
    /// The folder that they lie below; [`ObjectIx::NONE`] is the top level.
    pub(super) root: ObjectIx,
    /// Whether the root is one of them. That is so for the folder of an integration, which reaches nothing above it.
    pub(super) includes_root: bool,
}

impl Domain {
    /// Whether an object lies below the root.
    pub(super) fn contains(self, objects: &Objects, object: ObjectIx) -> bool {
        self.root == ObjectIx::NONE || objects.is_below(object, self.root)
    }

    /// Returns an imaginary object of the type below a folder, which inherits and has no grants.
    const fn below(self, folder: ObjectIx, levels_below: usize) -> Target {
        Target { object: folder, levels_below, is_container: self.is_container_type }
    }
}

/// A filter in dense indexes.
#[derive(Debug, Default)]
pub(super) struct Selection {
    pub(super) top: bool,
    pub(super) parents: BTreeSet<ObjectIx>,
    pub(super) allow: BTreeSet<ObjectIx>,
    pub(super) deny: BTreeSet<ObjectIx>,
    /// Whether an allowed object was left out, because the reader may not know that.
    pub(super) has_omissions: bool,
}

impl Selection {
    fn has_parent(&self, folder: ObjectIx) -> bool {
        if folder == ObjectIx::NONE { self.top } else { self.parents.contains(&folder) }
    }

    fn id_count(&self) -> usize {
        self.parents.len() + self.allow.len() + self.deny.len()
    }

    fn require_within_limit(&self) -> Result<(), FilterError> {
        if self.id_count() > FILTER_IDS_MAX { Err(FilterError::TooLarge) } else { Ok(()) }
    }
}

/// Returns the selection of the objects of a domain on which a user has a permission.
pub(super) fn select(
    access: Access<'_>,
    visibility: &Visibility<'_>,
    domain: Domain,
    parent_types: Option<&[ObjectType]>,
) -> Result<Selection, FilterError> {
    let objects = &access.policy.objects;
    let mut with_allow = access.objects_with(Effect::Allow, domain.root);
    with_allow.retain(|object| domain.contains(objects, *object));
    let mut with_deny = access.objects_with(Effect::Deny, domain.root);
    with_deny.extend(visibility.objects_with_deny(domain.root));

    let mut walk = Walk {
        objects,
        access,
        visibility,
        domain,
        parent_types,
        with_deny,
        private_in_parents: BTreeSet::new(),
        selection: Selection::default(),
    };
    let is_container = |object: &ObjectIx| objects.node(*object).is_some_and(Node::is_container);
    let mut pending: Vec<ObjectIx> =
        with_allow.iter().copied().filter(is_container).chain([domain.root]).collect();
    let mut visited = BTreeSet::new();
    while let Some(folder) = pending.pop() {
        if visited.insert(folder) {
            pending.extend(walk.visit(folder)?);
        }
    }
    for object in with_allow.into_iter().chain(domain.includes_root.then_some(domain.root)) {
        walk.add_if_allowed_without_its_folder(object)?;
    }
    walk.list_private_objects();
    Ok(walk.selection)
}

struct Walk<'a> {
    objects: &'a Objects,
    access: Access<'a>,
    visibility: &'a Visibility<'a>,
    domain: Domain,
    /// The only types of parent that the filter may name, if the caller has limited them.
    parent_types: Option<&'a [ObjectType]>,
    /// The objects with a deny to the user or the reader.
    with_deny: BTreeSet<ObjectIx>,
    /// The allowed objects that don't inherit, and that the selection already has through their folder.
    private_in_parents: BTreeSet<ObjectIx>,
    selection: Selection,
}

/// The children of a folder that need a look of their own.
#[derive(Default)]
struct NotableChildren {
    folders: Vec<ObjectIx>,
    /// The objects of the type that may lack what the folder allows: their inheritance is off, or they have a deny or a
    /// ceiling.
    exceptions: Vec<ObjectIx>,
}

impl Walk<'_> {
    /// Adds what a folder allows. Returns the folders in it, if it also allows what lies in them.
    fn visit(&mut self, folder: ObjectIx) -> Result<Vec<ObjectIx>, FilterError> {
        let allows_children = self.access.allows(self.domain.below(folder, 1));
        // Checking depth 2 covers all deeper levels, because a grant's reach treats every depth from 2 on alike.
        let allows_deeper = self.access.allows(self.domain.below(folder, 2));
        if !allows_children && !allows_deeper {
            return Ok(Vec::new());
        }
        let children = self.notable_children(folder);
        if allows_children && !self.is_foreign_container(folder) {
            self.add_children(folder, &children.exceptions)?;
        }
        Ok(if allows_deeper { children.folders } else { Vec::new() })
    }

    /// Whether this is a container of an application that can't hold the type. A filter leaves such a container out, so
    /// that one application's containers don't make the filters of other programs fail.
    fn is_foreign_container(&self, container: ObjectIx) -> bool {
        let policy = self.access.policy;
        policy.type_at(container).is_some_and(|name| !name.is_folder())
            && policy
                .catalog
                .type_facts(self.domain.object_type)
                .is_some_and(|facts| !policy.may_hold_type(policy.object_id(container), &facts.name))
    }

    fn notable_children(&self, folder: ObjectIx) -> NotableChildren {
        let mut children = NotableChildren::default();
        for child in self.objects.contents(folder) {
            let Some(node) = self.objects.node(child) else { continue };
            if node.is_container() {
                children.folders.push(child);
            }
            let has_ceiling = || node.is_container() && self.access.policy.ceilings.has_any_at(child);
            if self.is_of_type(node) && (!node.inherits || has_ceiling() || self.with_deny.contains(&child)) {
                children.exceptions.push(child);
            }
        }
        children
    }

    /// Adds a folder that allows its children. If that would show the reader too much, it adds them one by one: an
    /// exception that is merely left out would be selected.
    fn add_children(&mut self, folder: ObjectIx, exceptions: &[ObjectIx]) -> Result<(), FilterError> {
        let is_denied = |object: &ObjectIx| !self.access.allows_object(*object);
        let denied: BTreeSet<ObjectIx> = exceptions.iter().copied().filter(is_denied).collect();
        let parent_type = self.access.policy.type_at(folder);
        if self.parent_types.is_some_and(|wanted| parent_type.is_none_or(|name| !wanted.contains(name))) {
            return self.add_each_child(folder, &denied);
        }
        let is_top = folder == ObjectIx::NONE;
        let visibility = self.visibility;
        let may_show = parent_type.is_none_or(|name| visibility.sees_container(name, folder))
            && visibility.sees_decision_on_child(self.domain.below(folder, 1))
            && exceptions.iter().all(|object| visibility.sees_decision_on(*object))
            && denied.iter().all(|object| visibility.sees_object(*object));
        if !may_show {
            // Report an omission for an application's container, because its unregistered rows can't be listed.
            self.selection.has_omissions |= parent_type.is_some_and(|name| !name.is_folder());
            return self.add_each_child(folder, &denied);
        }
        if is_top {
            self.selection.top = true;
        } else {
            self.selection.parents.insert(folder);
        }
        let is_private = |object: &&ObjectIx| self.objects.node(**object).is_some_and(|node| !node.inherits);
        self.private_in_parents
            .extend(exceptions.iter().filter(is_private).filter(|it| !denied.contains(it)));
        self.selection.deny.extend(denied);
        self.selection.require_within_limit()
    }

    /// Names the allowed private objects, because a query uses no parent for a row that its table marks as private.
    /// Other queries don't need these ids, so a filter without room for them is incomplete and not refused.
    fn list_private_objects(&mut self) {
        if self.selection.id_count() + self.private_in_parents.len() > FILTER_IDS_MAX {
            self.selection.has_omissions = true;
        } else {
            self.selection.allow.append(&mut self.private_in_parents);
        }
    }

    fn add_each_child(&mut self, folder: ObjectIx, denied: &BTreeSet<ObjectIx>) -> Result<(), FilterError> {
        let objects = self.objects;
        for child in objects.contents(folder) {
            if objects.node(child).is_some_and(|node| self.is_of_type(node)) && !denied.contains(&child) {
                self.add_allowed(child)?;
            }
        }
        Ok(())
    }

    fn add_if_allowed_without_its_folder(&mut self, object: ObjectIx) -> Result<(), FilterError> {
        let Some(node) = self.objects.node(object) else { return Ok(()) };
        if self.is_of_type(node)
            && !self.selection.has_parent(node.parent)
            && self.access.allows_object(object)
        {
            self.add_allowed(object)?;
        }
        Ok(())
    }

    fn add_allowed(&mut self, object: ObjectIx) -> Result<(), FilterError> {
        if self.visibility.sees_decision_on(object) {
            self.selection.allow.insert(object);
        } else {
            self.selection.has_omissions = true;
        }
        self.selection.require_within_limit()
    }

    fn is_of_type(&self, node: &Node) -> bool {
        node.object_type() == self.domain.object_type
    }
}
