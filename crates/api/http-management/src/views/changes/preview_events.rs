//! The events of a preview, as far as the caller may see them. Callers see the effects that their request names. They
//! see side effects, such as grants or memberships that end, only if they may read those or the whole log.

use crate::views::can_see_grant;
use charter_api_types as dto;
use charter_commands::homes::may_revoke_as_manager;
use charter_events::{
    AccessRequestEvent, Area, CorePermission, CredentialEvent, EscalationEvent, EscalationId, Event,
    FeatureEvent, GrantEvent, GrantId, GroupEvent, GroupId, Scope, StoredEvent, TokenId, UserEvent, UserId,
};
use charter_http::views::BeforeAndAfter;
use charter_http_core::problem::Problem;
use std::collections::BTreeSet;

/// Replaces a user's encrypted profile. The profile contains keyed tags, which are equal for equal names, even of
/// erased users. A caller who can preview any name could otherwise find out whether the log contains it.
const ENCRYPTED: &str = "[sealed]";

/// The events of a preview that the caller may see.
pub(crate) struct VisibleEvents {
    /// The first events, up to the maximum.
    pub(crate) events: Vec<dto::PreviewEvent>,
    /// The number of all events the caller may see.
    pub(crate) count: usize,
}

/// How much of an event the caller may see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Visibility {
    All,
    WithoutNames,
    /// The object that an access request names may be hidden.
    WithoutObject,
    Nothing,
}

impl Visibility {
    const fn all_if(may: bool) -> Self {
        if may { Self::All } else { Self::Nothing }
    }
}

/// Returns the events that the caller may see, at most `events_max`, and their total number.
///
/// # Errors
/// 500 if an event can't be decoded, which is a bug: the server created it for this preview.
pub(crate) fn visible_events(
    sides: &BeforeAndAfter,
    events: &[StoredEvent],
    decoded: &[Event],
    events_max: usize,
) -> Result<VisibleEvents, Problem> {
    let reader = Reader::new(sides, decoded);
    let mut visible = VisibleEvents { events: Vec::new(), count: 0 };
    for (stored, event) in events.iter().zip(decoded) {
        let visibility = reader.visibility(event);
        if visibility == Visibility::Nothing {
            continue;
        }
        visible.count += 1;
        if visible.events.len() < events_max {
            visible.events.push(to_dto(stored, visibility).map_err(unreadable)?);
        }
    }
    Ok(visible)
}

/// Decodes the events of a preview. A failure is a bug: the server has just made them.
pub(crate) fn decode_all(events: &[StoredEvent]) -> Result<Vec<Event>, Problem> {
    events.iter().map(StoredEvent::decode).collect::<Result<_, _>>().map_err(unreadable)
}

fn unreadable(error: impl std::fmt::Display) -> Problem {
    tracing::error!(%error, "an event of a preview can't be decoded");
    Problem::internal()
}

fn to_dto(stored: &StoredEvent, visibility: Visibility) -> Result<dto::PreviewEvent, serde_json::Error> {
    let mut payload: serde_json::Value = serde_json::from_slice(&stored.payload)?;
    if visibility == Visibility::WithoutNames
        && let Some(profile) = payload.get_mut("profile")
    {
        *profile = ENCRYPTED.into();
    }
    if visibility == Visibility::WithoutObject
        && let Some(members) = payload.as_object_mut()
    {
        members.remove("object");
    }
    Ok(dto::PreviewEvent { type_name: stored.type_name.clone(), schema: stored.schema, payload })
}

/// Decides what the caller may see. Permissions that apply to all events are checked once.
struct Reader<'s> {
    sides: &'s BeforeAndAfter,
    reads_log: bool,
    /// Groups that the change deletes. Their members are removed although the request does not name them.
    deleted: BTreeSet<GroupId>,
}

impl<'s> Reader<'s> {
    fn new(sides: &'s BeforeAndAfter, events: &[Event]) -> Self {
        let deleted = events.iter().filter_map(|event| match event {
            Event::GroupDeleted(e) => Some(e.group),
            _ => None,
        });
        Self {
            sides,
            reads_log: sides.before.has_core_permission(CorePermission::AuditRead, Scope::Global),
            deleted: deleted.collect(),
        }
    }

    /// Returns the visibility of an event. The match has no wildcard, so each new area must be added here.
    fn visibility(&self, event: &Event) -> Visibility {
        match event.area() {
            Area::User(UserEvent::Invited(_) | UserEvent::Registered(_) | UserEvent::ProfileChanged(_)) => {
                Visibility::WithoutNames
            }
            Area::Grant(GrantEvent::Revoked(e)) if self.revokes_as_manager(e.grant) => Visibility::All,
            Area::Grant(GrantEvent::Revoked(e)) => self.grant(e.grant),
            Area::Grant(GrantEvent::Ended(e)) => self.grant(e.grant),
            Area::Grant(GrantEvent::Expired(e)) => self.grant(e.grant),
            Area::Grant(GrantEvent::KeysRemoved(e)) => self.grant(e.grant),
            Area::Group(GroupEvent::MemberRemoved(e)) => self.member(e.group, e.user),
            Area::Credential(CredentialEvent::TokenRenewed(e)) => self.token(e.token),
            Area::Credential(CredentialEvent::TokenKept(e)) => self.token(e.token),
            Area::Credential(CredentialEvent::TokenRevoked(e)) => self.token(e.token),
            Area::Feature(FeatureEvent::AccessRequest(AccessRequestEvent::Opened(e))) if e.is_hidden => {
                Visibility::WithoutObject
            }
            Area::Feature(FeatureEvent::AccessRequest(AccessRequestEvent::Lapsed(e))) => {
                let before = &self.sides.before;
                let request = before.policy.access_request(e.request);
                Visibility::all_if(
                    request.is_some_and(|it| {
                        before.policy.can_see_access_request(&before.caller, it, before.now)
                    }),
                )
            }
            // Effects that the request itself names.
            Area::Escalation(EscalationEvent::Revoked(e)) => self.escalation(e.escalation),
            Area::Escalation(EscalationEvent::Cancelled(e)) => self.escalation(e.escalation),
            Area::Escalation(_)
            | Area::Installation(_)
            | Area::Catalog(_)
            | Area::Role(_)
            | Area::Group(
                GroupEvent::Created(_)
                | GroupEvent::BuiltInCreated(_)
                | GroupEvent::Renamed(_)
                | GroupEvent::SlugChanged(_)
                | GroupEvent::ExternalIdChanged(_)
                | GroupEvent::MemberAdded(_)
                | GroupEvent::Deleted(_),
            )
            | Area::Grant(GrantEvent::Issued(_))
            | Area::Object(_)
            | Area::User(
                UserEvent::Suspended(_)
                | UserEvent::Reactivated(_)
                | UserEvent::DeletionScheduled(_)
                | UserEvent::DeletionCancelled(_)
                | UserEvent::Erased(_)
                | UserEvent::SuspendedAgain(_)
                | UserEvent::Offboarded(_)
                | UserEvent::HandedOver(_),
            )
            | Area::Credential(
                CredentialEvent::PasswordChanged(_)
                | CredentialEvent::TokenIssued(_)
                | CredentialEvent::SessionEnded(_)
                | CredentialEvent::SessionsEnded(_)
                | CredentialEvent::LinkMade(_)
                | CredentialEvent::LinkUsed(_),
            )
            | Area::Feature(_)
            | Area::Ceiling(_)
            | Area::History(_)
            | Area::Operations(_) => Visibility::All,
        }
    }

    fn grant(&self, grant: GrantId) -> Visibility {
        let before = &self.sides.before;
        let may = || before.policy.grant(grant).is_none_or(|view| can_see_grant(before, &view));
        Visibility::all_if(self.reads_log || may())
    }

    /// A home's manager may revoke a share that they can't read. The event has only the share's id, and without the
    /// event the preview would say that nothing changes.
    fn revokes_as_manager(&self, grant: GrantId) -> bool {
        let before = &self.sides.before;
        let share = before.policy.grant(grant);
        share.is_some_and(|it| may_revoke_as_manager(&before.policy, &before.caller, &it, before.now))
    }

    /// A request that removes a member names the user. If a group is deleted, only callers who may read groups see its
    /// members.
    fn member(&self, group: GroupId, user: UserId) -> Visibility {
        let is_caller = user == self.sides.before.user;
        Visibility::all_if(
            self.reads_log
                || self.sides.before.reads_group(group)
                || is_caller
                || !self.deleted.contains(&group),
        )
    }

    fn token(&self, token: TokenId) -> Visibility {
        let before = &self.sides.before;
        let own = before.policy.token(token).is_some_and(|view| view.user == before.user);
        Visibility::all_if(self.reads_log || own)
    }

    fn escalation(&self, id: EscalationId) -> Visibility {
        let before = &self.sides.before;
        let may = before
            .policy
            .escalation(id)
            .is_some_and(|it| before.policy.can_see_escalation(&before.caller, &it.request, before.now));
        Visibility::all_if(self.reads_log || may)
    }
}
