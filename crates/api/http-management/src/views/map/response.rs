//! Adds the names to a map, and lists each of its grants once.

use super::{
    Computed, ComputedRow,
    cells::{Access, Cell},
};
use crate::views::{self, UserNames, as_user};
use charter_api_types as dto;
use charter_events::{GrantId, Subject};
use charter_http_core::{
    request_context::AuthenticatedRequest,
    views::{can_see_ceiling, ceiling},
};
use std::collections::BTreeSet;

/// `before` is the state before a previewed change, and otherwise the same as `request`.
pub(super) async fn with_names(
    before: &AuthenticatedRequest,
    request: &AuthenticatedRequest,
    computed: Computed,
) -> dto::AccessMap {
    let accesses = computed.rows.iter().flat_map(|row| &row.cells).flat_map(|cell| {
        [Some(&cell.access), cell.change.as_ref().map(|change| &change.before)].into_iter().flatten()
    });
    let ids: BTreeSet<GrantId> = accesses.flat_map(|access| access.grants.iter().copied()).collect();
    let find =
        |id: &GrantId| [request, before].into_iter().find_map(|side| Some((side, side.policy.grant(*id)?)));
    let grants: Vec<_> = ids.iter().filter_map(find).collect();
    let ids: Vec<GrantId> = grants.iter().map(|(_, grant)| grant.id).collect();
    let subjects = computed.columns.iter().copied().chain(grants.iter().map(|(_, grant)| grant.subject));
    let names = UserNames::of(request, subjects.filter_map(as_user).collect::<Vec<_>>()).await;
    dto::AccessMap {
        gaps: computed.gaps.into_iter().collect(),
        rows: computed.rows.iter().map(|computed| row(request, computed, &ids)).collect(),
        columns: computed.columns.iter().map(|subject| column(before, request, *subject, &names)).collect(),
        column_count: number(computed.column_count),
        grants: grants.iter().map(|(side, grant)| views::grant(side, grant, &names)).collect(),
        folder_count: computed.folder_count as u64,
        levels: number(computed.levels),
        policy_version: before.policy.version(),
        at: request.now,
    }
}

fn column(
    before: &AuthenticatedRequest,
    request: &AuthenticatedRequest,
    subject: Subject,
    names: &UserNames,
) -> dto::MapColumn {
    let Subject::Group(id) = subject else {
        return dto::MapColumn { subject: views::subject_ref(request, subject, names), members: None };
    };
    let side = if request.policy.group(id).is_some() { request } else { before };
    let group = side.policy.group(id).filter(|_| before.reads_group(id));
    dto::MapColumn {
        subject: views::subject_ref(side, subject, names),
        members: group.map(|group| group.member_count as u64),
    }
}

fn row(request: &AuthenticatedRequest, computed: &ComputedRow, grants: &[GrantId]) -> dto::MapRow {
    let row = &computed.row;
    let object = row.scope.object().and_then(|id| request.policy.object(id));
    let cells = computed.cells.iter().enumerate().filter(|(_, it)| !is_empty(it));
    let ceilings = request.policy.ceilings_at(row.scope).filter(|terms| can_see_ceiling(request, terms));
    dto::MapRow {
        ceilings: ceilings.map(|terms| ceiling(request, &terms)).collect(),
        scope: views::scope_ref(request, row.scope),
        level: number(row.level),
        inherits: object.is_none_or(|object| object.inherits),
        folders: number(row.folders),
        open: row.is_open,
        more_folders: number(row.more_folders),
        objects: row.objects.map(|count| count as u64),
        users: computed.users.map(|count| count as u64),
        cells: cells.map(|(column, it)| cell(column, it, grants)).collect(),
    }
}

const fn is_empty(cell: &Cell) -> bool {
    cell.access.allowed + cell.access.denied + cell.access.capped + cell.allows_inside + cell.denies_inside
        == 0
        && cell.can_ask.is_none()
        && cell.change.is_none()
}

fn cell(column: usize, cell: &Cell, grants: &[GrantId]) -> dto::MapCell {
    dto::MapCell {
        column: number(column),
        access: access(&cell.access, grants),
        can_ask: cell.can_ask,
        allows_inside: number(cell.allows_inside),
        denies_inside: number(cell.denies_inside),
        change: cell.change.as_ref().map(|change| dto::MapChange {
            before: access(&change.before, grants),
            gained: number(change.gained),
            lost: number(change.lost),
        }),
    }
}

fn access(access: &Access, grants: &[GrantId]) -> dto::MapAccess {
    dto::MapAccess {
        allowed: number(access.allowed),
        denied: number(access.denied),
        capped: (access.capped > 0).then(|| number(access.capped)),
        allowed_here: access.is_allowed_here,
        denied_here: access.is_denied_here,
        until: access.until,
        grants: access.grants.iter().filter_map(|id| grants.binary_search(id).ok()).map(number).collect(),
        hidden_grants: access.has_hidden_grants,
    }
}

fn number(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
