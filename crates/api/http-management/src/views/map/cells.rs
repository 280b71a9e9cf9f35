//! The cells of a map. The policy evaluates them; here they lose what "who can" would not show the caller.

use super::{
    ComputedRow, Query,
    reader::Reader,
    tree::{Row, Tree},
};
use charter_api_types::{MapEligibility, MapGap};
use charter_events::{
    Effect, Eligibility, GrantId, Pattern, PermissionKey, RoleId, Scope, Subject, Timestamp,
};
use charter_http::views::access::{eligible_access, subject_access::is_capped};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{CellPart, DecisionReason, GrantView, MapRow};
use std::collections::{BTreeSet, HashMap};

/// The most work for sorting the permissions of rows into classes, and for evaluating their cells.
const ROW_STEPS_MAX: u64 = 20_000_000;
/// The most evaluations for counting the users of all rows.
const USER_STEPS_MAX: u64 = 400_000;
/// The most grants of one column that are read to count those inside folders.
const INSIDE_GRANTS_MAX: usize = 20_000;

/// What a subject has on a scope.
#[derive(Default)]
pub(super) struct Access {
    pub(super) allowed: usize,
    pub(super) denied: usize,
    pub(super) capped: usize,
    pub(super) is_allowed_here: bool,
    pub(super) is_denied_here: bool,
    pub(super) until: Option<Timestamp>,
    pub(super) grants: BTreeSet<GrantId>,
    pub(super) has_hidden_grants: bool,
}

pub(super) struct Change {
    pub(super) before: Access,
    pub(super) gained: usize,
    pub(super) lost: usize,
}

#[derive(Default)]
pub(super) struct Cell {
    pub(super) access: Access,
    pub(super) can_ask: Option<MapEligibility>,
    pub(super) allows_inside: usize,
    pub(super) denies_inside: usize,
    pub(super) change: Option<Change>,
}

/// One row in one state of the policy.
struct Side<'a> {
    request: &'a AuthenticatedRequest,
    scope: Scope,
    evaluated: MapRow<'a>,
}

struct GridRow<'a> {
    row: &'a Row,
    shown: Side<'a>,
    /// In a preview, if the scope exists before the change.
    before: Option<Side<'a>>,
}

/// The rows of a map, ready to give the cells of any subject.
pub(super) struct Grid<'a> {
    reader: &'a Reader<'a>,
    permission: Option<&'a PermissionKey>,
    rows: Vec<GridRow<'a>>,
    gaps: BTreeSet<MapGap>,
}

impl<'a> Grid<'a> {
    pub(super) fn new(reader: &'a Reader<'a>, query: &'a Query, tree: &'a Tree) -> Self {
        let permission = query.permission.as_ref();
        let Reader { before, request, .. } = *reader;
        let mut map = request.policy.access_map(permission, request.now);
        let is_preview = !std::ptr::eq(before, request);
        let mut map_before = is_preview.then(|| before.policy.access_map(permission, before.now));
        let mut grid = Self { reader, permission, rows: Vec::new(), gaps: BTreeSet::new() };
        let mut cell_steps = 0;
        for row in tree.rows() {
            if map.steps() + cell_steps > ROW_STEPS_MAX {
                grid.note(MapGap::Rows);
                break;
            }
            let scope = row.scope;
            let Some(evaluated) = map.row(scope) else { continue };
            cell_steps += (evaluated.class_count() * super::COMPARED_COLUMNS_MAX) as u64;
            let earlier = map_before.as_mut().and_then(|map| map.row(scope));
            let before = earlier.map(|evaluated| Side { request: before, scope, evaluated });
            grid.rows.push(GridRow { row, shown: Side { request, scope, evaluated }, before });
        }
        grid.gaps.extend(tree.is_cut().then_some(MapGap::Rows));
        grid.gaps.extend((!reader.reads_all_decisions()).then_some(MapGap::HiddenFolders));
        grid.gaps.extend(grid.may_hide_denies().then_some(MapGap::HiddenDenies));
        grid
    }

    pub(super) fn note(&mut self, gap: MapGap) {
        self.gaps.insert(gap);
    }

    pub(super) fn into_gaps(self) -> BTreeSet<MapGap> {
        self.gaps
    }

    /// Whether a grant is active, and has the permission of the map.
    pub(super) fn is_about(&self, grant: &GrantView<'_>) -> bool {
        let request = self.reader.request;
        grant.is_active(request.now)
            && self.permission.is_none_or(|key| request.policy.grant_names(grant.id, key))
    }

    pub(super) fn is_about_role(&self, role: RoleId) -> bool {
        self.permission.is_none_or(|key| self.items_of(role).iter().any(|item| item.matches(key)))
    }

    pub(super) fn has_cell(&self, subject: Subject) -> bool {
        self.rows.iter().any(|row| !self.visible_parts(&row.shown, subject).is_empty())
    }

    pub(super) fn changes_for(&self, subject: Subject) -> bool {
        self.rows.iter().any(|row| self.compared_cell(row, subject).change.is_some())
    }

    /// Returns the rows of a preview.
    pub(super) fn compared_rows(&self, columns: &[Subject]) -> Vec<ComputedRow> {
        let to_row = |row: &GridRow<'a>| {
            let cells = columns.iter().map(|subject| self.compared_cell(row, *subject)).collect();
            ComputedRow { row: row.row.clone(), users: None, cells }
        };
        self.rows.iter().map(to_row).collect()
    }

    /// Returns the rows with their cells and counts.
    pub(super) fn rows(&mut self, columns: &[Subject]) -> Vec<ComputedRow> {
        let mut budget = USER_STEPS_MAX;
        let mut rows = Vec::new();
        for row in &self.rows {
            let eligibilities = self.eligibilities_reaching(row.row.scope);
            let cells = columns.iter().map(|subject| self.cell(row, *subject, &eligibilities)).collect();
            let users = row.shown.evaluated.count_users(&mut budget);
            rows.push(ComputedRow { row: row.row.clone(), users, cells });
        }
        let has_all_inside = self.count_inside(columns, &mut rows);
        if !has_all_inside || rows.iter().any(|it| it.users.is_none() || it.row.objects.is_none()) {
            self.note(MapGap::Counts);
        }
        rows
    }

    fn cell(&self, row: &GridRow<'a>, subject: Subject, eligibilities: &[&Eligibility]) -> Cell {
        let parts = self.visible_parts(&row.shown, subject);
        let asked = eligibilities
            .iter()
            .filter(|it| self.is_eligible(subject, it) && self.adds_to(row, subject, it, &parts));
        let place = |it: &&Eligibility| {
            if it.scope == row.row.scope { MapEligibility::Here } else { MapEligibility::Inherited }
        };
        Cell { can_ask: asked.map(place).min(), access: self.access(&row.shown, &parts), ..Cell::default() }
    }

    fn compared_cell(&self, row: &GridRow<'a>, subject: Subject) -> Cell {
        let parts = self.visible_parts(&row.shown, subject);
        let access = self.access(&row.shown, &parts);
        let earlier = row.before.as_ref().map(|side| self.visible_parts(side, subject)).unwrap_or_default();
        let before = row.before.as_ref().map(|side| self.access(side, &earlier)).unwrap_or_default();
        let keys_after = allowed_keys(&parts);
        let keys_before = allowed_keys(&earlier);
        let gained = keys_after.difference(&keys_before).count();
        let lost = keys_before.difference(&keys_after).count();
        let is_changed = gained + lost > 0 || before.denied != access.denied || before.until != access.until;
        Cell { access, change: is_changed.then_some(Change { before, gained, lost }), ..Cell::default() }
    }

    /// "Who can" lists every allowed user, with their groups. It names a denied user only to a caller who could find
    /// them in the deny, and among the members of its group.
    fn visible_parts(&self, side: &Side<'a>, subject: Subject) -> Vec<CellPart<'a>> {
        let policy = &side.request.policy;
        let mut parts = side.evaluated.cell(subject);
        parts.retain_mut(|part| {
            if part.decision.because == DecisionReason::Ceiling && !self.explain_capped(side, subject, part) {
                return false;
            }
            let mut grants = part.decision.grants.iter().filter_map(|id| policy.grant(*id));
            let is_listed = |grant: &GrantView<'_>| {
                part.keys.first().is_some_and(|key| side.evaluated.lists_user_through(key, grant.id))
            };
            match (part.decision.allowed(), subject) {
                (true, Subject::User(_)) => true,
                (true, Subject::Group(_)) => {
                    grants.any(|grant| self.reader.reads_grant(&grant) || is_listed(&grant))
                }
                (false, _) => grants.all(|grant| {
                    self.reader.reads_grant(&grant) && (grant.subject == subject || self.reader.reads_groups)
                }),
            }
        });
        parts
    }

    /// Gives a capped part the grants that would decide without ceilings. Returns whether the part is to be shown:
    /// under a ceiling that binds everyone, each cell would otherwise have a mark.
    fn explain_capped(&self, side: &Side<'a>, subject: Subject, part: &mut CellPart<'a>) -> bool {
        let Some(key) = part.keys.first() else { return false };
        let by_grants = side.request.policy.check_grants_alone(subject, key, side.scope, side.request.now);
        if by_grants.allowed() {
            part.decision.grants = by_grants.grants;
        } else {
            part.decision = by_grants;
        }
        // That a user is capped shows which groups they are in.
        !part.decision.grants.is_empty() && (self.reader.reads_groups || matches!(subject, Subject::Group(_)))
    }

    fn access(&self, side: &Side<'a>, parts: &[CellPart<'a>]) -> Access {
        let mut access = Access::default();
        for CellPart { keys, decision, .. } in parts {
            let is_administrator = decision.because == DecisionReason::Administrator;
            let is_here = decision.scope.or(is_administrator.then_some(Scope::Global)) == Some(side.scope);
            if decision.allowed() {
                access.allowed += keys.len();
                access.is_allowed_here |= is_here;
            } else if decision.because == DecisionReason::Ceiling {
                access.capped += keys.len();
            } else {
                access.denied += keys.len();
                access.is_denied_here |= is_here;
            }
            for grant in decision.grants.iter().filter_map(|id| side.request.policy.grant(*id)) {
                if self.reader.reads_grant(&grant) {
                    access.grants.insert(grant.id);
                } else {
                    access.has_hidden_grants = true;
                }
            }
        }
        let has_allows = access.allowed > 0;
        let leading = parts.iter().filter(|part| part.decision.allowed() == has_allows);
        access.until = leading.filter_map(|part| part.until).min();
        access
    }

    fn eligibilities_reaching(&self, scope: Scope) -> Vec<&'a Eligibility> {
        let request = self.reader.request;
        let mut found = request.policy.eligibilities_reaching(scope, self.permission);
        found.retain(|it| eligible_access::can_see(request, it));
        found
    }

    fn is_eligible(&self, subject: Subject, eligibility: &Eligibility) -> bool {
        let request = self.reader.request;
        let Subject::User(user) = subject else { return eligibility.subject == subject };
        let is_named = match eligibility.subject {
            Subject::User(named) => named == user,
            Subject::Group(group) => self.reader.reads_groups && request.policy.is_member(group, user),
        };
        is_named
            && request.policy.user(user).is_some_and(|user| user.is_active())
            && !request.policy.has_ended_for_giver(eligibility, user, request.now)
    }

    /// Whether the role of an eligibility has a permission that is neither allowed nor denied in a cell.
    fn adds_to(
        &self,
        row: &GridRow<'a>,
        subject: Subject,
        eligibility: &Eligibility,
        parts: &[CellPart<'a>],
    ) -> bool {
        let policy = &self.reader.request.policy;
        let items = self.items_of(eligibility.role);
        let makes_administrator = eligibility.scope == Scope::Global && items.contains(&Pattern::all());
        policy.permissions().map(|known| known.key).any(|key| {
            self.permission.map_or_else(|| policy.permission_applies(key, row.row.scope), |only| only == key)
                && items.iter().any(|item| item.matches(key))
                && !parts.iter().any(|part| part.keys.binary_search(&key).is_ok())
                && (makes_administrator || !is_capped(self.reader.request, subject, key, row.row.scope))
        })
    }

    fn items_of(&self, role: RoleId) -> &'a [Pattern] {
        self.reader.request.policy.role(role).map_or(&[], |role| role.permissions)
    }

    /// Counts each grant that no cell shows at the nearest row above it. Returns whether all were counted.
    fn count_inside(&self, columns: &[Subject], rows: &mut [ComputedRow]) -> bool {
        let policy = &self.reader.request.policy;
        let row_of: HashMap<Scope, usize> =
            rows.iter().enumerate().map(|(at, it)| (it.row.scope, at)).collect();
        for (column, subject) in columns.iter().enumerate() {
            for grant in policy.grants_of(*subject).take(INSIDE_GRANTS_MAX) {
                let Scope::Object(object) = grant.scope else { continue };
                let has_own_cell = row_of.contains_key(&grant.scope) && grant.reach.reaches(0, true);
                if grant.is_owner_grant
                    || has_own_cell
                    || !self.is_about(&grant)
                    || !self.shows_inside(&grant)
                {
                    continue;
                }
                let above = [object].into_iter().chain(policy.ancestors(object)).map(Scope::Object);
                let row = above.chain([Scope::Global]).find_map(|scope| row_of.get(&scope));
                let Some(cell) = row.and_then(|row| rows.get_mut(*row)?.cells.get_mut(column)) else {
                    continue;
                };
                match grant.effect {
                    Effect::Allow => cell.allows_inside += 1,
                    Effect::Deny => cell.denies_inside += 1,
                }
            }
        }
        columns.iter().all(|subject| policy.grant_count_of(*subject) <= INSIDE_GRANTS_MAX)
    }

    /// A grant in a hidden folder must not be counted at the row above that.
    fn shows_inside(&self, grant: &GrantView<'_>) -> bool {
        let mut above =
            grant.scope.object().into_iter().flat_map(|id| self.reader.request.policy.ancestors(id));
        self.reader.reads_grants(grant.scope)
            && self.reader.reads_decisions(grant.scope)
            && above.next().is_none_or(|parent| self.reader.reads_decisions(Scope::Object(parent)))
    }

    /// It depends only on the caller's permissions, so it does not show whether there is such a deny.
    fn may_hide_denies(&self) -> bool {
        let policy = &self.reader.request.policy;
        let hides_grants = |row: &GridRow<'a>| {
            let above =
                row.row.scope.object().into_iter().flat_map(|id| policy.ancestors(id)).map(Scope::Object);
            above.chain([row.row.scope, Scope::Global]).any(|scope| !self.reader.reads_grants(scope))
        };
        !self.reader.reads_groups || self.rows.iter().any(hides_grants)
    }
}

fn allowed_keys<'p>(parts: &[CellPart<'p>]) -> BTreeSet<&'p PermissionKey> {
    parts.iter().filter(|part| part.decision.allowed()).flat_map(|part| part.keys.iter().copied()).collect()
}
