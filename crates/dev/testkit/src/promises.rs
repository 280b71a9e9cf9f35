//! Reads and extends the lists in `tests/compat/offered`, which hold all that any release has offered.

use crate::Surface;
use std::{
    fs, io,
    path::{Path, PathBuf},
};

/// The folder of the lists, from the root of the checkout.
pub const FOLDER: &str = "tests/compat/offered";

/// One list of promises, such as `api.txt`.
pub struct Promises {
    path: PathBuf,
    /// The lines that begin with `#`.
    comments: Vec<String>,
    /// What is promised.
    pub surface: Surface,
}

impl Promises {
    /// Reads a list of this checkout.
    ///
    /// # Errors
    /// Fails if the list can't be read.
    pub fn read(file: &str) -> io::Result<Self> {
        Self::read_from(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(FOLDER), file)
    }

    /// Reads a list from another folder.
    ///
    /// # Errors
    /// Fails if the list can't be read.
    pub fn read_from(folder: &Path, file: &str) -> io::Result<Self> {
        let path = folder.join(file);
        let text = fs::read_to_string(&path)
            .map_err(|error| io::Error::new(error.kind(), format!("`{}`: {error}", path.display())))?;
        let comments = text.lines().filter(|line| line.starts_with('#')).map(str::to_owned).collect();
        Ok(Self { path, comments, surface: Surface::parse(&text) })
    }

    /// Returns a sentence for each promise that a build breaks. `why` says who is affected.
    pub fn broken_by(&self, now: &Surface, why: &str) -> Vec<String> {
        let file = self.path.file_name().unwrap_or_default().display();
        self.surface.broken_by(now, &format!("{why} ({file})"))
    }

    /// Writes what a release offers, which must break no promise. Such a release has every offer of the list and no
    /// further demand, so the new list implies the old list.
    ///
    /// # Errors
    /// Fails if the list can't be written.
    pub fn write(self, release: &Surface) -> io::Result<()> {
        let mut lines = self.comments;
        lines.push(release.to_string());
        fs::write(&self.path, lines.join("\n"))
    }

    /// Fails a test if a build breaks a promise. Otherwise, with `COMPAT_WRITE=1`, adds what the build offers.
    ///
    /// # Panics
    /// If a promise is broken, or the list can't be written.
    #[expect(clippy::disallowed_methods, reason = "a release is frozen by running the tests with a variable")]
    pub fn assert_kept(self, now: &Surface, why: &str) {
        let breaks = self.broken_by(now, why);
        assert!(breaks.is_empty(), "{}", breaks.join("\n"));
        if std::env::var_os("COMPAT_WRITE").is_some_and(|value| value == "1") {
            let written = self.write(now);
            assert!(written.is_ok(), "{written:?}");
        }
    }
}
