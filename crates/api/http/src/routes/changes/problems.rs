//! Says in a problem which item it is about, and which of its members.

use super::items::ChangeItem;
use crate::routes::references::{named_in_terms, naming_home};
use charter_http_core::problem::Problem;

/// Returns the kinds that an item has. It should have one.
pub(super) fn kinds_of(item: &ChangeItem) -> Vec<&'static str> {
    let kinds = [
        ("user", item.user.is_some()),
        ("group", item.group.is_some()),
        ("member", item.member.is_some()),
        ("object", item.object.is_some()),
        ("grant", item.grant.is_some()),
        ("access", item.access.is_some()),
        ("ceiling", item.ceiling.is_some()),
        ("customer", item.customer.is_some()),
        ("leaver", item.leaver.is_some()),
        ("role", item.role.is_some()),
    ];
    kinds.into_iter().filter(|(_, is_present)| *is_present).map(|(kind, _)| kind).collect()
}

/// Puts the place of an item before the field of a problem: `parent` becomes `changes[3].object.parent`.
pub(crate) fn in_item(problem: Problem, index: usize, item: &ChangeItem) -> Problem {
    let field = match (kinds_of(item).as_slice(), problem.field()) {
        ([kind], Some(member)) if member != *kind => format!("changes[{index}].{kind}.{member}"),
        ([kind], _) => format!("changes[{index}].{kind}"),
        _ => format!("changes[{index}]"),
    };
    problem.with_field(&field)
}

/// Repeats the name by which an item refers to something that is missing.
pub(crate) fn named_in(mut problem: Problem, item: &ChangeItem) -> Problem {
    if let Some(object) = &item.object {
        let parent = object.parent.as_ref().and_then(Option::as_deref).unwrap_or_default();
        problem = problem
            .naming("object", "object", &format!("{}:{}", object.object_type, object.external_id))
            .naming("parent", "object", parent)
            .naming("owner", "user", object.owner.as_ref().and_then(Option::as_deref).unwrap_or_default());
    }
    if let Some(group) = &item.group {
        problem = naming_home(problem, &group.slug);
    }
    if let Some(leaver) = &item.leaver {
        problem = problem.naming("home", "home", &leaver.home).naming("heir", "user", &leaver.heir);
    }
    if let Some(member) = &item.member {
        problem = problem
            .naming("group", "group", member.group.as_deref().unwrap_or_default())
            .naming("customer", "object", member.customer.as_deref().unwrap_or_default())
            .naming("user", "user", &member.user);
    }
    if let Some(customer) = &item.customer {
        problem = problem
            .naming("parent", "object", customer.parent.as_deref().unwrap_or_default())
            .naming("administrator", "user", customer.administrator.as_deref().unwrap_or_default())
            .naming("role", "role", customer.role.as_deref().unwrap_or_default());
    }
    if let Some(slug) = item.role.as_ref().and_then(|role| role.slug.parse().ok()) {
        problem = naming_home(problem, &slug);
    }
    if let Some(heir) = item.user.as_ref().and_then(|user| user.objects.as_ref()?.strip_prefix("user:")) {
        problem = problem.naming("objects", "user", heir);
    }
    for (index, name) in item.group.iter().flat_map(|group| &group.members).flatten().enumerate() {
        problem = problem.naming(&format!("members[{index}]"), "user", name);
    }
    if let Some(grant) = &item.grant {
        problem = named_in_grant(problem, &grant.subject, &grant.scope, grant.role.as_deref());
    }
    if let Some(terms) = &item.ceiling {
        problem = named_in_terms(problem, terms);
    }
    if let Some(access) = &item.access {
        problem = named_in_grant(problem, &access.subject, &access.scope, access.role.as_deref());
    }
    problem
}

fn named_in_grant(problem: Problem, subject: &str, scope: &str, role: Option<&str>) -> Problem {
    let problem = problem.naming_subject(subject).naming("scope", "object", scope);
    problem.naming("role", "role", role.unwrap_or_default())
}
