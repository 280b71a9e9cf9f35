//! Finds the grants that start or stop applying to an object when it moves or its inheritance changes.
//!
//! A grant is checked at a few representative positions: the object itself and, for a folder, a hypothetical folder and
//! object one and two levels below it. The cost therefore depends on the grants on the two chains of folders, never on
//! the subtree.

use crate::{
    Context, Guard,
    delegation::{content, items, require_content_held, uses_of_scope},
    refusal::Refusal,
};
use charter_events::{Effect, ObjectId, Pattern, Reach, Scope, Timestamp};
use charter_policy::{ContentView, GrantView, ObjectView, Policy, RequiredDuration};
use std::collections::{BTreeMap, BTreeSet};

/// The folders above an object whose grants it inherits.
#[derive(Debug, Default)]
pub(super) struct InheritedGrants {
    /// Each inherited folder with its distance from the object, starting at 1.
    distances: BTreeMap<ObjectId, usize>,
    /// Whether the object also inherits global grants.
    global: bool,
}

impl InheritedGrants {
    /// The object inherits nothing, because its inheritance is off.
    pub(super) fn none() -> Self {
        Self::default()
    }

    /// Returns what an object with inheritance would inherit in this folder, or at the top.
    pub(super) fn from_parent(policy: &Policy, parent: Option<ObjectId>) -> Self {
        let mut above = Self::default();
        let mut next = parent;
        while let Some(folder) = next.and_then(|id| policy.object(id)) {
            let distance = above.distances.len() + 1;
            above.distances.insert(folder.id, distance);
            if !folder.inherits {
                return above;
            }
            next = folder.parent;
        }
        above.global = true;
        above
    }
}

/// Requires the caller to hold the content of every allow that starts to apply to the object, and the keys of every
/// deny that stops applying. The caller must hold them permanently, on the object and everything below it.
pub(super) fn require_widening_held(
    policy: &Policy,
    ctx: &Context<'_>,
    object: &ObjectView<'_>,
    before: &InheritedGrants,
    after: &InheritedGrants,
) -> Result<(), Refusal> {
    let mut allows = BTreeSet::new();
    let mut denies = BTreeSet::new();
    for (grant, items) in widening_grants(policy, ctx.now, object, before, after) {
        match grant.effect {
            Effect::Allow => allows.extend(items),
            Effect::Deny => denies.extend(items),
        }
    }
    let held = |wanted: &BTreeSet<Pattern>| {
        let wanted: Vec<_> = wanted.iter().cloned().collect();
        require_content_held(
            policy,
            ctx,
            &wanted,
            Scope::Object(object.id),
            Reach::ALL,
            RequiredDuration::Until(None),
        )
        .map_err(|refusal| {
            let detail = "others would get permissions on this object that you don't have yourself";
            refusal.describe_not_held(detail)
        })
    };
    ctx.guard(Guard::HoldGainedAllows, || held(&allows))?;
    ctx.guard(Guard::HoldLostDenies, || held(&denies))
}

/// Returns the allows that start to apply to an object and the denies that stop applying, each with the affected
/// patterns.
fn widening_grants<'p>(
    policy: &'p Policy,
    now: Timestamp,
    object: &ObjectView<'_>,
    before: &InheritedGrants,
    after: &InheritedGrants,
) -> Vec<(GrantView<'p>, Vec<Pattern>)> {
    let mut widening = Vec::new();
    let folders: BTreeSet<_> = before.distances.keys().chain(after.distances.keys()).collect();
    for folder in folders {
        let old = before.distances.get(folder).copied();
        let new = after.distances.get(folder).copied();
        for grant in uses_of_scope(policy, Scope::Object(*folder)).filter(|grant| !grant.has_ended(now)) {
            let widens = match grant.effect {
                Effect::Allow => starts_to_apply(grant.reach, object, old, new),
                Effect::Deny => starts_to_apply(grant.reach, object, new, old),
            };
            if widens {
                let items = content(policy, &grant);
                widening.push((grant, items));
            }
        }
    }
    if before.global != after.global {
        for grant in uses_of_scope(policy, Scope::Global).filter(|grant| !grant.has_ended(now)) {
            let items = match grant.effect {
                Effect::Allow if after.global => literal_items(policy, &grant),
                Effect::Deny if before.global => content(policy, &grant),
                Effect::Allow | Effect::Deny => continue,
            };
            widening.push((grant, items));
        }
    }
    widening
}

/// Whether a grant applies to some position of the object from `new` levels above, but not from `old` levels above.
fn starts_to_apply(reach: Reach, object: &ObjectView<'_>, old: Option<usize>, new: Option<usize>) -> bool {
    let reached = |distance: Option<usize>, (below, is_container): (usize, bool)| {
        distance.is_some_and(|distance| reach.reaches(distance.saturating_add(below), is_container))
    };
    let itself = (0, object.is_container());
    let inside = [(1, false), (1, true), (2, false), (2, true)];
    let positions = std::iter::once(itself).chain(inside.into_iter().filter(|_| object.is_container()));
    positions.into_iter().any(|position| reached(new, position) && !reached(old, position))
}

/// Returns the patterns of a global grant that start to apply. Its wildcards already applied everywhere, because they
/// make their holder an administrator.
fn literal_items(policy: &Policy, grant: &GrantView<'_>) -> Vec<Pattern> {
    match &grant.content {
        ContentView::Keys(keys) => items(keys.iter().copied()),
        ContentView::Role(_) => {
            let all = content(policy, grant);
            let wild = |item: &Pattern| all.iter().any(|other| other.is_wildcard() && other.covers(item));
            all.iter().filter(|item| !wild(item)).cloned().collect()
        }
    }
}
