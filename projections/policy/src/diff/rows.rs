//! Evaluates the decisions of the regions in both states, and keeps the decisions that differ.

use super::{Diff, DiffRow, DiffScope};
use crate::{
    Decision, DecisionReason, Policy, Verdict,
    containers::index::{KeyIx, ObjectIx, UserIx},
    questions::evaluator::{Evaluator, Principal, Target, Wildcard},
    summary::{
        Budget, DiffBound, DiffChange, IndexMap, PolicyAt, PolicyPair, Region, RegionScopes, ResolvedFilter,
    },
};
use charter_events::PermissionKey;
use std::collections::BTreeMap;

type Compared = Result<(), DiffBound>;

/// The cost of noting a candidate and evaluating it in two states, without the entries visited.
const COST_PER_CANDIDATE: usize = 3;

/// The rows of the result.
pub(super) struct DiffRows<'r> {
    /// The rows found so far.
    pub(super) rows: &'r mut Vec<DiffRow>,
    /// The maximum number of rows.
    pub(super) rows_max: usize,
    /// Selects the rows to keep.
    pub(super) keep: &'r dyn Fn(&DiffRow) -> bool,
}

impl DiffRows<'_> {
    /// Adds the rows of one scope in order of their keys. Returns an error if there are more than the maximum.
    fn add(&mut self, mut of_scope: Vec<DiffRow>) -> Compared {
        of_scope.sort_unstable_by(|one, two| one.key.as_str().cmp(two.key.as_str()));
        let rows_left = self.rows_max.saturating_sub(self.rows.len());
        let more = of_scope.len() > rows_left;
        self.rows.extend(of_scope.into_iter().take(rows_left));
        if more { Err(DiffBound::Rows) } else { Ok(()) }
    }
}

/// Compares the regions user by user and scope by scope, and adds the rows. Returns an error if a limit ended it
/// early.
pub(super) fn compare(
    states: PolicyPair<'_>,
    filter: ResolvedFilter,
    regions: &[Region],
    scopes: &mut RegionScopes<'_, '_>,
    budget: &mut Budget,
    rows: &mut DiffRows<'_>,
) -> Compared {
    let mut by_user = IndexMap::<UserIx, Vec<&Region>>::default();
    for region in regions {
        region.users.iter().for_each(|user| by_user.entry(*user).or_default().push(region));
    }
    for (user, regions) in BTreeMap::from_iter(by_user) {
        let mut comparison = UserComparison::new(states, filter, user, budget);
        if comparison.before.principal.is_none() && comparison.after.principal.is_none() {
            continue;
        }
        for region in regions {
            comparison.add_pairs(region, scopes)?;
        }
        comparison.add_every_scope()?;
        comparison.write_rows(rows)?;
    }
    Ok(())
}

/// In how many of the two states a user is an administrator for a key. That is the same on every scope, so it is
/// evaluated once for each key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AdministratorOn {
    Neither,
    One,
    Both,
    /// A ceiling caps their wildcard in some state, so every scope is compared.
    Capped,
}

/// One user in both states.
struct UserComparison<'p, 'b> {
    filter: ResolvedFilter,
    known: &'p Policy,
    states: PolicyPair<'p>,
    user: UserIx,
    before: UserInState<'p>,
    after: UserInState<'p>,
    administrator_on: BTreeMap<KeyIx, AdministratorOn>,
    /// The candidates: whether the scope is an object, the scope, and the key. So the global scope sorts first.
    pairs: Vec<(bool, ObjectIx, KeyIx)>,
    budget: &'b mut Budget,
}

/// One user in one of the states.
struct UserInState<'p> {
    evaluator: Evaluator<'p>,
    principal: Option<Principal<'p>>,
}

impl<'p> UserInState<'p> {
    fn new(state: PolicyAt<'p>, user: UserIx) -> Self {
        Self {
            evaluator: Evaluator::new(state.policy, state.now),
            principal: state.policy.active_principal_by_ix(user),
        }
    }

    fn wildcard(&mut self, key: KeyIx) -> Wildcard {
        let both = self.principal.zip(self.evaluator.policy.registered_permission_by_ix(key));
        both.map_or(Wildcard::Absent, |(principal, requested)| self.evaluator.wildcard(principal, requested))
    }

    /// Returns how many entries were visited since the last call.
    fn take_visited(&mut self) -> usize {
        usize::try_from(std::mem::take(&mut self.evaluator.visited)).unwrap_or(usize::MAX)
    }

    /// Makes the same decision as [`Policy::check`].
    fn evaluate(&mut self, key: KeyIx, object: ObjectIx) -> Decision {
        let policy = self.evaluator.policy;
        let now = self.evaluator.now;
        let Some(principal) = self.principal else {
            return policy.denied(DecisionReason::InactiveSubject, now);
        };
        let Some(requested) = policy.registered_permission_by_ix(key) else {
            return policy.denied(DecisionReason::UnknownPermission, now);
        };
        let target = match object.to_option() {
            None => Some(Target::GLOBAL),
            Some(object) => policy.target_of_object(object),
        };
        let Some(target) = target else { return policy.denied(DecisionReason::NotSet, now) };
        let evaluation = self.evaluator.evaluate(principal, requested, target);
        policy.to_decision(&evaluation, now)
    }
}

impl<'p, 'b> UserComparison<'p, 'b> {
    fn new(states: PolicyPair<'p>, filter: ResolvedFilter, user: UserIx, budget: &'b mut Budget) -> Self {
        Self {
            filter,
            known: states.later(),
            states,
            user,
            before: UserInState::new(states.before, user),
            after: UserInState::new(states.after, user),
            administrator_on: BTreeMap::new(),
            pairs: Vec::new(),
            budget,
        }
    }

    /// Adds each key of a region on each of its scopes as a candidate, except those that an administrator's rows cover.
    fn add_pairs(&mut self, region: &Region, scopes: &mut RegionScopes<'_, '_>) -> Compared {
        for key in &region.keys {
            self.budget.spend(1)?;
            let is_covered = match self.administrator_on(*key) {
                AdministratorOn::One | AdministratorOn::Capped => self.filter.scope.is_none(),
                AdministratorOn::Both => self.filter.merges_administrators,
                AdministratorOn::Neither => false,
            };
            if !is_covered {
                let scopes = scopes.of(region, self.budget)?;
                self.budget.spend(scopes.len().saturating_mul(COST_PER_CANDIDATE))?;
                self.pairs.extend(scopes.iter().map(|scope| (scope.to_option().is_some(), *scope, *key)));
            }
        }
        Ok(())
    }

    fn administrator_on(&mut self, key: KeyIx) -> AdministratorOn {
        let evaluate = || match (self.before.wildcard(key), self.after.wildcard(key)) {
            (Wildcard::Capped, _) | (_, Wildcard::Capped) => AdministratorOn::Capped,
            (Wildcard::Everywhere, Wildcard::Everywhere) => AdministratorOn::Both,
            (Wildcard::Absent, Wildcard::Absent) => AdministratorOn::Neither,
            _ => AdministratorOn::One,
        };
        *self.administrator_on.entry(key).or_insert_with(evaluate)
    }

    fn keys_with(&self, wanted: AdministratorOn) -> impl Iterator<Item = KeyIx> {
        let one = self.administrator_on.iter().filter(move |(_, found)| **found == wanted);
        one.map(|(key, _)| *key)
    }

    /// Adds every scope for the keys for which the user is an administrator in one state, unless such a change is one
    /// row, and for the keys of a capped wildcard.
    fn add_every_scope(&mut self) -> Compared {
        if self.filter.scope.is_some() {
            return Ok(());
        }
        let unmerged = self.keys_with(AdministratorOn::One).filter(|_| !self.filter.merges_administrators);
        let keys: Vec<KeyIx> = unmerged.chain(self.keys_with(AdministratorOn::Capped)).collect();
        if keys.is_empty() {
            return Ok(());
        }
        let scopes = self.states.objects().count() + 1;
        self.budget.spend(keys.len().saturating_mul(scopes).saturating_mul(COST_PER_CANDIDATE))?;
        for key in keys {
            self.pairs.push((false, ObjectIx::NONE, key));
            self.pairs.extend(self.states.objects().map(|object| (true, object, key)));
        }
        Ok(())
    }

    /// Adds the rows of the decisions that changed, in order of scope and key. Each scope's rows are added before the
    /// next scope is evaluated, so that no more rows are kept in memory than the maximum and those of one scope.
    fn write_rows(mut self, rows: &mut DiffRows<'_>) -> Compared {
        self.pairs.sort_unstable();
        self.pairs.dedup();
        if self.filter.merges_administrators {
            let mut everywhere = Vec::new();
            for key in self.keys_with(AdministratorOn::One).collect::<Vec<_>>() {
                let gained = self.after.wildcard(key) == Wildcard::Everywhere;
                let change = if gained { DiffChange::Gained } else { DiffChange::Lost };
                everywhere.extend(self.row(DiffScope::Everywhere, key, ObjectIx::NONE, Some(change))?);
            }
            everywhere.retain(rows.keep);
            rows.add(everywhere)?;
        }
        let pairs = std::mem::take(&mut self.pairs);
        for of_scope in pairs.chunk_by(|one, two| one.1 == two.1) {
            let mut found = Vec::new();
            for (_, object, key) in of_scope {
                let scope = DiffScope::At(self.states.scope_of(*object));
                found.extend(self.row(scope, *key, *object, None)?);
            }
            found.retain(rows.keep);
            rows.add(found)?;
        }
        Ok(())
    }

    /// Compares one decision. `change` is given where the verdicts at the scope do not show it.
    fn row(
        &mut self,
        scope: DiffScope,
        key: KeyIx,
        object: ObjectIx,
        change: Option<DiffChange>,
    ) -> Result<Option<DiffRow>, DiffBound> {
        let before = self.before.evaluate(key, object);
        let after = self.after.evaluate(key, object);
        self.budget.spend(self.before.take_visited().saturating_add(self.after.take_visited()))?;
        let change = change.or(match (before.verdict, after.verdict) {
            (Verdict::Deny, Verdict::Allow) => Some(DiffChange::Gained),
            (Verdict::Allow, Verdict::Deny) => Some(DiffChange::Lost),
            (Verdict::Allow, Verdict::Allow) | (Verdict::Deny, Verdict::Deny) => None,
        });
        let key: Option<&PermissionKey> = self.known.catalog.key_text(key);
        Ok(change.zip(key).map(|(change, key)| DiffRow {
            user: self.known.user_id(self.user),
            scope,
            key: key.clone(),
            change,
            before,
            after,
        }))
    }
}

impl Diff {
    /// Whether no permission changed, as far as was compared.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }
}
