//! Removes permission keys from the catalog. Roles and allow grants lose the keys, each by a separate event. A deny
//! keeps them and applies again if the key returns.
//!
//! Refusals: `forbidden` without `core.module.uninstall`; `not_held` unless the caller is the module itself or an
//! administrator; `foreign_namespace`; `outside_namespace`; `unknown_permission`; `empty`; `in_use` for a key that an
//! object type uses; `limit_exceeded`; `too_many_consequences`.

use super::{chunks::chunks, require_no_module, require_own_namespace};
use crate::{
    CommandEvents, Context, Guard,
    command::Decide,
    refusal::{Code, Refusal},
};
use charter_events::{
    CorePermission, Effect, EndedBy, Event, GrantEnded, GrantKeysRemoved, Namespace, Pattern, PermissionKey,
    PermissionsRemoved, RolePermissionsChanged,
};
use charter_policy::{ContentView, Policy, RequiredDuration};
use std::collections::BTreeSet;

/// Removes permission keys from the catalog. Roles and allow grants lose the keys; denies keep them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemovePermissions {
    /// The namespace that owns the keys.
    pub namespace: Namespace,
    /// The keys to remove.
    pub keys: Vec<PermissionKey>,
}

impl Decide for RemovePermissions {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_own_namespace(
            policy,
            ctx,
            &self.namespace,
            CorePermission::ModuleUninstall,
            RequiredDuration::Now,
        )?;
        require_no_module(policy, ctx, &self.namespace)?;
        let keys = self.valid_keys(policy, ctx)?;
        let mut events = stripped_roles(policy, |item| keys.contains(item.as_str()));
        events.extend(stripped_grants(
            policy,
            &self.namespace,
            &keys,
            ctx.is_guard_enabled(Guard::DenyKeepsKey),
        ));
        events.extend(removed_keys(&self.namespace, keys));
        Ok(CommandEvents::new(events))
    }
}

impl RemovePermissions {
    fn valid_keys(&self, policy: &Policy, ctx: &Context<'_>) -> Result<BTreeSet<PermissionKey>, Refusal> {
        if self.keys.is_empty() {
            return Err(Refusal::for_field(Code::Empty, "keys", "name at least one permission"));
        }
        if self.keys.len() > ctx.limits.namespace_permissions {
            return Err(Refusal::limit(
                "keys",
                "permissions in one request",
                ctx.limits.namespace_permissions,
            ));
        }
        for key in &self.keys {
            if !key.is_in(&self.namespace) {
                let detail =
                    format!("permission `{key}` does not belong to the namespace `{}`", self.namespace);
                return Err(Refusal::for_field(Code::OutsideNamespace, "keys", detail));
            }
            if policy.permission(key.as_str()).is_none() {
                let detail = format!("the catalog has no permission `{key}`");
                return Err(Refusal::for_field(Code::UnknownPermission, "keys", detail));
            }
        }
        let keys: BTreeSet<_> = self.keys.iter().cloned().collect();
        require_unused(policy, &keys)?;
        Ok(keys)
    }
}

pub(super) fn removed_keys(
    namespace: &Namespace,
    keys: BTreeSet<PermissionKey>,
) -> impl Iterator<Item = Event> {
    let parts = chunks(keys.into_iter().collect(), |key| key.as_str().len() + 3);
    parts.into_iter().map(|keys| PermissionsRemoved { namespace: namespace.clone(), keys }.into())
}

pub(super) fn stripped_grants(
    policy: &Policy,
    namespace: &Namespace,
    keys: &BTreeSet<PermissionKey>,
    keep_denies: bool,
) -> Vec<Event> {
    let mut events = Vec::new();
    for grant in policy.grants() {
        let ContentView::Keys(held) = &grant.content else { continue };
        if grant.effect == Effect::Deny && keep_denies {
            continue;
        }
        let lost: Vec<PermissionKey> =
            held.iter().filter(|key| keys.contains(**key)).map(|key| (*key).clone()).collect();
        if lost.len() == held.len() {
            let by = EndedBy::Namespace(namespace.clone());
            events.push(GrantEnded { grant: grant.id, by }.into());
        } else if !lost.is_empty() {
            events.push(GrantKeysRemoved { grant: grant.id, keys: lost }.into());
        }
    }
    events
}

/// An object type needs its keys and aliases for as long as it exists.
fn require_unused(policy: &Policy, keys: &BTreeSet<PermissionKey>) -> Result<(), Refusal> {
    for known in policy.object_types() {
        let definition = known.definition;
        let own = [&definition.read, &definition.create, &definition.manage];
        let named = own.into_iter().chain(definition.aliases.iter().map(|alias| &alias.key));
        if let Some(key) = named.into_iter().find(|key| keys.contains(*key)) {
            let detail = format!("object type `{}` uses `{key}`", definition.name);
            return Err(Refusal::for_field(Code::InUse, "keys", detail));
        }
    }
    Ok(())
}

pub(super) fn stripped_roles(policy: &Policy, is_removed: impl Fn(&Pattern) -> bool) -> Vec<Event> {
    let mut events = Vec::new();
    for role in policy.roles() {
        let lost: Vec<Pattern> = role.permissions.iter().filter(|item| is_removed(item)).cloned().collect();
        for removed in chunks(lost, |item| item.as_str().len() + 3) {
            events.push(RolePermissionsChanged { role: role.id, added: Vec::new(), removed }.into());
        }
    }
    events
}
