//! What the servers of one host use, and for whom: ports, running games and bytes. Whatever takes more claims it here
//! first, under one short lock, so that tasks of several servers can't together exceed a limit.

use super::files::{self, write_atomically};
use crate::settings::{HostSettings, if_found};
use charter_module_sdk::{Error, Result};
use std::{
    collections::HashMap,
    fs, io,
    net::UdpSocket,
    path::PathBuf,
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

const MIB: u64 = 1024 * 1024;
/// A running game writes without asking, so its folder is measured again.
const MEASURE_EVERY: Duration = Duration::from_secs(10);

/// Why a running game has to stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shortage {
    /// Half of the disk's reserve is used up.
    Disk,
    /// Its owner has a tenth more than their quota.
    Quota,
}

#[derive(Clone, Copy)]
struct Measurement {
    bytes: u64,
    taken_at: Instant,
}

#[derive(Default)]
struct Usage {
    /// The pseudonym of a user, or the id of a server with its own quota. Servers of earlier builds have none.
    owner: Option<String>,
    measurement: Option<Measurement>,
    /// What a task is writing now.
    claimed_bytes: u64,
    /// Whether its game runs, is starting, or will be started again.
    is_on: bool,
    port: Option<u16>,
}

impl Usage {
    fn bytes(&self) -> u64 {
        self.measurement.map_or(0, |it| it.bytes).saturating_add(self.claimed_bytes)
    }
}

/// The usage of each server, by its id.
#[derive(Default)]
struct Ledger(HashMap<String, Usage>);

impl Ledger {
    fn server(&mut self, id: &str) -> &mut Usage {
        self.0.entry(id.to_owned()).or_default()
    }

    fn owner_of(&mut self, id: &str) -> String {
        self.server(id).owner.clone().unwrap_or_else(|| id.to_owned())
    }

    /// Returns a server, and all that count for an owner.
    fn together(&self, id: &str, owner: &str) -> impl Iterator<Item = (&String, &Usage)> {
        self.0.iter().filter(move |(other, usage)| *other == id || usage.owner.as_deref() == Some(owner))
    }

    fn bytes(&self, id: &str, owner: &str) -> u64 {
        self.together(id, owner).map(|(_, usage)| usage.bytes()).fold(0, u64::saturating_add)
    }

    fn require_bytes(&self, id: &str, owner: &str, more: u64, host: &HostSettings) -> Result {
        let needed = self.bytes(id, owner).saturating_add(more);
        if needed <= u64::from(host.mib_per_owner) * MIB {
            return Ok(());
        }
        Err(quota_exceeded(format!(
            "one owner's servers may take {} MiB on this node, and would take {}: delete backups, files or servers",
            host.mib_per_owner,
            needed.div_ceil(MIB)
        )))
    }

    fn require_game(&self, id: &str, owner: &str, host: &HostSettings) -> Result {
        let others = self.together(id, owner).filter(|(other, usage)| *other != id && usage.is_on).count();
        if others < host.games_per_owner() {
            return Ok(());
        }
        Err(quota_exceeded(format!(
            "one owner may have {} of this node's games running: stop one first",
            host.games_per_owner()
        )))
    }
}

pub(crate) struct Quotas {
    data_folder: PathBuf,
    ledger: Mutex<Ledger>,
}

impl Quotas {
    pub(crate) fn open(data_folder: PathBuf) -> io::Result<Self> {
        let owners = data_folder.join("owners");
        let mut ledger = Ledger::default();
        for id in files::ids_in(&owners)? {
            ledger.server(&id).owner = Some(fs::read_to_string(owners.join(&id))?);
        }
        Ok(Self { data_folder, ledger: ledger.into() })
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn has_owner(&self, id: &str) -> bool {
        self.ledger().server(id).owner.is_some()
    }

    /// Makes a server count for an owner. What it uses must fit into their quota, or two users could pass servers on
    /// without end.
    pub(crate) async fn assign(&self, id: &str, owner: &str, host: &HostSettings) -> Result {
        self.measure_unknown(id, owner).await?;
        let mut ledger = self.ledger();
        if owner != id && ledger.server(id).bytes() > 0 {
            ledger.require_bytes(id, owner, 0, host)?;
        }
        if owner != id && ledger.server(id).is_on {
            ledger.require_game(id, owner, host)?;
        }
        write_atomically(&self.data_folder.join("owners").join(id), owner.as_bytes())?;
        ledger.server(id).owner = Some(owner.to_owned());
        Ok(())
    }

    /// Forgets a server whose files are gone.
    pub(crate) fn forget(&self, id: &str) -> io::Result<()> {
        if_found(fs::remove_file(self.data_folder.join("owners").join(id)))?;
        self.ledger().0.remove(id);
        Ok(())
    }

    /// Claims room on the disk and in the owner's quota, until the next [`Quotas::measure`].
    pub(crate) async fn claim_bytes(&self, id: &str, bytes: u64, host: &HostSettings) -> Result {
        let owner = self.ledger().owner_of(id);
        self.measure_unknown(id, &owner).await?;
        let mut ledger = self.ledger();
        let claimed = ledger.0.values().map(|usage| usage.claimed_bytes).fold(bytes, u64::saturating_add);
        if self.free_bytes()?.saturating_sub(claimed) < reserve(host) {
            let detail =
                format!("the disk of this node has no room beyond its reserve of {} MiB", host.reserve_mib);
            return Err(Error::refused(409, "no_space", detail));
        }
        ledger.require_bytes(id, &owner, bytes, host)?;
        ledger.server(id).claimed_bytes = bytes;
        Ok(())
    }

    /// Claims one of the owner's games, until the next [`Quotas::note_game`].
    pub(crate) fn claim_game(&self, id: &str, host: &HostSettings) -> Result {
        let mut ledger = self.ledger();
        let owner = ledger.owner_of(id);
        ledger.require_game(id, &owner, host)?;
        ledger.server(id).is_on = true;
        Ok(())
    }

    /// Claims a port, until the next [`Quotas::note_game`]. So no other start has to wait until the game has bound it.
    pub(crate) fn claim_port(&self, id: &str, preferred: Option<u16>, host: &HostSettings) -> Result<u16> {
        let mut ledger = self.ledger();
        ledger.server(id).port = None;
        let is_claimed = |port: u16| ledger.0.values().any(|usage| usage.port == Some(port));
        let range = host.first_port..=host.last_port;
        let mut ports = preferred.filter(|port| range.contains(port)).into_iter().chain(range);
        let port = ports.find(|port| !is_claimed(*port) && UdpSocket::bind((host.address, *port)).is_ok());
        ledger.server(id).port = port;
        port.ok_or_else(|| Error::refused(409, "no_port", "the host has no free port for another game"))
    }

    /// Replaces the claims of a game by what came of them.
    pub(crate) fn note_game(&self, id: &str, is_on: bool, port: Option<u16>) {
        let mut ledger = self.ledger();
        let usage = ledger.server(id);
        usage.is_on = is_on;
        usage.port = port;
    }

    /// Replaces the claim of bytes by what the server's folder holds. No task may be writing to it.
    pub(crate) async fn measure(&self, id: &str) -> io::Result<()> {
        let measurement = self.measurement(id).await?;
        let mut ledger = self.ledger();
        let usage = ledger.server(id);
        usage.measurement = Some(measurement);
        usage.claimed_bytes = 0;
        Ok(())
    }

    /// Whether a server has a game that may have written much since it was measured.
    pub(crate) fn is_measurement_due(&self, id: &str) -> bool {
        let mut ledger = self.ledger();
        let usage = ledger.server(id);
        usage.port.is_some() && usage.measurement.is_none_or(|last| last.taken_at.elapsed() >= MEASURE_EVERY)
    }

    pub(crate) fn has_reserve(&self, host: &HostSettings) -> io::Result<bool> {
        Ok(self.free_bytes()? >= reserve(host))
    }

    /// Games stop later than other writes do, so that the last upload that fits stops none of them.
    pub(crate) async fn shortage(&self, id: &str, host: &HostSettings) -> io::Result<Option<Shortage>> {
        if self.free_bytes()? < reserve(host) / 2 {
            return Ok(Some(Shortage::Disk));
        }
        // An upgrade must not stop the large worlds of earlier builds.
        let Some(owner) = self.ledger().server(id).owner.clone() else { return Ok(None) };
        self.measure_unknown(id, &owner).await?;
        let quota = u64::from(host.mib_per_owner) * MIB;
        Ok((self.ledger().bytes(id, &owner) > quota + quota / 10).then_some(Shortage::Quota))
    }

    /// A server is first measured when its size matters, so that a start of the runtime reads no world.
    async fn measure_unknown(&self, id: &str, owner: &str) -> io::Result<()> {
        let unknown: Vec<String> = {
            let mut ledger = self.ledger();
            ledger.server(id);
            let unknown = ledger.together(id, owner).filter(|(_, usage)| usage.measurement.is_none());
            unknown.map(|(id, _)| id.clone()).collect()
        };
        for id in unknown {
            let measurement = self.measurement(&id).await?;
            self.ledger().server(&id).measurement.get_or_insert(measurement);
        }
        Ok(())
    }

    async fn measurement(&self, id: &str) -> io::Result<Measurement> {
        let bytes = files::size_of(self.data_folder.join("servers").join(id)).await?;
        Ok(Measurement { bytes, taken_at: Instant::now() })
    }

    fn free_bytes(&self) -> io::Result<u64> {
        let disk = rustix::fs::statvfs(&self.data_folder)?;
        Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
    }
}

fn reserve(host: &HostSettings) -> u64 {
    u64::from(host.reserve_mib) * MIB
}

fn quota_exceeded(detail: String) -> Error {
    Error::refused(409, "quota_exceeded", detail)
}
