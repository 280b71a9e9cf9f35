//! Checks that every store makes before it uses its database, so that all stores refuse the same requests. Must not
//! know any database.

use crate::{
    error::StoreError,
    tables::{Filter, Operation, Query, TABLE_CHANGES_MAX, TABLE_ROWS_MAX, TABLE_TEXT_BYTES_MAX, TableFault},
};
use charter_tables::{Action, Changes, Kind, Spec, TableSpec, Value};

/// Returns a table of a projection.
///
/// # Errors
/// [`StoreError::Refused`] if the projection has no table with this index.
pub fn table_at(spec: &'static Spec, table: usize) -> Result<&'static TableSpec, StoreError> {
    spec.tables.get(table).ok_or_else(|| refused(format!("`{}` has no table {table}", spec.name)))
}

/// Checks changes before anything is written.
///
/// # Errors
/// [`StoreError::Refused`] for more than [`TABLE_CHANGES_MAX`] changes, or for a table that does not exist;
/// [`StoreError::Row`] for a row that does not match its table.
pub fn check_changes(spec: &'static Spec, changes: &Changes) -> Result<(), StoreError> {
    check_count(changes.len())?;
    for change in changes.iter() {
        let table = table_at(spec, change.table)?;
        let misfit = match change.action {
            Action::Insert | Action::Put => table.misfit(change.values.iter()),
            Action::Delete => table.key_misfit(change.values.iter()),
        };
        if let Some(why) = misfit {
            return Err(StoreError::Row { table: table.name.to_owned(), why });
        }
    }
    Ok(())
}

fn check_count(changes: usize) -> Result<(), StoreError> {
    if changes > TABLE_CHANGES_MAX {
        return Err(refused(format!("{changes} changes at once, and the limit is {TABLE_CHANGES_MAX}")));
    }
    Ok(())
}

impl TableFault {
    /// Checks the length of the text.
    ///
    /// # Errors
    /// [`StoreError::Refused`].
    pub fn check(&self) -> Result<(), StoreError> {
        check_text("the text about a fault", &self.why)
    }
}

impl Operation {
    /// Checks the lengths of the texts.
    ///
    /// # Errors
    /// [`StoreError::Refused`].
    pub fn check(&self) -> Result<(), StoreError> {
        check_text("an operation's kind", &self.kind)?;
        check_text("an operation's target", &self.target)?;
        check_text("the text about an operation", &self.detail)
    }
}

impl Query {
    /// Checks all columns of the query and returns its table.
    ///
    /// # Errors
    /// [`StoreError::Refused`] for a table or a column that does not exist, or a value of another kind than its column.
    pub fn check(&self) -> Result<&'static TableSpec, StoreError> {
        let table = table_at(self.spec, self.table)?;
        self.filters.iter().try_for_each(|filter| check_filter(table, filter))?;
        if let Some(why) = self.after.as_ref().and_then(|key| table.key_misfit(key)) {
            return Err(refused(format!("a key that is none of `{}`: {why}", table.name)));
        }
        Ok(table)
    }

    /// The most rows that the query returns.
    pub fn page_rows(&self) -> usize {
        self.limit.min(TABLE_ROWS_MAX)
    }
}

fn check_filter(table: &TableSpec, filter: &Filter) -> Result<(), StoreError> {
    let is_valid = match filter {
        Filter::Is(column, value) => fits(table, column, value)?,
        Filter::AtLeast(column, value) | Filter::Below(column, value) => {
            *value != Value::Null && fits(table, column, value)?
        }
        Filter::Contains(columns, _) => {
            let mut texts = columns.iter().map(|column| Ok(kind_of(table, column)? == Kind::Text));
            !columns.is_empty()
                && texts
                    .try_fold(true, |all, text: Result<_, StoreError>| Ok::<_, StoreError>(all && text?))?
        }
        Filter::OneOf(column, _) => kind_of(table, column)? == Kind::Uuid,
    };
    if is_valid { Ok(()) } else { Err(refused(format!("a filter that does not fit `{}`", table.name))) }
}

fn fits(table: &TableSpec, column: &str, value: &Value) -> Result<bool, StoreError> {
    Ok(value.fits(kind_of(table, column)?))
}

fn kind_of(table: &TableSpec, column: &str) -> Result<Kind, StoreError> {
    let found = table.columns.iter().find(|known| known.name == column);
    found
        .map(|column| column.kind)
        .ok_or_else(|| refused(format!("`{}` has no column `{column}`", table.name)))
}

fn check_text(what: &str, text: &str) -> Result<(), StoreError> {
    if text.len() > TABLE_TEXT_BYTES_MAX || text.contains('\0') {
        return Err(refused(format!("{what}: at most {TABLE_TEXT_BYTES_MAX} bytes, and no NUL")));
    }
    Ok(())
}

fn refused(why: String) -> StoreError {
    StoreError::Refused(why)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn too_many_changes_in_a_call_are_refused() {
        assert!(check_count(TABLE_CHANGES_MAX).is_ok());
        assert!(matches!(check_count(TABLE_CHANGES_MAX + 1), Err(StoreError::Refused(_))));
    }
}
