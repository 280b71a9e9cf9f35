//! Parses the modules of a crate, and finds what a name means in one of them. Must not know how items are described.

use crate::tree::Tree;
use anyhow::Context;
use std::collections::BTreeMap;
use syn::{Ident, Item, ItemImpl, Type, UseTree, Visibility};

/// The names of the modules on the way from the crate's root.
pub(super) type ModulePath = Vec<String>;

/// A name that a module defines or imports.
pub(super) struct Binding<'a> {
    pub(super) name: String,
    pub(super) is_public: bool,
    origin: Origin<'a>,
}

enum Origin<'a> {
    Defined(&'a Item),
    /// The path that a `use` names.
    Imported(Vec<String>),
}

/// An item of this crate, and the module that defines it.
pub(super) struct Definition<'a> {
    pub(super) module: ModulePath,
    pub(super) item: &'a Item,
}

#[derive(Default)]
pub(super) struct Modules {
    items: BTreeMap<ModulePath, Vec<Item>>,
}

impl Modules {
    /// Parses the library in a folder, beginning at its `lib.rs`.
    pub(super) fn parse(tree: &Tree, folder: &str) -> anyhow::Result<Self> {
        let mut modules = Self::default();
        modules.add(tree, folder, Vec::new(), parse_file(tree, folder, &[])?)?;
        Ok(modules)
    }

    fn add(&mut self, tree: &Tree, folder: &str, module: ModulePath, items: Vec<Item>) -> anyhow::Result<()> {
        let mut kept = Vec::new();
        for mut item in items {
            if let Item::Mod(child) = &mut item {
                let path = [module.as_slice(), &[child.ident.to_string()]].concat();
                let content = match child.content.take() {
                    Some((_, inline)) => inline,
                    None => parse_file(tree, folder, &path)?,
                };
                self.add(tree, folder, path, content)?;
            }
            kept.push(item);
        }
        self.items.insert(module, kept);
        Ok(())
    }

    pub(super) fn bindings(&self, module: &[String]) -> Vec<Binding<'_>> {
        let mut bindings = Vec::new();
        for item in self.items.get(module).into_iter().flatten() {
            if let Item::Use(import) = item {
                add_imports(&mut bindings, &import.tree, &[], is_public(&import.vis));
            } else if let Some(head) = head_of(item) {
                let name = head.name.to_string();
                let is_public = is_public(head.visibility);
                bindings.push(Binding { name, is_public, origin: Origin::Defined(item) });
            }
        }
        bindings
    }

    /// Follows imports to the definition. Returns nothing for an item of another crate, or one that a macro writes.
    pub(super) fn definition<'a>(
        &'a self,
        module: &[String],
        binding: &Binding<'a>,
    ) -> Option<Definition<'a>> {
        match &binding.origin {
            Origin::Defined(item) => Some(Definition { module: module.to_vec(), item }),
            Origin::Imported(path) => self.resolve(module, path),
        }
    }

    fn resolve(&self, from: &[String], path: &[String]) -> Option<Definition<'_>> {
        let (name, way) = path.split_last()?;
        let mut module = from.to_vec();
        for step in way {
            match step.as_str() {
                "crate" => module.clear(),
                "self" => {}
                "super" => module.truncate(module.len().saturating_sub(1)),
                _ => module.push(step.clone()),
            }
        }
        let is_itself = |binding: &Binding<'_>| {
            module == from && matches!(&binding.origin, Origin::Imported(imported) if imported == path)
        };
        // A module may have the name of a function. And `use a_crate;` would lead back to itself.
        let is_module = |binding: &Binding<'_>| matches!(binding.origin, Origin::Defined(Item::Mod(_)));
        let named = self.bindings(&module).into_iter().filter(|binding| binding.name == *name);
        let binding = named.filter(|binding| !is_itself(binding)).min_by_key(is_module)?;
        self.definition(&module, &binding)
    }

    /// Returns each `impl` block of the crate, with the definition of its type.
    pub(super) fn impls(&self) -> Vec<Implementation<'_>> {
        let mut impls = Vec::new();
        for (module, items) in &self.items {
            for item in items {
                let Item::Impl(block) = item else { continue };
                let Type::Path(named) = block.self_ty.as_ref() else { continue };
                let path: Vec<_> = named.path.segments.iter().map(|step| step.ident.to_string()).collect();
                impls.extend(
                    self.resolve(module, &path).map(|found| Implementation { of: found.item, block }),
                );
            }
        }
        impls
    }
}

pub(super) struct Implementation<'a> {
    pub(super) of: &'a Item,
    pub(super) block: &'a ItemImpl,
}

pub(super) const fn is_public(visibility: &Visibility) -> bool {
    matches!(visibility, Visibility::Public(_))
}

fn parse_file(tree: &Tree, folder: &str, module: &[String]) -> anyhow::Result<Vec<Item>> {
    let stem = if module.is_empty() { "lib".to_owned() } else { module.join("/") };
    let paths = [format!("{folder}/src/{stem}.rs"), format!("{folder}/src/{stem}/mod.rs")];
    let file = tree.files.iter().find(|file| paths.contains(&file.path));
    let file = file.with_context(|| format!("`{folder}` has no file for `{stem}`"))?;
    Ok(syn::parse_file(&file.text).with_context(|| format!("parse `{}`", file.path))?.items)
}

struct Head<'a> {
    visibility: &'a Visibility,
    name: &'a Ident,
}

fn head_of(item: &Item) -> Option<Head<'_>> {
    Some(match item {
        Item::Const(item) => Head { visibility: &item.vis, name: &item.ident },
        Item::Enum(item) => Head { visibility: &item.vis, name: &item.ident },
        Item::Fn(item) => Head { visibility: &item.vis, name: &item.sig.ident },
        Item::Mod(item) => Head { visibility: &item.vis, name: &item.ident },
        Item::Static(item) => Head { visibility: &item.vis, name: &item.ident },
        Item::Struct(item) => Head { visibility: &item.vis, name: &item.ident },
        Item::Trait(item) => Head { visibility: &item.vis, name: &item.ident },
        Item::Type(item) => Head { visibility: &item.vis, name: &item.ident },
        _ => return None,
    })
}

fn add_imports(bindings: &mut Vec<Binding<'_>>, import: &UseTree, way: &[String], is_public: bool) {
    let extended = |step: &Ident| [way, &[step.to_string()]].concat();
    let binding = |name: &Ident, original: &Ident| Binding {
        name: name.to_string(),
        is_public,
        origin: Origin::Imported(extended(original)),
    };
    match import {
        UseTree::Path(step) => add_imports(bindings, &step.tree, &extended(&step.ident), is_public),
        UseTree::Group(group) => {
            group.items.iter().for_each(|part| add_imports(bindings, part, way, is_public))
        }
        UseTree::Name(plain) => bindings.push(binding(&plain.ident, &plain.ident)),
        UseTree::Rename(renamed) => bindings.push(binding(&renamed.rename, &renamed.ident)),
        // The names behind it are not found, so they are reported as gone.
        UseTree::Glob(_) => {}
    }
}
