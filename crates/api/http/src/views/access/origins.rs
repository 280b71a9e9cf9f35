//! Who gave a grant, an eligibility or a membership, when and why. The policy knows the event, and the log has the
//! rest.

use crate::views::UserNames;
use charter_api_types as dto;
use charter_events::{
    Actor, CorePermission, EligibilityId, GrantId, GroupId, Offset, Scope, StoredEvent, Subject, UserId,
};
use charter_http_core::request_context::AuthenticatedRequest;
use charter_policy::Policy;
use charter_store::{as_of::events_at, causes};
use std::{collections::BTreeMap, time::Duration};

/// Explanations are answered from memory, so they must not wait long for a store that is away.
const READ_TIME_MAX: Duration = Duration::from_secs(3);

/// A reason for access whose origin a response names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Given {
    Grant(GrantId),
    Eligibility(EligibilityId),
    Membership(GroupId, UserId),
}

/// What the policy knows about an origin.
pub struct OriginEvent {
    pub offset: Offset,
    reason_of_request: Option<String>,
    /// With this permission on that scope, a caller may read the reason.
    managed_with: CorePermission,
    scope: Scope,
}

impl Given {
    /// Returns `None` if the policy does not have it, and for a membership of a built-in group.
    pub fn event_in(self, policy: &Policy) -> Option<OriginEvent> {
        Some(match self {
            Self::Grant(grant) => OriginEvent {
                offset: policy.origin_of_grant(grant)?,
                reason_of_request: policy.reason_of_request_for(grant).map(str::to_owned),
                managed_with: CorePermission::GrantManage,
                scope: policy.grant(grant)?.scope,
            },
            Self::Eligibility(eligibility) => OriginEvent {
                offset: policy.origin_of_eligibility(eligibility)?,
                reason_of_request: None,
                managed_with: CorePermission::EscalationConfigure,
                scope: policy.eligibility(eligibility)?.scope,
            },
            Self::Membership(group, user) => OriginEvent {
                offset: policy.origin_of_membership(group, user)?,
                reason_of_request: None,
                managed_with: CorePermission::GroupManage,
                scope: policy.scope_of_group(group),
            },
        })
    }
}

/// The origins that one response names. It is empty if the log can't be read now.
#[derive(Default)]
pub struct Origins(BTreeMap<Given, dto::Origin>);

impl Origins {
    /// Reads the origins of what the request's policy has.
    pub async fn of(request: &AuthenticatedRequest, all: impl IntoIterator<Item = Given>) -> Self {
        let events = all.into_iter().filter_map(|given| Some((given, given.event_in(&request.policy)?)));
        Self::read(request, events.collect()).await
    }

    pub async fn read(request: &AuthenticatedRequest, wanted: BTreeMap<Given, OriginEvent>) -> Self {
        let offsets = wanted.values().map(|it| it.offset).collect();
        let store = request.app.control.store();
        let events = match tokio::time::timeout(READ_TIME_MAX, events_at(store.as_ref(), &offsets)).await {
            Ok(Ok(events)) => events,
            Ok(Err(error)) => {
                tracing::warn!(error = %causes(&error), "the origins of grants and memberships can't be read");
                return Self::default();
            }
            Err(_) => {
                tracing::warn!("the origins of grants and memberships were not read in time");
                return Self::default();
            }
        };
        let names = UserNames::of(request, events.values().filter_map(|it| user_of(&it.command.actor))).await;
        let described = wanted.into_iter().filter_map(|(given, known)| {
            let stored = events.get(&known.offset)?;
            Some((given, as_caller_may_see(request, stored, known, &names)))
        });
        Self(described.collect())
    }

    pub fn get(&self, given: Given) -> Option<dto::Origin> {
        self.0.get(&given).cloned()
    }
}

/// Adds to each grant its origin, and for a group's grant the origin of the user's membership.
pub(super) async fn add_to_grants(
    request: &AuthenticatedRequest,
    user: Option<UserId>,
    grants: Vec<&mut dto::Grant>,
) {
    let membership = |grant: &dto::Grant| {
        let Subject::Group(group) = request.policy.grant(grant.id)?.subject else { return None };
        let user = user.filter(|user| *user == request.user || request.reads_group(group))?;
        Some(Given::Membership(group, user))
    };
    let wanted: Vec<Given> =
        grants.iter().flat_map(|it| membership(it).into_iter().chain([Given::Grant(it.id)])).collect();
    let origins = Origins::of(request, wanted).await;
    for grant in grants {
        grant.origin = origins.get(Given::Grant(grant.id));
        grant.membership = membership(grant).and_then(|it| origins.get(it));
    }
}

fn as_caller_may_see(
    request: &AuthenticatedRequest,
    stored: &StoredEvent,
    known: OriginEvent,
    names: &UserNames,
) -> dto::Origin {
    let whole = origin(stored, known.reason_of_request, &|user| names.user(user));
    let author = user_of(&stored.command.actor);
    let is_outside = request.integration().is_some() || request.is_for_customer();
    let is_own_service =
        author.is_some_and(|user| request.integration().is_some_and(|it| it.service == user));
    if is_outside && !is_own_service && author.is_none_or(|user| request.is_staff(user)) {
        let by = actor(&Actor::System, &|user| names.user(user));
        return dto::Origin { by, reason: None, reason_hidden: true, ..whole };
    }
    let may_read_reason = author == Some(request.user)
        || request.has_core_permission(known.managed_with, known.scope)
        || [known.scope, Scope::Global]
            .iter()
            .any(|at| request.has_core_permission(CorePermission::AuditRead, *at));
    if may_read_reason { whole } else { dto::Origin { reason: None, reason_hidden: true, ..whole } }
}

/// Converts the event of an origin, for a caller who may read the whole log.
pub fn origin(
    stored: &StoredEvent,
    reason_of_request: Option<String>,
    name: &dyn Fn(UserId) -> dto::UserRef,
) -> dto::Origin {
    dto::Origin {
        offset: stored.offset,
        at: stored.recorded_at,
        by: actor(&stored.command.actor, name),
        reason: stored.command.reason.clone().or(reason_of_request).filter(|reason| !reason.is_empty()),
        reason_hidden: false,
    }
}

pub fn actor(actor: &Actor, name: &dyn Fn(UserId) -> dto::UserRef) -> dto::AuditActor {
    let kind = match actor {
        Actor::User(_) => "user",
        Actor::Service(_) => "service",
        Actor::Module(_) => "module",
        Actor::System => "system",
    };
    dto::AuditActor {
        kind: kind.to_owned(),
        user: user_of(actor).map(name),
        module: if let Actor::Module(module) = actor { Some(module.to_string()) } else { None },
        through: None,
    }
}

pub const fn user_of(actor: &Actor) -> Option<UserId> {
    match actor {
        Actor::User(user) | Actor::Service(user) => Some(*user),
        Actor::Module(_) | Actor::System => None,
    }
}
