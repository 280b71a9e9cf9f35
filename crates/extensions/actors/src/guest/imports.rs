//! What an actor's code can call.

use super::{database::Database, memory_limit::MemoryLimit};
use crate::{
    bindings::{Message, Request, Response, actors, alarm, env, host, sockets, storage, types},
    event::{Address, BODY_BYTES_MAX, CALL_DEPTH_MAX, Dispatch, Event, Kind, Output, SocketId, Source, now},
};
use charter_deploy_bucket::Values;
use std::{collections::BTreeSet, sync::Arc, time::Instant};
use tokio::runtime::Handle;

const OUTPUT_BYTES_MAX: usize = 16 << 20;
const RANDOM_BYTES_MAX: u32 = 65_536;
const CLOSE_REASON_BYTES_MAX: usize = 123;
const LOG_LINES_MAX: usize = 100;
const LOG_LINE_CHARS_MAX: usize = 2_000;

/// What one run of a handler reads and changes, besides the database.
pub(crate) struct Turn {
    pub(crate) values: Arc<Values>,
    pub(crate) deadline: Instant,
    pub(crate) dispatch: Dispatch,
    /// The actors that are waiting for this one.
    pub(crate) callers: Vec<Address>,
    pub(crate) alarm: Option<u64>,
    pub(crate) sockets: BTreeSet<SocketId>,
    pub(crate) outputs: Vec<(SocketId, Output)>,
    pub(crate) has_called: bool,
}

pub(super) struct Context {
    pub(super) address: Address,
    pub(super) database: Database,
    pub(super) limits: MemoryLimit,
    pub(super) turn: Turn,
    pub(super) output_bytes: usize,
    pub(super) log_lines: usize,
}

/// Returns an actor's text so that it stays one line of the log.
pub(super) fn for_log(text: &str) -> String {
    let escape = |c: char| if c.is_control() { c.escape_debug().to_string() } else { c.to_string() };
    text.chars().take(LOG_LINE_CHARS_MAX).map(escape).collect()
}

impl Context {
    fn output(&mut self, socket: &str, output: Output) -> Result<SocketId, String> {
        let socket = SocketId::parse(socket).filter(|socket| self.turn.sockets.contains(socket));
        let socket = socket.ok_or("this socket is not open")?;
        if self.output_bytes + output.bytes() > OUTPUT_BYTES_MAX {
            return Err("an event sends at most 16 MiB to sockets".into());
        }
        self.output_bytes += output.bytes();
        self.turn.outputs.push((socket.clone(), output));
        Ok(socket)
    }
}

impl types::Host for Context {}

impl env::Host for Context {
    fn get(&mut self, name: String) -> Option<String> {
        self.turn.values.get(&name).map(str::to_owned)
    }
}

impl storage::Host for Context {
    fn execute(&mut self, sql: String, parameters: Vec<storage::Value>) -> Result<u64, String> {
        self.database.run(&sql, parameters).map(|(_, changes)| changes).map_err(|error| error.to_string())
    }

    fn query(&mut self, sql: String, parameters: Vec<storage::Value>) -> Result<storage::Rows, String> {
        self.database.run(&sql, parameters).map(|(rows, _)| rows).map_err(|error| error.to_string())
    }
}

impl actors::Host for Context {
    fn call(&mut self, to: types::Address, request: Request) -> Result<Response, String> {
        let parsed = to.class.parse().and_then(|class| Ok(Address { class, name: to.name.parse()? }));
        let to = parsed.map_err(|error| error.to_string())?;
        let callers = [self.turn.callers.as_slice(), std::slice::from_ref(&self.address)].concat();
        if callers.contains(&to) {
            return Err(format!("{to} is waiting for this call, so it can't answer it"));
        }
        if callers.len() > CALL_DEPTH_MAX {
            return Err(format!("calls nest at most {CALL_DEPTH_MAX} deep"));
        }
        let headers: usize = request.headers.iter().map(|(name, value)| name.len() + value.len() + 4).sum();
        if request.body.len() > BODY_BYTES_MAX
            || request.method.len() + request.path.len() + headers > BODY_BYTES_MAX
        {
            return Err("a request has at most 4 MiB".into());
        }
        let event = Event::new(to, Source::Inside { callers }, Kind::Request(request));
        self.turn.has_called = true;
        let called =
            async { tokio::time::timeout_at(self.turn.deadline.into(), (self.turn.dispatch)(event)).await };
        let reply = Handle::current()
            .block_on(called)
            .map_err(|_| "the event's time is up; the call may have run")?;
        let response =
            reply.outcome.map_err(|refusal| format!("{}: {refusal}", refusal.status_and_code().1))?;
        response.ok_or_else(|| "the actor gave no response".into())
    }
}

impl alarm::Host for Context {
    fn set(&mut self, at: Option<u64>) {
        self.turn.alarm = at;
    }

    fn get(&mut self) -> Option<u64> {
        self.turn.alarm
    }
}

impl sockets::Host for Context {
    fn all(&mut self) -> Vec<String> {
        self.turn.sockets.iter().map(ToString::to_string).collect()
    }

    fn send(&mut self, socket: String, message: Message) -> Result<(), String> {
        if message.len() > BODY_BYTES_MAX {
            return Err("a message has at most 4 MiB".into());
        }
        self.output(&socket, Output::Message(message)).map(drop)
    }

    fn close(&mut self, socket: String, code: u16, reason: String) -> Result<(), String> {
        if !matches!(code, 1000 | 3000..=4999) || reason.len() > CLOSE_REASON_BYTES_MAX {
            return Err(
                "a socket is closed with 1000 or 3000 to 4999, and a reason of at most 123 bytes".into()
            );
        }
        let socket = self.output(&socket, Output::Close(code, reason))?;
        self.turn.sockets.remove(&socket);
        Ok(())
    }
}

impl host::Host for Context {
    fn this(&mut self) -> wasmtime::Result<types::Address> {
        Ok(types::Address { class: self.address.class.to_string(), name: self.address.name.to_string() })
    }

    fn now(&mut self) -> wasmtime::Result<u64> {
        Ok(now())
    }

    fn random(&mut self, length: u32) -> wasmtime::Result<Vec<u8>> {
        let mut bytes = vec![0; length.min(RANDOM_BYTES_MAX) as usize];
        getrandom::fill(&mut bytes).map_err(wasmtime::Error::msg)?;
        Ok(bytes)
    }

    fn log(&mut self, line: String) -> wasmtime::Result<()> {
        self.log_lines += 1;
        if self.log_lines <= LOG_LINES_MAX {
            tracing::info!(actor = %self.address, "{}", for_log(&line));
        }
        Ok(())
    }
}
