//! What the events about keepers mean for audits, exports and undo. The keepers themselves are stored with each
//! user, and `fold/keepers.rs` changes them.

use super::{Activity, AuditDetails, FoldContext, Operation, Target, UndoAdvice, feature::Feature};
use crate::{FoldError, Policy, digest::writer::DigestWriter};
use charter_events::{KeeperEvent, UserId};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Keepers;

impl Feature for Keepers {
    type Event<'a> = KeeperEvent<'a>;

    fn apply(&mut self, _: KeeperEvent<'_>, _: FoldContext<'_>) -> Result<(), FoldError> {
        Ok(())
    }

    fn digest(&self, _: &mut DigestWriter) {}

    fn audit_details(_: &Policy, event: KeeperEvent<'_>) -> AuditDetails {
        let details = match event {
            KeeperEvent::Replaced(e) => {
                AuditDetails::of("accepted the account from a former administrator".to_owned())
                    .optional_old_value("keeper", Some(e.keeper.to_string()))
            }
            KeeperEvent::Distrusted(_) => {
                AuditDetails::of("opened the account with a limited token or without step-up".to_owned())
                    .new_value("untrusted_keeper", true)
            }
        };
        AuditDetails { user: Some(account_of(event)), ..details }
    }

    fn operation(_: &Policy, event: KeeperEvent<'_>) -> Operation {
        let target = Target::Entity { kind: "user", id: account_of(event).to_string(), name: None };
        Operation { activity: Activity::Update, target }
    }

    fn undo_advice(event: KeeperEvent<'_>) -> Option<UndoAdvice> {
        matches!(event, KeeperEvent::Replaced(_)).then_some(UndoAdvice {
            code: "acceptance",
            text: "accepting an account can't be undone: if you doubt who uses the account, hand it over",
        })
    }
}

const fn account_of(event: KeeperEvent<'_>) -> UserId {
    match event {
        KeeperEvent::Replaced(e) => e.user,
        KeeperEvent::Distrusted(e) => e.user,
    }
}
