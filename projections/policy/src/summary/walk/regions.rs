//! Records the regions that begin at a scope, for the rows of a diff.

use super::{Visited, Walk};
use crate::{
    containers::index::ObjectIx,
    summary::{
        classes::UserClass,
        compare::{ComparedScope, Comparison},
        findings::{Region, Subtree},
        sources::Candidates,
        timeline::Extent,
    },
};

impl Walk<'_, '_> {
    /// Compares a class of users at a folder, to learn which part of its contents is worth listing.
    pub(super) fn add_regions_of_class(&mut self, class: &UserClass, site: ComparedScope) -> Visited {
        let Some(user) = class.users.first().copied() else { return Ok(()) };
        for outcome in Comparison::run(self.states, user, site, vec![class.keys.clone()], self.budget)? {
            if outcome.timeline.is_empty() && !outcome.wildcard_differs_or_is_capped {
                continue;
            }
            self.budget.spend(class.users.len())?;
            let extents = outcome.timeline.spans().into_iter().map(|span| span.extent);
            let subtree = Subtree { top: site.object, extent: extents.fold(Extent::NOTHING, Extent::with) };
            self.regions.push(Region {
                users: class.users.clone(),
                keys: outcome.keys.iter().collect(),
                subtree,
            });
        }
        Ok(())
    }

    /// A scope without contents needs no comparison here: the diff evaluates it, if it gets as far as these users.
    pub(super) fn add_regions_of_sources(&mut self, scope: ObjectIx) -> Visited {
        let subtree = Subtree { top: scope, extent: Extent::ITSELF };
        for Candidates { audience, keys } in self.sources.remove(&scope).unwrap_or_default() {
            let users = self.users_of(audience)?;
            if !users.is_empty() {
                self.regions.push(Region { users, keys: keys.iter().collect(), subtree });
            }
        }
        Ok(())
    }
}
