//! The keys of the files of settings that are not flags. They are read from the types that the files are parsed into.

use crate::tree::Tree;
use anyhow::{Context, bail};
use charter_testkit::Surface;
use syn::{Attribute, Field, Item, ItemEnum, ItemStruct, LitStr, Type};

/// A type that a file of settings, or a part of one, is parsed into.
struct Part {
    /// What the list calls it. It stays the same if the type moves or is renamed.
    name: &'static str,
    source: &'static str,
    item: &'static str,
}

const fn part(name: &'static str, source: &'static str, item: &'static str) -> Part {
    Part { name, source, item }
}

const PARTS: &[Part] = &[
    part("acl mapping", "crates/acl/acl-charter/src/mapping.rs", "Rights"),
    part("acl targets.toml", "crates/acl/acl-agent/src/targets.rs", "Entry"),
    part("contexts.toml", "crates/sdk/client/src/contexts.rs", "Contexts"),
    part("contexts.toml contexts", "crates/sdk/client/src/contexts.rs", "Context"),
    part("gateway", "crates/api/gateway/src/routes/mod.rs", "File"),
    part("gateway routes", "crates/api/gateway/src/routes/route.rs", "WrittenRoute"),
    part("gateway routes allow", "crates/api/gateway/src/routes/route.rs", "Allow"),
    part("gateway routes challenge", "crates/api/gateway/src/routes/route.rs", "Challenge"),
    part("kubernetes", "crates/escalation/kubernetes/src/settings/mod.rs", "Settings"),
    part("kubernetes cluster_wide", "crates/escalation/kubernetes/src/settings/mod.rs", "ClusterWide"),
    part("kubernetes deployment", "crates/escalation/kubernetes/src/settings/mod.rs", "Deployment"),
    part("kubernetes direct", "crates/escalation/kubernetes/src/settings/mod.rs", "Direct"),
    part("kubernetes namespace_groups", "crates/escalation/kubernetes/src/settings/mod.rs", "NamespaceGroup"),
    part("kubernetes user_name", "crates/escalation/kubernetes/src/settings/mod.rs", "UserName"),
    part("minetest host.toml", "crates/modules/minetest/src/settings.rs", "HostSettings"),
    part("minetest server", "crates/modules/minetest/src/settings.rs", "ServerSettings"),
    part("minetest server restart", "crates/modules/minetest/src/settings.rs", "RestartPolicy"),
    part("sync", "crates/sdk/sync/src/file.rs", "SyncFile"),
];

/// What `#[serde(…)]` says about the names in a file.
#[derive(Default)]
struct Serde {
    rename: Option<String>,
    rename_all: Option<String>,
    aliases: Vec<String>,
    has_default: bool,
}

impl Serde {
    fn of(attributes: &[Attribute]) -> syn::Result<Self> {
        let mut serde = Self::default();
        for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("serde")) {
            attribute.parse_nested_meta(|meta| {
                let has_value = meta.input.peek(syn::Token![=]);
                let value = if has_value { Some(meta.value()?.parse::<LitStr>()?.value()) } else { None };
                match meta.path.get_ident().map(ToString::to_string).as_deref() {
                    Some("rename") => serde.rename = value,
                    Some("rename_all") => serde.rename_all = value,
                    Some("alias") => serde.aliases.extend(value),
                    Some("default") => serde.has_default = true,
                    _ => {}
                }
                Ok(())
            })?;
        }
        Ok(serde)
    }

    /// Returns the name of a field or a variant in the file.
    fn name(&self, in_rust: &str, of_type: &Self) -> anyhow::Result<String> {
        if let Some(name) = &self.rename {
            return Ok(name.clone());
        }
        match of_type.rename_all.as_deref() {
            None => Ok(in_rust.to_owned()),
            Some("snake_case") => Ok(snake_case(in_rust)),
            Some("kebab-case") => Ok(snake_case(in_rust).replace('_', "-")),
            Some(other) => bail!("names in `{other}` can't be described"),
        }
    }
}

fn snake_case(name: &str) -> String {
    let mut text = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !text.is_empty() {
            text.push('_');
        }
        text.push(letter.to_ascii_lowercase());
    }
    text
}

/// Returns the keys of all files, and the words that their choices take.
pub(super) fn surface(tree: &Tree) -> anyhow::Result<Surface> {
    let mut surface = Surface::default();
    for part in PARTS {
        let file = tree.files.iter().find(|file| file.path == part.source);
        add(&mut surface, part, file.map_or("", |file| &file.text))
            .with_context(|| format!("describe `{}` of `{}`", part.item, part.source))?;
    }
    Ok(surface)
}

fn add(surface: &mut Surface, part: &Part, source: &str) -> anyhow::Result<()> {
    for item in syn::parse_file(source)?.items {
        match item {
            Item::Struct(keys) if keys.ident == part.item => return add_keys(surface, part.name, &keys),
            Item::Enum(words) if words.ident == part.item => return add_words(surface, part.name, &words),
            _ => {}
        }
    }
    bail!("it is not there: if it has moved, correct `PARTS` in `settings_files.rs`")
}

fn add_keys(surface: &mut Surface, part: &str, keys: &ItemStruct) -> anyhow::Result<()> {
    let of_type = Serde::of(&keys.attrs)?;
    surface.offer(part);
    for field in &keys.fields {
        let serde = Serde::of(&field.attrs)?;
        let in_rust = field.ident.as_ref().context("a field has no name")?.to_string();
        let key = serde.name(&in_rust, &of_type)?;
        if !(of_type.has_default || serde.has_default || is_option(field)) {
            surface.demand(part, &key);
        }
        for key in serde.aliases.iter().chain([&key]) {
            surface.offer(&format!("{part} key {key}"));
        }
    }
    Ok(())
}

fn is_option(field: &Field) -> bool {
    let Type::Path(kind) = &field.ty else { return false };
    kind.path.segments.last().is_some_and(|segment| segment.ident == "Option")
}

fn add_words(surface: &mut Surface, part: &str, words: &ItemEnum) -> anyhow::Result<()> {
    let of_type = Serde::of(&words.attrs)?;
    for variant in &words.variants {
        let serde = Serde::of(&variant.attrs)?;
        let word = serde.name(&variant.ident.to_string(), &of_type)?;
        for word in serde.aliases.iter().chain([&word]) {
            surface.offer_with(part, &format!("= {word}"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn breaks(before: &str, after: &str) -> Vec<String> {
        let surface_of = |source: &str| {
            let mut surface = Surface::default();
            add(&mut surface, &part("file", "", "S"), source).unwrap();
            surface
        };
        surface_of(before).broken_by(&surface_of(after), "files have it")
    }

    #[test]
    fn removed_and_newly_required_keys_are_reported() {
        let before = "struct S { port: Option<u16> }";
        for after in [
            "struct S { port: Option<u16>, #[serde(default)] more: bool }",
            r#"struct S { #[serde(alias = "port")] first_port: Option<u16> }"#,
            r#"#[serde(default)] struct S { #[serde(rename = "port")] number: u16 }"#,
        ] {
            assert_eq!(breaks(before, after), Vec::<String>::new());
        }
        assert_eq!(breaks(before, "struct S {}"), ["`file key port` is gone: files have it"]);
        assert_eq!(breaks(before, "struct S { port: u16 }"), ["`file` newly demands `port`: files have it"]);
    }

    #[test]
    fn word_in_another_spelling_is_reported() {
        let with = |case: &str| format!(r#"#[serde(rename_all = "{case}")] enum S {{ OnCrash, Never }}"#);
        assert_eq!(
            breaks(&with("kebab-case"), &with("snake_case")),
            ["`file` no longer has `= on-crash`: files have it"]
        );
    }
}
