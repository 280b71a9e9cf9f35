//! The workloads for benchmarks. Each is a log that derives from a seed, with questions about it.
//!
//! `RBAC-W` is large and has few conflicts: most scopes have no applicable grants. `X` is small and has many conflicts,
//! so it reveals wrong evaluations. [`Aging`] continues `RBAC-W` with items that come and go. All generate events one
//! by one, and do not know how the events are applied.
//!
//! `charter bench gen` writes these logs, so this crate is part of the program. Must not know the policy or the naive
//! model.
#![expect(
    clippy::expect_used,
    clippy::indexing_slicing,
    reason = "the data is generated here, so a mistake in it should stop the generator at once"
)]

mod aging;
pub mod clock;
mod conflict;
pub mod ids;
mod questions;
mod rbac_w;
pub mod rng;
pub mod values;

pub use aging::{Aging, Turnover};
pub use conflict::Conflict;
pub use questions::{Question, Questions};
pub use rbac_w::{
    ADMINISTRATORS, GrantedContent, KEYS, OBJECT_GRANTS, ROLE_KEYS, ROLES, RbacW, Size, USER_GROUPS,
    WILDCARD_ROLES, WorkloadGrant,
};
pub use rng::Rng;

use crate::{
    clock::{START, at, plus_micros},
    values::parsed,
};
use charter_events::{
    Actor, Event, EventMeta, InstallationCreated, NameTag, ObjectTypeDefinition, ObjectTypesRegistered,
    Offset, Pattern, PermissionDefinition, PermissionKey, PermissionsRegistered, RoleCreated, RoleScope,
    Sealed, SealedProfile, SeededRole,
};

/// The type of all objects that are not folders.
pub const OBJECT_TYPE: &str = "server";

/// Numbers events from 1, one microsecond apart.
fn numbered(events: impl Iterator<Item = Event>) -> impl Iterator<Item = (EventMeta, Event)> {
    let start = at(START);
    (1_u64..).zip(events).map(move |(number, event)| {
        let offset = Offset::new(number).expect("a workload has fewer events than there are offsets");
        let recorded_at = plus_micros(start, i64::try_from(number).unwrap_or(0));
        (EventMeta { offset, recorded_at, actor: Actor::System }, event)
    })
}

/// Returns the first events of a log: the installation, the object types, the catalog and the protected roles.
fn initial_events(keys: &[PermissionKey]) -> Vec<Event> {
    let mut events = vec![InstallationCreated { name: ids::shown("Workload") }.into()];
    for (namespace, name) in [("core", "folder"), (keys[0].namespace(), OBJECT_TYPE)] {
        let key = |action: &str| parsed(&format!("{namespace}.{name}.{action}"));
        let read = key("read");
        let create = key("create");
        let manage = key("manage");
        let types =
            vec![ObjectTypeDefinition { name: parsed(name), read, create, manage, aliases: Vec::new() }];
        events.push(ObjectTypesRegistered { namespace: parsed(namespace), types }.into());
    }
    for namespace_keys in keys.chunk_by(|a, b| a.namespace() == b.namespace()) {
        let permissions = namespace_keys.iter().map(|key| PermissionDefinition {
            key: key.clone(),
            description: ids::shown(key.as_str()),
            object_types: vec![parsed(OBJECT_TYPE)],
        });
        let namespace = parsed(namespace_keys[0].namespace());
        events.push(
            PermissionsRegistered { namespace, revision: None, permissions: permissions.collect() }.into(),
        );
    }
    for (slug, scope, seeded) in [
        ("administrator", RoleScope::Global, SeededRole::Administrator),
        ("owner", RoleScope::Object, SeededRole::Owner),
    ] {
        events.push(role(ids::role(slug), slug, scope, vec![Pattern::all()], Some(seeded)));
    }
    events
}

fn role(
    role: charter_events::RoleId,
    slug: &str,
    scope: RoleScope,
    permissions: Vec<Pattern>,
    seeded: Option<SeededRole>,
) -> Event {
    RoleCreated { role, slug: parsed(slug), name: ids::shown(slug), scope, permissions, seeded }.into()
}

/// Returns a profile with a unique tag and unreadable content.
fn profile(number: u64) -> SealedProfile {
    let mut tag = [0x5a; 32];
    tag[..8].copy_from_slice(&number.to_be_bytes());
    // As large as an encrypted username, display name and address.
    SealedProfile {
        sealed: Sealed::new(&[0xa5; 120]),
        username: NameTag::new(tag),
        login_name: None,
        external_id: None,
        identity: None,
    }
}

/// Converts a number to 32 bits.
fn to_u32(number: usize) -> u32 {
    u32::try_from(number).expect("workloads count in 32 bits")
}
