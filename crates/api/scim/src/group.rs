//! Groups as SCIM resources: their JSON, the values that filters see, and the changes that a message requests.

use crate::{
    attribute_selection::AttributeSelection,
    error::{ErrorType, bad_request},
    filter::{Field, Filter, ListAttribute},
    filter_eval::{AttributeValue, Filterable, matches},
    json_object::{self, JsonObject},
    location, response,
    user_update::{self, PatchOp},
};
use charter_control::{GroupChange, MemberChange, NewGroup, is_in_directory};
use charter_events::{DisplayName, UserId, UserKind};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::{GroupView, Policy};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// The schema of the SCIM group.
pub(crate) const SCHEMA: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";
/// The type of every member. Groups do not nest.
const USER: &str = "User";
/// Attributes that only the server sets.
const READ_ONLY: [&str; 2] = ["id", "meta"];

/// A group, with the policy that its members come from.
pub(crate) struct GroupResource<'a> {
    pub(crate) view: GroupView<'a>,
    pub(crate) policy: &'a Policy,
}

impl<'a> GroupResource<'a> {
    /// Returns the members that SCIM shows: active, invited and suspended persons.
    fn visible_members(&self) -> impl Iterator<Item = UserId> + use<'a> {
        let policy = self.policy;
        policy
            .members(self.view.id)
            .filter(move |user| policy.user(*user).is_some_and(|user| is_in_directory(policy, &user)))
    }

    /// Adds to a change the removal of the members that a filter selects. Persons who await deletion count too, or they
    /// would return to the group with their account.
    pub(crate) fn remove_matching(&self, filter: &Filter, change: &mut MemberChange) {
        let policy = self.policy;
        let is_person = |user: &UserId| {
            policy.user(*user).is_some_and(|user| user.kind == UserKind::Person)
                && policy.integration_of_user(*user).is_none()
        };
        let candidates: Vec<UserId> = match filter.single_member() {
            // Providers send this filter once for each leaver, so it must not read a large group each time.
            Some(id) => uuid::Uuid::try_parse(id).ok().map(UserId::new).into_iter().collect(),
            // Users that an earlier operation of this patch added are members too.
            None => policy.members(self.view.id).chain(change.added()).collect(),
        };
        let is_selected = |user: &UserId| filter.single_member().is_some() || matches(filter, &Member(*user));
        change.remove(candidates.into_iter().filter(is_person).filter(is_selected).collect());
    }

    pub(crate) fn etag(&self) -> String {
        response::etag(self.view.changed_at, None)
    }

    /// Returns the selected attributes as JSON. The members are only collected if they are selected.
    pub(crate) fn to_json(&self, attributes: &AttributeSelection) -> Value {
        let mut group = Map::new();
        let id = self.view.id.to_string();
        group.insert("schemas".to_owned(), json!([SCHEMA]));
        group.insert("id".to_owned(), id.clone().into());
        group.insert("displayName".to_owned(), self.view.name.to_string().into());
        if let Some(external) = self.view.external_id {
            group.insert("externalId".to_owned(), external.to_string().into());
        }
        if attributes.includes("members") {
            let member = |user: UserId| {
                let user = user.to_string();
                json!({"value": user, "$ref": location::of_user(&user), "type": USER})
            };
            // An empty group has an empty list, because some providers never fill a group that lacks `members`.
            group.insert("members".to_owned(), self.visible_members().map(member).collect());
        }
        let meta =
            json!({"resourceType": "Group", "location": location::of_group(&id), "version": self.etag()});
        group.insert("meta".to_owned(), meta);
        attributes.apply(Value::Object(group))
    }
}

impl Filterable for GroupResource<'_> {
    fn values(&self, field: Field) -> Vec<AttributeValue<'_>> {
        match field {
            Field::Id => vec![AttributeValue::text(self.view.id.to_string())],
            Field::DisplayName => vec![AttributeValue::text(self.view.name.as_str())],
            Field::ExternalId => {
                self.view.external_id.map(|id| AttributeValue::text(id.as_str())).into_iter().collect()
            }
            Field::ResourceType => vec![AttributeValue::text("Group")],
            Field::Members => {
                self.visible_members().map(|user| AttributeValue::text(user.to_string())).collect()
            }
            Field::MembersType => {
                self.visible_members().take(1).map(|_| AttributeValue::text(USER)).collect()
            }
            _ => Vec::new(),
        }
    }

    fn has_element(&self, elements: ListAttribute, of: &Filter) -> bool {
        elements == ListAttribute::Members && self.visible_members().any(|user| matches(of, &Member(user)))
    }
}

/// A member of a group, as an element of `members`.
struct Member(UserId);

impl Filterable for Member {
    fn values(&self, field: Field) -> Vec<AttributeValue<'_>> {
        match field {
            Field::Members => vec![AttributeValue::text(self.0.to_string())],
            Field::MembersType => vec![AttributeValue::text(USER)],
            _ => Vec::new(),
        }
    }

    fn has_element(&self, _: ListAttribute, _: &Filter) -> bool {
        false
    }
}

/// The changes to a group that a message requests.
#[derive(Debug, Default)]
pub(crate) struct GroupUpdate {
    display_name: Option<String>,
    external_id: Option<Option<String>>,
    members: MemberChange,
    /// Whether a list that replaces or removes members has only blank ids. It is not known whom such a list removes.
    has_blank_removal: bool,
}

impl GroupUpdate {
    /// Reads the whole group from a message. Without `members` they stay as they are; an empty list removes all.
    ///
    /// # Errors
    /// `invalidSyntax` for an unknown attribute, `invalidValue` for an invalid value.
    pub(crate) fn from_message(
        request: &AuthenticatedRequest,
        mut message: JsonObject,
    ) -> Result<Self, Problem> {
        json_object::require_schema(&mut message, SCHEMA)?;
        let mut update = Self { external_id: Some(None), ..Self::default() };
        for (name, value) in message.into_rest() {
            let absent = json_object::is_blank(&value) && name != "members";
            let ignored = absent || READ_ONLY.contains(&name.as_str()) || user_update::is_extension(&name);
            if !ignored && !update.apply(request, None, &name, None, None, PatchOp::Replace(value))? {
                let detail = format!("unknown attribute `{}`", json_object::printable(&name));
                return Err(bad_request(ErrorType::Syntax, detail));
            }
        }
        if update.display_name.is_none() {
            return Err(bad_request(ErrorType::Value, "`displayName` is required"));
        }
        Ok(update)
    }

    /// Applies an operation to an attribute. Returns `false` if the attribute is unknown. `resource` is the current
    /// group, if it exists.
    pub(crate) fn apply(
        &mut self,
        request: &AuthenticatedRequest,
        resource: Option<&GroupResource<'_>>,
        name: &str,
        filter: Option<&Filter>,
        part: Option<&str>,
        op: PatchOp,
    ) -> Result<bool, Problem> {
        if READ_ONLY.contains(&name) {
            return Err(bad_request(ErrorType::Mutability, format!("`{name}` can't be changed")));
        }
        match (name, part) {
            ("displayname", None) => {
                self.display_name = Some(json_object::required_text("displayName", op.into_value())?);
            }
            ("externalid", None) => {
                self.external_id = Some(json_object::text("externalId", op.into_value())?)
            }
            ("members", None) => self.set_members(request, resource, filter, op)?,
            ("members", Some(part)) => return Err(user_update::unknown_sub_attribute("members", part)),
            (name, _) => return Ok(name == "schemas"),
        }
        Ok(true)
    }

    fn set_members(
        &mut self,
        request: &AuthenticatedRequest,
        resource: Option<&GroupResource<'_>>,
        filter: Option<&Filter>,
        op: PatchOp,
    ) -> Result<(), Problem> {
        match (filter, op) {
            (None, PatchOp::Add(value)) => {
                self.members.add(visible_users(request, parse_ids(value)?.unwrap_or_default())?)
            }
            (None, PatchOp::Replace(value)) => match parse_ids(value)? {
                Some(users) => self.members = MemberChange::Replace(visible_users(request, users)?),
                None => self.has_blank_removal = true,
            },
            (None, PatchOp::Remove) => self.members = MemberChange::Replace(BTreeSet::new()),
            (None, PatchOp::RemoveValues(value)) => match parse_ids(value)? {
                Some(users) => self.members.remove(users),
                None => self.has_blank_removal = true,
            },
            (Some(filter), PatchOp::Remove | PatchOp::RemoveValues(_)) => {
                if let Some(resource) = resource {
                    resource.remove_matching(filter, &mut self.members);
                }
            }
            (Some(_), PatchOp::Add(_) | PatchOp::Replace(_)) => {
                return Err(bad_request(ErrorType::Path, "members can be added and removed, not changed"));
            }
        }
        Ok(())
    }

    /// Returns the group to create.
    ///
    /// # Errors
    /// `invalidValue`.
    pub(crate) fn into_group(self) -> Result<NewGroup, Problem> {
        let name = json_object::parse("displayName", self.display_name.as_deref())?;
        Ok(NewGroup {
            name: name.ok_or_else(|| bad_request(ErrorType::Value, "`displayName` is required"))?,
            external_id: json_object::parse("externalId", self.external_id.flatten().as_deref())?,
            members: self.members.added().collect(),
        })
    }

    /// Returns the change to an existing group.
    ///
    /// # Errors
    /// `invalidValue`.
    pub(crate) fn into_change(self) -> Result<GroupChange, Problem> {
        if self.has_blank_removal {
            return Err(no_member_id());
        }
        let external_id = self.external_id.map(|id| json_object::parse("externalId", id.as_deref()));
        Ok(GroupChange {
            name: json_object::parse::<DisplayName>("displayName", self.display_name.as_deref())?,
            external_id: external_id.transpose()?,
            members: self.members,
            expected_version: None,
        })
    }
}

/// Requires that SCIM shows all these users.
fn visible_users(request: &AuthenticatedRequest, ids: BTreeSet<UserId>) -> Result<BTreeSet<UserId>, Problem> {
    let known = |user: &UserId| {
        request.policy.user(*user).is_some_and(|user| is_in_directory(&request.policy, &user))
    };
    match ids.iter().find(|user| !known(user)) {
        None => Ok(ids),
        Some(user) => Err(bad_request(ErrorType::Value, format!("there is no user {user}"))),
    }
}

/// Reads a list of members, and skips the entries with a blank id. Returns `None` if all entries are skipped.
fn parse_ids(value: Value) -> Result<Option<BTreeSet<UserId>>, Problem> {
    let entries = json_object::into_list(value);
    let is_empty = entries.is_empty();
    let ids = entries.into_iter().filter_map(|entry| parse_member(entry).transpose());
    let ids = ids.collect::<Result<BTreeSet<UserId>, Problem>>()?;
    Ok((is_empty || !ids.is_empty()).then_some(ids))
}

fn parse_member(entry: Value) -> Result<Option<UserId>, Problem> {
    if json_object::is_blank(&entry) {
        return Ok(None);
    }
    let mut entry = json_object::object("members", entry)?;
    let kind = json_object::text("members.type", entry.take("type").unwrap_or_default())?;
    if kind.is_some_and(|kind| !kind.eq_ignore_ascii_case(USER)) {
        return Err(bad_request(ErrorType::Value, "members must be users: a group can't contain groups"));
    }
    let id = entry.take("value").unwrap_or_default();
    if json_object::is_blank(&id) {
        return Ok(None);
    }
    let id = json_object::text("members.value", id)?.and_then(|text| exact_id(&text));
    Ok(Some(UserId::new(id.ok_or_else(no_member_id)?)))
}

fn no_member_id() -> Problem {
    bad_request(ErrorType::Value, "a member's `value` must be the id of a user")
}

/// Parses an id. Only the form that the server itself writes is accepted, because SCIM compares ids exactly.
pub(crate) fn exact_id(text: &str) -> Option<uuid::Uuid> {
    uuid::Uuid::try_parse(text).ok().filter(|id| id.to_string() == text)
}
