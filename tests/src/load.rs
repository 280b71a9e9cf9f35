//! A load of commands by many callers. If a server does not answer, the caller repeats the command at the next one
//! with the same idempotency key, until it is acknowledged.

use crate::Caller;
use anyhow::{Context, bail, ensure};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

/// How long a command may take until a server acknowledges it.
const COMMAND_SECONDS_MAX: u64 = 120;
/// How long a caller waits for one server before it tries the next.
const RESPONSE_SECONDS_MAX: u64 = 5;
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// The pause before each command of a throttled load.
const THROTTLED_PAUSE: Duration = Duration::from_millis(200);

/// The URLs of the servers, by their numbers.
#[derive(Debug, Clone)]
pub struct Urls(Arc<[String]>);

impl Urls {
    pub fn new(urls: impl IntoIterator<Item = String>) -> Self {
        Self(urls.into_iter().collect())
    }

    fn get(&self, number: usize) -> &str {
        self.0.get(number % self.0.len().max(1)).map_or("", String::as_str)
    }
}

/// The tasks of a running load, one for each caller.
pub type LoadTasks = Vec<tokio::task::JoinHandle<anyhow::Result<()>>>;

/// A load of commands, and the commands that were acknowledged. Clones share their state.
#[derive(Clone)]
pub struct Load {
    name: String,
    urls: Urls,
    caller: Caller,
    acknowledged: Arc<Mutex<BTreeMap<String, u64>>>,
    stop: Arc<AtomicBool>,
    is_throttled: Arc<AtomicBool>,
}

impl Load {
    /// Creates a load that has not started. The names of all its commands begin with `name`.
    pub fn new(name: &str, urls: Urls, caller: &Caller) -> Self {
        Self {
            name: name.to_owned(),
            urls,
            caller: caller.clone(),
            acknowledged: Arc::default(),
            stop: Arc::default(),
            is_throttled: Arc::default(),
        }
    }

    /// Starts callers. Each sends `commands_each` commands, one after the other, or fewer if [`Load::stop`] is called.
    pub fn start(&self, callers: usize, commands_each: usize) -> LoadTasks {
        (0..callers)
            .map(|caller| {
                let load = self.clone();
                tokio::spawn(async move {
                    for number in 0..commands_each {
                        if load.stop.load(Ordering::Relaxed) {
                            break;
                        }
                        if load.is_throttled.load(Ordering::Relaxed) {
                            tokio::time::sleep(THROTTLED_PAUSE).await;
                        }
                        load.send_one(caller, number).await?;
                    }
                    Ok(())
                })
            })
            .collect()
    }

    /// The prefix of the names of all its commands.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Waits until every caller has finished.
    ///
    /// # Errors
    /// Fails if a command was refused, or not acknowledged in time.
    pub async fn join(callers: LoadTasks) -> anyhow::Result<()> {
        for caller in callers {
            caller.await??;
        }
        Ok(())
    }

    /// Makes each caller finish after its current command.
    pub fn stop(&self) {
        self.stop.store(true, Ordering::Relaxed);
    }

    /// Lets each caller pause before their commands, so that the load lasts until something else has happened.
    pub fn set_throttled(&self, is_throttled: bool) {
        self.is_throttled.store(is_throttled, Ordering::Relaxed);
    }

    /// The number of acknowledged commands.
    pub fn count(&self) -> usize {
        self.lock().len()
    }

    /// The policy version that each acknowledged command's response carried, by the name of the command.
    pub fn acknowledged(&self) -> BTreeMap<String, u64> {
        self.lock().clone()
    }

    /// Waits until `count` commands are acknowledged.
    ///
    /// # Errors
    /// Fails if they are not within `seconds_max`.
    pub async fn wait_for_count(&self, count: usize, seconds_max: u64) -> anyhow::Result<()> {
        let what = format!("{count} commands are acknowledged");
        let waited = crate::eventually(&what, seconds_max, async || self.count() >= count).await;
        waited.with_context(|| format!("there are {}", self.count()))
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, u64>> {
        self.acknowledged.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends one command. Three of four create a group, the fourth creates a grant to the last group. The server that
    /// gets the grant may not be the one that created the group, but must find it.
    async fn send_one(&self, caller: usize, number: usize) -> anyhow::Result<()> {
        let name_of = |number: usize| format!("{}-{caller}-{number}", self.name);
        let name = name_of(number);
        if number % 4 == 3 {
            let subject = format!("group:{}", name_of(number - 1));
            let body = json!({"subject": subject, "permissions": ["core.user.read"], "scope": "global"});
            self.repeat_until_acknowledged(caller, &name, "/api/v1/grants", &body).await
        } else {
            self.repeat_until_acknowledged(
                caller,
                &name,
                "/api/v1/groups",
                &json!({"slug": name, "name": name}),
            )
            .await
        }
    }

    async fn repeat_until_acknowledged(
        &self,
        first: usize,
        name: &str,
        path: &str,
        body: &Value,
    ) -> anyhow::Result<()> {
        let deadline = Instant::now() + Duration::from_secs(COMMAND_SECONDS_MAX);
        let mut last = String::new();
        let mut server = first;
        loop {
            ensure!(
                Instant::now() < deadline,
                "{name}: not acknowledged within {COMMAND_SECONDS_MAX} s: {last}"
            );
            let caller = self.caller.with_url(self.urls.get(server));
            let request = caller
                .request(reqwest::Method::POST, path)
                .timeout(Duration::from_secs(RESPONSE_SECONDS_MAX))
                // The key makes it safe to repeat the command. The reason identifies the command in the log.
                .header("idempotency-key", name)
                .header("x-reason", name)
                .json(body);
            match caller.send(request).await {
                Ok(response) if response.status == 201 => {
                    let version =
                        response.version.with_context(|| format!("{name}: no version: {response:?}"))?;
                    self.lock().insert(name.to_owned(), version);
                    return Ok(());
                }
                // The command was refused for now, or its result is unknown. With the key it can be repeated.
                Ok(response) if matches!(response.status, 429 | 503) => last = format!("{response:?}"),
                Ok(response) => bail!("{name}: {response:?}"),
                Err(error) => last = format!("{error:#}"),
            }
            tokio::time::sleep(RETRY_PAUSE).await;
            server += 1;
        }
    }
}
