//! What became of an item of a command that states goals.

use uuid::Uuid;

/// What an item did.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ItemOutcome {
    Created,
    Changed,
    Removed,
    Unchanged,
}

/// What became of an item.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ItemResult {
    pub outcome: ItemOutcome,
    /// The id of the user, group, object or grant, if it exists now.
    pub id: Option<Uuid>,
    /// The members of the item that differed.
    pub changed: Vec<&'static str>,
}

impl ItemResult {
    pub(crate) const fn created(id: Option<Uuid>) -> Self {
        Self { outcome: ItemOutcome::Created, id, changed: Vec::new() }
    }

    /// The result for what existed before. It is unchanged if no member differed.
    pub(crate) fn updated(id: Option<Uuid>, changed: Vec<&'static str>) -> Self {
        let outcome = if changed.is_empty() { ItemOutcome::Unchanged } else { ItemOutcome::Changed };
        Self { outcome, id, changed }
    }

    /// The result for what does not exist afterwards.
    pub(crate) const fn gone(existed: bool) -> Self {
        let outcome = if existed { ItemOutcome::Removed } else { ItemOutcome::Unchanged };
        Self { outcome, id: None, changed: Vec::new() }
    }
}
