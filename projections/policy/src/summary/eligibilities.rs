//! The lines of eligibilities: who can ask for more than before, or for less.

use super::{
    budget::Budget,
    key_set::KeySet,
    lines::{Line, LineKind, Place},
    pair::{PolicyPair, Side},
    sources::changed_users,
    states::States,
    timeline::{Extent, Span},
    tree::Tree,
};
use crate::{
    DiffBound, DiffChange,
    containers::index::{ContentIx, ObjectIx, RoleOrKeys, UserIx, UserOrGroup},
};
use charter_events::{Eligibility, EligibilityId, Scope, Subject};
use std::collections::BTreeSet;

/// What an eligibility lets its users ask for in one state.
struct Offer {
    users: BTreeSet<UserIx>,
    keys: KeySet,
    /// The keys that also reach objects which don't inherit.
    administrator_keys: KeySet,
    scope: ObjectIx,
}

pub(super) fn add_lines(
    states: &States<'_>,
    lines: &mut Vec<Line>,
    budget: &mut Budget,
) -> Result<(), DiffBound> {
    let ids = PolicyPair::BOTH.into_iter().flat_map(|side| states.policy(side).eligibilities());
    let ids: BTreeSet<EligibilityId> = ids.map(|eligibility| eligibility.id).collect();
    if ids.is_empty() {
        return Ok(());
    }
    let tree = Tree::new(states);
    let is_lasting = |object: &ObjectIx| PolicyPair::BOTH.iter().all(|side| exists(states, *side, *object));
    let moved: Vec<ObjectIx> = tree.displaced.iter().copied().filter(is_lasting).collect();
    let changed: Vec<UserIx> = changed_users(states).collect();
    let has_same_ceilings = PolicyPair::BOTH.into_iter().all(|side| {
        states.policy(side).ceilings.differing_from(&states.policy(side.other()).ceilings).next().is_none()
    });
    for id in ids {
        budget.spend(1 + moved.len())?;
        let has_same_terms = has_same_ceilings && terms_are_the_same(states, id);
        // If the eligibility's terms are the same and no object moved, compare only the users who changed. No other
        // user can have gained or lost the eligibility.
        let suspects = (has_same_terms && moved.is_empty()).then_some(changed.as_slice());
        let [before, after] = PolicyPair::BOTH.map(|side| offer(states, side, id, suspects));
        budget.spend(before.iter().chain(&after).map(|offer| offer.users.len()).sum())?;
        let comparison = OfferComparison { states, tree: &tree, id, moved: &moved };
        lines.extend(comparison.lines(Side::Before, before.as_ref(), after.as_ref()));
        lines.extend(comparison.lines(Side::After, after.as_ref(), before.as_ref()));
    }
    Ok(())
}

fn exists(states: &States<'_>, side: Side, object: ObjectIx) -> bool {
    states.policy(side).objects.node(object).is_some()
}

fn terms_are_the_same(states: &States<'_>, id: EligibilityId) -> bool {
    let [before, after] = PolicyPair::BOTH.map(|side| {
        let eligibility = states.policy(side).eligibility(id)?;
        Some((eligibility, keys_of(states, side, eligibility)))
    });
    before == after
}

fn keys_of(states: &States<'_>, side: Side, eligibility: &Eligibility) -> KeySet {
    let role = states.policy(side).role_ix(eligibility.role);
    role.map(|role| states.keys_of(side, ContentIx::new(RoleOrKeys::Role(role)))).unwrap_or_default()
}

/// With `suspects`, its users are only those among them, and the user who gave it.
fn offer(states: &States<'_>, side: Side, id: EligibilityId, suspects: Option<&[UserIx]>) -> Option<Offer> {
    let state = states.pair.get(side);
    let policy = state.policy;
    let eligibility = policy.eligibility(id)?;
    let scope = policy.target(eligibility.scope)?.object;
    let subject = policy.subject_ix(eligibility.subject)?;
    let givers = PolicyPair::BOTH.into_iter().flat_map(|side| states.policy(side).eligibility_givers(id));
    let candidates: Vec<UserIx> = match (subject.unpack(), suspects) {
        (UserOrGroup::User(user), _) => vec![user],
        (UserOrGroup::Group(_), Some(suspects)) => {
            suspects.iter().copied().chain(givers.filter_map(|giver| policy.user_ix(giver))).collect()
        }
        (UserOrGroup::Group(group), None) => policy.groups.members(group)?.iter().collect(),
    };
    let content = policy.role(eligibility.role)?.permissions;
    let is_capped =
        |user| policy.is_wholly_capped(Subject::User(user), content, eligibility.scope, state.now);
    let can_ask = |user: &UserIx| {
        states.filter.user.is_none_or(|only| only == *user)
            && states.principal(side, *user).is_some_and(|principal| principal.includes(subject))
            && !policy.has_ended_for_giver(eligibility, policy.user_id(*user), state.now)
            && !is_capped(policy.user_id(*user))
    };
    let administrator_keys = match eligibility.scope {
        Scope::Global => states.wildcard_keys_of(side, policy.role_ix(eligibility.role)?),
        Scope::Object(_) => KeySet::default(),
    };
    let users = candidates.into_iter().filter(can_ask).collect();
    Some(Offer { users, keys: keys_of(states, side, eligibility), administrator_keys, scope })
}

struct OfferComparison<'s, 'p> {
    states: &'s States<'p>,
    tree: &'s Tree<'s, 'p>,
    id: EligibilityId,
    /// The objects of both states that were moved, sealed or unsealed.
    moved: &'s [ObjectIx],
}

impl OfferComparison<'_, '_> {
    /// Returns what the offer of one state has beyond that of the other.
    fn lines(&self, side: Side, own: Option<&Offer>, other: Option<&Offer>) -> Vec<Line> {
        let Some(own) = own else { return Vec::new() };
        let no_users = BTreeSet::new();
        let other_users = other.map_or(&no_users, |other| &other.users);
        let only_here: Vec<UserIx> = own.users.difference(other_users).copied().collect();
        let in_both: Vec<UserIx> = own.users.intersection(other_users).copied().collect();
        let mut lines = self.lines_for(side, &only_here, &own.keys, vec![own.scope]);
        let Some(other) = other else { return lines };
        lines.extend(self.lines_for(side, &in_both, &own.keys.without(&other.keys), vec![own.scope]));
        let is_reached_only_here = |object: &ObjectIx| {
            self.reaches(side, own, *object) && !self.reaches(side.other(), other, *object)
        };
        let objects = self.moved.iter().copied().filter(is_reached_only_here).collect();
        let keys = own.keys.intersection(&other.keys).without(&other.administrator_keys);
        lines.extend(self.lines_for(side, &in_both, &keys, objects));
        lines
    }

    fn reaches(&self, side: Side, offer: &Offer, object: ObjectIx) -> bool {
        let policy = self.states.policy(side);
        let mut chain =
            policy.target_of_object(object).into_iter().flat_map(|target| policy.scope_chain(target));
        chain.any(|scope| scope.object == offer.scope)
    }

    /// Returns a line for the active users, and a line for the invited users.
    fn lines_for(&self, side: Side, users: &[UserIx], keys: &KeySet, mut scopes: Vec<ObjectIx>) -> Vec<Line> {
        if let Some(only) = self.states.filter.scope {
            scopes.retain(|scope| self.tree.path(only).any(|above| above == *scope));
        }
        let mut applicable = KeySet::default();
        scopes.iter().for_each(|scope| applicable.add(&self.states.keys_at(*scope)));
        let keys = keys.intersection(&applicable);
        let change = if side == Side::After { DiffChange::Gained } else { DiffChange::Lost };
        let line = |is_for_invited: bool| {
            let is_listed = |user: &UserIx| self.states.is_invited(*user) == is_for_invited;
            let users: Vec<UserIx> = users.iter().copied().filter(is_listed).collect();
            (!users.is_empty() && !keys.is_empty()).then(|| Line {
                kind: LineKind::Eligibility(self.id),
                span: Span { change, extent: Extent::ALL, from: None, until: None },
                users,
                invited: Vec::new(),
                is_for_invited,
                keys: keys.clone(),
                places: scopes.iter().map(|scope| Place { scope: *scope, exceptions: Vec::new() }).collect(),
                causes: Vec::new(),
            })
        };
        [false, true].into_iter().filter_map(line).collect()
    }
}
