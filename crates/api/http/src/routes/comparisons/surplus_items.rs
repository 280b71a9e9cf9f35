//! Writes something that only Charter has as the item that removes it, in the application's own names.

use charter_commands::goals::comparison::Thing;
use charter_events::{GroupId, ObjectId, Subject, UserId};
use charter_http_core::{request_context::AuthenticatedRequest, views::UserNames};
use charter_policy::{ContentView, GrantView};
use serde_json::{Value, json};

pub(super) struct SurplusItems<'a> {
    request: &'a AuthenticatedRequest,
    names: UserNames,
}

impl<'a> SurplusItems<'a> {
    pub(super) async fn new(request: &'a AuthenticatedRequest, things: &[Thing]) -> Self {
        let user_of = |thing: &Thing| match *thing {
            Thing::User(user) | Thing::Membership { user, .. } => Some(user),
            Thing::Grant(id) => match request.policy.grant(id)?.subject {
                Subject::User(user) => Some(user),
                Subject::Group(_) => None,
            },
            Thing::Ceiling(_) | Thing::Role(_) | Thing::Group(_) | Thing::Object(_) => None,
        };
        let own_users: Vec<UserId> =
            things.iter().filter_map(user_of).filter(|user| request.is_own_user(*user)).collect();
        Self { request, names: UserNames::of(request, own_users).await }
    }

    /// Returns `None` for a user without an external id, whom no item can name.
    pub(super) fn item(&self, thing: Thing) -> Option<Value> {
        let request = self.request;
        let policy = &request.policy;
        let (kind, terms) = match thing {
            Thing::Grant(id) => ("grant", self.grant(&policy.grant(id)?)?),
            Thing::Membership { group, user } => match thing.customer_of_member(policy) {
                Some(home) => ("member", json!({"customer": self.object(home)?, "user": self.user(user)})),
                None => ("member", json!({"group": self.group(group)?, "user": self.user(user)})),
            },
            Thing::Ceiling(id) => {
                let ceiling = policy.ceiling(id)?;
                ("ceiling", json!({"slug": ceiling.slug, "scope": self.object(ceiling.scope.object()?)?}))
            }
            Thing::Role(id) => ("role", json!({"slug": request.slug(policy.role(id)?.slug.as_str())})),
            Thing::Group(id) => ("group", json!({"slug": self.group(id)?})),
            Thing::Object(id) => {
                let object = policy.object(id)?;
                let kind = if policy.members_of_customer(id).is_some() { "customer" } else { "object" };
                (
                    kind,
                    json!({"type": request.type_name(object.object_type), "external_id": request.external_id(&object)}),
                )
            }
            Thing::User(id) => {
                ("user", json!({"external_id": self.names.profile(id)?.external_id.as_ref()?}))
            }
        };
        Some(json!({kind: terms, "remove": true}))
    }

    fn grant(&self, grant: &GrantView<'_>) -> Option<Value> {
        let subject = match grant.subject {
            Subject::User(user) => format!("user:{}", self.user(user)),
            Subject::Group(group) => format!("group:{}", self.group(group)?),
        };
        let (member, content) = match &grant.content {
            ContentView::Role(id) => {
                ("role", json!(self.request.slug(self.request.policy.role(*id)?.slug.as_str())))
            }
            ContentView::Keys(keys) => ("permissions", json!(keys)),
        };
        Some(json!({
            "subject": subject,
            "scope": self.object(grant.scope.object()?)?,
            member: content,
            "effect": grant.effect,
            "affects": grant.reach.affects,
            "child_types": grant.reach.child_types,
        }))
    }

    fn object(&self, id: ObjectId) -> Option<String> {
        object_reference(self.request, id)
    }

    fn group(&self, id: GroupId) -> Option<String> {
        Some(self.request.slug(self.request.policy.group(id)?.reference))
    }

    /// Returns the user's external id if that finds the user, and otherwise their id.
    fn user(&self, id: UserId) -> String {
        let key = self.names.profile(id).and_then(|profile| profile.external_id.as_ref());
        let usable = key.filter(|key| self.request.find_user(key.as_str()) == Some(id));
        usable.map_or_else(|| id.to_string(), ToString::to_string)
    }
}

/// Returns `<type>:<external id>` of an object, as the application writes it.
pub(in crate::routes) fn object_reference(request: &AuthenticatedRequest, id: ObjectId) -> Option<String> {
    let object = request.policy.object(id)?;
    Some(format!("{}:{}", request.type_name(object.object_type), request.external_id(&object)))
}
