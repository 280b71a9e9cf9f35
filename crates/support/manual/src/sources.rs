//! The files of the repository that `build.rs` has put into the program.

pub(crate) struct Source {
    /// The path from the repository's root.
    pub(crate) path: &'static str,
    pub(crate) bytes: &'static [u8],
}

pub(crate) static SOURCES: &[Source] = include!(concat!(env!("OUT_DIR"), "/sources.rs"));
pub(crate) static SDK_SOURCES: &[Source] = include!(concat!(env!("OUT_DIR"), "/sdk_sources.rs"));

pub(crate) fn text(path: &str) -> &'static str {
    let source = SOURCES.iter().find(|source| source.path == path);
    source.and_then(|source| str::from_utf8(source.bytes).ok()).unwrap_or_default()
}
