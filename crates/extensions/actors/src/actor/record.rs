//! An actor's record in the bucket: who owns it, and all of its state but the snapshot of its database.
//!
//! Every write is conditioned on the one before. Owner and state are one object, so a node that has lost an actor can't
//! store anything for it, whatever it believes. The record is a line of JSON, followed by the changed pages.

use crate::{
    alarm_markers,
    cluster::lease::random_bytes,
    event::{Address, AlarmId, SocketId},
    image::{DATABASE_BYTES_MAX, Image, PAGE_BYTES},
};
use bytes::Bytes;
use charter_deploy_bucket::{ActorName, App, Digest, Error, NodeId, Revision};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, time::Duration};

pub(super) const BUCKET_TIMEOUT: Duration = Duration::from_secs(20);
const FORMAT: u32 = 1;
const RECORD_BYTES_MAX: usize = 2 << 20;

/// What events change, besides the database.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct State {
    pub(super) owner: Option<NodeId>,
    /// The highest sequence that the actor has run. A node with a lower one must not run it.
    pub(super) sequence: u64,
    /// The component whose `on-init` ran last. The actor exists once there is one.
    pub(super) initialized_by: Option<Digest>,
    pub(super) alarm: Option<AlarmId>,
    pub(super) alarm_failures: u32,
    pub(super) sockets: BTreeSet<SocketId>,
    /// Sockets that were found closed, and whose `on-socket-close` has not run yet.
    pub(super) lost_sockets: BTreeSet<SocketId>,
}

impl State {
    pub(super) fn forget(&mut self, socket: &SocketId) {
        self.sockets.remove(socket);
        self.lost_sockets.remove(socket);
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct Header {
    format: u32,
    /// For people. An actor that does not exist has the digest of its name here, so a deletion leaves no name.
    name: ActorName,
    /// Counts the writes, so that no two have the same content.
    write: u64,
    state: State,
    snapshot: Option<Snapshot>,
    page_count: usize,
    changed_pages: Vec<usize>,
    changed_pages_digest: Digest,
}

#[derive(Clone, Serialize, Deserialize)]
struct Snapshot {
    /// `WRITE-RANDOM`: a write that was given up may still land, and must not replace another one.
    name: String,
    digest: Digest,
}

pub(super) struct Record {
    app: App,
    address: Address,
    header: Header,
    revision: Option<Revision>,
    /// Its snapshot is empty until [`Record::load_snapshot`].
    pub(super) image: Image,
}

impl Record {
    /// Reads the record. For an actor without one it returns an empty record, and writes nothing.
    pub(super) async fn read(app: &App, address: &Address) -> Result<Self, Error> {
        let header = Header {
            format: FORMAT,
            name: address.name.clone(),
            write: 0,
            state: State::default(),
            snapshot: None,
            page_count: 0,
            changed_pages: Vec::new(),
            changed_pages_digest: Digest::of(&[]),
        };
        let mut record = Self {
            app: app.clone(),
            address: address.clone(),
            header,
            revision: None,
            image: Image::default(),
        };
        let key = record.key("record");
        if let Some(object) = app.bucket().get(&key, RECORD_BYTES_MAX).await? {
            (record.header, record.image) =
                parse(object.bytes).map_err(|error| Error::damaged(&key, error))?;
            record.revision = Some(object.revision);
        }
        Ok(record)
    }

    fn key(&self, rest: &str) -> String {
        format!("actors/{}/{}/{}/{rest}", self.app.name(), self.address.class, self.address.name_digest())
    }

    pub(super) fn state(&self) -> &State {
        &self.header.state
    }

    pub(super) fn next_write(&self) -> u64 {
        self.header.write + 1
    }

    pub(super) async fn load_snapshot(&mut self) -> Result<(), Error> {
        let Some(snapshot) = &self.header.snapshot else { return Ok(()) };
        let key = self.key(&format!("snapshots/{}", snapshot.name));
        let object = self.app.bucket().get(&key, DATABASE_BYTES_MAX).await?;
        let object = object.filter(|object| Digest::of(&object.bytes) == snapshot.digest);
        self.image.snapshot = object.ok_or_else(|| Error::damaged(&key, "it is missing or changed"))?.bytes;
        Ok(())
    }

    pub(super) fn is_stored(&self) -> bool {
        self.revision.is_some()
    }

    /// Deletes all state. An empty record stays: a bucket deletes without a condition, and so could hit a new actor.
    pub(super) async fn erase(mut self) -> Result<(), Error> {
        let alarm = self.header.state.alarm.take();
        self.header.snapshot = None;
        let empty = State { sequence: self.state().sequence, ..State::default() };
        self.write(empty, Some(Image::default())).await?;
        clean_up(&self.app, &self.address, alarm, Some((self.key("snapshots"), self.next_write()))).await?;
        alarm_markers::delete_before(&self.app, &self.address, self.next_write()).await
    }

    /// Stores a state, and a new image if there is one. After any failure but [`Error::Throttled`], the record has to
    /// be read again. Returns how many bytes it uploaded.
    pub(super) async fn write(&mut self, state: State, image: Option<Image>) -> Result<usize, Error> {
        let write = self.next_write();
        let bucket = self.app.bucket();
        let mut image = image.unwrap_or_else(|| self.image.clone());
        let mut snapshot = self.header.snapshot.clone();
        let has_new_snapshot = std::mem::take(&mut image.is_snapshot_new);
        if has_new_snapshot {
            let random = random_bytes::<8>().map_err(|error| Error::Unavailable(error.to_string()))?;
            let name = format!("{write:020}-{}", hex::encode(random));
            bucket.put(&self.key(&format!("snapshots/{name}")), image.snapshot.clone()).await?;
            snapshot = Some(Snapshot { name, digest: Digest::of(&image.snapshot) });
        }
        let old_alarm = self.state().alarm.filter(|old| state.alarm != Some(*old));
        if let Some(alarm) = state.alarm.filter(|new| self.state().alarm != Some(*new)) {
            alarm_markers::write(&self.app, &self.address, alarm).await?;
        }
        let pages = image.pages.values().map(AsRef::as_ref).collect::<Vec<&[u8]>>().concat();
        let name = match state.initialized_by {
            Some(_) => self.address.name.clone(),
            None => self.address.name_digest().as_str().parse()?,
        };
        let header = Header {
            format: FORMAT,
            name,
            write,
            state,
            snapshot,
            page_count: image.page_count,
            changed_pages: image.pages.keys().copied().collect(),
            changed_pages_digest: Digest::of(&pages),
        };
        let line = serde_json::to_vec(&header).map_err(|error| Error::Invalid(error.to_string()))?;
        let bytes: Bytes = [&line[..], b"\n", &pages].concat().into();
        let uploaded_bytes = bytes.len() + if has_new_snapshot { image.snapshot.len() } else { 0 };
        self.revision = Some(bucket.replace(&self.key("record"), self.revision.as_ref(), bytes).await?);
        (self.header, self.image) = (header, image);
        if has_new_snapshot || old_alarm.is_some() {
            let app = self.app.clone();
            let address = self.address.clone();
            let snapshots = has_new_snapshot.then(|| (self.key("snapshots"), write));
            tokio::spawn(async move {
                if let Err(error) = clean_up(&app, &address, old_alarm, snapshots).await {
                    tracing::warn!(actor = %address, "an old object stays until the next clean-up: {error}");
                }
            });
        }
        Ok(uploaded_bytes)
    }
}

/// Deletes only snapshots of earlier writes: a later owner may have uploaded one that its record does not name yet.
async fn clean_up(
    app: &App,
    actor: &Address,
    alarm: Option<AlarmId>,
    snapshots: Option<(String, u64)>,
) -> Result<(), Error> {
    if let Some(alarm) = alarm {
        alarm_markers::delete(app, actor, alarm).await?;
    }
    if let Some((prefix, write)) = snapshots {
        for entry in app.bucket().list_before(&prefix, &format!("{write:020}")).await? {
            app.bucket().delete(&format!("{prefix}/{}", entry.name)).await?;
        }
    }
    Ok(())
}

fn parse(mut bytes: Bytes) -> anyhow::Result<(Header, Image)> {
    let line = bytes.split_to(bytes.iter().position(|byte| *byte == b'\n').map_or(0, |end| end + 1));
    let header: Header = serde_json::from_slice(&line)?;
    anyhow::ensure!(header.format == FORMAT, "a newer node wrote it, in format {}", header.format);
    let is_whole = bytes.len() == header.changed_pages.len() * PAGE_BYTES
        && header.page_count <= DATABASE_BYTES_MAX / PAGE_BYTES
        && Digest::of(&bytes) == header.changed_pages_digest;
    anyhow::ensure!(is_whole, "its pages are not the ones that it lists");
    let pages = header.changed_pages.iter().map(|index| (*index, bytes.split_to(PAGE_BYTES))).collect();
    let image = Image { page_count: header.page_count, pages, ..Image::default() };
    Ok((header, image))
}
