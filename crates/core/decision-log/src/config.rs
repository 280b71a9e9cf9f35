//! What the operator decides about the decision log.

use crate::row::Row;
use async_trait::async_trait;
use charter_events::Pattern;

/// How often a server writes what it has recorded.
pub(crate) const FLUSH_SECONDS: u32 = 30;

#[derive(Debug, Clone)]
pub struct DecisionLogConfig {
    /// For how many days decisions are kept. With 0, none is recorded.
    pub days: u16,
    /// The oldest periods are deleted while the blocks of all servers have more bytes.
    pub bytes_max: u64,
    /// What followers decide, if the operator has said so.
    pub follower_permissions: Option<Vec<Pattern>>,
}

impl Default for DecisionLogConfig {
    fn default() -> Self {
        Self { days: 0, bytes_max: 256 * 1024 * 1024, follower_permissions: None }
    }
}

/// Where decisions go once they are stored.
#[async_trait]
pub trait DecisionSink: Send + Sync {
    /// Takes the rows that are new, or whose count has grown. It has to return within seconds, and counts what it can't
    /// deliver.
    async fn publish(&self, rows: &[Row]);
}
