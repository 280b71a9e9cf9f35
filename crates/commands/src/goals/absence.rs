//! Shuts out a user or customer whom the application's tables lack, and destroys nothing. The tables may only have a
//! mistake, so the removal waits for 30 days.

use super::{
    Goal, ItemResult, UserRemoval, Withholding, names::Names, staged::StagedChanges,
    withholding::RemainingAccess,
};
use crate::{Refusal, RemoveMember, RevokeGrant, SuspendUser, authorize::require_unrestricted_token};
use charter_events::{
    IntegrationAccessWithheld, IntegrationRow, IntegrationRowReturned, IntegrationRowVanished, WithheldAccess,
};
use charter_policy::{Policy, UserStatus};

/// The member that differs while a row's absence is still to be recorded, or its return.
pub(super) const ABSENT: &str = "absent";
/// The most things that one item withholds or gives back. It keeps the item within a request's budget of work.
pub(super) const WITHHELD_AT_ONCE_MAX: usize = 1_000;

/// What the absence of a row leads to now.
pub(super) enum Stage {
    /// The user or customer is kept, without access.
    Kept(IntegrationRow),
    /// The time is up, or there is nothing to keep.
    Removal(Box<Goal>),
}

pub(super) fn stage_of(names: Names<'_>, removal: &Goal) -> Stage {
    let policy = names.policy;
    let application = policy.integration_served_by(names.caller);
    let row = match removal {
        Goal::NoUser(UserRemoval { deletion, erase: false, .. }) => {
            let is_own = application.is_some() && policy.integration_of_user(deletion.user) == application;
            let status = policy.user(deletion.user).map(|account| account.status);
            let exists = matches!(status, Some(UserStatus::Active | UserStatus::Suspended));
            (is_own && exists).then_some(IntegrationRow::User(deletion.user))
        }
        Goal::NoCustomer(name) if application.is_some() => {
            let home = names.find_object(name).map(|it| it.id);
            home.filter(|home| policy.members_of_customer(*home).is_some()).map(IntegrationRow::Customer)
        }
        _ => None,
    };
    let is_due = |row| is_shut_out(policy, row) && policy.absence(row).is_some_and(|it| it.is_due(names.now));
    match (row, removal) {
        (Some(row), _) if !is_due(row) => Stage::Kept(row),
        // The 30 days in which a deleted user could be restored have passed already.
        (Some(_), Goal::NoUser(removal)) => Stage::Removal(Box::new(Goal::NoUser(UserRemoval {
            erase: true,
            offboard: true,
            ..removal.clone()
        }))),
        _ => Stage::Removal(Box::new(removal.clone())),
    }
}

/// Whether a row's absence is recorded. An administrator may have reactivated an absent user since.
pub(super) fn is_shut_out(policy: &Policy, row: IntegrationRow) -> bool {
    policy.is_absent(row)
        && !matches!(row, IntegrationRow::User(user) if policy.user(user).is_some_and(|it| it.is_active()))
}

impl StagedChanges<'_, '_> {
    pub(super) fn shut_out(
        &mut self,
        row: IntegrationRow,
        withholding: &Withholding,
    ) -> Result<ItemResult, Refusal> {
        require_unrestricted_token(self.ctx)?;
        let events_before = self.staged.events.len();
        let integration = self.policy().integration_served_by(self.ctx.caller).map(|it| it.service);
        let integration = integration.ok_or_else(|| Refusal::not_found("integration"))?;
        if !is_shut_out(self.policy(), row) {
            if let IntegrationRow::User(user) = row
                && self.policy().user(user).is_some_and(|account| account.is_active())
            {
                self.send(SuspendUser { user })?;
            }
            self.staged.add(vec![IntegrationRowVanished { integration, row }.into()], self.ctx)?;
        }
        let remaining = withholding.remaining(self.policy(), row, self.ctx.now);
        let is_unfinished = remaining.len() > WITHHELD_AT_ONCE_MAX;
        for left in remaining.into_iter().take(WITHHELD_AT_ONCE_MAX) {
            self.end_access(&left)?;
            if !left.is_stated {
                let withheld = IntegrationAccessWithheld { integration, row, access: left.access };
                self.staged.add(vec![withheld.into()], self.ctx)?;
            }
        }
        Ok(ItemResult { is_unfinished, ..ItemResult::gone(self.staged.events.len() > events_before) })
    }

    fn end_access(&mut self, left: &RemainingAccess) -> Result<(), Refusal> {
        match (&left.access, left.grant) {
            (&WithheldAccess::Membership { group, user }, _) => {
                self.send(RemoveMember { group, user }).map(drop)
            }
            (&WithheldAccess::Ownership { object, .. }, _) => self.keep_for_application(object),
            // An earlier revocation may have ended an escalation, and with it this grant.
            (_, Some(grant)) if self.policy().grant(grant).is_some() => {
                self.send(RevokeGrant { grant }).map(drop)
            }
            _ => Ok(()),
        }
    }

    /// Records that the application states an absent user or customer again. Returns whether they were absent.
    pub(super) fn note_return(&mut self, row: IntegrationRow) -> Result<bool, Refusal> {
        let policy = self.policy();
        let application = policy.integration_served_by(self.ctx.caller).map(|it| it.service);
        let absence =
            policy.absence(row).filter(|it| !it.has_returned && Some(it.integration) == application);
        let Some(integration) = absence.map(|it| it.integration) else { return Ok(false) };
        require_unrestricted_token(self.ctx)?;
        self.staged.add(vec![IntegrationRowReturned { integration, row }.into()], self.ctx)?;
        Ok(true)
    }
}
