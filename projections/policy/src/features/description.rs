//! What a feature says about one of its events. Consumers read only this, so they need not know the feature.

use charter_events::{ObjectId, Scope, UserId};
use serde_json::Value;

/// What the audit history records of an event. It never holds the name of a user.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AuditDetails {
    /// One sentence for people. That of a user's event follows the user's name.
    pub summary: Option<String>,
    /// The object that the event is about.
    pub object: Option<ObjectId>,
    /// The user that the event is about.
    pub user: Option<UserId>,
    /// The scope on which a permission was used.
    pub scope: Option<Scope>,
    /// The user who requested what the system did.
    pub asked_by: Option<UserId>,
    /// The values before the event, by name.
    pub old_values: Vec<(&'static str, Value)>,
    /// The values after the event, by name.
    pub new_values: Vec<(&'static str, Value)>,
    /// The lists after the event, by name. Their items can be searched for.
    pub new_lists: Vec<(&'static str, Vec<String>)>,
    /// What else finds the entry, besides its summary and its object.
    pub search_terms: Vec<String>,
}

impl AuditDetails {
    pub(super) fn of(summary: String) -> Self {
        Self { summary: Some(summary), ..Self::default() }
    }

    pub(super) fn optional_old_value(mut self, name: &'static str, value: Option<impl Into<Value>>) -> Self {
        self.old_values.extend(value.map(|value| (name, value.into())));
        self
    }

    pub(super) fn new_value(mut self, name: &'static str, value: impl Into<Value>) -> Self {
        self.new_values.push((name, value.into()));
        self
    }

    pub(super) fn search_term(mut self, term: &str) -> Self {
        self.search_terms.push(term.to_owned());
        self
    }
}

/// What an event does to which entity.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation {
    /// What is done.
    pub activity: Activity,
    /// The entity that it is done to.
    pub target: Target,
}

/// What is done to an entity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Activity {
    /// The entity begins to exist.
    Create,
    /// The entity changes.
    Update,
    /// The entity ceases to exist.
    Delete,
    /// A machine joins the installation.
    Enroll,
    /// A machine leaves the installation.
    Unenroll,
    /// Something else, with its name in title case.
    Other(&'static str),
}

/// The entity that an event is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// The installation as a whole.
    Installation,
    /// An object of the policy.
    Object(ObjectId),
    /// An entity of the feature.
    Entity {
        /// Its kind, such as `agent`.
        kind: &'static str,
        /// What identifies it among those of its kind.
        id: String,
        /// Its name, if that is known.
        name: Option<String>,
    },
}

impl Target {
    /// Returns an entity that is identified by its name.
    pub(super) fn named(kind: &'static str, name: &str) -> Self {
        Self::Entity { kind, id: name.to_owned(), name: Some(name.to_owned()) }
    }
}

/// Why an event of a feature can't be undone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct UndoAdvice {
    /// The stable code for clients.
    pub code: &'static str,
    /// The reason, and what to do instead.
    pub text: &'static str,
}
