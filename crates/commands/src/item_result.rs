//! What became of an item of a command that states goals.

use crate::Refusal;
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
    /// Whether a removed member or user still has groups, allows or objects that the application has to clean up.
    pub is_unfinished: bool,
    /// What a user who was removed from a home still has there.
    pub left_behind: LeftBehind,
    /// Whether the item asked for an active user, and another caller's suspension or deletion of that user stays.
    pub stays_inactive: bool,
    /// Why a repair left the item as it was.
    pub refusal: Option<Box<Refusal>>,
}

/// What a caller could not take from a user whom they removed from a home.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct LeftBehind {
    pub objects: usize,
    pub grants: usize,
    pub groups: usize,
    pub eligibilities: usize,
}

impl LeftBehind {
    pub const NOTHING: Self = Self { objects: 0, grants: 0, groups: 0, eligibilities: 0 };
}

impl ItemResult {
    const fn of(outcome: ItemOutcome) -> Self {
        Self {
            outcome,
            id: None,
            changed: Vec::new(),
            is_unfinished: false,
            left_behind: LeftBehind::NOTHING,
            stays_inactive: false,
            refusal: None,
        }
    }

    pub(crate) fn created(id: Option<Uuid>) -> Self {
        Self { id, ..Self::of(ItemOutcome::Created) }
    }

    /// The result for what existed before. It is unchanged if no member differed.
    pub(crate) fn updated(id: Option<Uuid>, changed: Vec<&'static str>) -> Self {
        let outcome = if changed.is_empty() { ItemOutcome::Unchanged } else { ItemOutcome::Changed };
        Self { id, changed, ..Self::of(outcome) }
    }

    /// The result for what does not exist afterwards.
    pub(crate) const fn gone(existed: bool) -> Self {
        Self::of(if existed { ItemOutcome::Removed } else { ItemOutcome::Unchanged })
    }

    /// The result for a difference that a repair leaves.
    pub(crate) fn refused(refusal: Refusal) -> Self {
        Self { refusal: Some(Box::new(refusal)), ..Self::of(ItemOutcome::Unchanged) }
    }
}
