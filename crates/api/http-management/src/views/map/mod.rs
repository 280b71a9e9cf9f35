//! The map of access, as far as the caller may see it. It shows what "who can" shows them, for many scopes at once.
//!
//! `tree` chooses the rows, `columns` the subjects, and `cells` has the policy evaluate each pair. `reader` says what
//! the caller may know, and `response` adds the names.

mod cells;
mod columns;
mod reader;
mod response;
mod tree;

use cells::{Cell, Grid};
use charter_api_types::{self as dto, MapGap};
use charter_events::{CorePermission, Event, ObjectId, PermissionKey, Scope, Subject, UserId};
use charter_http::views::{BeforeAndAfter, lists::filters};
use charter_http_core::{
    codes::{self, Code},
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    views::require_in_catalog,
};
use reader::Reader;
use std::{collections::BTreeSet, sync::Arc};
use tree::{Row, Tree};

const COLUMNS_MAX: usize = 60;
/// The most columns that a preview compares, to show those that change.
const COMPARED_COLUMNS_MAX: usize = 400;
const LISTED_FOLDERS_MAX: usize = 500;
const DEPTH_MAX: u32 = 256;

/// A request for a map, with its names resolved.
#[derive(Default)]
struct Query {
    root: Option<ObjectId>,
    depth: Option<usize>,
    open: BTreeSet<ObjectId>,
    closed: BTreeSet<ObjectId>,
    permission: Option<PermissionKey>,
    subject: Option<Subject>,
    columns_from: usize,
}

/// A map without names.
struct Computed {
    gaps: BTreeSet<MapGap>,
    rows: Vec<ComputedRow>,
    columns: Vec<Subject>,
    column_count: usize,
    folder_count: usize,
    levels: usize,
}

struct ComputedRow {
    row: Row,
    users: Option<usize>,
    /// One for each column.
    cells: Vec<Cell>,
}

/// Returns the part of the map that a request asks for.
pub(crate) async fn map(
    request: &AuthenticatedRequest,
    wanted: dto::MapRequest,
) -> Result<dto::AccessMap, Problem> {
    let query = resolve(request, wanted)?;
    let caller = request.clone();
    let work = move || compute(&Reader::new(&caller, &caller), &query);
    let computed = request.app.control.run_comparison(request.share, work).await?;
    Ok(response::with_names(request, request, computed).await)
}

/// Returns the cells that some events change, with the rows above them. With `hides_users`, it has only groups.
pub(crate) async fn map_of_change(
    sides: &Arc<BeforeAndAfter>,
    events: &[Event],
    hides_users: bool,
) -> Result<dto::AccessMap, Problem> {
    let named = Named::by(sides, events);
    let both = Arc::clone(sides);
    let work = move || compare(&Reader::new(&both.before, &both.after), &named, hides_users);
    let computed = sides.before.app.control.run_comparison(sides.before.share, work).await?;
    Ok(response::with_names(&sides.before, &sides.after, computed).await)
}

fn resolve(request: &AuthenticatedRequest, wanted: dto::MapRequest) -> Result<Query, Problem> {
    let invalid = |field, detail: String| Problem::invalid_member(codes::INVALID_VALUE, field, detail);
    if wanted.depth.is_some_and(|depth| !(1..=DEPTH_MAX).contains(&depth)) {
        return Err(invalid("depth", format!("must be 1 to {DEPTH_MAX}")));
    }
    for (field, folders) in [("open", &wanted.open), ("closed", &wanted.closed)] {
        if folders.len() > LISTED_FOLDERS_MAX {
            return Err(invalid(field, format!("must have at most {LISTED_FOLDERS_MAX} folders")));
        }
    }
    if let Some(key) = &wanted.permission {
        require_in_catalog(request, key, "permission")?;
    }
    Ok(Query {
        root: wanted.root.map(|text| resolve_root(request, &text)).transpose()?,
        depth: wanted.depth.map(|depth| depth as usize),
        open: wanted.open.into_iter().map(ObjectId::new).collect(),
        closed: wanted.closed.into_iter().map(ObjectId::new).collect(),
        permission: wanted.permission,
        subject: wanted.subject.map(|text| resolve_subject(request, &text)).transpose()?,
        columns_from: wanted.columns_from.unwrap_or_default() as usize,
    })
}

fn resolve_root(request: &AuthenticatedRequest, text: &str) -> Result<ObjectId, Problem> {
    let root = request.object_ref(text, "root", &RequiredPermission::None)?;
    request.require(CorePermission::DecisionRead, Scope::Object(root))?;
    if request.policy.object(root).is_some_and(|object| object.is_container()) {
        return Ok(root);
    }
    Err(Problem::invalid_member(Code::NotAFolder, "root", "the map has only folders"))
}

/// An unknown name is like that of a subject without access.
fn resolve_subject(request: &AuthenticatedRequest, text: &str) -> Result<Subject, Problem> {
    Ok(filters::resolve_subject(request, text)?.unwrap_or(Subject::User(UserId::UNKNOWN)))
}

fn compute(reader: &Reader<'_>, query: &Query) -> Computed {
    let tree = Tree::of(reader, query);
    let mut grid = Grid::new(reader, query, &tree);
    let all = columns::all(reader, query, &tree, &mut grid);
    let columns: Vec<Subject> = all.iter().copied().skip(query.columns_from).take(COLUMNS_MAX).collect();
    let rows = grid.rows(&columns);
    Computed {
        gaps: grid.into_gaps(),
        rows,
        columns,
        column_count: all.len(),
        folder_count: tree.folder_count(),
        levels: tree.levels(),
    }
}

/// What the events of a preview name. Its map has them, however large the tree is.
#[derive(Default)]
struct Named {
    folders: BTreeSet<ObjectId>,
    subjects: Vec<Subject>,
}

impl Named {
    fn by(sides: &BeforeAndAfter, events: &[Event]) -> Self {
        let mut named = Self::default();
        for event in events.iter().take(COMPARED_COLUMNS_MAX) {
            let ended = |grant| sides.before.policy.grant(grant).map(|grant| (grant.subject, grant.scope));
            let (subject, scope) = match event {
                Event::GrantIssued(e) => (Some(e.subject), Some(e.scope)),
                Event::GrantRevoked(e) => ended(e.grant).unzip(),
                Event::GrantEnded(e) => ended(e.grant).unzip(),
                Event::GroupMemberAdded(e) => (Some(Subject::User(e.user)), None),
                Event::GroupMemberRemoved(e) => (Some(Subject::User(e.user)), None),
                Event::UserSuspended(e) => (Some(Subject::User(e.user)), None),
                Event::UserReactivated(e) => (Some(Subject::User(e.user)), None),
                Event::UserDeletionScheduled(e) => (Some(Subject::User(e.user)), None),
                Event::UserDeletionCancelled(e) => (Some(Subject::User(e.user)), None),
                Event::ObjectMoved(e) => (None, Some(Scope::Object(e.object))),
                Event::ObjectInheritanceChanged(e) => (None, Some(Scope::Object(e.object))),
                _ => continue,
            };
            named.subjects.extend(subject);
            if let Some(Scope::Object(object)) = scope {
                named.folders.extend(sides.after.policy.ancestors(object));
            }
        }
        named
    }
}

fn compare(reader: &Reader<'_>, named: &Named, hides_users: bool) -> Computed {
    let query = Query { open: named.folders.clone(), ..Query::default() };
    let tree = Tree::of(reader, &query);
    let mut grid = Grid::new(reader, &query, &tree);
    let mut seen = BTreeSet::new();
    let mut compared = [named.subjects.clone(), columns::all(reader, &query, &tree, &mut grid)].concat();
    compared.retain(|subject| seen.insert(*subject) && !(hides_users && matches!(subject, Subject::User(_))));
    let is_cut = compared.len() > COMPARED_COLUMNS_MAX;
    compared.truncate(COMPARED_COLUMNS_MAX);
    compared.retain(|subject| grid.changes_for(*subject));
    let column_count = compared.len();
    compared.truncate(COLUMNS_MAX);
    let rows = with_changes(grid.compared_rows(&compared));
    let mut gaps = grid.into_gaps();
    gaps.extend(is_cut.then_some(MapGap::Columns));
    gaps.extend(tree.rows().iter().any(|row| !row.is_open && row.folders > 0).then_some(MapGap::Rows));
    Computed {
        gaps,
        rows,
        columns: compared,
        column_count,
        folder_count: tree.folder_count(),
        levels: tree.levels(),
    }
}

/// Keeps the rows with a changed cell, and the rows above them.
fn with_changes(rows: Vec<ComputedRow>) -> Vec<ComputedRow> {
    let mut kept: Vec<ComputedRow> = Vec::new();
    for computed in rows.into_iter().rev() {
        let holds_kept = kept.last().is_some_and(|next| next.row.level > computed.row.level);
        if holds_kept || computed.cells.iter().any(|cell| cell.change.is_some()) {
            kept.push(computed);
        }
    }
    kept.reverse();
    kept
}
