//! SCIM's filters, alone and in the paths of patches: a filter means what its plainest spelling means.

use crate::seeds::{self, Seeds};
use charter_events::unicode::composed;
use charter_http_core::body;
use charter_scim::{
    check_patch,
    filter::{Field, Filter, Literal, ResourceType},
};
use serde_json::{Map, Value, json};

const TERMS_MAX: usize = 32;

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(input) else { return false };
    let mut is_accepted = false;
    for kind in [ResourceType::User, ResourceType::Group] {
        let message = body::parse(input).unwrap_or_else(|_| removal(text));
        let mut filters = check_patch(kind, message).unwrap_or_default();
        filters.extend(Filter::parse(kind, text));
        filters.iter().for_each(|filter| check(kind, filter));
        is_accepted |= !filters.is_empty();
    }
    is_accepted
}

fn removal(path: &str) -> Map<String, Value> {
    Map::from_iter([
        ("schemas".to_owned(), json!(["urn:ietf:params:scim:api:messages:2.0:PatchOp"])),
        ("Operations".to_owned(), json!([{"op": "remove", "path": path}])),
    ])
}

fn check(kind: ResourceType, filter: &Filter) {
    assert!(terms(filter) <= TERMS_MAX);
    let plain = spelled(filter, false);
    // Its parentheses and escapes may take the plain spelling beyond a limit.
    let is_within_limits = plain.len() <= 4_096 && depth(filter) < 16;
    // A few letters compose with their accent only in lower case. Literals keep them apart, as the tags of names do.
    if is_within_limits && composed(&plain) == plain {
        let reread = Filter::parse(kind, &plain).expect("the plain spelling is valid");
        assert_eq!(&reread, filter, "{plain}");
    }
}

fn terms(filter: &Filter) -> usize {
    match filter {
        Filter::And(left, right) | Filter::Or(left, right) => terms(left) + terms(right),
        Filter::Not(inner) | Filter::Has(_, inner) => terms(inner),
        Filter::Present(_) | Filter::Compare(..) => 1,
    }
}

fn depth(filter: &Filter) -> usize {
    match filter {
        Filter::And(left, right) | Filter::Or(left, right) => 1 + depth(left).max(depth(right)),
        Filter::Not(inner) | Filter::Has(_, inner) => 1 + depth(inner),
        Filter::Present(_) | Filter::Compare(..) => 0,
    }
}

/// Writes a filter with all parentheses, so that no precedence counts.
fn spelled(filter: &Filter, is_in_list: bool) -> String {
    let part = |filter| spelled(filter, is_in_list);
    let name = |field| {
        let path = path(field);
        path.split_once('.').filter(|_| is_in_list).map_or(path, |(_, below)| below)
    };
    match filter {
        Filter::And(left, right) => format!("({} and {})", part(left), part(right)),
        Filter::Or(left, right) => format!("({} or {})", part(left), part(right)),
        Filter::Not(inner) => format!("not ({})", part(inner)),
        Filter::Has(list, inner) => format!("{list:?}[{}]", spelled(inner, true)),
        Filter::Present(field) => format!("{} pr", name(*field)),
        Filter::Compare(field, operator, literal) => {
            let value = match literal {
                Literal::Text(text) => json!(text),
                Literal::Bool(value) => json!(value),
                Literal::Time(time) => json!(time),
                Literal::Null => Value::Null,
            };
            format!("{} {operator:?} {value}", name(*field))
        }
    }
}

const fn path(field: Field) -> &'static str {
    match field {
        Field::Id => "id",
        Field::ExternalId => "externalId",
        Field::UserName => "userName",
        Field::DisplayName => "displayName",
        Field::Active => "active",
        Field::Email => "emails.value",
        Field::EmailType => "emails.type",
        Field::EmailPrimary => "emails.primary",
        Field::Groups => "groups.value",
        Field::GroupsDisplay => "groups.display",
        Field::Members => "members.value",
        Field::MembersType => "members.type",
        Field::ResourceType => "meta.resourceType",
        Field::Created => "meta.created",
    }
}

pub(crate) fn seeds() -> Seeds {
    let mut texts = seeds::literals("crates/server/tests/routes/scim/filters.rs")?;
    texts.extend(seeds::literals("crates/api/api-types/src/scim.rs")?);
    let patch = json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
        "Operations": [
            {"op": "Replace", "path": "emails[type eq \"work\"].value", "value": "ada@example.org"},
            {"op": "add", "value": {"urn:ietf:params:scim:schemas:core:2.0:User": {"active": false}}},
        ],
    });
    texts.push(patch.to_string());
    texts.push("meta.created gt \"2026-01-31T12:00:00.5+01:00\" and active eq true".to_owned());
    Ok(seeds::as_bytes(texts))
}
