//! What an identity will inherit on an object from its own grants above it. Only warnings depend on this.

use crate::{
    catalog::{Catalog, Keys},
    entry::Entry,
};
use charter_api_types::ObjectRow;
use charter_events::{Effect, ObjectId, PermissionKey};
use std::collections::BTreeMap;

/// An entry with its object. `None` is the platform.
pub(crate) type Placed = (Option<ObjectId>, Entry);

/// Returns the scopes that an object inherits from, nearest first. `objects` has the inheritance after the plan.
pub(crate) fn scopes_above(
    object: ObjectId,
    objects: &BTreeMap<ObjectId, ObjectRow>,
) -> Vec<Option<ObjectId>> {
    let mut scopes = Vec::new();
    let mut next = objects.get(&object);
    // Objects are read one by one, so moves in the meantime could make a circle of them.
    while let Some(object) =
        next.filter(|object| object.inherits && !object.parent_hidden && scopes.len() <= objects.len())
    {
        let parent = object.parent.as_ref().map(|parent| parent.id);
        scopes.push(parent);
        next = parent.and_then(|parent| objects.get(&parent));
    }
    scopes
}

/// The keys that an identity inherits on an object, and for a folder also on the objects in it.
#[derive(Default)]
pub(crate) struct Inherited {
    /// The keys that no entry on the object itself names.
    pub(crate) surplus: Keys,
    /// Whether an allow on the object itself repeats an inherited key. Otherwise it adds, and does not try to narrow.
    pub(crate) is_repeated: bool,
}

pub(crate) fn on(
    catalog: &Catalog<'_>,
    object: &ObjectRow,
    above: &[Option<ObjectId>],
    entries: &[Placed],
) -> Inherited {
    let is_container = object.is_container();
    let own_type =
        catalog.types(is_container).filter(|known| known.name == object.object_type).collect::<Vec<_>>();
    let below = catalog.types(false).filter(|_| is_container).collect();
    let mut inherited = Inherited::default();
    for (levels, is_container, types) in [(0, is_container, own_type), (1, false, below)] {
        let effect_at = |scope: Option<ObjectId>, distance: usize, key: &PermissionKey| {
            let naming = entries.iter().filter(|(at, entry)| {
                *at == scope
                    && entry.reach.reaches(distance + levels, is_container)
                    && catalog.content_gives(&entry.content, key)
            });
            naming.map(|(_, entry)| entry.effect).max_by_key(|effect| *effect == Effect::Deny)
        };
        for key in catalog.applying_to(&types).map(|known| &known.key) {
            if (1..).zip(above).find_map(|(distance, scope)| effect_at(*scope, distance, key))
                != Some(Effect::Allow)
            {
                continue;
            }
            match effect_at(Some(object.id), 0, key) {
                Some(effect) => inherited.is_repeated |= effect == Effect::Allow,
                None => drop(inherited.surplus.insert(key.clone())),
            }
        }
    }
    inherited
}
