//! The URL and the secrets of a webhook, and one signed request to it.

use crate::webhook::{
    addresses::{PublicResolver, require_public},
    failure::{Cause, Failure},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use hmac::{Hmac, KeyInit, Mac};
use reqwest::{
    Client, Url,
    header::{CONTENT_TYPE, RETRY_AFTER},
    redirect,
};
use sha2::Sha256;
use std::{sync::Arc, time::Duration};

const TIMEOUT: Duration = Duration::from_secs(15);

/// Where events are sent.
pub struct Endpoint {
    url: Url,
    /// Each one signs every request, so that a receiver can change from one to another.
    keys: Vec<Hmac<Sha256>>,
    client: Client,
}

impl Endpoint {
    /// Checks the settings. No error repeats them, because a URL can be a secret too.
    pub fn new(
        url: &str,
        secret: &str,
        second_secret: Option<&str>,
        allow_private: bool,
    ) -> Result<Self, Cause> {
        let url = parse_url(url, allow_private)?;
        let keys = [secret].into_iter().chain(second_secret).map(parse_secret).collect::<Result<_, _>>()?;
        let client = Client::builder()
            .user_agent(concat!("charter/", env!("CARGO_PKG_VERSION")))
            .timeout(TIMEOUT)
            .redirect(redirect::Policy::none())
            .no_proxy();
        Ok(Self {
            url,
            keys,
            client: if allow_private { client } else { client.dns_resolver(Arc::new(PublicResolver)) }
                .build()?,
        })
    }

    pub(crate) async fn send(&self, id: &str, unix_seconds: i64, body: String) -> Result<(), Failure> {
        let signed = format!("{id}.{unix_seconds}.{body}");
        let signatures =
            self.keys.iter().map(|key| key.clone().chain_update(&signed).finalize().into_bytes());
        let signatures: Vec<_> = signatures.map(|bytes| format!("v1,{}", STANDARD.encode(bytes))).collect();
        let request = self
            .client
            .post(self.url.clone())
            .header(CONTENT_TYPE, "application/json")
            .header("webhook-id", id)
            .header("webhook-timestamp", unix_seconds)
            .header("webhook-signature", signatures.join(" "));
        let response = request.body(body).send().await;
        let response = response.map_err(|error| Failure::without_response(error.without_url()))?;
        if response.status().is_success() {
            return Ok(());
        }
        let retry_after = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        Err(Failure::of_response(response.status(), retry_after, unix_seconds))
    }
}

fn parse_url(text: &str, allow_private: bool) -> Result<Url, &'static str> {
    let url = Url::parse(text.trim()).map_err(|_| "the URL of the webhook is not valid")?;
    if url.scheme() != "https" && !(allow_private && url.scheme() == "http") {
        return Err("a webhook needs HTTPS; with `--webhook-allow-private` HTTP works too");
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err("the URL of a webhook must not have a user or password: its requests are signed");
    }
    if !allow_private {
        require_public(url.host_str().and_then(|host| host.trim_matches(['[', ']']).parse().ok()))?;
    }
    Ok(url)
}

fn parse_secret(text: &str) -> Result<Hmac<Sha256>, &'static str> {
    let key = STANDARD
        .decode(text.trim().trim_start_matches("whsec_"))
        .ok()
        .filter(|key| (24..=64).contains(&key.len()));
    key.and_then(|key| Hmac::new_from_slice(&key).ok()).ok_or(
        "a webhook needs a secret of 24 to 64 bytes in Base64, such as `openssl rand -base64 32` prints",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_address_is_refused_in_every_spelling() {
        let hosts = "127.0.0.1 [::1] [::ffff:127.0.0.1] 0 2130706433 0x7f.1 169.254.169.254 [fd00::1] [64:ff9b::a00:1]";
        for url in hosts.split(' ').map(|host| format!("https://{host}/")) {
            assert!(parse_url(&url, false).unwrap_err().contains("private address"), "{url}");
            parse_url(&url, true).unwrap();
        }
        for url in ["file:///a", "gopher://example.org", "https://good@example.org", "example.org"] {
            assert!(parse_url(url, true).is_err(), "{url}");
        }
        assert!(
            parse_url("http://example.org", false).is_err()
                && parse_url("https://example.org", false).is_ok()
        );
    }
}
