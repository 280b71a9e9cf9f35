//! The interface in the `.proto` files: messages, their fields, enums and methods. Must not know what they are for.

use super::surface::Surface;
use super::tokens::{Statement, joined, statements};
use crate::tree::Tree;
use anyhow::{Context, bail};

/// Returns the interface of all protocols.
pub(super) fn surface(tree: &Tree) -> anyhow::Result<Surface> {
    let mut surface = Surface::default();
    for file in tree.files.iter().filter(|file| file.path.ends_with(".proto")) {
        add_file(&mut surface, &file.text).with_context(|| format!("read `{}`", file.path))?;
    }
    Ok(surface)
}

fn add_file(surface: &mut Surface, text: &str) -> anyhow::Result<()> {
    let statements = statements(text);
    let package = statements.iter().find_map(|statement| match statement.words()[..] {
        ["package", name] => Some(name),
        _ => None,
    });
    add_block(surface, package.context("it has no package")?, &statements)
}

/// Adds what a package, a message or a service declares.
fn add_block(surface: &mut Surface, parent: &str, block: &[Statement]) -> anyhow::Result<()> {
    for statement in block {
        match statement.words().as_slice() {
            ["syntax" | "package" | "import" | "option" | "reserved", ..] => {}
            [kind @ ("message" | "service"), name] => {
                let name = format!("{parent}.{name}");
                surface.offer_with(&name, kind);
                add_block(surface, &name, &statement.block)?;
            }
            ["enum", name] => add_enum(surface, &format!("{parent}.{name}"), &statement.block)?,
            ["oneof", name] => {
                for field in &statement.block {
                    let entry = add_field(surface, parent, &field.words())?;
                    surface.offer_with(&entry, &format!("one of {name}"));
                }
            }
            ["rpc", name, signature @ ..] => {
                surface.offer_with(&format!("{parent} rpc {name}"), &joined(signature));
            }
            field => drop(add_field(surface, parent, field)?),
        }
    }
    Ok(())
}

/// Adds a field, and returns its entry. Its name counts too, because generated code has it.
fn add_field(surface: &mut Surface, message: &str, words: &[&str]) -> anyhow::Result<String> {
    let [kind @ .., name, "=", number] = without_options(words) else {
        bail!("`{}` in {message} is not a field", joined(words));
    };
    let entry = format!("{message} field {name}");
    surface.offer_with(&entry, &format!("number {number}"));
    surface.offer_with(&entry, &format!("type {}", joined(kind)));
    Ok(entry)
}

fn add_enum(surface: &mut Surface, name: &str, block: &[Statement]) -> anyhow::Result<()> {
    surface.offer_with(name, "enum");
    for statement in block {
        match without_options(&statement.words()) {
            ["option" | "reserved", ..] => {}
            [value, "=", number] => {
                surface.offer_with(&format!("{name} value {value}"), &format!("number {number}"));
            }
            words => bail!("`{}` in {name} is not a value", joined(words)),
        }
    }
    Ok(())
}

/// Leaves out an ending such as `[deprecated = true]`.
fn without_options<'a>(words: &'a [&'a str]) -> &'a [&'a str] {
    words.split(|word| *word == "[").next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"
        syntax = "proto3";
        package p.v1;
        option go_package = "p/v1;v1";
        // A comment; with { signs.
        service Work { rpc Run(Task) returns (stream Task); }
        message Task {
          repeated string words = 1; /* another one */
          map<string, bytes> files = 2;
          oneof who { string user = 3; }
          enum State { OPEN = 0; DONE = 1; }
        }"#;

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
    fn file_is_resolved_to_its_fields() {
        let expected = "\
p.v1.Task: message
p.v1.Task field files: number 2, type map<string,bytes>
p.v1.Task field user: number 3, one of who, type string
p.v1.Task field words: number 1, type repeated string
p.v1.Task.State: enum
p.v1.Task.State value DONE: number 1
p.v1.Task.State value OPEN: number 0
p.v1.Work: service
p.v1.Work rpc Run: (Task)returns(stream Task)
";
        assert_eq!(surface_of(FILE).to_string(), expected);
    }

    #[test]
    fn additions_are_allowed() {
        for (before, after) in [
            ("words = 1;", "words = 1 [deprecated = true]; bool more = 4; reserved 9;"),
            ("DONE = 1;", "DONE = 1; LOST = 2;"),
            ("service Work {", "message More {} service Work { rpc Stop(More) returns (More);"),
        ] {
            assert_eq!(breaks(before, after), Vec::<String>::new());
        }
    }

    #[test]
    fn removals_and_changes_are_reported() {
        for (before, after, expected) in [
            ("repeated string words = 1;", "", "`p.v1.Task field words` is gone"),
            (
                "repeated string words = 1;",
                "// repeated string words = 1;",
                "`p.v1.Task field words` is gone",
            ),
            ("words = 1", "words = 4", "`p.v1.Task field words` no longer has `number 1`"),
            ("repeated string", "string", "`p.v1.Task field words` no longer has `type repeated string`"),
            ("oneof who { string user = 3; }", "string user = 3;", "no longer has `one of who`"),
            ("DONE = 1", "DONE = 2", "`p.v1.Task.State value DONE` no longer has `number 1`"),
            ("stream Task", "Task", "`p.v1.Work rpc Run` no longer has"),
            ("rpc Run", "rpc Go", "`p.v1.Work rpc Run` is gone"),
        ] {
            let found = breaks(before, after);
            assert!(found.len() == 1 && found[0].contains(expected), "{expected}: {found:?}");
        }
    }

    #[test]
    fn unknown_statement_is_an_error() {
        let error = add_file(&mut Surface::default(), "package p; extend Task {}").unwrap_err();
        assert_eq!(error.to_string(), "`extend Task` in p is not a field");
    }
}
