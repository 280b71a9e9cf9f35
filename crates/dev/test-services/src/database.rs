//! Creates databases with the two roles of an installation: the owner, which migrates the database, and the server's.

use crate::find;
use anyhow::{Context, ensure};
use std::{
    io::Write,
    process::{Command, Stdio},
};

/// A database of a PostgreSQL server. It is empty when it is created.
#[derive(Debug, Clone)]
pub struct Database {
    pub name: String,
    /// The superuser's URL of the PostgreSQL server.
    pub admin_url: String,
    /// The URL of the owner, which may create schemas.
    pub owner_url: String,
    /// The URL of the role for the Charter server. It may only connect until it gets more privileges.
    pub server_url: String,
    /// The name of the server's role.
    pub server_role: String,
}

impl Database {
    /// Creates a database and its roles `<name>_owner` and `<name>_server`, unless they exist. The name consists of
    /// lower-case letters, digits and underscores.
    ///
    /// # Errors
    /// Fails if the name has another form, or if the server reports an error.
    pub fn make(admin_url: &str, name: &str) -> anyhow::Result<Self> {
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
        ensure!(
            !name.is_empty() && name.len() <= 50 && name.chars().all(is_plain),
            "not a plain name: `{name}`"
        );
        let (host, password) = parts(admin_url)?;
        psql(admin_url, &statements(name, password))?;
        let url = |role: &str| format!("postgres://{name}_{role}:{password}-{role}@{host}/{name}");
        Ok(Self {
            name: name.to_owned(),
            admin_url: admin_url.to_owned(),
            owner_url: url("owner"),
            server_url: url("server"),
            server_role: format!("{name}_server"),
        })
    }

    /// Returns the superuser's URL of this database.
    pub fn superuser_url(&self) -> String {
        self.admin_url
            .rsplit_once('/')
            .map_or_else(String::new, |(server, _)| format!("{server}/{}", self.name))
    }

    /// Runs statements as the superuser in this database. Returns their output without headings.
    ///
    /// # Errors
    /// The error that the server reports.
    pub fn sql(&self, statements: &str) -> anyhow::Result<String> {
        psql(&self.superuser_url(), statements)
    }

    /// Removes the database and its roles, and closes all connections to it.
    ///
    /// # Errors
    /// Fails if the server reports an error.
    pub fn remove(self) -> anyhow::Result<()> {
        let Self { name, admin_url, .. } = self;
        let statements = format!(
            "DROP DATABASE IF EXISTS {name} WITH (FORCE);\n\
             DROP ROLE IF EXISTS {name}_server;\nDROP ROLE IF EXISTS {name}_owner;\n"
        );
        psql(&admin_url, &statements).map(drop)
    }
}

/// Returns `HOST:PORT` and the password of a URL of the form `postgres://USER:PASSWORD@HOST:PORT/DATABASE`.
fn parts(url: &str) -> anyhow::Result<(&str, &str)> {
    let parts = || {
        let (_, rest) = url.split_once("://")?;
        let (user, rest) = rest.rsplit_once('@')?;
        Some((rest.split('/').next()?, user.split_once(':')?.1))
    };
    parts().context("the superuser's URL is not of the form postgres://USER:PASSWORD@HOST:PORT/postgres")
}

/// Returns the statements that create a database and its roles. The roles' passwords are derived from the superuser's,
/// so that URLs remain valid.
fn statements(name: &str, password: &str) -> String {
    let mut text = String::new();
    for role in ["owner", "server"] {
        text.push_str(&format!(
            "SELECT 'CREATE ROLE {name}_{role} LOGIN PASSWORD ''{password}-{role}''' \
             WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '{name}_{role}') \\gexec\n"
        ));
    }
    text.push_str(&format!(
        "SELECT 'CREATE DATABASE {name} OWNER {name}_owner' \
         WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = '{name}') \\gexec\n\
         REVOKE ALL ON DATABASE {name} FROM PUBLIC;\n\
         GRANT CONNECT ON DATABASE {name} TO {name}_server;\n"
    ));
    text
}

/// Runs statements. Returns their output without headings, with fields separated by `|`.
pub(crate) fn psql(url: &str, statements: &str) -> anyhow::Result<String> {
    let mut child = Command::new(find::postgres_bin()?.join("psql"))
        .args([
            "--no-psqlrc",
            "--quiet",
            "--no-align",
            "--tuples-only",
            "--set=ON_ERROR_STOP=1",
            "--file=-",
            url,
        ])
        .env("PGCONNECT_TIMEOUT", "10")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .context("psql could not be started")?;
    if let Some(mut pipe) = child.stdin.take() {
        // If psql has already ended, its status and its output show the reason.
        let _ = pipe.write_all(statements.as_bytes());
    }
    let output = child.wait_with_output()?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{}", stderr.trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
}
