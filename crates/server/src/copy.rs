//! Keeps a restored copy away from all that it shares with the installation: the place of the backups, the stream, the
//! mail server, the webhook and the bucket of deploys. A copy has the installation's log id and its configuration, so
//! none of these could tell the two apart.

use crate::{
    error::Result,
    options::Setup,
    reporter::Reporter,
    schema::schema_versions,
    store::{OpenStore, store_failure},
};
use charter_store::restored::is_copy;

/// How a copy becomes the installation.
pub const TAKE_OVER_ADVICE: &str =
    "if it is to replace the installation, stop its servers, and run the restore again with `--take-over`";

impl Setup {
    /// Removes the shared place and the stream from the setup, if the store is a copy.
    pub(crate) async fn restrict_if_copy(&mut self, log: &OpenStore, reporter: &dyn Reporter) -> Result<()> {
        // An older schema has no records, and its release marked no copies.
        let schema = schema_versions(&self.location).await?;
        self.is_copy = schema.found == schema.known
            && is_copy(log.store.as_ref()).await.map_err(|error| store_failure(&error))?;
        if !self.is_copy {
            return Ok(());
        }
        self.nats = None;
        if self.withholds_backups() {
            self.backups = None;
        }
        reporter.warn(&format!(
            "This store is a restored copy. It writes no backup outside its data folder, publishes nothing on NATS, \
             sends no e-mail or webhook, and takes no deploys: {TAKE_OVER_ADVICE}."
        ));
        Ok(())
    }

    /// A place within the data folder belongs to this store, even if it is a copy.
    pub(crate) fn withholds_backups(&self) -> bool {
        self.is_copy && self.options.backups.leaves_data_folder(&self.location)
    }
}
