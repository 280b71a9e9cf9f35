//! Keeps the segments, the key file and the secrets file of a place up to date with a store.
//!
//! Each call begins with a listing of the place, and writes what is missing there. So a crash, a second server or a
//! lost file needs no special handling. Segments are always made from the store, and never from other segments.

use super::{
    BackupError, BadFile, Encoding, KeptSegment, Place, Secrets, SegmentPart, Timelines,
    format::digest_of_rows,
    key_file::KeyFile,
    place_file::{PlaceFile, START_BYTES},
    segment::FULL_EVENTS,
    segment_plan::{Cover, Span, covers, gaps, merges},
    timeline::hash_at,
    write::damaged,
    write_segment,
};
use charter_events::{Hash, Head, LogId, Offset, Timestamp, UserId};
use charter_policy::Policy;
use charter_store::{
    FaultKind, Pages, Store, StoreError,
    chain::{self, Verifier},
};
use std::collections::BTreeSet;
use zeroize::Zeroizing;

/// A segment also ends with the command that reaches this size of all payloads, which bounds the memory.
const FULL_PAYLOAD_BYTES: usize = 32 << 20;

/// Writes the segments of one store. Its calls may block on a disk, and may be dropped at any time.
pub struct SegmentWriter {
    place: Place,
    /// The segments that are known to end with an event of the store, so that a round asks only about new segments.
    own_segments: BTreeSet<String>,
    key_file: Option<LastWrite>,
    secrets_file: Option<LastWrite>,
    /// Whether these two writes were encrypted.
    has_encrypted: bool,
}

/// What a round has done.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Round {
    /// How many segments were written.
    pub segments: usize,
    /// The new address of a key file that was damaged, or that an abandoned history had left.
    pub old_key_file: Option<String>,
}

/// What this writer last put into a file that is replaced.
struct LastWrite {
    rows: Hash,
    start: Zeroizing<Vec<u8>>,
}

impl LastWrite {
    fn of(rows: Hash, content: &[u8]) -> Self {
        let start = content.get(..START_BYTES).unwrap_or(content);
        Self { rows, start: Zeroizing::new(start.to_vec()) }
    }

    /// Whether the write had these rows, and the file was not replaced or deleted since.
    async fn is_current(&self, file: &PlaceFile<'_>, rows: Hash) -> Result<bool, BackupError> {
        if self.rows != rows {
            return Ok(false);
        }
        match file.read_start().await {
            Err(BackupError::Archived(_)) => Ok(false),
            start => Ok(start?.as_ref() == Some(&self.start)),
        }
    }
}

/// The segments that have only events of the store.
struct OwnSegments {
    timelines: Timelines,
    segments: Vec<KeptSegment>,
}

impl SegmentWriter {
    pub const fn new(place: Place) -> Self {
        Self {
            place,
            own_segments: BTreeSet::new(),
            key_file: None,
            secrets_file: None,
            has_encrypted: false,
        }
    }

    /// Replaces the key file and the secrets file if they are outdated, and then writes the events that no segment has.
    /// The head is read first, so both files have all that those events need. `policy` says which users were erased.
    ///
    /// # Errors
    /// [`BackupError::Replaced`], [`BackupError::Diverged`], [`BackupError::ForeignKeys`] and
    /// [`BackupError::KeysWouldBeLost`] if the place is not this store's to change, and the errors of both.
    pub async fn round(
        &mut self,
        store: &dyn Store,
        policy: &Policy,
        now: Timestamp,
    ) -> Result<Round, BackupError> {
        let round = self.try_round(store, policy, now).await;
        let has_other_history =
            matches!(round, Err(BackupError::Diverged(_) | BackupError::ForeignKeys { .. }));
        if has_other_history && self.place.record_accepted_loss(store, now).await? {
            return self.try_round(store, policy, now).await;
        }
        round
    }

    async fn try_round(
        &mut self,
        store: &dyn Store,
        policy: &Policy,
        now: Timestamp,
    ) -> Result<Round, BackupError> {
        let head = store.head().await?;
        let own = self.list(store).await?;
        let timeline = own.timelines.current();
        let mut round = Round::default();
        let encoding = self.place.encoding(store, now).await?;
        if self.has_encrypted != encoding.encryption().is_some() {
            self.has_encrypted = !self.has_encrypted;
            self.key_file = None;
            self.secrets_file = None;
        }
        if !self.has_current_keys(store, head.log_id, now).await? {
            round.old_key_file = self.protect_keys(store, policy, &own.timelines, now).await?;
            let written = self.place.write_key_file(store, now).await?;
            self.key_file = Some(LastWrite::of(written.rows, &written.bytes));
        }
        self.update_secrets(store, timeline, &encoding, now).await?;
        for gap in gaps(&own.segments, head.offset) {
            round.segments += self.write(store, timeline, gap).await?;
        }
        Ok(round)
    }

    /// Replaces runs of small segments by larger segments, and returns how many segments it deleted. A segment is
    /// deleted only after its replacement was read and checked. The segments of earlier timelines stay.
    ///
    /// # Errors
    /// As [`Self::round`].
    pub async fn merge(&mut self, store: &dyn Store) -> Result<usize, BackupError> {
        let mut own = self.list_current_timeline(store).await?;
        let spans = merges(&own.segments);
        for span in &spans {
            self.write(store, own.timelines.current(), *span).await?;
        }
        if !spans.is_empty() {
            own = self.list_current_timeline(store).await?;
        }
        let mut deleted = 0;
        for Cover { segment, covered } in covers(&own.segments) {
            if !covered.is_empty() {
                self.mend(store, segment).await?;
            }
            for redundant in covered {
                self.place.file(&redundant.name).delete().await?;
                deleted += 1;
            }
        }
        Ok(deleted)
    }

    /// Checks one segment, and writes it again if it is damaged. Returns the damage. Successive values of `turn` go
    /// through all segments.
    ///
    /// # Errors
    /// As [`Self::round`].
    pub async fn check_one(
        &mut self,
        store: &dyn Store,
        turn: usize,
    ) -> Result<Option<BackupError>, BackupError> {
        let segments = self.list(store).await?.segments;
        let Some(segment) = turn.checked_rem(segments.len()).and_then(|index| segments.get(index)) else {
            return Ok(None);
        };
        match self.place.read_segment(segment).await {
            // An operator archives old segments on purpose.
            Ok(_) | Err(BackupError::Archived(_)) => Ok(None),
            Err(_) => self.mend(store, segment).await,
        }
    }

    /// Writes the bad segments among these files again, and lets the next round replace the key file and the secrets
    /// file.
    ///
    /// # Errors
    /// As [`Self::round`].
    pub async fn mend_files(&mut self, store: &dyn Store, files: &[BadFile]) -> Result<(), BackupError> {
        self.key_file = None;
        self.secrets_file = None;
        let own = self.list(store).await?;
        let is_bad = |name: &str| files.iter().any(|file| file.name == name);
        for segment in own.segments.iter().filter(|segment| is_bad(&segment.name)) {
            self.mend(store, segment).await?;
        }
        for timeline in own.timelines.all().iter().filter(|timeline| is_bad(&timeline.file_name())) {
            self.place.file(&timeline.file_name()).put(&timeline.write()?).await?;
        }
        Ok(())
    }

    async fn mend(
        &self,
        store: &dyn Store,
        segment: &KeptSegment,
    ) -> Result<Option<BackupError>, BackupError> {
        match self.place.read_segment(segment).await {
            Ok(_) => Ok(None),
            Err(damage) if damage.is_bad_file() => {
                self.write(store, segment.timeline, Span { after: segment.previous(), last: segment.last })
                    .await?;
                self.place.read_segment(segment).await?;
                Ok(Some(damage))
            }
            Err(error) => Err(error),
        }
    }

    async fn list(&mut self, store: &dyn Store) -> Result<OwnSegments, BackupError> {
        let found = self.place.segments_and_timelines(store.head().await?.log_id).await?;
        self.place.require_newest_of(&found, store).await?;
        let timeline = found.timelines.current();
        let mut segments = Vec::new();
        let parts = found.segments_of(timeline);
        // The newest segment is always compared, because a database can lose its last events while a server runs.
        let end = parts.iter().map(|part| part.last).max();
        for SegmentPart { segment, last } in parts {
            // The kept events of a partly abandoned segment are written again, so that the evidence can be removed.
            if last < segment.last {
                continue;
            }
            let is_known = Some(last) != end && self.own_segments.contains(&segment.name);
            if is_known || hash_at(store, last).await?.is_some_and(|hash| segment.ends_with(hash)) {
                segments.push(segment);
            } else if segment.timeline >= timeline {
                return Err(BackupError::Diverged(self.place.file(&segment.name).address()));
            }
        }
        self.own_segments = segments.iter().map(|segment| segment.name.clone()).collect();
        Ok(OwnSegments { timelines: found.timelines, segments })
    }

    async fn list_current_timeline(&mut self, store: &dyn Store) -> Result<OwnSegments, BackupError> {
        let mut own = self.list(store).await?;
        own.segments.retain(|segment| segment.timeline == own.timelines.current());
        Ok(own)
    }

    async fn has_current_keys(
        &self,
        store: &dyn Store,
        log_id: LogId,
        now: Timestamp,
    ) -> Result<bool, BackupError> {
        let Some(last_write) = &self.key_file else { return Ok(false) };
        let content = KeyFile::of_store(store, now, &Encoding::Plain).await?;
        last_write.is_current(&self.place.key_file(log_id), content.rows).await
    }

    /// Fails if replacing the key file would lose a key. A file that the abandoned history wrote before the last
    /// restore is set aside instead, because a replaced server's last write can arrive late. Returns its new address.
    async fn protect_keys(
        &self,
        store: &dyn Store,
        policy: &Policy,
        timelines: &Timelines,
        now: Timestamp,
    ) -> Result<Option<String>, BackupError> {
        let missing = match self.place.keys_missing(store).await {
            Ok(missing) => missing,
            Err(BackupError::Keys { .. }) => return self.place.mend_key_file(store, now).await,
            Err(BackupError::Archived(_)) if has_all_keys(store, policy).await? => {
                return self.place.key_file(store.head().await?.log_id).delete().await.map(|()| None);
            }
            // The wrapping key was lost and replaced. The caller still checks which history has written the file.
            Err(BackupError::OtherWrappingKey(_)) if has_all_keys(store, policy).await? => return Ok(None),
            Err(foreign @ BackupError::ForeignKeys { .. }) => {
                let Some(restore) = timelines.all().last() else { return Err(foreign) };
                let keys = self.place.keys(restore.log_id).await?;
                if !keys.is_some_and(|keys| keys.log_id == restore.log_id && keys.made_at <= restore.made_at)
                {
                    return Err(foreign);
                }
                return self.place.set_key_file_aside(store, now).await.map(Some);
            }
            Err(error) => return Err(error),
        };
        let is_erased = |user: &UserId| policy.user(*user).is_some_and(|user| user.profile.is_none());
        match missing.iter().filter(|user| !is_erased(user)).count() {
            0 => Ok(None),
            users => Err(BackupError::KeysWouldBeLost(users)),
        }
    }

    async fn update_secrets(
        &mut self,
        store: &dyn Store,
        timeline: u32,
        encoding: &Encoding,
        now: Timestamp,
    ) -> Result<(), BackupError> {
        let secrets = Secrets::of_store(store, timeline, now).await?;
        let rows = digest_of_rows(&secrets.write(&Encoding::Plain)?);
        let file = self.place.secrets_file(secrets.log_id);
        if let Some(last_write) = &self.secrets_file
            && last_write.is_current(&file, rows).await?
        {
            return Ok(());
        }
        let content = secrets.write(encoding)?;
        let _lock = file.lock()?;
        self.place.require_current(store).await?;
        file.put_locked(&content).await?;
        self.secrets_file = Some(LastWrite::of(rows, &content));
        Ok(())
    }

    /// Verifies the events of a span, and writes them as segments. Returns the number of segments.
    async fn write(&self, store: &dyn Store, timeline: u32, span: Span) -> Result<usize, BackupError> {
        let mut previous = head_at(store, span.after).await?;
        let mut verifier = Verifier::between_commands(previous);
        let mut pages = Pages::new(store, span.after, span.last);
        let mut events = Vec::new();
        let mut payload_bytes = 0;
        let mut segments = 0;
        while let Some(page) = pages.next().await? {
            for event in page {
                let head = verifier.next(&event).map_err(StoreError::from)?;
                payload_bytes += event.payload.len();
                events.push(event);
                let is_full = events.len() >= FULL_EVENTS || payload_bytes >= FULL_PAYLOAD_BYTES;
                if (is_full || head.offset == span.last) && !verifier.within_command() {
                    let file = write_segment(timeline, previous, &events)?;
                    self.place.file(&file.name).put(&file.bytes).await?;
                    previous = head;
                    events.clear();
                    payload_bytes = 0;
                    segments += 1;
                }
            }
        }
        if previous.offset < span.last {
            return Err(damaged(verifier.head().offset.plus(1).unwrap_or(Offset::MAX), FaultKind::Missing));
        }
        Ok(segments)
    }
}

/// Whether the store has the key of every user, so that no key file can have a key that it lacks.
async fn has_all_keys(store: &dyn Store, policy: &Policy) -> Result<bool, BackupError> {
    let named: Vec<UserId> =
        policy.users().filter(|user| user.profile.is_some()).map(|user| user.id).collect();
    for users in named.chunks(charter_store::SECRET_WRITES_MAX) {
        if store.user_keys(users).await?.len() < users.len() {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn head_at(store: &dyn Store, offset: Offset) -> Result<Head, BackupError> {
    let log_id = store.head().await?.log_id;
    let Some(before) = offset.get().checked_sub(1).and_then(Offset::new) else {
        return Ok(chain::empty(log_id));
    };
    let event = store.read(before, 1).await?.pop().ok_or_else(|| damaged(offset, FaultKind::Missing))?;
    Ok(Head { log_id, offset, hash: event.hash, recorded_at: event.recorded_at })
}
