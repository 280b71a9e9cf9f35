//! Objects and folders. Each command has its own file.

mod app_names;
mod cluster_namespaces;
mod create;
mod delete;
mod inheritance_guard;
mod move_object;
mod rename;
mod set_inheritance;
mod temporary_power;
mod transfer;

pub(crate) use app_names::require_may_claim;

pub use create::CreateObject;
pub use delete::DeleteObject;
pub use move_object::MoveObject;
pub use rename::RenameObject;
pub use set_inheritance::SetInheritance;
pub use transfer::TransferObject;

use crate::{
    Context, Guard,
    authorize::{require_on_object, require_permission},
    delegation::require_held,
    refusal::{Code, Refusal},
    reserved::require_no_object_id,
};
use charter_events::{
    Affects, ChildTypes, Content, Effect, ExternalId, GrantId, GrantIssued, ObjectId, ObjectTypeDefinition,
    Pattern, Reach, Scope, SeededRole, Subject, UserId,
};
use charter_policy::{Caller, ObjectTypeView, Policy, RequiredDuration};

/// Requires that the caller may create an object of a type in a folder that they can see, or at the top.
fn require_may_create_in(
    policy: &Policy,
    ctx: &Context<'_>,
    definition: &ObjectTypeDefinition,
    parent: Option<ObjectId>,
) -> Result<(), Refusal> {
    let Some(parent) = parent else {
        return require_permission(policy, ctx, &definition.create, Scope::Global);
    };
    let folder = policy.object(parent).ok_or_else(|| Refusal::not_found("parent"))?;
    require_on_object(policy, ctx, "parent", &folder, &definition.create)?;
    if !folder.is_container() {
        return Err(Refusal::for_field(Code::NotAFolder, "parent", "the parent must be a folder"));
    }
    Ok(())
}

/// Requires that a subtree of the given height fits below a folder. A single object has height 1.
fn require_depth(
    policy: &Policy,
    ctx: &Context<'_>,
    parent: Option<ObjectId>,
    levels: usize,
) -> Result<(), Refusal> {
    ctx.guard(Guard::FolderDepth, || {
        let above = parent.map_or(0, |folder| policy.ancestors(folder).count() + 1);
        let maximum = ctx.limits.folder_depth_levels;
        if above.saturating_add(levels) > maximum {
            return Err(Refusal::limit("parent", "levels of folders", maximum));
        }
        Ok(())
    })
}

/// Requires that the caller may set an external id, and that the id is free. Gateways trust these ids, so only callers
/// who may create such objects everywhere, or the module that owns the type, can set them.
fn require_external_id(
    policy: &Policy,
    ctx: &Context<'_>,
    known: &ObjectTypeView<'_>,
    external_id: Option<&ExternalId>,
) -> Result<(), Refusal> {
    ctx.guard(Guard::ExternalIdNeedsCreate, || match ctx.caller {
        // An integration may always choose external ids. They can't collide with the ids of others, because its object
        // types are its own and its folders have a separate id space.
        caller if policy.integration_of_caller(caller).is_some() => Ok(()),
        Caller::Module(namespace) if namespace != known.namespace => {
            let detail = "only the module that owns this object type can set external ids";
            Err(Refusal::for_field(Code::ForeignNamespace, "external_id", detail))
        }
        _ => {
            let create = [Pattern::from(known.definition.create.clone())];
            // The external id is permanent, so the caller must hold the permission permanently.
            require_held(policy, ctx, &create, Scope::Global, Reach::ALL, RequiredDuration::Until(None))
                .map_err(|refusal| {
                    let detail = format!(
                        "to choose an external id you need `{}` platform-wide; otherwise, leave the id out",
                        known.definition.create
                    );
                    let refusal = refusal.advise_not_held(detail);
                    Refusal { field: Some("external_id".to_owned()), ..refusal }
                })
        }
    })?;
    external_id.map_or(Ok(()), |id| require_free_external_id(policy, ctx, known, id))
}

fn require_free_external_id(
    policy: &Policy,
    ctx: &Context<'_>,
    known: &ObjectTypeView<'_>,
    external_id: &ExternalId,
) -> Result<(), Refusal> {
    require_no_object_id(policy, ctx, external_id)?;
    ctx.guard(Guard::NamesUnique, || {
        let taken = policy.object_by_external_id(known.definition.name.as_str(), external_id.as_str());
        if taken.is_some() {
            let detail = format!("there is already an object of this type with the id `{external_id}`");
            return Err(Refusal::for_field(Code::NameTaken, "external_id", detail));
        }
        Ok(())
    })
}

/// Returns the grant of an object's owner.
fn owner_grant(
    policy: &Policy,
    ctx: &mut Context<'_>,
    object: ObjectId,
    owner: UserId,
) -> Result<GrantIssued, Refusal> {
    let role = policy
        .seeded_role(SeededRole::Owner)
        .ok_or_else(|| Refusal::new(Code::InvalidState, "the role `owner` does not exist yet"))?;
    Ok(GrantIssued {
        grant: GrantId::new(ctx.ids.next()),
        subject: Subject::User(owner),
        content: Content::Role(role),
        scope: Scope::Object(object),
        effect: Effect::Allow,
        not_before: None,
        expires_at: None,
        affects: Affects::All,
        child_types: ChildTypes::All,
    })
}
