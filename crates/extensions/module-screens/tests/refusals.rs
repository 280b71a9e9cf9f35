//! A description with every kind of part is accepted, and each fault in it is refused with its place.
#![cfg(test)]

use charter_module_protocol::{Description, ObjectType, Permission};
use charter_module_screens::{BYTES_MAX, InvalidScreens, Screens};
use serde_json::{Value, json};

fn module() -> Description {
    Description {
        permissions: vec![
            Permission::new("site.site.deploy", "", &["site-site"]),
            Permission::new("site.host.choose", "", &[]),
            Permission::new("site.domain.edit", "", &["site-domain"]),
        ],
        object_types: vec![ObjectType::new("site-site", "site.site")],
        ..Description::default()
    }
}

fn whole() -> Value {
    let text = json!({"en": "A text", "de": "Ein Text"});
    let path = "sites/{object}";
    let needs = ["site.site.deploy", "site.host.choose"];
    let value = json!({"member": "disk.bytes", "label": text, "format": "bytes"});
    let choice = json!({"value": "eu", "label": text});
    let fields = json!([
        {"name": "size", "label": text, "hint": text, "kind": "number", "min": 1, "max": 9, "needs": needs},
        {"name": "region", "label": text, "kind": "choice", "choices": [choice], "required": true},
        {"name": "host", "label": text, "kind": "choice", "choices_path": "hosts", "unset": text},
    ]);
    let action = |path| {
        json!({"label": text, "path": path, "done": text, "needs": needs, "states": ["up"], "otherwise": text,
            "confirm": text, "irreversible": true, "fields": fields})
    };
    let of_row = "sites/{object}/builds/{row}";
    let transfer = json!({"path": of_row, "needs": needs, "in_parts": true});
    let command = json!({"path": path, "example": text, "needs": needs, "states": ["up"], "otherwise": text});
    let panels = json!([
        {"log": {"title": text, "about": text, "path": path, "needs": needs, "command": command}},
        {"form": {"title": text, "about": text, "path": path, "member": "settings", "needs": needs, "edit": action(path)}},
        {"list": {"title": text, "about": text, "path": path, "member": "builds", "needs": needs, "key": "id",
            "columns": [value], "empty": text, "actions": [action(path)], "row_actions": [action(of_row)],
            "download": transfer, "upload": transfer}},
        {"files": {"title": text, "about": text, "path": path, "needs": needs, "needs_to_write": needs}},
        {"jobs": {"title": text, "path": path, "needs": needs, "actions": [choice]}},
    ]);
    json!({"version": 1, "objects": [{
        "object_type": "site-site",
        "status": {"path": path, "states": [{"name": "up", "label": text, "tone": "on"}], "facts": [value],
            "actions": [action(path)]},
        "tabs": [{"name": "site", "title": text, "panels": panels}],
        "overview": {"title": text, "path": "sites", "columns": [value]},
        "create": {"label": text, "path": "sites", "fields": fields},
        "delete": {"path": path, "about": text},
    }]})
}

fn verdict(document: &Value) -> Result<(), InvalidScreens> {
    Screens::from_json(&document.to_string())?.check(&module())
}

/// Returns the refusal of the whole description with another value at one place, which it has to name.
#[track_caller]
fn refusal(place: &str, value: Value) -> String {
    let pointer = format!("/{}", place.replace(['.', '['], "/").replace(']', ""));
    let mut document = whole();
    *document.pointer_mut(&pointer).unwrap() = value.clone();
    let fault = verdict(&document).err();
    assert!(fault.as_ref().is_some_and(|it| it.place.starts_with(place)), "{place} = {value}: {fault:?}");
    fault.unwrap().reason
}

/// Returns the places of all members whose name fits. So a member that is added to the description is tested too.
fn places(fits: fn(&str) -> bool) -> Vec<String> {
    let mut found = Vec::new();
    let mut unseen = vec![("objects".to_owned(), whole()["objects"].take())];
    while let Some((place, value)) = unseen.pop() {
        for (index, item) in value.as_array().into_iter().flatten().enumerate() {
            unseen.push((format!("{place}[{index}]"), item.clone()));
        }
        for (name, member) in value.as_object().into_iter().flatten() {
            found.extend(fits(name).then(|| format!("{place}.{name}")));
            unseen.push((format!("{place}.{name}"), member.clone()));
        }
    }
    assert!(found.len() > 10, "{found:?}");
    found
}

#[test]
fn description_with_every_part_is_accepted_and_reads_back() {
    assert_eq!(verdict(&whole()), Ok(()));
    let screens = Screens::from_json(&whole().to_string()).unwrap();
    assert_eq!(Screens::from_json(&json!(screens).to_string()), Ok(screens));
}

#[test]
fn example_of_the_manual_is_accepted() {
    let page = include_str!("../../../../docs/reference/module-screens.md");
    let example = page.split("```json\n").nth(1).unwrap().split("```").next().unwrap();
    assert_eq!(Screens::from_json(example).unwrap().check(&module()), Ok(()));
}

#[test]
fn no_path_leaves_the_api_of_its_module() {
    let long = "a".repeat(201);
    let wrong = [
        "",
        "/sites",
        "sites/",
        "a//b",
        "..",
        "../../users",
        "a/./b",
        "a/%2e%2e/b",
        "a%2Fb",
        "a\\..\\b",
        "a?x=1",
        "a#b",
        "//example.org/a",
        "https://example.org",
        "javascript:a",
        "a b",
        "a\n",
        "ä",
        "{user}",
        "a{object}",
        &long,
    ];
    for place in places(|name| name.ends_with("path")) {
        for path in wrong {
            let reason = refusal(&place, json!(path));
            assert!(reason.contains("not a path of the module's own API") || path == long, "{reason}");
        }
    }
}

#[test]
fn every_text_is_one_short_line() {
    for place in places(|name| ["en", "de"].contains(&name)) {
        for text in [" ", "a\nb", "\u{1b}[31m", "\u{202e}txet", &"ä".repeat(301)] {
            refusal(&place, json!(text));
        }
    }
    assert_eq!(refusal("objects[0].tabs[0].title.en", json!("a".repeat(61))), "may have 60 characters");
}

#[test]
fn every_permission_is_of_the_module_and_applies() {
    for place in places(|name| name.starts_with("needs")) {
        assert_eq!(
            refusal(&place, json!(["core.user.read"])),
            "`core.user.read` is not a permission of this module"
        );
        assert_eq!(refusal(&place, json!(vec!["site.site.deploy"; 9])), "has 9 items, and may have 8");
        // The permissions of a folder are asked when an object is created, and all apply there.
        if !place.contains("create") {
            assert!(refusal(&place, json!(["site.domain.edit"])).contains("does not apply"));
        }
    }
}

#[test]
fn lists_have_their_limits() {
    for (place, most) in [
        ("objects", 16),
        ("objects[0].tabs", 6),
        ("objects[0].tabs[0].panels", 8),
        ("objects[0].status.states", 16),
        ("objects[0].status.facts", 8),
        ("objects[0].status.actions", 8),
        ("objects[0].tabs[0].panels[2].list.row_actions", 8),
        ("objects[0].create.fields", 24),
        ("objects[0].create.fields[1].choices", 50),
    ] {
        let pointer = format!("/{}/0", place.replace(['.', '['], "/").replace(']', ""));
        let mut item = whole().pointer(&pointer).unwrap().clone();
        if place == "objects" {
            // Seventeen whole ones would be refused for their size.
            item["tabs"] = json!([]);
        }
        let reason = refusal(place, json!(vec![item; most + 1]));
        assert_eq!(reason, format!("has {} items, and may have {most}", most + 1));
    }
}

#[test]
fn parts_refer_only_to_what_exists() {
    let tab = &whole()["objects"][0]["tabs"][0];
    let field = |members: Value| {
        let mut field = json!({"name": "a", "label": {"en": "A"}});
        field.as_object_mut().unwrap().extend(members.as_object().unwrap().clone());
        json!([field])
    };
    for (place, value, reason) in [
        ("object_type", json!("folder"), "`folder` is not a type of this module"),
        ("status.actions[0].states", json!(["down"]), "`down` is not in `status.states`"),
        ("tabs[0].panels[0].log.command.states", json!(["down"]), "is not in `status.states`"),
        ("status.path", json!("sites/{row}"), "`{row}` stands for nothing here"),
        ("create.path", json!("sites/{object}"), "`{object}` stands for nothing here"),
        ("delete.path", json!("sites"), "must have the segment `{object}`"),
        ("tabs[0].panels[2].list.row_actions[0].path", json!("builds"), "must have the segment `{row}`"),
        ("tabs[0].panels[2].list.columns", json!([]), "must not be empty"),
        ("tabs[0].panels[2].list.key", json!("__proto__"), "names with dots"),
        ("tabs[0].panels", json!([tab["panels"][3], tab["panels"][3]]), "may have `files` once"),
        ("tabs[0].name", json!("../sharing"), "must begin with a letter"),
        ("tabs", json!([tab, tab]), "has `site` twice"),
        ("tabs", json!([]), "must not be empty"),
        ("create.fields", field(json!({"name": "folder"})), "leave `name` and `folder`"),
        ("create.fields", field(json!({"kind": "choice"})), "either `choices` or `choices_path`"),
        ("create.fields", field(json!({"min": 1})), "only for a number"),
        ("create.fields", field(json!({"kind": "number", "min": 2, "max": 1})), "leaves no value"),
        ("create.fields", field(json!({"kind": "switch", "required": true})), "not for a switch"),
        ("create.fields", field(json!({"script": "alert(1)"})), "unknown field `script`"),
        ("tabs[0].panels[0]", json!({"html": {}}), "unknown variant `html`"),
        ("status.actions[0]", json!({"method": "GET"}), "unknown variant `GET`"),
    ] {
        let given = refusal(&format!("objects[0].{place}"), value);
        assert!(given.contains(reason), "{place}: {given}");
    }
}

#[test]
fn document_has_a_known_version_and_a_limited_size() {
    let reason = |json: &str| Screens::from_json(json).unwrap_err().to_string();
    let later = r#"{"charts": [], "version": 2}"#;
    assert_eq!(reason(later), "`version`: is 2, and this server reads version 1");
    assert!(reason(r#"{"objects": []}"#).contains("missing field `version`"));
    assert!(reason(r#"{"version": 1, "objects": []} {}"#).contains("trailing characters"));
    assert!(!reason(r#"{"version": 1, "\u001b[2J": 1}"#).contains('\u{1b}'));
    assert!(reason(&format!(r#"{{"version": 1, "objects": {}"#, "[".repeat(60_000))).contains("EOF"));

    let smallest = r#"{"version": 1, "objects": []}"#;
    let largest = smallest.to_owned() + &" ".repeat(BYTES_MAX - smallest.len());
    assert!(Screens::from_json(&largest).is_ok());
    assert_eq!(reason(&format!("{largest} ")), "`.`: has 65537 bytes, and may have 65536");
}
