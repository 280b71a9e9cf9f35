//! The routes that remember which users and memberships the source of an import has listed.
//!
//! A listing gives no access, so it is a record beside the log. A later import takes away what its file lacks, so only
//! a caller who could do that themselves reads or changes listings.

use charter_api_types as dto;
use charter_commands::Code;
use charter_events::{CorePermission, GroupId, Scope, Slug, UserId};
use charter_http_core::{
    body::Body,
    describe,
    parameter::Parameter,
    problem::Problem,
    request_context::AuthenticatedRequest,
    response::{ApiResponse, ApiResult},
    views::{UserNames, group_ref},
};
use charter_policy::UserStatus;
use charter_store::{Record, RecordKind, RecordQuery, RecordValue, SecretWrite};
use sha2::{Digest, Sha256};
use uuid::Uuid;

const KIND: RecordKind = RecordKind::ImportListing;
const CHANGED_MAX: usize = 1_000;
const DEFAULT_SOURCE: &str = "default";

pub(crate) const SOURCE: Parameter =
    Parameter::text("source", "The name of the source. The default is `default`");
pub(crate) const MEMBERSHIPS: Parameter =
    Parameter::flag("memberships", "Whether to list the source's memberships in place of its users");

struct Listing {
    user: UserId,
    group: Option<GroupId>,
}

impl Listing {
    /// The first half of the id stands for the source, so that its listings follow each other in the store.
    fn record_id(&self, source: &str) -> Uuid {
        let entry = format!("{}/{}", self.user, self.group.unwrap_or(GroupId::UNKNOWN));
        Uuid::from_u64_pair(prefix_of(source, self.group.is_some()), half_id(&entry))
    }

    fn to_record(&self, request: &AuthenticatedRequest, source: &str) -> Record {
        let group = self.group.map(|group| group.as_uuid().as_bytes().to_vec());
        Record {
            kind: KIND,
            id: self.record_id(source),
            user: Some(self.user),
            created_at: request.now,
            expires_at: None,
            value: RecordValue::new(group.unwrap_or_default()),
        }
    }

    fn of_record(record: &Record) -> Option<Self> {
        Some(Self {
            user: record.user?,
            group: Uuid::from_slice(record.value.expose()).ok().map(GroupId::new),
        })
    }
}

fn prefix_of(source: &str, is_of_memberships: bool) -> u64 {
    half_id(&format!("{source}/{}", if is_of_memberships { "memberships" } else { "users" }))
}

fn half_id(text: &str) -> u64 {
    Sha256::digest(text).iter().take(8).fold(0, |number, byte| number << 8 | u64::from(*byte))
}

fn require_may_take_away(request: &AuthenticatedRequest, is_membership: bool) -> Result<(), Problem> {
    let permission = if is_membership { CorePermission::GroupManage } else { CorePermission::UserSuspend };
    request.require(permission, Scope::Global)
}

/// Lists the users or memberships that the source of an import has listed.
///
/// Users need `core.user.suspend`, and memberships need `core.group.manage`, both platform-wide.
#[describe(operation_id = "list_import_listings", tag = "users",
    responses((status = 200, description = "One page of listings", body = dto::ImportListingList)))]
pub(crate) async fn list(request: AuthenticatedRequest) -> ApiResult<dto::ImportListingList> {
    request.require(CorePermission::UserRead, Scope::Global)?;
    let is_of_memberships = request.params.is_true(MEMBERSHIPS)?;
    require_may_take_away(&request, is_of_memberships)?;
    let source = request.params.get::<Slug>(SOURCE)?;
    let prefix = prefix_of(source.as_ref().map_or(DEFAULT_SOURCE, Slug::as_str), is_of_memberships);
    let page = request.page_from_query()?;
    let before = match page.start.key.as_str() {
        "" => prefix.checked_add(1).map(|next| Uuid::from_u64_pair(next, 0)),
        id => Some(id.parse().map_err(|_| Problem::invalid_cursor())?),
    };
    let query = RecordQuery { before, limit: page.limit, ..RecordQuery::of_kind(KIND) };
    let mut records = request.app.control.store().records(query).await?;
    records.retain(|record| record.id.as_u64_pair().0 == prefix);
    let last = records.last().filter(|_| records.len() == query.rows_max());
    let next = last.map(|record| page.next_cursor_by_key(&record.id.to_string()));
    let listings: Vec<Listing> = records.iter().filter_map(Listing::of_record).collect();
    let names =
        UserNames::of(&request, listings.iter().map(|listing| listing.user).collect::<Vec<_>>()).await;
    let items = listings.iter().filter_map(|listing| to_response(&request, listing, &names)).collect();
    Ok(ApiResponse::ok(request.policy.version(), dto::ImportListingList { items, next }))
}

/// Returns `None` if the user or the group no longer exists.
fn to_response(
    request: &AuthenticatedRequest,
    listing: &Listing,
    names: &UserNames,
) -> Option<dto::ImportListing> {
    let policy = &request.policy;
    let status = policy.user(listing.user)?.status;
    let (group, is_in_force) = match listing.group {
        Some(group) => {
            (Some(group_ref(request, &policy.group(group)?)), policy.is_member(group, listing.user))
        }
        None => (None, matches!(status, UserStatus::Active | UserStatus::Invited)),
    };
    Some(dto::ImportListing { user: names.user(listing.user), group, is_in_force })
}

/// Remembers or forgets that the source of an import lists users or memberships.
///
/// This changes no access, and writes no event. It needs the permissions of the list.
#[describe(operation_id = "change_import_listings", tag = "users",
    request_body(content = dto::ImportListingChange, example = json!({"source": "hr", "add": [{"user": "olga"}]})),
    responses((status = 204, description = "The listings are stored")))]
pub(crate) async fn change(
    request: AuthenticatedRequest,
    body: Body<dto::ImportListingChange>,
) -> ApiResult<()> {
    request.require(CorePermission::UserRead, Scope::Global)?;
    let dto::ImportListingChange { source, add, remove } = &body.value;
    let source = source.as_str();
    let mut writes = Vec::new();
    for listing in resolve(&request, add, "add")? {
        writes.push(SecretWrite::PutRecord(listing.to_record(&request, source)));
    }
    for listing in resolve(&request, remove, "remove")? {
        writes.push(SecretWrite::RemoveRecord { kind: KIND, id: listing.record_id(source) });
    }
    let control = &request.app.control;
    let meta = request.begin_command(body.hash).await?;
    let receipt = control.acknowledge_unchanged(request.caller.clone(), meta).await?;
    if request.preview.is_none() {
        control.store().write_secrets(&writes).await?;
    }
    Ok(ApiResponse::no_content(receipt.last))
}

fn resolve(
    request: &AuthenticatedRequest,
    names: &[dto::ImportListingName],
    field: &str,
) -> Result<Vec<Listing>, Problem> {
    if names.len() > CHANGED_MAX {
        let detail = format!("must have at most {CHANGED_MAX} items");
        return Err(Problem::invalid_member(Code::LimitExceeded, field, detail));
    }
    names.iter().try_for_each(|name| require_may_take_away(request, name.group.is_some()))?;
    let is_unerased =
        |user: &UserId| request.policy.user(*user).is_some_and(|it| it.status != UserStatus::Erased);
    let find = |name: &dto::ImportListingName| {
        let group = match &name.group {
            Some(group) => Some(request.resolve_group(group)?),
            None => None,
        };
        Some(Listing { user: request.find_user(&name.user).filter(is_unerased)?, group })
    };
    Ok(names.iter().filter_map(find).collect())
}
