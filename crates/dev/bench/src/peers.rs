//! The data that other engines get for each question.

use crate::{
    facts::{Facts, Grant, Grantee},
    questions::Question,
};
use charter_events::Timestamp;

/// The grants on one scope of a question's chain, nearest first.
pub(crate) struct Level<'a> {
    /// The object; `None` is the global scope.
    pub(crate) scope: Option<u32>,
    /// The grants that are valid, match the key and reach the object.
    pub(crate) grants: Vec<&'a Grant>,
}

/// The data that one question needs.
pub(crate) struct Slice<'a> {
    /// Global grants of roles whose wildcard matches.
    pub(crate) wild: Vec<&'a Grant>,
    /// The chain of scopes.
    pub(crate) levels: Vec<Level<'a>>,
}

/// An index by scope, for selecting the data of a question.
pub(crate) struct Index<'a> {
    pub(crate) facts: &'a Facts,
    on: Vec<Vec<u32>>,
    global: Vec<u32>,
    now: Timestamp,
}

impl<'a> Index<'a> {
    /// Creates the index for one evaluation time.
    pub(crate) fn new(facts: &'a Facts, now: Timestamp) -> Self {
        let (on, global) = facts.by_scope();
        Self { facts, on, global, now }
    }

    /// Selects the data of a question. Time, reach and the contents of roles are already resolved for both peers.
    pub(crate) fn slice(&self, question: &Question) -> Slice<'a> {
        let facts = self.facts;
        let is_container = question.object.is_some_and(|object| facts.objects[object as usize].is_container);
        let matching = |indexes: &[u32], distance: usize| -> Vec<&'a Grant> {
            let grants = indexes.iter().map(|index| &facts.grants[*index as usize]);
            grants
                .filter(|g| g.is_valid_at(self.now) && g.reach.reaches(distance, is_container))
                .filter(|g| facts.holds(g.content, question.key))
                .collect()
        };
        let (chain, then_global) = question.object.map_or((Vec::new(), true), |object| facts.chain(object));
        let mut levels: Vec<Level<'a>> = chain
            .iter()
            .enumerate()
            .map(|(distance, object)| Level {
                scope: Some(*object),
                grants: matching(&self.on[*object as usize], distance),
            })
            .collect();
        if then_global {
            levels.push(Level { scope: None, grants: matching(&self.global, 0) });
        }
        let wild = self.global.iter().map(|index| &facts.grants[*index as usize]);
        let wild = wild
            .filter(|g| {
                g.is_role && g.is_valid_at(self.now) && facts.holds_by_wildcard(g.content, question.key)
            })
            .collect();
        Slice { wild, levels }
    }

    /// Returns the length of the longest chain, including the global scope.
    pub(crate) fn chain_max(&self) -> usize {
        let mut depths = vec![0_usize; self.facts.objects.len()];
        let mut longest = 0;
        for object in 0..self.facts.objects.len() {
            let mut open = vec![object];
            while let Some(here) = open.last().copied() {
                let parent = self.facts.objects[here].parent.map(|p| p as usize);
                match parent {
                    Some(parent) if depths[parent] == 0 => open.push(parent),
                    _ => {
                        depths[here] = parent.map_or(0, |p| depths[p]) + 1;
                        longest = longest.max(depths[here]);
                        open.pop();
                    }
                }
            }
        }
        longest + 1
    }
}

/// Returns the name of a user or group for a peer.
pub(crate) fn name(to: Grantee) -> String {
    match to {
        Grantee::User(user) => format!("u{user}"),
        Grantee::Group(group) => format!("g{group}"),
    }
}
