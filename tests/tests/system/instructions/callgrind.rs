//! A server under Callgrind, and the count of all its instructions during a piece of work.

use anyhow::{Context, ensure};
use charter_test_services::Tool;
use charter_tests::{Caller, DatabaseKind, Installation, Server};
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

const IDLE_TIME: Duration = Duration::from_secs(3);

pub(super) struct CountedServer {
    server: Server,
    /// It has a profile of each kind of work, which stays after the test.
    profiles: PathBuf,
    /// What the server's timers take in a second. A busy machine needs more seconds for the same requests.
    idle_rate: f64,
    _installation: Installation,
}

/// Returns the same command with Callgrind in front of it.
fn under_callgrind(command: &Command, profiles: &Path) -> Command {
    let mut counted = Command::new("valgrind");
    // Without instrumentation, the start and the hashing of the password take only seconds.
    counted.args(["--quiet", "--tool=callgrind", "--instr-atstart=no"]);
    counted.arg(format!("--callgrind-out-file={}", profiles.join("dump").display()));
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
        Ok(Self { server, profiles, idle_rate: 0.0, _installation: installation })
    }

    pub(super) async fn set_up(&self) -> anyhow::Result<Caller> {
        self.server.set_up().await
    }

    pub(super) async fn begin_counting(&mut self) -> anyhow::Result<()> {
        self.control(&["instrumentation", "on"])?;
        let rest = async || {
            tokio::time::sleep(IDLE_TIME).await;
            Ok(())
        };
        // The server may still be busy with the last changes at first.
        rest().await?;
        self.idle_rate = self.count("idle", rest()).await? as f64 / IDLE_TIME.as_secs_f64();
        Ok(())
    }

    /// Returns the instructions of all threads during the work, without those that an idle server would have taken.
    pub(super) async fn count(
        &self,
        name: &str,
        work: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<u64> {
        self.control(&["zero"])?;
        let began = Instant::now();
        work.await?;
        let idle = self.idle_rate * began.elapsed().as_secs_f64();
        self.control(&["dump"])?;
        let profile = self.profiles.join(name);
        fs::rename(self.newest_dump()?, &profile)?;
        let text = fs::read_to_string(&profile)?;
        let total = text.lines().find_map(|line| line.strip_prefix("summary: "));
        let total: u64 = total.context("the profile has no summary")?.parse()?;
        Ok(total.saturating_sub(idle as u64))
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
