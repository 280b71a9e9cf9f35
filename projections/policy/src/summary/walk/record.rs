//! Compares a class of users at a scope, and records where that is not what the folder above says.

use super::{Purpose, Visited, Walk};
use crate::{
    containers::index::UserIx,
    summary::{
        causes::CauseIx,
        classes::UserClass,
        compare::{ComparedScope, Comparison, Outcome},
        findings::{Finding, Held, Inheritance, Unproven},
        key_set::{KeySet, split},
        pair::PolicyPair,
        states::IndexMap,
        timeline::{Level, Span, Timeline},
    },
};

/// What the classes of one scope share, so that users with the same result stay together further down.
pub(super) struct ScopeRecord {
    site: ComparedScope,
    depth: usize,
    /// The index of the scope's first finding.
    first_finding: usize,
    findings: IndexMap<FindingKey, usize>,
    inheritances: IndexMap<Inheritance, u32>,
}

#[derive(PartialEq, Eq, Hash)]
struct FindingKey {
    timeline: Timeline,
    keys: KeySet,
    is_for_invited: bool,
    /// Users who are suspended or reactivated get lines of their own, which have that one cause.
    is_for_changed_accounts: bool,
}

/// The keys of a class that begin to differ in the same way.
struct NewDifference {
    timeline: Timeline,
    keys: KeySet,
    causes: Vec<CauseIx>,
}

impl ScopeRecord {
    pub(super) fn new(site: ComparedScope, depth: usize, first_finding: usize) -> Self {
        Self { site, depth, first_finding, findings: IndexMap::default(), inheritances: IndexMap::default() }
    }

    pub(super) fn unproven_findings(&self, all: &[Finding]) -> Vec<usize> {
        let of_scope = all.iter().enumerate().skip(self.first_finding);
        of_scope.filter(|(_, finding)| !finding.unproven.is_empty()).map(|(index, _)| index).collect()
    }
}

fn covers_its_scope(span: &Span) -> bool {
    span.extent.covers(0, true)
}

impl Walk<'_, '_> {
    pub(super) fn compare_class(&mut self, class: &UserClass, record: &mut ScopeRecord) -> Visited {
        let Some(user) = class.users.first().copied() else { return Ok(()) };
        let above = self.inheritances.of(user).cloned().unwrap_or_default();
        let mut parts = vec![class.keys.clone()];
        above.held.iter().for_each(|held| split(&mut parts, &held.keys));
        let outcomes = Comparison::run(self.states, user, record.site, parts, self.budget)?;

        let mut below = above.clone();
        let mut begun: Vec<NewDifference> = Vec::new();
        for outcome in outcomes {
            let held = below.held.iter_mut().find(|held| held.keys.overlaps(&outcome.keys));
            let said = held.as_ref().map(|held| self.said_about(held.finding, record)).unwrap_or_default();
            let stays_watched =
                outcome.wildcard_differs_or_is_capped || (held.is_some() && said == outcome.timeline);
            if said != outcome.timeline {
                if let Some(held) = held {
                    held.keys = held.keys.without(&outcome.keys);
                }
                add_difference(&mut begun, &outcome);
            }
            if stays_watched {
                below.watched.add(&outcome.keys);
            } else {
                below.watched = below.watched.without(&outcome.keys);
            }
        }
        self.add_exceptions(&above, &below, &class.users, record);
        below.held.retain(|held| !held.keys.is_empty());
        for difference in begun {
            let keys = difference.keys.clone();
            let is_proven = difference.timeline.spans().iter().all(covers_its_scope);
            let finding = self.add_finding(difference, &class.users, record);
            if self.purpose == Purpose::Lines || !is_proven {
                below.watched.add(&keys);
                below.held.push(Held { finding, keys });
            }
        }

        let is_needed = record.site.is_container || !self.unproven.is_empty();
        if is_needed && below != above {
            let known = record.inheritances.entry(below);
            let number = *known.or_insert_with_key(|below| self.inheritances.add(below.clone()));
            class.users.iter().for_each(|user| self.inheritances.set(*user, number));
        }
        Ok(())
    }

    fn said_about(&self, finding: usize, record: &ScopeRecord) -> Timeline {
        let Some(finding) = self.findings.get(finding) else { return Timeline::default() };
        finding
            .timeline
            .seen_from(Level { below: record.depth - finding.depth, is_container: record.site.is_container })
    }

    /// Both have the same findings in the same order, and `below` lacks the keys that no longer follow them.
    fn add_exceptions(
        &mut self,
        above: &Inheritance,
        below: &Inheritance,
        users: &[UserIx],
        record: &ScopeRecord,
    ) {
        for (before, kept) in above.held.iter().zip(&below.held) {
            let keys = before.keys.without(&kept.keys);
            if keys.is_empty() || self.said_about(before.finding, record).is_empty() {
                continue;
            }
            if let Some(finding) = self.findings.get_mut(before.finding) {
                finding.add_exception(record.site.object, users, keys);
            }
        }
    }

    fn add_finding(
        &mut self,
        difference: NewDifference,
        users: &[UserIx],
        record: &mut ScopeRecord,
    ) -> usize {
        let NewDifference { timeline, keys, causes } = difference;
        let is_for_invited = users.first().is_some_and(|user| self.states.is_invited(*user));
        let is_missing =
            |user: &UserIx| PolicyPair::BOTH.iter().any(|side| self.states.principal(*side, *user).is_none());
        let is_for_changed_accounts = users.first().is_some_and(is_missing);
        let key = FindingKey { timeline, keys, is_for_invited, is_for_changed_accounts };
        let index = *record.findings.entry(key).or_insert_with_key(|key| {
            let spans = key.timeline.spans().into_iter().filter(|span| !covers_its_scope(span));
            self.findings.push(Finding {
                scope: record.site.object,
                depth: record.depth,
                timeline: key.timeline.clone(),
                keys: key.keys.clone(),
                users: Vec::new(),
                is_for_invited,
                causes: Vec::new(),
                exceptions: Vec::new(),
                unproven: spans.map(|span| Unproven { span, users: Vec::new() }).collect(),
            });
            self.findings.len() - 1
        });
        if let Some(finding) = self.findings.get_mut(index) {
            finding.users.extend_from_slice(users);
            finding.causes.extend(causes);
            finding.unproven.iter_mut().for_each(|unproven| unproven.users.extend_from_slice(users));
        }
        index
    }
}

fn add_difference(begun: &mut Vec<NewDifference>, outcome: &Outcome) {
    if outcome.timeline.is_empty() {
        return;
    }
    match begun.iter_mut().find(|known| known.timeline == outcome.timeline) {
        Some(known) => {
            known.keys.add(&outcome.keys);
            known.causes.extend(&outcome.causes);
        }
        None => begun.push(NewDifference {
            timeline: outcome.timeline.clone(),
            keys: outcome.keys.clone(),
            causes: outcome.causes.clone(),
        }),
    }
}
