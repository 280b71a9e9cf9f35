//! What `charter group` and `charter role` share for the groups and roles that belong to a folder.

use super::object::folder_ref;

/// Of which home.
#[derive(Debug, clap::Args)]
pub(crate) struct HomeArgs {
    /// Only those that belong to this folder
    #[arg(long, value_name = "FOLDER")]
    home: Option<String>,
}

impl HomeArgs {
    pub(super) fn query(&self) -> Vec<(&'static str, String)> {
        self.home.iter().map(|folder| ("home", folder_ref(folder))).collect()
    }
}
