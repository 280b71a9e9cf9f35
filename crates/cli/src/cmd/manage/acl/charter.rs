//! The target of Charter's own objects, with the command line's hints and summaries.

use crate::{
    client::Client,
    cmd::shared::{decision_log_text, documents::read_text, summary_text},
    exit::{Failure, Outcome},
};
use charter_acl_charter::{CharterTarget, Mapping, Narrator};
use charter_api_types::{AccessSummary, RefusedRequests};
use std::path::Path;

/// What users call this target. Its plans name the server's URL.
pub(super) const ADDRESS: &str = "charter";
const MAPPING_BYTES_MAX: u64 = 1024 * 1024;

/// Whether an address stands for this target. A plan's URL is only compared with the server in use, never contacted.
pub(super) fn is_address(address: &str) -> bool {
    address == ADDRESS || address.starts_with("http://") || address.starts_with("https://")
}

pub(super) fn open(client: Client, mapping: Option<&Path>, is_for_drift: bool) -> Outcome<CharterTarget> {
    let mapping = match mapping {
        Some(path) => Mapping::parse(&path.display().to_string(), &read_text(path, MAPPING_BYTES_MAX)?),
        None => Mapping::built_in(),
    };
    let mapping = mapping.map_err(|error| Failure::usage(error.to_string()))?;
    Ok(CharterTarget::new(client.api().clone(), Box::new(client), mapping, is_for_drift))
}

#[async_trait::async_trait]
impl Narrator for Client {
    async fn describe_error(&self, error: &charter_client::Error) -> String {
        let failure = self.failure(error).await;
        [vec![failure.message], failure.hints].concat().join("; ")
    }

    fn describe_summary(&self, summary: &AccessSummary) -> Vec<String> {
        summary_text::whole(summary)
    }

    fn describe_refused_requests(&self, refused: &RefusedRequests) -> String {
        decision_log_text::refused_requests(refused).join("\n")
    }
}
