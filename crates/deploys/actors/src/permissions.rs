//! Asks Charter whether a client has the permission that a rule names. Nothing is cached, so a revocation counts at the
//! next event. The node has no credential of its own: it asks with the client's.

use crate::{
    bindings::types::User,
    event::{Address, Refusal},
    options::Options,
};
use anyhow::{Context, Result, ensure};
use reqwest::{Certificate, Client, StatusCode, redirect};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) struct Permissions(Option<(Client, String)>);

#[derive(serde::Deserialize)]
struct Decision {
    allowed: bool,
    user: User,
}

impl Permissions {
    pub(crate) fn new(options: &Options) -> Result<Self> {
        let Some(server) = &options.server else { return Ok(Self(None)) };
        ensure!(matches!(server.scheme(), "http" | "https"), "--server begins with https:// or http://");
        let mut client = Client::builder().timeout(TIMEOUT).redirect(redirect::Policy::none()).no_proxy();
        if let Some(path) = &options.server_ca {
            let pem = std::fs::read(path).with_context(|| format!("`{}` can't be read", path.display()))?;
            let authorities = Certificate::from_pem_bundle(&pem)?;
            ensure!(!authorities.is_empty(), "`{}` contains no PEM certificate", path.display());
            client = client.tls_certs_only(authorities);
        }
        Ok(Self(Some((
            client.build()?,
            format!("{}/api/v1/apps/check", server.as_str().trim_end_matches('/')),
        ))))
    }

    pub(crate) async fn require(
        &self,
        permission: &str,
        actor: &Address,
        credential: Option<&str>,
    ) -> Result<User, Refusal> {
        let credential = credential.ok_or(Refusal::Unauthenticated)?;
        match self.ask(permission, actor, credential).await {
            Ok(Some(Decision { allowed: true, user })) => Ok(user),
            Ok(Some(_)) => Err(Refusal::Forbidden),
            Ok(None) => Err(Refusal::Unauthenticated),
            Err(error) => {
                tracing::warn!(%actor, "Charter could not be asked: {error:#}");
                Err(Refusal::ServerUnavailable)
            }
        }
    }

    async fn ask(&self, permission: &str, actor: &Address, credential: &str) -> Result<Option<Decision>> {
        let (client, url) = self.0.as_ref().context("--server is not set")?;
        let question =
            serde_json::json!({ "permission": permission, "class": actor.class, "actor": actor.name });
        let response = client.post(url).bearer_auth(credential).json(&question).send().await?;
        match response.status() {
            StatusCode::UNAUTHORIZED => Ok(None),
            StatusCode::OK => Ok(Some(response.json().await?)),
            status => anyhow::bail!("it answered {status}"),
        }
    }
}
