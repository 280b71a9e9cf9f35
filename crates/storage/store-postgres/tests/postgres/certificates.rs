//! TLS to the database: a named authority is verified, and renewed files count without a restart of Charter.

use crate::common::{Db, append, wait_for};
use charter_store::{LogStore, ServerStore};
use charter_store_postgres::{Access, PostgresStore};
use charter_test_services::Postgres;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use std::{
    fs,
    os::unix::fs::{MetadataExt, PermissionsExt, chown},
    path::PathBuf,
    sync::Arc,
};

type Authority = CertifiedIssuer<'static, KeyPair>;

fn authority(name: &str) -> Authority {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap()
}

/// A server of its own, whose data folder also holds the client's files.
struct Fixture {
    db: Db,
    folder: PathBuf,
    postgres: Postgres,
}

impl Fixture {
    async fn start() -> Self {
        let postgres = Postgres::start().unwrap();
        let db = Db::on(postgres.database("charter").unwrap()).migrated().await;
        Self { folder: PathBuf::from(db.sql("SHOW data_directory")), db, postgres }
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.folder.join(name);
        fs::write(&path, text).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        chown(&path, Some(self.folder.metadata().unwrap().uid()), None).unwrap();
    }

    /// Writes the files `FILE.crt` and `FILE.key` for a host.
    fn issue(&self, file: &str, host: &str, authority: &Authority) {
        let key = KeyPair::generate().unwrap();
        let certificate =
            CertificateParams::new([host.to_owned()]).unwrap().signed_by(&key, authority).unwrap();
        self.write(&format!("{file}.crt"), &certificate.pem());
        self.write(&format!("{file}.key"), &key.serialize_pem());
    }

    async fn turn_tls_on(&self) {
        self.db.sql("ALTER SYSTEM SET ssl = on");
        self.db.sql("SELECT pg_reload_conf()");
        wait_for(&self.db, "SHOW ssl", "on").await;
    }

    /// Returns the servers' address with these parameters, in which `@` stands for the folder of the files.
    fn url(&self, parameters: &str) -> String {
        let parameters = parameters.replace('@', &format!("{}/", self.folder.display()));
        format!("{}?{parameters}", self.db.database.server_url)
    }

    async fn open(&self, parameters: &str) -> Arc<PostgresStore> {
        let url = self.url(parameters).parse().unwrap();
        PostgresStore::open(&url, self.db.folder.path(), Access::Server).await.unwrap()
    }

    async fn assert_refused(&self, parameters: &str, cause: &str) {
        let error = self.db.open_error(&self.url(parameters)).await.to_string();
        assert!(error.contains(cause), "{parameters}: {error}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn named_authority_is_verified_in_every_mode_with_tls() {
    let fixture = Fixture::start().await;
    let right = authority("right");
    fixture.write("right.pem", &right.pem());
    fixture.write("wrong.pem", &authority("wrong").pem());
    fixture.assert_refused("sslrootcert=@right.pem", "does not support TLS").await;
    fixture.issue("server", "db.example", &right);
    fixture.turn_tls_on().await;

    fixture.assert_refused("sslrootcert=@right.pem", "not valid for name").await;
    for mode in ["sslmode=allow&", "sslmode=prefer&", "sslmode=require&", "sslmode=verify-ca&"] {
        fixture.assert_refused(&format!("{mode}sslrootcert=@wrong.pem"), "UnknownIssuer").await;
        fixture.assert_refused(&format!("{mode}sslrootcert=system"), "UnknownIssuer").await;
        fixture.assert_refused(&format!("{mode}sslrootcert=@missing.pem"), "is missing").await;
        fixture.open(&format!("{mode}sslrootcert=@right.pem")).await.close().await;
    }
    fixture.assert_refused("sslmode=verify-full", "`sslrootcert=FILE`").await;
    fixture.assert_refused("sslmode=verify-full&sslrootcert=@right.pem", "not valid for name").await;
    fixture.open("sslmode=require").await.close().await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn self_signed_authority_is_refused_with_a_remedy_that_works() {
    let fixture = Fixture::start().await;
    let install = |is_ca: IsCa| {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::default();
        params.is_ca = is_ca;
        fixture.write("server.crt", &params.self_signed(&key).unwrap().pem());
        fixture.write("server.key", &key.serialize_pem());
    };
    let pinned = "sslmode=require&sslrootcert=@server.crt";
    install(IsCa::Ca(BasicConstraints::Unconstrained));
    fixture.turn_tls_on().await;
    fixture.assert_refused(pinned, "give the database a certificate with `CA:FALSE`").await;

    install(IsCa::ExplicitNoCa);
    fixture.postgres.restart().unwrap();

    fixture.open(pinned).await.close().await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn renewed_authority_and_client_certificate_count_after_a_restart_of_the_database() {
    let fixture = Fixture::start().await;
    let install = |authority: &Authority| {
        fixture.write("authority.pem", &authority.pem());
        fixture.issue("server", "127.0.0.1", authority);
        fixture.issue("client", "charter.example", authority);
    };
    install(&authority("first"));
    let rules = fs::read_to_string(fixture.folder.join("pg_hba.conf")).unwrap();
    let role = &fixture.db.database.server_role;
    fixture
        .write("pg_hba.conf", &format!("hostssl all {role} all scram-sha-256 clientcert=verify-ca\n{rules}"));
    fixture.db.sql("ALTER SYSTEM SET ssl_ca_file = 'authority.pem'");
    fixture.turn_tls_on().await;
    let verified = "sslmode=verify-full&sslrootcert=@authority.pem";
    fixture.assert_refused(verified, "client certificate").await;
    let store = fixture.open(&format!("{verified}&sslcert=@client.crt&sslkey=@client.key")).await;
    assert_eq!(append(&*store).await.unwrap(), 1);
    store.head_notifications().await.unwrap();

    install(&authority("second"));
    fixture.postgres.restart().unwrap();

    assert_eq!(store.head().await.unwrap().offset.get(), 1);
    assert_eq!(append(&*store).await.unwrap(), 2);
    store.head_notifications().await.unwrap();
}

/// `openssl x509 -req` of OpenSSL 3.0 makes such a certificate, if it gets no extension.
#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn certificate_of_version_1_is_refused_by_its_cause() {
    let fixture = Fixture::start().await;
    let key = KeyPair::generate().unwrap();
    let certificate = CertificateParams::default().self_signed(&key).unwrap();
    // The first member of the signed part is the version, where 2 means version 3. It is read before any signature.
    let mut bytes = certificate.der().to_vec();
    let version = bytes.windows(5).position(|member| member == [0xa0, 3, 2, 1, 2]).unwrap() + 4;
    bytes[version] = 0;
    let text = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, bytes);
    fixture.write("server.crt", &format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n"));
    fixture.write("server.key", &key.serialize_pem());
    fixture.turn_tls_on().await;

    fixture.assert_refused("sslmode=require", "has version 1 of X.509").await;
}
