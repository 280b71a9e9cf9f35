//! Admits a customer's member, or removes them.
//!
//! The guards judge the removal for the caller. The clean-up afterwards is the application's own, and never blocks the
//! removal: what the clean-up can't do now is left for a repeated item, and the result says so.

use super::{
    CustomerMember, FOLLOWING_CHANGES_MAX, ItemOutcome, ItemResult, leavers::Remnant, staged::StagedChanges,
};
use crate::{Code, Refusal};
use charter_events::{ObjectId, Scope, UserId};
use charter_policy::work;

/// The most groups, allows and objects that one request for a user cleans up. Such a request may take little time.
const CLEAN_UP_FOR_USER_MAX: usize = 1_000;

/// A clean-up after a member.
#[derive(Clone, Copy)]
struct CleanUp {
    home: ObjectId,
    user: UserId,
    heir: Option<UserId>,
    remnants_max: usize,
}

impl StagedChanges<'_, '_> {
    pub(super) fn admit_member(&mut self, member: &CustomerMember) -> Result<ItemResult, Refusal> {
        self.require_integration()?;
        let membership = self.names().membership(member);
        self.ensure_member(&membership).map_err(about_customer)
    }

    pub(super) fn dismiss_member(
        &mut self,
        member: &CustomerMember,
        heir: Option<UserId>,
    ) -> Result<ItemResult, Refusal> {
        self.require_integration()?;
        self.remove_from_customer(member, heir)
    }

    pub(super) fn remove_from_customer(
        &mut self,
        member: &CustomerMember,
        heir: Option<UserId>,
    ) -> Result<ItemResult, Refusal> {
        let home = self.names().customer_id(&member.home);
        // A user who is acted for gets this refusal for a missing customer too.
        if home == ObjectId::UNKNOWN
            && !self.is_for_user()
            && self.names().find_object(&member.home).is_some()
        {
            return Err(Refusal::not_found("customer"));
        }
        let membership = self.names().membership(member);
        let removal = self.remove_member(&membership).map_err(about_customer)?;
        if home == ObjectId::UNKNOWN {
            return Ok(removal);
        }
        let is_application = self.policy().integration_served_by(self.ctx.caller).is_some();
        let maximum = if is_application { FOLLOWING_CHANGES_MAX } else { CLEAN_UP_FOR_USER_MAX };
        let clean_up =
            CleanUp { home, user: member.user, heir, remnants_max: self.following_changes_left(maximum) };
        if removal.outcome == ItemOutcome::Removed {
            return Ok(ItemResult { is_unfinished: !self.try_to_clean_up(clean_up), ..removal });
        }
        let events_before = self.staged.events.len();
        let is_finished = self.on_callers_behalf(|own| own.clean_up(clean_up))?;
        Ok(ItemResult {
            is_unfinished: !is_finished,
            ..ItemResult::gone(self.staged.events.len() > events_before)
        })
    }

    /// Returns whether the clean-up is finished. A refusal is not reported here, because it would undo the removal: the
    /// repeated item gets the refusal. The clean-up also leaves enough of the budget of work for the request itself.
    fn try_to_clean_up(&mut self, clean_up: CleanUp) -> bool {
        let start = work::steps_taken();
        let steps = self.clean_up_steps.left();
        let attempt = work::within(steps, || self.on_callers_behalf(|own| own.clean_up(clean_up)));
        self.clean_up_steps.spend_since(start);
        matches!(attempt, Ok(Ok(true)))
    }

    /// Returns whether nothing is left.
    fn clean_up(&mut self, clean_up: CleanUp) -> Result<bool, Refusal> {
        let CleanUp { home, user, heir, remnants_max } = clean_up;
        let mut remnants = Remnant::all_of(self.policy(), user, home);
        if let Some(heir) = heir.filter(|_| remnants.iter().any(Remnant::goes_to_heir)) {
            self.require_heir(home, user, heir)?;
        }
        let is_finished = remnants.len() <= remnants_max;
        remnants.truncate(remnants_max);
        self.count_following_changes("user", remnants.len())?;
        for remnant in remnants {
            self.clear(remnant, user, heir)?;
        }
        Ok(is_finished)
    }

    /// An unknown user and a user of another customer get the same refusal.
    fn require_heir(&self, home: ObjectId, leaver: UserId, heir: UserId) -> Result<(), Refusal> {
        if heir != leaver && self.can_inherit(heir, Scope::Object(home)) {
            return Ok(());
        }
        Err(Refusal::for_field(
            Code::InvalidState,
            "heir",
            "the heir must be another active member of the customer",
        ))
    }
}

/// The item names a customer where the ordinary item names a group.
fn about_customer(refusal: Refusal) -> Refusal {
    match refusal.field.as_deref() {
        Some("group") if refusal.code == Code::NotFound => Refusal::not_found("customer"),
        Some("group") => Refusal { field: Some("customer".to_owned()), ..refusal },
        _ => refusal,
    }
}
