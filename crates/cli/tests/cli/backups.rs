//! Backups on the host: taken from a folder without a server or from a database beside one, verified, and restored into
//! an empty store; and every refusal, after which nothing has changed.

use crate::{
    databases::{database_variables, migrated_database},
    support::{Home, PASSWORD, Server},
};
use charter_test_services::Database;
use std::path::{Path, PathBuf};

/// Starts a server with an administrator and a user who has a display name.
fn start_filled_server(data: &Path, variables: &[(&str, &str)]) -> Server {
    let server = Server::start_with(data, variables);
    let ada = server.set_up();
    ada.run_with(&["user", "create", "grace", "--name", "Grace Hopper", "--password-stdin"], PASSWORD).done();
    ada.run("account token create nightly").done();
    server
}

/// Returns the one file in a folder that has this extension.
fn only_file(folder: &Path, ending: &str) -> PathBuf {
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut found = files.filter(|path| path.extension().is_some_and(|found| found == ending));
    let file = found.next().unwrap();
    assert_eq!(found.next(), None);
    file
}

/// Recovers the administrator of a restored installation on the host, signs in, and checks whether names are readable.
fn assert_usable(home: &Home, data: &Path, variables: &[(&str, &str)], name: Option<&str>) {
    let mut recover = home.command();
    recover.envs(variables.iter().copied());
    recover.args(["system", "recover-admin", "--username", "ada", "--password-stdin", "--data"]).arg(data);
    crate::support::finish(&mut recover, PASSWORD).done();
    let server = Server::start_with(data, variables);
    let ada = Home::at(&server);
    ada.run_with(&["login", "ada", "--password-stdin"], PASSWORD).done();
    let tokens = ada.run("account token ls -o json").done().json();
    assert_eq!(tokens[0]["secret_lost"], true, "{tokens}");
    let users = ada.run("user ls -o json").done().json();
    let names: Vec<_> =
        users.as_array().unwrap().iter().filter_map(|user| user["display_name"].as_str()).collect();
    assert_eq!(names.contains(&"Grace Hopper"), name.is_some(), "{users}");
    ada.run_with(&["login", "grace", "--password-stdin"], PASSWORD).fails(4, "");
    assert_eq!(server.stop("-TERM"), 0);
}

#[test]
fn folder_backup_restores_with_and_without_names() {
    let home = Home::new();
    let data = home.path("data");
    let server = start_filled_server(&data, &[]);
    let data = data.display();
    home.run(&format!("system backup --offline --data {data}")).fails(1, "leave out `--offline`");
    assert_eq!(server.stop("-TERM"), 0);
    let taken = home.run(&format!("system backup --offline --data {data} --reason nightly")).done();
    let folder = home.path("data/backups");
    let file = only_file(&folder, "backup");
    let keys = only_file(&folder, "keys");
    assert!(taken.stdout.contains(&file.display().to_string()), "{taken:?}");
    assert!(taken.stdout.contains("the keys of 2 users in `"), "{taken:?}");
    let file = file.display();
    let keys = keys.display();
    let verified = home.run(&format!("system backup verify {file} --keys {keys} -o json")).done().json();
    assert_eq!((&verified["users_with_key"], &verified["users_without_key"]), (&2.into(), &0.into()));
    assert!(taken.stdout.contains(verified["sha256"].as_str().unwrap()));
    let again = home.run(&format!("system backup --offline --data {data} -o json")).done().json();
    let result = &again["result"];
    let path = result["file"].as_str().unwrap();
    assert_eq!(result["bytes"], std::fs::metadata(home.path(path)).unwrap().len());
    assert!(again["detail"].as_str().unwrap().starts_with(&format!("`{path}`: events up to")), "{again}");
    let named = home.run(&format!("system backup --offline --data {data} -o name")).done().stdout;
    assert!(home.path(named.trim_end()).is_file(), "{named}");
    let log = home.run(&format!("system replay export --data {data}")).done().stdout;
    assert!(log.contains("\"operations.backup_taken\"") && log.contains("\"nightly\""), "{log}");

    let restored = home.run(&format!("system restore {file} --keys {keys} --data there")).done();
    assert!(restored.stdout.contains(&format!("up to offset {}, as of", verified["head"])), "{restored:?}");
    assert!(restored.stderr.contains("`charter system recover-admin`"), "{restored:?}");
    assert!(!restored.stderr.contains("names stay encrypted"), "{restored:?}");
    assert_usable(&home, &home.path("there"), &[], Some("Grace Hopper"));
    let without_keys = home.run(&format!("system restore {file} --data sealed")).done();
    assert!(
        without_keys.stderr.contains("No key was found for 2 users, whose names stay encrypted"),
        "{without_keys:?}"
    );
    assert_usable(&home, &home.path("sealed"), &[], None);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn database_backup_restores_into_another_database() {
    let home = Home::new();
    let from = migrated_database(&home);
    let to = Database::fresh("restored").unwrap();
    let data = tempfile::tempdir().unwrap();
    let server = start_filled_server(data.path(), &database_variables(&from));
    home.run_in(&database_variables(&from), "system backup --offline").fails(2, "use `--backups FOLDER`");
    home.run_in(
        &database_variables(&from),
        "system backup --offline --backups kept --wrapping-key-file none",
    )
    .done();
    let file = only_file(&home.path("kept"), "backup");
    let keys = only_file(&home.path("kept"), "keys");
    let file = file.display();
    let keys = keys.display();
    let refused = home.run_in(&database_variables(&from), &format!("system restore {file}"));
    refused.fails(5, "the store is not empty: it holds log ");
    home.run_in(&database_variables(&to), &format!("system restore {file} --keys {keys}")).done();
    assert_usable(&home, &home.path("data"), &database_variables(&to), Some("Grace Hopper"));
    assert_eq!(server.stop("-TERM"), 0);
}

#[test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
fn database_gets_a_named_backup_only_without_the_flag_for_a_data_folder() {
    let home = Home::new();
    assert_eq!(start_filled_server(&home.path("data"), &[]).stop("-TERM"), 0);
    home.run("system backup --offline --data data").done();
    let file = only_file(&home.path("data/backups"), "backup");
    let keys = only_file(&home.path("data/backups"), "keys");
    let database = Database::fresh("beside").unwrap();
    let variables = database_variables(&database);
    home.run_in(&variables, "system restore --data there").fails(2, "use `--trial FOLDER`");

    let restore = format!("system restore {} --keys {}", file.display(), keys.display());
    home.run_in(&variables, &format!("{restore} --data there")).fails(2, "use `--trial FOLDER`");

    let with_folder = [variables.as_slice(), &[("CHARTER_DATA", "there")]].concat();
    let restored = home.run_in(&with_folder, &restore).done();

    assert!(restored.stderr.contains("Restoring into the database `"), "{restored:?}");
    assert!(!home.path("there/charter.db").exists());
    home.run_in(&with_folder, &restore).fails(5, "the store is not empty");
    assert_usable(&home, &home.path("there"), &variables, Some("Grace Hopper"));
}

#[test]
fn damaged_or_foreign_backup_is_refused() {
    let home = Home::new();
    assert_eq!(start_filled_server(&home.path("data"), &[]).stop("-TERM"), 0);
    home.run("system backup --offline --data data").done();
    let file = only_file(&home.path("data/backups"), "backup");
    let keys = only_file(&home.path("data/backups"), "keys");
    let whole = std::fs::read(&file).unwrap();
    std::fs::write(home.path("cut"), &whole[..whole.len() - 40]).unwrap();
    let mut altered = whole.clone();
    let at = whole.len() / 2;
    altered[at] ^= 1;
    std::fs::write(home.path("altered"), altered).unwrap();
    for wrong in ["cut", "altered", "data/charter.db"] {
        let message = format!("`{wrong}` is not an unchanged backup: line ");
        home.run(&format!("system backup verify {wrong}")).fails(1, &message);
        home.run(&format!("system restore {wrong} --data there")).fails(1, &message);
    }
    assert_eq!(start_filled_server(&home.path("other"), &[]).stop("-TERM"), 0);
    home.run("system backup --offline --data other").done();
    let others = only_file(&home.path("other/backups"), "keys").display().to_string();
    let file = file.display();
    home.run(&format!("system restore {file} --keys {others} --data there"))
        .fails(5, "the keys belong to log ");
    home.run(&format!("system restore {file} --keys {file} --data there"))
        .fails(1, "is not an unchanged file of user keys");
    home.run(&format!("system restore {file} --keep-passwords --data there")).fails(2, "--keys");
    assert!(!home.path("there").exists());
    home.run(&format!("system restore {file} --keys {} --data data", keys.display()))
        .fails(5, "the store is not empty");
}

#[test]
fn keys_file_is_not_replaced_by_store_without_keys() {
    let home = Home::new();
    assert_eq!(start_filled_server(&home.path("data"), &[]).stop("-TERM"), 0);
    home.run("system backup --offline --data data").done();
    let file = only_file(&home.path("data/backups"), "backup");
    let before = std::fs::read(only_file(&home.path("data/backups"), "keys")).unwrap();
    home.run(&format!("system restore {} --data there", file.display())).done();
    std::fs::rename(home.path("data/backups"), home.path("there/backups")).unwrap();
    let keys = only_file(&home.path("there/backups"), "keys");
    let refused = home.run("system backup --offline --data there");
    refused.fails(1, "the key file has keys of 2 users that this installation does not have");
    assert_eq!(std::fs::read(&keys).unwrap(), before);
    std::fs::rename(&keys, home.path("safe.keys")).unwrap();
    home.run("system backup --offline --data there").done();
}
