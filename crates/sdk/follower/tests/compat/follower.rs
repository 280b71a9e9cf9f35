//! The follower itself: its configuration, its questions, its errors.

use charter_bus_nats::NatsConfig;
use charter_events::{Hash, LogId, Offset, PermissionKey, Scope, StoredEvent, Timestamp, UserId};
use charter_follower::{
    Follower, FollowerConfig, FollowerError, NotFresh, NotReached, Source, Status, Stopped, Token,
};
use charter_policy::{AccessControl, Decision, Policy};
use std::{path::PathBuf, sync::Arc, time::Duration};
use tokio::sync::{broadcast, watch};

fn can_be_kept_and_shown() {
    crate::is_value::<(Follower, FollowerConfig, Token, Status)>();
    crate::is_error::<FollowerError>();
    crate::is_error::<Stopped>();
    crate::is_error::<NotFresh>();
    crate::is_error::<NotReached>();
}

fn answers_as_any_other_access_control(follower: &Follower) -> &dyn AccessControl {
    follower
}

struct MyFollower(Follower);

impl MyFollower {
    async fn start(config: FollowerConfig) -> Result<Follower, FollowerError> {
        Follower::start(config).await
    }

    fn fresh_policy(&self) -> Result<Arc<Policy>, NotFresh> {
        self.0.fresh_policy()
    }

    fn policy(&self) -> Arc<Policy> {
        self.0.policy()
    }

    fn version(&self) -> Offset {
        self.0.version()
    }

    async fn at_least(&self, version: Offset, wait: Duration) -> Result<Arc<Policy>, NotReached> {
        self.0.at_least(version, wait).await
    }

    fn check(
        &self,
        user: UserId,
        permission: &PermissionKey,
        scope: Scope,
        now: Timestamp,
    ) -> Result<Decision, NotFresh> {
        self.0.check(user, permission, scope, now)
    }

    fn now(&self) -> Timestamp {
        self.0.now()
    }

    fn status(&self) -> Status {
        self.0.status()
    }

    fn versions(&self) -> watch::Receiver<Offset> {
        self.0.versions()
    }

    fn events(&self) -> broadcast::Receiver<Arc<StoredEvent>> {
        self.0.events()
    }

    async fn shutdown(self) {
        self.0.shutdown().await
    }
}

fn reads_follower_config(of: &FollowerConfig) {
    let _: &String = &of.server;
    let _: &Token = &of.token;
    let _: &Option<NatsConfig> = &of.nats;
    let _: &Option<PathBuf> = &of.folder;
    let _: &u64 = &of.snapshot_every_events;
    let _: &Duration = &of.request_timeout;
    let _: &Duration = &of.silence_max;
    let _: &Duration = &of.check_every;
    let _: &Option<Duration> = &of.stale_max;
    let _: &Duration = &of.retry_first;
    let _: &Duration = &of.retry_max;
}

fn reads_status(of: &Status) {
    let _: &LogId = &of.log_id;
    let _: &Offset = &of.version;
    let _: &Hash = &of.hash;
    let _: &Timestamp = &of.recorded_at;
    let _: &Source = &of.source;
    let _: &bool = &of.connected;
    let _: &Offset = &of.server_version;
    let _: &Duration = &of.age;
    let _: &Duration = &of.heard_ago;
    let _: &u64 = &of.applied;
    let _: &u64 = &of.gaps;
    let _: &Option<String> = &of.trouble;
    let _: &Option<Stopped> = &of.stopped;
}

struct MyToken(Token);

impl MyToken {
    fn new(text: impl Into<String>) -> Token {
        Token::new(text)
    }
}

struct MyFollowerConfig(FollowerConfig);

impl MyFollowerConfig {
    fn new(server: impl Into<String>, token: Token) -> FollowerConfig {
        FollowerConfig::new(server, token)
    }
}

struct MySource(Source);

impl MySource {
    fn as_str(self) -> &'static str {
        self.0.as_str()
    }
}

struct MyStopped(Stopped);

impl MyStopped {
    fn code(&self) -> &'static str {
        self.0.code()
    }
}

fn matches_follower_error(of: &FollowerError) {
    match of {
        FollowerError::Address { why, .. } => {
            let _: &String = why;
        }
        FollowerError::Unreachable { server, why, .. } => {
            let _: &String = server;
            let _: &String = why;
        }
        FollowerError::Unauthenticated { server, .. } => {
            let _: &String = server;
        }
        FollowerError::Forbidden { narrow, .. } => {
            let _: &&'static str = narrow;
        }
        FollowerError::NotAServer { server, why, .. } => {
            let _: &String = server;
            let _: &String = why;
        }
        FollowerError::Refused { server, status, code, .. } => {
            let _: &String = server;
            let _: &u16 = status;
            let _: &String = code;
        }
        FollowerError::Stopped(it) => {
            let _: &Stopped = it;
        }
        FollowerError::Token => {}
    }
}

fn matches_stopped(of: &Stopped) {
    match of {
        Stopped::Fork { offset, .. } => {
            let _: &Offset = offset;
        }
        Stopped::OtherLog { known, found, .. } => {
            let _: &LogId = known;
            let _: &LogId = found;
        }
        Stopped::Damaged { offset, what, .. } => {
            let _: &Offset = offset;
            let _: &String = what;
        }
        Stopped::UnknownEvent { offset, what, .. } => {
            let _: &Offset = offset;
            let _: &String = what;
        }
        Stopped::Inconsistent { offset, what, .. } => {
            let _: &Offset = offset;
            let _: &String = what;
        }
    }
}

fn matches_not_fresh(of: &NotFresh) {
    match of {
        NotFresh::Stale { age, max, .. } => {
            let _: &Duration = age;
            let _: &Duration = max;
        }
        NotFresh::Stopped(it) => {
            let _: &Stopped = it;
        }
    }
}

fn matches_not_reached(of: &NotReached) {
    match of {
        NotReached::InTime { wanted, at, why, .. } => {
            let _: &Offset = wanted;
            let _: &Offset = at;
            let _: &Option<String> = why;
        }
        NotReached::Stopped { wanted, at, stopped, .. } => {
            let _: &Offset = wanted;
            let _: &Offset = at;
            let _: &Stopped = stopped;
        }
    }
}

fn matches_source(of: &Source) {
    match of {
        Source::Nats | Source::Http => {}
    }
}
