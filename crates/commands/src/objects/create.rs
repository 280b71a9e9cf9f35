//! Creates an object or a folder. The caller becomes its owner.
//!
//! Refusals: `unknown_object_type`; `forbidden` without the type's create permission on the parent, or globally for an
//! object at the top; `not_found` for a parent that does not exist or that the caller may not see; `not_a_folder`;
//! `limit_exceeded`; `not_held` for an external id if the caller does not hold the create permission globally;
//! `outlives_holder` for a permission that comes from an escalation or a temporary administrator; `reserved_name`;
//! `name_taken`.

use super::app_names::require_may_claim;
use super::cluster_namespaces::is_reported_by_its_cluster;
use super::temporary_power::{end_of_ownership, require_no_temporary_power};
use super::{
    owner_grant, require_depth, require_external_id, require_free_external_id, require_may_create_in,
};
use crate::{
    CommandEvents, Context,
    authorize::{has_permission, require_global},
    command::Decide,
    core_catalog::acl_set_type,
    refusal::{Code, Refusal},
    staging::apply_events,
};
use charter_events::{
    CorePermission, DisplayName, Event, ExternalId, GrantIssued, Namespace, ObjectCreated, ObjectId,
    ObjectType, ObjectTypesRegistered, PermissionKey, Scope, names::ACL_SET,
};
use charter_policy::Policy;

/// Creates an object or a folder. The caller becomes its owner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateObject {
    /// The type of the new object.
    pub object_type: ObjectType,
    /// The id of the object in an external system. Without it the object is known by its own id.
    pub external_id: Option<ExternalId>,
    /// The display name of the object.
    pub name: DisplayName,
    /// The folder that contains the object. `None` for an object at the top.
    pub parent: Option<ObjectId>,
}

impl Decide for CreateObject {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        if self.object_type.as_str() == ACL_SET && policy.object_type(ACL_SET).is_none() {
            return self.decide_first_set(policy, ctx);
        }
        let decided = self.decide_unclaimed(policy, ctx)?;
        require_may_claim(policy, ctx, &self.object_type, self.external_id.as_ref())?;
        Ok(decided)
    }
}

impl CreateObject {
    /// The type is registered with the first set, so an installation without one never offers it.
    fn decide_first_set(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_global(policy, ctx, CorePermission::AclManage)?;
        let types = vec![acl_set_type()?];
        let registration: Event = ObjectTypesRegistered { namespace: Namespace::core(), types }.into();
        let mut staged = policy.clone();
        apply_events(&mut staged, std::slice::from_ref(&registration), ctx)?;
        let mut decided = self.decide_unclaimed(&staged, ctx)?;
        decided.events.insert(0, registration);
        Ok(decided)
    }

    /// Decides everything but whether the caller may take over an app of this name.
    pub(crate) fn decide_unclaimed(
        &self,
        policy: &Policy,
        ctx: &mut Context<'_>,
    ) -> Result<CommandEvents, Refusal> {
        let known = policy.object_type(self.object_type.as_str()).ok_or_else(|| {
            let detail = format!("the catalog has no object type `{}`", self.object_type);
            Refusal::for_field(Code::UnknownObjectType, "object_type", detail)
        })?;
        require_may_create_in(policy, ctx, known.definition, self.parent)?;
        require_no_temporary_power(policy, ctx, &known.definition.create, self.parent)?;
        require_depth(policy, ctx, self.parent, 1)?;
        let is_from_connector = self.is_from_connector(policy, ctx, &known.definition.create);
        match &self.external_id {
            Some(id) if is_from_connector => require_free_external_id(policy, ctx, &known, id)?,
            Some(id) => require_external_id(policy, ctx, &known, Some(id))?,
            None => {}
        }
        let object = ObjectId::new(ctx.ids.next());
        // The caller becomes the owner, unless the caller is an integration's service account. That account needs no
        // grant in its own folder, and ownership is meant for the application's users.
        let owner = ctx.caller.user().filter(|user| policy.integration_of_service(*user).is_none());
        // A Kubernetes connector does not become the owner either, because it could then grant roles on the namespace.
        let owner = owner.filter(|_| !is_from_connector);
        let created = ObjectCreated {
            object,
            object_type: self.object_type.clone(),
            external_id: self.external_id.clone(),
            name: self.name.clone(),
            parent: self.parent,
            owner,
            inherits: true,
        };
        let mut events: Vec<Event> = vec![created.into()];
        if let Some(owner) = owner {
            let expires_at = end_of_ownership(policy, ctx, &known.definition.create, self.parent);
            events.push(GrantIssued { expires_at, ..owner_grant(policy, ctx, object, owner)? }.into());
        }
        Ok(CommandEvents::created(object.as_uuid(), events))
    }

    fn is_from_connector(&self, policy: &Policy, ctx: &Context<'_>, create: &PermissionKey) -> bool {
        let Some(id) = &self.external_id else { return false };
        let place = format!("{}:{id}", self.object_type);
        self.parent.is_some_and(|parent| is_reported_by_its_cluster(policy, ctx, &place, parent))
            && !has_permission(policy, ctx, create, Scope::Global)
    }
}
