//! A server on the data of an earlier release, with a copy of the files that belong to it.

use super::{Fixture, copy_data_folder, restore_dump};
use charter_deploy_bucket::Digest;
use charter_tests::{ADMIN, Caller, Installation, PASSWORD, Server, eventually};
use serde_json::Value;
use std::{
    fs,
    path::{Path, PathBuf},
    time::SystemTime,
};

/// How long anything may take that has to happen. A machine that runs other tests is slow.
pub(super) const TIMEOUT_SECONDS: u64 = 120;
/// The address that the fixtures' passkeys were registered at.
pub(super) const PUBLIC_URL: &str = "http://localhost:7400";
const SOON_AFTER_SECONDS: i64 = 300;

/// A copy of a fixture's files, which a test may change.
pub(super) struct Files {
    folder: tempfile::TempDir,
    /// The folder that they were written in.
    made_in: PathBuf,
}

impl Files {
    pub(super) fn of(fixture: &Fixture) -> Self {
        let folder = tempfile::tempdir().unwrap();
        copy_folder(&fixture.path(""), folder.path());
        let made_in = fs::read_to_string(fixture.path("made-in.txt")).unwrap();
        Self { folder, made_in: made_in.trim().into() }
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().canonicalize().unwrap().join(name)
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    /// Replaces the folder that the fixture was made in by that of this copy, in one file.
    pub(super) fn relocate(&self, file: &Path) {
        let text = fs::read_to_string(file).unwrap();
        let old = self.made_in.join("").display().to_string();
        assert!(text.contains(&old), "{text}");
        fs::write(file, text.replace(&old, &self.path("").display().to_string())).unwrap();
    }

    /// Renames the journal of a file of descriptors. It is named after the file's path, which is another one here.
    pub(super) fn relocate_journal(&self, journals: &str, descriptors: &str) {
        let journal_of = |file: PathBuf| {
            let digest = Digest::of(format!("sddl:{}", file.display()).as_bytes()).to_string();
            self.path(journals).join(&digest[..16])
        };
        fs::rename(journal_of(self.made_in.join(descriptors)), journal_of(self.path(descriptors))).unwrap();
    }
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let copy = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            copy_folder(&entry.path(), &copy);
        } else {
            fs::write(copy, fs::read(entry.path()).unwrap()).unwrap();
        }
    }
}

pub(super) struct UpgradedServer {
    pub(super) server: Server,
    pub(super) ada: Caller,
    pub(super) installation: Installation,
    pub(super) files: Files,
}

impl UpgradedServer {
    pub(super) async fn on_sqlite(fixture: &Fixture) -> Self {
        Self::start(copy_data_folder(fixture), Files::of(fixture)).await
    }

    pub(super) async fn on_postgres(fixture: &Fixture) -> Self {
        let installation = restore_dump(fixture);
        installation.run_ok(&["system", "migrate"]).unwrap();
        Self::start(installation, Files::of(fixture)).await
    }

    /// Starts a server whose clock is set back to a few minutes after the fixture's last event. What expires, such as
    /// an agent's certificate or a pending request, was valid then.
    pub(super) async fn soon_after(fixture: &Fixture) -> Self {
        let installation = copy_data_folder(fixture).with_agents(1).unwrap();
        let database = rusqlite::Connection::open(installation.data_folder(0).join("charter.db")).unwrap();
        let last_event = "SELECT max(recorded_at) / 1000000 FROM events";
        let made_at: i64 = database.query_row(last_event, [], |row| row.get(0)).unwrap();
        drop(database);
        let now = i64::try_from(SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs()).unwrap();
        let offset = format!("{:+}", made_at + SOON_AFTER_SECONDS - now);
        Self::start(installation.with_clock_offsets(&[&offset]), Files::of(fixture)).await
    }

    pub(super) async fn start(installation: Installation, files: Files) -> Self {
        let installation = installation
            .with_env("CHARTER_PUBLIC_URL", PUBLIC_URL)
            .with_env("CHARTER_BUCKET", files.path("bucket").to_str().unwrap())
            .with_env("CHARTER_MODULE_FOLDER", files.path("modules").to_str().unwrap());
        let server = Server::start(&installation).await.unwrap();
        let ada = server.sign_in(ADMIN, PASSWORD).await.unwrap();
        Self { server, ada, installation, files }
    }

    /// Runs `charter` as ada among the files, with arguments that are separated by spaces. Returns its stdout.
    #[track_caller]
    pub(super) fn run(&self, arguments: &str) -> String {
        let mut command = self.installation.command().unwrap();
        command.env("CHARTER_SERVER", &self.server.url).env("CHARTER_TOKEN", self.ada.secret().unwrap());
        let output = command.current_dir(self.files.path("")).args(arguments.split(' ')).output().unwrap();
        assert!(output.status.success(), "`charter {arguments}`: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    #[track_caller]
    pub(super) fn json(&self, arguments: &str) -> Value {
        serde_json::from_str(&self.run(&format!("{arguments} -o json"))).unwrap()
    }

    pub(super) async fn until_printed(&self, arguments: &str, text: &str) {
        let printed = eventually(text, TIMEOUT_SECONDS, async || self.run(arguments).contains(text)).await;
        assert!(printed.is_ok(), "`{text}` is not in: {}", self.run(arguments));
    }
}
