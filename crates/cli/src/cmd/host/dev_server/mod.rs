//! `charter serve --dev`: a temporary installation for an application's development and tests. It is the real server,
//! set up through its own API.

mod application;

use crate::{
    app::App,
    client::Client,
    cmd::{manage::catalog, shared::documents::read_document},
    exit::{Failure, Outcome, ResultExt},
};
use application::Application;
use charter_api_types::{
    CatalogDocument, IntegrationCreate, Secret, SessionStarted, SetupRequest, SignInRequest,
};
use charter_server::{Banner, Options, OuterLayer, Reporter, Server, shutdown_signal};
use serde_json::{Value, json};
use std::{path::Path, sync::Arc};
use uuid::Uuid;

/// With a dot, it is the name of no namespace, and so of no integration's service.
const ADMINISTRATOR: &str = "dev.admin";

const TOKEN_CHARACTERS_MIN: usize = 16;
const TOKEN_CHARACTERS_MAX: usize = 256;

/// Reads the token that a developer has chosen.
pub(super) fn parse_token(text: &str) -> Result<Secret, String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'));
    if is_plain && (TOKEN_CHARACTERS_MIN..=TOKEN_CHARACTERS_MAX).contains(&text.len()) {
        return Ok(Secret::new(text));
    }
    Err(format!("use {TOKEN_CHARACTERS_MIN} to {TOKEN_CHARACTERS_MAX} letters, digits, `-` and `_`"))
}

/// Runs until SIGINT or SIGTERM, and then deletes the data.
pub(super) async fn run(
    app: &App,
    mut options: Options,
    file: &Path,
    token: Option<Secret>,
    reporter: Arc<dyn Reporter>,
) -> Outcome<()> {
    let catalog = catalog::parse(file, &read_document(file)?)?;
    let stop = shutdown_signal()?;
    let folder =
        tempfile::Builder::new().prefix("charter-dev-").tempdir().context("create a temporary folder")?;
    let shared = application::Shared::default();
    let of_layer = Arc::clone(&shared);
    options.outer_layer =
        Some(OuterLayer(Arc::new(move |api| application::in_front_of(api, Arc::clone(&of_layer)))));
    let server = Server::start(options.in_folder(folder.path().join("data"))?, reporter).await?;
    let ready = set_up(server.banner(), catalog, token, &shared)
        .await
        .and_then(|line| app.out.line(&line.to_string()));
    if ready.is_ok() {
        stop.await;
    }
    let stopped = server.stop().await;
    ready?;
    stopped?;
    folder.close().context("delete the temporary folder")
}

/// Creates an administrator and the integration, and returns what a program needs to use them.
async fn set_up(
    banner: &Banner,
    catalog: CatalogDocument,
    token: Option<Secret>,
    shared: &application::Shared,
) -> Outcome<Value> {
    let password = Secret::new(Uuid::new_v4().simple().to_string());
    let session = first_administrator(banner, ADMINISTRATOR, &password).await?;
    let name = catalog.namespace.clone().ok_or_else(|| Failure::usage("the catalog has no `namespace`"))?;
    let folder = name.as_str().parse().context("name the folder")?;
    let new = IntegrationCreate { name, folder, catalog, acts_for: Vec::new(), quota: None };
    let administrator = Client::new(banner.url(), Some(session.clone()), None)?;
    let created =
        Application::create(banner.url(), administrator, password.clone(), new.clone(), token).await?;
    let application = shared.get_or_init(|| created);
    Ok(json!({
        "url": banner.url(),
        "token": application.token.expose(),
        "integration": new.name,
        "folder": format!("folder:{}", new.folder),
        "admin_username": ADMINISTRATOR,
        "admin_password": password.expose(),
        "admin_token": session.expose(),
    }))
}

/// Returns the secret of their session.
pub(super) async fn first_administrator(
    banner: &Banner,
    username: &str,
    password: &Secret,
) -> Outcome<Secret> {
    let client = Client::new(banner.url(), None, None)?;
    let code =
        banner.setup_code.as_ref().ok_or_else(|| Failure::error("the new server has no setup code"))?;
    let setup = SetupRequest {
        code: Secret::new(code.expose()),
        username: username.parse().context("name the administrator")?,
        password: password.clone(),
        display_name: None,
        email: None,
    };
    client.post("/setup", &setup).await?;
    sign_in(&banner.url(), username, password).await
}

async fn sign_in(url: &str, username: &str, password: &Secret) -> Outcome<Secret> {
    let client = Client::new(url.to_owned(), None, None)?;
    let sign_in = SignInRequest {
        username: username.to_owned(),
        password: password.clone(),
        cookie: false,
        proof: None,
    };
    let started: SessionStarted = client.post("/session", &sign_in).await?.parse()?;
    started.secret.ok_or_else(|| Failure::error("the new server returned no session"))
}
