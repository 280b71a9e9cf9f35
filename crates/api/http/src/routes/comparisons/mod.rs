//! The route that compares an application's data with Charter's, and repairs the differences. `charter_commands` has
//! the comparison itself.

mod receipt;
mod sparing;
mod statement;
mod surplus_items;

pub(super) use statement::hash_at;
pub(super) use surplus_items::object_reference;

use super::changes::{Goals, PlannedGoal, in_item, named_in, to_outcome};
use charter_api_types::{self as dto, ChangeItem, ComparisonRequest, ComparisonResponse, MirrorDifference};
use charter_commands::{
    Code, RepairDifferences,
    goals::{
        CHANGES_MAX, Goal, ItemOutcome, ItemResult,
        comparison::{Comparison, Thing, changed_meanwhile},
    },
};
use charter_control::{Request, RequestMeta};
use charter_events::{Hash, Offset};
use charter_http_core::{
    body::Body,
    codes,
    config::DELETION_GRACE_MICROSECONDS,
    describe,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
};
use sparing::Sparing;
use statement::Statement;
use std::{
    collections::BTreeSet,
    sync::{Arc, OnceLock},
};
use surplus_items::SurplusItems;

/// Compares a container with what an application says it should hold, and repairs the differences.
///
/// Only an integration can call this, as itself and with an unlimited token. First begin a statement, and only then
/// read your database. Send its items in pages, each with the newest `cursor`. Then send the `receipts` of all pages,
/// and repeat that request while the response has a cursor. Only this last step removes what no item stood for.
///
/// Each difference is repaired separately. What has changed in Charter since the beginning is left alone. Every request
/// can be sent again, so `Idempotency-Key` has no effect.
#[describe(operation_id = "compare", tag = "objects",
    request_body(content = ComparisonRequest, example = json!({"kinds": ["member", "grant"], "dry_run": true})),
    responses((status = 200, description = "The differences of this step", body = ComparisonResponse)))]
pub(crate) async fn compare(
    request: AuthenticatedRequest,
    body: Body<ComparisonRequest>,
) -> ApiResult<ComparisonResponse> {
    if request.policy.integration_served_by(&request.caller).is_none() {
        return Err(AuthenticatedRequest::boundary_problem(
            "only an integration can compare its data with Charter's",
        ));
    }
    request.require_unlimited_token()?;
    let sent = &body.value;
    require_one_step(sent)?;
    let Some(cursor) = &sent.cursor else {
        let statement = Statement::begin(&request, sent).await?;
        let cursor = Some(statement.to_cursor(&request)?);
        let container = object_reference(&request, statement.container);
        let policy_version = request.policy.version();
        let response =
            ComparisonResponse { cursor, container, policy_version, ..ComparisonResponse::default() };
        return Ok(ApiResponse::ok(policy_version, response));
    };
    let statement = Statement::from_cursor(&request, cursor).await?;
    // Another server may have begun the statement, at a version that this server has yet to reach.
    let current = request.after_version(statement.since).await?;
    let step = Step { request: &request, current: &current, statement, body: body.hash };
    let response = match &sent.changes {
        Some(items) => step.page(items).await?,
        None => step.end(sent.receipts.as_deref().unwrap_or_default()).await?,
    };
    Ok(ApiResponse::ok(response.policy_version, response))
}

/// A member that would be ignored is refused: a `dry_run` on a later page must not end in a repair.
fn require_one_step(sent: &ComparisonRequest) -> Result<(), Problem> {
    let invalid = |member, detail| Err(Problem::invalid_member(codes::INVALID_VALUE, member, detail));
    let of_beginning = [
        ("container", sent.container.is_some()),
        ("types", sent.types.is_some()),
        ("kinds", sent.kinds.is_some()),
        ("dry_run", sent.dry_run.is_some()),
        ("allow_empty", sent.allow_empty.is_some()),
        ("spare_seconds", sent.spare_seconds.is_some()),
        ("split_by", sent.split_by.is_some()),
        ("withhold", sent.withhold.is_some()),
    ];
    let of_beginning = of_beginning.into_iter().find_map(|(member, is_sent)| is_sent.then_some(member));
    match (&sent.cursor, &sent.changes, &sent.receipts, of_beginning) {
        (None, None, None, _) | (Some(_), Some(_), None, None) | (Some(_), None, Some(_), None) => Ok(()),
        (None, ..) => {
            let detail = "is required: begin the comparison without items, before you read your database";
            Err(Problem::invalid_member(codes::MISSING_MEMBER, "cursor", detail))
        }
        (Some(_), _, _, Some(member)) => invalid(member, "is only for the request that begins a comparison"),
        (Some(_), _, _, None) => invalid("cursor", "needs either `changes` or `receipts`"),
    }
}

fn not_repaired(problem: &Problem) -> dto::NotRepaired {
    dto::NotRepaired {
        code: problem.code().to_owned(),
        detail: problem.detail().unwrap_or_default().to_owned(),
    }
}

/// A request that continues a statement.
struct Step<'a> {
    request: &'a AuthenticatedRequest,
    /// The same request with a policy that has reached the beginning of the statement. It has no headers.
    current: &'a AuthenticatedRequest,
    statement: Statement,
    body: Hash,
}

/// A difference, with the goal that repairs it.
struct Repair {
    difference: MirrorDifference,
    planned: PlannedGoal,
    /// Whether the item holds, and is sent again because an admission may clear it. Only its refusal is reported.
    is_restated: bool,
}

impl<'a> Step<'a> {
    fn comparison(&self) -> Result<Comparison<'a>, Problem> {
        let current = self.current;
        Ok(Comparison::new(&current.policy, &current.caller, self.statement.since, current.now)?)
    }

    async fn page(mut self, items: &[ChangeItem]) -> Result<ComparisonResponse, Problem> {
        let all_planned = Goals::plan(self.current, items).await?;
        let comparison = self.comparison()?;
        let mut sparing = Sparing::new(self.current, &self.statement, &comparison);
        let mut keys = Vec::with_capacity(items.len());
        let mut parts = BTreeSet::new();
        let mut repairs = Vec::new();
        let mut holding = Vec::new();
        let mut has_new_role = self.statement.has_new_role;
        for (index, (planned, item)) in all_planned.into_iter().zip(items).enumerate() {
            let planned = PlannedGoal { goal: self.statement.goal_for(planned.goal), ..planned };
            require_comparable(&planned.goal).map_err(|problem| in_item(problem, index, item))?;
            let finding = comparison.find(&planned.goal);
            keys.extend(finding.things.iter().filter_map(|thing| thing.key(&self.current.policy)));
            let asks_for_parts = match &planned.goal {
                Goal::User { .. } => self.statement.has_all_users(),
                Goal::Absent { removal, .. } => {
                    matches!(**removal, Goal::NoUser(_)) && self.statement.has_all_users()
                }
                _ => finding.changed.contains(&"parent"),
            };
            if let Some(split_by) = self.statement.split_by.as_ref().filter(|_| asks_for_parts) {
                parts.extend(comparison.parts_of(&finding, split_by));
            }
            if finding.outcome == ItemOutcome::Unchanged {
                holding.push((index, planned));
                continue;
            }
            let reason_to_leave = if finding.is_outdated {
                Some(changed_meanwhile())
            } else {
                sparing.spare_item(&planned.goal, &finding)
            };
            has_new_role |= matches!(planned.goal, Goal::Role(_)) && finding.outcome == ItemOutcome::Created;
            let foreseen_refusal = || {
                let of_role = comparison.unknown_role(&planned.goal).filter(|_| !has_new_role);
                of_role.or_else(|| comparison.unknown_permission(&planned.goal))
            };
            let refusal = reason_to_leave.or_else(|| self.statement.dry_run.then(foreseen_refusal).flatten());
            let difference = MirrorDifference {
                outcome: to_outcome(finding.outcome),
                item: Some(index),
                change: None,
                changed: finding.changed.iter().map(|member| (*member).to_owned()).collect(),
                not_repaired: refusal.map(|refusal| not_repaired(&named_in(refusal.into(), item))),
                unfinished: false,
            };
            repairs.push(Repair { difference, planned, is_restated: false });
        }
        let attempted = repairs.iter().filter(|repair| repair.difference.not_repaired.is_none());
        let admitted: BTreeSet<_> =
            attempted.flat_map(|it| comparison.admitted_by(&it.planned.goal)).collect();
        let cleared = holding.into_iter().filter(|(_, planned)| planned.goal.gives_to_any_of(&admitted));
        repairs.extend(cleared.map(|(index, planned)| Repair::restating(index, planned)));
        let thing_count = keys.len();
        let receipt = receipt::write(keys);
        self.statement.has_new_role = has_new_role;
        self.statement.add_page(items.len(), thing_count, &receipt)?;
        let cursor = Some(self.statement.to_cursor(self.current)?);
        Ok(ComparisonResponse {
            cursor,
            receipt: Some(receipt),
            found_in: parts.into_iter().filter_map(|it| object_reference(self.current, it)).collect(),
            read_again_in_ms: sparing.read_again_in_ms(self.current.now),
            ..self.carry_out(repairs, items).await?
        })
    }

    async fn end(self, receipts: &[String]) -> Result<ComparisonResponse, Problem> {
        let current = self.current;
        self.statement.require_all_receipts(receipts)?;
        let stated = receipt::read(receipts).ok_or_else(Problem::internal)?;
        let complete = self.statement.completeness(current)?;
        let comparison = self.comparison()?;
        let mut sparing = Sparing::new(current, &self.statement, &comparison);
        let erase_at = current.now.saturating_add_micros(DELETION_GRACE_MICROSECONDS);
        let removal_of =
            |thing: Thing| Some(self.statement.goal_for(thing.removal(&current.policy, erase_at)?));
        let is_shut_out = |thing: Thing| {
            self.statement.withholds()
                && removal_of(thing).is_some_and(|goal| {
                    matches!(goal, Goal::Absent { .. })
                        && comparison.find(&goal).outcome == ItemOutcome::Unchanged
                })
        };
        let mut surplus_left = false;
        let mut surplus: Vec<_> = comparison
            .surplus(&complete, &stated, self.statement.last_surplus())
            .filter(|(_, thing)| !is_shut_out(*thing))
            .filter(|(_, thing)| {
                let is_new = comparison.holds_anything_new(*thing);
                surplus_left |= is_new;
                !is_new && !sparing.spare_surplus(*thing)
            })
            .take(CHANGES_MAX + 1)
            .collect();
        let read_again_in_ms = sparing.read_again_in_ms(current.now);
        let has_surplus = !surplus.is_empty() || read_again_in_ms.is_some();
        if self.statement.item_count == 0 && !self.statement.allow_empty && has_surplus {
            let detail = "the statement has no items, so everything of its kinds would be removed. If the container \
                          should be empty, begin the comparison with `allow_empty`";
            return Err(Problem::new(Code::Empty, detail));
        }
        let has_more = surplus.len() > CHANGES_MAX;
        surplus.truncate(CHANGES_MAX);
        let rest = surplus.last().filter(|_| has_more).map(|(last, _)| self.statement.after_surplus(*last));
        let cursor = rest.map(|statement| statement.to_cursor(current)).transpose()?;

        let things: Vec<Thing> = surplus.into_iter().map(|(_, thing)| thing).collect();
        let names = SurplusItems::new(current, &things).await;
        let mut repairs = Vec::new();
        let mut warnings = Vec::new();
        for thing in things {
            match (thing, names.item(thing), removal_of(thing)) {
                (_, Some(change), Some(goal)) => repairs.push(Repair::of_surplus(change, goal)),
                (Thing::User(user), ..) => {
                    warnings.push(format!(
                        "the user {user} has no external id, so the comparison leaves them out"
                    ));
                }
                _ => return Err(Problem::internal()),
            }
        }
        Ok(ComparisonResponse {
            cursor,
            warnings,
            surplus_left,
            read_again_in_ms,
            ..self.carry_out(repairs, &[]).await?
        })
    }

    /// Repairs the differences, unless the statement is a dry run. `items` are those of the page.
    async fn carry_out(
        &self,
        repairs: Vec<Repair>,
        items: &[ChangeItem],
    ) -> Result<ComparisonResponse, Problem> {
        let mut differences = Vec::with_capacity(repairs.len());
        let mut planned = Vec::new();
        let mut restated = BTreeSet::new();
        for repair in repairs {
            restated.extend(repair.difference.item.filter(|_| repair.is_restated));
            if !self.statement.dry_run && repair.difference.not_repaired.is_none() {
                planned.push(repair.planned);
            }
            differences.push(repair.difference);
        }
        let mut policy_version = self.current.policy.version();
        if !planned.is_empty() {
            let repaired = self.submit(planned).await?;
            policy_version = repaired.version;
            let attempted = differences.iter_mut().filter(|difference| difference.not_repaired.is_none());
            for (difference, result) in attempted.zip(repaired.results) {
                difference.unfinished = result.is_unfinished;
                let Some(refusal) = result.refusal else { continue };
                let problem = Problem::from(*refusal);
                let item = difference.item.and_then(|index| items.get(index));
                let named = match item {
                    Some(item) => named_in(problem, item),
                    None => problem,
                };
                difference.not_repaired = Some(not_repaired(&named));
            }
        }
        differences
            .retain(|it| it.not_repaired.is_some() || it.item.is_none_or(|item| !restated.contains(&item)));
        Ok(ComparisonResponse { differences, policy_version, ..ComparisonResponse::default() })
    }

    async fn submit(&self, planned: Vec<PlannedGoal>) -> Result<Repaired, Problem> {
        let request = self.request;
        let (items, keys): (Vec<_>, Vec<_>) = planned.into_iter().map(|it| (it.goal, it.key)).unzip();
        let command = RepairDifferences { since: self.statement.since, items }.into();
        let results = Arc::new(OnceLock::new());
        let meta = request.begin_command(self.body).await?;
        let meta = RequestMeta {
            if_match: None,
            idempotency: None,
            item_results: Some(Arc::clone(&results)),
            ..meta
        };
        let secrets = keys.into_iter().flatten().collect();
        let receipt = request
            .app
            .control
            .submit(Request { secrets, ..Request::new(request.caller.clone(), command, meta) })
            .await?;
        let results = results.get().cloned().ok_or_else(Problem::internal)?;
        super::changes::note_rehires(request, &results).await;
        Ok(Repaired { version: receipt.last, results })
    }
}

struct Repaired {
    version: Offset,
    results: Vec<ItemResult>,
}

impl Repair {
    fn of_surplus(change: ChangeItem, goal: Goal) -> Self {
        let difference = MirrorDifference {
            outcome: dto::ItemOutcome::Removed,
            item: None,
            change: Some(change),
            changed: Vec::new(),
            not_repaired: None,
            unfinished: false,
        };
        Self { difference, planned: PlannedGoal { goal, key: None }, is_restated: false }
    }

    const fn restating(index: usize, planned: PlannedGoal) -> Self {
        let difference = MirrorDifference {
            outcome: dto::ItemOutcome::Changed,
            item: Some(index),
            change: None,
            changed: Vec::new(),
            not_repaired: None,
            unfinished: false,
        };
        Self { difference, planned, is_restated: true }
    }
}

/// A statement says what holds. An item that describes a single act has no place in it.
fn require_comparable(goal: &Goal) -> Result<(), Problem> {
    let invalid = |member, detail| Err(Problem::invalid_member(codes::INVALID_VALUE, member, detail));
    match goal {
        Goal::Leaver(_) => {
            invalid("leaver", "can't be compared: leave out what the user should no longer have")
        }
        Goal::Customer(customer) if customer.first_administrator.is_some() => {
            invalid("administrator", "can't be compared: state a `member` item and an `access` item instead")
        }
        _ => Ok(()),
    }
}
