//! Puts what a module asks about its user into the decision log.

use super::{CallContext, Result};
use charter_control::decision_log::{Asked, Question, Source};
use charter_events::{PermissionKey, Scope};
use charter_policy::{AccessControl, Decision};

impl CallContext<'_> {
    /// Evaluates a permission on a scope. For a missing object it is evaluated platform-wide, and not recorded.
    pub(super) fn check(&self, key: &PermissionKey, scope: Option<Scope>) -> Result<Decision> {
        let log = self.control.decision_log();
        Ok(match scope {
            Some(scope) => log.check_caller(self.access, Source::Module, &self.caller, key, scope)?,
            None => self.access.is_allowed(&self.caller, key, Scope::Global)?,
        })
    }

    pub(super) fn record_check(&self, key: &PermissionKey, scope: Scope, decision: &Decision) {
        let log = self.control.decision_log();
        if let Some(asker) = log.asker(Source::Module, &self.caller) {
            log.record_check(asker, asker.user(), key, scope, decision);
        }
    }

    pub(super) fn record_list(&self, permission: PermissionKey) {
        let log = self.control.decision_log();
        if let Some(asker) = log.asker(Source::Module, &self.caller) {
            log.record_use(
                self.access,
                Question { asker, user: asker.user(), asked: Asked::List { permission } },
            );
        }
    }

    pub(super) fn record_effective(&self, scope: Scope) -> Result<()> {
        let log = self.control.decision_log();
        if let Some(asker) = log.asker(Source::Module, &self.caller) {
            let entries = self.access.effective(&self.caller, scope)?;
            log.record_effective(self.access, asker, asker.user(), scope, &entries);
        }
        Ok(())
    }
}
