//! The options for modules and agents.

use crate::{
    error::{Result, ResultExt},
    input::path_or_empty,
    store::StoreLocation,
};
use charter_control::ControlPlane;
use charter_module_host::{Modules, ModulesConfig};
use std::{net::SocketAddr, path::PathBuf};

#[derive(Debug, clap::Args)]
pub(crate) struct ModuleArgs {
    /// Folder for the programs and data of modules; by default `modules` in the data folder
    #[arg(long, env = "CHARTER_MODULE_FOLDER", value_name = "FOLDER", value_parser = path_or_empty())]
    module_folder: Option<PathBuf>,
    /// Never install or run a module on this server; it still passes requests to the server that does
    #[arg(long, env = "CHARTER_NO_MODULES")]
    pub(crate) no_modules: bool,
    /// Address at which the other servers reach this server's modules and agents. Set it if the servers run on several
    /// machines
    #[arg(long, env = "CHARTER_PEER_LISTEN", value_name = "ADDRESS", default_value = "127.0.0.1:0", value_parser = reachable)]
    peer_listen: SocketAddr,
    /// Address at which agents connect, such as 0.0.0.0:7402; without it this server accepts none
    #[arg(long, env = "CHARTER_AGENT_LISTEN", value_name = "ADDRESS")]
    agent_listen: Option<SocketAddr>,
}

fn reachable(text: &str) -> Result<SocketAddr, &'static str> {
    let address = text.parse::<SocketAddr>().ok().filter(|address| !address.ip().is_unspecified());
    address.ok_or("use an address and port that the other servers can connect to, such as 10.0.0.5:7401")
}

impl ModuleArgs {
    pub(crate) async fn start(&self, control: &ControlPlane, location: &StoreLocation) -> Result<Modules> {
        let modules = Modules::new(control.clone(), self.config(location)?);
        modules.start(self.agent_listen).await.context("listen on the address of `--agent-listen`")?;
        Ok(modules)
    }

    fn config(&self, location: &StoreLocation) -> Result<ModulesConfig> {
        let (StoreLocation::Folder(data) | StoreLocation::Database { data, .. }) = location;
        let given = self.module_folder.clone().filter(|path| !path.as_os_str().is_empty());
        let folder = std::path::absolute(given.unwrap_or_else(|| data.join("modules")))
            .context("find the module folder")?;
        Ok(ModulesConfig { folder: (!self.no_modules).then_some(folder), peer_listen: self.peer_listen })
    }
}
