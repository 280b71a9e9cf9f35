//! What all comparisons of one run share.

use crate::{
    api::Api,
    database::{Address, Connection, CounterRow, Lock, Patience},
    error::Error,
    file::{CheckedFile, Queries},
    item::Source,
    suspended::Suspended,
    tables::{Reader, Reading},
};
use charter_client::{
    Client,
    types::{ComparisonRequest, Withhold},
};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use uuid::Uuid;

/// What a run works with.
#[derive(Clone)]
pub struct Settings {
    pub(crate) queries: Arc<Queries>,
    pub(crate) database: Address,
    pub(crate) api: Arc<Api>,
}

impl Settings {
    /// The client has the application's token.
    pub fn new(file: CheckedFile, client: Client) -> Self {
        Self { queries: file.queries, database: file.database, api: Arc::new(Api::new(client)) }
    }

    pub(crate) async fn connect_lock(&self, application: Uuid) -> Result<Lock, Error> {
        Lock::connect(&self.database, &self.queries.marks, application).await
    }

    /// Has the server check the file's types. Returns the application's folder, as `folder:<id>`.
    pub(crate) async fn check_with_server(&self) -> Result<String, Error> {
        let beginning = ComparisonRequest {
            types: Some(self.queries.compared_types.iter().cloned().collect()),
            split_by: self.queries.split_by.clone(),
            withhold: Some(Withhold { grants: true, members: true, stated_owners: Vec::new() }),
            dry_run: Some(true),
            ..ComparisonRequest::default()
        };
        match self.api.begin(&beginning).await {
            Ok(statement) => Ok(statement.container),
            Err(Error::Charter(charter_client::Error::Refused(refusal))) => {
                let detail = refusal.detail().unwrap_or_default();
                Err(match (refusal.code(), refusal.field()) {
                    (Some("unknown_member"), _) => Error::OlderServer,
                    (_, Some("split_by")) => Error::File(format!("`container_type` is refused: {detail}")),
                    (_, Some(field)) if field.starts_with("types") => {
                        Error::File(format!("a type in `objects` is refused: {detail}"))
                    }
                    _ => Error::Charter(charter_client::Error::Refused(refusal)),
                })
            }
            Err(error) => Err(error),
        }
    }
}

pub(crate) struct Context {
    pub(crate) settings: Settings,
    /// The application's folder, as `folder:<id>`.
    pub(crate) folder: String,
    /// A preview has no lock, and repairs nothing.
    pub(crate) lock: Option<Arc<Lock>>,
    patience: Patience,
    reading: Arc<Reading>,
    suspended: Mutex<Suspended>,
}

impl Context {
    pub(crate) fn new(
        settings: Settings,
        folder: String,
        application: Uuid,
        lock: Option<Arc<Lock>>,
        patience: Patience,
    ) -> Self {
        Self {
            reading: Arc::new(Reading::new(CounterRow::new(&settings.queries.marks, application))),
            settings,
            folder,
            lock,
            patience,
            suspended: Mutex::default(),
        }
    }

    pub(crate) fn suspended(&self) -> MutexGuard<'_, Suspended> {
        self.suspended.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn file(&self) -> &Queries {
        &self.settings.queries
    }

    pub(crate) fn api(&self) -> &Api {
        &self.settings.api
    }

    pub(crate) fn reading(&self) -> &Reading {
        &self.reading
    }

    /// Returns the beginning of a comparison that deletes no user or customer at once.
    pub(crate) fn beginning(&self) -> ComparisonRequest {
        let with_owners = self.reading.types_with_owners();
        let types = self.file().compared_types.iter();
        let withhold = Withhold {
            grants: !self.file().has(&Source::Grants),
            members: !self.file().has(&Source::Members),
            stated_owners: types
                .filter(|it| with_owners.iter().any(|name| name == it.as_str()))
                .cloned()
                .collect(),
        };
        ComparisonRequest { withhold: Some(withhold), ..ComparisonRequest::default() }
    }

    pub(crate) async fn connect(&self) -> Result<Reader, Error> {
        let connection = Connection::open(&self.settings.database, self.patience).await?;
        Ok(Reader::new(connection, &self.settings.queries, &self.folder, Arc::clone(&self.reading)))
    }
}
