//! A page of the items of a review, with their names and their last use.

use super::{
    last_use::{UseIndex, Used},
    standing::{Standing, Standings, reviewer},
};
use charter_api_types as dto;
use charter_events::{
    AccessReviewId, Affects, ChildTypes, Content, CorePermission, Effect, ReviewItem, ReviewedAccess, Scope,
    SinceLastReview, Subject, UserId,
};
use charter_http::views::access::{
    origins::{Given, Origins},
    reviews,
};
use charter_http_core::{
    problem::Problem,
    request_context::AuthenticatedRequest,
    views::{UserNames, as_user, can_see_grant, group_ref, object_ref, role_ref, subject_ref},
};
use charter_policy::{AccessReview, RemainingAccess, ReviewOutcome, UserStatus};
use charter_store::AsOf;
use std::collections::{BTreeMap, BTreeSet};

/// Items by what the caller has to do with them.
#[derive(Clone, Copy)]
pub(crate) enum ItemView {
    Mine,
    Answerable,
    WithoutReviewer,
}

pub(crate) struct ItemFilter {
    pub(crate) view: Option<ItemView>,
    pub(crate) state: Option<dto::ReviewItemState>,
    pub(crate) kind: Option<dto::ReviewItemKind>,
}

impl ItemFilter {
    fn accepts(&self, Row { item, standing }: &Row, caller: UserId) -> bool {
        let is_in_view = |view| match view {
            ItemView::Mine => standing.waits_for(caller) || standing.has_answered,
            ItemView::Answerable => standing.is_answerable(),
            ItemView::WithoutReviewer => standing.is_without_reviewer(),
        };
        self.view.is_none_or(is_in_view)
            && self.state.is_none_or(|state| state == standing.state)
            && self.kind.is_none_or(|kind| kind == kind_of(&item.access))
    }
}

struct Row {
    item: ReviewItem,
    standing: Standing,
}

/// Returns the page that the request names.
pub(crate) async fn items(
    request: &AuthenticatedRequest,
    id: AccessReviewId,
    filter: ItemFilter,
) -> Result<dto::ReviewItemList, Problem> {
    let page = request.page_from_query()?;
    let after: usize = page.start.key.parse().unwrap_or(0);
    let review = request.policy.access_review(id).filter(|it| reviewer(request, it).sees_review());
    let review = review.ok_or_else(Problem::not_found)?;
    let (rows, next) = {
        let mut standings = Standings::new(request, review);
        let rest = review.items().iter().skip(after);
        let rows = rest.filter_map(|item| Some(Row { standing: standings.of(item)?, item: item.clone() }));
        let rows = rows.filter(|row| filter.accepts(row, request.user));
        page.take_page_by_key(rows, |row| row.item.number.to_string())
    };

    let mut users = Vec::new();
    for Row { item, standing } in &rows {
        users.extend(as_user(item.access.subject()));
        users.extend(standing.reviewer);
        users.extend(review.outcome(item.number).and_then(ReviewOutcome::answer).map(|answer| answer.by));
    }
    let complete = reviewer(request, review).sees_all();
    let names = UserNames::of(request, users).await;
    let uses = UseIndex::load(request).await?;
    let origins = origins_at_start(request, review, &rows).await;
    let converter = Converter { request, review, complete, names, uses, origins };
    let items = rows.iter().map(|row| converter.item(row)).collect();
    Ok(dto::ReviewItemList { complete, coverage: converter.uses.coverage(), items, next })
}

/// What has ended or was given again since the review's start is looked up in the policy of that start.
async fn origins_at_start(request: &AuthenticatedRequest, review: &AccessReview, rows: &[Row]) -> Origins {
    let Some(start) = review.offsets().min() else { return Origins::default() };
    let mut events = BTreeMap::new();
    let mut changed = Vec::new();
    for it in rows.iter().map(|row| given(&row.item.access)) {
        match it.event_in(&request.policy).filter(|event| event.offset < start) {
            Some(event) => drop(events.insert(it, event)),
            None => changed.push(it),
        }
    }
    if !changed.is_empty() {
        match request.app.control.as_of_for(request.share, AsOf::Offset(start)).await {
            Ok(then) => {
                events.extend(changed.into_iter().filter_map(|it| Some((it, it.event_in(&then.policy)?))))
            }
            Err(error) => tracing::warn!(%error, "the policy at the start of a review can't be read"),
        }
    }
    Origins::read(request, events).await
}

const fn given(access: &ReviewedAccess) -> Given {
    match access {
        ReviewedAccess::Grant(it) => Given::Grant(it.grant),
        ReviewedAccess::Eligibility(it) => Given::Eligibility(it.eligibility),
        ReviewedAccess::Membership(it) => Given::Membership(it.group, it.user),
    }
}

const fn kind_of(access: &ReviewedAccess) -> dto::ReviewItemKind {
    match access {
        ReviewedAccess::Grant(_) => dto::ReviewItemKind::Grant,
        ReviewedAccess::Eligibility(_) => dto::ReviewItemKind::Eligibility,
        ReviewedAccess::Membership(_) => dto::ReviewItemKind::Membership,
    }
}

struct Converter<'a> {
    request: &'a AuthenticatedRequest,
    review: &'a AccessReview,
    complete: bool,
    names: UserNames,
    uses: UseIndex,
    origins: Origins,
}

impl Converter<'_> {
    fn item(&self, row: &Row) -> dto::ReviewItem {
        let policy = &self.request.policy;
        let mut shown = self.without_access(row);
        match &row.item.access {
            ReviewedAccess::Grant(it) => {
                match &it.content {
                    Content::Role(role) => {
                        shown.role = policy.role(*role).as_ref().map(|role| role_ref(self.request, role))
                    }
                    Content::Keys(keys) => shown.permissions = Some(keys.clone()),
                }
                shown.scope = Some(self.scope(it.scope));
                shown.effect = it.effect;
                shown.affects = it.affects;
                shown.child_types = it.child_types;
                shown.not_before = it.not_before;
                shown.expires_at = it.expires_at;
                shown.lifts_deny = it.effect == Effect::Deny;
            }
            ReviewedAccess::Eligibility(it) => {
                shown.without_approval =
                    policy.eligibility(it.eligibility).is_some_and(|it| it.rules.approvals == 0);
                shown.role = policy.role(it.role).as_ref().map(|role| role_ref(self.request, role));
                shown.scope = Some(self.scope(it.scope));
            }
            ReviewedAccess::Membership(it) => {
                shown.group = policy.group(it.group).as_ref().map(|group| group_ref(self.request, group));
                shown.lifts_deny = policy.grants_of(Subject::Group(it.group)).any(|grant| {
                    grant.effect == Effect::Deny
                        && !grant.has_ended(self.request.now)
                        && (self.complete || can_see_grant(self.request, &grant))
                });
                shown.lifts_deny |= policy.ceilings_binding(it.group).next().is_some();
            }
        }
        shown
    }

    /// Returns the members that all kinds of items have.
    fn without_access(&self, Row { item, standing }: &Row) -> dto::ReviewItem {
        let request = self.request;
        let outcome = self.review.outcome(item.number);
        let (id, used) = match &item.access {
            ReviewedAccess::Grant(it) => (it.grant.as_uuid(), Used::Grant(it.grant)),
            ReviewedAccess::Eligibility(it) => (it.eligibility.as_uuid(), Used::Eligibility(it.eligibility)),
            ReviewedAccess::Membership(it) => {
                (it.group.as_uuid(), Used::Membership { group: it.group, user: it.user })
            }
        };
        let exists = request.policy.still_has(&item.access, request.now);
        let known_reviewer = standing.reviewer.filter(|user| self.complete || *user == request.user);
        dto::ReviewItem {
            number: item.number,
            kind: kind_of(&item.access),
            id,
            subject: subject_ref(request, item.access.subject(), &self.names),
            subject_inactive: self.is_subject_inactive(&item.access),
            members: self.members(item.access.subject()),
            group: None,
            role: None,
            permissions: None,
            scope: None,
            effect: Effect::Allow,
            affects: Affects::All,
            child_types: ChildTypes::All,
            not_before: None,
            expires_at: None,
            lifts_deny: false,
            since_last: match item.since_last {
                SinceLastReview::New => dto::ReviewItemChange::New,
                SinceLastReview::Changed => dto::ReviewItemChange::Changed,
                SinceLastReview::Unchanged => dto::ReviewItemChange::Unchanged,
            },
            // Use is shown to reviewers for their answer, and not for ever after.
            last_use: (exists && (self.complete || self.review.closed.is_none()))
                .then(|| self.uses.last_use(used)),
            state: standing.state,
            answer: outcome.and_then(ReviewOutcome::answer).map(|answer| dto::ReviewItemAnswer {
                by: self.names.user(answer.by),
                at: answer.at,
                note: answer.note.clone(),
                shares_keeper: self.shares_keeper(answer.by, item.access.subject()),
            }),
            stayed_because: outcome.and_then(ReviewOutcome::stayed_because).map(str::to_owned),
            reviewer: known_reviewer.map(|user| self.names.user(user)),
            without_reviewer: standing.is_without_reviewer(),
            own: standing.is_own,
            can_answer: standing.can_answer,
            subject_invited: self.is_subject_invited(&item.access),
            without_approval: false,
            still_has: self
                .remaining_access(item, standing)
                .map(|it| reviews::describe(request, item.access.subject(), &it)),
            role_grew: self.role_grew(item),
            origin: self.origins.get(given(&item.access)),
        }
    }

    fn role_grew(&self, item: &ReviewItem) -> bool {
        match self.review.closed {
            Some(_) => self.review.role_grew(item.number),
            None => {
                self.review.is_kept(item.number)
                    && self.request.policy.has_role_grown(self.review, &item.access)
            }
        }
    }

    fn remaining_access(&self, item: &ReviewItem, standing: &Standing) -> Option<RemainingAccess> {
        use dto::ReviewItemState::{Ended, Revoked, RevokedUnanswered};
        match self.review.closed {
            _ if !matches!(standing.state, Ended | Revoked | RevokedUnanswered) => None,
            None => self.request.policy.remaining_access(self.review, &item.access, self.request.now),
            Some(_) if self.review.is_access_checked => self.review.remaining_access(item.number).cloned(),
            Some(_) => Some(RemainingAccess::default()),
        }
    }

    /// Two accounts that one help desk has opened count as two users, so an auditor is shown where that mattered.
    fn shares_keeper(&self, reviewer: UserId, subject: Subject) -> bool {
        let keepers =
            |user| BTreeSet::from_iter(self.request.policy.untrusted_keepers(user, self.request.now));
        self.complete && as_user(subject).is_some_and(|user| !keepers(user).is_disjoint(&keepers(reviewer)))
    }

    fn is_subject_invited(&self, access: &ReviewedAccess) -> bool {
        let user = as_user(access.subject()).and_then(|user| self.request.policy.user(user));
        user.is_some_and(|user| user.status == UserStatus::Invited) && self.may_read(CorePermission::UserRead)
    }

    /// Those who see an item know its object, as they do from its grant or eligibility.
    fn scope(&self, scope: Scope) -> dto::ScopeRef {
        let Scope::Object(id) = scope else { return dto::ScopeRef::Global };
        match self.request.policy.object(id) {
            Some(object) => dto::ScopeRef::Object { object: object_ref(self.request, &object) },
            None => dto::ScopeRef::Hidden,
        }
    }

    /// A grant tells its readers this anyway, by `live`.
    fn is_subject_inactive(&self, access: &ReviewedAccess) -> Option<bool> {
        let policy = &self.request.policy;
        let user = policy.user(as_user(access.subject())?)?;
        let is_grant = matches!(access, ReviewedAccess::Grant(it) if policy.grant(it.grant).is_some());
        (is_grant || self.may_read(CorePermission::UserRead)).then(|| !user.is_active())
    }

    fn members(&self, subject: Subject) -> Option<u64> {
        let Subject::Group(group) = subject else { return None };
        let group = self.request.policy.group(group)?;
        (self.complete || self.request.reads_group(group.id)).then_some(group.member_count as u64)
    }

    fn may_read(&self, permission: CorePermission) -> bool {
        self.complete || self.request.has_core_permission(permission, Scope::Global)
    }
}
