//! Finds the home in whose own history an event belongs.

use charter_events::{Event, ObjectId};
use charter_policy::Policy;

/// Where an event about an object happened.
pub(super) struct Place {
    pub(super) home: ObjectId,
    /// Whether the grants on the home did not reach the object. Once the object is deleted, nothing else tells that.
    pub(super) is_private: bool,
}

/// An object that moves from one home to another is in the history of the home that it leaves.
pub(super) fn place_of(before: &Policy, event: &Event, object: ObjectId) -> Option<Place> {
    match event {
        Event::HomeDeclared(_) => Some(Place { home: object, is_private: false }),
        Event::ObjectCreated(e) => {
            let place = place_before(before, e.parent?)?;
            Some(Place { is_private: place.is_private || !e.inherits, ..place })
        }
        Event::ObjectMoved(e) => place_before(before, object).or_else(|| place_before(before, e.parent?)),
        _ => place_before(before, object),
    }
}

fn place_before(before: &Policy, object: ObjectId) -> Option<Place> {
    let home = before.homes_around(object).next()?;
    let below_home = std::iter::once(object).chain(before.ancestors(object)).take_while(|id| *id != home);
    let is_private = below_home.filter_map(|id| before.object(id)).any(|it| !it.inherits);
    Some(Place { home, is_private })
}
