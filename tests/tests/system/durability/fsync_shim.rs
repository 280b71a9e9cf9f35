//! A library that is preloaded into a process to control its disk syncs, and installations that use it.

use charter_test_services::{Postgres, PostgresSettings};
use charter_tests::{DatabaseKind, Installation, eventually};
use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
};

const SOURCE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tools/shim/fsync.c");

/// Controls the disk syncs of the processes that the library is preloaded into.
pub(crate) struct FsyncShim {
    folder: tempfile::TempDir,
}

impl FsyncShim {
    /// Compiles the library. At first it only logs the syncs.
    pub(crate) fn build() -> Self {
        let folder = tempfile::Builder::new().prefix("charter-shim-").tempdir().unwrap();
        // PostgreSQL runs as another user.
        fs::set_permissions(folder.path(), fs::Permissions::from_mode(0o777)).unwrap();
        let mut cc = Command::new("cc");
        cc.args(["-shared", "-fPIC", "-O2", "-Wall", "-Wextra", "-Werror", "-o"]);
        cc.arg(folder.path().join("fsync.so")).args([SOURCE, "-ldl"]);
        let output = cc
            .output()
            .unwrap_or_else(|error| panic!("`cc` can't be started ({error}): install a C compiler"));
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Self { folder }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The environment variables for a process. The library controls its syncs of files whose path contains `files`.
    pub(crate) fn environment(&self, files: &str) -> Vec<(String, String)> {
        let text = |path: &Path| path.display().to_string();
        [
            ("LD_PRELOAD", text(&self.path("fsync.so"))),
            ("FSYNC_SHIM_FOLDER", text(self.folder.path())),
            ("FSYNC_SHIM_PATH", files.to_owned()),
        ]
        .map(|(name, value)| (name.to_owned(), value))
        .into()
    }

    /// Delays each sync by this time.
    pub(crate) fn delay(&self, milliseconds: u64) {
        fs::write(self.path("delay"), milliseconds.to_string()).unwrap();
    }

    /// Blocks all syncs until they are released.
    pub(crate) fn hold(&self) {
        fs::write(self.path("hold"), "").unwrap();
    }

    /// Lets blocked syncs return.
    pub(crate) fn release(&self) {
        fs::remove_file(self.path("hold")).unwrap();
    }

    /// Makes every sync fail.
    pub(crate) fn fail(&self) {
        fs::write(self.path("fail"), "").unwrap();
    }

    /// Makes the sync with this number fail, in each process.
    pub(crate) fn fail_at(&self, number: usize) {
        fs::write(self.path("nth"), number.to_string()).unwrap();
    }

    /// Makes syncs succeed again.
    pub(crate) fn repair(&self) {
        for name in ["fail", "nth"] {
            // Only one of the files exists.
            let _ = fs::remove_file(self.path(name));
        }
    }

    /// The log of all syncs so far.
    pub(crate) fn log(&self) -> String {
        fs::read_to_string(self.path("log")).unwrap_or_default()
    }

    /// The current end of the log. Entries after it are newer.
    pub(crate) fn mark(&self) -> usize {
        self.log().len()
    }

    /// Waits for an entry after the mark that begins with `what`.
    pub(crate) async fn wait_for_entry(&self, what: &str, mark: usize) {
        let is_logged = async || self.log()[mark..].lines().any(|line| line.starts_with(what));
        eventually(&format!("the log has an entry `{what}`"), 30, is_logged).await.unwrap();
    }

    /// Whether a sync has begun after the mark and returned.
    pub(crate) fn synced_since(&self, mark: usize) -> bool {
        let log = self.log();
        let numbers = |what: &str| -> Vec<&str> {
            let calls = log[mark..].lines().filter_map(|line| line.strip_prefix(what)?.split(' ').next());
            calls.collect()
        };
        let ended = numbers("end ");
        numbers("begin ").iter().any(|call| ended.contains(call))
    }
}

/// An installation whose disk syncs are controlled.
pub(crate) struct ShimmedInstallation {
    pub(crate) shim: FsyncShim,
    /// The PostgreSQL server of this test, unless the installation uses SQLite.
    pub(crate) postgres: Option<Postgres>,
    pub(crate) installation: Installation,
}

impl ShimmedInstallation {
    pub(crate) fn new(database: DatabaseKind) -> Self {
        match database {
            DatabaseKind::Sqlite => Self::on_sqlite(),
            DatabaseKind::Postgres => Self::on_postgres(true),
        }
    }

    /// Controls the syncs of the SQLite file.
    pub(crate) fn on_sqlite() -> Self {
        let shim = FsyncShim::build();
        let mut installation = Installation::new(DatabaseKind::Sqlite).unwrap();
        for (name, value) in shim.environment("/charter.db") {
            installation = installation.with_env(&name, value);
        }
        Self { shim, postgres: None, installation }
    }

    /// Controls the syncs of PostgreSQL's write-ahead log. If it is not `durable`, PostgreSQL does not wait for them.
    pub(crate) fn on_postgres(durable: bool) -> Self {
        let shim = FsyncShim::build();
        let environment = shim.environment("/pg_wal/");
        let settings = PostgresSettings { durable, environment, ..PostgresSettings::default() };
        let postgres = Postgres::start_with(&settings).unwrap();
        let installation = Installation::in_database(postgres.database("charter").unwrap()).unwrap();
        Self { shim, postgres: Some(postgres), installation }
    }
}
