//! Limits the number of a command's events, and the size of each event.
//!
//! Refusals: `too_many_consequences`; `limit_exceeded`.

use crate::{Code, Context, Refusal, context::require_event_limit};
use charter_events::{Area, Content, Event, GrantIssued};

pub(crate) fn require_within_limits(events: &[Event], ctx: &Context<'_>) -> Result<(), Refusal> {
    require_event_limit(ctx, events.len())?;
    for event in events.iter().filter(|event| may_be_large(event)) {
        let bytes = event.encode().map_or(usize::MAX, |payload| payload.len());
        if bytes > ctx.limits.payload_bytes {
            let what = format!("bytes in one `{}`, not {bytes}", event.type_name());
            return Err(Refusal::new(
                Code::LimitExceeded,
                format!("at most {} {what}", ctx.limits.payload_bytes),
            ));
        }
    }
    Ok(())
}

/// Events with only small, bounded members can't reach the limit. Encoding them just to measure them would make large
/// cascades slow. The events of features are always measured.
const fn may_be_large(event: &Event) -> bool {
    matches!(
        event,
        Event::RoleCreated(_)
            | Event::RolePermissionsChanged(_)
            | Event::GrantIssued(GrantIssued { content: Content::Keys(_), .. })
            | Event::GrantKeysRemoved(_)
            | Event::CeilingSet(_)
            | Event::PermissionsRegistered(_)
            | Event::PermissionsDeprecated(_)
            | Event::PermissionsRemoved(_)
            | Event::ObjectTypesRegistered(_)
            | Event::ContainerTypesRegistered(_)
            | Event::ObjectTypesRemoved(_)
            | Event::CredentialTokenIssued(_)
            | Event::UserInvited(_)
            | Event::UserRegistered(_)
            | Event::UserProfileChanged(_)
    ) || matches!(event.area(), Area::Feature(_))
}
