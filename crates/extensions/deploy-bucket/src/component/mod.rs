//! Decides without compiling whether nodes can run a component: it is valid, and fits the world of actors.

mod signature;
mod world;

use crate::{
    deploy::check_component,
    error::{Error, Result, invalid, shown},
};
use signature::is_function;
use wasmparser::{
    Parser, Payload, Validator, WasmFeatures,
    component_types::{ComponentAnyTypeId, ComponentEntityType},
    types::Types,
};
use world::{EXPORTS, Function, IMPORTS, PACKAGE, VERSION_START};

/// What the nodes' Wasmtime accepts. It is built without garbage collection and threads.
const FEATURES: WasmFeatures = WasmFeatures::WASM3
    .union(WasmFeatures::COMPONENT_MODEL)
    .difference(WasmFeatures::GC_TYPES)
    .difference(WasmFeatures::EXCEPTIONS)
    .difference(WasmFeatures::THREADS);

/// Checks that a component is valid, imports only what nodes offer, and exports every handler of an actor. It reads all
/// code, so call it on a thread that may block.
///
/// # Errors
/// Names the first thing that a node would refuse.
pub fn check_actor(bytes: &[u8]) -> Result<()> {
    check_component(bytes)?;
    let types = Validator::new_with_features(FEATURES).validate_all(bytes).map_err(not_valid)?;
    for name in import_names(bytes).map_err(not_valid)? {
        check_import(&types, name)?;
    }
    for function in EXPORTS {
        match types.component_item_for_export(function.name) {
            None => return misfit(&format!("it does not export `{}`", function.name)),
            Some(export) if is_function(&types, &export.ty, function) => {}
            Some(_) => return misfit(&format!("its export `{}` has another type", function.name)),
        }
    }
    Ok(())
}

/// Returns each function that [`check_actor`] knows: `INTERFACE.NAME` for an import, and `NAME` for an export.
pub fn actor_functions() -> Vec<String> {
    let imports = IMPORTS.iter().flat_map(|interface| {
        interface.functions.iter().map(|function| format!("{}.{}", interface.name, function.name))
    });
    imports.chain(EXPORTS.iter().map(|function| function.name.to_owned())).collect()
}

/// Leaves out the imports of nested components, which the outer one satisfies.
fn import_names(bytes: &[u8]) -> wasmparser::Result<Vec<&str>> {
    let mut parser = Parser::new(0);
    parser.set_features(FEATURES);
    let mut names = Vec::new();
    let mut depth = 0;
    for payload in parser.parse_all(bytes) {
        match payload? {
            Payload::Version { .. } => depth += 1,
            Payload::End(_) => depth -= 1,
            Payload::ComponentImportSection(imports) if depth == 1 => {
                for import in imports {
                    names.push(import?.name.name);
                }
            }
            _ => {}
        }
    }
    Ok(names)
}

fn check_import(types: &Types, name: &str) -> Result<()> {
    let instance = match types.component_item_for_import(name).map(|import| import.ty) {
        Some(import) if only_names_a_type(&import) => return Ok(()),
        Some(ComponentEntityType::Instance(id)) => types.as_ref().get(id),
        _ => None,
    };
    let Some(instance) = instance else {
        return misfit(&format!("it imports {}, which nodes don't offer", shown(name)));
    };
    for (member, item) in instance.exports.iter().filter(|(_, item)| !only_names_a_type(&item.ty)) {
        let problem = match offered_functions(name).iter().find(|function| function.name == member) {
            Some(function) if is_function(types, &item.ty, function) => continue,
            Some(_) => " with another type",
            None => ", which nodes don't offer",
        };
        return misfit(&format!("it imports {} of {}{problem}", shown(member), shown(name)));
    }
    Ok(())
}

/// Such an import needs nothing from a node. A resource does.
fn only_names_a_type(import: &ComponentEntityType) -> bool {
    matches!(import, ComponentEntityType::Type { created: ComponentAnyTypeId::Defined(_), .. })
}

fn offered_functions(import: &str) -> &'static [Function] {
    let Some((name, version)) = import.strip_prefix(PACKAGE).and_then(|rest| rest.split_once('@')) else {
        return &[];
    };
    let release = version.split_once('+').map_or(version, |(release, _build)| release);
    let is_compatible = release.strip_prefix(VERSION_START).is_some_and(|patch| patch.parse::<u64>().is_ok());
    let interface = IMPORTS.iter().find(|interface| is_compatible && interface.name == name);
    interface.map_or(&[], |interface| interface.functions)
}

fn not_valid(error: wasmparser::Error) -> Error {
    // The message can repeat names of the component.
    Error::Invalid(format!(
        "it is not valid for nodes at byte {}: {}",
        error.offset(),
        shown(error.message())
    ))
}

fn misfit(problem: &str) -> Result<()> {
    invalid(format!("it does not fit the world `charter:actor/actor`, which has no WASI: {problem}"))
}
