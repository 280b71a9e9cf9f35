//! Each refusal names the line, the column and the cause.

use crate::{refusal, stated};
use charter_acl::{DECLARATIONS_MAX, FILE_BYTES_MAX, Set, parse};

/// Checks a text in which `^` marks the position that the refusal must name.
#[track_caller]
fn refused(file: &str, marked: &str, cause: &str) {
    let (before, _) = marked.split_once('^').unwrap();
    let line = before.split('\n').count();
    let column = before.rsplit('\n').next().unwrap().chars().count() + 1;
    let message = refusal(file, &marked.replacen('^', "", 1));
    assert!(
        message.starts_with(&format!("{file}:{line}:{column}: ")) && message.contains(cause),
        "{message}"
    );
}

fn with_permission(elements: &str) -> String {
    format!("acl {{ 'Übersicht':\n  permissions => [{{ identity => 'Zoë', {elements} }}],\n}}")
}

#[test]
fn wrong_permissions_are_refused() {
    for (elements, cause) in [
        ("rights => [^raed]", "unknown right `raed`: did you mean `read`?"),
        ("rights => [^READ]", "did you mean `read`?"),
        ("rights => [read, ^mwrx]", "use one of full, modify, write, read, execute, list"),
        ("rights => ^[]", "`rights` is empty"),
        ("rights => ^read", "must be a list"),
        ("rights => [^0x100000000]", "not an access mask"),
        (
            "rights => [read], affects => self_only, child_types => ^objects",
            "`self_only` reaches no children",
        ),
        ("rights => [read], type => ^audit", "use one of allow, deny"),
        ("rights => [read], ^rights => [full]", "already set in line 2"),
        ("rights => [read], ^perm_type => deny", "belongs to the dialect `puppetlabs-acl`"),
        ("rights => [read^ write]", "a comma is missing"),
        ("rights => [read ^", "expected `,` or `]`, found `}`"),
    ] {
        let marked = with_permission(elements).replace("^ }", "^}");
        refused("a.pp", &marked, cause);
    }
}

#[test]
fn wrong_declarations_are_refused() {
    let one = "permissions => [{identity => a, rights => [read]}]";
    for (text, cause) in [
        ("^acl { 'a': }", "`permissions` is missing"),
        ("acl { 'a': permissions => [^{identity => a}] }", "`rights` is missing"),
        ("^acl { 'a': ensure => absent, owner => b }", "`permissions` is missing"),
        ("^acl { 'a': purge => true, inherit_parent_permissions => false }", "no permission at all"),
        ("acl { ^'': ONE }", "the title is empty"),
        ("acl { ^['a', 'b']: ONE }", "one text in quotes"),
        ("acl { 'a': ^onwer => b, ONE }", "did you mean `owner`?"),
        ("acl { 'a': ensure => absent, purge => ^true, ONE }", "no permission at all"),
        ("acl { 'a': owner => ^$admin, ONE }", "a variable"),
        ("acl { 'a': owner => ^undef, ONE }", "leave the parameter out"),
        ("acl { \"^${root}/a\": ONE }", "variables can't be used"),
        ("acl { \"c:^\\temp\": ONE }", "use single quotes"),
        ("acl { ^'c:\\':\n ONE }", "must be doubled"),
        ("acl { ^‘a’: ONE }", "typographic quote"),
        ("acl { 'a': ONE^", "found the end of the file"),
        ("^file { 'a': }", "only `acl` resources"),
        ("acl^:\n  a: {}", "looks like YAML"),
        ("^/* acl", "no `*/`"),
        ("a^\0c\0l\0", "UTF-16"),
        ("acl { 'a': ONE }\n^# dialect: arm16", "before the first declaration"),
        ("^# dialect: dsc", "use one of arm16, puppetlabs-acl"),
        ("# dialect: puppetlabs-acl\nacl { 'a': ^ensure => absent, ONE }", "belongs to the dialect `arm16`"),
    ] {
        refused("a.pp", &text.replace("ONE", one), cause);
    }
}

#[test]
fn wrong_elements_of_the_module_are_refused() {
    for (elements, cause) in [
        ("rights => [^list]", "belongs to the dialect `arm16`"),
        ("rights => ^[mask_specific]", "go together"),
        ("rights => ^[read], mask => '1'", "go together"),
        ("rights => [read], affects => children_only, child_types => ^none", "needs children"),
        ("rights => [read], ^is_inherited => true", "unknown element"),
    ] {
        refused("a.pp", &format!("# dialect: puppetlabs-acl\n{}", with_permission(elements)), cause);
    }
}

#[test]
fn wrong_yaml_is_refused() {
    for (text, cause) in [
        ("acl:\n  ü:\n    permissions:\n      - {identity: é, rights: [^raed]}", "did you mean `read`?"),
        ("acl:\n  a:\n    permissions: ^[]", "an empty set"),
        ("acl:\n  a:\n    owner: ^null", "a value is missing"),
        ("acl:\n  a: !b ^{}", "the tag `!b`"),
        ("acl: {}\n^acl: {}", "each once"),
        ("acl: {}\n---\n^acl: {}", "one YAML document"),
        ("^- a", "expected `acl:`"),
        ("^# dialect: puppetlabs-acl\nacl: {}", "remove the `#`"),
    ] {
        refused("a.yaml", text, cause);
    }
    let pasted = refusal("a.yaml", "acl:\n  a:\n    owner:\u{a0}b\n    permissions: []\n");
    assert!(pasted.ends_with("line 3 has a no-break space (U+00A0)"), "{pasted}");
    let tabs = refusal("a.yaml", "acl:\n\ta:\n\t\tpurge: true\n");
    assert!(tabs.starts_with("a.yaml:2:") && tabs.contains("tab"), "{tabs}");
}

#[test]
fn every_input_has_a_limit() {
    let permission = "{identity => a, rights => [read]},";
    for (text, cause) in [
        (" ".repeat(FILE_BYTES_MAX + 1), "larger than 4 MiB"),
        (format!("acl {{ a: b => {}", "[".repeat(100_000)), "16 levels"),
        (format!("acl {{ a: permissions => [{}] }}", permission.repeat(1_001)), "more than 1000 elements"),
        (format!("acl {{ '{}': }}", "a".repeat(32_768)), "more than 32767 characters"),
        (with_permission("rights => [read]").replace("Zoë", &"ë".repeat(257)), "more than 256 characters"),
    ] {
        assert!(refusal("a.pp", &text).contains(cause), "{cause}");
    }
    assert!(refusal("a.yaml", &"- ".repeat(100_000)).contains("16 levels"));
    let many: String =
        (0..=DECLARATIONS_MAX).map(|n| format!("acl {{ a{n}: permissions => [{permission}] }}\n")).collect();
    let error = Set::new("a", parse("a.pp", &many).unwrap()).unwrap_err();
    assert_eq!(error.to_string(), "a.pp:10001:1: a set has at most 10000 declarations: split it");
}

#[test]
fn set_needs_a_plain_name_and_distinct_titles() {
    let text = with_permission("rights => [read]");
    let twice = [parse("a.pp", &text).unwrap(), parse("b.pp", &text).unwrap()].concat();
    let error = Set::new("default", twice).unwrap_err();
    assert_eq!(error.to_string(), "b.pp:1:1: the title `Übersicht` is already used at a.pp:1:1");
    for name in ["", "../a", "A", &"a".repeat(41)] {
        assert!(Set::new(name, stated("a.pp", &text)).is_err(), "{name}");
    }
}

#[test]
fn a_comment_that_nearly_states_the_dialect_is_refused() {
    for comment in ["# Dialect: puppetlabs-acl", "## dialect = x", "#dialect puppetlabs-acl", "# dailect : x"]
    {
        for file in ["a.pp", "a.yaml"] {
            let error = crate::refusal(file, &format!("# The lab.\n{comment}\n"));
            assert!(error.starts_with(&format!("{file}:2:1: this comment nearly states")), "{error}");
        }
    }
    assert!(crate::refusal("a.pp", "/* The lab.\n * dialect: puppetlabs-acl */").contains("nearly states"));
    assert_eq!(crate::stated("a.pp", "# Dialect and order matter.\n# Direct: only tim.\n"), []);
}
