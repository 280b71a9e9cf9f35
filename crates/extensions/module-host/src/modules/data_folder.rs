//! Keeps a module from running without its data, as it would after a restore into a new folder.

use crate::modules::{error::ModuleError, program::unusable, shared::HostState};
use charter_events::Namespace;
use charter_policy::{InstalledModule, Policy};
use std::{fs, io};

/// Requires that this server has the data of a module that needs it.
pub(crate) fn require(
    shared: &HostState,
    name: &Namespace,
    module: &InstalledModule,
) -> Result<(), ModuleError> {
    if !module.release.needs_data_folder {
        return Ok(());
    }
    let folder = shared.module_folder(name)?;
    let data = folder.data();
    let has_run_here = folder.programs().exists();
    let has_files = fs::read_dir(&data).map(|mut entries| entries.next().is_some());
    let fault = match has_files {
        Ok(true) => return Ok(()),
        // The module may not have written anything yet.
        Ok(false) if has_run_here || !has_objects(&shared.control.policy(), name) => return Ok(()),
        Ok(false) => "empty",
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(unusable(&data, &error)),
        // A server may have crashed between deleting the folder and recording that.
        Err(_) if has_run_here && module.uninstall.is_under_way() => return Ok(()),
        Err(_) => "missing",
    };
    Err(ModuleError::unavailable(format!(
        "its data folder `{}` is {fault}: put your copy there. To go on without the data, create the folder with a \
         file `start-empty` in it",
        data.display()
    )))
}

fn has_objects(policy: &Policy, name: &Namespace) -> bool {
    policy.object_types_in(name).any(|known| policy.object_count_of_type(known.as_str()) > 0)
}
