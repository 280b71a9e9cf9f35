//! What `ensure`, `purge` and managed entries mean for the explicit entries of one path, on any target.

use crate::model::{Declaration, Dialect, Ensure};

/// An explicit entry in a target's own form. Equal entries give the same access.
pub trait Entry: Clone + PartialEq {
    /// Whether both entries are for the same user or group.
    fn has_same_identity(&self, other: &Self) -> bool;

    /// Whether this declared entry takes the place of `existing`: they differ at most in their rights.
    fn replaces(&self, existing: &Self) -> bool;
}

/// How the wanted entries relate to the existing ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    /// They must exist. This rule without wanted entries cleans a path that is no longer declared.
    Present,
    /// They must exist, and no others.
    Exact,
    /// Their identities must have no entry.
    Absent,
    /// They must not exist, whatever their rights. Other entries of their identities stay, as in Puppet's module.
    Listed,
}

impl Rule {
    /// Returns the rule that a declaration states.
    pub const fn of(declaration: &Declaration) -> Self {
        match (declaration.ensure, declaration.purge) {
            (Ensure::Absent, _) if matches!(declaration.dialect, Dialect::PuppetlabsAcl) => Self::Listed,
            (Ensure::Absent, _) => Self::Absent,
            (Ensure::Present, true) => Self::Exact,
            (Ensure::Present, false) => Self::Present,
        }
    }
}

/// What becomes of the entries of one path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reconciled<E> {
    /// The entries that the set manages afterwards, in the declared order.
    pub managed: Vec<E>,
    /// The part of `managed` that does not exist yet.
    pub add: Vec<E>,
    /// The part of `managed` that exists, and was not managed.
    pub adopt: Vec<E>,
    /// The existing entries that go away.
    pub remove: Vec<E>,
    /// The existing entries that stay and are not managed, in their order.
    pub unmanaged: Vec<E>,
}

/// Compares the `existing` explicit entries of a path with the `wanted` ones. `managed` holds the entries that the set
/// had there after it was last applied.
pub fn reconcile<E: Entry>(rule: Rule, wanted: &[E], existing: &[E], managed: &[E]) -> Reconciled<E> {
    let mut result =
        Reconciled { managed: vec![], add: vec![], adopt: vec![], remove: vec![], unmanaged: vec![] };
    for entry in wanted.iter().filter(|_| matches!(rule, Rule::Present | Rule::Exact)) {
        if result.managed.contains(entry) {
            continue;
        }
        result.managed.push(entry.clone());
        if !existing.contains(entry) {
            result.add.push(entry.clone());
        } else if !managed.contains(entry) {
            result.adopt.push(entry.clone());
        }
    }
    for entry in existing.iter().filter(|entry| !result.managed.contains(entry)) {
        let is_unwanted = match rule {
            Rule::Exact => true,
            Rule::Present | Rule::Listed => wanted.iter().any(|wanted| wanted.replaces(entry)),
            Rule::Absent => wanted.iter().any(|wanted| wanted.has_same_identity(entry)),
        };
        let list =
            if is_unwanted || managed.contains(entry) { &mut result.remove } else { &mut result.unmanaged };
        list.push(entry.clone());
    }
    result
}
