//! Converts the items of a request to goals. Users and roles are looked up here. The command looks up objects and
//! groups, because it knows those that earlier items create.

use super::problems::kinds_of;
use crate::{
    routes::{grants::content, groups::named_member},
    views::filters::invalid_subject,
};
use charter_api_types as dto;
use charter_commands::{
    ApplyChanges, ScheduleDeletion,
    changes::{Goal, GrantGoal, Membership, ObjectGoal, ObjectName, SubjectName},
};
use charter_control::{Request, RequestMeta, WantedUser};
use charter_events::{Reach, UserId};
use charter_http_core::{
    config::DELETION_GRACE_MICROSECONDS,
    feature,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
};
use charter_policy::Caller;
use charter_store::SecretWrite;
use std::collections::HashMap;

/// The goals of the items so far.
pub(super) struct Goals<'a> {
    request: &'a AuthenticatedRequest,
    items: Vec<Goal>,
    /// The users of earlier items, by the names that those give them.
    users: HashMap<String, UserId>,
    /// The encryption keys of new users.
    keys: Vec<SecretWrite>,
}

impl<'a> Goals<'a> {
    pub(super) fn new(request: &'a AuthenticatedRequest) -> Self {
        Self { request, items: Vec::new(), users: HashMap::new(), keys: Vec::new() }
    }

    pub(super) fn into_request(self, meta: RequestMeta) -> Request {
        let command = ApplyChanges { items: self.items };
        Request { secrets: self.keys, ..Request::new(self.request.caller.clone(), command.into(), meta) }
    }

    pub(super) async fn add(&mut self, item: &dto::ChangeItem) -> Result<(), Problem> {
        let not_one = || {
            let detail = "must have exactly one of `user`, `group`, `member`, `object` and `grant`";
            Problem::invalid_member("invalid_value", "", detail)
        };
        if kinds_of(item).len() > 1 {
            return Err(not_one());
        }
        let is_acting = matches!(self.request.caller, Caller::ActingFor { .. });
        if is_acting && (item.user.is_some() || item.group.is_some() || item.member.is_some()) {
            let detail = "an integration changes users, groups and members as itself, not for a user";
            return Err(AuthenticatedRequest::boundary_problem(detail));
        }
        let goal = match item {
            dto::ChangeItem { user: Some(user), remove: false, .. } => self.user(user).await?,
            dto::ChangeItem { user: Some(user), .. } => self.no_user(user),
            dto::ChangeItem { group: Some(group), remove: false, .. } => {
                Goal::Group { slug: group.slug.clone(), name: group.name.clone() }
            }
            dto::ChangeItem { group: Some(group), .. } => Goal::NoGroup(group.slug.clone()),
            dto::ChangeItem { member: Some(member), remove: false, .. } => Goal::Member(self.member(member)?),
            dto::ChangeItem { member: Some(member), .. } => self.no_member(member)?,
            dto::ChangeItem { object: Some(object), remove: false, .. } => Goal::Object(self.object(object)?),
            dto::ChangeItem { object: Some(object), .. } => self.no_object(object).await?,
            dto::ChangeItem { grant: Some(grant), remove: false, .. } => Goal::Grant(self.grant(grant)?),
            dto::ChangeItem { grant: Some(grant), .. } => self.no_grant(grant)?,
            _ => return Err(not_one()),
        };
        self.items.push(goal);
        Ok(())
    }

    pub(super) fn object(&self, item: &dto::ObjectItem) -> Result<ObjectGoal, Problem> {
        let folder =
            |parent: &Option<String>| parent.as_deref().map(|text| object_name(text, "parent")).transpose();
        Ok(ObjectGoal {
            object: ObjectName { object_type: item.object_type.clone(), key: item.external_id.clone() },
            name: item.name.clone(),
            parent: item.parent.as_ref().map(folder).transpose()?,
            owner: item.owner.as_deref().map(|owner| self.user_id(owner)),
            inherits: item.inherits,
        })
    }

    /// A module that keeps files is asked about its objects, as for a single deletion.
    async fn no_object(&self, item: &dto::ObjectItem) -> Result<Goal, Problem> {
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
        Ok(Goal::NoObject(ObjectName {
            object_type: item.object_type.clone(),
            key: item.external_id.clone(),
        }))
    }

    async fn user(&mut self, item: &dto::UserItem) -> Result<Goal, Problem> {
        // Names are read and compared next, which a caller without the permission must not cause.
        self.request.require_for_directory("core.user.create")?;
        let dto::UserItem { external_id, username, display_name } = item.clone();
        if self.users.contains_key(external_id.as_str()) {
            return Err(Problem::invalid_member("duplicate", "external_id", "an earlier item has this user"));
        }
        let names: Vec<String> =
            username.iter().map(ToString::to_string).chain([external_id.to_string()]).collect();
        let wanted = WantedUser { external_id, username, display_name };
        let request = self.request;
        let planned =
            request.app.control.accounts().plan_user(&request.policy, &request.caller, wanted).await?;
        self.users.extend(names.into_iter().map(|name| (name, planned.user)));
        self.keys.extend(planned.key);
        Ok(Goal::User(planned.goal))
    }

    fn no_user(&self, item: &dto::UserItem) -> Goal {
        let request = self.request;
        let key = item.external_id.as_str();
        let existing =
            request.app.control.accounts().user_by_external_id_for(&request.policy, &request.caller, key);
        let user = existing.or_else(|| self.users.get(key).copied()).unwrap_or(UserId::UNKNOWN);
        Goal::NoUser(ScheduleDeletion {
            user,
            erase_at: request.now.saturating_add_micros(DELETION_GRACE_MICROSECONDS),
        })
    }

    fn member(&self, item: &dto::MemberItem) -> Result<Membership, Problem> {
        let user = match self.users.get(&item.user) {
            Some(user) => *user,
            None => named_member(self.request, &item.user, "user")?.unwrap_or(UserId::UNKNOWN),
        };
        Ok(Membership { group: item.group.clone(), user })
    }

    fn no_member(&self, item: &dto::MemberItem) -> Result<Goal, Problem> {
        let stated = self.member(item)?;
        Ok(Goal::NoMember(Membership { user: self.user_to_remove(&item.user), ..stated }))
    }

    fn no_grant(&self, item: &dto::GrantCreate) -> Result<Goal, Problem> {
        let mut goal = self.grant(item)?;
        if let Some(name) = item.subject.strip_prefix("user:") {
            goal.subject = SubjectName::User(self.user_to_remove(name));
        }
        Ok(Goal::NoGrant(goal))
    }

    fn user_to_remove(&self, name: &str) -> UserId {
        let of_earlier_item = self.users.get(name).copied();
        of_earlier_item.or_else(|| self.request.find_user_to_remove(name)).unwrap_or(UserId::UNKNOWN)
    }

    fn grant(&self, item: &dto::GrantCreate) -> Result<GrantGoal, Problem> {
        Ok(GrantGoal {
            subject: match item.subject.split_once(':') {
                Some(("user", name)) => SubjectName::User(self.user_id(name)),
                Some(("group", name)) => SubjectName::Group(name.to_owned()),
                _ => return Err(invalid_subject()),
            },
            content: content(self.request, item)?,
            scope: (item.scope != "global").then(|| object_name(&item.scope, "scope")).transpose()?,
            effect: item.effect.unwrap_or_default(),
            reach: Reach {
                affects: item.affects.unwrap_or_default(),
                child_types: item.child_types.unwrap_or_default(),
            },
            not_before: item.not_before,
            expires_at: item.expires_at,
        })
    }

    /// The command first checks what the caller may do, and only then reports an unknown user.
    fn user_id(&self, name: &str) -> UserId {
        self.users.get(name).copied().or_else(|| self.request.find_user(name)).unwrap_or(UserId::UNKNOWN)
    }
}

fn object_name(text: &str, field: &str) -> Result<ObjectName, Problem> {
    let parsed = text.split_once(':').and_then(|(object_type, key)| {
        Some(ObjectName { object_type: object_type.parse().ok()?, key: key.parse().ok()? })
    });
    let detail = "must have the form `<type>:<id or external id>`, such as `folder:eu`";
    parsed.ok_or_else(|| Problem::invalid_member("invalid_reference", field, detail))
}
