//! The table of marks, in which the application's transactions say what they have changed.

use crate::{
    database::{Dialect, Failure, Lock},
    error::Error,
    file::Queries,
    item::Source,
    part::Part,
};

/// The most rows that one statement names.
const ROWS_AT_ONCE_MAX: usize = 1_000;
/// The mark that asks for a comparison of everything.
pub(crate) const EVERYTHING: &str = "*";
/// A mark whose comparison has failed gets this beginning, so that the application stops waiting for it.
const FAILED: &str = "!";

/// A row of the table.
#[derive(Debug)]
pub(crate) struct Mark {
    pub(crate) id: i64,
    pub(crate) changed: Option<String>,
}

impl Mark {
    /// Returns `None` for a text that names no user and no container of the file.
    pub(crate) fn part(&self, queries: &Queries) -> Option<Part> {
        let Some(text) = self.changed.as_deref().filter(|text| *text != FAILED) else {
            return Some(Part::Rest);
        };
        let text = text.strip_prefix(FAILED).unwrap_or(text);
        let user = text.strip_prefix("user:").filter(|_| queries.has(&Source::Users));
        let user = user.map(|id| Part::User(id.to_owned()));
        user.or_else(|| queries.container_id(text).map(|id| Part::Container(id.to_owned())))
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.changed.as_ref().is_some_and(|text| text.starts_with(FAILED))
    }
}

pub(crate) struct Marks<'a> {
    pub(crate) lock: &'a Lock,
    pub(crate) file: &'a Queries,
}

impl Marks<'_> {
    /// Creates the table unless it exists. So the right to create tables is not needed if a migration has done that.
    pub(crate) async fn create_if_missing(&self) -> Result<(), Error> {
        let table = &self.file.marks;
        let mut connection = self.lock.connection().await;
        let probe = format!("SELECT id, changed FROM {table} LIMIT 0");
        let Err(failure) = connection.execute(&probe).await else { return Ok(()) };
        let create = connection.dialect().create_marks(table);
        let unusable = |cause: Failure| {
            Error::Database(format!("the table `{table}` can't be read ({failure}) or created ({cause})"))
        };
        connection.execute(&create).await.map_err(unusable)?;
        connection.execute(&probe).await.map_err(unusable)
    }

    pub(crate) async fn newest(&self, count: usize) -> Result<Vec<Mark>, Error> {
        self.read(&format!("ORDER BY id DESC LIMIT {count}")).await
    }

    pub(crate) async fn after(&self, id: i64, count: usize) -> Result<Vec<Mark>, Error> {
        self.read(&format!("WHERE id > {id} ORDER BY id LIMIT {count}")).await
    }

    pub(crate) async fn delete(&self, ids: &[i64]) -> Result<(), Error> {
        for ids in ids.chunks(ROWS_AT_ONCE_MAX) {
            let mut connection = self.lock.connection().await;
            let deletions = self.deletions(connection.dialect(), ids.iter().copied());
            connection.transaction(&deletions).await.map_err(|failure| self.lost(&failure))?;
        }
        Ok(())
    }

    /// Says in each of these marks that the comparison of a part has failed. The command has no right to update marks,
    /// so it replaces them.
    pub(crate) async fn flag_as_failed(&self, marks: &[(i64, Part)]) -> Result<(), Error> {
        for marks in marks.chunks(ROWS_AT_ONCE_MAX) {
            let mut connection = self.lock.connection().await;
            let dialect = connection.dialect();
            let row = |(id, part): &(i64, Part)| {
                format!(
                    "({id}, {})",
                    dialect.text(&format!("{FAILED}{}", self.text_of(part).unwrap_or_default()))
                )
            };
            let rows = marks.iter().map(row).collect::<Vec<_>>().join(", ");
            let overriding = if dialect == Dialect::Postgres { "OVERRIDING SYSTEM VALUE " } else { "" };
            let mut statements = self.deletions(dialect, marks.iter().map(|(id, _)| *id));
            statements
                .push(format!("INSERT INTO {} (id, changed) {overriding}VALUES {rows}", self.file.marks));
            connection.transaction(&statements).await.map_err(|failure| self.lost(&failure))?;
        }
        Ok(())
    }

    pub(crate) async fn insert(&self, parts: &[&Part]) -> Result<(), Failure> {
        for parts in parts.chunks(ROWS_AT_ONCE_MAX) {
            let mut connection = self.lock.connection().await;
            let dialect = connection.dialect();
            let row = |part: &&Part| match self.text_of(part) {
                Some(text) => format!("({})", dialect.text(&text)),
                None => "(NULL)".to_owned(),
            };
            let rows: Vec<String> = parts.iter().map(row).collect();
            connection
                .execute(&format!("INSERT INTO {} (changed) VALUES {}", self.file.marks, rows.join(", ")))
                .await?;
        }
        Ok(())
    }

    fn text_of(&self, part: &Part) -> Option<String> {
        match part {
            Part::User(id) => Some(format!("user:{id}")),
            Part::Container(id) => Some(self.file.container_reference(id)),
            Part::Rest => None,
        }
    }

    fn deletions(&self, dialect: Dialect, ids: impl Iterator<Item = i64>) -> Vec<String> {
        let table = &self.file.marks;
        if dialect == Dialect::MySql {
            // For a list of ids, MySQL may scan the table, and then waits for each uncommitted mark.
            return ids.map(|id| format!("DELETE FROM {table} WHERE id = {id}")).collect();
        }
        let list: Vec<String> = ids.map(|id| id.to_string()).collect();
        vec![format!("DELETE FROM {table} WHERE id IN ({})", list.join(", "))]
    }

    async fn read(&self, selection: &str) -> Result<Vec<Mark>, Error> {
        let table = &self.file.marks;
        let sql = format!("SELECT id, changed FROM {table} {selection}");
        let rows = self.lock.connection().await.texts(&sql).await.map_err(|failure| self.lost(&failure))?;
        let mark = |row: Vec<Option<String>>| {
            let [id, changed] = <[_; 2]>::try_from(row).ok()?;
            Some(Mark { id: id?.parse().ok()?, changed })
        };
        let without_id = || Error::Database(format!("each row of `{table}` needs an integer in `id`"));
        rows.into_iter().map(|row| mark(row).ok_or_else(without_id)).collect()
    }

    /// The marks share their connection with the lock, and a connection that has failed is not used again.
    fn lost(&self, failure: &Failure) -> Error {
        Error::LockLost(format!("the table `{}` can't be used: {failure}", self.file.marks))
    }
}
