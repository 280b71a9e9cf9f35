//! Whether the rules of a role cover a request, as in Kubernetes' own RBAC. It is pure.

use k8s_openapi::api::{
    authorization::v1::{ResourceAttributes, SubjectAccessReviewSpec},
    rbac::v1::PolicyRule,
};

pub(super) fn covers(rule: &PolicyRule, request: &SubjectAccessReviewSpec) -> bool {
    match (&request.resource_attributes, &request.non_resource_attributes) {
        (Some(resource), None) => covers_resource(rule, resource),
        (None, Some(other)) => {
            let path = text(&other.path);
            let fits = |url: &String| {
                url == path || (url.ends_with('*') && path.starts_with(url.trim_end_matches('*')))
            };
            lists(&rule.verbs, text(&other.verb)) && rule.non_resource_urls.iter().flatten().any(fits)
        }
        _ => false,
    }
}

fn covers_resource(rule: &PolicyRule, request: &ResourceAttributes) -> bool {
    let resources = rule.resources.as_deref().unwrap_or_default();
    let has_resource = match (text(&request.resource), text(&request.subresource)) {
        (resource, "") => lists(resources, resource),
        (resource, sub) => {
            lists(resources, &format!("{resource}/{sub}")) || resources.contains(&format!("*/{sub}"))
        }
    };
    let names = rule.resource_names.as_deref().unwrap_or_default();
    has_resource
        && lists(&rule.verbs, text(&request.verb))
        && lists(rule.api_groups.as_deref().unwrap_or_default(), text(&request.group))
        && (names.is_empty() || names.iter().any(|name| name == text(&request.name)))
}

fn lists(list: &[String], item: &str) -> bool {
    list.iter().any(|entry| entry == "*" || entry == item)
}

fn text(value: &Option<String>) -> &str {
    value.as_deref().unwrap_or_default()
}
