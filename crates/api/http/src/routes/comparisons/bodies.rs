//! The request and the response of a comparison.

use crate::routes::changes::{ChangeItem, ItemList};
use charter_api_types as dto;
use charter_commands::goals::comparison::Kind;
use charter_events::{ObjectType, Offset};
use charter_http_core::problem::Problem;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// One step of a comparison. Without `cursor`, the request begins a statement. With `cursor`, it has either `changes`
/// or `receipts`, and no other member.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ComparisonRequest {
    /// The container that the statement is about, as `<type>:<id or external id>`. The default is the integration's
    /// folder.
    #[schema(example = "folder:acme")]
    pub(super) container: Option<String>,
    /// The object types of which the statement has all that the container should hold.
    #[schema(value_type = Option<Vec<String>>, max_items = 100)]
    pub(super) types: Option<Vec<ObjectType>>,
    /// The other kinds of which the statement has all that the container should hold.
    #[schema(max_items = 100)]
    pub(super) kinds: Option<Vec<ComparedKind>>,
    /// Whether the differences are only reported. The default is to repair them.
    pub(super) dry_run: Option<bool>,
    /// Whether a statement without any item may have everything removed. The default is false.
    pub(super) allow_empty: Option<bool>,
    /// For how many seconds the application's transactions stay open at most. A repair that would give access leaves
    /// alone what changed in Charter in that time before the beginning. The default is 0.
    #[schema(maximum = 300)]
    pub(super) spare_seconds: Option<u32>,
    /// The type of the containers that the application compares separately. A statement about the integration's folder
    /// then leaves out what those containers hold.
    #[schema(value_type = Option<String>, example = "team")]
    pub(super) split_by: Option<ObjectType>,
    /// With this, the removal of a user or customer only shuts them out, and deletes them when they have been shut out
    /// for 30 days.
    pub(super) withhold: Option<Withhold>,
    /// The cursor of the previous response.
    pub(super) cursor: Option<String>,
    /// The next page of the statement: up to 1,000 items, each after what it names.
    #[schema(value_type = Option<Vec<ChangeItem>>, max_items = 1000)]
    pub(super) changes: Option<ItemList<ChangeItem>>,
    /// The receipts of all pages, in order. They end the statement.
    pub(super) receipts: Option<Vec<String>>,
}

/// The access that the application's tables don't state. It is taken from a user or customer who is shut out, and
/// returns only with a confirmation.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Withhold {
    /// Whether that includes the grants that allow.
    pub(super) grants: bool,
    /// Whether that includes memberships.
    pub(super) members: bool,
    /// It includes the ownership of objects, apart from objects of these types.
    #[schema(value_type = Vec<String>, max_items = 100)]
    pub(super) stated_owners: Vec<ObjectType>,
}

/// A kind of item of which a statement can have all. `group`, `member` and `role` include those of homes. `user`, and
/// groups and roles outside homes, count as the content of the integration's folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum ComparedKind {
    User,
    Group,
    Member,
    Role,
    Grant,
    Ceiling,
    Customer,
}

impl From<ComparedKind> for Kind {
    fn from(kind: ComparedKind) -> Self {
        match kind {
            ComparedKind::User => Self::User,
            ComparedKind::Group => Self::Group,
            ComparedKind::Member => Self::Member,
            ComparedKind::Role => Self::Role,
            ComparedKind::Grant => Self::Grant,
            ComparedKind::Ceiling => Self::Ceiling,
            ComparedKind::Customer => Self::Customer,
        }
    }
}

/// The result of one step of a comparison.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct ComparisonResponse {
    /// What the next request continues with. It is absent when the comparison is finished.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) cursor: Option<String>,
    /// After a page: the record of what the page stood for. Keep it for the end of the statement.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) receipt: Option<String>,
    /// At the beginning: the container that the statement is about, as `<type>:<external id>`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) container: Option<String>,
    /// After a page, with `split_by`: the containers of that type that hold a stated object whose `parent` differs.
    /// With the kind `user`, they include those in which a stated user has a grant or a group. The integration's folder
    /// stands for what lies in no such container.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) found_in: Vec<String>,
    /// Present if `spare_seconds` held back a repair. Finish the comparison, and compare again after this many
    /// milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) read_again_in_ms: Option<u64>,
    /// At the end: present if something that no item stood for was left alone, because it changed after the beginning.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) surplus_left: bool,
    /// The differences that this step found.
    pub(super) differences: Vec<MirrorDifference>,
    /// What the comparison had to leave out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) warnings: Vec<String>,
    /// The policy version from which the repairs hold, or that the step was compared with.
    #[schema(value_type = u64)]
    pub(super) policy_version: Offset,
}

/// Something that is not as a statement says.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct MirrorDifference {
    /// What a repair does.
    pub(super) outcome: dto::ItemOutcome,
    /// For an item of a page: its place in `changes`, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) item: Option<usize>,
    /// For something that only Charter has: the item that removes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<ChangeItem>)]
    pub(super) change: Option<Value>,
    /// The members of the item that differ.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) changed: Vec<String>,
    /// Why the difference stays. A dry run has only the code `stale` here, because it asks no guard.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) not_repaired: Option<NotRepaired>,
    /// Present if a removed member or user has more than one request could take from them. Compare again.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) unfinished: bool,
}

/// The reason why a difference stays.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct NotRepaired {
    /// The code of the refusal. It is `stale` if Charter's side has changed since the statement began.
    code: String,
    /// A description for people.
    detail: String,
}

impl From<Problem> for NotRepaired {
    fn from(problem: Problem) -> Self {
        Self { code: problem.code().to_owned(), detail: problem.detail().unwrap_or_default().to_owned() }
    }
}
