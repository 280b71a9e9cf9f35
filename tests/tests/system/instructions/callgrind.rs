//! A server under Callgrind, and the count of the instructions that it spends on requests.

use anyhow::{Context, ensure};
use charter_test_services::Tool;
use charter_tests::{Caller, DatabaseKind, Installation, Server};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// Only these functions are counted, with all that they call: a connection, and the writer of commands. The work of
/// timers, of the tables and of the scheduler depends on how long the requests take.
const COUNTED_FUNCTIONS: [&str; 2] = [
    "charter_http_server::server::ConnectionHandler::open::{{closure}}",
    "charter_engine::writer::task::write_batch::{{closure}}",
];
/// Above a certain size, the C library copies memory with an instruction that Callgrind counts once for each byte. A
/// value that grew beyond that size would seem to cost ten times as much.
const COPY_WITH_LOOPS: &str =
    "glibc.cpu.x86_rep_movsb_threshold=100000000:glibc.cpu.x86_rep_stosb_threshold=100000000";

pub(super) struct CountedServer {
    server: Server,
    /// It has a profile of each kind of work, which stays after the test.
    profiles: PathBuf,
    _installation: Installation,
}

/// Returns the same command with Callgrind in front of it.
fn under_callgrind(command: &Command, profiles: &Path) -> Command {
    let mut counted = Command::new("valgrind");
    // Without instrumentation, the start and the hashing of the password take only seconds.
    counted.args(["--quiet", "--tool=callgrind", "--instr-atstart=no"]);
    counted.arg(format!("--callgrind-out-file={}", profiles.join("dump").display()));
    counted.args(COUNTED_FUNCTIONS.map(|function| format!("--toggle-collect={function}")));
    counted.env("GLIBC_TUNABLES", COPY_WITH_LOOPS);
    counted.arg(command.get_program());
    for (name, value) in command.get_envs() {
        match value {
            Some(value) => counted.env(name, value),
            None => counted.env_remove(name),
        };
    }
    if let Some(folder) = command.get_current_dir() {
        counted.current_dir(folder);
    }
    counted
}

impl CountedServer {
    pub(super) async fn start() -> anyhow::Result<Self> {
        Tool::VALGRIND.require()?;
        let profiles = Path::new(env!("CARGO_TARGET_TMPDIR")).join("instructions");
        if profiles.exists() {
            fs::remove_dir_all(&profiles)?;
        }
        fs::create_dir_all(&profiles)?;
        // The number of threads would otherwise depend on the machine.
        let installation = Installation::new(DatabaseKind::Sqlite)?.with_env("TOKIO_WORKER_THREADS", "2");
        let server = Server::start_command(under_callgrind(&installation.command()?, &profiles), 0).await?;
        server.wait_for_readiness(true, 60).await?;
        Ok(Self { server, profiles, _installation: installation })
    }

    pub(super) async fn set_up(&self) -> anyhow::Result<Caller> {
        self.server.set_up().await
    }

    pub(super) fn begin_counting(&self) -> anyhow::Result<()> {
        self.control(&["instrumentation", "on"])
    }

    /// Returns the instructions that the server takes for the requests of the work.
    pub(super) async fn count(
        &self,
        name: &str,
        work: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<u64> {
        self.control(&["zero"])?;
        work.await?;
        self.control(&["dump"])?;
        let profile = self.profiles.join(name);
        fs::rename(self.newest_dump()?, &profile)?;
        let text = fs::read_to_string(&profile)?;
        let total = text.lines().find_map(|line| line.strip_prefix("summary: "));
        Ok(total.context("the profile has no summary")?.parse()?)
    }

    /// Callgrind numbers its dumps, and each earlier dump has been renamed.
    fn newest_dump(&self) -> anyhow::Result<PathBuf> {
        for entry in fs::read_dir(&self.profiles)? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with("dump.") {
                return Ok(entry.path());
            }
        }
        anyhow::bail!("Callgrind has written no profile")
    }

    fn control(&self, words: &[&str]) -> anyhow::Result<()> {
        let output = Command::new("vgdb").arg(format!("--pid={}", self.server.pid())).args(words).output()?;
        ensure!(output.status.success(), "vgdb {words:?}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    }
}
