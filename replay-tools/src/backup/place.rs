//! The place of the backups: what it holds, and reading its files. Each fact comes from a file's name or content.

use super::{
    BackupError, BadFile, Encoding, Encryption, FIRST_TIMELINE, Files, FolderFiles, KeptBackup, KeptSegment,
    ListedFile, Secrets, Segment, Timeline, Timelines,
    format::{BACKUP, Header, LineReader},
    place_file::PlaceFile,
    read_secrets, read_segment,
    segment::SegmentHeader,
    stored_bytes::BackupText,
};
use charter_events::{Hash, Head, LogId, Offset, Timestamp};
use charter_store::{Store, WrappingKeys, error_chain};
use serde::de::IgnoredAny;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, HashMap},
    fmt,
    fs::File,
    path::Path,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use uuid::Uuid;

/// A folder or a bucket with backups, and where their key file and secrets file are. Its calls may block on a disk.
///
/// Each call fails with [`BackupError::Place`] if the folder or the bucket does, and with [`BackupError::Damaged`] if a
/// file that it needs is not as it was written.
#[derive(Debug, Clone)]
pub struct Place {
    files: Arc<dyn Files>,
    secret_files: Arc<dyn Files>,
    /// The name of the key file, if the operator has chosen it.
    key_file_name: Option<String>,
    wrapping: WrappingKeys,
    /// What the first line of each whole backup has said, by the backup's name. A backup never changes.
    known_backups: Arc<Mutex<HashMap<String, KeptBackup>>>,
}

/// The files of one log in a place.
#[derive(Debug, Clone)]
pub struct Installation {
    pub log_id: LogId,
    /// The whole backups of all timelines, by their last event.
    pub backups: Vec<KeptBackup>,
    /// The segments of all timelines, by their first event, and the longest first.
    pub segments: Vec<KeptSegment>,
    pub timelines: Timelines,
    /// The timelines whose own files are bad, oldest first. The newest take-over's timeline is known from its copy.
    pub bad_timelines: Vec<BadTimeline>,
}

#[derive(Debug, Clone)]
pub struct BadTimeline {
    pub number: u32,
    pub file: BadFile,
}

/// The part of a segment that belongs to a timeline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SegmentPart {
    pub segment: KeptSegment,
    /// The timeline has abandoned the segment's events after this offset.
    pub last: Offset,
}

impl Installation {
    /// Returns the segments with events of a timeline. They overlap during a merge, and leave a gap if a file is lost.
    pub fn segments_of(&self, timeline: u32) -> Vec<SegmentPart> {
        let part = |segment: &KeptSegment| {
            let last = segment.last.min(self.timelines.last_shared(timeline, segment.timeline));
            (last >= segment.first).then(|| SegmentPart { segment: segment.clone(), last })
        };
        self.segments.iter().filter_map(part).collect()
    }

    /// Returns the newest timeline's file if it is bad. No one knows then which events its restore has abandoned.
    pub fn unknown_timeline(&self) -> Option<&BadFile> {
        self.bad_timelines.last().filter(|bad| bad.number > self.timelines.current()).map(|bad| &bad.file)
    }

    /// Returns the highest offset in any backup or segment.
    pub fn last_offset(&self) -> Offset {
        let of_backups = self.backups.iter().map(|backup| backup.offset);
        of_backups.chain(self.segments.iter().map(|segment| segment.last)).max().unwrap_or_default()
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.files)
    }
}

impl Place {
    pub fn new(files: Arc<dyn Files>) -> Self {
        Self {
            secret_files: Arc::clone(&files),
            files,
            key_file_name: None,
            wrapping: WrappingKeys::default(),
            known_backups: Arc::default(),
        }
    }

    pub fn in_folder(dir: &Path) -> Self {
        Self::new(Arc::new(FolderFiles(dir.to_owned())))
    }

    /// Keeps the key file at this path, and the secrets file at the same path with `.secrets` added.
    #[must_use]
    pub fn with_key_file(self, path: &Path) -> Self {
        let folder = FolderFiles(path.parent().unwrap_or(path).to_owned());
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { secret_files: Arc::new(folder), key_file_name: Some(name), ..self }
    }

    /// Keeps the key file and the secrets file in another bucket, under their usual names.
    #[must_use]
    pub fn with_secrets_in(self, secret_files: Arc<dyn Files>) -> Self {
        Self { secret_files, key_file_name: None, ..self }
    }

    /// Encrypts the secrets in new files with the first of these keys, and decrypts files with any of them.
    #[must_use]
    pub fn with_wrapping(self, wrapping: WrappingKeys) -> Self {
        Self { wrapping, known_backups: Arc::default(), ..self }
    }

    pub const fn wrapping(&self) -> &WrappingKeys {
        &self.wrapping
    }

    /// Returns how files are written now.
    pub async fn encoding(&self, store: &dyn Store, now: Timestamp) -> Result<Encoding, BackupError> {
        Encoding::for_servers_of(store, &self.wrapping, now).await
    }

    pub(super) fn file(&self, name: &str) -> PlaceFile<'_> {
        PlaceFile { files: self.files.as_ref(), name: name.to_owned() }
    }

    pub(super) fn key_file(&self, log_id: LogId) -> PlaceFile<'_> {
        let name = self.key_file_name.clone().unwrap_or_else(|| format!("charter-{log_id}.keys"));
        PlaceFile { files: self.secret_files.as_ref(), name }
    }

    pub(super) fn secrets_file(&self, log_id: LogId) -> PlaceFile<'_> {
        let stem = self.key_file_name.clone().unwrap_or_else(|| format!("charter-{log_id}"));
        PlaceFile { files: self.secret_files.as_ref(), name: format!("{stem}.secrets") }
    }

    pub fn key_file_address(&self, log_id: LogId) -> String {
        self.key_file(log_id).address()
    }

    pub fn secrets_file_address(&self, log_id: LogId) -> String {
        self.secrets_file(log_id).address()
    }

    /// Returns each log that has a backup or a segment here.
    pub async fn list(&self) -> Result<Vec<Installation>, BackupError> {
        let listing = self.listing().await?;
        let mut installations = Vec::new();
        for log_id in logs_in(&listing) {
            installations.push(self.installation_in(&listing, log_id).await?);
        }
        Ok(installations)
    }

    /// Returns the files of one log, of which there may be none.
    pub async fn installation(&self, log_id: LogId) -> Result<Installation, BackupError> {
        self.installation_in(&self.listing().await?, log_id).await
    }

    /// Like [`Self::installation`], but saves a request for each whole backup by leaving those backups out.
    pub(super) async fn segments_and_timelines(&self, log_id: LogId) -> Result<Installation, BackupError> {
        let mut listing = self.listing().await?;
        listing.retain(|file| KeptBackup::named(&file.name, None).is_none());
        self.installation_in(&listing, log_id).await
    }

    pub(super) async fn listing(&self) -> Result<Vec<ListedFile>, BackupError> {
        list_files(self.files.as_ref()).await
    }

    pub(super) async fn installation_in(
        &self,
        listing: &[ListedFile],
        log_id: LogId,
    ) -> Result<Installation, BackupError> {
        let mut backups = Vec::new();
        let mut segments = Vec::new();
        let mut timelines = Vec::new();
        let mut bad_timelines = Vec::new();
        for file in listing {
            if let Some(segment) = KeptSegment::listed(file).filter(|segment| segment.log_id == log_id) {
                segments.push(segment);
            } else if let Some(backup) =
                KeptBackup::named(&file.name, None).filter(|backup| backup.log_id == log_id)
            {
                backups.extend(self.with_header(KeptBackup { bytes: file.bytes, ..backup }).await);
            } else if let Some(number) = Timeline::number_in_name(&file.name, log_id) {
                match self.read_timeline(&file.name).await {
                    Ok(timeline) => timelines.push(timeline),
                    Err(error) => {
                        bad_timelines.push(BadTimeline { number, file: BadFile::of(&file.name, error)? })
                    }
                }
            }
        }
        let take_over_file = self.take_over_file(log_id).name;
        if listing.iter().any(|file| file.name == take_over_file)
            && let Some(copy) = self.last_take_over(log_id).await?
            && timelines.iter().all(|timeline| timeline.number != copy.number)
        {
            timelines.push(copy);
        }
        backups.sort_by_key(|backup: &KeptBackup| (backup.offset, backup.made_at));
        segments.sort_by_key(|segment| (segment.first, Reverse(segment.last), Reverse(segment.timeline)));
        timelines.sort_by_key(|timeline| timeline.number);
        bad_timelines.sort_by_key(|bad| bad.number);
        Ok(Installation { log_id, backups, segments, timelines: Timelines(timelines), bad_timelines })
    }

    /// Reads a backup's first line. Returns `None` if the backup was deleted since the listing.
    async fn with_header(&self, backup: KeptBackup) -> Option<KeptBackup> {
        if let Some(known) = self.known_backups().get(&backup.name) {
            return Some(known.clone());
        }
        let header = self.header_of(&backup).await.transpose()?;
        let is_lasting = matches!(header, Ok(_) | Err(BackupError::Archived(_)));
        let backup = match header {
            Ok(header) => KeptBackup {
                made_at: Some(header.made_at),
                is_scheduled: header.is_scheduled,
                encryption: Encryption::of(header.key_check.as_deref(), &self.wrapping),
                ..backup
            },
            Err(error) => KeptBackup { fault: Some(error_chain(&error)), ..backup },
        };
        if is_lasting {
            self.known_backups().insert(backup.name.clone(), backup.clone());
        }
        Some(backup)
    }

    async fn header_of(&self, backup: &KeptBackup) -> Result<Option<Header>, BackupError> {
        let file = self.file(&backup.name);
        let Some(start) = file.read_start().await? else { return Ok(None) };
        let header = LineReader::new(BackupText::open(&mut start.as_slice())?).first(&BACKUP);
        let header = header.map_err(|error| file.invalid(&error))?;
        if header.head != backup.offset || !backup.ends_with(header.head_hash) {
            return Err(file.damaged("it has the content of another backup"));
        }
        Ok(Some(header))
    }

    fn known_backups(&self) -> MutexGuard<'_, HashMap<String, KeptBackup>> {
        self.known_backups.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn read_timeline(&self, name: &str) -> Result<Timeline, BackupError> {
        let file = self.file(name);
        let bytes = file.read_start().await?.ok_or_else(|| file.missing())?;
        let timeline = Timeline::read(&bytes).map_err(|error| file.invalid(&error))?;
        require_name(&file, &timeline.file_name())?;
        Ok(timeline)
    }

    /// Records that a restore continues `parent` after `fork` with the event that has `first_hash`. From then on, only
    /// servers whose log has that event change the place.
    pub async fn record_timeline(
        &self,
        parent: u32,
        fork: Head,
        first_hash: Hash,
        is_deliberate: bool,
        now: Timestamp,
    ) -> Result<Timeline, BackupError> {
        let found = self.segments_and_timelines(fork.log_id).await?;
        // The segments of a timeline may outlast its file, and its number must not be used again then.
        let of_segments = found.segments.iter().map(|segment| segment.timeline);
        let of_files = found.bad_timelines.iter().map(|bad| bad.number);
        let highest = of_segments.chain(of_files).fold(found.timelines.current().max(parent), u32::max);
        let timeline = Timeline {
            log_id: fork.log_id,
            number: highest.saturating_add(1),
            parent,
            fork: fork.offset,
            fork_hash: fork.hash,
            first_hash,
            is_deliberate,
            made_at: now,
        };
        self.file(&timeline.file_name()).put(&timeline.write()?).await?;
        Ok(timeline)
    }

    /// Fails with [`BackupError::Replaced`] unless the store's log is on the newest timeline.
    pub async fn require_current(&self, store: &dyn Store) -> Result<(), BackupError> {
        let found = self.segments_and_timelines(store.head().await?.log_id).await?;
        self.require_newest_of(&found, store).await
    }

    pub(super) async fn require_newest_of(
        &self,
        found: &Installation,
        store: &dyn Store,
    ) -> Result<(), BackupError> {
        if let Some(bad) = found.unknown_timeline() {
            return Err(self.file(&bad.name).damaged(
                "it says which installation the place belongs to. If that is this installation, run \
                 `charter system backup take-back`",
            ));
        }
        let timelines = &found.timelines;
        let Some(newest) = timelines.all().last() else { return Ok(()) };
        if timelines.of_store(store).await? == newest.number {
            return Ok(());
        }
        Err(BackupError::Replaced(self.files.address(&newest.file_name())))
    }

    pub async fn open_backup(&self, backup: &KeptBackup) -> Result<File, BackupError> {
        self.file(&backup.name).open().await
    }

    pub async fn delete_backup(&self, backup: &KeptBackup) -> Result<(), BackupError> {
        self.known_backups().remove(&backup.name);
        self.file(&backup.name).delete().await
    }

    /// Returns the timeline on which a whole backup was taken. The backup is read only up to the last fork in it.
    pub async fn backup_timeline(
        &self,
        backup: &KeptBackup,
        timelines: &Timelines,
    ) -> Result<u32, BackupError> {
        let beginnings = timelines.all().iter().map(Timeline::first);
        let last_beginning = beginnings.filter(|first| *first <= backup.offset).max();
        let Some(last_beginning) = last_beginning else { return Ok(FIRST_TIMELINE) };
        let file = self.file(&backup.name);
        let mut input = file.open().await?;
        let mut lines = LineReader::new(BackupText::open(&mut input)?);
        lines.first(&BACKUP).map_err(|error| file.invalid(&error))?;
        let mut number = FIRST_TIMELINE;
        for _ in 0..last_beginning.get() {
            let hash = lines.event().map_err(|error| file.invalid(&error))?.hash;
            if let Some(begun) = timelines.all().iter().rfind(|timeline| timeline.first_hash == hash) {
                number = number.max(begun.number);
            }
        }
        Ok(number)
    }

    /// Reads and checks a whole segment. Fails with [`BackupError::Missing`] if a server has merged it meanwhile.
    pub async fn read_segment(&self, segment: &KeptSegment) -> Result<Segment, BackupError> {
        let file = self.file(&segment.name);
        let bytes = file.read().await?.ok_or_else(|| file.missing())?;
        segment_header(&file, &bytes)?;
        read_segment(&bytes).map_err(|error| file.invalid(&error))
    }

    /// Returns a segment's last event, according to its first line.
    pub async fn segment_end(&self, segment: &KeptSegment) -> Result<Head, BackupError> {
        let file = self.file(&segment.name);
        let start = file.read_start().await?.ok_or_else(|| file.missing())?;
        Ok(segment_header(&file, &start)?.last())
    }

    /// Reads a file in which a restore has kept events that it left out. Its content is not trusted.
    pub async fn read_evidence(&self, log_id: LogId, name: &str) -> Result<Option<Vec<u8>>, BackupError> {
        Ok(self.file(&format!("charter-{log_id}-{name}")).read().await?.map(|bytes| bytes.to_vec()))
    }

    pub async fn put_evidence(&self, log_id: LogId, name: &str, bytes: &[u8]) -> Result<(), BackupError> {
        self.file(&format!("charter-{log_id}-{name}")).put(bytes).await
    }

    /// Returns the addresses of the key file and of the secrets file, as far as they exist and are not encrypted.
    pub async fn unencrypted_secret_files(&self, log_id: LogId) -> Result<Vec<String>, BackupError> {
        let mut addresses = Vec::new();
        for file in [self.key_file(log_id), self.secrets_file(log_id)] {
            let Some(start) = file.read_start().await? else { continue };
            let header: Result<BTreeMap<String, IgnoredAny>, _> = LineReader::new(start.as_slice()).row();
            addresses.extend(header.is_ok_and(|it| !it.contains_key("key_check")).then(|| file.address()));
        }
        Ok(addresses)
    }

    /// Reads the secrets file, if it exists.
    pub async fn secrets(&self, log_id: LogId) -> Result<Option<Secrets>, BackupError> {
        let file = self.secrets_file(log_id);
        let Some(bytes) = file.read().await? else { return Ok(None) };
        let secrets =
            read_secrets(&mut bytes.as_slice(), &self.wrapping).map_err(|error| file.invalid(&error))?;
        if secrets.log_id != log_id {
            return Err(BackupError::OtherKeys { keys: secrets.log_id, backup: log_id });
        }
        Ok(Some(secrets))
    }

    /// Tries each operation that backups need with a small file, both beside the backups and beside the key file.
    pub async fn probe(&self) -> Result<(), BackupError> {
        probe(self.files.as_ref()).await?;
        if !Arc::ptr_eq(&self.files, &self.secret_files) {
            probe(self.secret_files.as_ref()).await?;
        }
        Ok(())
    }
}

pub(super) fn logs_in(listing: &[ListedFile]) -> BTreeSet<LogId> {
    let of_backups = listing.iter().filter_map(|file| Some(KeptBackup::named(&file.name, None)?.log_id));
    of_backups.chain(listing.iter().filter_map(|file| Some(KeptSegment::listed(file)?.log_id))).collect()
}

pub(super) async fn list_files(files: &dyn Files) -> Result<Vec<ListedFile>, BackupError> {
    files.list().await.map_err(|source| BackupError::Place {
        address: files.to_string(),
        action: "listed",
        source,
    })
}

async fn probe(files: &dyn Files) -> Result<(), BackupError> {
    let file = PlaceFile { files, name: format!("charter-probe-{}", Uuid::now_v7()) };
    list_files(files).await?;
    let written = file.put(b"`charter system doctor` wrote this file. You can delete it.\n").await;
    written.and(file.delete().await)
}

fn segment_header(file: &PlaceFile<'_>, start: &[u8]) -> Result<SegmentHeader, BackupError> {
    let header = SegmentHeader::read(start).map_err(|error| file.invalid(&error))?;
    require_name(file, &header.file_name())?;
    Ok(header)
}

fn require_name(file: &PlaceFile<'_>, name: &str) -> Result<(), BackupError> {
    if file.name == name { Ok(()) } else { Err(file.damaged(format!("it has the content of `{name}`"))) }
}
