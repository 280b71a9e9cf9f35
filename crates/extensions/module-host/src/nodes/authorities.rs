//! The certificate authority that signs, and the TLS that also serves nodes of the authorities that it has replaced.

use charter_agent_protocol::Authority;
use charter_control::{ControlPlane, InstallationKey};
use charter_events::KeyPurpose;
use std::{io, sync::Arc};
use tokio::sync::Mutex;
use tokio_rustls::TlsAcceptor;

/// What is made of the keys that count at one time.
pub(crate) struct Authorities {
    generations: Vec<u32>,
    pub(crate) current: Authority,
    pub(crate) tls: TlsAcceptor,
}

#[derive(Default)]
pub(crate) struct AuthorityCache(Mutex<Option<Arc<Authorities>>>);

impl AuthorityCache {
    /// Returns the authorities of now. They are made again after a rotation, and when an overlap has ended.
    pub(crate) async fn get(&self, control: &ControlPlane) -> io::Result<Arc<Authorities>> {
        let ring = control.keys().current().await.map_err(io::Error::other)?;
        let history = ring.of(KeyPurpose::AgentAuthority);
        let accepted: Vec<&InstallationKey> = history.accepted(control.now()).collect();
        let generations: Vec<u32> = accepted.iter().map(|key| key.generation).collect();
        let mut cached = self.0.lock().await;
        if let Some(same) = cached.as_ref().filter(|cached| cached.generations == generations) {
            return Ok(Arc::clone(same));
        }
        let current = authority_of(&history.current)?;
        let replaced = accepted.into_iter().skip(1).map(authority_of).collect::<io::Result<Vec<_>>>()?;
        let tls = current.acceptor_replacing(&replaced)?;
        Ok(Arc::clone(cached.insert(Arc::new(Authorities { generations, current, tls }))))
    }
}

fn authority_of(key: &InstallationKey) -> io::Result<Authority> {
    Authority::from_seed(key.secret().map_err(io::Error::other)?.expose())
}
