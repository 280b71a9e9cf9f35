//! A restore exits with 0 only if no known event or secret is missing, and its last lines say so.

use super::site::*;
use charter_control::{Clock, SystemClock};
use charter_tests::{ADMIN, Caller, Installation, Log, PASSWORD, Server};
use serde_json::json;
use std::{
    fs,
    io::Write,
    process::{Command, Stdio},
};

/// Leaves a segment for each of three users, and no whole backup.
async fn lose_installation_with_three_users(backups: &Backups) -> Installation {
    let old = backups.installation();
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    for username in ["ann", "bob", "cy"] {
        backups.add_user(&admin, username).await;
    }
    server.stop().unwrap();
    old
}

fn trial(installation: &Installation) -> std::process::Output {
    let folder = tempfile::tempdir().unwrap();
    on_host(installation, &format!("system restore --trial {}", folder.path().display()))
}

#[tokio::test(flavor = "multi_thread")]
async fn trial_doctor_and_listing_agree_on_a_missing_segment_and_a_damaged_secrets_file() {
    let backups = Backups::new();
    let old = lose_installation_with_three_users(&backups).await;
    assert_eq!(printed(&trial(&old))["verdict"]["complete"], true);
    assert_eq!(doctor_on(&old, "backups")[0]["result"], "ok");
    assert!(stderr(&on_host(&old, "system backup ls")).contains("a restore would work"));
    let segments = backups.files(".segment");
    let middle = &segments[segments.len() - 2];
    let content = fs::read(middle).unwrap();

    fs::remove_file(middle).unwrap();

    let output = trial(&old);
    let report = incomplete(&output);
    let missing = &report["verdict"]["missing"][0];
    assert_eq!(missing["first"], report["restored"].as_u64().unwrap() + 1, "{report}");
    let last_lines: Vec<&str> = stderr(&output).lines().rev().take(4).collect();
    assert!(last_lines[3].starts_with("The trial is incomplete. The log reaches event "), "{last_lines:?}");
    assert!(
        last_lines[2].starts_with("Missing: events ")
            && last_lines[1].starts_with("All sign-ins and recorded decisions are lost")
            && last_lines[0].starts_with("Next: "),
        "{last_lines:?}"
    );
    assert_eq!(doctor_on(&old, "backups")[0]["result"], "WRONG");
    assert!(stderr(&on_host(&old, "system backup ls")).contains("a restore would be incomplete"));
    // The unknown time begins at the gap, and not at the events after it.
    assert!(
        report["unknown_after"].as_str()
            < report["later_events"].as_array().unwrap().last().unwrap()["recorded_at"].as_str()
    );

    fs::write(middle, content).unwrap();
    old.run_ok(&["system", "backup", "--offline"]).unwrap();
    damage(&backups.files(".secrets")[0]);

    assert_eq!(incomplete(&trial(&old))["verdict"]["missing"][0]["kind"], "file");
    assert_eq!(doctor_on(&old, "backups")[0]["result"], "WRONG");
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_is_incomplete_if_only_the_data_folder_knows_of_the_last_segment() {
    let backups = Backups::new();
    let old = lose_installation_with_three_users(&backups).await;
    let new = backups.installation();
    fs::create_dir_all(new.data_folder(0)).unwrap();
    fs::copy(old.data_folder(0).join("head.json"), new.data_folder(0).join("head.json")).unwrap();
    fs::remove_file(backups.files(".segment").last().unwrap()).unwrap();

    let report = incomplete(&on_host(&new, "system restore --keep-credentials"));

    assert_eq!(report["verdict"]["missing"][0]["kind"], "events", "{report}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the program `script`: make test SUITE=databases"]
async fn operator_at_a_terminal_needs_no_option_and_reads_at_most_20_lines() {
    charter_test_services::Tool::SCRIPT.require().unwrap();
    let backups = Backups::new();
    lose_installation_with_three_users(&backups).await;
    let new = backups.installation();
    let charter = new.command().unwrap();
    let mut terminal = Command::new("script");
    terminal.args(["-qec", &format!("'{}' system restore", charter.get_program().display()), "/dev/null"]);
    terminal.envs(charter.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let mut running = terminal.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut keyboard = running.stdin.take().unwrap();

    keyboard.write_all(b"yes\nyes\n").unwrap();

    let output = running.wait_with_output().unwrap();
    let screen = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success() && screen.lines().count() <= 20, "{screen}");
    assert!(
        screen.contains("The restore is complete.")
            && screen.trim_end().ends_with("Next: start the servers."),
        "{screen}"
    );
    assert_eq!(backups.files(".take-over").len(), 1);
    let server = Server::start(&new).await.unwrap();
    get(&server.sign_in(ADMIN, PASSWORD).await.unwrap(), "users/cy").await;
}

async fn run_faulty_script_and_take_access_away(admin: &Caller) {
    for number in 0..30 {
        let request =
            admin.request(reqwest::Method::DELETE, &format!("/api/v1/objects/folder/draft-{number}"));
        assert!(admin.send(request.header("If-Match", "*")).await.unwrap().status < 300);
    }
    let share = json!({"subject": "user:bob", "permissions": [PERMISSION], "scope": "folder:payroll"});
    post(admin, "changes", json!({"changes": [{"grant": share, "remove": true}]})).await;
    post(admin, "users/ann/suspend", json!({})).await;
    post(admin, "users", json!({"username": "late"})).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn until_lists_the_abandoned_commands_with_the_revocations_first() {
    let backups = Backups::new();
    let [old, new] = [(); 2].map(|()| backups.installation());
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    for username in ["ann", "bob"] {
        post(&admin, "users", json!({"username": username})).await;
    }
    for name in (0..30).map(|number| format!("draft-{number}")).chain(["payroll".to_owned()]) {
        post(&admin, "objects", json!({"type": "folder", "name": name, "external_id": name})).await;
        let share =
            json!({"subject": "user:bob", "permissions": [PERMISSION], "scope": format!("folder:{name}")});
        post(&admin, "grants", share).await;
    }
    let last_good = Log::read(&admin, 0).await.unwrap().head();
    run_faulty_script_and_take_access_away(&admin).await;
    server.stop().unwrap();
    let future = on_host(&new, &format!("system restore --until {}", SystemClock.now().plus_seconds(7_200)));
    assert!(future.status.code() == Some(2) && stderr(&future).contains("is in the future"), "{future:?}");
    let arguments = format!("system restore --take-over --keep-credentials --until {last_good}");
    let text = new.run_ok(&[&["--preview"], &arguments.split(' ').collect::<Vec<_>>()[..]].concat()).unwrap();

    let undecided = on_host(&new, &arguments);
    assert!(
        undecided.status.code() == Some(2) && stderr(&undecided).contains("by ada: Suspended ann"),
        "{undecided:?}"
    );
    assert!(backups.files(".timeline").is_empty() && !new.data_folder(0).join("charter.db").exists());
    let report = printed(&on_host(&new, &format!("{arguments} --repeat none")));

    let commands = report["abandoned_commands"].as_array().unwrap();
    assert_eq!(commands.len(), 33, "{report}");
    let taking: Vec<_> =
        commands.iter().take_while(|it| it["takes_access"] == true).map(|it| &it["events"][0]).collect();
    assert_eq!(taking, ["Revoked the allow of core.folder.read for bob on folder:payroll", "Suspended ann"]);
    assert!(text.contains("by ada: Suspended ann") && text.contains("31 commands by ada"), "{text}");
    assert!(text.lines().count() < 10, "{text}");
    assert!(commands.iter().all(|command| command["repeated"] == false));
    // The key file from before the restore would keep the key of a user who is erased later.
    assert!(
        printed(&on_host(&new, "system backup ls"))
            .as_array()
            .unwrap()
            .iter()
            .any(|row| row["kind"] == "old key file")
    );
    Server::start(&new).await.unwrap().stop().unwrap();
    let rows = doctor_on(&new, "backups");
    assert!(rows.iter().any(|row| row["detail"].as_str().unwrap().contains("old key file")), "{rows:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn until_repeats_the_chosen_revocations_before_any_server_starts() {
    let backups = Backups::new();
    let old = backups.installation();
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    for username in ["ann", "bob"] {
        post(&admin, "users", json!({"username": username})).await;
        post(
            &admin,
            "grants",
            json!({"subject": format!("user:{username}"), "permissions": [PERMISSION], "scope": "global"}),
        )
        .await;
    }
    let last_good = Log::read(&admin, 0).await.unwrap().head();
    for username in ["ann", "bob"] {
        post(&admin, &format!("users/{username}/suspend"), json!({})).await;
    }
    server.stop().unwrap();
    let restore = format!("system restore --keep-credentials --until {last_good} --repeat");
    assert_eq!(on_host(&backups.installation(), &format!("{restore} 1")).status.code(), Some(2));

    for (choice, readers) in
        [("all".to_owned(), [false, false]), ((last_good + 1).to_string(), [false, true])]
    {
        let new = backups.installation();
        let report = printed(&on_host(&new, &format!("{restore} {choice}")));
        assert_eq!(report["abandoned_commands"][1]["repeated"], !readers[1], "{report}");
        let server = Server::start(&new).await.unwrap();
        let admin = server.sign_in(ADMIN, PASSWORD).await.unwrap();
        assert_eq!([may_read(&admin, "ann").await, may_read(&admin, "bob").await], readers, "{choice}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_trial_and_restore_agree_on_older_and_missing_files_of_a_stopped_server() {
    let backups = Backups::new();
    let old = backups.installation().with_env("CHARTER_BACKUP_EVERY", "1d");
    let server = Server::start(&old).await.unwrap();
    let admin = server.set_up().await.unwrap();
    until("a backup is taken", async || {
        !backups.files(".backup").is_empty() && !backups.files(".secrets").is_empty()
    })
    .await;
    let older = [".keys", ".secrets"]
        .map(|ending| backups.files(ending).remove(0))
        .map(|it| (fs::read(&it).unwrap(), it));
    backups.add_user(&admin, "ann").await;
    post(&admin, "users", json!({"username": "bob"})).await;
    charter(&old, &admin, "account token create script");
    server.stop().unwrap();
    let intact: Vec<_> =
        backups.files("charter-").into_iter().map(|it| (fs::read(&it).unwrap(), it)).collect();
    let put_back = |(content, file): &(Vec<u8>, std::path::PathBuf)| fs::write(file, content).unwrap();
    let exit_codes = || {
        let restore = on_host(&backups.installation(), "system restore --keep-credentials");
        let codes =
            [on_host(&old, "system doctor"), trial(&old), restore].map(|it| it.status.code().unwrap());
        intact.iter().for_each(put_back);
        codes
    };

    assert_eq!(exit_codes(), [0, 0, 0]);
    for file in &older {
        put_back(file);
        assert_eq!(exit_codes(), [1, 3, 3], "an older {}", file.1.display());
    }
    backups.files(".segment").iter().for_each(|file| fs::remove_file(file).unwrap());
    assert_eq!(exit_codes(), [1, 3, 3], "no segment");
    fs::remove_file(backups.files(".segment").last().unwrap()).unwrap();
    assert_eq!(exit_codes(), [1, 3, 3], "without the last segment");
}
