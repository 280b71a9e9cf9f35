//! Provisioning: accounts and groups that an external directory synchronizes. All changes of one request are one
//! command, so all or none of them happen. After a refusal, the API makes the suspensions and removals alone.

use crate::{
    accounts::Accounts,
    error::IdentityError,
    slugs::{slug_candidates, unique_slug},
    users::{EDIT_ATTEMPTS_MAX, PreparedUser, ProfileEdit, ProfilePatch, identity_at},
};
use charter_commands::{
    AddMember, Class, Code, Command, CommandBatch, CreateGroup, ReactivateUser, Refusal, RegisterUser,
    RemoveMember, RenameGroup, SetGroupExternalId, SuspendUser,
};
use charter_engine::{CommandError, Precondition, Receipt, Request, RequestMeta};
use charter_events::{
    DisplayName, ExternalId, GroupId, Issuer, Offset, Profile, ProfileField, Slug, UserId, UserKind,
};
use charter_policy::{Caller, Policy, UserStatus, UserView};
use std::{collections::BTreeSet, sync::Arc};

/// An account of a person, as a directory creates it.
#[derive(Clone)]
pub struct NewAccount {
    /// The name with which the user signs in.
    pub login_name: String,
    pub display_name: Option<DisplayName>,
    pub email: Option<String>,
    /// The user's id in the directory.
    pub external_id: Option<ExternalId>,
    pub active: bool,
}

/// An account that a directory has created.
#[derive(Debug, Clone)]
pub struct ProvisionedUser {
    pub receipt: Receipt,
    /// The deleted accounts that gave up their names for it.
    pub namesakes: Vec<UserId>,
}

/// A change of an account by a directory.
#[derive(Clone, Default)]
pub struct AccountChange {
    /// The changes of names and e-mail address.
    pub names: ProfilePatch,
    /// Whether the account is active. Unchanged when absent.
    pub active: Option<bool>,
    /// The last event that had changed the account when the directory read it. The change is refused (`stale`) when
    /// there is a later one.
    pub expected_version: Option<Offset>,
}

/// A group, as a directory creates it.
#[derive(Debug, Clone)]
pub struct NewGroup {
    /// The name of the group. Its slug is generated from it.
    pub name: DisplayName,
    /// The group's id in the directory.
    pub external_id: Option<ExternalId>,
    pub members: Vec<UserId>,
}

/// A change of a group by a directory.
#[derive(Debug, Clone, Default)]
pub struct GroupChange {
    /// The name of the group. Unchanged when absent.
    pub name: Option<DisplayName>,
    /// The group's id in the directory, or none. Unchanged when absent.
    pub external_id: Option<Option<ExternalId>>,
    pub members: MemberChange,
    /// The last event that had changed the group when the directory read it. The change is refused (`stale`) when there
    /// is a later one.
    pub expected_version: Option<Offset>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MemberChange {
    /// Adds and removes users. No user is in both sets.
    Edit { add: BTreeSet<UserId>, remove: BTreeSet<UserId> },
    /// Makes these users the members. Only members that the directory knows of, or has deleted itself, are removed.
    Replace(BTreeSet<UserId>),
}

impl Default for MemberChange {
    fn default() -> Self {
        Self::Edit { add: BTreeSet::new(), remove: BTreeSet::new() }
    }
}

impl MemberChange {
    /// Adds users, in addition to the changes so far.
    pub fn add(&mut self, users: BTreeSet<UserId>) {
        match self {
            Self::Replace(all) => all.extend(users),
            Self::Edit { add, remove } => {
                remove_each(remove, &users);
                add.extend(users);
            }
        }
    }

    /// Removes users, in addition to the changes so far.
    pub fn remove(&mut self, users: BTreeSet<UserId>) {
        match self {
            Self::Replace(all) => remove_each(all, &users),
            Self::Edit { add, remove } => {
                remove_each(add, &users);
                remove.extend(users);
            }
        }
    }

    /// The users that are to be members.
    pub fn added(&self) -> impl Iterator<Item = UserId> + '_ {
        match self {
            Self::Replace(users) | Self::Edit { add: users, .. } => users.iter().copied(),
        }
    }

    /// Returns the current members that this change of a directory removes.
    pub fn removed(&self, policy: &Policy, group: GroupId, directory: &Caller) -> Vec<UserId> {
        match self {
            Self::Edit { remove, .. } => {
                remove.iter().copied().filter(|user| policy.is_member(group, *user)).collect()
            }
            Self::Replace(all) => {
                let is_known = |user: &UserId| {
                    policy.user(*user).is_some_and(|user| is_in_directory(policy, &user))
                        || is_by(policy.deleted_only_by(*user), directory)
                };
                policy.members(group).filter(|user| !all.contains(user)).filter(is_known).collect()
            }
        }
    }
}

/// Looks only at the users to remove, because a directory may send a separate operation for each member.
fn remove_each(from: &mut BTreeSet<UserId>, users: &BTreeSet<UserId>) {
    for user in users {
        from.remove(user);
    }
}

fn is_by(actor: Option<UserId>, directory: &Caller) -> bool {
    actor.is_some() && actor == directory.user()
}

/// Whether a directory knows of an account: it belongs to a person, is no integration's, and is neither erased
/// nor scheduled for deletion.
pub fn is_in_directory(policy: &Policy, user: &UserView<'_>) -> bool {
    user.kind == UserKind::Person
        && policy.integration_of_user(user.id).is_none()
        && !matches!(user.status, UserStatus::AwaitingDeletion | UserStatus::Erased)
}

impl Accounts {
    /// Creates a new account of a person, with a username generated from the login name. An account that is not active
    /// is created and suspended in one command. Accounts that only the caller has deleted give up their names for it.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn provision_user(
        &self,
        caller: Caller,
        new: NewAccount,
        meta: RequestMeta,
    ) -> Result<ProvisionedUser, IdentityError> {
        let username = match self.free_username(&self.engine.policy(), &new.login_name) {
            Some(username) => username,
            None => unique_slug(&new.login_name, "user")?,
        };
        match self.register_account(caller.clone(), &new, username, meta.clone()).await {
            // Another request took the name meanwhile. Nothing was written for this one, so the retry creates no second
            // account.
            Err(error) if is_taken(&error, "username") => {
                self.register_account(caller, &new, unique_slug(&new.login_name, "user")?, meta).await
            }
            result => result,
        }
    }

    async fn register_account(
        &self,
        caller: Caller,
        new: &NewAccount,
        username: Slug,
        meta: RequestMeta,
    ) -> Result<ProvisionedUser, IdentityError> {
        let NewAccount { login_name, display_name, email, external_id, active } = new.clone();
        let linked = self.directory_issuer().zip(external_id.as_ref());
        let identity = linked.map(|(issuer, id)| identity_at(issuer, id)).transpose()?;
        let login_name = Some(login_name);
        let names = Profile { username, display_name, email, login_name, external_id, identity };
        let PreparedUser { user, profile, key } = self.prepare_user_for(&caller, &names)?;
        let released = self.release_names(&caller, &profile).await?;
        let register = RegisterUser {
            user,
            kind: UserKind::Person,
            profile,
            has_password: false,
            has_address: names.email.is_some(),
        };
        let suspension = (!active).then(|| Command::from(SuspendUser { user }));
        let creation: Vec<Command> = [Command::from(register)].into_iter().chain(suspension).collect();
        let request = |commands| Request {
            secrets: vec![key.clone()],
            ..Request::new(caller.clone(), into_batch(commands), meta.clone())
        };
        if !released.accounts.is_empty() {
            let with_release = request([released.commands, creation.clone()].concat());
            let precondition = Some(Precondition::All(released.preconditions));
            match self.engine.submit(Request { precondition, ..with_release }).await {
                // A caller who may not edit the deleted account learns below that its name is taken.
                Err(CommandError::Refused(refusal)) if refusal.code.class() == Class::Forbidden => {}
                receipt => return Ok(ProvisionedUser { receipt: receipt?, namesakes: released.accounts }),
            }
        }
        let receipt = self.engine.submit(request(creation)).await?;
        Ok(ProvisionedUser { receipt, namesakes: Vec::new() })
    }

    /// Changes the names, the e-mail address and the status of an account in one command.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub async fn change_account(
        self: &Arc<Self>,
        caller: Caller,
        user: UserId,
        change: AccountChange,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let accounts = self.clone();
        let work = async move {
            for _ in 1..EDIT_ATTEMPTS_MAX {
                let caller = caller.clone();
                let change = change.clone();
                let meta = meta.clone();
                let has_expected_version = change.expected_version.is_some();
                match accounts.change_account_once(caller, user, change, meta).await {
                    Err(error) if error.code() == Code::Stale.as_str() && !has_expected_version => {}
                    result => return result,
                }
            }
            accounts.change_account_once(caller, user, change, meta).await
        };
        self.change_profile(user, work).await
    }

    async fn change_account_once(
        &self,
        caller: Caller,
        user: UserId,
        change: AccountChange,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let AccountChange { names, active, expected_version } = change;
        let has_edits = names.changes_profile() || names.kind.is_some();
        let ProfileEdit { command: edit, precondition: profile_precondition, new_key } =
            self.edit(user, names, self.directory_issuer()).await?;
        if new_key.is_none() {
            self.require_key_to_return(user, active).await?;
        }
        let changed = edit.changed.clone();
        let policy = self.engine.policy();
        require_same_person(&policy, user, &changed)?;
        let reactivates = active == Some(true) && is_by(policy.suspended_only_by(user), &caller);
        let status_change = match active {
            Some(true) if reactivates => Some(ReactivateUser { user }.into()),
            Some(false) => Some(SuspendUser { user }.into()),
            // A directory lifts only its own suspension, and only the user can accept an invitation.
            Some(true) | None => None,
        };
        let edit = (has_edits || status_change.is_none()).then(|| Command::from(edit));
        let commands: Vec<Command> = edit.into_iter().chain(status_change).collect();
        let command = into_batch(commands);
        let account_precondition =
            expected_version.map(|changed_at| Precondition::Account { user, changed_at });
        let mut precondition = account_precondition.or(profile_precondition);
        if reactivates {
            precondition = Some(Precondition::same_suspension(&policy, user, precondition));
        }
        let request =
            Request { secrets: Vec::from_iter(new_key), precondition, ..Request::new(caller, command, meta) };
        self.require_recent_for_profile(user, &changed, &request).await?;
        Ok(self.engine.submit(request).await?)
    }

    /// Creates a group with its members in one command. Its slug is generated from its name.
    ///
    /// # Errors
    /// [`CommandError`].
    pub async fn provision_group(
        &self,
        caller: Caller,
        new: NewGroup,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let policy = self.engine.policy();
        let is_free = |slug: &Slug| policy.group_by_slug(slug.as_str()).is_none();
        let slug = match slug_candidates(new.name.as_str(), "group").find(is_free) {
            Some(slug) => slug,
            None => unique_slug(new.name.as_str(), "group")?,
        };
        match self.make_group(caller.clone(), &new, slug, meta.clone()).await {
            Err(error) if is_taken(&error, "slug") => {
                let slug = unique_slug(new.name.as_str(), "group")?;
                self.make_group(caller, &new, slug, meta).await
            }
            result => result,
        }
    }

    async fn make_group(
        &self,
        caller: Caller,
        new: &NewGroup,
        slug: Slug,
        meta: RequestMeta,
    ) -> Result<Receipt, IdentityError> {
        let create = CreateGroup { slug, name: new.name.clone() };
        let command = CommandBatch::create_group(create, new.external_id.clone(), &new.members);
        Ok(self.engine.submit(Request::new(caller, command, meta)).await?)
    }

    /// Changes a group's name, its id in the directory and its members in one command. Members are added before others
    /// are removed. None when nothing had to change.
    ///
    /// # Errors
    /// [`CommandError`].
    pub async fn change_group(
        &self,
        caller: Caller,
        group: GroupId,
        change: GroupChange,
        meta: RequestMeta,
    ) -> Result<Option<Receipt>, IdentityError> {
        for _ in 1..EDIT_ATTEMPTS_MAX {
            match self.change_group_once(caller.clone(), group, &change, meta.clone()).await {
                Err(error) if error.code() == Code::Stale.as_str() && change.expected_version.is_none() => {
                    // Another server may have changed the group. Its events are read before the next attempt.
                    let _ = self.engine.sync().await;
                }
                result => return result,
            }
        }
        self.change_group_once(caller, group, &change, meta).await
    }

    async fn change_group_once(
        &self,
        caller: Caller,
        group: GroupId,
        change: &GroupChange,
        meta: RequestMeta,
    ) -> Result<Option<Receipt>, IdentityError> {
        let policy = self.engine.policy();
        let view = policy.group(group);
        let GroupChange { name, external_id, members, expected_version } = change;
        let name = name.clone().filter(|name| view.is_none_or(|view| view.name != name));
        let rename = name.map(|name| RenameGroup { group, name }.into());
        let external_id =
            external_id.clone().filter(|id| view.is_none_or(|view| view.external_id != id.as_ref()));
        let external_id = external_id.map(|external_id| SetGroupExternalId { group, external_id }.into());
        let joining: Vec<UserId> = members.added().filter(|user| !policy.is_member(group, *user)).collect();
        let leaving = members.removed(&policy, group, &caller);
        let join = joining.into_iter().map(|user| AddMember { group, user }.into());
        let leave = leaving.into_iter().map(|user| RemoveMember { group, user }.into());
        let commands: Vec<Command> = rename.into_iter().chain(external_id).chain(join).chain(leave).collect();
        if commands.is_empty() {
            return Ok(None);
        }
        // The members to remove were chosen from the current ones, so the group must not have changed since.
        let read_version =
            matches!(members, MemberChange::Replace(_)).then(|| view.map(|view| view.changed_at)).flatten();
        let precondition =
            expected_version.or(read_version).map(|changed_at| Precondition::Group { group, changed_at });
        let request = Request { precondition, ..Request::new(caller, into_batch(commands), meta) };
        Ok(Some(self.engine.submit(request).await?))
    }

    /// The issuer whose subjects the directory's external ids are, if that is configured.
    fn directory_issuer(&self) -> Option<&Issuer> {
        let config = &self.config;
        config.oidc_issuer.as_ref().filter(|_| config.oidc_scim_external_id)
    }

    /// A username like the login name that no user has.
    pub(crate) fn free_username(&self, policy: &Policy, login_name: &str) -> Option<Slug> {
        let is_free = |name: &Slug| policy.user_by_tag(&self.profile_cipher.tag(name.as_str())).is_none();
        slug_candidates(login_name, "user").find(is_free)
    }
}

/// Refuses another external id for a suspended account. A directory that has matched a new hire to a leaver by name
/// sends such a change, and would then reactivate the leaver's account.
fn require_same_person(policy: &Policy, user: UserId, changed: &[ProfileField]) -> Result<(), Refusal> {
    let is_suspended = policy.user(user).is_some_and(|user| user.status == UserStatus::Suspended);
    if !is_suspended || !changed.contains(&ProfileField::ExternalId) {
        return Ok(());
    }
    let detail = "a directory can't change the external id of a suspended account, which may be another person's: an \
                  administrator has to rename that account, or to change its external id";
    Err(Refusal::for_field(Code::InvalidState, "external_id", detail))
}

/// Combines several commands into one. A single command stays as it is.
fn into_batch(commands: Vec<Command>) -> Command {
    match <[Command; 1]>::try_from(commands) {
        Ok([command]) => command,
        Err(commands) => CommandBatch::of(commands).into(),
    }
}

/// Whether a command was refused because a generated name is taken.
fn is_taken(error: &IdentityError, field: &str) -> bool {
    let IdentityError::Command(CommandError::Refused(refusal)) = error else { return false };
    refusal.code == Code::NameTaken && refusal.field.as_deref() == Some(field)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_change_of_member_wins() {
        let [one, two] = [1, 2].map(UserId::from_u128);
        let mut change = MemberChange::default();
        change.add([one, two].into());
        change.remove([one].into());
        assert_eq!(change, MemberChange::Edit { add: [two].into(), remove: [one].into() });
        change.add([one].into());
        assert_eq!(change, MemberChange::Edit { add: [one, two].into(), remove: [].into() });
        let mut change = MemberChange::Replace([one].into());
        change.add([two].into());
        change.remove([one].into());
        assert_eq!(change, MemberChange::Replace([two].into()));
    }
}
