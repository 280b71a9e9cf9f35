//! Marks the entries of the history for which an undo is worth offering. It looks only at the entries and the current
//! policy, because deciding an undo replays the log. The undo and its preview have the last word.

use charter_api_types::AuditEntry;
use charter_events::{GroupId, ObjectId, RoleId, Scope, Subject, Timestamp, UserId};
use charter_http_core::{request_context::AuthenticatedRequest, rule::READ_HISTORY};
use charter_policy::{AccessControl, ContentView, GrantView, UserStatus};
use serde_json::{Value as Json, json};
use std::collections::HashSet;

/// The beginnings of the event types that prevent the undo of their whole command.
const FINAL_TYPES: [&str; 10] = [
    "home.",
    "installation.",
    "catalog.",
    "module.",
    "object.deleted",
    "user.invited",
    "user.registered",
    "user.erased",
    "escalation.activated",
    "escalation.extended",
];

/// Sets `undoable` in the entries of a page.
pub(crate) fn mark(request: &AuthenticatedRequest, entries: &mut [AuditEntry]) {
    if !request.has_core_permission(READ_HISTORY, Scope::Global) {
        return;
    }
    let is_final = |entry: &&AuditEntry| FINAL_TYPES.iter().any(|name| entry.type_name.starts_with(name));
    let final_commands: HashSet<_> = entries.iter().filter(is_final).map(|entry| entry.command_id).collect();
    // A request that ends early revokes its grant, which an undo does not issue again.
    let ends_request = |entry: &&AuditEntry| entry.type_name == "escalation.revoked";
    let ended: HashSet<_> = entries.iter().filter(ends_request).map(|entry| entry.command_id).collect();
    for entry in entries {
        let was_temporary =
            entry.old.as_ref().and_then(|old| old.get("expires_at")).is_some_and(Json::is_string);
        let ended_with_request =
            entry.type_name == "grant.revoked" && was_temporary && ended.contains(&entry.command_id);
        entry.undoable = !final_commands.contains(&entry.command_id)
            && !ended_with_request
            && Offer { request, entry }.applies().unwrap_or(false);
    }
}

/// Its methods return `None` if what the entry is about no longer exists.
struct Offer<'a> {
    request: &'a AuthenticatedRequest,
    entry: &'a AuditEntry,
}

impl Offer<'_> {
    fn applies(&self) -> Option<bool> {
        let (area, change) = self.entry.type_name.split_once('.')?;
        match area {
            "grant" => self.for_grant(change),
            "group" => self.for_group(change),
            "role" => self.for_role(change),
            "object" => self.for_object(change),
            "user" => self.for_user(change),
            "credential" if change == "token_issued" => {
                let token = self.request.policy.token(self.after("token")?.as_str()?.parse().ok()?)?;
                Some(token.user == self.request.user || self.may("core.user.edit"))
            }
            _ => Some(false),
        }
    }

    fn may(&self, key: &str) -> bool {
        let policy = &self.request.policy;
        let current =
            self.entry.group.as_ref().or(self.entry.role.as_ref()).and_then(|it| it.reference.as_deref());
        let slug = current.or_else(|| self.before("slug")?.as_str()).unwrap_or_default();
        let home = policy.home_of_slug(&policy.slug_to_look_up(&self.request.caller, slug));
        self.request.has_core_permission(key, home.map_or(Scope::Global, Scope::Object))
    }

    fn before(&self, member: &str) -> Option<&Json> {
        self.entry.old.as_ref()?.get(member)
    }

    fn after(&self, member: &str) -> Option<&Json> {
        self.entry.new.as_ref()?.get(member)
    }

    /// Returns whether the name that the entry set, if any, is still the current one.
    fn is_still_named(&self, name: &str) -> bool {
        self.after("name").is_none_or(|set| set.as_str() == Some(name))
    }

    fn user(&self) -> Option<UserId> {
        let user = self.request.policy.user(self.entry.user.as_ref()?.id)?;
        (user.status != UserStatus::Erased).then_some(user.id)
    }

    fn group(&self) -> Option<GroupId> {
        Some(self.request.policy.group(GroupId::new(self.entry.group.as_ref()?.id))?.id)
    }

    fn for_grant(&self, change: &str) -> Option<bool> {
        let policy = &self.request.policy;
        let scope = match &self.entry.object {
            Some(object) => Scope::Object(policy.object(ObjectId::new(object.id))?.id),
            None => Scope::Global,
        };
        let is_open = match change {
            "issued" => {
                let grant = policy.grant(self.entry.grant?)?;
                !grant.is_owner_grant && !policy.is_escalation_grant(grant.id)
            }
            "revoked" => {
                let subject = self.user().map(Subject::User).or_else(|| self.group().map(Subject::Group))?;
                let end = self.before("expires_at").and_then(|end| end.as_str()?.parse::<Timestamp>().ok());
                end.is_none_or(|end| end > self.request.now)
                    && self.entry.role.as_ref().is_none_or(|role| role.reference.is_some())
                    && !policy.grants_at_for(scope, subject).any(|grant| self.is_issued_again(&grant, end))
            }
            _ => false,
        };
        Some(is_open && self.request.has_core_permission("core.grant.manage", scope))
    }

    fn is_issued_again(&self, grant: &GrantView<'_>, end: Option<Timestamp>) -> bool {
        let has_same_content = match &grant.content {
            ContentView::Role(id) => self.entry.role.as_ref().is_some_and(|role| role.id == id.as_uuid()),
            ContentView::Keys(keys) => self.before("permissions") == Some(&json!(keys)),
        };
        let term = |name: &str| self.before(name).and_then(Json::as_str).unwrap_or("all");
        has_same_content
            && grant.expires_at == end
            && term("effect") == grant.effect.as_str()
            && term("affects") == grant.reach.affects.as_str()
            && term("child_types") == grant.reach.child_types.as_str()
    }

    fn for_group(&self, change: &str) -> Option<bool> {
        let policy = &self.request.policy;
        if change == "deleted" {
            let is_free = policy.resolve_group(self.before("slug")?.as_str()?).is_none();
            return Some(is_free && self.may("core.group.create"));
        }
        let group = policy.group(self.group()?)?;
        Some(match change {
            "created" => {
                let is_unused = group.member_count == 0
                    && policy.grant_count_of(Subject::Group(group.id)) == 0
                    && policy.eligibilities_naming(group.id.as_uuid()).next().is_none();
                is_unused && self.may("core.group.delete")
            }
            // The entry of the grant that follows offers the undo.
            "built_in_created" => false,
            "member_added" => policy.is_member(group.id, self.user()?) && self.may("core.group.manage"),
            "member_removed" => !policy.is_member(group.id, self.user()?) && self.may("core.group.manage"),
            _ => self.is_still_named(group.name.as_str()) && self.may("core.group.edit"),
        })
    }

    fn for_role(&self, change: &str) -> Option<bool> {
        let policy = &self.request.policy;
        if change == "deleted" {
            let is_free = policy.resolve_role(self.before("slug")?.as_str()?).is_none();
            return Some(is_free && self.may("core.role.create"));
        }
        let role = policy.role(RoleId::new(self.entry.role.as_ref()?.id))?;
        let holds = |item: &Json| role.permissions.iter().any(|held| item.as_str() == Some(held.as_str()));
        Some(match change {
            "created" => {
                let is_unused = role.changed_at == self.entry.offset
                    && policy.grant_count_of_role(role.id) == 0
                    && policy.eligibilities_naming(role.id.as_uuid()).next().is_none();
                is_unused && role.seeded.is_none() && self.may("core.role.delete")
            }
            "permissions_changed" => {
                let mut added = self.after("added").and_then(Json::as_array).into_iter().flatten();
                let mut removed = self.before("removed").and_then(Json::as_array).into_iter().flatten();
                (added.any(holds) || !removed.all(holds)) && self.may("core.role.edit")
            }
            _ => self.is_still_named(role.name.as_str()) && self.may("core.role.edit"),
        })
    }

    fn for_object(&self, change: &str) -> Option<bool> {
        let policy = &self.request.policy;
        let object = policy.object(ObjectId::new(self.entry.object.as_ref()?.id))?;
        let scope = Scope::Object(object.id);
        let may = |key: &str| self.request.has_core_permission(key, scope);
        let manage = &policy.object_type(object.object_type.as_str())?.definition.manage;
        let may_manage = || policy.at(self.request.now).require(&self.request.caller, manage, scope).is_ok();
        Some(match change {
            "created" => {
                let is_unused = policy.child_count(object.id) == 0
                    && policy.grants_at(scope).all(|grant| grant.is_owner_grant)
                    && policy.eligibilities_naming(object.id.as_uuid()).next().is_none();
                is_unused && self.is_still_named(object.name.as_str()) && may_manage()
            }
            "renamed" => self.is_still_named(object.name.as_str()) && may_manage(),
            "moved" => *self.after("parent")? == json!(object.parent) && may("core.object.move"),
            "transferred" => {
                !self.before("owner")?.is_null() && object.owner == self.user() && may("core.object.transfer")
            }
            "inheritance_changed" => {
                self.after("inherits")?.as_bool()? == object.inherits && may("core.grant.manage")
            }
            _ => false,
        })
    }

    fn for_user(&self, change: &str) -> Option<bool> {
        let status = self.request.policy.user(self.user()?)?.status;
        let has_same_status = self.after("status").and_then(Json::as_str) == Some(status.as_str());
        Some(match change {
            "profile_changed" => self.may("core.user.edit"),
            "suspended" | "reactivated" => has_same_status && self.may("core.user.suspend"),
            "deletion_scheduled" | "deletion_cancelled" => has_same_status && self.may("core.user.delete"),
            _ => false,
        })
    }
}
