//! `charter acl` on Charter's own objects: the examples of the proposal, and random files against what checks answer.

use crate::support::{Home, Server};
use serde_json::Value;
use std::collections::BTreeSet;

const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../extensions/acl/tests/acl/proposal");

pub(crate) fn demo() -> (tempfile::TempDir, Server, Home) {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let home = server.set_up();
    home.run("demo").done();
    (data, server, home)
}

/// Plans and applies a text, and checks that a second plan is empty. Returns the plan and the id of the apply.
pub(crate) fn apply(home: &Home, text: &str) -> (Value, Option<String>) {
    home.file("site.pp", text);
    let plan = home.run("acl plan site.pp --out plan.json -o json").done().json();
    let id = home.run("acl apply plan.json -o json").done().json()["id"].as_str().map(str::to_owned);
    home.run("acl plan site.pp --detailed-exitcode").done();
    (plan, id)
}

fn texts(list: &Value) -> impl Iterator<Item = &str> {
    list.as_array().unwrap().iter().map(|item| item.as_str().unwrap())
}

#[test]
fn examples_of_the_proposal_give_the_access_that_it_describes() {
    let (_data, _server, home) = demo();
    let example = |name: &str| {
        let text = std::fs::read_to_string(format!("{EXAMPLES}/{name}.pp")).unwrap().replace("'C:", "'c:");
        let paths = [
            ("/anotherfolder", "folder:guild-events"),
            ("/tempfile.txt", "server:survival"),
            ("", "folder:guild"),
        ];
        let text = paths
            .iter()
            .fold(text, |text, (path, object)| text.replace(&format!("c:/windows/temp{path}"), object));
        text.replace("'tim'", "'jun'").replace("'bob'", "'ines'").replace("'Administrators'", "'ops'")
    };
    let denied = example("inherited_deny").replace("list]", "list], type => deny");
    // Whether Jun may read and manage a server in the folder, and then one in the folder within it.
    for (text, expected, warning) in [
        (example("minimalist"), "r- r-", None),
        (example("container"), "r- r-", None),
        (example("object"), "-- --", None),
        (example("inherited_deny"), "rm rm", Some("narrowing")),
        (denied, "r- --", None),
        (example("absent"), "-- --", None),
        (example("absent_inherited"), "rm rm", Some("still_inherited")),
        (example("purge"), "rm rm", Some("narrowing")),
        (example("purge_inherited"), "-- r-", None),
        (example("narrowing"), "rm rm", Some("narrowing")),
        (example("widening"), "r- rm", None),
    ] {
        let (plan, id) = apply(&home, &text);
        let has = |action: &str, server| {
            let is_allowed =
                home.run(&format!("check jun minecraft.server.{action} server:{server}")).code == 0;
            action.chars().next().filter(|_| is_allowed).unwrap_or('-')
        };
        let access = ["survival", "tournament"]
            .map(|server| String::from_iter([has("read", server), has("manage", server)]));
        assert_eq!(access.join(" "), expected, "{text}");
        let kinds: Vec<_> =
            plan["warnings"].as_array().unwrap().iter().map(|one| one["kind"].as_str().unwrap()).collect();
        assert_eq!(kinds, Vec::from_iter(warning), "{text}");
        id.inspect(|id| drop(home.run(&format!("acl undo {id}")).done()));
    }
}

#[test]
fn file_makes_the_first_grant_to_a_built_in_group() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let home = server.set_up();
    home.run("user create bob").done();
    home.run("object folder create handbook").done();
    home.file(
        "docs.yaml",
        "namespace: docs\npermissions: [{key: docs.folder.use, object_types: [folder]}]\n",
    );
    home.run("application create docs --folder docs --catalog docs.yaml").done();
    let declared = |folder: &str, identity: &str, effect: &str| {
        let entry = format!("{{identity => '{identity}', rights => [read], type => {effect}}}");
        format!("acl {{ 'folder:{folder}': permissions => [{entry}] }}\n")
    };
    for (text, cause) in [
        (declared("handbook", "group:@people", "deny"), "can't be given a deny"),
        (declared("docs", "group:@other.users", "allow"), "there is no user or group"),
    ] {
        home.file("wrong.pp", &text);
        let refused = home.run("acl plan wrong.pp");
        assert!(refused.code != 0 && refused.stderr.contains(cause), "{}", refused.stderr);
    }

    apply(
        &home,
        &(declared("handbook", "@people", "allow") + &declared("docs", "group:@docs.users", "allow")),
    );

    home.run("check bob core.folder.read folder:handbook").done();
    assert!(home.run("acl pull folder:docs").done().stdout.contains("group:@docs.users"));
}

#[test]
fn warning_about_a_narrowing_entry_says_that_the_entry_is_set_and_stays() {
    let (_data, _server, home) = demo();
    let entry = |folder: &str, rights: &str| {
        format!("acl {{ 'folder:{folder}': permissions => [{{identity => jun, rights => [{rights}]}}] }}\n")
    };
    let inner = entry("guild-events", "read");

    let (plan, _) = apply(&home, &(entry("guild", "modify") + &inner));

    let warning = plan["warnings"][0]["message"].as_str().unwrap();
    assert!(warning.starts_with("the entry is set") && warning.contains("also stays"), "{warning}");
    apply(&home, &inner);
    home.run("check jun minecraft.server.read server:tournament").done();
    assert_ne!(home.run("check jun minecraft.server.manage server:tournament").code, 0);
}

/// A seeded linear congruential generator.
struct Dice(u64);

impl Dice {
    fn pick<'a>(&mut self, choices: &[&'a str]) -> &'a str {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        choices[(self.0 >> 33) as usize % choices.len()]
    }

    fn declaration(&mut self, object: &str) -> String {
        let permissions = [(); 3].map(|()| {
            let identity = self.pick(&["dmitri", "hugo", "builders", "contractors", "support"]);
            let rights = self.pick(&["read", "read, execute", "write", "modify", "full", "'role:builder'"]);
            let effect = self.pick(&["allow", "allow", "deny"]);
            let reaches = ["all", "self_and_direct_children", "children_only, child_types => objects"];
            let affects = if object.starts_with("folder:") { self.pick(&reaches) } else { "all" };
            format!(
                "{{identity => {identity}, rights => [{rights}], type => {effect}, affects => {affects}}}"
            )
        });
        let settings = [
            "",
            "purge => true,",
            "ensure => absent,",
            "inherit_parent_permissions => false,",
            "owner => jun,",
        ];
        format!(
            "acl {{ '{object}': {} permissions => [{}] }}\n",
            self.pick(&settings),
            permissions.join(", ")
        )
    }
}

const USERS: [&str; 3] = ["dmitri", "hugo", "jun"];
const OBJECTS: [&str; 4] = ["folder:guild", "folder:guild-events", "server:tournament", "world:arena"];

/// Returns what the users may do on the objects, as `charter what` answers.
fn allowed(home: &Home) -> BTreeSet<String> {
    let pairs = USERS.into_iter().flat_map(|user| OBJECTS.map(|object| format!("{user} {object}")));
    let keys = |pair: String| {
        let rows = home.run(&format!("what {pair} -o json")).done().json();
        let rows = rows.as_array().unwrap().iter().filter(|row| row["state"] == "allowed");
        rows.map(|row| format!("{pair} {}", row["permission"].as_str().unwrap())).collect::<Vec<_>>()
    };
    pairs.flat_map(keys).collect()
}

#[test]
#[ignore = "takes long: make test SUITE=slow"]
fn plans_foretell_who_gains_and_loses_and_undo_restores_it() {
    let (_data, _server, home) = demo();
    let mut dice = Dice(16);
    let mut before = allowed(&home);
    let mut foretold = 0;
    for round in 0..9 {
        let declared = OBJECTS.iter().enumerate().filter(|(index, _)| *index != round % 5);
        let text: String = declared.map(|(_, object)| dice.declaration(object)).collect();
        let (plan, id) = apply(&home, &text);
        let after = allowed(&home);
        for (side, actual) in [("gains", &after - &before), ("loses", &before - &after)] {
            let mut planned = BTreeSet::new();
            for row in plan["access"].as_array().unwrap() {
                let user = row["user"].as_str().unwrap();
                let path = row["path"].as_str().unwrap();
                if USERS.contains(&user) && OBJECTS.contains(&path) {
                    planned.extend(texts(&row[side]).map(|key| format!("{user} {path} {key}")));
                }
            }
            assert_eq!(planned, actual, "{side} in round {round}:\n{text}");
            foretold += planned.len();
        }
        if round % 3 == 2 {
            home.run(&format!("acl undo {}", id.unwrap())).done();
            assert_eq!(allowed(&home), before, "round {round}");
            home.run("acl plan before.pp --detailed-exitcode").done();
        } else {
            home.file("before.pp", &text);
            before = after;
        }
    }
    assert!(foretold > 200, "{foretold}");

    // What `pull` writes is the present state: it only adopts entries, in either notation.
    for (file, flag) in [("pulled.pp", ""), ("pulled.yaml", "--yaml")] {
        home.file(file, &home.run(&format!("acl pull folder:eu {flag}")).done().stdout);
        let plan = home.run(&format!("acl plan {file} -o json")).done().json();
        assert!(
            plan["changes"].as_array().unwrap().iter().all(|change| change["action"] == "adopt"),
            "{plan}"
        );
        assert_eq!(plan["access"], Value::Array(Vec::new()));
    }
}
