//! The file with the key that wraps the installation's keys and the secrets in its backups, and the messages about it.

use crate::{
    error::{Result, ResultExt, ServerError},
    input::{path_or_empty, refuse_other_readers},
    reporter::Reporter,
    store::store_failure,
};
use charter_control::{Clock, ControlPlane, KeyRing, KeyUnavailable, SecretText, SystemClock};
use charter_store::{Store, WrappingKeys};
use std::{
    fs::File,
    io::Read,
    path::{Path, PathBuf},
};

/// Enough for 60 keys. A device such as `/dev/urandom` must not be read for ever.
const FILE_BYTES_MAX: u64 = 4_096;

#[derive(Debug, Clone, clap::Args)]
pub struct WrappingArgs {
    /// File with the key that encrypts the secrets in backups and the installation's keys, as `charter system keys
    /// create-wrapping-key` makes it. Further lines are earlier keys, which only decrypt. `none` leaves them
    /// unencrypted
    #[arg(long, env = "CHARTER_WRAPPING_KEY_FILE", value_name = "FILE", value_parser = path_or_empty())]
    pub(crate) wrapping_key_file: Option<PathBuf>,
}

impl WrappingArgs {
    /// Whether the operator has named a key, or has said that they want none.
    pub(crate) fn is_chosen(&self) -> bool {
        self.wrapping_key_file.as_ref().is_some_and(|path| !path.as_os_str().is_empty())
    }

    /// Reads the file. Without one there are no keys.
    pub fn keys(&self) -> Result<WrappingKeys> {
        let path =
            self.wrapping_key_file.as_deref().filter(|path| self.is_chosen() && *path != Path::new("none"));
        let Some(path) = path else { return Ok(WrappingKeys::default()) };
        let mut text = String::new();
        let read = File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_string(&mut text));
        let text = SecretText::new(text);
        read.context(format_args!("read the wrapping key `{}`", path.display()))?;
        refuse_other_readers(path, "the wrapping key")?;
        text.expose().parse().map_err(|error| {
            ServerError::new(format!("`{}` has no valid wrapping key: {error}", path.display()))
                .hint("`charter system keys create-wrapping-key FILE` makes one")
        })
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
