//! Audit entries for users, groups and credentials. For a profile they list which members changed, never their values.

use super::entry::Entry;
use crate::{column_values::missing, projection::ApplyError};
use charter_events::{
    CredentialPasswordChanged, CredentialTokenIssued, CredentialTokenRevoked, ExternalId,
    GroupBuiltInCreated, GroupCreated, GroupExternalIdChanged, GroupId, GroupRenamed, GroupSlugChanged,
    Pattern, ProfileField, TokenId, UserDeletionScheduled, UserId, UserInvited, UserProfileChanged,
    UserRegistered,
};
use charter_policy::{UserStatus, UserView};

impl<'a> Entry<'a> {
    fn known_user(&self, id: UserId) -> Result<UserView<'a>, ApplyError> {
        self.before.user(id).ok_or_else(|| missing("user", id))
    }

    pub(super) fn user_invited(self, e: &UserInvited) -> Self {
        self.user(e.user).new_value("kind", e.kind.as_str()).new_value("status", UserStatus::Invited.as_str())
    }

    pub(super) fn user_registered(self, e: &UserRegistered) -> Self {
        let before = self.before.user(e.user).map(|view| view.status.as_str());
        self.user(e.user)
            .optional_old_value("status", before)
            .new_value("kind", e.kind.as_str())
            .new_value("status", UserStatus::Active.as_str())
    }

    pub(super) fn user_profile_changed(self, e: &UserProfileChanged) -> Result<Self, ApplyError> {
        let kind = self.known_user(e.user)?.kind;
        let entry = self.user(e.user).new_list("changed", e.changed.iter().copied().map(field));
        Ok(if kind == e.kind {
            entry
        } else {
            entry.old_value("kind", kind.as_str()).new_value("kind", e.kind.as_str())
        })
    }

    pub(super) fn status_changed(self, id: UserId, to: &str) -> Result<Self, ApplyError> {
        let status = self.known_user(id)?.status;
        Ok(self.user(id).old_value("status", status.as_str()).new_value("status", to))
    }

    pub(super) fn deletion_scheduled(self, e: &UserDeletionScheduled) -> Result<Self, ApplyError> {
        let entry = self.status_changed(e.user, UserStatus::AwaitingDeletion.as_str())?;
        Ok(entry.new_value("erase_at", e.erase_at.to_string()))
    }

    pub(super) fn deletion_cancelled(self, id: UserId) -> Result<Self, ApplyError> {
        let erase_at = self.known_user(id)?.erase_at;
        let to = self.before.status_before_deletion(id).unwrap_or(UserStatus::Active);
        let entry = self.status_changed(id, to.as_str())?;
        Ok(entry.optional_old_value("erase_at", erase_at.map(|time| time.to_string())))
    }

    pub(super) fn password_changed(self, e: &CredentialPasswordChanged) -> Result<Self, ApplyError> {
        let had = self.known_user(e.user)?.has_password;
        Ok(self.user(e.user).old_value("has_password", had).new_value("has_password", e.has_password))
    }

    pub(super) fn token_issued(self, e: &CredentialTokenIssued) -> Self {
        let name = e.name.as_str();
        let entry = self
            .user(e.user)
            .new_value("token", e.token.to_string())
            .name("token", name)
            .optional_new_value("expires_at", e.expires_at.map(|time| time.to_string()));
        match &e.mask {
            Some(mask) => entry.new_list("mask", mask.iter().map(Pattern::as_str)),
            None => entry,
        }
    }

    pub(super) fn token_changed(self, token: TokenId) -> Result<Self, ApplyError> {
        let view = self.before.token(token).ok_or_else(|| missing("token", token))?;
        Ok(self.user(view.user).new_value("token", token.to_string()).name("token", view.name.as_str()))
    }

    pub(super) fn token_revoked(self, e: &CredentialTokenRevoked) -> Result<Self, ApplyError> {
        let view = self.before.token(e.token).ok_or_else(|| missing("token", e.token))?;
        Ok(self.user(view.user).old_value("token", e.token.to_string()).name("token", view.name.as_str()))
    }

    pub(super) fn group_created(self, e: &GroupCreated) -> Self {
        let slug = e.slug.as_str();
        let name = e.name.as_str();
        self.named_group(e.group, slug, name).new_value("slug", slug).new_value("name", name)
    }

    pub(super) fn built_in_group_created(self, e: &GroupBuiltInCreated) -> Result<Self, ApplyError> {
        let group = self.before.built_in_group(e.group).ok_or_else(|| missing("group", e.group))?;
        let slug = group.reference.as_str();
        let name = e.name.as_str();
        Ok(self.named_group(e.group, slug, name).new_value("slug", slug).new_value("name", name))
    }

    pub(super) fn group_renamed(self, e: &GroupRenamed) -> Result<Self, ApplyError> {
        let view = self.before.group(e.group).ok_or_else(|| missing("group", e.group))?;
        let name = e.name.as_str();
        Ok(self
            .group(e.group)
            .old_value("name", view.name.as_str())
            .new_value("name", name)
            .search_term(name))
    }

    pub(super) fn group_slug_changed(self, e: &GroupSlugChanged) -> Result<Self, ApplyError> {
        let old = self.before.group(e.group).ok_or_else(|| missing("group", e.group))?.slug;
        Ok(self
            .group(e.group)
            .old_value("slug", old.as_str())
            .new_value("slug", e.slug.as_str())
            .search_term(e.slug.as_str()))
    }

    pub(super) fn group_external_id(self, e: &GroupExternalIdChanged) -> Result<Self, ApplyError> {
        let view = self.before.group(e.group).ok_or_else(|| missing("group", e.group))?;
        let old = view.external_id;
        let new = e.external_id.as_ref();
        let entry = self.group(e.group).optional_old_value("external_id", old.map(ExternalId::as_str));
        let entry = entry.optional_new_value("external_id", new.map(ExternalId::as_str));
        Ok(new.into_iter().fold(entry, |entry, id| entry.search_term(id.as_str())))
    }

    pub(super) fn group_deleted(self, id: GroupId) -> Result<Self, ApplyError> {
        let view = self.before.group(id).ok_or_else(|| missing("group", id))?;
        Ok(self.group(id).old_value("slug", view.reference).old_value("name", view.name.as_str()))
    }
}

const fn field(field: ProfileField) -> &'static str {
    match field {
        ProfileField::Username => "username",
        ProfileField::DisplayName => "display_name",
        ProfileField::Email => "email",
        ProfileField::LoginName => "login_name",
        ProfileField::ExternalId => "external_id",
        ProfileField::Identity => "identity",
    }
}
