//! Which crate may depend on which. A crate's folder says what its layer is.

use crate::{
    metadata::{Member, Workspace},
    module_cycles, readers,
    tree::Tree,
};
use std::collections::BTreeSet;

/// The folders, from the top. A crate may depend on those in its own folder and in the folders below it.
const LAYERS: &[&str] = &[
    "crates/cli",
    "crates/server",
    "crates/extensions",
    "crates/escalation",
    "crates/oversight",
    "crates/applications",
    "crates/sdk",
    "crates/api",
    "crates/core",
    "crates/data",
    "replay-tools",
    "crates/storage",
    "crates/commands",
    "projections",
    "crates/events",
    "crates/support",
];
/// The folders beside all layers. Their crates may depend on any, and only tests may depend on them.
const BESIDE: &[&str] = &["crates/dev", "tests"];

/// Crates that nothing may depend on, not even tests.
const NEVER_BELOW: &[&str] = &["bench", "fuzz", "shared-features", "xtask", "tests"];

/// Crates that must not reach others, directly or through any number of crates, although the layers would allow it.
struct Separation {
    crates: &'static [&'static str],
    from: &'static [&'static str],
    because: &'static str,
}

const SEPARATIONS: &[Separation] = &[
    Separation {
        crates: &[
            "acl-agent",
            "acl-charter",
            "actors",
            "agent",
            "bus-nats",
            "client",
            "follower",
            "kubernetes",
            "minetest",
            "module-sdk",
            "sync",
        ],
        from: &["engine", "commands", "store-sqlite", "store-postgres"],
        because: "it runs outside the server",
    },
    Separation {
        crates: &[
            "control",
            "http",
            "http-management",
            "replay-tools",
            "deploy-host",
            "escalation-host",
            "module-host",
            "oversight-host",
        ],
        from: &["store-sqlite", "store-postgres", "bus-nats"],
        because: "it knows only the ports",
    },
    Separation { crates: &["store"], from: &["commands"], because: "it does not know how events come about" },
    Separation {
        crates: &["testkit"],
        from: &["policy"],
        because: "the naive model shares no line with the evaluator",
    },
];

/// Packages that a pure crate must not depend on.
const NOT_IN_PURE: &[&str] =
    &["tokio", "sqlx", "axum", "async-nats", "tracing", "getrandom", "rand", "reqwest"];
/// Packages that the product must not contain: cryptography providers other than aws-lc-rs, and engines that are only
/// used in benchmarks.
const NOT_IN_PRODUCT: &[&str] =
    &["ring", "openssl-sys", "openssl", "native-tls", "cedar-policy", "cedar-policy-core", "casbin"];

const PREFIX: &str = "charter-";

/// Checks this workspace: the dependencies between its crates and between their modules, and the readers of input.
pub(crate) fn check_workspace() -> anyhow::Result<Vec<String>> {
    let workspace = crate::metadata::read()?;
    let tree = Tree::read()?;
    let mut faults = check(&workspace);
    faults.extend(module_cycles::check(&tree)?);
    faults.extend(readers::check(&workspace, &tree));
    Ok(faults)
}

fn check(workspace: &Workspace) -> Vec<String> {
    let mut faults = Vec::new();
    for member in &workspace.crates {
        if layer_of(member).is_none() && !is_beside(member) {
            faults.push(format!("`{}` is in no folder of a layer", member.folder));
            continue;
        }
        faults.extend(wrong_directions(workspace, member));
        faults.extend(impurities(workspace, member));
    }
    faults.extend(SEPARATIONS.iter().flat_map(|separation| crossings(workspace, separation)));
    let forbidden = NOT_IN_PRODUCT.iter().filter(|name| workspace.built_from.contains(**name));
    faults.extend(forbidden.map(|name| format!("the product is built from `{name}`, which it never is")));
    faults
}

fn wrong_directions(workspace: &Workspace, member: &Member) -> Vec<String> {
    let mut faults = Vec::new();
    for edge in &member.edges {
        let Some(other) = workspace.member(&edge.on) else { continue };
        let name = short_name(member);
        let other_name = short_name(other);
        let is_allowed = match (layer_of(member), layer_of(other)) {
            _ if NEVER_BELOW.contains(&other_name) => false,
            _ if edge.dev => true,
            (Some(layer), Some(other_layer)) => layer <= other_layer,
            (Some(_), None) => false,
            (None, _) => true,
        };
        if !is_allowed {
            faults.push(format!("`{name}` must not depend on `{other_name}`, which is not below it"));
        }
    }
    faults
}

fn impurities(workspace: &Workspace, member: &Member) -> Vec<String> {
    // The API's types do nothing, but their derived code is not held to the lints of pure crates.
    let is_impure = |name: &str| match workspace.member(name) {
        Some(other) => !other.is_pure && short_name(other) != "api-types",
        None => NOT_IN_PURE.contains(&name),
    };
    let edges = member.edges.iter().filter(|edge| member.is_pure && !edge.dev && is_impure(&edge.on));
    edges
        .map(|edge| format!("`{}` is pure and must not depend on `{}`", short_name(member), edge.on))
        .collect()
}

fn crossings(workspace: &Workspace, separation: &Separation) -> Vec<String> {
    let mut faults = Vec::new();
    for member in workspace.crates.iter().filter(|member| separation.crates.contains(&short_name(member))) {
        let reached = reached_by(workspace, member);
        for other in separation.from.iter().filter(|other| reached.contains(**other)) {
            faults.push(format!("`{}` must not reach `{other}`: {}", short_name(member), separation.because));
        }
    }
    faults
}

/// Returns the crates of the workspace that a crate is built from.
fn reached_by<'a>(workspace: &'a Workspace, start: &'a Member) -> BTreeSet<&'a str> {
    let mut reached = BTreeSet::new();
    let mut open = vec![start];
    while let Some(member) = open.pop() {
        let edges = member.edges.iter().filter(|edge| !edge.dev);
        let others = edges.filter_map(|edge| workspace.member(&edge.on));
        open.extend(others.filter(|other| reached.insert(short_name(other))));
    }
    reached
}

/// Returns the position of a crate's layer, from the top.
fn layer_of(member: &Member) -> Option<usize> {
    LAYERS.iter().position(|folder| member.is_in(folder))
}

fn is_beside(member: &Member) -> bool {
    BESIDE.iter().any(|folder| member.is_in(folder))
}

fn short_name(member: &Member) -> &str {
    member.name.strip_prefix(PREFIX).unwrap_or(&member.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::{self, Edge};

    /// Returns the faults of this workspace with one more dependency.
    fn faults_with(of: &str, on: &str, dev: bool) -> Vec<String> {
        static WORKSPACE: std::sync::LazyLock<Workspace> =
            std::sync::LazyLock::new(|| metadata::read().unwrap());
        let mut workspace = WORKSPACE.clone();
        let member = workspace.crates.iter_mut().find(|member| short_name(member) == of).unwrap();
        member.edges.push(Edge { on: on.to_owned(), dev });
        check(&workspace)
    }

    #[test]
    #[ignore = "takes long: make test SUITE=slow"]
    fn workspace_keeps_to_its_layers() {
        assert_eq!(check_workspace().unwrap(), Vec::<String>::new());
    }

    #[test]
    fn rules_name_only_crates_that_exist() {
        let workspace = metadata::read().unwrap();
        let separated =
            SEPARATIONS.iter().flat_map(|separation| separation.crates.iter().chain(separation.from));
        for name in separated.chain(NEVER_BELOW) {
            assert!(workspace.member(&format!("{PREFIX}{name}")).is_some(), "{name}");
        }
    }

    #[test]
    fn allowed_dependencies_are_no_fault() {
        for (of, on, dev) in [
            ("policy", "imbl", false),
            ("policy", "tokio", true),
            ("scim", "charter-oidc", false),
            ("server", "charter-events", false),
            ("client", "charter-server", true),
        ] {
            assert_eq!(faults_with(of, on, dev), Vec::<String>::new(), "{of} on {on}");
        }
    }

    #[test]
    fn each_forbidden_dependency_is_reported() {
        for (of, on, dev, fault) in [
            ("policy", "charter-commands", false, "`policy` must not depend on `commands`"),
            ("http-core", "charter-module-host", false, "`http-core` must not depend on `module-host`"),
            ("store", "charter-testkit", false, "`store` must not depend on `testkit`"),
            ("http", "charter-bench", true, "`http` must not depend on `bench`"),
            ("commands", "tracing", false, "`commands` is pure and must not depend on `tracing`"),
            (
                "commands",
                "charter-daemon",
                false,
                "`commands` is pure and must not depend on `charter-daemon`",
            ),
            ("follower", "charter-http", false, "`follower` must not reach `engine`"),
            ("engine", "charter-store-sqlite", false, "`control` must not reach `store-sqlite`"),
            ("testkit", "charter-policy", false, "`testkit` must not reach `policy`"),
        ] {
            let faults = faults_with(of, on, dev);
            assert!(faults.iter().any(|found| found.starts_with(fault)), "{of} on {on}: {faults:?}");
        }
    }

    #[test]
    fn crate_outside_the_layers_and_forbidden_package_are_reported() {
        let attic = Member { folder: "crates/attic".to_owned(), ..Member::default() };
        let workspace = Workspace { crates: vec![attic], built_from: ["ring".to_owned()].into() };

        assert_eq!(
            check(&workspace),
            [
                "`crates/attic` is in no folder of a layer",
                "the product is built from `ring`, which it never is"
            ]
        );
    }
}
