//! What `charter group` and `charter role` share for the groups and roles that belong to a folder.

use crate::{client::Client, cmd::shared::object_names::optional_container_ref, exit::Outcome};

/// Of which home.
#[derive(Debug, clap::Args)]
pub(crate) struct HomeArgs {
    /// Only those that belong to this folder
    #[arg(long, value_name = "FOLDER")]
    home: Option<String>,
}

impl HomeArgs {
    pub(super) async fn query(&self, client: &Client) -> Outcome<Vec<(&'static str, String)>> {
        let home = optional_container_ref(client, self.home.as_deref()).await?;
        Ok(home.into_iter().map(|home| ("home", home)).collect())
    }
}
