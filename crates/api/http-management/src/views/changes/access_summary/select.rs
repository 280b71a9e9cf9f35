//! Takes from a summary one page of what the caller may see. Users have no names yet.

use super::{SummaryRequest, approvals::Approvers, page::SummaryPage};
use crate::views::{can_see_grant, group_ref, scope_ref};
use charter_api_types as dto;
use charter_events::{EligibilityId, GrantId, ObjectId, PermissionKey, Scope, UserId};
use charter_http::views::{BeforeAndAfter, access::eligible_access};
use charter_http_core::{request_context::AuthenticatedRequest, views::role_ref};
use charter_policy::{
    Cause, Completeness, DiffChange, ExceptionView, Extent, LineKind, LineView, PlaceView, Policy, Summary,
};
use std::collections::HashMap;

/// The most users that one exception names.
const NAMES_OF_EXCEPTION_MAX: usize = 20;
/// How many objects of a hidden folder are searched for one that the caller sees.
const SEARCHED_CONTENTS_MAX: usize = 100;
/// The most evaluations for finding out which exceptions of a page hold anyway.
const EVALUATIONS_MAX: usize = 200_000;

pub(super) struct Selected {
    /// Its lines lack their causes.
    pub(super) summary: dto::AccessSummary,
    /// The causes of each line.
    pub(super) causes: Vec<Vec<Cause>>,
    pub(super) overruled_denies: Vec<GrantId>,
    pub(super) approvals: Vec<Approvers>,
}

pub(super) struct Selector<'a> {
    sides: &'a BeforeAndAfter,
    page: SummaryPage,
    hides_others: bool,
    is_preview: bool,
    object_counts: HashMap<ObjectId, u64>,
    evaluations_left: usize,
}

impl<'a> Selector<'a> {
    pub(super) fn new(sides: &'a BeforeAndAfter, wanted: &SummaryRequest) -> Self {
        Self {
            sides,
            page: wanted.page,
            hides_others: wanted.hides_others,
            is_preview: wanted.looks_ahead,
            object_counts: HashMap::new(),
            evaluations_left: EVALUATIONS_MAX,
        }
    }

    pub(super) fn select(mut self, summary: &Summary<'_>) -> Selected {
        let has_visible_place =
            |line: &LineView<'_>| line.places().any(|place| self.is_shown(line, place.scope()));
        let visible: Vec<LineView<'_>> = summary.lines().filter(has_visible_place).collect();
        let of_page = visible.iter().skip(self.page.first_line).take(self.page.lines_max);
        let end = self.page.first_line.saturating_add(self.page.lines_max);
        let is_own_loss = |line: LineView<'_>| {
            line.kind() == LineKind::Access
                && line.change() == DiffChange::Lost
                && line.has_user(self.caller())
        };
        let caller_loses = summary.lines().any(is_own_loss);
        let mut approvals = Approvers::of(self.sides, summary, self.hides_others, self.page.names_max);
        let more_approvals = approvals.len().saturating_sub(self.page.lines_max) as u64;
        approvals.truncate(self.page.lines_max);
        Selected {
            approvals,
            overruled_denies: summary.overruled_denies.clone(),
            causes: of_page.clone().map(|line| self.visible_causes(line)).collect(),
            summary: dto::AccessSummary {
                exact: summary.completeness != Completeness::Partial,
                complete: summary.completeness == Completeness::Whole,
                gaining: summary.totals.gaining as u64,
                losing: summary.totals.losing as u64,
                caller_loses,
                hidden_lines: (summary.lines().len() - visible.len()) as u64,
                line_count: visible.len() as u64,
                lines: of_page.map(|line| self.line(line)).collect(),
                approvals: Vec::new(),
                more_approvals,
                next: (end < visible.len()).then_some(end as u64),
                refused_requests: None,
                overruled: None,
            },
        }
    }

    fn caller(&self) -> UserId {
        self.sides.before.user
    }

    /// Callers learn what changes for themselves in a hidden folder too, if they see one of its objects.
    fn is_shown(&self, line: &LineView<'_>, scope: Scope) -> bool {
        let sees_contents = || {
            let Scope::Object(folder) = scope else { return false };
            let mut contents = self.policy_with(folder).subtree(folder).take(SEARCHED_CONTENTS_MAX);
            contents.any(|object| self.seen_by(Scope::Object(object)).is_some())
        };
        self.seen_by(scope).is_some() || (line.has_user(self.caller()) && sees_contents())
    }

    /// Returns a state in which the caller may know of a scope. If they may in both, it is the one nearer to the
    /// present: by its future path, a folder that is about to move could be taken for a namesake.
    fn seen_by(&self, scope: Scope) -> Option<&'a AuthenticatedRequest> {
        let Scope::Object(id) = scope else { return Some(&self.sides.after) };
        let sees =
            |side: &&AuthenticatedRequest| side.policy.object(id).is_some_and(|object| side.can_see(&object));
        let BeforeAndAfter { before, after } = self.sides;
        let preferred = if self.is_preview { [before, after] } else { [after, before] };
        preferred.into_iter().find(sees)
    }

    fn scope(&self, scope: Scope) -> dto::ScopeRef {
        self.seen_by(scope).map_or(dto::ScopeRef::Hidden, |side| scope_ref(side, scope))
    }

    fn may_name_others(&self, scope: Scope) -> bool {
        !self.hides_others && self.sides.may_read_others(scope)
    }

    fn line(&mut self, line: &LineView<'_>) -> dto::SummaryLine {
        let visible: Vec<PlaceView<'_>> =
            line.places().filter(|it| self.is_shown(line, it.scope())).collect();
        let eligibility = match line.kind() {
            LineKind::Eligibility(id) => Some(id),
            LineKind::Access | LineKind::AccessOnceAccepted => None,
        };
        let visible_eligibility = eligibility.filter(|id| self.can_see_eligibility(*id));
        let may_name =
            eligibility == visible_eligibility && visible.iter().all(|it| self.may_name_others(it.scope()));
        let mut exceptions_left = self.page.names_max;
        let listed = visible.iter().take(self.page.names_max);
        let places = listed.map(|place| self.place(line, place, may_name, &mut exceptions_left)).collect();
        let role = line.role().and_then(|id| line.allowing_policy().role(id));
        dto::SummaryLine {
            kind: match line.kind() {
                LineKind::Access => dto::SummaryLineKind::Access,
                LineKind::AccessOnceAccepted => dto::SummaryLineKind::AccessOnceAccepted,
                LineKind::Eligibility(_) => dto::SummaryLineKind::Eligibility,
            },
            change: super::change(line.change()),
            users: self.users(line.users(), may_name, self.page.names_max),
            once_accepted: line.is_once_accepted(),
            invited: (line.invited().len() > 0)
                .then(|| self.users(line.invited(), may_name, self.page.names_max)),
            group: may_name.then(|| self.group(line)).flatten(),
            permissions: line.permissions().into_iter().cloned().collect(),
            role: role.map(|it| role_ref(&self.sides.after, &it)),
            extent: extent(line.extent()),
            place_count: line.places().len() as u64,
            places,
            from: line.from(),
            until: line.until(),
            cause_count: line.causes().len() as u64,
            causes: Vec::new(),
            eligibility: visible_eligibility,
        }
    }

    fn can_see_eligibility(&self, id: EligibilityId) -> bool {
        let sees = |side: &AuthenticatedRequest| {
            side.policy.eligibility(id).is_some_and(|it| eligible_access::can_see(side, it))
        };
        sees(&self.sides.after) || sees(&self.sides.before)
    }

    /// The caller may always know of themselves.
    fn users(
        &self,
        all: impl ExactSizeIterator<Item = UserId>,
        may_name: bool,
        max: usize,
    ) -> dto::CountedUsers {
        let count = all.len() as u64;
        let named = all.filter(|user| may_name || *user == self.caller()).take(max);
        let named = named
            .map(|id| dto::UserRef {
                id,
                username: None,
                display_name: None,
                external_id: None,
                deleted: false,
            })
            .collect();
        dto::CountedUsers { count, named }
    }

    fn group(&self, line: &LineView<'_>) -> Option<dto::SummaryGroup> {
        let found = line.group().filter(|found| self.sides.before.reads_group(found.group))?;
        Some(dto::SummaryGroup {
            group: group_ref(&self.sides.after, &line.allowing_policy().group(found.group)?),
            except: self.users(found.except.into_iter(), true, self.page.names_max),
        })
    }

    fn place(
        &mut self,
        line: &LineView<'_>,
        place: &PlaceView<'_>,
        may_name: bool,
        exceptions_left: &mut usize,
    ) -> dto::SummaryPlace {
        let (holding, others): (Vec<_>, Vec<_>) =
            place.exceptions().partition(|it| self.holds_anyway(line, it));
        let all =
            others.iter().map(|it| self.exception(line, it, may_name)).chain(holding.iter().map(|it| {
                dto::SummaryException { holds_anyway: true, ..self.exception(line, it, may_name) }
            }));
        let exceptions: Vec<_> = all.take(*exceptions_left).collect();
        *exceptions_left -= exceptions.len();
        let folder = match place.scope() {
            Scope::Object(id) if self.sides.may_read_others(place.scope()) => Some(id),
            Scope::Object(_) | Scope::Global => None,
        };
        dto::SummaryPlace {
            scope: self.scope(place.scope()),
            object_count: folder.and_then(|id| self.object_count(id)),
            exception_count: place.exceptions().len() as u64,
            holds_anyway_count: holding.len() as u64,
            exceptions,
        }
    }

    /// The answer tells what access the users have there, so it is only for callers who may read that.
    fn holds_anyway(&mut self, line: &LineView<'_>, exception: &ExceptionView<'_>) -> bool {
        let scope = Scope::Object(exception.object());
        let is_own = self.seen_by(scope).is_some() && exception.users().all(|user| user == self.caller());
        (is_own || self.may_name_others(scope)) && line.holds_anyway(exception, &mut self.evaluations_left)
    }

    fn exception(
        &self,
        line: &LineView<'_>,
        exception: &ExceptionView<'_>,
        may_name: bool,
    ) -> dto::SummaryException {
        let scope = Scope::Object(exception.object());
        let may_name = may_name && self.may_name_others(scope);
        let is_for_some = exception.users().len() < line.users().len();
        let permissions = exception.permissions();
        let policy = self.policy_with(exception.object());
        let still_holds =
            |key: &&PermissionKey| !permissions.contains(key) && policy.permission_applies(key, scope);
        let has_some_keys = self.seen_by(scope).is_some() && line.permissions().iter().any(still_holds);
        let names_max = self.page.names_max.min(NAMES_OF_EXCEPTION_MAX);
        dto::SummaryException {
            scope: self.scope(scope),
            users: is_for_some.then(|| self.users(exception.users(), may_name, names_max)),
            permissions: has_some_keys.then(|| permissions.into_iter().cloned().collect()),
            holds_anyway: false,
        }
    }

    fn policy_with(&self, object: ObjectId) -> &'a Policy {
        let after = &self.sides.after.policy;
        if after.object(object).is_some() { after } else { &self.sides.before.policy }
    }

    /// Returns `None` for an object that is no folder.
    fn object_count(&mut self, folder: ObjectId) -> Option<u64> {
        let policy = self.policy_with(folder);
        policy.object(folder).filter(|object| object.is_container())?;
        let count = || policy.subtree(folder).filter(|object| *object != folder).count() as u64;
        Some(*self.object_counts.entry(folder).or_insert_with(count))
    }

    fn visible_causes(&self, line: &LineView<'_>) -> Vec<Cause> {
        let is_visible = |cause: &Cause| {
            let side = deciding(self.sides, cause);
            side.policy.grant(cause.grant).is_some_and(|grant| can_see_grant(side, &grant))
        };
        line.causes().filter(is_visible).take(self.page.names_max).collect()
    }
}

/// Returns the state in which the grant of a cause decides.
pub(super) const fn deciding<'a>(sides: &'a BeforeAndAfter, cause: &Cause) -> &'a AuthenticatedRequest {
    if cause.decides_after { &sides.after } else { &sides.before }
}

const fn extent(extent: Extent) -> dto::SummaryExtent {
    dto::SummaryExtent {
        itself: extent.covers(0, true),
        child_folders: extent.covers(1, true),
        child_objects: extent.covers(1, false),
        deeper_folders: extent.covers(2, true),
        deeper_objects: extent.covers(2, false),
    }
}
