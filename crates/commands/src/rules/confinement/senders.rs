//! The commands that the callers of an integration may send, and what those may name. A command that is not listed here
//! is refused. What an integration may not name is reported like something that does not exist.
//!
//! Refusals: `integration_boundary`; `not_found`; `foreign_namespace`; `reserved_name`; `quota_exceeded`.

use crate::{
    ApplyCatalog, Code, Command, Context, CreateRole, IssueGrant, Refusal, RegisterUser, SetCeiling,
};
use charter_events::{
    Content, GroupId, ObjectId, ObjectType, RoleId, RoleScope, Scope, Slug, SlugInHome, Subject, UserId,
    UserKind,
    names::{ACL_SET, APP},
};
use charter_policy::{Caller, FOLDER_PERMISSIONS, Integration, Policy};

pub(super) fn require_may_send(
    policy: &Policy,
    integration: &Integration,
    command: &Command,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let acted_for = ctx.caller.user().filter(|_| matches!(ctx.caller, Caller::ActingFor { .. }));
    let sender = Sender { policy, integration, acted_for };
    if let Some(result) = sender.sharing(command) {
        return result;
    }
    if sender.acted_for.is_some() && !concerns_home(policy, command, ctx) {
        if matches!(command, Command::OpenAccessRequest(_) | Command::WithdrawAccessRequest(_)) {
            return Ok(());
        }
        return Err(refusal(format!("an integration can't send `{}` for a user", command.name())));
    }
    let result = sender.management(command);
    result.unwrap_or_else(|| Err(refusal(format!("an integration can't send `{}`", command.name()))))
}

/// Whether a command manages a group or role of a home that the caller may know.
fn concerns_home(policy: &Policy, command: &Command, ctx: &Context<'_>) -> bool {
    let is_group =
        |id| policy.home_of_group(id).is_some() && !policy.is_group_hidden(ctx.caller, id, ctx.now);
    let is_role = |id| policy.home_of_role(id).is_some() && !policy.is_role_hidden(ctx.caller, id, ctx.now);
    match command {
        Command::CreateGroup(it) => SlugInHome::parse(it.slug.as_str()).is_some(),
        Command::CreateRole(it) => SlugInHome::parse(it.slug.as_str()).is_some(),
        Command::RenameGroup(it) => is_group(it.group),
        Command::DeleteGroup(it) => is_group(it.group),
        Command::AddMember(it) => is_group(it.group),
        Command::RemoveMember(it) => {
            is_group(it.group)
                || (policy.home_of_group(it.group).is_some() && it.is_own_membership(policy, ctx.caller))
        }
        Command::ChangeRole(it) => is_role(it.role),
        Command::DeleteRole(it) => is_role(it.role),
        _ => false,
    }
}

/// Judges a command that was accepted otherwise. So an integration at its quota still learns that something exists,
/// and can state it as a goal. [`super::grant_quota`] judges the grants of a whole request.
pub(super) fn require_within_quota(
    policy: &Policy,
    integration: &Integration,
    command: &Command,
) -> Result<(), Refusal> {
    let Integration { quota, usage, .. } = integration;
    let require_room = |what: &str, present: u64, maximum: u64| {
        if present < maximum { Ok(()) } else { Err(quota_exceeded(what, maximum)) }
    };
    match command {
        Command::RegisterUser(_) => require_room("users", usage.users, quota.users),
        Command::CreateGroup(_) => require_room("groups", usage.groups, quota.groups),
        Command::SetCeiling(it) if policy.ceiling_by_slug(it.scope, &it.slug).is_none() => {
            let ceilings = policy.ceiling_count_of_integration(integration.service) as u64;
            require_room("groups, and as many ceilings", ceilings, quota.groups)
        }
        Command::CreateRole(it) if policy.home_of_slug(it.slug.as_str()).is_none() => {
            require_room("roles", usage.roles, quota.roles)
        }
        Command::CreateObject(_) => require_room("objects", usage.objects, quota.objects),
        Command::OpenAccessRequest(_) => {
            let unfinished = policy.unfinished_access_requests();
            let waiting = unfinished.filter(|it| it.asked.integration == Some(integration.service)).count();
            require_room("grants, and as many waiting access requests", waiting as u64, quota.grants)
        }
        _ => Ok(()),
    }
}

pub(super) fn quota_exceeded(what: &str, maximum: u64) -> Refusal {
    let detail =
        format!("this integration may have {maximum} {what}: ask an administrator to raise its quota");
    Refusal::new(Code::QuotaExceeded, detail)
}

/// Judges a command that was accepted otherwise.
pub(super) fn require_known_member(
    policy: &Policy,
    integration: &Integration,
    command: &Command,
) -> Result<(), Refusal> {
    let Command::AddMember(add) = command else { return Ok(()) };
    found("user", policy.may_act_for(integration, add.user))
}

fn require_plain_person(register: &RegisterUser) -> Result<(), Refusal> {
    let RegisterUser { kind, profile, has_password, .. } = register;
    if *kind != UserKind::Person
        || *has_password
        || profile.identity.is_some()
        || profile.login_name.is_some()
    {
        return Err(refusal("an integration's users are persons without a password, login name or identity"));
    }
    Ok(())
}

fn refusal(detail: impl Into<String>) -> Refusal {
    Refusal::new(Code::IntegrationBoundary, detail)
}

fn found(field: &str, is_found: bool) -> Result<(), Refusal> {
    if is_found { Ok(()) } else { Err(Refusal::not_found(field)) }
}

struct Sender<'a> {
    policy: &'a Policy,
    integration: &'a Integration,
    acted_for: Option<UserId>,
}

impl Sender<'_> {
    /// Checks a command on objects or grants; `None` for any other.
    fn sharing(&self, command: &Command) -> Option<Result<(), Refusal>> {
        Some(match command {
            Command::CreateObject(it) => self.parent(it.parent),
            Command::RenameObject(it) => self.below_folder(it.object),
            Command::DeleteObject(it) => self.below_folder(it.object),
            Command::SetInheritance(it) => self.below_folder(it.object),
            Command::MoveObject(it) => self.below_folder(it.object).and(self.parent(it.parent)),
            Command::TransferObject(it) => self.below_folder(it.object).and(self.recipient(
                "owner",
                Subject::User(it.owner),
                Scope::Object(it.object),
            )),
            Command::IssueGrant(it) => self.issue_grant(it),
            Command::RevokeGrant(it) => found(
                "grant",
                self.policy.grant(it.grant).is_some_and(|grant| self.is_in_folder(grant.scope)),
            ),
            // Answers to access requests need no check here. An integration sees only the requests in its folder, and
            // an approval runs `IssueGrant` as a subcommand, which is checked above.
            Command::GrantAccessRequest(_) | Command::DeclineAccessRequest(_) => Ok(()),
            _ => return None,
        })
    }

    /// Checks a command on the integration's catalog, roles, groups, users or token; `None` for any other.
    fn management(&self, command: &Command) -> Option<Result<(), Refusal>> {
        Some(match command {
            Command::ApplyCatalog(it) => self.catalog(&it.with_stored_types(self.policy)),
            Command::StateRevision(_) | Command::StartSync(_) => Ok(()),
            Command::DeclareHome(it) => self.below_folder(it.folder),
            Command::CreateRole(it) => self.create_role(it).and(self.home(&it.slug)),
            Command::ChangeRole(it) => {
                self.own_role(it.role).and(self.grantable("add", it.add.iter().map(|item| item.as_str())))
            }
            Command::DeleteRole(it) => self.own_role(it.role),
            Command::CreateGroup(it) => self.home(&it.slug),
            Command::RenameGroup(it) => self.own_group(it.group),
            Command::DeleteGroup(it) => self.own_group(it.group),
            // When the integration acts for a user, check only the group here. `require_known_member` checks the new
            // member after the command's guards, so that only a user who may add members learns which users exist.
            Command::AddMember(it) if self.acted_for.is_some() => self.own_group(it.group),
            Command::AddMember(it) => self.own_group(it.group).and(self.known_user("user", it.user)),
            Command::RemoveMember(it) => self.own_group(it.group),
            Command::SetCeiling(it) => self.set_ceiling(it),
            Command::RemoveCeiling(it) => {
                found("ceiling", self.policy.ceiling(it.ceiling).is_some_and(|it| self.contains(it.scope)))
            }
            Command::RegisterUser(it) => require_plain_person(it),
            Command::EditUser(it) => self.own_user(it.user),
            Command::SuspendUser(it) => self.own_user(it.user),
            Command::ReactivateUser(it) => self.own_user(it.user),
            Command::ScheduleDeletion(it) => self.own_user(it.user),
            Command::CancelDeletion(it) => self.own_user(it.user),
            Command::RenewToken(_) => Ok(()),
            _ => return None,
        })
    }

    fn issue_grant(&self, issue: &IssueGrant) -> Result<(), Refusal> {
        if issue.scope == Scope::Global {
            return Err(self.outside_folder("scope"));
        }
        found("scope", self.contains(issue.scope))?;
        self.recipient("subject", issue.subject, issue.scope)?;
        match &issue.content {
            Content::Keys(keys) => self.grantable("keys", keys.iter().map(|key| key.as_str()))?,
            Content::Role(id) => {
                found("role", self.policy.is_role_known_to(self.integration, *id))?;
                // Check the role's permissions even if the integration owns the role. An administrator may have added
                // permissions that the integration must not grant.
                let content = self.policy.role(*id).map(|role| role.permissions).unwrap_or_default();
                self.grantable("role", content.iter().map(|item| item.as_str()))?;
            }
        }
        Ok(())
    }

    /// A user of one customer must not find out who the users of other customers are by trying to share with them.
    fn recipient(&self, field: &str, subject: Subject, scope: Scope) -> Result<(), Refusal> {
        let is_shut_out = self.acted_for.is_some()
            && matches!(subject, Subject::User(user) if self.policy.is_shut_out(user, scope));
        found(field, self.policy.is_known_to(self.integration, subject) && !is_shut_out)
    }

    fn set_ceiling(&self, set: &SetCeiling) -> Result<(), Refusal> {
        if set.scope == Scope::Global {
            return Err(self.outside_folder("scope"));
        }
        found("scope", self.contains(set.scope))?;
        for (field, group) in set.named_groups() {
            found(&field, self.policy.is_known_to(self.integration, Subject::Group(group)))?;
        }
        self.grantable("permissions", set.permissions.iter().flatten().map(|key| key.as_str()))
    }

    /// A permission that applies to a type of another namespace would keep that one from being removed.
    fn catalog(&self, document: &ApplyCatalog) -> Result<(), Refusal> {
        let name = &self.integration.name;
        if document.namespace != *name {
            let detail = format!("this integration can only change its own namespace, `{name}`");
            return Err(Refusal::for_field(Code::ForeignNamespace, "namespace", detail));
        }
        let mut types = document.object_types.iter().map(|definition| definition.name.as_str());
        if let Some(taken) =
            types.find(|it| [ACL_SET, APP].contains(it) && self.policy.object_type(it).is_none())
        {
            let detail = format!("the object type `{taken}` belongs to Charter: choose another name");
            return Err(Refusal::for_field(Code::ReservedName, "object_types", detail));
        }
        let is_foreign = |it: &&ObjectType| {
            !it.is_folder()
                && self.policy.object_type(it.as_str()).is_some_and(|known| known.namespace != name)
        };
        match document.permissions.iter().flat_map(|permission| &permission.object_types).find(is_foreign) {
            Some(foreign) => {
                let detail = format!(
                    "an integration's permissions can't apply to `{foreign}`, a type of another namespace"
                );
                Err(Refusal::for_field(Code::ForeignNamespace, "permissions", detail))
            }
            None => Ok(()),
        }
    }

    fn create_role(&self, create: &CreateRole) -> Result<(), Refusal> {
        if create.scope != RoleScope::Object {
            let detail = "an integration's roles are granted on objects: their scope must be `object`";
            return Err(Refusal::for_field(Code::IntegrationBoundary, "scope", detail));
        }
        self.grantable("permissions", create.permissions.iter().map(|item| item.as_str()))
    }

    /// A user has no permission outside the integration's folder, so the command itself hides such a home from them.
    fn home(&self, slug: &Slug) -> Result<(), Refusal> {
        let is_inside =
            SlugInHome::parse(slug.as_str()).is_none_or(|slug| self.contains(Scope::Object(slug.home)));
        found("home", self.acted_for.is_some() || is_inside)
    }

    /// Another customer's object is refused at the same point as a missing object. Otherwise the refusal of a request
    /// with a second fault would tell the two apart.
    fn contains(&self, scope: Scope) -> bool {
        self.is_in_folder(scope) && self.acted_for.is_none_or(|user| !self.policy.is_shut_out(user, scope))
    }

    fn is_in_folder(&self, scope: Scope) -> bool {
        matches!(scope, Scope::Object(object) if self.policy.lies_in(self.integration, object))
    }

    /// The folder itself is the administrator's: an integration shares it, and changes nothing else of it.
    fn below_folder(&self, object: ObjectId) -> Result<(), Refusal> {
        if object == self.integration.folder {
            let detail = "an integration can't change its own folder, only what lies in it";
            return Err(Refusal::for_field(Code::IntegrationBoundary, "object", detail));
        }
        found("object", self.contains(Scope::Object(object)))
    }

    fn parent(&self, parent: Option<ObjectId>) -> Result<(), Refusal> {
        let parent = parent.ok_or_else(|| self.outside_folder("parent"))?;
        found("parent", self.contains(Scope::Object(parent)))
    }

    fn outside_folder(&self, field: &str) -> Refusal {
        let folder = self.integration.folder;
        let key = self.policy.object(folder).and_then(|view| view.external_id);
        let key = key.map_or_else(|| folder.to_string(), ToString::to_string);
        let detail = format!("this integration works only in `folder:{key}`: name it, or something in it");
        Refusal::for_field(Code::IntegrationBoundary, field, detail)
    }

    fn grantable<'i>(&self, field: &str, mut items: impl Iterator<Item = &'i str>) -> Result<(), Refusal> {
        let Some(item) = items.find(|item| !self.integration.covers(item)) else { return Ok(()) };
        let detail = format!(
            "this integration can't grant `{item}`, only the permissions of `{}` and {}",
            self.integration.name,
            FOLDER_PERMISSIONS.join(", ")
        );
        Err(Refusal::for_field(Code::IntegrationBoundary, field, detail))
    }

    fn known_user(&self, field: &str, user: UserId) -> Result<(), Refusal> {
        found(field, self.policy.is_known_to(self.integration, Subject::User(user)))
    }

    fn own_user(&self, user: UserId) -> Result<(), Refusal> {
        found("user", self.is_this(self.policy.integration_of_user(user)))
    }

    fn own_group(&self, group: GroupId) -> Result<(), Refusal> {
        found("group", self.is_this(self.policy.integration_of_group(group)))
    }

    fn own_role(&self, role: RoleId) -> Result<(), Refusal> {
        found("role", self.is_this(self.policy.integration_of_role(role)))
    }

    fn is_this(&self, other: Option<&Integration>) -> bool {
        other.is_some_and(|it| it.service == self.integration.service)
    }
}
