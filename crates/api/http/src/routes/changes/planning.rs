//! Prepares the items of a request for their command: looks up their users, and encrypts the names of new users.

use super::{goals::goal_of, lookup::Lookup, problems::in_item};
use crate::routes::references::named_member;
use charter_api_types::{ChangeItem, ObjectItem, UserItem};
use charter_commands::{
    Code, ScheduleDeletion,
    goals::{Goal, OwnedObjects, RoleName, UserRemoval, note_other_times},
};
use charter_control::WantedUser;
use charter_events::{CorePermission, ObjectType, UserId};
use charter_http_core::{
    codes,
    config::DELETION_GRACE_MICROSECONDS,
    feature,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
};
use charter_store::SecretWrite;
use std::collections::HashMap;

/// The goal of one item.
pub(crate) struct PlannedGoal {
    pub(crate) goal: Goal,
    /// The encryption key of a new user.
    pub(crate) key: Option<SecretWrite>,
}

/// Converts the items of one request, in their order.
pub(crate) struct Goals<'a> {
    request: &'a AuthenticatedRequest,
    /// The users of earlier items.
    users_by_key: HashMap<String, UserId>,
    users_by_username: HashMap<String, UserId>,
}

impl<'a> Goals<'a> {
    pub(super) fn new(request: &'a AuthenticatedRequest) -> Self {
        Self { request, users_by_key: HashMap::new(), users_by_username: HashMap::new() }
    }

    /// Converts all items of a request.
    pub(crate) async fn plan(
        request: &'a AuthenticatedRequest,
        items: &[ChangeItem],
    ) -> Result<Vec<PlannedGoal>, Problem> {
        let mut goals = Self::new(request);
        let mut planned = Vec::with_capacity(items.len());
        for (index, item) in items.iter().enumerate() {
            planned.push(goals.plan_item(item).await.map_err(|problem| in_item(problem, index, item))?);
        }
        let goals = planned.iter_mut().map(|it| &mut it.goal);
        note_other_times(&request.policy, &request.caller, request.now, goals);
        Ok(planned)
    }

    async fn plan_item(&mut self, item: &ChangeItem) -> Result<PlannedGoal, Problem> {
        let goal = match item.user.as_ref().filter(|_| item.kinds().len() == 1) {
            Some(_) if self.request.is_for_user() => {
                let detail = "an integration changes users as itself, not for a user";
                return Err(AuthenticatedRequest::boundary_problem(detail));
            }
            Some(user) if item.remove => self.no_user(user)?,
            Some(user) => return self.user(user).await,
            None => goal_of(self, item)?,
        };
        if let Some(object) = item.object.as_ref().filter(|_| item.remove) {
            self.require_may_delete(object).await?;
        }
        Ok(PlannedGoal { goal, key: None })
    }

    /// A module that keeps files is asked about its objects, as for a single deletion.
    async fn require_may_delete(&self, item: &ObjectItem) -> Result<(), Problem> {
        let request = self.request;
        let found =
            request.object(item.object_type.as_str(), item.external_id.as_str(), &RequiredPermission::Manage);
        if let Ok(object) = found.map(|object| object.id) {
            for require_may_delete in
                feature::installed(&request.app).iter().filter_map(|feature| feature.require_may_delete)
            {
                require_may_delete(request, object).await?;
            }
        }
        Ok(())
    }

    async fn user(&mut self, item: &UserItem) -> Result<PlannedGoal, Problem> {
        // Names are read and compared next, which a caller without the permission must not cause.
        self.request.require_for_directory(CorePermission::UserCreate)?;
        let of_removal =
            [("erase", item.erase), ("offboard", item.offboard), ("objects", item.objects.is_some())];
        if let Some((member, _)) = of_removal.into_iter().find(|(_, is_sent)| *is_sent) {
            return Err(Problem::invalid_member(
                codes::INVALID_VALUE,
                member,
                "is only for an item with `remove`",
            ));
        }
        if self.users_by_key.contains_key(item.external_id.as_str()) {
            return Err(Problem::invalid_member(
                Code::Duplicate,
                "external_id",
                "an earlier item has this user",
            ));
        }
        let wanted = WantedUser {
            external_id: item.external_id.clone(),
            username: item.username.clone(),
            display_name: item.display_name.clone().map(|typed| typed.0),
        };
        let username = wanted.username_to_look_up().map(ToString::to_string);
        let request = self.request;
        let accounts = request.app.control.accounts();
        let planned = accounts.plan_user(&request.policy, &request.caller, wanted).await?;
        if planned.key.is_none() {
            accounts.require_key_to_return(planned.user, item.active).await?;
        }
        self.users_by_key.insert(item.external_id.to_string(), planned.user);
        self.users_by_username.extend(username.map(|username| (username, planned.user)));
        Ok(PlannedGoal { goal: Goal::User { names: planned.goal, active: item.active }, key: planned.key })
    }

    fn no_user(&self, item: &UserItem) -> Result<Goal, Problem> {
        let request = self.request;
        let key = item.external_id.as_str();
        let existing =
            request.app.control.accounts().user_by_external_id_for(&request.policy, &request.caller, key);
        let user = existing.or_else(|| self.users_by_key.get(key).copied()).unwrap_or(UserId::UNKNOWN);
        let erase_at = request.now.saturating_add_micros(DELETION_GRACE_MICROSECONDS);
        Ok(Goal::NoUser(UserRemoval {
            deletion: ScheduleDeletion { user, erase_at },
            objects: item.objects.as_deref().map(|text| self.owned_objects(text)).transpose()?,
            erase: item.erase,
            offboard: item.offboard,
        }))
    }

    fn owned_objects(&self, text: &str) -> Result<OwnedObjects, Problem> {
        match text.strip_prefix("user:") {
            Some(heir) => Ok(OwnedObjects::TransferTo(self.user_id(heir))),
            None if text == "delete" => Ok(OwnedObjects::Delete),
            None => {
                let detail = "must be `delete`, or the new owner as `user:<name>`";
                Err(Problem::invalid_member(codes::INVALID_VALUE, "objects", detail))
            }
        }
    }

    /// A username of an earlier item does not count if it is the key of any user.
    fn user_of_earlier_item(&self, name: &str) -> Option<UserId> {
        let request = self.request;
        let is_no_key =
            |_: &&UserId| !request.app.control.accounts().is_key(&request.policy, &request.caller, name);
        self.users_by_key.get(name).or_else(|| self.users_by_username.get(name).filter(is_no_key)).copied()
    }
}

impl Lookup for Goals<'_> {
    fn user_id(&self, name: &str) -> UserId {
        self.user_of_earlier_item(name).or_else(|| self.request.find_user(name)).unwrap_or(UserId::UNKNOWN)
    }

    fn user_to_remove(&self, name: &str) -> UserId {
        let of_earlier_item = self.user_of_earlier_item(name);
        of_earlier_item.or_else(|| self.request.find_user_to_remove(name)).unwrap_or(UserId::UNKNOWN)
    }

    fn member_id(&self, group: &str, name: &str, field: &str) -> Result<UserId, Problem> {
        match self.user_of_earlier_item(name) {
            Some(user) => Ok(user),
            None => Ok(named_member(self.request, group, name, field)?.unwrap_or(UserId::UNKNOWN)),
        }
    }

    fn role_name(&self, text: &str) -> RoleName {
        self.request.resolve_role(text).map_or_else(|| RoleName::Slug(text.to_owned()), RoleName::Id)
    }

    fn stored_type(&self, name: &ObjectType) -> ObjectType {
        self.request.stored_type(name)
    }

    fn own_service(&self) -> Option<UserId> {
        self.request.policy.integration_served_by(&self.request.caller).map(|it| it.service)
    }
}
