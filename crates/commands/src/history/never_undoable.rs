//! The events that no undo reverses, whatever the state is. Both the undo and its offer ask this file.

use super::not_undoable::NotUndoableReason;
use charter_events::{
    AgentEvent, Area, CredentialEvent, EndedBy, Event, FeatureEvent, GrantEvent, IntegrationEvent,
    KeeperEvent, ObjectEvent, UserEvent,
};
use charter_policy::features::undo_advice;

/// What an event that is never undone means for its command.
pub(super) enum Never {
    /// The rest of the command can still be undone.
    EventStays(NotUndoableReason),
    /// No part of the command can be undone.
    CommandStays(NotUndoableReason),
}

/// Whether an event changes more than credentials and profiles.
pub(super) const fn changes_access(event: &Event) -> bool {
    matches!(
        event.area(),
        Area::Role(_)
            | Area::Group(_)
            | Area::Grant(_)
            | Area::Object(_)
            | Area::Escalation(_)
            | Area::User(UserEvent::Suspended(_) | UserEvent::DeletionScheduled(_))
    )
}

/// Returns `None` for an event that may be undone, depending on the state.
#[deny(clippy::wildcard_enum_match_arm)]
pub(super) fn never_undoable(event: &Event, command_changes_access: bool) -> Option<Never> {
    use Never::{CommandStays, EventStays};
    let advice = |event| undo_advice(event).map_or(NotUndoableReason::Record, NotUndoableReason::Feature);
    Some(match event.area() {
        Area::Installation(_) => CommandStays(NotUndoableReason::Beginning),
        Area::Catalog(_) | Area::Grant(GrantEvent::KeysRemoved(_)) => {
            CommandStays(NotUndoableReason::Catalog)
        }
        Area::Grant(GrantEvent::Expired(_)) => CommandStays(NotUndoableReason::Passed),
        Area::Grant(GrantEvent::Ended(ended)) => match ended.by {
            EndedBy::Object(_) => CommandStays(NotUndoableReason::Deleted),
            EndedBy::User(_) => CommandStays(NotUndoableReason::Erased),
            EndedBy::Namespace(_) => CommandStays(NotUndoableReason::Catalog),
            EndedBy::Role(_) | EndedBy::Group(_) | EndedBy::Transfer(_) => return None,
        },
        Area::Object(ObjectEvent::Deleted(_)) => CommandStays(NotUndoableReason::Deleted),
        Area::User(UserEvent::Invited(_) | UserEvent::Registered(_)) => {
            CommandStays(NotUndoableReason::Account)
        }
        Area::User(UserEvent::Erased(_)) => CommandStays(NotUndoableReason::Erased),
        // The undo would restore the old address and identity, so the users who set them might sign in to the account
        // again without being recorded as its keepers.
        Area::User(UserEvent::HandedOver(_)) => CommandStays(NotUndoableReason::Handover),
        // An offboarding also ends credentials, and so did a grant before release 0.4.0. The credentials are not
        // restored, but the rest of the command can be undone.
        Area::Credential(
            CredentialEvent::PasswordChanged(_)
            | CredentialEvent::TokenKept(_)
            | CredentialEvent::TokenRevoked(_),
        ) if command_changes_access => EventStays(NotUndoableReason::Secret),
        Area::Credential(
            CredentialEvent::PasswordChanged(_)
            | CredentialEvent::TokenRenewed(_)
            | CredentialEvent::TokenKept(_)
            | CredentialEvent::TokenRevoked(_),
        ) => CommandStays(NotUndoableReason::Secret),
        Area::Credential(
            CredentialEvent::SessionEnded(_)
            | CredentialEvent::SessionsEnded(_)
            | CredentialEvent::LinkMade(_)
            | CredentialEvent::LinkUsed(_),
        ) => EventStays(NotUndoableReason::Session),
        Area::User(UserEvent::SuspendedAgain(_) | UserEvent::Offboarded(_)) => {
            EventStays(NotUndoableReason::Record)
        }
        Area::Operations(_) => CommandStays(NotUndoableReason::Record),
        Area::Escalation(_) => EventStays(NotUndoableReason::Escalation),
        Area::Role(_)
        | Area::Group(_)
        | Area::Grant(GrantEvent::Issued(_) | GrantEvent::Revoked(_))
        | Area::Object(_)
        | Area::User(_)
        | Area::Credential(CredentialEvent::TokenIssued(_))
        | Area::Ceiling(_)
        | Area::History(_)
        | Area::Feature(FeatureEvent::Customer(_) | FeatureEvent::Keeper(KeeperEvent::Distrusted(_)))
        | Area::Feature(FeatureEvent::Integration(
            IntegrationEvent::Acted(_) | IntegrationEvent::Checked(_) | IntegrationEvent::ResourceAdded(_),
        )) => return None,
        // Requests and reviews stay as they are, but the grant, revocation or change of a role in the same command can
        // be undone.
        Area::Feature(event @ (FeatureEvent::AccessRequest(_) | FeatureEvent::AccessReview(_))) => {
            EventStays(advice(event))
        }
        // An offboarding also revokes bootstrap tokens. They stay revoked, like the other credentials.
        Area::Feature(FeatureEvent::Agent(AgentEvent::BootstrapRevoked(_))) if command_changes_access => {
            EventStays(NotUndoableReason::Secret)
        }
        Area::Feature(event) => CommandStays(advice(event)),
    })
}
