//! The application's database, as its own code uses it.

use charter_test_services::{MySql, Postgres, StopMode};
use sqlx::{AssertSqlSafe, Connection, MySqlConnection, PgConnection, Row};
use tempfile::TempDir;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Sqlite,
    Postgres,
    MySql,
    MariaDb,
}

pub(super) enum Database {
    Sqlite(TempDir, rusqlite::Connection),
    Postgres(Postgres, PgConnection),
    MySql(MySql, MySqlConnection),
}

/// Dropping it ends its transaction and its locks.
pub(super) enum SecondConnection {
    Postgres(PgConnection),
    MySql(MySqlConnection),
}

impl SecondConnection {
    pub(super) async fn run(&mut self, statements: &str) {
        let sql = sqlx::raw_sql(AssertSqlSafe(statements.to_owned()));
        match self {
            Self::Postgres(connection) => drop(sql.execute(connection).await.unwrap()),
            Self::MySql(connection) => drop(sql.execute(connection).await.unwrap()),
        }
    }
}

impl Database {
    /// Starts a database that has only the table of marks, as the manual creates it.
    pub(super) async fn start(kind: Kind) -> Self {
        let mut database = match kind {
            Kind::Sqlite => {
                let folder = tempfile::tempdir().unwrap();
                let connection = rusqlite::Connection::open(folder.path().join("tracker.db")).unwrap();
                connection.execute_batch("PRAGMA synchronous = OFF; PRAGMA busy_timeout = 30000").unwrap();
                Self::Sqlite(folder, connection)
            }
            Kind::Postgres => {
                let server = Postgres::start_durable().unwrap();
                let connection = PgConnection::connect(&server.admin_url()).await.unwrap();
                Self::Postgres(server, connection)
            }
            Kind::MySql | Kind::MariaDb => {
                // The command must not depend on these defaults of the server.
                let options = &["--autocommit=0", "--init-connect=SET sql_select_limit = 2"];
                let start = if kind == Kind::MySql { MySql::start_with } else { MySql::start_mariadb };
                let server = start(options).unwrap();
                let connection = connect_to_mysql(&server.url()).await;
                Self::MySql(server, connection)
            }
        };
        let name = match kind {
            Kind::Sqlite => "SQLite",
            Kind::Postgres => "PostgreSQL",
            Kind::MySql | Kind::MariaDb => "MySQL",
        };
        let reference = include_str!("../../../../docs/reference/sync.md");
        let (_, statement) = reference.split_once(&format!("| {name} | `")).unwrap();
        database.run(statement.split_once('`').unwrap().0).await;
        database
    }

    pub(super) fn url(&self) -> String {
        match self {
            Self::Sqlite(folder, _) => format!("sqlite:{}", folder.path().join("tracker.db").display()),
            Self::Postgres(server, _) => server.admin_url(),
            Self::MySql(server, _) => server.url(),
        }
    }

    /// Returns the address for another role of PostgreSQL, which is given as `name:password`.
    pub(super) fn url_of(&self, role: &str) -> String {
        format!("postgres://{role}@{}", self.url().rsplit_once('@').unwrap().1)
    }

    pub(super) async fn second_connection(&self) -> SecondConnection {
        match self {
            Self::Sqlite(..) => panic!("a second writer would block SQLite"),
            Self::Postgres(..) => {
                SecondConnection::Postgres(PgConnection::connect(&self.url()).await.unwrap())
            }
            Self::MySql(..) => SecondConnection::MySql(connect_to_mysql(&self.url()).await),
        }
    }

    pub(super) async fn run(&mut self, statements: &str) {
        let sql = sqlx::raw_sql(AssertSqlSafe(statements.to_owned()));
        let result = match self {
            Self::Sqlite(_, connection) => connection.execute_batch(statements).map_err(|it| it.to_string()),
            Self::Postgres(_, connection) => {
                sql.execute(connection).await.map(drop).map_err(|it| it.to_string())
            }
            Self::MySql(_, connection) => {
                sql.execute(connection).await.map(drop).map_err(|it| it.to_string())
            }
        };
        result.unwrap_or_else(|error| panic!("{statements}: {error}"));
    }

    pub(super) async fn mark_count(&mut self) -> i64 {
        self.count("charter_marks").await
    }

    /// `rows` is a table, with or without a condition.
    pub(super) async fn count(&mut self, rows: &str) -> i64 {
        let sql = format!("SELECT count(*) FROM {rows}");
        match self {
            Self::Sqlite(_, connection) => connection.query_row(&sql, [], |row| row.get(0)).unwrap(),
            Self::Postgres(_, connection) => {
                sqlx::query(AssertSqlSafe(sql)).fetch_one(connection).await.unwrap().get(0)
            }
            Self::MySql(_, connection) => {
                sqlx::query(AssertSqlSafe(sql)).fetch_one(connection).await.unwrap().get(0)
            }
        }
    }

    /// Kills the server and starts it again, which rolls an open transaction back. SQLite has no server, so it only
    /// loses the application's connection.
    pub(super) async fn crash_and_restart(&mut self) {
        match self {
            Self::Sqlite(folder, connection) => {
                *connection = rusqlite::Connection::open(folder.path().join("tracker.db")).unwrap();
                connection.execute_batch("PRAGMA synchronous = OFF; PRAGMA busy_timeout = 30000").unwrap();
            }
            Self::Postgres(server, connection) => {
                server.stop(StopMode::Immediate).unwrap();
                server.restart().unwrap();
                *connection = PgConnection::connect(&server.admin_url()).await.unwrap();
            }
            Self::MySql(server, connection) => {
                server.crash_and_restart().unwrap();
                *connection = connect_to_mysql(&server.url()).await;
            }
        }
    }
}

async fn connect_to_mysql(url: &str) -> MySqlConnection {
    let mut connection = MySqlConnection::connect(url).await.unwrap();
    sqlx::raw_sql("SET autocommit = 1").execute(&mut connection).await.unwrap();
    connection
}
