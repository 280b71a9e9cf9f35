//! The limit of a check over HTTP: an axum handler that reads the same request, and answers without deciding.

use axum::{Json, Router, routing::post, serve::ListenerExt};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use tokio::net::TcpListener;

#[derive(Deserialize)]
struct Question {
    user: String,
    permission: String,
    object: String,
}

#[derive(Serialize)]
struct Answer {
    allowed: bool,
}

/// Serves until the process is ended.
pub(crate) fn serve(port: u16) -> anyhow::Result<()> {
    let router = Router::new().route("/api/v1/check", post(check));
    tokio::runtime::Runtime::new()?.block_on(async {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        // Without the option a response is only slower, which the figures would show.
        Ok(axum::serve(listener.tap_io(|stream| drop(stream.set_nodelay(true))), router).await?)
    })
}

async fn check(Json(question): Json<Question>) -> Json<Answer> {
    Json(Answer { allowed: question.user != question.object && !question.permission.is_empty() })
}
