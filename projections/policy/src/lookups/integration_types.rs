//! The names of an integration's object types. A type whose name another namespace has taken is stored with the
//! integration's name in front: `wiki--doc` for `doc`. The integration writes and reads the short name.

use crate::{Caller, ObjectTypeView, Policy};
use charter_events::{Namespace, ObjectType};

/// A single hyphen is common in names, and no other character is left that a type may contain.
const SEPARATOR: &str = "--";

/// Returns the name that a type of an integration gets if its short name is taken; `None` if that name is too long.
pub fn long_type_name(namespace: &Namespace, short_name: &str) -> Option<ObjectType> {
    format!("{namespace}{SEPARATOR}{short_name}").parse().ok()
}

impl Policy {
    /// Finds an object type by its name as the caller writes it.
    pub fn object_type_for(&self, caller: &Caller, name: &str) -> Option<ObjectTypeView<'_>> {
        let plain = self.object_type(name);
        match self.integration_of_caller(caller) {
            Some(integration) if plain.as_ref().is_none_or(|known| *known.namespace != integration.name) => {
                self.type_with_long_name(&integration.name, name).or(plain)
            }
            _ => plain,
        }
    }

    /// Returns the type that a namespace has registered under the long form of this name.
    pub fn type_with_long_name(&self, namespace: &Namespace, short_name: &str) -> Option<ObjectTypeView<'_>> {
        let known = self.object_type(long_type_name(namespace, short_name)?.as_str())?;
        (known.namespace == namespace).then_some(known)
    }

    /// Returns the name of a stored type as the caller writes it.
    pub fn type_name_for<'a>(&self, caller: &Caller, stored_name: &'a str) -> &'a str {
        let short_name = self.integration_of_caller(caller).and_then(|integration| {
            stored_name.strip_prefix(integration.name.as_str())?.strip_prefix(SEPARATOR)
        });
        short_name.unwrap_or(stored_name)
    }
}
