//! JSON that two parsers could read differently, at every position of every request body. It is refused, and nothing is
//! changed.

use crate::{
    route_fixture::{ADMIN, RouteFixture},
    support::{Reply, access_table},
};
use charter_http::RouteRule;
use serde_json::Value;

/// A position in a value: the index of the member or element on each level, outermost first.
type Position = Vec<usize>;

fn children(value: &Value) -> Vec<&Value> {
    match value {
        Value::Array(elements) => elements.iter().collect(),
        Value::Object(members) => members.values().collect(),
        _ => Vec::new(),
    }
}

fn positions(value: &Value) -> Vec<(Position, Value)> {
    let mut all = vec![(Vec::new(), value.clone())];
    for (at, child) in children(value).into_iter().enumerate() {
        for (mut position, inner) in positions(child) {
            position.insert(0, at);
            all.push((position, inner));
        }
    }
    all
}

/// Returns the value as text, with other text at one position.
fn replaced_at(value: &Value, position: &[usize], text: &str) -> String {
    let Some((at, rest)) = position.split_first() else { return text.to_owned() };
    let replace_child = |(number, child): (usize, &Value)| {
        if number == *at { replaced_at(child, rest, text) } else { child.to_string() }
    };
    let parts: Vec<String> = children(value).into_iter().enumerate().map(replace_child).collect();
    match value {
        Value::Object(members) => {
            let named = members
                .keys()
                .zip(parts)
                .map(|(name, part)| format!("{}:{part}", Value::from(name.as_str())));
            format!("{{{}}}", named.collect::<Vec<_>>().join(","))
        }
        _ => format!("[{}]", parts.join(",")),
    }
}

/// Returns invalid replacements for a value, each with whether it makes the whole body malformed.
fn invalid_values(original: &Value) -> Vec<(String, bool)> {
    let text = original.to_string();
    let mut values =
        vec![("NaN".to_owned(), true), ("01".to_owned(), true), ("\"\\ud800\"".to_owned(), true)];
    match original {
        Value::Object(members) => {
            let duplicate = members.iter().next().map_or_else(
                || "\"zzz\":1,\"zzz\":1".to_owned(),
                |(name, value)| format!("{}:{value}", Value::from(name.as_str())),
            );
            let comma = if members.is_empty() { "" } else { "," };
            values.push((format!("{}{comma}{duplicate}}}", text.strip_suffix('}').unwrap()), true));
            values.push((format!("[{text}]"), false));
            values.push(("7".to_owned(), false));
        }
        Value::Array(_) => values.push(("{\"0\":1}".to_owned(), false)),
        Value::String(_) => {
            for other in ["7", "{}", "[[]]", "true"] {
                values.push((other.to_owned(), false));
            }
        }
        Value::Number(_) => {
            let numbers = [
                "9007199254740993",
                "9223372036854775808",
                "18446744073709551616",
                "-0",
                "-1",
                "1e2",
                "1.0",
                "\"1\"",
            ];
            values.extend(numbers.map(|number| (number.to_owned(), false)));
        }
        Value::Bool(_) => values.extend(["0", "\"true\"", "[]"].map(|other| (other.to_owned(), false))),
        Value::Null => {}
    }
    values
}

/// AuthZEN evaluates each item of a batch separately: one that can't be parsed is denied.
fn is_denied_batch(row: &RouteRule, reply: &Reply) -> bool {
    let evaluations = reply.body["evaluations"].as_array();
    row.path == "/access/v1/evaluations"
        && reply.status == 200
        && evaluations.is_some_and(|all| all.iter().all(|one| one["decision"] == false))
}

#[tokio::test]
async fn ambiguous_json_is_refused_at_every_position() {
    let mut fixture = RouteFixture::new().await;
    let mut tried = 0;
    for row in access_table() {
        let prepared = fixture.prepare(row, ADMIN).await;
        let Some(valid_body) = prepared.body().cloned() else { continue };
        let head = fixture.api.head();
        let mut bodies = vec![
            (format!("\u{feff}{valid_body}"), true),
            (format!("{valid_body}{valid_body}"), true),
            (format!("{valid_body} x"), true),
            (valid_body.to_string().trim_end_matches('}').to_owned(), true),
        ];
        for (position, original) in positions(&valid_body) {
            let at =
                |(text, malformed): (String, bool)| (replaced_at(&valid_body, &position, &text), malformed);
            bodies.extend(invalid_values(&original).into_iter().map(at));
        }
        for (body, malformed) in bodies {
            let call = fixture
                .api
                .call(row.method, &prepared.path(row))
                .by(fixture.secrets[ADMIN].as_ref().unwrap());
            let call = call.header("if-match", "*").header("host", "charter.example");
            let reply =
                call.header("x-reason", "a test").raw("application/json", body.as_bytes()).send().await;
            let refused = (400..500).contains(&reply.status) || is_denied_batch(row, &reply);
            assert!(refused, "{row:?} {body}: {} {}", reply.status, reply.text);
            assert!(!malformed || reply.status == 400, "{row:?} {body}: {} {}", reply.status, reply.text);
            tried += 1;
        }
        fixture.api.unchanged_since(head);
    }
    assert!(tried > 1_000, "{tried} bodies");
}
