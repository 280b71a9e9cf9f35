//! `charter deploy --wait`: waits until the heartbeats of an app's nodes show a sequence.

use super::verbs::printable;
use crate::{
    app::App,
    client::Client,
    exit::{Failure, Outcome},
};
use charter_api_types::{AppDetails, AppNode, DeployResult};
use charter_events::{duration_text, suggested_command};
use charter_server::input::parse_seconds;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const SECONDS_MAX: u32 = 3_600;
/// Each look makes the server read the heartbeats of all nodes.
const PAUSE: Duration = Duration::from_millis(500);

pub(super) fn parse_time(text: &str) -> Result<u32, &'static str> {
    Some(parse_seconds(text)?).filter(|seconds| *seconds <= SECONDS_MAX).ok_or("wait at most an hour")
}

/// Returns when every live node has the sequence or a later one. A failure does not undo the deploy.
pub(super) async fn until_applied(
    app: &App,
    client: &Client,
    deployed: &DeployResult,
    seconds: u32,
) -> Outcome<()> {
    let nodes = watch(client, deployed, seconds).await.map_err(|failure| {
        failure.hint(format!(
            "nothing was rolled back: see `{}`",
            suggested_command!("charter deploy show --app {}", deployed.app)
        ))
    })?;
    match nodes {
        0 => app.out.warn(&format!("warning: no node runs {}", printable(&deployed.app))),
        1 => app.out.note("1 node has applied it."),
        _ => app.out.note(&format!("{nodes} nodes have applied it.")),
    }
    Ok(())
}

/// Returns the number of live nodes.
async fn watch(client: &Client, deployed: &DeployResult, seconds: u32) -> Outcome<usize> {
    let deadline = Instant::now() + Duration::from_secs(seconds.into());
    loop {
        let obstacles = match client.get(&format!("/apps/{}", deployed.app), &[]).await {
            Ok(response) => {
                let AppDetails { sequence, mut nodes, .. } = response.parse()?;
                // A node whose lease is over runs no actor.
                nodes.retain(|node| !node.silent);
                let obstacles = late_nodes(&nodes, sequence, deployed)?;
                if obstacles.is_empty() {
                    return Ok(nodes.len());
                }
                obstacles
            }
            Err(failure) => match failure.status {
                Some(403 | 404) => return Err(failure.hint("`--wait` needs `core.app.read`")),
                // The server or the bucket may be back in time.
                None | Some(429 | 500..) => vec![failure.message],
                Some(_) => return Err(failure),
            },
        };
        if Instant::now() >= deadline {
            let sequence = deployed.sequence;
            let time = duration_text(seconds);
            let failure =
                Failure::error(format!("not every node has applied sequence {sequence} within {time}"));
            return Err(obstacles.into_iter().fold(failure, Failure::hint));
        }
        sleep(PAUSE).await;
    }
}

/// Describes the nodes that have not applied a deploy, and fails if one has refused it.
fn late_nodes(nodes: &[AppNode], current_sequence: u64, deployed: &DeployResult) -> Outcome<Vec<String>> {
    let is_replaced = current_sequence > deployed.sequence;
    let late = nodes.iter().filter(|node| node.sequence < deployed.sequence || (node.behind && !is_replaced));
    late.map(|AppNode { name, sequence, problem, refused_version, .. }| match problem {
        // Until its next heartbeat, a node still reports its problem with the version before.
        Some(problem) if refused_version.as_ref() == Some(&deployed.version) => {
            Err(Failure::error(printable(&format!("node {name}: {problem}"))))
        }
        Some(problem) => Ok(printable(&format!("node {name} is at sequence {sequence}: {problem}"))),
        None => Ok(printable(&format!("node {name} is at sequence {sequence}"))),
    })
    .collect()
}
