//! Archives as users make them, and restores that fail.

use super::*;
use crate::tasks::{Part, Restoration};
use std::process::Command;

/// Returns what a line of shell prints beside a small world.
fn packed(line: &str) -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    let deep = folder.path().join("world").join("ä".repeat(60));
    fs::create_dir_all(&deep).unwrap();
    fs::write(deep.join("zeros"), [0; 8 * KIB]).unwrap();
    fs::write(folder.path().join("world/rules"), "be kind").unwrap();
    let output = Command::new("sh").args(["-c", line]).current_dir(folder.path()).output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
    output.stdout
}

fn upload(server: u128, input: Vec<u8>) -> Task {
    let part = Part { path: "a.tar".into(), total: Some(input.len() as u64), ..Part::default() };
    Task { input, ..part.task(Action::WriteBackup, &id(server)) }
}

fn restore(server: u128, backup: &str, may_change_mods: bool) -> Task {
    Action::Restore.task_with(&id(server), &Restoration { backup: backup.into(), may_change_mods })
}

#[tokio::test(flavor = "multi_thread")]
async fn every_form_of_tar_gives_the_same_world() {
    let host = Host::with("reserve_mib = 0");
    let lines =
        ["tar c world", "tar c .", "tar c --format=pax ./world", "tar cb 1 world/rules world/*/zeros"];
    for (server, line) in (0..).zip(lines) {
        host.run("olga", write(server, "newer", 1)).await.unwrap();
        host.run("olga", upload(server, packed(line))).await.unwrap();
        host.run("olga", restore(server, "a.tar", false)).await.unwrap();
        let world = host.server_folder(server).join("world");
        assert_eq!(fs::read_to_string(world.join("rules")).unwrap(), "be kind", "{line}");
        assert_eq!(fs::read(world.join("ä".repeat(60)).join("zeros")).unwrap(), [0; 8 * KIB], "{line}");
        assert!(!world.join("newer").exists());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn other_files_are_refused_with_the_cause() {
    let host = Host::with("reserve_mib = 0");
    for (line, cause) in [
        ("tar cz world", "compressed"),
        ("true", "not a tar file"),
        ("tar c world/*/zeros | head -c 4096", "cut short"),
        ("tar c world/*/zeros world/rules | head -c 9728", "cut short"),
        ("tar c world | tr w v", "damaged"),
        ("tar c -C world rules", "`rules` is not in a folder `world`"),
        ("ln -s rules world/link && tar c world", "`world/link` is a link"),
        ("tar cP world/../world/rules", "leaves the world"),
    ] {
        let refusal = host.games.run(upload(1, packed(line)), &|_| ()).await.unwrap_err();
        assert!(refusal.to_string().contains(cause), "{line}: {refusal}");
    }
    assert_eq!(host.run("olga", Action::ListBackups.task(&id(1))).await.unwrap(), "[]");
}

#[tokio::test(flavor = "multi_thread")]
async fn small_archive_of_a_large_world_counts_as_large() {
    let host = Host::with("mib_per_owner = 1\nreserve_mib = 0");
    host.run("olga", upload(1, packed("truncate -s 4M world/map && tar cS world"))).await.unwrap();
    assert_eq!(host.run("olga", restore(1, "a.tar", true)).await.unwrap_err(), "quota_exceeded");
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_changes_mods_only_with_the_permission() {
    let host = Host::with("reserve_mib = 0");
    let code = "worldmods/mine/init.lua";
    host.run("ada", write(1, code, 1)).await.unwrap();
    let backup = host.run("olga", Action::Backup.task(&id(1))).await.unwrap();
    for change in [
        write(1, code, 2),
        on_path(Action::DeleteFile, 1, code),
        write(1, "game/init.lua", 1),
        write(1, "worldmods/Charter/init.lua", 1),
    ] {
        host.run("olga", restore(1, &backup, false)).await.unwrap();
        host.run("ada", change).await.unwrap();
        assert_eq!(host.run("olga", restore(1, &backup, false)).await.unwrap_err(), "invalid_state");
        host.run("ada", restore(1, &backup, true)).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn crash_in_the_middle_of_a_restore_leaves_the_old_world() {
    let host = Host::with("");
    for world in ["replaced", "world"] {
        let folder = host.server_folder(1).join("restore").join(world);
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("rules"), world).unwrap();
    }
    assert_eq!(host.run("olga", on_path(Action::ReadFile, 1, "rules")).await.unwrap(), "replaced");
    assert!(!host.server_folder(1).join("restore").exists());
}
