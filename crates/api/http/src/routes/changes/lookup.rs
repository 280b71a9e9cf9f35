//! What the conversion of an item has to look up.

use charter_commands::goals::RoleName;
use charter_events::{ObjectType, UserId};
use charter_http_core::problem::Problem;

/// Finds what an item names. An unknown user is [`UserId::UNKNOWN`], because the command first checks what the caller
/// may do, and only then reports an unknown user.
pub trait Lookup {
    /// Finds a user.
    fn user_id(&self, name: &str) -> UserId;

    /// Finds a user from whom something is taken away.
    fn user_to_remove(&self, name: &str) -> UserId {
        self.user_id(name)
    }

    /// Finds a user who joins or leaves a group.
    ///
    /// # Errors
    /// Fails if the caller may not name the user this way. The problem then has this field.
    fn member_id(&self, _group: &str, name: &str, _field: &str) -> Result<UserId, Problem> {
        Ok(self.user_id(name))
    }

    /// Finds a role. A name that finds no role yet is left to the command, because an earlier item may create the role.
    fn role_name(&self, text: &str) -> RoleName;

    /// Returns the type that the caller means by a name.
    fn stored_type(&self, name: &ObjectType) -> ObjectType;

    /// Returns the service of the caller, if the caller is an integration that acts as itself.
    fn own_service(&self) -> Option<UserId>;
}
