//! The limits of a host that need no game. The end-to-end tests run real ones.

mod backups;

use super::{games::Games, quotas::Quotas};
use crate::{
    settings::{HostSettings, ServerSettings},
    tasks::{Action, Adoption, Arrival},
};
use charter_module_sdk::{Error, Task};
use serde_json::json;
use std::{fs, path::PathBuf};
use uuid::Uuid;

const KIB: usize = 1024;

struct Host {
    folder: tempfile::TempDir,
    games: Games,
}

fn id(server: u128) -> String {
    Uuid::from_u128(server).to_string()
}

impl Host {
    fn with(settings: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("host.toml"), settings).unwrap();
        Self { games: Games::open(folder.path().into()).unwrap(), folder }
    }

    fn server_folder(&self, server: u128) -> PathBuf {
        self.folder.path().join("servers").join(id(server))
    }

    /// Returns the output, or the code of the refusal.
    async fn run(&self, user: &str, task: Task) -> Result<String, String> {
        match self.games.run(Task { pseudonym: user.to_owned(), ..task }, &|_| ()).await {
            Ok(output) => Ok(String::from_utf8(output).unwrap()),
            Err(Error::Refused(problem)) => Err(problem.code),
            Err(Error::Failed(error)) => panic!("{error}"),
        }
    }
}

fn on_path(action: Action, server: u128, path: &str) -> Task {
    Task { arguments: path.split('/').map(str::to_owned).collect(), ..action.task(&id(server)) }
}

fn write(server: u128, path: &str, bytes: usize) -> Task {
    Task { input: vec![0; bytes], ..on_path(Action::WriteFile, server, path) }
}

fn adopt(server: u128, has_own_quota: bool) -> Task {
    Task { input: json!(Adoption { has_own_quota }).to_string().into(), ..Action::Adopt.task(&id(server)) }
}

#[tokio::test(flavor = "multi_thread")]
async fn arriving_server_counts_once() {
    let host = Host::with("mib_per_owner = 1\nreserve_mib = 0");
    let arrival = Arrival { settings: ServerSettings::default(), bytes: 700 * 1024 };
    let receive = || Action::Receive.task_with(&id(1), &arrival);
    host.run("", receive()).await.unwrap();
    host.run("olga", adopt(1, false)).await.unwrap();
    host.run("", receive()).await.unwrap();
    assert_eq!(host.run("olga", write(2, "a", 400 * KIB)).await.unwrap_err(), "quota_exceeded");
}

#[tokio::test(flavor = "multi_thread")]
async fn files_and_backups_of_all_servers_count_for_their_owner() {
    let mut host = Host::with("mib_per_owner = 1\nreserve_mib = 0");
    host.run("mal", write(1, "a", 300 * KIB)).await.unwrap();
    let backup = host.run("friend", Action::Backup.task(&id(1))).await.unwrap();
    host.run("mal", adopt(2, false)).await.unwrap();
    host.games = Games::open(host.folder.path().into()).unwrap();
    for (user, task) in [("mal", write(3, "a", 400 * KIB)), ("friend", write(2, "a", 400 * KIB))] {
        assert_eq!(host.run(user, task).await.unwrap_err(), "quota_exceeded");
    }
    host.run("olga", write(4, "a", 600 * KIB)).await.unwrap();
    assert_eq!(host.run("olga", Action::Backup.task(&id(4))).await.unwrap_err(), "quota_exceeded");
    assert_eq!(host.run("olga", adopt(1, false)).await.unwrap_err(), "quota_exceeded");

    assert_eq!(
        host.run("mal", on_path(Action::DeleteBackup, 1, "../world/a")).await.unwrap_err(),
        "not_found"
    );
    host.run("mal", on_path(Action::DeleteBackup, 1, &backup)).await.unwrap();
    host.run("mal", write(2, "a", 400 * KIB)).await.unwrap();
    host.run("ada", adopt(1, true)).await.unwrap();
    host.run("mal", write(2, "b", 400 * KIB)).await.unwrap();
    host.run("mal", Action::Delete.task(&id(2))).await.unwrap();
    host.run("mal", write(3, "a", 900 * KIB)).await.unwrap();
}

#[tokio::test]
async fn empty_files_and_parallel_writes_do_not_get_round_the_quota() {
    let host = Host::with("mib_per_owner = 1\nreserve_mib = 0");
    let (one, other) =
        tokio::join!(host.run("mal", write(1, "a", 600 * KIB)), host.run("mal", write(2, "a", 600 * KIB)));
    assert_ne!(one.is_ok(), other.is_ok());
    let mut accepted = 0;
    for number in 0..70 {
        accepted += usize::from(host.run("olga", write(3, &number.to_string(), 0)).await.is_ok());
    }
    assert_eq!(accepted, 62);
    assert_eq!(host.run("sam", write(4, &["a"; 33].join("/"), 0)).await.unwrap_err(), "invalid_value");
}

#[tokio::test]
async fn below_the_reserve_nothing_is_added_and_everything_can_be_removed() {
    let host = Host::with("reserve_mib = 0");
    host.run("olga", write(1, "a", 1)).await.unwrap();
    fs::write(host.folder.path().join("host.toml"), format!("reserve_mib = {}", u32::MAX)).unwrap();
    let configure = |server| Task { input: b"{}".into(), ..Action::Configure.task(&id(server)) };
    for task in [write(1, "b", 1), Action::Backup.task(&id(1)), Action::Start.task(&id(1)), configure(2)] {
        assert_eq!(host.run("olga", task).await.unwrap_err(), "no_space");
    }
    for task in [configure(1), on_path(Action::DeleteFile, 1, "a"), Action::Delete.task(&id(1))] {
        host.run("olga", task).await.unwrap();
    }
    assert!(!host.server_folder(1).exists() && !host.server_folder(2).exists());
}

#[tokio::test]
async fn by_default_an_owner_has_a_quarter_of_the_ports() {
    let host = Host::with("");
    let settings = HostSettings::read(host.folder.path()).unwrap();
    let quotas = Quotas::open(host.folder.path().into()).unwrap();
    let mut started = 0;
    for server in (0..7).map(id) {
        quotas.assign(&server, "mal", &settings).await.unwrap();
        started += usize::from(quotas.claim_game(&server, &settings).is_ok());
    }
    assert_eq!(started, 5);
    quotas.assign(&id(7), "olga", &settings).await.unwrap();
    quotas.claim_game(&id(7), &settings).unwrap();
    assert!(
        quotas.assign(&id(7), "mal", &settings).await.is_err(),
        "a running game is adopted within the quota"
    );
}

#[tokio::test]
async fn files_that_the_game_runs_are_code() {
    let host = Host::with("mods = false\nreserve_mib = 0");
    for path in ["force_loaded.txt", "Beds_Player_Spawns", "map.sqlite-journal", "players/olga", "a/b.LUA"] {
        assert_eq!(host.run("olga", write(1, path, 1)).await.unwrap_err(), "invalid_value", "{path}");
    }
    for path in ["map_meta.txt", "map.png", "notes/force_loaded.txt"] {
        host.run("olga", write(1, path, 1)).await.unwrap();
    }
}

#[tokio::test]
async fn log_shows_no_part_of_the_data_folder_wherever_it_is_cut() {
    let host = Host::with("");
    fs::create_dir_all(host.server_folder(1)).unwrap();
    let line = format!("World at [{}]\n", host.server_folder(1).display());
    let shown = format!("World at [./servers/{}]", id(1));
    for padding in (0..line.len()).step_by(7) {
        let log = line.repeat(64 * KIB / line.len() + 2) + &"\n".repeat(padding);
        fs::write(host.server_folder(1).join("log"), log).unwrap();
        let end = host.run("olga", Action::ReadLog.task(&id(1))).await.unwrap();
        assert!(end.starts_with(&shown) && end.trim().lines().all(|line| line == shown));
    }
}
