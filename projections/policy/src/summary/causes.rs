//! Says what changed a decision, from the grants that decide it in the two states.

use super::{
    pair::{PolicyPair, Side},
    states::States,
};
use crate::{
    containers::index::{GrantIx, KeyIx, ObjectIx, RoleOrKeys, UserIx, UserOrGroup},
    questions::evaluator::{Evaluation, Ruling, Target},
};
use charter_events::GrantId;

/// What differs between the states, so that a grant decides in only one of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CauseKind {
    /// The user is active in only one state.
    Account,
    /// The user joined or left the grant's group.
    Membership,
    /// The grant was issued or ended, or its time began or passed.
    Grant,
    /// The permissions of the grant's role changed.
    Role,
    /// The object or a folder above it was moved, or its inheritance changed.
    Placement,
    /// The object was created or deleted.
    Object,
    /// The permission was added to the catalog, or removed from it.
    Catalog,
    /// A ceiling caps the grant in only one state.
    Ceiling,
}

/// A grant through which access changes, and why.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cause {
    /// What differs.
    pub kind: CauseKind,
    /// The grant. It may be a deny.
    pub grant: GrantId,
    /// Whether it decides in the second state. Otherwise it does in the first.
    pub decides_after: bool,
}

/// A [`Cause`] in dense indexes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CauseIx {
    pub(super) kind: CauseKind,
    pub(super) grant: GrantIx,
    pub(super) side: Side,
}

/// A decision whose verdict differs between the states.
pub(super) struct ChangedDecision<'e> {
    pub(super) user: UserIx,
    pub(super) key: KeyIx,
    pub(super) object: ObjectIx,
    pub(super) before: &'e Evaluation,
    pub(super) after: &'e Evaluation,
}

impl ChangedDecision<'_> {
    pub(super) fn add_causes(&self, states: &States<'_>, causes: &mut Vec<CauseIx>) {
        let allowing = if self.after.allowed() { Side::After } else { Side::Before };
        let through_allows = |kind| {
            self.evaluation(allowing).grants.iter().map(move |grant| CauseIx {
                kind,
                grant: *grant,
                side: allowing,
            })
        };
        if let Some(kind) = self.what_is_missing(states, allowing.other()) {
            causes.extend(through_allows(kind));
            return;
        }
        let known = causes.len();
        for side in PolicyPair::BOTH {
            for grant in self.evaluation(side).grants.iter().copied() {
                causes.extend(self.how_it_differs(states, side, grant).map(|kind| CauseIx {
                    kind,
                    grant,
                    side,
                }));
            }
        }
        if causes.len() == known {
            let is_capped = self.evaluation(allowing.other()).ruling == Some(Ruling::Ceiling);
            causes.extend(through_allows(if is_capped { CauseKind::Ceiling } else { CauseKind::Placement }));
        }
    }

    /// Returns the denies that decided before, and that still apply but lose.
    pub(super) fn overruled_denies(&self, states: &States<'_>) -> Vec<GrantIx> {
        let (true, Some(Ruling::Grant { scope, .. })) = (self.after.allowed(), self.before.ruling) else {
            return Vec::new();
        };
        let after = states.policy(Side::After);
        let target = after.target_of_object(self.object).unwrap_or(Target::GLOBAL);
        let still_reaches = after.scope_chain(target).any(|above| above.object == scope);
        let is_unchanged = |deny: &GrantIx| self.how_it_differs(states, Side::Before, *deny).is_none();
        self.before.grants.iter().copied().filter(|deny| still_reaches && is_unchanged(deny)).collect()
    }

    const fn evaluation(&self, side: Side) -> &Evaluation {
        match side {
            Side::Before => self.before,
            Side::After => self.after,
        }
    }

    /// Returns which part of the question a state lacks.
    fn what_is_missing(&self, states: &States<'_>, side: Side) -> Option<CauseKind> {
        let policy = states.policy(side);
        if states.principal(side, self.user).is_none() {
            Some(CauseKind::Account)
        } else if policy.registered_permission_by_ix(self.key).is_none() {
            Some(CauseKind::Catalog)
        } else if self.object.to_option().is_some_and(|object| policy.objects.node(object).is_none()) {
            Some(CauseKind::Object)
        } else {
            None
        }
    }

    /// Returns why a grant that decides in one state does not apply to the user and the key in the other.
    fn how_it_differs(&self, states: &States<'_>, side: Side, ix: GrantIx) -> Option<CauseKind> {
        let other = side.other();
        let Some(grant) = states.grant(other, ix) else { return Some(CauseKind::Grant) };
        if let UserOrGroup::Group(group) = grant.subject.unpack()
            && !states.principal(other, self.user)?.groups.contains(&group)
        {
            return Some(CauseKind::Membership);
        }
        let keys = match grant.content.unpack() {
            RoleOrKeys::Role(role) if self.evaluation(side).ruling == Some(Ruling::Administrator) => {
                states.wildcard_keys_of(other, role)
            }
            _ => states.keys_of(other, grant.content),
        };
        let is_role = matches!(grant.content.unpack(), RoleOrKeys::Role(_));
        (!keys.contains(self.key)).then_some(if is_role { CauseKind::Role } else { CauseKind::Grant })
    }
}
