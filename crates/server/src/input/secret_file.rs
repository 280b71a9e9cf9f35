//! Files with secrets must be private.

use crate::error::{Result, ResultExt, ServerError};
use std::{fs::File, path::Path};

/// Refuses a file with a secret that other users of this machine may read or change.
pub(crate) fn refuse_other_readers(path: &Path, what: &str) -> Result<()> {
    let file = File::open(path).context(format_args!("read `{}`", path.display()))?;
    match exposed_to_others(&file).context(format_args!("examine `{}`", path.display()))? {
        None => Ok(()),
        Some(why) => Err(ServerError::usage(format!("`{}` is {what}, and {why}", path.display())).hint(
            format!("run `chmod 600 {}`, or 640 if root owns it and a group reads it", path.display()),
        )),
    }
}

/// Returns how other users may access a file with a secret. A group may read a file that root owns.
#[cfg(unix)]
pub(crate) fn exposed_to_others(file: &File) -> std::io::Result<Option<&'static str>> {
    use std::os::unix::fs::MetadataExt;
    let metadata = file.metadata()?;
    let refused = if metadata.uid() == 0 { 0o037 } else { 0o077 };
    Ok(match metadata.mode() & refused {
        0 => None,
        open if open & 0o044 != 0 => Some("others may read it"),
        _ => Some("others may change or run it"),
    })
}

/// Other systems have access control lists, which are not checked.
#[cfg(not(unix))]
pub(crate) fn exposed_to_others(_: &File) -> std::io::Result<Option<&'static str>> {
    Ok(None)
}
