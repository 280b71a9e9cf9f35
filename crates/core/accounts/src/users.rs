//! Accounts with their profiles and passwords. Changes without secrets, such as a suspension, are plain commands.

use crate::{
    accounts::Accounts,
    authenticate::Authenticated,
    codes,
    error::{IdentityError, no_randomness},
    passwords,
    profile_encryption::EncryptError,
    secret::{SESSION_PREFIX, SecretText, new_secret, random_bytes},
    signed_in::SignedIn,
};
use charter_commands::{ChangePassword, Code, Command, CommandBatch, EditUser, RegisterUser};
use charter_engine::{
    ClientKey, CommandError, Credential, NewCredential, Precondition, Receipt, Request, RequestMeta,
};
use charter_events::{
    DisplayName, ExternalId, Identity, Issuer, Profile, ProfileField, SealedProfile, SessionId, Slug,
    Timestamp, UserId, UserKind,
};
use charter_policy::Caller;
use charter_store::{CredentialRef, CredentialRow, SecretWrite, UserKey};
use std::sync::Arc;
use uuid::Uuid;

/// How often a profile change is attempted when another server changes the profile meanwhile.
pub(crate) const EDIT_ATTEMPTS_MAX: usize = 5;

#[derive(Clone)]
pub struct NewUser {
    /// Whether the user is a person or a service.
    pub kind: UserKind,
    /// The names and the e-mail address.
    pub profile: Profile,
    /// The first password. A service has none.
    pub password: Option<SecretText>,
}

/// The result of changing the caller's own password.
#[derive(Debug, Clone)]
pub struct ChangedPassword {
    pub receipt: Receipt,
    /// The caller's session, with its new secret. None when the caller used a token.
    pub session: Option<SignedIn>,
}

/// A change of an account. A member that is `None` stays as it is, and `Some(None)` removes its value.
#[derive(Clone, Default)]
pub struct ProfilePatch {
    /// Whether the user is a person or a service.
    pub kind: Option<UserKind>,
    pub username: Option<Slug>,
    pub display_name: Option<Option<DisplayName>>,
    pub email: Option<Option<String>>,
    pub login_name: Option<Option<String>>,
    pub external_id: Option<Option<ExternalId>>,
    /// The identity at a provider.
    pub identity: Option<Option<Identity>>,
}

/// The command for a patch, and what has to be submitted with it.
pub(crate) struct ProfileEdit {
    pub(crate) command: EditUser,
    /// The state that the command was built from.
    pub(crate) precondition: Option<Precondition>,
    /// The key of a user who had lost theirs.
    pub(crate) new_key: Option<SecretWrite>,
}

struct EditedProfile {
    before: Profile,
    key: UserKey,
    is_key_new: bool,
    precondition: Precondition,
}

impl ProfilePatch {
    /// Whether any member of the profile is to change.
    pub(crate) const fn changes_profile(&self) -> bool {
        self.username.is_some()
            || self.display_name.is_some()
            || self.email.is_some()
            || self.login_name.is_some()
            || self.external_id.is_some()
            || self.identity.is_some()
    }

    /// The changed profile. Where a directory's external ids are an issuer's subjects,
    /// setting one links the user to that identity, and removing it unlinks them.
    fn apply(self, profile: &Profile, directory: Option<&Issuer>) -> Result<Profile, IdentityError> {
        let mut new = profile.clone();
        if let Some(username) = self.username {
            new.username = username;
        }
        if let Some(name) = self.display_name {
            new.display_name = name;
        }
        if let Some(email) = self.email {
            new.email = email;
        }
        if let Some(name) = self.login_name {
            new.login_name = name;
        }
        if let Some(id) = self.external_id {
            if let Some(issuer) = directory {
                match &id {
                    Some(id) => new.identity = Some(identity_at(issuer, id)?),
                    None if is_linked_by(issuer, profile) => new.identity = None,
                    None => {}
                }
            }
            new.external_id = id;
        }
        if let Some(identity) = self.identity {
            new.identity = identity;
        }
        Ok(new)
    }
}

/// The fields in which two profiles differ, sorted.
fn changed_fields(profile: &Profile, new: &Profile) -> Vec<ProfileField> {
    let differs = [
        (ProfileField::Username, new.username != profile.username),
        (ProfileField::DisplayName, new.display_name != profile.display_name),
        (ProfileField::Email, new.email != profile.email),
        (ProfileField::LoginName, new.login_name != profile.login_name),
        (ProfileField::ExternalId, new.external_id != profile.external_id),
        (ProfileField::Identity, new.identity != profile.identity),
    ];
    differs.into_iter().filter(|(_, differs)| *differs).map(|(field, _)| field).collect()
}

/// The identity that an external id stands for, at the issuer whose subjects a directory's external ids are.
pub(crate) fn identity_at(issuer: &Issuer, id: &ExternalId) -> Result<Identity, IdentityError> {
    let too_long = |_| IdentityError::Invalid {
        field: "external_id",
        code: codes::INVALID_NAME,
        detail: "an external id that is used at an identity provider can have at most 255 bytes",
    };
    Ok(Identity { issuer: issuer.clone(), subject: id.as_str().parse().map_err(too_long)? })
}

fn is_linked_by(issuer: &Issuer, profile: &Profile) -> bool {
    let (Some(id), Some(identity)) = (&profile.external_id, &profile.identity) else { return false };
    identity.issuer == *issuer && identity.subject.as_str() == id.as_str()
}

impl From<EncryptError> for IdentityError {
    fn from(EncryptError: EncryptError) -> Self {
        no_randomness()
    }
}

/// The encrypted profile of a new account, ready to be written.
pub(crate) struct PreparedUser {
    pub(crate) user: UserId,
    pub(crate) profile: SealedProfile,
    pub(crate) key: SecretWrite,
}

impl Accounts {
    /// Validates and encrypts the profile of a new account.
    pub(crate) fn prepare_user(&self, profile: &Profile) -> Result<PreparedUser, IdentityError> {
        let profile = &self.with_valid_names(profile.clone(), None)?;
        let user = UserId::new(Uuid::now_v7());
        let key = UserKey::new(random_bytes().ok_or_else(no_randomness)?);
        let encrypted = self.profile_cipher.encrypt(user, &key, profile)?;
        Ok(PreparedUser { user, profile: encrypted, key: SecretWrite::PutUserKey { user, key } })
    }

    /// Submits a command that sets a user's password. A command that is refused anyway is refused before the password
    /// is hashed, so that callers without permission cause no such work.
    pub(crate) async fn submit_with_password(
        &self,
        mut request: Request,
        user: UserId,
        password: &SecretText,
        profile: Option<&Profile>,
    ) -> Result<Receipt, IdentityError> {
        passwords::validate(password, profile)?;
        self.require_password_user(&request, user, profile)?;
        if request.meta.preview.is_some() {
            // A preview writes nothing, so there is nothing to hash.
            return Ok(self.engine.submit(request).await?);
        }
        self.engine.precheck(&request).await?;
        let client = ClientKey::User(request.caller.user().unwrap_or(user));
        let mut hash = self.passwords.hash(client, password).await?;
        if request.caller.user().is_some_and(|by| by != user) {
            // The caller knows the password, so it is only a temporary one.
            hash = passwords::mark_temporary(&hash);
        }
        request.secrets.push(SecretWrite::PutPassword { user, hash });
        Ok(self.engine.submit(request).await?)
    }

    /// Creates an active account. Its id is `created` of the receipt.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn register_user(
        &self,
        caller: Caller,
        new: NewUser,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        self.register_user_with(caller, new, |_| Vec::new(), meta).await
    }

    /// Does the same, and makes further changes for the new user in the same command.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn register_user_with(
        &self,
        caller: Caller,
        new: NewUser,
        further: impl FnOnce(UserId) -> Vec<Command>,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let NewUser { kind, profile: names, password } = new;
        let PreparedUser { user, profile, key } = self.prepare_user_for(&caller, &names)?;
        let register = Command::from(RegisterUser {
            user,
            kind,
            profile,
            has_password: password.is_some(),
            has_address: names.email.is_some(),
        });
        let further = further(user);
        let command = if further.is_empty() {
            register
        } else {
            CommandBatch::of([register].into_iter().chain(further)).into()
        };
        let request = Request { secrets: vec![key], ..Request::new(caller, command, meta) };
        match &password {
            Some(password) => self.submit_with_password(request, user, password, Some(&names)).await,
            None => Ok(self.engine.submit(request).await?),
        }
    }

    /// Changes a user's profile or kind.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn edit_user(
        self: &Arc<Self>,
        caller: Caller,
        user: UserId,
        patch: ProfilePatch,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        // The profile is read, changed and written as a whole, even when the caller disconnects.
        let accounts = self.clone();
        self.change_profile(
            user,
            async move { accounts.edit_user_with_retries(caller, user, patch, meta).await },
        )
        .await
    }

    /// Runs a profile change as a separate task. This server runs one at a time for each user.
    pub(crate) async fn change_profile(
        self: &Arc<Self>,
        user: UserId,
        work: impl Future<Output = Result<Receipt, IdentityError>> + Send + 'static,
    ) -> Result<Receipt, IdentityError> {
        let accounts = self.clone();
        let editing = async move {
            let _lock = accounts.profile_lock(user).lock().await;
            work.await
        };
        let ended =
            CommandError::Unavailable { reason: "the change was interrupted: check whether it took effect" };
        self.engine.spawn(editing).await.map_err(|_| ended)?
    }

    /// Changes a profile while no other request on this server does. Another server may change it at the same time: the
    /// command that is decided later is attempted again.
    async fn edit_user_with_retries(
        &self,
        caller: Caller,
        user: UserId,
        patch: ProfilePatch,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        for _ in 1..EDIT_ATTEMPTS_MAX {
            match self.edit_user_once(caller.clone(), user, patch.clone(), meta.clone()).await {
                Err(error) if error.code() == Code::Stale.as_str() => {}
                result => return result,
            }
        }
        self.edit_user_once(caller, user, patch, meta).await
    }

    async fn edit_user_once(
        &self,
        caller: Caller,
        user: UserId,
        patch: ProfilePatch,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        // A service has no password, so a user who becomes one loses it.
        let becomes_service = patch.kind == Some(UserKind::Service);
        let ProfileEdit { command, precondition, new_key } = self.edit(user, patch, None).await?;
        let secrets = becomes_service
            .then_some(SecretWrite::RemovePassword { user })
            .into_iter()
            .chain(new_key)
            .collect();
        let changed = command.changed.clone();
        let request = Request { secrets, precondition, ..Request::new(caller, command.into(), meta) };
        self.require_recent_for_profile(user, &changed, &request).await?;
        Ok(self.engine.submit(request).await?)
    }

    /// Returns the command for a patch. `directory` is the issuer whose subjects the caller's external ids are.
    pub(crate) async fn edit(
        &self,
        user: UserId,
        mut patch: ProfilePatch,
        directory: Option<&Issuer>,
    ) -> Result<ProfileEdit, IdentityError> {
        let kind = patch.kind;
        if kind.is_some_and(|kind| self.is_linked_as_another_kind(user, kind)) && patch.identity.is_none() {
            // An identity belongs to a person or to a program, so it ends when the account's kind changes.
            patch.identity = Some(None);
        }
        let Some(EditedProfile { before, key, is_key_new, precondition }) =
            self.profile_to_edit(user, &patch).await?
        else {
            let command = EditUser { user, kind, profile: None, changed: Vec::new() };
            return Ok(ProfileEdit { command, precondition: None, new_key: None });
        };
        let after = self.with_valid_names(patch.apply(&before, directory)?, Some(&before))?;
        let policy = self.engine.policy();
        if let Some(integration) = policy.integration_of_user(user)
            && after.external_id != before.external_id
        {
            self.require_no_twin(&policy, integration, &after)?;
        }
        let mut changed = changed_fields(&before, &after);
        if is_key_new {
            // The earlier display name and address are unknown. The command finds the other changes by their tags.
            changed = vec![ProfileField::DisplayName];
            changed.extend(after.email.is_some().then_some(ProfileField::Email));
        }
        let has_changes = !changed.is_empty();
        let profile = has_changes.then(|| self.profile_cipher.encrypt(user, &key, &after)).transpose()?;
        let profile = profile.map(|encrypted| self.in_space_of(user, &after, encrypted));
        let new_key = is_key_new.then_some(SecretWrite::PutUserKey { user, key });
        Ok(ProfileEdit {
            command: EditUser { user, kind, profile, changed },
            precondition: Some(precondition),
            new_key,
        })
    }

    /// Whether a user is linked to an identity, and is not of this kind.
    fn is_linked_as_another_kind(&self, user: UserId, kind: UserKind) -> bool {
        let policy = self.engine.policy();
        let user = policy.user(user).filter(|user| user.kind != kind);
        user.and_then(|user| user.profile).is_some_and(|profile| profile.identity.is_some())
    }

    /// Links a user to an identity at a provider, or unlinks them. Their sessions end.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn set_identity(
        self: &Arc<Self>,
        caller: Caller,
        user: UserId,
        identity: Option<Identity>,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let patch = ProfilePatch { identity: Some(identity), ..ProfilePatch::default() };
        self.edit_user(caller, user, patch, meta).await
    }

    /// The profile that a patch changes, its encryption key, and the encrypted profile as a precondition. None when the
    /// patch changes no member of the profile or the user has none; the command then reports what is wrong.
    async fn profile_to_edit(
        &self,
        user: UserId,
        patch: &ProfilePatch,
    ) -> Result<Option<EditedProfile>, IdentityError> {
        let policy = self.engine.policy();
        let encrypted = policy.user(user).and_then(|user| user.profile);
        let Some(encrypted) = encrypted.filter(|_| patch.changes_profile()) else { return Ok(None) };
        let precondition = Precondition::Profile { user, encrypted: encrypted.sealed.clone() };
        let key = self.store.user_key(user).await?;
        match (self.profile(user).await, key) {
            (Some(before), Some(key)) => {
                Ok(Some(EditedProfile { before, key, is_key_new: false, precondition }))
            }
            (None, Some(_)) => {
                Err(CommandError::Unavailable { reason: "the user's names can't be read" }.into())
            }
            (_, None) => {
                let before = self.profile_to_state_again(user, encrypted, patch).await?;
                let key = UserKey::new(random_bytes().ok_or_else(no_randomness)?);
                Ok(Some(EditedProfile { before, key, is_key_new: true, precondition }))
            }
        }
    }

    /// Changes the caller's own password, which takes the current one. All other sessions end. The caller's session
    /// continues with a new secret, so that copies of the old secret become invalid too.
    ///
    /// # Errors
    /// [`IdentityError::WrongSecret`] when the current password is wrong; other [`IdentityError`]s.
    pub async fn change_password(
        &self,
        auth: &Authenticated,
        current: &SecretText,
        new: &SecretText,
        meta: RequestMeta,
    ) -> Result<ChangedPassword, IdentityError> {
        // Read before the password is compared: a caller who knows the old password must not overrule a reset that
        // happens meanwhile.
        let sessions_ended_at = self.engine.policy().user(auth.user).and_then(|user| user.sessions_ended_at);
        let precondition = Some(Precondition::Password { user: auth.user, sessions_ended_at });
        self.require_password(auth.user, current).await?;
        if current.expose() == new.expose() && self.engine.policy().password_set_by(auth.user).is_some() {
            let detail = "this is the password that another user set for you: choose a new one";
            return Err(IdentityError::Invalid { field: "new", code: codes::PASSWORD_NOT_NEW, detail });
        }
        let profile = self.profile(auth.user).await;
        let command = ChangePassword { user: auth.user, has_password: true };
        let meta = meta.with_credential_check(auth);
        let renewed = self.renewed_session(auth)?;
        let credential = renewed.as_ref().map(|(_, session)| session.clone());
        let remove_old = |new: &NewCredential| SecretWrite::RemoveCredential(CredentialRef::Id(new.row.id));
        let secrets = credential.iter().map(remove_old).collect();
        let request = Request::new(auth.caller.clone(), command.into(), meta);
        // Requests are compared without their passwords, so a repeated key can't be answered as if this one was set.
        let request = Request { secrets, credential, precondition, returns_secret: true, ..request };
        let receipt = self.submit_with_password(request, auth.user, new, profile.as_ref()).await?;
        let session = renewed.map(|(secret, NewCredential { hash, row })| {
            let session = SignedIn {
                secret,
                session: SessionId::new(row.id),
                user: row.user,
                expires_at: row.expires_at.unwrap_or(Timestamp::MAX),
                must_change_password: false,
            };
            self.cache_credential(&hash, CredentialRow { created_at_version: receipt.last, ..row });
            session
        });
        Ok(ChangedPassword { receipt, session })
    }

    /// The caller's session with a new secret, to begin again after the event that ends all sessions. None for a token.
    fn renewed_session(
        &self,
        auth: &Authenticated,
    ) -> Result<Option<(SecretText, NewCredential)>, IdentityError> {
        let Credential::Session(_) = auth.credential else { return Ok(None) };
        let (secret, hash) = new_secret(SESSION_PREFIX).ok_or_else(no_randomness)?;
        let row = CredentialRow { last_used: Some(self.engine.now()), ..(*auth.row).clone() };
        Ok(Some((secret, NewCredential { hash, row })))
    }

    /// Sets another user's password.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn reset_password(
        &self,
        caller: Caller,
        user: UserId,
        new: &SecretText,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let profile = self.profile(user).await;
        let command = ChangePassword { user, has_password: true };
        let request = Request::new(caller, command.into(), meta);
        self.refuse_own_password_change(user, &request).await?;
        self.submit_with_password(request, user, new, profile.as_ref()).await
    }

    /// Checks a user's current password. Attempts are limited as at sign-in.
    pub(crate) async fn require_password(
        &self,
        user: UserId,
        password: &SecretText,
    ) -> Result<(), IdentityError> {
        let policy = self.engine.policy();
        if !self.may_use_password(&policy, user).await {
            return Err(IdentityError::PasswordsOff);
        }
        let tag = self.profile_cipher.purpose_tag("password", &user.to_string());
        self.sign_in_limiter
            .attempt_by_identified(tag.as_bytes(), self.engine.time())
            .map_err(|retry_after_seconds| IdentityError::TooManyAttempts { retry_after_seconds })?;
        // The store may still hold the hash of a password that an event has removed.
        let has_password = self.engine.policy().user(user).is_some_and(|user| user.has_password);
        let hash = self.store.password(user).await?.filter(|_| has_password);
        if !self.passwords.matches(ClientKey::User(user), password, hash).await? {
            return Err(IdentityError::WrongSecret { what: "password" });
        }
        self.sign_in_limiter.identified_succeeded(tag.as_bytes());
        Ok(())
    }
}
