//! A third-party identity provider, and a browser that signs in with it.

use crate::{Installation, Server, eventually};
use anyhow::{Context, bail, ensure};
use charter_test_services::free_port;
use reqwest::{Method, StatusCode, Url, header};
use std::{
    collections::HashMap,
    path::Path,
    process::{Child, Command, Stdio},
};

/// How long the provider may take to start.
const READY_SECONDS_MAX: u64 = 60;
/// The most pages that a sign-in may have.
const PAGES_MAX: usize = 30;
/// The client secret of the installation at the provider.
pub const CLIENT_SECRET: &str = "a client's secret/of+this test";

/// npm's `oidc-provider` on loopback. It accepts every login name with any password. Its process is killed when this is
/// dropped.
pub struct Provider {
    child: Option<Child>,
    port: u16,
    redirect: String,
}

impl Provider {
    /// Starts a provider for an installation with this public URL.
    ///
    /// # Errors
    /// Fails if Node.js or the package is missing. The error says how to install it.
    pub async fn start(public_url: &str) -> anyhow::Result<Self> {
        let redirect = format!("{public_url}/api/v1/session/oidc/callback");
        let mut provider = Self { child: None, port: free_port()?, redirect };
        provider.restart().await?;
        Ok(provider)
    }

    /// Starts the provider again on the same port. It has lost all its sessions.
    ///
    /// # Errors
    /// Fails if Node.js or the package is missing.
    pub async fn restart(&mut self) -> anyhow::Result<()> {
        charter_test_services::Tool::NODE_TOOLS.require()?;
        let tools = Path::new(env!("CARGO_MANIFEST_DIR")).join("tools");
        let is_installed = tools.join("node_modules/oidc-provider/package.json").is_file();
        ensure!(is_installed, "npm's `oidc-provider` is missing: run `make setup`");
        let child = Command::new("node")
            .arg(tools.join("oidc_provider.mjs"))
            .args([&self.port.to_string(), &self.redirect])
            .env("CLIENT_SECRET", CLIENT_SECRET)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .context("`node` can't be started: Node.js is needed")?;
        self.child = Some(child);
        let http = crate::caller::client();
        let keys_url = format!("{}/jwks", self.issuer());
        eventually("the provider answers", READY_SECONDS_MAX, async || {
            http.get(&keys_url).send().await.is_ok()
        })
        .await
    }

    /// Kills the process.
    ///
    /// # Errors
    /// Fails if the process can't be killed.
    pub fn stop(&mut self) -> anyhow::Result<()> {
        if let Some(mut child) = self.child.take() {
            child.kill()?;
            child.wait()?;
        }
        Ok(())
    }

    pub fn issuer(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// Configures an installation to sign users in with this provider.
    ///
    /// # Errors
    /// Fails if the file with the client secret can't be written.
    pub fn configure(&self, installation: Installation, public_url: &str) -> anyhow::Result<Installation> {
        let file = installation.secret_file("client-secret", CLIENT_SECRET)?;
        Ok(installation
            .with_env("CHARTER_PUBLIC_URL", public_url)
            .with_env("CHARTER_OIDC_ISSUER", self.issuer())
            .with_env("CHARTER_OIDC_CLIENT_ID", "charter")
            .with_env("CHARTER_OIDC_CLIENT_SECRET_FILE", file.display().to_string())
            .with_env("CHARTER_OIDC_NAME", "Example")
            .with_env("CHARTER_OIDC_SCOPES", "openid email"))
    }
}

impl Drop for Provider {
    fn drop(&mut self) {
        // This fails if the process has exited already.
        let _ = self.stop();
    }
}

/// Starts a provider, and a server that signs users in with it.
///
/// # Errors
/// Fails if either does not start.
pub async fn server_and_provider(
    installation: Installation,
) -> anyhow::Result<(Installation, Server, Provider)> {
    let port = free_port()?;
    let url = format!("http://127.0.0.1:{port}");
    let provider = Provider::start(&url).await?;
    let installation = provider.configure(installation, &url)?;
    let server = Server::start_nth(&installation, 0, port).await?;
    Ok((installation, server, provider))
}

/// The browser of a user. It stores cookies, fills in forms and follows redirects.
pub struct Browser {
    http: reqwest::Client,
    cookies: HashMap<String, String>,
    /// The login name of the user at the provider.
    login: String,
}

/// A response to the browser.
#[derive(Debug)]
pub struct Page {
    pub status: u16,
    /// The target, if the response is a redirect.
    pub location: Option<String>,
    pub headers: header::HeaderMap,
    pub text: String,
}

impl Page {
    /// The error code (`code`) of a problem document, or an empty text.
    pub fn code(&self) -> String {
        let body: serde_json::Value = serde_json::from_str(&self.text).unwrap_or_default();
        body.get("code").and_then(|code| code.as_str()).unwrap_or_default().to_owned()
    }
}

impl Browser {
    /// Creates a browser without cookies, for a user with this login name at the provider.
    ///
    /// # Errors
    /// Fails if TLS can't be set up.
    pub fn new(login: &str) -> anyhow::Result<Self> {
        drop(crate::caller::client());
        let http = reqwest::Client::builder()
            .tls_certs_only([])
            .redirect(reqwest::redirect::Policy::none())
            .build()?;
        Ok(Self { http, cookies: HashMap::new(), login: login.to_owned() })
    }

    /// The value of a stored cookie.
    pub fn cookie(&self, name: &str) -> Option<&str> {
        self.cookies.get(name).map(String::as_str)
    }

    pub fn set_cookie(&mut self, name: &str, value: &str) {
        self.cookies.insert(name.to_owned(), value.to_owned());
    }

    /// Opens a URL without following redirects.
    ///
    /// # Errors
    /// Fails if the server does not answer.
    pub async fn open(&mut self, url: &str) -> anyhow::Result<Page> {
        self.send(Method::GET, url, &[], None).await
    }

    /// Opens a URL with additional headers, without following redirects.
    ///
    /// # Errors
    /// Fails if the server does not answer.
    pub async fn open_with(&mut self, url: &str, headers: &[(&str, &str)]) -> anyhow::Result<Page> {
        self.send(Method::GET, url, headers, None).await
    }

    /// Sends a JSON body with POST, and the headers that a page of the installation sends.
    ///
    /// # Errors
    /// Fails if the server does not answer.
    pub async fn send_json(&mut self, url: &str, body: &serde_json::Value) -> anyhow::Result<Page> {
        let origin = Url::parse(url)?.origin().ascii_serialization();
        let headers =
            [("origin", origin.as_str()), ("x-charter-request", "1"), ("content-type", "application/json")];
        self.send(Method::POST, url, &headers, Some(body.to_string())).await
    }

    /// Follows redirects and submits forms. Stops at a redirect whose target contains `until`, without opening it, or
    /// at a page without a form.
    ///
    /// # Errors
    /// Fails if there are too many pages, or a server does not answer.
    pub async fn follow(&mut self, url: &str, until: &str) -> anyhow::Result<Page> {
        let mut current = Url::parse(url)?;
        let mut page = self.open(current.as_str()).await?;
        for _ in 0..PAGES_MAX {
            if let Some(location) = page.location.clone() {
                if location.contains(until) {
                    return Ok(page);
                }
                current = current.join(&location)?;
                page = self.open(current.as_str()).await?;
            } else if let Some((action, fields)) = form(&page.text) {
                current = current.join(&action)?;
                let body = self.fill_form(fields);
                let headers = [("content-type", "application/x-www-form-urlencoded")];
                page = self.send(Method::POST, current.as_str(), &headers, Some(body)).await?;
            } else {
                return Ok(page);
            }
        }
        bail!("too many pages, the last is {current}: {page:?}")
    }

    fn fill_form(&self, fields: Vec<(String, String)>) -> String {
        let mut url = match Url::parse("http://form/") {
            Ok(url) => url,
            Err(_) => return String::new(),
        };
        for (name, value) in fields {
            let value = match name.as_str() {
                "login" => &self.login,
                "password" => "any",
                _ => &value,
            };
            url.query_pairs_mut().append_pair(&name, value);
        }
        url.query().unwrap_or_default().to_owned()
    }

    async fn send(
        &mut self,
        method: Method,
        url: &str,
        headers: &[(&str, &str)],
        body: Option<String>,
    ) -> anyhow::Result<Page> {
        let cookies: Vec<String> =
            self.cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let mut request = self.http.request(method, url);
        if !cookies.is_empty() {
            request = request.header(header::COOKIE, cookies.join("; "));
        }
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let response = request.body(body.unwrap_or_default()).send().await?;
        for line in response.headers().get_all(header::SET_COOKIE) {
            self.store_cookie(line.to_str()?);
        }
        let is_redirect = response.status().is_redirection() && response.status() != StatusCode::NOT_MODIFIED;
        let location = response.headers().get(header::LOCATION).filter(|_| is_redirect);
        let location = location.and_then(|value| value.to_str().ok()).map(str::to_owned);
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        Ok(Page { status, location, headers, text: response.text().await? })
    }

    fn store_cookie(&mut self, line: &str) {
        let Some((name, value)) = line.split(';').next().and_then(|pair| pair.split_once('=')) else {
            return;
        };
        let is_deleted = line.contains("Max-Age=0") || value.is_empty();
        if is_deleted {
            self.cookies.remove(name.trim());
        } else {
            self.cookies.insert(name.trim().to_owned(), value.to_owned());
        }
    }
}

/// The action and the fields of the first form on a page.
fn form(page: &str) -> Option<(String, Vec<(String, String)>)> {
    let (_, rest) = page.split_once("<form")?;
    let (form, _) = rest.split_once("</form>")?;
    let (head, inside) = form.split_once('>')?;
    let action = attribute(head, "action")?;
    let inputs = inside.split("<input").skip(1).filter_map(|input| {
        let input = input.split('>').next()?;
        Some((attribute(input, "name")?, attribute(input, "value").unwrap_or_default()))
    });
    Some((action, inputs.collect()))
}

fn attribute(tag: &str, name: &str) -> Option<String> {
    let (_, rest) = tag.split_once(&format!("{name}=\""))?;
    rest.split_once('"').map(|(value, _)| value.replace("&amp;", "&"))
}
