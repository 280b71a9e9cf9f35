//! Reduces the forms that Puppet allows for a resource to the one from which a declaration is built.

use super::{
    DECLARATIONS_MAX, FILE_BYTES_MAX,
    tree::{Document, Fault, Node, Resource, Value},
};

/// They tell Puppet when to apply a resource and how to report it, and change nothing in the list.
const METAPARAMETERS: [&str; 10] =
    ["alias", "audit", "before", "loglevel", "notify", "provider", "require", "schedule", "subscribe", "tag"];

pub(super) fn is_metaparameter(name: &Node) -> bool {
    name.as_text().is_some_and(|name| METAPARAMETERS.contains(&name))
}

pub(super) fn reduce(document: &mut Document) -> Result<(), Fault> {
    let mut copied_bytes: usize = 0;
    for Resource { at, title, mut parameters } in std::mem::take(&mut document.resources) {
        if let Value::Map(members) = &mut parameters.value {
            document.loses_by_formatting |= reduce_parameters(members)?;
        }
        if !matches!(title.value, Value::List(_)) {
            document.resources.push(Resource { at, title, parameters });
            continue;
        }
        document.loses_by_formatting = true;
        let titles = flattened(title);
        if !(1..=DECLARATIONS_MAX).contains(&titles.len()) {
            return Err(Fault::new(at, format!("a list of titles has 1 to {DECLARATIONS_MAX} elements")));
        }
        copied_bytes = copied_bytes.saturating_add(bytes_of(&parameters).saturating_mul(titles.len()));
        if copied_bytes > FILE_BYTES_MAX {
            let cause = "with a declaration for each of these titles, the file is too large: split it";
            return Err(Fault::new(at, cause));
        }
        for title in titles {
            document.resources.push(Resource { at, title, parameters: parameters.clone() });
        }
    }
    Ok(())
}

/// Returns whether a parameter was dropped or renamed.
fn reduce_parameters(members: &mut Vec<(Node, Node)>) -> Result<bool, Fault> {
    let has_target = members.iter().any(|(name, _)| name.as_text() == Some("target"));
    let mut is_reduced = false;
    for (name, value) in std::mem::take(members) {
        match name.as_text() {
            Some("noop") if value.as_text() != Some("false") => {
                let cause = "with `noop` Puppet does not apply this resource: remove `noop` or the resource";
                return Err(Fault::new(name.at, cause));
            }
            Some("name") if !has_target => {
                is_reduced = true;
                members.push((Node { value: Value::Text("target".to_owned()), ..name }, value));
            }
            Some("name" | "noop") => is_reduced = true,
            _ if is_metaparameter(&name) => is_reduced = true,
            Some("permissions") => {
                let Node { at, last_line, .. } = value;
                members.push((name, Node { at, last_line, value: Value::List(flattened(value)) }));
            }
            _ => members.push((name, value)),
        }
    }
    Ok(is_reduced)
}

fn flattened(node: Node) -> Vec<Node> {
    match node.value {
        Value::List(items) => items.into_iter().flat_map(flattened).collect(),
        Value::Text(_) | Value::Map(_) => vec![node],
    }
}

/// Returns about as many bytes as it takes to write a value.
fn bytes_of(node: &Node) -> usize {
    const DELIMITER_BYTES: usize = 2;
    let content = match &node.value {
        Value::Text(text) => text.len(),
        Value::List(items) => items.iter().map(bytes_of).sum(),
        Value::Map(members) => members.iter().map(|(name, value)| bytes_of(name) + bytes_of(value)).sum(),
    };
    content + DELIMITER_BYTES
}
