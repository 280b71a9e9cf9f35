//! The routes of access reviews.

use super::views::{self, ItemFilter, ItemView};
use charter_api_types::{self as dto, ReviewItemKind, ReviewItemState};
use charter_commands::{
    AnswerAccessReview, ChangeAccessReview, CloseAccessReview, Code, Command, Refusal, StartAccessReview,
    access_reviews::ReviewTerms,
};
use charter_events::{AccessReviewId, CorePermission, Hash, Scope, UserId};
use charter_http::views::access::reviews;
use charter_http_core::{
    body::{Body, NoBody, Patch},
    describe, filtered_page, names_of,
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    response::{ApiResponse, ApiResult},
};
use uuid::Uuid;

const VIEWS: [(&str, ItemView); 3] = [
    ("mine", ItemView::Mine),
    ("answerable", ItemView::Answerable),
    ("without_reviewer", ItemView::WithoutReviewer),
];
const STATES: [(&str, ReviewItemState); 6] = [
    ("open", ReviewItemState::Open),
    ("kept", ReviewItemState::Kept),
    ("revoked", ReviewItemState::Revoked),
    ("ended", ReviewItemState::Ended),
    ("unanswered", ReviewItemState::Unanswered),
    ("revoked_unanswered", ReviewItemState::RevokedUnanswered),
];
const KINDS: [(&str, ReviewItemKind); 3] = [
    ("grant", ReviewItemKind::Grant),
    ("membership", ReviewItemKind::Membership),
    ("eligibility", ReviewItemKind::Eligibility),
];

pub(crate) const STATE: Parameter =
    Parameter::one_of("state", &["open", "closed"], "Only those that are closed, or only the others");
pub(crate) const ITEM_VIEW: Parameter = Parameter::one_of(
    "view",
    names_of!(VIEWS, |(name, _)| name),
    "Only those that wait for the caller or have their answer, that they can answer, or that have no reviewer",
);
pub(crate) const ITEM_STATE: Parameter =
    Parameter::one_of("state", names_of!(STATES, |(name, _)| name), "Only items in this state");
pub(crate) const ITEM_KIND: Parameter =
    Parameter::one_of("kind", names_of!(KINDS, |(name, _)| name), "Only items of this kind");

filtered_page!(AccessReviewPage of dto::AccessReview as List_AccessReview);

/// Lists access reviews, newest first.
///
/// A caller sees those in which they can see an item, and with `core.audit.read` platform-wide all.
#[describe(operation_id = "list_access_reviews", tag = "access-reviews",
    responses((status = 200, description = "One page", body = AccessReviewPage)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<AccessReviewPage> {
    let page = request.page_from_query()?;
    let wants_closed = request.params.one_of(STATE)?.map(|state| state == "closed");
    let before: AccessReviewId = page.start.key.parse().unwrap_or(Uuid::max().into());
    let (ids, next) = {
        let found = request.policy.access_reviews().rev().filter(|it| {
            it.id() < before
                && wants_closed.is_none_or(|wanted| it.closed.is_some() == wanted)
                && views::reviewer(&request, it).sees_review()
        });
        page.take_page_by_key(found.map(|it| it.id()), ToString::to_string)
    };
    let items = views::reviews(&request, ids).await;
    let complete = request.has_core_permission_now(CorePermission::AuditRead);
    Ok(ApiResponse::ok(request.policy.version(), AccessReviewPage { items, next, complete }))
}

/// Returns an access review.
#[describe(operation_id = "get_access_review", tag = "access-reviews",
    params(("id" = String, Path, description = "Its id")),
    responses((status = 200, description = "The review", body = dto::AccessReview)))]
pub(crate) async fn get(request: AuthenticatedRequest) -> ApiResult<dto::AccessReview> {
    let id = visible_id(&request)?;
    Ok(ApiResponse::ok(request.policy.version(), to_response(&request, id).await?))
}

/// Lists the items of an access review.
///
/// A caller sees the grants, memberships and eligibilities that they read and manage, and after the close those of them
/// that they answered. With `core.audit.read` platform-wide they see all.
#[describe(operation_id = "list_access_review_items", tag = "access-reviews",
    params(("id" = String, Path, description = "The review's id")),
    responses((status = 200, description = "One page", body = dto::ReviewItemList)))]
pub(crate) async fn items(request: AuthenticatedRequest) -> ApiResult<dto::ReviewItemList> {
    let filter = ItemFilter {
        view: choice(&request, ITEM_VIEW, &VIEWS)?,
        state: choice(&request, ITEM_STATE, &STATES)?,
        kind: choice(&request, ITEM_KIND, &KINDS)?,
    };
    Ok(ApiResponse::ok(request.policy.version(), views::items(&request, path_id(&request)?, filter).await?))
}

/// Starts a review of the grants, memberships and eligibilities that a scope has now.
///
/// An administrator can, and the owner of a home within that home. A scope with more than 20,000 items is divided into
/// up to ten reviews, whose names end in "(part 1 of 2)" and so on. The response is the first of them.
#[describe(operation_id = "start_access_review", tag = "access-reviews",
    request_body(content = dto::AccessReviewCreate, example = json!({"name": "Autumn review", "scope": "folder:eu"})),
    responses((status = 201, description = "The review", body = dto::AccessReview)))]
pub(crate) async fn start(
    request: AuthenticatedRequest,
    body: Body<dto::AccessReviewCreate>,
) -> ApiResult<dto::AccessReview> {
    let new = body.value;
    // The command first checks whether the caller may start the review, and only then reports an unknown user.
    let reviewers: Vec<UserId> =
        new.reviewers.iter().map(|name| request.find_user(name).unwrap_or(UserId::UNKNOWN)).collect();
    let unknown = new.reviewers.iter().zip(&reviewers).find(|(_, user)| **user == UserId::UNKNOWN);
    let unknown_name = unknown.map(|(name, _)| name.clone()).unwrap_or_default();
    let command = StartAccessReview {
        name: new.name,
        scope: request.scope_ref(&new.scope, "scope", &RequiredPermission::None)?,
        due_at: new.due_at,
        only_scope: new.only_scope,
        only_changed: new.only_changed,
        revoke_unanswered: new.revoke_unanswered,
        terms: ReviewTerms { reviewers, without_memberships: new.without_memberships, repeats: new.repeats },
    };
    let submitted = request.submit(command, body.hash).await;
    let receipt = submitted.map_err(|problem| problem.naming("reviewers", "user", &unknown_name))?;
    let id = receipt.created.ok_or_else(Problem::internal)?.into();
    let created = to_response(&request.after_version(receipt.last).await?, id).await?;
    Ok(ApiResponse::created(receipt.last, format!("/api/v1/access-reviews/{id}"), created))
}

/// Extends an open access review, or changes whether it repeats.
///
/// An administrator can, and the owner who started the review. The evidence shows the change.
#[describe(operation_id = "change_access_review", tag = "access-reviews",
    params(("id" = String, Path, description = "Its id")),
    request_body(content = dto::AccessReviewChange, content_type = "application/merge-patch+json"),
    responses((status = 200, description = "The review", body = dto::AccessReview)))]
pub(crate) async fn change(
    request: AuthenticatedRequest,
    body: Patch<dto::AccessReviewChange>,
) -> ApiResult<dto::AccessReview> {
    let dto::AccessReviewChange { due_at, repeats } = body.value;
    submit(&request, ChangeAccessReview { review: path_id(&request)?, due_at, repeats }, body.hash).await
}

/// Keeps and revokes items of an access review.
///
/// For either, the caller needs what revoking the item needs, and it must not be their own access. Revocations take
/// effect at once.
#[describe(operation_id = "answer_access_review", tag = "access-reviews",
    params(("id" = String, Path, description = "The review's id")),
    request_body(content = dto::AccessReviewAnswers, example = json!({"keep": [1], "note": "Still on the team."})),
    responses((status = 200, description = "The review", body = dto::AccessReview)))]
pub(crate) async fn answer(
    request: AuthenticatedRequest,
    body: Body<dto::AccessReviewAnswers>,
) -> ApiResult<dto::AccessReview> {
    let dto::AccessReviewAnswers { keep, revoke, note } = body.value;
    let review = path_id(&request)?;
    let receipt =
        request.submit(AnswerAccessReview { review, keep, revoke: revoke.clone(), note }, body.hash).await?;
    let after = request.after_version(receipt.last).await?;
    // The caller of a repeated request may no longer see the items.
    let revoked = if receipt.repeated { Vec::new() } else { revoke };
    let warnings = reviews::warnings(&after, review, &revoked).await;
    Ok(ApiResponse::ok(receipt.last, dto::AccessReview { warnings, ..to_response(&after, review).await? }))
}

/// Closes an access review before its date.
///
/// An administrator can, and the owner who started the review. What has no answer stays, whatever the review says, and
/// is listed as unanswered.
#[describe(operation_id = "close_access_review", tag = "access-reviews",
    params(("id" = String, Path, description = "Its id")),
    responses((status = 200, description = "The review", body = dto::AccessReview)))]
pub(crate) async fn close(request: AuthenticatedRequest, body: NoBody) -> ApiResult<dto::AccessReview> {
    submit(&request, CloseAccessReview { review: path_id(&request)? }, body.hash).await
}

/// Returns the evidence of a closed access review.
///
/// It has every event of the review, with a proof that a signed checkpoint covers it, and names users only by id.
/// `charter review verify` checks it without a server. A review that is not closed is refused with `invalid_state`.
#[describe(operation_id = "get_access_review_evidence", tag = "access-reviews",
    params(("id" = String, Path, description = "The review's id")),
    responses((status = 200, description = "The evidence", body = dto::ReviewEvidence),
        (status = 409, description = "The review is not closed", body = dto::ProblemBody,
            content_type = "application/problem+json")))]
pub(crate) async fn evidence(request: AuthenticatedRequest) -> ApiResult<dto::ReviewEvidence> {
    request.require(CorePermission::AuditRead, Scope::Global)?;
    let review = request.policy.access_review(path_id(&request)?).ok_or_else(Problem::not_found)?;
    if review.closed.is_none() {
        return Err(Refusal::new(
            Code::InvalidState,
            "the evidence is available only after the review is closed",
        )
        .into());
    }
    Ok(ApiResponse::ok(request.policy.version(), views::evidence(&request, review).await?))
}

async fn submit(
    request: &AuthenticatedRequest,
    command: impl Into<Command>,
    body: Hash,
) -> ApiResult<dto::AccessReview> {
    let receipt = request.submit(command, body).await?;
    let after = request.after_version(receipt.last).await?;
    Ok(ApiResponse::ok(receipt.last, to_response(&after, path_id(request)?).await?))
}

async fn to_response(
    request: &AuthenticatedRequest,
    id: AccessReviewId,
) -> Result<dto::AccessReview, Problem> {
    let shown = views::reviews(request, vec![id]).await.pop().ok_or_else(Problem::internal)?;
    let review = request.policy.access_review(id).ok_or_else(Problem::internal)?;
    Ok(dto::AccessReview { unknown: views::unknown_spans(request, review).await?, ..shown })
}

fn path_id(request: &AuthenticatedRequest) -> Result<AccessReviewId, Problem> {
    request.path_param("id").parse().map_err(|_| Problem::not_found())
}

fn visible_id(request: &AuthenticatedRequest) -> Result<AccessReviewId, Problem> {
    let review = request.policy.access_review(path_id(request)?);
    let visible = review.filter(|it| views::reviewer(request, it).sees_review());
    visible.map(|it| it.id()).ok_or_else(Problem::not_found)
}

/// Reads a query parameter that names one of some values.
fn choice<T: Copy>(
    request: &AuthenticatedRequest,
    parameter: Parameter,
    values: &[(&'static str, T)],
) -> Result<Option<T>, Problem> {
    let chosen = request.params.one_of(parameter)?;
    Ok(values.iter().find(|(name, _)| Some(*name) == chosen).map(|(_, value)| *value))
}
