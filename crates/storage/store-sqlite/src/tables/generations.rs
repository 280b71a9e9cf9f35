//! Generations: created, indexed, activated, removed, and their faults. Only one connection writes, so the changes are
//! serialised.

use super::{Failure, Tables, checkpoint_moved, file, values};
use charter_events::{Hash, Timestamp};
use charter_store::{
    Generation, GenerationRef, StoreError, TableFault,
    background::{Priority, Urgency},
    tables_sql::{self, Dialect},
};
use charter_tables::Spec;
use rusqlite::{Connection, OptionalExtension, Row, params};

const READING: &str = "reading the generations of the tables";
const CREATING: &str = "creating a generation of tables";
const NOTING: &str = "recording a fault of a projection";
const INDEXING: &str = "indexing tables";
const ACTIVATING: &str = "switching to other tables";
const REMOVING: &str = "removing tables";
const RETIRING: &str = "retiring tables";

const ALL: &str = "SELECT g.log_id, g.at_offset, g.hash, g.projection, g.number, g.version, \
     coalesce(p.active = g.number, 0), g.indexed, g.fault_offset, g.fault_why, g.created_at \
     FROM generations AS g JOIN projections AS p ON p.projection = g.projection ORDER BY g.projection, g.number";
const NUMBER: &str = "INSERT INTO projections AS p (projection, last_number) VALUES (?, 1) \
     ON CONFLICT (projection) DO UPDATE SET last_number = p.last_number + 1 RETURNING last_number";
const CREATE: &str = "INSERT INTO generations \
     (projection, number, version, names, log_id, at_offset, hash, indexed, created_at) \
     VALUES (?, ?, ?, ?, ?, 0, ?, 0, ?)";
const NOTE: &str =
    "UPDATE generations SET fault_offset = ?, fault_why = ? WHERE projection = ? AND number = ?";
const IS_INDEXED: &str = "SELECT indexed FROM generations WHERE projection = ? AND number = ?";
const INDEXED: &str = "UPDATE generations SET indexed = 1 WHERE projection = ? AND number = ?";
const READ: &str = "SELECT active FROM projections WHERE projection = ?";
const ONE: &str = "SELECT at_offset, names FROM generations WHERE projection = ? AND number = ?";
const ACTIVATE: &str = "UPDATE projections SET active = ? WHERE projection = ?";
const READ_NOTHING: &str = "UPDATE projections SET active = NULL WHERE projection = ?";
const REMOVE: &str = "DELETE FROM generations WHERE projection = ? AND number = ?";

pub(super) async fn all(tables: &Tables) -> Result<Vec<Generation>, StoreError> {
    tables.read_metadata(READING, ALL, generation).await
}

fn generation(row: &Row<'_>) -> rusqlite::Result<Generation> {
    let fault = match row.get::<_, Option<i64>>(8)? {
        None => None,
        Some(_) => {
            let why = row.get::<_, Option<String>>(9)?.unwrap_or_default();
            Some(TableFault { offset: values::offset_at(row, 8)?, why })
        }
    };
    Ok(Generation {
        projection: row.get(3)?,
        number: row.get(4)?,
        version: row.get(5)?,
        checkpoint: values::checkpoint(row)?,
        active: row.get(6)?,
        indexed: row.get(7)?,
        fault,
        created_at: values::checked(row, 10, Timestamp::from_micros)?,
    })
}

pub(super) async fn create(tables: &Tables, spec: &'static Spec, now: Timestamp) -> Result<u32, StoreError> {
    let log = tables.log.query(crate::head::read).await?.log_id.as_uuid();
    let work = move |connection: &Connection| {
        let found: i64 = connection.query_row(NUMBER, [spec.name], |row| row.get(0))?;
        let number = u32::try_from(found).map_err(|_| StoreError::Refused("too many generations".into()))?;
        let names = tables_sql::table_names(spec);
        let hash = Hash::ZERO;
        connection.execute(
            CREATE,
            params![spec.name, number, spec.version, names, log.as_bytes(), hash.as_bytes(), now.as_micros()],
        )?;
        for table in spec.tables {
            connection.execute_batch(&tables_sql::create_table(Dialect::Sqlite, table, number))?;
        }
        Ok(number)
    };
    // The user who requested a rebuild waits for this.
    let _urgency = Urgency::begin();
    tables.write(CREATING, Priority::Normal, work).await
}

pub(super) async fn set_fault(
    tables: &Tables,
    target: GenerationRef,
    fault: Option<TableFault>,
) -> Result<(), StoreError> {
    fault.as_ref().map_or(Ok(()), TableFault::check)?;
    let (offset, why) = fault.map(|fault| (values::offset(fault.offset), fault.why)).unzip();
    let work = move |connection: &Connection| {
        require_found(
            target,
            connection.execute(NOTE, params![offset, why, target.spec.name, target.number])?,
        )
    };
    tables.write(NOTING, Priority::Normal, work).await
}

/// Each index has its own transaction, so that others can write in between.
pub(super) async fn index(tables: &Tables, target: GenerationRef) -> Result<(), StoreError> {
    for table in target.spec.tables {
        for text in tables_sql::create_indexes(Dialect::Sqlite, table, target.number) {
            let work = move |connection: &Connection| {
                if !has_indexes(connection, target)? {
                    file::sorting(connection, || connection.execute_batch(&text))?;
                }
                Ok(())
            };
            tables.write(INDEXING, Priority::Paced, work).await?;
        }
    }
    let key = (target.spec.name, target.number);
    let work = move |connection: &Connection| require_found(target, connection.execute(INDEXED, key)?);
    tables.write(INDEXING, Priority::Normal, work).await
}

pub(super) async fn is_indexed(tables: &Tables, target: GenerationRef) -> Result<bool, StoreError> {
    let work = move |connection: &Connection| has_indexes(connection, target);
    Ok(tables.read(&tables.metadata_readers, READING, Priority::Normal, work).await?.unwrap_or_default())
}

fn has_indexes(connection: &Connection, target: GenerationRef) -> Result<bool, Failure> {
    let found = connection.query_row(IS_INDEXED, (target.spec.name, target.number), |row| row.get(0));
    found.optional()?.ok_or_else(|| checkpoint_moved(target.spec.name))
}

pub(super) async fn activate(
    tables: &Tables,
    target: GenerationRef,
    instead_of: Option<u32>,
) -> Result<(), StoreError> {
    let work = move |connection: &Connection| activate_in(connection, target, instead_of);
    tables.write(ACTIVATING, Priority::Normal, work).await
}

fn activate_in(
    connection: &Connection,
    target: GenerationRef,
    instead_of: Option<u32>,
) -> Result<(), Failure> {
    let name = target.spec.name;
    if active(connection, name)? != instead_of {
        return Err(checkpoint_moved(name));
    }
    let Some((reached, mut views)) = find(connection, name, target.number)? else {
        return Err(checkpoint_moved(name));
    };
    if let Some(old) = instead_of
        && let Some((behind, names)) = find(connection, name, old)?
    {
        if reached < behind {
            return Err(checkpoint_moved(name));
        }
        views = format!("{names},{views}");
    }
    connection.execute(ACTIVATE, (target.number, name))?;
    drop_views(connection, &views)?;
    for table in target.spec.tables {
        connection.execute_batch(&tables_sql::create_view(Dialect::Sqlite, table, target.number))?;
    }
    Ok(())
}

pub(super) async fn remove(tables: &Tables, projection: &str, number: u32) -> Result<(), StoreError> {
    let projection = projection.to_owned();
    let work = move |connection: &Connection| {
        if active(connection, &projection)? == Some(number) {
            return Err(StoreError::Refused("tables in use can't be removed".into()).into());
        }
        let Some((_, names)) = find(connection, &projection, number)? else { return Ok(()) };
        Ok(erase(connection, &projection, number, &names)?)
    };
    // SQLite can't interrupt the dropping of a table, so with low priority others could wait long for the connection.
    tables.write(REMOVING, Priority::Normal, work).await
}

/// Deactivates and removes a generation in one transaction.
pub(super) async fn retire(tables: &Tables, projection: &str, number: u32) -> Result<(), StoreError> {
    let projection = projection.to_owned();
    let work = move |connection: &Connection| {
        let Some((_, names)) = find(connection, &projection, number)? else { return Ok(()) };
        if active(connection, &projection)? == Some(number) {
            connection.execute(READ_NOTHING, [&projection])?;
            drop_views(connection, &names)?;
        }
        Ok(erase(connection, &projection, number, &names)?)
    };
    tables.write(RETIRING, Priority::Normal, work).await
}

/// Returns the number of the active generation.
fn active(connection: &Connection, projection: &str) -> rusqlite::Result<Option<u32>> {
    let found = connection.query_row(READ, [projection], |row| row.get::<_, Option<u32>>(0));
    Ok(found.optional()?.flatten())
}

fn drop_views(connection: &Connection, names: &str) -> rusqlite::Result<()> {
    tables_sql::parse_table_names(names)
        .try_for_each(|view| connection.execute_batch(&tables_sql::drop_view(Dialect::Sqlite, view)))
}

fn erase(connection: &Connection, projection: &str, number: u32, names: &str) -> rusqlite::Result<()> {
    connection.execute(REMOVE, (projection, number))?;
    tables_sql::parse_table_names(names).try_for_each(|table| {
        connection.execute_batch(&tables_sql::drop_table(Dialect::Sqlite, table, number))
    })
}

/// Returns the checkpoint's offset and the table names of a generation.
fn find(connection: &Connection, projection: &str, number: u32) -> rusqlite::Result<Option<(i64, String)>> {
    connection.query_row(ONE, (projection, number), |row| Ok((row.get(0)?, row.get(1)?))).optional()
}

/// If a statement found no row of the generation to update, that was removed.
fn require_found(target: GenerationRef, updated_rows: usize) -> Result<(), Failure> {
    if updated_rows == 0 { Err(checkpoint_moved(target.spec.name)) } else { Ok(()) }
}
