//! The keys of the installation that can be replaced while it runs. A new key is stored in the transaction of its
//! event, so a server that has read the event finds the key. Must not know what the keys sign or encrypt.

mod ring;
mod stored;

pub use ring::{InstallationKey, KeyHistory, KeyRing, KeyState, KeyUnavailable};

use charter_commands::RotateKeys;
use charter_engine::{CommandError, Engine, Receipt, Request, RequestMeta, StartError};
use charter_events::{KeyPurpose, KeyRotated, Offset, Timestamp};
use charter_policy::Caller;
use charter_store::{InstallationSecrets, Key32, SecretWrite, StoreError, WrappingKeys, causes};
use std::{sync::Arc, time::Duration};
use tokio::sync::{Mutex, watch};
use zeroize::Zeroizing;

/// However fast the log grows, the keys are read in the background only this often.
const READ_EVERY: Duration = Duration::from_millis(250);

/// Every certificate of a node that the replaced authority has signed expires within this time.
const AUTHORITY_OVERLAP_SECONDS: u32 = 90 * 86_400;
const CLIENT_OVERLAP_SECONDS: u32 = 3_600;

/// For how long a replaced key is still accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Overlap {
    /// As long as is usual for its purpose.
    Usual,
    Until(Timestamp),
    /// Not at all. Nodes have to enroll again.
    None,
}

impl Overlap {
    fn end(self, purpose: KeyPurpose, now: Timestamp) -> Option<Timestamp> {
        let usual_seconds = match purpose {
            KeyPurpose::AgentAuthority => AUTHORITY_OVERLAP_SECONDS,
            KeyPurpose::Clients => CLIENT_OVERLAP_SECONDS,
            // Only servers have these, and they all change at once.
            KeyPurpose::LogSigning | KeyPurpose::Servers => return None,
        };
        match self {
            Self::Usual => Some(now.plus_seconds(usual_seconds)),
            Self::Until(end) => Some(end),
            Self::None => None,
        }
    }
}

/// The keys, as one server has them.
pub struct Keys {
    engine: Engine,
    wrapping: WrappingKeys,
    originals: KeyRing,
    ring: watch::Sender<Arc<KeyRing>>,
    read: Mutex<LastRead>,
    /// Is held during a rotation, so that two on this server don't choose the same generation.
    rotating: Mutex<()>,
    /// Takes the place of a key for clients that can't be unwrapped. No other server accepts what it signs.
    own_client_key: Key32,
}

struct LastRead {
    /// The rotations up to this version are in the ring.
    version: Offset,
    /// Records are only added, so the same number means the same keys.
    records: usize,
}

impl Keys {
    pub(crate) async fn load(
        engine: &Engine,
        secrets: &InstallationSecrets,
        wrapping: WrappingKeys,
    ) -> Result<Self, StartError> {
        let version = engine.version();
        let records = ring::read_records(engine.store().as_ref()).await?;
        let originals = KeyRing::originals(engine.log_id(), secrets);
        let ring = originals.clone().with_records(&records, &wrapping)?;
        Ok(Self {
            engine: engine.clone(),
            wrapping,
            originals,
            ring: watch::Sender::new(Arc::new(ring)),
            read: Mutex::new(LastRead { version, records: records.len() }),
            rotating: Mutex::default(),
            own_client_key: random_key().ok_or(StartError::NoRandomness)?,
        })
    }

    /// Returns the keys with every rotation that this server has published.
    ///
    /// # Errors
    /// [`StoreError`].
    pub async fn current(&self) -> Result<Arc<KeyRing>, StoreError> {
        let needed = self.engine.version();
        let mut read = self.read.lock().await;
        if read.version < needed {
            let version = self.engine.version();
            let records = ring::read_records(self.engine.store().as_ref()).await?;
            if records.len() != read.records {
                let ring = self.originals.clone().with_records(&records, &self.wrapping)?;
                if let Err(error) = ring.require_unwrapped(self.engine.now()) {
                    tracing::error!(%error, "restart this server with the `--wrapping-key-file` of the others");
                }
                self.ring.send_replace(Arc::new(ring));
            }
            *read = LastRead { version, records: records.len() };
        }
        Ok(self.last_read())
    }

    /// Replaces keys, all or none.
    ///
    /// # Errors
    /// [`CommandError`].
    pub async fn rotate(
        &self,
        caller: Caller,
        purposes: &[KeyPurpose],
        overlap: Overlap,
        meta: RequestMeta,
    ) -> Result<Receipt, CommandError> {
        let _rotating = self.rotating.lock().await;
        if !self.engine.sync().await {
            return Err(CommandError::Unavailable { reason: "the database can't be reached" });
        }
        let ring = self.current().await?;
        let now = self.engine.now();
        let no_randomness = || CommandError::Unavailable { reason: "the system provides no random numbers" };
        let mut rotations = Vec::new();
        let mut secrets = Vec::new();
        for purpose in KeyPurpose::ALL.into_iter().filter(|purpose| purposes.contains(purpose)) {
            let replaced = &ring.of(purpose).current;
            let secret = random_key().ok_or_else(no_randomness)?;
            let signs_log = purpose == KeyPurpose::LogSigning;
            let rotation = KeyRotated {
                key: purpose,
                generation: replaced.generation.saturating_add(1),
                overlap_until: overlap.end(purpose, now),
                verifier_key: signs_log.then(|| ring::verifier_key(self.engine.log_id(), &secret)),
                replaced_verifier_key: replaced.verifier_key.clone(),
            };
            let record = stored::StoredKey::record(&rotation, &secret, &self.wrapping, now);
            secrets.push(SecretWrite::InsertRecord(record.ok_or_else(no_randomness)?));
            rotations.push(rotation);
        }
        self.engine
            .submit(Request { secrets, ..Request::new(caller, RotateKeys { rotations }.into(), meta) })
            .await
    }

    /// Returns the keys without waiting. A rotation at another server may be missing for a moment.
    pub fn last_read(&self) -> Arc<KeyRing> {
        Arc::clone(&self.ring.borrow())
    }

    /// Returns a receiver that is notified after a rotation.
    pub fn changes(&self) -> watch::Receiver<Arc<KeyRing>> {
        self.ring.subscribe()
    }

    /// Whether this server wraps new keys.
    pub const fn wraps(&self) -> bool {
        self.wrapping.wraps()
    }

    /// Returns the key that signs or encrypts what clients carry, such as cursors.
    pub fn client_key(&self) -> [u8; 32] {
        let ring = self.ring.borrow();
        *ring.of(KeyPurpose::Clients).current.secret().unwrap_or(&self.own_client_key).expose()
    }

    /// Returns the keys by which what a client brings back is accepted, the current one first.
    pub fn accepted_client_keys(&self) -> Vec<Key32> {
        let ring = self.last_read();
        let accepted = ring.of(KeyPurpose::Clients).accepted(self.engine.now());
        accepted.map(|key| key.secret().unwrap_or(&self.own_client_key).clone()).collect()
    }
}

/// Reads the keys again whenever the log has grown, until the server stops.
pub(crate) async fn follow(keys: Arc<Keys>) {
    let mut versions = keys.engine.versions();
    let task = async {
        loop {
            tokio::time::sleep(READ_EVERY).await;
            versions.mark_unchanged();
            match keys.current().await {
                Ok(_) => {
                    if versions.changed().await.is_err() {
                        return;
                    }
                }
                // The engine reports a database that can't be reached.
                Err(error) => tracing::debug!(error = %causes(&error), "the keys will be read again"),
            }
        }
    };
    keys.engine.stop_signal().run_until_cancelled(task).await;
}

fn random_key() -> Option<Key32> {
    let mut bytes = Zeroizing::new([0; 32]);
    getrandom::fill(bytes.as_mut_slice()).ok()?;
    Some(Key32::new(*bytes))
}
