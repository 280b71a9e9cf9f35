//! The list of all projections. To add one, add a module and list it in [`PROJECTIONS`].

use crate::{
    access_index::AccessIndex, audit_history::AuditHistory, directory::Directory, grant_sets::GrantSets,
    projection::Projection,
};

/// All projections.
pub const PROJECTIONS: &[&dyn Projection] = &[&Directory, &GrantSets, &AccessIndex, &AuditHistory];

/// Returns the projection with a name.
pub fn projection(name: &str) -> Option<&'static dyn Projection> {
    PROJECTIONS.iter().find(|projection| projection.spec().name == name).copied()
}
