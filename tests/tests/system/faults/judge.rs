//! Compares the log with the record, and every copy with the log, while the load is paused.

use super::{
    api::{COMMAND_PREFIX, TIMEOUT, patiently},
    fixture::{Fixture, LEAVING_USER},
    invariant::Invariant,
    load::USERS,
};
use anyhow::{Context, ensure};
use charter_bus_nats::NatsConfig;
use charter_follower::{Follower, FollowerConfig, Token};
use charter_tables::PROJECTIONS;
use charter_tests::Log;
use futures_util::future::try_join_all;

/// What the judge has seen of the log so far.
pub(super) struct Seen {
    pub(super) log: Log,
    /// The stream was compared up to this offset.
    pub(super) stream_offset: u64,
    follower: Follower,
}

impl Seen {
    /// Starts a follower, and reads nothing yet.
    pub(super) async fn start(fixture: &Fixture) -> anyhow::Result<Self> {
        let admin = &fixture.api.admins[0];
        let mut config = FollowerConfig::new(admin.url(), Token::new(admin.secret()?));
        config.nats = Some(NatsConfig::new(fixture.nats.url().parse()?, "faults"));
        let follower =
            patiently("a follower starts", async || Ok(Follower::start(config.clone()).await?)).await?;
        Ok(Self { log: Log::empty(fixture.log_id), stream_offset: 0, follower })
    }

    /// Forgets what was seen, because the log may have lost it.
    pub(super) async fn begin_again(&mut self, fixture: &Fixture) -> anyhow::Result<()> {
        std::mem::replace(self, Self::start(fixture).await?).end().await;
        Ok(())
    }

    pub(super) async fn end(self) {
        self.follower.shutdown().await;
    }

    /// Pauses the load, and checks what is new since the last time. The chain shows that the rest is unchanged.
    pub(super) async fn judge(&mut self, fixture: &mut Fixture) -> anyhow::Result<()> {
        fixture.load.pause().await;
        fixture.wait_until_ready().await?;
        self.read_log(fixture).await?;
        let checked = self.log.check_commands(&fixture.api.record().acknowledged, COMMAND_PREFIX);
        checked.context(Invariant::EachCommandOnce)?;
        for user in USERS {
            fixture.api.check_everywhere(user, false).await?;
        }
        check_not_erased(fixture).await.context(Invariant::TimeIsTrue)?;
        self.check_copies(fixture).await.context(Invariant::CopiesEqualLog)
    }

    /// Reads everything again from the first event: the stored bytes, each message, and each row of the tables.
    pub(super) async fn judge_all(&mut self, fixture: &mut Fixture) -> anyhow::Result<()> {
        self.stream_offset = 0;
        self.judge(fixture).await?;
        fixture.run(0, &["system", "verify"]).await.context(Invariant::ChainVerifies)?;
        fixture.run(0, &["system", "replay", "rebuild"]).await.context(Invariant::CopiesEqualLog)?;
        Ok(())
    }

    async fn read_log(&mut self, fixture: &Fixture) -> anyhow::Result<()> {
        let read = patiently("the log is read", async || {
            let acknowledged = fixture.api.record().version();
            let state = fixture.api.read(0, "/api/v1/log").await?;
            // Otherwise a server that ignores the required version would seem to have lost commands.
            ensure!(state.version >= Some(acknowledged), "the server is behind {acknowledged}: {state:?}");
            self.log.read_more(&fixture.api.admins[0]).await
        });
        read.await.context(Invariant::ChainVerifies)
    }

    async fn check_copies(&mut self, fixture: &Fixture) -> anyhow::Result<()> {
        for (server, admin) in fixture.api.admins.iter().enumerate() {
            // Housekeeping may append meanwhile, here and below.
            let digest = patiently("the server is at the head", async || {
                self.log.read_more(admin).await?;
                let state = fixture.api.read(server, "/api/v1/log?digest=true").await?;
                ensure!(state.version == Some(self.log.head()), "the head is {}: {state:?}", self.log.head());
                Ok(state.text("state_digest").context("no digest in the response")?.to_owned())
            });
            ensure!(
                digest.await? == self.log.state_digest()?,
                "server {server} has another state than the log"
            );
        }
        patiently("the tables are at the head", async || check_tables(fixture).await).await?;
        self.check_stream(fixture).await?;
        patiently("the index is right", async || fixture.load.check_index().await).await?;
        self.check_follower(fixture).await
    }

    async fn check_stream(&mut self, fixture: &Fixture) -> anyhow::Result<()> {
        let stream = fixture.stream().await?;
        // A message is never changed, so a real difference outlasts the repetitions.
        patiently("the stream equals the log", async || {
            self.log.read_more(&fixture.api.admins[0]).await?;
            stream.check_equals_after(&self.log, self.stream_offset).await
        })
        .await?;
        self.stream_offset = self.log.head();
        Ok(())
    }

    async fn check_follower(&mut self, fixture: &Fixture) -> anyhow::Result<()> {
        loop {
            let (last, _) = self.log.events.last().context("the log is empty")?;
            let head = last.offset;
            let policy = self.follower.wait_for_version(head, TIMEOUT).await?;
            if policy.version() == head {
                let digest: String = policy.digest().iter().map(|byte| format!("{byte:02x}")).collect();
                ensure!(digest == self.log.state_digest()?, "the follower has another state than the log");
                return Ok(());
            }
            let ahead = policy.version().get();
            patiently("the log has the follower's events", async || {
                self.log.read_more(&fixture.api.admins[0]).await?;
                ensure!(self.log.head() >= ahead, "the follower is at {ahead}");
                Ok(())
            })
            .await?;
        }
    }
}

/// Checks that all projections follow the log, and have everything that is acknowledged.
async fn check_tables(fixture: &Fixture) -> anyhow::Result<()> {
    // On a busy machine, work on the tables gets little time unless a reader waits at the server that does it.
    try_join_all((0..fixture.count()).map(|server| fixture.api.read(server, "/api/v1/audit?limit=1")))
        .await?;
    let projections = fixture.api.read(0, "/api/v1/projections").await?;
    let items = projections.body["items"].as_array().context("no projections")?;
    let current = items.iter().filter(|item| item["status"] == "following" && item["behind"] == 0);
    ensure!(current.count() == PROJECTIONS.len(), "{}", projections.body);
    Ok(())
}

async fn check_not_erased(fixture: &Fixture) -> anyhow::Result<()> {
    let path = format!("/api/v1/users/{LEAVING_USER}");
    let user = patiently("the server shows the user", async || {
        let user = fixture.api.admins[0].get(&path).await?;
        ensure!(user.status != 503, "{user:?}");
        Ok(user)
    });
    let user = user.await?;
    ensure!(user.text("status") == Some("awaiting_deletion"), "a user is erased before their time: {user:?}");
    Ok(())
}
