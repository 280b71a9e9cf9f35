//! Says in a problem which item it is about, and which of its members.

use charter_api_types as dto;
use charter_http_core::problem::Problem;

/// Returns the kinds that an item has. It should have one.
pub(super) fn kinds_of(item: &dto::ChangeItem) -> Vec<&'static str> {
    let kinds = [
        ("user", item.user.is_some()),
        ("group", item.group.is_some()),
        ("member", item.member.is_some()),
        ("object", item.object.is_some()),
        ("grant", item.grant.is_some()),
    ];
    kinds.into_iter().filter(|(_, is_present)| *is_present).map(|(kind, _)| kind).collect()
}

/// Puts the place of an item before the field of a problem: `parent` becomes `changes[3].object.parent`.
pub(super) fn in_item(problem: Problem, index: usize, item: &dto::ChangeItem) -> Problem {
    let field = match (kinds_of(item).as_slice(), problem.field()) {
        ([kind], Some(member)) if member != *kind => format!("changes[{index}].{kind}.{member}"),
        ([kind], _) => format!("changes[{index}].{kind}"),
        _ => format!("changes[{index}]"),
    };
    problem.with_field(&field)
}

/// Repeats the name by which an item refers to something that is missing.
pub(super) fn named_in(mut problem: Problem, item: &dto::ChangeItem) -> Problem {
    if let Some(object) = &item.object {
        let parent = object.parent.as_ref().and_then(Option::as_deref).unwrap_or_default();
        problem = problem
            .naming("object", "object", &format!("{}:{}", object.object_type, object.external_id))
            .naming("parent", "object", parent)
            .naming("owner", "user", object.owner.as_deref().unwrap_or_default());
    }
    if let Some(member) = &item.member {
        problem = problem.naming("group", "group", &member.group).naming("user", "user", &member.user);
    }
    if let Some(grant) = &item.grant {
        let (kind, name) = grant.subject.split_once(':').unwrap_or(("subject", &grant.subject));
        problem = problem.naming("subject", kind, name).naming("scope", "object", &grant.scope).naming(
            "role",
            "role",
            grant.role.as_deref().unwrap_or_default(),
        );
    }
    problem
}
