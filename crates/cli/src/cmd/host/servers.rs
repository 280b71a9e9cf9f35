//! `charter system servers`: lists the active servers on the same database.

use crate::{
    app::App,
    exit::{Exit, Outcome},
    output::{TableLayout, column},
};

const SHAPE: TableLayout = TableLayout {
    of: "Server",
    columns: &[
        column("SERVER", "/id"),
        column("BUILD", "/build"),
        column("STARTED", "/started_at"),
        column("VERSION", "/version"),
        column("LEASE UNTIL", "/expires_at"),
    ],
    name: "/id",
    view: None,
};

pub(crate) async fn run(app: &App) -> Outcome {
    app.out.rows(&SHAPE, &app.client()?.list_unpaged("/servers").await?)?;
    Ok(Exit::Done)
}
