//! Denies whose row has another `container` than their object, for example because the object has moved. The rows of
//! the object's container lack such a deny, so a comparison of that container would remove it.

use super::{
    Reader,
    prepared::{EFFECT, Prepared, SCOPE},
    rows::Row,
};
use crate::{
    error::Error,
    item::{Item, Kind},
    part::Part,
};
use std::collections::BTreeSet;

impl Reader {
    /// Returns the misplaced denies on these objects. A query usually computes its `scope`, so that the database has to
    /// read all rows. Therefore only the scopes of denies that are about to be removed should be given.
    pub(crate) async fn find_misplaced_denies(
        &mut self,
        scopes: &BTreeSet<&str>,
    ) -> Result<Vec<Item>, Error> {
        if scopes.is_empty() || !self.queries.iter().flatten().any(can_have_misplaced_denies) {
            return Ok(Vec::new());
        }
        self.begin().await?;
        let mut parts_of_objects = self.parts_of(scopes).await?;
        for scope in scopes {
            if let Some(id) = self.session.file.container_id(scope).filter(|_| *scope != self.session.folder)
            {
                parts_of_objects.insert((*scope).to_owned(), Part::Container(id.to_owned()));
            }
        }
        let objects: Vec<&str> = parts_of_objects.keys().map(String::as_str).collect();
        let mut misplaced = Vec::new();
        let mut add_if_misplaced = |row: Row| {
            let part_of_row = row.item.part();
            let part_of_object = row.item.place.as_deref().and_then(|scope| parts_of_objects.get(scope));
            if row.item.kind == Kind::Deny && part_of_object != Some(&part_of_row) {
                misplaced.push(row.item);
            }
        };
        for prepared in self.queries.iter().flatten().filter(|it| can_have_misplaced_denies(it)) {
            self.session.rows_with_keys(prepared, SCOPE, &objects, &mut add_if_misplaced).await?;
        }
        self.session.connection.end_snapshot().await?;
        Ok(misplaced)
    }
}

fn can_have_misplaced_denies(prepared: &Prepared) -> bool {
    prepared.container_column().is_some() && prepared.has_column(EFFECT) && prepared.has_column(SCOPE)
}
