//! Changes the names, address, identity at a provider or kind of a user.
//!
//! Refusals: `forbidden` without `core.user.edit`; `not_found`; `invalid_state` for an erased account;
//! `token_too_narrow` for the caller's own account through a token with limited permissions; `invalid_credential` for a
//! change of the kind that keeps the identity; `name_taken`; `limit_exceeded`; `last_administrator`.
//!
//! `not_held` and `outlives_holder` protect other users. To change a name, an identity or the kind, the caller must
//! permanently hold every present and future permission of the user, and for an address or an identity also
//! `core.user.edit`. To edit an administrator in any way, the caller must be one. To change their own identity or kind,
//! callers must be permanent administrators. `recovery.rs` says when `core.user.recover` is enough.
//! A caller who has deleted an account can free its names without holding its permissions.
//!
//! An identity authenticates the user it is linked to, so a change of the identity ends all sessions of the user in the
//! same command, like a change of the password.

use super::{
    find_existing_user,
    keys_first::{require_not_released, separate_names},
    require_may_change, require_names_free_but_for,
};
use crate::{
    Code, CommandEvents, Context, Guard,
    authorize::require_global,
    authorize::require_unrestricted_token,
    command::Decide,
    delegation::{require_administrator, require_holds_all_of_user, require_lasting_way_in},
    recovery::{require_may_recover, require_may_rename},
    refusal::Refusal,
};
use charter_events::{
    CorePermission, CredentialPasswordChanged, CredentialSessionsEnded, CredentialTokenRevoked, Event,
    ProfileField, SealedProfile, UserId, UserKind, UserProfileChanged,
};
use charter_policy::{Policy, RequiredDuration, UserView};
use std::collections::BTreeSet;

/// Changes the names, address, identity at a provider or kind of a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EditUser {
    /// The user to edit.
    pub user: UserId,
    /// The new kind of the user: person or service.
    pub kind: Option<UserKind>,
    /// The whole new profile, encrypted.
    pub profile: Option<SealedProfile>,
    /// The profile fields that change.
    pub changed: Vec<ProfileField>,
}

impl Decide for EditUser {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::UserEdit)?;
        let user = find_existing_user(policy, self.user)?;
        require_may_change(policy, ctx, user.id)?;
        require_not_released(&user)?;
        let profile = self.profile.as_ref().or(user.profile).ok_or_else(|| super::invalid_state(&user))?;
        let names = separate_names(policy, ctx, user.id, profile);
        let profile = names.profile;
        let changed = self.changed(&user, &profile);
        let kind = self.kind.unwrap_or(user.kind);
        if changed.is_empty() && kind == user.kind {
            return Ok(CommandEvents::unchanged());
        }
        let own = ctx.caller.user() == Some(user.id);
        if own {
            require_unrestricted_token(ctx)?;
        }
        // Guard the names and the address. Gateways, providers and resets identify users by these fields, so the
        // caller could take over the account.
        let releases_names = only_releases_names(policy, ctx, user.id, &profile, &changed);
        if !own && !releases_names && changed.iter().any(is_unique_name) {
            ctx.guard(Guard::HoldToRename, || require_may_rename(policy, ctx, user.id))?;
        } else if !own && changed.contains(&ProfileField::Email) {
            ctx.guard(Guard::HoldToRename, || require_may_recover(policy, ctx, user.id))?;
        }
        let relinked = changed.contains(&ProfileField::Identity);
        if relinked && !releases_names {
            require_may_link(policy, ctx, &user)?;
        }
        let loses_password = kind == UserKind::Service && user.has_password;
        if kind != user.kind {
            require_may_change_kind(policy, ctx, user.id)?;
            require_identity_ends(&profile, relinked)?;
        }
        require_names_free_but_for(policy, ctx, user.id, &profile, names.yielding_user)?;
        if !own && (changed.contains(&ProfileField::Email) || (relinked && profile.identity.is_some())) {
            require_lasting_way_in(policy, ctx, CorePermission::UserEdit, None)?;
        }
        let changed = changed.into_iter().collect();
        let mut events: Vec<Event> = names.first_event.into_iter().collect();
        events.push(UserProfileChanged { user: user.id, kind, profile, changed }.into());
        if loses_password {
            events.push(CredentialPasswordChanged { user: user.id, has_password: false }.into());
        }
        if loses_password || relinked {
            events.push(CredentialSessionsEnded { user: user.id }.into());
        }
        // Revoke the tokens of a service that becomes a person. Otherwise their holders could approve and review as
        // that person.
        let becomes_person = kind == UserKind::Person && user.kind == UserKind::Service;
        let ends_tokens = becomes_person && ctx.is_guard_enabled(Guard::TokensEndWithService);
        let tokens: Vec<_> = policy.tokens_of(user.id).filter(|_| ends_tokens).collect();
        events.extend(tokens.iter().map(|token| Event::from(CredentialTokenRevoked { token: token.id })));
        Ok(CommandEvents { ended_credentials: tokens.len(), ..CommandEvents::new(events) })
    }
}

impl EditUser {
    /// Returns the fields that the caller lists, and those whose tags differ. The names are encrypted, but their tags
    /// can be compared.
    fn changed(&self, user: &UserView<'_>, profile: &SealedProfile) -> BTreeSet<ProfileField> {
        if self.profile.is_none() {
            return BTreeSet::new();
        }
        let mut changed: BTreeSet<_> = self.changed.iter().copied().collect();
        let differs = |field, old: Option<_>, new: Option<_>| (old != new).then_some(field);
        let old = user.profile;
        changed.extend(differs(ProfileField::Username, old.map(|old| old.username), Some(profile.username)));
        changed.extend(differs(
            ProfileField::LoginName,
            old.and_then(|old| old.login_name),
            profile.login_name,
        ));
        changed.extend(differs(
            ProfileField::ExternalId,
            old.and_then(|old| old.external_id),
            profile.external_id,
        ));
        changed.extend(differs(ProfileField::Identity, old.and_then(|old| old.identity), profile.identity));
        changed
    }
}

/// Whether the caller only frees the names of an account that they have deleted, which opens that account to nobody.
/// Gateways trust usernames, so the username may change only if the caller has also created the account.
fn only_releases_names(
    policy: &Policy,
    ctx: &Context<'_>,
    user: UserId,
    profile: &SealedProfile,
    changed: &BTreeSet<ProfileField>,
) -> bool {
    let Some(caller) = ctx.caller.user() else { return false };
    let is_released = |field: &ProfileField| match field {
        ProfileField::LoginName => profile.login_name.is_none(),
        ProfileField::ExternalId => profile.external_id.is_none(),
        ProfileField::Identity => profile.identity.is_none(),
        ProfileField::Username => policy.account_created_by(user) == Some(caller),
        ProfileField::DisplayName | ProfileField::Email => false,
    };
    policy.deleted_only_by(user) == Some(caller) && changed.iter().all(is_released)
}

/// Whether other systems identify the user by this field. The address and the identity have separate rules.
const fn is_unique_name(field: &ProfileField) -> bool {
    match field {
        ProfileField::Username | ProfileField::LoginName | ProfileField::ExternalId => true,
        ProfileField::DisplayName | ProfileField::Email | ProfileField::Identity => false,
    }
}

/// Refuses a change of the kind that keeps the identity. The holder of a service's identity could otherwise approve and
/// review as a person, and a person would keep a way into the service.
fn require_identity_ends(profile: &SealedProfile, is_relinked: bool) -> Result<(), Refusal> {
    if profile.identity.is_some() && !is_relinked {
        let detail = "an account can't keep its identity at a provider when its kind changes";
        return Err(Refusal::for_field(Code::InvalidCredential, "identity", detail));
    }
    Ok(())
}

/// A person loses their password as a service, and a service loses its tokens as a person.
fn require_may_change_kind(policy: &Policy, ctx: &Context<'_>, user: UserId) -> Result<(), Refusal> {
    ctx.guard(Guard::HoldToChangeKind, || {
        if ctx.caller.user() == Some(user) {
            return require_administrator(policy, ctx, RequiredDuration::Until(None));
        }
        require_holds_all_of_user(policy, ctx, user)
    })
}

/// A caller who links another user to an identity could sign in as that user, even without their second factor.
/// Callers can't link themselves, because that would be a way to sign in without their password. Permanent
/// administrators are exempt, because they could let another user do it.
fn require_may_link(policy: &Policy, ctx: &Context<'_>, user: &UserView<'_>) -> Result<(), Refusal> {
    let lasting = RequiredDuration::Until(None);
    if ctx.caller.user() == Some(user.id) {
        ctx.guard(Guard::OwnIdentity, || require_administrator(policy, ctx, lasting))
    } else {
        ctx.guard(Guard::HoldToLink, || require_holds_all_of_user(policy, ctx, user.id))
    }
}
