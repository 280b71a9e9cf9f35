//! The folders on which the caller may read decisions, and those of them that get a row.

use super::{Query, reader::Reader};
use charter_events::{ObjectId, Scope};
use std::collections::HashMap;

/// Without a depth, levels are shown for as long as they have this many rows together.
const DEFAULT_ROWS: usize = 100;
const ROWS_MAX: usize = 500;
/// One folder must not use up all rows.
const CHILD_ROWS_MAX: usize = 100;
/// The most objects that are checked to count them, for a caller who may not see all.
const CHECKED_OBJECTS_MAX: usize = 200_000;

/// A scope that is shown.
#[derive(Clone)]
pub(super) struct Row {
    pub(super) scope: Scope,
    pub(super) level: usize,
    pub(super) folders: usize,
    pub(super) is_open: bool,
    pub(super) more_folders: usize,
    pub(super) objects: Option<usize>,
}

/// The platform or a folder.
struct Node {
    scope: Scope,
    depth: usize,
    /// The indexes of the folders in it. They come later in the list.
    children: std::ops::Range<usize>,
    /// Its children that get a row, ordered by name. `None` if it is closed.
    shown: Option<Vec<usize>>,
    objects: Option<usize>,
}

pub(super) struct Tree {
    /// Level by level. The first is the platform, whether or not it has a row.
    nodes: Vec<Node>,
    rows: Vec<Row>,
}

impl Tree {
    pub(super) fn of(reader: &Reader<'_>, query: &Query) -> Self {
        let mut tree = Self { nodes: nodes(reader, query.root), rows: Vec::new() };
        tree.count_objects(reader);
        tree.open(reader, query);
        tree.list_rows(query.root.is_none() && reader.reads_decisions(Scope::Global));
        tree
    }

    pub(super) fn rows(&self) -> &[Row] {
        &self.rows
    }

    /// Returns all folders, also those without a row, from the top.
    pub(super) fn folders(&self) -> impl Iterator<Item = Scope> {
        self.nodes.iter().skip(1).map(|node| node.scope)
    }

    /// Returns the folders that lie in no other one of the tree.
    pub(super) fn top_folders(&self) -> impl Iterator<Item = Scope> {
        self.nodes.iter().skip(1).take_while(|node| node.depth == 1).map(|node| node.scope)
    }

    pub(super) fn folder_count(&self) -> usize {
        self.nodes.len().saturating_sub(1)
    }

    pub(super) fn levels(&self) -> usize {
        self.nodes.last().map_or(0, |node| node.depth)
    }

    fn count_objects(&mut self, reader: &Reader<'_>) {
        let mut budget = CHECKED_OBJECTS_MAX;
        for index in (0..self.nodes.len()).rev() {
            let Some(node) = self.nodes.get(index) else { continue };
            let children = self.nodes.get(node.children.clone()).unwrap_or_default();
            let below: Option<usize> = children.iter().map(|child| child.objects).sum();
            let objects =
                below.and_then(|below| Some(below + count_direct(reader, node.scope, &mut budget)?));
            if let Some(node) = self.nodes.get_mut(index) {
                node.objects = objects;
            }
        }
    }

    /// Opens folders from the top, for as long as there are rows left.
    fn open(&mut self, reader: &Reader<'_>, query: &Query) {
        let depth = query.depth.unwrap_or_else(|| self.default_depth());
        let mut rows_left = ROWS_MAX;
        let mut waiting = std::collections::VecDeque::from([0]);
        while let Some(index) = waiting.pop_front() {
            let Some(node) = self.nodes.get(index) else { continue };
            let is_open = match node.scope {
                Scope::Global => true,
                Scope::Object(id) => {
                    !query.closed.contains(&id) && (node.depth < depth || query.open.contains(&id))
                }
            };
            if !is_open {
                continue;
            }
            let shown = self.first_children(reader, query, node, rows_left.min(CHILD_ROWS_MAX));
            rows_left -= shown.len();
            waiting.extend(&shown);
            if let Some(node) = self.nodes.get_mut(index) {
                node.shown = Some(shown);
            }
        }
    }

    fn default_depth(&self) -> usize {
        self.nodes.get(DEFAULT_ROWS + 1).map_or(usize::MAX, |first_beyond| (first_beyond.depth - 1).max(1))
    }

    /// Those that the request opens are not left out.
    fn first_children(&self, reader: &Reader<'_>, query: &Query, node: &Node, limit: usize) -> Vec<usize> {
        let named = |index: usize| {
            let Scope::Object(id) = self.nodes.get(index)?.scope else { return None };
            let name = reader.request.policy.object(id)?.name.as_str().to_lowercase();
            Some(Child { is_optional: !query.open.contains(&id), name, index })
        };
        let mut children: Vec<Child> = node.children.clone().filter_map(named).collect();
        children.sort_unstable();
        children.truncate(limit);
        children.sort_by(|one, other| one.name.cmp(&other.name));
        children.into_iter().map(|child| child.index).collect()
    }

    fn list_rows(&mut self, has_platform: bool) {
        let mut waiting = vec![0];
        while let Some(index) = waiting.pop() {
            let Some(node) = self.nodes.get(index) else { continue };
            waiting.extend(node.shown.iter().flatten().rev());
            if index > 0 || has_platform {
                self.rows.push(Row {
                    scope: node.scope,
                    level: node.depth - usize::from(!has_platform),
                    folders: node.children.len(),
                    is_open: node.shown.is_some(),
                    more_folders: left_out(node),
                    objects: node.objects,
                });
            }
        }
    }

    /// Whether an open folder, or the top, has more folders than rows.
    pub(super) fn is_cut(&self) -> bool {
        self.nodes.iter().any(|node| left_out(node) > 0)
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Child {
    is_optional: bool,
    name: String,
    index: usize,
}

fn left_out(node: &Node) -> usize {
    node.shown.as_ref().map_or(0, |shown| node.children.len() - shown.len())
}

/// A folder in one that the caller may not read stands at the top.
fn nodes(reader: &Reader<'_>, root: Option<ObjectId>) -> Vec<Node> {
    let policy = &reader.request.policy;
    let is_readable = |id| reader.reads_decisions(Scope::Object(id));
    let mut children: HashMap<Option<ObjectId>, Vec<ObjectId>> = HashMap::new();
    let containers = policy
        .container_types()
        .flat_map(|known| policy.objects_of_type(known.definition.name.as_str(), None));
    for folder in containers.filter(|folder| is_readable(folder.id)) {
        let parent = folder.parent.filter(|parent| is_readable(*parent) && Some(folder.id) != root);
        let is_outside = |root| folder.id != root && !policy.is_below(folder.id, root);
        if parent.is_some() || !root.is_some_and(is_outside) {
            children.entry(parent).or_default().push(folder.id);
        }
    }
    let node = |scope, depth| Node { scope, depth, children: 0..0, shown: None, objects: None };
    let mut nodes = vec![node(Scope::Global, 0)];
    let mut index = 0;
    while let Some(&Node { scope, depth, .. }) = nodes.get(index) {
        let first = nodes.len();
        let inside = children.remove(&scope.object()).unwrap_or_default();
        nodes.extend(inside.into_iter().map(|id| node(Scope::Object(id), depth + 1)));
        let range = first..nodes.len();
        if let Some(parent) = nodes.get_mut(index) {
            parent.children = range;
        }
        index += 1;
    }
    nodes
}

/// Counts what lies directly in a scope, and on which the caller may read decisions.
fn count_direct(reader: &Reader<'_>, scope: Scope, budget: &mut usize) -> Option<usize> {
    let policy = &reader.request.policy;
    let is_readable = |id: &ObjectId| reader.reads_decisions(Scope::Object(*id));
    let all = scope.object().map_or_else(|| policy.roots().count(), |folder| policy.child_count(folder));
    if reader.reads_all_decisions() {
        return Some(all);
    }
    *budget = budget.checked_sub(all)?;
    Some(match scope {
        Scope::Global => policy.roots().filter(is_readable).count(),
        Scope::Object(folder) => policy.children(folder).filter(is_readable).count(),
    })
}
