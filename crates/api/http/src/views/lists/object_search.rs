//! Finds objects by words of their names and paths, and sorts them with folders first.

use charter_events::{
    ExternalId, ObjectId, ObjectType, Scope, UserId,
    unicode::{search_key, set_search_key},
};
use charter_http_core::{
    request_context::{AuthenticatedRequest, PageRequest},
    views::scan,
};
use charter_policy::{INDEXED_TEXT_BYTES_MIN, ObjectView, Position, PreparedCheck};
use std::collections::{BTreeMap, HashMap};

/// The most objects that are sorted without words. Each page sorts all of them again.
const SORTED_OBJECTS_MAX: usize = 20_000;

/// Selects objects among those that the caller may read.
#[derive(Debug, Default)]
pub(crate) struct ObjectSearch {
    /// Search keys. Each has to be in the object's name or external id, or in the name of a folder above it that the
    /// caller can see, and at least one in the object's own.
    pub(crate) words: Vec<String>,
    /// Selects the objects of this type.
    pub(crate) object_type: Option<ObjectType>,
    /// Selects the objects directly in this scope. `Global` is the top level.
    pub(crate) parent: Option<Scope>,
    /// Selects the objects of this owner.
    pub(crate) owner: Option<UserId>,
}

/// One page of a search.
#[derive(Debug, Default)]
pub(crate) struct FoundObjects {
    /// The objects of the page.
    pub(crate) ids: Vec<ObjectId>,
    /// The cursor of the next page.
    pub(crate) next: Option<String>,
    /// The number of objects on all pages, unless there were too many to sort.
    pub(crate) total: Option<u64>,
}

/// The search keys of the folders that were looked at. A folder that the caller can't see has an empty one.
type FolderKeys = HashMap<ObjectId, String>;

/// The search keys of one object. A search may look at a million, so their memory is used again.
#[derive(Default)]
struct OwnKeys {
    name: String,
    external_id: String,
}

impl ObjectSearch {
    /// Returns one page. This may look at every object.
    pub(crate) fn page(&self, request: &AuthenticatedRequest, page: &PageRequest) -> FoundObjects {
        if self.words.is_empty() && self.candidates(request, None).nth(SORTED_OBJECTS_MAX).is_some() {
            let fits = |view: &ObjectView<'_>| self.selects(view) && may_read(request, view);
            let (views, next) =
                scan(page, self.candidates(request, page.after()), |view| view.position, fits);
            return FoundObjects { ids: views.iter().map(|view| view.id).collect(), next, total: None };
        }
        let mut folders = FolderKeys::new();
        let mut read_checks = ReadChecks::new();
        let mut own = OwnKeys::default();
        let mut rank = String::new();
        let mut first = BTreeMap::<String, ObjectId>::new();
        let mut total = 0;
        for view in self.candidates_by_words(request).filter(|view| self.selects(view)) {
            set_search_key(&mut own.name, view.name.as_str());
            set_search_key(&mut own.external_id, view.external_id.map_or("", ExternalId::as_str));
            if !self.has_words(request, &view, &own, &mut folders)
                || !may_read_with(&mut read_checks, request, &view)
            {
                continue;
            }
            total += 1;
            self.set_rank(&mut rank, &view, &own.name);
            if first.len() > page.limit && first.last_key_value().is_some_and(|(last, _)| *last < rank) {
                continue;
            }
            let key = format!("{rank}\n{}", view.id);
            if key > page.start.key {
                first.insert(key, view.id);
            }
            // One more than a page shows that there is a next one.
            if first.len() > page.limit.saturating_add(1) {
                first.pop_last();
            }
        }
        let (rows, next) = page.take_page_by_key(first.into_iter(), |(key, _)| key.clone());
        FoundObjects { ids: rows.into_iter().map(|(_, id)| id).collect(), next, total: Some(total) }
    }

    fn candidates_by_words<'a>(
        &self,
        request: &'a AuthenticatedRequest,
    ) -> Box<dyn Iterator<Item = ObjectView<'a>> + 'a> {
        let policy = &request.policy;
        let is_small = |folder| policy.child_count(folder) <= SORTED_OBJECTS_MAX;
        let is_in_small_folder = matches!(self.parent, Some(Scope::Object(folder)) if is_small(folder));
        let mut own_words = self.words.clone();
        own_words.retain(|word| word.len() >= INDEXED_TEXT_BYTES_MIN);
        if own_words.is_empty() || is_in_small_folder {
            return self.candidates(request, None);
        }
        own_words.retain(|word| self.words.len() == 1 || !is_in_a_visible_folder_name(request, word));
        if own_words.is_empty() {
            Box::new(policy.candidates_with_any(self.words.clone()))
        } else {
            Box::new(policy.candidates_with_all(own_words))
        }
    }

    fn candidates<'a>(
        &self,
        request: &'a AuthenticatedRequest,
        after: Option<Position>,
    ) -> Box<dyn Iterator<Item = ObjectView<'a>> + 'a> {
        match self.parent {
            None => Box::new(request.policy.objects_after(after)),
            Some(Scope::Global) => Box::new(request.policy.children_after(None, after)),
            Some(Scope::Object(folder)) => Box::new(request.policy.children_after(Some(folder), after)),
        }
    }

    fn selects(&self, view: &ObjectView<'_>) -> bool {
        self.object_type.as_ref().is_none_or(|object_type| object_type == view.object_type)
            && self.owner.is_none_or(|owner| view.owner == Some(owner))
            && self.parent.is_none_or(|parent| parent == view.parent.map_or(Scope::Global, Scope::Object))
    }

    fn has_words(
        &self,
        request: &AuthenticatedRequest,
        view: &ObjectView<'_>,
        own: &OwnKeys,
        folders: &mut FolderKeys,
    ) -> bool {
        if self.words.is_empty() {
            return true;
        }
        let is_own = |word: &str| own.name.contains(word) || own.external_id.contains(word);
        let mut is_above = |word: &str| {
            request.policy.ancestors(view.id).any(|id| {
                let visible = || request.policy.object(id).filter(|folder| request.can_see(folder));
                let key = || visible().map(|folder| search_key(folder.name.as_str())).unwrap_or_default();
                folders.entry(id).or_insert_with(key).contains(word)
            })
        };
        self.words.iter().any(|word| is_own(word))
            && self.words.iter().all(|word| is_own(word) || is_above(word))
    }

    /// Orders by how well the name fits the words, then folders first, and by name.
    fn set_rank(&self, rank: &mut String, view: &ObjectView<'_>, name: &str) {
        let is_word = |part: &str| self.words.iter().any(|word| word == part);
        let fit = if self.words.is_empty() || name.split_whitespace().all(is_word) {
            '0'
        } else if self.words.iter().any(|word| name.contains(word.as_str())) {
            '1'
        } else {
            '2'
        };
        rank.clear();
        rank.push(fit);
        rank.push(if view.is_container() { '0' } else { '1' });
        rank.push_str(name);
    }
}

fn is_in_a_visible_folder_name(request: &AuthenticatedRequest, word: &str) -> bool {
    let mut folders = request.policy.candidate_folders_with(word.to_owned());
    folders.any(|folder| search_key(folder.name.as_str()).contains(word) && request.can_see(&folder))
}

/// For each type that was met, the caller's permission to read, if it can be prepared.
type ReadChecks<'a> = BTreeMap<&'a str, Option<PreparedCheck<'a>>>;

/// Does the same as [`may_read`], and looks up the caller and the permission only once.
fn may_read_with<'a>(
    checks: &mut ReadChecks<'a>,
    request: &'a AuthenticatedRequest,
    view: &ObjectView<'a>,
) -> bool {
    let check = checks.entry(view.object_type.as_str()).or_insert_with_key(|name| {
        let read = &request.policy.object_type(name)?.definition.read;
        request.policy.at(request.now).prepare(&request.caller, read).filter(|_| !request.is_audit())
    });
    check.map_or_else(|| may_read(request, view), |check| check.allows(Scope::Object(view.id)))
}

fn may_read(request: &AuthenticatedRequest, view: &ObjectView<'_>) -> bool {
    let object_type = request.policy.object_type(view.object_type.as_str());
    object_type.is_some_and(|of| request.has_permission(&of.definition.read, Scope::Object(view.id)))
}
