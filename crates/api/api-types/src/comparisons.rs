//! Comparing a container with what an application says that it should hold.

use crate::{
    change_items::ChangeItem, common::is_false, goals::ItemOutcome, item_list::optional_counted_items,
};
use charter_events::{ObjectType, Offset};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One step of a comparison. Without `cursor`, the request begins a statement. With `cursor`, it has either `changes`
/// or `receipts`, and no other member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ComparisonRequest {
    /// The container that the statement is about, as `<type>:<id or external id>`. The default is the integration's
    /// folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "folder:acme")]
    pub container: Option<String>,
    /// The object types of which the statement has all that the container should hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<String>>, max_items = 100)]
    pub types: Option<Vec<ObjectType>>,
    /// The other kinds of which the statement has all that the container should hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_items = 100)]
    pub kinds: Option<Vec<ComparedKind>>,
    /// Whether the differences are only reported. The default is to repair them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dry_run: Option<bool>,
    /// Whether a statement without any item may have everything removed. The default is false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allow_empty: Option<bool>,
    /// For how many seconds the application's transactions stay open at most. A repair that would give access leaves
    /// alone what changed in Charter in that time before the beginning. The default is 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 300)]
    pub spare_seconds: Option<u32>,
    /// The type of the containers that the application compares separately. A statement about the integration's folder
    /// then leaves out what those containers hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "team")]
    pub split_by: Option<ObjectType>,
    /// With this, the removal of a user or customer only shuts them out, and deletes them when they have been shut out
    /// for 30 days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withhold: Option<Withhold>,
    /// The cursor of the previous response.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
    /// The next page of the statement: up to 1,000 items, each after what it names.
    #[serde(default, deserialize_with = "optional_counted_items", skip_serializing_if = "Option::is_none")]
    #[schema(max_items = 1000)]
    pub changes: Option<Vec<ChangeItem>>,
    /// The receipts of all pages, in order. They end the statement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipts: Option<Vec<String>>,
}

/// The access that the application's tables don't state. It is taken from a user or customer who is shut out, and
/// returns only with a confirmation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Withhold {
    /// Whether that includes the grants that allow.
    pub grants: bool,
    /// Whether that includes memberships.
    pub members: bool,
    /// It includes the ownership of objects, apart from objects of these types.
    #[schema(value_type = Vec<String>, max_items = 100)]
    pub stated_owners: Vec<ObjectType>,
}

/// A kind of item of which a statement can have all. `group`, `member` and `role` include those of homes. `user`, and
/// groups and roles outside homes, count as the content of the integration's folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "the variants are the members of `ChangeItem` with the same names")]
pub enum ComparedKind {
    User,
    Group,
    Member,
    Role,
    Grant,
    Ceiling,
    Customer,
}

/// The result of one step of a comparison.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ComparisonResponse {
    /// What the next request continues with. It is absent when the comparison is finished.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
    /// After a page: the record of what the page stood for. Keep it for the end of the statement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub receipt: Option<String>,
    /// At the beginning: the container that the statement is about, as `<type>:<external id>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub container: Option<String>,
    /// After a page, with `split_by`: the containers of that type that hold a stated object whose `parent` differs.
    /// With the kind `user`, they include those in which a stated user has a grant or a group. The integration's folder
    /// stands for what lies in no such container.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found_in: Vec<String>,
    /// Present if `spare_seconds` held back a repair. Finish the comparison, and compare again after this many
    /// milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read_again_in_ms: Option<u64>,
    /// At the end: present if something that no item stood for was left alone, because it changed after the beginning.
    #[serde(default, skip_serializing_if = "is_false")]
    pub surplus_left: bool,
    /// The differences that this step found.
    pub differences: Vec<MirrorDifference>,
    /// What the comparison had to leave out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The policy version from which the repairs hold, or that the step was compared with.
    #[schema(value_type = u64)]
    pub policy_version: Offset,
}

/// Something that is not as a statement says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MirrorDifference {
    /// What a repair does.
    pub outcome: ItemOutcome,
    /// For an item of a page: its place in `changes`, from 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<usize>,
    /// For something that only Charter has: the item that removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub change: Option<ChangeItem>,
    /// The members of the item that differ.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changed: Vec<String>,
    /// Why the difference stays. A dry run has only the code `stale` here, because it asks no guard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_repaired: Option<NotRepaired>,
    /// Present if a removed member or user has more than one request could take from them. Compare again.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unfinished: bool,
}

/// The reason why a difference stays.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NotRepaired {
    /// The code of the refusal. It is `stale` if Charter's side has changed since the statement began.
    pub code: String,
    /// A description for people.
    pub detail: String,
}
