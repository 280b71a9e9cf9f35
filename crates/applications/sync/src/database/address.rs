//! The address of the application's database. People paste the address that their application uses, so each option of
//! an address is either obeyed or refused.

use super::Dialect;
use crate::error::Error;
use charter_postgres_url::{SecretUrl, UrlError};
use sqlx::{
    mysql::{MySqlConnectOptions, MySqlSslMode},
    postgres::PgConnectOptions,
};
use std::{
    net::IpAddr,
    path::{Path, PathBuf},
};

const MYSQL_MODE: [&str; 2] = ["ssl-mode", "sslmode"];
const MYSQL_AUTHORITY: [&str; 2] = ["ssl-ca", "sslca"];
const MYSQL_OTHERS: [&str; 5] = ["ssl-cert", "sslcert", "ssl-key", "sslkey", "socket"];
/// Every value is read as UTF-8, so no other character set can be obeyed.
const MYSQL_CHARSET: &str = "charset=utf8mb4";

/// Where the application's database is. It can hold a password, so it can't be printed.
#[derive(Clone)]
pub struct Address(pub(super) Target);

#[derive(Clone)]
pub(super) enum Target {
    Postgres(Box<PgConnectOptions>),
    MySql(Box<MySqlConnectOptions>),
    Sqlite(PathBuf),
}

impl Address {
    /// Reads an address. A relative path of SQLite begins at `folder`.
    pub fn parse(text: &str, folder: &Path) -> Result<Self, Error> {
        let text = text.trim();
        let target = match text.split_once(':') {
            Some(("postgres" | "postgresql", _)) => postgres(text),
            Some(("mysql" | "mariadb", _)) => mysql(text),
            Some(("sqlite", path)) if path.contains('?') => {
                Err("the address of a database of SQLite takes no options after `?`".to_owned())
            }
            Some(("sqlite", path)) => {
                Ok(Target::Sqlite(folder.join(path.strip_prefix("//").unwrap_or(path))))
            }
            _ => Err("the address of the database must begin with `postgres://`, `mysql://` or `sqlite:`"
                .to_owned()),
        };
        target.map(Self).map_err(Error::File)
    }

    pub(crate) const fn dialect(&self) -> Dialect {
        match self.0 {
            Target::Postgres(_) => Dialect::Postgres,
            Target::MySql(_) => Dialect::MySql,
            Target::Sqlite(_) => Dialect::Sqlite,
        }
    }
}

fn postgres(text: &str) -> Result<Target, String> {
    match text.parse::<SecretUrl>() {
        Ok(url) => Ok(Target::Postgres(Box::new(url.options()))),
        Err(error @ (UrlError::Parameter(_) | UrlError::NoParameter)) => {
            Err(format!("{error}. To choose a schema, write `options=-csearch_path%3DNAME`"))
        }
        Err(error) => Err(error.to_string()),
    }
}

/// As for PostgreSQL, a server on another host is verified unless the address names a mode.
fn mysql(text: &str) -> Result<Target, String> {
    let query = text.split_once('?').map_or("", |(_, query)| query);
    let pairs = query.split('&').filter(|pair| !pair.is_empty() && *pair != MYSQL_CHARSET);
    let names: Vec<&str> = pairs.map(|pair| pair.split_once('=').map_or(pair, |(name, _)| name)).collect();
    let known = [&MYSQL_MODE[..], &MYSQL_AUTHORITY, &MYSQL_OTHERS].concat();
    if let Some(position) = names.iter().position(|name| !known.contains(name)) {
        // The name is not repeated, because it may be the end of a password that has a `?`.
        return Err(format!(
            "option {} in the address of the database is unknown: the options are `ssl-mode`, `ssl-ca`, `ssl-cert`, \
             `ssl-key` and `socket`",
            position + 1
        ));
    }
    let options: MySqlConnectOptions =
        text.parse().map_err(|error| format!("the address of the database is invalid: {error}"))?;
    let has = |spellings: [&str; 2]| names.iter().any(|name| spellings.contains(name));
    let mode = match options.get_ssl_mode() {
        _ if !has(MYSQL_MODE) && (has(MYSQL_AUTHORITY) || is_remote(&options)) => {
            MySqlSslMode::VerifyIdentity
        }
        MySqlSslMode::Preferred | MySqlSslMode::Required if has(MYSQL_AUTHORITY) => MySqlSslMode::VerifyCa,
        mode => mode,
    };
    Ok(Target::MySql(Box::new(options.ssl_mode(mode))))
}

fn is_remote(options: &MySqlConnectOptions) -> bool {
    let host = options.get_host();
    let is_loopback =
        host.trim_matches(['[', ']']).parse().is_ok_and(|address: IpAddr| address.is_loopback());
    options.get_socket().is_none() && host != "localhost" && !is_loopback
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn option_that_would_be_ignored_is_refused() {
        let of_mysql = [
            "sslaccept=strict",
            r#"ssl={"rejectUnauthorized":true}"#,
            "tls=true",
            "sslMode=VERIFY_IDENTITY",
            "timezone=%2B09:00",
            "charset=latin1",
        ];
        let of_postgres = ["schema=live", "currentSchema=live", "search_path=live", "pgbouncer=true"];
        let addresses = (of_mysql.map(|option| format!("mysql://ann:hunter2@db/app?{option}")).into_iter())
            .chain(of_postgres.map(|option| format!("postgres://ann:hunter2@db/app?{option}")))
            .chain(["sqlite:app.db?mode=ro".to_owned()]);
        for text in addresses {
            let error = Address::parse(&text, Path::new("")).err().map(|it| it.to_string());
            assert!(error.is_some_and(|it| !it.contains("hunter2")), "{text}");
        }
    }

    #[test]
    fn mysql_on_another_host_is_verified() {
        for (rest, expected) in [
            ("db/app", "VerifyIdentity"),
            ("db/app?charset=utf8mb4", "VerifyIdentity"),
            ("db/app?ssl-mode=required", "Required"),
            ("db/app?ssl-mode=required&ssl-ca=ca.pem", "VerifyCa"),
            ("db/app?socket=/run/mysql", "Preferred"),
            ("127.0.0.1/app", "Preferred"),
            ("127.0.0.1/app?ssl-ca=ca.pem", "VerifyIdentity"),
        ] {
            let Ok(Target::MySql(options)) = mysql(&format!("mysql://ann@{rest}")) else { panic!("{rest}") };
            assert_eq!(format!("{:?}", options.get_ssl_mode()), expected, "{rest}");
        }
    }
}
