//! Frees the names of accounts that a directory has deleted, when the directory sends those names again. Names don't
//! show whether that is the same person, so the new account gets nothing of a deleted one.

use crate::{
    accounts::Accounts,
    error::IdentityError,
    slugs::unique_slug,
    users::{ProfileEdit, ProfilePatch},
};
use charter_commands::Command;
use charter_engine::Precondition;
use charter_events::{NameTag, SealedProfile, Slug, UserId};
use charter_policy::{Caller, Policy, UserStatus};
use std::collections::BTreeSet;

/// The edits by which deleted accounts give up their names.
#[derive(Default)]
pub(crate) struct ReleasedNames {
    pub(crate) accounts: Vec<UserId>,
    pub(crate) commands: Vec<Command>,
    pub(crate) preconditions: Vec<Precondition>,
}

impl Accounts {
    /// Prepares the edits that free the names of a new account. An account that may not give up its names keeps them,
    /// so the creation is then refused.
    pub(crate) async fn release_names(
        &self,
        directory: &Caller,
        new: &SealedProfile,
    ) -> Result<ReleasedNames, IdentityError> {
        let policy = self.engine.policy();
        let wanted: Vec<NameTag> =
            [new.login_name, new.external_id, new.identity].into_iter().flatten().collect();
        let holders: BTreeSet<UserId> = wanted.iter().filter_map(|tag| policy.user_by_tag(tag)).collect();
        let mut released = ReleasedNames::default();
        for user in holders.into_iter().filter(|user| was_stopped_only_by(&policy, *user, directory)) {
            let Some(names) = self.profile(user).await else { continue };
            // Usernames must differ from all login names and external ids.
            let is_username_wanted = wanted.contains(&self.profile_cipher.tag(names.username.as_str()));
            let username = is_username_wanted.then(|| self.username_of_deleted(&policy, &names.username));
            let patch = ProfilePatch {
                username: username.transpose()?,
                login_name: Some(None),
                external_id: Some(None),
                identity: Some(None),
                ..ProfilePatch::default()
            };
            let ProfileEdit { command, precondition, .. } = self.edit(user, patch, None).await?;
            released.accounts.push(user);
            released.commands.push(command.into());
            released.preconditions.push(Precondition::same_suspension(&policy, user, precondition));
        }
        Ok(released)
    }

    fn username_of_deleted(&self, policy: &Policy, username: &Slug) -> Result<Slug, IdentityError> {
        let name = format!("{username}-deleted");
        self.free_username(policy, &name).map_or_else(|| unique_slug(&name, "user"), Ok)
    }
}

/// Another caller's suspension counts too, because a new account with the same identity would get around it.
fn was_stopped_only_by(policy: &Policy, user: UserId, directory: &Caller) -> bool {
    let Some(directory) = directory.user() else { return false };
    let was_suspended = policy.status_before_deletion(user) == Some(UserStatus::Suspended);
    policy.deleted_only_by(user) == Some(directory)
        && (!was_suspended || policy.suspended_only_by(user) == Some(directory))
}
