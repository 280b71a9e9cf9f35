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
    /// The last rule of each home that has had a rule.
    #[serde(with = "as_entries")]
    rules: OrdMap<ObjectId, Rule>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
struct Rule {
    keeps_administrator: bool,
    set_at: Offset,
}

impl Feature for Homes {
    type Event<'a> = HomeEvent<'a>;

    fn apply(&mut self, event: HomeEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
        let offset = context.meta.offset;
        match event {
            HomeEvent::Declared(e) => match self.declared_at.insert(e.folder, offset) {
                Some(_) => Err(context.already_exists("home", &e.folder)),
                None => Ok(()),
            },
            HomeEvent::RuleSet(e) if self.declared_at.contains_key(&e.folder) => {
                self.rules
                    .insert(e.folder, Rule { keeps_administrator: e.keeps_administrator, set_at: offset });
                Ok(())
            }
            HomeEvent::RuleSet(e) => Err(context.missing("home", &e.folder)),
        }
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for folder in self.declared_at.keys() {
            digest.tagged("home", folder.as_uuid());
        }
        for (folder, _) in self.rules.iter().filter(|(_, rule)| rule.keeps_administrator) {
            digest.tagged("home that keeps an administrator", folder.as_uuid());
        }
    }

    fn audit_details(before: &Policy, event: HomeEvent<'_>) -> AuditDetails {
        let folder = folder_of(event);
        let name = before.object(folder).map_or("a folder", |folder| folder.name.as_str());
        let summary = match event {
            HomeEvent::Declared(_) => format!("made {name} a home"),
            HomeEvent::RuleSet(e) if e.keeps_administrator => format!("made {name} keep an administrator"),
            HomeEvent::RuleSet(_) => format!("let {name} lose its last administrator"),
        };
        let details = AuditDetails { object: Some(folder), ..AuditDetails::of(summary) };
        match event {
            HomeEvent::Declared(_) => details,
            HomeEvent::RuleSet(e) => details.new_value("keeps_administrator", e.keeps_administrator),
        }
    }

    fn operation(_: &Policy, event: HomeEvent<'_>) -> Operation {
        Operation { activity: Activity::Update, target: Target::Object(folder_of(event)) }
    }

    fn undo_advice(event: HomeEvent<'_>) -> Option<UndoAdvice> {
        let text = match event {
            HomeEvent::Declared(_) => "a folder stays a home for good: delete its groups and roles instead",
            HomeEvent::RuleSet(_) => {
                "only the application can change whether its customer keeps an administrator"
            }
        };
        Some(UndoAdvice { code: "home", text })
    }
}

const fn folder_of(event: HomeEvent<'_>) -> ObjectId {
    match event {
        HomeEvent::Declared(e) => e.folder,
        HomeEvent::RuleSet(e) => e.folder,
    }
}
