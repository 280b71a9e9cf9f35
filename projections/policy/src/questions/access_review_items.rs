//! What a new access review covers, and how that compares with earlier reviews.

use crate::{
    ContentView, GrantView, Policy, digest::writer::DigestWriter, features::access_reviews::ReviewOutcome,
};
use charter_events::{
    Content, Effect, Eligibility, EligibilityId, GrantId, GroupId, Hash, ReviewItem, ReviewedAccess,
    ReviewedEligibility, ReviewedGrant, ReviewedMembership, RoleId, Scope, SinceLastReview, Subject,
    Timestamp, UserId,
};
use std::collections::{BTreeMap, BTreeSet};

impl Policy {
    /// Returns the grants and eligibilities on a scope and, unless `only_scope`, below it, and then the memberships of
    /// the groups that those name or that have their home there. Returns `None` if there are more than `items_max`.
    ///
    /// The grants of owners can't be revoked, and those of escalations end by themselves, so neither is among them.
    pub fn access_to_review(
        &self,
        scope: Scope,
        only_scope: bool,
        now: Timestamp,
        items_max: usize,
    ) -> Option<Vec<ReviewedAccess>> {
        let mut found = Vec::new();
        let mut groups = BTreeSet::new();
        let mut scopes = vec![scope];
        while let Some(at) = scopes.pop() {
            found.extend(self.grants_at(at).filter(|it| self.is_reviewable(it, now)).map(|it| of_grant(&it)));
            found.extend(self.eligibilities_at(at).map(of_eligibility));
            groups.extend(self.eligibilities_at(at).filter_map(|it| it.rules.approvers));
            if let Some(home) = at.object().filter(|folder| self.is_home(*folder)) {
                groups.extend(self.groups_of_home(home));
            }
            if found.len() > items_max {
                return None;
            }
            match at {
                _ if only_scope => {}
                Scope::Global => scopes.extend(self.roots().map(Scope::Object)),
                Scope::Object(folder) => scopes.extend(self.children(folder).map(Scope::Object)),
            }
        }
        groups.extend(found.iter().filter_map(|access| match access.subject() {
            Subject::Group(group) => Some(group),
            Subject::User(_) => None,
        }));
        // A review of the whole installation also covers groups without grants, because an integration or an
        // application behind a gateway may give access by membership alone.
        if scope == Scope::Global && !only_scope {
            groups.extend(self.groups().map(|group| group.id));
        }
        for group in groups.into_iter().filter(|group| self.built_in_group(*group).is_none()) {
            let members: BTreeSet<UserId> = self.members(group).collect();
            found.extend(
                members
                    .into_iter()
                    .map(|user| ReviewedAccess::Membership(ReviewedMembership { group, user })),
            );
            if found.len() > items_max {
                return None;
            }
        }
        Some(found)
    }

    fn is_reviewable(&self, grant: &GrantView<'_>, now: Timestamp) -> bool {
        let is_of_escalation = grant.expires_at.is_some() && self.is_escalation_grant(grant.id);
        !grant.is_owner_grant && !grant.has_ended(now) && !is_of_escalation
    }

    /// Numbers access as the items of a review. With `only_changed`, what is as its last review kept it is left out.
    pub fn review_items(&self, all: Vec<ReviewedAccess>, only_changed: bool) -> Vec<ReviewItem> {
        let kept = self.kept_fingerprints();
        let mut fingerprints =
            Fingerprints { policy: self, ceilings: CeilingDigests::of(self), known: BTreeMap::new() };
        let mut items: Vec<ReviewItem> = Vec::new();
        for access in all {
            let fingerprint = fingerprints.of_access(&access);
            let since_last = match kept.get(&AccessId::of(&access)) {
                None => SinceLastReview::New,
                Some(earlier) if *earlier == fingerprint => SinceLastReview::Unchanged,
                Some(_) => SinceLastReview::Changed,
            };
            if !only_changed || since_last != SinceLastReview::Unchanged {
                let number = items.last().map_or(1, |last| last.number + 1);
                items.push(ReviewItem { number, access, fingerprint, since_last });
            }
        }
        items
    }

    /// Returns what was kept by the last review in which it has an outcome.
    fn kept_fingerprints(&self) -> BTreeMap<AccessId, Hash> {
        let mut kept = BTreeMap::new();
        for review in self.access_reviews() {
            for item in review.items() {
                match review.outcome(item.number) {
                    Some(ReviewOutcome::Kept(_)) => kept.insert(AccessId::of(&item.access), item.fingerprint),
                    Some(_) => kept.remove(&AccessId::of(&item.access)),
                    None => continue,
                };
            }
        }
        kept
    }

    /// Whether the access of an item still exists.
    pub fn still_has(&self, access: &ReviewedAccess, now: Timestamp) -> bool {
        match access {
            ReviewedAccess::Grant(it) => self.grant(it.grant).is_some_and(|grant| !grant.has_ended(now)),
            ReviewedAccess::Eligibility(it) => self.eligibility(it.eligibility).is_some(),
            ReviewedAccess::Membership(it) => self.is_member(it.group, it.user),
        }
    }
}

fn of_grant(grant: &GrantView<'_>) -> ReviewedAccess {
    ReviewedAccess::Grant(ReviewedGrant {
        grant: grant.id,
        subject: grant.subject,
        content: match &grant.content {
            ContentView::Role(role) => Content::Role(*role),
            ContentView::Keys(keys) => Content::Keys(keys.iter().map(|key| (*key).clone()).collect()),
        },
        scope: grant.scope,
        effect: grant.effect,
        affects: grant.reach.affects,
        child_types: grant.reach.child_types,
        not_before: grant.not_before,
        expires_at: grant.expires_at,
    })
}

fn of_eligibility(it: &Eligibility) -> ReviewedAccess {
    let &Eligibility { id, subject, role, scope, .. } = it;
    ReviewedAccess::Eligibility(ReviewedEligibility { eligibility: id, subject, role, scope })
}

/// What is the same in two reviews of one access.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum AccessId {
    Grant(GrantId),
    Eligibility(EligibilityId),
    Membership(ReviewedMembership),
}

impl AccessId {
    const fn of(access: &ReviewedAccess) -> Self {
        match access {
            ReviewedAccess::Grant(it) => Self::Grant(it.grant),
            ReviewedAccess::Eligibility(it) => Self::Eligibility(it.eligibility),
            ReviewedAccess::Membership(it) => Self::Membership(*it),
        }
    }
}

/// A part of a fingerprint. Many items share one, so each is hashed once.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Holders(Subject),
    Role(RoleId),
    Grant(GrantId),
    Eligibility(EligibilityId),
    GivenTo(GroupId),
    Ceilings(Scope),
}

/// The hashed terms of all ceilings. Asking whom each ceiling caps would be too costly for a review of large groups, so
/// every ceiling on, above or below an item counts.
#[derive(Default)]
struct CeilingDigests {
    at: BTreeMap<Scope, Vec<[u8; 32]>>,
    below: BTreeMap<Scope, Vec<[u8; 32]>>,
    named_groups: BTreeSet<GroupId>,
}

impl CeilingDigests {
    fn of(policy: &Policy) -> Self {
        let mut all = Self::default();
        for ceiling in policy.ceilings() {
            let mut digest = DigestWriter::default();
            digest.fields(&(ceiling.scope, &ceiling.permissions, &ceiling.binds, &ceiling.excepts));
            let terms = digest.finish();
            all.at.entry(ceiling.scope).or_default().push(terms);
            for outer in scopes_above(policy, ceiling.scope) {
                all.below.entry(outer).or_default().push(terms);
            }
            all.named_groups.extend(ceiling.binds.into_iter().flatten().chain(ceiling.excepts));
        }
        all
    }

    fn around(&self, policy: &Policy, scope: Scope) -> impl Iterator<Item = &[u8; 32]> {
        let reaching = scopes_above(policy, scope).chain([scope]).filter_map(move |it| self.at.get(&it));
        reaching.chain(self.below.get(&scope)).flatten()
    }
}

fn scopes_above(policy: &Policy, scope: Scope) -> impl Iterator<Item = Scope> {
    let object = scope.object().into_iter();
    object.flat_map(move |id| policy.ancestors(id).map(Scope::Object).chain([Scope::Global]))
}

/// Hashes what access gives, and to whom. Were a later build to hash differently, items would only count as changed.
struct Fingerprints<'a> {
    policy: &'a Policy,
    ceilings: CeilingDigests,
    known: BTreeMap<Part, [u8; 32]>,
}

impl Fingerprints<'_> {
    fn of_access(&mut self, access: &ReviewedAccess) -> Hash {
        let given = match access {
            ReviewedAccess::Grant(it) => Part::Grant(it.grant),
            ReviewedAccess::Eligibility(it) => Part::Eligibility(it.eligibility),
            ReviewedAccess::Membership(it) => Part::GivenTo(it.group),
        };
        let mut digest = DigestWriter::default();
        digest.bytes(&self.of_part(given));
        digest.bytes(&self.of_part(Part::Holders(access.subject())));
        Hash::new(digest.finish())
    }

    fn of_part(&mut self, part: Part) -> [u8; 32] {
        if let Some(known) = self.known.get(&part) {
            return *known;
        }
        let mut digest = DigestWriter::default();
        self.write(part, &mut digest);
        *self.known.entry(part).or_insert(digest.finish())
    }

    /// Writes nothing where there is no ceiling, so that the fingerprints of releases without ceilings still match.
    fn write_ceilings(&mut self, scope: Scope, digest: &mut DigestWriter) {
        if self.policy.has_ceilings() && self.ceilings.around(self.policy, scope).next().is_some() {
            digest.bytes(&self.of_part(Part::Ceilings(scope)));
        }
    }

    /// A user also gets out from under a ceiling by leaving a bound group, or by joining an excepted group.
    fn write_groups_in_ceilings(&self, user: UserId, digest: &mut DigestWriter) {
        let named = &self.ceilings.named_groups;
        if named.is_empty() {
            return;
        }
        let groups: BTreeSet<GroupId> = self.policy.groups_of(user).filter(|it| named.contains(it)).collect();
        groups.iter().for_each(|group| digest.tagged("group", group.as_uuid()));
    }

    fn write(&mut self, part: Part, digest: &mut DigestWriter) {
        let policy = self.policy;
        match part {
            Part::Holders(Subject::User(user)) => {
                digest.fields(&policy.user(user).map(|it| (it.kind, it.status)));
                self.write_groups_in_ceilings(user, digest);
            }
            Part::Holders(Subject::Group(group)) => {
                let members: BTreeSet<UserId> = policy.members(group).collect();
                for user in members {
                    digest.id(user.as_uuid());
                    self.write_groups_in_ceilings(user, digest);
                }
            }
            Part::Ceilings(scope) => {
                self.ceilings.around(policy, scope).for_each(|terms| digest.bytes(terms))
            }
            Part::Role(role) => {
                let items = policy.role(role).map(|role| role.permissions).unwrap_or_default();
                items.iter().for_each(|item| digest.text(item.as_str()));
                for wildcard in items.iter().filter(|item| item.is_wildcard()) {
                    let matching = policy.permissions().filter(|known| wildcard.matches(known.key));
                    matching.for_each(|known| digest.text(known.key.as_str()));
                }
            }
            Part::Grant(id) => digest.optional(policy.grant(id), |digest, grant| {
                digest.id(id.as_uuid());
                if grant.effect == Effect::Allow {
                    self.write_ceilings(grant.scope, digest);
                }
                match grant.content {
                    ContentView::Role(role) => digest.bytes(&self.of_part(Part::Role(role))),
                    ContentView::Keys(keys) => keys.iter().for_each(|key| digest.text(key.as_str())),
                }
            }),
            Part::Eligibility(id) => digest.optional(policy.eligibility(id), |digest, eligibility| {
                digest.fields(eligibility);
                self.write_ceilings(eligibility.scope, digest);
                digest.bytes(&self.of_part(Part::Role(eligibility.role)));
            }),
            Part::GivenTo(group) => {
                let grants = policy.grants_of(Subject::Group(group)).map(|it| Part::Grant(it.id));
                let eligibilities =
                    policy.eligibilities_naming(group.as_uuid()).map(|it| Part::Eligibility(it.id));
                let parts: BTreeSet<Part> = grants.chain(eligibilities).collect();
                parts.into_iter().for_each(|part| digest.bytes(&self.of_part(part)));
                let mut exceptions: Vec<_> = policy.ceilings_excepting(group).collect();
                exceptions.sort_by_key(|it| it.ceiling);
                for it in exceptions {
                    digest.fields(&(it.scope, it.permissions, it.binds));
                }
            }
        }
    }
}
