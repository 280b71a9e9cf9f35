//! The errors in the ceilings of a scenario.
#![expect(clippy::unwrap_used, reason = "a test")]

use charter_scenarios::{Format, parse, run};

fn report(ceiling: &str, expected: &str) -> String {
    let text = format!(
        "name: test\ncatalog: [{{key: a.b.c, object_types: [b]}}]\nusers: [carl]\ngroups: {{crew: [carl]}}\n\
         objects: [{{type: b, name: x}}]\nceilings: [{{name: never, {ceiling}}}]\n\
         checks: [{{user: carl, permission: a.b.c, expect: {{ceilings: [{expected}]}}}}]"
    );
    parse("test.yaml", text.as_bytes(), Format::Yaml).unwrap().iter().map(|it| run(it).to_string()).collect()
}

#[test]
fn wrong_ceiling_or_expectation_is_reported_with_its_cause() {
    for (ceiling, expected, cause) in [
        ("keys: all, binds: everyone", "never", "needs a folder"),
        ("keys: all, binds: everyone, on: 'b:x'", "never", "is not a folder"),
        ("keys: ['a.*'], binds: everyone", "never", "is not a permission"),
        ("keys: [a.b.c], binds: [carl]", "never", "is not a group"),
        ("keys: [a.b.c], binds: []", "never", "not empty"),
        ("keys: [a.b.c], binds: crew", "never", "the word `everyone`"),
        ("keys: [a.b.c], binds: [crew]", "nevre", "is not a ceiling"),
        ("keys: [a.b.c], binds: [crew]", "", "capped by [never]"),
    ] {
        let report = report(ceiling, expected);
        assert!(report.contains(cause), "{report}");
    }
}
