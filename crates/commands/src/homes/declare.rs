//! Makes a folder a home, for good. Declaring a home again changes nothing.
//!
//! Refusals: `not_held` or `outlives_holder` unless the caller is a permanent administrator or an integration;
//! `not_found`; `not_a_folder`; `name_taken`.

use crate::{
    Code, CommandEvents, Context, Guard, Refusal, command::Decide,
    delegation::require_administrator_or_integration,
};
use charter_events::{HomeDeclared, ObjectId};
use charter_policy::Policy;

/// Lets a folder have groups and roles of its own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeclareHome {
    /// The folder.
    pub folder: ObjectId,
}

impl Decide for DeclareHome {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        ctx.guard(Guard::AdministratorForHome, || require_administrator_or_integration(policy, ctx))?;
        let folder = policy.object(self.folder).ok_or_else(|| Refusal::not_found("object"))?;
        if !folder.is_container() {
            return Err(Refusal::new(Code::NotAFolder, "only a folder can be a home"));
        }
        if policy.is_home(folder.id) {
            return Ok(CommandEvents::unchanged());
        }
        // Refuse if a group or role already has this home's slug prefix, as one in a stored log may.
        // Otherwise the folder's managers would gain control of that group or role, and so of its grants.
        if policy.has_groups_or_roles(folder.id) {
            let detail =
                format!("a group or role has a slug that begins with `{}.home.`: delete it", folder.id);
            return Err(Refusal::new(Code::NameTaken, detail));
        }
        Ok(CommandEvents::single(HomeDeclared { folder: folder.id }))
    }
}
