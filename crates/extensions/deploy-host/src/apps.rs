//! [`Apps`]: the bucket of an installation, and what its use cases share.

use crate::error::{Result, unavailable};
use charter_commands::{Code, Refusal, StartDeploy};
use charter_control::{ClientKey, ControlPlane, PermitPool, Permits, Request, RequestMeta};
use charter_deploy_bucket::{App, AppName, Bucket, Error, Plan};
use charter_events::{ExternalId, Via, suggested_command};
use charter_policy::{AppDeploys, Caller};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError, Weak},
};
use tokio::sync::{OnceCell, RwLock};

/// How many bytes all running deploys may count for. One user gets half of it.
const MEMORY_BYTES_MAX: usize = 512 << 20;
/// What a deploy counts for besides its body. So at most 16 run at once.
const DEPLOY_BYTES: usize = 32 << 20;

/// Deploys that share the lock of an app take turns to upload, so that each counts the bytes of the one before.
type UploadTurn = tokio::sync::Mutex<()>;

/// The apps of an installation. Clones share the same state.
#[derive(Clone)]
pub struct Apps {
    pub(crate) control: ControlPlane,
    pub(crate) bucket: Bucket,
    previous_versions: usize,
    app_mebibytes_max: u32,
    memory: PermitPool,
    locks: Arc<Mutex<BTreeMap<AppName, Weak<RwLock<UploadTurn>>>>>,
    /// It is set once the bucket has passed the probe.
    probed: Arc<OnceCell<()>>,
}

impl Apps {
    /// The default limit of an app's versions together. The eleven that are kept by default fit at their largest.
    pub const APP_MEBIBYTES_MAX: u32 = 2_048;

    /// Uses a bucket, in which `previous_versions` stay beside the current one of each app. It sends no request.
    pub fn new(control: ControlPlane, bucket: Bucket, previous_versions: usize) -> Self {
        Self {
            control,
            bucket,
            previous_versions,
            app_mebibytes_max: Self::APP_MEBIBYTES_MAX,
            memory: PermitPool::new(MEMORY_BYTES_MAX),
            locks: Arc::default(),
            probed: Arc::default(),
        }
    }

    /// Sets the limit of an app's versions together.
    #[must_use]
    pub fn with_app_mebibytes_max(self, app_mebibytes_max: u32) -> Self {
        Self { app_mebibytes_max, ..self }
    }

    /// Probes the bucket's conditional writes, unless it has passed already. No switch happens before it has.
    ///
    /// # Errors
    /// [`Error::IgnoresConditions`], or an outage.
    pub async fn require_conditional_writes(&self) -> charter_deploy_bucket::Result<()> {
        self.probed.get_or_try_init(|| self.bucket.probe_conditional_writes("apps")).await.copied()
    }

    /// Refuses a deploy after which the app would have more than its share of the bucket.
    pub(crate) async fn require_space(&self, app: &App, plan: &Plan) -> Result<()> {
        let mebibytes = app.bytes_after_upload(plan).await?.unwrap_or(0).div_ceil(1 << 20);
        if mebibytes <= u64::from(self.app_mebibytes_max) {
            return Ok(());
        }
        let detail = format!(
            "the versions of the app would have {mebibytes} MiB, and may have {} MiB: delete old ones with \
             `{}`, or raise the server's --app-mebibytes-max",
            self.app_mebibytes_max,
            suggested_command!("charter deploy collect --app {} --keep 1 --older-than 0", app.name())
        );
        Err(Refusal::new(Code::LimitExceeded, detail).into())
    }

    /// Refers to an app in the bucket. It checks no permission.
    pub fn app(&self, name: &AppName) -> App {
        App::new(self.bucket.clone(), name.clone())
    }

    /// Returns how many versions stay beside the current one.
    pub const fn previous_versions(&self) -> usize {
        self.previous_versions
    }

    /// Returns whether an address means this bucket. It only compares texts, because a client chose the address. One
    /// without options stands for any.
    pub fn is_bucket(&self, address: &str) -> bool {
        fn parts(address: &str) -> (&str, Option<&str>) {
            let options = address.split_once('?').filter(|_| address.starts_with("s3://"));
            let location = options.map_or(address, |(location, _)| location);
            let location = location.strip_prefix("file://").unwrap_or(location);
            (location.trim_end_matches('/'), options.map(|(_, options)| options))
        }
        let own = self.bucket.to_string();
        let own = parts(&own);
        let other = parts(address);
        own.0 == other.0 && (other.1.is_none() || own.1 == other.1)
    }

    /// Takes a place for a deploy or a rollback, unless the server is busy. Each byte of its body takes a permit too.
    pub fn admit(&self, client: ClientKey) -> Option<Permits> {
        self.memory.try_acquire(client, DEPLOY_BYTES)
    }

    /// Refuses a caller who may not deploy an app now, so that no work is wasted on them.
    ///
    /// # Errors
    /// The refusals of [`StartDeploy`].
    pub fn require_may_deploy(&self, caller: &Caller, name: &AppName) -> Result<()> {
        let command = StartDeploy { app: logged_name(name)?, switch: None };
        self.control.dry_run(&Request::new(caller.clone(), command.into(), RequestMeta::new(Via::Api)))?;
        Ok(())
    }

    /// Refuses a caller who may not deploy an app at the head of the log.
    ///
    /// # Errors
    /// As [`Apps::require_may_deploy`], or the log can't be reached.
    pub async fn require_may_collect(&self, caller: &Caller, name: &AppName) -> Result<()> {
        self.sync().await?;
        self.require_may_deploy(caller, name)
    }

    /// Returns the lock of an app on this server. Deploys share it, because the bucket decides between them. A
    /// collection takes it alone, or it could delete a directory that is being written.
    pub(crate) fn lock_of(&self, name: &AppName) -> Arc<RwLock<UploadTurn>> {
        let mut locks = self.locks.lock().unwrap_or_else(PoisonError::into_inner);
        locks.retain(|_, lock| lock.strong_count() > 0);
        let lock = locks.get(name).and_then(Weak::upgrade).unwrap_or_default();
        locks.insert(name.clone(), Arc::downgrade(&lock));
        lock
    }

    /// Reads what other servers have appended.
    pub(crate) async fn sync(&self) -> Result<()> {
        if self.control.sync().await { Ok(()) } else { Err(unavailable("the database can't be reached")) }
    }

    /// Returns the sequence of the last switch in the log, or 0.
    pub(crate) fn recorded_sequence(&self, name: &AppName) -> u64 {
        self.control.policy().app(name.as_str()).map_or(0, AppDeploys::sequence)
    }
}

pub(crate) fn logged_name(name: &AppName) -> Result<ExternalId> {
    name.as_str().parse::<ExternalId>().map_err(|error| Error::Invalid(error.to_string()).into())
}
