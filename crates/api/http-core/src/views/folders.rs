//! The folders above the objects of one response. Each folder is looked up and authorised once, however many rows of a
//! list lie in it.

use crate::request_context::AuthenticatedRequest;
use charter_events::{CorePermission, ObjectId};
use charter_policy::ObjectView;
use foldhash::fast::FixedState;
use smallvec::SmallVec;
use std::collections::HashMap;

/// The names of the folders above an object, from the top. Hidden folders in a row are one `None`, so that the caller
/// does not learn their number.
pub(super) type Path<'a> = SmallVec<[Option<&'a str>; 8]>;

/// What the caller of a request may know of folders.
pub struct Folders<'a> {
    pub(super) request: &'a AuthenticatedRequest,
    /// The only folder that the request reaches into, if an integration has sent it.
    root: Option<ObjectId>,
    /// Whether the caller reads decisions on all that they reach; `None` until that is needed.
    reads_all_decisions: Option<bool>,
    known: Vec<Folder<'a>>,
    /// The server generates the ids, so no caller can make them collide.
    indexes: HashMap<ObjectId, usize, FixedState>,
}

struct Folder<'a> {
    /// The index of the folder that holds it.
    parent: Option<usize>,
    /// Whether it is within the reach of the request.
    is_reached: bool,
    /// `None` if the caller may not know the folder.
    name: Option<&'a str>,
}

impl<'a> Folders<'a> {
    pub fn of(request: &'a AuthenticatedRequest) -> Self {
        Self {
            request,
            root: request.integration().map(|integration| integration.folder),
            reads_all_decisions: None,
            known: Vec::new(),
            indexes: HashMap::default(),
        }
    }

    /// Makes room for the folders of a list, which are seldom more than its rows.
    pub fn for_rows(request: &'a AuthenticatedRequest, rows: usize) -> Self {
        let indexes = HashMap::with_capacity_and_hasher(rows, FixedState::default());
        Self { known: Vec::with_capacity(rows), indexes, ..Self::of(request) }
    }

    /// Returns the path of the objects in a folder, or at the top level.
    pub fn path_in(&mut self, parent: Option<ObjectId>) -> Path<'a> {
        let mut path = Path::new();
        let mut next = self.index_of(parent);
        while let Some(folder) = next.and_then(|index| self.known.get(index)) {
            if folder.name.is_some() || path.last() != Some(&None) {
                path.push(folder.name);
            }
            next = folder.parent;
        }
        path.reverse();
        path
    }

    /// Gives the same result as [`AuthenticatedRequest::reaches`].
    fn reaches(&mut self, object: &ObjectView<'_>) -> bool {
        if self.root.is_none_or(|root| root == object.id) {
            return true;
        }
        let parent = self.index_of(object.parent);
        self.is_reached(parent)
    }

    /// Gives the same result as [`AuthenticatedRequest::can_see`].
    pub(super) fn can_see(&mut self, object: &ObjectView<'_>) -> bool {
        (self.reads_all_decisions() && self.reaches(object)) || self.request.can_see(object)
    }

    /// Whether the caller has `core.decision.read` on every object that they reach, so that no row needs a check.
    fn reads_all_decisions(&mut self) -> bool {
        let request = self.request;
        *self
            .reads_all_decisions
            .get_or_insert_with(|| request.reads_everywhere(CorePermission::DecisionRead))
    }

    fn is_reached(&self, index: Option<usize>) -> bool {
        index.and_then(|index| self.known.get(index)).is_some_and(|folder| folder.is_reached)
    }

    fn index_of(&mut self, folder: Option<ObjectId>) -> Option<usize> {
        let folder = folder?;
        self.indexes.get(&folder).copied().or_else(|| self.add_with_ancestors(folder))
    }

    /// Adds the folders from the top down, because whether a folder is reached follows from its parent.
    fn add_with_ancestors(&mut self, folder: ObjectId) -> Option<usize> {
        let request = self.request;
        let mut unknown = SmallVec::<[ObjectView<'a>; 4]>::new();
        let mut next = Some(folder);
        let mut parent = None;
        while let Some(view) = next.filter(|_| parent.is_none()).and_then(|id| request.policy.object(id)) {
            next = view.parent;
            parent = next.and_then(|id| self.indexes.get(&id).copied());
            unknown.push(view);
        }
        for view in unknown.iter().rev() {
            let is_reached = self.root.is_none_or(|root| root == view.id) || self.is_reached(parent);
            let is_seen = (is_reached && self.reads_all_decisions()) || request.can_see(view);
            let index = self.known.len();
            self.known.push(Folder { parent, is_reached, name: is_seen.then_some(view.name.as_str()) });
            self.indexes.insert(view.id, index);
            parent = Some(index);
        }
        parent
    }
}
