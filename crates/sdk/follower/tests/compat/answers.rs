//! What a policy answers with, and who asks it.

use charter_events::{
    Actor, CommandMeta, DisplayName, Effect, EventId, ExternalId, GrantId, GroupId, Hash, Head, LogId,
    Namespace, ObjectId, ObjectType, ObjectTypeDefinition, Offset, Pattern, PermissionKey, Reach, RoleId,
    RoleScope, Scope, SealedProfile, SeededRole, Slug, StoredEvent, Subject, Timestamp, TokenId, UserId,
    UserKind,
};
use charter_policy::{
    AccessControl, AccessError, AllowedObjects, At, Because, Caller, ContentView, Decision, EffectiveEntry,
    EffectiveState, GrantView, GroupView, Holder, ObjectTypeView, ObjectView, Page, PermissionView, Policy,
    Position, RoleView, SubjectKind, TokenView, UserStatus, UserView, Verdict, WhoCan,
};
use std::sync::Arc;

/// A client's own, such as one for its tests.
struct Mine<T>(T);

impl<T: AccessControl> AccessControl for Mine<T> {
    fn is_allowed(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scope: Scope,
    ) -> Result<Decision, AccessError> {
        self.0.is_allowed(actor, permission, scope)
    }

    fn is_allowed_batch(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        scopes: &[Scope],
    ) -> Result<Vec<Decision>, AccessError> {
        self.0.is_allowed_batch(actor, permission, scopes)
    }

    fn effective(&self, actor: &Caller, scope: Scope) -> Result<Vec<EffectiveEntry>, AccessError> {
        self.0.effective(actor, scope)
    }

    fn allowed_objects(
        &self,
        actor: &Caller,
        permission: &PermissionKey,
        of: &str,
        page: Page,
    ) -> Result<AllowedObjects, AccessError> {
        self.0.allowed_objects(actor, permission, of, page)
    }

    fn require(&self, actor: &Caller, permission: &PermissionKey, scope: Scope) -> Result<(), AccessError> {
        self.0.require(actor, permission, scope)
    }
}

struct MyAt<'a>(At<'a>);

impl<'a> MyAt<'a> {
    fn policy(&self) -> &'a Policy {
        self.0.policy()
    }

    fn now(&self) -> Timestamp {
        self.0.now()
    }
}

struct MyCaller(Caller);

impl MyCaller {
    fn of(id: UserId) -> Caller {
        Caller::of(id)
    }

    fn attribution(&self, policy: &Policy) -> Actor {
        self.0.attribution(policy)
    }

    fn user(&self) -> Option<UserId> {
        self.0.user()
    }

    fn ceiling(&self) -> Option<&[Pattern]> {
        self.0.ceiling()
    }

    fn reaches(&self, key: &PermissionKey) -> bool {
        self.0.reaches(key)
    }
}

struct MyDecision(Decision);

impl MyDecision {
    fn allowed(&self) -> bool {
        self.0.allowed()
    }

    fn as_called(self, caller: &Caller, key: &PermissionKey) -> Decision {
        self.0.as_called(caller, key)
    }
}

struct MyEffectiveEntry(EffectiveEntry);

impl MyEffectiveEntry {
    fn as_called(self, caller: &Caller) -> EffectiveEntry {
        self.0.as_called(caller)
    }
}

struct MyPosition(Position);

impl MyPosition {
    fn new(number: u64) -> Position {
        Position::new(number)
    }

    fn get(self) -> u64 {
        self.0.get()
    }
}

struct MyPage(Page);

impl MyPage {
    fn first(limit: usize) -> Page {
        Page::first(limit)
    }
}

struct MyAccessError(AccessError);

impl MyAccessError {
    fn code(&self) -> &'static str {
        self.0.code()
    }
}

struct MyBecause(Because);

impl MyBecause {
    fn as_str(self) -> &'static str {
        self.0.as_str()
    }
}

struct MyGrantView<'a>(GrantView<'a>);

impl MyGrantView<'_> {
    fn is_live(&self, now: Timestamp) -> bool {
        self.0.is_live(now)
    }

    fn has_ended(&self, now: Timestamp) -> bool {
        self.0.has_ended(now)
    }
}

struct MyUserView<'a>(UserView<'a>);

impl MyUserView<'_> {
    fn is_active(&self) -> bool {
        self.0.is_active()
    }
}

struct MyUserStatus(UserStatus);

impl MyUserStatus {
    fn as_str(self) -> &'static str {
        self.0.as_str()
    }
}

fn reads_decision(of: &Decision) {
    let _: &Verdict = &of.verdict;
    let _: &Because = &of.because;
    let _: &Option<Scope> = &of.scope;
    let _: &Option<SubjectKind> = &of.subject;
    let _: &[GrantId] = &of.grants;
    let _: &Offset = &of.version;
    let _: &Timestamp = &of.at;
}

fn reads_effective_entry(of: &EffectiveEntry) {
    let _: &PermissionKey = &of.key;
    let _: &EffectiveState = &of.state;
    let _: &Decision = &of.decision;
}

fn reads_page(of: &Page) {
    let _: &Option<Position> = &of.after;
    let _: &usize = &of.limit;
}

fn reads_allowed_objects(of: &AllowedObjects) {
    let _: &bool = &of.all;
    let _: &Vec<ObjectId> = &of.objects;
    let _: &Option<Position> = &of.next;
}

fn reads_who_can(of: &WhoCan) {
    let _: &Vec<Holder> = &of.users;
    let _: &Option<Position> = &of.next;
}

fn reads_holder(of: &Holder) {
    let _: &UserId = &of.user;
    let _: &Decision = &of.how;
    let _: &Vec<GroupId> = &of.through;
}

fn reads_user_view(of: &UserView<'_>) {
    let _: &UserId = &of.id;
    let _: &UserKind = &of.kind;
    let _: &UserStatus = &of.status;
    let _: &Option<&SealedProfile> = &of.profile;
    let _: &bool = &of.has_password;
    let _: &Option<Timestamp> = &of.erase_at;
    let _: &Offset = &of.changed_at;
    let _: &Timestamp = &of.created_at;
    let _: &Option<Offset> = &of.sessions_ended_at;
    let _: &Position = &of.position;
}

fn reads_group_view(of: &GroupView<'_>) {
    let _: &GroupId = &of.id;
    let _: &&Slug = &of.slug;
    let _: &&DisplayName = &of.name;
    let _: &Option<&ExternalId> = &of.external_id;
    let _: &Offset = &of.changed_at;
    let _: &usize = &of.member_count;
    let _: &Position = &of.position;
}

fn reads_role_view(of: &RoleView<'_>) {
    let _: &RoleId = &of.id;
    let _: &&Slug = &of.slug;
    let _: &&DisplayName = &of.name;
    let _: &RoleScope = &of.scope;
    let _: &&[Pattern] = &of.permissions;
    let _: &Option<SeededRole> = &of.seeded;
    let _: &Offset = &of.changed_at;
    let _: &Position = &of.position;
}

fn reads_grant_view(of: &GrantView<'_>) {
    let _: &GrantId = &of.id;
    let _: &Subject = &of.subject;
    let _: &ContentView<'_> = &of.content;
    let _: &Scope = &of.scope;
    let _: &Effect = &of.effect;
    let _: &Option<Timestamp> = &of.not_before;
    let _: &Option<Timestamp> = &of.expires_at;
    let _: &Reach = &of.reach;
    let _: &Timestamp = &of.issued_at;
    let _: &&Actor = &of.issued_by;
    let _: &Offset = &of.changed_at;
    let _: &bool = &of.is_owner_grant;
    let _: &Position = &of.position;
}

fn reads_object_view(of: &ObjectView<'_>) {
    let _: &ObjectId = &of.id;
    let _: &&ObjectType = &of.object_type;
    let _: &Option<&ExternalId> = &of.external_id;
    let _: &&DisplayName = &of.name;
    let _: &Option<ObjectId> = &of.parent;
    let _: &Option<UserId> = &of.owner;
    let _: &bool = &of.inherits;
    let _: &bool = &of.is_folder;
    let _: &Timestamp = &of.created_at;
    let _: &Offset = &of.changed_at;
    let _: &Option<GrantId> = &of.owner_grant;
    let _: &Position = &of.position;
}

fn reads_object_type_view(of: &ObjectTypeView<'_>) {
    let _: &&ObjectTypeDefinition = &of.definition;
    let _: &&Namespace = &of.namespace;
}

fn reads_permission_view(of: &PermissionView<'_>) {
    let _: &&PermissionKey = &of.key;
    let _: &&DisplayName = &of.description;
    let _: &&[ObjectType] = &of.object_types;
    let _: &bool = &of.deprecated;
    let _: &&str = &of.namespace;
}

fn reads_token_view(of: &TokenView<'_>) {
    let _: &TokenId = &of.id;
    let _: &UserId = &of.user;
    let _: &&DisplayName = &of.name;
    let _: &Option<Timestamp> = &of.expires_at;
    let _: &Option<&Arc<[Pattern]>> = &of.mask;
    let _: &Timestamp = &of.issued_at;
}

fn tells_access_error(of: &AccessError) {
    if let AccessError::UnknownPermission(it) = of {
        let _: &PermissionKey = it;
    }
    if let AccessError::Forbidden { permission, decision, .. } = of {
        let _: &PermissionKey = permission;
        let _: &Box<Decision> = decision;
    }
    if let AccessError::TokenTooNarrow { permission, .. } = of {
        let _: &PermissionKey = permission;
    }
    if let AccessError::Unavailable(it) = of {
        let _: &String = it;
    }
}

const VERDICT: [Verdict; 2] = [Verdict::Allow, Verdict::Deny];

const BECAUSE: [Because; 6] = [
    Because::Administrator,
    Because::Grant,
    Because::NotSet,
    Because::InactiveSubject,
    Because::UnknownPermission,
    Because::TokenTooNarrow,
];

const SUBJECT_KIND: [SubjectKind; 2] = [SubjectKind::User, SubjectKind::Group];

const EFFECTIVE_STATE: [EffectiveState; 3] =
    [EffectiveState::Allowed, EffectiveState::Denied, EffectiveState::NotSet];

const CALLER: [Caller; 1] = [Caller::System];

fn tells_caller(of: &Caller) {
    if let Caller::User { id, ceiling, .. } = of {
        let _: &UserId = id;
        let _: &Option<Arc<[Pattern]>> = ceiling;
    }
    if let Caller::Module(it) = of {
        let _: &Namespace = it;
    }
}

const USER_STATUS: [UserStatus; 5] = [
    UserStatus::Active,
    UserStatus::Invited,
    UserStatus::Suspended,
    UserStatus::AwaitingDeletion,
    UserStatus::Erased,
];

fn tells_content_view(of: &ContentView<'_>) {
    if let ContentView::Role(it) = of {
        let _: &RoleId = it;
    }
    if let ContentView::Keys(it) = of {
        let _: &Vec<&PermissionKey> = it;
    }
}

fn reads_stored_event(of: &StoredEvent) {
    let _: &Offset = &of.offset;
    let _: &EventId = &of.event_id;
    let _: &CommandMeta = &of.command;
    let _: &u32 = &of.command_index;
    let _: &u32 = &of.command_size;
    let _: &String = &of.type_name;
    let _: &u16 = &of.schema;
    let _: &Timestamp = &of.recorded_at;
    let _: &Vec<u8> = &of.payload;
    let _: &Hash = &of.prev_hash;
    let _: &Hash = &of.hash;
}

fn reads_head(of: &Head) {
    let _: &LogId = &of.log_id;
    let _: &Offset = &of.offset;
    let _: &Hash = &of.hash;
    let _: &Timestamp = &of.recorded_at;
}
