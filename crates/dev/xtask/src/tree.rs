//! Reads the files of the checkout. Must not know the rules.

use anyhow::Context;
use std::path::{Path, PathBuf};

/// Folders with built or downloaded files.
const SKIPPED_FOLDERS: &[&str] = &["target", "node_modules", "build", "dist", "generated", "test-results"];
/// The largest file that is read as text, in bytes.
const TEXT_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// Returns the root folder of the checkout.
pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(3).map(Path::to_path_buf).unwrap_or_default()
}

#[derive(Debug, Clone)]
pub(crate) struct File {
    /// The path from the root folder, with `/`.
    pub(crate) path: String,
    pub(crate) text: String,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Tree {
    /// All text files, ordered by path.
    pub(crate) files: Vec<File>,
    /// All paths, including folders.
    pub(crate) paths: std::collections::BTreeSet<String>,
}

impl Tree {
    pub(crate) fn read() -> anyhow::Result<Self> {
        Self::read_folder(&root())
    }

    pub(crate) fn read_folder(folder: &Path) -> anyhow::Result<Self> {
        let mut tree = Self::default();
        tree.walk(folder, "")?;
        tree.files.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(tree)
    }

    pub(crate) fn text_of(&self, path: &str) -> anyhow::Result<&str> {
        let file = self.files.iter().find(|file| file.path == path);
        file.map(|file| file.text.as_str()).with_context(|| format!("`{path}` is missing"))
    }

    fn walk(&mut self, folder: &Path, prefix: &str) -> anyhow::Result<()> {
        for entry in
            std::fs::read_dir(folder).with_context(|| format!("read folder `{}`", folder.display()))?
        {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = if prefix.is_empty() { name.clone() } else { format!("{prefix}/{name}") };
            let kind = entry.file_type()?;
            // In a linked work tree, `.git` is a file.
            if name == ".git" {
                continue;
            }
            if kind.is_dir() {
                if !SKIPPED_FOLDERS.contains(&name.as_str()) {
                    self.walk(&entry.path(), &path)?;
                    self.paths.insert(path);
                }
            } else if kind.is_file() && entry.metadata()?.len() <= TEXT_BYTES_MAX {
                if let Ok(text) = String::from_utf8(std::fs::read(entry.path())?) {
                    self.files.push(File { path: path.clone(), text });
                }
                self.paths.insert(path);
            }
        }
        Ok(())
    }
}
