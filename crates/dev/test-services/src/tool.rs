//! The tools of `tests/tools/tools.sh` that tests ask for, and where `make setup` puts them.

use anyhow::{Context, bail, ensure};
use std::{
    ffi::OsString,
    io::ErrorKind,
    path::{Path, PathBuf},
};

/// Names the file from which `tests/tools/record.sh` learns that a test lacked a tool.
const LACKS_VARIABLE: &str = "CHARTER_TEST_LACKS";
/// Lists the tools that `tests/suites.toml` gives the running suite. Without this variable a test may ask for any tool.
const SUITE_TOOLS_VARIABLE: &str = "CHARTER_TEST_TOOLS";

/// Something that a test needs besides the programs that `make test` builds. It has its name in
/// `tests/tools/tools.sh`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tool(&'static str);

impl Tool {
    pub const API_CLIENTS: Self = Self("api-clients");
    pub const CADDY: Self = Self("caddy");
    pub const COMPONENTIZE: Self = Self("componentize");
    pub const CURL: Self = Self("curl");
    pub const ENVOY: Self = Self("envoy");
    pub const FAKETIME: Self = Self("faketime");
    pub const GO: Self = Self("go");
    pub const HELM: Self = Self("helm");
    pub const HISTORY: Self = Self("history");
    pub const KERBEROS: Self = Self("kerberos");
    pub const KUBERNETES: Self = Self("kubernetes");
    pub const MARIADB: Self = Self("mariadb");
    pub const MINETEST: Self = Self("minetest");
    pub const MOUNT: Self = Self("mount");
    pub const MYSQL: Self = Self("mysql");
    pub const NATS: Self = Self("nats");
    pub const NETWORK_NAMESPACES: Self = Self("network-namespaces");
    pub const NGINX: Self = Self("nginx");
    pub const NODE: Self = Self("node");
    pub const NODE_TOOLS: Self = Self("node-tools");
    pub const OATHTOOL: Self = Self("oathtool");
    pub const OLDEST_NATS: Self = Self("oldest-nats");
    pub const OPENLDAP: Self = Self("openldap");
    pub const PGBOUNCER: Self = Self("pgbouncer");
    pub const POSTGRES: Self = Self("postgres");
    pub const PROMTOOL: Self = Self("promtool");
    pub const PUPPET: Self = Self("puppet");
    pub const ROOT: Self = Self("root");
    pub const SAMBA: Self = Self("samba");
    pub const SAMBA_DC: Self = Self("samba-dc");
    pub const SCRIPT: Self = Self("script");
    pub const SDDL_VECTORS: Self = Self("sddl-vectors");
    pub const SEAWEEDFS: Self = Self("seaweedfs");
    pub const TRAEFIK: Self = Self("traefik");
    pub const VALGRIND: Self = Self("valgrind");
    pub const VECTORS: Self = Self("vectors");
}

impl Tool {
    /// Says that the caller can't go on without this tool.
    ///
    /// # Errors
    /// Fails if the running suite does not list the tool, which is a failure of the test. Also fails if `make setup`
    /// could not get the tool: the run then lists the test as not tested.
    pub fn require(self) -> anyhow::Result<()> {
        let Self(name) = self;
        require_of_suite(name)?;
        let hint = match std::fs::read_to_string(tools_folder().join("missing").join(name)) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            hint => hint.context("read what `make setup` found")?,
        };
        if let Some(file) = std::env::var_os(LACKS_VARIABLE) {
            std::fs::write(file, format!("{name}\n")).context("note the missing tool")?;
        }
        bail!("{name} is missing: {}, then run `make setup`", hint.trim())
    }

    /// Whether `make setup` could not get it. For a test that has other work too, and says what it leaves out.
    pub fn is_missing(self) -> bool {
        tools_folder().join("missing").join(self.0).exists()
    }

    /// The folder of its files, if `make setup` had to install it.
    pub fn folder(self) -> PathBuf {
        tools_folder().join(self.0)
    }
}

/// Says that the caller is about to start this program of the workspace.
///
/// # Errors
/// Fails if only a suite builds the program, and another suite is running. A file of that name would be left from an
/// earlier build.
pub fn require_program(program: &str) -> anyhow::Result<()> {
    match program {
        "charter-actors" | "charter-runtime-actors" => require_of_suite("actor-node"),
        "charter-kubernetes" | "kubectl-escalate" => require_of_suite("connector"),
        _ => Ok(()),
    }
}

fn require_of_suite(needed: &str) -> anyhow::Result<()> {
    let Ok(listed) = std::env::var(SUITE_TOOLS_VARIABLE) else { return Ok(()) };
    ensure!(
        listed.split(' ').any(|name| name == needed),
        "this test needs `{needed}`: ignore it with the command of a suite that has `{needed}` in tests/suites.toml"
    );
    Ok(())
}

/// Returns the checkout that this crate was built from.
pub(crate) fn checkout() -> PathBuf {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    here.ancestors().nth(3).unwrap_or(here).to_path_buf()
}

fn tools_folder() -> PathBuf {
    checkout().join("target/tools")
}

/// Returns a `PATH` that also has what `make setup` installs, and the programs of administrators.
pub fn path_with_tools() -> OsString {
    let mut path = tools_folder().join("bin:").into_os_string();
    path.push(std::env::var_os("PATH").unwrap_or_default());
    path.push(":/usr/sbin:/usr/games");
    path
}

/// Returns the path of a program that `make setup` installs, or that the system has.
///
/// # Errors
/// Fails if there is none.
pub fn installed(program: &str) -> anyhow::Result<PathBuf> {
    let path = path_with_tools();
    let found = std::env::split_paths(&path).map(|folder| folder.join(program)).find(|file| file.is_file());
    found.with_context(|| format!("`{program}` is missing: run `make setup`"))
}

#[cfg(test)]
mod tests {
    #[test]
    fn each_tool_is_in_the_list() {
        let list = include_str!("../../../../tests/tools/tools.sh");
        let constants = include_str!("tool.rs").lines().filter(|line| line.starts_with("    pub const"));
        let names: Vec<_> = constants.map(|line| line.split('"').nth(1).unwrap()).collect();
        assert!(names.len() > 20);
        for name in names {
            assert!(list.contains(&format!("\ntool {name} ")), "{name}");
        }
    }
}
