//! Queries for users, groups, tokens and ended sessions.

use crate::{
    GroupView, Policy, Position, TokenView, UserStatus, UserView,
    containers::{
        index::{GroupIx, UserIx},
        persistent_set::PersistentSet,
    },
    questions::who_can::first_index_after,
    state::users::Creator,
    work,
};
use charter_events::{GroupId, NameTag, Offset, SessionId, Timestamp, TokenId, UserId};

impl Policy {
    /// Returns a user that was ever known. An erased user stays known, without a profile.
    pub fn user(&self, id: UserId) -> Option<UserView<'_>> {
        self.user_view(self.user_ix(id)?)
    }

    /// Returns the user with a name of this tag.
    pub fn user_by_tag(&self, tag: &NameTag) -> Option<UserId> {
        self.users.tags.get(tag).map(|ix| self.user_id(*ix))
    }

    /// Returns all users in order of creation, erased ones included.
    pub fn users(&self) -> impl Iterator<Item = UserView<'_>> {
        self.users_after(None)
    }

    /// Returns the users after a position.
    pub fn users_after(&self, after: Option<Position>) -> impl Iterator<Item = UserView<'_>> {
        (first_index_after(after)..self.users.ids.len() as u32).filter_map(|ix| self.user_view(UserIx(ix)))
    }

    /// Returns the status that a user awaiting deletion had before, and gets back if the deletion is cancelled.
    pub fn status_before_deletion(&self, id: UserId) -> Option<UserStatus> {
        self.users.get(self.user_ix(id)?)?.before_deletion
    }

    /// Returns how many users were ever created.
    pub fn user_count(&self) -> usize {
        self.users.ids.len()
    }

    fn user_view(&self, ix: UserIx) -> Option<UserView<'_>> {
        work::count(work::STEPS_OF_VIEW);
        let facts = self.users.get(ix)?;
        Some(UserView {
            id: self.user_id(ix),
            kind: facts.kind,
            status: facts.status,
            profile: facts.profile.as_ref(),
            has_password: facts.has_password,
            erase_at: facts.erase_at,
            changed_at: facts.changed_at,
            created_at: facts.created_at,
            sessions_ended_at: facts.sessions_ended,
            position: Position(u64::from(ix.0)),
        })
    }

    pub(crate) fn group_ix(&self, id: GroupId) -> Option<GroupIx> {
        self.groups.ids.get(id.as_uuid()).map(GroupIx).filter(|ix| self.groups.get(*ix).is_some())
    }

    pub(crate) fn group_id(&self, ix: GroupIx) -> GroupId {
        GroupId::new(self.groups.ids.id(ix.0))
    }

    /// Returns a group.
    pub fn group(&self, id: GroupId) -> Option<GroupView<'_>> {
        self.group_view(self.group_ix(id)?)
    }

    /// Returns the group with a slug, or the built-in group with a name such as `@people`.
    pub fn group_by_slug(&self, slug: &str) -> Option<GroupId> {
        let by_slug = self.groups.slugs.get(slug).map(|ix| self.group_id(*ix));
        by_slug.or_else(|| self.built_in_group_named(slug))
    }

    /// Returns how many groups were ever created.
    pub fn group_count(&self) -> usize {
        self.groups.ids.len()
    }

    /// Returns all groups in order of creation.
    pub fn groups(&self) -> impl Iterator<Item = GroupView<'_>> {
        self.groups_after(None)
    }

    /// Returns the groups after a position.
    pub fn groups_after(&self, after: Option<Position>) -> impl Iterator<Item = GroupView<'_>> {
        (first_index_after(after)..self.groups.ids.len() as u32).filter_map(|ix| self.group_view(GroupIx(ix)))
    }

    fn group_view(&self, ix: GroupIx) -> Option<GroupView<'_>> {
        work::count(work::STEPS_OF_VIEW);
        let facts = self.groups.get(ix)?;
        Some(GroupView {
            id: self.group_id(ix),
            slug: &facts.slug,
            reference: facts.built_in.as_deref().unwrap_or(facts.slug.as_str()),
            is_built_in: facts.built_in.is_some(),
            name: &facts.name,
            external_id: facts.external_id.as_ref(),
            changed_at: facts.changed_at,
            member_count: self.groups.members(ix).map_or(0, PersistentSet::len),
            position: Position(u64::from(ix.0)),
        })
    }

    /// Whether a user is the directory that provisions a group: the service that created it. Its external id does not
    /// tell, because not every directory sends one, and a user who edits groups could set it.
    pub fn provisions(&self, user: UserId, group: GroupId) -> bool {
        if self.home_of_group(group).is_some() {
            return false;
        }
        self.creator_of_group(group) == Some(Creator::Service(user))
    }

    /// Whether a person or a service created a group.
    #[doc(hidden)]
    pub fn has_created_group(&self, user: UserId, group: GroupId) -> bool {
        matches!(self.creator_of_group(group), Some(Creator::Person(id) | Creator::Service(id)) if id == user)
    }

    /// Returns the directory that has created a group.
    #[doc(hidden)]
    pub fn directory_of_group(&self, group: GroupId) -> Option<UserId> {
        let Some(Creator::Service(service)) = self.creator_of_group(group) else { return None };
        self.is_directory(service).then_some(service)
    }

    fn creator_of_group(&self, group: GroupId) -> Option<Creator> {
        self.groups.get(self.group_ix(group)?)?.created_by
    }

    /// Returns the members of a group, in the order in which the users were created.
    pub fn members(&self, group: GroupId) -> impl Iterator<Item = UserId> {
        self.members_after(group, None)
    }

    /// Returns the members of a group after the position of a user.
    pub fn members_after(&self, group: GroupId, after: Option<Position>) -> impl Iterator<Item = UserId> {
        let members = self.group_ix(group).and_then(|ix| self.groups.members(ix));
        let from = UserIx(first_index_after(after));
        let rest = members.into_iter().flat_map(move |members| members.range_from(&from));
        rest.inspect(|_| work::count(1)).map(|user| self.user_id(user))
    }

    /// Returns the groups of a user, in the order in which the groups were created.
    pub fn groups_of(&self, user: UserId) -> impl Iterator<Item = GroupId> {
        let principal = self.known_principal(user);
        principal.into_iter().flat_map(|principal| principal.groups).map(|group| self.group_id(*group))
    }

    /// Whether a user is a member of a group.
    pub fn is_member(&self, group: GroupId, user: UserId) -> bool {
        let both = self.group_ix(group).and_then(|group| self.groups.members(group)).zip(self.user_ix(user));
        both.is_some_and(|(members, user)| members.contains(&user))
    }

    /// Returns a token that was not revoked.
    pub fn token(&self, id: TokenId) -> Option<TokenView<'_>> {
        let facts = self.credentials.tokens.get(&id)?;
        Some(TokenView {
            id,
            user: self.user_id(facts.user),
            name: &facts.name,
            expires_at: facts.expires_at,
            mask: facts.mask.as_ref(),
            issued_at: facts.issued_at,
            made_by: facts.made_by.map(|ix| self.user_id(ix)),
            renewed_at: facts.renewed_at,
            is_kept: facts.is_kept,
        })
    }

    /// Returns the unexpired tokens whose issuer is no longer active, each with its issuer. This reads every user.
    #[doc(hidden)]
    pub fn tokens_of_inactive_issuers(
        &self,
        now: Timestamp,
    ) -> impl Iterator<Item = (UserId, TokenView<'_>)> {
        let tokens = self.users().flat_map(|user| self.tokens_of(user.id));
        tokens.filter(move |token| token.expires_at.is_none_or(|end| now < end)).filter_map(|token| {
            let issuer = self.user(token.made_by?).filter(|issuer| !issuer.is_active())?;
            Some((issuer.id, token))
        })
    }

    /// Returns the tokens of a user, in order of their ids.
    pub fn tokens_of(&self, user: UserId) -> impl Iterator<Item = TokenView<'_>> {
        let user = self.user_ix(user);
        user.into_iter().flat_map(|user| self.credentials.tokens_of(user)).filter_map(|id| self.token(id))
    }

    /// Whether a session that began at the log offset `began` was ended early, on its own or with all sessions of the
    /// user.
    pub fn session_is_ended(&self, session: SessionId, user: UserId, began: Offset) -> bool {
        let all_ended = self.user(user).and_then(|view| view.sessions_ended_at);
        self.credentials.ended.contains_key(&session) || all_ended.is_some_and(|ended| began < ended)
    }
}
