//! `charter system replay verify`: checks that a log, in a store or a file, is what was written, and that it contains
//! the history of checkpoints that were kept elsewhere.

use super::{checkpoint_files::CheckpointFiles, counted, open_reader, source::backup_failure, tool_failure};
use crate::{
    app::App,
    exit::{Exit, Failure, Outcome, ResultExt, error_chain},
    output::Format,
};
use charter_control::KeyRing;
use charter_events::KeyPurpose;
use charter_replay_tools::{
    Progress, ToolError, VerifyError,
    backup::{self, BackupError},
    verify::{VerifiedLog, verify_against},
    verify_file::verify_file,
};
use charter_server::{
    store::{Access, OpenStore, StoreArgs, store_failure},
    wrapping::missing_wrapping_key,
};
use charter_store::WrappingKeys;
use charter_transparency::{Checkpoint, NoteError, Signer, VerifierKey, origin};
use serde_json::{Value, json};
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
pub(crate) struct Verify {
    #[command(flatten)]
    store: StoreArgs,
    /// Verify an exported log or a backup instead of a store; `-` is stdin
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    #[command(flatten)]
    kept: KeptCheckpoints,
}

#[derive(Debug, clap::Args)]
pub(super) struct KeptCheckpoints {
    /// Checkpoint from `charter audit log checkpoint` that was kept elsewhere. Can be repeated. Only a checkpoint
    /// can reveal that the whole log was cut or rewritten
    #[arg(long, value_name = "FILE")]
    checkpoint: Vec<PathBuf>,
    /// Key that signed the checkpoints, from `charter audit log show`, also kept elsewhere. Can be repeated
    #[arg(long, value_name = "KEY", value_parser = parse_key)]
    key: Vec<VerifierKey>,
}

pub(super) fn parse_key(text: &str) -> Result<VerifierKey, NoteError> {
    text.parse()
}

impl KeptCheckpoints {
    pub(super) fn read(&self) -> Outcome<CheckpointFiles> {
        let files = CheckpointFiles::read(&self.checkpoint)?;
        if !self.key.is_empty() {
            files.check(&self.key)?;
        }
        Ok(files)
    }

    /// Verifies an export or a backup, and prints the result.
    pub(super) async fn verify_file(
        &self,
        app: &App,
        path: &std::path::Path,
        files: &CheckpointFiles,
    ) -> Outcome {
        if self.key.is_empty() && !files.is_empty() {
            app.out.warn("The signatures of the checkpoints were not checked. Use `--key` to check them.");
        }
        print_result(app, &check_file(app, path, &files.checkpoints).await?, files)
    }
}

pub(super) async fn run_verify(app: &App, args: Verify) -> Outcome {
    let files = args.kept.read()?;
    if let Some(path) = &args.file {
        args.store.refuse_beside_file(path)?;
        return args.kept.verify_file(app, path, &files).await;
    }
    let opened = args.store.location()?.open(Access::ReadOnly).await?;
    let verified = check_store(app, &opened, &args.kept, &files).await;
    opened.close().await;
    print_result(app, &verified?, &files)
}

fn print_result(app: &App, verified: &VerifiedLog, files: &CheckpointFiles) -> Outcome {
    let of_replaced_keys = files.check_replaced(&verified.replaced_keys)?;
    print_valid_log(app, verified, &files.checkpoints)?;
    if of_replaced_keys > 0 {
        app.out.warn(&format!(
            "Not current: {} of a key that was replaced since. Trust only those that you saved before the \
             key was replaced.",
            counted(of_replaced_keys, "checkpoint")
        ));
    }
    if files.is_empty() {
        app.out.note(
            "This does not reveal a log that was rewritten or cut as a whole. Use `--checkpoint` to compare it with a \
             checkpoint that you kept elsewhere.",
        );
    }
    Ok(Exit::Done)
}

async fn check_file(app: &App, path: &std::path::Path, checkpoints: &[Checkpoint]) -> Outcome<VerifiedLog> {
    let mut input = open_reader(path)?;
    if backup::is_backup(input.as_mut()).context(format_args!("read `{}`", path.display()))? {
        let loaded = backup::load(input.as_mut(), &WrappingKeys::default(), &mut |_| true)
            .await
            .map_err(|error| print_backup_fault(app, error))?;
        return verify_against(&loaded.log, checkpoints, |_| ())
            .await
            .map_err(|error| print_fault(app, &error));
    }
    let mut bar = None;
    let verified = verify_file(input.as_mut(), checkpoints, |Progress { at, end }| {
        bar.get_or_insert_with(|| app.out.progress("verifying", Some(end.get()))).set_position(at.get());
    });
    if let Some(bar) = bar {
        bar.finish();
    }
    verified.map_err(|error| print_fault(app, &error))
}

async fn check_store(
    app: &App,
    opened: &OpenStore,
    args: &KeptCheckpoints,
    files: &CheckpointFiles,
) -> Outcome<VerifiedLog> {
    if args.key.is_empty() && !files.is_empty() {
        let ring = store_keys(opened, &WrappingKeys::default()).await?;
        let texts = ring.of(KeyPurpose::LogSigning).all().filter_map(|key| key.verifier_key.as_deref());
        let keys = texts.map(parse_key).collect::<Result<Vec<_>, _>>();
        let keys = keys.map_err(|error| Failure::error(format!("a key in the store is damaged: {error}")))?;
        if keys.is_empty() {
            app.out.warn("The signatures of the checkpoints were not checked: the store has no key yet.");
        } else {
            files.check(&keys)?;
            app.out.note(
                "The signatures were checked with the key in the store, which an attacker could also use. Use \
                 `--key` with a key that you kept elsewhere.",
            );
        }
    }
    verify_store(app, opened, &files.checkpoints).await
}

async fn store_keys(opened: &OpenStore, wrapping: &WrappingKeys) -> Outcome<KeyRing> {
    Ok(KeyRing::read(opened.store.as_ref(), wrapping).await.map_err(|error| {
        store_failure(&error).hint("the key that signs checkpoints can't be read: use `--key`")
    })?)
}

/// Returns the store's current signing key. A store that an older build created has none.
pub(super) async fn store_signing_key(
    opened: &OpenStore,
    wrapping: &WrappingKeys,
) -> Outcome<Option<Signer>> {
    let log_id = opened.store.head().await.map_err(|error| store_failure(&error))?.log_id;
    let ring = store_keys(opened, wrapping).await?;
    let key = &ring.of(KeyPurpose::LogSigning).current;
    if key.verifier_key.is_none() {
        return Ok(None);
    }
    let secret = key.secret().map_err(|error| missing_wrapping_key(&error))?;
    Ok(Some(Signer::new(&origin(log_id), secret)))
}

/// Verifies a store's log, with a progress bar.
pub(super) async fn verify_store(
    app: &App,
    opened: &OpenStore,
    checkpoints: &[Checkpoint],
) -> Outcome<VerifiedLog> {
    let total = opened.store.head().await.map_err(|error| store_failure(&error))?.offset;
    let bar = app.out.progress("verifying", Some(total.get()));
    let verified =
        verify_against(opened.store.as_ref(), checkpoints, |Progress { at, .. }| bar.set_position(at.get()))
            .await;
    bar.finish();
    verified.map_err(|error| print_fault(app, &error))
}

/// Prints the fault for programs, and returns the message for people.
fn print_fault(app: &App, error: &VerifyError) -> Failure {
    if let Some(value) =
        describe_fault(error).filter(|_| !matches!(app.out.format(), Format::Table | Format::Name))
        && let Err(failure) = app.out.value(&value, String::new)
    {
        return failure;
    }
    verify_failure(error)
}

/// Prints the fault of a backup for programs, in the same form as the fault of an export.
fn print_backup_fault(app: &App, error: BackupError) -> Failure {
    let failure = backup_failure(&error);
    let fault = match error {
        BackupError::Line { line, why } => ToolError::Line { line, why },
        BackupError::Chain { line, fault } => ToolError::Chain { line, fault },
        _ => return failure,
    };
    Failure { message: failure.message, ..print_fault(app, &VerifyError::Tool(fault)) }
}

/// Describes a fault of the log itself: the first bad offset and line, as far as they are known. Returns `None` if the
/// log was not checked.
fn describe_fault(error: &VerifyError) -> Option<Value> {
    let (offset, line) = match error {
        VerifyError::Tool(ToolError::Store(error)) => (Some(error.fault()?.offset), None),
        VerifyError::Tool(ToolError::Chain { line, fault }) => (Some(fault.offset), Some(*line)),
        VerifyError::Tool(ToolError::Line { line, .. }) => (None, Some(*line)),
        VerifyError::Tool(ToolError::Fold { offset, .. }) | VerifyError::Cut { offset, .. } => {
            (Some(*offset), None)
        }
        VerifyError::Rewritten { after, .. } => (after.plus(1), None),
        VerifyError::TwoHistories { .. } => (None, None),
        VerifyError::Tool(_) | VerifyError::Unproven(_) => return None,
    };
    Some(json!({"sound": false, "offset": offset, "line": line, "why": error_chain(error)}))
}

/// Explains why a log is invalid, or differs from what it was.
pub(super) fn verify_failure(error: &VerifyError) -> Failure {
    match error {
        VerifyError::Tool(ToolError::Chain { .. } | ToolError::Line { .. }) => {
            Failure::error(format!("the file is not an unchanged export: {}", error_chain(error)))
        }
        VerifyError::Tool(error) => tool_failure(error),
        VerifyError::Cut { .. } | VerifyError::Rewritten { .. } => Failure::error(error_chain(error))
            .hint("keep the store as it is, and compare it with an earlier backup or export")
            .hint("checkpoints from other days show more exactly where the difference begins"),
        VerifyError::TwoHistories { .. } => {
            Failure::error(error_chain(error)).hint("keep both checkpoints: they are the proof")
        }
        VerifyError::Unproven(_) => Failure::error(error_chain(error)),
    }
}

/// Prints the result of a successful verification.
pub(super) fn print_valid_log(app: &App, verified: &VerifiedLog, checkpoints: &[Checkpoint]) -> Outcome<()> {
    let VerifiedLog { scanned, digest, root, .. } = verified;
    let digest = hex::encode(digest);
    let newest = checkpoints.iter().map(|checkpoint| checkpoint.size).max();
    let value = json!({
        "sound": true,
        "log_id": scanned.head.log_id,
        "events": scanned.events,
        "head": scanned.head.offset,
        "head_hash": scanned.head.hash,
        "root": root,
        "state_digest": digest,
        "checkpoints": checkpoints.len(),
        "checkpoint_size": newest,
    });
    app.out.value(&value, || {
        let mut text = format!(
            "Verified and replayed {} of log {}.\nhead {}  hash {}\nroot {root}\nstate {digest}",
            counted(scanned.events, "event"),
            scanned.head.log_id,
            scanned.head.offset,
            scanned.head.hash
        );
        if let Some(newest) = newest {
            let given = match checkpoints.len() {
                1 => "the checkpoint".to_owned(),
                count => format!("all {count} checkpoints"),
            };
            text.push_str(&format!("\nThe first {newest} events match {given}."));
        }
        text
    })
}
