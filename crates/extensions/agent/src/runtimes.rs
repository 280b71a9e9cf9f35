//! Starts the runtimes that the node's operator has installed, and starts them again when they fail.

use crate::{rpc::explained, state::StateFolder};
use anyhow::{Context, Result};
use charter_backoff::Backoff;
use charter_module_protocol::{
    Capabilities, Empty, MESSAGE_BYTES_MAX, RUNTIME_PROTOCOL, StartRequest, Task, TaskResult,
    runtime_client::RuntimeClient,
};
use charter_plugin::{Launch, Plugin};
use std::{
    collections::HashMap,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tonic::transport::Channel;

const NAME_PREFIX: &str = "charter-runtime-";
const CALL_TIMEOUT: Duration = Duration::from_secs(25);
const TASK_TIMEOUT: Duration = Duration::from_secs(3_600);
/// The pause after a failure doubles from the first to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

pub(crate) type Runtime = RuntimeClient<Channel>;

#[derive(Default)]
struct RuntimeState {
    /// They stay while the runtime restarts, so jobs can still be queued.
    capabilities: Option<Capabilities>,
    client: Option<Runtime>,
}

#[derive(Default)]
pub(crate) struct Runtimes {
    by_name: HashMap<String, watch::Receiver<RuntimeState>>,
    stop: CancellationToken,
    tasks: TaskTracker,
}

impl Runtimes {
    /// Returns once each runtime has started or failed.
    pub(crate) async fn start(programs: &Path, state: &StateFolder) -> Result<Self> {
        let mut runtimes = Self::default();
        for entry in
            std::fs::read_dir(programs).with_context(|| format!("can't read `{}`", programs.display()))?
        {
            let program = entry?.path();
            let Some(name) = name_of(&program) else { continue };
            let folder = StateFolder::open(&state.path().join("runtimes").join(&name))?;
            let (state, mut watched) = watch::channel(RuntimeState::default());
            runtimes.tasks.spawn(
                Supervisor { name: name.clone(), program, folder, state, stop: runtimes.stop.clone() }.run(),
            );
            watched.changed().await?;
            runtimes.by_name.insert(name, watched);
        }
        if runtimes.by_name.is_empty() {
            tracing::warn!(
                "`{}` has no program `{NAME_PREFIX}NAME`, so nothing can be deployed",
                programs.display()
            );
        }
        Ok(runtimes)
    }

    pub(crate) fn capabilities(&self) -> HashMap<String, Capabilities> {
        self.by_name
            .iter()
            .filter_map(|(name, state)| Some((name.clone(), state.borrow().capabilities.clone()?)))
            .collect()
    }

    pub(crate) fn client(&self, name: &str) -> Option<Runtime> {
        self.by_name.get(name)?.borrow().client.clone()
    }

    pub(crate) async fn stop(&self) {
        self.stop.cancel();
        self.tasks.close();
        self.tasks.wait().await;
    }
}

/// Leaves out what editors, compilers and package managers put beside a program.
fn name_of(program: &Path) -> Option<String> {
    let name = program.file_name()?.to_str()?.strip_prefix(NAME_PREFIX)?;
    (!name.is_empty() && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-')))
        .then(|| name.to_owned())
}

/// Has a runtime do a task. Without a result it may have acted.
pub(crate) async fn run(mut runtime: Runtime, task: Task, on_step: impl Fn(String)) -> Option<TaskResult> {
    let result = async move {
        let mut updates = runtime.run(task).await.map_err(explained)?.into_inner();
        loop {
            let update = updates.message().await.map_err(explained)?.context("it sent no result")?;
            match update.result {
                Some(result) => return anyhow::Ok(result),
                None => on_step(update.step),
            }
        }
    };
    let result = timeout(TASK_TIMEOUT, result).await.context("it took an hour").flatten();
    result.inspect_err(|error| tracing::warn!("a runtime did not finish a task: {error}")).ok()
}

struct Supervisor {
    name: String,
    program: PathBuf,
    folder: StateFolder,
    state: watch::Sender<RuntimeState>,
    stop: CancellationToken,
}

impl Supervisor {
    async fn run(self) {
        let mut backoff = Backoff::new(FIRST_PAUSE, LONGEST_PAUSE);
        while !self.stop.is_cancelled() {
            let began = Instant::now();
            if let Err(error) = self.run_process().await {
                tracing::warn!(runtime = self.name, "a runtime failed: {error:#}");
            }
            self.state.send_modify(|state| state.client = None);
            if began.elapsed() > LONGEST_PAUSE {
                backoff.reset();
            }
            self.stop.run_until_cancelled(sleep(backoff.next_pause())).await;
        }
    }

    async fn run_process(&self) -> Result<()> {
        let home = self.folder.path();
        let mut plugin = Plugin::start(Launch {
            protocol: RUNTIME_PROTOCOL,
            name: &self.name,
            program: &self.program,
            home,
            timeout: CALL_TIMEOUT,
        })
        .await?;
        let mut client = RuntimeClient::new(plugin.channel()).max_decoding_message_size(MESSAGE_BYTES_MAX);
        let started =
            timeout(CALL_TIMEOUT, client.start(StartRequest { data_folder: home.display().to_string() }))
                .await;
        let capabilities = Some(started.context("it did not start")?.map_err(explained)?.into_inner());
        self.state.send_replace(RuntimeState { capabilities, client: Some(client.clone()) });
        if let Some(failure) = self.stop.run_until_cancelled(plugin.failure()).await {
            return Err(failure.into());
        }
        timeout(CALL_TIMEOUT, client.stop(Empty {})).await.context("it did not stop")?.map_err(explained)?;
        plugin.stop().await;
        Ok(())
    }
}
