//! The tasks that download, upload and restore a backup. Each reaches all files of a world, so it needs their
//! permission too.

use super::{
    adoption::has_global,
    catalog::{INSTALL_MODS, READ_FILES, WRITE_FILES},
};
use crate::tasks::{Action, Part, Restoration};
use charter_module_sdk::{Error, Object, Request, Result, Task};
use std::collections::HashMap;

pub(crate) async fn download(request: &Request, object: &Object, name: &str) -> Result<Task> {
    request.host.require(READ_FILES, &object.reference()).await?;
    Ok(part_of(request, name, "length")?.task(Action::ReadBackup, &object.id))
}

/// The databases of a world hold Lua, so a world from elsewhere is code.
pub(crate) async fn upload(request: &Request, object: &Object, name: &str) -> Result<Task> {
    request.host.require(WRITE_FILES, &object.reference()).await?;
    request.host.require_global(INSTALL_MODS).await?;
    let mut part = part_of(request, name, "total")?;
    part.total.get_or_insert(request.body.len() as u64);
    Ok(Task { input: request.body.clone(), ..part.task(Action::WriteBackup, &object.id) })
}

pub(crate) async fn restore(request: &Request, object: &Object, name: &str) -> Result<Task> {
    request.host.require(WRITE_FILES, &object.reference()).await?;
    let may_change_mods = has_global(request, INSTALL_MODS).await?;
    Ok(Action::Restore.task_with(&object.id, &Restoration { backup: name.to_owned(), may_change_mods }))
}

/// Reads a query that may have `offset`, and one other parameter.
fn part_of(request: &Request, name: &str, other: &str) -> Result<Part> {
    let invalid =
        || Error::invalid(format!("the query takes `offset` and `{other}`, each once and in bytes"));
    let mut numbers = HashMap::new();
    for parameter in request.query.split_terminator('&') {
        let (key, value) = parameter.split_once('=').ok_or_else(invalid)?;
        let number: u64 = value.parse().map_err(|_| invalid())?;
        if !["offset", other].contains(&key) || numbers.insert(key, number).is_some() {
            return Err(invalid());
        }
    }
    Ok(Part {
        path: name.to_owned(),
        offset: numbers.remove("offset").unwrap_or_default(),
        length: numbers.remove("length"),
        total: numbers.remove("total"),
    })
}
