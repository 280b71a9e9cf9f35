//! The options for apps: their bucket, and how much of each app stays in it.

use crate::error::{Result, ServerError};
use charter_control::ControlPlane;
use charter_deploy_bucket::{Bucket, Error};
use charter_deploy_host::Apps;
use std::time::Duration;

/// How long the start waits for the probe of the bucket.
const PROBE_TIME_MAX: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub(crate) struct AppArgs {
    /// Where apps are deployed to: a folder, or an S3 address with credentials from the `AWS_…` variables. Without it,
    /// nothing can be deployed
    #[arg(long, env = "CHARTER_BUCKET", value_name = "ADDRESS")]
    bucket: Option<String>,
    /// How many versions of an app stay in the bucket before the current one, for rollbacks
    #[arg(long, env = "CHARTER_KEEP_VERSIONS", value_name = "COUNT", default_value_t = 10)]
    keep_versions: u16,
    /// How many MiB the versions of one app may have in the bucket together
    #[arg(long, env = "CHARTER_APP_MEBIBYTES_MAX", value_name = "MIB", default_value_t = Apps::APP_MEBIBYTES_MAX)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    app_mebibytes_max: u32,
}

impl AppArgs {
    /// Checks the address without creating a folder.
    pub(crate) fn check(&self) -> Result<()> {
        match self.bucket.as_deref().and_then(|address| address.split_once("://")) {
            Some((scheme, _)) if scheme != "file" => self.open().map(drop),
            _ => Ok(()),
        }
    }

    /// Opens and probes the bucket, and begins the housekeeping of its apps.
    pub(crate) async fn start(&self, control: &ControlPlane) -> Result<Option<Apps>> {
        let Some(bucket) = self.open()? else { return Ok(None) };
        let apps = Apps::new(control.clone(), bucket, self.keep_versions.into())
            .with_app_mebibytes_max(self.app_mebibytes_max);
        let probed = tokio::time::timeout(PROBE_TIME_MAX, apps.require_conditional_writes()).await;
        match probed.unwrap_or_else(|_| Err(Error::Unavailable("it did not answer in time".to_owned()))) {
            Ok(()) => {}
            // Access checks must not depend on the bucket.
            Err(error @ (Error::Unavailable(_) | Error::Throttled | Error::NoSuchBucket)) => {
                tracing::warn!(%error, "the bucket was not probed, and is probed before the first deploy");
            }
            Err(error) => {
                return Err(ServerError::new(error.to_string())
                    .hint("use a service that obeys `If-None-Match` and `If-Match` in writes, or a folder"));
            }
        }
        apps.start_housekeeping();
        Ok(Some(apps))
    }

    fn open(&self) -> Result<Option<Bucket>> {
        let address = self.bucket.as_deref().filter(|address| !address.is_empty());
        let opened = address.map(|address| Bucket::open(address, None)).transpose();
        opened.map_err(|error| ServerError::usage(error.to_string()))
    }
}
