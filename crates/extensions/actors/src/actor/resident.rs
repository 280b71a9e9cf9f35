//! An actor that this node owns and has in memory. It runs a handler, and hands what that did to its writer.

use super::{
    record::BUCKET_TIMEOUT,
    writer::{Change, Draft, Receipt, Writer},
};
use crate::{
    alarm_markers,
    bindings::{Caller, Response},
    event::{Address, AlarmId, Dispatch, Kind, Output, Refusal, SocketId, now},
    faults::Mutant,
    guest::{
        Turn,
        instance::{Effects, Handler, Instance, Run},
    },
    node_state::NodeState,
    sync::within,
    version::ActorClass,
};
use charter_deploy_bucket::{AccessRule, Digest, Values};
use futures_util::FutureExt;
use std::{sync::Arc, time::Instant};

const SOCKETS_MAX: usize = 1_000;
/// The pause after a failed alarm doubles from one second to about an hour.
const ALARM_DOUBLINGS_MAX: u32 = 12;

pub(super) struct Resident {
    pub(super) writer: Arc<Writer>,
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

/// An event that has run. Its response must wait for its receipt.
pub(super) struct Staged {
    pub(super) response: Option<Response>,
    pub(super) receipt: Receipt,
}

impl Staged {
    fn nothing() -> Self {
        Self { response: None, receipt: Receipt::ready(Ok(())) }
    }
}

type Outcome = Result<Staged, Refusal>;

/// What a handler's success changes in the state, whatever its code does.
enum Occasion {
    Init,
    AlarmRang,
    SocketOpened(SocketId),
    SocketClosed(SocketId),
    Other,
}

impl Resident {
    pub(super) fn new(writer: Arc<Writer>) -> Self {
        Self { writer, instance: None }
    }

    /// After a failed write the memory is ahead of the bucket. Returns nothing if the record has to be read again.
    pub(super) fn recovered(self) -> Option<Self> {
        if self.writer.has_failed() { self.writer.restart().map(Self::new) } else { Some(self) }
    }

    /// After [`Refusal::OutcomeUnknown`], the actor has to be read from the bucket again.
    pub(super) async fn run(&mut self, event: &Admitted<'_>, caller: Caller, kind: Kind) -> Outcome {
        let is_open = |socket| self.writer.read(|draft| draft.state.sockets.contains(socket));
        let has_room = || self.writer.read(|draft| draft.state.sockets.len() < SOCKETS_MAX);
        match &kind {
            Kind::Alarm(alarm) => return self.ring(event, *alarm).await,
            Kind::SocketMessage(socket, _) | Kind::SocketCheck(socket) if !is_open(socket) => {
                return Err(Refusal::Unavailable);
            }
            Kind::SocketCheck(_) => return Ok(Staged::nothing()),
            Kind::SocketClose(socket) => return self.close(event, caller, socket).await,
            Kind::SocketOpen(..) if !has_room() => {
                forget_closed_sockets(&self.writer).await?;
                if !has_room() {
                    return Err(Refusal::Busy);
                }
            }
            _ => {}
        }
        self.initialize_and_handle(event, Handler::Event(caller, kind)).await
    }

    async fn initialize_and_handle(&mut self, event: &Admitted<'_>, handler: Handler) -> Outcome {
        if self.writer.read(|draft| draft.state.initialized_by.as_ref() != Some(&event.class.digest)) {
            // Rules ask whether an actor exists, so that is never left open.
            self.handle(event, Handler::Init).await?.receipt.wait().await?;
        }
        self.handle(event, handler).await
    }

    async fn close(&mut self, event: &Admitted<'_>, caller: Caller, socket: &SocketId) -> Outcome {
        let is_known =
            |draft: &Draft| draft.state.sockets.contains(socket) || draft.state.lost_sockets.contains(socket);
        if !self.writer.read(is_known) {
            return Ok(Staged::nothing());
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
        Ok(self.change_state(|draft| draft.state.forget(socket)))
    }

    async fn ring(&mut self, event: &Admitted<'_>, alarm: AlarmId) -> Outcome {
        // Only the stored state may decide that a marker is outdated.
        self.writer.settle().await?;
        if self.alarm() != Some(alarm) {
            // A later write than this node knows of means that another node has the actor.
            if alarm.write >= self.writer.read(|draft| draft.next_write) {
                return Err(Refusal::OutcomeUnknown);
            }
            let deletion = alarm_markers::delete(&event.node_state.app, event.address, alarm);
            return within(BUCKET_TIMEOUT, deletion).await.map(|()| Staged::nothing()).map_err(|error| {
                tracing::warn!(actor = %event.address, "an old alarm could not be deleted: {error}");
                Refusal::Unavailable
            });
        }
        if alarm.at > now() {
            return Ok(Staged::nothing());
        }
        match self.initialize_and_handle(event, Handler::Event(Caller::Anonymous, Kind::Alarm(alarm))).await {
            Err(Refusal::ActorFailed) if self.alarm() == Some(alarm) => Ok(self.change_state(|draft| {
                let failures = draft.state.alarm_failures;
                draft.set_alarm(Some(now() + (1_000 << failures.min(ALARM_DOUBLINGS_MAX))));
                draft.state.alarm_failures = failures.saturating_add(1);
            })),
            outcome => outcome,
        }
    }

    fn alarm(&self) -> Option<AlarmId> {
        self.writer.read(|draft| draft.state.alarm)
    }

    fn change_state(&self, change: impl FnOnce(&mut Draft)) -> Staged {
        Staged { response: None, receipt: self.writer.stage(Change::default(), change) }
    }

    async fn handle(&mut self, event: &Admitted<'_>, handler: Handler) -> Outcome {
        let occasion = match &handler {
            Handler::Init => Occasion::Init,
            // `on-init` may have set another alarm just before.
            Handler::Event(_, Kind::Alarm(alarm)) if self.alarm() == Some(*alarm) => Occasion::AlarmRang,
            Handler::Event(_, Kind::SocketOpen(socket, _)) => Occasion::SocketOpened(socket.clone()),
            Handler::Event(_, Kind::SocketClose(socket)) => Occasion::SocketClosed(socket.clone()),
            Handler::Event(..) => Occasion::Other,
        };
        let Effects { instance, response, image, alarm, outputs, has_called } =
            self.perform(event, &occasion, handler).await?;
        self.instance = Some((instance, event.class.digest.clone(), Arc::clone(&event.class.values)));
        let closes = outputs.iter().filter(|(_, output)| matches!(output, Output::Close(..)));
        let closed: Vec<_> = closes.map(|(socket, _)| socket.clone()).collect();
        let response_bytes = response.as_ref().map_or(0, |response| response.body.len());
        // The writer may have lost sockets meanwhile, so the state is changed and not replaced.
        let receipt = self.writer.stage(Change { image, outputs, response_bytes, has_called }, |draft| {
            draft.state.sequence = event.sequence;
            if matches!(occasion, Occasion::AlarmRang) || alarm != draft.state.alarm.map(|alarm| alarm.at) {
                draft.set_alarm(alarm);
                draft.state.alarm_failures = 0;
            }
            match occasion {
                Occasion::Init => draft.state.initialized_by = Some(event.class.digest.clone()),
                Occasion::SocketOpened(socket) if response.as_ref().is_none_or(Response::accepts_socket) => {
                    draft.state.sockets.insert(socket);
                }
                Occasion::SocketClosed(socket) => draft.state.forget(&socket),
                _ => {}
            }
            closed.iter().for_each(|socket| draft.state.forget(socket));
        });
        Ok(Staged { response, receipt })
    }

    async fn perform(
        &mut self,
        event: &Admitted<'_>,
        occasion: &Occasion,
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
            before: self.writer.read(|draft| draft.image.clone()),
            turn: self.turn(event, occasion),
            handler,
        };
        let began = Instant::now();
        let performed = tokio::task::spawn_blocking(move || run.perform()).await;
        let performed = performed.map_err(|panic| panic.to_string()).flatten();
        node_state.metrics.count_event(&event.address.class, performed.is_ok(), began.elapsed());
        performed.map_err(|error| {
            tracing::warn!(actor = %event.address, "an event failed: {error}");
            Refusal::ActorFailed
        })
    }

    fn turn(&self, event: &Admitted<'_>, occasion: &Occasion) -> Turn {
        let mut alarm = self.alarm().map(|alarm| alarm.at);
        let mut sockets = self.writer.read(|draft| draft.state.sockets.clone());
        match occasion {
            Occasion::AlarmRang => alarm = None,
            Occasion::SocketOpened(socket) => drop(sockets.insert(socket.clone())),
            Occasion::SocketClosed(socket) => drop(sockets.remove(socket)),
            Occasion::Init | Occasion::Other => {}
        }
        Turn {
            values: Arc::clone(&event.class.values),
            deadline: Instant::now() + event.node_state.options.event_timeout,
            dispatch: dispatch_after(self.writer.latest(), Arc::clone(event.dispatch)),
            callers: event.callers.to_vec(),
            alarm,
            sockets,
            outputs: Vec::new(),
            has_called: false,
        }
    }
}

/// A call could tell another actor what earlier events have done, so it waits until they are stored.
fn dispatch_after(earlier: Receipt, dispatch: Dispatch) -> Dispatch {
    Arc::new(move |call| {
        let earlier = earlier.clone();
        let dispatch = Arc::clone(&dispatch);
        async move {
            match earlier.wait().await {
                Ok(()) => dispatch(call).await,
                Err(_) => Refusal::Unavailable.into(),
            }
        }
        .boxed()
    })
}

pub(super) async fn forget_closed_sockets(writer: &Arc<Writer>) -> Result<(), Refusal> {
    let probe = |socket: &SocketId| (socket.clone(), Output::Nothing);
    let outputs = writer.read(|draft| draft.state.sockets.iter().map(probe).collect());
    let receipt = writer.stage(Change { outputs, ..Change::default() }, |_| {});
    receipt.wait().await.map_err(|_| Refusal::Unavailable)
}
