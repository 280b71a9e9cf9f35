//! `crates/server/openapi.json`: the API's document. It is generated from the routes, and committed so that its
//! changes are visible in reviews.

use anyhow::Context;
use serde_json::Value;
use std::path::PathBuf;

fn path() -> PathBuf {
    crate::tree::root().join("crates/server/openapi.json")
}

fn generated() -> anyhow::Result<String> {
    let text = charter_http::openapi(charter_server::FEATURES)
        .to_pretty_json()
        .context("write the API's document")?;
    Ok(text + "\n")
}

pub(crate) fn write() -> anyhow::Result<Vec<String>> {
    std::fs::write(path(), generated()?).context("write `crates/server/openapi.json`")?;
    Ok(Vec::new())
}

/// Returns a fault if the committed document is outdated.
pub(crate) fn check() -> anyhow::Result<Vec<String>> {
    // Compared as values, because the order of members does not matter.
    let generated: Value = serde_json::from_str(&generated()?)?;
    let committed = std::fs::read_to_string(path()).ok();
    let committed: Option<Value> = committed.and_then(|text| serde_json::from_str(&text).ok());
    let fault = "`crates/server/openapi.json` is not what the routes say: run `cargo xtask openapi`";
    Ok(if committed == Some(generated) { Vec::new() } else { vec![fault.to_owned()] })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn committed_document_matches_the_routes() {
        assert_eq!(check().unwrap(), Vec::<String>::new());
    }
}
