//! Every `acl` example of Puppet's proposal ARM-16, as it is printed there.

use crate::{refusal, stated};
use charter_acl::{Declaration, Ensure, Notation, write};

macro_rules! example {
    ($name:literal) => {
        include_str!(concat!("proposal/", $name, ".pp"))
    };
}

/// Describes each declaration in one line.
fn summary(text: &str) -> Vec<String> {
    let describe = |declaration: &Declaration| {
        let rule = match (declaration.ensure, declaration.purge) {
            (Ensure::Absent, _) => "absent",
            (Ensure::Present, true) => "exactly",
            (Ensure::Present, false) => "at least",
        };
        let permissions: Vec<_> = declaration.permissions.iter().map(ToString::to_string).collect();
        format!(
            "{} {rule}: {}",
            declaration.target.to_lowercase().replace("c:/windows/", ""),
            permissions.join("; ")
        )
    };
    let declarations = stated("site.pp", text);
    assert_eq!(stated("site.yaml", &write(Notation::Yaml, &declarations)), declarations);
    declarations.iter().map(describe).collect()
}

#[test]
fn examples_state_what_the_proposal_says() {
    let reads = "allow tim read, execute, list";
    let modifies = "allow tim modify, write, read, execute, list";
    let administrators = "allow Administrators full";
    let temp = "temp at least";
    let another = "temp/anotherfolder";
    let file = "temp/tempfile.txt at least: deny tim read, execute; allow bob modify, write, read, execute";
    let domain = r"allow TheNet\bob full; allow S-1-5-18 modify, write, read, execute, list";
    for (text, expected) in [
        (example!("minimalist"), format!("{temp}: {reads}")),
        (example!("container"), format!("{temp}: allow bob full; {reads}")),
        (example!("object"), format!("{file}; {administrators}")),
        (example!("domain"), format!("{temp}: {domain}")),
        (example!("absent"), format!("{another} absent: {reads}")),
        (
            example!("absent_inherited"),
            format!("{temp}: {administrators}; {modifies}\n{another} absent: {modifies}"),
        ),
        (example!("purge"), format!("{temp}: {modifies}; {administrators}\n{another} exactly: {reads}")),
        (example!("purge_inherited"), format!("{temp}: {administrators}\n{another} exactly: {reads}")),
        (example!("narrowing"), format!("{temp}: {modifies}\n{another} exactly: {reads}")),
        (example!("widening"), format!("{temp}: {reads}\n{another} exactly: {modifies}")),
    ] {
        assert_eq!(summary(text).join("\n"), expected);
    }
}

#[test]
fn verbose_example_lacks_a_comma_and_then_states_the_defaults() {
    assert_eq!(refusal("site.pp", example!("verbose")), "site.pp:2:30: a comma is missing here");
    let corrected = stated("site.pp", &example!("verbose").replace("temp'\n", "temp',\n"));
    let mut minimalist = stated("site.pp", example!("minimalist"));
    minimalist[0].title = "tempdir".to_owned();
    minimalist[0].owner = Some("Administrators".to_owned());
    assert_eq!(corrected, minimalist);
    assert_eq!(minimalist[0].inherit_parent_permissions, Some(true));
}

#[test]
fn format_example_lacks_a_comma_and_works_once_it_is_filled_in() {
    assert_eq!(refusal("site.pp", example!("format")), "site.pp:2:28: a comma is missing here");
    let mut text = example!("format").replace("path'\n", "path',\n");
    assert_eq!(refusal("site.pp", &text), "site.pp:3:13: expected a value, found `<`");
    let values = "present=present,purge=true,identity=tim,rights=write,type=deny,affects=children_only,\
                  child_types=objects,owner=bob,true | false=false";
    for (name, value) in values.split(',').filter_map(|pair| pair.split_once('=')) {
        text = text.replace(&format!("<{name}>"), value);
    }
    assert_eq!(summary(&text), ["absolute/path exactly: deny tim write (children_only, objects)"]);
    let declaration = stated("site.pp", &text).remove(0);
    assert_eq!(
        (declaration.owner.as_deref(), declaration.inherit_parent_permissions),
        (Some("bob"), Some(false))
    );
}

/// The proposal's text speaks of a deny that its example does not state. A target warns of the narrowing that results.
#[test]
fn inherited_deny_example_allows_until_its_type_is_added() {
    let file = "temp/tempfile.txt at least: allow tim read, execute";
    let folder = |effect| format!("temp at least: {effect} tim modify, write, read, execute, list");
    assert_eq!(summary(example!("inherited_deny")), [&folder("allow"), file]);
    let corrected = example!("inherited_deny").replace("list]", "list], type => deny");
    assert_eq!(summary(&corrected), [&folder("deny"), file]);
}

#[test]
fn empty_set_is_refused() {
    let message = "site.pp:5:18: `permissions` is empty: an empty set is not supported";
    assert_eq!(refusal("site.pp", example!("empty")), message);
    let corrected = example!("empty").replace("[]", "[{identity => 'Administrators', rights => [full]}]");
    assert_eq!(summary(&corrected), ["temp exactly: allow Administrators full"]);
}
