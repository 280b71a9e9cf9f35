//! Who sees an item, who can answer, and whom it waits for. None of this is stored, so an item moves on by itself when
//! its reviewer loses their right.

use super::{owns_home_around, revocation};
use crate::{Code, Context, Limits, Refusal, user_budgets::UserBudgets};
use charter_events::{
    CorePermission, GroupId, ObjectId, ReviewItem, ReviewedAccess, ReviewedMembership, Scope, Subject,
    Timestamp, UserId, UserKind,
};
use charter_policy::{AccessControl, AccessReview, Caller, Page, Policy, ReviewOutcome, work};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Once the checks of one owner have taken so many steps, further items pass over that owner. Otherwise any owner could
/// make a review too costly to read.
const STEPS_PER_OWNER: u64 = 100_000_000;
/// The most users with `core.group.manage` on a home among whom a reviewer is searched.
const MANAGERS_MAX: usize = 100;

/// One caller before one review. It remembers what many items have in common.
pub struct Reviewer<'a> {
    policy: &'a Policy,
    review: &'a AccessReview,
    caller: Caller,
    now: Timestamp,
    sees_all: bool,
    /// The caller, and the users who may be acting with the caller's credentials.
    users_behind: BTreeSet<UserId>,
    is_own: BTreeMap<Subject, bool>,
    may_remove_from: BTreeMap<GroupId, Result<(), Refusal>>,
}

impl<'a> Reviewer<'a> {
    pub fn new(policy: &'a Policy, review: &'a AccessReview, caller: Caller, now: Timestamp) -> Self {
        let keepers = caller.user().into_iter().flat_map(|user| policy.untrusted_keepers(user, now));
        Self {
            policy,
            review,
            now,
            sees_all: has(policy, &caller, CorePermission::AuditRead, Scope::Global, now),
            users_behind: keepers.chain(caller.user()).collect(),
            caller,
            is_own: BTreeMap::new(),
            may_remove_from: BTreeMap::new(),
        }
    }

    /// Whether the caller reads the log, which has the whole review.
    pub const fn sees_all(&self) -> bool {
        self.sees_all
    }

    /// Whether the caller may know that the review exists.
    pub fn sees_review(&self) -> bool {
        self.sees_all || self.is_starting_owner() || self.review.items().iter().any(|item| self.sees(item))
    }

    /// Whether the caller has started the review, and still owns a home around its scope.
    pub fn is_starting_owner(&self) -> bool {
        let started = &self.review.started;
        self.caller.user() == Some(started.by)
            && owns_home_around(self.policy, started.by, started.scope)
            && has(self.policy, &self.caller, CorePermission::GrantManage, started.scope, self.now)
    }

    /// Whether the caller reads and manages what an item is about. A closed review is history, so it shows them only
    /// their own answers, unless they started the review as an owner.
    pub fn sees(&self, item: &ReviewItem) -> bool {
        let needed: &[CorePermission] = match item.access {
            ReviewedAccess::Grant(_) => &[CorePermission::GrantManage, CorePermission::GrantRead],
            ReviewedAccess::Eligibility(_) => &[CorePermission::EscalationConfigure],
            ReviewedAccess::Membership(_) => &[CorePermission::GroupManage, CorePermission::GroupRead],
        };
        let manages = || {
            needed
                .iter()
                .all(|key| has(self.policy, &self.caller, *key, managed_at(self.policy, item), self.now))
        };
        let is_shown = || self.review.closed.is_none() || self.has_answered(item) || self.is_starting_owner();
        self.sees_all || (is_shown() && manages())
    }

    /// Whether an item has an answer of the caller.
    pub fn has_answered(&self, item: &ReviewItem) -> bool {
        let answer = self.review.outcome(item.number).and_then(ReviewOutcome::answer);
        answer.is_some_and(|answer| self.caller.user() == Some(answer.by))
    }

    /// Whether the caller could keep or revoke an item while the review is open.
    pub fn can_answer(&mut self, item: &ReviewItem) -> bool {
        self.policy.still_has(&item.access, self.now)
            && self.sees(item)
            && self.require_independent(item).is_ok()
            && self.require_could_revoke(item).is_ok()
    }

    /// Whether an item is the caller's own access, as far as the log can tell.
    pub fn is_own(&mut self, item: &ReviewItem) -> bool {
        let subject = item.access.subject();
        if let Some(known) = self.is_own.get(&subject) {
            return *known;
        }
        // Grants to built-in groups such as `@people` don't count as the reviewer's own. Otherwise no user could review
        // them.
        let is_everyone =
            matches!(subject, Subject::Group(group) if self.policy.built_in_group(group).is_some());
        let is_own = !is_everyone && (self.is_among(subject) || self.keeps_an_account_of(subject));
        self.is_own.insert(subject, is_own);
        is_own
    }

    /// A membership that ended during the review counts too, so that leaving a group for a moment does not help.
    fn is_among(&self, subject: Subject) -> bool {
        self.users_behind.iter().any(|&user| match subject {
            Subject::User(holder) => holder == user,
            Subject::Group(group) => {
                self.policy.is_member(group, user)
                    || self.review.has_seen_end_of(ReviewedMembership { group, user })
            }
        })
    }

    fn keeps_an_account_of(&self, subject: Subject) -> bool {
        let policy = self.policy;
        let Some(user) = self
            .caller
            .user()
            .filter(|user| self.caller.token_permissions().is_some() || !policy.is_trusted(*user, self.now))
        else {
            return false;
        };
        policy.users_of(subject).into_iter().any(|account| policy.may_be_behind(user, account, self.now))
    }

    pub(super) fn require_independent(&mut self, item: &ReviewItem) -> Result<(), Refusal> {
        let user = self.caller.user().and_then(|user| self.policy.user(user));
        if !user
            .is_some_and(|it| it.kind == UserKind::Person && self.policy.integration_of_user(it.id).is_none())
        {
            return Err(Refusal::new(Code::SeparationOfDuties, "only a person can review access"));
        }
        if self.is_own(item) {
            let detail = "you can't review access of your own, of a group of yours, or of a user who keeps your \
                          account or whose account you keep";
            return Err(Refusal::new(Code::SeparationOfDuties, detail));
        }
        Ok(())
    }

    /// Asks the guards of the ordinary command. The rules for all commands don't count: what the last administrator
    /// has can be kept.
    pub(super) fn require_could_revoke(&mut self, item: &ReviewItem) -> Result<(), Refusal> {
        let decide = || {
            let limits = Limits::default();
            let mut no_ids = Uuid::nil;
            let mut ctx = Context::new(&self.caller, self.now, &mut no_ids, &limits);
            revocation(&item.access).decide(self.policy, &mut ctx).map(drop)
        };
        match item.access {
            // The answer is the same for all members of a group, unless they are the members of a customer.
            ReviewedAccess::Membership(it) if self.policy.customer_with_members(it.group).is_none() => {
                self.may_remove_from.entry(it.group).or_insert_with(decide).clone()
            }
            ReviewedAccess::Membership(_) | ReviewedAccess::Grant(_) | ReviewedAccess::Eligibility(_) => {
                decide()
            }
        }
    }
}

fn has(policy: &Policy, caller: &Caller, permission: CorePermission, scope: Scope, now: Timestamp) -> bool {
    policy.at(now).require(caller, permission.key(), scope).is_ok()
}

/// Returns the scope on which the permissions to manage an item are asked.
fn managed_at(policy: &Policy, item: &ReviewItem) -> Scope {
    match item.access {
        ReviewedAccess::Membership(it) => policy.scope_of_group(it.group),
        ReviewedAccess::Grant(_) | ReviewedAccess::Eligibility(_) => item.access.scope(),
    }
}

/// Returns users who manage the groups of a home by a grant on a folder. They know its members better than the users
/// who manage all groups.
fn managers_of(policy: &Policy, home: ObjectId, now: Timestamp) -> Vec<UserId> {
    let key = CorePermission::GroupManage.key();
    let found =
        policy.who_can(key, Scope::Object(home), now, Page { after: None, limit: MANAGERS_MAX }).users;
    found.iter().filter(|it| matches!(it.how.scope, Some(Scope::Object(_)))).map(|it| it.user).collect()
}

/// Finds the user whom each item of a review waits for.
pub struct Assignment<'a> {
    policy: &'a Policy,
    review: &'a AccessReview,
    now: Timestamp,
    administrators: Vec<UserId>,
    reviewers: BTreeMap<UserId, Reviewer<'a>>,
    managers: BTreeMap<ObjectId, Vec<UserId>>,
    owner_budgets: UserBudgets,
}

impl<'a> Assignment<'a> {
    pub fn new(policy: &'a Policy, review: &'a AccessReview, now: Timestamp) -> Self {
        let mut administrators = policy.administrators(now);
        administrators.sort_by_key(|user| (*user != review.started.by, *user));
        let owner_budgets = UserBudgets::new(STEPS_PER_OWNER.min(work::steps_left() / 2));
        Self {
            policy,
            review,
            now,
            administrators,
            reviewers: BTreeMap::new(),
            managers: BTreeMap::new(),
            owner_budgets,
        }
    }

    /// Returns the first who can answer: a chosen reviewer, a manager of the group's home, the object's owner, the
    /// owners of the folders above it, the starter, or another administrator.
    pub fn reviewer_of(&mut self, item: &ReviewItem) -> Option<UserId> {
        let Self { policy, review, now, .. } = *self;
        let object = managed_at(policy, item).object();
        let upwards =
            object.into_iter().flat_map(|object| std::iter::once(object).chain(policy.ancestors(object)));
        let chosen = review.terms.iter().flat_map(|terms| terms.reviewers.iter().copied());
        let home = object.filter(|_| matches!(item.access, ReviewedAccess::Membership(_)));
        let managers =
            home.map(|home| &*self.managers.entry(home).or_insert_with(|| managers_of(policy, home, now)));
        let mut candidates = chosen
            .chain(managers.into_iter().flatten().copied())
            .chain(upwards.filter_map(|object| policy.object(object)?.owner));
        let mut can_answer = |user: UserId| {
            let new = || Reviewer::new(policy, review, Caller::of(user), now);
            self.reviewers.entry(user).or_insert_with(new).can_answer(item)
        };
        let first = candidates.find(|user| self.owner_budgets.check(*user, || can_answer(*user)) == Ok(true));
        first.or_else(|| self.administrators.iter().copied().find(|user| can_answer(*user)))
    }

    /// Counts the open items of each reviewer. Those without one are under `None`.
    pub fn open_items(mut self) -> BTreeMap<Option<UserId>, usize> {
        let Self { policy, review, now, .. } = self;
        let mut counts = BTreeMap::new();
        for item in review.unanswered().filter(|item| policy.still_has(&item.access, now)) {
            *counts.entry(self.reviewer_of(item)).or_default() += 1;
        }
        counts
    }
}
