//! A server for a demo with a past. Its clock begins in the past, and visitors sign in without a password. So it always
//! makes its own empty store, and deletes that store when it stops.

use crate::{
    banner::Banner,
    demo_clock::DemoClock,
    error::{Result, ResultExt, ServerError},
    options::{Options, Setup},
    reporter::Reporter,
    server::Server,
};
use std::{sync::Arc, time::Duration};
use tempfile::TempDir;

const DECISION_DAYS_MIN: u16 = 90;

pub struct DemoServer {
    server: Server,
    clock: Arc<DemoClock>,
    folder: TempDir,
}

impl DemoServer {
    /// Starts an empty installation as if it were some days ago.
    pub async fn start(options: Options, reporter: Arc<dyn Reporter>, days_ago: u8) -> Result<Self> {
        if !options.listening.listen.ip().is_loopback() || options.mail.public_url()?.is_some() {
            return Err(ServerError::usage("anyone can sign in to the demo, so it serves only this machine")
                .hint("listen on 127.0.0.1, and leave out `--public-url`"));
        }
        let folder = TempDir::with_prefix("charter-dev-").context("create a temporary folder")?;
        let mut options = options.in_folder(folder.path().join("data"))?;
        options.decision_log.decision_days = options.decision_log.decision_days.max(DECISION_DAYS_MIN);
        // Another user of this machine can be the demo's administrator, and must not start programs through it.
        options.features.modules.no_modules = true;
        let clock = Arc::new(DemoClock::new(days_ago));
        let setup = Setup { demo_clock: Some(Arc::clone(&clock)), ..options.into_setup()? };
        Ok(Self { server: Server::start_with(setup, reporter).await?, clock, folder })
    }

    pub const fn banner(&self) -> &Banner {
        self.server.banner()
    }

    /// Moves on to a later day, and to a time of that day in UTC. The clock never goes back.
    pub async fn advance_to(&self, days_ago: u8, time_of_day: Option<Duration>) -> Result<()> {
        let control = &self.server.control;
        let target = DemoClock::time_in_past(days_ago, time_of_day);
        // Stop where a grant ends on the way, so that the history records each expiry at its time.
        let mut reached = None;
        while let Some(end) =
            control.policy().next_grant_end().filter(|end| reached < Some(*end) && *end < target)
        {
            self.clock.advance_to(end);
            control.housekeeping(false).await;
            reached = Some(end);
        }
        self.clock.advance_to(target);
        control.decision_log().flush().await.context("store the decisions of the demo")
    }

    pub async fn stop(self) -> Result<()> {
        self.server.stop().await?;
        self.folder.close().context("delete the temporary folder")
    }
}
