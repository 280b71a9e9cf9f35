//! Registers the object types that the objects and keys of a scenario use, and the folder. Their own permission keys
//! are generated and are not part of the catalog.

use crate::{error::Problem, event_writer::EventWriter, file::Scenario};
use charter_events::{
    ContainerTypesRegistered, InvalidName, Namespace, ObjectType, ObjectTypeDefinition,
    ObjectTypesRegistered,
    names::{ANY_TYPE, CORE},
};
use std::collections::BTreeSet;

/// The namespace of all object types of a scenario, except the folder.
const TYPES: &str = "scenario";

impl EventWriter {
    pub(crate) fn object_types(&mut self, scenario: &Scenario) -> Result<(), Problem> {
        self.container_types(scenario)?;
        let named = scenario.objects.iter().map(|entry| &entry.object_type);
        let types: BTreeSet<ObjectType> = named
            .chain(self.keys.values().flatten())
            .filter(|object_type| !object_type.is_folder() && object_type.as_str() != ANY_TYPE)
            .filter(|object_type| !self.names.container_types.contains(*object_type))
            .cloned()
            .collect();
        let problem = |error: InvalidName| Problem::item("objects", 0, error.to_string());
        let folder = definition(CORE, &ObjectType::folder()).map_err(problem)?;
        self.push(ObjectTypesRegistered { namespace: Namespace::core(), types: vec![folder] });
        let types: Vec<_> = types
            .iter()
            .map(|object_type| definition(TYPES, object_type))
            .collect::<Result<_, _>>()
            .map_err(problem)?;
        if !types.is_empty() {
            self.push(ObjectTypesRegistered { namespace: TYPES.parse().map_err(problem)?, types });
        }
        Ok(())
    }

    fn container_types(&mut self, scenario: &Scenario) -> Result<(), Problem> {
        for (index, name) in scenario.container_types.iter().enumerate() {
            let problem = |error: InvalidName| Problem::item("container_types", index, error.to_string());
            if name.as_str() == ANY_TYPE {
                return Err(Problem::item("container_types", index, "`any` is not an object type"));
            }
            if !name.is_folder() && self.names.container_types.insert(name.clone()) {
                let types = vec![definition(TYPES, name).map_err(problem)?];
                self.push(ContainerTypesRegistered { namespace: TYPES.parse().map_err(problem)?, types });
            }
        }
        Ok(())
    }
}

fn definition(namespace: &str, name: &ObjectType) -> Result<ObjectTypeDefinition, InvalidName> {
    let key = |action: &str| format!("{namespace}.{name}.{action}").parse();
    Ok(ObjectTypeDefinition {
        name: name.clone(),
        read: key("read")?,
        create: key("create")?,
        manage: key("manage")?,
        aliases: Vec::new(),
    })
}
