//! Finds where decisions may begin to differ because a ceiling caps them in only one state.
//!
//! In the other state the grants decide. So a difference begins where the cap does, or at an allow further down.

use super::{Audience, Search, Searched};
use crate::{
    containers::index::{ObjectIx, RoleOrKeys, UserIx},
    questions::evaluator::Target,
    state::{ancestry::Ancestry, entries::Entries},
    summary::{
        key_set::KeySet,
        pair::{PolicyPair, Side},
    },
};

impl Search<'_, '_> {
    pub(super) fn add_changed_ceilings(&mut self) -> Searched {
        let states = self.states;
        for side in PolicyPair::BOTH {
            for ceiling in states.policy(side).ceilings.differing_from(&states.policy(side.other()).ceilings)
            {
                self.add_allows_within(side.other(), ceiling.scope, &states.keys_of_ceiling(ceiling))?;
            }
        }
        Ok(())
    }

    /// A role that gains `*` lifts its holders above all ceilings, also for the keys that it had before.
    pub(super) fn add_changed_exemptions(&mut self) -> Searched {
        let states = self.states;
        let after = states.policy(Side::After);
        for entry in after.administrators.iter().take_while(|_| !after.ceilings.is_empty()) {
            let RoleOrKeys::Role(role) = entry.content.unpack() else { continue };
            let exempts = |side| states.policy(side).roles.get(role).map(|facts| facts.holds_everything());
            if exempts(Side::Before) != exempts(Side::After) {
                self.add_grant(Side::After, entry.grant, None)?;
            }
        }
        Ok(())
    }

    /// An object is under its ceilings even if it does not inherit, and so is all that lies in it.
    pub(super) fn add_moved_between_ceilings(&mut self, object: ObjectIx) -> Searched {
        let states = self.states;
        for side in PolicyPair::BOTH {
            let of_other_state: Vec<_> = states.policy(side.other()).ceilings_over(object).collect();
            let mut keys = KeySet::default();
            for ceiling in states.policy(side).ceilings_over(object) {
                self.budget.spend(1 + of_other_state.len() / 8)?;
                if !of_other_state.contains(&ceiling) {
                    keys.add(&states.keys_of_ceiling(ceiling));
                }
            }
            self.add_allows_within(side.other(), object, &keys)?;
        }
        Ok(())
    }

    /// Adds what a user has under the ceilings that name a group which they joined or left.
    pub(super) fn add_changed_caps_of(&mut self, user: UserIx) -> Searched {
        let states = self.states;
        let [Some(before), Some(after)] = PolicyPair::BOTH.map(|side| states.principal(side, user)) else {
            return Ok(());
        };
        // Read only the later state's ceilings. A ceiling that differs between the two states is compared for all users
        // anyway.
        let ceilings = &states.policy(Side::After).ceilings;
        let mut all_keys = KeySet::default();
        for ceiling in before.groups.iter().chain(after.groups).flat_map(|group| ceilings.naming(*group)) {
            self.budget.spend(1)?;
            if ceiling.applies_to(before.groups) != ceiling.applies_to(after.groups) {
                let keys = states.keys_of_ceiling(ceiling);
                all_keys.add(&keys);
                self.add(ceiling.scope, Audience::User(user), keys)?;
            }
        }
        if all_keys.is_empty() {
            return Ok(());
        }
        // Read only the later state's grants. A grant that the user has only in the earlier state is compared anyway.
        for (_, grant) in states.policy(Side::After).grants_of_principal(after) {
            let keys = states.keys_of(Side::After, grant.content).intersection(&all_keys);
            self.add(grant.scope, Audience::User(user), keys)?;
        }
        Ok(())
    }

    /// Adds the allows of some keys that a scope inherits or has, and those of all objects below it.
    fn add_allows_within(&mut self, side: Side, top: ObjectIx, keys: &KeySet) -> Searched {
        let policy = self.states.policy(side);
        let target = top.to_option().map_or(Some(Target::GLOBAL), |object| policy.target_of_object(object));
        let Some(target) = target.filter(|_| !keys.is_empty()) else { return Ok(()) };
        self.add_allows(side, &policy.administrators, top, keys)?;
        for scope in policy.scope_chain(target) {
            self.add_allows(side, scope.entries, top, keys)?;
        }
        for (object, _) in policy.objects.below(top) {
            self.budget.spend(1)?;
            if let Some(node) = policy.objects.node(object) {
                self.add_allows(side, &node.entries, object, keys)?;
            }
        }
        Ok(())
    }

    fn add_allows(&mut self, side: Side, entries: &Entries, scope: ObjectIx, keys: &KeySet) -> Searched {
        for entry in entries.iter().filter(|entry| !entry.flags.is_deny()) {
            let capped = self.states.keys_of(side, entry.content).intersection(keys);
            self.add(scope, Audience::of(side, entry.subject), capped)?;
        }
        Ok(())
    }
}
