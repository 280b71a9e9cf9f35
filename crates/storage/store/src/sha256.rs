//! SHA-256 for events and snapshots. On processors without instructions for it, aws-lc-rs is faster than `sha2`.

use aws_lc_rs::digest::{self, Context, Digest, SHA256};

pub(crate) struct Sha256(Context);

impl Sha256 {
    pub(crate) fn digest(bytes: &[u8]) -> [u8; 32] {
        to_array(digest::digest(&SHA256, bytes))
    }

    pub(crate) fn new() -> Self {
        Self(Context::new(&SHA256))
    }

    pub(crate) fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    pub(crate) fn finalize(self) -> [u8; 32] {
        to_array(self.0.finish())
    }
}

fn to_array(digest: Digest) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes.copy_from_slice(digest.as_ref());
    bytes
}
