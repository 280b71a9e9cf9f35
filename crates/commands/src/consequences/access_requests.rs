//! Makes an access request lapse when a command changes what the request asks for. So no other command has to know of
//! requests.

use crate::{
    Context, Guard,
    meaning::{Definition, End, Meaning, meaning_of},
};
use charter_events::{
    AccessRequestEvent, AccessRequestId, AccessRequestLapsed, Area, ClockCorrected, Content, Event,
    FeatureEvent, LapseCause, ObjectId, PermissionKey, RoleId, UserId,
};
use charter_policy::{AccessRequest, Policy};
use std::collections::BTreeSet;

/// Ends the requests that would return, or wait longer, after a correction of the clock.
pub(crate) fn lapse_at_correction(policy: &Policy, correction: &ClockCorrected) -> Vec<Event> {
    let end = |request: &AccessRequest| {
        if request.asked.lapses_at <= correction.from {
            return Some(lapsed(request, LapseCause::Time));
        }
        (request.opened_at > correction.to).then(|| lapsed(request, LapseCause::ClockCorrected))
    };
    policy.unfinished_access_requests().filter_map(end).collect()
}

/// Adds to the events of a command the lapses that they cause.
pub(crate) fn lapse_dependent_requests(before: &Policy, events: &mut Vec<Event>, ctx: &Context<'_>) {
    if before.unfinished_access_requests().next().is_none() {
        return;
    }
    let mut changes = Changes::default();
    events.iter().for_each(|event| changes.note(before, event));
    if !changes.concern_requests() {
        return;
    }
    let waiting = before
        .unfinished_access_requests()
        .filter(|request| ctx.now < request.asked.lapses_at && !changes.finished.contains(&request.id()));
    let lapses: Vec<Event> =
        waiting.filter_map(|request| Some(lapsed(request, changes.cause(before, ctx, request)?))).collect();
    events.extend(lapses);
}

const fn finished_request(event: FeatureEvent<'_>) -> Option<AccessRequestId> {
    let FeatureEvent::AccessRequest(event) = event else { return None };
    match event {
        AccessRequestEvent::Granted(e) => Some(e.request),
        AccessRequestEvent::Withdrawn(e) => Some(e.request),
        AccessRequestEvent::Lapsed(e) => Some(e.request),
        AccessRequestEvent::Opened(_) | AccessRequestEvent::Declined(_) => None,
    }
}

pub(crate) fn lapsed(request: &AccessRequest, cause: LapseCause) -> Event {
    AccessRequestLapsed { request: request.id(), cause }.into()
}

/// What a command changes of what requests name.
#[derive(Default)]
struct Changes<'e> {
    grown_roles: BTreeSet<RoleId>,
    /// A role with a wildcard grows with the catalog.
    new_keys: Vec<&'e PermissionKey>,
    deleted_roles: BTreeSet<RoleId>,
    deleted_objects: BTreeSet<ObjectId>,
    inactive_users: BTreeSet<UserId>,
    /// The requests that a subcommand of the command has ended already.
    finished: BTreeSet<AccessRequestId>,
}

impl<'e> Changes<'e> {
    #[deny(clippy::wildcard_enum_match_arm)]
    fn note(&mut self, before: &Policy, event: &'e Event) {
        if let Area::Feature(event) = event.area() {
            self.finished.extend(finished_request(event));
        }
        match meaning_of(event) {
            Meaning::Redefines(Definition::Role(e)) => {
                self.grown_roles.extend((!e.added.is_empty()).then_some(e.role));
            }
            Meaning::Redefines(Definition::Catalog(e)) => {
                let keys = e.permissions.iter().map(|permission| &permission.key);
                self.new_keys.extend(keys.filter(|key| before.permission(key.as_str()).is_none()));
            }
            Meaning::Ends(End::Role(role)) => self.deleted_roles.extend([role]),
            Meaning::Ends(End::Object(object)) => self.deleted_objects.extend([object]),
            Meaning::Changes(user, change) => {
                self.inactive_users.extend(change.stops_account().then_some(user))
            }
            Meaning::Ends(_) | Meaning::Starts(_) | Meaning::Places(_) | Meaning::Nothing => {}
        }
    }

    fn concern_requests(&self) -> bool {
        !self.grown_roles.is_empty()
            || !self.new_keys.is_empty()
            || !self.deleted_roles.is_empty()
            || !self.deleted_objects.is_empty()
            || !self.inactive_users.is_empty()
    }

    fn cause(&self, before: &Policy, ctx: &Context<'_>, request: &AccessRequest) -> Option<LapseCause> {
        let asked = &request.asked;
        if self.inactive_users.contains(&asked.user) {
            return Some(LapseCause::RequesterInactive);
        }
        // A request lapses when its object is deleted, unless the object was hidden from the requester. The lapse would
        // tell the requester that the hidden object had existed.
        if !asked.is_hidden && asked.object.is_some_and(|object| self.deleted_objects.contains(&object)) {
            return Some(LapseCause::ObjectDeleted);
        }
        let Content::Role(role) = asked.content else { return None };
        if self.deleted_roles.contains(&role) {
            return Some(LapseCause::RoleDeleted);
        }
        let items = before.role(role)?.permissions;
        let has_grown = self.grown_roles.contains(&role)
            || self.new_keys.iter().any(|key| items.iter().any(|item| item.matches(key)));
        (has_grown && ctx.is_guard_enabled(Guard::RequestLapsesWithItsRole)).then_some(LapseCause::RoleGrew)
    }
}
