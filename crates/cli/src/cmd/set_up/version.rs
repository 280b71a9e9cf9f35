//! `charter version`: prints the version of this build.

use crate::{
    app::App,
    exit::{Exit, Outcome},
};
use serde_json::json;

pub(crate) fn run(app: &App) -> Outcome {
    let version = env!("CARGO_PKG_VERSION");
    let value = json!({"version": version, "target": std::env::consts::ARCH, "os": std::env::consts::OS});
    app.out.value(&value, || format!("charter {version}"))?;
    Ok(Exit::Done)
}
