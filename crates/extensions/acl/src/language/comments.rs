//! Decides where each comment stands in the canonical form: above its permission, or else above its declaration.

use super::tree::{Document, Node, Resource, Value};
use std::collections::BTreeMap;

/// The lines above each part of a file. An empty line separates two comments.
#[derive(Debug, Default)]
pub(super) struct Attached(BTreeMap<(usize, Option<usize>), Vec<String>>);

impl Attached {
    /// Returns the lines above a declaration, or above one of its permissions. The index after the last declaration
    /// stands for the end of the file.
    pub(super) fn above(&self, declaration: usize, permission: Option<usize>) -> &[String] {
        self.0.get(&(declaration, permission)).map_or(&[], Vec::as_slice)
    }
}

pub(super) fn attach(document: &Document) -> Attached {
    let mut attached = Attached::default();
    let mut comments = document.comments.iter().peekable();
    while let Some(comment) = comments.next() {
        let index =
            document.resources.partition_point(|resource| resource.parameters.last_line < comment.line);
        let resource = document.resources.get(index);
        let permission = resource.and_then(|resource| permission_at(resource, comment.line));
        let lines = attached.0.entry((index, permission)).or_default();
        lines.extend(comment.text.split('\n').map(|line| format!("#{line}")));
        // Outside a declaration, a gap after a comment stays.
        let next_line = [resource.map(|resource| resource.at.line), comments.peek().map(|next| next.line)];
        if next_line.into_iter().flatten().min().is_some_and(|next| next > comment.last_line + 1) {
            lines.push(String::new());
        }
    }
    attached
}

fn permission_at(resource: &Resource, line: usize) -> Option<usize> {
    let Value::Map(members) = &resource.parameters.value else { return None };
    let is_permissions = |key: &Node| matches!(&key.value, Value::Text(name) if name == "permissions");
    let (key, list) = members.iter().find(|(key, _)| is_permissions(key))?;
    let Value::List(items) = &list.value else { return None };
    let index = items.partition_point(|item| item.last_line < line);
    (key.at.line <= line && index < items.len()).then_some(index)
}
