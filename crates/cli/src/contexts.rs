//! Changing the context file, and its errors as the command line reports them. It holds the secrets of sessions, so
//! only its owner can read it.

use crate::exit::{Exit, Failure, Outcome, ResultExt};
use charter_api_types::SessionStarted;
use charter_client::contexts::ReadError;
use charter_replace_file::{Access, replace_file};
use std::{
    fs,
    path::{Path, PathBuf},
};

pub(crate) use charter_client::contexts::{Context, Contexts, DEFAULT_SERVER};

/// What the command line does with the file.
pub(crate) trait ContextFile: Sized {
    /// Reads the file. A missing file contains no contexts.
    fn load(path: &Path) -> Outcome<Self>;
    /// Writes the file, completely or not at all, and readable for its owner only.
    fn save(&self, path: &Path) -> Outcome<()>;
    /// Returns the context with this name; it is an error if there is none.
    fn named(&self, name: &str) -> Outcome<&Context>;
}

impl ContextFile for Contexts {
    fn load(path: &Path) -> Outcome<Self> {
        Self::read(path).map_err(|error| match error {
            ReadError::Folder(_) => Failure::from(error)
                .hint(format!("set `CHARTER_CONFIG` to a file, such as {}/contexts.toml", path.display())),
            ReadError::Invalid(..) => Failure::from(error).hint("delete it and run `charter login` again"),
            ReadError::Unreadable(..) => error.into(),
        })
    }

    fn save(&self, path: &Path) -> Outcome<()> {
        let what = format!("write `{}`", path.display());
        let text = toml::to_string(self).context(&what)?;
        let directory = path.parent().unwrap_or_else(|| Path::new("."));
        fs::create_dir_all(directory).context(&what)?;
        replace_file(path, text.as_bytes(), Access::OwnerOnly).context(&what)
    }

    fn named(&self, name: &str) -> Outcome<&Context> {
        self.contexts.get(name).ok_or_else(|| {
            Failure::new(Exit::Error, format!("there is no context `{name}`"))
                .hint("`charter account context ls` lists them")
        })
    }
}

/// Returns the path of the context file.
pub(crate) fn path() -> Outcome<PathBuf> {
    charter_client::contexts::path().ok_or_else(|| {
        Failure::error("no folder is known for the context file").hint("set `CHARTER_CONFIG` or `HOME`")
    })
}

/// Writes a session into the context with this name.
pub(crate) fn save_session(name: &str, server: &str, started: &SessionStarted) -> Outcome<()> {
    let path = path()?;
    let mut all = Contexts::load(&path)?;
    let context = Context {
        server: server.to_owned(),
        username: started.user.username.clone(),
        secret: started.secret.clone(),
        expires_at: Some(started.expires_at.to_string()),
    };
    all.contexts.insert(name.to_owned(), context);
    all.current.get_or_insert_with(|| name.to_owned());
    all.save(&path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_api_types::Secret;

    #[test]
    fn saved_contexts_are_private_and_load_again() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("deep").join("contexts.toml");
        let mut contexts = Contexts::default();
        let context = Context {
            server: DEFAULT_SERVER.to_owned(),
            username: Some("ada".to_owned()),
            secret: Some(Secret::new("chs_x")),
            expires_at: None,
        };
        contexts.contexts.insert("default".to_owned(), context);
        contexts.save(&path).unwrap();
        let read = Contexts::load(&path).unwrap();
        assert_eq!(read.named("default").unwrap().secret.as_ref().unwrap().expose(), "chs_x");
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;
            assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        }
    }

    #[test]
    fn missing_context_file_is_empty_and_invalid_one_fails() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("contexts.toml");
        assert!(Contexts::load(&path).unwrap().contexts.is_empty());
        fs::write(&path, "current = 3").unwrap();
        assert!(Contexts::load(&path).unwrap_err().message.contains("is not a context file"));
        assert!(Contexts::load(folder.path()).unwrap_err().message.contains("is a folder"));
    }
}
