//! The options for apps: their bucket, and how many versions stay in it.

use crate::exit::{Failure, Outcome};
use charter_apps::Apps;
use charter_control::ControlPlane;
use charter_deploys::Bucket;

#[derive(Debug, clap::Args)]
pub(super) struct AppArgs {
    /// Where apps are deployed to: a folder, or an S3 address with credentials from the `AWS_…` variables. Without it,
    /// nothing can be deployed
    #[arg(long, env = "CHARTER_BUCKET", value_name = "ADDRESS")]
    bucket: Option<String>,
    /// How many versions of an app stay in the bucket before the current one, for rollbacks
    #[arg(long, env = "CHARTER_KEEP_VERSIONS", value_name = "COUNT", default_value_t = 10)]
    keep_versions: u16,
}

impl AppArgs {
    /// Checks the address without creating a folder.
    pub(super) fn check(&self) -> Outcome<()> {
        match self.bucket.as_deref().and_then(|address| address.split_once("://")) {
            Some((scheme, _)) if scheme != "file" => self.open().map(drop),
            _ => Ok(()),
        }
    }

    /// Opens the bucket, and begins the housekeeping of its apps.
    pub(super) fn start(&self, control: &ControlPlane) -> Outcome<Option<Apps>> {
        let apps = self.open()?.map(|bucket| Apps::new(control.clone(), bucket, self.keep_versions.into()));
        apps.iter().for_each(Apps::start_housekeeping);
        Ok(apps)
    }

    fn open(&self) -> Outcome<Option<Bucket>> {
        let address = self.bucket.as_deref().filter(|address| !address.is_empty());
        let opened = address.map(|address| Bucket::open(address, None)).transpose();
        opened.map_err(|error| Failure::usage(error.to_string()))
    }
}
