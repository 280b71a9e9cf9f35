//! The file with the key that wraps the installation's keys, and the messages about it.

use crate::{
    error::{Result, ResultExt, ServerError},
    input::path_or_empty,
    reporter::Reporter,
    store::store_failure,
};
use charter_control::{Clock, ControlPlane, KeyRing, KeyUnavailable, SecretText, SystemClock, WrappingKeys};
use charter_store::Store;
use std::{fs::File, io::Read, path::PathBuf};

/// Enough for 60 keys. A device such as `/dev/urandom` must not be read for ever.
const FILE_BYTES_MAX: u64 = 4_096;

#[derive(Debug, Clone, clap::Args)]
pub struct WrappingArgs {
    /// File with a key that encrypts the installation's keys in the store and in backups, as `openssl rand -hex 32`
    /// prints it. Keep it apart from both. Further lines are earlier keys, which only decrypt
    #[arg(long, env = "CHARTER_WRAPPING_KEY_FILE", value_name = "FILE", value_parser = path_or_empty())]
    wrapping_key_file: Option<PathBuf>,
}

impl WrappingArgs {
    /// Reads the file. Without one there are no keys.
    pub fn keys(&self) -> Result<WrappingKeys> {
        let Some(path) = self.wrapping_key_file.as_ref().filter(|path| !path.as_os_str().is_empty()) else {
            return Ok(WrappingKeys::default());
        };
        let mut text = String::new();
        let read = File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_string(&mut text));
        let text = SecretText::new(text);
        read.context(format_args!("read the wrapping key `{}`", path.display()))?;
        text.expose().parse().map_err(|error| {
            ServerError::new(format!("`{}` has no valid wrapping key: {error}", path.display()))
                .hint("`openssl rand -hex 32` makes one")
        })
    }
}

impl WrappingArgs {
    /// Only warns, because Kubernetes mounts secrets so by default.
    pub(crate) fn warn_if_readable_by_all(&self) {
        #[cfg(unix)]
        if let Some(path) = &self.wrapping_key_file
            && let Ok(metadata) = path.metadata()
            && std::os::unix::fs::PermissionsExt::mode(&metadata.permissions()) & 0o004 != 0
        {
            tracing::warn!(path = %path.display(), "every user of this machine can read the wrapping key: use `chmod o-r`");
        }
    }
}

/// Explains that a key can't be unwrapped.
pub fn missing_wrapping_key(error: &KeyUnavailable) -> ServerError {
    ServerError::new(error.to_string()).hint("name the file that has it with `--wrapping-key-file`")
}

/// Refuses a store with keys that a server could not use.
pub(crate) async fn require_unwrapped(store: &dyn Store, wrapping: &WrappingKeys) -> Result<()> {
    let ring = KeyRing::read(store, wrapping).await.map_err(|error| store_failure(&error))?;
    ring.require_unwrapped(SystemClock.now()).map_err(|error| {
        missing_wrapping_key(&error)
            .hint("if it is lost, `charter system recover-admin --after-leak` replaces all keys")
    })
}

/// A wrapping key does not protect the keys that were made before it.
pub(crate) fn warn_of_unwrapped_keys(reporter: &dyn Reporter, control: &ControlPlane) {
    let ring = control.keys().last_read();
    if control.keys().wraps() && ring.accepted(control.now()).any(|key| !key.is_wrapped) {
        reporter.warn(
            "Keys that are not wrapped are still accepted. `charter system keys ls` shows them, and \
             `charter system keys rotate --all` replaces them by wrapped ones.",
        );
    }
}
