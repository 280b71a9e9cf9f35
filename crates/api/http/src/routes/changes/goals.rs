//! Converts an item to its goal, for a request and for a simulation alike. The command looks up objects, groups and
//! new roles, because it knows those that earlier items create.

use super::lookup::Lookup;
use crate::{routes::grants::StatedContent, views::lists::filters::invalid_subject};
use charter_api_types::{
    self as dto, AccessItem, ChangeItem, CustomerItem, GroupItem, LeaverItem, MemberItem, ObjectItem,
    RoleItem,
};
use charter_commands::goals::{
    AccessGoal, CeilingGoal, ContentName, CustomerGoal, CustomerMember, FirstAdministrator, Goal, GrantGoal,
    Leaver, Membership, ObjectGoal, ObjectName, OtherTimes, RoleGoal, SubjectName,
};
use charter_events::{InvalidName, ObjectReference, Reach, SubjectReference, UserId};
use charter_http_core::{codes, problem::Problem};

/// Returns the goal of an item of any kind but `user`, whose names only a server can encrypt.
///
/// # Errors
/// Fails if the item has not exactly one such kind, or if its members contradict each other.
pub fn goal_of(lookup: &impl Lookup, item: &ChangeItem) -> Result<Goal, Problem> {
    let items = Items(lookup);
    Ok(match item {
        _ if item.kinds().len() > 1 => return Err(not_one_kind()),
        ChangeItem { group: Some(group), remove: false, .. } => items.group(group)?,
        ChangeItem { group: Some(group), .. } => Goal::NoGroup(group.slug.clone()),
        ChangeItem { member: Some(member), remove, .. } => items.member(member, *remove)?,
        ChangeItem { customer: Some(customer), remove, .. } => items.customer(customer, *remove)?,
        ChangeItem { object: Some(object), remove: false, .. } => Goal::Object(items.object(object)?),
        ChangeItem { object: Some(object), .. } => Goal::NoObject(items.name_of(object)),
        ChangeItem { grant: Some(grant), remove: false, .. } => Goal::Grant(items.grant(grant)?),
        ChangeItem { grant: Some(grant), .. } => items.no_grant(grant)?,
        ChangeItem { access: Some(access), remove, .. } => items.access(access, *remove)?,
        ChangeItem { ceiling: Some(terms), remove: false, .. } => Goal::Ceiling(items.ceiling(terms)?),
        ChangeItem { ceiling: Some(terms), .. } => Goal::NoCeiling(items.ceiling(terms)?),
        ChangeItem { leaver: Some(leaver), remove, .. } => items.leaver(leaver, *remove)?,
        ChangeItem { role: Some(role), remove: false, .. } => Goal::Role(role_goal(role)?),
        ChangeItem { role: Some(role), .. } => Goal::NoRole(lookup.role_name(&role.slug)),
        _ => return Err(not_one_kind()),
    })
}

fn not_one_kind() -> Problem {
    let detail = "must have exactly one of `user`, `group`, `member`, `object`, `grant`, `access`, `ceiling`, \
                  `customer`, `leaver` and `role`";
    Problem::invalid_member(codes::INVALID_VALUE, "", detail)
}

struct Items<'a, L>(&'a L);

impl<L: Lookup> Items<'_, L> {
    fn object(&self, item: &ObjectItem) -> Result<ObjectGoal, Problem> {
        let folder = |parent: &Option<String>| {
            parent.as_deref().map(|text| object_name(self.0, text, "parent")).transpose()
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
            return Ok(self.0.user_id(name));
        }
        self.0.own_service().ok_or_else(|| {
            let detail = "can be null only for an integration that acts as itself";
            Problem::invalid_member(codes::INVALID_VALUE, "owner", detail)
        })
    }

    fn group(&self, item: &GroupItem) -> Result<Goal, Problem> {
        let group = item.slug.to_string();
        let find_member =
            |(index, name): (usize, &String)| self.0.member_id(&group, name, &format!("members[{index}]"));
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
                let home = object_name(self.0, customer, "customer")?;
                if !remove {
                    return Ok(Goal::CustomerMember(CustomerMember {
                        home,
                        user: self.0.user_id(&item.user),
                    }));
                }
                let member = CustomerMember { home, user: self.0.user_to_remove(&item.user) };
                Ok(Goal::NoCustomerMember {
                    member,
                    heir: item.heir.as_deref().map(|heir| self.0.user_id(heir)),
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
        let stated = Membership { group: group.to_owned(), user: self.0.member_id(group, user, "user")? };
        if remove {
            return Ok(Goal::NoMember(Membership { user: self.0.user_to_remove(user), ..stated }));
        }
        Ok(Goal::Member(stated))
    }

    fn customer(&self, item: &CustomerItem, remove: bool) -> Result<Goal, Problem> {
        let home =
            ObjectName { object_type: self.0.stored_type(&item.object_type), key: item.external_id.clone() };
        if remove {
            return Ok(Goal::NoCustomer(home));
        }
        let missing = |member, detail| Err(Problem::invalid_member(codes::MISSING_MEMBER, member, detail));
        let first_administrator = match (&item.administrator, &item.role) {
            (Some(user), Some(role)) => {
                Some(FirstAdministrator { user: self.0.user_id(user), role: self.0.role_name(role) })
            }
            (Some(_), None) => return missing("role", "is required with `administrator`"),
            (None, Some(_)) => return missing("administrator", "is required with `role`"),
            (None, None) => None,
        };
        Ok(Goal::Customer(CustomerGoal {
            home,
            name: item.name.clone().and_then(|typed| typed.0),
            parent: item.parent.as_deref().map(|text| object_name(self.0, text, "parent")).transpose()?,
            first_administrator,
            keeps_administrator: item.keep_administrator,
        }))
    }

    fn leaver(&self, item: &LeaverItem, remove: bool) -> Result<Goal, Problem> {
        if remove {
            return Err(Problem::invalid_member(
                codes::INVALID_VALUE,
                "leaver",
                "can't be combined with `remove`",
            ));
        }
        let home = object_name(self.0, &item.home, "home")?;
        Ok(Goal::Leaver(Leaver {
            home,
            user: self.0.user_to_remove(&item.user),
            heir: self.0.user_id(&item.heir),
        }))
    }

    fn no_grant(&self, item: &dto::GrantCreate) -> Result<Goal, Problem> {
        Ok(Goal::NoGrant(GrantGoal { subject: self.subject_to_remove(&item.subject)?, ..self.grant(item)? }))
    }

    fn access(&self, item: &AccessItem, remove: bool) -> Result<Goal, Problem> {
        let object = object_name(self.0, &item.scope, "scope")?;
        if remove {
            let subject = self.subject_to_remove(&item.subject)?;
            return Ok(Goal::Access(AccessGoal { subject, object, role: None, expires_at: None }));
        }
        let missing =
            || Problem::invalid_member(codes::MISSING_MEMBER, "role", "is required, except with `remove`");
        let role = self.0.role_name(item.role.as_deref().ok_or_else(missing)?);
        let subject = self.subject(&item.subject)?;
        Ok(Goal::Access(AccessGoal { subject, object, role: Some(role), expires_at: item.expires_at }))
    }

    fn subject(&self, text: &str) -> Result<SubjectName, Problem> {
        match SubjectReference::parse(text) {
            Some(SubjectReference::User(name)) => Ok(SubjectName::User(self.0.user_id(name))),
            Some(SubjectReference::Group(name)) => Ok(SubjectName::Group(name.to_owned())),
            None => Err(invalid_subject()),
        }
    }

    fn subject_to_remove(&self, text: &str) -> Result<SubjectName, Problem> {
        match SubjectReference::parse(text) {
            Some(SubjectReference::User(name)) => Ok(SubjectName::User(self.0.user_to_remove(name))),
            _ => self.subject(text),
        }
    }

    fn grant(&self, item: &dto::GrantCreate) -> Result<GrantGoal, Problem> {
        let subject = self.subject(&item.subject)?;
        let content = match StatedContent::of(item.role.as_deref(), item.permissions.as_deref())? {
            StatedContent::Role(role) => ContentName::Role(self.0.role_name(role)),
            StatedContent::Keys(keys) => ContentName::Keys(keys.to_vec()),
        };
        Ok(GrantGoal {
            subject,
            content,
            scope: self.scope(&item.scope)?,
            effect: item.effect.unwrap_or_default(),
            reach: Reach {
                affects: item.affects.unwrap_or_default(),
                child_types: item.child_types.unwrap_or_default(),
            },
            not_before: item.not_before,
            expires_at: item.expires_at,
            other_times: OtherTimes::default(),
            spares_other_shares: false,
        })
    }

    fn ceiling(&self, terms: &dto::CeilingTerms) -> Result<CeilingGoal, Problem> {
        let dto::CeilingTerms { slug, scope, permissions, binds, excepts } = terms.clone();
        Ok(CeilingGoal { scope: self.scope(&scope)?, slug, permissions, binds, excepts })
    }

    fn scope(&self, text: &str) -> Result<Option<ObjectName>, Problem> {
        (text != "global").then(|| object_name(self.0, text, "scope")).transpose()
    }

    fn name_of(&self, item: &ObjectItem) -> ObjectName {
        ObjectName { object_type: self.0.stored_type(&item.object_type), key: item.external_id.clone() }
    }
}

pub(super) fn object_name(lookup: &impl Lookup, text: &str, field: &str) -> Result<ObjectName, Problem> {
    let parsed = ObjectReference::parse(text).and_then(|ObjectReference { object_type, name: key }| {
        Some(ObjectName {
            object_type: lookup.stored_type(&object_type.parse().ok()?),
            key: key.parse().ok()?,
        })
    });
    parsed.ok_or_else(|| Problem::invalid_reference(field))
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
