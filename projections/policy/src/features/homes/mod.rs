//! Homes: folders that have groups and roles of their own. No check depends on them. They decide where the permissions
//! to manage such a group or role are asked.

mod names;
mod queries;

use super::{
    Activity, AuditDetails, FoldContext, Operation, Target, UndoAdvice,
    feature::{Feature, as_entries},
};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::{HomeEvent, ObjectId, Offset};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};

/// The folders that were made homes, also those that were deleted since, each with the event that did so.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Homes {
    #[serde(with = "as_entries")]
    declared_at: OrdMap<ObjectId, Offset>,
}

impl Feature for Homes {
    type Event<'a> = HomeEvent<'a>;

    fn apply(
        &mut self,
        HomeEvent::Declared(e): HomeEvent<'_>,
        context: FoldContext<'_>,
    ) -> Result<(), FoldError> {
        match self.declared_at.insert(e.folder, context.meta.offset) {
            Some(_) => Err(context.already_exists("home", &e.folder)),
            None => Ok(()),
        }
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for folder in self.declared_at.keys() {
            digest.tagged("home", folder.as_uuid());
        }
    }

    fn audit_details(before: &Policy, HomeEvent::Declared(e): HomeEvent<'_>) -> AuditDetails {
        let name = before.object(e.folder).map_or("a folder", |folder| folder.name.as_str());
        AuditDetails { object: Some(e.folder), ..AuditDetails::of(format!("made {name} a home")) }
    }

    fn operation(_: &Policy, HomeEvent::Declared(e): HomeEvent<'_>) -> Operation {
        Operation { activity: Activity::Update, target: Target::Object(e.folder) }
    }

    fn undo_advice(_: HomeEvent<'_>) -> Option<UndoAdvice> {
        Some(UndoAdvice {
            code: "home",
            text: "a folder stays a home for good: delete its groups and roles instead",
        })
    }
}
