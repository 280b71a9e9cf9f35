//! Data of earlier builds can be opened: it has the same log and the same state, and all users can sign in as before.
//! `tests/fixtures/README.md` describes the fixtures.
#![expect(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test")]

mod answers;
mod containers;
mod delegation;
mod factors;
mod features;
mod leavers;
mod marks;
mod old_format;
mod one_time_code;
mod oversight;
mod scheduled_backups;
mod upgraded_server;

use charter_tests::{ADMIN, Caller, DatabaseKind, Installation, PASSWORD, Server};
use serde_json::{Value, json};
use std::{fs, path::PathBuf};

/// The data of an earlier build, and what that build reported about it.
struct Fixture {
    folder: &'static str,
    head: u64,
    head_hash: &'static str,
    state_digest: &'static str,
}

/// Written by the last build without PostgreSQL, with a snapshot. The digest is also that of the state in the snapshot:
/// a build with the same fold took it from there.
const SQLITE_1: Fixture = Fixture {
    folder: "sqlite-1",
    head: 117,
    head_hash: "61353d7f684b0230d482443081ce3ad3f66d37e6707e207b4c52478acad93367",
    state_digest: "fbd79c3374452c3d2abc751c44b9d220f8541418f3c2a2bdfa5394953c9d6ee0",
};

/// Written by the first build with PostgreSQL.
const POSTGRES_1: Fixture = Fixture {
    folder: "postgres-1",
    head: 117,
    head_hash: "05793254f1e41c07dd36ef6c68d0fb6ed941a654e0e0d3e249050baca670cb73",
    state_digest: "01e464010f950243d92375cef31a63ba810466383466c294ff7055da445ad5ed",
};

/// Written by the last build before links were stored with sessions and tokens.
const SQLITE_2: Fixture = Fixture {
    folder: "sqlite-2",
    head: 117,
    head_hash: "e0a28183daf4f43436707b206a5235b607a63d6fe184a7607d9bec83dace345e",
    state_digest: "e90a37072a7e4bccda7557c54160b1c317134a184c2906262dc257353ede5ed6",
};

/// Written by the same build as `SQLITE_2`, on PostgreSQL.
const POSTGRES_2: Fixture = Fixture {
    folder: "postgres-2",
    head: 117,
    head_hash: "5a4c27f3017694b2c13d970737d10b28866e86a72818985037cd545888a1fa2f",
    state_digest: "74191a4dfd550a20c5c04e4c813d4437b74d51545674b8c31c49df625eb38bc6",
};

/// Written by 90bed61. Every later build supports its clients and its data.
const SQLITE_3: Fixture = Fixture {
    folder: "sqlite-3",
    head: 117,
    head_hash: "1325794009d60d77f4f22cfd45ef143727870f75d954b87620be537a35059fcb",
    state_digest: "5b8584a30523b59f70b4e8b241e876c7b0fb7c6f674153ebcb163387d5851e58",
};

/// Written by the same build as `SQLITE_3`, on PostgreSQL.
const POSTGRES_3: Fixture = Fixture {
    folder: "postgres-3",
    head: 117,
    head_hash: "b675cd36fbf075da74c7cc76c9a992ed1f390ae921a34ff85f6086add6c9721e",
    state_digest: "cf86939bdb9b5dfd9d26648eff1af7706b59b01fd6edddf22cf73c8a68e3a651",
};

/// Written by 7371cec, with every feature in use. Every later build supports its clients and its data.
const SQLITE_4: Fixture = Fixture {
    folder: "sqlite-4",
    head: 231,
    head_hash: "c79a58af0bcff9af1b1b273dea7db93673b55924cfbc452749b29e072690cb7f",
    state_digest: "e680548e6264a7fd373b17d7a932bd55c34f9a70935905b372cef8037feecadc",
};

/// Written by the same build as `SQLITE_4`, on PostgreSQL.
const POSTGRES_4: Fixture = Fixture {
    folder: "postgres-4",
    head: 231,
    head_hash: "86896ba246c5c4ac0ea9e26920916052eae57ab3bca3ee2b875a1991844daec0",
    state_digest: "71ca00b7720deba4f142eae935cbf3ed4c50233b5e60811b57a1040d969840b7",
};

/// Written by 5e98c12, with every feature in use. Every later build supports its clients and its data.
const SQLITE_5: Fixture = Fixture {
    folder: "sqlite-5",
    head: 318,
    head_hash: "2c12ee31c4b66c2fb2eb366292dbf8a8379579ae8265ccc0c222fefff6249dab",
    state_digest: "dcfa13c626e810390d53d0181b4313250d820d2ba38bddc4f798faf6241d9b8c",
};

/// Written by the same build as `SQLITE_5`, on PostgreSQL.
const POSTGRES_5: Fixture = Fixture {
    folder: "postgres-5",
    head: 318,
    head_hash: "52d97870900ff33fa186f1de018d316676f11af5fa96ea9e7488267a3ca958c5",
    state_digest: "4d29f3879827527de6eb8441c5a018058a0dc1a455b65ee605a11acfad03186a",
};

/// Written by c6ca00b, with the features that release 0.4.0 added. Its schema is still 5.
const SQLITE_0_4: Fixture = Fixture {
    folder: "sqlite-5-0.4.0",
    head: 213,
    head_hash: "ce5660554e431e77ee9cc595873c8f02a6cea092da0f503214f68cdbff6cf5eb",
    state_digest: "3d06d4194fe6b00d5f6a0d9536744d4f4bfb9f55afb2ff48e968c4cc4c107f0a",
};

/// Written by the same build as `SQLITE_0_4`, on PostgreSQL.
const POSTGRES_0_4: Fixture = Fixture {
    folder: "postgres-5-0.4.0",
    head: 213,
    head_hash: "6697560514274c58496d7092f766395edf3ecb78062dd1470c81600dd733ac31",
    state_digest: "e94cb0d23f862897e6b0728918eb42a186e5a9d58512fe6fcb226a6a6e7aab55",
};

/// Written by 50fa33d3, with the features that release 0.5.0 added. Its schema is still 5.
const SQLITE_0_5: Fixture = Fixture {
    folder: "sqlite-5-0.5.0",
    head: 200,
    head_hash: "b21cb4f62a9a687271700663ca9e521d74886f9e17710a9d24e80c1cb62ceccf",
    state_digest: "ec30e1876a26fcd2fabcb2e0d106d607c3b8a40b6973fa577fde5c48b7d0e618",
};

/// Written by the same build as `SQLITE_0_5`, on PostgreSQL.
const POSTGRES_0_5: Fixture = Fixture {
    folder: "postgres-5-0.5.0",
    head: 200,
    head_hash: "ca653331c4df270504088bc4cc488529375a6fb620d4694acf2e36b5db921ae1",
    state_digest: "baa0e37219a08f8cedd0665276275ddbd51dc5f18ee63413e1bf27f10f472510",
};

/// Written by release 0.6.0, with the data that this release added. Its schema is still 5.
const SQLITE_0_6: Fixture = Fixture {
    folder: "sqlite-5-0.6.0",
    head: 137,
    head_hash: "ca12652405a093ce78ac1982c3784e17a50467a43da09892bba6c3438a3b78ff",
    state_digest: "ffd4e8a748b2ed6d87aec3119a3663ace8d52aa65d613a7662450ec942c0892c",
};

/// Written by the same build as `SQLITE_0_6`, on PostgreSQL.
const POSTGRES_0_6: Fixture = Fixture {
    folder: "postgres-5-0.6.0",
    head: 136,
    head_hash: "2acd994044128b7e95f6a75363da3183e3dee458f0121656b9bbd66bd1d9802a",
    state_digest: "6435048a20a73638d4633197b6b7caafa21f110af16ddbb99831ee03e784346d",
};

impl Fixture {
    fn path(&self, file: &str) -> PathBuf {
        PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("fixtures").join(self.folder).join(file)
    }

    /// Returns one of its secrets, such as `token`, if it has that.
    fn secret(&self, name: &str) -> Option<String> {
        let secrets = fs::read_to_string(self.path("secrets.txt")).unwrap();
        secrets.lines().find_map(|line| line.strip_prefix(&format!("{name} "))).map(str::to_owned)
    }

    /// Gives an installation the fixture's wrapping key, if it has one.
    fn with_wrapping_key(&self, installation: Installation) -> Installation {
        let Some(key) = self.secret("wrapping-key") else { return installation };
        let file = installation.secret_file("wrapping.key", &key).unwrap();
        installation.with_env("CHARTER_WRAPPING_KEY_FILE", file.to_str().unwrap())
    }
}

fn copy_data_folder(fixture: &Fixture) -> Installation {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let data = installation.data_folder(0);
    let snapshots = installation.data_folder(0).join("snapshots");
    fs::copy(fixture.path("charter.sqlite"), data.join("charter.db")).unwrap();
    fs::create_dir(&snapshots).unwrap();
    let snapshot = format!("{:020}.snapshot", fixture.head);
    fs::copy(fixture.path(&snapshot), snapshots.join(&snapshot)).unwrap();
    fixture.with_wrapping_key(installation)
}

/// Creates a database and restores the dump as its owner.
fn restore_dump(fixture: &Fixture) -> Installation {
    let database = charter_test_services::Database::fresh("upgrade").unwrap();
    let dump = fs::read_to_string(fixture.path("dump.psql")).unwrap();
    database.sql(&format!("SET ROLE {}_owner;\n{dump}", database.name)).unwrap();
    // The server had created the tables of the projections, so they were its own.
    let hand_over = format!(
        "SELECT format('ALTER TABLE %s OWNER TO {};', oid::regclass) FROM pg_class
         WHERE relnamespace = 'tables'::regnamespace AND relkind IN ('r', 'v')",
        database.server_role
    );
    database.sql(&database.sql(&hand_over).unwrap()).unwrap();
    fixture.with_wrapping_key(Installation::unmigrated(Some(database)).unwrap())
}

fn json_of(installation: &Installation, arguments: &[&str]) -> Value {
    serde_json::from_str(&installation.run_ok(arguments).unwrap()).unwrap()
}

/// Checks the log and the state that results from it. The snapshot of another build is ignored.
fn check_log_and_state(installation: &Installation, fixture: &Fixture) {
    let found = json_of(installation, &["system", "replay", "verify", "-o", "json"]);
    let found = (&found["head"], &found["head_hash"], &found["state_digest"]);
    let expected = (json!(fixture.head), json!(fixture.head_hash), json!(fixture.state_digest));
    assert_eq!(found, (&expected.0, &expected.1, &expected.2));
    let doctor = installation.run_ok(&["system", "doctor"]).unwrap();
    // The snapshot of a recent build is used for as long as the code that folds events stays the same.
    let is_recent =
        [SQLITE_4, SQLITE_5, SQLITE_0_4, SQLITE_0_5, SQLITE_0_6].iter().any(|it| it.folder == fixture.folder);
    assert!(is_recent || doctor.contains("without a snapshot"), "{doctor}");
    assert!(doctor.contains(fixture.state_digest) && !doctor.contains("WRONG"), "{doctor}");
}

/// Checks the data beside the log: an idempotency record still exists, so that a repeated command gets its response
/// again.
fn check_idempotency_record(installation: &Installation) {
    let data = installation.data_folder(0);
    fs::create_dir_all(&data).unwrap();
    let log = data.join("log");
    let secrets = data.join("secrets.ndjson");
    let log = log.to_str().unwrap();
    let secrets = secrets.to_str().unwrap();
    installation.run_ok(&["system", "replay", "export", "--out", log, "--secrets", secrets]).unwrap();
    let rows = fs::read_to_string(secrets).unwrap();
    let records: Vec<_> = rows.lines().filter(|line| line.contains("\"answer\"")).collect();
    assert!(records.iter().any(|record| record.contains("\"upgrade-1\"")), "{records:?}");
}

async fn check_server(installation: &Installation, fixture: &Fixture) {
    let server = Server::start(installation).await.unwrap();
    assert!(server.setup_code.is_none(), "it has its administrator");
    let ada = server.sign_in(ADMIN, PASSWORD).await.unwrap();
    server.sign_in("grace", PASSWORD).await.unwrap();
    let robot = Caller::new(&server.url, fixture.secret("token"));
    let me = robot.get("/api/v1/user/me").await.unwrap().expect(200).unwrap();
    assert_eq!(me.body["user"]["username"], ADMIN, "{me:?}");
    let grace = ada.get("/api/v1/users/grace").await.unwrap().expect(200).unwrap();
    assert_eq!(grace.text("display_name"), Some("Grace Hopper"));
    ada.get("/api/v1/users/erased").await.unwrap().expect(404).unwrap();
    let crew = ada.get("/api/v1/groups/crew").await.unwrap().expect(200).unwrap();
    assert_eq!(crew.text("name"), Some("Die Mannschaft 馬"));
    let created = ada.post("/api/v1/groups", &json!({"slug": "later", "name": "Later"})).await.unwrap();
    assert!(created.expect(201).unwrap().version.unwrap() > fixture.head);
    server.stop().unwrap();
    installation.verify().unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_folder_of_each_earlier_schema_can_be_used() {
    for fixture in
        [&SQLITE_1, &SQLITE_2, &SQLITE_3, &SQLITE_4, &SQLITE_5, &SQLITE_0_4, &SQLITE_0_5, &SQLITE_0_6]
    {
        let installation = copy_data_folder(fixture);

        check_log_and_state(&installation, fixture);
        installation.run_ok(&["system", "migrate"]).unwrap();

        check_log_and_state(&installation, fixture);
        check_idempotency_record(&installation);
        check_server(&installation, fixture).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn each_earlier_schema_can_be_used_on_postgres() {
    for fixture in [
        &POSTGRES_1,
        &POSTGRES_2,
        &POSTGRES_3,
        &POSTGRES_4,
        &POSTGRES_5,
        &POSTGRES_0_4,
        &POSTGRES_0_5,
        &POSTGRES_0_6,
    ] {
        let installation = restore_dump(fixture);

        // The roles are those of this PostgreSQL cluster, so `migrate` has to grant the server its privileges.
        installation.run_ok(&["system", "migrate"]).unwrap();

        check_log_and_state(&installation, fixture);
        check_idempotency_record(&installation);
        check_server(&installation, fixture).await;
    }
}
