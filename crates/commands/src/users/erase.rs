//! Erases an account after the scheduled time. Its grants, memberships and tokens end, each by a separate event.
//!
//! Refusals: `system_only`; `not_found`; `invalid_state` unless the user awaits deletion; `invalid_time` before the
//! scheduled time; `owns_objects`; `too_many_consequences`; `last_administrator`.

use super::{find_user, invalid_state, schedule_deletion::require_owns_nothing};
use crate::{
    CommandEvents, Context, Guard,
    authorize::require_system,
    command::Decide,
    context::require_event_limit,
    refusal::{Code, Refusal},
};
use charter_events::{
    CredentialTokenRevoked, EndedBy, Event, GrantEnded, GroupMemberRemoved, Subject, UserErased, UserId,
};
use charter_policy::{Policy, UserStatus};

/// Erases an account after the scheduled time, and ends its grants, memberships and tokens. Only the system sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EraseUser {
    /// The user to erase.
    pub user: UserId,
}

impl Decide for EraseUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let user = find_user(policy, self.user)?;
        if user.status != UserStatus::AwaitingDeletion {
            return Err(invalid_state(&user));
        }
        if user.erase_at.is_some_and(|time| ctx.now < time) {
            return Err(Refusal::for_field(
                Code::InvalidTime,
                "user",
                "the account can still be restored, and is not deleted yet",
            ));
        }
        ctx.guard(Guard::OwnsNoObjects, || require_owns_nothing(policy, ctx, user.id))?;
        let subject = Subject::User(user.id);
        let groups = policy.joined_groups_of(user.id).count();
        let tokens = policy.tokens_of(user.id).count();
        let consequences = policy.grant_count_of(subject).saturating_add(groups).saturating_add(tokens);
        require_event_limit(ctx, consequences.saturating_add(1))?;
        let by = EndedBy::User(user.id);
        let mut events: Vec<Event> = policy
            .grants_of(subject)
            .map(|grant| GrantEnded { grant: grant.id, by: by.clone() }.into())
            .collect();
        events.extend(
            policy
                .joined_groups_of(user.id)
                .map(|group| Event::from(GroupMemberRemoved { group, user: user.id })),
        );
        events.extend(
            policy.tokens_of(user.id).map(|token| Event::from(CredentialTokenRevoked { token: token.id })),
        );
        events.extend(crate::factor_removals::removals(policy, user.id, |_| true));
        events.push(UserErased { user: user.id }.into());
        Ok(CommandEvents::new(events))
    }
}
