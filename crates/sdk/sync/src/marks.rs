//! The table `charter_marks`, in which the application's transactions say what they have changed.

use crate::{
    database::{Failure, Lock},
    error::Error,
    file::Queries,
    item::Source,
    part::Part,
};

/// The most rows that one statement names.
const ROWS_AT_ONCE_MAX: usize = 1_000;
/// The most different marks that one look returns, and the most rows that one comparison takes care of.
const READ_AT_ONCE_MAX: usize = 20_000;

/// The value of the column `changed`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Mark(pub(crate) Option<String>);

impl Mark {
    pub(crate) fn of(part: &Part, queries: &Queries) -> Self {
        Self(match part {
            Part::User(id) => Some(format!("user:{id}")),
            Part::Container(id) => Some(queries.container_reference(id)),
            Part::Rest => None,
        })
    }

    /// Returns `None` for a text that names no user and no container of the file.
    pub(crate) fn part(&self, queries: &Queries) -> Option<Part> {
        let Some(text) = &self.0 else { return Some(Part::Rest) };
        let user = text.strip_prefix("user:").filter(|_| queries.has(&Source::Users));
        let user = user.map(|id| Part::User(id.to_owned()));
        user.or_else(|| queries.container_id(text).map(|id| Part::Container(id.to_owned())))
    }
}

/// The rows that have one mark.
#[derive(Debug, Clone)]
pub(crate) struct Marked {
    pub(crate) mark: Mark,
    /// The oldest row. It finds a mark whose bytes are no text.
    pub(crate) first_id: i64,
}

pub(crate) struct Marks<'a>(pub(crate) &'a Lock);

impl Marks<'_> {
    /// Creates the table unless it exists. So the right to create tables is not needed if a migration has done that.
    pub(crate) async fn create_if_missing(&self) -> Result<(), Error> {
        let mut connection = self.0.connection().await;
        let probe = "SELECT id, changed FROM charter_marks LIMIT 0";
        let Err(failure) = connection.execute(probe).await else { return Ok(()) };
        let create = connection.dialect().create_marks();
        let unusable = |cause: Failure| {
            Error::Database(format!(
                "the table `charter_marks` can't be read ({failure}) or created ({cause})"
            ))
        };
        connection.execute(create).await.map_err(unusable)?;
        connection.execute(probe).await.map_err(unusable)
    }

    /// Returns the different marks, oldest first.
    pub(crate) async fn waiting(&self) -> Result<Vec<Marked>, Error> {
        let sql = format!(
            "SELECT min(id), changed FROM charter_marks GROUP BY changed ORDER BY 1 LIMIT {READ_AT_ONCE_MAX}"
        );
        self.read(&sql).await
    }

    /// Returns the committed rows of a mark. Only rows that were seen before the tables are read may be deleted
    /// afterwards, because a transaction with a lower id can commit later.
    pub(crate) async fn ids_of(&self, marked: &Marked) -> Result<Vec<i64>, Error> {
        let dialect = self.0.connection().await.dialect();
        let is_same =
            marked.mark.0.as_deref().map_or("IS NULL".to_owned(), |text| format!("= {}", dialect.text(text)));
        let sql = format!(
            "SELECT id, changed FROM charter_marks WHERE changed {is_same} OR id = {} ORDER BY id LIMIT {READ_AT_ONCE_MAX}",
            marked.first_id
        );
        // A collation may take different marks for the same, so the texts are compared again.
        let rows = self.read(&sql).await?.into_iter().filter(|row| row.mark == marked.mark);
        Ok(rows.map(|row| row.first_id).collect())
    }

    pub(crate) async fn delete(&self, ids: &[i64]) -> Result<(), Error> {
        for ids in ids.chunks(ROWS_AT_ONCE_MAX) {
            let list: Vec<String> = ids.iter().map(i64::to_string).collect();
            let sql = format!("DELETE FROM charter_marks WHERE id IN ({})", list.join(", "));
            self.0.connection().await.execute(&sql).await.map_err(lost)?;
        }
        Ok(())
    }

    pub(crate) async fn insert(&self, marks: &[Mark]) -> Result<(), Error> {
        for marks in marks.chunks(ROWS_AT_ONCE_MAX) {
            let mut connection = self.0.connection().await;
            let dialect = connection.dialect();
            let row = |mark: &Mark| {
                format!("({})", mark.0.as_deref().map_or("NULL".to_owned(), |it| dialect.text(it)))
            };
            let rows: Vec<String> = marks.iter().map(row).collect();
            let sql = format!("INSERT INTO charter_marks (changed) VALUES {}", rows.join(", "));
            connection.execute(&sql).await.map_err(lost)?;
        }
        Ok(())
    }

    async fn read(&self, sql: &str) -> Result<Vec<Marked>, Error> {
        let rows = self.0.connection().await.texts(sql).await.map_err(lost)?;
        let marked = |row: Vec<Option<String>>| {
            let [id, changed] = <[_; 2]>::try_from(row).ok()?;
            Some(Marked { mark: Mark(changed), first_id: id?.parse().ok()? })
        };
        let without_id =
            || Error::Database("each row of `charter_marks` needs an integer in `id`".to_owned());
        rows.into_iter().map(|row| marked(row).ok_or_else(without_id)).collect()
    }
}

/// The marks share their connection with the lock, and a connection that has failed is not used again.
fn lost(failure: Failure) -> Error {
    Error::LockLost(format!("the table `charter_marks` can't be used: {failure}"))
}
