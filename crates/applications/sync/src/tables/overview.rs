//! Reads what a whole pass has to visit: all users, and every container that a row of any query names.

use super::{
    Content, Reader,
    prepared::{EFFECT, EXTERNAL_ID, Prepared},
    rows::Row,
    session::unreachable_id,
};
use crate::{database::Cell, error::Error, item::Source};
use std::collections::BTreeSet;

#[derive(Default)]
pub(crate) struct Overview {
    pub(crate) users: Content,
    pub(crate) containers: Content,
    pub(crate) container_ids: BTreeSet<String>,
}

/// The containers that rows name although no row describes them.
#[derive(Default)]
pub(crate) struct UnknownContainers {
    pub(crate) ids: BTreeSet<String>,
    /// Whether a query that can have denies was not read.
    pub(crate) may_lack_deny: bool,
    pub(crate) failures: Vec<Error>,
}

impl Reader {
    pub(crate) async fn overview(&mut self) -> Result<Overview, Error> {
        let of_containers = self.session.file.source_of_containers();
        let is_needed = |source: &Source| *source == Source::Users || Some(source) == of_containers.as_ref();
        // Without users and containers, any query's row shows that the database is not empty.
        let needs_all = of_containers.is_none() && !self.session.file.has(&Source::Users);
        self.prepare(&|query| needs_all || is_needed(&query.source)).await?;
        self.begin().await?;
        let mut overview = Overview::default();
        for prepared in self.queries.iter().flatten().filter(|it| is_needed(&it.query.source)) {
            let mut ids = BTreeSet::new();
            let mut add = |row: Row| {
                ids.extend(row.external_id.clone());
                if prepared.query.source == Source::Users {
                    overview.users.push(row);
                } else if row.item.container.as_deref() == row.external_id.as_deref() {
                    overview.container_ids.extend(row.external_id.clone());
                    overview.containers.push(row);
                }
            };
            self.session.rows(prepared, &prepared.select_all(), &mut add).await?;
            self.session.require_reachable(prepared, EXTERNAL_ID, &ids).await?;
        }
        self.session.connection.end_snapshot().await?;
        Ok(overview)
    }

    /// Finds the rows that no job of a known container would read. A query that fails does not end the pass, because
    /// the jobs must still take access away.
    pub(crate) async fn unknown_containers(
        &mut self,
        known: &BTreeSet<String>,
    ) -> Result<UnknownContainers, Error> {
        let mut unknown = UnknownContainers::default();
        let file = std::sync::Arc::clone(&self.session.file);
        let has_container = |source: &Source| !matches!(source, Source::Users | Source::Customers);
        let queries = file
            .all
            .iter()
            .enumerate()
            .filter(|(_, it)| file.container_type.is_some() && has_container(&it.source));
        for (index, query) in queries.collect::<Vec<_>>() {
            match self.containers_of(index, &query.name).await {
                Ok(ids) => unknown.ids.extend(ids.into_iter().filter(|id| !known.contains(id))),
                Err(error) if error.is_of_query() => {
                    let described = self.queries.get(index).and_then(Option::as_ref);
                    unknown.may_lack_deny |=
                        query.source == Source::Grants && described.is_none_or(|it| it.has_column(EFFECT));
                    self.recover(&error).await?;
                    unknown.failures.push(error);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(unknown)
    }

    /// `DISTINCT` would merge the ids that a collation takes for the same, so all rows are read.
    async fn containers_of(&mut self, index: usize, name: &str) -> Result<BTreeSet<String>, Error> {
        self.prepare(&|query| &*query.name == name).await?;
        let prepared: Option<&Prepared> = self.queries.get(index).and_then(Option::as_ref);
        let Some((prepared, column)) = prepared.and_then(|it| Some((it, it.container_column()?))) else {
            return Ok(BTreeSet::new());
        };
        self.session.connection.begin_snapshot().await?;
        let mut printed = BTreeSet::new();
        let mut add = |cells: Vec<Cell>| printed.extend(cells.into_iter().flatten());
        self.session.cells(prepared, &prepared.select_column(column), &mut add).await?;
        let as_text = |bytes| {
            String::from_utf8(bytes)
                .map_err(|it| unreachable_id(prepared, column, &String::from_utf8_lossy(it.as_bytes())))
        };
        let mut ids: BTreeSet<String> = printed.into_iter().map(as_text).collect::<Result<_, _>>()?;
        if prepared.is_padded(column) {
            ids = ids.iter().map(|id| id.trim_end_matches(' ').to_owned()).collect();
        }
        self.session.require_reachable(prepared, column, &ids).await?;
        self.session.connection.end_snapshot().await?;
        Ok(ids)
    }
}
