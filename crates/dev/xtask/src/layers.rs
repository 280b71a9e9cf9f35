//! Which crate may depend on which: the layer table, and the check that the workspace keeps to it.
//!
//! The table here is the one that counts; ARCHITECTURE.md shows it and is compared with it.

use crate::{
    metadata::{Member, Workspace},
    module_cycles,
    tree::Tree,
};
use std::fmt::Write;

/// A crate of the workspace, and what it may depend on.
struct CrateRule {
    name: &'static str,
    layer: &'static str,
    /// No async, no I/O, no clock, no environment, no randomness.
    pure: bool,
    /// The crates it may depend on directly, except in tests.
    dependencies: &'static [&'static str],
}

const fn pure(name: &'static str, layer: &'static str, dependencies: &'static [&'static str]) -> CrateRule {
    CrateRule { name, layer, pure: true, dependencies }
}

const fn impure(name: &'static str, layer: &'static str, dependencies: &'static [&'static str]) -> CrateRule {
    CrateRule { name, layer, pure: false, dependencies }
}

const CRATES: &[CrateRule] = &[
    pure("events", "0", &[]),
    pure("policy", "1", &["events"]),
    pure("tables", "1", &["events", "policy"]),
    pure("commands", "2", &["events", "policy"]),
    impure("store", "2", &["events", "tables"]),
    pure("scenarios", "2", &["events", "policy"]),
    pure("json-guard", "0", &[]),
    pure("import-files", "2", &[]),
    pure("acl", "2", &[]),
    pure("security-descriptor", "2", &[]),
    impure("acl-windows", "3 (adapter)", &["acl", "security-descriptor"]),
    impure("acl-agent", "aside", &["acl", "acl-windows", "module-sdk"]),
    impure("deploy-bucket", "2", &[]),
    impure("store-sqlite", "3 (adapter)", &["events", "store", "tables"]),
    impure("store-postgres", "3 (adapter)", &["events", "store", "tables"]),
    impure("bus-nats", "3 (adapter)", &["events", "store"]),
    impure("follower", "4", &["events", "policy", "store", "bus-nats"]),
    impure("engine", "3", &["events", "policy", "commands", "store"]),
    impure("accounts", "3", &["events", "policy", "commands", "store", "engine"]),
    impure("projector", "3", &["events", "policy", "tables", "commands", "store", "engine"]),
    impure("control", "3", &["events", "policy", "commands", "store", "engine", "accounts", "projector"]),
    impure("plugin", "2", &["json-guard"]),
    impure("module-protocol", "2", &["plugin"]),
    impure("module-sdk", "aside", &["plugin", "module-protocol"]),
    impure("minetest", "aside", &["module-sdk"]),
    impure("daemon", "2", &[]),
    impure("agent-protocol", "2", &["plugin", "module-protocol"]),
    impure("agent", "aside", &["plugin", "module-protocol", "agent-protocol", "daemon"]),
    impure("peers", "3", &["events", "control", "plugin"]),
    impure(
        "nodes",
        "3",
        &["events", "policy", "commands", "control", "module-protocol", "agent-protocol", "peers"],
    ),
    impure(
        "module-host",
        "3",
        &["events", "policy", "commands", "control", "plugin", "module-protocol", "peers", "nodes"],
    ),
    impure("escalation-host", "3", &["events", "commands", "store", "control"]),
    impure("deploy-host", "3", &["events", "policy", "commands", "control", "deploy-bucket"]),
    impure("oidc", "2", &["json-guard"]),
    impure("api-types", "2", &["events"]),
    pure("demo", "2", &["events", "api-types"]),
    impure("contexts", "2", &["api-types"]),
    impure("http-server", "2", &[]),
    impure("actors", "aside", &["deploy-bucket", "http-server", "daemon", "module-sdk"]),
    impure(
        "http-core",
        "4",
        &[
            "events",
            "policy",
            "commands",
            "store",
            "oidc",
            "api-types",
            "module-host",
            "deploy-bucket",
            "deploy-host",
            "control",
            "json-guard",
        ],
    ),
    impure("scim", "4", &["events", "policy", "commands", "api-types", "control", "http-core"]),
    impure("authzen", "4", &["events", "policy", "commands", "api-types", "http-core"]),
    impure("gateway", "4", &["events", "policy", "control", "oidc", "http-server", "http-core"]),
    impure("kubernetes", "aside", &["events", "api-types", "contexts", "http-server", "daemon"]),
    impure(
        "http",
        "4",
        &[
            "events",
            "policy",
            "tables",
            "commands",
            "store",
            "oidc",
            "api-types",
            "module-host",
            "deploy-bucket",
            "deploy-host",
            "control",
            "http-server",
            "http-core",
            "scim",
            "authzen",
            "gateway",
            "demo",
        ],
    ),
    impure("replay-tools", "4", &["events", "policy", "tables", "commands", "store"]),
    impure(
        "cli",
        "4",
        &[
            "events",
            "policy",
            "tables",
            "commands",
            "store",
            "scenarios",
            "acl",
            "acl-windows",
            "store-sqlite",
            "store-postgres",
            "bus-nats",
            "follower",
            "control",
            "oidc",
            "api-types",
            "module-host",
            "deploy-bucket",
            "deploy-host",
            "escalation-host",
            "contexts",
            "daemon",
            "gateway",
            "http",
            "replay-tools",
            "testkit",
            "import-files",
        ],
    ),
    impure(
        "tests",
        "4",
        &[
            "events",
            "policy",
            "tables",
            "commands",
            "store",
            "scenarios",
            "store-sqlite",
            "store-postgres",
            "bus-nats",
            "follower",
            "control",
            "http",
            "replay-tools",
            "testkit",
            "test-services",
            "module-protocol",
            "agent-protocol",
            "deploy-bucket",
        ],
    ),
    pure("testkit", "aside", &["events"]),
    impure("test-services", "aside", &[]),
    impure(
        "fuzz",
        "aside",
        &[
            "events",
            "policy",
            "store",
            "acl",
            "security-descriptor",
            "deploy-bucket",
            "plugin",
            "json-guard",
            "import-files",
            "http-core",
            "scim",
            "gateway",
            "replay-tools",
            "testkit",
        ],
    ),
    impure(
        "xtask",
        "aside",
        &["events", "tables", "commands", "store", "http", "bus-nats", "test-services", "testkit"],
    ),
    impure(
        "bench",
        "outside",
        &[
            "events",
            "policy",
            "tables",
            "commands",
            "store",
            "store-sqlite",
            "store-postgres",
            "control",
            "replay-tools",
            "testkit",
            "test-services",
        ],
    ),
];

/// What the tests of any crate may use in addition.
const FOR_TESTS: &[&str] = &["testkit", "scenarios", "policy", "store-sqlite", "test-services"];
/// What the tests of a single crate may use in addition: a follower is tested with a real server.
const FOR_TESTS_OF: &[(&str, &[&str])] = &[("follower", &["control", "http"]), ("control", &["tables"])];
/// Crates that no other crate may depend on.
const NEVER_BELOW: &[&str] = &["bench", "fuzz", "xtask", "tests"];
/// Packages that a pure crate must not depend on.
const NOT_IN_PURE: &[&str] =
    &["tokio", "sqlx", "axum", "async-nats", "tracing", "getrandom", "rand", "reqwest"];
/// Packages that the product must not contain: cryptography providers other than aws-lc-rs, and engines that are only
/// used in benchmarks.
const NOT_IN_PRODUCT: &[&str] =
    &["ring", "openssl-sys", "openssl", "native-tls", "cedar-policy", "cedar-policy-core", "casbin"];

const PREFIX: &str = "charter-";

/// The table as ARCHITECTURE.md shows it.
pub(crate) fn table() -> String {
    let mut text = String::from("| crate | layer | pure | depends on |\n|---|---|---|---|\n");
    for CrateRule { name, layer, pure, dependencies } in CRATES {
        let pure = if *pure { "yes" } else { "" };
        let dependencies =
            if dependencies.is_empty() { "nothing".to_owned() } else { dependencies.join(", ") };
        let _ = writeln!(text, "| {name} | {layer} | {pure} | {dependencies} |");
    }
    text
}

/// Checks this workspace: the dependencies between its crates, and those between their modules.
pub(crate) fn check_workspace() -> anyhow::Result<Vec<String>> {
    let mut faults = check(&crate::metadata::read()?);
    faults.extend(module_cycles::check(&Tree::read()?)?);
    Ok(faults)
}

fn check(workspace: &Workspace) -> Vec<String> {
    let mut faults = Vec::new();
    for member in &workspace.crates {
        let name = member.name.strip_prefix(PREFIX).unwrap_or(&member.name);
        let Some(rule) = CRATES.iter().find(|r| r.name == name) else {
            faults.push(format!("`{}` is not in the layer table", member.name));
            continue;
        };
        check_edges(rule, member, &mut faults);
    }
    let bad = NOT_IN_PRODUCT.iter().filter(|name| workspace.built_from.contains(**name));
    faults.extend(bad.map(|name| format!("the product is built from `{name}`, which it never is")));
    faults
}

fn check_edges(rule: &CrateRule, member: &Member, faults: &mut Vec<String>) {
    for edge in &member.edges {
        let Some(on) = edge.on.strip_prefix(PREFIX) else {
            if rule.pure && !edge.dev && NOT_IN_PURE.contains(&edge.on.as_str()) {
                faults.push(format!("`{}` is pure and must not depend on `{}`", rule.name, edge.on));
            }
            continue;
        };
        let for_its_tests =
            FOR_TESTS_OF.iter().any(|(name, crates)| *name == rule.name && crates.contains(&on));
        let for_tests = on == rule.name || FOR_TESTS.contains(&on) || for_its_tests;
        let allowed = rule.dependencies.contains(&on) || (edge.dev && for_tests);
        if !allowed || NEVER_BELOW.contains(&on) {
            let kind = if edge.dev { "in its tests " } else { "" };
            faults.push(format!("`{}` must not depend on `{on}` {kind}(see the layer table)", rule.name));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::Edge;

    fn workspace(name: &str, edges: &[(&str, bool)], built_from: &[&str]) -> Workspace {
        let edges = edges.iter().map(|&(on, dev)| Edge { on: on.to_owned(), dev }).collect();
        Workspace {
            crates: vec![Member { name: name.to_owned(), edges }],
            built_from: built_from.iter().map(|&name| name.to_owned()).collect(),
        }
    }

    #[test]
    fn workspace_follows_the_layer_table() {
        assert_eq!(check_workspace().unwrap(), Vec::<String>::new());
    }

    #[test]
    fn architecture_document_contains_the_layer_table() {
        let document = std::fs::read_to_string(crate::tree::root().join("ARCHITECTURE.md")).unwrap();
        assert!(
            document.contains(&table()),
            "put the output of `cargo xtask layers --table` into ARCHITECTURE.md"
        );
    }

    #[test]
    fn allowed_dependencies_are_no_fault() {
        for (name, edges) in [
            ("charter-policy", &[("charter-events", false), ("imbl", false)][..]),
            ("charter-policy", &[("charter-testkit", true), ("tokio", true)]),
            ("charter-events", &[("charter-events", true)]),
            ("charter-control", &[("charter-store", false), ("tokio", false)]),
            ("charter-follower", &[("charter-http", true), ("charter-control", true)]),
        ] {
            assert_eq!(check(&workspace(name, edges, &[])), Vec::<String>::new(), "{name}");
        }
    }

    #[test]
    fn each_forbidden_dependency_is_reported() {
        for (name, edges, built_from, fault) in [
            (
                "charter-policy",
                &[("charter-commands", false)][..],
                &[][..],
                "`policy` must not depend on `commands`",
            ),
            (
                "charter-store-sqlite",
                &[("charter-control", false)],
                &[],
                "`store-sqlite` must not depend on `control`",
            ),
            ("charter-events", &[("charter-policy", false)], &[], "`events` must not depend on `policy`"),
            (
                "charter-http",
                &[("charter-bench", true)],
                &[],
                "`http` must not depend on `bench` in its tests",
            ),
            (
                "charter-commands",
                &[("tracing", false)],
                &[],
                "`commands` is pure and must not depend on `tracing`",
            ),
            ("charter-policy", &[("tokio", false)], &[], "`policy` is pure and must not depend on `tokio`"),
            ("charter-follower", &[("charter-http", false)], &[], "`follower` must not depend on `http`"),
            ("charter-attic", &[], &[], "`charter-attic` is not in the layer table"),
            ("charter-cli", &[], &["ring"], "the product is built from `ring`"),
            ("charter-http", &[], &["casbin"], "the product is built from `casbin`"),
        ] {
            let faults = check(&workspace(name, edges, built_from));
            assert!(faults.len() == 1 && faults[0].starts_with(fault), "{name}: {faults:?}");
        }
    }

    #[test]
    fn layer_table_has_no_cycles() {
        // A crate is listed after its dependencies, except for the crates aside.
        for (index, rule) in CRATES.iter().enumerate() {
            for on in rule.dependencies {
                let below = CRATES.iter().position(|r| r.name == *on).unwrap();
                assert!(below < index || CRATES[below].layer == "aside", "{} on {on}", rule.name);
            }
        }
    }
}
