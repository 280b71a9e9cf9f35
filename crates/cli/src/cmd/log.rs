//! `charter audit log`: prints which log a server has, and checkpoints and proofs that reveal a later change of it. It
//! also fetches the log for the offline tools.

use crate::{
    app::App,
    cmd::offline::replay::fetch,
    exit::{Exit, Outcome},
};
use charter_api_types::LogInfo;
use serde_json::json;

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Verb {
    /// Show the log's id, its head, and the key that signs its checkpoints
    Show,
    /// Print the newest signed checkpoint. Keep it elsewhere, to detect later that the log was cut or rewritten
    Checkpoint,
    /// Print a proof that an event is in the log. Anyone with the log's key can check it
    Prove {
        /// Offset of the event
        offset: u64,
    },
    /// Fetch the whole log as an export, and verify it
    Export(fetch::Args),
}

pub(crate) async fn run(app: &App, verb: Verb) -> Outcome {
    let client = app.client()?;
    match verb {
        Verb::Export(args) => return fetch::run(app, &client, args).await,
        Verb::Show => {
            let answer = client.get("/log", &[]).await?;
            let log: LogInfo = answer.parse()?;
            app.out.value(&answer.body, || {
                let LogInfo { log_id, head, head_hash, recorded_at, verifier_key, .. } = &log;
                format!(
                    "log {log_id}\nhead {head}  hash {head_hash}\nrecorded {recorded_at}\nkey {verifier_key}"
                )
            })?;
        }
        Verb::Checkpoint => {
            let note = client.text("/log/checkpoint", &[]).await?;
            app.out.value(&json!({"checkpoint": note}), || note.clone())?;
        }
        Verb::Prove { offset } => {
            let proof = client.text("/log/proof", &[("offset", offset.to_string())]).await?;
            app.out.value(&json!({"offset": offset, "proof": proof}), || proof.clone())?;
        }
    }
    Ok(Exit::Done)
}
