//! One event of one actor: it takes a version once, is admitted by that version's rule, and runs that version's code.

use super::{
    erase::{Erasure, erase},
    record::{BUCKET_TIMEOUT, Record, State},
    resident::{Admitted, Resident, Staged, forget_closed_sockets},
    writer::{Receipt, Writer},
};
use crate::{
    bindings::{Caller, types},
    event::{Address, Dispatch, Event, Handled, Kind, Output, Refusal, Reply, Source},
    faults::{Mutant, Point},
    node_state::NodeState,
    sync::within,
    version::{ActorClass, RunningVersion},
};
use axum::extract::ws::close_code;
use charter_deploy_bucket::{Admission, Error};
use std::sync::Arc;

pub(super) struct Actor {
    pub(super) node_state: Arc<NodeState>,
    pub(super) dispatch: Dispatch,
    pub(super) address: Address,
    pub(super) resident: Option<Resident>,
}

/// What an event needs of its actor.
#[derive(Clone, Copy)]
struct Needs {
    must_exist: bool,
    /// The lowest sequence of the nodes that have the event.
    sequence: u64,
}

/// How an attempt to claim an actor ends, if the bucket answers.
enum Claim {
    Owned(Arc<Writer>),
    Declined(Handled),
}

/// What came of an event, provided that it gets stored. The actor goes on with its next event meanwhile.
pub(super) struct Unconfirmed {
    handled: Handled,
    receipt: Receipt,
}

impl Unconfirmed {
    pub(super) async fn confirmed(self) -> Handled {
        match (self.receipt.wait().await, self.handled) {
            (Err(refusal), Handled::Replied(reply)) => {
                Handled::Replied(Reply { outcome: Err(refusal), ..reply })
            }
            (_, handled) => handled,
        }
    }
}

impl From<Handled> for Unconfirmed {
    fn from(handled: Handled) -> Self {
        Self { handled, receipt: Receipt::ready(Ok(())) }
    }
}

impl Actor {
    /// Returns the next event that the actor's state calls for, and its time.
    pub(super) fn next_own_event(&self) -> Option<(u64, Kind)> {
        self.resident.as_ref()?.writer.read(|draft| {
            let close = draft.state.lost_sockets.first().map(|socket| (0, Kind::SocketClose(socket.clone())));
            close.or(draft.state.alarm.map(|alarm| (alarm.at, Kind::Alarm(alarm))))
        })
    }

    pub(super) fn pending_write(&self) -> Option<Receipt> {
        self.resident.as_ref().map(|resident| resident.writer.latest()).filter(Receipt::is_pending)
    }

    /// Takes back what a failed write has left in memory.
    pub(super) fn recover(&mut self) {
        self.resident = self.resident.take().and_then(Resident::recovered);
    }

    /// Waits until nothing is being written. A new claim would make such a write fail.
    pub(super) async fn settle(&mut self) {
        let Some(writer) = self.resident.as_ref().map(|resident| Arc::clone(&resident.writer)) else {
            return;
        };
        if writer.settle().await.is_err() {
            self.recover();
        }
    }

    pub(super) async fn unload(&mut self) {
        self.settle().await;
        self.resident = None;
    }

    /// `forwarded_at` is the sequence of the node that has forwarded the event, if one has.
    pub(super) async fn handle(&mut self, event: &Event, forwarded_at: Option<u64>) -> Unconfirmed {
        if matches!(event.kind, Kind::Delete) {
            return self.delete().await.into();
        }
        if self.resident.as_ref().is_some_and(|resident| resident.writer.is_full()) {
            self.settle().await;
        }
        let Some(version) = self.node_state.version_watcher.take() else { return Handled::Behind(0).into() };
        if forwarded_at.is_some_and(|theirs| theirs > version.current.sequence) {
            // The client must not get an older rule than their own node has, so that node gets the actor.
            let released = self.release().await;
            return released
                .map_or_else(|error| self.unavailable(&error), |()| Handled::Elsewhere(None))
                .into();
        }
        let decided_by = Some((version.current.version.clone(), version.current.sequence));
        match self.admit_and_run(&version, event, forwarded_at).await {
            Ok(Staged { response, receipt }) => Unconfirmed {
                handled: Handled::Replied(Reply { outcome: Ok(response), decided_by }),
                receipt,
            },
            Err(Handled::Replied(reply)) => Handled::Replied(Reply { decided_by, ..reply }).into(),
            Err(not_here) => not_here.into(),
        }
    }

    async fn delete(&mut self) -> Handled {
        self.unload().await;
        let node_state = &self.node_state;
        let sockets = match erase(&node_state.app, &node_state.members, &self.address, node_state.lease.id())
            .await
        {
            Ok(Erasure::Done { sockets }) => sockets,
            Ok(Erasure::NeverExisted) => return Refusal::NoSuchActor.into(),
            Ok(Erasure::OwnedBy(owner)) => return Handled::Elsewhere(Some(owner)),
            Err(error) => {
                tracing::warn!(actor = %self.address, "the deletion of the actor was not completed: {error}");
                return Refusal::OutcomeUnknown.into();
            }
        };
        tracing::info!(actor = %self.address, "the actor was deleted");
        let close = |socket| (socket, Output::Close(close_code::AWAY, "the actor was deleted".into()));
        node_state.deliver(sockets.into_iter().map(close).collect()).await;
        Handled::Replied(Reply { outcome: Ok(None), decided_by: None })
    }

    async fn admit_and_run(
        &mut self,
        version: &RunningVersion,
        event: &Event,
        forwarded_at: Option<u64>,
    ) -> Result<Staged, Handled> {
        let node_state = Arc::clone(&self.node_state);
        let dispatch = Arc::clone(&self.dispatch);
        let class = version.classes.get(&event.to.class).ok_or(Refusal::NoSuchClass)?;
        let (caller, must_exist) = admit(&node_state, class, event).await?;
        let sequence = version.current.sequence;
        let (mut resident, is_new) =
            self.own(Needs { must_exist, sequence: forwarded_at.unwrap_or(sequence) }).await?;
        node_state.faults.pass(Point::Open).await;
        let mutated = node_state
            .faults
            .has(Mutant::TakeClassAgain)
            .then(|| node_state.version_watcher.take())
            .flatten();
        let class =
            mutated.as_ref().and_then(|version| version.classes.get(&event.to.class)).unwrap_or(class);
        let callers = match &event.source {
            Source::Inside { callers } => callers.as_slice(),
            Source::Outside { .. } => &[],
        };
        let admitted = Admitted {
            node_state: &node_state,
            dispatch: &dispatch,
            address: &event.to,
            class,
            sequence,
            callers,
        };
        if is_new {
            forget_closed_sockets(&resident.writer).await?;
        }
        let outcome = resident.run(&admitted, caller, event.kind.clone()).await;
        if !matches!(outcome, Err(Refusal::OutcomeUnknown)) {
            self.resident = Some(resident);
        }
        Ok(outcome?)
    }

    /// Returns the actor if this node owns it or can claim it, and whether it was just read.
    async fn own(&mut self, needs: Needs) -> Result<(Resident, bool), Handled> {
        let lease = self.node_state.lease.id();
        self.recover();
        self.resident
            .take_if(|resident| lease.is_none() || resident.writer.read(|draft| draft.state.owner != lease));
        self.resident
            .iter()
            .try_for_each(|resident| resident.writer.read(|draft| needs.check(&draft.state)))?;
        if let Some(resident) = self.resident.take() {
            return Ok((resident, false));
        }
        let own = lease.ok_or(Refusal::Unavailable)?;
        self.node_state.faults.pass(Point::Existence).await;
        let node_state = &self.node_state;
        let address = &self.address;
        let claim = async {
            let mut record = Record::read(&node_state.app, address).await?;
            if let Err(refused) = needs.check(record.state()) {
                return Ok(Claim::Declined(refused));
            }
            if let Some(owner) = record.state().owner.as_ref().filter(|owner| **owner != own)
                && node_state.members.find(owner).await?.is_some()
            {
                return Ok(Claim::Declined(Handled::Elsewhere(Some(owner.clone()))));
            }
            // This also happens if the node is the owner: it fences a write of its own that it gave up waiting for.
            record.write(State { owner: Some(own), ..record.state().clone() }, None).await?;
            record.load_snapshot().await?;
            Ok(Claim::Owned(Writer::new(Arc::clone(node_state), address.clone(), record)))
        };
        match within(BUCKET_TIMEOUT, claim).await {
            Ok(Claim::Owned(writer)) => Ok((Resident::new(writer), true)),
            Ok(Claim::Declined(handled)) => Err(handled),
            Err(Error::Conflict) => Err(Handled::Elsewhere(None)),
            Err(error) => Err(self.unavailable(&error)),
        }
    }

    async fn release(&mut self) -> Result<(), Error> {
        self.unload().await;
        let node_state = &self.node_state;
        let address = &self.address;
        within(BUCKET_TIMEOUT, async {
            let mut record = Record::read(&node_state.app, address).await?;
            if record.state().owner.is_some() && record.state().owner == node_state.lease.id() {
                record.write(State { owner: None, ..record.state().clone() }, None).await?;
            }
            Ok(())
        })
        .await
    }

    fn unavailable(&self, error: &Error) -> Handled {
        tracing::warn!(actor = %self.address, "the actor's state can't be used: {error}");
        Refusal::Unavailable.into()
    }
}

impl Needs {
    fn check(self, state: &State) -> Result<(), Handled> {
        if self.must_exist && state.initialized_by.is_none() {
            return Err(Refusal::NoSuchActor.into());
        }
        if state.sequence > self.sequence { Err(Handled::Behind(state.sequence)) } else { Ok(()) }
    }
}

/// Applies the rule of the class. Returns the caller, and whether the actor has to exist already.
async fn admit(node_state: &NodeState, class: &ActorClass, event: &Event) -> Result<(Caller, bool), Refusal> {
    let credential = match &event.source {
        Source::Outside { credential } => credential.as_deref(),
        Source::Inside { callers } => {
            let actor = |from: &Address| types::Address {
                class: from.class.to_string(),
                name: from.name.to_string(),
            };
            return Ok((callers.last().map(actor).map_or(Caller::Anonymous, Caller::Actor), false));
        }
    };
    match class.access.admission(&event.to.name) {
        _ if node_state.faults.has(Mutant::IngressDecides) => Ok((Caller::Anonymous, false)),
        Admission::Always => Ok((Caller::Anonymous, false)),
        Admission::IfActorExists => Ok((Caller::Anonymous, true)),
        Admission::IfPermitted(permission) => Ok((
            Caller::User(node_state.permissions.require(permission, &event.to, credential).await?),
            false,
        )),
        Admission::Never => Err(Refusal::InternalClass),
    }
}
