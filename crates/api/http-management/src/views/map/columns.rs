//! The subjects of a map: those with a grant or an eligibility on one of its folders, or above.

use super::{Query, cells::Grid, reader::Reader, tree::Tree};
use charter_api_types::MapGap;
use charter_events::{CorePermission, Scope, Subject};
use charter_http::views::access::eligible_access;
use std::collections::{BTreeSet, HashSet};

/// The most grants that are read to find columns.
const GRANTS_MAX: usize = 200_000;
/// The most subjects of grants that the caller may not read, for which all rows are evaluated.
const PROBED_SUBJECTS_MAX: usize = 500;

/// Returns the columns of all pages: groups before users, and those with a grant further up first.
pub(super) fn all(reader: &Reader<'_>, query: &Query, tree: &Tree, grid: &mut Grid<'_>) -> Vec<Subject> {
    if let Some(subject) = query.subject {
        return of_subject(reader, subject, grid);
    }
    let mut search = Search { reader, found: Vec::new(), seen: HashSet::new(), grants: 0, probes: 0 };
    let is_whole = scopes(reader, tree).into_iter().all(|scope| search.add_scope(scope, grid));
    if !is_whole {
        grid.note(MapGap::Columns);
    }
    search.found.sort_by_key(|subject| matches!(subject, Subject::User(_)));
    search.found
}

/// A subject without a cell is named only to a caller who can look it up anyway.
fn of_subject(reader: &Reader<'_>, subject: Subject, grid: &Grid<'_>) -> Vec<Subject> {
    let request = reader.request;
    let (groups, is_known) = match subject {
        Subject::Group(group) => (Vec::new(), reader.reads_groups && request.policy.group(group).is_some()),
        Subject::User(user) => {
            let groups = request.policy.groups_of(user).filter(|_| reader.reads_groups).map(Subject::Group);
            let reads_users = request.has_core_permission(CorePermission::UserRead, Scope::Global);
            (groups.collect(), reads_users && request.policy.user(user).is_some())
        }
    };
    if !is_known && !grid.has_cell(subject) {
        return Vec::new();
    }
    // The user is the last column, and has to be on the first page.
    groups.into_iter().take(super::COLUMNS_MAX - 1).chain([subject]).collect()
}

/// Returns the platform, the folders above the tree, and those of the tree.
fn scopes(reader: &Reader<'_>, tree: &Tree) -> Vec<Scope> {
    let policy = &reader.request.policy;
    let tops = tree.top_folders().filter_map(Scope::object);
    let above: BTreeSet<_> = tops.flat_map(|top| policy.ancestors(top)).collect();
    [Scope::Global].into_iter().chain(above.into_iter().map(Scope::Object)).chain(tree.folders()).collect()
}

struct Search<'a> {
    reader: &'a Reader<'a>,
    found: Vec<Subject>,
    /// The subjects that are found, and with `false` those that turned out to have no cell.
    seen: HashSet<(Subject, bool)>,
    grants: usize,
    probes: usize,
}

impl Search<'_> {
    /// Returns `false` once a limit is reached.
    fn add_scope(&mut self, scope: Scope, grid: &Grid<'_>) -> bool {
        let request = self.reader.request;
        let reads_grants = self.reader.reads_grants(scope);
        for grant in request.policy.grants_at(scope) {
            self.grants += 1;
            if self.grants > GRANTS_MAX || self.probes > PROBED_SUBJECTS_MAX {
                return false;
            }
            if !self.seen.contains(&(grant.subject, true))
                && grid.is_about(&grant)
                && (reads_grants || self.probe(grant.subject, grid))
            {
                self.add(grant.subject);
            }
        }
        for eligibility in request.policy.eligibilities_at(scope) {
            if eligible_access::can_see(self.reader.before, eligibility)
                && grid.is_about_role(eligibility.role)
            {
                self.add(eligibility.subject);
            }
        }
        true
    }

    /// Whether "who can" names a subject on one of the rows.
    fn probe(&mut self, subject: Subject, grid: &Grid<'_>) -> bool {
        if !self.seen.insert((subject, false)) {
            return false;
        }
        self.probes += 1;
        grid.has_cell(subject)
    }

    fn add(&mut self, subject: Subject) {
        if self.seen.insert((subject, true)) {
            self.found.push(subject);
        }
    }
}
