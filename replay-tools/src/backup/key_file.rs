//! Reads and replaces the key file of a place. The file must lose the keys of erased users, and only the history that
//! wrote the file may replace it.

use super::{
    BackupError, Encoding, KeysWritten, Place, UserKeys,
    files::SET_ASIDE_MARK,
    format::{Row, digest_of_rows, parse_secret_row},
    keys::read_first,
    place::list_files,
    place_file::PlaceFile,
    read_keys,
    timeline::hash_at,
};
use charter_events::{Hash, LogId, Offset, Timestamp, UserId};
use charter_store::{EXPORT_ROWS_MAX, Store, UserKey};
use std::collections::BTreeMap;
use zeroize::Zeroizing;

/// How often the key file is written in a row while the keys keep changing.
const WRITES_MAX: usize = 3;

/// A key file in memory.
pub(super) struct KeyFile {
    pub(super) bytes: Zeroizing<Vec<u8>>,
    written: KeysWritten,
    /// The digest of the keys. Unlike the bytes of an encrypted file, it is equal for equal keys.
    pub(super) rows: Hash,
}

impl KeyFile {
    pub(super) async fn of_store(
        store: &dyn Store,
        now: Timestamp,
        encoding: &Encoding,
    ) -> Result<Self, BackupError> {
        let keys = UserKeys::of_store(store, now).await?;
        let mut bytes = keys.write(&Encoding::Plain)?;
        let rows = digest_of_rows(&bytes);
        if encoding.encryption().is_some() {
            bytes = keys.write(encoding)?;
        }
        Ok(Self { bytes, written: KeysWritten { keys: keys.keys.len() as u64 }, rows })
    }
}

impl Place {
    /// Reads the key file, if it exists. Fails with [`BackupError::Keys`] if the file is damaged.
    pub async fn keys(&self, log_id: LogId) -> Result<Option<UserKeys>, BackupError> {
        let file = self.key_file(log_id);
        let Some(bytes) = file.read().await? else { return Ok(None) };
        read_keys(&mut bytes.as_slice(), self.wrapping()).map(Some).map_err(|error| keys_at(&file, error))
    }

    /// Returns the keys in those lines of a damaged key file that can still be read. A key may be wrong.
    pub async fn salvaged_keys(&self, log_id: LogId) -> Result<BTreeMap<UserId, UserKey>, BackupError> {
        let file = self.key_file(log_id);
        let bytes = file.read().await?.ok_or_else(|| file.missing())?;
        let key_in = |line| match parse_secret_row(line, self.wrapping()).flatten() {
            Some(Row::UserKey { user, key }) => Some((user, UserKey::new(key.bytes()))),
            _ => None,
        };
        Ok(bytes.split(|byte| *byte == b'\n').filter_map(key_in).collect())
    }

    /// Sets a damaged key file aside, and writes it again from the store. Returns the address of the damaged file. A
    /// file whose first line shows another history stays.
    pub async fn mend_key_file(
        &self,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<Option<String>, BackupError> {
        let log_id = store.head().await?.log_id;
        if !matches!(self.keys(log_id).await, Err(BackupError::Keys { .. })) {
            return Ok(None);
        }
        self.require_current(store).await?;
        match self.has_own_key_file(store, log_id).await {
            Ok(_) | Err(BackupError::Keys { .. }) => self.set_key_file_aside(store, now).await.map(Some),
            Err(error) => Err(error),
        }
    }

    /// Returns the addresses of the key files that were set aside. They keep the keys of users who were erased since.
    pub async fn old_key_files(&self, log_id: LogId) -> Result<Vec<String>, BackupError> {
        let file = self.key_file(log_id);
        let prefix = format!("{}{SET_ASIDE_MARK}", file.name);
        let listing = list_files(file.files).await?;
        let old_files = listing.iter().filter(|listed| listed.name.starts_with(&prefix));
        Ok(old_files.map(|listed| file.files.address(&listed.name)).collect())
    }

    /// Returns the users whose key is in the key file but not in the store. Fails with [`BackupError::ForeignKeys`] if
    /// the file belongs to another log or history.
    pub async fn keys_missing(&self, store: &dyn Store) -> Result<Vec<UserId>, BackupError> {
        let log_id = store.head().await?.log_id;
        let Some(keys) = self.keys(log_id).await? else { return Ok(Vec::new()) };
        require_ours(&self.key_file(log_id), keys.log_id, keys.head, keys.head_hash, store).await?;
        missing_in(store, keys).await
    }

    /// Whether the key file exists. Fails if its first line is damaged, or is of another log or history.
    pub(super) async fn has_own_key_file(
        &self,
        store: &dyn Store,
        log_id: LogId,
    ) -> Result<bool, BackupError> {
        let file = self.key_file(log_id);
        let Some(start) = file.read_start().await? else { return Ok(false) };
        let header = read_first(&mut start.as_slice()).map_err(|error| keys_at(&file, error))?;
        require_ours(&file, header.log_id, header.head, header.head_hash, store).await?;
        Ok(true)
    }

    /// Replaces the key file after a key was destroyed. Returns `None` if there is no key file.
    pub async fn refresh_keys(
        &self,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<Option<KeysWritten>, BackupError> {
        let log_id = store.head().await?.log_id;
        self.key_file(log_id).remove_unfinished()?;
        self.secrets_file(log_id).remove_unfinished()?;
        if self.key_file(log_id).read_start().await?.is_none() {
            return Ok(None);
        }
        self.replace_keys(store, now).await.map(Some)
    }

    /// Writes the keys of the store's users into the key file, unless that file belongs to another log or history.
    pub async fn replace_keys(&self, store: &dyn Store, now: Timestamp) -> Result<KeysWritten, BackupError> {
        Ok(self.write_key_file(store, now).await?.written)
    }

    /// A bucket has no lock, so a slow write can replace a newer file of another server. Each writer therefore looks at
    /// the store again after its write, and repeats the write if the keys have changed.
    pub(super) async fn write_key_file(
        &self,
        store: &dyn Store,
        now: Timestamp,
    ) -> Result<KeyFile, BackupError> {
        let log_id = store.head().await?.log_id;
        let file = self.key_file(log_id);
        let _lock = file.lock()?;
        self.require_current(store).await?;
        self.has_own_key_file(store, log_id).await?;
        let encoding = self.encoding(store, now).await?;
        let mut content = KeyFile::of_store(store, now, &encoding).await?;
        file.put_locked(&content.bytes).await?;
        for _ in 1..WRITES_MAX {
            if KeyFile::of_store(store, now, &Encoding::Plain).await?.rows == content.rows {
                return Ok(content);
            }
            content = KeyFile::of_store(store, now, &encoding).await?;
            self.require_current(store).await?;
            file.put_locked(&content.bytes).await?;
        }
        // New users may arrive without end, as during an import. Only a destroyed key must not stay in the file.
        let keys = read_keys(&mut content.bytes.as_slice(), self.wrapping())?;
        if missing_in(store, keys).await?.is_empty() { Ok(content) } else { Err(BackupError::KeysOutdated) }
    }

    /// Copies the key file to another name, and writes a new key file from the store. Returns the copy's address.
    pub async fn set_key_file_aside(&self, store: &dyn Store, now: Timestamp) -> Result<String, BackupError> {
        let file = self.key_file(store.head().await?.log_id);
        let _lock = file.lock()?;
        let old_content = file.read().await?.ok_or_else(|| file.missing())?;
        let copy_at = |seconds: i64| PlaceFile {
            files: file.files,
            name: format!("{}{SET_ASIDE_MARK}{seconds}", file.name),
        };
        let mut seconds = now.as_micros() / 1_000_000;
        while copy_at(seconds).read_start().await?.is_some() {
            seconds += 1;
        }
        let copy = copy_at(seconds);
        copy.put(&old_content).await?;
        let encoding = self.encoding(store, now).await?;
        file.put_locked(&KeyFile::of_store(store, now, &encoding).await?.bytes).await?;
        Ok(copy.address())
    }
}

async fn missing_in(store: &dyn Store, mut file: UserKeys) -> Result<Vec<UserId>, BackupError> {
    let mut after = None;
    loop {
        let page = store.user_keys_after(after, EXPORT_ROWS_MAX).await?;
        let Some((last, _)) = page.last() else { return Ok(file.keys.into_keys().collect()) };
        after = Some(*last);
        for (user, _) in page {
            file.keys.remove(&user);
        }
    }
}

fn keys_at(file: &PlaceFile<'_>, error: BackupError) -> BackupError {
    match error {
        BackupError::Line { line, why } => BackupError::Keys { path: file.address().into(), line, why },
        BackupError::OtherWrappingKey(_) => file.invalid(&error),
        error => error,
    }
}

/// Checks that a key file belongs to the store's history: to its log, and to an event in it. A restored copy has the
/// same log id as the original installation, and their histories differ after the backup.
async fn require_ours(
    file: &PlaceFile<'_>,
    log_id: LogId,
    head: Offset,
    hash: Hash,
    store: &dyn Store,
) -> Result<(), BackupError> {
    // Read after the file, so a file of this history is never ahead.
    let ours = store.head().await?;
    let foreign = |why: String| Err(BackupError::ForeignKeys { path: file.address().into(), why });
    if log_id != ours.log_id {
        return foreign(format!("it is of log {log_id}, and this is log {}", ours.log_id));
    }
    if head > ours.offset {
        let end = ours.offset;
        return foreign(format!("it was written at offset {head}, and the log ends at {end}"));
    }
    if hash_at(store, head).await? == Some(hash) {
        return Ok(());
    }
    foreign(format!("it was written at offset {head} of another history of the same log"))
}
