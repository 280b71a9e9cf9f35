//! Finds the programs of modules that came with the server.

use crate::modules::program::NAME_PREFIX;
use charter_api_types::ShippedModule;
use std::{collections::BTreeMap, fs, io, os::unix::fs::PermissionsExt, path::Path};

/// Where the packages and the image have them, from the folder above the server's program.
const PACKAGED: &str = "libexec/charter";

/// A checkout has them beside the server's program. Of two with one name, that of the package counts.
pub(crate) fn find() -> io::Result<Vec<ShippedModule>> {
    let server = std::env::current_exe()?;
    let beside = server.parent();
    let packaged = beside.and_then(Path::parent).map(|prefix| prefix.join(PACKAGED));
    let mut by_name = BTreeMap::new();
    for folder in beside.into_iter().chain(packaged.as_deref()) {
        let entries = match fs::read_dir(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            entries => entries?,
        };
        for entry in entries {
            by_name.extend(as_module(&entry?.path()).map(|module| (module.name.clone(), module)));
        }
    }
    Ok(by_name.into_values().collect())
}

fn as_module(path: &Path) -> Option<ShippedModule> {
    let name = path.file_name()?.to_str()?.strip_prefix(NAME_PREFIX)?;
    let is_program = fs::metadata(path).is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0);
    is_program.then_some(ShippedModule { name: name.to_owned(), path: path.to_str()?.to_owned() })
}
