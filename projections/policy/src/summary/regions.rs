//! The regions of users, keys and scopes that the walk finds, from which a diff takes its single rows.
//!
//! Every decision that differs lies in a region. A region does not know its exceptions, because a diff evaluates each
//! of its rows anyway. So the first rows of a very large difference are found without a walk through all of it.

use super::{
    SummaryOptions,
    budget::{Budget, DiffBound},
    findings::{Region, Subtree},
    pair::{DiffFilter, PolicyPair},
    states::{IndexMap, States},
    timeline::{Extent, Level},
    tree::Tree,
    walk::{Purpose, Walk},
};
use crate::containers::index::ObjectIx;
use std::rc::Rc;

/// Finds the regions in which two states differ, and lends them to `read`.
pub(crate) fn with_regions(
    pair: PolicyPair<'_>,
    filter: &DiffFilter,
    budget: &mut Budget,
    read: impl FnOnce(&[Region], &mut RegionScopes<'_, '_>, &mut Budget) -> Result<(), DiffBound>,
) -> Result<(), DiffBound> {
    let options = SummaryOptions {
        filter: filter.clone(),
        looks_ahead: false,
        applicable_only: false,
        steps_max: budget.max(),
    };
    let Some(states) = States::new(pair, &options) else { return Ok(()) };
    let tree = Tree::new(&states);
    let walked = Walk::run(&states, &tree, Purpose::Regions, budget);
    if !walked.is_complete {
        return Err(DiffBound::Steps);
    }
    let mut scopes = RegionScopes { states: &states, tree: &tree, listed: IndexMap::default() };
    read(&walked.regions, &mut scopes, budget)
}

/// Lists the scopes of a region when they are first needed.
pub(crate) struct RegionScopes<'s, 'p> {
    states: &'s States<'p>,
    tree: &'s Tree<'s, 'p>,
    listed: IndexMap<Subtree, Rc<[ObjectIx]>>,
}

impl RegionScopes<'_, '_> {
    pub(crate) fn of(&mut self, region: &Region, budget: &mut Budget) -> Result<Rc<[ObjectIx]>, DiffBound> {
        if let Some(scopes) = self.listed.get(&region.subtree) {
            return Ok(Rc::clone(scopes));
        }
        let scopes: Rc<[ObjectIx]> = self.list(region.subtree, budget)?.into();
        self.listed.insert(region.subtree, Rc::clone(&scopes));
        Ok(scopes)
    }

    fn list(&self, subtree: Subtree, budget: &mut Budget) -> Result<Vec<ObjectIx>, DiffBound> {
        let mut scopes = Vec::new();
        let mut pending = vec![subtree];
        while let Some(Subtree { top, extent }) = pending.pop() {
            if extent.covers(0, true) {
                scopes.push(top);
            }
            if extent == Extent::ITSELF || extent == Extent::NOTHING {
                continue;
            }
            let children = self.tree.children(top);
            budget.spend(children.len())?;
            for child in children.into_iter().filter(|child| self.follows_its_folder(*child)) {
                if self.states.node(child).is_some_and(|node| node.is_container()) {
                    let extent = extent.seen_from(Level { below: 1, is_container: true });
                    pending.push(Subtree { top: child, extent });
                } else if extent.covers(1, false) {
                    scopes.push(child);
                }
            }
        }
        Ok(scopes)
    }

    /// A displaced object has regions of its own. A seal stops every difference but one: administrators gain or lose a
    /// sealed object that was created or deleted together with its folder.
    fn follows_its_folder(&self, object: ObjectIx) -> bool {
        if self.tree.displaced.contains(&object) {
            return false;
        }
        let is_missing_in = |side| self.states.policy(side).objects.node(object).is_none();
        self.states.node(object).is_some_and(|node| node.inherits)
            || (self.states.every_place && PolicyPair::BOTH.into_iter().any(is_missing_in))
    }
}
