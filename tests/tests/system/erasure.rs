//! A user is scheduled for deletion, restored, scheduled again and erased when the time has come. Afterwards their
//! names and their key are nowhere: not in a response, current or historical, not in the output of servers, not in a
//! file of the database, its backups, exports and snapshots, and not in the stream. The log is still valid.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

use base64::{Engine, engine::general_purpose};
use charter_events::{Timestamp, UserId};
use charter_store::SecretStore;
use charter_store_postgres::PostgresStore;
use charter_store_sqlite::SqliteStore;
use charter_test_services::{Nats, Postgres, PostgresSettings};
use charter_tests::{Caller, DatabaseKind, Installation, Log, PASSWORD, Server, Stream, eventually};
use serde_json::{Value, json};
use std::{
    fmt::Write,
    io::Write as _,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

const WAIT_SECONDS_MAX: u64 = 90;
/// All names of the user, by the member of the API that has them.
const NAMES: [(&str, &str); 5] = [
    ("username", "zebulon-quark"),
    ("display_name", "Zebulon Quark Pfister"),
    ("email", "z.pfister@mail.example"),
    ("login_name", "Zebulon.Login"),
    ("external_id", "ZEB-EXT-4711"),
];
/// An e-mail address that the user had before.
const PREVIOUS_EMAIL: &str = "pfister.before@mail.example";

/// The names, as text and in hexadecimal digits, to be searched ignoring case.
fn case_insensitive_patterns() -> Vec<String> {
    let texts = ["zebulon", "pfister", "zeb-ext-4711", PREVIOUS_EMAIL];
    let forms = |text: &str| {
        [text, &text.to_uppercase()].map(|text| {
            text.bytes().fold(String::new(), |mut hex, byte| {
                write!(hex, "{byte:02x}").unwrap();
                hex
            })
        })
    };
    let hex = NAMES.iter().map(|(_, name)| *name).chain(texts).flat_map(forms);
    hex.chain(texts.map(str::to_owned)).collect()
}

/// The names in base64. Their encoding depends on their position: for each of three positions, this is the part that
/// does not depend on the surrounding text.
fn base64_patterns() -> Vec<String> {
    let mut found = Vec::new();
    for text in NAMES.iter().map(|(_, name)| *name).chain([PREVIOUS_EMAIL]) {
        for text in [text.to_owned(), text.to_lowercase(), text.to_uppercase()] {
            for before in 0..3 {
                let bytes = [&b"\0\0"[..before], text.as_bytes()].concat();
                let code = general_purpose::STANDARD_NO_PAD.encode(&bytes);
                let whole = bytes.len() / 3 * 4;
                let from = [0, 2, 3][before];
                found.push(code.get(from..whole).unwrap().to_owned());
                found.push(code.get(from..whole).unwrap().replace('+', "-").replace('/', "_"));
            }
        }
    }
    found
}

/// The files below the given paths that contain one of the texts.
fn files_with(texts: &[String], options: &[&str], paths: &[&Path]) -> String {
    let mut grep = Command::new("grep");
    grep.args(["-r", "-l", "-a"]).args(options).args(["-f", "-"]).args(paths).env("LC_ALL", "C");
    let mut child = grep.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(texts.join("\n").as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    // 1: nothing was found. Any other status than 0 means that not all files were searched.
    assert!(matches!(output.status.code(), Some(0 | 1)), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn files_with_names(paths: &[&Path]) -> String {
    files_with(&case_insensitive_patterns(), &["-i", "-F"], paths)
        + &files_with(&base64_patterns(), &["-F"], paths)
}

/// The files that contain a key, as bytes or in hexadecimal digits.
fn files_with_key(key: &[u8; 32], paths: &[&Path]) -> String {
    let escaped = key.iter().fold(String::new(), |mut text, byte| {
        write!(text, "\\x{byte:02x}").unwrap();
        text
    });
    let hex = escaped.replace("\\x", "");
    files_with(&[escaped], &["-P"], paths) + &files_with(&[hex], &["-i", "-F"], paths)
}

/// An installation and its services. All their files are in known folders.
struct Environment {
    folder: tempfile::TempDir,
    nats: Nats,
    postgres: Option<Postgres>,
    installation: Installation,
}

impl Environment {
    fn new(kind: DatabaseKind) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let nats = Nats::start().unwrap();
        let postgres = (kind == DatabaseKind::Postgres).then(|| {
            let settings = PostgresSettings {
                folder: Some(folder.path().join("postgres")),
                ..PostgresSettings::default()
            };
            std::fs::create_dir(folder.path().join("postgres")).unwrap();
            Postgres::start_with(&settings).unwrap()
        });
        let installation = match &postgres {
            Some(postgres) => Installation::in_database(postgres.database("erasure").unwrap()).unwrap(),
            None => Installation::new(DatabaseKind::Sqlite).unwrap(),
        };
        let installation = installation.with_nats(nats.url());
        let backups = folder.path().join("backups").display().to_string();
        Self { installation: installation.with_env("CHARTER_BACKUPS", backups), folder, nats, postgres }
    }

    fn backups(&self) -> PathBuf {
        self.folder.path().join("backups")
    }

    /// The folders with all files that are written.
    fn paths(&self) -> Vec<PathBuf> {
        vec![self.folder.path().to_owned(), self.installation.data_folder(0), self.nats.folder()]
    }

    fn key_file(&self) -> PathBuf {
        let files = std::fs::read_dir(self.backups()).unwrap().map(|entry| entry.unwrap().path());
        files.into_iter().find(|path| path.extension().is_some_and(|ending| ending == "keys")).unwrap()
    }

    async fn key_of(&self, user: UserId) -> Option<[u8; 32]> {
        let data = self.installation.data_folder(0);
        let key = match self.installation.kind() {
            DatabaseKind::Sqlite => {
                let store = SqliteStore::open(&data, charter_store_sqlite::Access::ReadOnly).await.unwrap();
                let key = store.user_key(user).await.unwrap();
                store.close().await;
                key
            }
            DatabaseKind::Postgres => {
                let url = self.installation.database().unwrap().server_url.parse().unwrap();
                let access = charter_store_postgres::Access::ReadOnly;
                let store = PostgresStore::open(&url, &data.join("snapshots"), access).await.unwrap();
                let key = store.user_key(user).await.unwrap();
                store.close().await;
                key
            }
        };
        key.map(|key| *key.expose())
    }
}

/// Creates the user, in a group and with a grant, so that every kind of response contains them.
async fn create_user(admin: &Caller) -> String {
    let mut body = json!({"password": PASSWORD});
    for (member, name) in NAMES {
        body[member] = name.into();
    }
    body["email"] = PREVIOUS_EMAIL.into();
    let created = admin.post("/api/v1/users", &body).await.unwrap().expect(201).unwrap();
    let id = created.text("id").unwrap().to_owned();
    let patch = admin.request(reqwest::Method::PATCH, &format!("/api/v1/users/{id}"));
    let patch = patch.json(&json!({"email": NAMES[2].1}));
    admin.send(patch).await.unwrap().expect(200).unwrap();
    admin.post("/api/v1/groups", &json!({"slug": "ops", "name": "Ops"})).await.unwrap().expect(201).unwrap();
    let member = format!("/api/v1/groups/ops/members/{}", NAMES[0].1);
    admin.put(&member, &json!({})).await.unwrap();
    let grant = json!({"subject": format!("user:{id}"), "role": "administrator", "scope": "global"});
    admin.post("/api/v1/grants", &grant).await.unwrap().expect(201).unwrap();
    id
}

async fn responses_about(admin: &Caller, id: &str) -> Vec<(String, String)> {
    let mut responses = Vec::new();
    let version = admin.get("/api/v1/log").await.unwrap().version.unwrap();
    let paths = [
        format!("/api/v1/users/{id}"),
        "/api/v1/users?limit=500".to_owned(),
        "/api/v1/groups/ops/members".to_owned(),
        "/api/v1/grants?limit=500".to_owned(),
        "/api/v1/events?limit=500".to_owned(),
        "/api/v1/audit?limit=500".to_owned(),
        format!("/api/v1/audit?subject=user:{id}"),
        format!("/api/v1/history/diff?from=1&to={version}"),
        format!("/api/v1/history/periods?from=0&user={id}&commands=true"),
        "/metrics".to_owned(),
    ];
    let historical = (1..version).flat_map(|at| {
        [format!("/api/v1/users/{id}?as_of={at}"), format!("/api/v1/groups/ops/members?as_of={at}")]
    });
    for path in paths.into_iter().chain(historical) {
        let response = admin.request(reqwest::Method::GET, &path).send().await.unwrap();
        responses.push((path, response.text().await.unwrap()));
    }
    for question in ["explain", "effective", "check"] {
        let body = json!({"user": id, "permission": "core.user.read"});
        let response = admin.post(&format!("/api/v1/{question}"), &body).await.unwrap();
        responses.push((question.to_owned(), response.body.to_string()));
    }
    responses
}

/// The labels of the texts that contain one of the names.
fn labels_with_names(texts: &[(String, String)]) -> Vec<&str> {
    let any_case = case_insensitive_patterns();
    let base64 = base64_patterns();
    let has = |text: &str| {
        let lower = text.to_lowercase();
        any_case.iter().any(|name| lower.contains(&name.to_lowercase()))
            || base64.iter().any(|name| text.contains(name.as_str()))
    };
    texts.iter().filter(|(_, text)| has(text)).map(|(label, _)| label.as_str()).collect()
}

async fn status(admin: &Caller, id: &str) -> String {
    let user = admin.get(&format!("/api/v1/users/{id}")).await.unwrap().expect(200).unwrap();
    user.text("status").unwrap().to_owned()
}

/// Schedules the deletion with the default grace period and restores the user. They get their account back, but have to
/// sign in again.
async fn schedule_deletion_and_restore(server: &Server, admin: &Caller, id: &str) {
    let user = server.sign_in(NAMES[3].1, PASSWORD).await.unwrap();
    let path = format!("/api/v1/users/{id}/schedule-deletion");
    let scheduled = admin.post(&path, &json!({})).await.unwrap().expect(200).unwrap();
    assert_eq!(scheduled.text("status"), Some("awaiting_deletion"), "{scheduled:?}");
    let now = Timestamp::from_micros(micros_from_now(0)).unwrap();
    let erase_at: Timestamp = scheduled.text("erase_at").unwrap().parse().unwrap();
    assert!(erase_at > now.saturating_add_micros(86_400_000_000), "{erase_at}");
    user.get("/api/v1/user/me").await.unwrap().expect(401).unwrap();
    assert!(server.sign_in(NAMES[0].1, PASSWORD).await.is_err());
    let path = format!("/api/v1/users/{id}/restore");
    admin.post(&path, &json!({})).await.unwrap().expect(200).unwrap();
    assert_eq!(status(admin, id).await, "active");
    user.get("/api/v1/user/me").await.unwrap().expect(401).unwrap();
    let user = server.sign_in(NAMES[0].1, PASSWORD).await.unwrap();
    user.get("/api/v1/users?limit=500").await.unwrap().expect(200).unwrap();
}

fn micros_from_now(seconds: i64) -> i64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap();
    i64::try_from(since.as_micros()).unwrap() + seconds * 1_000_000
}

async fn take_backup(admin: &Caller) {
    let started = admin.post("/api/v1/backups", &json!({})).await.unwrap().expect(202).unwrap();
    let operation = format!("/api/v1/operations/{}", started.text("id").unwrap());
    let mut ended = started;
    eventually("the backup is taken", WAIT_SECONDS_MAX, async || {
        ended = admin.get(&operation).await.unwrap().expect(200).unwrap();
        ended.text("state") != Some("running")
    })
    .await
    .unwrap();
    assert_eq!(ended.text("state"), Some("done"), "{ended:?}");
}

async fn check_erasure(kind: DatabaseKind) {
    let environment = Environment::new(kind);
    let server = Server::start(&environment.installation).await.unwrap();
    let admin = server.set_up().await.unwrap();
    let id = create_user(&admin).await;
    let user: UserId = id.parse().unwrap();
    schedule_deletion_and_restore(&server, &admin, &id).await;
    take_backup(&admin).await;
    let before = responses_about(&admin, &id).await;
    // First check that the search finds the names.
    let found = labels_with_names(&before);
    assert!(found.contains(&"/api/v1/users?limit=500") && found.len() > 3, "{found:?}");
    assert!(found.iter().any(|path| path.contains("as_of")), "{found:?}");
    let key = environment.key_of(user).await.unwrap();
    assert!(!files_with_key(&key, &[&environment.key_file()]).is_empty());
    let planted = environment.folder.path().join("planted");
    std::fs::write(&planted, general_purpose::STANDARD.encode("x Zebulon Quark Pfister y")).unwrap();
    assert_eq!(files_with_names(&[environment.folder.path()]).trim(), planted.display().to_string());
    std::fs::remove_file(&planted).unwrap();

    let erase_at = Timestamp::from_micros(micros_from_now(2)).unwrap();
    let path = format!("/api/v1/users/{id}/schedule-deletion");
    let body = json!({"erase_at": erase_at.to_string()});
    admin.post(&path, &body).await.unwrap().expect(200).unwrap();
    let mut printed = server.output();
    server.stop().unwrap();
    // Housekeeping runs soon after a start, then every few minutes.
    let server = Server::start(&environment.installation).await.unwrap();
    let admin = admin.with_url(&server.url);
    eventually("the user is erased", WAIT_SECONDS_MAX, async || status(&admin, &id).await == "erased")
        .await
        .unwrap();
    eventually("the key is removed from the key file", WAIT_SECONDS_MAX, async || {
        files_with_key(&key, &[&environment.key_file()]).is_empty()
    })
    .await
    .unwrap();

    let responses = responses_about(&admin, &id).await;
    assert_eq!(labels_with_names(&responses), Vec::<&str>::new());
    assert!(responses.iter().any(|(path, text)| path.starts_with("/api/v1/events") && text.contains(&id)));
    assert!(server.sign_in(NAMES[0].1, PASSWORD).await.is_err());
    let log = Log::read(&admin, 0).await.unwrap();
    let stream = Stream::connect(&environment.nats.url(), log.id).await.unwrap();
    stream.wait_for_sequence(log.head(), WAIT_SECONDS_MAX).await.unwrap();
    printed.push_str(&server.output());
    server.stop().unwrap();
    assert_eq!(labels_with_names(&[("printed".to_owned(), printed)]), Vec::<&str>::new());
    assert_eq!(environment.key_of(user).await, None);
    environment.installation.verify().unwrap();
    check_files(&environment, &key);
    check_restored_backup(&environment, &id).await;
}

/// Checks that no file contains a name or the key. PostgreSQL keeps deleted rows in its files until it rewrites them,
/// so the table of keys is rewritten before the search for the key.
fn check_files(environment: &Environment, key: &[u8; 32]) {
    let export = environment.folder.path().join("export.ndjson").display().to_string();
    environment.installation.run_ok(&["system", "replay", "export", "--out", &export]).unwrap();
    let mut paths = environment.paths();
    if environment.postgres.is_some() {
        let database = environment.installation.database().unwrap();
        let url = &database.owner_url;
        assert!(url.contains("erasure"), "{url}");
        database.sql("CHECKPOINT").unwrap();
    }
    let all: Vec<&Path> = paths.iter().map(PathBuf::as_path).collect();
    assert_eq!(files_with_names(&all), "");
    if environment.postgres.is_some() {
        // As docs/reference/failures.md says. The write-ahead log is not searched: its files are overwritten later.
        environment.installation.database().unwrap().sql("VACUUM FULL log.user_keys; CHECKPOINT").unwrap();
        paths = vec![environment.folder.path().join("postgres/data/base"), environment.backups()];
        paths.extend([environment.installation.data_folder(0), environment.nats.folder()]);
    }
    let all: Vec<&Path> = paths.iter().map(PathBuf::as_path).collect();
    assert_eq!(files_with_key(key, &all), "");
}

/// Checks that a backup from before the erasure restores the account, but not its names.
async fn check_restored_backup(environment: &Environment, id: &str) {
    let files = std::fs::read_dir(environment.backups()).unwrap().map(|entry| entry.unwrap().path());
    let file =
        files.into_iter().find(|path| path.extension().is_some_and(|ending| ending == "backup")).unwrap();
    let other = Installation::new(DatabaseKind::Sqlite).unwrap().with_env("CHARTER_PASSWORD", PASSWORD);
    let keys = environment.key_file();
    let restore =
        ["system", "restore", file.to_str().unwrap(), "--keys", keys.to_str().unwrap(), "--keep-passwords"];
    let done = other.run(&restore).unwrap();
    let output = String::from_utf8(done.stderr).unwrap();
    assert!(
        done.status.success() && output.contains("No key was found for 1 user") && output.contains(id),
        "{output}"
    );
    let server = Server::start(&other).await.unwrap();
    // Passwords were kept: the administrator's works, the erased user's does not.
    let admin = server.sign_in(charter_tests::ADMIN, PASSWORD).await.unwrap();
    assert!(server.sign_in(NAMES[0].1, PASSWORD).await.is_err());
    let user = admin.get(&format!("/api/v1/users/{id}")).await.unwrap().expect(200).unwrap();
    assert_eq!(user.body.get("username"), None, "{user:?}");
    assert_ne!(user.body, Value::Null);
    assert_eq!(labels_with_names(&responses_about(&admin, id).await), Vec::<&str>::new());
    server.stop().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn erasure_leaves_no_name_and_no_key_on_sqlite() {
    check_erasure(DatabaseKind::Sqlite).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn erasure_leaves_no_name_and_no_key_on_postgres() {
    check_erasure(DatabaseKind::Postgres).await;
}
