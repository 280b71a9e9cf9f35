//! Whether the subject of a review's item still has any of its access, whatever has become of the item itself.
//!
//! Access remains if the subject is allowed one of the item's permissions somewhere in its reach, now or later, or may
//! escalate to one there. A role counts with what it contained at the review's start.
//!
//! A group has what is granted to the group itself, whatever the ceilings, and what any of its members has. Users who
//! have left the group during the review still count as members.
//!
//! An invited or suspended user counts as active, because their grants return with the account.

use super::evaluator::{Evaluator, Principal, RequestedPermission, Target};
use crate::{AccessReview, ContentView, Policy, RemainingAccess, state::escalations::subject_uuid, work};
use charter_events::{
    AccessSource, CeilingSet, Content, Effect, GroupId, Pattern, Reach, ReviewedAccess, ReviewedMembership,
    RoleId, Scope, Subject, Timestamp,
};
use std::collections::BTreeSet;

const SOURCES_MAX: usize = 10;
const STEPS_OF_ITEM_MAX: u64 = 5_000_000;

/// Permissions over a reach.
struct Given {
    /// `None` for a role whose content is not known.
    content: Option<Vec<Pattern>>,
    scope: Scope,
    reach: Reach,
}

/// What a search has found so far. The sources stay true if the search runs out of steps.
#[derive(Default)]
struct Found {
    sources: BTreeSet<AccessSource>,
    members: Option<u32>,
}

impl Policy {
    /// Returns `None` only if the access is known to be gone, or the item is a deny.
    pub fn remaining_access(
        &self,
        review: &AccessReview,
        access: &ReviewedAccess,
        now: Timestamp,
    ) -> Option<RemainingAccess> {
        let mut found = Found::default();
        let searched = work::within(STEPS_OF_ITEM_MAX, || self.find_sources(review, access, now, &mut found));
        let is_gone = searched == Ok(Some(())) && found.sources.is_empty();
        let sources = found.sources.into_iter().take(SOURCES_MAX).collect();
        (!is_gone).then_some(RemainingAccess { sources, members: found.members })
    }

    /// Whether the role of a grant or an eligibility has gained a permission since the start of an open review.
    pub fn has_role_grown(&self, review: &AccessReview, access: &ReviewedAccess) -> bool {
        let has_grown = |role: RoleId| {
            review.earlier_content(role).zip(self.role(role)).is_some_and(|(earlier, present)| {
                // Compare only the new items with the earlier wildcards, because a role may have many items.
                let unchanged: BTreeSet<&str> = earlier.iter().map(Pattern::as_str).collect();
                let mut added = present.permissions.iter().filter(|item| !unchanged.contains(item.as_str()));
                added.any(|item| !earlier.iter().any(|old| old.covers(item)))
            })
        };
        match access {
            ReviewedAccess::Grant(it) => matches!(it.content, Content::Role(role) if has_grown(role)),
            ReviewedAccess::Eligibility(it) => has_grown(it.role),
            ReviewedAccess::Membership(_) => false,
        }
    }

    /// Returns `None` if it is not known what the item gave.
    fn find_sources(
        &self,
        review: &AccessReview,
        access: &ReviewedAccess,
        now: Timestamp,
        found: &mut Found,
    ) -> Option<()> {
        let all_given = match access {
            ReviewedAccess::Membership(it) if self.is_member(it.group, it.user) => {
                found.sources.insert(AccessSource::Membership(it.group));
                return Some(());
            }
            ReviewedAccess::Membership(it) => {
                let mut given = self.given_to_group(review, it.group, now);
                given.extend(self.still_excepted_from(*it));
                given
            }
            ReviewedAccess::Grant(_) | ReviewedAccess::Eligibility(_) => {
                Vec::from_iter(self.given_by(review, access))
            }
        };
        if all_given.is_empty() {
            return Some(());
        }
        found.sources = self.sources_of(access.subject(), &all_given, now)?;
        if let Subject::Group(group) = access.subject() {
            let former = review.former_members(group).filter(|user| !self.is_member(group, *user));
            let mut keeping = 0;
            for user in self.members(group).chain(former) {
                let sources = self.sources_of(Subject::User(user), &all_given, now)?;
                keeping += u32::from(!sources.is_empty());
                found.sources.extend(sources);
            }
            found.members = Some(keeping);
        }
        Some(())
    }

    fn sources_of(
        &self,
        subject: Subject,
        all_given: &[Given],
        now: Timestamp,
    ) -> Option<BTreeSet<AccessSource>> {
        let only_group;
        let (principal, subjects) = match subject {
            Subject::User(user) => (self.known_principal(user), self.subjects_of(user).collect()),
            Subject::Group(group) => {
                only_group = self.group_ix(group);
                (Some(Principal::member_of(only_group.as_slice())), vec![subject])
            }
        };
        let Some(principal) = principal else { return Some(BTreeSet::new()) };
        let is_group = matches!(subject, Subject::Group(_));
        let mut search =
            Search { policy: self, principal, is_group, subjects, now, sources: BTreeSet::new() };
        for given in all_given.iter().filter(|given| self.target(given.scope).is_some()) {
            search.add_sources_of(given)?;
        }
        Some(search.sources)
    }

    fn given_by(&self, review: &AccessReview, access: &ReviewedAccess) -> Option<Given> {
        let items = |content: &Content| match content {
            Content::Role(role) => {
                let present = self.role(*role).map(|it| it.permissions);
                review.earlier_content(*role).or(present).map(<[Pattern]>::to_vec)
            }
            Content::Keys(_) => Some(self.content_items(content)),
        };
        match access {
            ReviewedAccess::Grant(it) if it.effect == Effect::Allow => {
                let reach = Reach { affects: it.affects, child_types: it.child_types };
                Some(Given { content: items(&it.content), scope: it.scope, reach })
            }
            ReviewedAccess::Eligibility(it) => {
                Some(Given { content: items(&Content::Role(it.role)), scope: it.scope, reach: Reach::ALL })
            }
            ReviewedAccess::Grant(_) | ReviewedAccess::Membership(_) => None,
        }
    }

    /// Returns what a group has now, what its roles have lost, and what the review lists for it and has ended since.
    fn given_to_group(&self, review: &AccessReview, group: GroupId, now: Timestamp) -> Vec<Given> {
        let subject = Subject::Group(group);
        let allows = self.grants_of(subject).filter(|it| it.effect == Effect::Allow && !it.has_ended(now));
        let present = allows.map(|it| {
            let mut content = self.grant_content(it.id);
            if let ContentView::Role(role) = it.content {
                content.extend_from_slice(review.earlier_content(role).unwrap_or_default());
            }
            Given { content: Some(content), scope: it.scope, reach: it.reach }
        });
        work::count(review.items().len() as u64);
        let listed =
            review.items().iter().map(|item| &item.access).filter(|access| access.subject() == subject);
        let others =
            listed.filter(|it| matches!(it, ReviewedAccess::Eligibility(_)) || !self.still_has(it, now));
        present.chain(others.filter_map(|access| self.given_by(review, access))).collect()
    }

    /// Returns what an ended membership freed from ceilings, as far as another group of the user does the same.
    fn still_excepted_from(&self, ended: ReviewedMembership) -> Vec<Given> {
        let is_in_any = |groups: &[GroupId]| groups.iter().any(|group| self.is_member(*group, ended.user));
        let still_excepts =
            |it: &CeilingSet| is_in_any(&it.excepts) && it.binds.as_deref().is_none_or(is_in_any);
        let capped_by = |ceiling: CeilingSet| {
            let content = match ceiling.permissions {
                Some(keys) => self.content_items(&Content::Keys(keys)),
                None => vec![Pattern::all()],
            };
            Given { content: Some(content), scope: ceiling.scope, reach: Reach::ALL }
        };
        self.ceilings_excepting(ended.group).filter(still_excepts).map(capped_by).collect()
    }
}

struct Search<'p> {
    policy: &'p Policy,
    principal: Principal<'p>,
    is_group: bool,
    subjects: Vec<Subject>,
    now: Timestamp,
    sources: BTreeSet<AccessSource>,
}

impl<'p> Search<'p> {
    fn add_sources_of(&mut self, given: &Given) -> Option<()> {
        let policy = self.policy;
        let content = given.content.as_ref()?;
        let keys = policy.permissions().map(|known| known.key);
        let keys: Vec<_> = keys.filter(|key| content.iter().any(|item| item.matches(key))).collect();

        // Check only the reviewed scope, and the scopes below it where the subject has an allow. No other scope below
        // it can add access.
        let grants = self.subjects.iter().flat_map(|subject| policy.grants_of(*subject));
        let granted = grants.filter(|grant| grant.effect == Effect::Allow).map(|grant| grant.scope);
        let scopes: BTreeSet<Scope> = granted.chain([given.scope]).collect();
        for scope in scopes.into_iter().filter(|scope| policy.is_within(*scope, given.scope)) {
            let applicable = keys.iter().filter(|key| policy.permission_applies(key, scope));
            let requested: Vec<_> = applicable.filter_map(|key| policy.registered_permission(key)).collect();
            self.add_deciding_allows(scope, &requested, given);
        }

        let named =
            self.subjects.iter().flat_map(|subject| policy.eligibilities_naming(subject_uuid(*subject)));
        for eligibility in named.filter(|it| self.subjects.contains(&it.subject)) {
            let role = policy.content_items(&Content::Role(eligibility.role));
            let overlaps = policy.is_within(eligibility.scope, given.scope)
                || policy.is_within(given.scope, eligibility.scope);
            if overlaps && keys.iter().any(|key| role.iter().any(|item| item.matches(key))) {
                self.sources.insert(AccessSource::Eligibility(eligibility.id));
            }
        }
        Some(())
    }

    fn add_deciding_allows(&mut self, scope: Scope, permissions: &[RequestedPermission<'p>], given: &Given) {
        let policy = self.policy;
        if self.sources.len() >= SOURCES_MAX {
            return;
        }
        let depth = |scope: Scope| scope.object().map_or(0, |object| policy.depth(object));
        let distance = depth(scope) - depth(given.scope);
        let is_reached =
            |target: &Target| given.reach.reaches(distance + target.levels_below, target.is_container);
        let targets: Vec<_> =
            policy.targets_in_reach(scope, Reach::ALL).into_iter().flatten().filter(is_reached).collect();
        for time in [self.now].into_iter().chain(policy.later_boundaries(self.principal, scope, self.now)) {
            let mut evaluator = if self.is_group {
                Evaluator::of_grants_alone(policy, time)
            } else {
                Evaluator::new(policy, time)
            };
            for target in &targets {
                for requested in permissions {
                    let evaluation = evaluator.evaluate(self.principal, *requested, *target);
                    let allows = evaluation.grants.iter().filter(|_| evaluation.allowed());
                    self.sources.extend(allows.map(|grant| AccessSource::Grant(policy.grant_id(*grant))));
                }
            }
        }
    }
}
