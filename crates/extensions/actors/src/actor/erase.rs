//! Deletes an actor's state, unless another node may have it in memory.

use super::record::{BUCKET_TIMEOUT, Record};
use crate::{
    cluster::members::Members,
    event::{Address, SocketId},
    sync::within,
};
use charter_deploy_bucket::{App, Error, NodeId};
use std::collections::BTreeSet;

pub(crate) enum Erasure {
    Done { sockets: BTreeSet<SocketId> },
    NeverExisted,
    OwnedBy(NodeId),
}

/// `own` is the lease of the caller, who must have dropped the actor from memory.
pub(crate) async fn erase(
    app: &App,
    members: &Members,
    address: &Address,
    own: Option<NodeId>,
) -> Result<Erasure, Error> {
    within(BUCKET_TIMEOUT, async {
        let record = Record::read(app, address).await?;
        if !record.is_stored() {
            return Ok(Erasure::NeverExisted);
        }
        if let Some(owner) = &record.state().owner
            && Some(owner) != own.as_ref()
            && members.find(owner).await?.is_some()
        {
            return Ok(Erasure::OwnedBy(owner.clone()));
        }
        let sockets = record.state().sockets.clone();
        record.erase().await?;
        Ok(Erasure::Done { sockets })
    })
    .await
}
