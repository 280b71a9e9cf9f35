//! Finds modules of one crate that import each other, directly or through others.
//!
//! Modules with the same parent are compared, each together with everything below it. A module may use its parent.

use crate::tree::Tree;
use anyhow::Context;
use proc_macro2::{TokenStream, TokenTree};
use std::collections::{BTreeMap, BTreeSet};
use syn::{
    UseTree,
    visit::{self, Visit},
};

/// The segments of a path, from the root of its crate.
type Path = Vec<String>;

/// Returns one line for each group of modules that import each other.
pub(crate) fn check(tree: &Tree) -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    for package in tree.files.iter().filter_map(|file| file.path.strip_suffix("/Cargo.toml")) {
        let folder = format!("{package}/src/");
        let files = tree.files.iter().filter_map(|file| {
            Some((file.path.strip_prefix(&folder)?.strip_suffix(".rs")?, file.text.as_str()))
        });
        for cycle in cycles(files)? {
            faults.push(format!("modules of `{package}` import each other: {cycle}"));
        }
    }
    Ok(faults)
}

fn cycles<'a>(files: impl Iterator<Item = (&'a str, &'a str)>) -> anyhow::Result<BTreeSet<String>> {
    let mut modules = BTreeMap::new();
    for (file, text) in files.filter(|(file, _)| !file.starts_with("tests")) {
        let module: Path = file
            .split('/')
            .filter(|part| !["mod", "lib", "main"].contains(part))
            .map(str::to_owned)
            .collect();
        let mut imports = Imports { module: module.clone(), paths: Vec::new() };
        imports.visit_file(&syn::parse_file(text).with_context(|| format!("parse `{file}.rs`"))?);
        modules.insert(module, imports.paths);
    }
    let mut edges: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (module, paths) in &modules {
        for path in paths {
            let path = definition(&modules, path);
            let common = module.iter().zip(path).take_while(|(one, other)| one == other).count();
            if let (Some(from), Some(to)) = (module.get(..=common), path.get(..=common)) {
                edges.entry(from.join("::")).or_default().insert(to.join("::"));
            }
        }
    }
    let cycle_of = |module: &String| {
        let members = reachable(&edges, module)
            .into_iter()
            .filter(|other| reachable(&edges, other).contains(module.as_str()));
        members.collect::<Vec<_>>().join(", ")
    };
    Ok(edges.keys().map(cycle_of).filter(|cycle| !cycle.is_empty()).collect())
}

/// Follows a path to an item that its module only re-exports.
fn definition<'a>(modules: &'a BTreeMap<Path, Vec<Path>>, path: &'a Path) -> &'a Path {
    let reexport = || {
        let (item, module) = path.split_last().filter(|_| !modules.contains_key(path))?;
        modules.get(module)?.iter().find(|import| import.last() == Some(item))
    };
    reexport().unwrap_or(path)
}

fn reachable<'a>(edges: &'a BTreeMap<String, BTreeSet<String>>, from: &'a str) -> BTreeSet<&'a str> {
    let mut found = BTreeSet::new();
    let mut open = vec![from];
    while let Some(module) = open.pop() {
        open.extend(
            edges.get(module).into_iter().flatten().map(String::as_str).filter(|next| found.insert(*next)),
        );
    }
    found
}

/// The paths that a module names.
struct Imports {
    module: Path,
    paths: Vec<Path>,
}

impl Imports {
    fn add_tree(&mut self, before: Path, tree: &UseTree) {
        match tree {
            UseTree::Path(path) => self.add_tree(step(before, &path.ident), &path.tree),
            UseTree::Name(name) => self.paths.push(step(before, &name.ident)),
            UseTree::Rename(name) => self.paths.push(step(before, &name.ident)),
            UseTree::Glob(_) => self.paths.push(before),
            UseTree::Group(group) => group.items.iter().for_each(|item| self.add_tree(before.clone(), item)),
        }
    }

    /// The arguments of a macro need not be Rust, so paths are found among their tokens.
    fn add_paths_in(&mut self, tokens: TokenStream) {
        let mut path: Option<Path> = None;
        let mut colons = 0;
        for token in tokens {
            match token {
                TokenTree::Punct(mark) if mark.as_char() == ':' => {
                    colons += 1;
                    continue;
                }
                TokenTree::Ident(name) if colons == 2 => path = path.map(|before| step(before, &name)),
                other => {
                    self.paths.extend(path.take());
                    match other {
                        TokenTree::Ident(name) if name == "crate" || name == "super" => {
                            path = Some(step(self.module.clone(), &name));
                        }
                        TokenTree::Group(group) => self.add_paths_in(group.stream()),
                        _ => {}
                    }
                }
            }
            colons = 0;
        }
        self.paths.extend(path);
    }
}

fn step(mut path: Path, segment: &syn::Ident) -> Path {
    match segment.to_string().as_str() {
        "crate" => path.clear(),
        "super" => drop(path.pop()),
        "self" => {}
        name => path.push(name.to_owned()),
    }
    path
}

impl<'ast> Visit<'ast> for Imports {
    fn visit_item_use(&mut self, item: &'ast syn::ItemUse) {
        self.add_tree(self.module.clone(), &item.tree);
    }

    fn visit_path(&mut self, path: &'ast syn::Path) {
        if path.segments.first().is_some_and(|first| first.ident == "crate" || first.ident == "super") {
            self.paths
                .push(path.segments.iter().map(|segment| &segment.ident).fold(self.module.clone(), step));
        }
        visit::visit_path(self, path);
    }

    fn visit_macro(&mut self, call: &'ast syn::Macro) {
        self.add_paths_in(call.tokens.clone());
        visit::visit_macro(self, call);
    }

    /// The only inline modules are unit tests, which may use anything.
    fn visit_item_mod(&mut self, _: &'ast syn::ItemMod) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(files: &[(&str, &str)]) -> Vec<String> {
        cycles(files.iter().copied()).unwrap().into_iter().collect()
    }

    #[test]
    fn cycle_through_reexport_and_inline_path_is_found() {
        let files = [
            ("lib", "pub use c::C;"),
            ("a", "use crate::{b::{self, B}, d};"),
            ("b/inner", "use crate::C;"),
            ("c", "fn f() { super::a::f() }"),
            ("d", ""),
        ];
        assert_eq!(found(&files), ["a, b, c"]);
    }

    #[test]
    fn cycle_through_the_arguments_of_a_macro_is_found() {
        let in_json = r#"fn f() { json!({"path": [super::b::path(1)], "text": "crate::c"}) }"#;
        assert_eq!(found(&[("a", in_json), ("b", "use crate::a;"), ("c", "use crate::a;")]), ["a, b"]);
    }

    #[test]
    fn cycle_inside_a_folder_is_found() {
        assert_eq!(found(&[("a/x", "use super::y::Y;"), ("a/y", "use super::x::*;")]), ["a::x, a::y"]);
    }

    #[test]
    fn use_of_the_parent_or_in_tests_is_no_cycle() {
        let files = [
            ("a/mod", "use x::X; use crate::b;"),
            ("a/x", "use super::A;"),
            ("b", "mod tests { use crate::a; }"),
        ];
        assert!(found(&files).is_empty());
    }
}
