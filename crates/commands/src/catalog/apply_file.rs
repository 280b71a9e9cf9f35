//! Applies a whole catalog file: permissions and types, and an application's roles and revision.
//!
//! Refusals: those of a catalog, and of creating and changing a role; `integration_boundary` for roles or a revision in
//! a namespace without an application, and for a role's permission that the application can't grant; `duplicate`;
//! `limit_exceeded`; `empty` for pruning with a file that has no role.

use super::{ApplyCatalog, require_own_namespace};
use crate::{
    ChangeRole, Code, Command, CommandEvents, Context, CreateRole, DeleteRole, Refusal, StateRevision,
    batch::StagedPolicy, command::Decide, item_result::ItemResult,
};
use charter_events::{CorePermission, DisplayName, Pattern, PermissionDefinition, RoleId, RoleScope, Slug};
use charter_policy::{Caller, Integration, Policy, RequiredDuration, RoleView};
use std::collections::BTreeSet;

const ROLES_MAX: usize = 1_000;

/// Makes a namespace as its file describes it. Applying the same file again changes nothing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplyCatalogFile {
    pub catalog: ApplyCatalog,
    pub revision: Option<u32>,
    pub roles: Vec<RoleInFile>,
    /// Whether the application's other roles are deleted, which ends their grants.
    pub prunes_roles: bool,
}

/// A role of an application, with all its permissions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoleInFile {
    /// The slug as the application writes it.
    pub slug: Slug,
    pub name: Option<DisplayName>,
    pub permissions: Vec<Pattern>,
}

impl Decide for ApplyCatalogFile {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        if self.prunes_roles && self.roles.is_empty() {
            let detail = "the file has no role, so pruning would delete every role of the application";
            return Err(Refusal::for_field(Code::Empty, "roles", detail));
        }
        let namespace = &self.catalog.namespace;
        let permanently = RequiredDuration::Until(None);
        let mut staged = StagedPolicy::new(policy);
        // A caller who may not change the namespace gets the catalog's refusal, and so learns nothing of the revision.
        let is_skipped = self.is_outdated(policy)
            && require_own_namespace(policy, ctx, namespace, CorePermission::ModuleInstall, permanently)
                .is_ok();
        if !is_skipped {
            staged.decide_next(&self.catalog_to_apply(policy).into(), ctx)?;
            if self.describes_application() {
                self.apply_revision_and_roles(self.application(policy)?, &mut staged, ctx)?;
            }
        }
        let changed = if staged.events.is_empty() { Vec::new() } else { vec!["file"] };
        Ok(CommandEvents {
            items: vec![ItemResult::updated(None, changed)],
            ..CommandEvents::new(staged.events)
        })
    }
}

impl ApplyCatalogFile {
    /// Whether the file has a part that only an application can have.
    pub const fn describes_application(&self) -> bool {
        self.revision.is_some() || !self.roles.is_empty()
    }

    /// Whether a higher revision has been applied. The file is then accepted and changes nothing, so that a process of
    /// the application's earlier revision can still start.
    pub fn is_outdated(&self, policy: &Policy) -> bool {
        self.describes_application() && self.revision.unwrap_or_default() < self.recorded_revision(policy)
    }

    fn recorded_revision(&self, policy: &Policy) -> u32 {
        policy.catalog_revision(&self.catalog.namespace).unwrap_or_default()
    }

    /// A file without a revision may be older than the recorded revision, so it deprecates no permission.
    fn catalog_to_apply(&self, policy: &Policy) -> ApplyCatalog {
        let mut catalog = self.catalog.clone();
        if self.revision.is_some() || self.recorded_revision(policy) == 0 {
            return catalog;
        }
        let listed: BTreeSet<_> = self.catalog.permissions.iter().map(|permission| &permission.key).collect();
        let current = policy.permissions_in(&self.catalog.namespace).filter(|known| !known.deprecated);
        for known in current.filter(|known| !listed.contains(known.key)) {
            catalog.permissions.push(PermissionDefinition {
                key: known.key.clone(),
                description: known.description.clone(),
                object_types: known.object_types.to_vec(),
            });
        }
        catalog
    }

    fn application<'p>(&self, policy: &'p Policy) -> Result<&'p Integration, Refusal> {
        let name = &self.catalog.namespace;
        policy.integration(name.as_str()).ok_or_else(|| {
            let field = if self.roles.is_empty() { "revision" } else { "roles" };
            let detail = format!(
                "only an application has roles and a revision, and there is no application `{name}`: create it from \
                 this file with `charter application create`"
            );
            Refusal::for_field(Code::IntegrationBoundary, field, detail)
        })
    }

    fn apply_revision_and_roles(
        &self,
        application: &Integration,
        staged: &mut StagedPolicy,
        ctx: &mut Context<'_>,
    ) -> Result<(), Refusal> {
        if self.roles.len() > ROLES_MAX {
            return Err(Refusal::limit("roles", "roles in one file", ROLES_MAX));
        }
        if let Some(revision) = self.revision {
            decide_as_application(application, &StateRevision { revision }.into(), staged, ctx)?;
        }
        let mut slugs = BTreeSet::new();
        for (index, role) in self.roles.iter().enumerate() {
            if !slugs.insert(application.stored_slug(role.slug.as_str())) {
                let twice = Refusal::for_field(Code::Duplicate, "slug", "the role is listed twice");
                return Err(role.name_in(twice, index));
            }
            role.apply(application, staged, ctx).map_err(|refusal| role.name_in(refusal, index))?;
        }
        if self.prunes_roles {
            for role in self.left_over_roles(staged.policy()) {
                decide_as_application(application, &DeleteRole { role }.into(), staged, ctx)?;
            }
        }
        Ok(())
    }

    /// Returns the application's roles that the file does not list. A file without any role has none, because its
    /// application states its roles by other requests.
    pub fn left_over_roles(&self, policy: &Policy) -> Vec<RoleId> {
        let application = policy.integration(self.catalog.namespace.as_str());
        let Some(application) = application.filter(|_| !self.roles.is_empty()) else { return Vec::new() };
        let listed: BTreeSet<String> =
            self.roles.iter().map(|role| application.stored_slug(role.slug.as_str())).collect();
        let is_left_over =
            |id: &RoleId| policy.role(*id).is_some_and(|role| !listed.contains(role.slug.as_str()));
        policy.roles_of_integration(application.service).filter(is_left_over).collect()
    }
}

impl RoleInFile {
    fn apply(
        &self,
        application: &Integration,
        staged: &mut StagedPolicy,
        ctx: &mut Context<'_>,
    ) -> Result<(), Refusal> {
        if self.permissions.len() > ctx.limits.role_content_items {
            return Err(Refusal::limit(
                "permissions",
                "permissions in one role",
                ctx.limits.role_content_items,
            ));
        }
        let policy = staged.policy();
        let stored_slug = application.stored_slug(self.slug.as_str());
        let own = policy
            .role_by_slug(&stored_slug)
            .filter(|id| policy.integration_of_role(*id).is_some_and(|it| it.service == application.service));
        if let Some(present) = own.and_then(|id| policy.role(id)) {
            let change = self.change_of(application, &present)?;
            return staged.decide_next(&change.into(), ctx).map(drop);
        }
        let too_long = || Refusal::for_field(Code::LimitExceeded, "slug", "the slug is too long");
        let create = CreateRole {
            slug: stored_slug.parse().map_err(|_| too_long())?,
            name: self.name.clone().or_else(|| self.slug.as_str().parse().ok()).ok_or_else(too_long)?,
            scope: RoleScope::Object,
            permissions: self.permissions.clone(),
        };
        decide_as_application(application, &create.into(), staged, ctx)
    }

    fn change_of(&self, application: &Integration, present: &RoleView<'_>) -> Result<ChangeRole, Refusal> {
        let wanted: BTreeSet<&Pattern> = self.permissions.iter().collect();
        let held: BTreeSet<&Pattern> = present.permissions.iter().collect();
        let add: Vec<Pattern> = wanted.difference(&held).copied().cloned().collect();
        let remove = held.difference(&wanted).copied().cloned().collect();
        // Refuse this for an administrator too, because the file's author is usually the application's developer.
        if let Some(foreign) = add.iter().find(|item| !application.covers(item.as_str())) {
            let detail = format!("the application `{}` can't grant `{foreign}`", application.name);
            return Err(Refusal::for_field(Code::IntegrationBoundary, "permissions", detail));
        }
        Ok(ChangeRole { role: present.id, name: self.name.clone(), add, remove })
    }

    /// Adds to a refusal which role of the file was refused.
    fn name_in(&self, refusal: Refusal, index: usize) -> Refusal {
        let member = match refusal.field.as_deref() {
            Some("permissions" | "add" | "remove") => ".permissions",
            Some("slug") => ".slug",
            _ => "",
        };
        let detail = format!("role `{}`: {}", self.slug, refusal.detail);
        Refusal { field: Some(format!("roles[{index}]{member}")), detail, ..refusal }
    }
}

/// Decides a subcommand with the application's guards and quota, so that what it creates belongs to the application.
///
/// The catalog has been accepted before, so any other caller than the application is a permanent administrator.
fn decide_as_application(
    application: &Integration,
    command: &Command,
    staged: &mut StagedPolicy,
    ctx: &mut Context<'_>,
) -> Result<(), Refusal> {
    let service = Caller::of(application.service);
    let mut own = ctx.for_next_command();
    // The application itself stays the caller, so that the limits of its token apply.
    if own.caller.user() != Some(application.service) {
        own.caller = &service;
    }
    staged.decide_next(command, &mut own).map(drop)
}
