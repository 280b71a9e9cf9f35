//! The ceilings of a scenario: their rules and their events.

use crate::{
    error::Problem,
    event_writer::EventWriter,
    file::{CeilingEntry, Scenario, WordOrList},
};
use charter_events::{CeilingId, CeilingSet, GroupId, PermissionKey, Scope};
use std::collections::BTreeMap;

const CEILINGS_OF_SCOPE_MAX: usize = 100;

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
                let folder = self.names.object(on).filter(|_| self.names.is_container(on));
                Scope::Object(folder.ok_or_else(|| format!("`{on}` is not a folder of the scenario"))?)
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
            key.ok_or_else(|| format!("`{text:.100}` is not a permission of the catalog"))
        };
        texts.iter().map(find).collect()
    }

    fn group_ids(&self, names: &[String]) -> Result<Vec<GroupId>, String> {
        let find = |name: &String| {
            self.names
                .groups
                .get(name.as_str())
                .copied()
                .ok_or_else(|| format!("`{name:.100}` is not a group of the scenario"))
        };
        names.iter().map(find).collect()
    }
}
