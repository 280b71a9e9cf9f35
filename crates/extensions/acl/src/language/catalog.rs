//! Reads the `acl` resources of a catalog that Puppet has compiled. Classes and variables are resolved there.

use super::{
    CATALOG_BYTES_MAX, DECLARATIONS_MAX, FILE_BYTES_MAX, build, puppet_forms,
    tree::{DEPTH_LEVELS_MAX, Document, Fault, Node, Position, Resource, Value, quoted},
};
use crate::{
    model::{Declaration, Dialect},
    target::Error,
};
use serde::{
    Deserialize, Deserializer,
    de::{IgnoredAny, MapAccess, Visitor},
};
use serde_json::value::RawValue;
use std::fmt;

const START: Position = Position { line: 1, column: 1 };
/// What the lines of Puppet's log begin with. It prints them before the catalog, in colour unless told otherwise.
const LOG_PREFIXES: [&str; 5] = ["\u{1b}[", "Debug: ", "Info: ", "Notice: ", "Warning: "];
/// Each permission keeps the name of its manifest.
const MANIFEST_NAME_BYTES_MAX: usize = 1_024;

/// The outermost object of a catalog, or of what one of Puppet's programs has wrapped around it.
#[derive(Deserialize)]
struct Top<'a> {
    acl: Option<IgnoredAny>,
    #[serde(borrow)]
    resources: Option<&'a RawValue>,
    /// Puppet Server's API has the catalog under `catalog`. Puppet 3 has it under `data`.
    #[serde(borrow, alias = "data")]
    catalog: Option<&'a RawValue>,
}

#[derive(Deserialize)]
struct Compiled<'a> {
    r#type: String,
    title: String,
    file: Option<String>,
    line: Option<usize>,
    #[serde(default)]
    exported: bool,
    /// Those of other types may hold secrets, and are never looked at.
    #[serde(borrow)]
    parameters: Option<&'a RawValue>,
}

/// Returns whether a text is a compiled catalog of Puppet, or a damaged one.
pub fn is_catalog(text: &str) -> bool {
    let json = after_log(text);
    if !json.starts_with('{') {
        return false;
    }
    match list_of_resources(json) {
        Ok(resources) => resources.is_some(),
        Err(_) => ["\"catalog_format\"", "\"document_type\""].iter().any(|member| json.contains(member)),
    }
}

fn list_of_resources(json: &str) -> serde_json::Result<Option<&RawValue>> {
    let mut top: Top<'_> = serde_json::from_str(json)?;
    if let (None, None, Some(wrapped)) = (top.acl, top.resources, top.catalog) {
        top = serde_json::from_str(wrapped.get())?;
    }
    match top.resources.filter(|_| top.acl.is_none()) {
        // PuppetDB wraps the list, as `{"href": …, "data": […]}`.
        Some(resources) if resources.get().starts_with('{') => {
            Ok(serde_json::from_str::<Top<'_>>(resources.get())?.catalog.or(Some(resources)))
        }
        resources => Ok(resources),
    }
}

/// Says what to do with a catalog in a form that is not read.
pub(super) fn advice_for_other_form(text: &str) -> Option<&'static str> {
    let text = after_log(text);
    let has_line = |start: &str| text.lines().any(|line| line.starts_with(start));
    if has_line("catalog_uuid:") || has_line("--- !ruby/object:Puppet::") {
        return Some("this is a catalog of Puppet in YAML: compile it with `--render-as json`");
    }
    let is_query_result = text.starts_with('[') && text.contains("\"certname\"");
    is_query_result
        .then_some("this is a list from PuppetDB: give one catalog, from `/pdb/query/v4/catalogs/NODE`")
}

fn after_log(text: &str) -> &str {
    let mut rest = text.trim_start_matches('\u{feff}').trim_start();
    while LOG_PREFIXES.iter().any(|prefix| rest.starts_with(prefix)) {
        rest = rest.split_once(['\n', '\r']).unwrap_or_default().1.trim_start();
    }
    rest
}

pub(super) fn declarations(file: &str, text: &str) -> Result<Vec<Declaration>, Error> {
    let refusal = |cause: String| Fault::new(START, cause).in_file(file);
    if text.len() > CATALOG_BYTES_MAX {
        return Err(refusal(format!("the catalog is larger than {} MiB", CATALOG_BYTES_MAX >> 20)));
    }
    let list = list_of_resources(after_log(text));
    let resources = list.and_then(|list| serde_json::from_str(list.map_or("[]", RawValue::get)));
    let mut resources: Vec<Compiled<'_>> = resources.map_err(|error| refusal(damaged(&error)))?;
    resources.retain(|resource| resource.r#type.eq_ignore_ascii_case("acl"));
    if resources.is_empty() {
        // As a set, it would remove every managed entry.
        return Err(refusal("this catalog has no `acl` resource: was it compiled for another node?".into()));
    }
    let bytes: usize = resources.iter().filter_map(|one| one.parameters).map(|json| json.get().len()).sum();
    if resources.len() > DECLARATIONS_MAX || bytes > FILE_BYTES_MAX {
        let mebibytes = FILE_BYTES_MAX >> 20;
        return Err(refusal(format!(
            "a catalog has at most {DECLARATIONS_MAX} `acl` resources, of {mebibytes} MiB in all"
        )));
    }
    let mut declarations = Vec::new();
    for resource in &resources {
        declarations.extend(resource.read(file)?);
    }
    Ok(declarations)
}

fn damaged(error: &serde_json::Error) -> String {
    format!("the catalog's JSON is damaged: {error}")
}

impl Compiled<'_> {
    /// Its location is in its manifest, if the catalog names one: that is where a user can change it.
    fn read(&self, catalog: &str) -> Result<Vec<Declaration>, Error> {
        let is_name = |name: &&str| name.len() <= MANIFEST_NAME_BYTES_MAX && !name.contains(char::is_control);
        let in_manifest = self.file.as_deref().filter(is_name).zip(self.line);
        let (file, line) = in_manifest.unwrap_or((catalog, START.line));
        let document = self.document(Position { line, ..START });
        document.and_then(|document| build::declarations(file, &document)).map_err(|Fault { at, cause }| {
            Fault::new(at, format!("{cause} (the resource {} of the catalog)", quoted(&self.title)))
                .in_file(file)
        })
    }

    fn document(&self, at: Position) -> Result<Document, Fault> {
        if self.exported {
            return Err(Fault::new(at, "it is exported, so it may be meant for another node"));
        }
        let text = |text: &str| Node { at, last_line: at.line, value: Value::Text(text.to_owned()) };
        let parameters = node(self.parameters.map_or("{}", RawValue::get), at, 0)?;
        let mut document = Document {
            dialect: Some(text(Dialect::PuppetlabsAcl.as_str())),
            resources: vec![Resource { at, title: text(&self.title), parameters }],
            ..Document::default()
        };
        puppet_forms::reduce(&mut document)?;
        Ok(document)
    }
}

fn node(json: &str, at: Position, depth: usize) -> Result<Node, Fault> {
    if depth > DEPTH_LEVELS_MAX {
        return Err(Fault::too_deep(at));
    }
    let invalid = |error| Fault::new(at, damaged(&error));
    let placed = |value| Node { at, last_line: at.line, value };
    let value = match json.chars().next() {
        Some('{') => {
            let Members(all) = serde_json::from_str(json).map_err(invalid)?;
            let mut members = Vec::new();
            // `undef` is the same as leaving a member out.
            for (name, value) in all.into_iter().filter(|(_, value)| value.get() != "null") {
                if name == "__ptype" {
                    return Err(Fault::new(
                        at,
                        "a value is deferred or sensitive: only plain ones can be read",
                    ));
                }
                members.push((placed(Value::Text(name)), node(value.get(), at, depth + 1)?));
            }
            Value::Map(members)
        }
        Some('[') => {
            let items: Vec<Option<&RawValue>> = serde_json::from_str(json).map_err(invalid)?;
            // In a list, `undef` becomes an empty text, which only a metaparameter may hold.
            let items = items.into_iter().map(|item| node(item.map_or("", RawValue::get), at, depth + 1));
            Value::List(items.collect::<Result<_, _>>()?)
        }
        Some('"') => Value::Text(serde_json::from_str(json).map_err(invalid)?),
        _ => Value::Text(json.to_owned()),
    };
    Ok(placed(value))
}

/// The members of an object. A map would hide a repeated one.
struct Members<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for Members<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Members<'de> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some(member) = map.next_entry()? {
            self.0.push(member);
        }
        Ok(self)
    }
}
