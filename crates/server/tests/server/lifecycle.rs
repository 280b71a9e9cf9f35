//! A server starts, answers, stops, and releases its port and its store.

use charter_server::{ErrorKind, Options, Reporter, Server, ServerError, StartProgress};
use clap::{Args, Command, FromArgMatches};
use reqwest::{Client, StatusCode};
use serde_json::{Value, json};
use std::{path::Path, sync::Arc};

/// A new installation has nothing to warn about, and nothing to wait for.
struct NoOutput;

impl Reporter for NoOutput {
    fn announce(&self, text: &str) -> Result<(), ServerError> {
        panic!("announced: {text}")
    }

    fn warn(&self, text: &str) {
        panic!("warned: {text}")
    }

    fn progress(&self, _: StartProgress) {}
}

async fn start(data: &Path) -> Result<Server, ServerError> {
    let command = Options::augment_args(Command::new("serve")).mut_args(|arg| arg.env(None::<&str>));
    let matches =
        command.get_matches_from(["serve", "--listen", "127.0.0.1:0", "--data", data.to_str().unwrap()]);
    Server::start(Options::from_arg_matches(&matches).unwrap(), Arc::new(NoOutput)).await
}

fn setup_url(server: &Server) -> String {
    format!("{}/api/v1/setup", server.banner().url())
}

async fn needs_setup(http: &Client, server: &Server) -> bool {
    let state: Value = http.get(setup_url(server)).send().await.unwrap().json().await.unwrap();
    state["needed"].as_bool().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn stopped_server_leaves_its_store_to_the_next() {
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let http = Client::builder().no_proxy().build().unwrap();

    let server = start(&data).await.unwrap();
    assert!(needs_setup(&http, &server).await);
    let code = server.banner().setup_code.as_ref().unwrap().expose();
    let administrator = json!({"code": code, "username": "ada", "password": "seven violet tugboats yodel"});
    let created = http.post(setup_url(&server)).json(&administrator).send().await.unwrap();
    assert_eq!(created.status(), StatusCode::CREATED);
    assert_eq!(start(&data).await.err().map(|error| error.kind), Some(ErrorKind::StoreInUse));

    let url = setup_url(&server);
    server.stop().await.unwrap();
    assert!(http.get(url).send().await.is_err());

    let next = start(&data).await.unwrap();
    assert!(next.banner().setup_code.is_none());
    assert!(!needs_setup(&http, &next).await);
    next.stop().await.unwrap();
}
