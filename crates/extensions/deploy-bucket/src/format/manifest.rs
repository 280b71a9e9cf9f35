//! The manifest of a version, in formats 1 and 2, and the version's id.

use super::{
    access::AccessRule,
    names::{ClassName, Digest, VersionId},
};
use crate::error::{Error, Result, invalid};
use std::{collections::BTreeMap, fmt, str::FromStr};

pub const CLASSES_MAX: usize = 256;
pub(crate) const MANIFEST_BYTES_MAX: usize = 1 << 20;
const FORMAT_1: &str = "wasmkeep-manifest 1";
const FORMAT_2: &str = "wasmkeep-manifest 2";

/// One class of a version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Class {
    /// The digest of `CLASS.wasm`.
    pub component: Digest,
    pub access: AccessRule,
    /// The digest of `CLASS.config`, if the class has configuration.
    pub config: Option<Digest>,
}

/// What a version consists of. `Display` writes the stored text, and `FromStr` reads no other.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Manifest {
    /// The version that this one replaced.
    pub previous: Option<VersionId>,
    /// The classes. Two versions have the same identity if these are equal.
    pub classes: BTreeMap<ClassName, Class>,
}

impl Manifest {
    /// Returns whether it has rules or configuration, which only format 2 can hold.
    pub fn needs_format_2(&self) -> bool {
        self.classes.values().any(|class| class.access != AccessRule::Open || class.config.is_some())
    }

    /// Returns the id of the version, which covers its identity and its lineage.
    pub fn id(&self) -> VersionId {
        VersionId::of(&(self.identity() + &self.previous_line()))
    }

    /// Returns whether this is the manifest of a version. Early writers of format 1 hashed only the identity.
    pub fn has_id(&self, id: &VersionId) -> bool {
        *id == self.id() || (!self.needs_format_2() && *id == VersionId::of(&self.identity()))
    }

    fn identity(&self) -> String {
        let classes = self.classes.iter().map(|(name, class)| format!("class {name} {}\n", class.component));
        let restricted = self.classes.iter().filter(|(_, class)| class.access != AccessRule::Open);
        let rules = restricted.map(|(name, class)| format!("access {name} {}\n", class.access));
        let configs = self.classes.iter().filter_map(|(name, class)| {
            class.config.as_ref().map(|digest| format!("config {name} {digest}\n"))
        });
        classes.chain(rules).chain(configs).collect()
    }

    fn previous_line(&self) -> String {
        self.previous.as_ref().map(|id| format!("previous {id}\n")).unwrap_or_default()
    }

    fn read_line(&mut self, line: &str, is_format_2: bool) -> Result<()> {
        match line.splitn(3, ' ').collect::<Vec<_>>()[..] {
            ["previous", id] => self.previous = Some(id.parse()?),
            ["class", name, digest] => {
                let class = Class { component: digest.parse()?, access: AccessRule::Open, config: None };
                self.classes.insert(name.parse()?, class);
            }
            ["access" | "config", _, _] if !is_format_2 => {
                return invalid("format 1 has no rules and no configuration");
            }
            ["access", name, rule] => self.class_mut(name)?.access = rule.parse()?,
            ["config", name, digest] => self.class_mut(name)?.config = Some(digest.parse()?),
            _ => return invalid("this kind of line is unknown"),
        }
        Ok(())
    }

    fn class_mut(&mut self, name: &str) -> Result<&mut Class> {
        let name: ClassName = name.parse()?;
        self.classes.get_mut(&name).map_or_else(|| invalid(format!("the version has no class `{name}`")), Ok)
    }
}

impl fmt::Display for Manifest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let format = if self.needs_format_2() { FORMAT_2 } else { FORMAT_1 };
        write!(f, "{format}\n{}{}", self.previous_line(), self.identity())
    }
}

impl FromStr for Manifest {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let mut lines = text.split_terminator('\n');
        let is_format_2 = match lines.next() {
            Some(FORMAT_1) => false,
            Some(FORMAT_2) => true,
            _ => return invalid("line 1: the format is unknown"),
        };
        let mut manifest = Self::default();
        for (number, line) in (2..).zip(lines) {
            manifest
                .read_line(line, is_format_2)
                .or_else(|error| invalid(format!("line {number}: {error}")))?;
        }
        if !(1..=CLASSES_MAX).contains(&manifest.classes.len()) {
            return invalid(format!("a version has 1 to {CLASSES_MAX} classes"));
        }
        // This one comparison refuses every other order, repetition and spelling.
        let canonical = manifest.to_string();
        if canonical != text {
            let pairs = canonical.split_inclusive('\n').zip(text.split_inclusive('\n'));
            let number = pairs.take_while(|(ours, theirs)| ours == theirs).count() + 1;
            return invalid(format!("line {number} is not in canonical form"));
        }
        Ok(manifest)
    }
}
