//! Creates a ceiling, or gives new terms to the ceiling that has the same scope and slug.
//!
//! Refusals: `not_held` or `outlives_holder` unless the caller is a permanent administrator or an integration;
//! `integration_boundary` for a ceiling that the integration did not make; `not_found`; `not_a_folder`; `empty`;
//! `limit_exceeded`; `reserved_name`; `unknown_permission`; `type_mismatch`; `built_in_group`; `duplicate`.

use super::guards::{require_may_change, require_may_set_ceilings};
use crate::{
    Code, CommandEvents, Context, Refusal,
    applicability::{Deprecated, require_keys_applicable},
    command::Decide,
    reserved::require_not_an_id,
};
use charter_events::{CeilingId, CeilingSet, GroupId, PermissionKey, Scope, Slug};
use charter_policy::{ObjectView, Policy};
use std::collections::BTreeSet;

/// The most ceilings on one folder, and on the platform.
pub const CEILINGS_PER_SCOPE_MAX: usize = 100;
/// The most groups that one ceiling binds, and the most groups that it excepts.
pub const CEILING_GROUPS_MAX: usize = 100;

/// Creates a ceiling, or replaces its terms.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetCeiling {
    /// The platform, or a folder.
    pub scope: Scope,
    /// The name of the ceiling on that scope.
    pub slug: Slug,
    /// The permissions that it caps. `None` caps all permissions.
    pub permissions: Option<Vec<PermissionKey>>,
    /// The groups whose members it binds. `None` binds everyone.
    pub binds: Option<Vec<GroupId>>,
    /// The groups whose members it does not cap.
    pub excepts: Vec<GroupId>,
}

impl From<CeilingSet> for SetCeiling {
    fn from(terms: CeilingSet) -> Self {
        let CeilingSet { scope, slug, permissions, binds, excepts, .. } = terms;
        Self { scope, slug, permissions, binds, excepts }
    }
}

impl Decide for SetCeiling {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_may_set_ceilings(policy, ctx)?;
        require_not_an_id(ctx, "slug", self.slug.as_str())?;
        let folder = self.folder(policy)?;
        let existing = policy.ceiling_by_slug(self.scope, &self.slug);
        match &existing {
            Some(ceiling) => require_may_change(policy, ctx, ceiling)?,
            None if policy.ceilings_at(self.scope).count() >= CEILINGS_PER_SCOPE_MAX => {
                return Err(Refusal::limit("scope", "ceilings on one scope", CEILINGS_PER_SCOPE_MAX));
            }
            None => {}
        }
        let kept_keys =
            existing.as_ref().and_then(|ceiling| ceiling.permissions.as_deref()).unwrap_or_default();
        self.require_valid_permissions(policy, ctx, folder.as_ref(), kept_keys)?;
        self.require_valid_groups(policy)?;

        let maker = policy.integration_served_by(ctx.caller).map(|integration| integration.service);
        let set = CeilingSet {
            ceiling: existing.as_ref().map_or_else(|| CeilingId::new(ctx.ids.next()), |it| it.ceiling),
            slug: self.slug.clone(),
            scope: self.scope,
            permissions: self.permissions.as_deref().map(sorted),
            binds: self.binds.as_deref().map(sorted),
            excepts: sorted(&self.excepts),
            integration: existing.as_ref().map_or(maker, |ceiling| ceiling.integration),
        };
        Ok(match existing {
            None => CommandEvents::created(set.ceiling.as_uuid(), vec![set.into()]),
            Some(earlier) if earlier == set => CommandEvents::unchanged(),
            Some(_) => CommandEvents::single(set),
        })
    }
}

impl SetCeiling {
    /// Returns each group that the ceiling names, with the field that names it.
    pub(crate) fn named_groups(&self) -> impl Iterator<Item = (String, GroupId)> {
        let bound =
            self.binds.iter().flatten().enumerate().map(|(at, group)| (format!("binds[{at}]"), *group));
        bound.chain(self.excepts.iter().enumerate().map(|(at, group)| (format!("excepts[{at}]"), *group)))
    }

    fn folder<'p>(&self, policy: &'p Policy) -> Result<Option<ObjectView<'p>>, Refusal> {
        let Scope::Object(id) = self.scope else { return Ok(None) };
        let object = policy.object(id).ok_or_else(|| Refusal::not_found("scope"))?;
        if !object.is_container() {
            let detail = "a ceiling is set on a folder or on the whole platform";
            return Err(Refusal::for_field(Code::NotAFolder, "scope", detail));
        }
        Ok(Some(object))
    }

    /// A ceiling keeps a key that has left the catalog, so new terms may name the `kept_keys` again.
    fn require_valid_permissions(
        &self,
        policy: &Policy,
        ctx: &Context<'_>,
        folder: Option<&ObjectView<'_>>,
        kept_keys: &[PermissionKey],
    ) -> Result<(), Refusal> {
        let empty = |detail| Err(Refusal::for_field(Code::Empty, "permissions", detail));
        match self.permissions.as_deref() {
            None if folder.is_some() => Ok(()),
            None => empty("a platform-wide ceiling must name its permissions"),
            Some([]) => empty("name at least one permission, or leave the list out to cap all permissions"),
            Some(keys) if keys.len() > ctx.limits.inline_keys => {
                Err(Refusal::limit("permissions", "permissions in one ceiling", ctx.limits.inline_keys))
            }
            Some(keys) => {
                let added: Vec<_> = keys.iter().filter(|key| !kept_keys.contains(key)).cloned().collect();
                require_keys_applicable(policy, ctx, &added, folder, Deprecated::Accepted)
                    .map_err(|refusal| Refusal { field: Some("permissions".to_owned()), ..refusal })
            }
        }
    }

    fn require_valid_groups(&self, policy: &Policy) -> Result<(), Refusal> {
        if self.binds.as_ref().is_some_and(Vec::is_empty) {
            let detail = "name at least one group, or leave the list out to bind everyone";
            return Err(Refusal::for_field(Code::Empty, "binds", detail));
        }
        let bound = self.binds.as_deref().unwrap_or_default();
        for (field, groups) in [("binds", bound), ("excepts", &self.excepts)] {
            if groups.len() > CEILING_GROUPS_MAX {
                return Err(Refusal::limit(field, "groups in one list of a ceiling", CEILING_GROUPS_MAX));
            }
        }
        for (field, group) in self.named_groups() {
            if policy.built_in_group(group).is_some() {
                return Err(Refusal::for_field(
                    Code::BuiltInGroup,
                    &field,
                    "a ceiling can't name a built-in group",
                ));
            }
            policy.group(group).ok_or_else(|| Refusal::not_found(&field))?;
        }
        if self.excepts.iter().any(|group| bound.contains(group)) {
            return Err(Refusal::for_field(Code::Duplicate, "excepts", "a group is both bound and excepted"));
        }
        Ok(())
    }
}

fn sorted<T: Ord + Clone>(items: &[T]) -> Vec<T> {
    BTreeSet::from_iter(items).into_iter().cloned().collect()
}
