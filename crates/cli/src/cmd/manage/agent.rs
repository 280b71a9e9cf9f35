//! `charter system agent`: the inventory of nodes.

use crate::{
    app::App,
    client::{Client, route, typed},
    cmd::shared::{args::ConfirmArgs, times::parse_end},
    example::example,
    exit::{Exit, Outcome},
    output::{TableLayout, column, with_members},
};
use charter_api_types::{Agent, AgentEnrollment, AgentStatus, BootstrapTokenIssued};
use charter_events::{JobId, Slug, Timestamp};
use reqwest::Method;
use serde_json::Value;

const AGENT: TableLayout = TableLayout {
    of: "Agent",
    columns: &[
        column("NODE", "/name"),
        column("STATUS", "/status"),
        column("LAST SEEN", "/last_seen"),
        column("VERSION", "/version"),
        column("RUNTIMES", "/runtimes"),
        column("JOBS", "/open_jobs"),
        column("ALARM", "/alarm").if_set(),
    ],
    name: "/name",
    view: Some(in_words),
};

fn in_words(row: &Value) -> Outcome<Value> {
    let agent: Agent = typed(row)?;
    let certificates =
        agent.certificates.iter().map(|it| format!("{} until {}", it.fingerprint, it.expires_at));
    let members = [
        ("runtimes", agent.runtimes.into_iter().map(|runtime| runtime.name).collect()),
        ("certificates", certificates.collect()),
        ("alarm", agent.alarm.then_some("its key may have been copied").into()),
    ];
    let last_seen = (agent.status == AgentStatus::Connected).then(|| ("last_seen", "now".into()));
    Ok(with_members(row, members.into_iter().chain(last_seen)))
}

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// List the agents
    Ls,
    /// Show an agent with its certificates and runtimes
    #[command(alias = "get")]
    Show {
        /// The node
        name: String,
    },
    /// Print a bootstrap token, with which one node can enroll once
    #[command(after_help = example(&["charter system agent enroll eu-1 --until 15m"]))]
    Enroll {
        /// The name of a new node, or of a revoked one
        name: Slug,
        /// When the token expires, such as 15m: by default in an hour, and at most in a day
        #[arg(long, value_parser = parse_end, value_name = "TIME")]
        until: Option<Timestamp>,
    },
    /// Ask an agent to replace its key; after a restore, this admits it again
    Rotate {
        /// The node
        name: String,
    },
    /// Cancel a job that still waits for its node
    CancelJob {
        /// The job's id, as its module shows it
        job: JobId,
    },
    /// Revoke the token and certificates of an agent, and cut its connection
    Revoke {
        /// The node
        name: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
    /// Revoke an agent and remove it for good; what it runs can't be reached any more
    Rm {
        /// The node
        name: String,
        #[command(flatten)]
        confirm: ConfirmArgs,
    },
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = &app.client()?;
    match verb {
        Verb::Ls => app.out.rows(&AGENT, &client.list_unpaged("/agents").await?)?,
        Verb::Show { name } => {
            app.out.one(&AGENT, &client.get(&route(&["agents", &name])?, &[]).await?.body)?
        }
        Verb::Enroll { name, until } => {
            enroll(app, client, &AgentEnrollment { name, expires_at: until }).await?
        }
        Verb::Rotate { name } => {
            client.send(Method::POST, &route(&["agents", &name, "rotate"])?).await?;
            app.out.note(&format!("Node {name} replaces its key as soon as it is connected."));
        }
        Verb::CancelJob { job } => {
            client.send(Method::POST, &route(&["jobs", &job.to_string(), "cancel"])?).await?;
            app.out.note(&format!("Job {job} cancelled."));
        }
        Verb::Revoke { name, confirm } => {
            app.confirm(confirm.yes, &format!("revoke node {name}"), &name)?;
            client.send(Method::POST, &route(&["agents", &name, "revoke"])?).await?;
            app.out.note(&format!("Node {name} revoked. What it runs keeps running."));
        }
        Verb::Rm { name, confirm } => {
            app.confirm(
                confirm.yes,
                &format!("remove node {name}, and lose control of what it runs"),
                &name,
            )?;
            client.send(Method::DELETE, &route(&["agents", &name])?).await?;
            app.out.note(&format!("Node {name} removed."));
        }
    }
    Ok(Exit::Done)
}

async fn enroll(app: &App, client: &Client, enrollment: &AgentEnrollment) -> Outcome<()> {
    let response = client.post("/agents", enrollment).await?;
    let BootstrapTokenIssued { secret, agent, address } = response.parse()?;
    app.out.value(&response.body, || secret.expose().to_owned())?;
    if let Some(end) = agent.token_expires_at {
        app.out.note(&format!("This token is shown only once, and enrolls one node until {end}."));
    }
    match address.as_deref().and_then(|address| address.rsplit(':').next()) {
        Some(port) => {
            app.out.note(&format!("On the node, give it to `charter-agent enroll --server HOST:{port}`."))
        }
        None => app.out.warn("This server accepts no agents: start one with `--agent-listen`."),
    }
    Ok(())
}
