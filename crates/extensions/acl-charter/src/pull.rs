//! Describes the grants of a tree of objects as declarations.

use crate::{
    api::{Api, ROWS_MAX, name_of, path_of, reference_of},
    catalog::Catalog,
    entry::{Entry, identity_of, is_listed},
};
use charter_acl::{Declaration, Dialect, Error};
use charter_api_types::ObjectRow;
use std::collections::VecDeque;

/// Returns a declaration for each object that has lasting grants.
pub(crate) async fn tree(api: &Api, catalog: &Catalog<'_>, path: &str) -> Result<Vec<Declaration>, Error> {
    let missing = || {
        Error::Failed(format!("there is no object `{path}`: name one like `folder:eu`, or use `--target`"))
    };
    let mut queue = VecDeque::from([api.object(path).await?.ok_or_else(missing)?]);
    let mut declarations = Vec::new();
    let mut count = 0;
    while let Some(object) = queue.pop_front() {
        count += 1;
        if count + queue.len() > ROWS_MAX {
            return Err(Error::Failed(format!(
                "`{path}` holds more than {ROWS_MAX} objects: pull its folders"
            )));
        }
        if object.is_container() {
            queue.extend(
                api.all::<ObjectRow>("/objects", &[("parent", reference_of(&object))], ROWS_MAX).await?,
            );
        }
        let mut permissions = Vec::new();
        for grant in api.grants_on(&object).await?.iter().filter(|grant| is_listed(grant)) {
            let entry = Entry::of(grant);
            if !entry.is_temporary {
                let name = identity_of(grant).name;
                permissions.push(entry.to_permission(catalog, name, &object.object_type, Dialect::Arm16));
            }
        }
        if !permissions.is_empty() {
            declarations.push(Declaration {
                title: path_of(&object),
                target: path_of(&object),
                permissions,
                owner: object.owner.as_ref().map(|owner| format!("user:{}", name_of(owner))),
                inherit_parent_permissions: Some(object.inherits),
                ..Declaration::default()
            });
        }
    }
    Ok(declarations)
}
