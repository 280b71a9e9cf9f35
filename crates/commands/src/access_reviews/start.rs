//! Starts a review of the access that a scope has now.
//!
//! Refusals: `not_held` for a caller who is no administrator, and owns no home around the scope; `not_found`; `empty`
//! without a name; `invalid_time`; `limit_exceeded`.

use super::{DAY_SECONDS, calling_starter, owns_home_around};
use crate::{Code, CommandEvents, Context, Refusal, command::Decide, free_text::single_line};
use charter_events::{
    AccessReviewId, AccessReviewItemsListed, AccessReviewStarted, AccessReviewTermsSet, Content, ReviewItem,
    ReviewedAccess, ReviewedGrant, Scope, Timestamp, UserId,
};
use charter_policy::Policy;

/// The most items of one review, with those that it leaves out as unchanged.
pub const REVIEW_ITEMS_MAX: usize = 20_000;
/// The most reviews that a larger scope is divided into. Refusing such a scope would let any owner block the review of
/// the platform, by issuing many grants.
pub const REVIEW_PARTS_MAX: usize = 10;
/// The most reviews of administrators that are not closed.
pub const OPEN_REVIEWS_MAX: usize = 100;
/// The same for each owner of a home. Owners are counted apart, so that they can't keep others from starting a review.
const OPEN_REVIEWS_OF_OWNER_MAX: usize = 10;
const NAME_CHARS_MAX: usize = 200;
const DEFAULT_DAYS: u32 = 14;
const REVIEWERS_MAX: usize = 20;
/// What follows the name of a review that is one of several parts.
pub(super) const PART_MARK: &str = " (part ";
pub(super) const DAYS_MAX: u32 = 366;
/// More than an item has as JSON, without its permission keys.
const ITEM_BYTES: usize = 700;

/// Starts an access review.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartAccessReview {
    /// What its reviewers know it by.
    pub name: String,
    /// What it covers.
    pub scope: Scope,
    /// When it closes. The default is in 14 days.
    pub due_at: Option<Timestamp>,
    /// Leaves out what is granted below the scope.
    pub only_scope: bool,
    /// Leaves out what its last review kept, if it has not changed since.
    pub only_changed: bool,
    /// Revokes the allows that have no answer at the date.
    pub revoke_unanswered: bool,
    /// What else differs from the usual review.
    pub terms: ReviewTerms,
}

/// The terms that a review has only on request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReviewTerms {
    /// The users whom items wait for before the owners. This gives them no permission.
    pub reviewers: Vec<UserId>,
    /// Leaves out the memberships of groups.
    pub without_memberships: bool,
    /// Starts the same review again every quarter.
    pub repeats: bool,
}

impl Decide for StartAccessReview {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let by = calling_starter(policy, ctx, self.scope)?;
        let name = single_line("name", &self.name, NAME_CHARS_MAX)?;
        if name.is_empty() {
            return Err(Refusal::for_field(Code::Empty, "name", "give the review a name"));
        }
        if self.terms.reviewers.len() > REVIEWERS_MAX {
            return Err(Refusal::limit("reviewers", "chosen reviewers", REVIEWERS_MAX));
        }
        if self.terms.reviewers.iter().any(|user| policy.user(*user).is_none()) {
            return Err(Refusal::not_found("reviewers"));
        }
        Self { name, ..self.clone() }.start(policy, by, None, ctx)
    }
}

impl StartAccessReview {
    /// Returns the events of a review that a user answers for, and that may repeat another review.
    pub(super) fn start(
        &self,
        policy: &Policy,
        by: UserId,
        follows: Option<AccessReviewId>,
        ctx: &mut Context<'_>,
    ) -> Result<CommandEvents, Refusal> {
        let name = &self.name;
        let due_at = self.valid_date(ctx.now)?;
        let is_by_owner = |by: UserId, scope: Scope| {
            owns_home_around(policy, by, scope) && !policy.is_administrator(by, ctx.now)
        };
        let owner = Some(by).filter(|by| is_by_owner(*by, self.scope));
        let mut all = self.covered_access(policy, ctx.now)?;
        if owner.is_some() {
            all.retain(|access| !is_membership_outside(policy, access, self.scope));
        }
        let parts = all.len().div_ceil(REVIEW_ITEMS_MAX).max(1);
        let open = policy.access_reviews().filter(|it| it.closed.is_none()).map(|it| &it.started);
        let alike = open.filter(|it| Some(it.by).filter(|by| is_by_owner(*by, it.scope)) == owner);
        let open_max = if owner.is_some() { OPEN_REVIEWS_OF_OWNER_MAX } else { OPEN_REVIEWS_MAX };
        if alike.count() + parts > open_max {
            let detail = format!("at most {open_max} reviews can be open: close one first");
            return Err(Refusal::new(Code::LimitExceeded, detail));
        }

        let mut rest = all.into_iter();
        let mut decided = CommandEvents::default();
        for part in 1..=parts {
            let review = AccessReviewId::new(ctx.ids.next());
            let in_part: Vec<_> = rest.by_ref().take(REVIEW_ITEMS_MAX).collect();
            let covered = u32::try_from(in_part.len()).unwrap_or(u32::MAX);
            let items = policy.review_items(in_part, self.only_changed);
            let listed = items.last().map_or(0, |last| last.number);
            let started = AccessReviewStarted {
                review,
                name: if parts == 1 { name.clone() } else { format!("{name}{PART_MARK}{part} of {parts})") },
                by,
                scope: self.scope,
                due_at,
                only_scope: self.only_scope,
                only_changed: self.only_changed,
                revoke_unanswered: self.revoke_unanswered,
                items: listed,
                left_out: covered - listed,
            };
            decided.created.get_or_insert(review.as_uuid());
            decided.events.push(started.into());
            let mut step = 1;
            for items in split(items, ctx.limits.payload_bytes / 2) {
                decided.events.push(AccessReviewItemsListed { review, step, items }.into());
                step += 1;
            }
            if self.terms != ReviewTerms::default() {
                let ReviewTerms { reviewers, without_memberships, .. } = self.terms.clone();
                // If a large review is split into parts, mark only the first part as repeating. Its repetition covers
                // the whole scope again, so repeating the other parts would create duplicates.
                let repeats = self.terms.repeats && part == 1;
                let terms = AccessReviewTermsSet {
                    review,
                    step,
                    by,
                    due_at,
                    reviewers,
                    without_memberships,
                    repeats,
                    follows,
                };
                decided.events.push(terms.into());
            }
        }
        Ok(decided)
    }

    fn covered_access(&self, policy: &Policy, now: Timestamp) -> Result<Vec<ReviewedAccess>, Refusal> {
        if self.scope.object().is_some_and(|object| policy.object(object).is_none()) {
            return Err(Refusal::not_found("scope"));
        }
        let items_max = REVIEW_PARTS_MAX * REVIEW_ITEMS_MAX;
        let mut all =
            policy.access_to_review(self.scope, self.only_scope, now, items_max).ok_or_else(|| {
                Refusal::limit(
                    "scope",
                    "items in the scope of a review: review its folders one by one",
                    items_max,
                )
            })?;
        if self.terms.without_memberships {
            all.retain(|access| !matches!(access, ReviewedAccess::Membership(_)));
        }
        Ok(all)
    }

    fn valid_date(&self, now: Timestamp) -> Result<Timestamp, Refusal> {
        let due_at = self.due_at.unwrap_or(now.plus_seconds(DEFAULT_DAYS * DAY_SECONDS));
        if now < due_at && due_at <= now.plus_seconds(DAYS_MAX * DAY_SECONDS) {
            return Ok(due_at);
        }
        let detail = format!("a review must be due in the future, within {DAYS_MAX} days");
        Err(Refusal::for_field(Code::InvalidTime, "due_at", detail))
    }
}

/// Whether an item is the membership of a group that does not belong to a scope. An owner's review leaves those out,
/// because the owner could otherwise make the platform's managers review their groups.
fn is_membership_outside(policy: &Policy, access: &ReviewedAccess, scope: Scope) -> bool {
    matches!(access, ReviewedAccess::Membership(it) if !policy.is_within(policy.scope_of_group(it.group), scope))
}

/// Divides items into lists that each fit an event.
fn split(items: Vec<ReviewItem>, bytes_max: usize) -> Vec<Vec<ReviewItem>> {
    let mut lists: Vec<Vec<ReviewItem>> = Vec::new();
    let mut bytes = 0;
    for item in items {
        let size = ITEM_BYTES + key_bytes(&item.access);
        bytes += size;
        match lists.last_mut() {
            Some(list) if bytes <= bytes_max => list.push(item),
            _ => {
                lists.push(vec![item]);
                bytes = size;
            }
        }
    }
    lists
}

fn key_bytes(access: &ReviewedAccess) -> usize {
    let ReviewedAccess::Grant(ReviewedGrant { content: Content::Keys(keys), .. }) = access else { return 0 };
    keys.iter().map(|key| key.as_str().len() + r#""","#.len()).sum()
}
