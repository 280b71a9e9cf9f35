//! What the generators of clients need in the OpenAPI document. `make generated-clients` runs two real ones.

use crate::{
    openapi::{collect_references, document},
    support::Api,
};
use serde_json::Value;
use std::collections::BTreeSet;

fn texts(list: &Value) -> Vec<&str> {
    list.as_array().into_iter().flatten().map(|value| value.as_str().unwrap()).collect()
}

#[test]
fn each_value_of_an_enumeration_has_a_name_of_its_own() {
    let document = document();
    let schemas = document["components"]["schemas"].as_object().unwrap();
    let mut taken: BTreeSet<&str> = schemas.keys().map(String::as_str).collect();
    for (name, schema) in schemas {
        let constants = texts(&schema["x-enum-varnames"]);
        assert_eq!(constants.len(), texts(&schema["enum"]).len(), "{name}");
        for constant in constants {
            assert!(constant.chars().all(|c| c.is_ascii_alphanumeric()), "{constant}");
            assert!(taken.insert(constant), "{constant} is declared twice");
        }
    }
    assert!(taken.contains("EffectAllow"));
}

/// Collects the places of the object schemas that name no member and allow none. They become empty types.
fn collect_empty_objects(value: &Value, place: &str, found: &mut Vec<String>) {
    let is_object = value["type"] == "object"
        || value["type"].as_array().is_some_and(|types| types.iter().any(|name| name == "object"));
    let has_members = value["properties"].as_object().is_some_and(|members| !members.is_empty());
    if is_object && !has_members && value.get("additionalProperties").is_none() {
        found.push(place.to_owned());
    }
    for (name, member) in
        value.as_object().into_iter().flatten().filter(|(name, _)| !name.starts_with("example"))
    {
        collect_empty_objects(member, &format!("{place}/{name}"), found);
    }
    for item in value.as_array().into_iter().flatten() {
        collect_empty_objects(item, place, found);
    }
}

#[test]
fn no_object_is_an_empty_type() {
    let mut found = Vec::new();
    collect_empty_objects(&document(), "", &mut found);
    assert_eq!(found, Vec::<String>::new());
}

/// Returns the codes of the manual's rows that have a status.
fn codes_in(page: &str) -> BTreeSet<&str> {
    let rows = page.lines().filter_map(|line| match line.split('|').map(str::trim).collect::<Vec<_>>()[..] {
        ["", _status, codes, _meaning, ""] => Some(codes),
        _ => None,
    });
    rows.flat_map(|codes| codes.split('`').skip(1).step_by(2)).collect()
}

#[test]
fn codes_of_problems_are_listed_and_a_later_one_is_valid() {
    let document = document();
    let listed: BTreeSet<&str> =
        texts(&document["components"]["schemas"]["ProblemCode"]["enum"]).into_iter().collect();
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/errors.md"))
            .unwrap();
    let documented = codes_in(&page);
    let differing: Vec<_> = listed.symmetric_difference(&documented).collect();
    assert!(differing.is_empty(), "`errors.md` and the API document differ in {differing:?}");

    let code = &document["components"]["schemas"]["ProblemBody"]["properties"]["code"];
    assert!(code["type"] == "string" && code.get("enum").is_none(), "{code}");
}

#[tokio::test]
async fn document_for_applications_has_only_their_routes_and_all_that_those_refer_to() {
    let api = Api::new().await;
    let document = api.call("GET", "/api/openapi/application.json").send().await.ok(200).body;

    let paths = document["paths"].as_object().unwrap();
    for path in ["/api/v1/check", "/api/v1/filter", "/api/v1/changes", "/api/v1/comparisons"] {
        assert!(paths.contains_key(path), "{path}");
    }
    assert!(!paths.contains_key("/api/v1/integrations") && paths.len() < 60, "{:?}", paths.keys());
    let mut references = BTreeSet::new();
    collect_references(&document, &mut references);
    for reference in references {
        assert!(document.pointer(&reference[1..]).is_some(), "{reference}");
    }
}

/// Collects the optional lists that can't be null, in a schema and in all that it refers to.
fn collect_lists(
    document: &Value,
    schema: &Value,
    name: &str,
    seen: &mut BTreeSet<String>,
    found: &mut BTreeSet<String>,
) {
    if let Some(reference) = schema["$ref"].as_str().filter(|reference| seen.insert((*reference).to_owned()))
    {
        let name = reference.rsplit('/').next().unwrap();
        collect_lists(document, document.pointer(&reference[1..]).unwrap(), name, seen, found);
    }
    for (member, property) in schema["properties"].as_object().into_iter().flatten() {
        if property["type"] == "array" && !texts(&schema["required"]).contains(&member.as_str()) {
            found.insert(format!("{name}.{member}"));
        }
    }
    let members = schema.as_object().into_iter().flat_map(|members| members.values());
    for inner in members.chain(schema.as_array().into_iter().flatten()) {
        collect_lists(document, inner, name, seen, found);
    }
}

/// A generated client in Java sends an empty list for each such list that its caller has not set.
#[test]
fn optional_list_of_a_request_can_be_null_unless_an_empty_list_means_the_same_as_none() {
    let document = document();
    let operations =
        document["paths"].as_object().unwrap().values().flat_map(|path| path.as_object().unwrap().values());
    let mut seen = BTreeSet::new();
    let mut found = BTreeSet::new();
    for operation in operations {
        collect_lists(&document, &operation["requestBody"], "body", &mut seen, &mut found);
    }
    assert_eq!(Vec::from_iter(found), EMPTY_MEANS_NONE);
}

/// The server reads each of these lists as empty if it is absent.
const EMPTY_MEANS_NONE: [&str; 32] = [
    "AccessReviewAnswers.keep",
    "AccessReviewAnswers.revoke",
    "AccessReviewCreate.reviewers",
    "ApplicationDescription.types",
    "AuthzenEvaluationsRequest.evaluations",
    "CatalogDocument.object_types",
    "CatalogDocument.permissions",
    "CatalogDocument.roles",
    "CatalogPermission.object_types",
    "CatalogRole.includes",
    "CeilingTerms.excepts",
    "GrantBatch.inheritance",
    "GrantBatch.issue",
    "GrantBatch.revoke",
    "GrantBatch.transfers",
    "GrantBatch.unchanged",
    "ImportListingChange.add",
    "ImportListingChange.remove",
    "IntegrationCreate.acts_for",
    "InvitationCreate.groups",
    "InvitationCreate.leave_out",
    "MapRequest.closed",
    "MapRequest.open",
    "MembersChange.add",
    "MembersChange.remove",
    "RoleCreate.permissions",
    "ScimUser.groups",
    "SyncCurrent.containers",
    "SyncCurrent.users",
    "TypeDescription.actions",
    "UserCreate.groups",
    "UserCreate.leave_out",
];
