//! Evaluates one or several requests with the rules of `/check`. Where `/check` would return an error, the decision is
//! `false`, for a single request and in a batch.

use crate::{
    access_requests::Access,
    codes::{self, Code},
};
use crate::{
    dto::{
        ByParent, Decision, DecisionContext, Entity, EvaluationRequest, Evaluations, EvaluationsRequest,
        Item, Options, OtherParent, Reason, Semantic,
    },
    names,
};
use charter_events::{ObjectReference, PermissionKey, Scope, UserId};
use charter_http_core::{
    body::from_json_value,
    problem::Problem,
    request_context::AuthenticatedRequest,
    views::{self, Checked, StatedRow},
};
use serde_json::{Map, Value};

/// The most evaluations in one request.
const EVALUATIONS_MAX: usize = 1_000;
/// The member of the context that requests the reason of a decision.
const EXPLAIN: &str = "explain";

/// Evaluates a request with the policy, as far as the caller may know the result.
pub(crate) fn evaluate(request: &AuthenticatedRequest, question: &EvaluationRequest) -> Decision {
    let explain = wants_explanation(question.context.as_ref());
    match evaluate_question(request, question) {
        Ok((key, checked)) => {
            let decision = checked.decision.allowed();
            let context = if explain {
                Some(Reason::Evaluated(decision_context(request, &checked)))
            } else if checked.is_unregistered {
                Some(Reason::ByParent(ByParent { unregistered: true }))
            } else if checked.parent_differs {
                Some(Reason::OtherParent(OtherParent { parent_differs: true }))
            } else if decision || checked.in_parent.is_some() {
                None
            } else {
                how_to_ask(request, key, &checked)
            };
            Decision { decision, context }
        }
        Err(problem) => Decision::failed(problem, explain),
    }
}

fn how_to_ask(request: &AuthenticatedRequest, key: PermissionKey, checked: &Checked) -> Option<Reason> {
    let asked = Access {
        user: checked.subject.user.unwrap_or(UserId::UNKNOWN),
        key,
        object: checked.scope.object()?,
    };
    asked.hint(request).map(|access_request| Reason::Requestable { access_request })
}

impl Decision {
    /// Denies a request that can't be evaluated.
    pub(crate) fn failed(problem: Problem, explain: bool) -> Self {
        Self { decision: false, context: explain.then(|| Reason::Failed { error: problem.into() }) }
    }
}

/// Returns whether the context requests the reason of the decision.
pub(crate) fn wants_explanation(context: Option<&Map<String, Value>>) -> bool {
    context.and_then(|context| context.get(EXPLAIN)) == Some(&Value::Bool(true))
}

fn evaluate_question(
    request: &AuthenticatedRequest,
    question: &EvaluationRequest,
) -> Result<(PermissionKey, Checked), Problem> {
    let EvaluationRequest { subject, action, resource, .. } = question;
    if !names::is_user(&request.app.config, &subject.kind) {
        return Err(Problem::no_such("subject type", &subject.kind).with_field("subject"));
    }
    let key = names::permission(request, &resource.kind, &action.name).ok_or_else(unknown_action)?;
    views::require_for_objects(request, &key, "action")?;
    let questions = views::Questions::about(request, Some(&subject.id));
    let parent = resource.parent();
    let row = StatedRow { parent: parent.as_deref(), private: privacy_of(resource)? };
    let object = ObjectReference { object_type: &resource.kind, name: &resource.id };
    if let Some(checked) = questions.evaluate_row(&key, object, row).map_err(in_resource)? {
        return Ok((key, checked));
    }
    let found = request.resolve_object_of(&resource.kind, &resource.id);
    let name = || format!("{}:{}", resource.kind, resource.id);
    let object = found.ok_or_else(|| Problem::no_such("object", &name()).with_field("resource"))?;
    questions
        .evaluate_on_object(&key, object, "resource")
        .map_err(|problem| problem.naming("resource", "object", &name()))
        .map(|(subject, decision)| (key, Checked::new(subject, Scope::Object(object), decision)))
}

/// A text such as `"true"` is refused, because to ignore it would treat a private row as open.
fn privacy_of(resource: &Entity) -> Result<Option<bool>, Problem> {
    let not_boolean =
        || Problem::invalid_member(codes::INVALID_VALUE, "resource.properties.private", "must be a boolean");
    resource.private().map(|value| value.as_bool().ok_or_else(not_boolean)).transpose()
}

/// Gives the field of a problem the name that it has in an evaluation.
fn in_resource(problem: Problem) -> Problem {
    match problem.field() {
        Some("object") => problem.with_field("resource"),
        Some("parent") => problem.with_field("resource.properties.parent"),
        Some("private") => problem.with_field("resource.properties.private"),
        _ => problem,
    }
}

fn unknown_action() -> Problem {
    let detail = "the catalog has no such permission, and the resource's type has no such alias";
    Problem::invalid_member(Code::UnknownPermission, "action", detail)
}

fn decision_context(request: &AuthenticatedRequest, checked: &Checked) -> DecisionContext {
    let decision = views::decision(request, &checked.decision);
    DecisionContext {
        because: decision.reason_code,
        scope: decision.scope,
        subject: decision.subject,
        grants: decision.grants,
        policy_version: decision.policy_version,
        at: decision.at,
        unregistered: checked.is_unregistered,
        parent_differs: checked.parent_differs,
    }
}

/// Evaluates several requests in order. The requested semantic can end the evaluation at the first permit or deny.
///
/// # Errors
/// 400 if there are too many, or if a request without `evaluations` is incomplete.
pub(crate) fn evaluate_all(
    evaluate: &impl Fn(&EvaluationRequest) -> Decision,
    request: EvaluationsRequest,
) -> Result<Evaluations, Problem> {
    let EvaluationsRequest { subject, action, resource, context, evaluations, options } = request;
    let defaults = Item { subject, action, resource, context };
    let items = evaluations.unwrap_or_default();
    if items.is_empty() {
        return Ok(Evaluations::One(evaluate(&defaults.into_request()?)));
    }
    if items.len() > EVALUATIONS_MAX {
        let detail = format!("one request can have at most {EVALUATIONS_MAX} evaluations");
        return Err(Problem::invalid_member(Code::LimitExceeded, "evaluations", detail).into_bad_request());
    }
    let Options { evaluations_semantic: semantic } = options.unwrap_or_default();
    let mut decisions = Vec::with_capacity(items.len());
    for item in items {
        let decision = evaluate_item(evaluate, &defaults, item);
        let is_final = match semantic {
            Semantic::ExecuteAll => false,
            Semantic::DenyOnFirstDeny => !decision.decision,
            Semantic::PermitOnFirstPermit => decision.decision,
        };
        decisions.push(decision);
        if is_final {
            break;
        }
    }
    Ok(Evaluations::Several { evaluations: decisions })
}

/// Evaluates one item of a batch. An invalid or incomplete item is denied.
fn evaluate_item(
    evaluate: &impl Fn(&EvaluationRequest) -> Decision,
    defaults: &Item,
    item: Map<String, Value>,
) -> Decision {
    let context = item.get("context").filter(|context| !context.is_null());
    let explain = match context {
        Some(context) => wants_explanation(context.as_object()),
        None => wants_explanation(defaults.context.as_ref()),
    };
    let parsed = from_json_value::<Item>(&Value::Object(item))
        .and_then(|item| item.with_defaults(defaults).into_request());
    match parsed {
        Ok(question) => evaluate(&question),
        Err(problem) => Decision::failed(problem, explain),
    }
}

impl Item {
    /// Fills absent members from the members beside `evaluations`.
    fn with_defaults(self, defaults: &Self) -> Self {
        Self {
            subject: self.subject.or_else(|| defaults.subject.clone()),
            action: self.action.or_else(|| defaults.action.clone()),
            resource: self.resource.or_else(|| defaults.resource.clone()),
            context: self.context.or_else(|| defaults.context.clone()),
        }
    }

    /// Converts a complete item to a request.
    ///
    /// # Errors
    /// 400 with the name of a missing member.
    fn into_request(self) -> Result<EvaluationRequest, Problem> {
        let missing =
            |member: &str| Problem::invalid_member(codes::MISSING_MEMBER, member, "this member is required");
        let entity = |found: Option<Entity>, member| found.ok_or_else(|| missing(member).into_bad_request());
        Ok(EvaluationRequest {
            subject: entity(self.subject, "subject")?,
            action: self.action.ok_or_else(|| missing("action").into_bad_request())?,
            resource: entity(self.resource, "resource")?,
            context: self.context,
        })
    }
}
