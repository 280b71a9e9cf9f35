//! The rules for the folder of an integration, whichever caller changes an object.
//!
//! Refusals: `integration_boundary`; `not_held` or `outlives_holder` for a move across the boundary, unless the caller
//! is a permanent administrator; `in_use`; `reserved_name`; `name_taken`.

use crate::{
    Code, Context, Guard, Refusal, delegation::require_administrator,
    rules::home_boundary::require_no_groups_or_roles,
};
use charter_events::{
    ExternalId, Namespace, ObjectEvent, ObjectId, ObjectMoved, ObjectType, Scope, names::FOLDER,
};
use charter_policy::{ContentView, GrantView, Integration, Policy, RequiredDuration};

pub(super) fn require_respected(
    policy: &Policy,
    event: ObjectEvent<'_>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    match event {
        ObjectEvent::Created(e) => {
            let place = e.parent.and_then(|parent| policy.integration_of_object(parent));
            if let Some(integration) = place {
                ctx.guard(Guard::IntegrationFolder, || {
                    require_type_fits(policy, &integration.name, &e.object_type)
                })?;
            }
            let key = e.external_id.as_ref().filter(|_| e.object_type.is_folder());
            key.map_or(Ok(()), |key| require_key_free(policy, place, e.object, key))
        }
        ObjectEvent::Renamed(e) => {
            let before = policy.object(e.object).filter(|object| object.object_type.is_folder());
            let key =
                e.external_id.as_ref().filter(|key| before.is_some_and(|it| it.external_id != Some(key)));
            key.map_or(Ok(()), |key| {
                require_key_free(policy, policy.integration_of_object(e.object), e.object, key)
            })
        }
        ObjectEvent::Moved(e) => require_may_move(policy, e, ctx),
        ObjectEvent::Deleted(e) => match policy.integrations().find(|it| it.folder == e.object) {
            Some(integration) if !integration.is_being_removed => {
                let detail = format!(
                    "this is the folder of the integration `{}`: remove the integration instead",
                    integration.name
                );
                Err(Refusal::for_field(Code::InUse, "object", detail))
            }
            _ => Ok(()),
        },
        ObjectEvent::Transferred(_) | ObjectEvent::InheritanceChanged(_) => Ok(()),
    }
}

/// Requires that an object and all below it can lie in the folder of the integration of this name.
pub(crate) fn require_content_fits(
    policy: &Policy,
    name: &Namespace,
    object: ObjectId,
) -> Result<(), Refusal> {
    let contained =
        policy.integrations().find(|it| it.folder == object || policy.is_below(it.folder, object));
    if let Some(other) = contained {
        let detail =
            format!("the folder of the integration `{}` can't be inside the folder of `{name}`", other.name);
        return Err(Refusal::new(Code::IntegrationBoundary, detail));
    }
    let mut types = with_subtree(policy, object).filter_map(|id| policy.type_of_object(id));
    types.try_for_each(|object_type| require_type_fits(policy, name, object_type))?;
    require_no_groups_or_roles(policy, object)?;
    require_distinct_keys(policy, name, object)
}

/// The integration `hr` knows both `acme` and `hr:acme` as `acme`. With both in its folder, a filter that names one
/// would select the content of the other.
fn require_distinct_keys(policy: &Policy, name: &Namespace, object: ObjectId) -> Result<(), Refusal> {
    let prefix = format!("{name}:");
    let will_be_inside = |other: ObjectId| {
        other == object
            || policy.is_below(other, object)
            || policy.integration(name.as_str()).is_some_and(|it| policy.lies_in(it, other))
    };
    let folders = with_subtree(policy, object)
        .filter_map(|id| policy.object(id))
        .filter(|it| it.object_type.is_folder());
    for stored in folders.filter_map(|folder| folder.external_id).map(ExternalId::as_str) {
        let twin = stored.strip_prefix(&prefix).map_or_else(|| format!("{prefix}{stored}"), str::to_owned);
        if policy.object_by_external_id(FOLDER, &twin).is_some_and(will_be_inside) {
            let detail = format!(
                "the integration would know the folders `{stored}` and `{twin}` by one id: change one"
            );
            return Err(Refusal::new(Code::NameTaken, detail));
        }
    }
    Ok(())
}

fn with_subtree(policy: &Policy, object: ObjectId) -> impl Iterator<Item = ObjectId> {
    std::iter::once(object).chain(policy.subtree(object))
}

fn require_type_fits(policy: &Policy, name: &Namespace, object_type: &ObjectType) -> Result<(), Refusal> {
    if object_type.is_folder()
        || policy.object_type(object_type.as_str()).is_some_and(|it| it.namespace == name)
    {
        return Ok(());
    }
    let detail = format!(
        "the folder of the integration `{name}` holds only folders and its own types, not `{object_type}`"
    );
    Err(Refusal::new(Code::IntegrationBoundary, detail))
}

/// No folder takes an external id from the space of an integration that it does not lie in, and the integration knows
/// no two folders by one key.
fn require_key_free(
    policy: &Policy,
    place: Option<&Integration>,
    folder: ObjectId,
    external_id: &ExternalId,
) -> Result<(), Refusal> {
    let text = external_id.as_str();
    let space = policy.integrations().find(|it| it.own_folder_key(text).is_some());
    if let Some(other) = space.filter(|it| place.is_none_or(|place| place.service != it.service)) {
        let detail =
            format!("ids of folders that begin with `{0}:` belong to the integration `{0}`", other.name);
        return Err(Refusal::for_field(Code::ReservedName, "external_id", detail));
    }
    let Some(integration) = place else { return Ok(()) };
    let key = integration.own_folder_key(text).unwrap_or(text);
    if policy.folder_by_key(integration, key).is_some_and(|other| other != folder) {
        let detail = format!("there is already a folder with the id `{key}`");
        return Err(Refusal::for_field(Code::NameTaken, "external_id", detail));
    }
    Ok(())
}

fn require_may_move(policy: &Policy, moved: &ObjectMoved, ctx: &Context<'_>) -> Result<(), Refusal> {
    let from = policy.ancestors(moved.object).next().and_then(|parent| policy.integration_of_object(parent));
    let to = moved.parent.and_then(|parent| policy.integration_of_object(parent));
    if from.map(|it| it.service) == to.map(|it| it.service) {
        return Ok(());
    }
    ctx.guard(Guard::AdministratorForIntegration, || {
        require_administrator(policy, ctx, RequiredDuration::Until(None)).map_err(|refusal| {
            let detail =
                "only a permanent administrator can move an object into or out of an integration's folder";
            Refusal { detail: detail.to_owned(), ..refusal }
        })
    })?;
    if let Some(integration) = to {
        ctx.guard(Guard::IntegrationFolder, || {
            require_content_fits(policy, &integration.name, moved.object)
        })?;
    }
    let Some(integration) = from else { return Ok(()) };
    require_no_groups_or_roles(policy, moved.object)?;
    ctx.guard(Guard::IntegrationResourcesStayInside, || {
        let mut ceilings = with_subtree(policy, moved.object).flat_map(|id| policy.ceilings_at(Scope::Object(id)));
        if let Some(ceiling) = ceilings.find(|ceiling| ceiling.integration.is_some()) {
            let detail = format!("the integration made the ceiling `{}` there: remove the ceiling first", ceiling.slug);
            return Err(Refusal::for_field(Code::InUse, "object", detail));
        }
        let is_its_own = |id| policy.object(id).and_then(|it| it.owner) == Some(integration.service);
        if with_subtree(policy, moved.object).any(is_its_own) {
            let detail = "the integration owns this object, or an object in it: transfer such objects first";
            return Err(Refusal::for_field(Code::InUse, "object", detail));
        }
        let mut grants = with_subtree(policy, moved.object).flat_map(|id| policy.grants_at(Scope::Object(id)));
        let Some(grant) = grants.find(|grant| names_resource(policy, grant)) else { return Ok(()) };
        let detail = format!(
            "the grant `{}` names a user, group or role of the integration `{}`: revoke such grants and transfer such \
             objects first",
            grant.id, integration.name
        );
        Err(Refusal::for_field(Code::InUse, "object", detail))
    })
}

fn names_resource(policy: &Policy, grant: &GrantView<'_>) -> bool {
    policy.integration_of_subject(grant.subject).is_some()
        || matches!(grant.content, ContentView::Role(role) if policy.integration_of_role(role).is_some())
}
