//! A take-over stops the servers of the old installation, and a mistaken take-over can be taken back.

use super::site::*;
use charter_control::{Clock, SystemClock};
use charter_tests::{ADMIN, PASSWORD, Server};
use serde_json::json;
use std::time::Duration;

const TAKE_OVER: &str = "system restore --take-over --keep-credentials";

#[tokio::test(flavor = "multi_thread")]
async fn take_over_refuses_while_the_old_installation_makes_changes() {
    let backups = Backups::new();
    let [old, new] = [(); 2].map(|()| backups.installation());
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    backups.add_user(&admin, "ann").await;
    let application = admin.clone();
    let changes = tokio::spawn(async move {
        for number in 0.. {
            drop(application.post("/api/v1/groups", &json!({"slug": format!("g{number}")})).await);
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    });

    let refused = tokio::task::block_in_place(|| on_host(&new, TAKE_OVER));

    assert!(refused.status.code() == Some(5) && stderr(&refused).contains("still runs"), "{refused:?}");
    assert!(backups.files(".timeline").is_empty() && !new.data_folder(0).join("charter.db").exists());
    let copy = backups.installation();
    let until = format!("system restore --repeat none --until {}", SystemClock.now());
    let copied = tokio::task::block_in_place(|| on_host(&copy, &until));
    assert!(stderr(&copied).contains("only a copy") && backups.files(".timeline").is_empty(), "{copied:?}");
    let forced = tokio::task::block_in_place(|| on_host(&new, &format!("{TAKE_OVER} --even-if-running")));
    assert!(matches!(forced.status.code(), Some(0 | 3)), "{forced:?}");
    server.wait_for_readiness(false, 60).await.unwrap();
    changes.abort();
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_take_over_stops_the_old_server_until_its_store_takes_the_place_back() {
    let backups = Backups::new();
    let [old, copy, mistaken, later] = [(); 4].map(|()| backups.installation());
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    backups.add_user(&admin, "ann").await;
    printed(&on_host(&copy, "system restore --keep-credentials"));
    backups.add_user(&admin, "bob").await;

    printed(&on_host(&mistaken, TAKE_OVER));

    server.wait_for_readiness(false, 60).await.unwrap();
    assert_eq!(admin.get("/readyz").await.unwrap().code(), "installation_replaced");
    let refused = admin.post("/api/v1/users/ann/suspend", &json!({})).await.unwrap();
    assert!(refused.status == 503 && refused.text("detail").unwrap().contains("has replaced"), "{refused:?}");
    let check = admin.post("/api/v1/check", &json!({"permission": "core.user.read"})).await.unwrap();
    assert!(check.status == 503 && check.text("detail").unwrap().contains("has replaced"), "{check:?}");
    server.stop().unwrap();
    let server = Server::start_unready(&old).await.unwrap();
    assert_eq!(admin.with_url(&server.url).get("/readyz").await.unwrap().code(), "installation_replaced");
    server.stop().unwrap();
    let other_server = Server::start(&mistaken).await.unwrap();
    backups.add_user(&other_server.sign_in(ADMIN, PASSWORD).await.unwrap(), "of-the-mistake").await;

    let time_of_mistake = SystemClock.now();

    let taken_back = on_host(&old, "system backup take-back --yes");

    assert!(taken_back.status.success() && stderr(&taken_back).contains("is back"), "{taken_back:?}");
    other_server.wait_for_readiness(false, 60).await.unwrap();
    let server = Server::start(&old).await.unwrap();
    post(&admin.with_url(&server.url), "users", json!({"username": "cy"})).await;
    server.stop().unwrap();
    assert_eq!(doctor_on(&old, "backups")[0]["result"], "ok");
    printed(&on_host(&later, "system restore --keep-credentials"));
    let server = Server::start(&later).await.unwrap();
    let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    get(&admin, "users/cy").await;
    let question = json!({"permission": "core.user.read"});
    let past = admin.post(&format!("/api/v1/check?as_of={time_of_mistake}"), &question).await.unwrap();
    assert!(past.text("detail").unwrap().contains("is unknown"), "{past:?}");
    assert_eq!(admin.get("/api/v1/users/of-the-mistake").await.unwrap().status, 404);
}
