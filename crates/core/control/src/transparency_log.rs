//! The Merkle tree over the published log, and the checkpoints of it that this server signs. It is built in the
//! background after a start, then updated about once a second. That first pass is also the start's verification of the
//! whole log. Must not know how clients request the tree. The arithmetic is in [`charter_transparency`].
//!
//! A signature vouches for everything before it. So a leaf enters the tree only with its event. All events are read
//! from the start of the log, whole, their hashes are computed again and their links checked, and the last one must be
//! the published head. It is not enough that the server started from a snapshot, or that the event was verified when it
//! was folded: the signature covers what the log holds now. Hashes that are read again later must equal those in the
//! tree. So a log that is changed under a running server is not served as if it were the signed one.

use crate::keys::Keys;
use charter_engine::Engine;
use charter_events::{Hash, Head, KeyPurpose, Offset, StoredEvent};
use charter_store::{
    Fault, FaultKind, Store, StoreError,
    background::Priority,
    causes,
    chain::{self, Verifier, write_record},
};
use charter_transparency::{
    Checkpoint, InclusionProof, Nodes, ProofError, SignedNote, Signer, TILE_WIDTH, TileId, Tree, origin,
    read::{self, ReadError},
};
use std::{
    sync::{Arc, PoisonError, RwLock},
    time::{Duration, Instant},
};

/// How many events are read and verified at once. A smaller page would be hashed before paced work first rests.
const PAGE_EVENTS_MAX: usize = 4_000;

/// Why a checkpoint, a tile or a proof can't be given.
#[derive(Debug, thiserror::Error)]
pub enum TreeError {
    /// The tree is still being built, because this server has just started.
    #[error("the tree of the log is still being built: try again later")]
    NotBuilt,
    /// The newest checkpoint does not include this tile or event.
    #[error("the newest checkpoint has {size} events and does not include it yet")]
    Beyond {
        /// How many events it includes.
        size: u64,
    },
    /// The log differs from what was signed.
    #[error("the log is damaged at offset {offset}")]
    Damaged {
        /// The first damaged offset, as far as it is known.
        offset: Offset,
    },
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// A checkpoint, and the note that signs it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedCheckpoint {
    pub checkpoint: Checkpoint,
    pub note: SignedNote,
}

/// An event, and the hashes from it to the root of a checkpoint.
#[derive(Debug)]
pub struct ProvenEvent {
    pub event: StoredEvent,
    pub path: Vec<Hash>,
}

/// Events that are proven against one checkpoint.
#[derive(Debug)]
pub struct ProvenEvents {
    pub signed: Arc<SignedCheckpoint>,
    pub events: Vec<ProvenEvent>,
}

/// The tree as far as it is built, and the newest checkpoint.
pub struct TransparencyLog {
    engine: Engine,
    store: Arc<dyn Store>,
    keys: Arc<Keys>,
    state: RwLock<TreeState>,
}

#[derive(Clone)]
struct TreeState {
    tree: Arc<Tree>,
    /// The verifier after the last event in the tree.
    verifier: Verifier,
    signed: Option<Arc<SignedCheckpoint>>,
}

impl TransparencyLog {
    /// Creates the empty tree of a log. It signs with the current key of the installation.
    pub(crate) fn new(engine: &Engine, keys: Arc<Keys>) -> Result<Self, StoreError> {
        let log_id = engine.log_id();
        let missing =
            || Fault::new(Offset::ZERO, FaultKind::File("the signing key for checkpoints is missing".into()));
        keys.last_read().of(KeyPurpose::LogSigning).current.verifier_key.as_ref().ok_or_else(missing)?;
        let state = TreeState { tree: Arc::default(), verifier: Verifier::from_start(log_id), signed: None };
        Ok(Self { engine: engine.clone(), store: engine.store(), keys, state: RwLock::new(state) })
    }

    fn load(&self) -> TreeState {
        self.state.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns the newest checkpoint, and a tree with at least its leaves.
    fn signed(&self) -> Result<(Arc<Tree>, Arc<SignedCheckpoint>), TreeError> {
        let TreeState { tree, signed, .. } = self.load();
        Ok((tree, signed.ok_or(TreeError::NotBuilt)?))
    }

    fn update(&self, update: impl FnOnce(&mut TreeState)) {
        update(&mut self.state.write().unwrap_or_else(PoisonError::into_inner));
    }
}

/// Updates the tree until the server stops, or the log is found damaged.
pub(crate) async fn run(log: Arc<TransparencyLog>, every: Duration) {
    let started_at = Instant::now();
    let task = async {
        let mut is_first_pass = true;
        loop {
            // Only the first pass yields to requests, because later passes must keep up with the writer.
            let events = usize::try_from(log.engine.version().get()).unwrap_or(usize::MAX);
            let priority = if is_first_pass { Priority::for_items(events).paced() } else { Priority::Normal };
            match grow(&log, priority).await {
                Ok(size) if is_first_pass => {
                    is_first_pass = false;
                    log.engine.report_intact(log.load().verifier.head().offset);
                    tracing::info!(events = size, took = ?started_at.elapsed(), "the tree of the log is built");
                }
                Ok(_) => {}
                Err(StoreError::Damaged(fault)) => {
                    tracing::error!(error = %causes(&fault), "the tree of the log can't be built");
                    log.engine.report_damage(fault.offset);
                    return;
                }
                Err(error) => tracing::warn!(error = %causes(&error), "the tree of the log can't be updated"),
            }
            tokio::time::sleep(every).await;
        }
    };
    log.engine.stop_signal().run_until_cancelled(task).await;
}

/// Adds what was published since the last call, and signs a checkpoint if there was anything. Returns the size.
async fn grow(log: &TransparencyLog, priority: Priority) -> Result<u64, StoreError> {
    let head = log.engine.state().head;
    let size = head.offset.get();
    loop {
        let TreeState { mut verifier, .. } = log.load();
        let at = verifier.head().offset;
        if at >= head.offset {
            break;
        }
        let limit = usize::try_from(size - at.get()).unwrap_or(usize::MAX).min(PAGE_EVENTS_MAX);
        let page = log.store.read(at, limit).await?;
        if page.is_empty() {
            return Err(Fault::new(at.plus(1).unwrap_or(Offset::MAX), FaultKind::Missing).into());
        }
        // A page takes milliseconds, for which the requests on this thread would wait.
        let verifying = priority.spawn(move || {
            let leaves = page.iter().take(limit).map(|event| verifier.next(event).map(|head| head.hash));
            leaves.collect::<Result<Vec<Hash>, Fault>>().map(|leaves| (leaves, verifier))
        });
        let (leaves, verifier) =
            verifying.await.map_err(|error| StoreError::unavailable("verifying the log", error))??;
        log.update(|state| {
            let tree = Arc::make_mut(&mut state.tree);
            leaves.into_iter().for_each(|leaf| tree.push(leaf));
            state.verifier = verifier;
        });
    }
    let signed = log.load().signed.map_or(0, |signed| signed.checkpoint.size);
    if signed != size {
        if log.load().verifier.head().hash != head.hash {
            return Err(Fault::new(head.offset, FaultKind::HeadMismatch).into());
        }
        let root = log.load().tree.root();
        let checkpoint = Checkpoint { origin: origin(head.log_id), size, root };
        // The keys are read after the head, so a replaced key never signs the event that replaces it.
        let ring = log.keys.current().await?;
        // Reading the keys has reported one that can't be unwrapped. The last checkpoint then stays.
        let Ok(key) = ring.of(KeyPurpose::LogSigning).current.secret() else { return Ok(size) };
        let note = checkpoint.sign(&Signer::new(&checkpoint.origin, key));
        log.update(|state| state.signed = Some(Arc::new(SignedCheckpoint { checkpoint, note })));
    }
    Ok(size)
}

impl TransparencyLog {
    /// Returns the public key that verifies new checkpoints of this log: `<name>+<id>+<base64>`.
    pub fn verifier_key(&self) -> String {
        self.keys.last_read().of(KeyPurpose::LogSigning).current.verifier_key.clone().unwrap_or_default()
    }

    /// Returns the newest checkpoint. A new one is signed about once a second while the log grows.
    ///
    /// # Errors
    /// [`TreeError::NotBuilt`].
    pub fn checkpoint(&self) -> Result<Arc<SignedCheckpoint>, TreeError> {
        self.signed().map(|(_, signed)| signed)
    }

    /// Returns the hashes of a tile, or its entries, each after its length in two bytes (C2SP `tlog-tiles`). An entry
    /// is the canonical record of an event.
    ///
    /// # Errors
    /// [`TreeError`].
    pub async fn tile(&self, tile: TileId) -> Result<Vec<u8>, TreeError> {
        let (tree, signed) = self.signed()?;
        let size = signed.checkpoint.size;
        if tile.leaves().is_none_or(|(_, end)| end > size) {
            return Err(TreeError::Beyond { size });
        }
        let hashes = match tile.level {
            None => return self.entries(&tree, tile).await,
            Some(0) => self.leaves(&tree, tile.index).await?,
            Some(level) => {
                let nodes = Nodes::new(&tree).tile(level, tile.index, tile.width);
                nodes.ok_or(TreeError::Beyond { size })?
            }
        };
        let width = usize::try_from(tile.width).unwrap_or(usize::MAX);
        Ok(hashes.iter().take(width).flat_map(|hash| *hash.as_bytes()).collect())
    }

    async fn leaves(&self, tree: &Tree, tile: u64) -> Result<Vec<Hash>, TreeError> {
        match read::leaves(self.store.as_ref(), tree, tile).await {
            Ok(leaves) => Ok(leaves),
            Err(error) => Err(self.to_tree_error(error).await),
        }
    }

    async fn entries(&self, tree: &Tree, tile: TileId) -> Result<Vec<u8>, TreeError> {
        let leaves = self.leaves(tree, tile.index).await?;
        let log_id = self.engine.log_id();
        let mut at = tile.index.checked_mul(TILE_WIDTH).and_then(Offset::new).unwrap_or(Offset::MAX);
        let mut left = leaves.iter().take(usize::try_from(tile.width).unwrap_or(usize::MAX)).peekable();
        let mut entries = Vec::new();
        while left.peek().is_some() {
            let page = self.store.read(at, left.len()).await?;
            let next = at.plus(1).unwrap_or(Offset::MAX);
            if page.is_empty() {
                return Err(self.damaged(next));
            }
            for (event, leaf) in page.iter().zip(left.by_ref()) {
                if event.hash != *leaf || chain::hash(log_id, event) != *leaf {
                    return Err(self.damaged(event.offset));
                }
                let mut record = Vec::with_capacity(320);
                write_record(log_id, event, &mut record);
                // The texts in a record have limits, so no record comes near this length.
                entries.extend(u16::try_from(record.len()).unwrap_or(u16::MAX).to_be_bytes());
                entries.append(&mut record);
                at = event.offset;
            }
        }
        Ok(entries)
    }

    /// Proves that an event is in the newest checkpoint, as a self-contained text.
    ///
    /// # Errors
    /// [`TreeError`].
    pub async fn prove(&self, offset: Offset) -> Result<InclusionProof, TreeError> {
        let (tree, signed) = self.signed()?;
        let ProvenEvent { event, path } = self.prove_in(&tree, signed.checkpoint.size, offset).await?;
        let mut record = Vec::new();
        write_record(self.engine.log_id(), &event, &mut record);
        Ok(InclusionProof { record, index: offset.get().saturating_sub(1), path, note: signed.note.clone() })
    }

    /// Proves that several events are in the newest checkpoint.
    ///
    /// # Errors
    /// [`TreeError`].
    pub async fn prove_all(&self, offsets: &[Offset]) -> Result<ProvenEvents, TreeError> {
        let (tree, signed) = self.signed()?;
        let size = signed.checkpoint.size;
        if offsets.iter().any(|offset| offset.get() > size) {
            return Err(TreeError::Beyond { size });
        }
        let mut events = Vec::with_capacity(offsets.len());
        for offset in offsets {
            events.push(self.prove_in(&tree, size, *offset).await?);
        }
        Ok(ProvenEvents { signed, events })
    }

    async fn prove_in(&self, tree: &Tree, size: u64, offset: Offset) -> Result<ProvenEvent, TreeError> {
        let index = offset.get().checked_sub(1).filter(|index| *index < size);
        let index = index.ok_or(TreeError::Beyond { size })?;
        let store = self.store.as_ref();
        let proven = read::inclusion(store, tree, index, size).await;
        let (leaf, path) = match proven {
            Ok(proven) => proven,
            Err(error) => return Err(self.to_tree_error(error).await),
        };
        let before = Offset::new(index).unwrap_or(Offset::MAX);
        let event = store.read(before, 1).await?.into_iter().next();
        let is_unchanged =
            |event: &StoredEvent| event.hash == leaf && chain::hash(self.engine.log_id(), event) == leaf;
        let event = event.filter(is_unchanged).ok_or_else(|| self.damaged(offset))?;
        Ok(ProvenEvent { event, path })
    }

    async fn to_tree_error(&self, error: ReadError) -> TreeError {
        match error {
            ReadError::Store(error) => TreeError::Store(error),
            ReadError::Changed { from } => self.damaged(self.first_damaged(from).await),
            ReadError::Proof(ProofError::OutOfRange { size }) => TreeError::Beyond { size },
            // Missing tiles are read from the store, and wrong proofs are not made here.
            ReadError::Proof(ProofError::MissingLeaves(_) | ProofError::Wrong) => TreeError::NotBuilt,
        }
    }

    /// Returns the first event of a tile that is damaged. If all are valid, and only differ from those before, the
    /// first of the tile.
    async fn first_damaged(&self, from: Offset) -> Offset {
        let before = Offset::new(from.get().saturating_sub(2)).unwrap_or(Offset::ZERO);
        let width = usize::try_from(TILE_WIDTH).unwrap_or(usize::MAX).saturating_add(1);
        let Ok(page) = self.store.read(before, width).await else { return from };
        let Some(first) = page.first() else { return from };
        let head = Head { offset: before, hash: first.prev_hash, ..chain::empty(self.engine.log_id()) };
        let mut verifier = Verifier::from_head(head);
        let fault = page.iter().find_map(|event| verifier.next(event).err());
        fault.map_or(from, |fault| fault.offset.max(from))
    }

    /// The log differs from what the tree was built from. Reports this, so that commands are refused.
    fn damaged(&self, offset: Offset) -> TreeError {
        tracing::error!(%offset, "the log differs from a signed checkpoint");
        self.engine.report_damage(offset);
        TreeError::Damaged { offset }
    }
}
