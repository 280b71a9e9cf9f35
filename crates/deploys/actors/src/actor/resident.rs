//! An actor that this node owns and has in memory. It runs a handler, stores what that did, and only then lets anything
//! leave.

use super::record::{Record, State};
use crate::{
    alarm_markers,
    bindings::{Caller, Response},
    event::{Address, AlarmId, Dispatch, Kind, Output, Refusal, SocketId, now},
    faults::Mutant,
    guest::{
        Turn,
        instance::{Effects, Handler, Instance, Run},
    },
    image::Image,
    node_state::NodeState,
    sync::within,
    version::ActorClass,
};
use charter_deploy_bucket::{AccessRule, Digest, Values};
use std::{
    sync::Arc,
    time::{Duration, Instant},
};

pub(super) const BUCKET_TIMEOUT: Duration = Duration::from_secs(20);
const SOCKETS_MAX: usize = 1_000;
/// The pause after a failed alarm doubles from one second to about an hour.
const ALARM_DOUBLINGS_MAX: u32 = 12;

pub(super) struct Resident {
    pub(super) record: Record,
    /// The instance, with the component and the values that it was made for.
    instance: Option<(Instance, Digest, Arc<Values>)>,
}

/// An admitted event, with the one class that it has taken.
pub(super) struct Admitted<'a> {
    pub(super) node_state: &'a NodeState,
    pub(super) dispatch: &'a Dispatch,
    pub(super) address: &'a Address,
    pub(super) class: &'a ActorClass,
    pub(super) sequence: u64,
    pub(super) callers: &'a [Address],
}

type Outcome = Result<Option<Response>, Refusal>;

impl Resident {
    pub(super) fn new(record: Record) -> Self {
        Self { record, instance: None }
    }

    /// After [`Refusal::OutcomeUnknown`], the actor has to be read from the bucket again.
    pub(super) async fn run(&mut self, event: &Admitted<'_>, caller: Caller, kind: Kind) -> Outcome {
        let is_open = |socket| self.record.state().sockets.contains(socket);
        match &kind {
            Kind::Alarm(alarm) => return self.ring(event, *alarm).await,
            Kind::SocketMessage(socket, _) | Kind::SocketCheck(socket) if !is_open(socket) => {
                return Err(Refusal::Unavailable);
            }
            Kind::SocketCheck(_) => return Ok(None),
            Kind::SocketClose(socket) => return self.close(event, caller, socket).await,
            Kind::SocketOpen(..) if self.record.state().sockets.len() >= SOCKETS_MAX => {
                self.forget_closed_sockets(event).await?;
                if self.record.state().sockets.len() >= SOCKETS_MAX {
                    return Err(Refusal::Busy);
                }
            }
            _ => {}
        }
        self.initialize_and_handle(event, Handler::Event(caller, kind)).await
    }

    async fn initialize_and_handle(&mut self, event: &Admitted<'_>, handler: Handler) -> Outcome {
        if self.record.state().initialized_by.as_ref() != Some(&event.class.digest) {
            self.handle(event, Handler::Init).await?;
        }
        self.handle(event, handler).await
    }

    async fn close(&mut self, event: &Admitted<'_>, caller: Caller, socket: &SocketId) -> Outcome {
        let State { sockets, lost_sockets, .. } = self.record.state();
        if !sockets.contains(socket) && !lost_sockets.contains(socket) {
            return Ok(None);
        }
        // A close comes from outside, also if a node has noticed it.
        if event.class.access != AccessRule::Internal {
            match self
                .initialize_and_handle(event, Handler::Event(caller, Kind::SocketClose(socket.clone())))
                .await
            {
                Err(Refusal::ActorFailed) => {}
                outcome => return outcome,
            }
        }
        let mut state = self.record.state().clone();
        state.forget(socket);
        self.store(event, state, None).await.map(|()| None)
    }

    async fn ring(&mut self, event: &Admitted<'_>, alarm: AlarmId) -> Outcome {
        if self.record.state().alarm != Some(alarm) {
            // A later write than this node knows of means that another node has the actor.
            if alarm.write >= self.record.next_write() {
                return Err(Refusal::OutcomeUnknown);
            }
            let deleted =
                within(BUCKET_TIMEOUT, alarm_markers::delete(&event.node_state.app, event.address, alarm))
                    .await;
            return deleted.map(|()| None).map_err(|error| not_stored(event, &error));
        }
        if alarm.at > now() {
            return Ok(None);
        }
        match self.initialize_and_handle(event, Handler::Event(Caller::Anonymous, Kind::Alarm(alarm))).await {
            Err(Refusal::ActorFailed) if self.record.state().alarm == Some(alarm) => {
                let mut state = self.record.state().clone();
                let at = now() + (1_000 << state.alarm_failures.min(ALARM_DOUBLINGS_MAX));
                state.alarm = Some(AlarmId { at, write: self.record.next_write() });
                state.alarm_failures = state.alarm_failures.saturating_add(1);
                self.store(event, state, None).await.map(|()| None)
            }
            outcome => outcome,
        }
    }

    async fn handle(&mut self, event: &Admitted<'_>, handler: Handler) -> Outcome {
        let mut state = State { sequence: event.sequence, ..self.record.state().clone() };
        let mut opened = None;
        match &handler {
            Handler::Init => state.initialized_by = Some(event.class.digest.clone()),
            // `on-init` may have set another alarm just before.
            Handler::Event(_, Kind::Alarm(alarm)) if state.alarm == Some(*alarm) => {
                (state.alarm, state.alarm_failures) = (None, 0)
            }
            Handler::Event(_, Kind::SocketOpen(socket, _)) => {
                state.sockets.insert(socket.clone());
                opened = Some(socket.clone());
            }
            Handler::Event(_, Kind::SocketClose(socket)) => state.forget(socket),
            Handler::Event(..) => {}
        }
        let Effects { instance, response, image, alarm, sockets, outputs } =
            self.perform(event, &state, handler).await?;
        state.sockets = sockets;
        if let Some(refused) = opened.filter(|_| response.is_some()) {
            state.sockets.remove(&refused);
        }
        if alarm != state.alarm.map(|alarm| alarm.at) {
            state.alarm = alarm.map(|at| AlarmId { at, write: self.record.next_write() });
            state.alarm_failures = 0;
        }
        self.store(event, state, image).await?;
        self.instance = Some((instance, event.class.digest.clone(), Arc::clone(&event.class.values)));
        self.deliver(event, outputs).await.map(|()| response)
    }

    async fn perform(
        &mut self,
        event: &Admitted<'_>,
        state: &State,
        handler: Handler,
    ) -> Result<Effects, Refusal> {
        let Admitted { node_state, class, .. } = event;
        let runs = node_state.runs.get(event.callers.len()).ok_or(Refusal::Busy)?;
        let waited = tokio::time::timeout(node_state.options.event_timeout, runs.acquire()).await;
        let _permit = waited.ok().and_then(Result::ok).ok_or(Refusal::Busy)?;
        // Code may keep a value in memory, so other values need a new instance.
        let instance = self.instance.take().filter(|(_, digest, values)| {
            *digest == class.digest
                && (Arc::ptr_eq(values, &class.values)
                    || *values == class.values
                    || node_state.faults.has(Mutant::KeepInstance))
        });
        let run = Run {
            instance: instance.map(|(instance, ..)| instance),
            address: event.address.clone(),
            code: class.code.clone(),
            stored: self.record.image.clone(),
            turn: Turn {
                values: Arc::clone(&class.values),
                deadline: Instant::now() + node_state.options.event_timeout,
                dispatch: Arc::clone(event.dispatch),
                callers: event.callers.to_vec(),
                alarm: state.alarm.map(|alarm| alarm.at),
                sockets: state.sockets.clone(),
                outputs: Vec::new(),
            },
            handler,
        };
        let performed = tokio::task::spawn_blocking(move || run.perform()).await;
        performed.map_err(|panic| panic.to_string()).flatten().map_err(|error| {
            tracing::warn!(actor = %event.address, "an event failed: {error}");
            Refusal::ActorFailed
        })
    }

    /// Writes the record if anything has changed. Otherwise only the lease shows that the state was the newest.
    async fn store(
        &mut self,
        event: &Admitted<'_>,
        state: State,
        image: Option<Image>,
    ) -> Result<(), Refusal> {
        if image.is_some() || state != *self.record.state() {
            let written = within(BUCKET_TIMEOUT, self.record.write(state, image)).await;
            return written.map_err(|error| not_stored(event, &error));
        }
        if event.node_state.lease.id() == state.owner { Ok(()) } else { Err(Refusal::OutcomeUnknown) }
    }

    async fn deliver(
        &mut self,
        event: &Admitted<'_>,
        outputs: Vec<(SocketId, Output)>,
    ) -> Result<(), Refusal> {
        let gone = event.node_state.deliver(outputs).await;
        if gone.is_empty() {
            return Ok(());
        }
        let mut state = self.record.state().clone();
        for socket in gone {
            state.lost_sockets.extend(state.sockets.take(&socket));
        }
        self.store(event, state, None).await
    }

    pub(super) async fn forget_closed_sockets(&mut self, event: &Admitted<'_>) -> Result<(), Refusal> {
        let probes =
            self.record.state().sockets.iter().map(|socket| (socket.clone(), Output::Nothing)).collect();
        self.deliver(event, probes).await
    }
}

fn not_stored(event: &Admitted<'_>, error: &charter_deploy_bucket::Error) -> Refusal {
    match error {
        charter_deploy_bucket::Error::Conflict => {
            tracing::warn!(actor = %event.address, "another node has taken the actor")
        }
        error => tracing::warn!(actor = %event.address, "an event could not be stored: {error}"),
    }
    Refusal::OutcomeUnknown
}
