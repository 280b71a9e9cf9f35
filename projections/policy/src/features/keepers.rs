//! What the acceptance of an account means for audits, exports and undo. The keepers themselves are stored with each
//! user, and `fold/keepers.rs` changes them.

use super::{Activity, AuditDetails, FoldContext, Operation, Target, UndoAdvice, feature::Feature};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::KeeperEvent;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Keepers;

impl Feature for Keepers {
    type Event<'a> = KeeperEvent<'a>;

    fn apply(&mut self, _: KeeperEvent<'_>, _: FoldContext<'_>) -> Result<(), FoldError> {
        Ok(())
    }

    fn digest(&self, _: &mut DigestWriter) {}

    fn audit_details(_: &Policy, KeeperEvent::Replaced(e): KeeperEvent<'_>) -> AuditDetails {
        let details = AuditDetails::of("accepted the account from a former administrator".to_owned());
        AuditDetails { user: Some(e.user), ..details }
            .optional_old_value("keeper", Some(e.keeper.to_string()))
    }

    fn operation(_: &Policy, KeeperEvent::Replaced(e): KeeperEvent<'_>) -> Operation {
        let target = Target::Entity { kind: "user", id: e.user.to_string(), name: None };
        Operation { activity: Activity::Update, target }
    }

    fn undo_advice(_: KeeperEvent<'_>) -> Option<UndoAdvice> {
        Some(UndoAdvice {
            code: "acceptance",
            text: "accepting an account can't be undone: if you doubt who uses the account, hand it over",
        })
    }
}
