//! Writes the site into the folder that its argument names. `make docs` runs it.

use std::{error::Error, fs, path::PathBuf};

fn main() -> Result<(), Box<dyn Error>> {
    let folder = PathBuf::from(std::env::args_os().nth(1).ok_or("usage: write-manual FOLDER")?);
    for (address, file) in charter_manual::site() {
        let path = folder.join(address);
        fs::create_dir_all(path.parent().unwrap_or(&folder))?;
        fs::write(path, &file.bytes)?;
    }
    Ok(())
}
