//! `charter-actors delete`. The owner of an actor answers reads from memory, so it has to do the deletion itself.
//! To ask it, this process takes a lease for a moment, which proves that it may write the bucket.

use crate::{
    actor::erase::{Erasure, erase},
    cluster::{
        lease::Lease,
        members::Members,
        protocol::{Identity, PeerMessage, SendError},
    },
    event::{Address, Event, Handled, Kind, Reply},
    options::duration,
    sync::within,
    version_watcher::Status,
};
use anyhow::{Context, Result, anyhow, bail};
use charter_deploy_bucket::{ActorName, App, AppName, Bucket, ClassName, Error, NodeId, Values};
use std::{
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

const LEASE: Duration = Duration::from_secs(30);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(40);
const PAUSE: Duration = Duration::from_secs(1);
/// This process listens nowhere: it owns no actor and no socket, so no node sends to it.
const NO_ADDRESS: &str = "127.0.0.1:0";

/// Which actor to delete.
#[derive(Debug, clap::Args)]
pub struct Deletion {
    /// The app; local/actors for a node with --actor
    #[arg(long, value_name = "TENANT/APP")]
    app: AppName,
    /// A folder, or s3://NAME[/PREFIX][?endpoint=URL&region=REGION]
    #[arg(long, value_name = "ADDRESS")]
    bucket: String,
    /// A file with AWS_ACCESS_KEY_ID=… and the like, instead of the environment
    #[arg(long, value_name = "FILE")]
    bucket_credentials: Option<PathBuf>,
    /// How long to try again while the actor's node can't be reached
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = duration)]
    wait: Duration,
    /// The class, which need not be deployed any more
    class: ClassName,
    /// The actor's name, not percent-encoded
    name: ActorName,
}

struct Deleter {
    app: App,
    actor: Address,
    identity: Identity,
    lease: Lease,
    members: Members,
}

impl Deletion {
    /// Deletes the actor's database, alarm and sockets. Returns `CLASS/NAME`.
    ///
    /// # Errors
    /// Fails if the actor never existed, or if the deletion is not confirmed.
    pub async fn run(self) -> Result<String> {
        // It fails only if the program has installed one already.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let credentials = self.bucket_credentials.as_deref().map(Values::read).transpose()?;
        let app = App::new(Bucket::open(&self.bucket, credentials.as_ref())?, self.app);
        let identity = Identity::new(NO_ADDRESS.into())?;
        let deleter = Deleter {
            actor: Address { class: self.class, name: self.name },
            lease: Lease::new(app.clone(), "charter-actors delete".into(), identity.peer.clone(), LEASE),
            members: Members::new(app.clone()),
            identity,
            app,
        };
        let deleted = deleter.delete(Instant::now() + self.wait).await;
        let ended = deleter.lease.end().await;
        deleted?;
        ended
            .context("the actor is deleted, but this program is listed as a node until its lease is over")?;
        Ok(deleter.actor.to_string())
    }
}

impl Deleter {
    async fn delete(&self, deadline: Instant) -> Result<()> {
        let Self { app, actor, members, .. } = self;
        let unconfirmed = || format!("the deletion of {actor} is not confirmed");
        loop {
            let obstacle = match erase(app, members, actor, None).await {
                Ok(Erasure::Done { .. }) => return Ok(()),
                Ok(Erasure::NeverExisted) => bail!("{} has no actor {actor} in {}", app.name(), app.bucket()),
                Ok(Erasure::OwnedBy(owner)) => match self.ask(&owner).await {
                    Ok(()) => return Ok(()),
                    Err(SendError::NotSent(obstacle)) => obstacle,
                    // Another attempt could delete a new actor of this name.
                    Err(SendError::Unknown(error)) => return Err(error).with_context(unconfirmed),
                },
                Err(Error::Conflict) => anyhow!("a node has just taken it"),
                Err(error) => return Err(error).with_context(unconfirmed),
            };
            if Instant::now() >= deadline {
                bail!("{actor} was not deleted, because its node could not be asked: {obstacle:#}");
            }
            tokio::time::sleep(PAUSE).await;
            // If the last node has died, no other one ends its lease.
            within(LEASE, members.review(&self.lease)).await?;
        }
    }

    async fn ask(&self, owner: &NodeId) -> Result<(), SendError> {
        self.lease.renew(&Status::default()).await.map_err(|error| SendError::NotSent(error.into()))?;
        let message = PeerMessage::Event(Arc::new(Event::of_node(self.actor.clone(), Kind::Delete)), 0);
        match self.identity.send(&self.lease, &self.members, owner, &message, ANSWER_TIMEOUT).await? {
            Handled::Replied(Reply { outcome: Ok(_), .. }) => Ok(()),
            Handled::Replied(Reply { outcome: Err(refusal), .. }) => Err(SendError::Unknown(refusal.into())),
            Handled::Elsewhere(_) | Handled::Behind(_) => {
                Err(SendError::NotSent(anyhow!("the actor has moved")))
            }
        }
    }
}
