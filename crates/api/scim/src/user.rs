//! Persons as SCIM users: their JSON, and the values that filters see.
//!
//! A SCIM user has the attributes that a profile stores: `userName` (the login name, else the username), `displayName`,
//! one e-mail address, `externalId` and `active`.

use crate::{
    attribute_selection::AttributeSelection,
    codes,
    filter::{Field, Filter, ListAttribute},
    filter_eval::{AttributeValue, Filterable, matches},
    location, response,
};
use charter_events::{CorePermission, GroupId, Profile, Scope, UserId};
use charter_http_core::{problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::{GroupView, Policy, UserStatus, UserView};
use serde_json::{Map, Value, json};

/// The schema of the SCIM user.
pub(crate) const SCHEMA: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
/// The type of every e-mail address.
pub(crate) const WORK: &str = "work";

/// A user account with its profile.
pub(crate) struct UserResource<'a> {
    pub(crate) view: UserView<'a>,
    pub(crate) profile: Option<&'a Profile>,
    /// The groups of the user. Empty if the caller may not read groups.
    pub(crate) groups: Vec<GroupView<'a>>,
}

/// Returns the names that a directory sees. A user whose key is lost has only their id as a name. If they were left
/// out, a directory would take their account for gone, and never suspend it.
pub(crate) async fn shown_profile(request: &AuthenticatedRequest, user: UserId) -> Result<Profile, Problem> {
    let accounts = request.app.control.accounts();
    if let Some(profile) = accounts.profile(user).await {
        return Ok(profile);
    }
    if !accounts.has_lost_key(user).await? {
        return Err(names_unavailable());
    }
    let username = user.to_string().parse().map_err(|_| Problem::internal())?;
    Ok(Profile {
        username,
        display_name: None,
        email: None,
        login_name: None,
        external_id: None,
        identity: None,
    })
}

fn names_unavailable() -> Problem {
    Problem::overloaded(codes::UNAVAILABLE, "the user's names can't be read now: try again later")
}

/// Returns the name that the user signs in with.
pub(crate) fn user_name(profile: &Profile) -> &str {
    profile.login_name.as_deref().unwrap_or(profile.username.as_str())
}

/// Returns the `active` attribute. Only a suspended account is inactive: an invited one is not.
pub(crate) fn is_active(view: &UserView<'_>) -> bool {
    view.status != UserStatus::Suspended
}

impl<'a> UserResource<'a> {
    pub(crate) fn new(
        policy: &'a Policy,
        view: UserView<'a>,
        profile: Option<&'a Profile>,
        groups: bool,
    ) -> Self {
        let groups = if groups {
            let all = policy.groups_of(view.id).filter_map(|group: GroupId| policy.group(group));
            all.filter(|group| is_directory_group(policy, group)).collect()
        } else {
            Vec::new()
        };
        Self { view, profile, groups }
    }

    fn groups_json(&self) -> Value {
        let group = |group: &GroupView<'_>| {
            json!({
                "value": group.id.to_string(),
                "$ref": location::of_group(group.id),
                "display": group.name.to_string(),
                "type": "direct",
            })
        };
        self.groups.iter().map(group).collect()
    }

    /// Returns the entity tag. It also covers the groups that are shown with the user.
    pub(crate) fn etag(&self) -> String {
        let beside = (!self.groups.is_empty()).then(|| self.groups_json());
        response::etag(self.view.changed_at, beside.as_ref())
    }

    /// Returns the selected attributes as JSON.
    ///
    /// # Errors
    /// 503 while the profile can't be decrypted: a provider would take missing attributes as deleted.
    pub(crate) fn to_json(&self, attributes: &AttributeSelection) -> Result<Value, Problem> {
        let profile = self.profile.ok_or_else(names_unavailable)?;
        let mut user = Map::new();
        let id = self.view.id.to_string();
        user.insert("schemas".to_owned(), json!([SCHEMA]));
        user.insert("id".to_owned(), id.clone().into());
        user.insert("userName".to_owned(), user_name(profile).into());
        user.insert("active".to_owned(), is_active(&self.view).into());
        if let Some(name) = &profile.display_name {
            user.insert("displayName".to_owned(), name.to_string().into());
        }
        if let Some(external) = &profile.external_id {
            user.insert("externalId".to_owned(), external.to_string().into());
        }
        if let Some(email) = &profile.email {
            user.insert("emails".to_owned(), json!([{"value": email, "type": WORK}]));
        }
        if !self.groups.is_empty() {
            user.insert("groups".to_owned(), self.groups_json());
        }
        let meta = json!({
            "resourceType": "User",
            "created": self.view.created_at,
            "location": location::of_user(&id),
            "version": self.etag(),
        });
        user.insert("meta".to_owned(), meta);
        Ok(attributes.apply(Value::Object(user)))
    }
}

impl Filterable for UserResource<'_> {
    fn values(&self, field: Field) -> Vec<AttributeValue<'_>> {
        let text = |text: Option<&'_ str>| {
            text.map(|text| AttributeValue::text(text.to_owned())).into_iter().collect()
        };
        let profile = self.profile;
        match field {
            Field::Id => vec![AttributeValue::text(self.view.id.to_string())],
            Field::UserName => text(profile.map(user_name)),
            Field::DisplayName => {
                text(profile.and_then(|p| p.display_name.as_ref()).map(|name| name.as_str()))
            }
            Field::ExternalId => text(profile.and_then(|p| p.external_id.as_ref()).map(|id| id.as_str())),
            Field::Email | Field::EmailType | Field::EmailPrimary => {
                EmailValue(profile.and_then(|p| p.email.as_deref())).email_values(field)
            }
            Field::Active => vec![AttributeValue::Bool(is_active(&self.view))],
            Field::Groups => {
                self.groups.iter().map(|group| AttributeValue::text(group.id.to_string())).collect()
            }
            Field::GroupsDisplay => {
                self.groups.iter().map(|group| AttributeValue::text(group.name.to_string())).collect()
            }
            Field::ResourceType => vec![AttributeValue::text("User")],
            Field::Created => vec![AttributeValue::Time(self.view.created_at)],
            Field::Members | Field::MembersType => Vec::new(),
        }
    }

    fn has_element(&self, elements: ListAttribute, of: &Filter) -> bool {
        match elements {
            ListAttribute::Emails => {
                let address = EmailValue(self.profile.and_then(|p| p.email.as_deref()));
                address.0.is_some() && matches(of, &address)
            }
            ListAttribute::Groups => self.groups.iter().any(|group| matches(of, &Membership(group))),
            ListAttribute::Members => false,
        }
    }
}

/// The e-mail address of a user, as an element of `emails`.
pub(crate) struct EmailValue<'a>(pub(crate) Option<&'a str>);

impl EmailValue<'_> {
    fn email_values<'f>(&self, field: Field) -> Vec<AttributeValue<'f>> {
        let Some(address) = self.0 else { return Vec::new() };
        match field {
            Field::Email => vec![AttributeValue::text(address.to_owned())],
            Field::EmailType => vec![AttributeValue::text(WORK)],
            Field::EmailPrimary => vec![AttributeValue::Bool(true)],
            _ => Vec::new(),
        }
    }
}

impl Filterable for EmailValue<'_> {
    fn values(&self, field: Field) -> Vec<AttributeValue<'_>> {
        self.email_values(field)
    }

    fn has_element(&self, _: ListAttribute, _: &Filter) -> bool {
        false
    }
}

/// A group of a user, as an element of `groups`.
struct Membership<'a>(&'a GroupView<'a>);

impl Filterable for Membership<'_> {
    fn values(&self, field: Field) -> Vec<AttributeValue<'_>> {
        match field {
            Field::Groups => vec![AttributeValue::text(self.0.id.to_string())],
            Field::GroupsDisplay => vec![AttributeValue::text(self.0.name.to_string())],
            _ => Vec::new(),
        }
    }

    fn has_element(&self, _: ListAttribute, _: &Filter) -> bool {
        false
    }
}

/// Returns whether the caller may see who is in which group.
pub(crate) fn sees_groups(request: &AuthenticatedRequest) -> bool {
    request.has_core_permission(CorePermission::GroupRead, Scope::Global)
}

/// Whether a directory sees a group. It matches groups by name, so it must not find a built-in one or an integration's.
pub(crate) fn is_directory_group(policy: &Policy, group: &GroupView<'_>) -> bool {
    !group.is_built_in
        && policy.integration_of_group(group.id).is_none()
        && policy.home_of_group(group.id).is_none()
}
