//! Makes what a leaked backup holds worthless.

use crate::{control::ControlPlane, keys::Overlap};
use charter_commands::{ChangePassword, Command, EndSessions, FactorChoice, RemoveFactors};
use charter_engine::{CommandError, Request, RequestMeta};
use charter_events::{FactorKind, KeyPurpose, UserId};
use charter_policy::Caller;

/// What ended after a leak.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct EndedAfterLeak {
    /// The users who lost their password.
    pub passwords: usize,
    /// The users who lost one-time codes or recovery codes.
    pub users_with_codes: usize,
    /// The nodes that lost their certificate or bootstrap token.
    pub nodes: usize,
}

impl ControlPlane {
    /// Replaces all keys without an overlap, which revokes all nodes. Removes every password but that of `recovered`,
    /// an administrator who has just got a new one, and all second factors whose secret Charter stores. All sessions,
    /// reset links and invitation links end.
    ///
    /// No server may run meanwhile: an intruder could set a password that was just removed. After a failure it can be
    /// repeated.
    ///
    /// # Errors
    /// [`CommandError`].
    pub async fn end_leaked_secrets(
        &self,
        recovered: UserId,
        meta: &RequestMeta,
    ) -> Result<EndedAfterLeak, CommandError> {
        let policy = self.policy();
        let nodes =
            policy.agents().filter(|agent| agent.credential.is_some() || agent.token.is_some()).count();
        let mut ended = EndedAfterLeak { nodes, ..EndedAfterLeak::default() };
        self.keys().rotate(Caller::System, &KeyPurpose::ALL, Overlap::None, meta.clone()).await?;
        let submit = |command: Command| self.submit(Request::new(Caller::System, command, meta.clone()));
        let others = policy.users().filter(|user| user.has_password && user.id != recovered);
        for user in others.map(|user| user.id).collect::<Vec<_>>() {
            submit(ChangePassword { user, has_password: false }.into()).await?;
            ended.passwords = ended.passwords.saturating_add(1);
        }
        // A link ends with its user's sessions, and an account without a password may have a link too.
        let without_password = policy.users().filter(|user| !user.has_password && user.profile.is_some());
        for user in without_password.map(|user| user.id).collect::<Vec<_>>() {
            submit(EndSessions { user }.into()).await?;
        }
        let has_codes =
            |user: &UserId| policy.factors_of(*user).iter().any(|it| it.kind != FactorKind::Passkey);
        for user in policy.users().map(|user| user.id).filter(has_codes).collect::<Vec<_>>() {
            submit(RemoveFactors { user, which: FactorChoice::SharedSecrets }.into()).await?;
            ended.users_with_codes = ended.users_with_codes.saturating_add(1);
        }
        Ok(ended)
    }
}
