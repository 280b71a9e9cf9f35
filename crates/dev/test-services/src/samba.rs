//! A Samba file server with its own users and groups.
//!
//! `nss_wrapper` and `uid_wrapper` let it switch between accounts that this machine does not have.

use crate::{
    kerberos::LIBRARY_SETTINGS,
    process::{self, PORT_TRIES_MAX, Watchdog},
    tool::{Tool, installed, path_with_tools},
};
use anyhow::{Context, bail, ensure};
use std::{
    fs,
    io::Write,
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};
use tempfile::TempDir;

const DOMAIN_SID: &str = "S-1-5-21-1-2-3";
/// Their relative ids begin at 1000. `admin` is in the built-in administrators.
const USERS: [&str; 4] = ["admin", "tim", "bob", "зоя"];
/// The members of the global group `staff` (2000). The local group `開発` (2001) holds `зоя` and `bob`.
const STAFF: &str = "tim,bob";
const STORES_DESCRIPTORS: &str = "vfs objects = acl_xattr
acl_xattr:ignore system acls = yes
acl_xattr:default acl style = windows
acl_xattr:security_acl_name = user.NTACL";

/// A running server named `LAB`. All its shares show one folder:
///
/// - `files` enforces its descriptors.
/// - `c$` does too. It is a DFS root, requires encryption, and follows no link.
/// - `hiding` does too, and leaves out of its lists what the user can't read.
/// - `unmangled` is like `setup`, and lists the names that Windows forbids as they are.
/// - `setup` lets `admin` do everything.
/// - `posix` lets `admin` do everything, and maps descriptors to file modes.
pub struct Samba {
    /// The port on 127.0.0.1.
    pub port: u16,
    /// The password of every user.
    pub password: String,
    server: Child,
    helper: Option<Child>,
    watchdogs: [Watchdog; 2],
    folder: TempDir,
}

impl Samba {
    /// Starts a server with an empty folder.
    pub fn start() -> anyhow::Result<Self> {
        Self::start_with("")
    }

    /// Starts a server that has these lines among its global settings.
    pub fn start_with(settings: &str) -> anyhow::Result<Self> {
        Tool::SAMBA.require()?;
        // smbd changes the owners of files.
        Tool::ROOT.require()?;
        // Paths of sockets are short, so the folder is not in the checkout.
        let folder = tempfile::Builder::new().prefix("charter-samba-").tempdir()?;
        let base = folder.path();
        let password = process::password()?;
        let watchdogs = [Watchdog::start("TERM", Some(base))?, Watchdog::start("TERM", None)?];
        for name in ["private", "state", "share"] {
            fs::create_dir(base.join(name))?;
        }
        fs::write(base.join("krb5.conf"), LIBRARY_SETTINGS)?;
        configure(base, process::free_port()?, "")?;
        add_accounts(base, &password)?;
        let log = base.join("output");
        for _ in 0..PORT_TRIES_MAX {
            let port = process::free_port()?;
            configure(base, port, settings)?;
            let mut server = process::spawn(daemon(base, "smbd").arg("--no-process-group"), &log)?;
            watchdogs[0].watch(&server);
            if process::wait_ready(&mut server, || TcpStream::connect(("127.0.0.1", port)).is_ok())? {
                let mut samba = Self { port, password, server, helper: None, watchdogs, folder };
                return samba.start_helper().map(|()| samba);
            }
            watchdogs[0].forget();
        }
        bail!("smbd did not start: {}", process::log_tail(&log))
    }

    /// Starts the program that answers lookups of accounts. Started by smbd, it would outlive the test.
    fn start_helper(&mut self) -> anyhow::Result<()> {
        let base = self.folder.path();
        let log = self.folder.path().join("output");
        let mut command = daemon(base, "samba-dcerpcd");
        command.arg("--no-process-group").arg(installed("rpcd_lsad")?);
        let helper = self.helper.insert(process::spawn(&mut command, &log)?);
        self.watchdogs[1].watch(helper);
        let is_ready = process::wait_ready(helper, || base.join("rpc/np/samr").exists())?;
        ensure!(is_ready, "samba-dcerpcd did not start: {}", process::log_tail(&log));
        Ok(())
    }

    /// Returns the folder that the shares show.
    pub fn shared_folder(&self) -> PathBuf {
        self.folder.path().join("share")
    }

    /// Returns the address of a share for a user.
    pub fn address(&self, user: &str, share: &str) -> String {
        format!("smb://{user}@127.0.0.1:{}/{share}", self.port)
    }

    /// Runs Samba's `net` on this server's databases, such as `sam addmem GROUP USER`.
    pub fn net(&self, arguments: &[&str]) -> anyhow::Result<()> {
        run(tool(self.folder.path(), "net").args(arguments), "")
    }

    /// Returns `smbclient`, signed in to a share.
    pub fn smbclient(&self, user: &str, share: &str) -> Command {
        let mut command = tool(self.folder.path(), "smbclient");
        command.arg(format!("//127.0.0.1/{share}")).args(["-p", &self.port.to_string(), "-U", user]);
        command.env("PASSWD", &self.password);
        command
    }
}

impl Drop for Samba {
    fn drop(&mut self) {
        for (child, watchdog) in
            [Some(&mut self.server), self.helper.as_mut()].into_iter().zip(&self.watchdogs)
        {
            // The whole group ends, with the processes of connections. It may have ended already.
            if let Some(child) = child {
                let _ = Command::new("sh").args(["-c", &format!("kill -s KILL -- -{}", child.id())]).output();
                let _ = child.wait();
            }
            watchdog.forget();
        }
    }
}

fn tool(base: &Path, program: &str) -> Command {
    let mut command = Command::new(program);
    command.env("PATH", path_with_tools());
    command.env("KRB5_CONFIG", base.join("krb5.conf"));
    command.arg("--configfile").arg(base.join("smb.conf"));
    command.envs([("UID_WRAPPER", "1"), ("UID_WRAPPER_ROOT", "1"), ("LC_ALL", "C.UTF-8")]);
    command.env("NSS_WRAPPER_PASSWD", base.join("passwd")).env("NSS_WRAPPER_GROUP", base.join("group"));
    command
}

fn daemon(base: &Path, program: &str) -> Command {
    let mut command = tool(base, program);
    command.args(["--foreground", "--debug-stdout", "--log-basename"]).arg(base);
    command
}

fn run(command: &mut Command, input: &str) -> anyhow::Result<()> {
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    child.stdin.take().context("no input")?.write_all(input.as_bytes())?;
    let output = child.wait_with_output()?;
    ensure!(output.status.success(), "{:?} failed: {output:?}", command.get_program());
    Ok(())
}

fn configure(base: &Path, port: u16, further: &str) -> std::io::Result<()> {
    let at = base.display();
    let settings = format!(
        "[global]
server role = standalone server
netbios name = LAB
interfaces = 127.0.0.1
bind interfaces only = yes
smb ports = {port}
disable netbios = yes
disable spoolss = yes
load printers = no
guest account = guest
printcap name = /dev/null
rpc start on demand helpers = no
rpcd_lsad:num_workers = 1
passdb backend = tdbsam:{at}/private/passdb.tdb
private dir = {at}/private
state directory = {at}/state
cache directory = {at}/state
lock directory = {at}/state
pid directory = {at}/state
ncalrpc dir = {at}/rpc
log file = {at}/log
path = {at}/share
read only = no
{further}
[files]
{STORES_DESCRIPTORS}
[c$]
{STORES_DESCRIPTORS}
follow symlinks = no
msdfs root = yes
server smb encrypt = required
[hiding]
{STORES_DESCRIPTORS}
hide unreadable = yes
[unmangled]
{STORES_DESCRIPTORS}
admin users = admin
mangled names = no
[setup]
{STORES_DESCRIPTORS}
admin users = admin
[posix]
admin users = admin
"
    );
    fs::write(base.join("smb.conf"), settings)
}

fn add_accounts(base: &Path, password: &str) -> anyhow::Result<()> {
    let users = USERS.iter().zip(3000..).map(|(name, id)| format!("{name}:x:{id}:3000::/:/bin/false\n"));
    let system = "root:x:0:0::/:/bin/false\nguest:x:65534:65534::/:/bin/false\n";
    fs::write(base.join("passwd"), users.fold(system.to_owned(), |all, line| all + &line))?;
    let groups =
        "root:x:0:\nguests:x:65534:\npeople:x:3000:\ndevelopers:x:3101:\nadmins:x:3102:\nstaff:x:3100:";
    fs::write(base.join("group"), format!("{groups}{STAFF}\n"))?;
    run(tool(base, "net").args(["setlocalsid", DOMAIN_SID]), "")?;
    for user in USERS {
        let input = format!("{password}\n{password}\n");
        run(tool(base, "pdbedit").args(["--create", "--password-from-stdin", "--user", user]), &input)?;
    }
    for arguments in [
        "groupmap add ntgroup=staff unixgroup=staff type=domain rid=2000",
        "groupmap add ntgroup=開発 unixgroup=developers type=local rid=2001",
        "groupmap add ntgroup=Administrators unixgroup=admins type=local sid=S-1-5-32-544",
        r"sam addmem BUILTIN\Administrators admin",
        "sam addmem 開発 зоя",
        "sam addmem 開発 bob",
    ] {
        run(tool(base, "net").args(arguments.split(' ')), "")?;
    }
    Ok(())
}
