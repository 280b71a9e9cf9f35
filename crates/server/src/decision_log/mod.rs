//! The options of the decision log, and its start.

mod nats_sink;

use crate::error::{Result, ServerError};
use charter_bus_nats::{Bus, DecisionStream};
use charter_control::{
    ControlPlane,
    decision_log::{DecisionLogConfig, DecisionSink},
};
use charter_events::Pattern;
use nats_sink::NatsSink;
use std::sync::Arc;

const MIB: u64 = 1024 * 1024;

#[derive(Debug, clap::Args)]
pub(crate) struct DecisionLogArgs {
    /// Record decisions, and keep them for this many days. With 0, none is recorded
    #[arg(long, env = "CHARTER_DECISION_DAYS", value_name = "DAYS", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u16).range(0..=3650))]
    pub(crate) decision_days: u16,
    /// Delete the oldest recorded decisions when those of all servers have more than this many MiB
    #[arg(long, env = "CHARTER_DECISION_MAX_MIB", value_name = "MIB", default_value_t = 256)]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=65_536))]
    decision_max_mib: u64,
    /// Also publish recorded decisions on NATS
    #[arg(long, env = "CHARTER_DECISIONS_TO_NATS")]
    decisions_to_nats: bool,
    /// Permissions that followers check, such as `docs.*,wiki.page.read`, or `none`. They are never reported as unused.
    /// By default, this covers all permissions while a token reads the log
    #[arg(long, env = "CHARTER_FOLLOWER_PERMISSIONS", value_name = "PERMISSIONS", value_parser = parse_permissions)]
    follower_permissions: Option<Permissions>,
}

#[derive(Debug, Clone)]
struct Permissions(Vec<Pattern>);

fn parse_permissions(text: &str) -> std::result::Result<Permissions, String> {
    if text.trim() == "none" {
        return Ok(Permissions(Vec::new()));
    }
    let parse = |item: &str| item.parse::<Pattern>().map_err(|error| format!("`{item}`: {error}"));
    text.split(',').map(str::trim).map(parse).collect::<std::result::Result<_, _>>().map(Permissions)
}

impl DecisionLogArgs {
    pub(crate) fn check(&self, has_nats: bool) -> Result<()> {
        if self.decisions_to_nats && !(has_nats && self.decision_days > 0) {
            return Err(ServerError::usage("`--decisions-to-nats` needs `--decision-days` and `--nats-url`"));
        }
        Ok(())
    }

    pub(crate) fn config(&self) -> DecisionLogConfig {
        DecisionLogConfig {
            days: self.decision_days,
            bytes_max: self.decision_max_mib * MIB,
            follower_permissions: self.follower_permissions.clone().map(|named| named.0),
        }
    }

    pub(crate) async fn start(&self, control: &ControlPlane, bus: Option<&Bus>) {
        let sink = bus.filter(|_| self.decisions_to_nats).map(|bus| {
            let stream = DecisionStream::new(bus.clone(), control.log_id(), self.decision_max_mib * MIB);
            Arc::new(NatsSink::new(stream)) as Arc<dyn DecisionSink>
        });
        control.decision_log().start(sink).await;
    }
}
