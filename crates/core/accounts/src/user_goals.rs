//! Compares a user as an application describes them with their account. Names are encrypted, so a command can't.

use crate::{
    accounts::Accounts,
    error::IdentityError,
    integrations::looks_like_another_key,
    slugs::unique_slug,
    users::{PreparedUser, ProfileEdit, ProfilePatch},
};
use charter_commands::{RegisterUser, goals::UserGoal};
use charter_engine::Precondition;
use charter_events::{DisplayName, ExternalId, Profile, Slug, UserId, UserKind};
use charter_policy::{Caller, Policy};
use charter_store::SecretWrite;

/// A user as they should be. A name that is `None` stays as it is.
#[derive(Clone)]
pub struct WantedUser {
    /// The user's key in the application.
    pub external_id: ExternalId,
    /// A new user without one gets a generated username.
    pub username: Option<Slug>,
    /// `Some(None)` removes the display name.
    pub display_name: Option<Option<DisplayName>>,
}

impl WantedUser {
    /// Returns the username, if the application can name the user by it.
    pub fn username_to_look_up(&self) -> Option<&Slug> {
        self.username.as_ref().filter(|username| !looks_like_another_key(username, &self.external_id))
    }
}

/// The item of a command for a user, and what is stored with it.
pub struct PlannedUser {
    /// The id that the user has, or will have.
    pub user: UserId,
    pub goal: UserGoal,
    /// The encryption key of a new user, or of a user who had lost their key.
    pub key: Option<SecretWrite>,
}

impl Accounts {
    /// Returns the item that makes a user in the caller's space of names as wanted. Nothing is written.
    ///
    /// # Errors
    /// [`IdentityError`], for a name that is not valid or a profile that can't be read.
    pub async fn plan_user(
        &self,
        policy: &Policy,
        caller: &Caller,
        wanted: WantedUser,
    ) -> Result<PlannedUser, IdentityError> {
        let found = self.user_by_external_id_for(policy, caller, wanted.external_id.as_str());
        let Some((user, profile)) = found.and_then(|user| Some((user, policy.user(user)?.profile?))) else {
            let person = self.plan_person(policy, caller, &wanted.external_id);
            return person.map_or_else(|| self.plan_new_user(caller, wanted), Ok);
        };
        let display_name = wanted.display_name;
        let mut patch = ProfilePatch { username: wanted.username, display_name, ..ProfilePatch::default() };
        // A profile that can be read has its key, and is usually in the cache.
        if self.profile(user).await.is_none() && self.may_be_named_again(user).await? {
            patch.external_id = Some(Some(wanted.external_id));
        }
        let ProfileEdit { command: edit, precondition: read, new_key } = self.edit(user, patch, None).await?;
        let compared = match read {
            Some(Precondition::Profile { encrypted, .. }) => encrypted,
            _ => profile.sealed.clone(),
        };
        let edit = edit.profile.is_some().then_some(edit);
        Ok(PlannedUser { user, goal: UserGoal::Existing { user, compared, edit }, key: new_key })
    }

    /// Returns an item that changes nothing, if the key is that of a person whom the caller's integration acts for.
    /// Such a person has an account already, and their names are not the application's to change.
    fn plan_person(&self, policy: &Policy, caller: &Caller, external_id: &ExternalId) -> Option<PlannedUser> {
        let integration = policy.integration_of_caller(caller)?;
        let user = self.person_by_external_id(policy, integration, external_id.as_str())?;
        let compared = policy.user(user)?.profile?.sealed.clone();
        Some(PlannedUser { user, goal: UserGoal::Existing { user, compared, edit: None }, key: None })
    }

    fn plan_new_user(&self, caller: &Caller, wanted: WantedUser) -> Result<PlannedUser, IdentityError> {
        // The external id may be an address, and a username is shown to all who share something.
        let username = wanted.username.map_or_else(|| unique_slug("user", "user"), Ok)?;
        let names = Profile {
            username,
            display_name: wanted.display_name.flatten(),
            email: None,
            login_name: None,
            external_id: Some(wanted.external_id),
            identity: None,
        };
        let PreparedUser { user, profile, key } = self.prepare_user_for(caller, &names)?;
        let register =
            RegisterUser { user, kind: UserKind::Person, profile, has_password: false, has_address: false };
        Ok(PlannedUser { user, goal: UserGoal::New(register), key: Some(key) })
    }
}
