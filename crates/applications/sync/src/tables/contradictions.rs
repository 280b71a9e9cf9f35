//! Rows that contradict other rows of their part. Each is reported, and gets the meaning that gives the least access.

use super::{
    content::{Content, is_object},
    rows::INVALID_ROW,
};
use crate::{
    file::Queries,
    item::{Item, Kind, Source, text},
};
use serde_json::Value;
use std::collections::{HashMap, HashSet};

impl Content {
    /// `around` is the part's container, or else the application's folder.
    pub(super) fn settle_contradictions(&mut self, file: &Queries, around: &str) {
        let objects: HashSet<Box<str>> =
            self.items.iter().filter(|item| is_object(item)).filter_map(|item| item.place.clone()).collect();
        let is_foreign = |reference: &str| !objects.contains(reference) && has_query(file, reference);
        self.keep_one_row_of_each_object();
        self.leave_out_stray_allows(is_foreign);
        // The parent may be a row that was left out, and that Charter still has.
        if !self.invalid.lacks_row {
            self.bring_back_stray_objects(is_foreign, around);
        }
        self.take_objects_from_denied_owners();
    }

    /// With two different rows, each comparison would repair the object to the other row. A private row wins.
    fn keep_one_row_of_each_object(&mut self) {
        let objects: Vec<Item> = self.items.extract_if(.., |item| item.kind == Kind::Object).collect();
        let mut kept: HashMap<Option<Box<str>>, usize> = HashMap::new();
        let rank =
            |item: &Item| (item.terms().get("inherits") != Some(&false.into()), item.json.get().to_owned());
        for object in objects {
            let position = *kept.entry(object.place.clone()).or_insert(self.items.len());
            let Some(first) = self.items.get_mut(position) else {
                self.items.push(object);
                continue;
            };
            if first.json.get() != object.json.get() {
                self.invalid
                    .faults
                    .push(object.fault(INVALID_ROW, "another row has this id and other values"));
                if rank(&object) < rank(first) {
                    *first = object;
                }
            }
        }
    }

    /// An allow on an object that this part lacks has the wrong `container`, or has outlived its object. It must not
    /// give access in another part.
    fn leave_out_stray_allows(&mut self, is_foreign: impl Fn(&str) -> bool) {
        let is_stray =
            |item: &mut Item| item.kind == Kind::Allow && item.place.as_deref().is_some_and(&is_foreign);
        let detail = "no row with the same `container` has this object";
        let faults = self.items.extract_if(.., is_stray).map(|item| item.fault(INVALID_ROW, detail));
        self.invalid.faults.extend(faults);
    }

    /// An object whose parent this part lacks must neither lie in another part, nor stay where it was. So it becomes a
    /// private object in its own container. Without the column `inherits`, nothing would make the object inherit again,
    /// so such a row is left out.
    fn bring_back_stray_objects(&mut self, is_foreign: impl Fn(&str) -> bool, around: &str) {
        let is_stray = |item: &mut Item| {
            item.kind == Kind::Object
                && item.place.as_deref() != Some(around)
                && text(&item.terms(), "parent").is_some_and(&is_foreign)
        };
        for stray in self.items.extract_if(.., is_stray).collect::<Vec<_>>() {
            let fault = stray.fault(INVALID_ROW, "no row with the same `container` has this object's parent");
            let mut terms = stray.terms();
            terms.insert("parent".to_owned(), around.into());
            if terms.insert("inherits".to_owned(), false.into()).is_some() {
                self.items.push(stray.with_terms(&terms));
                self.invalid.faults.push(fault);
            } else {
                self.invalid.leave_out(&stray, fault);
            }
        }
    }

    /// Charter ends the denies to a new owner on their object, so an object whose owner is denied gets no owner.
    fn take_objects_from_denied_owners(&mut self) {
        let denies = self.items.iter().filter(|item| item.kind == Kind::Deny);
        let denied: HashSet<_> = denies.map(|deny| (deny.place.clone(), deny.named_user())).collect();
        if denied.is_empty() {
            return;
        }
        for object in self.items.iter_mut().filter(|item| item.kind == Kind::Object) {
            let owner = object.named_user();
            if owner.is_some() && denied.contains(&(object.place.clone(), owner)) {
                let detail =
                    "another row denies the owner something on this object, so the object gets no owner";
                self.invalid.faults.push(object.fault(INVALID_ROW, detail));
                let mut terms = object.terms();
                terms.insert("owner".to_owned(), Value::Null);
                *object = object.with_terms(&terms);
            }
        }
    }
}

/// Whether the file has a query for the objects of a reference's type.
pub(super) fn has_query(file: &Queries, reference: &str) -> bool {
    let object_type = reference.split_once(':').map_or(reference, |(object_type, _)| object_type);
    // The application's own folder is a folder too, and no query has it.
    object_type != "folder"
        && (file.container_id(reference).is_some() || file.has(&Source::Objects(object_type.to_owned())))
}
