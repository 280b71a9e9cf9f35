//! `charter login --browser` over SSH, where the browser can't reach the port of the command line.

use super::{requests::post, terminal::Conversation};
use charter_tests::{DatabaseKind, Installation, Server, eventually};
use serde_json::json;
use std::{fs, os::unix::fs::PermissionsExt};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn named_browser_is_started_and_its_last_address_can_be_pasted() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let server = Server::start(&installation).await.unwrap();
    let ada = server.set_up().await.unwrap();
    let browser = installation.secret_file("browser", "#!/bin/sh\necho \"$1\" >\"$0.opened\"\n").unwrap();
    fs::set_permissions(&browser, fs::Permissions::from_mode(0o700)).unwrap();

    let mut command = installation.command().unwrap();
    command.args(["login", "--browser", "--server", &server.url]);
    command.env("BROWSER", format!("{0}.missing:{0}", browser.display()));
    let mut login = Conversation::through_pipes(command);
    login.until("port=").await;
    let port: u16 = login.until("&challenge=").await.parse().unwrap();
    let challenge = login.until("\n").await;
    let address = format!("{}/#/terminal?port={port}&challenge={challenge}\n", server.url);
    let opened = || fs::read_to_string(browser.with_extension("opened")).unwrap_or_default();
    eventually("the browser gets the address", 20, async || opened() == address).await.unwrap();

    login.write(&address).await;
    login
        .answer("Paste the whole address", &format!("http://127.0.0.1:{port}/?state=other&code=other"))
        .await;
    let confirmation = json!({"challenge": challenge, "port": port});
    let confirmed = post(&ada, "/session/terminal/confirm", confirmation).await;
    login.answer("belongs to another sign-in", confirmed.text("location").unwrap()).await;
    login.until("Signed in as").await;
    login.end().await.with(0, "");
    installation.run_ok(&["account", "whoami"]).unwrap();
    server.stop().unwrap();
}
