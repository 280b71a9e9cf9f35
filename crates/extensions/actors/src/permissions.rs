//! Asks Charter whether a client has the permission that a rule names. Nothing is cached, so a revocation counts at the
//! next event. The node has no credential of its own: it asks with the client's.

use crate::{
    bindings::types::User,
    event::{Address, Refusal},
    options::Options,
};
use anyhow::{Context, Result, anyhow, bail, ensure};
use charter_client::{
    BuildError, Client, StatusCode,
    types::{ActorCheck, ActorCheckRequest, Secret},
};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) struct Permissions {
    /// Absent without `--server`.
    client: Option<Client>,
}

enum Verdict {
    Allowed(User),
    Denied,
    Unauthenticated,
}

impl Permissions {
    pub(crate) fn new(options: &Options) -> Result<Self> {
        let Some(server) = &options.server else { return Ok(Self { client: None }) };
        ensure!(matches!(server.scheme(), "http" | "https"), "--server begins with https:// or http://");
        // The operator of the server decides for how long checks go on without its database.
        let builder = Client::builder(server.as_str()).timeout(TIMEOUT).allow_stale();
        let Some(path) = &options.server_ca else { return Ok(Self { client: Some(builder.build()?) }) };
        let pem = charter_read_file::read_small_text(path)
            .with_context(|| format!("`{}` can't be read", path.display()))?;
        let client = builder.authorities(pem.into_bytes()).build().map_err(|error| match error {
            BuildError::NoAuthority => anyhow!("`{}` contains no PEM certificate", path.display()),
            other => other.into(),
        })?;
        Ok(Self { client: Some(client) })
    }

    pub(crate) async fn require(
        &self,
        permission: &str,
        actor: &Address,
        credential: Option<&str>,
    ) -> Result<User, Refusal> {
        let credential = credential.ok_or(Refusal::Unauthenticated)?;
        match self.ask(permission, actor, credential).await {
            Ok(Verdict::Allowed(user)) => Ok(user),
            Ok(Verdict::Denied) => Err(Refusal::Forbidden),
            Ok(Verdict::Unauthenticated) => Err(Refusal::Unauthenticated),
            Err(error) => {
                tracing::warn!(%actor, "Charter could not be asked: {error:#}");
                Err(Refusal::ServerUnavailable)
            }
        }
    }

    async fn ask(&self, permission: &str, actor: &Address, credential: &str) -> Result<Verdict> {
        let client = self.client.as_ref().context("--server is not set")?;
        let question = ActorCheckRequest {
            permission: permission.to_owned(),
            class: actor.class.as_str().to_owned(),
            actor: actor.name.as_str().to_owned(),
        };
        match client.with_secret(Some(Secret::new(credential))).check_actor(&question).await {
            Ok(ActorCheck { allowed: true, user }) => {
                let username = user.username.context("it named no username")?;
                Ok(Verdict::Allowed(User { id: user.id.to_string(), username }))
            }
            Ok(_) => Ok(Verdict::Denied),
            Err(error) => match error.status() {
                Some(StatusCode::UNAUTHORIZED) => Ok(Verdict::Unauthenticated),
                Some(status) => bail!("it answered {status}"),
                None => Err(error.into()),
            },
        }
    }
}
