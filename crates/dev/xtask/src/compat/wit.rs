//! The interface in the WIT files, which components that are already deployed were built against.
//!
//! A component only links if every type that it uses is exactly the same. So a type is described as a whole, and can't
//! even gain a member. A world may gain imports, but no exports, which earlier components lack.

use super::surface::Surface;
use super::tokens::{Statement, joined, statements};
use crate::tree::Tree;
use anyhow::{Context, bail};

/// Returns the interface of all WIT files.
pub(super) fn surface(tree: &Tree) -> anyhow::Result<Surface> {
    let mut surface = Surface::default();
    for file in tree.files.iter().filter(|file| file.path.ends_with(".wit")) {
        add_file(&mut surface, &file.text).with_context(|| format!("read `{}`", file.path))?;
    }
    Ok(surface)
}

fn add_file(surface: &mut Surface, text: &str) -> anyhow::Result<()> {
    let mut package = String::new();
    for statement in statements(text) {
        match statement.words().as_slice() {
            ["package", name @ ..] => package = joined(name),
            [kind @ ("interface" | "world"), name] => {
                add_block(surface, &format!("{package} {kind} {name}"), &statement.block)?;
            }
            words => bail!("`{}` is neither an interface nor a world", joined(words)),
        }
    }
    Ok(())
}

fn add_block(surface: &mut Surface, parent: &str, block: &[Statement]) -> anyhow::Result<()> {
    surface.offer(parent);
    for statement in block {
        match statement.words().as_slice() {
            // The types are described where they are declared.
            ["use", ..] => {}
            ["import", name] => surface.offer(&format!("{parent} import {name}")),
            ["export", name, ":", signature @ ..] => {
                surface.demand(parent, &format!("export {name}"));
                surface.offer_with(&format!("{parent} export {name}"), &joined(signature));
            }
            [kind @ ("record" | "variant" | "enum" | "flags"), name] => {
                let members: Vec<_> = statement.block.iter().flat_map(Statement::words).collect();
                let members = joined(&members);
                surface.offer_with(&format!("{parent} {kind} {name}"), members.trim_end_matches(','));
            }
            [name, ":", signature @ ..] => {
                surface.offer_with(&format!("{parent} function {name}"), &joined(signature));
            }
            words => bail!("`{}` in {parent} is of an unknown kind", joined(words)),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "
        package p:q@0.1.0;
        interface types { record user { id: string, age: u8 } }
        /// A comment.
        interface env { use types.{user}; get: func(name: string) -> option<user>; }
        world actor { import env; export on-init: func() -> result<_, string>; }";

    fn surface_of(text: &str) -> Surface {
        let mut surface = Surface::default();
        add_file(&mut surface, text).unwrap();
        surface
    }

    fn breaks(before: &str, after: &str) -> Vec<String> {
        assert!(FILE.contains(before), "{before}");
        surface_of(FILE).sentences_about(&surface_of(&FILE.replace(before, after)))
    }

    #[test]
    fn new_functions_and_imports_are_allowed() {
        for (before, after) in [
            ("get:", "count: func() -> u32; get:"),
            ("import env;", "import env; import clock;"),
            ("age: u8 }", "\n age: u8,\n }"),
        ] {
            assert_eq!(breaks(before, after), Vec::<String>::new());
        }
    }

    #[test]
    fn what_keeps_a_component_from_linking_is_reported() {
        for (before, after, expected) in [
            ("age: u8", "age: u8, name: string", "record user` no longer has `id:string,age:u8`"),
            ("get:", "read:", "`p:q@0.1.0 interface env function get` is gone"),
            ("option<user>", "user", "no longer has `func(name:string)->option<user>`"),
            ("import env;", "", "`p:q@0.1.0 world actor import env` is gone"),
            ("import env;", "import env; export on-stop: func();", "newly demands `export on-stop`"),
            ("0.1.0", "0.2.0", "`p:q@0.1.0 interface env` is gone"),
        ] {
            let found = breaks(before, after);
            assert!(found.iter().any(|line| line.contains(expected)), "{expected}: {found:?}");
        }
    }
}
