//! The map of access: what each of many users and groups has on each of many scopes.
//!
//! Permissions that the same grants give on a scope are decided alike for everyone. So a row sorts them into classes
//! once, and a cell evaluates one permission of each class, exactly as a check does.

use super::evaluator::{
    Evaluation, Evaluator, Principal, RequestedPermission, Target, is_active, subjects_of,
};
use crate::{
    Decision, Policy,
    containers::index::{ContentIx, GroupIx, ObjectIx, RoleOrKeys, UserIx, UserOrGroup},
    state::entries::{Entries, Entry},
};
use charter_events::{GrantId, PermissionKey, Scope, Subject, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The most members that are tried to find one whom a group's grant allows.
const WITNESSES_MAX: usize = 1_000;

/// Evaluates the rows of one map, at one time.
#[derive(Debug)]
pub struct AccessMap<'p> {
    policy: &'p Policy,
    now: Timestamp,
    only: Option<&'p PermissionKey>,
    /// The contents of the grants on each scope that a row has passed.
    contents: BTreeMap<ObjectIx, BTreeSet<ContentIx>>,
    items_read: u64,
}

/// Permissions that are decided alike on one scope.
#[derive(Debug)]
struct KeyClass<'p> {
    example: RequestedPermission<'p>,
    keys: Arc<Vec<&'p PermissionKey>>,
}

/// One scope of a map.
#[derive(Debug)]
pub struct MapRow<'p> {
    policy: &'p Policy,
    now: Timestamp,
    target: Target,
    classes: Vec<KeyClass<'p>>,
}

/// Permissions that one subject is allowed or denied on one scope, by the same grants.
#[derive(Debug, Clone)]
pub struct CellPart<'p> {
    /// The permissions, in byte order.
    pub keys: Arc<Vec<&'p PermissionKey>>,
    /// The decision about each of them.
    pub decision: Decision,
    /// When its grants end without others that decide the same.
    pub until: Option<Timestamp>,
}

/// Keys with the same signature have the same decision for every user.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct KeySignature {
    /// The contents that have the key, each with whether it has the key by a wildcard.
    contents: Vec<(ContentIx, bool)>,
    is_in_ceilings: Vec<bool>,
}

impl Policy {
    /// Begins a map of one permission, or of all that apply to each scope.
    pub const fn access_map<'p>(&'p self, only: Option<&'p PermissionKey>, now: Timestamp) -> AccessMap<'p> {
        AccessMap { policy: self, now, only, contents: BTreeMap::new(), items_read: 0 }
    }
}

impl<'p> AccessMap<'p> {
    /// Returns the row of a scope; `None` if its object does not exist.
    pub fn row(&mut self, scope: Scope) -> Option<MapRow<'p>> {
        let policy = self.policy;
        let target = policy.target(scope)?;
        let contents = self.contents_reaching(target);
        let evaluator = Evaluator::new(policy, self.now);
        let ceilings: Vec<_> = policy.ceilings_over(target.object).collect();
        let mut classes: BTreeMap<KeySignature, KeyClass<'p>> = BTreeMap::new();
        for known in policy.permissions() {
            let is_wanted = self
                .only
                .map_or_else(|| policy.permission_applies(known.key, scope), |only| only == known.key);
            let Some(example) = policy.registered_permission(known.key).filter(|_| is_wanted) else {
                continue;
            };
            self.items_read += (contents.len() + ceilings.len()) as u64;
            // Put keys that a role gives by a wildcard into another class than keys that it lists. A platform-wide
            // wildcard is evaluated before other grants, so the two kinds of keys can get different decisions.
            let is_wildcard = |content: ContentIx| match content.unpack() {
                RoleOrKeys::Role(role) => example.row.wildcard_roles.contains(role),
                RoleOrKeys::Key(_) | RoleOrKeys::Keys(_) => false,
            };
            let giving =
                contents.iter().copied().filter(|content| evaluator.content_includes(*content, example));
            let signature = KeySignature {
                contents: giving.map(|content| (content, is_wildcard(content))).collect(),
                is_in_ceilings: ceilings.iter().map(|ceiling| ceiling.has_key(example.key)).collect(),
            };
            if !signature.contents.is_empty() || signature.is_in_ceilings.contains(&true) {
                let class =
                    classes.entry(signature).or_insert_with(|| KeyClass { example, keys: Arc::default() });
                Arc::make_mut(&mut class.keys).push(known.key);
            }
        }
        let mut classes: Vec<_> = classes.into_iter().collect();
        // Sort the most widely granted classes of keys first. `count_users` stops at a user's first allowed class, so
        // it then usually needs only one evaluation for each user.
        classes.sort_by_key(|(signature, _)| std::cmp::Reverse(signature.contents.len()));
        Some(MapRow { policy, now: self.now, target, classes: classes.into_iter().map(|it| it.1).collect() })
    }

    /// Returns how many entries and contents the rows so far have read.
    pub const fn steps(&self) -> u64 {
        self.items_read
    }

    fn contents_reaching(&mut self, target: Target) -> BTreeSet<ContentIx> {
        let contents_of =
            |entries: &Entries| entries.iter().map(|entry| entry.content).collect::<BTreeSet<_>>();
        let mut all = contents_of(&self.policy.administrators);
        for scope in self.policy.scope_chain(target) {
            let here = self.contents.entry(scope.object).or_insert_with(|| contents_of(scope.entries));
            self.items_read += here.len() as u64;
            all.extend(here.iter().copied());
        }
        all
    }
}

impl<'p> MapRow<'p> {
    /// Returns how many evaluations a cell takes at most.
    pub fn class_count(&self) -> usize {
        self.classes.len()
    }

    /// Returns what is allowed or denied to a user, or to a member of a group who has no grant and no other group.
    /// What is not set is left out, and so is everything for a user who is not active.
    pub fn cell(&self, subject: Subject) -> Vec<CellPart<'p>> {
        match subject {
            Subject::User(user) => {
                self.policy.active_principal(user).map(|principal| self.parts(principal)).unwrap_or_default()
            }
            Subject::Group(group) => {
                let Some(group) = self.policy.groups.ids.get(group.as_uuid()) else { return Vec::new() };
                self.parts(Principal::member_of(&[GroupIx(group)]))
            }
        }
    }

    /// Whether "who can" lists a user with this grant among those that allow a permission here.
    pub fn lists_user_through(&self, key: &PermissionKey, grant: GrantId) -> bool {
        let policy = self.policy;
        let Some(subject) = policy.grant(grant).map(|grant| grant.subject) else { return false };
        let scope = policy.scope_of(self.target.object);
        let is_listed = |user| {
            let decision = policy.check(user, key, scope, self.now);
            decision.allowed() && decision.grants.contains(&grant)
        };
        match subject {
            Subject::User(user) => is_listed(user),
            Subject::Group(group) => policy.members(group).take(WITNESSES_MAX).any(is_listed),
        }
    }

    /// Counts the active users who have one of the permissions here. Subtracts what it reads and evaluates from
    /// `budget`, and returns `None` if the budget is too small.
    pub fn count_users(&self, budget: &mut u64) -> Option<usize> {
        let mut evaluator = Evaluator::new(self.policy, self.now);
        let mut count = 0;
        for user in self.candidates(budget)? {
            let Some(principal) = self.policy.active_principal_by_ix(user) else { continue };
            for class in &self.classes {
                *budget = budget.checked_sub(1)?;
                if evaluator.evaluate(principal, class.example, self.target).allowed() {
                    count += 1;
                    break;
                }
            }
        }
        Some(count)
    }

    /// Returns the users whom an active allow on the chain names, directly or through a group.
    fn candidates(&self, budget: &mut u64) -> Option<Vec<UserIx>> {
        let evaluator = Evaluator::new(self.policy, self.now);
        let might_allow =
            |entry: &Entry| self.classes.iter().any(|class| evaluator.might_allow(*entry, class.example));
        let mut subjects = BTreeSet::new();
        for entry in self.entry_lists().flat_map(Entries::iter) {
            *budget = budget.checked_sub(1)?;
            subjects.extend(might_allow(&entry).then_some(entry.subject));
        }
        let mut users = Vec::new();
        for subject in subjects {
            match subject.unpack() {
                UserOrGroup::User(user) => users.push(user),
                UserOrGroup::Group(group) => {
                    users.extend(
                        self.policy.groups.members(group).into_iter().flat_map(|members| members.iter()),
                    );
                }
            }
            if users.len() as u64 > *budget {
                *budget = 0;
                return None;
            }
        }
        users.sort_unstable();
        users.dedup();
        Some(users)
    }

    fn entry_lists(&self) -> impl Iterator<Item = &'p Entries> {
        let chain = self.policy.scope_chain(self.target).map(|scope| scope.entries);
        chain.chain([&self.policy.administrators])
    }

    fn parts(&self, principal: Principal<'_>) -> Vec<CellPart<'p>> {
        let is_addressed = |entries: &Entries| {
            let mut addressed = subjects_of(principal).flat_map(|subject| entries.addressed_to(subject));
            addressed.any(|entry| is_active(self.policy, entry, self.now))
        };
        if !self.entry_lists().any(is_addressed)
            && self.policy.ceilings_over(self.target.object).next().is_none()
        {
            return Vec::new();
        }
        let mut evaluator = Evaluator::new(self.policy, self.now);
        let to_part = |class: &KeyClass<'p>| {
            let evaluation = evaluator.evaluate(principal, class.example, self.target);
            evaluation.ruling?;
            Some(CellPart {
                keys: Arc::clone(&class.keys),
                decision: self.policy.to_decision(&evaluation, self.now),
                until: self.end_of(principal, class.example, &evaluation),
            })
        };
        self.classes.iter().filter_map(to_part).collect()
    }

    fn end_of(
        &self,
        principal: Principal<'_>,
        requested: RequestedPermission<'_>,
        evaluation: &Evaluation,
    ) -> Option<Timestamp> {
        let last_end = |evaluation: &Evaluation| {
            let ends =
                evaluation.grants.iter().map(|grant| self.policy.grants.get(*grant)?.expires_at.time());
            ends.collect::<Option<Vec<_>>>()?.into_iter().max()
        };
        let mut end = last_end(evaluation)?;
        loop {
            let then = Evaluator::new(self.policy, end).evaluate(principal, requested, self.target);
            if then.allowed() != evaluation.allowed() || then.ruling.is_none() {
                return Some(end);
            }
            // The loop terminates: grants that are active at `end` expire later, so `end` increases in every pass.
            end = last_end(&then)?;
        }
    }
}
