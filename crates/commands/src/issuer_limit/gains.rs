//! Finds the permissions that users may gain from events: by a grant, a group, new content of a role, a lifted deny, or
//! an object that inherits other grants.

use crate::{
    delegation::{content, items, uses_of_role},
    groups::built_in::built_in_subject,
    objects::{InheritedGrants, widening_grants},
};
use charter_events::{
    Area, Content, Effect, EscalationEvent, Event, GrantId, GrantIssued, GroupEvent, GroupId, ObjectEvent,
    ObjectId, Pattern, Reach, RoleEvent, Scope, Subject, Timestamp, UserId,
};
use charter_policy::{Caller, GrantView, Policy, RequiredDuration, potential_grants};

/// Permissions that a user, or each member of a group, may gain.
pub(super) struct Gain {
    pub(super) to: Subject,
    items: Vec<Pattern>,
    scope: Scope,
    reach: Reach,
    until: Option<Timestamp>,
    begins_escalation: bool,
}

impl Gain {
    /// Returns the part of the gain that administers Charter: the platform-wide wildcards that cover permissions of
    /// `core`. The start of an escalation has none, because its eligibility was the gain.
    pub(super) fn of_administration(&self) -> Option<Self> {
        if self.scope != Scope::Global || self.begins_escalation {
            return None;
        }
        let items: Vec<Pattern> = self.items.iter().filter(|item| administers(item)).cloned().collect();
        (!items.is_empty()).then_some(Self { items, ..*self })
    }

    /// Returns the patterns that a user does not hold for as long as the gain lasts.
    pub(super) fn items_missing_for(&self, policy: &Policy, user: UserId, now: Timestamp) -> Vec<Pattern> {
        if self.is_held(policy, user, &self.items, now) {
            return Vec::new();
        }
        let lacks = |item: &&Pattern| !self.is_held(policy, user, std::slice::from_ref(*item), now);
        self.items.iter().filter(lacks).cloned().collect()
    }

    /// Whether the user did not hold at least one of these patterns before.
    pub(super) fn any_is_new_to(
        &self,
        before: &Policy,
        user: UserId,
        items: &[Pattern],
        now: Timestamp,
    ) -> bool {
        !items.is_empty() && !self.is_held(before, user, items, now)
    }

    fn is_held(&self, policy: &Policy, user: UserId, items: &[Pattern], now: Timestamp) -> bool {
        let duration = RequiredDuration::Until(self.until);
        policy.require_held(&Caller::of(user), items, self.scope, self.reach, duration, now).is_ok()
    }
}

/// Whether a pattern is a wildcard that covers permissions of `core`.
pub(crate) fn administers(item: &Pattern) -> bool {
    item.is_wildcard() && (*item == Pattern::all() || item.as_str().starts_with("core."))
}

/// Returns the patterns that any user may gain platform-wide from the events of one command.
pub(crate) fn gains_platform_wide(policy: &Policy, events: &[Event], now: Timestamp) -> Vec<Pattern> {
    let platform_wide = gains(policy, events, now).into_iter().filter(|gain| gain.scope == Scope::Global);
    platform_wide.flat_map(|gain| gain.items).collect()
}

/// Whether an event can widen a user's access. The match has no wildcard arm, so that every new area must be
/// considered.
pub(crate) const fn may_widen_access(event: &Event) -> bool {
    match event.area() {
        Area::Role(RoleEvent::PermissionsChanged(_))
        | Area::Group(GroupEvent::MemberAdded(_) | GroupEvent::MemberRemoved(_))
        | Area::Grant(_)
        | Area::Object(ObjectEvent::Moved(_) | ObjectEvent::InheritanceChanged(_)) => true,
        // The issuer of the credential already holds the same wildcard, and it matches the new key as well.
        Area::Catalog(_) => false,
        // The grants of these commands have separate events.
        Area::Installation(_)
        | Area::Role(RoleEvent::Created(_) | RoleEvent::Renamed(_) | RoleEvent::Deleted(_))
        | Area::Group(
            GroupEvent::Created(_)
            | GroupEvent::BuiltInCreated(_)
            | GroupEvent::Renamed(_)
            | GroupEvent::SlugChanged(_)
            | GroupEvent::ExternalIdChanged(_)
            | GroupEvent::Deleted(_),
        )
        | Area::Object(
            ObjectEvent::Created(_)
            | ObjectEvent::Renamed(_)
            | ObjectEvent::Transferred(_)
            | ObjectEvent::Deleted(_),
        ) => false,
        // The permissions of a reactivated account were already checked when its credentials were issued.
        Area::User(_) => false,
        Area::Credential(_) => false,
        Area::Escalation(event) => matches!(event, EscalationEvent::EligibilityGiven(_)),
        Area::Feature(_) | Area::History(_) | Area::Operations(_) => false,
    }
}

/// Returns the permissions that users may gain from the events of one command, based on the policy before it.
/// What a member gains on objects is left out if it can end none of their credentials.
pub(super) fn gains(policy: &Policy, events: &[Event], now: Timestamp) -> Vec<Gain> {
    let activated_grant = |event: &Event| match event {
        Event::EscalationActivated(e) => Some(e.grant),
        _ => None,
    };
    let activated: Vec<GrantId> = events.iter().filter_map(activated_grant).collect();
    let only_adds_members = events.iter().all(|event| matches!(event, Event::GroupMemberAdded(_)));
    let mut gains = Vec::new();
    for event in events {
        match event {
            Event::GrantIssued(issued) => {
                gains.extend(issued_gain(policy, issued, activated.contains(&issued.grant)))
            }
            Event::EligibilityGiven(e) => {
                gains.extend(potential_grants(&e.eligibility).map(|grant| gain(policy, &grant)))
            }
            Event::GrantRevoked(e) => gains.extend(lifted_deny(policy, e.grant)),
            Event::GrantEnded(e) => gains.extend(lifted_deny(policy, e.grant)),
            Event::GrantExpired(e) => gains.extend(lifted_deny(policy, e.grant)),
            Event::GrantKeysRemoved(e) => gains.extend(lifted_deny(policy, e.grant)),
            Event::GroupMemberAdded(e) => {
                let grants = grants_to_weigh(policy, e.group, e.user, only_adds_members, now);
                gains.extend(member_gains(policy, grants, e.user, Effect::Allow, now));
            }
            Event::GroupMemberRemoved(e) => {
                let grants = grants_to_weigh(policy, e.group, e.user, only_adds_members, now);
                gains.extend(member_gains(policy, grants, e.user, Effect::Deny, now));
            }
            Event::RolePermissionsChanged(e) if !e.added.is_empty() => {
                let grants = uses_of_role(policy, e.role).filter(|grant| !grant.has_ended(now));
                gains.extend(grants.map(|grant| Gain { items: e.added.clone(), ..gain(policy, &grant) }));
            }
            Event::ObjectMoved(e) => {
                let before = InheritedGrants::of_object(policy, e.object);
                let after = match policy.object(e.object) {
                    Some(object) if object.inherits => InheritedGrants::from_parent(policy, e.parent),
                    _ => InheritedGrants::none(),
                };
                gains.extend(inheritance_gains(policy, e.object, &before, &after, now));
            }
            Event::ObjectInheritanceChanged(e) => {
                let parent = policy.object(e.object).and_then(|object| object.parent);
                let after = if e.inherits {
                    InheritedGrants::from_parent(policy, parent)
                } else {
                    InheritedGrants::none()
                };
                gains.extend(inheritance_gains(
                    policy,
                    e.object,
                    &InheritedGrants::of_object(policy, e.object),
                    &after,
                    now,
                ));
            }
            _ => {}
        }
    }
    // What all people get ends no credential: a user who creates an account reaches it anyway.
    gains.retain(|gain| built_in_subject(policy, gain.to).is_none());
    gains
}

fn gain(policy: &Policy, grant: &GrantView<'_>) -> Gain {
    Gain {
        to: grant.subject,
        items: content(policy, grant),
        scope: grant.scope,
        reach: grant.reach,
        until: grant.expires_at,
        begins_escalation: false,
    }
}

fn issued_gain(policy: &Policy, issued: &GrantIssued, begins_escalation: bool) -> Option<Gain> {
    let exists = match issued.scope {
        Scope::Global => true,
        // An object that the same command creates is not in the policy yet. This is the owner's grant.
        Scope::Object(object) => policy.object(object).is_some(),
    };
    let items = match &issued.content {
        Content::Role(role) => policy.role(*role).map(|role| role.permissions.to_vec()).unwrap_or_default(),
        Content::Keys(keys) => items(keys),
    };
    (issued.effect == Effect::Allow && exists).then_some(Gain {
        to: issued.subject,
        items,
        scope: issued.scope,
        reach: Reach { affects: issued.affects, child_types: issued.child_types },
        until: issued.expires_at,
        begins_escalation,
    })
}

/// The end of a deny restores its keys to the users whom it applied to.
fn lifted_deny(policy: &Policy, grant: GrantId) -> Option<Gain> {
    let grant = policy.grant(grant).filter(|grant| grant.effect == Effect::Deny)?;
    Some(Gain { until: None, ..gain(policy, &grant) })
}

/// Returns the grants and eligibilities of a group that may end a credential of a member. A grant on an object ends
/// only what a user has seen who lacks it. A permanent administrator lacks nothing, and remains one if the command only
/// adds members.
fn grants_to_weigh(
    policy: &Policy,
    group: GroupId,
    member: UserId,
    only_adds_members: bool,
    now: Timestamp,
) -> Box<dyn Iterator<Item = GrantView<'_>> + '_> {
    let subject = Subject::Group(group);
    let potential = policy.potential_grants_of(subject);
    let lacks_nothing = |maker| only_adds_members && policy.holds_any_content(&Caller::of(maker), now);
    if policy.credentials_made_by_others(member).all(|(_, maker)| lacks_nothing(maker)) {
        Box::new(policy.grants_at_for(Scope::Global, subject).chain(potential))
    } else {
        Box::new(policy.grants_of(subject).chain(potential))
    }
}

/// Returns what a new member gains from the allows of a group, or a former member from its denies.
fn member_gains<'p>(
    policy: &'p Policy,
    grants: impl Iterator<Item = GrantView<'p>>,
    user: UserId,
    effect: Effect,
    now: Timestamp,
) -> impl Iterator<Item = Gain> {
    grants.filter(move |grant| grant.effect == effect && !grant.has_ended(now)).map(move |grant| {
        let until = if effect == Effect::Allow { grant.expires_at } else { None };
        Gain { to: Subject::User(user), until, ..gain(policy, &grant) }
    })
}

/// Returns the allows that start to apply to an object and everything below it, and the denies that stop applying.
fn inheritance_gains(
    policy: &Policy,
    object: ObjectId,
    before: &InheritedGrants,
    after: &InheritedGrants,
    now: Timestamp,
) -> Vec<Gain> {
    let Some(view) = policy.object(object) else { return Vec::new() };
    let gained = |(grant, items): (GrantView<'_>, Vec<Pattern>)| Gain {
        to: grant.subject,
        items,
        scope: Scope::Object(object),
        reach: Reach::ALL,
        until: if grant.effect == Effect::Allow { grant.expires_at } else { None },
        begins_escalation: false,
    };
    widening_grants(policy, now, &view, before, after).into_iter().map(gained).collect()
}
