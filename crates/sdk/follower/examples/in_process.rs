//! A service that checks permissions in its own process.
//!
//! ```text
//! CHARTER_SERVER=http://127.0.0.1:7400 CHARTER_TOKEN=cht_… cargo run -p charter-follower --example in_process
//! ```
//!
//! `CHARTER_TOKEN` is a token whose user holds `core.audit.read`. With `CHARTER_NATS_URL` the log is followed on NATS,
//! otherwise over HTTP. With `CHARTER_FOLDER` the state is stored there, and the next start reads only new events.
//!
//! The program reads lines such as `<user's id> core.user.read`, `<user's id> minecraft.server.restart <object's id>`
//! and `status`, until its input ends. A line may end with `@<version>`: then the check waits for that version. While
//! the server does not confirm the state, the result is an error and never `yes`.
#![expect(clippy::print_stdout, reason = "an example prints its results")]

use anyhow::Context;
use charter_bus_nats::NatsConfig;
use charter_events::{Offset, Scope};
use charter_follower::{Follower, FollowerConfig, Token};
use std::{env, io::BufRead, time::Duration};
use tokio::sync::mpsc;

/// How long a check waits for the requested version.
const VERSION_WAIT: Duration = Duration::from_secs(5);

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let server = env::var("CHARTER_SERVER").unwrap_or_else(|_| "http://127.0.0.1:7400".to_owned());
    let token = env::var("CHARTER_TOKEN").context("CHARTER_TOKEN holds no API token")?;
    let mut config = FollowerConfig::new(server, Token::new(token));
    config.snapshot_dir = env::var_os("CHARTER_FOLDER").map(Into::into);
    if let Ok(url) = env::var("CHARTER_NATS_URL") {
        config.nats = Some(NatsConfig::new(url.parse()?, "charter-example"));
    }
    let follower = Follower::start(config).await?;
    println!("ready at version {}", follower.version());

    let mut lines = lines();
    while let Some(line) = lines.recv().await {
        match answer(&follower, &line).await {
            Ok(text) => println!("{text}"),
            Err(error) => println!("error: {error:#}"),
        }
    }
    follower.shutdown().await;
    Ok(())
}

/// Reads the input in a separate thread, because reading blocks.
fn lines() -> mpsc::Receiver<String> {
    let (send, lines) = mpsc::channel(1);
    std::thread::spawn(move || {
        for line in std::io::stdin().lock().lines().map_while(Result::ok) {
            if send.blocking_send(line).is_err() {
                break;
            }
        }
    });
    lines
}

async fn answer(follower: &Follower, line: &str) -> anyhow::Result<String> {
    let status = follower.status();
    if line.trim() == "status" {
        let error = status.stopped.map(|stopped| stopped.to_string()).or(status.last_error);
        let error = error.unwrap_or_else(|| "all is well".to_owned());
        return Ok(format!(
            "version {} over {}, {} gaps, {} s old: {error}",
            status.version,
            status.source.as_str(),
            status.gaps,
            status.age.as_secs()
        ));
    }
    let (check, version) = line.split_once('@').unwrap_or((line, "0"));
    let version = version.trim().parse().ok().and_then(Offset::new).context("a version must follow `@`")?;
    let mut words = check.split_whitespace();
    let user = words.next().context("a line begins with a user's id")?.parse()?;
    let permission = words.next().context("a permission must follow the user")?.parse()?;
    let scope = words.next().map(str::parse).transpose()?.map_or(Scope::Global, Scope::Object);
    follower.wait_for_version(version, VERSION_WAIT).await?;
    // One policy for the whole check, so that nothing changes meanwhile. An error is not a `yes`.
    let policy = follower.fresh_policy()?;
    let decision = policy.check(user, &permission, scope, follower.now());
    let word = if decision.allowed() { "yes" } else { "no" };
    Ok(format!("{word} ({}) at version {}", decision.because.as_str(), decision.version))
}
