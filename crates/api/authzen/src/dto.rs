//! The request and response bodies of the AuthZEN routes. Requests ignore unknown members. An optional member may be
//! null, except for `subject`, `action`, `resource` and `evaluations`: there null is an error and does not count as
//! absent.

use charter_api_types::{DecisionReason, ScopeRef, SubjectKind, required};
use charter_events::{GrantId, Offset, Timestamp};
use charter_http_core::problem::Problem;
use serde::{
    Deserialize, Deserializer, Serialize,
    de::{Error, Unexpected},
};
use serde_json::{Map, Value};
use utoipa::ToSchema;

/// A subject or a resource.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenEntity, example = json!({"type": "server", "id": "s1"}))]
pub struct Entity {
    /// The type. For a subject it is `user`, or another name that the server is configured with. For a resource it is
    /// an object type.
    #[serde(rename = "type")]
    pub(crate) kind: String,
    /// The id. A user can also be named by username or external id, an object by external id.
    pub(crate) id: String,
    /// In an evaluation, a resource's `parent` names the container that holds it, as `"project:7"` or with `type` and
    /// `id`. With a parent, the boolean `private` must say whether the resource is private, which means that it has
    /// nothing from the containers above it. Other properties are ignored.
    #[serde(default)]
    properties: Option<Map<String, Value>>,
}

impl Entity {
    /// Returns the property `parent` as `type:id`. A value of another form is ignored like any other property.
    pub(crate) fn parent(&self) -> Option<String> {
        let parent = self.properties.as_ref()?.get("parent")?;
        if let Some(reference) = parent.as_str() {
            return Some(reference.to_owned());
        }
        let kind = parent.get("type")?.as_str().filter(|kind| !kind.contains(':'))?;
        Some(format!("{kind}:{}", parent.get("id")?.as_str()?))
    }

    /// Returns the property `private`, unless it is absent or null.
    pub(crate) fn private(&self) -> Option<&Value> {
        self.properties.as_ref()?.get("private").filter(|value| !value.is_null())
    }
}

/// The type of the subjects or resources to search for. An `id` is ignored.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenQueryEntity, example = json!({"type": "user"}))]
pub struct QueryEntity {
    /// The type to search for.
    #[serde(rename = "type")]
    pub(crate) kind: String,
    /// Accepted and ignored.
    #[serde(default)]
    properties: Option<Map<String, Value>>,
}

/// The action that the subject wants to perform.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenAction, example = json!({"name": "view"}))]
pub struct Action {
    /// The permission key, or an alias of it from the catalog entry of the resource's type.
    pub(crate) name: String,
    /// Accepted and ignored.
    #[serde(default)]
    properties: Option<Map<String, Value>>,
}

/// An evaluation: may the subject perform the action on the resource?
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenEvaluationRequest, example = json!({
    "subject": {"type": "user", "id": "alice"}, "action": {"name": "view"},
    "resource": {"type": "server", "id": "s1"}
}))]
pub struct EvaluationRequest {
    /// The subject: a user.
    pub(crate) subject: Entity,
    /// The action.
    pub(crate) action: Action,
    /// The resource: an object.
    pub(crate) resource: Entity,
    /// With `"explain": true`, the response contains the reason. Other members are ignored.
    #[serde(default)]
    pub(crate) context: Option<Map<String, Value>>,
}

/// Several evaluations. `subject`, `action`, `resource` and `context` are the defaults for evaluations without their
/// own. If `evaluations` is absent or empty, they are a single evaluation.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenEvaluationsRequest, example = json!({
    "subject": {"type": "user", "id": "alice"}, "action": {"name": "view"},
    "evaluations": [{"resource": {"type": "server", "id": "s1"}}, {"resource": {"type": "server", "id": "s2"}}]
}))]
pub struct EvaluationsRequest {
    /// The default subject.
    #[serde(default, deserialize_with = "required")]
    #[schema(nullable = false)]
    pub(crate) subject: Option<Entity>,
    /// The default action.
    #[serde(default, deserialize_with = "required")]
    #[schema(nullable = false)]
    pub(crate) action: Option<Action>,
    /// The default resource.
    #[serde(default, deserialize_with = "required")]
    #[schema(nullable = false)]
    pub(crate) resource: Option<Entity>,
    /// The default context.
    #[serde(default)]
    pub(crate) context: Option<Map<String, Value>>,
    /// The evaluations, at most 1,000. Each is an object with `subject`, `action`, `resource` and `context`; members
    /// with a default can be left out. The decision of an invalid evaluation is `false`.
    #[serde(default, deserialize_with = "json_objects")]
    #[schema(nullable = false, max_items = 1000)]
    pub(crate) evaluations: Option<Vec<Map<String, Value>>>,
    /// How the evaluations are processed.
    #[serde(default)]
    pub(crate) options: Option<Options>,
}

/// One item of `evaluations`. Absent members come from the members beside `evaluations`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Item {
    #[serde(default, deserialize_with = "required")]
    pub(crate) subject: Option<Entity>,
    #[serde(default, deserialize_with = "required")]
    pub(crate) action: Option<Action>,
    #[serde(default, deserialize_with = "required")]
    pub(crate) resource: Option<Entity>,
    #[serde(default)]
    pub(crate) context: Option<Map<String, Value>>,
}

/// How several evaluations are processed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenOptions)]
pub struct Options {
    /// Which evaluations are processed.
    #[serde(default)]
    pub(crate) evaluations_semantic: Semantic,
}

/// Which of several evaluations are processed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = AuthzenSemantic)]
pub enum Semantic {
    /// All evaluations.
    #[default]
    ExecuteAll,
    /// The evaluations up to the first decision that is `false`.
    DenyOnFirstDeny,
    /// The evaluations up to the first decision that is `true`.
    PermitOnFirstPermit,
}

/// The decision of an evaluation.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = AuthzenDecision, example = json!({"decision": true}))]
pub struct Decision {
    /// Whether the subject may perform the action on the resource.
    pub(crate) decision: bool,
    /// The reason. Present if the context of the evaluation has `"explain": true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) context: Option<Reason>,
}

/// The reason for a decision: what decided, or the error because of which the decision is `false`.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = AuthzenReason)]
pub enum Reason {
    /// The subject can ask for the access.
    Requestable {
        /// What the request has to repeat.
        access_request: RequestHint,
    },
    /// The evaluation was decided.
    Evaluated(DecisionContext),
    /// The evaluation failed.
    Failed {
        /// The error.
        error: EvaluationError,
    },
    /// The evaluation was decided by the resource's parent, and no reason was requested.
    ByParent(ByParent),
    /// The stated parent is not the resource's parent, and no reason was requested.
    OtherParent(OtherParent),
}

/// Says that Charter has the resource in another parent than the stated parent, which can only take access away.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AuthzenOtherParent)]
pub struct OtherParent {
    /// Always `true`.
    pub(crate) parent_differs: bool,
}

/// Says that the decision is that for a resource without grants in the stated parent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AuthzenByParent)]
pub struct ByParent {
    /// Always `true`: Charter does not know the resource.
    pub(crate) unregistered: bool,
}

/// What decided an evaluation.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = AuthzenDecisionContext)]
pub struct DecisionContext {
    /// The reason for the decision.
    pub(crate) because: DecisionReason,
    /// The scope of the deciding grants.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) scope: Option<ScopeRef>,
    /// Whether the deciding grants are for the user or for a group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) subject: Option<SubjectKind>,
    /// The ids of the grants that decide.
    #[schema(value_type = Vec<Uuid>)]
    pub(crate) grants: Vec<GrantId>,
    /// The policy version that was evaluated.
    #[schema(value_type = u64)]
    pub(crate) policy_version: Offset,
    /// The time at which the policy was evaluated.
    #[schema(value_type = String, format = DateTime)]
    pub(crate) at: Timestamp,
    /// Present if Charter does not know the resource, and decided by its parent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) unregistered: bool,
    /// Present if Charter has the resource in another parent than the stated parent.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) parent_differs: bool,
}

/// The error of an evaluation, with the members of the API's other errors.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = AuthzenError)]
pub struct EvaluationError {
    /// The HTTP status that the evaluation would have in a request of its own.
    pub(crate) status: u16,
    /// The error code. It is stable, so programs can rely on it.
    pub(crate) code: String,
    /// What went wrong, as text for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) message: Option<String>,
    /// The member that the error is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) field: Option<String>,
}

/// The decisions of several evaluations, or the decision of a single one.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = AuthzenEvaluations)]
pub enum Evaluations {
    /// The decisions of several evaluations.
    Several {
        /// The decisions, in the order of the evaluations. Evaluations that were not processed are left out at the end.
        evaluations: Vec<Decision>,
    },
    /// The decision of a single evaluation.
    One(Decision),
}

/// A search for the subjects that may perform an action on a resource.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenSubjectSearch, example = json!({
    "subject": {"type": "user"}, "action": {"name": "view"}, "resource": {"type": "server", "id": "s1"}
}))]
pub struct SubjectSearch {
    /// The type of the subjects.
    pub(crate) subject: QueryEntity,
    /// The action.
    pub(crate) action: Action,
    /// The resource: an object.
    pub(crate) resource: Entity,
    /// Accepted and ignored.
    #[serde(default)]
    context: Option<Map<String, Value>>,
    /// The page to return.
    #[serde(default)]
    pub(crate) page: Option<RequestedPage>,
}

/// A search for the resources of a type on which a subject may perform an action.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenResourceSearch, example = json!({
    "subject": {"type": "user", "id": "alice"}, "action": {"name": "view"}, "resource": {"type": "server"}
}))]
pub struct ResourceSearch {
    /// The subject: a user.
    pub(crate) subject: Entity,
    /// The action.
    pub(crate) action: Action,
    /// The type of the resources.
    pub(crate) resource: QueryEntity,
    /// Accepted and ignored.
    #[serde(default)]
    context: Option<Map<String, Value>>,
    /// The page to return.
    #[serde(default)]
    pub(crate) page: Option<RequestedPage>,
}

/// A search for the actions that a subject may perform on a resource.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, ToSchema)]
#[schema(as = AuthzenActionSearch, example = json!({
    "subject": {"type": "user", "id": "alice"}, "resource": {"type": "server", "id": "s1"}
}))]
pub struct ActionSearch {
    /// The subject: a user.
    pub(crate) subject: Entity,
    /// The resource: an object.
    pub(crate) resource: Entity,
    /// Accepted and ignored.
    #[serde(default)]
    context: Option<Map<String, Value>>,
    /// The page to return.
    #[serde(default)]
    pub(crate) page: Option<RequestedPage>,
}

/// The page of the results to return.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[schema(as = AuthzenPageRequest)]
pub struct RequestedPage {
    /// The `next_token` of the previous page. It is valid for the same search by the same caller.
    #[serde(default)]
    pub(crate) token: Option<String>,
    /// The most results on a page, up to 500. The default is 100.
    #[serde(default)]
    #[schema(format = "uint64")]
    pub(crate) limit: Option<u64>,
}

/// One page of the results of a search.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = AuthzenFound)]
pub struct SearchResults<T> {
    /// The position of the next page.
    pub(crate) page: ResponsePage,
    /// The results on this page.
    pub(crate) results: Vec<T>,
    /// Present if results were left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(crate) context: Option<SearchContext>,
}

/// What a page of results leaves out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = AuthzenSearchContext)]
pub struct SearchContext {
    /// `false`: resources were left out, because the caller may not read the access of others there.
    pub(crate) complete: bool,
}

/// The position of the next page of results.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, ToSchema)]
#[schema(as = AuthzenPage)]
pub struct ResponsePage {
    /// The token of the next page, to be sent as `page.token`. Empty on the last page.
    pub(crate) next_token: String,
}

/// A subject or resource in the results of a search.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = AuthzenFoundEntity, example = json!({"type": "server", "id": "s1"}))]
pub struct FoundEntity {
    /// The type, as in the request.
    #[serde(rename = "type")]
    pub(crate) kind: String,
    /// The external id of the user or object. Without one, the username of the user or the id of the object.
    pub(crate) id: String,
}

/// An action in the results of a search.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = AuthzenFoundAction, example = json!({"name": "view"}))]
pub struct FoundAction {
    /// An alias of the permission for the resource's type. Without one, the permission key.
    pub(crate) name: String,
}

/// The URLs of the AuthZEN API (`/.well-known/authzen-configuration`).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = AuthzenConfiguration)]
pub struct Configuration {
    /// The public base URL of the server.
    pub(crate) policy_decision_point: String,
    /// The URL for a single evaluation.
    pub(crate) access_evaluation_endpoint: String,
    /// The URL for several evaluations.
    pub(crate) access_evaluations_endpoint: String,
    /// The URL for a search for subjects.
    pub(crate) search_subject_endpoint: String,
    /// The resource: an object.
    pub(crate) search_resource_endpoint: String,
    /// The URL for a search for actions.
    pub(crate) search_action_endpoint: String,
    /// Where denied access can be requested.
    pub(crate) access_request_endpoint: String,
    /// The profiles that are offered.
    pub(crate) capabilities: Vec<&'static str>,
}

/// Reads a list of JSON objects, whose members are parsed later, one by one. Null is an error.
fn json_objects<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Vec<Map<String, Value>>>, D::Error> {
    let items = Vec::<Value>::deserialize(deserializer)?.into_iter().map(|item| match item {
        Value::Object(members) => Ok(members),
        _ => Err(D::Error::invalid_type(Unexpected::Other("something else"), &"objects")),
    });
    items.collect::<Result<_, _>>().map(Some)
}

/// Says that denied access can be requested.
#[derive(Debug, Clone, PartialEq, Serialize, ToSchema)]
#[schema(as = AuthzenRequestHint)]
pub struct RequestHint {
    /// Until when.
    #[schema(value_type = String, format = DateTime)]
    pub(crate) expires_at: Timestamp,
    /// What binds the request to this denial.
    pub(crate) binding_token: String,
}

impl From<Problem> for EvaluationError {
    fn from(problem: Problem) -> Self {
        let problem = problem.into_bad_request();
        Self {
            status: problem.status().as_u16(),
            code: problem.code().to_owned(),
            message: problem.detail().map(str::to_owned),
            field: problem.field().map(str::to_owned),
        }
    }
}
