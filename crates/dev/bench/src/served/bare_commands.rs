//! What bounds commands over HTTP: an axum handler that reads the same request, and answers when one row is durable.
//! One thread commits all rows that wait. Nothing is authenticated, decided, hashed or projected.

use axum::{Json, Router, extract::State, http::StatusCode, routing::post, serve::ListenerExt};
use rusqlite::Connection;
use serde::{Deserialize, Serialize};
use sqlx::{Connection as _, PgConnection};
use std::{net::Ipv4Addr, path::Path, sync::mpsc};
use tokio::{net::TcpListener, sync::oneshot};

/// The size of an event with its metadata.
pub(crate) const ROW_BYTES: usize = 424;

/// The callers that wait for a commit.
type Queue = mpsc::Sender<oneshot::Sender<()>>;

#[derive(Deserialize, Serialize)]
pub(super) struct Grant {
    subject: String,
    role: String,
    scope: String,
}

/// A database with one table, and the durability of the log.
pub(crate) struct BareLog {
    database: Connection,
    payload: String,
}

impl BareLog {
    /// Creates the database in a new file.
    pub(crate) fn create(file: &Path) -> anyhow::Result<Self> {
        let database = Connection::open(file)?;
        database.execute_batch(
            "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON;
             CREATE TABLE events (position INTEGER PRIMARY KEY, payload TEXT NOT NULL);",
        )?;
        Ok(Self { database, payload: "x".repeat(ROW_BYTES) })
    }

    /// Commits this many rows at once.
    pub(crate) fn commit(&mut self, rows: usize) -> anyhow::Result<()> {
        let transaction = self.database.transaction()?;
        for _ in 0..rows {
            transaction
                .prepare_cached("INSERT INTO events (payload) VALUES (?)")?
                .execute([&self.payload])?;
        }
        Ok(transaction.commit()?)
    }
}

/// Serves until the process is ended.
pub(crate) fn serve(port: u16, file: &Path) -> anyhow::Result<()> {
    let mut log = BareLog::create(file)?;
    serve_with(port, |rows| log.commit(rows))
}

/// Serves until the process is ended, with one statement for each commit.
pub(crate) fn serve_on_postgres(port: u16, url: &str) -> anyhow::Result<()> {
    const CREATE: &str = "CREATE TABLE bare_events (position bigserial PRIMARY KEY, payload text NOT NULL)";
    const INSERT: &str = "INSERT INTO bare_events (payload) SELECT unnest($1::text[])";
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let mut database = runtime.block_on(PgConnection::connect(url))?;
    runtime.block_on(sqlx::query(CREATE).execute(&mut database))?;
    let payload = "x".repeat(ROW_BYTES);
    serve_with(port, |rows| {
        runtime.block_on(sqlx::query(INSERT).bind(vec![payload.as_str(); rows]).execute(&mut database))?;
        Ok(())
    })
}

fn serve_with(port: u16, mut commit: impl FnMut(usize) -> anyhow::Result<()>) -> anyhow::Result<()> {
    let (queue, waiting): (Queue, _) = mpsc::channel();
    let runtime = tokio::runtime::Runtime::new()?;
    let listener = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, port)))?;
    let router = Router::new().route("/api/v1/grants", post(issue)).with_state(queue);
    // Without the option a response is only slower, which the figures would show.
    let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
    runtime.spawn(async move { axum::serve(listener, router).await });
    while let Ok(first) = waiting.recv() {
        let callers: Vec<_> = std::iter::once(first).chain(waiting.try_iter()).collect();
        commit(callers.len())?;
        for caller in callers {
            let _ = caller.send(());
        }
    }
    Ok(())
}

async fn issue(State(queue): State<Queue>, Json(grant): Json<Grant>) -> Result<Json<Grant>, StatusCode> {
    let (reply, committed) = oneshot::channel();
    queue.send(reply).map_err(|_| StatusCode::SERVICE_UNAVAILABLE)?;
    committed.await.map(|()| Json(grant)).map_err(|_| StatusCode::SERVICE_UNAVAILABLE)
}
