//! Ends the running sessions of one user, or of all.
//!
//! Each gets an event of its own. `credential.sessions_ended` would also end a user's links, and record the caller as
//! the creator of a new one, so that the two could no longer approve each other's escalations.
//!
//! Refusals: those of ending one session, also if there is none; for all users, `not_held` unless the caller is an
//! administrator.

use super::{EndSession, require_may_end_credentials};
use crate::{
    CommandEvents, Context, authorize::require_global, command::Decide, delegation::require_administrator,
    refusal::Refusal,
};
use charter_events::{CorePermission, UserId};
use charter_policy::{Policy, RequiredDuration};

/// Ends several sessions at once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndListedSessions {
    /// The user whose sessions were listed. Without one, those of all users were.
    pub user: Option<UserId>,
    /// The sessions. The log does not know those that run.
    pub sessions: Vec<EndSession>,
}

impl Decide for EndListedSessions {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        if let Some(user) = self.user {
            require_may_end_credentials(policy, ctx, user)?;
        } else {
            require_global(policy, ctx, CorePermission::UserEdit)?;
            require_administrator(policy, ctx, RequiredDuration::Now)?;
        }
        let mut events = Vec::new();
        for session in &self.sessions {
            // Skip users who were suspended or deleted after the sessions were listed. Their sessions have already
            // ended, and a refusal would fail the whole command.
            if policy.user(session.user).is_some_and(|user| user.is_active()) {
                events.extend(session.decide(policy, ctx)?.events);
            }
        }
        Ok(CommandEvents::new(events))
    }
}
