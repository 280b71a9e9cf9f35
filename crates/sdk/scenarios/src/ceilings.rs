//! The ceilings of a scenario: their format, their rules and their events.

use crate::{
    error::Problem,
    event_writer::EventWriter,
    file::{List, Scenario},
    references::ObjectRef,
};
use charter_events::{CeilingId, CeilingSet, GroupId, PermissionKey, Scope, Slug};
use serde::Deserialize;
use std::collections::BTreeMap;

const CEILINGS_OF_SCOPE_MAX: usize = 100;

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct CeilingEntry {
    name: Slug,
    on: Option<ObjectRef>,
    keys: WordOrList,
    binds: WordOrList,
    #[serde(default)]
    excepts: List<String>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(untagged, expecting = "expected a list of names, or one word")]
enum WordOrList {
    Word(String),
    List(List<String>),
}

impl WordOrList {
    /// Returns `None` for the word that stands for everything.
    fn items(&self, member: &str, everything: &str) -> Result<Option<&[String]>, String> {
        match self {
            Self::Word(word) if word == everything => Ok(None),
            Self::List(items) if !items.is_empty() => Ok(Some(items)),
            Self::Word(_) | Self::List(_) => {
                Err(format!("`{member}` must be a list that is not empty, or the word `{everything}`"))
            }
        }
    }
}

impl EventWriter {
    pub(crate) fn ceilings(&mut self, scenario: &Scenario) -> Result<(), Problem> {
        let mut counts = BTreeMap::new();
        for (index, entry) in scenario.ceilings.iter().enumerate() {
            let problem = |reason: String| Problem::item("ceilings", index, reason);
            let count: &mut usize = counts.entry(&entry.on).or_default();
            *count += 1;
            if *count > CEILINGS_OF_SCOPE_MAX {
                return Err(problem(format!("a scope has at most {CEILINGS_OF_SCOPE_MAX} ceilings")));
            }
            self.ceiling(entry).map_err(problem)?;
        }
        Ok(())
    }

    fn ceiling(&mut self, entry: &CeilingEntry) -> Result<(), String> {
        let ceiling = CeilingId::new(self.id(entry.name.to_string()));
        if !self.names.ceilings.insert(entry.name.clone()) {
            return Err(format!("ceiling `{}` is listed twice", entry.name));
        }
        let keys = entry.keys.items("keys", "all")?;
        let scope = match &entry.on {
            None if keys.is_none() => return Err("`keys: all` needs a folder in `on`".to_owned()),
            None => Scope::Global,
            Some(on) => {
                let folder = self.names.object(on).filter(|_| on.object_type.is_folder());
                Scope::Object(folder.ok_or_else(|| format!("`{on}` is no folder of the scenario"))?)
            }
        };
        let binds = entry.binds.items("binds", "everyone")?;
        let set = CeilingSet {
            ceiling,
            slug: entry.name.clone(),
            scope,
            permissions: keys.map(|keys| self.capped_keys(keys)).transpose()?,
            binds: binds.map(|groups| self.group_ids(groups)).transpose()?,
            excepts: self.group_ids(&entry.excepts)?,
            integration: None,
        };
        self.push(set);
        Ok(())
    }

    fn capped_keys(&self, texts: &[String]) -> Result<Vec<PermissionKey>, String> {
        let find = |text: &String| {
            let key = text.parse::<PermissionKey>().ok().filter(|key| self.keys.contains_key(key));
            key.ok_or_else(|| format!("`{text:.100}` is no permission of the catalog"))
        };
        texts.iter().map(find).collect()
    }

    fn group_ids(&self, names: &[String]) -> Result<Vec<GroupId>, String> {
        let find = |name: &String| {
            self.names
                .groups
                .get(name.as_str())
                .copied()
                .ok_or_else(|| format!("`{name:.100}` is no group of the scenario"))
        };
        names.iter().map(find).collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::{Format, parse, run};

    fn report(ceiling: &str, expected: &str) -> String {
        let text = format!(
            "name: test\ncatalog: [{{key: a.b.c, object_types: [b]}}]\nusers: [carl]\ngroups: {{crew: [carl]}}\n\
             objects: [{{type: b, name: x}}]\nceilings: [{{name: never, {ceiling}}}]\n\
             checks: [{{user: carl, permission: a.b.c, expect: {{ceilings: [{expected}]}}}}]"
        );
        parse("test.yaml", text.as_bytes(), Format::Yaml)
            .unwrap()
            .iter()
            .map(|it| run(it).to_string())
            .collect()
    }

    #[test]
    fn wrong_ceiling_or_expectation_is_reported_with_its_cause() {
        for (ceiling, expected, cause) in [
            ("keys: all, binds: everyone", "never", "needs a folder"),
            ("keys: all, binds: everyone, on: 'b:x'", "never", "is no folder"),
            ("keys: ['a.*'], binds: everyone", "never", "is no permission"),
            ("keys: [a.b.c], binds: [carl]", "never", "is no group"),
            ("keys: [a.b.c], binds: []", "never", "not empty"),
            ("keys: [a.b.c], binds: crew", "never", "the word `everyone`"),
            ("keys: [a.b.c], binds: [crew]", "nevre", "is no ceiling"),
            ("keys: [a.b.c], binds: [crew]", "", "capped by [never]"),
        ] {
            let report = report(ceiling, expected);
            assert!(report.contains(cause), "{report}");
        }
    }
}
