//! Invitations. An invited account becomes active when its user accepts with a one-time link.

use crate::{
    accounts::Accounts,
    config::PasswordUsers,
    email_templates::{self, LinkMessage},
    error::IdentityError,
    mail_port::Email,
    one_time_links::{Delivery, LinkPurpose, NewLink, into_link_error},
    secret::{OneTimeLink, SecretText},
    users::PreparedUser,
};
use charter_commands::{
    AcceptInvitation, Command, CommandBatch, InviteUser, OffboardUser, RenewInvitation, WithdrawInvitation,
    offboarding::AccountEnd,
};
use charter_engine::{CommandError, Receipt, Request, RequestMeta};
use charter_events::{DisplayName, Identity, Profile, SealedProfile, Timestamp, UserId, UserKind};
use charter_policy::{Caller, Policy, UserStatus, UserView};
use charter_store::SecretWrite;

/// An invitation that was sent, or whose link the caller hands over.
#[derive(Debug, Clone)]
pub struct IssuedInvitation {
    /// The invited account.
    pub user: UserId,
    pub expires_at: Timestamp,
    /// The link, returned once. None when it was sent by e-mail.
    pub link: Option<OneTimeLink>,
    pub receipt: Receipt,
}

/// The input with which a user accepts an invitation.
#[derive(Clone)]
pub struct InvitationAcceptance {
    /// The secret of the link.
    pub secret: SecretText,
    /// The password that the user chooses.
    pub password: SecretText,
    /// The display name that the user chooses. When absent, that of the invitation stays.
    pub display_name: Option<DisplayName>,
}

/// The request that accepts an invitation, prepared after its link was checked.
struct PreparedAcceptance {
    user: UserId,
    names: Profile,
    request: Request,
}

impl Accounts {
    /// Creates an invited account and sends its link by e-mail. Without a mail server or an e-mail address, the link is
    /// returned instead.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn invite(
        &self,
        caller: Caller,
        profile: Profile,
        meta: RequestMeta,
    ) -> Result<IssuedInvitation, IdentityError> {
        self.invite_with(caller, profile, |_| Vec::new(), meta).await
    }

    /// Does the same as [`Accounts::invite`], in one command with further ones for the new account.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn invite_with(
        &self,
        caller: Caller,
        profile: Profile,
        further: impl FnOnce(UserId) -> Vec<Command>,
        meta: RequestMeta,
    ) -> Result<IssuedInvitation, IdentityError> {
        // The link is bound to the login name as it is stored.
        let profile = self.with_valid_names(profile, None)?;
        let delivery = self.delivery_to(&caller, profile.email.as_deref())?;
        let PreparedUser { user, profile: encrypted, key } = self.prepare_user(&profile)?;
        let shown = matches!(delivery, Delivery::Shown);
        let link = self.new_link(LinkPurpose::Invitation, user, Some(&profile), shown)?;
        let invite = Command::from(InviteUser { user, kind: UserKind::Person, profile: encrypted });
        let further = further(user);
        let command = if further.is_empty() {
            invite
        } else {
            CommandBatch::of([invite].into_iter().chain(further)).into()
        };
        let request = Request {
            secrets: vec![key],
            credential: Some(link.credential.clone()),
            returns_secret: shown,
            ..Request::new(caller, command, meta)
        };
        let receipt = self.engine.submit(request).await?;
        // A repeated request gets the account that the first one created.
        let user = receipt.created.map_or(user, UserId::new);
        self.deliver_invitation(user, delivery, link, receipt).await
    }

    /// Creates a new link for an invitation and sends it. The previous link becomes invalid.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn renew_invitation(
        &self,
        caller: Caller,
        user: UserId,
        meta: RequestMeta,
    ) -> Result<IssuedInvitation, IdentityError> {
        self.require_key(user).await?;
        let names = self.profile(user).await;
        let delivery = self.delivery_to(&caller, names.as_ref().and_then(|names| names.email.as_deref()))?;
        let shown = matches!(delivery, Delivery::Shown);
        let link = self.new_link(LinkPurpose::Invitation, user, names.as_ref(), shown)?;
        let request = Request {
            secrets: vec![LinkPurpose::Invitation.remove_all(user)],
            credential: Some(link.credential.clone()),
            returns_secret: shown,
            ..Request::new(caller, RenewInvitation { user, show_link: shown }.into(), meta)
        };
        let receipt = self.engine.submit(request).await?;
        self.deliver_invitation(user, delivery, link, receipt).await
    }

    async fn deliver_invitation(
        &self,
        user: UserId,
        delivery: Delivery,
        new: NewLink,
        receipt: Receipt,
    ) -> Result<IssuedInvitation, IdentityError> {
        let NewLink { secret, row, expires_at, .. } = new;
        let link = self.link_with_secret(LinkPurpose::Invitation, &secret);
        let (expires_at, link) = match delivery {
            Delivery::Shown => (expires_at, Some(link)),
            // The first request has already sent the e-mail, with its own secret.
            Delivery::ByEmail(..) if receipt.repeated => {
                (self.link_expiry(user, LinkPurpose::Invitation).await?, None)
            }
            Delivery::ByEmail(slot, to) => {
                let names = self.profile(user).await;
                let policy = self.engine.policy();
                let server = self.config.public_url.as_deref();
                let by_password = *self.password_users() == PasswordUsers::All;
                let (subject, text) = email_templates::invitation(
                    LinkMessage {
                        installation: policy.installation(),
                        server,
                        link: &link,
                        names: names.as_ref(),
                        expires_at,
                    },
                    by_password,
                );
                self.mail.enqueue(slot, user, Some(row), Email { to, subject, text });
                (expires_at, None)
            }
        };
        Ok(IssuedInvitation { user, expires_at, link, receipt })
    }

    /// Withdraws an invitation: removes the account and its link.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn withdraw_invitation(
        &self,
        caller: Caller,
        user: UserId,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        self.erase_invited(user, Request::new(caller, WithdrawInvitation { user }.into(), meta)).await
    }

    /// Takes everything from a user who leaves. If they were only invited, their account and its link are removed.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn offboard(
        &self,
        caller: Caller,
        command: OffboardUser,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let OffboardUser { user, account, .. } = command;
        let request = Request::new(caller, command.into(), meta);
        if account == AccountEnd::WithdrawInvitation {
            return self.erase_invited(user, request).await;
        }
        Ok(self.engine.submit(request).await?)
    }

    async fn erase_invited(&self, user: UserId, request: Request) -> Result<Receipt, IdentityError> {
        let secrets = vec![
            SecretWrite::DestroyUserKey { user },
            SecretWrite::RemovePassword { user },
            SecretWrite::RemoveCredentialsOf { user, kind: None },
        ];
        let receipt = self.engine.submit(Request { secrets, ..request }).await?;
        self.forget(user);
        Ok(receipt)
    }

    /// Activates an invited account with its link and a password. The link can be used once.
    ///
    /// # Errors
    /// [`IdentityError::InvalidLink`] when the link is unknown, used, expired, replaced or withdrawn; other
    /// [`IdentityError`]s.
    pub async fn accept_invitation(
        &self,
        acceptance: InvitationAcceptance,
        meta: RequestMeta,
    ) -> Result<(UserId, Receipt), IdentityError> {
        let InvitationAcceptance { secret, password, display_name } = acceptance;
        let PreparedAcceptance { user, names, request } =
            self.prepare_acceptance(&secret, display_name, None, true, meta).await?;
        let receipt = self
            .submit_with_password(request, user, &password, Some(&names))
            .await
            .map_err(into_link_error)?;
        Ok((user, receipt))
    }

    /// Activates an invited account with its link and an identity at a provider, without a password. The link can be
    /// used once. It stays valid when the request is refused, for instance because the identity belongs to another
    /// user.
    ///
    /// The caller must have just verified the provider's proof of the identity; nothing is verified here.
    ///
    /// # Errors
    /// [`IdentityError::InvalidLink`] when the link is unknown, used, expired, replaced or withdrawn; other
    /// [`IdentityError`]s.
    pub async fn accept_invitation_with_identity(
        &self,
        secret: &SecretText,
        identity: Identity,
        display_name: Option<DisplayName>,
        meta: RequestMeta,
    ) -> Result<(UserId, Receipt), IdentityError> {
        let PreparedAcceptance { user, request, .. } =
            self.prepare_acceptance(secret, display_name, Some(identity), false, meta).await?;
        let receipt = self.engine.submit(request).await.map_err(|error| into_link_error(error.into()))?;
        Ok((user, receipt))
    }

    /// Checks the link and prepares the request that accepts its invitation.
    async fn prepare_acceptance(
        &self,
        secret: &SecretText,
        display_name: Option<DisplayName>,
        identity: Option<Identity>,
        has_password: bool,
        meta: RequestMeta,
    ) -> Result<PreparedAcceptance, IdentityError> {
        let is_invited = |_: &Policy, user: &UserView<'_>| user.status == UserStatus::Invited;
        let link = self.check_link(secret, LinkPurpose::Invitation, is_invited).await?;
        let user = link.user;
        let (names, profile) = self.accepted_profile(user, display_name, identity).await?;
        let command = AcceptInvitation { user, profile, has_password };
        let request = Request {
            secrets: vec![LinkPurpose::Invitation.remove_all(user)],
            precondition: Some(link.precondition()),
            ..Request::new(Caller::System, command.into(), meta)
        };
        Ok(PreparedAcceptance { user, names, request })
    }

    /// The profile of the user after they accept, in plain text and encrypted.
    async fn accepted_profile(
        &self,
        user: UserId,
        display_name: Option<DisplayName>,
        identity: Option<Identity>,
    ) -> Result<(Profile, SealedProfile), IdentityError> {
        let unavailable =
            || IdentityError::from(CommandError::Unavailable { reason: "the user's names can't be read" });
        let encrypted = |policy: &Policy| policy.user(user).and_then(|user| user.profile.cloned());
        let current = encrypted(&self.engine.policy()).ok_or(IdentityError::InvalidLink)?;
        let mut names = self.profile(user).await.ok_or_else(unavailable)?;
        let before = names.clone();
        names.display_name = display_name.or(names.display_name);
        names.identity = identity.or(names.identity);
        if names == before {
            return Ok((names, current));
        }
        let key = self.store.user_key(user).await?.ok_or_else(unavailable)?;
        let changed = self.profile_cipher.encrypt(user, &key, &names)?;
        Ok((names, changed))
    }
}
