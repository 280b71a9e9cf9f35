//! What a deploy names, and the version that results. What it does not name is kept, so a job that has never heard of
//! a rule can't drop it.

use crate::{
    error::{Result, invalid},
    format::{
        access::AccessRule,
        manifest::{CLASSES_MAX, Class, MANIFEST_BYTES_MAX, Manifest},
        names::{ClassName, Digest},
        values::Values,
    },
};
use bytes::Bytes;
use std::{collections::BTreeMap, path::Path};

pub const COMPONENT_BYTES_MAX: usize = 64 << 20;

/// What a deploy changes.
#[derive(Clone, Default)]
pub struct Deploy {
    /// The new table of classes. Classes that it leaves out are removed. If it is empty, the classes are kept.
    pub components: BTreeMap<ClassName, Bytes>,
    /// New rules. `Open` removes a rule.
    pub access: BTreeMap<ClassName, AccessRule>,
    /// New configuration. Empty values remove it.
    pub config: BTreeMap<ClassName, Values>,
}

/// Checks the size and the header of a component. [`crate::check_actor`] tells whether it is an actor.
///
/// # Errors
/// Says what the bytes are instead.
pub fn check_component(bytes: &[u8]) -> Result<()> {
    match bytes {
        _ if bytes.len() > COMPONENT_BYTES_MAX => invalid("a component has at most 64 MiB"),
        [0, b'a', b's', b'm', _, _, 1, 0, ..] => Ok(()),
        [0, b'a', b's', b'm', ..] => {
            invalid("this is a WebAssembly module and not a component: link it with wasm-component-ld")
        }
        _ => invalid("this is not a WebAssembly component"),
    }
}

/// Reads a component from the disk.
///
/// # Errors
/// As [`check_component`], with the file's path.
pub fn read_component(path: &Path) -> Result<Bytes> {
    let bytes = charter_read_file::read_file(path, COMPONENT_BYTES_MAX as u64)
        .or_else(|error| invalid(error.to_string()))
        .and_then(|bytes| check_component(&bytes).map(|_| bytes))
        .or_else(|error| invalid(format!("`{}`: {error}", path.display())))?;
    Ok(bytes.into())
}

impl Deploy {
    /// Returns the classes of the version that results from deploying this onto a version's classes.
    ///
    /// # Errors
    /// Fails on a rule or configuration for a class that the new version does not have, and beyond the limits.
    pub fn apply_to(&self, base: &BTreeMap<ClassName, Class>) -> Result<BTreeMap<ClassName, Class>> {
        let mut classes = if self.components.is_empty() { base.clone() } else { BTreeMap::new() };
        for (name, bytes) in &self.components {
            check_component(bytes).or_else(|error| invalid(format!("class `{name}`: {error}")))?;
            let (access, config) =
                base.get(name).map(|kept| (kept.access.clone(), kept.config.clone())).unwrap_or_default();
            classes.insert(name.clone(), Class { component: Digest::of(bytes), access, config });
        }
        match classes.len() {
            0 => return invalid("the first deploy of an app needs a class: give --actor CLASS=PATH"),
            1..=CLASSES_MAX => {}
            _ => return invalid(format!("a version has at most {CLASSES_MAX} classes")),
        }
        for (name, rule) in &self.access {
            named(&mut classes, name, "--access")?.access = rule.clone();
        }
        for (name, values) in &self.config {
            named(&mut classes, name, "--config")?.config =
                (!values.is_empty()).then(|| Digest::of(values.to_canonical().as_bytes()));
        }
        let mut manifest = Manifest { previous: None, classes };
        manifest.previous = Some(manifest.id());
        let text = manifest.to_string();
        if text.len() > MANIFEST_BYTES_MAX {
            return invalid("the rules of a version have at most 1 MiB");
        }
        // A rule that was not made by parsing, such as a listed name with a comma, would be read as another one.
        if text.parse::<Manifest>()? != manifest {
            return invalid("a listed name has a comma");
        }
        Ok(manifest.classes)
    }
}

fn named<'a>(
    classes: &'a mut BTreeMap<ClassName, Class>,
    name: &ClassName,
    flag: &str,
) -> Result<&'a mut Class> {
    let known = classes.keys().map(ClassName::as_str).collect::<Vec<_>>().join(", ");
    classes.get_mut(name).map_or_else(
        || {
            invalid(format!(
                "{flag} names class `{name}`, which the new version does not have (it has {known})"
            ))
        },
        Ok,
    )
}
