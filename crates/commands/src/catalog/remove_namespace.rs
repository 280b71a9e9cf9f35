//! Removes a namespace that a catalog file registered, such as a mistyped one.
//!
//! Refusals: `forbidden` without `core.module.uninstall`; `not_held` unless the caller is an administrator;
//! `foreign_namespace`; `not_found`; `in_use` while a module, an object or another namespace needs it.

use super::{
    chunks::chunks,
    remove::{removed_keys, stripped_grants, stripped_roles},
    require_no_module, require_own_namespace,
};
use crate::{Code, CommandEvents, Context, Refusal, command::Decide};
use charter_events::{CorePermission, Event, Namespace, ObjectType, ObjectTypesRemoved};
use charter_policy::{Policy, RequiredDuration};
use std::collections::BTreeSet;

/// Removes the keys and object types of a namespace. Roles and allow grants lose the keys; denies keep them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemoveNamespace {
    /// The namespace.
    pub namespace: Namespace,
}

impl Decide for RemoveNamespace {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let namespace = &self.namespace;
        require_own_namespace(
            policy,
            ctx,
            namespace,
            CorePermission::ModuleUninstall,
            RequiredDuration::Now,
        )?;
        require_no_module(policy, ctx, namespace)?;
        if policy.permissions_in(namespace).next().is_none() {
            return Err(Refusal::not_found("namespace"));
        }
        require_unused_types(policy, namespace, &policy.object_types_in(namespace).collect())?;
        Ok(CommandEvents::new(namespace_removal(policy, namespace)))
    }
}

/// Refuses while one of a namespace's types has objects, or another namespace needs the type.
pub(super) fn require_unused_types(
    policy: &Policy,
    namespace: &Namespace,
    types: &BTreeSet<&ObjectType>,
) -> Result<(), Refusal> {
    if let Some(used) = types.iter().find(|name| policy.object_count_of_type(name.as_str()) > 0) {
        return Err(Refusal::new(
            Code::InUse,
            format!("there are objects of the type `{used}`: delete them first"),
        ));
    }
    require_no_dependents_of(policy, namespace, types)
}

/// Refuses while a permission of another namespace applies to a type of this one: that catalog would become invalid.
pub(crate) fn require_no_dependents(policy: &Policy, namespace: &Namespace) -> Result<(), Refusal> {
    require_no_dependents_of(policy, namespace, &policy.object_types_in(namespace).collect())
}

fn require_no_dependents_of(
    policy: &Policy,
    namespace: &Namespace,
    types: &BTreeSet<&ObjectType>,
) -> Result<(), Refusal> {
    for other in policy.permissions().filter(|other| !other.deprecated && !other.key.is_in(namespace)) {
        if let Some(name) = other.object_types.iter().find(|name| types.contains(name)) {
            let detail =
                format!("`{}` applies to the type `{name}`: remove `{}` first", other.key, other.namespace);
            return Err(Refusal::new(Code::InUse, detail));
        }
    }
    Ok(())
}

/// Returns the events that remove a namespace without objects. Its wildcards leave the roles too, so that the next
/// owner of the name inherits no access.
pub(crate) fn namespace_removal(policy: &Policy, namespace: &Namespace) -> Vec<Event> {
    let keys = policy.permissions_in(namespace).map(|permission| permission.key.clone()).collect();
    let mut events = stripped_grants(policy, namespace, &keys, true);
    events.extend(stripped_roles(policy, |item| item.as_str().split('.').next() == Some(namespace.as_str())));
    let mut types: Vec<_> = policy.object_types_in(namespace).cloned().collect();
    types.sort();
    for types in chunks(types, |name| name.as_str().len() + 3) {
        events.push(ObjectTypesRemoved { namespace: namespace.clone(), types }.into());
    }
    events.extend(removed_keys(namespace, keys));
    events
}
