//! What 7371cec offered in addition to 90bed61. Its new names of types have to mean the types that the other files use.

use async_trait::async_trait;
use charter_bus_nats::{
    Bus, BusError, Consumer, ConsumerError, ConsumerOptions, Documented, EventDoc, EventSource, Position,
    Publisher,
};
use charter_events::{Pattern, StoredEvent};
use charter_follower::{
    AccessControl, AccessError, Caller, Decision, Follower, FollowerConfig, FollowerError, HttpSource,
    NatsConfig, NotFresh, NotReached, ObjectId, Offset, PermissionKey, Policy, Scope, StaleError, Status,
    Stopped, StoppedError, Timestamp, UserId, VersionWaitError,
};
use charter_policy::{AllowedUser, Because, DecisionReason, Holder};
use charter_store::BoxError;
use std::{num::NonZeroU64, path::PathBuf, sync::Arc, time::Duration};

fn is_same<T>(_: Option<T>, _: Option<T>) {}

fn new_names_mean_the_same_types() {
    is_same(None::<StoppedError>, None::<Stopped>);
    is_same(None::<StaleError>, None::<NotFresh>);
    is_same(None::<VersionWaitError>, None::<NotReached>);
    is_same(None::<EventDoc>, None::<Documented>);
    is_same(None::<DecisionReason>, None::<Because>);
    is_same(None::<AllowedUser>, None::<Holder>);
}

fn follower_exports_the_types_of_a_question() {
    is_same(None::<NatsConfig>, None::<charter_bus_nats::NatsConfig>);
    is_same(None::<ObjectId>, None::<charter_events::ObjectId>);
    is_same(None::<Offset>, None::<charter_events::Offset>);
    is_same(None::<PermissionKey>, None::<charter_events::PermissionKey>);
    is_same(None::<Scope>, None::<charter_events::Scope>);
    is_same(None::<Timestamp>, None::<charter_events::Timestamp>);
    is_same(None::<UserId>, None::<charter_events::UserId>);
    is_same(None::<AccessError>, None::<charter_policy::AccessError>);
    is_same(None::<Caller>, None::<charter_policy::Caller>);
    is_same(None::<Decision>, None::<charter_policy::Decision>);
    is_same(None::<Policy>, None::<charter_policy::Policy>);
    is_same(None::<&dyn AccessControl>, None::<&dyn charter_policy::AccessControl>);
}

async fn waits(
    follower: &Follower,
    version: Offset,
    wait: Duration,
) -> Result<Arc<Policy>, VersionWaitError> {
    follower.wait_for_version(version, wait).await
}

fn reads_config_and_status(config: &FollowerConfig, status: &Status) {
    let _: &Option<PathBuf> = &config.snapshot_dir;
    let _: &Duration = &status.last_contact;
    let _: &Option<String> = &status.last_error;
}

fn asks_with_a_token(caller: &Caller, key: &PermissionKey, decision: Decision) -> Decision {
    let _: Option<&[Pattern]> = caller.token_permissions();
    let _: bool = caller.token_allows(key);
    decision.restricted_to_token(caller, key)
}

struct OwnSource;

#[async_trait]
impl EventSource for OwnSource {
    async fn events_after(&self, _: Offset, _: usize) -> Result<Vec<StoredEvent>, BoxError> {
        Ok(Vec::new())
    }
}

fn source_of_a_server(config: &FollowerConfig) -> Result<Arc<dyn EventSource>, FollowerError> {
    Ok(Arc::new(HttpSource::new(config)?))
}

async fn consumes(
    bus: &Bus,
    position: Position,
    source: Arc<dyn EventSource>,
) -> Result<Vec<StoredEvent>, ConsumerError> {
    let mut consumer: Consumer =
        Consumer::new(bus, position, source).with_options(ConsumerOptions::default());
    let _: Option<&str> = consumer.last_error();
    let _: Option<Duration> = consumer.disconnected_for();
    consumer.next_batch().await
}

fn limits_the_stream(publisher: Publisher, bytes: Option<NonZeroU64>) -> Publisher {
    publisher.with_stream_bytes_max(bytes)
}

fn is_unreachable(error: &BusError) -> bool {
    error.is_unreachable()
}
