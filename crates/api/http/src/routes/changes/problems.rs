//! Says in a problem which item it is about, and which of its members.

use crate::routes::references::{named_in_terms, naming_home};
use charter_api_types::ChangeItem;
use charter_http_core::problem::Problem;

/// Puts the place of an item before the field of a problem: `parent` becomes `changes[3].object.parent`.
pub(crate) fn in_item(problem: Problem, index: usize, item: &ChangeItem) -> Problem {
    let field = match (item.kinds().as_slice(), problem.field()) {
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
