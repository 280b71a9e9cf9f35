//! An actor in memory: an instance of its component, with its database.

use super::{
    database::Database,
    engine::{Code, TICK},
    imports::{Context, Turn, for_log},
    memory_limit::MemoryLimit,
};
use crate::{
    bindings::{Actor, Caller, Response},
    event::{Address, BODY_BYTES_MAX, Kind, Output, SocketId},
    image::Image,
};
use anyhow::{Result, anyhow, ensure};
use axum::http::{HeaderName, HeaderValue};
use std::time::Instant;
use wasmtime::{Store, Trap};

/// Handles are kept in the node's memory, outside the actor's limit.
const HANDLES_MAX: usize = 100_000;
const HEADERS_MAX: usize = 100;
const HEADER_BYTES_MAX: usize = 32 * 1024;

pub(crate) struct Instance {
    store: Store<Context>,
    actor: Actor,
}

pub(crate) enum Handler {
    Init,
    Event(Caller, Kind),
}

/// Everything that a run of a handler needs.
pub(crate) struct Run {
    /// Without one, the run creates it.
    pub(crate) instance: Option<Instance>,
    pub(crate) address: Address,
    pub(crate) code: Code,
    /// The database as the event before has left it.
    pub(crate) before: Image,
    pub(crate) turn: Turn,
    pub(crate) handler: Handler,
}

/// What a handler has done. None of it is stored or sent yet.
pub(crate) struct Effects {
    pub(crate) instance: Instance,
    pub(crate) response: Option<Response>,
    pub(crate) image: Option<Image>,
    pub(crate) alarm: Option<u64>,
    pub(crate) has_called: bool,
    pub(crate) outputs: Vec<(SocketId, Output)>,
}

impl Run {
    /// A failure drops the instance with its database, so the next run begins where this one did.
    pub(crate) fn perform(self) -> Result<Effects, String> {
        self.try_perform().map_err(|error| for_log(&format!("{error:#}")))
    }

    fn try_perform(self) -> Result<Effects> {
        let mut instance = match self.instance {
            Some(mut instance) => {
                instance.store.data_mut().turn = self.turn;
                begin_turn(&mut instance.store)?;
                instance
            }
            None => Instance::new(&self.code, self.address, &self.before, self.turn)?,
        };
        let offered_protocols = match &self.handler {
            Handler::Event(_, Kind::SocketOpen(_, request)) => Some(request.offered_protocols()),
            _ => None,
        };
        let response = instance.call(self.handler).map_err(explained)?.map_err(|text| anyhow!(text))?;
        match (&response, offered_protocols) {
            (Some(response), Some(offered)) if response.accepts_socket() => {
                response.check_protocol(&offered)?
            }
            (Some(response), _) => check_response(response)?,
            (None, _) => {}
        }
        let Context { database, turn, .. } = instance.store.data_mut();
        ensure!(Instant::now() <= turn.deadline, LATE);
        let image = database.changes_since(&self.before)?;
        let alarm = turn.alarm;
        let has_called = turn.has_called;
        let outputs = std::mem::take(&mut turn.outputs);
        Ok(Effects { instance, response, image, alarm, has_called, outputs })
    }
}

const LATE: &str = "it took longer than --event-timeout";

impl Instance {
    fn new(Code(code): &Code, address: Address, image: &Image, turn: Turn) -> Result<Self> {
        let limits = MemoryLimit::default();
        let database = Database::open(image)?;
        let context = Context { address, database, limits, turn, output_bytes: 0, log_lines: 0 };
        let mut store = Store::new(code.engine(), context);
        store.limiter(|context| &mut context.limits);
        store.set_max_component_handles(HANDLES_MAX);
        begin_turn(&mut store)?;
        Ok(Self { actor: code.instantiate(&mut store).map_err(explained)?, store })
    }

    fn call(&mut self, handler: Handler) -> wasmtime::Result<Result<Option<Response>, String>> {
        let Self { store, actor } = self;
        let without_response = |result: Result<(), String>| result.map(|()| None);
        let Handler::Event(caller, kind) = handler else {
            return actor.call_on_init(store).map(without_response);
        };
        Ok(match kind {
            Kind::Request(request) => actor.call_fetch(store, &caller, &request)?.map(Some),
            Kind::Alarm(_) => without_response(actor.call_on_alarm(store)?),
            Kind::SocketOpen(socket, request) => {
                actor.call_on_socket_open(store, &socket.to_string(), &caller, &request)?
            }
            Kind::SocketMessage(socket, message) => without_response(actor.call_on_socket_message(
                store,
                &socket.to_string(),
                &caller,
                &message,
            )?),
            Kind::SocketClose(socket) => {
                without_response(actor.call_on_socket_close(store, &socket.to_string())?)
            }
            Kind::SocketCheck(_) | Kind::Delete => Ok(None),
        })
    }
}

fn begin_turn(store: &mut Store<Context>) -> Result<()> {
    let context = store.data_mut();
    (context.output_bytes, context.log_lines) = (0, 0);
    let deadline = context.turn.deadline;
    context.database.set_deadline(deadline)?;
    let ticks = deadline.saturating_duration_since(Instant::now()).as_millis() / TICK.as_millis();
    store.set_epoch_deadline(u64::try_from(ticks)? + 2);
    Ok(())
}

fn explained(error: wasmtime::Error) -> anyhow::Error {
    match error.downcast_ref() {
        Some(Trap::Interrupt) => anyhow!(LATE),
        _ => anyhow!("{}", error.root_cause()),
    }
}

/// A response that can't be sent fails its event before anything is stored.
fn check_response(response: &Response) -> Result<()> {
    ensure!((200..600).contains(&response.status), "the status of its response is {}", response.status);
    ensure!(response.body.len() <= BODY_BYTES_MAX, "its response has more than 4 MiB");
    let bytes: usize = response.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
    ensure!(
        response.headers.len() <= HEADERS_MAX && bytes <= HEADER_BYTES_MAX,
        "its response has more than {HEADERS_MAX} headers, or more than 32 KiB of them"
    );
    for (name, value) in &response.headers {
        let is_valid = HeaderName::try_from(name).is_ok() && HeaderValue::try_from(value).is_ok();
        ensure!(is_valid, "the header `{name}` of its response is not valid in HTTP");
    }
    Ok(())
}
