//! `charter system replay prove` and `check-proof`: prove that an event is in the log to a person who neither has the
//! log nor trusts its operator.

use super::{
    checkpoint_files::{self, CheckpointFiles},
    verify::{parse_key, store_signing_key, verify_failure},
};
use crate::{
    app::App,
    exit::{Exit, Failure, Outcome, error_chain},
};
use charter_events::{EventJson, LogId, Offset, json::EVENT_JSON_BYTES_MAX};
use charter_replay_tools::{
    Progress,
    prove::{ProofCheckpoint, prove},
};
use charter_server::{
    store::{Access, OpenStore, StoreArgs},
    wrapping::WrappingArgs,
};
use charter_store::chain::write_record;
use charter_transparency::{InclusionProof, PROOF_BYTES_MAX, VerifierKey, origin};
use serde_json::json;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct Prove {
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    wrapping: WrappingArgs,
    /// Offset of the event
    #[arg(long, value_name = "OFFSET", value_parser = clap::value_parser!(u64).range(1..))]
    offset: u64,
    /// Checkpoint that covers the event and that the recipient of the proof already has [default: a new one, signed
    /// with the store's key]
    #[arg(long, value_name = "FILE")]
    checkpoint: Option<PathBuf>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct CheckProof {
    /// File with the proof, from `charter system replay prove`, `charter audit log prove` or the dashboard
    file: PathBuf,
    /// Key of the log, from a source that you trust
    #[arg(long, value_name = "KEY", value_parser = parse_key)]
    key: VerifierKey,
    /// File with an event, as a line of an exported log: also check that the proof is about this event
    #[arg(long, value_name = "FILE")]
    event: Option<PathBuf>,
}

pub(super) async fn run_prove(app: &App, args: Prove) -> Outcome {
    let offset = Offset::new(args.offset)
        .ok_or_else(|| Failure::usage(format!("{} is larger than any offset", args.offset)))?;
    let files = CheckpointFiles::read(args.checkpoint.as_slice())?;
    let opened = args.store.location()?.open(Access::ReadOnly).await?;
    let proof = create_proof(app, &opened, offset, &files, &args.wrapping).await;
    opened.close().await;
    let proof = proof?.to_string();
    app.out.value(&json!({"offset": offset, "proof": proof}), || proof.clone())?;
    Ok(Exit::Done)
}

async fn create_proof(
    app: &App,
    opened: &OpenStore,
    offset: Offset,
    files: &CheckpointFiles,
    wrapping: &WrappingArgs,
) -> Outcome<InclusionProof> {
    let own = match files.first() {
        Some(_) => None,
        None => store_signing_key(opened, &wrapping.keys()?).await?,
    };
    let by = match (files.first(), &own) {
        (Some(note), _) => ProofCheckpoint::Existing(note),
        (None, Some(signer)) => ProofCheckpoint::New(signer),
        (None, None) => {
            return Err(Failure::error("the store has no key yet to sign a checkpoint")
                .hint("start a server on it once, or use `--checkpoint FILE`"));
        }
    };
    let bar = app.out.progress("hashing", Some(0));
    let proof =
        prove(opened.store.as_ref(), offset, by, |Progress { at, .. }| bar.set_position(at.get())).await;
    bar.finish();
    proof.map_err(|error| verify_failure(&error))
}

pub(super) fn run_check_proof(app: &App, args: &CheckProof) -> Outcome {
    let wrong =
        |why: String| Failure::error(format!("`{}` is not a valid proof: {why}", args.file.display()));
    let text = checkpoint_files::read_text(&args.file, EVENT_JSON_BYTES_MAX + PROOF_BYTES_MAX)?;
    // The dashboard saves the event as the first line of the same file.
    let parts = text.split_once('\n').filter(|_| text.starts_with('{'));
    let included_event = parts.map(|(event, _)| event);
    let proof_text = parts.map_or(text.as_str(), |(_, proof)| proof);
    let proof: InclusionProof = proof_text.parse().map_err(|error| wrong(error_chain(&error)))?;
    let checkpoint = proof.check(&args.key).map_err(|error| wrong(error_chain(&error)))?;
    let offset = proof.index.saturating_add(1);
    if let Some(event) = included_event
        && event_record(event, &args.file, &args.key)? != proof.record
    {
        return Err(wrong("it is about another event than the event in its first line".to_owned()));
    }
    let is_compared = included_event.is_some() || args.event.is_some();
    if let Some(path) = &args.event
        && event_record(&checkpoint_files::read_text(path, EVENT_JSON_BYTES_MAX)?, path, &args.key)?
            != proof.record
    {
        return Err(wrong(format!("it is about another event than the one in `{}`", path.display())));
    }
    let value = json!({
        "log": checkpoint.origin,
        "offset": offset,
        "checkpoint_size": checkpoint.size,
        "root": checkpoint.root,
        "event_compared": is_compared,
    });
    app.out.value(&value, || {
        let what = if is_compared { "The event given" } else { "An event" };
        format!(
            "{what} is at offset {offset} of the log `{}`, as it was with {} events.",
            checkpoint.origin, checkpoint.size
        )
    })?;
    if !is_compared {
        app.out.note("To check that it is a certain event, add `--event FILE`.");
    }
    Ok(Exit::Done)
}

/// Returns the record of the event in a file, in the log that the key belongs to.
fn event_record(text: &str, path: &Path, key: &VerifierKey) -> Outcome<Vec<u8>> {
    let event: EventJson<'_> = serde_json::from_str(text.trim_end())
        .map_err(|error| Failure::error(format!("`{}` is not an event: {error}", path.display())))?;
    let event = event.into_event();
    let id = key.name().rsplit('/').next().and_then(|id| id.parse::<LogId>().ok());
    let id = id.filter(|id| origin(*id) == key.name());
    let id = id.ok_or_else(|| Failure::error("the key does not belong to a log of Charter"))?;
    let mut record = Vec::new();
    write_record(id, &event, &mut record);
    Ok(record)
}
