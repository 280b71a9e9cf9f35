//! Gives a scenario the roles of an application's catalog file, so that it tests the roles that the application ships.

use crate::file::{KeyEntry, List, RoleEntry, Scenario};
use charter_events::{CorePermission, GrantableOn, Namespace, Pattern, RoleScope, Slug, names::ANY_TYPE};
use std::collections::BTreeSet;

impl Scenario {
    /// Adds a role of a catalog file, if a grant names it as `slug` or as `namespace.slug`. Call this after all
    /// permissions have been added.
    ///
    /// # Errors
    /// The name of the role, if the scenario or another catalog has a role of that name with other permissions.
    pub fn add_role(
        &mut self,
        namespace: &Namespace,
        slug: &Slug,
        permissions: &[Pattern],
    ) -> Result<(), Slug> {
        let qualified = format!("{namespace}.{slug}");
        let granted = self.grants.iter().filter_map(|grant| grant.role.clone());
        let names: BTreeSet<Slug> =
            granted.filter(|name| name == slug || name.as_str() == qualified).collect();
        let permissions: BTreeSet<&Pattern> = permissions.iter().collect();
        for name in names {
            match self.roles.0.iter().find(|(defined, _)| *defined == name) {
                Some((_, role)) if role.permissions.iter().collect::<BTreeSet<_>>() == permissions => {}
                Some(_) => return Err(name),
                None => {
                    let permissions: Vec<Pattern> = permissions.iter().copied().cloned().collect();
                    self.add_core_permissions(&permissions);
                    self.roles
                        .0
                        .push((name, RoleEntry { scope: RoleScope::Object, permissions: List(permissions) }));
                }
            }
        }
        Ok(())
    }

    /// A role may have permissions of Charter itself, which no catalog file lists.
    fn add_core_permissions(&mut self, patterns: &[Pattern]) {
        let named =
            CorePermission::ALL.iter().filter(|core| patterns.iter().any(|it| it.matches(core.key())));
        for core in named {
            let object_type = match core.grantable_on() {
                GrantableOn::Any => ANY_TYPE,
                GrantableOn::Folder => charter_events::names::FOLDER,
                // An application can't grant the others.
                GrantableOn::Platform | GrantableOn::App | GrantableOn::AclSet => continue,
            };
            if !self.catalog.iter().any(|listed| listed.key == *core.key()) {
                let object_types = List(object_type.parse().into_iter().collect());
                self.catalog.0.push(KeyEntry { key: core.key().clone(), object_types });
            }
        }
    }
}
