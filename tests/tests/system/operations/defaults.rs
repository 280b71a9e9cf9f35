//! Installations with no setting for backups, or with the settings of the production guide, lose their database.

use super::site::*;
use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, Server};
use serde_json::{Value, json};
use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::Duration,
};

const LOSS_MAX: Duration = Duration::from_secs(5);
const GUIDE: &str = include_str!("../../../../docs/operate/production.md");

fn without_settings() -> Installation {
    Installation::unmigrated(None).unwrap().with_default_backups()
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path()).collect()
}

async fn wait_for_scheduled_backup(admin: &Caller) {
    let has_ended = async || {
        let operations = get(admin, "operations").await;
        operations["items"]
            .as_array()
            .unwrap()
            .iter()
            .any(|it| it["kind"] == "backup" && it["state"] == "done")
    };
    until("the scheduled backup has ended", has_ended).await;
}

/// Fails a sign-in, makes a change and a token, and is killed five seconds later. Returns a caller with that token.
async fn work_and_crash(installation: &Installation, server: Server, admin: &Caller) -> Caller {
    assert!(server.sign_in(ADMIN, "a guess after the last backup").await.is_err());
    post(admin, "users", json!({"username": "grace", "email": "grace@example.org"})).await;
    let token = charter(installation, admin, "account token create script");
    tokio::time::sleep(LOSS_MAX).await;
    server.kill().unwrap();
    Caller::new("", token["secret"].as_str().map(str::to_owned))
}

#[tokio::test(flavor = "multi_thread")]
async fn installation_without_any_setting_survives_the_loss_of_its_database() {
    let installation = without_settings();
    let data = installation.data_folder(0);
    let server = Server::start(&installation).await.unwrap();
    assert_eq!(doctor_on(&installation, "backups")[0]["result"], "advice", "nothing is set up yet");
    let admin = server.set_up().await.unwrap();
    wait_for_scheduled_backup(&admin).await;
    let script = work_and_crash(&installation, server, &admin).await;
    let elsewhere = data.join("moved");
    fs::rename(data.join("backups"), &elsewhere).unwrap();
    assert_eq!(on_host(&installation, "system doctor").status.code(), Some(1));
    fs::rename(&elsewhere, data.join("backups")).unwrap();
    assert_eq!(doctor_on(&installation, "backups")[0]["result"], "ok");
    for file in files_in(&data).iter().filter(|file| file.to_str().unwrap().contains(".db")) {
        fs::remove_file(file).unwrap();
    }

    let restored = on_host(&installation, "system restore --take-over --keep-credentials");

    assert!(stderr(&restored).contains("and later ones are lost"), "{restored:?}");
    assert!(printed(&restored)["verdict"]["records_until"].is_string());
    let server = Server::start(&installation).await.unwrap();
    let script = script.with_url(&server.url);
    assert_eq!(get(&script, "users/grace").await["email"], "grace@example.org");
    let mut list = installation.command().unwrap();
    list.env("CHARTER_SERVER", &server.url).env("CHARTER_TOKEN", script.secret().unwrap());
    let listed = list.args(["audit", "sign-in", "ls", "--everyone"]).output().unwrap();
    let text = String::from_utf8([listed.stdout, listed.stderr].concat()).unwrap();
    assert!(
        text.contains("may be missing, because a backup was restored") && !text.contains("refused"),
        "{text}"
    );
}

/// Writes the guide's configuration with its paths below a folder, and makes the key as the guide does.
fn follow_the_guide(root: &Path) -> Installation {
    let here = |text: &str| {
        let below = |text: String, path: &&str| text.replace(path, &format!("{}{path}", root.display()));
        ["/var/lib/charter", "/srv/backups", "/etc/charter"].iter().fold(text.to_owned(), below)
    };
    let settings = GUIDE.split_once("```toml\n").unwrap().1.split_once("```").unwrap().0;
    let file = here("/etc/charter/charter.toml");
    fs::create_dir_all(here("/etc/charter")).unwrap();
    fs::write(&file, here(settings)).unwrap();
    let installation = without_settings()
        .with_env("CHARTER_SERVER_CONFIG", file)
        .with_env("CHARTER_DATA", here("/var/lib/charter"));
    let creation =
        GUIDE.lines().find(|line| line.contains("charter system keys create-wrapping-key")).unwrap();
    let creation = here(creation.split_once("charter ").unwrap().1);
    printed(&on_host(&installation, &creation));
    assert!(!on_host(&installation, &creation).status.success(), "an existing key is never replaced");
    installation
}

fn count_of(list: &Value) -> usize {
    list["items"].as_array().unwrap().len()
}

#[tokio::test(flavor = "multi_thread")]
async fn installation_of_the_production_guide_gets_its_records_back_and_its_backups_alone_open_nothing() {
    let root = tempfile::tempdir().unwrap();
    let installation = follow_the_guide(root.path());
    let server = Server::start(&installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    wait_for_scheduled_backup(&admin).await;
    assert!(may_read(&admin, ADMIN).await);
    assert!(server.sign_in(ADMIN, "a guess before the last backup").await.is_err());
    charter(&installation, &admin, "system backup");
    assert!(may_read(&admin, ADMIN).await);
    let script = work_and_crash(&installation, server, &admin).await;
    fs::remove_dir_all(root.path().join("var/lib/charter")).unwrap();

    let place = root.path().join("srv/backups/charter");
    let thief = without_settings().with_env("CHARTER_BACKUPS", place.to_str().unwrap());
    let refused = on_host(&thief, "system restore");
    assert!(refused.status.code() == Some(1) && stderr(&refused).contains("wrapping key"), "{refused:?}");
    let stolen = incomplete(&on_host(&thief, "system restore --lost-wrapping-key --keep-credentials"));
    assert_eq!(json!([stolen["users_with_key"], stolen["passwords"], stolen["tokens"]]), json!([0, 0, 0]));

    printed(&on_host(&installation, "system restore --take-over --keep-credentials"));

    let server = Server::start(&installation).await.unwrap();
    let script = script.with_url(&server.url);
    assert_eq!(get(&script, "users/grace").await["email"], "grace@example.org");
    let sign_ins = get(&script, "sign-ins?outcome=refused").await;
    assert!(count_of(&sign_ins) == 1 && sign_ins["unknown"][0]["restore"].is_u64(), "{sign_ins}");
    let decisions = get(&script, &format!("decisions?permission={PERMISSION}")).await;
    assert!(count_of(&decisions) > 0, "{decisions}");
    assert_eq!(decisions["coverage"]["gaps"][0]["cause"], "not_stored", "{decisions}");
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_lists_the_backups_from_before_the_wrapping_key() {
    let installation = without_settings();
    let server = Server::start(&installation).await.unwrap();
    wait_for_scheduled_backup(&server.set_up().await.unwrap()).await;
    server.stop().unwrap();
    printed(&on_host(&installation, "system keys create-wrapping-key wrapping.key"));
    let installation = installation.with_env("CHARTER_WRAPPING_KEY_FILE", "wrapping.key");
    let advice =
        || doctor_on(&installation, "backups").last().unwrap()["detail"].as_str().unwrap().to_owned();
    assert!(advice().contains("does not protect 3 files"), "{}", advice());

    Server::start(&installation).await.unwrap().stop().unwrap();

    assert!(advice().contains("does not protect 1 file") && advice().contains(".backup`"), "{}", advice());
}

/// Neither a server nor a migration begins, and each names the setting.
fn assert_choice_is_missing(installation: &Installation, words: &str) {
    for (arguments, code) in
        [("serve --listen 127.0.0.1:0", 2), ("system migrate", 2), ("system migrate --check", 3)]
    {
        let output = installation.run(&arguments.split(' ').collect::<Vec<_>>()).unwrap();
        assert!(
            output.status.code() == Some(code) && stderr(&output).contains(words),
            "{arguments}: {output:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn place_outside_the_data_folder_needs_a_private_key_or_its_refusal() {
    let place = tempfile::tempdir().unwrap();
    let installation = without_settings();
    Server::start(&installation).await.unwrap().stop().unwrap();
    let installation = installation.with_env("CHARTER_BACKUPS", place.path().to_str().unwrap());
    assert_choice_is_missing(&installation, "need `wrapping_key_file`");
    assert!(stderr(&on_host(&installation, "system backup --offline")).contains("need `wrapping_key_file`"));

    let key = installation.secret_file("wrapping.key", &"5a".repeat(32)).unwrap();
    fs::set_permissions(&key, fs::Permissions::from_mode(0o644)).unwrap();
    let installation = installation.with_env("CHARTER_WRAPPING_KEY_FILE", key.to_str().unwrap());
    assert_choice_is_missing(&installation, "others may read it");
    assert_eq!(doctor_on(&installation, "backups")[0]["result"], "WRONG");

    assert_eq!(files_in(place.path()), [] as [PathBuf; 0]);
    printed(&on_host(&installation.with_env("CHARTER_WRAPPING_KEY_FILE", "none"), "system migrate --check"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn postgres_needs_a_place_and_then_takes_backups() {
    let installation = Installation::new(DatabaseKind::Postgres).unwrap().with_default_backups();
    assert_choice_is_missing(&installation, "`backups` must say where");
    let place = installation.data_folder(0).join("backups");
    let installation = installation.with_env("CHARTER_BACKUPS", place.to_str().unwrap());

    let server = Server::start(&installation).await.unwrap();

    wait_for_scheduled_backup(&server.set_up().await.unwrap()).await;
    assert_eq!(doctor_on(&installation, "backups")[0]["result"], "ok");
}
