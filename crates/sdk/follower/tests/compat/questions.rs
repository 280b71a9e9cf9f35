//! The policy a follower gives out: what can be asked of it.

use charter_events::{
    DisplayName, GrantId, GroupId, NameTag, Namespace, ObjectId, Offset, Pattern, PermissionKey, RoleId,
    Scope, SeededRole, SessionId, Subject, Timestamp, TokenId, UserId,
};
use charter_policy::{
    AllowedObjects, At, Decision, EffectiveEntry, GrantView, GroupView, ObjectTypeView, ObjectView, Page,
    PermissionView, Policy, Position, RoleView, TokenView, UserStatus, UserView, WhoCan,
};

struct MyPolicy(Policy);

impl MyPolicy {
    fn is_administrator(&self, user: UserId, now: Timestamp) -> bool {
        self.0.is_administrator(user, now)
    }

    fn administrators(&self, now: Timestamp) -> Vec<UserId> {
        self.0.administrators(now)
    }

    fn allowed_objects(
        &self,
        user: UserId,
        key: &PermissionKey,
        object_type: &str,
        now: Timestamp,
        page: Page,
    ) -> AllowedObjects {
        self.0.allowed_objects(user, key, object_type, now, page)
    }

    fn at(&self, now: Timestamp) -> At<'_> {
        self.0.at(now)
    }

    fn check(&self, user: UserId, key: &PermissionKey, scope: Scope, now: Timestamp) -> Decision {
        self.0.check(user, key, scope, now)
    }

    fn check_batch(
        &self,
        user: UserId,
        questions: &[(PermissionKey, Scope)],
        now: Timestamp,
    ) -> Vec<Decision> {
        self.0.check_batch(user, questions, now)
    }

    fn effective(&self, user: UserId, scope: Scope, now: Timestamp) -> Vec<EffectiveEntry> {
        self.0.effective(user, scope, now)
    }

    fn allows_anywhere(&self, user: UserId, key: &PermissionKey, now: Timestamp) -> bool {
        self.0.allows_anywhere(user, key, now)
    }

    fn valid_until(&self, user: UserId, now: Timestamp) -> Option<Timestamp> {
        self.0.valid_until(user, now)
    }

    fn who_can(&self, key: &PermissionKey, scope: Scope, now: Timestamp, page: Page) -> WhoCan {
        self.0.who_can(key, scope, now, page)
    }

    fn version(&self) -> Offset {
        self.0.version()
    }

    fn recorded_at(&self) -> Timestamp {
        self.0.recorded_at()
    }

    fn installation(&self) -> Option<&DisplayName> {
        self.0.installation()
    }

    fn object(&self, id: ObjectId) -> Option<ObjectView<'_>> {
        self.0.object(id)
    }

    fn object_by_external_id(&self, object_type: &str, external_id: &str) -> Option<ObjectId> {
        self.0.object_by_external_id(object_type, external_id)
    }

    fn object_count(&self) -> usize {
        self.0.object_count()
    }

    fn objects(&self) -> impl Iterator<Item = ObjectView<'_>> {
        self.0.objects()
    }

    fn objects_after(&self, after: Option<Position>) -> impl Iterator<Item = ObjectView<'_>> {
        self.0.objects_after(after)
    }

    fn objects_of_type(
        &self,
        object_type: &str,
        after: Option<Position>,
    ) -> impl Iterator<Item = ObjectView<'_>> {
        self.0.objects_of_type(object_type, after)
    }

    fn object_count_of_type(&self, object_type: &str) -> usize {
        self.0.object_count_of_type(object_type)
    }

    fn children(&self, folder: ObjectId) -> impl Iterator<Item = ObjectId> {
        self.0.children(folder)
    }

    fn children_after(
        &self,
        folder: Option<ObjectId>,
        after: Option<Position>,
    ) -> impl Iterator<Item = ObjectView<'_>> {
        self.0.children_after(folder, after)
    }

    fn roots(&self) -> impl Iterator<Item = ObjectId> {
        self.0.roots()
    }

    fn child_count(&self, folder: ObjectId) -> usize {
        self.0.child_count(folder)
    }

    fn depth(&self, object: ObjectId) -> usize {
        self.0.depth(object)
    }

    fn subtree_height(&self, object: ObjectId) -> usize {
        self.0.subtree_height(object)
    }

    fn is_below(&self, object: ObjectId, ancestor: ObjectId) -> bool {
        self.0.is_below(object, ancestor)
    }

    fn ancestors(&self, object: ObjectId) -> impl Iterator<Item = ObjectId> {
        self.0.ancestors(object)
    }

    fn subtree(&self, folder: ObjectId) -> impl Iterator<Item = ObjectId> {
        self.0.subtree(folder)
    }

    fn owned_objects(&self, user: UserId) -> impl Iterator<Item = ObjectId> {
        self.0.owned_objects(user)
    }

    fn permission(&self, key: &str) -> Option<PermissionView<'_>> {
        self.0.permission(key)
    }

    fn permissions(&self) -> impl Iterator<Item = PermissionView<'_>> {
        self.0.permissions()
    }

    fn object_type(&self, name: &str) -> Option<ObjectTypeView<'_>> {
        self.0.object_type(name)
    }

    fn object_types(&self) -> impl Iterator<Item = ObjectTypeView<'_>> {
        self.0.object_types()
    }

    fn catalog_revision(&self, namespace: &Namespace) -> Option<u32> {
        self.0.catalog_revision(namespace)
    }

    fn role(&self, id: RoleId) -> Option<RoleView<'_>> {
        self.0.role(id)
    }

    fn role_by_slug(&self, slug: &str) -> Option<RoleId> {
        self.0.role_by_slug(slug)
    }

    fn role_count(&self) -> usize {
        self.0.role_count()
    }

    fn grant_count(&self) -> usize {
        self.0.grant_count()
    }

    fn roles(&self) -> impl Iterator<Item = RoleView<'_>> {
        self.0.roles()
    }

    fn seeded_role(&self, seeded: SeededRole) -> Option<RoleId> {
        self.0.seeded_role(seeded)
    }

    fn grant(&self, id: GrantId) -> Option<GrantView<'_>> {
        self.0.grant(id)
    }

    fn grant_content(&self, id: GrantId) -> Vec<Pattern> {
        self.0.grant_content(id)
    }

    fn grants(&self) -> impl Iterator<Item = GrantView<'_>> {
        self.0.grants()
    }

    fn grants_after(&self, after: Option<Position>) -> impl Iterator<Item = GrantView<'_>> {
        self.0.grants_after(after)
    }

    fn grants_of(&self, subject: Subject) -> impl Iterator<Item = GrantView<'_>> {
        self.0.grants_of(subject)
    }

    fn grants_of_after(
        &self,
        subject: Subject,
        after: Option<Position>,
    ) -> impl Iterator<Item = GrantView<'_>> {
        self.0.grants_of_after(subject, after)
    }

    fn grant_count_of(&self, subject: Subject) -> usize {
        self.0.grant_count_of(subject)
    }

    fn grants_at(&self, scope: Scope) -> impl Iterator<Item = GrantView<'_>> {
        self.0.grants_at(scope)
    }

    fn grant_count_at(&self, scope: Scope) -> usize {
        self.0.grant_count_at(scope)
    }

    fn grants_at_for(&self, scope: Scope, subject: Subject) -> impl Iterator<Item = GrantView<'_>> {
        self.0.grants_at_for(scope, subject)
    }

    fn grants_of_role(&self, role: RoleId) -> impl Iterator<Item = GrantView<'_>> {
        self.0.grants_of_role(role)
    }

    fn grants_of_role_after(
        &self,
        role: RoleId,
        after: Option<Position>,
    ) -> impl Iterator<Item = GrantView<'_>> {
        self.0.grants_of_role_after(role, after)
    }

    fn grant_count_of_role(&self, role: RoleId) -> usize {
        self.0.grant_count_of_role(role)
    }

    fn grants_ending_by(&self, now: Timestamp, limit: usize) -> Vec<GrantId> {
        self.0.grants_ending_by(now, limit)
    }

    fn next_grant_end(&self) -> Option<Timestamp> {
        self.0.next_grant_end()
    }

    fn user(&self, id: UserId) -> Option<UserView<'_>> {
        self.0.user(id)
    }

    fn user_by_tag(&self, tag: &NameTag) -> Option<UserId> {
        self.0.user_by_tag(tag)
    }

    fn users(&self) -> impl Iterator<Item = UserView<'_>> {
        self.0.users()
    }

    fn users_after(&self, after: Option<Position>) -> impl Iterator<Item = UserView<'_>> {
        self.0.users_after(after)
    }

    fn status_before_deletion(&self, id: UserId) -> Option<UserStatus> {
        self.0.status_before_deletion(id)
    }

    fn user_count(&self) -> usize {
        self.0.user_count()
    }

    fn group(&self, id: GroupId) -> Option<GroupView<'_>> {
        self.0.group(id)
    }

    fn group_by_slug(&self, slug: &str) -> Option<GroupId> {
        self.0.group_by_slug(slug)
    }

    fn group_count(&self) -> usize {
        self.0.group_count()
    }

    fn groups(&self) -> impl Iterator<Item = GroupView<'_>> {
        self.0.groups()
    }

    fn groups_after(&self, after: Option<Position>) -> impl Iterator<Item = GroupView<'_>> {
        self.0.groups_after(after)
    }

    fn members(&self, group: GroupId) -> impl Iterator<Item = UserId> {
        self.0.members(group)
    }

    fn members_after(&self, group: GroupId, after: Option<Position>) -> impl Iterator<Item = UserId> {
        self.0.members_after(group, after)
    }

    fn groups_of(&self, user: UserId) -> impl Iterator<Item = GroupId> {
        self.0.groups_of(user)
    }

    fn is_member(&self, group: GroupId, user: UserId) -> bool {
        self.0.is_member(group, user)
    }

    fn token(&self, id: TokenId) -> Option<TokenView<'_>> {
        self.0.token(id)
    }

    fn tokens_of(&self, user: UserId) -> impl Iterator<Item = TokenView<'_>> {
        self.0.tokens_of(user)
    }

    fn session_is_ended(&self, session: SessionId, user: UserId, began: Offset) -> bool {
        self.0.session_is_ended(session, user, began)
    }
}
