//! The screens of a module: an accepted description reads back as it is written, and no path leaves the module's API.

use crate::seeds::{self, Seeds};
use charter_module_protocol::{Description, ObjectType, Permission};
use charter_module_screens::{BYTES_MAX, Screens};
use serde_json::{Value, json};

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(screens) = Screens::from_json(&String::from_utf8_lossy(input)) else { return false };
    if screens.check(&module()).is_err() {
        return false;
    }
    let written = json!(screens);
    check_paths(&written);
    let text = written.to_string();
    assert!(text.len() > BYTES_MAX || Screens::from_json(&text) == Ok(screens), "{text}");
    true
}

fn module() -> Description {
    let actions = ["read", "start", "restart", "console", "configure"];
    let permission = |action| Permission::new(&format!("echo.server.{action}"), "", &["echo-server"]);
    Description {
        permissions: actions.map(permission).into(),
        object_types: vec![ObjectType::new("echo-server", "echo.server")],
        ..Description::default()
    }
}

fn check_paths(value: &Value) {
    value.as_array().into_iter().flatten().for_each(check_paths);
    for (name, member) in value.as_object().into_iter().flatten() {
        if let Some(path) = member.as_str().filter(|_| name.ends_with("path")) {
            assert!(!path.contains(['%', '?', '#', '\\', ':']), "{path}");
            assert!(path.split('/').all(|segment| !["", ".", ".."].contains(&segment)), "{path}");
        }
        check_paths(member);
    }
}

pub(crate) fn seeds() -> Seeds {
    let echo = seeds::text("tests/go-module/screens.json")?;
    let paths = ["servers/v1.0/{object}", "servers/../{object}", "//host/{object}", "servers/%2e/{object}"];
    let variants = paths.map(|path| echo.replace("servers/{object}", path));
    Ok(seeds::as_bytes(variants.into_iter().chain([echo, r#"{"version": 1, "objects": []}"#.to_owned()])))
}
