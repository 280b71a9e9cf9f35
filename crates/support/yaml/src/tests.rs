//! What the reader takes and refuses, and the lines that its messages name.

use crate::{documents, no_member, read};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Role {
    name: Option<String>,
    permissions: Vec<String>,
    labels: std::collections::BTreeMap<String, String>,
    is_open: bool,
}

fn value(text: &str) -> Value {
    read(text, |_| true).unwrap_or_else(|error| panic!("{text:?}: {error}"))
}

fn fault(text: &str) -> String {
    read::<Vec<Role>>(text, no_member).unwrap_err().to_string()
}

#[test]
fn what_people_write_is_read() {
    let cases = [
        ("a: >\n  one\n  two\n", json!({"a": "one two"})),
        ("a: |+\n  one\n  two\n\n", json!({"a": "one\ntwo"})),
        ("a: &x [1, b]\nc: *x", json!({"a": [1, "b"], "c": [1, "b"]})),
        ("a: &x {b: 1, c: 2}\nd: {<<: *x, c: 3}", json!({"a": {"b": 1, "c": 2}, "d": {"b": 1, "c": 3}})),
        ("<<: [{a: 1}, {a: 2, b: 2}]", json!({"a": 1, "b": 2})),
        ("\u{feff}%YAML 1.2\r\n---\r\na: 007\r\n...\r\n", json!({"a": "007"})),
        ("a: no\rb: -1.5\r", json!({"a": "no", "b": -1.5})),
        ("a: !!str 1\n---\n# nothing\n", json!({"a": "1"})),
        ("# nothing", json!({})),
        ("{\n\t\"a\":\t\"\\ud83d\\ude00\\\\ud83d\\u00e4\\/\"\n}", json!({"a": "😀\\ud83dä/"})),
        ("a: [\n  b,\n]\nc: 1", json!({"a": ["b"], "c": 1})),
        ("a:\n  b: [\n    c,\n  ]\n  d: {\n    e: 1\n  }\n", json!({"a": {"b": ["c"], "d": {"e": 1}}})),
        ("- a: [\n    b\n  ]\n", json!([{"a": ["b"]}])),
        ("a:\n  b: [c,\n  d]\n", json!({"a": {"b": ["c", "d"]}})),
        ("a: [b,\nc]\n", json!({"a": ["b", "c"]})),
        ("a: \"one\ntwo\"\n", json!({"a": "one two"})),
        ("a:\tb\t# c\n", json!({"a": "b"})),
        ("a: 'b'# c\n", json!({"a": "b"})),
        ("a: [b]# c\n", json!({"a": ["b"]})),
        ("a: [folder:eu, x.*]", json!({"a": ["folder:eu", "x.*"]})),
    ];
    let misread: Vec<_> = cases
        .iter()
        .map(|(text, expected)| (text, read::<Value>(text, no_member), expected))
        .filter(|(_, found, expected)| found.as_ref() != Ok(*expected))
        .collect();
    assert!(misread.is_empty(), "{misread:#?}");
}

#[test]
fn wanted_type_decides_what_a_word_means() {
    let role: Role = read("permissions: [no, 007, 1.10, null]\nis_open: yes", no_member).unwrap();
    assert_eq!(role.permissions, ["no", "007", "1.10", "null"]);
    assert!(role.is_open);
}

#[test]
fn member_without_a_value_is_a_mistake_with_its_own_line() {
    let commented_out = "- name: a\n  permissions:\n#   - b\n\n- name: c\n";
    assert_eq!(
        fault(commented_out),
        "[0]: `permissions` is empty: list its items, or write `[]` if you mean an empty list at line 2 column 3"
    );
    for member in ["permissions: ~", "permissions: null", "labels:", "labels: {a: }", "name:", "is_open:"] {
        let message = fault(&format!("- {{}}\n- {member}\n"));
        assert!(message.contains("is empty") && message.contains("line 2"), "{member}: {message}");
    }
    assert!(fault("- permissions:\n  - a\n  -\n").contains("the item is empty"));
}

#[test]
fn kind_of_file_may_allow_a_member_without_a_value() {
    let roles: Vec<Role> = read("- {name: , permissions: , labels: }", |_| true).unwrap();
    assert_eq!(roles, [Role::default()]);
    assert!(read::<Role>("name:\nlabels:", |path| path == ["name"]).unwrap_err().cause.contains("`labels`"));
}

#[test]
fn mistake_names_its_cause_and_its_line() {
    for (text, cause, line) in [
        ("- name: a\n  labels: {b: 1,\n    b: 2}", "[0].labels: `b` is listed twice", 3),
        ("- name: a\n  nam: b", "unknown field `nam`", 2),
        ("- name: a\n  is_open: maybe", "[0].is_open: invalid type", 2),
        ("- {}\n- [a]", "invalid type: sequence", 2),
        ("- {}\n---\n- {}", "one YAML document", 3),
        ("- {}\n- name: !include x", "`!include`", 2),
        ("- {}\n- <<: a", "`<<` needs a map", 2),
        ("- {}\n- &a [*a]", "its own anchor", 2),
        ("- {}\n- *a", "unknown anchor", 2),
        ("- {}\n\0- {}", "NUL character", 2),
        ("- {}\n- name:\u{a0}a", "line 2 has a no-break space", 2),
    ] {
        let message = fault(text);
        assert!(
            message.contains(cause) && message.contains(&format!("at line {line} ")),
            "{text:?}: {message}"
        );
    }
}

#[test]
fn nesting_is_limited_with_the_aliases_written_out() {
    let nested = |levels: usize, inner: &str| format!("{}{inner}{}", "[".repeat(levels), "]".repeat(levels));
    assert!(value(&nested(16, "a")).is_array());
    let through_alias = format!("- &a {}\n- {}", nested(10, "a"), nested(10, "*a"));
    for text in [nested(17, "a"), nested(100_000, ""), "- ".repeat(100_000), through_alias] {
        let cause = documents(&text).unwrap_err().cause;
        assert!(cause.contains("16 levels"), "{cause}");
    }
}

#[test]
fn aliases_that_multiply_are_refused() {
    let levels = (1..10).map(|level| format!("- &a{level} [{}]\n", format!("*a{},", level - 1).repeat(10)));
    let text = format!("- &a0 []\n{}", levels.collect::<String>());
    assert!(documents(&text).unwrap_err().cause.contains("aliases written out"));
}
