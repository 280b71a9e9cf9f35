//! Rebuilds a projection's tables in another store from the first event, and compares them row by row with the tables
//! in use. This shows whether the tables in use match the log.
//!
//! Must not write to the store that is checked, nor know which database either store is.

mod build;
mod compare;

pub use compare::{DIFFERENCES_LISTED_MAX, Difference, TableComparison};

use crate::{Progress, ToolError};
use build::GenerationBuilder;
use charter_events::{Offset, Timestamp};
use charter_store::{Generation, GenerationRef, Store, TableStore};
use charter_tables::Projection;
use std::collections::BTreeSet;

/// How often the comparison is repeated for tables that change meanwhile. After that only their digests are compared.
const COMPARISONS_MAX: usize = 5;

/// A rebuilt projection.
#[derive(Debug, Clone)]
pub struct Rebuilt {
    pub projection: &'static str,
    /// The version of its tables.
    pub version: u32,
    /// The offset of the last event in it.
    pub up_to: Offset,
    /// The number of rows.
    pub rows: u64,
    /// The digest of the rows, independent of their order.
    pub digest: [u8; 32],
    /// The number of its generation in the other store.
    pub generation: u32,
    /// The comparison with the tables in use.
    pub compared: TableComparison,
}

/// Rebuilds a projection in another store, up to the version of the tables in use, and compares both. If no tables are
/// in use, or if they have another schema version, it is built up to the head and not compared.
///
/// `live` may change meanwhile. The comparison is repeated then, and after a few attempts only the digests are
/// compared, each of which belongs to a single version. The new generation is indexed and activated in the other store,
/// so that it can be queried with SQL.
///
/// # Errors
/// [`ToolError::Store`]; [`ToolError::Fold`] for an event that can't be applied to the policy or to the projection;
/// [`ToolError::OtherLog`] if the tables in use were built from another history.
pub async fn rebuild(
    live: &dyn Store,
    fresh: &dyn Store,
    projection: &'static dyn Projection,
    now: Timestamp,
    mut progress: impl FnMut(Progress) + Send,
) -> Result<Rebuilt, ToolError> {
    // Events are rarely skipped, and the decision to skip one comes later in the log. So the first attempt skips none.
    let mut skipped = BTreeSet::new();
    let (builder, compared) = loop {
        let mut builder = GenerationBuilder::begin(live, fresh, projection, now, skipped.clone()).await?;
        let built = build(live, fresh, &mut builder, &mut progress).await;
        let skips = builder.all_skips(live).await?;
        if skips == skipped {
            break (builder, built?);
        }
        fresh.drop_generation(projection.spec().name, builder.target().number).await?;
        skipped = skips;
    };
    let target = builder.target();
    fresh.index_generation(target).await?;
    fresh.activate_generation(target, active(fresh, target.spec.name).await?.map(|one| one.number)).await?;
    let (up_to, rows) = digest(fresh, target).await?;
    Ok(Rebuilt {
        projection: target.spec.name,
        version: target.spec.version,
        up_to,
        rows: rows.rows(),
        digest: rows.finish(),
        generation: target.number,
        compared,
    })
}

/// Builds the tables and compares them with the tables in use, if that is possible.
async fn build(
    live: &dyn Store,
    fresh: &dyn Store,
    builder: &mut GenerationBuilder,
    progress: &mut (impl FnMut(Progress) + Send),
) -> Result<TableComparison, ToolError> {
    let spec = builder.target().spec;
    match active(live, spec.name).await? {
        Some(read) if read.version == spec.version => {
            let target = GenerationRef { spec, number: read.number };
            follow(live, fresh, target, builder, progress).await
        }
        other => {
            let head = live.head().await?;
            builder.build_to(live, fresh, head.offset, progress).await?;
            Ok(match other {
                Some(read) => TableComparison::OtherVersion { live: read.version },
                None => TableComparison::NothingRead,
            })
        }
    }
}

/// Builds the new tables up to the version of the tables in use, and compares both.
async fn follow(
    live: &dyn Store,
    fresh: &dyn Store,
    target: GenerationRef,
    builder: &mut GenerationBuilder,
    progress: &mut (impl FnMut(Progress) + Send),
) -> Result<TableComparison, ToolError> {
    for _ in 0..COMPARISONS_MAX {
        let at = generation(live, target).await?.checkpoint;
        let reached = builder.build_to(live, fresh, at.offset, progress).await?;
        if reached.offset != at.offset || reached.hash != at.hash {
            let projection = target.spec.name;
            return Err(ToolError::OtherLog(format!(
                "the tables of `{projection}` are at offset {} with another hash than the log has there",
                at.offset
            )));
        }
        let served = compare::StoredGeneration { store: live, target };
        let rebuilt = compare::StoredGeneration { store: fresh, target: builder.target() };
        let compared = compare::rows(served, rebuilt).await?;
        if generation(live, target).await?.checkpoint == at {
            return Ok(compared);
        }
    }
    // The tables changed every time, so only the digests are compared.
    let (at, of_live) = digest(live, target).await?;
    builder.build_to(live, fresh, at, progress).await?;
    let (_, of_fresh) = digest(fresh, builder.target()).await?;
    Ok(if of_live == of_fresh { TableComparison::Equal } else { TableComparison::DigestDiffers })
}

async fn digest(
    store: &dyn TableStore,
    target: GenerationRef,
) -> Result<(Offset, charter_tables::RowsDigest), ToolError> {
    let all = store.digest_rows(&[target]).await?;
    all.into_iter().next().map(|(at, digest)| (at.offset, digest)).ok_or_else(|| generation_removed(target))
}

/// Returns the active generation of a projection.
async fn active(store: &dyn TableStore, projection: &str) -> Result<Option<Generation>, ToolError> {
    let all = store.generations().await?;
    Ok(all.into_iter().find(|one| one.projection == projection && one.active))
}

async fn generation(store: &dyn TableStore, target: GenerationRef) -> Result<Generation, ToolError> {
    let all = store.generations().await?;
    let meant = |one: &Generation| one.projection == target.spec.name && one.number == target.number;
    all.into_iter().find(meant).ok_or_else(|| generation_removed(target))
}

fn generation_removed(target: GenerationRef) -> ToolError {
    let GenerationRef { spec, number } = target;
    ToolError::OtherLog(format!("generation {number} of `{}` was removed meanwhile", spec.name))
}
