//! Denies on an object that their part lacks. The application may leave such an object unregistered, and ask about it
//! by its parent. Charter would then refuse the deny, and the parent's grants would give access.

use super::{
    content::{Content, DeniedObject, is_object},
    contradictions::has_query,
    rows::{INVALID_ROW, forget_reach},
};
use crate::{
    file::Queries,
    item::{Item, Kind, terms_of},
};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

impl Content {
    /// Returns the scopes of the denies that name an object which should have a row in this part, and has none.
    pub(super) fn scopes_of_stray_denies(&self, file: &Queries) -> BTreeSet<String> {
        let denies = self.items.iter().filter(|item| item.kind == Kind::Deny);
        let mut scopes: BTreeSet<&str> = denies.filter_map(|deny| deny.place.as_deref()).collect();
        for object in self.items.iter().filter(|item| is_object(item)) {
            scopes.remove(object.place.as_deref().unwrap_or_default());
        }
        scopes.into_iter().filter(|scope| has_query(file, scope)).map(str::to_owned).collect()
    }

    /// Reports each stray deny, and makes it take effect. `around` is the part's container or folder.
    pub(super) fn settle_stray_denies(&mut self, objects: &BTreeMap<String, DeniedObject>, around: &str) {
        let mut private_objects = BTreeMap::new();
        for deny in self.items.iter_mut().filter(|item| item.kind == Kind::Deny) {
            let Some((scope, object)) = deny.place.as_deref().and_then(|it| objects.get_key_value(it)) else {
                continue;
            };
            self.invalid.faults.push(deny.fault(INVALID_ROW, explanation(*object)));
            match object {
                DeniedObject::InOtherPart => {}
                DeniedObject::CanBePrivate => {
                    private_objects.insert(scope, private_object(scope, around, deny));
                }
                DeniedObject::CannotBePrivate => {
                    self.invalid.failed_denies.push(deny.clone());
                    *deny = widened(deny, around);
                }
            }
        }
        self.items.extend(private_objects.into_values());
    }
}

const fn explanation(object: DeniedObject) -> &'static str {
    match object {
        DeniedObject::InOtherPart => "the row of this object has another `container`",
        DeniedObject::CanBePrivate => "no row has this object, so the object is registered as private",
        DeniedObject::CannotBePrivate => "no row has this object, so the deny applies to its container",
    }
}

/// The object's real parent is unknown, so the object must not inherit from the place in which it is registered.
fn private_object(reference: &str, around: &str, deny: &Item) -> Item {
    let (object_type, id) = reference.split_once(':').unwrap_or((reference, ""));
    let terms =
        json!({"type": object_type, "external_id": id, "parent": around, "owner": null, "inherits": false});
    Item::new(Kind::Object, &terms_of(terms), deny.query.clone())
}

fn widened(deny: &Item, around: &str) -> Item {
    let mut terms = deny.terms();
    terms.insert("scope".to_owned(), around.into());
    forget_reach(&mut terms);
    deny.with_terms(&terms)
}
