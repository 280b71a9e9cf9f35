//! The objects that a plan concerns, each with its present descriptor and its planned one.

use crate::{
    inheritance::Heir,
    path::{ObjectPath, fold},
    volume::{Child, Found, Volume},
};
use charter_acl::Error;
use charter_security_descriptor::{Descriptor, ObjectKind, Sid};
use futures_util::{StreamExt, TryStreamExt, stream};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    sync::Arc,
};

const OBJECTS_MAX: usize = 250_000;
/// How many of the objects that can't be read are named.
const UNREAD_LINES_MAX: usize = 100;
/// How many requests wait for the server at once.
pub(crate) const REQUESTS_MAX: usize = 16;

#[derive(Debug, Clone)]
pub(crate) struct Node {
    pub(crate) kind: ObjectKind,
    pub(crate) before: Arc<Descriptor>,
    pub(crate) after: Arc<Descriptor>,
    /// Whether it is here only as the parent of a root. Then it is never changed.
    pub(crate) is_outside: bool,
}

impl Node {
    pub(crate) fn heir_of<'a>(&'a self, parent: &'a Self) -> Heir<'a> {
        Heir { descriptor: &self.before, kind: self.kind, parent: &parent.before }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Tree {
    pub(crate) nodes: BTreeMap<ObjectPath, Node>,
    /// Links, which are neither changed nor followed.
    pub(crate) links: BTreeSet<ObjectPath>,
    /// Further names of objects, each with the name that is in `nodes`.
    pub(crate) aliases: BTreeMap<ObjectPath, ObjectPath>,
    /// The objects whose permissions or children the server does not show, each with the cause.
    pub(crate) unread: BTreeMap<ObjectPath, Error>,
}

impl Tree {
    pub(crate) fn parent(&self, path: &ObjectPath) -> Option<&Node> {
        self.nodes.get(&path.parent()?)
    }

    /// Returns what an object becomes if it only inherits from its planned parent.
    pub(crate) fn propagated(&self, path: &ObjectPath, node: &Node) -> Arc<Descriptor> {
        let parent = self.parent(path).filter(|_| !node.is_outside);
        let after =
            parent.map(|parent| node.before.with_inherited(node.heir_of(parent).inherited(&parent.after)));
        after.filter(|after| after != &*node.before).map_or_else(|| node.before.clone(), Arc::new)
    }

    /// Says what could not be read, one line each.
    pub(crate) fn unread_lines(&self) -> Vec<String> {
        let line = |cause: &Error| format!("passed over: {cause}").replace(char::is_control, " ");
        let mut lines: Vec<String> = self.unread.values().take(UNREAD_LINES_MAX).map(line).collect();
        let more = self.unread.len() - lines.len();
        lines.extend((more > 0).then(|| format!("passed over: {more} more that can't be read")));
        lines
    }

    /// Returns every SID that owns something or has an entry.
    pub(crate) fn sids(&self) -> BTreeSet<Sid> {
        let descriptors: HashSet<_> =
            self.nodes.values().flat_map(|node| [&node.before, &node.after]).collect();
        let entries = descriptors.iter().flat_map(|descriptor| descriptor.entries().unwrap_or_default());
        entries
            .map(|ace| ace.sid)
            .chain(descriptors.iter().filter_map(|descriptor| descriptor.owner))
            .collect()
    }
}

/// Where a path leads.
pub(crate) enum Resolved {
    /// The object, in the spelling of the server.
    Object(ObjectPath),
    /// The path, or this folder above it, is a link.
    Link(ObjectPath),
    Nothing,
}

/// Reads a tree from a volume.
pub(crate) struct Scanner<'a> {
    volume: &'a Volume,
    /// Inherited entries stop at a protected folder, so what it holds is usually of no interest.
    pub(crate) enters_protected: bool,
    tree: Tree,
    /// The folders above roots, with their children.
    listings: HashMap<ObjectPath, Vec<Child>>,
    resolved: HashMap<ObjectPath, Child>,
    entered: HashSet<ObjectPath>,
    ids: HashMap<u64, ObjectPath>,
    descriptors: HashSet<Arc<Descriptor>>,
}

impl<'a> Scanner<'a> {
    pub(crate) fn new(volume: &'a Volume) -> Self {
        Self {
            volume,
            enters_protected: false,
            tree: Tree::default(),
            listings: HashMap::new(),
            resolved: HashMap::new(),
            entered: HashSet::new(),
            ids: HashMap::new(),
            descriptors: HashSet::new(),
        }
    }

    /// Finds each name in the list of its folder. So an object has one spelling, and no link is followed unnoticed.
    pub(crate) async fn resolve(&mut self, written: &ObjectPath) -> Result<Resolved, Error> {
        let mut path = ObjectPath::default();
        let mut kind = ObjectKind::Folder;
        for name in written.names() {
            if kind == ObjectKind::File {
                return Ok(Resolved::Nothing);
            }
            if !self.listings.contains_key(&path) {
                self.listings.insert(path.clone(), self.volume.list(&path).await?);
            }
            let Some(child) = self.listings.get(&path).and_then(|children| child_named(children, name))
            else {
                // A server that follows no links may leave them out of its lists.
                let path = path.join(name).map_err(Error::Failed)?;
                let is_link = matches!(self.volume.read(&path).await, Ok(Found::Link));
                return Ok(if is_link { Resolved::Link(path) } else { Resolved::Nothing });
            };
            path = path.join(&child.name).map_err(Error::Failed)?;
            let Some(child_kind) = child.kind else { return Ok(Resolved::Link(path)) };
            kind = child_kind;
            if !self.resolved.contains_key(&path) && matches!(self.volume.read(&path).await, Ok(Found::Link))
            {
                return Ok(Resolved::Link(path));
            }
            self.resolved.insert(path.clone(), child.clone());
        }
        Ok(Resolved::Object(path))
    }

    /// Reads the roots, their parents, and what lies below them. A root that does not exist is left out, and one that
    /// can't be read is an error.
    pub(crate) async fn scan(mut self, roots: impl IntoIterator<Item = &ObjectPath>) -> Result<Tree, Error> {
        for root in roots.into_iter().collect::<BTreeSet<_>>() {
            if !matches!(self.resolve(root).await?, Resolved::Object(path) if path == *root) {
                continue;
            }
            if let Some(parent) = root.parent().filter(|parent| !self.tree.nodes.contains_key(parent)) {
                let found = self.volume.read(&parent).await?;
                self.insert(parent, ObjectKind::Folder, found, true)?;
            }
            let top = Child { name: String::new(), kind: Some(ObjectKind::Folder), id: None };
            let child = self.resolved.get(root).cloned().unwrap_or(top);
            if !self.tree.nodes.contains_key(root) {
                self.add(vec![(root.clone(), child.clone())]).await?;
            }
            if let Some(cause) = self.tree.unread.get(root).filter(|_| !self.tree.nodes.contains_key(root)) {
                return Err(cause.clone());
            }
            if child.kind == Some(ObjectKind::Folder) && !self.tree.aliases.contains_key(root) {
                self.enter(root).await?;
            }
        }
        Ok(self.tree)
    }

    async fn enter(&mut self, root: &ObjectPath) -> Result<(), Error> {
        let mut pending = vec![root.clone()];
        while let Some(folder) = pending.pop() {
            if !self.entered.insert(folder.clone()) {
                continue;
            }
            let listed = match self.volume.list(&folder).await {
                Err(cause @ Error::Denied(_)) => {
                    self.tree.unread.insert(folder, cause);
                    continue;
                }
                listed => listed?,
            };
            let mut children = Vec::new();
            for child in listed {
                children.push((folder.join(&child.name).map_err(Error::Failed)?, child));
            }
            children.sort_by(|a, b| a.0.cmp(&b.0));
            pending.extend(self.add(children).await?.into_iter().rev());
        }
        Ok(())
    }

    /// Reads objects, and returns the folders among them that are to be entered.
    async fn add(&mut self, children: Vec<(ObjectPath, Child)>) -> Result<Vec<ObjectPath>, Error> {
        let volume = self.volume;
        let read = async |(path, child): (ObjectPath, Child)| {
            let found = if child.kind.is_some() { volume.read_listed(&path).await? } else { Found::Link };
            Ok::<_, Error>((path, child, found))
        };
        let mut reads = std::pin::pin!(stream::iter(children).map(read).buffered(REQUESTS_MAX));
        let mut folders = Vec::new();
        while let Some((path, child, found)) = reads.try_next().await? {
            let kind = child.kind.unwrap_or(ObjectKind::File);
            if let Found::Object(descriptor) = &found {
                let first = child.id.map(|id| self.ids.entry(id).or_insert_with(|| path.clone()));
                if let Some(first) = first.filter(|first| **first != path) {
                    self.tree.aliases.insert(path, first.clone());
                    continue;
                }
                if kind == ObjectKind::Folder && (self.enters_protected || !descriptor.is_protected()) {
                    folders.push(path.clone());
                }
            } else if kind == ObjectKind::Folder && matches!(found, Found::Nothing) && self.enters_protected {
                folders.extend(matches!(volume, Volume::File(_)).then(|| path.clone()));
            }
            self.insert(path, kind, found, false)?;
        }
        Ok(folders)
    }

    fn insert(
        &mut self,
        path: ObjectPath,
        kind: ObjectKind,
        found: Found,
        is_outside: bool,
    ) -> Result<(), Error> {
        if self.tree.nodes.len() + self.tree.unread.len() >= OBJECTS_MAX {
            let cause = format!("more than {OBJECTS_MAX} files and folders are affected: split the set");
            return Err(Error::Failed(cause));
        }
        match found {
            Found::Object(descriptor) => {
                let before = self.descriptors.get(&*descriptor).cloned().unwrap_or_else(|| descriptor.into());
                self.descriptors.insert(before.clone());
                self.tree.nodes.insert(path, Node { kind, after: before.clone(), before, is_outside });
            }
            Found::Link => drop(self.tree.links.insert(path)),
            Found::Unreadable(cause) => drop(self.tree.unread.insert(path, cause)),
            Found::Nothing => {}
        }
        Ok(())
    }
}

/// Prefers the exact spelling, because a Samba share can hold names that differ only in case.
fn child_named<'a>(children: &'a [Child], name: &str) -> Option<&'a Child> {
    children.iter().find(|child| child.name == name).or_else(|| {
        let folded = fold(name);
        let mut similar = children.iter().filter(|child| fold(&child.name) == folded);
        similar.next().filter(|_| similar.next().is_none())
    })
}
