//! Converts rows of the audit history to API responses. Names are the current ones. An erased user has no name.

use super::period_views::approval;
use charter_api_types as dto;
use charter_events::{
    CommandId, CorePermission, GrantId, GroupId, ObjectId, Offset, RoleId, Scope, Timestamp, UserId,
};
use charter_http_core::{
    request_context::AuthenticatedRequest,
    views::{UserNames, object_path},
};
use charter_policy::{Approval, ObjectView, Policy, old_logs};
use charter_tables::{AUDIT_HISTORY, Row, Value};
use serde_json::{Map, Value as Json};
use uuid::Uuid;

/// Members of the old and new values that contain a user id.
const USER_MEMBERS: [&str; 3] = ["owner", "asked_by", "link_from"];

/// Converts rows to audit entries. A caller who may only read the history of one object (`may_read_all` is `false`)
/// does not see folders that they may not know.
pub(crate) async fn entries(
    request: &AuthenticatedRequest,
    rows: &[Row],
    may_read_all: bool,
) -> Vec<dto::AuditEntry> {
    let cells: Vec<Cells<'_>> = rows.iter().map(Cells).collect();
    let approvals: Vec<Option<Approval>> =
        cells.iter().map(|cells| may_read_all.then(|| cells.approval(&request.policy))?).collect();
    let approvers = approvals.iter().flatten().flat_map(|approval| approval.approvers.iter().copied());
    let users: Vec<UserId> = cells.iter().flat_map(Cells::users).chain(approvers).collect();
    let names = UserNames::of(request, users).await;
    let with_approval = |(cells, found): (&Cells<'_>, Option<Approval>)| {
        let approval = found.map(|found| approval(&found, &|user| names.user(user)));
        Some(dto::AuditEntry { approval, ..entry(request, cells, &names, may_read_all)? })
    };
    cells.iter().zip(approvals).filter_map(with_approval).collect()
}

/// Reads the cells of a row by column name.
#[derive(Clone, Copy)]
pub(super) struct Cells<'a>(pub(super) &'a Row);

impl<'a> Cells<'a> {
    fn cell(&self, column: &str) -> Option<&'a Value> {
        let (_, table) = AUDIT_HISTORY.table("audit_entries")?;
        self.0.get(table.column(column)?)
    }

    pub(crate) fn text(&self, column: &str) -> Option<&'a str> {
        match self.cell(column)? {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    pub(crate) fn id(&self, column: &str) -> Option<Uuid> {
        match self.cell(column)? {
            Value::Uuid(id) => Some(*id),
            _ => None,
        }
    }

    pub(crate) fn int(&self, column: &str) -> Option<i64> {
        match self.cell(column)? {
            Value::Int(number) => Some(*number),
            _ => None,
        }
    }

    pub(crate) fn offset(&self) -> Option<Offset> {
        Offset::new(u64::try_from(self.int("event_offset")?).ok()?)
    }

    /// Returns the first offset of the command that the row's command undid.
    pub(crate) fn undoes(&self) -> Option<Offset> {
        Offset::new(u64::try_from(self.int("undoes")?).ok()?)
    }

    pub(crate) fn event_type(&self) -> &'a str {
        self.text("event_type").unwrap_or_default()
    }

    /// Returns the offset of the first event of the row's command.
    pub(crate) fn first_of_command(&self) -> Option<u64> {
        u64::try_from(self.int("event_offset")? - self.int("command_index")?).ok()
    }

    pub(crate) fn json(&self, column: &str) -> Option<Map<String, Json>> {
        serde_json::from_str(self.text(column)?).ok()
    }

    /// Returns the request that the row is a step of, or from which its grant resulted.
    fn approval(&self, policy: &Policy) -> Option<Approval> {
        let at = Timestamp::from_micros(self.int("recorded_at")?)?;
        if let Some(grant) = self.id("grant_id") {
            return policy.approval_of_grant(GrantId::new(grant), UserId::new(self.id("user_id")?), at);
        }
        let member = match self.event_type().split_once('.')?.0 {
            "escalation" => "escalation",
            "access_request" => "request",
            _ => return None,
        };
        policy.approval(self.json("new_value")?.get(member)?.as_str()?.parse().ok()?, at)
    }

    /// Returns all users that the row refers to.
    fn users(&self) -> Vec<UserId> {
        let sides = ["old_value", "new_value"].into_iter().filter_map(|side| self.json(side));
        let in_values = sides.flat_map(|side| USER_MEMBERS.map(|member| user_of(side.get(member))));
        let columns = ["actor_id", "user_id"].into_iter().filter_map(|column| self.id(column));
        columns.map(UserId::new).chain(in_values.flatten()).collect()
    }
}

fn user_of(member: Option<&Json>) -> Option<UserId> {
    member?.as_str()?.parse().ok()
}

fn entry(
    request: &AuthenticatedRequest,
    cells: &Cells<'_>,
    names: &UserNames,
    may_read_all: bool,
) -> Option<dto::AuditEntry> {
    let historical_names = cells.json("names").unwrap_or_default();
    let historical_name = |kind: &str| historical_names.get(kind).and_then(Json::as_str).map(str::to_owned);
    let side =
        |column: &str| cells.json(column).map(|side| with_user_names(request, side, names, may_read_all));
    let offset = cells.offset()?;
    let set = cells.text("acl_set").map(str::to_owned);
    let undoes = cells.undoes();
    let given_reason = cells.text("reason").filter(|_| set.is_some() || undoes.is_some());
    let given_reason =
        given_reason.and_then(|reason| old_logs::authors_words(&request.policy, offset, reason));
    Some(dto::AuditEntry {
        offset,
        command_id: CommandId::new(cells.id("command_id")?),
        command_index: u32::try_from(cells.int("command_index")?).ok()?,
        recorded_at: Timestamp::from_micros(cells.int("recorded_at")?)?,
        type_name: cells.text("event_type")?.to_owned(),
        actor: dto::AuditActor {
            kind: cells.text("actor_kind")?.to_owned(),
            user: cells.id("actor_id").map(|id| names.user(UserId::new(id))),
            module: cells.text("actor_module").map(str::to_owned),
            through: historical_name("through"),
        },
        via: cells.text("via")?.to_owned(),
        request_id: cells.text("request_id").map(str::to_owned),
        reason: cells.text("reason").map(str::to_owned),
        set,
        undoes,
        given_reason: given_reason.map(str::to_owned),
        user: cells.id("user_id").map(|id| names.user(UserId::new(id))),
        group: cells.id("group_id").map(|id| {
            let now = request.policy.group(GroupId::new(id));
            resource(
                id,
                now.map(|view| (view.name.to_string(), request.slug(view.reference))),
                historical_name("group"),
            )
        }),
        role: cells.id("role_id").map(|id| {
            let now = request.policy.role(RoleId::new(id));
            resource(
                id,
                now.map(|view| (view.name.to_string(), request.slug(view.slug.as_str()))),
                historical_name("role"),
            )
        }),
        object: cells.id("object_id").map(|id| {
            // An object that has left a home is still in its history, which must not show what became of the object.
            let is_known = |view: &ObjectView<'_>| {
                may_read_all
                    || request.can_see(view)
                    || request.has_core_permission(CorePermission::AuditRead, Scope::Object(view.id))
            };
            let view = request.policy.object(ObjectId::new(id)).filter(is_known);
            let now = view.map(|it| {
                (
                    it.name.to_string(),
                    format!("{}:{}", request.type_name(it.object_type), request.external_id(&it)),
                )
            });
            let path = view.map(|view| object_path(request, &view)).unwrap_or_default();
            dto::AuditResource { path, ..resource(id, now, historical_name("object")) }
        }),
        grant: cells.id("grant_id").map(GrantId::new),
        scope: cells.text("scope").map(str::to_owned),
        old: side("old_value"),
        new: side("new_value"),
        undoable: false,
        approval: None,
        movement: None,
    })
}

fn resource(id: Uuid, now: Option<(String, String)>, historical_name: Option<String>) -> dto::AuditResource {
    match now {
        Some((name, reference)) => {
            let historical_name = historical_name.filter(|old| *old != name);
            dto::AuditResource {
                id,
                name: Some(name),
                reference: Some(reference),
                path: Vec::new(),
                historical_name,
            }
        }
        None => dto::AuditResource {
            id,
            name: historical_name,
            reference: None,
            path: Vec::new(),
            historical_name: None,
        },
    }
}

/// Adds user names to an old or new value, and removes a folder that the caller may not know.
fn with_user_names(
    request: &AuthenticatedRequest,
    mut side: Map<String, Json>,
    names: &UserNames,
    may_read_all: bool,
) -> Json {
    for member in USER_MEMBERS {
        if let Some(user) = user_of(side.get(member)) {
            side.insert(member.to_owned(), serde_json::json!(names.user(user)));
        }
    }
    if let Some(Json::String(slug)) = side.get_mut("slug") {
        *slug = request.slug(slug);
    }
    let folder = side.get("parent").and_then(Json::as_str).and_then(|id| id.parse::<ObjectId>().ok());
    let can_see = |folder: ObjectId| request.policy.object(folder).is_some_and(|view| request.can_see(&view));
    if folder.is_some_and(|folder| !may_read_all && !can_see(folder)) {
        side.remove("parent");
        side.remove("parent_name");
    }
    Json::Object(side)
}
