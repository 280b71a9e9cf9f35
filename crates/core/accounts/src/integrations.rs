//! The accounts of integrations: the service with its first token, and the space of names of an integration's users.
//!
//! Their names get tags that depend on the integration. So they collide with no other user's, and no sign-in, gateway
//! or directory finds them.

use crate::{
    accounts::Accounts,
    error::{IdentityError, no_randomness},
    find_user::{REFERENCE_BYTES_MAX, parse_id},
    secret::{TOKEN_PREFIX, new_secret},
    tokens::IssuedToken,
    users::PreparedUser,
};
use charter_commands::{ApplyCatalog, CreateIntegration};
use charter_engine::{NewCredential, Request, RequestMeta};
use charter_events::{
    ExternalId, GroupId, IntegrationCounts, NameTag, Profile, SealedProfile, TokenId, UserId, UserKind,
};
use charter_policy::{Caller, Integration, Policy};
use charter_store::{CredentialKind, CredentialRow};
use uuid::Uuid;

#[derive(Debug, Clone)]
pub struct NewIntegration {
    /// The integration and its service get the name of this namespace.
    pub catalog: ApplyCatalog,
    /// The id or external id of its folder, which is created if there is none.
    pub folder: ExternalId,
    pub acts_for: Vec<GroupId>,
    pub quota: IntegrationCounts,
}

impl Accounts {
    /// Creates an integration, and returns its token. A repeated request fails with `secret_shown_once`.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn create_integration(
        &self,
        caller: Caller,
        new: NewIntegration,
        meta: RequestMeta,
    ) -> Result<IssuedToken, IdentityError> {
        let NewIntegration { catalog, folder, acts_for, quota } = new;
        let username = catalog.namespace.as_str().parse().map_err(|_| IdentityError::Invalid {
            field: "name",
            code: "invalid_name",
            detail: "must begin with a letter or a digit",
        })?;
        let names = Profile {
            username,
            display_name: None,
            email: None,
            login_name: None,
            external_id: None,
            identity: None,
        };
        let PreparedUser { user: service, profile, key } = self.prepare_user(&names)?;
        let (secret, hash) = new_secret(TOKEN_PREFIX).ok_or_else(no_randomness)?;
        let token = TokenId::new(Uuid::now_v7());
        let row = CredentialRow {
            kind: CredentialKind::Token,
            id: token.as_uuid(),
            user: service,
            created_at: self.engine.now(),
            expires_at: None,
            created_at_version: self.engine.policy().version(),
            last_used: None,
            origin: None,
            recipient_tag: None,
        };
        let command = CreateIntegration { catalog, folder, service, profile, token, acts_for, quota };
        let request = Request {
            secrets: vec![key],
            credential: Some(NewCredential { hash, row }),
            returns_secret: true,
            ..Request::new(caller, command.into(), meta)
        };
        Ok(IssuedToken { secret, token, receipt: self.engine.submit(request).await? })
    }

    /// Prepares a new account in the caller's space of names.
    pub(crate) fn prepare_user_for(
        &self,
        caller: &Caller,
        names: &Profile,
    ) -> Result<PreparedUser, IdentityError> {
        let prepared = self.prepare_user(names)?;
        let policy = self.engine.policy();
        let Some(integration) = policy.integration_of_caller(caller) else { return Ok(prepared) };
        // The command can't see an address, because it is encrypted.
        if names.email.is_some() {
            let detail = "an integration's users have no address";
            return Err(IdentityError::Invalid { field: "email", code: "invalid_value", detail });
        }
        self.require_no_twin(&policy, integration, names)?;
        Ok(PreparedUser { profile: self.tagged_for(integration, names, prepared.profile), ..prepared })
    }

    /// Finds the person of the installation who has an external id, if the integration acts for them.
    pub(crate) fn person_by_external_id(
        &self,
        policy: &Policy,
        integration: &Integration,
        external_id: &ExternalId,
    ) -> Option<UserId> {
        let user = policy.user(self.user_by_external_id(policy, external_id.as_str())?)?;
        // The group of all people has only those who are active, but a suspended person must get no twin either.
        let is_of_all_people =
            user.kind == UserKind::Person && integration.acts_for.contains(&GroupId::ALL_PEOPLE);
        (is_of_all_people || policy.may_act_for(integration, user.id)).then_some(user.id)
    }

    /// Refuses to give a user of an integration the external id of such a person. The integration's own users are found
    /// first, so this user would get the person's later shares, and keep them when the directory suspends the person.
    pub(crate) fn require_no_twin(
        &self,
        policy: &Policy,
        integration: &Integration,
        names: &Profile,
    ) -> Result<(), IdentityError> {
        match names.external_id.as_ref().and_then(|id| self.person_by_external_id(policy, integration, id)) {
            Some(_) => Err(IdentityError::Invalid {
                field: "external_id",
                code: "reserved_name",
                detail: "this is the external id of a person whom the integration acts for: use that person's account",
            }),
            None => Ok(()),
        }
    }

    /// Returns the changed profile of a user with the tags of their space of names.
    pub(crate) fn in_space_of(&self, user: UserId, names: &Profile, profile: SealedProfile) -> SealedProfile {
        match self.engine.policy().integration_of_user(user) {
            Some(integration) => self.tagged_for(integration, names, profile),
            None => profile,
        }
    }

    fn tagged_for(
        &self,
        integration: &Integration,
        names: &Profile,
        profile: SealedProfile,
    ) -> SealedProfile {
        SealedProfile {
            username: self.tag_for(integration, names.username.as_str()),
            external_id: names.external_id.as_ref().map(|id| self.tag_for(integration, id.as_str())),
            ..profile
        }
    }

    fn tag_for(&self, integration: &Integration, name: &str) -> NameTag {
        self.profile_cipher.integration_tag(integration.service, name)
    }

    /// Finds a user of an integration by username or external id.
    pub(crate) fn user_of_integration(
        &self,
        policy: &Policy,
        integration: &Integration,
        name: &str,
    ) -> Option<UserId> {
        (name.len() <= REFERENCE_BYTES_MAX)
            .then(|| policy.user_by_tag(&self.tag_for(integration, name)))
            .flatten()
    }

    /// Finds a user by external id only, in the caller's own space of names.
    pub fn user_by_external_id_for(
        &self,
        policy: &Policy,
        caller: &Caller,
        external_id: &str,
    ) -> Option<UserId> {
        let Some(integration) = policy.integration_of_caller(caller) else {
            return self.user_by_external_id(policy, external_id);
        };
        let tag = self.tag_for(integration, external_id);
        let id = policy.user_by_tag(&tag)?;
        (policy.user(id)?.profile?.external_id == Some(tag)).then_some(id)
    }

    /// Finds a user by id, username or external id in the caller's own space of names only.
    fn user_in_space(&self, policy: &Policy, caller: &Caller, name: &str) -> Option<UserId> {
        let Some(integration) = policy.integration_of_caller(caller) else {
            return self.resolve_user(policy, name);
        };
        let is_own =
            |id: &UserId| policy.integration_of_user(*id).is_some_and(|it| it.service == integration.service);
        let by_id = parse_id(name).map(UserId::new).filter(is_own);
        by_id.or_else(|| self.user_of_integration(policy, integration, name))
    }

    /// Finds a user that a caller names. The callers of an integration find its own users first, and besides only those
    /// that it may act for. Other callers name an integration's user as `<integration>:<name>`.
    pub fn resolve_user_for(&self, policy: &Policy, caller: &Caller, name: &str) -> Option<UserId> {
        let own = self.user_in_space(policy, caller, name);
        match policy.integration_of_caller(caller) {
            Some(integration) => own.or_else(|| {
                self.resolve_user(policy, name).filter(|id| policy.may_act_for(integration, *id))
            }),
            None => own.or_else(|| {
                let (integration, name) = name.split_once(':')?;
                self.user_of_integration(policy, policy.integration(integration)?, name)
            }),
        }
    }
}
