//! Goes down the tree, to each source and through all that lies below a difference.

mod candidates;
mod record;
mod regions;

use super::{
    budget::Budget,
    classes::{self, ChainSubjects},
    compare::ComparedScope,
    findings::{Finding, Inheritances, Region},
    pair::PolicyPair,
    sources::{self, Sources},
    states::{IndexMap, States},
    tree::Tree,
};
use crate::{
    DiffBound,
    containers::index::{ObjectIx, SubjectIx},
    state::entries::Entries,
};
use record::ScopeRecord;
use std::collections::BTreeSet;

/// What a walk is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Lines,
    /// Only the users of the findings are exact. Exceptions, which are most of the work, are not looked for.
    Numbers,
    /// The result is regions in place of findings. Only the sources are visited, because unchanged entries further down
    /// can only hide a difference.
    Regions,
}

pub(super) struct Walked {
    pub(super) findings: Vec<Finding>,
    pub(super) regions: Vec<Region>,
    /// Whether the comparison's budget was enough.
    pub(super) is_complete: bool,
}

type Visited = Result<(), DiffBound>;

pub(super) struct Walk<'s, 'p> {
    states: &'s States<'p>,
    tree: &'s Tree<'s, 'p>,
    purpose: Purpose,
    budget: &'s mut Budget,
    sources: Sources,
    /// For each folder, the children on the way to a source.
    ways: IndexMap<ObjectIx, BTreeSet<ObjectIx>>,
    chain: ChainSubjects,
    inheritances: Inheritances,
    findings: Vec<Finding>,
    regions: Vec<Region>,
    /// The findings above with users for whom no covered object is known yet.
    unproven: Vec<usize>,
}

impl<'p> Walk<'_, 'p> {
    pub(super) fn run(
        states: &States<'p>,
        tree: &Tree<'_, 'p>,
        purpose: Purpose,
        budget: &mut Budget,
    ) -> Walked {
        let Ok(sources) = sources::find(states, tree, budget) else {
            return Walked { findings: Vec::new(), regions: Vec::new(), is_complete: false };
        };
        let mut walk = Walk {
            states,
            tree,
            purpose,
            budget,
            ways: tree.ways_to(sources.keys().copied()),
            sources,
            chain: ChainSubjects::default(),
            inheritances: Inheritances::default(),
            findings: Vec::new(),
            regions: Vec::new(),
            unproven: Vec::new(),
        };
        let visited = match states.filter.scope {
            Some(scope) => walk.visit_alone(scope),
            None => {
                walk.visit(ComparedScope { object: ObjectIx::NONE, is_container: true, is_alone: false }, 0)
            }
        };
        Walked { findings: walk.findings, regions: walk.regions, is_complete: visited.is_ok() }
    }

    /// Compares one scope, for all sources on it and above it.
    fn visit_alone(&mut self, scope: ObjectIx) -> Visited {
        let mut above = Vec::new();
        for object in self.tree.path(scope) {
            above.extend(self.sources.remove(&object).unwrap_or_default());
            self.entries_at(object).into_iter().for_each(|entries| self.chain.enter(entries));
        }
        self.sources.insert(scope, above);
        let is_container = self.states.node(scope).is_some_and(|node| node.is_container());
        self.visit(ComparedScope { object: scope, is_container, is_alone: true }, 0)
    }

    /// The depth of folders is limited, and so is that of this recursion.
    fn visit(&mut self, site: ComparedScope, depth: usize) -> Visited {
        self.budget.spend(1)?;
        let has_contents = site.is_container && !site.is_alone;
        if self.purpose == Purpose::Regions && !has_contents {
            return self.add_regions_of_sources(site.object);
        }
        let found = self.candidates(site.object)?;
        if found.candidates.is_empty() && !has_contents {
            return self.prove(site, depth);
        }

        let mark = self.inheritances.mark();
        let unproven_above = self.unproven.len();
        let entries = self.entries_at(site.object);
        self.budget.spend(entries.iter().map(|entries| entries.len()).sum::<usize>() / 4)?;
        entries.iter().for_each(|entries| self.chain.enter(entries));

        let of_ceilings = self.groups_of_ceilings_over(site.object);
        self.budget.spend(of_ceilings.len() / 4)?;
        of_ceilings.iter().for_each(|group| self.chain.change(*group, 1));
        let from_above = |user| self.inheritances.number_of(user);
        let classes =
            classes::of_candidates(self.states, &self.chain, found.candidates, &found.key_sets, from_above);
        of_ceilings.iter().for_each(|group| self.chain.change(*group, -1));
        let mut record = ScopeRecord::new(site, depth, self.findings.len());
        for class in &classes {
            match self.purpose {
                Purpose::Lines | Purpose::Numbers => self.compare_class(class, &mut record)?,
                Purpose::Regions => self.add_regions_of_class(class, site)?,
            }
        }
        self.prove(site, depth)?;
        self.unproven.extend(record.unproven_findings(&self.findings));
        if has_contents {
            self.visit_children(site.object, depth + 1)?;
        }

        entries.iter().for_each(|entries| self.chain.leave(entries));
        self.unproven.truncate(unproven_above);
        self.inheritances.restore(mark);
        Ok(())
    }

    fn visit_children(&mut self, folder: ObjectIx, depth: usize) -> Visited {
        let children = match self.inheritances.watching {
            0 => self.ways.remove(&folder).unwrap_or_default().into_iter().collect(),
            _ => self.tree.children(folder),
        };
        for object in children {
            let is_container = self.states.node(object).is_some_and(|node| node.is_container());
            self.visit(ComparedScope { object, is_container, is_alone: false }, depth)?;
        }
        Ok(())
    }

    /// Returns the entries that a scope adds to the chains of both states. One that was moved has other folders above
    /// it in the first state than in the tree.
    fn entries_at(&self, object: ObjectIx) -> Vec<&'p Entries> {
        let scopes_max = if self.tree.displaced.contains(&object) { usize::MAX } else { 1 };
        let mut entries = Vec::new();
        for side in PolicyPair::BOTH {
            let policy = self.states.policy(side);
            match object.to_option() {
                None => entries.push(&policy.global),
                Some(object) => {
                    let chain = policy
                        .target_of_object(object)
                        .into_iter()
                        .flat_map(|target| policy.scope_chain(target));
                    entries.extend(chain.take(scopes_max).map(|scope| scope.entries));
                }
            }
        }
        entries
    }

    fn groups_of_ceilings_over(&self, object: ObjectIx) -> Vec<SubjectIx> {
        let ceilings =
            PolicyPair::BOTH.into_iter().flat_map(|side| self.states.policy(side).ceilings_over(object));
        ceilings.flat_map(|ceiling| ceiling.named_groups()).map(SubjectIx::group).collect()
    }

    /// Notes the users for whom this object shows that a finding from above covers anything.
    fn prove(&mut self, site: ComparedScope, depth: usize) -> Visited {
        if self.unproven.is_empty() {
            return Ok(());
        }
        let keys = self.states.keys_at(site.object);
        for index in &self.unproven {
            let Some(finding) = self.findings.get_mut(*index) else { continue };
            for unproven in &mut finding.unproven {
                if !unproven.span.extent.covers(depth - finding.depth, site.is_container) {
                    continue;
                }
                self.budget.spend(unproven.users.len())?;
                unproven.users.retain(|user| {
                    let mut held =
                        self.inheritances.of(*user).into_iter().flat_map(|inheritance| &inheritance.held);
                    !held.any(|held| held.finding == *index && held.keys.overlaps(&keys))
                });
            }
        }
        Ok(())
    }
}
