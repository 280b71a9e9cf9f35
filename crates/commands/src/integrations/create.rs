//! Creates an integration with all that it needs: its catalog, its folder, its service and a token.
//!
//! Refusals: `not_held` or `outlives_holder` unless the caller is a permanent administrator; `session_required` through
//! a token; `reserved_name`; `name_taken`; `in_use` for the namespace of a module; `integration_boundary` for a folder
//! that overlaps another integration's, or holds objects of other types; `limit_exceeded`; those of a catalog.

use super::{INTEGRATIONS_MAX, first_uses, require_permanent_administrator, valid_groups};
use crate::{
    ApplyCatalog, Code, CommandEvents, Context, Guard, IssueToken, Refusal, RegisterUser, command::Decide,
    core_catalog::parse_constant, reserved::require_not_an_id, rules::confinement::require_content_fits,
    staging::apply_events,
};
use charter_events::{
    DisplayName, Event, ExternalId, GroupId, IntegrationCounts, IntegrationCreated, ObjectCreated, ObjectId,
    ObjectType, SealedProfile, Slug, TokenId, UserId, UserKind, names::FOLDER,
};
use charter_policy::Policy;

/// Creates an integration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateIntegration {
    /// Its catalog. The integration has the name of that namespace.
    pub catalog: ApplyCatalog,
    /// The id or external id of its folder. If there is none, one with this external id is created at the top.
    pub folder: ExternalId,
    /// The id of its new service.
    pub service: UserId,
    /// The encrypted profile of the service.
    pub profile: SealedProfile,
    /// The id of the service's first token.
    pub token: TokenId,
    /// The groups whose members it may act for besides its own users.
    pub acts_for: Vec<GroupId>,
    /// How much it may create.
    pub quota: IntegrationCounts,
}

impl Decide for CreateIntegration {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_permanent_administrator(policy, ctx)?;
        self.require_name_free(policy)?;
        let acts_for = valid_groups(policy, &self.acts_for)?;
        let service = self.service;
        let register = RegisterUser {
            user: service,
            kind: UserKind::Service,
            profile: self.profile.clone(),
            has_password: false,
            has_address: false,
        };
        let mut events = self.catalog.with_stored_types(policy).decide(policy, ctx)?.events;
        events.extend(register.decide(policy, ctx)?.events);
        let mut staged = policy.clone();
        apply_events(&mut staged, &events, ctx)?;
        let name = parse_constant("First token")?;
        let token =
            IssueToken { token: self.token, user: service, name, expires_at: None, permissions: None };
        events.extend(token.decide(&staged, ctx)?.events);
        let folder = match policy.object_by_key(ctx.caller, FOLDER, self.folder.as_str()) {
            Some(folder) => {
                ctx.guard(Guard::IntegrationFolder, || self.require_may_adopt(&staged, folder))?;
                folder
            }
            None => {
                let created = self.new_folder(ctx)?;
                let folder = created.object;
                events.push(created.into());
                folder
            }
        };
        events.extend(first_uses(policy, &acts_for)?);
        let name = self.catalog.namespace.clone();
        events.push(Event::from(IntegrationCreated {
            integration: service,
            name,
            folder,
            acts_for,
            quota: self.quota,
        }));
        Ok(CommandEvents::created(service.as_uuid(), events))
    }
}

impl CreateIntegration {
    fn require_name_free(&self, policy: &Policy) -> Result<(), Refusal> {
        let name = &self.catalog.namespace;
        // The name must be a valid slug, because it is the prefix of the slugs of the integration's groups and roles.
        if let Err(fault) = name.as_str().parse::<Slug>() {
            return Err(Refusal::for_field(Code::ReservedName, "name", fault.to_string()));
        }
        if policy.integration(name.as_str()).is_some() {
            return Err(Refusal::for_field(
                Code::NameTaken,
                "name",
                format!("there is already an integration `{name}`"),
            ));
        }
        if policy
            .user_by_tag(&self.profile.username)
            .is_some_and(|user| policy.is_of_removed_integration(user))
        {
            let detail =
                format!("the service of the removed integration `{name}` is not erased yet: try again later");
            return Err(Refusal::for_field(Code::NameTaken, "name", detail));
        }
        if policy.module(name.as_str()).is_some() {
            return Err(Refusal::for_field(
                Code::InUse,
                "name",
                format!("the namespace `{name}` belongs to a module"),
            ));
        }
        if policy.integrations().count() >= INTEGRATIONS_MAX {
            return Err(Refusal::limit("name", "integrations", INTEGRATIONS_MAX));
        }
        Ok(())
    }

    fn require_may_adopt(&self, policy: &Policy, folder: ObjectId) -> Result<(), Refusal> {
        if let Some(other) = policy.integration_of_object(folder) {
            let detail = format!("this folder belongs to the integration `{}`", other.name);
            return Err(Refusal::for_field(Code::IntegrationBoundary, "folder", detail));
        }
        require_content_fits(policy, &self.catalog.namespace, folder)
            .map_err(|refusal| Refusal { field: Some("folder".to_owned()), ..refusal })
    }

    /// The folder gets no owner: that grant would give one administrator everything in the application.
    fn new_folder(&self, ctx: &mut Context<'_>) -> Result<ObjectCreated, Refusal> {
        require_not_an_id(ctx, "folder", self.folder.as_str())?;
        let name = match self.folder.as_str().parse::<DisplayName>() {
            Ok(name) => name,
            Err(_) => parse_constant(self.catalog.namespace.as_str())?,
        };
        Ok(ObjectCreated {
            object: ObjectId::new(ctx.ids.next()),
            object_type: ObjectType::folder(),
            external_id: Some(self.folder.clone()),
            name,
            parent: None,
            owner: None,
            inherits: true,
        })
    }
}
