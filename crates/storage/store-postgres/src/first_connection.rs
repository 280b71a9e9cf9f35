//! The first connection to a database, and the checks of its server. Each failed check results in an error of one line
//! that says what to change.

use crate::{
    Access, SecretUrl,
    connect::{ConnectionPurpose, Route},
    connection_limits::CONNECTIONS_MAX,
    error::{self, not_a_store},
    pooler,
};
use charter_store::StoreError;
use sqlx::{PgConnection, Row};
use std::{io, time::Duration};
use tokio::time::Instant;

/// The time limit for all checks before a store is opened.
const OPENING_SECONDS_MAX: u64 = 30;
/// For so long, the first connection is tried again if it takes too long, as on an overloaded machine.
const WAITING_SECONDS_MAX: u64 = 15;

/// The oldest supported version of PostgreSQL.
const MAJOR_OLDEST: i32 = 13;
/// The first version that can end an idle session.
const MAJOR_WITH_IDLE_LIMIT: i32 = 14;

/// Runs a check with a time limit, because a server may accept a connection and never respond.
pub(crate) async fn with_timeout<T>(
    work: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, StoreError> {
    let timed_out =
        StoreError::Unavailable { what: "the database stopped responding while it was opened", source: None };
    let limit = Duration::from_secs(OPENING_SECONDS_MAX);
    tokio::time::timeout(limit, work).await.unwrap_or(Err(timed_out))
}

/// Opens the first connection to a database. The error says what to change.
pub(crate) async fn open(
    url: &SecretUrl,
    purpose: ConnectionPurpose,
    access: Access,
) -> Result<PgConnection, StoreError> {
    let route = Route::new(url, purpose, access);
    let route = &route;
    let connect = || async move {
        let mut connection = route.connect_without_settings().await?;
        pooler::require_own_session(route, &mut connection).await?;
        route.configure(&mut connection).await?;
        Ok(connection)
    };
    let deadline = Instant::now() + Duration::from_secs(WAITING_SECONDS_MAX);
    loop {
        match connect().await {
            Err(sqlx::Error::Io(io)) if io.kind() == io::ErrorKind::TimedOut && Instant::now() < deadline => {
            }
            connected => return connected.map_err(|error| refused(url, error)),
        }
    }
}

fn refused(url: &SecretUrl, error: sqlx::Error) -> StoreError {
    let server = url.server();
    let role = url.role();
    let database = url.database();
    let message = error::first_line(&error);
    let tls_failed = |why: &dyn std::fmt::Display| {
        format!(
            "TLS with `{server}` failed ({why}): check `sslmode`, which is `verify-full` for another host unless the \
             address sets it; `sslrootcert=FILE` names a private authority"
        )
    };
    let why = match &error {
        sqlx::Error::Io(io) => match io.kind() {
            io::ErrorKind::ConnectionRefused => {
                format!(
                    "nothing answers at `{server}`: check the host and port, and that the database is running"
                )
            }
            io::ErrorKind::InvalidData if has_certificate_fault(io, &webpki::Error::CaUsedAsEndEntity) => {
                format!(
                    "the certificate of `{server}` is marked as an authority (`CA:TRUE`), and Charter can't verify such a \
                 certificate: give the database a certificate with `CA:FALSE`, and name it or its issuer in \
                 `sslrootcert`. For a self-signed certificate, add `-addext basicConstraints=critical,CA:FALSE` to \
                 `openssl req -x509`"
                )
            }
            io::ErrorKind::InvalidData
                if has_certificate_fault(io, &webpki::Error::UnsupportedCertVersion) =>
            {
                format!(
                    "the certificate of `{server}` has version 1 of X.509, which Charter can't read: give the database a \
                 certificate with an extension, such as by adding `-extfile FILE` with a `subjectAltName` to \
                 `openssl x509 -req`"
                )
            }
            io::ErrorKind::InvalidData => tls_failed(io),
            io::ErrorKind::NotFound if !url.is_socket() => {
                format!("a file of `sslrootcert`, `sslcert` or `sslkey` is missing ({io}): check its path")
            }
            io::ErrorKind::PermissionDenied if !url.is_socket() => format!(
                "connecting to `{server}` failed ({io}): check that this user may read the files of `sslrootcert`, \
                 `sslcert` and `sslkey`, and check the firewall"
            ),
            io::ErrorKind::TimedOut => {
                format!(
                    "`{server}` does not answer, and was tried for {WAITING_SECONDS_MAX} seconds: check whether a machine is \
                     overloaded, and check the host, port and firewall"
                )
            }
            _ => format!("`{server}` can't be reached ({io}): check the host and port"),
        },
        sqlx::Error::Tls(tls) => tls_failed(tls),
        sqlx::Error::Configuration(why) => why.to_string(),
        _ => match error::code(&error) {
            Some("28P01") => format!("the password of the role `{role}` is wrong{}", no_password(url)),
            Some("28000") => format!("the role `{role}` can't sign in ({message}){}", no_role(url)),
            Some("3D000") => format!("there is no database `{database}`: create it, or correct the name"),
            Some(error::INSUFFICIENT_PRIVILEGE) => format!(
                "the role `{role}` can't connect to the database: as its owner, run \
                 `GRANT CONNECT ON DATABASE {database} TO {role}`"
            ),
            Some(error::TOO_MANY_CONNECTIONS) => format!(
                "the database has too many connections ({message}), and a server needs up to {CONNECTIONS_MAX}: \
                 raise the CONNECTION LIMIT of the role `{role}` or of the database, or `max_connections`"
            ),
            _ => return error::map("connecting to the database", error),
        },
    };
    not_a_store(url, why)
}

/// Whether TLS failed for this fault of the server's certificate. OpenSSL makes certificates with some faults by
/// default. `psql` accepts them, but `SQLx` has no option for that.
fn has_certificate_fault(error: &io::Error, fault: &webpki::Error) -> bool {
    match error.get_ref().and_then(|cause| cause.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(rustls::CertificateError::Other(other))) => {
            other.0.downcast_ref() == Some(fault)
        }
        _ => false,
    }
}

/// The end of an error message if the address has no role; otherwise empty.
fn no_role(url: &SecretUrl) -> &'static str {
    if url.names_role() {
        ""
    } else {
        "; the address contains no role: write `postgres://ROLE:PASSWORD@HOST/NAME`"
    }
}

/// The end of an error message if the address has no role or no password; otherwise empty.
fn no_password(url: &SecretUrl) -> &'static str {
    if url.names_role() && !url.names_password() { "; the address contains none" } else { no_role(url) }
}

pub(crate) async fn check_server(connection: &mut PgConnection, url: &SecretUrl) -> Result<(), StoreError> {
    const SQL: &str = "SELECT current_setting('server_version_num')::integer, current_setting('server_encoding'), \
                       current_setting('fsync'), current_setting('full_page_writes')";
    let map = |e| error::map("reading the server's settings", e);
    let row = sqlx::query(SQL).fetch_one(connection).await.map_err(map)?;
    let version: i32 = row.try_get(0).map_err(map)?;
    if version < MAJOR_OLDEST * 10_000 {
        let found = version / 10_000;
        return Err(not_a_store(
            url,
            format!("PostgreSQL {found} is too old: version {MAJOR_OLDEST} or later is needed"),
        ));
    }
    if version < MAJOR_WITH_IDLE_LIMIT * 10_000 {
        tracing::warn!(
            "before PostgreSQL {MAJOR_WITH_IDLE_LIMIT}, a server that is paused keeps its leaderships"
        );
    }
    let encoding: &str = row.try_get(1).map_err(map)?;
    if encoding != "UTF8" {
        let why = format!(
            "the encoding of the database is {encoding}: create it with `ENCODING 'UTF8' TEMPLATE template0`"
        );
        return Err(not_a_store(url, why));
    }
    for (index, setting) in [(2, "fsync"), (3, "full_page_writes")] {
        if row.try_get::<&str, _>(index).map_err(map)? == "off" {
            tracing::warn!(
                setting,
                "this setting of the database is off: a power failure could damage the log"
            );
        }
    }
    Ok(())
}
