//! Which second factors each user has. Their secrets are stored beside the log, and count only while they are listed
//! here. No decision on access depends on them.

use super::{
    Activity, AuditDetails, Operation, Target, UndoAdvice,
    feature::{Feature, FoldContext, as_entries},
};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::{FactorEvent, FactorId, FactorKind, Timestamp, UserId};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};

/// A second factor of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Factor {
    /// The id that its events name.
    pub id: FactorId,
    /// What it is.
    pub kind: FactorKind,
    /// When it was added.
    pub added_at: Timestamp,
    /// The other users who may have added it.
    pub makers: Vec<UserId>,
}

/// The factors of the users who have any, the oldest first.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Factors(#[serde(with = "as_entries")] OrdMap<UserId, Vec<Factor>>);

impl Feature for Factors {
    type Event<'a> = FactorEvent<'a>;

    fn apply(&mut self, event: FactorEvent<'_>, context: FoldContext<'_>) -> Result<(), FoldError> {
        let Subject { user, factor } = subject(event);
        let mut factors = self.0.get(&user).cloned().unwrap_or_default();
        let exists = factors.iter().any(|known| known.id == factor);
        match event {
            FactorEvent::Added(_) if exists => return Err(context.already_exists("factor", &factor)),
            FactorEvent::Added(e) => factors.push(Factor {
                id: factor,
                kind: e.kind,
                added_at: context.meta.recorded_at,
                makers: e.creators.clone(),
            }),
            FactorEvent::Removed(_) if exists => factors.retain(|known| known.id != factor),
            FactorEvent::Removed(_) => return Err(context.missing("factor", &factor)),
        }
        if factors.is_empty() {
            self.0.remove(&user);
        } else {
            self.0.insert(user, factors);
        }
        Ok(())
    }

    fn digest(&self, digest: &mut DigestWriter) {
        for (user, factors) in &self.0 {
            for factor in factors {
                digest.tagged("factor", factor.id.as_uuid());
                digest.id(user.as_uuid());
                digest.text(factor.kind.as_str());
                digest.fields(&factor.makers);
            }
        }
    }

    fn audit_details(before: &Policy, event: FactorEvent<'_>) -> AuditDetails {
        let Subject { user, factor } = subject(event);
        let details = match event {
            FactorEvent::Added(e) => {
                AuditDetails::of(format!("added {}", noun(e.kind))).new_value("kind", e.kind.as_str())
            }
            FactorEvent::Removed(_) => {
                let known = before.factors_of(user).iter().find(|known| known.id == factor);
                let kind = known.map(|known| known.kind);
                AuditDetails::of(format!("removed {}", kind.map_or("a second factor", noun)))
                    .optional_old_value("kind", kind.map(FactorKind::as_str))
            }
        };
        AuditDetails { user: Some(user), ..details }
    }

    fn operation(_: &Policy, event: FactorEvent<'_>) -> Operation {
        let activity = match event {
            FactorEvent::Added(_) => Activity::Create,
            FactorEvent::Removed(_) => Activity::Delete,
        };
        let id = subject(event).factor.to_string();
        Operation { activity, target: Target::Entity { kind: "factor", id, name: None } }
    }

    fn undo_advice(_: FactorEvent<'_>) -> Option<UndoAdvice> {
        Some(UndoAdvice {
            code: "factor",
            text: "a change of second factors can't be undone: use `charter account factor add` or `charter account factor rm`",
        })
    }
}

struct Subject {
    user: UserId,
    factor: FactorId,
}

const fn subject(event: FactorEvent<'_>) -> Subject {
    match event {
        FactorEvent::Added(e) => Subject { user: e.user, factor: e.factor },
        FactorEvent::Removed(e) => Subject { user: e.user, factor: e.factor },
    }
}

const fn noun(kind: FactorKind) -> &'static str {
    match kind {
        FactorKind::Code => "an authenticator app",
        FactorKind::Passkey => "a passkey",
        FactorKind::RecoveryCodes => "recovery codes",
    }
}

impl Policy {
    /// Returns the second factors of a user, the oldest first.
    pub fn factors_of(&self, user: UserId) -> &[Factor] {
        self.features.factors.0.get(&user).map_or(&[], Vec::as_slice)
    }

    /// Whether a user has a second factor.
    pub fn has_factor(&self, user: UserId) -> bool {
        self.features.factors.0.contains_key(&user)
    }
}
