//! Marks the entries of the history for which an undo is worth offering. It looks only at the entries and the current
//! policy, because deciding an undo replays the log. The undo and its preview have the last word.

use charter_api_types::AuditEntry;
use charter_events::{
    CeilingSet, CommandId, GroupId, ObjectId, Pattern, Reach, RoleId, Scope, Subject, Timestamp, UserId,
};
use charter_http_core::{request_context::AuthenticatedRequest, rule::READ_HISTORY};
use charter_policy::{AccessControl, Caller, ContentView, GrantView, Policy, RequiredDuration, UserStatus};
use serde_json::{Value as Json, json};
use std::collections::HashSet;

/// The beginnings of the event types that prevent the undo of their whole command.
const FINAL_TYPES: [&str; 13] = [
    "agent.",
    "app.",
    "factor.",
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

/// These prevent the undo of a command that changes only credentials and profiles.
const SECRET_TYPES: [&str; 2] = ["credential.password_changed", "credential.token_revoked"];

/// Sets `undoable` in the entries of a page.
pub(crate) fn mark(request: &AuthenticatedRequest, entries: &mut [AuditEntry]) {
    if !request.has_core_permission(READ_HISTORY, Scope::Global) {
        return;
    }
    let final_commands = commands_with(entries, |entry| is_final(&request.policy, entry));
    let with_secrets = commands_with(entries, |entry| SECRET_TYPES.contains(&entry.type_name.as_str()));
    // A request that ends early revokes its grant, which an undo does not issue again.
    let ended = commands_with(entries, |entry| entry.type_name == "escalation.revoked");
    for entry in entries {
        let was_temporary =
            entry.old.as_ref().and_then(|old| old.get("expires_at")).is_some_and(Json::is_string);
        let ended_with_request =
            entry.type_name == "grant.revoked" && was_temporary && ended.contains(&entry.command_id);
        let replaced_secret = with_secrets.contains(&entry.command_id)
            && matches!(entry.type_name.as_str(), "user.profile_changed" | "credential.token_issued");
        entry.undoable = !final_commands.contains(&entry.command_id)
            && !ended_with_request
            && !replaced_secret
            && Offer { request, entry }.applies().unwrap_or(false);
    }
}

fn commands_with(entries: &[AuditEntry], applies: impl Fn(&AuditEntry) -> bool) -> HashSet<CommandId> {
    entries.iter().filter(|entry| applies(entry)).map(|entry| entry.command_id).collect()
}

/// Whether an entry rules out the offer for its whole command.
fn is_final(policy: &Policy, entry: &AuditEntry) -> bool {
    match entry.type_name.as_str() {
        "group.deleted" | "role.deleted" => {
            let slug = entry.old.as_ref().and_then(|old| old.get("slug")?.as_str()).unwrap_or_default();
            let is_of_home = slug.contains('/');
            !is_of_home && policy.integrations().any(|integration| integration.reserves_slug(slug))
        }
        // Every handover sets both. Its entry can't be told from that of an edit of both.
        "user.profile_changed" => {
            let changed = entry.new.as_ref().and_then(|new| new.get("changed")?.as_array());
            changed
                .is_some_and(|fields| fields.contains(&json!("email")) && fields.contains(&json!("identity")))
        }
        type_name => FINAL_TYPES.iter().any(|name| type_name.starts_with(name)),
    }
}

/// Whether the old or new values of an entry list the terms of this ceiling. There, `*` stands for all.
fn lists_terms(policy: &Policy, values: &Json, ceiling: &CeilingSet) -> bool {
    let all = || json!(["*"]);
    let slugs = |ids: &[GroupId]| -> Json {
        let groups = ids.iter().filter_map(|id| policy.group(*id));
        groups.map(|group| policy.slug_for(&Caller::System, group.slug.as_str())).collect()
    };
    let permissions = ceiling.permissions.as_ref().map_or_else(all, |keys| json!(keys));
    let binds = ceiling.binds.as_deref().map_or_else(all, slugs);
    let excepts = slugs(ceiling.excepts.as_slice());
    values.get("permissions") == Some(&permissions)
        && values.get("binds") == Some(&binds)
        && values.get("excepts") == Some(&excepts)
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
            "ceiling" => self.for_ceiling(change),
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

    fn scope(&self) -> Option<Scope> {
        Some(match &self.entry.object {
            Some(object) => Scope::Object(self.request.policy.object(ObjectId::new(object.id))?.id),
            None => Scope::Global,
        })
    }

    /// An entry has no id of its ceiling, so the ceiling is recognised by its scope and its terms.
    fn for_ceiling(&self, change: &str) -> Option<bool> {
        let request = self.request;
        let policy = &request.policy;
        let scope = self.scope()?;
        let exists = |values: &Json| policy.ceilings_at(scope).any(|it| lists_terms(policy, values, &it));
        let is_open = match change {
            "set" => exists(self.entry.new.as_ref()?),
            "removed" => !exists(self.entry.old.as_ref()?),
            _ => false,
        };
        let all = [Pattern::all()];
        let permanently = RequiredDuration::Until(None);
        let held =
            policy.require_held(&request.caller, &all, Scope::Global, Reach::ALL, permanently, request.now);
        Some(is_open && held.is_ok())
    }

    fn for_grant(&self, change: &str) -> Option<bool> {
        let policy = &self.request.policy;
        let scope = self.scope()?;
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
                    && policy.ceilings_binding(group.id).next().is_none()
                    && policy.ceilings_excepting(group.id).next().is_none()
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
