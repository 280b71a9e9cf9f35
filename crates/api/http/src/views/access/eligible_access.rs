//! Eligibilities in the views of who has access: a user who may escalate to a role is one request away from it.

use super::{eligibilities::eligibilities, reach::scope_chain};
use crate::views::{BeforeAndAfter, UserNames};
use charter_api_types as dto;
use charter_events::{
    Content, CorePermission, Eligibility, EligibilityId, Event, Pattern, PermissionKey, Scope, Subject,
    UserId,
};
use charter_http_core::request_context::{AuthenticatedRequest, PAGE_ROWS_MAX};
use charter_policy::Policy;
use std::collections::BTreeMap;

/// Whether the caller may see an eligibility of others.
pub fn can_see(request: &AuthenticatedRequest, it: &Eligibility) -> bool {
    [CorePermission::EscalationRead, CorePermission::EscalationConfigure]
        .iter()
        .any(|key| request.has_core_permission(*key, it.scope))
}

/// Returns the eligibilities whose role would give a permission on a scope, or any permission. `None` if there is none.
pub async fn on_scope(
    request: &AuthenticatedRequest,
    scope: Scope,
    permission: Option<&PermissionKey>,
    subjects: Option<&[Subject]>,
) -> Option<dto::EligibleAccess> {
    let policy = &request.policy;
    let matches = |item: &Pattern| permission.is_none_or(|key| item.matches(key));
    let is_capped = |it: &Eligibility| {
        let of_role = || policy.content_items(&Content::Role(it.role));
        let makes_administrator = it.scope == Scope::Global && of_role().contains(&Pattern::all());
        let content = permission.map_or_else(of_role, |key| vec![key.clone().into()]);
        !makes_administrator && policy.is_wholly_capped(it.subject, &content, scope, request.now)
    };
    let found = reaching(request, scope, matches)
        .into_iter()
        .filter(|it| subjects.is_none_or(|subjects| subjects.contains(&it.subject)))
        .filter(|it| !(policy.has_ceilings() && is_capped(it)))
        .filter(|it| !matches!(it.subject, Subject::User(user) if policy.has_ended_for_giver(it, user, request.now)));
    let (visible, hidden): (Vec<&Eligibility>, Vec<&Eligibility>) =
        found.partition(|it| can_see(request, it));
    if visible.is_empty() && hidden.is_empty() {
        return None;
    }
    let listed: Vec<Eligibility> = visible.iter().take(PAGE_ROWS_MAX).map(|it| (*it).clone()).collect();
    Some(dto::EligibleAccess {
        hidden: hidden.len() as u64,
        more: (visible.len() - listed.len()) as u64,
        items: eligibilities(request, &listed).await,
    })
}

/// Returns the eligibilities that reach a scope with a matching item of their role, nearest scope first.
pub fn reaching(
    request: &AuthenticatedRequest,
    scope: Scope,
    matches: impl Fn(&Pattern) -> bool,
) -> Vec<&Eligibility> {
    let policy = &request.policy;
    let items = |it: &Eligibility| policy.role(it.role).map_or(&[][..], |role| role.permissions);
    let chain: Vec<Scope> = match scope {
        Scope::Global => vec![Scope::Global],
        Scope::Object(id) => {
            let levels = policy.object(id).map(|object| scope_chain(request, &object)).unwrap_or_default();
            levels.into_iter().map(|(_, scope)| scope).collect()
        }
    };
    let on_chain = chain.iter().flat_map(|scope| policy.eligibilities_at(*scope));
    let mut found: Vec<&Eligibility> = on_chain.filter(|it| items(it).iter().any(&matches)).collect();
    if !chain.contains(&Scope::Global) {
        // A platform-wide wildcard also reaches an object that does not inherit.
        let has_wildcard =
            |it: &&Eligibility| items(it).iter().any(|item| item.is_wildcard() && matches(item));
        found.extend(policy.eligibilities_at(Scope::Global).filter(has_wildcard));
    }
    found
}

/// An eligibility that a command concerns: for its whole subject, or for one member of that group.
type Concerned = (EligibilityId, Option<UserId>);

impl BeforeAndAfter {
    /// Returns the eligibilities by which users could get more, or less, after some events. `None` if there is none.
    pub async fn eligibility_changes(&self, events: &[Event]) -> Option<dto::EligibilityChanges> {
        let concerned: BTreeMap<Concerned, dto::Change> =
            events.iter().flat_map(|event| self.concerned(event)).collect();
        if concerned.is_empty() {
            return None;
        }
        let names = UserNames::of(&self.after, concerned.keys().filter_map(|(_, member)| *member)).await;
        let mut changes = dto::EligibilityChanges::default();
        for ((id, member), change) in concerned {
            let side = if self.after.policy.eligibility(id).is_some() { &self.after } else { &self.before };
            let Some(known) = side.policy.eligibility(id) else { continue };
            if !can_see(side, known) {
                changes.hidden += 1;
            } else if changes.items.len() == PAGE_ROWS_MAX {
                changes.more += 1;
            } else {
                let member = member.map(|user| names.user(user));
                let shown = eligibilities(side, std::slice::from_ref(known)).await.pop();
                changes.items.extend(shown.map(|eligibility| dto::EligibilityChange {
                    change,
                    member,
                    eligibility,
                }));
            }
        }
        Some(changes)
    }

    fn concerned(&self, event: &Event) -> Vec<(Concerned, dto::Change)> {
        use dto::Change::{Gained, Lost};
        let after: &Policy = &self.after.policy;
        let of_member = |group: charter_events::GroupId, user, change| {
            let of_group =
                after.eligibilities_naming(group.as_uuid()).filter(|it| it.subject == Subject::Group(group));
            of_group.map(|it| ((it.id, Some(user)), change)).collect()
        };
        match event {
            Event::EligibilityGiven(e) => vec![((e.eligibility.id, None), Gained)],
            Event::EligibilityWithdrawn(e) => vec![((e.eligibility, None), Lost)],
            Event::GroupMemberAdded(e) => of_member(e.group, e.user, Gained),
            Event::GroupMemberRemoved(e) => of_member(e.group, e.user, Lost),
            Event::RolePermissionsChanged(e) => {
                let change = if e.added.is_empty() { Lost } else { Gained };
                after.eligibilities_naming(e.role.as_uuid()).map(|it| ((it.id, None), change)).collect()
            }
            Event::ObjectMoved(e) => self.changed_reach(Scope::Object(e.object)),
            Event::ObjectInheritanceChanged(e) => self.changed_reach(Scope::Object(e.object)),
            _ => Vec::new(),
        }
    }

    fn changed_reach(&self, scope: Scope) -> Vec<(Concerned, dto::Change)> {
        let ids = |side| reaching(side, scope, |_| true).into_iter().map(|it| it.id).collect::<Vec<_>>();
        let before = ids(&self.before);
        let after = ids(&self.after);
        let gained =
            after.iter().filter(|id| !before.contains(id)).map(|id| ((*id, None), dto::Change::Gained));
        let lost = before.iter().filter(|id| !after.contains(id)).map(|id| ((*id, None), dto::Change::Lost));
        gained.chain(lost).collect()
    }
}
