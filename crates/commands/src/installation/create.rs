//! Creates the first events of a log: the installation, the core catalog, the folder type and the four built-in roles.
//!
//! Refusals: `already_installed`; `system_only`.

use crate::{
    CommandEvents, Context,
    authorize::require_system,
    command::Decide,
    core_catalog,
    refusal::{Code, Refusal},
};
use charter_events::{
    DisplayName, Event, FormatChanged, InstallationCreated, Namespace, ObjectTypesRegistered,
    PermissionsRegistered, RoleCreated, RoleId,
};
use charter_policy::Policy;

/// Creates the first events of a log: the installation, the core catalog, the folder type and the four built-in roles.
/// Only the system sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateInstallation {
    /// The display name of the installation.
    pub name: DisplayName,
}

impl Decide for CreateInstallation {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        if policy.installation().is_some() {
            return Err(Refusal::new(Code::AlreadyInstalled, "the installation already exists"));
        }
        let mut events: Vec<Event> =
            vec![InstallationCreated { name: self.name.clone() }.into(), FormatChanged {}.into()];
        events.extend(core_events()?);
        for role in core_catalog::seeded_roles()? {
            let created = RoleCreated {
                role: RoleId::new(ctx.ids.next()),
                slug: core_catalog::parse_constant(role.slug)?,
                name: core_catalog::parse_constant(role.name)?,
                scope: role.scope,
                permissions: role.permissions,
                seeded: Some(role.seeded),
            };
            events.push(created.into());
        }
        Ok(CommandEvents::new(events))
    }
}

/// Returns the events that register the folder type and all keys of `core`.
pub(super) fn core_events() -> Result<[Event; 2], Refusal> {
    let types =
        ObjectTypesRegistered { namespace: Namespace::core(), types: vec![core_catalog::folder_type()?] };
    let permissions = PermissionsRegistered {
        namespace: Namespace::core(),
        revision: Some(core_catalog::REVISION),
        permissions: core_catalog::permissions()?,
    };
    Ok([types.into(), permissions.into()])
}
