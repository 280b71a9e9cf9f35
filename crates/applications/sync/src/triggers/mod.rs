//! The triggers that mark each change of the tables that the file lists: their installation, and the check that the
//! database has them.

mod statements;

use crate::{
    database::{Connection, Dialect, Failure, Patience, counter_table, create_counter_table},
    error::Error,
    file::{CheckedFile, Queries},
};
use statements::{Trigger, Writer, mark_of_everything};
use std::time::Duration;

/// The application's own statements queue behind a statement that waits for a table.
const PATIENCE: Patience =
    Patience { for_statement: Duration::from_secs(60), for_lock: Duration::from_secs(10) };

fn writers(file: &Queries, dialect: Dialect) -> impl Iterator<Item = Writer<'_>> {
    file.tables.iter().map(move |table| Writer { dialect, file, table })
}

/// Returns the statements that create the command's two tables and the triggers. With a role, they also give that role
/// the rights that the command needs.
pub fn trigger_statements(checked: &CheckedFile, role: Option<&str>) -> Result<Vec<String>, Error> {
    let file = &*checked.queries;
    let dialect = checked.database.dialect();
    if file.tables.is_empty() && role.is_none() {
        return Err(Error::File(
            "the file lists no table in `tables`, so there is no trigger to install".to_owned(),
        ));
    }
    let with_triggers = || writers(file, dialect).filter(|writer| writer.table.has_triggers);
    let mut statements: Vec<String> = with_triggers().map(|writer| writer.check_of_names()).collect();
    statements.extend([dialect.create_marks(&file.marks), create_counter_table(&file.marks)]);
    statements.extend(with_triggers().flat_map(|writer| writer.creation()));
    if let Some(role) = role {
        statements.extend(rights(file, dialect, role)?);
    }
    // A change has left no mark while its trigger was missing.
    statements.push(mark_of_everything(file));
    Ok(statements)
}

fn rights(file: &Queries, dialect: Dialect, role: &str) -> Result<Vec<String>, Error> {
    let marks = &file.marks;
    let (role, on_tables) = match dialect {
        Dialect::Sqlite => return Err(Error::File("a database of SQLite has no roles".to_owned())),
        Dialect::Postgres => (dialect.quoted(role), "SELECT"),
        // MySQL shows a table's triggers only to an account with the right `TRIGGER`.
        Dialect::MySql => (
            role.splitn(2, '@').map(|part| dialect.quoted(part)).collect::<Vec<_>>().join("@"),
            "SELECT, TRIGGER",
        ),
    };
    let grant = |writer: Writer<'_>| format!("GRANT {on_tables} ON {} TO {role}", writer.quoted_table());
    let mut statements: Vec<String> = writers(file, dialect).map(grant).collect();
    statements.push(format!("GRANT SELECT, INSERT, DELETE ON {marks} TO {role}"));
    statements.push(format!("GRANT SELECT, INSERT, UPDATE ON {} TO {role}", counter_table(marks)));
    if dialect == Dialect::Postgres {
        statements.push(format!("GRANT USAGE ON SEQUENCE {marks}_id_seq TO {role}"));
    }
    Ok(statements)
}

/// Runs the statements of [`trigger_statements`], in one transaction where the database allows that.
pub async fn install_triggers(checked: &CheckedFile, role: Option<&str>) -> Result<(), Error> {
    let statements = trigger_statements(checked, role)?;
    let mut connection = Connection::open(&checked.database, PATIENCE).await?;
    let begin = match connection.dialect() {
        Dialect::Postgres => format!("BEGIN; SET LOCAL lock_timeout = {}", PATIENCE.for_lock.as_millis()),
        Dialect::MySql => "BEGIN".to_owned(),
        Dialect::Sqlite => "BEGIN IMMEDIATE".to_owned(),
    };
    for statement in [begin].iter().chain(&statements).chain(&["COMMIT".to_owned()]) {
        connection.execute(statement).await.map_err(|failure| match failure {
            Failure::Statement(cause) => {
                let beginning = statement.lines().next().unwrap_or_default();
                Error::File(format!("the database refuses `{beginning}`: {cause}"))
            }
            other => other.into(),
        })?;
    }
    Ok(())
}

/// Returns the tables of which a trigger is missing, is disabled, or was made from another version of the file.
pub(crate) async fn missing(connection: &mut Connection, file: &Queries) -> Result<Vec<String>, Error> {
    let mut tables = Vec::new();
    let writers: Vec<Writer<'_>> =
        writers(file, connection.dialect()).filter(|it| it.table.has_triggers).collect();
    for writer in writers {
        for trigger in writer.triggers() {
            let stored = connection.texts(&query_for_body(&writer, &trigger)).await?;
            let body = without_spaces(&trigger.body);
            if !stored.iter().flatten().flatten().any(|text| without_spaces(text).contains(&body)) {
                tables.push(writer.table.name.clone());
                break;
            }
        }
    }
    Ok(tables)
}

/// Explains the result of [`missing`].
pub(crate) fn lack(tables: &[String]) -> String {
    format!(
        "the triggers on `{}` are missing or differ from `tables`: run the command once with `--install-triggers`",
        tables.join("`, `")
    )
}

/// A tool for migrations may indent the statements, or change their line ends.
fn without_spaces(sql: &str) -> String {
    sql.split_whitespace().collect()
}

fn query_for_body(writer: &Writer<'_>, trigger: &Trigger) -> String {
    let name = &trigger.name;
    let table = &writer.table.name;
    match writer.dialect {
        Dialect::Postgres => format!(
            "SELECT prosrc FROM pg_catalog.pg_trigger JOIN pg_catalog.pg_proc p ON p.oid = tgfoid \
             WHERE tgrelid = to_regclass('{}') AND tgname = '{name}' AND tgenabled IN ('O', 'A')",
            writer.quoted_table()
        ),
        Dialect::MySql => format!(
            "SELECT action_statement FROM information_schema.triggers \
             WHERE event_object_schema = DATABASE() AND event_object_table = '{table}' AND trigger_name = '{name}'"
        ),
        Dialect::Sqlite => format!(
            "SELECT sql FROM sqlite_schema WHERE type = 'trigger' AND name = '{name}' AND tbl_name = '{table}' COLLATE NOCASE"
        ),
    }
}
