//! The accounts of integrations: the service with its first token, and the space of names of an integration's users.
//!
//! Their names get tags that depend on the integration. So they collide with no other user's, and no sign-in, gateway
//! or directory finds them.

use crate::{
    accounts::Accounts,
    codes,
    error::{IdentityError, no_randomness},
    secret::{TOKEN_PREFIX, new_secret},
    tokens::IssuedToken,
    users::PreparedUser,
};
use charter_commands::{ApplyCatalogFile, Code, Command, CommandBatch, CreateIntegration};
use charter_engine::{NewCredential, Request, RequestMeta};
use charter_events::{
    ExternalId, GroupId, IntegrationCounts, NameTag, Profile, SealedProfile, Slug, TokenId, UserId, UserKind,
    reference::{REFERENCE_BYTES_MAX, parse_id},
};
use charter_policy::{Caller, Integration, Policy};
use charter_store::{CredentialKind, CredentialRow};
use uuid::Uuid;

#[derive(Debug, Clone)]
pub struct NewIntegration {
    /// The integration and its service get the name of this namespace.
    pub file: ApplyCatalogFile,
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
        let NewIntegration { file, folder, acts_for, quota } = new;
        let catalog = file.catalog.clone();
        let username = catalog.namespace.as_str().parse().map_err(|_| IdentityError::Invalid {
            field: "name",
            code: codes::INVALID_NAME,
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
        let create =
            Command::from(CreateIntegration { catalog, folder, service, profile, token, acts_for, quota });
        let command = if file.describes_application() {
            CommandBatch::of([create, file.into()]).into()
        } else {
            create
        };
        let request = Request {
            secrets: vec![key],
            credential: Some(NewCredential { hash, row }),
            returns_secret: true,
            ..Request::new(caller, command, meta)
        };
        self.require_recent_for(&request).await?;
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
            let detail = "an integration's users can't have an address";
            return Err(IdentityError::Invalid { field: "email", code: codes::INVALID_VALUE, detail });
        }
        self.require_no_twin(&policy, integration, names)?;
        Ok(PreparedUser { profile: self.tagged_for(integration, names, prepared.profile), ..prepared })
    }

    /// Finds the person of the installation who has an external id, if the integration acts for them.
    pub(crate) fn person_by_external_id(
        &self,
        policy: &Policy,
        integration: &Integration,
        external_id: &str,
    ) -> Option<UserId> {
        let user = policy.user(self.user_by_external_id(policy, external_id)?)?;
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
        match names
            .external_id
            .as_ref()
            .and_then(|id| self.person_by_external_id(policy, integration, id.as_str()))
        {
            Some(_) => Err(IdentityError::Invalid {
                field: "external_id",
                code: Code::ReservedName.error_code(),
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
        let username = self.tag_for(integration, names.username.as_str());
        let key = names.external_id.as_ref();
        let is_like_key = key.is_some_and(|key| looks_like_another_key(&names.username, key));
        SealedProfile {
            username: if is_like_key { username.set_aside() } else { username },
            external_id: key.map(|key| self.tag_for(integration, key.as_str())),
            ..profile
        }
    }

    fn tag_for(&self, integration: &Integration, name: &str) -> NameTag {
        self.profile_cipher.integration_tag(integration.service, name)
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

    /// Whether a name is the external id of a user whom the caller can name by it.
    pub fn is_key(&self, policy: &Policy, caller: &Caller, name: &str) -> bool {
        let integration = policy.integration_of_caller(caller);
        self.user_by_external_id_for(policy, caller, name).is_some()
            || integration.is_some_and(|it| self.person_by_external_id(policy, it, name).is_some())
    }

    /// Finds a user that a caller names. The callers of an integration find only users that it may act for. Other
    /// callers name an integration's user as `<integration>:<name>`.
    pub fn resolve_user_for(&self, policy: &Policy, caller: &Caller, name: &str) -> Option<UserId> {
        match policy.integration_of_caller(caller) {
            Some(integration) => self.user_named_by(policy, integration, name),
            None => self.resolve_user(policy, name).or_else(|| self.user_with_integration_name(policy, name)),
        }
    }

    /// Looks for an id, then for a key, and only then for a username, because users may choose their usernames.
    fn user_named_by(&self, policy: &Policy, integration: &Integration, name: &str) -> Option<UserId> {
        if name.len() > REFERENCE_BYTES_MAX {
            return None;
        }
        let is_acted_for = |user: &UserId| policy.may_act_for(integration, *user);
        if let Some(user) = parse_id(name).map(UserId::new).filter(is_acted_for) {
            return Some(user);
        }
        let tag = self.tag_for(integration, name);
        let own = policy.user_by_tag(&tag);
        let key_of_own = own.and_then(|user| policy.user(user)?.profile?.external_id);
        if key_of_own == Some(tag) {
            return own;
        }
        if let Some(person) = self.person_by_external_id(policy, integration, name) {
            return Some(person).filter(is_acted_for);
        }
        // A number is the key of a user who is not mirrored yet. Earlier releases did not set such a username aside.
        let is_number = name.bytes().all(|byte| byte.is_ascii_digit());
        let by_username = own.filter(|_| key_of_own.is_none() || !is_number);
        by_username.or_else(|| self.resolve_user(policy, name).filter(is_acted_for))
    }

    /// Finds a user by a name such as `docs:alice`. A username that is set aside is shown, so it is found too.
    fn user_with_integration_name(&self, policy: &Policy, text: &str) -> Option<UserId> {
        let (integration, name) =
            text.split_once(':').filter(|(_, name)| name.len() <= REFERENCE_BYTES_MAX)?;
        let tag = self.tag_for(policy.integration(integration)?, name);
        policy.user_by_tag(&tag).or_else(|| policy.user_by_tag(&tag.set_aside()))
    }
}

/// Whether a username is the user's own key with another number, such as `u-18` for the key `u-17`. A user could choose
/// that name to be taken for the next user, until the application has mirrored them. Other keys can't be foreseen.
pub(crate) fn looks_like_another_key(username: &Slug, own_key: &ExternalId) -> bool {
    fn before_number(text: &str) -> Option<&str> {
        Some(text.trim_end_matches(|char: char| char.is_ascii_digit())).filter(|rest| *rest != text)
    }
    let beginning = before_number(own_key.as_str());
    beginning.is_some()
        && beginning == before_number(username.as_str())
        && username.as_str() != own_key.as_str()
}
