//! Runs the file's queries on one connection.

use super::{
    Reading,
    prepared::{CONTAINER, EXTERNAL_ID, GROUP, Prepared, SCOPE},
    rows::{self, Row},
};
use crate::{
    database::{Cell, Connection},
    error::Error,
    file::Queries,
    item::text,
};
use std::{collections::BTreeSet, sync::Arc};

/// The most keys that one statement names.
const KEYS_AT_ONCE_MAX: usize = 1_000;

type Sink<'a, T> = &'a mut (dyn FnMut(T) + Send);

pub(super) struct Session {
    pub(super) connection: Connection,
    pub(super) file: Arc<Queries>,
    /// The application's folder, as `folder:<id>`.
    pub(super) folder: String,
    pub(super) reading: Arc<Reading>,
}

impl Session {
    pub(super) async fn cells(
        &mut self,
        prepared: &Prepared,
        sql: &str,
        each: Sink<'_, Vec<Cell>>,
    ) -> Result<(), Error> {
        let result = self.connection.for_each_row(sql, each).await;
        result.map_err(|failure| {
            self.reading.error_of(&prepared.query, failure, |query, cause| Error::Query { query, cause })
        })
    }

    pub(super) async fn rows(
        &mut self,
        prepared: &Prepared,
        sql: &str,
        each: Sink<'_, Row>,
    ) -> Result<(), Error> {
        let file = Arc::clone(&self.file);
        let folder = self.folder.clone();
        self.cells(prepared, sql, &mut |cells| each(rows::convert(prepared, &file, &folder, cells))).await
    }

    pub(super) async fn has_row(&mut self, prepared: &Prepared, sql: &str) -> Result<bool, Error> {
        let mut has_row = false;
        self.cells(prepared, &format!("{sql} LIMIT 1"), &mut |_| has_row = true).await?;
        Ok(has_row)
    }

    /// Passes on the rows that have exactly one of some keys in a column, whatever the column's collation.
    pub(super) async fn rows_with_keys(
        &mut self,
        prepared: &Prepared,
        column: &str,
        keys: &[&str],
        each: Sink<'_, Row>,
    ) -> Result<(), Error> {
        for keys in keys.chunks(KEYS_AT_ONCE_MAX) {
            let Some(sql) = prepared.select_by_keys(column, keys) else { continue };
            let wanted: BTreeSet<&str> = keys.iter().copied().collect();
            let mut unreachable = None;
            let mut if_wanted = |row: Row| match key_of(&row, column) {
                Some(key) if wanted.contains(key.as_str()) => each(row),
                Some(key) if !prepared.can_look_up(column, &key) => unreachable = Some(key),
                _ => {}
            };
            self.rows(prepared, &sql, &mut if_wanted).await?;
            if let Some(key) = unreachable {
                return Err(unreachable_id(prepared, column, &key));
            }
        }
        Ok(())
    }

    /// Requires that the ids which a column has printed can be looked up in it. A job would take any other id for
    /// deleted.
    pub(super) async fn require_reachable(
        &mut self,
        prepared: &Prepared,
        column: &str,
        ids: &BTreeSet<String>,
    ) -> Result<(), Error> {
        if let Some(id) = ids.iter().find(|id| !prepared.can_look_up(column, id)) {
            return Err(unreachable_id(prepared, column, id));
        }
        // The database itself confirms that for one id, which covers the types that are not known here.
        if let Some(id) = ids.last()
            && let Some(sql) = prepared.select_by_keys(column, &[id.as_str()])
            && !self.has_row(prepared, &sql).await?
        {
            return Err(unreachable_id(prepared, column, id));
        }
        Ok(())
    }
}

fn key_of(row: &Row, column: &str) -> Option<String> {
    match column {
        EXTERNAL_ID => row.external_id.clone(),
        CONTAINER => row.item.container.as_deref().map(str::to_owned),
        SCOPE => row.item.place.as_deref().map(str::to_owned),
        _ => text(&row.item.terms(), GROUP).map(str::to_owned),
    }
}

pub(super) fn unreachable_id(prepared: &Prepared, column: &str, id: &str) -> Error {
    Error::UnreachableId {
        query: prepared.query.name.to_string(),
        column: column.to_owned(),
        id: id.escape_debug().to_string(),
    }
}
