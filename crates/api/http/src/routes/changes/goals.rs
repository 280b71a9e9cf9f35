//! Converts the items of a request to goals. Users are looked up here. The command looks up objects, groups and
//! new roles, because it knows those that earlier items create.

use super::{
    items::{
        AccessItem, ChangeItem, CustomerItem, GroupItem, LeaverItem, MemberItem, ObjectItem, RoleItem,
        UserItem,
    },
    problems::{in_item, kinds_of},
};
use crate::{
    routes::{grants::content, references::named_member},
    views::lists::filters::invalid_subject,
};
use charter_api_types as dto;
use charter_commands::{
    Code, ScheduleDeletion,
    goals::{
        AccessGoal, CeilingGoal, ContentName, CustomerGoal, CustomerMember, FirstAdministrator, Goal,
        GrantGoal, Leaver, Membership, ObjectGoal, ObjectName, OwnedObjects, RoleGoal, RoleName, SubjectName,
        UserRemoval,
    },
};
use charter_control::WantedUser;
use charter_events::{CorePermission, InvalidName, ObjectReference, Reach, SubjectReference, UserId};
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
        Ok(planned)
    }

    async fn plan_item(&mut self, item: &ChangeItem) -> Result<PlannedGoal, Problem> {
        let not_one = || {
            let detail = "must have exactly one of `user`, `group`, `member`, `object`, `grant`, `access`, \
                          `ceiling`, `customer`, `leaver` and `role`";
            Problem::invalid_member(codes::INVALID_VALUE, "", detail)
        };
        if kinds_of(item).len() > 1 {
            return Err(not_one());
        }
        if self.request.is_for_user() && item.user.is_some() {
            let detail = "an integration changes users as itself, not for a user";
            return Err(AuthenticatedRequest::boundary_problem(detail));
        }
        let goal = match item {
            ChangeItem { user: Some(user), remove: false, .. } => return self.user(user).await,
            ChangeItem { user: Some(user), .. } => self.no_user(user)?,
            ChangeItem { group: Some(group), remove: false, .. } => self.group(group)?,
            ChangeItem { group: Some(group), .. } => Goal::NoGroup(group.slug.clone()),
            ChangeItem { member: Some(member), remove, .. } => self.member(member, *remove)?,
            ChangeItem { customer: Some(customer), remove, .. } => self.customer(customer, *remove)?,
            ChangeItem { object: Some(object), remove: false, .. } => Goal::Object(self.object(object)?),
            ChangeItem { object: Some(object), .. } => self.no_object(object).await?,
            ChangeItem { grant: Some(grant), remove: false, .. } => Goal::Grant(self.grant(grant)?),
            ChangeItem { grant: Some(grant), .. } => self.no_grant(grant)?,
            ChangeItem { access: Some(access), remove, .. } => self.access(access, *remove)?,
            ChangeItem { ceiling: Some(terms), remove: false, .. } => Goal::Ceiling(self.ceiling(terms)?),
            ChangeItem { ceiling: Some(terms), .. } => Goal::NoCeiling(self.ceiling(terms)?),
            ChangeItem { leaver: Some(leaver), remove, .. } => self.leaver(leaver, *remove)?,
            ChangeItem { role: Some(role), remove: false, .. } => Goal::Role(role_goal(role)?),
            ChangeItem { role: Some(role), .. } => Goal::NoRole(self.role_name(&role.slug)),
            _ => return Err(not_one()),
        };
        Ok(PlannedGoal { goal, key: None })
    }

    pub(super) fn object(&self, item: &ObjectItem) -> Result<ObjectGoal, Problem> {
        let folder = |parent: &Option<String>| {
            parent.as_deref().map(|text| self.object_name(text, "parent")).transpose()
        };
        Ok(ObjectGoal {
            object: self.name_of(item),
            name: item.name.clone().and_then(|typed| typed.0),
            parent: item.parent.as_ref().map(folder).transpose()?,
            owner: item.owner.as_ref().map(|owner| self.owner(owner.as_deref())).transpose()?,
            inherits: item.inherits,
            is_home: item.home,
        })
    }

    fn owner(&self, name: Option<&str>) -> Result<UserId, Problem> {
        if let Some(name) = name {
            return Ok(self.user_id(name));
        }
        let application = self.request.policy.integration_served_by(&self.request.caller);
        application.map(|it| it.service).ok_or_else(|| {
            let detail = "can be null only for an integration that acts as itself";
            Problem::invalid_member(codes::INVALID_VALUE, "owner", detail)
        })
    }

    /// A module that keeps files is asked about its objects, as for a single deletion.
    async fn no_object(&self, item: &ObjectItem) -> Result<Goal, Problem> {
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
        Ok(Goal::NoObject(self.name_of(item)))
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

    fn group(&self, item: &GroupItem) -> Result<Goal, Problem> {
        let group = item.slug.to_string();
        let find_member =
            |(index, name): (usize, &String)| self.member_id(&group, name, &format!("members[{index}]"));
        let find_all = |names: &Vec<String>| names.iter().enumerate().map(find_member).collect();
        Ok(Goal::Group {
            slug: item.slug.clone(),
            name: item.name.clone().and_then(|typed| typed.0),
            members: item.members.as_ref().map(find_all).transpose()?,
        })
    }

    fn member(&self, item: &MemberItem, remove: bool) -> Result<Goal, Problem> {
        if item.heir.is_some() && !(remove && item.customer.is_some()) {
            let detail = "is only for an item with `customer` and `remove`";
            return Err(Problem::invalid_member(codes::INVALID_VALUE, "heir", detail));
        }
        match (&item.group, &item.customer) {
            (Some(group), None) => self.group_member(group, &item.user, remove),
            (None, Some(customer)) => {
                let home = self.object_name(customer, "customer")?;
                if !remove {
                    return Ok(Goal::CustomerMember(CustomerMember { home, user: self.user_id(&item.user) }));
                }
                let member = CustomerMember { home, user: self.user_to_remove(&item.user) };
                Ok(Goal::NoCustomerMember {
                    member,
                    heir: item.heir.as_deref().map(|heir| self.user_id(heir)),
                })
            }
            (None, None) => {
                Err(Problem::invalid_member(codes::MISSING_MEMBER, "group", "is required without `customer`"))
            }
            (Some(_), Some(_)) => Err(Problem::invalid_member(
                codes::INVALID_VALUE,
                "customer",
                "can't be combined with `group`",
            )),
        }
    }

    fn group_member(&self, group: &str, user: &str, remove: bool) -> Result<Goal, Problem> {
        let stated = Membership { group: group.to_owned(), user: self.member_id(group, user, "user")? };
        if remove {
            return Ok(Goal::NoMember(Membership { user: self.user_to_remove(user), ..stated }));
        }
        Ok(Goal::Member(stated))
    }

    fn customer(&self, item: &CustomerItem, remove: bool) -> Result<Goal, Problem> {
        let home = ObjectName {
            object_type: self.request.stored_type(&item.object_type),
            key: item.external_id.clone(),
        };
        if remove {
            return Ok(Goal::NoCustomer(home));
        }
        let missing = |member, detail| Err(Problem::invalid_member(codes::MISSING_MEMBER, member, detail));
        let first_administrator = match (&item.administrator, &item.role) {
            (Some(user), Some(role)) => {
                Some(FirstAdministrator { user: self.user_id(user), role: self.role_name(role) })
            }
            (Some(_), None) => return missing("role", "is required with `administrator`"),
            (None, Some(_)) => return missing("administrator", "is required with `role`"),
            (None, None) => None,
        };
        Ok(Goal::Customer(CustomerGoal {
            home,
            name: item.name.clone().and_then(|typed| typed.0),
            parent: item.parent.as_deref().map(|text| self.object_name(text, "parent")).transpose()?,
            first_administrator,
            keeps_administrator: item.keep_administrator,
        }))
    }

    fn member_id(&self, group: &str, name: &str, field: &str) -> Result<UserId, Problem> {
        match self.user_of_earlier_item(name) {
            Some(user) => Ok(user),
            None => Ok(named_member(self.request, group, name, field)?.unwrap_or(UserId::UNKNOWN)),
        }
    }

    fn leaver(&self, item: &LeaverItem, remove: bool) -> Result<Goal, Problem> {
        if remove {
            return Err(Problem::invalid_member(
                codes::INVALID_VALUE,
                "leaver",
                "can't be combined with `remove`",
            ));
        }
        let home = self.object_name(&item.home, "home")?;
        Ok(Goal::Leaver(Leaver {
            home,
            user: self.user_to_remove(&item.user),
            heir: self.user_id(&item.heir),
        }))
    }

    /// A name that finds no role yet is left to the command, because an earlier item may create the role.
    fn role_name(&self, text: &str) -> RoleName {
        self.request.resolve_role(text).map_or_else(|| RoleName::Slug(text.to_owned()), RoleName::Id)
    }

    fn no_grant(&self, item: &dto::GrantCreate) -> Result<Goal, Problem> {
        Ok(Goal::NoGrant(GrantGoal { subject: self.subject_to_remove(&item.subject)?, ..self.grant(item)? }))
    }

    fn access(&self, item: &AccessItem, remove: bool) -> Result<Goal, Problem> {
        let object = self.object_name(&item.scope, "scope")?;
        if remove {
            let subject = self.subject_to_remove(&item.subject)?;
            return Ok(Goal::Access(AccessGoal { subject, object, role: None, expires_at: None }));
        }
        let missing =
            || Problem::invalid_member(codes::MISSING_MEMBER, "role", "is required, except with `remove`");
        let role = self.role_name(item.role.as_deref().ok_or_else(missing)?);
        let subject = self.subject(&item.subject)?;
        Ok(Goal::Access(AccessGoal { subject, object, role: Some(role), expires_at: item.expires_at }))
    }

    fn subject(&self, text: &str) -> Result<SubjectName, Problem> {
        match SubjectReference::parse(text) {
            Some(SubjectReference::User(name)) => Ok(SubjectName::User(self.user_id(name))),
            Some(SubjectReference::Group(name)) => Ok(SubjectName::Group(name.to_owned())),
            None => Err(invalid_subject()),
        }
    }

    fn subject_to_remove(&self, text: &str) -> Result<SubjectName, Problem> {
        match text.strip_prefix("user:") {
            Some(name) => Ok(SubjectName::User(self.user_to_remove(name))),
            None => self.subject(text),
        }
    }

    fn user_to_remove(&self, name: &str) -> UserId {
        let of_earlier_item = self.user_of_earlier_item(name);
        of_earlier_item.or_else(|| self.request.find_user_to_remove(name)).unwrap_or(UserId::UNKNOWN)
    }

    fn grant(&self, item: &dto::GrantCreate) -> Result<GrantGoal, Problem> {
        let subject = self.subject(&item.subject)?;
        let content = content(self.request, item)?;
        Ok(GrantGoal {
            subject,
            content: item
                .role
                .as_deref()
                .map_or_else(|| content.into(), |role| ContentName::Role(self.role_name(role))),
            scope: self.scope(&item.scope)?,
            effect: item.effect.unwrap_or_default(),
            reach: Reach {
                affects: item.affects.unwrap_or_default(),
                child_types: item.child_types.unwrap_or_default(),
            },
            not_before: item.not_before,
            expires_at: item.expires_at,
        })
    }

    fn ceiling(&self, terms: &dto::CeilingTerms) -> Result<CeilingGoal, Problem> {
        let dto::CeilingTerms { slug, scope, permissions, binds, excepts } = terms.clone();
        Ok(CeilingGoal { scope: self.scope(&scope)?, slug, permissions, binds, excepts })
    }

    fn scope(&self, text: &str) -> Result<Option<ObjectName>, Problem> {
        (text != "global").then(|| self.object_name(text, "scope")).transpose()
    }

    /// The command first checks what the caller may do, and only then reports an unknown user.
    fn user_id(&self, name: &str) -> UserId {
        self.user_of_earlier_item(name).or_else(|| self.request.find_user(name)).unwrap_or(UserId::UNKNOWN)
    }

    /// A username of an earlier item does not count if it is the key of any user.
    fn user_of_earlier_item(&self, name: &str) -> Option<UserId> {
        let request = self.request;
        let is_no_key =
            |_: &&UserId| !request.app.control.accounts().is_key(&request.policy, &request.caller, name);
        self.users_by_key.get(name).or_else(|| self.users_by_username.get(name).filter(is_no_key)).copied()
    }

    fn name_of(&self, item: &ObjectItem) -> ObjectName {
        ObjectName { object_type: self.request.stored_type(&item.object_type), key: item.external_id.clone() }
    }

    pub(super) fn object_name(&self, text: &str, field: &str) -> Result<ObjectName, Problem> {
        let parsed = ObjectReference::parse(text).and_then(|ObjectReference { object_type, name: key }| {
            Some(ObjectName {
                object_type: self.request.stored_type(&object_type.parse().ok()?),
                key: key.parse().ok()?,
            })
        });
        parsed.ok_or_else(|| Problem::invalid_reference(field))
    }
}

fn role_goal(item: &RoleItem) -> Result<RoleGoal, Problem> {
    let invalid =
        |fault: InvalidName| Problem::invalid_member(codes::INVALID_VALUE, "slug", fault.to_string());
    let missing =
        || Problem::invalid_member(codes::INVALID_VALUE, "role", "needs `permissions`, or `remove`");
    Ok(RoleGoal {
        permissions: item.permissions.clone().ok_or_else(missing)?,
        slug: item.slug.parse().map_err(invalid)?,
        name: item.name.clone().and_then(|typed| typed.0),
        revision: item.revision,
    })
}
