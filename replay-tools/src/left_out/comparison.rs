//! What one state allows in addition to another state.

use super::{
    differences::{Difference, beside_access, is_usable},
    grant_times::GrantTimes,
    region::{Changes, Later, Region, Search},
    states::with_active_accounts,
};
use crate::ToolError;
use charter_events::Timestamp;
use charter_policy::Policy;

#[derive(Debug, Clone)]
pub struct Comparison {
    pub(super) lacking: Policy,
    pub(super) having: Policy,
    pub(super) differences: Vec<Difference>,
    /// Whether the comparison reached a limit, so that further differences may exist.
    pub is_cut: bool,
}

impl Comparison {
    /// Finds what `having` allows and `lacking` does not allow. One of the states must follow from the other state.
    ///
    /// # Errors
    /// [`ToolError::Fold`] if the accounts of a state contradict its rules.
    pub fn new(lacking: &Policy, having: &Policy, now: Timestamp) -> Result<Self, ToolError> {
        let later = if lacking.version() > having.version() { Later::First } else { Later::Second };
        let changes =
            Changes::between(&with_active_accounts(lacking)?, &with_active_accounts(having)?, later, now);
        let mut differences = beside_access(lacking, having, now);
        differences.extend(changes.gains.into_iter().map(Difference::Access));
        Ok(Self { lacking: lacking.clone(), having: having.clone(), differences, is_cut: changes.is_cut })
    }

    /// Like [`Self::new`], for two states that have gone separate ways since `common`.
    ///
    /// # Errors
    /// As [`Self::new`].
    pub fn across_fork(
        common: &Policy,
        lacking: &Policy,
        having: &Policy,
        now: Timestamp,
    ) -> Result<Self, ToolError> {
        let lost_there = Self::new(lacking, common, now)?;
        let gained_here = Self::new(common, having, now)?;
        let is_cut = lost_there.is_cut || gained_here.is_cut;
        let mut differences = beside_access(lacking, having, now);
        let both = lost_there.differences.into_iter().chain(gained_here.differences);
        differences.extend(both.filter(|difference| matches!(difference, Difference::Access(_))));
        Self { lacking: lacking.clone(), having: having.clone(), differences, is_cut }
            .remaining_in(having, now)
    }

    /// Returns the differences that still exist after `having` was changed into `changed`.
    pub(super) fn remaining_in(&self, changed: &Policy, now: Timestamp) -> Result<Self, ToolError> {
        let beside_access = beside_access(&self.lacking, changed, now);
        let allowing = with_active_accounts(changed)?;
        let denying = with_active_accounts(&self.lacking)?;
        let further_times = GrantTimes::of(&[&allowing, &denying], now);
        let search = Search { allowing: &[&allowing], denying: &denying, now, further_times: &further_times };
        let mut differences = Vec::new();
        for difference in &self.differences {
            let Difference::Access(region) = difference else {
                differences.extend(beside_access.contains(difference).then(|| difference.clone()));
                continue;
            };
            let mut users = search.users_in(region).unwrap_or_else(|_| region.users.clone());
            // An erased user is listed as an account. The grants of that account matter only while it is usable.
            users.retain(|user| {
                changed.user(*user).is_some_and(|it| is_usable(it.status))
                    || denying.user(*user).is_some_and(|it| it.is_active())
            });
            if !users.is_empty() {
                differences.push(Difference::Access(Region { users, ..region.clone() }));
            }
        }
        Ok(Self { lacking: self.lacking.clone(), having: changed.clone(), differences, is_cut: self.is_cut })
    }

    /// Whether the state is known to allow nothing in addition.
    pub const fn is_empty(&self) -> bool {
        self.differences.is_empty() && !self.is_cut
    }
}
