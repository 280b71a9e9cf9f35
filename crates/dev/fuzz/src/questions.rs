//! What holds for a policy, wherever it came from: it answers, and its snapshot gives the same policy.

use charter_events::Scope;
use charter_policy::{Page, Policy};

/// More would leave little time for the search.
const ASKED_OBJECTS_MAX: usize = 3;

pub(crate) fn check(policy: &Policy) {
    let snapshot = policy.to_snapshot().expect("a policy can be written");
    let loaded = Policy::from_snapshot(&snapshot).expect("a written snapshot can be read");
    assert_eq!(loaded.digest(), policy.digest(), "the snapshot is of another policy");
    assert_eq!(answers(&loaded), answers(policy));
}

/// Asks about the newest user and permission on the platform and on the newest objects.
fn answers(policy: &Policy) -> impl PartialEq + std::fmt::Debug {
    let now = policy.recorded_at();
    let user = policy.users().last().map(|user| user.id);
    let key = policy.permissions().last().map(|permission| permission.key);
    let older_objects = policy.existing_object_count().saturating_sub(ASKED_OBJECTS_MAX);
    let newest = policy.objects().skip(older_objects);
    let scopes = newest.map(|object| Scope::Object(object.id)).chain([Scope::Global]);
    let decisions: Vec<_> = scopes
        .filter_map(|scope| {
            Some((policy.check(user?, key?, scope, now), policy.who_can(key?, scope, now, Page::first(10))))
        })
        .collect();
    let depths: Vec<_> =
        policy.objects().map(|object| (policy.depth(object.id), policy.subtree_height(object.id))).collect();
    (decisions, depths, policy.grants().count(), policy.administrators(now))
}
