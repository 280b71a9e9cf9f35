//! The columns of an event that every SQL database stores in the same way.

use charter_events::{Actor, Hash, UserId, Via};
use uuid::Uuid;

/// Returns the actor's kind and id as they are stored.
pub fn actor_columns(actor: &Actor) -> (&'static str, Option<Vec<u8>>) {
    match actor {
        Actor::User(user) => ("user", Some(user.as_uuid().as_bytes().to_vec())),
        Actor::Service(user) => ("service", Some(user.as_uuid().as_bytes().to_vec())),
        Actor::Module(namespace) => ("module", Some(namespace.as_str().as_bytes().to_vec())),
        Actor::System => ("system", None),
    }
}

/// Reads a hash.
///
/// # Errors
/// What is wrong with the stored value.
pub fn hash(bytes: &[u8]) -> Result<Hash, String> {
    bytes.try_into().map(Hash::new).map_err(|_| "a hash of it is not 32 bytes".to_owned())
}

/// Reads an actor from its kind and id.
///
/// # Errors
/// What is wrong with the stored value.
pub fn actor(kind: &str, id: Option<&[u8]>) -> Result<Actor, String> {
    let unknown = || "its actor is of an unknown kind".to_owned();
    let user =
        |id| Uuid::from_slice(id).map(UserId::new).map_err(|_| "its actor id is not 16 bytes".to_owned());
    match (kind, id) {
        ("user", Some(id)) => user(id).map(Actor::User),
        ("service", Some(id)) => user(id).map(Actor::Service),
        ("module", Some(id)) => std::str::from_utf8(id)
            .ok()
            .and_then(|name| name.parse().ok())
            .map(Actor::Module)
            .ok_or_else(unknown),
        ("system", None) => Ok(Actor::System),
        _ => Err(unknown()),
    }
}

/// Reads the interface that a command came through.
///
/// # Errors
/// What is wrong with the stored value.
pub fn via(text: &str) -> Result<Via, String> {
    let known = [Via::Api, Via::Cli, Via::Module, Via::Import, Via::System];
    known.into_iter().find(|via| via.as_str() == text).ok_or_else(|| "its source is unknown".to_owned())
}
