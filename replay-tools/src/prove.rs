//! Creates a proof that an event is in the log. Anyone can check it with the log's verifier key alone.

use crate::{Progress, ToolError, VerifyError};
use charter_events::{Head, Offset};
use charter_store::{
    Fault, FaultKind, LogStore,
    chain::{self, write_record},
    verify,
};
use charter_transparency::{
    Checkpoint, InclusionProof, SignedNote, Signer, Tree, origin,
    read::{self, ReadError},
};

/// The checkpoint that a proof refers to.
#[derive(Debug)]
pub enum ProofCheckpoint<'a> {
    /// An existing checkpoint, which the reader of the proof already has.
    Existing(&'a SignedNote),
    /// A new checkpoint of the whole log. Every event is verified before it is signed, because the signature covers all
    /// of them.
    New(&'a Signer),
}

/// Proves that the event at an offset is in the log. For an existing checkpoint, the tree is built from the log's
/// hashes, and its root must match. For a new one, it is built from verified events.
///
/// # Errors
/// [`VerifyError::Unproven`] for an offset that is not in the checkpoint; [`VerifyError::Cut`],
/// [`VerifyError::Rewritten`] if the log does not match the checkpoint; [`ToolError::OtherLog`]; [`ToolError::Store`]
/// with the first invalid offset of a damaged log.
pub async fn prove(
    log: &dyn LogStore,
    offset: Offset,
    by: ProofCheckpoint<'_>,
    progress: impl FnMut(Progress) + Send,
) -> Result<InclusionProof, VerifyError> {
    let head = log.head().await?;
    let known = match by {
        ProofCheckpoint::Existing(note) => {
            Some(Checkpoint::from_note(note).map_err(|error| VerifyError::Unproven(error.to_string()))?)
        }
        ProofCheckpoint::New(_) => None,
    };
    let size = known.as_ref().map_or(head.offset.get(), |checkpoint| checkpoint.size);
    check_range(&head, offset, size, known.as_ref())?;
    let tree = match &known {
        Some(_) => tree_of(log, size, progress).await?,
        None => verified_tree(log, progress).await?,
    };
    // Events that were appended meanwhile are verified too.
    let size = known.as_ref().map_or(tree.size(), |checkpoint| checkpoint.size);
    let root = tree.root();
    let ours = origin(head.log_id);
    let note = match (by, known) {
        (ProofCheckpoint::Existing(note), Some(checkpoint)) if checkpoint.root == root => note.clone(),
        (ProofCheckpoint::Existing(_), _) => {
            return Err(VerifyError::Rewritten { after: Offset::ZERO, size });
        }
        (ProofCheckpoint::New(signer), _) => Checkpoint { origin: ours, size, root }.sign(signer),
    };
    let index = offset.get().saturating_sub(1);
    let before = Offset::new(index).unwrap_or(Offset::ZERO);
    let event = log.read(before, 1).await?.into_iter().next().filter(|event| event.offset == offset);
    let event = event.ok_or_else(|| damaged(offset, FaultKind::Missing))?;
    let (leaf, path) = read::inclusion(log, &tree, index, size).await.map_err(unproven)?;
    if leaf != event.hash || chain::hash(head.log_id, &event) != event.hash {
        return Err(damaged(offset, FaultKind::HashMismatch));
    }
    let mut record = Vec::new();
    write_record(head.log_id, &event, &mut record);
    Ok(InclusionProof { record, index, path, note })
}

fn check_range(
    head: &Head,
    offset: Offset,
    size: u64,
    known: Option<&Checkpoint>,
) -> Result<(), VerifyError> {
    let ours = origin(head.log_id);
    if let Some(other) = known.filter(|checkpoint| checkpoint.origin != ours) {
        let name = &other.origin;
        let why = format!("the checkpoint is of `{name}`, the log is `{ours}`");
        return Err(ToolError::OtherLog(why).into());
    }
    if size > head.offset.get() {
        return Err(VerifyError::Cut { offset: head.offset.plus(1).unwrap_or(Offset::MAX), size });
    }
    if offset == Offset::ZERO || offset.get() > size {
        let why = format!("offset {offset} is not among the {size} events of the checkpoint");
        return Err(VerifyError::Unproven(why));
    }
    Ok(())
}

/// Builds the tree over all events, and verifies each one.
async fn verified_tree(
    log: &dyn LogStore,
    progress: impl FnMut(Progress) + Send,
) -> Result<Tree, VerifyError> {
    let mut tree = Tree::default();
    verify::scan_each(log, Offset::ZERO, progress, |event| tree.push(event.hash)).await?;
    Ok(tree)
}

/// Builds the tree over the first `size` events, from their hashes alone.
async fn tree_of(
    log: &dyn LogStore,
    size: u64,
    mut progress: impl FnMut(Progress) + Send,
) -> Result<Tree, VerifyError> {
    let mut tree = Tree::default();
    let end = Offset::new(size).unwrap_or(Offset::MAX);
    while tree.size() < size {
        let at = Offset::new(tree.size()).unwrap_or(Offset::MAX);
        let missing = usize::try_from(size - tree.size()).unwrap_or(usize::MAX);
        let page = log.hashes(at, missing).await?;
        if page.is_empty() {
            return Err(damaged(at.plus(1).unwrap_or(Offset::MAX), FaultKind::Missing));
        }
        page.into_iter().take(missing).for_each(|hash| tree.push(hash));
        progress(Progress { at: Offset::new(tree.size()).unwrap_or(Offset::MAX), end });
    }
    Ok(tree)
}

fn unproven(error: ReadError) -> VerifyError {
    match error {
        ReadError::Store(error) => error.into(),
        ReadError::Changed { from } => damaged(from, FaultKind::HashMismatch),
        ReadError::Proof(error) => VerifyError::Unproven(error.to_string()),
    }
}

fn damaged(offset: Offset, what: FaultKind) -> VerifyError {
    ToolError::Store(Fault::new(offset, what).into()).into()
}
