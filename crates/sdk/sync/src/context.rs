//! What all comparisons of one run share.

use crate::{
    api::{Api, Beginning},
    database::{Address, Connection, Lock, Patience},
    error::Error,
    file::{CheckedFile, Queries},
    suspended::Suspended,
    tables::{LockedQueries, Reader},
};
use charter_client::Client;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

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

    pub(crate) async fn connect_lock(&self) -> Result<Lock, Error> {
        Lock::connect(&self.database, &self.queries.marks, &self.api.service_id().await?).await
    }

    /// Has the server check the file's types. Returns the application's folder, as `folder:<id>`.
    pub(crate) async fn check_with_server(&self) -> Result<String, Error> {
        let beginning = Beginning {
            types: self.queries.object_types().collect(),
            split_by: self.queries.container_type.as_deref(),
            dry_run: true,
            ..Beginning::default()
        };
        match self.api.begin(&beginning).await {
            Ok(statement) => Ok(statement.container),
            Err(Error::Charter(charter_client::Error::Refused(refusal))) => {
                let detail = refusal.detail().unwrap_or_default();
                Err(match (refusal.code(), refusal.problem.get("field").and_then(|it| it.as_str())) {
                    (Some("unknown_member"), _) => Error::Response("split_by"),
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
    locked_queries: LockedQueries,
    suspended: Mutex<Suspended>,
}

impl Context {
    pub(crate) fn new(
        settings: Settings,
        folder: String,
        lock: Option<Arc<Lock>>,
        patience: Patience,
    ) -> Self {
        Self {
            settings,
            folder,
            lock,
            patience,
            locked_queries: LockedQueries::default(),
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

    pub(crate) async fn connect(&self) -> Result<Reader, Error> {
        let connection = Connection::open(&self.settings.database, self.patience).await?;
        Ok(Reader::new(connection, &self.settings.queries, &self.folder, self.locked_queries.clone()))
    }
}
