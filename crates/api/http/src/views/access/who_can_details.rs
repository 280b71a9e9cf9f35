//! The users that "who can" leaves out: those who are denied, and those who have the permission only inside a folder.
//! Grants name the candidates, and the evaluator decides about each.

use crate::views::{Folders, UserNames, allowed_user, can_see_grant, denies};
use charter_api_types as dto;
use charter_events::{CorePermission, ObjectId, PermissionKey, Reach, Scope, Subject, Timestamp, UserId};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::{AllowedUser, Decision, DecisionReason, GrantView, Page, WhoCan};
use std::collections::BTreeSet;

/// The most rows of each list.
const ROWS_MAX: usize = 5_000;
/// The most objects, grants and users that one search looks at.
const VISITS_MAX: usize = 200_000;

/// Returns a page of the users who have a permission. A customer's user gets no staff accounts.
pub(crate) fn allowed_users(
    request: &AuthenticatedRequest,
    key: &PermissionKey,
    scope: Scope,
    page: Page,
) -> WhoCan {
    let mut found = request.policy.who_can(key, scope, request.now, page);
    if request.is_for_customer() {
        found.users.retain(|it| !request.is_staff(it.user));
    }
    found
}

/// Returns the total, the denied users, and those with the permission only inside.
pub(crate) async fn details(
    request: &AuthenticatedRequest,
    key: &PermissionKey,
    scope: Scope,
) -> dto::WhoCanDetails {
    let all = allowed_users(request, key, scope, Page::ALL);
    let allowed: BTreeSet<UserId> = all.users.iter().map(|it| it.user).collect();
    let mut search = Search { request, key, scope, visits: 0, is_cut: false };
    let (denied, hidden): (Vec<_>, Vec<_>) =
        search.denied().into_iter().partition(|it| may_name_denied(request, it));
    let mut inside = search.inside(&allowed);
    if request.is_for_customer() {
        inside.retain(|it| !request.is_staff(it.found.user));
    }
    let denied_ids = denied.iter().map(|it| it.user);
    let names = UserNames::of(request, denied_ids.chain(inside.iter().map(|it| it.found.user))).await;
    let inside_row = |it: &Inside| timed_user(request, key, Scope::Object(it.object), &it.found, &names);
    dto::WhoCanDetails {
        total: allowed.len() as u64,
        denied: denied.iter().map(|it| timed_user(request, key, scope, it, &names)).collect(),
        denied_hidden: hidden.len() as u64,
        inside: inside.iter().map(inside_row).collect(),
        incomplete: search.is_cut,
    }
}

/// Converts a user with their decision on a scope, and says when that ends.
pub(crate) fn timed_user(
    request: &AuthenticatedRequest,
    key: &PermissionKey,
    scope: Scope,
    user: &AllowedUser,
    names: &UserNames,
) -> dto::UserAccess {
    let until = end_of(request, key, scope, user);
    let is_escalation = |id: &_| request.policy.is_escalation_grant(*id);
    let ends_with_escalation = until.is_some() && user.how.grants.iter().any(is_escalation);
    let access = allowed_user(&mut Folders::of(request), key, user, names);
    dto::UserAccess { until, by_escalation: access.by_escalation || ends_with_escalation, ..access }
}

/// Returns when the deciding grants end without others that decide the same.
fn end_of(
    request: &AuthenticatedRequest,
    key: &PermissionKey,
    scope: Scope,
    user: &AllowedUser,
) -> Option<Timestamp> {
    let policy = &request.policy;
    let last_end = |decision: &Decision| {
        let ends = decision.grants.iter().map(|id| policy.grant(*id)?.expires_at);
        ends.collect::<Option<Vec<_>>>()?.into_iter().max()
    };
    let mut end = last_end(&user.how)?;
    loop {
        let then = policy.check(user.user, key, scope, end);
        if then.allowed() != user.how.allowed() || then.grants.is_empty() {
            return Some(end);
        }
        // Grants that decide at a time end after it, so this comes to an end.
        end = last_end(&then)?;
    }
}

/// The caller could find these names themselves: in the deny, and among the members of its group.
fn may_name_denied(request: &AuthenticatedRequest, user: &AllowedUser) -> bool {
    let mut grants = user.how.grants.iter().filter_map(|id| request.policy.grant(*id));
    grants.all(|grant| can_see_grant(request, &grant))
        && user.through.iter().all(|group| request.reads_group(*group))
}

/// A user who has the permission on an object inside the folder.
struct Inside {
    found: AllowedUser,
    object: ObjectId,
}

struct Search<'a> {
    request: &'a AuthenticatedRequest,
    key: &'a PermissionKey,
    scope: Scope,
    visits: usize,
    is_cut: bool,
}

impl<'a> Search<'a> {
    /// Counts a visited object or user. `None` ends the search.
    fn count_visit(&mut self) -> Option<()> {
        self.visits += 1;
        self.is_cut |= self.visits > VISITS_MAX;
        (self.visits <= VISITS_MAX).then_some(())
    }

    fn push<T>(&mut self, rows: &mut Vec<T>, row: T) -> Option<()> {
        self.is_cut |= rows.len() == ROWS_MAX;
        (rows.len() < ROWS_MAX).then(|| rows.push(row))
    }

    /// Returns the active grants on a scope that name the permission.
    fn grants_at(&self, scope: Scope) -> impl Iterator<Item = GrantView<'a>> + use<'a> {
        let request = self.request;
        let key = self.key;
        let applies = move |grant: &GrantView<'a>| {
            grant.is_active(request.now) && request.policy.grant_names(grant.id, key)
        };
        request.policy.grants_at(scope).filter(applies)
    }

    /// Returns those of the scope itself, and of the scopes that it inherits from.
    fn grants_on_chain(&self) -> Vec<GrantView<'a>> {
        let chain = self.request.policy.scopes_of_check(self.scope);
        chain.into_iter().flat_map(|scope| self.grants_at(scope)).collect()
    }

    fn users_of(&self, subject: Subject) -> Vec<UserId> {
        match subject {
            Subject::User(user) => vec![user],
            Subject::Group(group) => self.request.policy.members(group).collect(),
        }
    }

    fn check(&self, user: UserId, scope: Scope) -> AllowedUser {
        let policy = &self.request.policy;
        let how = policy.check(user, self.key, scope, self.request.now);
        let groups = how.grants.iter().filter_map(|id| match policy.grant(*id)?.subject {
            Subject::Group(group) => Some(group),
            Subject::User(_) => None,
        });
        let through = groups.collect::<BTreeSet<_>>().into_iter().collect();
        AllowedUser { user, how, through }
    }

    fn denied(&mut self) -> Vec<AllowedUser> {
        let mut rows = Vec::new();
        let mut seen = BTreeSet::new();
        for grant in self.grants_on_chain().iter().filter(|grant| denies(grant.effect)) {
            for user in self.users_of(grant.subject) {
                if self.count_visit().is_none() {
                    return rows;
                }
                if !seen.insert(user) {
                    continue;
                }
                let found = self.check(user, self.scope);
                let is_denied = !found.how.allowed() && found.how.because == DecisionReason::Grant;
                if is_denied && self.push(&mut rows, found).is_none() {
                    return rows;
                }
            }
        }
        rows
    }

    fn inside(&mut self, allowed: &BTreeSet<UserId>) -> Vec<Inside> {
        let mut rows = Vec::new();
        if let Scope::Object(folder) = self.scope {
            self.is_cut |= self.find_inside(folder, allowed, &mut rows).is_none();
        }
        rows
    }

    fn find_inside(
        &mut self,
        folder: ObjectId,
        allowed: &BTreeSet<UserId>,
        rows: &mut Vec<Inside>,
    ) -> Option<()> {
        let request = self.request;
        // If all grants from above reach everything, they say the same inside as on the folder.
        let from_above = self.grants_on_chain();
        if from_above.iter().any(|grant| grant.reach != Reach::ALL) {
            for grant in &from_above {
                self.add_users_of(grant, folder, allowed, rows)?;
            }
        }
        for object in request.policy.subtree(folder) {
            self.count_visit()?;
            for grant in self.grants_at(Scope::Object(object)) {
                self.add_users_of(&grant, object, allowed, rows)?;
            }
        }
        Some(())
    }

    /// Adds each user to whom the grant allows the permission on `top` or below it, and who lacks it on the folder.
    fn add_users_of(
        &mut self,
        grant: &GrantView<'a>,
        top: ObjectId,
        allowed: &BTreeSet<UserId>,
        rows: &mut Vec<Inside>,
    ) -> Option<()> {
        if denies(grant.effect) {
            return Some(());
        }
        let request = self.request;
        for user in self.users_of(grant.subject) {
            self.count_visit()?;
            if allowed.contains(&user) || !request.policy.user(user).is_some_and(|it| it.is_active()) {
                continue;
            }
            for object in [top].into_iter().chain(request.policy.subtree(top)) {
                self.count_visit()?;
                let scope = Scope::Object(object);
                let found = self.check(user, scope);
                if found.how.grants.contains(&grant.id)
                    && request.policy.permission_applies(self.key, scope)
                    && request.has_core_permission(CorePermission::DecisionRead, scope)
                {
                    self.push(rows, Inside { found, object })?;
                    break;
                }
            }
        }
        Some(())
    }
}
