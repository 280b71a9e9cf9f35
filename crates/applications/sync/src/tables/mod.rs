//! Reads the application's tables. All that one function returns comes from one snapshot, which ends before the
//! function returns. So a slow server never keeps a transaction of the application's database open.

mod checks;
mod content;
mod contradictions;
mod misplaced_denies;
mod overview;
mod prepared;
mod reading;
mod removals;
mod rows;
mod session;
mod stray_denies;
mod values;

pub(crate) use content::{Content, InvalidRows};
pub(crate) use reading::Reading;
pub(crate) use rows::INVALID_ROW;

use crate::{
    database::Connection,
    error::Error,
    file::Queries,
    item::{Item, Source},
    part::{Job, Part},
};
use content::DeniedObject;
use prepared::{EXTERNAL_ID, Prepared};
use rows::Row;
use session::Session;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Instant,
};

/// What the tables have for a job.
#[derive(Default)]
pub(crate) struct Snapshot {
    pub(crate) places: BTreeMap<Part, Content>,
    /// The job's users. A user whom the tables lack has a removal.
    pub(crate) users: Content,
    /// The other users whom the rows of the places name.
    pub(crate) named_users: Vec<Item>,
}

/// A connection that reads the file's queries. After an error it must not be used again, unless it has recovered.
pub(crate) struct Reader {
    session: Session,
    /// Each query of the file, once the database has described it.
    queries: Vec<Option<Prepared>>,
    described_at: Instant,
}

impl Reader {
    pub(crate) fn new(
        connection: Connection,
        file: &Arc<Queries>,
        folder: &str,
        reading: Arc<Reading>,
    ) -> Self {
        Self {
            session: Session { connection, file: Arc::clone(file), folder: folder.to_owned(), reading },
            queries: file.all.iter().map(|_| None).collect(),
            described_at: Instant::now(),
        }
    }

    pub(crate) async fn read(&mut self, job: &Job) -> Result<Snapshot, Error> {
        let has_places = job.places().next().is_some();
        self.prepare(&|query| has_places || query.source == Source::Users).await?;
        self.begin().await?;
        let mut snapshot = Snapshot {
            places: job.places().map(|it| (it.clone(), Content::default())).collect(),
            ..Snapshot::default()
        };
        let mut named = BTreeSet::new();
        let mut add = |mut row: Row| {
            if let Some(content) = snapshot.places.get_mut(&row.item.part()) {
                named.extend(row.user.take());
                content.push(row);
            }
        };
        let containers: Vec<&str> = job.parts.iter().filter_map(Part::container).collect();
        for prepared in self.queries.iter().flatten().filter(|it| it.query.source != Source::Users) {
            if let Some(column) = prepared.container_column() {
                self.session.rows_with_keys(prepared, column, &containers, &mut add).await?;
            }
            if job.parts.contains(&Part::Rest) && prepared.query.source != Source::Customers {
                self.session.rows(prepared, &prepared.select_without_container(), &mut add).await?;
            }
        }
        named.retain(|id| !job.parts.contains(&Part::User(id.clone())));
        snapshot.users = self.users(&job.users().collect::<Vec<_>>()).await?;
        snapshot.named_users = self.users(&named.iter().map(String::as_str).collect::<Vec<_>>()).await?.items;
        let mut denied_objects = Vec::new();
        for (part, content) in &snapshot.places {
            denied_objects.push(self.objects_of_stray_denies(part, content).await?);
        }
        self.session.connection.end_snapshot().await?;
        for ((part, content), denied_objects) in snapshot.places.iter_mut().zip(&denied_objects) {
            content.tidy(&self.session.file, part, &self.session.folder, denied_objects);
        }
        Ok(snapshot)
    }

    /// Returns the parts in which the tables have these objects now. An object that the tables lack is left out.
    pub(crate) async fn find_objects(
        &mut self,
        references: &BTreeSet<&str>,
    ) -> Result<BTreeMap<String, Part>, Error> {
        if references.is_empty() {
            return Ok(BTreeMap::new());
        }
        self.begin().await?;
        let found = self.parts_of(references).await?;
        self.session.connection.end_snapshot().await?;
        Ok(found)
    }

    /// Does the work of `find_objects` in a snapshot that has begun.
    async fn parts_of(&mut self, references: &BTreeSet<&str>) -> Result<BTreeMap<String, Part>, Error> {
        let mut found = BTreeMap::new();
        for prepared in self.queries.iter().flatten() {
            let Source::Objects(object_type) = &prepared.query.source else { continue };
            let prefix = format!("{object_type}:");
            let ids: Vec<&str> = references.iter().filter_map(|it| it.strip_prefix(&prefix)).collect();
            let mut add = |row: Row| {
                found.extend(row.item.place.as_deref().map(|it| (it.to_owned(), row.item.part())));
            };
            self.session.rows_with_keys(prepared, EXTERNAL_ID, &ids, &mut add).await?;
        }
        Ok(found)
    }

    /// Looks up the objects that the denies of a part name, and that the part lacks.
    async fn objects_of_stray_denies(
        &mut self,
        part: &Part,
        content: &Content,
    ) -> Result<BTreeMap<String, DeniedObject>, Error> {
        let scopes = content.scopes_of_stray_denies(&self.session.file);
        let parts = self.parts_of(&scopes.iter().map(String::as_str).collect()).await?;
        let mut objects = BTreeMap::new();
        for scope in scopes {
            let object = match (parts.get(&scope), self.session.file.container_id(&scope)) {
                // The object's row is invalid, or the whole container is gone.
                (Some(its_part), _) if its_part == part => continue,
                (_, Some(id)) if part.container() == Some(id) => continue,
                (Some(_), _) | (_, Some(_)) => DeniedObject::InOtherPart,
                (None, None) if self.has_column_inherits(&scope) => DeniedObject::CanBePrivate,
                (None, None) => DeniedObject::CannotBePrivate,
            };
            objects.insert(scope, object);
        }
        Ok(objects)
    }

    /// Whether each query for the type of an object has the column `inherits`.
    fn has_column_inherits(&self, reference: &str) -> bool {
        let object_type = reference.split(':').next().unwrap_or_default();
        let source = Source::Objects(object_type.to_owned());
        let mut queries = self.queries.iter().flatten().filter(|it| it.query.source == source);
        queries.all(|it| it.has_column("inherits"))
    }

    /// Returns an item for each of these users. A file without a query for users says nothing about them.
    async fn users(&mut self, ids: &[&str]) -> Result<Content, Error> {
        let mut content = Content::default();
        if !self.session.file.has(&Source::Users) {
            return Ok(content);
        }
        let mut missing: BTreeSet<&str> = ids.iter().copied().collect();
        let mut add = |row: Row| {
            missing.remove(row.external_id.as_deref().unwrap_or_default());
            content.push(row);
        };
        for prepared in self.queries.iter().flatten().filter(|it| it.query.source == Source::Users) {
            self.session.rows_with_keys(prepared, EXTERNAL_ID, ids, &mut add).await?;
        }
        content.items.extend(missing.into_iter().map(Item::removal_of_user));
        Ok(content)
    }

    /// Begins a snapshot, and requires that the database is the right one and is not empty. An empty table is more
    /// likely being restored than the end of all access.
    async fn begin(&mut self) -> Result<(), Error> {
        let session = &mut self.session;
        let counter = session.reading.expected_counter();
        session.connection.begin_snapshot().await?;
        if let Some(counter) = counter {
            session.reading.counter_row.require(&mut session.connection, counter).await?;
        }
        let file = &session.file;
        let witness =
            if file.has(&Source::Users) { Some(Source::Users) } else { file.source_of_containers() };
        let witnesses = self
            .queries
            .iter()
            .flatten()
            .filter(|it| witness.as_ref().is_none_or(|source| it.query.source == *source));
        let mut names = Vec::new();
        for prepared in witnesses {
            if session.has_row(prepared, &prepared.select_all()).await? {
                return Ok(());
            }
            names.push(&*prepared.query.name);
        }
        Err(Error::Empty { query: names.join("` and `") })
    }
}
