//! The address of a database, which may contain a password. It is parsed once and displayed without the password. Must
//! not know what the database contains.

use sqlx::postgres::{PgConnectOptions, PgSslMode};
use std::{fmt, net::IpAddr, str::FromStr};

/// The longest parameter name that an error displays.
const NAME_BYTES_MAX: usize = 30;

/// The value of `sslrootcert` that stands for the public authorities, as for `psql`.
const PUBLIC_AUTHORITIES: &str = "system";

/// The accepted parameters of a URL. Others are refused, not ignored.
const PARAMETERS: [&str; 12] = [
    "sslmode",
    "sslrootcert",
    "sslcert",
    "sslkey",
    "host",
    "hostaddr",
    "port",
    "dbname",
    "user",
    "password",
    "application_name",
    "options",
];

/// The address of a PostgreSQL database: `postgres://user:password@host:5432/database?sslmode=verify-full`.
///
/// Parts that are missing come from the environment, as for `psql` (`PGHOST`, `PGPASSWORD`, `~/.pgpass` …). It is
/// displayed without its password and parameters. Unlike for `psql`, a missing `sslmode` means `verify-full` if the
/// server is on another host or an authority is named, because the connection carries keys and password hashes.
#[derive(Clone)]
pub struct SecretUrl {
    options: PgConnectOptions,
    is_remote: bool,
    /// Whether the address itself contains the role.
    names_role: bool,
    names_password: bool,
    /// Whether the address or the environment names a certificate authority.
    names_authority: bool,
}

/// Why a text is not the address of a database. The error never contains the text, which may include a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UrlError {
    /// The scheme is not `postgres` or `postgresql`.
    #[error("the address of a database must start with `postgres://` or `postgresql://`")]
    Scheme,
    /// The parameter is unknown.
    #[error("the address of the database has an unknown parameter `{0}`")]
    Parameter(String),
    /// The text after `?` is not a parameter; it may be part of a password.
    #[error(
        "the text after `?` in the address of the database is not a parameter: write a `?` in a password as `%3F`"
    )]
    NoParameter,
    /// The text is not a URL, or a value in it is invalid.
    #[error("the address of the database is not a valid URL: {0}")]
    Malformed(String),
}

impl SecretUrl {
    /// Returns the options for connecting.
    pub fn options(&self) -> PgConnectOptions {
        self.options.clone()
    }

    /// Returns the role that signs in.
    pub fn role(&self) -> &str {
        self.options.get_username()
    }

    /// Whether the address itself contains the role; otherwise it comes from the environment.
    pub const fn names_role(&self) -> bool {
        self.names_role
    }

    /// Whether the address itself contains a password.
    pub const fn names_password(&self) -> bool {
        self.names_password
    }

    /// Returns the database's name, which is that of the role by default.
    pub fn database(&self) -> &str {
        self.options.get_database().unwrap_or_else(|| self.role())
    }

    /// Whether the connection may be unencrypted: the server is on another host, and the address does not require
    /// encryption.
    pub fn may_be_unencrypted(&self) -> bool {
        let mode = self.options.get_ssl_mode();
        let unencrypted = matches!(mode, PgSslMode::Disable | PgSslMode::Allow | PgSslMode::Prefer);
        unencrypted && self.is_remote
    }

    /// Whether an authority is named although `sslmode=disable` turns TLS off.
    pub fn disables_named_authority(&self) -> bool {
        self.names_authority && matches!(self.options.get_ssl_mode(), PgSslMode::Disable)
    }

    /// Whether the server is reached through a Unix socket.
    pub fn is_socket(&self) -> bool {
        is_socket(&self.options)
    }

    /// Returns the server's host and port, or the folder of its socket.
    pub fn server(&self) -> String {
        match self.options.get_socket() {
            Some(folder) => folder.display().to_string(),
            None => format!("{}:{}", self.options.get_host(), self.options.get_port()),
        }
    }
}

impl FromStr for SecretUrl {
    type Err = UrlError;

    fn from_str(text: &str) -> Result<Self, UrlError> {
        if !text.starts_with("postgres://") && !text.starts_with("postgresql://") {
            return Err(UrlError::Scheme);
        }
        let query = text.split_once('?').map_or("", |(_, query)| query);
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let name = pair.split_once('=').map_or(pair, |(name, _)| name);
            if !PARAMETERS.contains(&name) {
                let is_name = name.len() <= NAME_BYTES_MAX
                    && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
                let error =
                    if is_name { UrlError::Parameter(name.to_owned()) } else { UrlError::NoParameter };
                return Err(error);
            }
        }
        if names_several_hosts(text, query) {
            let why = "it names several hosts: use one name that always leads to the primary";
            return Err(UrlError::Malformed(why.into()));
        }
        let options: PgConnectOptions = text.parse().map_err(|error| match error {
            sqlx::Error::Configuration(why) => UrlError::Malformed(why.to_string()),
            _ => UrlError::Malformed("it can't be read".into()),
        })?;
        let (names_role, names_password) = named_credentials(text, query);
        let authority = named_authority(query);
        let names_mode = parameter(query, "sslmode").is_some()
            || std::env::var("PGSSLMODE").is_ok_and(|it| !it.is_empty());
        let is_remote = !is_socket(&options) && !is_loopback(&options, query);
        let is_verified_by_default = is_remote || (authority.is_some() && !is_socket(&options));
        let options = if is_verified_by_default && !names_mode {
            options.ssl_mode(PgSslMode::VerifyFull)
        } else {
            options
        };
        let options = verifying(options, authority.as_deref());
        Ok(Self { options, is_remote, names_role, names_password, names_authority: authority.is_some() })
    }
}

/// The connection goes to `hostaddr` if there is one, whatever the host's name is.
fn is_loopback(options: &PgConnectOptions, query: &str) -> bool {
    let address =
        parameter(query, "hostaddr").map(str::to_owned).or_else(|| std::env::var("PGHOSTADDR").ok());
    let host = address.as_deref().filter(|it| !it.is_empty()).unwrap_or_else(|| options.get_host());
    host == "localhost"
        || host.trim_matches(['[', ']']).parse().is_ok_and(|address: IpAddr| address.is_loopback())
}

fn is_socket(options: &PgConnectOptions) -> bool {
    options.get_socket().is_some() || options.get_host().starts_with('/')
}

/// Returns the value of a parameter as it is written. If the parameter is repeated, the last value counts.
fn parameter<'a>(query: &'a str, name: &str) -> Option<&'a str> {
    query.rsplit('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

/// Returns the part of an address that has the role, the password, the host and the port.
fn role_and_server(text: &str) -> &str {
    let after = text.split_once("://").map_or("", |(_, after)| after);
    after.split(['/', '?']).next().unwrap_or_default()
}

fn names_several_hosts(text: &str, query: &str) -> bool {
    let server = role_and_server(text).rsplit('@').next();
    [server, parameter(query, "host"), parameter(query, "hostaddr")]
        .into_iter()
        .flatten()
        .any(|hosts| hosts.contains(','))
}

fn named_authority(query: &str) -> Option<String> {
    let in_address = parameter(query, "sslrootcert").map(str::to_owned);
    in_address.or_else(|| std::env::var("PGSSLROOTCERT").ok()).filter(|name| !name.is_empty())
}

/// Makes the connection verify the server's certificate if an authority is named. `SQLx` reads `sslrootcert` only in
/// the two modes that verify, and would otherwise accept any certificate.
fn verifying(options: PgConnectOptions, authority: Option<&str>) -> PgConnectOptions {
    if is_socket(&options) {
        return options;
    }
    match (authority, options.get_ssl_mode()) {
        (None, _) | (_, PgSslMode::Disable) => options,
        // Anybody can get a certificate from a public authority, so the host's name must be verified too.
        (Some(PUBLIC_AUTHORITIES), _) => {
            options.ssl_root_cert_from_pem(Vec::new()).ssl_mode(PgSslMode::VerifyFull)
        }
        (Some(_), PgSslMode::Allow | PgSslMode::Prefer | PgSslMode::Require) => {
            options.ssl_mode(PgSslMode::VerifyCa)
        }
        (Some(_), PgSslMode::VerifyCa | PgSslMode::VerifyFull) => options,
    }
}

/// Returns whether an address contains a role, and whether it contains a password.
fn named_credentials(text: &str, query: &str) -> (bool, bool) {
    let (role, password) = match role_and_server(text).rsplit_once('@') {
        Some((user, _)) => user.split_once(':').unwrap_or((user, "")),
        None => ("", ""),
    };
    let has = |name: &str| query.split('&').any(|pair| pair.strip_prefix(name).is_some_and(|v| v.len() > 1));
    (!role.is_empty() || has("user"), !password.is_empty() || has("password"))
}

impl fmt::Display for SecretUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "postgres://{}@{}/{}", self.role(), self.server(), self.database())
    }
}

impl fmt::Debug for SecretUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SecretUrl({self})")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn address_is_displayed_without_password_and_parameters() {
        for text in [
            "postgres://ann:hunter2@db.example:6000/charter?sslmode=disable",
            "postgresql://ann@db.example:6000/charter?password=hunter2",
        ] {
            let url: SecretUrl = text.parse().unwrap();
            assert_eq!(url.to_string(), "postgres://ann@db.example:6000/charter");
            let output = format!("{url:?} {url:#?} {url}");
            assert!(!output.contains("hunter2") && !output.contains("sslmode"), "{output}");
        }
    }

    #[test]
    fn address_reports_whether_it_has_role_and_password() {
        for (text, role, password) in [
            ("postgres://ann:hunter2@db.example/charter", true, true),
            ("postgres://ann@db.example/charter", true, false),
            ("postgres://db.example/charter?user=ann&password=hunter2", true, true),
            ("postgres://db.example:6000/charter?user=", false, false),
            ("postgres://db.example", false, false),
        ] {
            let url: SecretUrl = text.parse().unwrap();
            assert_eq!((url.names_role(), url.names_password()), (role, password), "{text}");
        }
    }

    #[test]
    fn remote_connection_without_tls_may_be_unencrypted() {
        for (text, expected) in [
            ("postgres://ann@db.example/charter", false),
            ("postgres://ann@db.example/charter?sslmode=prefer", true),
            ("postgres://ann@10.1.2.3/charter?sslmode=disable", true),
            ("postgres://ann@db.example/charter?sslmode=require", false),
            ("postgres://ann@db.example/charter?sslmode=verify-full", false),
            ("postgres://ann@localhost/charter", false),
            ("postgres://ann@127.0.0.1/charter", false),
            ("postgres://ann@[::1]/charter", false),
            ("postgres://ann@%2Frun%2Fpostgresql/charter", false),
        ] {
            assert_eq!(text.parse::<SecretUrl>().unwrap().may_be_unencrypted(), expected, "{text}");
        }
    }

    #[test]
    fn other_host_or_named_authority_makes_the_connection_verify() {
        for (rest, expected) in [
            ("db.example/charter", "VerifyFull"),
            ("10.1.2.3/charter", "VerifyFull"),
            ("localhost/charter?host=db.example", "VerifyFull"),
            ("localhost/charter?hostaddr=10.1.2.3", "VerifyFull"),
            ("127.0.0.1/charter", "Prefer"),
            ("127.0.0.1/charter?sslrootcert=ca.pem", "VerifyFull"),
            ("db.example/charter?sslmode=prefer", "Prefer"),
            ("db.example/charter?sslrootcert=ca.pem", "VerifyFull"),
            ("db.example/charter?sslmode=allow&sslrootcert=ca.pem", "VerifyCa"),
            ("db.example/charter?sslrootcert=ca.pem&sslmode=require", "VerifyCa"),
            ("db.example/charter?sslmode=verify-full&sslrootcert=ca.pem", "VerifyFull"),
            ("db.example/charter?sslmode=require&sslrootcert=system", "VerifyFull"),
            ("db.example/charter?sslmode=require&sslrootcert=", "Require"),
            ("db.example/charter?sslmode=disable&sslrootcert=ca.pem", "Disable"),
            ("%2Frun%2Fpostgresql/charter?sslmode=prefer&sslrootcert=ca.pem", "Prefer"),
        ] {
            let url: SecretUrl = format!("postgres://ann@{rest}").parse().unwrap();
            assert_eq!(format!("{:?}", url.options().get_ssl_mode()), expected, "{rest}");
            assert_eq!(url.disables_named_authority(), expected == "Disable", "{rest}");
        }
    }

    #[test]
    fn several_hosts_are_refused_as_such() {
        for rest in ["a.example:5432,b.example:5432/charter", "a.example,b.example", "db/charter?host=a,b"] {
            let error = format!("postgres://ann:hunter2@{rest}").parse::<SecretUrl>().unwrap_err();
            assert!(error.to_string().contains("several hosts"), "{rest}: {error}");
        }
        assert!("postgres://ann:a,b@db.example/charter".parse::<SecretUrl>().is_ok());
    }

    #[test]
    fn invalid_address_is_refused_without_displaying_it() {
        for text in [
            "mysql://ann:hunter2@host/charter",
            "ann:hunter2@host",
            "postgres://ann:hunter2@host:port/charter",
            "postgres://ann@host/charter?pasword=hunter2",
            "postgres://ann:hunter2@host/charter?sslmode=hunter2x",
            "postgres://ann:any?hunter2@host/charter",
            "postgres://ann:any?x&hunter2@host/charter?sslmode=require",
        ] {
            let error = text.parse::<SecretUrl>().unwrap_err();
            let output = format!("{error} {error:?}");
            assert!(!output.contains("ann:") && !output.contains("hunter2@"), "{text}: {output}");
        }
    }
}
