//! `charter system servers`: lists the active servers on the same database.

use crate::{
    app::App,
    exit::{Exit, Outcome},
    output::{TableLayout, as_sent, column},
};
use serde_json::Value;

const SHAPE: TableLayout = TableLayout {
    columns: &[
        column("SERVER", "/id"),
        column("BUILD", "/build"),
        column("STARTED", "/started_at"),
        column("VERSION", "/version"),
        column("LEASE UNTIL", "/expires_at"),
    ],
    name: "/id",
    view: as_sent,
};

pub(crate) async fn run(app: &App) -> Outcome {
    let answer = app.client()?.get("/servers", &[]).await?;
    let rows = answer.body.get("items").and_then(Value::as_array).cloned().unwrap_or_default();
    app.out.rows(&SHAPE, &rows)?;
    Ok(Exit::Done)
}
