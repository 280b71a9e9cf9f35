//! Signs the head of the log, so that a restore can prove the events that it finds on NATS.

use crate::ControlPlane;
use charter_events::{Head, KeyPurpose};
use charter_store::BoxError;
use charter_transparency::{SignedHead, SignedNote, Signer, origin};

impl ControlPlane {
    /// Signs a head that this server has published.
    ///
    /// # Errors
    /// If the current signing key can't be read or unwrapped.
    pub async fn sign_head(&self, head: Head) -> Result<SignedNote, BoxError> {
        // The keys are read after the head, so a replaced key never signs the event that replaces it.
        let ring = self.keys().current().await?;
        let key = ring.of(KeyPurpose::LogSigning).current.secret()?;
        let signer = Signer::new(&origin(head.log_id), key);
        Ok(SignedHead { log_id: head.log_id, offset: head.offset, hash: head.hash }.sign(&signer))
    }
}
