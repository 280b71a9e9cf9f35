//! `charter version`: prints the release of this program, and the commit that it was built from.

use crate::{
    app::App,
    exit::{Exit, Outcome},
};
use serde_json::json;

pub(crate) fn run(app: &App) -> Outcome {
    let version = env!("CARGO_PKG_VERSION");
    let commit = option_env!("CHARTER_COMMIT");
    let value = json!({
        "version": version,
        "commit": commit,
        "target": std::env::consts::ARCH,
        "os": std::env::consts::OS,
    });
    app.out.value(&value, || format!("charter {version} (commit {})", commit.unwrap_or("unknown")))?;
    Ok(Exit::Done)
}
