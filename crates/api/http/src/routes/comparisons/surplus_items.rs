//! Writes something that only Charter has as the item that removes it, in the application's own names.

use charter_api_types::{
    CeilingTerms, ChangeItem, CustomerItem, GrantCreate, GroupItem, MemberItem, ObjectItem, RoleItem,
    UserItem,
};
use charter_commands::goals::comparison::Thing;
use charter_events::{GroupId, ObjectId, Subject, UserId};
use charter_http_core::{request_context::AuthenticatedRequest, views::UserNames};
use charter_policy::{ContentView, GrantView};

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
    pub(super) fn item(&self, thing: Thing) -> Option<ChangeItem> {
        let request = self.request;
        let policy = &request.policy;
        Some(match thing {
            Thing::Grant(id) => ChangeItem::removal(self.grant(&policy.grant(id)?)?),
            Thing::Membership { group, user } => {
                ChangeItem::removal(match thing.customer_of_member(policy) {
                    Some(home) => MemberItem::of_customer(self.object(home)?, self.user(user)),
                    None => MemberItem::of_group(self.group(group)?, self.user(user)),
                })
            }
            Thing::Ceiling(id) => {
                let ceiling = policy.ceiling(id)?;
                ChangeItem::removal(CeilingTerms::new(
                    ceiling.slug.clone(),
                    self.object(ceiling.scope.object()?)?,
                ))
            }
            Thing::Role(id) => {
                ChangeItem::removal(RoleItem::new(request.slug(policy.role(id)?.slug.as_str())))
            }
            Thing::Group(id) => ChangeItem::removal(GroupItem::new(self.group(id)?.parse().ok()?)),
            Thing::Object(id) => {
                let object = policy.object(id)?;
                let object_type = request.type_name(object.object_type);
                let key = request.external_id(&object).parse().ok()?;
                match policy.members_of_customer(id) {
                    Some(_) => ChangeItem::removal(CustomerItem::new(object_type, key)),
                    None => ChangeItem::removal(ObjectItem::new(object_type, key)),
                }
            }
            Thing::User(id) => {
                ChangeItem::removal(UserItem::new(self.names.profile(id)?.external_id.clone()?))
            }
        })
    }

    fn grant(&self, grant: &GrantView<'_>) -> Option<GrantCreate> {
        let subject = match grant.subject {
            Subject::User(user) => format!("user:{}", self.user(user)),
            Subject::Group(group) => format!("group:{}", self.group(group)?),
        };
        let (role, permissions) = match &grant.content {
            ContentView::Role(id) => {
                (Some(self.request.slug(self.request.policy.role(*id)?.slug.as_str())), None)
            }
            ContentView::Keys(keys) => (None, Some(keys.iter().copied().cloned().collect())),
        };
        Some(GrantCreate {
            role,
            permissions,
            effect: Some(grant.effect),
            affects: Some(grant.reach.affects),
            child_types: Some(grant.reach.child_types),
            ..GrantCreate::new(subject, self.object(grant.scope.object()?)?)
        })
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
