//! A client's WebSocket. Each of its messages is an event like a request, under the rule of that moment.

use super::{
    Ingress,
    handshake::{Handshake, WebSocket},
    messages::{self, Problem, SOCKET_PROTOCOL},
};
use crate::{
    bindings::{Message, Request},
    event::{Address, Event, Kind, Output, Refusal, Reply, Source},
    open_sockets::Registration,
};
use axum::{extract::ws::close_code, response::Response};
use futures_util::{SinkExt, StreamExt};
use std::{sync::Arc, time::Duration};
use tokio::{
    io::AsyncWriteExt,
    time::{Instant, MissedTickBehavior, interval_at, timeout},
};
use tokio_tungstenite::tungstenite::{Error, Message as Frame, protocol::CloseFrame};

/// How long a client may go on sending a message that was refused.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

struct Connection {
    ingress: Arc<Ingress>,
    to: Address,
    source: Source,
    registration: Registration,
}

/// Why a socket ends. Without a frame, the client has closed it or is gone.
type End = Option<CloseFrame>;

pub(super) async fn open(
    ingress: &Arc<Ingress>,
    handshake: Handshake,
    to: Address,
    source: Source,
    request: Request,
) -> Result<Response, Problem> {
    let node_state = &ingress.router.node_state;
    let registration = node_state
        .sockets
        .register(node_state.lease.id().ok_or(Refusal::Unavailable)?)
        .ok_or(Refusal::Busy)?;
    let connection = Connection { ingress: Arc::clone(ingress), to, source, registration };
    let fallback = request.offered_protocols().into_iter().find(|name| name == SOCKET_PROTOCOL);
    let reply = connection.dispatch(Kind::SocketOpen(connection.registration.id.clone(), request)).await;
    let response = match &reply.outcome {
        Ok(None) => handshake.response(fallback.as_deref())?,
        Ok(Some(given)) if given.accepts_socket() => handshake.response(given.chosen_protocol())?,
        _ => return Ok(messages::response(reply)),
    };
    ingress.sockets.spawn(async move {
        match handshake.socket().await {
            Ok(socket) => connection.serve(socket).await,
            Err(_client_is_gone) => connection.report_close().await,
        }
    });
    Ok(response)
}

impl Connection {
    async fn dispatch(&self, kind: Kind) -> Reply {
        let bytes = match &kind {
            Kind::SocketMessage(_, message) => message.len(),
            _ => 0,
        };
        let Ok(space) = self.ingress.reserve(bytes) else { return Refusal::Busy.into() };
        self.ingress
            .dispatch(Event { to: self.to.clone(), source: self.source.clone(), kind, _space: Some(space) })
            .await
    }

    async fn serve(mut self, mut socket: WebSocket) {
        let Err(frame) = self.relay(&mut socket).await;
        tokio::join!(close(socket, frame), self.report_close());
    }

    async fn report_close(&self) {
        // If the actor does not learn of it now, it does when it next sends to the socket.
        self.dispatch(Kind::SocketClose(self.registration.id.clone())).await;
    }

    async fn relay(&mut self, socket: &mut WebSocket) -> Result<std::convert::Infallible, End> {
        // A client that only listens causes no event, and would keep its socket after a revocation.
        let period = self.ingress.router.node_state.options.lease * 2;
        let mut checks = interval_at(Instant::now() + period, period);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let id = self.registration.id.clone();
        let mut silent_periods = 0;
        loop {
            let kind = tokio::select! {
                biased;
                () = self.ingress.stopping.cancelled() => return Err(closed(close_code::AWAY, "the node stops")),
                _ = checks.tick() => {
                    silent_periods += 1;
                    if silent_periods > 2 {
                        return Err(closed(close_code::AWAY, "the client does not answer pings"));
                    }
                    socket.send(Frame::Ping(Default::default())).await.map_err(|_| None)?;
                    Kind::SocketCheck(id.clone())
                }
                output = self.registration.outputs.recv() => {
                    let lost = || closed(close_code::AGAIN, "messages could not be delivered");
                    let (output, _space) = output.ok_or_else(lost)?;
                    send(socket, output).await?;
                    continue;
                }
                frame = socket.next() => {
                    silent_periods = 0;
                    let Some(message) = received(frame)? else { continue };
                    Kind::SocketMessage(id.clone(), message)
                }
            };
            self.dispatch(kind).await.outcome.map_err(refused)?;
        }
    }
}

/// If a step fails, the client is gone or has closed first.
async fn close(mut socket: WebSocket, frame: End) {
    let code = frame.as_ref().map(|frame| u16::from(frame.code));
    let handshake = async {
        drop(socket.send(Frame::Close(frame)).await);
        socket.by_ref().count().await
    };
    drop(timeout(CLOSE_TIMEOUT, handshake).await);
    if matches!(code, Some(close_code::SIZE | close_code::INVALID | close_code::PROTOCOL)) {
        // Unread bytes would reset the connection, and the client would never see the code.
        let connection = socket.get_mut();
        let drain = async {
            connection.shutdown().await?;
            tokio::io::copy(connection, &mut tokio::io::sink()).await
        };
        drop(timeout(DRAIN_TIMEOUT, drain).await);
    }
}

async fn send(socket: &mut WebSocket, output: Output) -> Result<(), End> {
    let frame = match output {
        Output::Message(Message::Text(text)) => Frame::Text(text.into()),
        Output::Message(Message::Binary(bytes)) => Frame::Binary(bytes.into()),
        Output::Close(code, reason) => return Err(closed(code, &reason)),
        Output::Nothing => return Ok(()),
    };
    socket.send(frame).await.map_err(|_| None)
}

fn received(frame: Option<Result<Frame, Error>>) -> Result<Option<Message>, End> {
    match frame {
        Some(Ok(Frame::Text(text))) => Ok(Some(Message::Text(text.as_str().to_owned()))),
        Some(Ok(Frame::Binary(bytes))) => Ok(Some(Message::Binary(bytes.into()))),
        Some(Ok(Frame::Ping(_) | Frame::Pong(_) | Frame::Frame(_))) => Ok(None),
        Some(Ok(Frame::Close(_))) | None => Err(None),
        Some(Err(Error::Capacity(_))) => Err(closed(close_code::SIZE, "a message has at most 4 MiB")),
        Some(Err(Error::Utf8(_))) => Err(closed(close_code::INVALID, "a text is not UTF-8")),
        Some(Err(_)) => Err(closed(close_code::PROTOCOL, "a frame is not valid")),
    }
}

fn refused(refusal: Refusal) -> End {
    let (status, name) = refusal.status_and_code();
    let code = match status {
        400..500 => close_code::POLICY,
        500 => close_code::ERROR,
        _ => close_code::AGAIN,
    };
    closed(code, name)
}

fn closed(code: u16, reason: &str) -> End {
    Some(CloseFrame { code: code.into(), reason: reason.into() })
}
