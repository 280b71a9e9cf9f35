//! MIT's key distribution center, with one user and one file server.

use crate::{
    process::{self, PORT_TRIES_MAX, Watchdog},
    tool::{Tool, path_with_tools},
};
use anyhow::{bail, ensure};
use std::{
    fs,
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Child, Command},
};
use tempfile::TempDir;

/// A running center of the realm `LAB.TEST`. It knows `admin` and `cifs/127.0.0.1`.
pub struct Kdc {
    /// The port on 127.0.0.1, for UDP and TCP.
    pub port: u16,
    /// The password of `admin`.
    pub password: String,
    server: Child,
    watchdog: Watchdog,
    folder: TempDir,
}

impl Kdc {
    pub fn start() -> anyhow::Result<Self> {
        Tool::KERBEROS.require()?;
        let folder = tempfile::Builder::new().prefix("charter-kdc-").tempdir()?;
        let base = folder.path();
        let password = process::password()?;
        let watchdog = Watchdog::start("TERM", Some(base))?;
        configure(base, process::free_port()?)?;
        run(tool(base, "kdb5_util").args(["create", "-s", "-P", &password]))?;
        for query in [
            &format!("addprinc +requires_preauth -pw {password} admin"),
            "addprinc -randkey cifs/127.0.0.1",
            "ktadd -k keytab -norandkey admin cifs/127.0.0.1",
        ] {
            run(tool(base, "kadmin.local").args(query.split(' ')))?;
        }
        let log = base.join("output");
        for _ in 0..PORT_TRIES_MAX {
            let port = process::free_port()?;
            configure(base, port)?;
            let mut server = process::spawn(tool(base, "krb5kdc").arg("-n"), &log)?;
            watchdog.watch(&server);
            if process::wait_ready(&mut server, || TcpStream::connect(("127.0.0.1", port)).is_ok())? {
                return Ok(Self { port, password, server, watchdog, folder });
            }
            watchdog.forget();
        }
        bail!("krb5kdc did not start: {}", process::log_tail(&log))
    }

    /// Returns the file with the keys of both principals.
    pub fn keytab(&self) -> PathBuf {
        self.folder.path().join("keytab")
    }

    /// Signs `admin` in, and returns the file of their tickets.
    pub fn kinit(&self) -> anyhow::Result<PathBuf> {
        run(tool(self.folder.path(), "kinit").args(["-k", "-t", "keytab", "admin"]))?;
        Ok(self.folder.path().join("tickets"))
    }

    /// Adds the ticket for the file server to that file.
    pub fn kvno(&self) -> anyhow::Result<()> {
        run(tool(self.folder.path(), "kvno").arg("cifs/127.0.0.1"))
    }
}

impl Drop for Kdc {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = process::end(&mut self.server, "KILL");
        self.watchdog.forget();
    }
}

/// The part of `krb5.conf` that keeps a program from looking anything up in the DNS.
pub(crate) const LIBRARY_SETTINGS: &str = "[libdefaults]
default_realm = LAB.TEST
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
rdns = false
";

fn tool(base: &Path, program: &str) -> Command {
    let mut command = Command::new(program);
    command.current_dir(base).env("PATH", path_with_tools()).env("KRB5CCNAME", base.join("tickets"));
    command.env("KRB5_CONFIG", base.join("krb5.conf")).env("KRB5_KDC_PROFILE", base.join("krb5.conf"));
    command
}

fn run(command: &mut Command) -> anyhow::Result<()> {
    let output = command.output()?;
    ensure!(output.status.success(), "{:?} failed: {output:?}", command.get_program());
    Ok(())
}

/// Tickets have no PAC, because a Samba outside a domain refuses one.
fn configure(base: &Path, port: u16) -> std::io::Result<()> {
    let at = base.display();
    let modules = Tool::KERBEROS.folder().join("database-modules");
    let settings = format!(
        "{LIBRARY_SETTINGS}[realms]
LAB.TEST = {{
kdc = 127.0.0.1:{port}
kdc_listen = 127.0.0.1:{port}
kdc_tcp_listen = 127.0.0.1:{port}
database_name = {at}/principals
key_stash_file = {at}/stash
disable_pac = true
}}
[dbmodules]
db_module_dir = {}
[logging]
default = STDERR
",
        modules.display()
    );
    fs::write(base.join("krb5.conf"), settings)
}
