//! Elects one of the connectors, by a Lease. Two leaders would only repeat reports, and with none no escalation would
//! begin or be revoked. So a connector also leads if the Lease is free and the cluster refuses to write it.

use super::{failures::Failures, metrics};
use crate::{
    cluster::{Cluster, has_code},
    names::{CONNECTOR, NAMESPACE},
    objects::annotation,
    program::describe,
};
use k8s_openapi::{
    api::coordination::v1::{Lease, LeaseSpec},
    apimachinery::pkg::apis::meta::v1::MicroTime,
    jiff::Timestamp,
};
use kube::{
    Api,
    api::{ObjectMeta, PostParams},
};
use std::{
    cell::Cell,
    net::SocketAddr,
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// The leader does not reach Charter, so a connector that does takes over.
const CUT_OFF: &str = "charter/cut-off";
const RENEW_EVERY: Duration = Duration::from_secs(1);
/// The plug-in waits longer than this for its binding.
const SILENCE_SECONDS_MAX: u8 = 8;

pub(super) struct Election {
    leases: Api<Lease>,
    identity: String,
    /// A leader's silence is measured here, so no clock has to be right.
    seen_version: Option<String>,
    seen_at: Instant,
}

impl Election {
    /// Only one process of a host listens on an address. So a restarted connector knows its Lease, and leads at once.
    pub(super) fn new(cluster: &Cluster, address: SocketAddr) -> Self {
        let host = std::fs::read_to_string("/proc/sys/kernel/hostname");
        let host = host.unwrap_or_else(|_| uuid::Uuid::new_v4().to_string());
        Self {
            leases: Api::namespaced(cluster.0.clone(), NAMESPACE),
            identity: format!("{}/{address}", host.trim()),
            seen_version: None,
            seen_at: Instant::now(),
        }
    }

    pub(super) async fn run(&mut self, leads: &watch::Sender<bool>, reaches_charter: &Cell<Option<bool>>) {
        let mut log = Failures::default();
        loop {
            let mut is_leader = *leads.borrow();
            let error = self.stand(&mut is_leader, reaches_charter.get()).await.err();
            log.replace(
                error.into_iter().map(|error| ("the Lease".to_owned(), describe(&error.into()))).collect(),
            );
            metrics::set_leader(is_leader);
            if leads.send_replace(is_leader) != is_leader {
                tracing::info!(is_leader, "the leadership has changed");
            }
            tokio::time::sleep(RENEW_EVERY).await;
        }
    }

    /// While the cluster does not answer, `is_leader` stays as it is.
    async fn stand(&mut self, is_leader: &mut bool, reaches_charter: Option<bool>) -> kube::Result<()> {
        let mut lease = self.read_or_create().await?;
        if lease.metadata.resource_version != self.seen_version {
            self.seen_version.clone_from(&lease.metadata.resource_version);
            self.seen_at = Instant::now();
        }
        let is_silent = self.seen_at.elapsed().as_secs() >= SILENCE_SECONDS_MAX.into();
        let is_better = reaches_charter == Some(true) && annotation(&lease.metadata, CUT_OFF) == Some(true);
        *is_leader = is_silent || is_better || holder(&lease).is_none_or(|holder| holder == self.identity);
        if !*is_leader {
            return Ok(());
        }
        let is_cut_off = reaches_charter == Some(false);
        lease.metadata.annotations.get_or_insert_default().insert(CUT_OFF.to_owned(), is_cut_off.to_string());
        lease.spec = Some(LeaseSpec {
            holder_identity: Some(self.identity.clone()),
            lease_duration_seconds: Some(SILENCE_SECONDS_MAX.into()),
            renew_time: Some(MicroTime(Timestamp::now())),
            ..LeaseSpec::default()
        });
        match self.leases.replace(CONNECTOR, &PostParams::default(), &lease).await {
            Err(error) if has_code(&error, 409) => {
                *is_leader = false;
                Ok(())
            }
            written => written.map(drop),
        }
    }

    /// Argo CD applies no Leases by default.
    async fn read_or_create(&self) -> kube::Result<Lease> {
        if let Some(lease) = self.leases.get_opt(CONNECTOR).await? {
            return Ok(lease);
        }
        let metadata = ObjectMeta { name: Some(CONNECTOR.to_owned()), ..ObjectMeta::default() };
        self.leases.create(&PostParams::default(), &Lease { metadata, spec: None }).await
    }

    /// Lets the next connector lead at once.
    pub(super) async fn resign(&self) -> kube::Result<()> {
        let lease = self.leases.get(CONNECTOR).await?;
        if holder(&lease) == Some(&self.identity) {
            self.leases.replace(CONNECTOR, &PostParams::default(), &Lease { spec: None, ..lease }).await?;
        }
        Ok(())
    }
}

fn holder(lease: &Lease) -> Option<&str> {
    lease.spec.as_ref()?.holder_identity.as_deref()
}
