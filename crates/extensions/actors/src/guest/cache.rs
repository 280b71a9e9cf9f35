//! The folder of compiled components. What is there runs outside the sandbox, so only the node's user may write it, and
//! it is never a part of the bucket.

use crate::options::Options;
use anyhow::{Context, Result, anyhow, ensure};
use charter_deploy_bucket::Bucket;
use rustix::{
    fs::Mode,
    process::{getegid, geteuid},
};
use std::{
    fs::{DirBuilder, Metadata},
    os::unix::fs::{DirBuilderExt, MetadataExt},
    path::Path,
};
use wasmtime::{Cache, CacheConfig};

/// Wasmtime deletes all files that it does not know, so it never gets the folder that a user has named.
const OWN_FOLDER: &str = "compiled-components";
const BYTES_MAX: u64 = 512 << 20;

/// A folder that `--cache` names has to be usable. Without the default one, a node only starts more slowly.
pub(crate) fn open(options: &Options, bucket: &Bucket) -> Result<Option<Cache>> {
    let open = |folder: &Path| {
        open_in(folder, bucket).with_context(|| format!("`{}` can't be the cache", folder.display()))
    };
    match (&options.cache, &options.default_cache) {
        (Some(folder), _) if folder == Path::new("off") => Ok(None),
        (Some(folder), _) => open(folder).map(Some),
        (None, Some(folder)) => open(folder).map(Some).or_else(|error| {
            tracing::warn!("components are compiled at each start, unless you give --cache: {error:#}");
            Ok(None)
        }),
        (None, None) => {
            tracing::info!("components are compiled at each start, unless you give --cache");
            Ok(None)
        }
    }
}

fn open_in(parent: &Path, bucket: &Bucket) -> Result<Cache> {
    let folder = parent.join(OWN_FOLDER);
    DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
    ensure!(!folder.is_symlink(), "`{OWN_FOLDER}` in it is a link");
    let folder = folder.canonicalize()?;
    let overlaps = |bucket: &Path| folder.starts_with(bucket) || bucket.starts_with(&folder);
    ensure!(!bucket.folder().is_some_and(overlaps), "it has to be apart from the bucket");
    let metadata = folder.metadata()?;
    ensure!(
        metadata.uid() == geteuid().as_raw() && metadata.mode() & 0o777 == 0o700,
        "`{OWN_FOLDER}` in it has to belong to the node's user, with the mode 700"
    );
    for above in folder.ancestors().skip(1) {
        ensure!(protects_entries(&above.metadata()?), "other users can write `{}`", above.display());
    }
    let mut config = CacheConfig::new();
    config.with_directory(folder).with_files_total_size_soft_limit(BYTES_MAX);
    Cache::new(config).map_err(|error| anyhow!("{error:#}"))
}

/// The user's own group is trusted, because many systems give each user one, and let it write.
fn protects_entries(folder: &Metadata) -> bool {
    let mode = Mode::from_raw_mode(folder.mode());
    let has_trusted_owner = folder.uid() == 0 || folder.uid() == geteuid().as_raw();
    let others_write =
        mode.contains(Mode::WOTH) || mode.contains(Mode::WGRP) && folder.gid() != getegid().as_raw();
    has_trusted_owner && (!others_write || mode.contains(Mode::SVTX))
}
