//! Ends a review: early by an administrator or its starter, which revokes nothing, or at its date by the server.
//!
//! Refusals: `not_held` for a caller who is no administrator or owner who started it, or `system_only`; `not_found`;
//! `invalid_state` for closing a review that has ended.

use super::{DAY_SECONDS, find, require_open, review_to_manage, reviewers::Assignment, revocation};
use crate::{
    CommandEvents, Context, Guard, Refusal, authorize::require_system, batch::StagedPolicy,
    catalog::chunks::chunks, command::Decide, staging::policy_after,
};
use charter_events::{
    AccessReviewCeilingsListed, AccessReviewChecked, AccessReviewClosed, AccessReviewId, AccessReviewSettled,
    CeilingSet, Effect, Event, GroupId, ItemWithAccess, PermissionKey, Reach, ReviewItem, Subject,
    UnansweredItem, UserId,
};
use charter_policy::{
    AccessReview, Caller, Completeness, DiffChange, DiffFilter, GrantView, Policy, RemainingAccess,
    ReviewOutcome, SummaryOptions, UserStatus, work,
};

/// The most items in one event. It also limits how long the revocations of one command hold the writer.
const SETTLED_ITEMS_MAX: usize = 200;
/// The items that these steps don't reach are recorded as not known, so that a review can always be closed.
const STEPS_OF_CHECK_MAX: u64 = 300_000_000;
const STEPS_OF_COMPARISON_MAX: u64 = 100_000;

/// Closes an access review before its date.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CloseAccessReview {
    /// The review.
    pub review: AccessReviewId,
}

/// Settles the next unanswered items of a review whose date has passed, and closes it with the last.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SettleAccessReview {
    /// The review.
    pub review: AccessReviewId,
}

impl Decide for CloseAccessReview {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        let (by, review) = review_to_manage(policy, ctx, self.review)?;
        require_open(review, ctx)?;
        let cause = review.started.revoke_unanswered.then_some("closed_early");
        let fate = |item: &ReviewItem| match policy.still_has(&item.access, ctx.now) {
            true => Fate::Stays(cause),
            false => Fate::Ended,
        };
        let unanswered: Vec<&ReviewItem> = review.unanswered().collect();
        let mut events = Vec::new();
        for (step, items) in (review.next_step()..).zip(unanswered.chunks(SETTLED_ITEMS_MAX)) {
            events.push(settled(review, step, items, fate));
        }
        add_close(policy, self.review, Some(by), &mut events, ctx)?;
        Ok(CommandEvents::new(events))
    }
}

impl Decide for SettleAccessReview {
    fn decide(&self, policy: &Policy, ctx: &mut Context<'_>) -> Result<CommandEvents, Refusal> {
        require_system(ctx)?;
        let review = find(policy, self.review)?;
        if !review.is_due(ctx.now) {
            return Ok(CommandEvents::unchanged());
        }
        // Sort the access of the user who started the review to the end. The revocations run as that user, who needs
        // their own access to revoke the other items.
        let own: Vec<Subject> = policy.subjects_of(review.started.by).collect();
        let mut unanswered: Vec<&ReviewItem> = review.unanswered().collect();
        unanswered.sort_by_key(|item| own.contains(&item.access.subject()));

        let mut events = Vec::new();
        if let Some(items) = unanswered.chunks(SETTLED_ITEMS_MAX).next() {
            let starter = Caller::of(review.started.by);
            let mut as_starter = ctx.for_next_command().fresh_proof(false);
            as_starter.caller = &starter;
            let mut staged = StagedPolicy::new(policy);
            events.push(settled(review, review.next_step(), items, |item| {
                at_date(review, item, &mut staged, &mut as_starter)
            }));
            events.extend(staged.events);
        }
        if unanswered.len() <= SETTLED_ITEMS_MAX {
            add_close(policy, self.review, None, &mut events, ctx)?;
        }
        Ok(CommandEvents::new(events))
    }
}

/// Adds to the events that settle the last items what remains of the access behind the ended items, and the close.
fn add_close(
    before: &Policy,
    id: AccessReviewId,
    by: Option<UserId>,
    events: &mut Vec<Event>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let after = policy_after(before, events, ctx)?;
    let review = find(&after, id)?;
    let needs_record = |item: &&ReviewItem| match review.outcome(item.number) {
        Some(ReviewOutcome::Kept(_)) => after.has_role_grown(review, &item.access),
        outcome => outcome.is_some_and(ReviewOutcome::is_end),
    };
    let checked: Vec<&ReviewItem> = review.items().iter().filter(needs_record).collect();
    let last_step = work::steps_taken() + STEPS_OF_CHECK_MAX;
    let remains = |item: &ReviewItem| {
        let RemainingAccess { sources, members } = if work::steps_taken() < last_step {
            after.remaining_access(review, &item.access, ctx.now)?
        } else {
            RemainingAccess::default()
        };
        Some(ItemWithAccess { item: item.number, sources, members })
    };
    let mut step = review.next_step();
    for items in checked.chunks(SETTLED_ITEMS_MAX) {
        let (kept, ended): (Vec<&ReviewItem>, Vec<_>) =
            items.iter().partition(|item| review.is_kept(item.number));
        let still_has = ended.into_iter().filter_map(remains).collect();
        let role_grew = kept.iter().map(|item| item.number).collect();
        events.push(AccessReviewChecked { review: id, step, still_has, role_grew }.into());
        step += 1;
    }
    for ceilings in ceilings_in_force(&after, review) {
        events.push(AccessReviewCeilingsListed { review: id, step, ceilings }.into());
        step += 1;
    }
    events.push(AccessReviewClosed { review: id, step, by }.into());
    Ok(())
}

/// Returns the ceilings above, on and below the scope of a review, in parts that each fit one event.
fn ceilings_in_force(policy: &Policy, review: &AccessReview) -> Vec<Vec<CeilingSet>> {
    let scope = review.started.scope;
    let meets_scope =
        |it: &CeilingSet| policy.is_within(scope, it.scope) || policy.is_within(it.scope, scope);
    let bytes =
        |it: &CeilingSet| Event::from(it.clone()).encode().map_or(usize::MAX, |payload| payload.len());
    chunks(policy.ceilings().filter(meets_scope).collect(), bytes)
}

/// What becomes of an item without an answer.
enum Fate {
    Ended,
    Revoked,
    Stays(Option<&'static str>),
}

fn settled(
    review: &AccessReview,
    step: u32,
    items: &[&ReviewItem],
    mut fate: impl FnMut(&ReviewItem) -> Fate,
) -> Event {
    let mut ended = Vec::new();
    let mut revoked = Vec::new();
    let mut unanswered = Vec::new();
    for item in items {
        match fate(item) {
            Fate::Ended => ended.push(item.number),
            Fate::Revoked => revoked.push(item.number),
            Fate::Stays(cause) => {
                unanswered.push(UnansweredItem { item: item.number, cause: cause.map(str::to_owned) })
            }
        }
    }
    AccessReviewSettled { review: review.id(), step, ended, revoked, unanswered }.into()
}

/// Revokes an item as the starter, if the review says so and nothing speaks against it.
fn at_date(
    review: &AccessReview,
    item: &ReviewItem,
    staged: &mut StagedPolicy,
    ctx: &mut Context<'_>,
) -> Fate {
    let policy = staged.policy();
    if !policy.still_has(&item.access, ctx.now) {
        return Fate::Ended;
    }
    if !review.started.revoke_unanswered {
        return Fate::Stays(None);
    }
    // Keep the access if the review closes more than a day late. The delay suggests an outage or a clock jump, so the
    // reviewers may not have had time to answer.
    if ctx.now > review.started.due_at.plus_seconds(DAY_SECONDS) {
        return Fate::Stays(Some("closed_late"));
    }
    if Assignment::new(policy, review, ctx.now).reviewer_of(item).is_none() {
        return Fate::Stays(Some("no_reviewer"));
    }
    let command = revocation(&item.access);
    let tried = crate::decide(policy, &command, ctx);
    let is_gain = tried.is_ok_and(|tried| tried.events.iter().any(|event| lifts_deny(policy, event, ctx)));
    if is_gain && ctx.is_guard_enabled(Guard::SilenceLiftsNoDeny) {
        return Fate::Stays(Some("lifts_deny"));
    }
    match staged.decide_next(&command, ctx) {
        Ok(_) => Fate::Revoked,
        Err(refusal) => Fate::Stays(Some(refusal.code.as_str())),
    }
}

/// Judges events and not items, because the end of an eligibility also ends the denies that rest on its escalations.
fn lifts_deny(before: &Policy, event: &Event, ctx: &Context<'_>) -> bool {
    let denies = |grant: &GrantView<'_>| grant.effect == Effect::Deny && !grant.has_ended(ctx.now);
    match event {
        Event::GrantRevoked(e) => before.grant(e.grant).as_ref().is_some_and(denies),
        Event::GroupMemberRemoved(e) if before.ceiling_keeps_members(e.group) => true,
        Event::GroupMemberRemoved(e) => {
            let of_group = || before.grants_of(Subject::Group(e.group)).filter(denies);
            let guards_later = || {
                of_group().any(|deny| {
                    may_guard_later_contents(before, &deny, e.user)
                        || may_guard_after_ceiling(before, &deny, e.user)
                })
            };
            let limits_members = of_group().next().is_some() || before.is_bound_by_ceiling(e.group);
            work::within(STEPS_OF_COMPARISON_MAX, guards_later).unwrap_or(true)
                || (limits_members && may_gain(before, event, e.user, ctx))
        }
        _ => false,
    }
}

/// Any owner can give a group a deny, and an application can bind a group that is not its own. So only a deny or such a
/// ceiling that decides something keeps a membership.
fn may_gain(before: &Policy, departure: &Event, user: UserId, ctx: &Context<'_>) -> bool {
    let Ok(after) = policy_after(before, std::slice::from_ref(departure), ctx) else { return true };
    let filter = DiffFilter { user: Some(user), ..DiffFilter::default() };
    let options = SummaryOptions {
        filter,
        looks_ahead: true,
        applicable_only: false,
        steps_max: STEPS_OF_COMPARISON_MAX,
    };
    let summary = before.summarize(ctx.now, &after, ctx.now, &options);
    // Assume a gain for a user who is neither active nor invited. The summary does not show what a suspended user would
    // have once they are active again.
    let is_compared =
        before.user(user).is_some_and(|it| matches!(it.status, UserStatus::Active | UserStatus::Invited));
    !is_compared
        || summary.completeness != Completeness::Whole
        || summary.lines().any(|line| line.change() == DiffChange::Gained)
}

/// A summary compares only the objects that exist. Where a grant has a limited reach, a deny can decide nothing on its
/// folder, and still stop an allow on what is created there later.
fn may_guard_later_contents(policy: &Policy, deny: &GrantView<'_>, user: UserId) -> bool {
    let Some(folder) = deny.scope.object() else { return false };
    let denied = policy.grant_content(deny.id);
    let meets_deny = |grant: &GrantView<'_>| {
        grant.scope.object().is_none_or(|above| above == folder || policy.is_below(folder, above))
            && policy.grant_content(grant.id).iter().any(|item| denied.iter().any(|key| item.covers(key)))
    };
    let meeting =
        || policy.subjects_of(user).flat_map(|subject| policy.grants_of(subject)).filter(meets_deny);
    meeting().any(|grant| grant.reach != Reach::ALL) && meeting().any(|grant| grant.effect == Effect::Allow)
}

/// While a ceiling caps a user, a deny of their group decides nothing. It stops their allow again when the cap ends.
fn may_guard_after_ceiling(policy: &Policy, deny: &GrantView<'_>, user: UserId) -> bool {
    if !policy.has_ceilings() {
        return false;
    }
    let grants =
        policy.subjects_of(user).filter(|it| *it != deny.subject).flat_map(|it| policy.grants_of(it));
    let allows = grants.filter(|it| it.effect == Effect::Allow && policy.is_within(deny.scope, it.scope));
    let allowed: Vec<_> = allows.flat_map(|it| policy.grant_content(it.id)).collect();
    let mut stopped = policy.grant_content(deny.id);
    stopped.retain(|key| allowed.iter().any(|item| item.covers(key)));

    // Leave out the deny's own group, because the user is about to lose its exceptions.
    let stays_in = |group: &GroupId| Subject::Group(*group) != deny.subject && policy.is_member(*group, user);
    let is_stopped = |key: &PermissionKey| stopped.iter().any(|item| item.matches(key));
    let caps = |ceiling: CeilingSet| {
        (policy.is_within(deny.scope, ceiling.scope) || policy.is_within(ceiling.scope, deny.scope))
            && ceiling.permissions.is_none_or(|keys| keys.iter().any(is_stopped))
            && ceiling.binds.is_none_or(|groups| groups.iter().any(stays_in))
            && !ceiling.excepts.iter().any(stays_in)
    };
    !stopped.is_empty() && policy.ceilings().any(caps)
}
