//! Lets the connector of a Kubernetes cluster add the namespaces that it finds by their labels.

use crate::{Context, delegation::require_held};
use charter_events::{CorePermission, ObjectId, Reach, Scope};
use charter_policy::{Policy, RequiredDuration};

/// Whether the caller reports for the cluster of the namespace `place`, and `parent` is within that cluster's folder.
/// With a platform-wide permission, one cluster's connector could take the names of another's namespaces.
pub(super) fn is_reported_by_its_cluster(
    policy: &Policy,
    ctx: &Context<'_>,
    place: &str,
    parent: ObjectId,
) -> bool {
    let Some(cluster) = policy.cluster_around(place) else { return false };
    let Some(folder) = policy.ancestors(cluster).next() else { return false };
    let report = CorePermission::EscalationReport;
    let without_end = RequiredDuration::Until(None);
    policy.ancestors(parent).any(|above| above == folder)
        && require_held(policy, ctx, &[report.into()], Scope::Object(folder), Reach::ALL, without_end).is_ok()
}
