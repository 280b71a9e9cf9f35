//! Projection tables in memory: a map of rows for each table of each generation.

use super::MemoryStore;
use crate::{
    error::StoreError,
    table_checks::{check_changes, table_at},
    tables::{
        Checkpoint, Filter, Generation, GenerationRef, OPERATIONS_KEPT, Operation, OperationState, Query,
        RowPage, TABLE_ROWS_MAX, TableFault, TableStore,
    },
};
use async_trait::async_trait;
use charter_events::{Hash, Offset, Timestamp};
use charter_tables::{Action, Changes, Row, RowsDigest, Spec, TableSpec, Value};
use std::{
    cmp::{Ordering, Reverse},
    collections::BTreeMap,
    ops::Bound,
    sync::{Mutex, MutexGuard, PoisonError},
};
use uuid::Uuid;

/// All tables and operations.
#[derive(Default)]
pub(super) struct Tables(Mutex<TableContents>);

#[derive(Default)]
struct TableContents {
    generations: BTreeMap<(String, u32), StoredGeneration>,
    /// The highest generation number that each projection ever had.
    numbers: BTreeMap<String, u32>,
    operations: BTreeMap<Uuid, Operation>,
}

struct StoredGeneration {
    generation: Generation,
    /// For each table, its rows by key.
    tables: Vec<BTreeMap<Row, Row>>,
}

impl MemoryStore {
    fn tables(&self) -> Result<MutexGuard<'_, TableContents>, StoreError> {
        self.state.hooks.check_available()?;
        Ok(self.state.tables.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl TableContents {
    fn stored(&self, target: GenerationRef) -> Result<&StoredGeneration, StoreError> {
        self.generations
            .get(&(target.spec.name.to_owned(), target.number))
            .ok_or_else(|| checkpoint_moved(target.spec.name))
    }

    fn stored_mut(&mut self, target: GenerationRef) -> Result<&mut StoredGeneration, StoreError> {
        let key = (target.spec.name.to_owned(), target.number);
        self.generations.get_mut(&key).ok_or_else(|| checkpoint_moved(target.spec.name))
    }

    fn active(&self, projection: &str) -> Option<&StoredGeneration> {
        self.generations
            .values()
            .find(|stored| stored.generation.active && stored.generation.projection == projection)
    }

    fn put_operation(&mut self, operation: &Operation) {
        let runs = |one: &Operation| one.state == OperationState::Running;
        let ended = self.operations.get(&operation.id).is_some_and(|old| !runs(old));
        if !(ended && runs(operation)) {
            self.operations.insert(operation.id, operation.clone());
        }
        let mut ended: Vec<_> = self.operations.values().filter(|one| !runs(one)).collect();
        ended.sort_by_key(|operation| Reverse((operation.started_at, operation.id)));
        let old: Vec<_> = ended.iter().skip(OPERATIONS_KEPT).map(|operation| operation.id).collect();
        self.operations.retain(|id, _| !old.contains(id));
    }
}

impl StoredGeneration {
    fn table(&self, spec: &'static Spec, table: usize) -> Result<&BTreeMap<Row, Row>, StoreError> {
        table_at(spec, table)?;
        self.tables.get(table).ok_or_else(|| checkpoint_moved(spec.name))
    }

    fn change(&mut self, changes: &Changes) {
        for change in changes.iter() {
            let Some(rows) = self.tables.get_mut(change.table) else { continue };
            let key: Row = change.key().map(Value::from).collect();
            match change.action {
                Action::Insert | Action::Put => drop(rows.insert(key, change.values.to_row())),
                Action::Delete => drop(rows.remove(&key)),
            }
        }
    }

    fn digest(&self, spec: &Spec) -> RowsDigest {
        let mut digest = RowsDigest::default();
        for (table, rows) in spec.tables.iter().zip(&self.tables) {
            rows.values().for_each(|row| digest.add(table.name, row));
        }
        digest
    }
}

fn checkpoint_moved(projection: &str) -> StoreError {
    StoreError::CheckpointMoved { projection: projection.to_owned() }
}

#[async_trait]
impl TableStore for MemoryStore {
    async fn generations(&self) -> Result<Vec<Generation>, StoreError> {
        Ok(self.tables()?.generations.values().map(|stored| stored.generation.clone()).collect())
    }

    async fn create_generation(&self, spec: &'static Spec, now: Timestamp) -> Result<u32, StoreError> {
        let log_id = self.read_contents().head.log_id;
        let mut contents = self.tables()?;
        let number = contents.numbers.get(spec.name).copied().unwrap_or_default() + 1;
        contents.numbers.insert(spec.name.to_owned(), number);
        let generation = Generation {
            projection: spec.name.to_owned(),
            number,
            version: spec.version,
            checkpoint: Checkpoint { log_id, offset: Offset::ZERO, hash: Hash::ZERO },
            active: false,
            indexed: false,
            fault: None,
            created_at: now,
        };
        let tables = spec.tables.iter().map(|_| BTreeMap::new()).collect();
        contents.generations.insert((spec.name.to_owned(), number), StoredGeneration { generation, tables });
        Ok(number)
    }

    async fn change_rows(
        &self,
        target: GenerationRef,
        from: Checkpoint,
        to: Checkpoint,
        changes: &Changes,
    ) -> Result<(), StoreError> {
        check_changes(target.spec, changes)?;
        if to.log_id != from.log_id || to.offset < from.offset {
            return Err(StoreError::Refused("a checkpoint can't go back".into()));
        }
        let mut contents = self.tables()?;
        let stored = contents.stored_mut(target)?;
        if stored.generation.checkpoint != from {
            return Err(checkpoint_moved(target.spec.name));
        }
        stored.change(changes);
        stored.generation.checkpoint = to;
        Ok(())
    }

    async fn set_fault(&self, target: GenerationRef, fault: Option<TableFault>) -> Result<(), StoreError> {
        fault.as_ref().map_or(Ok(()), TableFault::check)?;
        self.tables()?.stored_mut(target)?.generation.fault = fault;
        Ok(())
    }

    async fn index_generation(&self, target: GenerationRef) -> Result<(), StoreError> {
        self.tables()?.stored_mut(target)?.generation.indexed = true;
        Ok(())
    }

    async fn activate_generation(
        &self,
        target: GenerationRef,
        instead_of: Option<u32>,
    ) -> Result<(), StoreError> {
        let mut contents = self.tables()?;
        let name = target.spec.name;
        let read = contents.active(name).map(|stored| &stored.generation);
        let behind = read.map_or(Offset::ZERO, |read| read.checkpoint.offset);
        if read.map(|read| read.number) != instead_of
            || contents.stored(target)?.generation.checkpoint.offset < behind
        {
            return Err(checkpoint_moved(name));
        }
        for stored in contents.generations.values_mut().filter(|stored| stored.generation.projection == name)
        {
            stored.generation.active = stored.generation.number == target.number;
        }
        Ok(())
    }

    async fn drop_generation(&self, projection: &str, number: u32) -> Result<(), StoreError> {
        let mut contents = self.tables()?;
        let key = (projection.to_owned(), number);
        if contents.generations.get(&key).is_some_and(|stored| stored.generation.active) {
            return Err(StoreError::Refused("tables in use can't be removed".into()));
        }
        contents.generations.remove(&key);
        Ok(())
    }

    async fn retire_generation(&self, projection: &str, number: u32) -> Result<(), StoreError> {
        self.tables()?.generations.remove(&(projection.to_owned(), number));
        Ok(())
    }

    async fn digest_rows(
        &self,
        targets: &[GenerationRef],
    ) -> Result<Vec<(Checkpoint, RowsDigest)>, StoreError> {
        let contents = self.tables()?;
        let digest = |target: &GenerationRef| {
            let stored = contents.stored(*target)?;
            Ok((stored.generation.checkpoint, stored.digest(target.spec)))
        };
        targets.iter().map(digest).collect()
    }

    async fn scan_rows(
        &self,
        target: GenerationRef,
        table: usize,
        after: Option<&Row>,
        limit: usize,
    ) -> Result<Vec<Row>, StoreError> {
        let contents = self.tables()?;
        let rows = contents.stored(target)?.table(target.spec, table)?;
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let page = rows.range::<Row, _>((from, Bound::Unbounded)).take(limit.min(TABLE_ROWS_MAX));
        Ok(page.map(|(_, row)| row.clone()).collect())
    }

    async fn list_rows(&self, query: &Query) -> Result<Option<RowPage>, StoreError> {
        let table = query.check()?;
        let contents = self.tables()?;
        let all = contents.generations.values().map(|stored| &stored.generation);
        let Some(readable) = Generation::readable(all, query.spec) else { return Ok(None) };
        let checkpoint = readable.checkpoint;
        let generation = readable.number;
        let stored = contents.stored(GenerationRef { spec: query.spec, number: generation })?;
        let rows = page(table, stored.table(query.spec, query.table)?, query);
        Ok(Some(RowPage { rows, checkpoint, generation }))
    }

    async fn begin_operation(&self, operation: &Operation, running: &[Uuid]) -> Result<bool, StoreError> {
        operation.check()?;
        let mut contents = self.tables()?;
        let runs = |one: &Operation| one.state == OperationState::Running && !running.contains(&one.id);
        let free = !contents.operations.values().any(runs);
        if free {
            contents.put_operation(operation);
        }
        Ok(free)
    }

    async fn put_operation(&self, operation: &Operation) -> Result<(), StoreError> {
        operation.check()?;
        self.tables()?.put_operation(operation);
        Ok(())
    }

    async fn change_operation_state(
        &self,
        id: Uuid,
        from: OperationState,
        to: OperationState,
        now: Timestamp,
    ) -> Result<bool, StoreError> {
        let mut contents = self.tables()?;
        let Some(operation) = contents.operations.get_mut(&id).filter(|operation| operation.state == from)
        else {
            return Ok(false);
        };
        operation.state = to;
        operation.updated_at = now;
        Ok(true)
    }

    async fn operations(&self) -> Result<Vec<Operation>, StoreError> {
        let mut all: Vec<_> = self.tables()?.operations.values().cloned().collect();
        all.sort_by_key(|operation| Reverse((operation.started_at, operation.id)));
        Ok(all)
    }
}

fn page(table: &TableSpec, rows: &BTreeMap<Row, Row>, query: &Query) -> Vec<Row> {
    let order = |one: &Row, other: &Row| if query.descending { other.cmp(one) } else { one.cmp(other) };
    let mut found: Vec<(&Row, &Row)> = rows
        .iter()
        .filter(|(_, row)| query.filters.iter().all(|filter| holds(table, filter, row)))
        .filter(|(at, _)| query.after.as_ref().is_none_or(|after| order(at, after) == Ordering::Greater))
        .collect();
    found.sort_by(|(one, _), (other, _)| order(one, other));
    found.into_iter().take(query.page_rows()).map(|(_, row)| row.clone()).collect()
}

fn holds(table: &TableSpec, filter: &Filter, row: &Row) -> bool {
    let at = |column: &str| table.column(column).and_then(|at| row.get(at)).unwrap_or(&Value::Null);
    match filter {
        Filter::Is(column, value) => at(column) == value,
        Filter::AtLeast(column, value) => at(column) != &Value::Null && at(column) >= value,
        Filter::Below(column, value) => at(column) != &Value::Null && at(column) < value,
        Filter::Contains(columns, operand) => columns
            .iter()
            .any(|column| matches!(at(column), Value::Text(text) if text.contains(operand.as_str()))),
        Filter::OneOf(column, ids) => matches!(at(column), Value::Uuid(id) if ids.contains(id)),
    }
}
