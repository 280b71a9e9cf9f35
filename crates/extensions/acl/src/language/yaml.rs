//! Reads access files in YAML. Every scalar is a text, so `no` and `007` remain names.

use super::tree::{Comment, Document, Fault, Node, Position, Resource, Value, quoted};
use charter_yaml::{self as yaml, Style};
use std::collections::BTreeSet;

pub(super) fn read(text: &str) -> Result<Document, Fault> {
    let start = Position { line: 1, column: 1 };
    let written = yaml::document(text)
        .map_err(|error| Fault::new(error.position.map_or(start, position), error.cause))?;
    let mut reader = Reader::default();
    let root = reader.node(written)?;
    let mut document = Document {
        comments: comments(text, &reader.quotes),
        loses_by_formatting: reader.loses_by_formatting,
        ..Document::default()
    };
    if let Some(comment) =
        document.comments.iter().find(|comment| comment.text.trim().starts_with("dialect:"))
    {
        let at = Position { line: comment.line, ..start };
        return Err(Fault::new(at, "in YAML the dialect is a key: remove the `#` before it"));
    }
    let mut has_acl = false;
    for (key, value) in members(root, "`acl:` with the titles below it")? {
        match &key.value {
            Value::Text(name) if name == "dialect" && document.dialect.is_none() => {
                document.dialect = Some(value)
            }
            Value::Text(name) if name == "acl" && !has_acl => {
                has_acl = true;
                let titles = members(value, "titles, each with its parameters")?.into_iter();
                document.resources =
                    titles.map(|(title, parameters)| Resource { at: title.at, title, parameters }).collect();
            }
            Value::Text(name) => {
                let cause = format!("expected `acl` or `dialect`, each once, found {}", quoted(name));
                return Err(Fault::new(key.at, cause));
            }
            Value::List(_) | Value::Map(_) => return Err(Fault::new(key.at, "expected `acl` or `dialect`")),
        }
    }
    Ok(document)
}

fn members(node: Node, expected: &str) -> Result<Vec<(Node, Node)>, Fault> {
    match node.value {
        Value::Map(members) => Ok(members),
        _ => Err(Fault::new(node.at, format!("expected {expected}"))),
    }
}

#[derive(Default)]
struct Reader {
    /// Where the quoted scalars begin.
    quotes: BTreeSet<Position>,
    loses_by_formatting: bool,
}

const fn position(at: yaml::Position) -> Position {
    Position { line: at.line, column: at.column }
}

impl Reader {
    fn node(&mut self, written: yaml::Node) -> Result<Node, Fault> {
        let at = position(written.at);
        if written.lacks_value() {
            return Err(Fault::new(at, "a value is missing here"));
        }
        self.loses_by_formatting |= written.is_shared;
        let value = match written.value {
            yaml::Value::Text(text, style) => {
                if style == Style::Quoted {
                    self.quotes.insert(at);
                }
                self.loses_by_formatting |= style == Style::Block;
                Value::Text(text)
            }
            yaml::Value::List(items) => {
                Value::List(items.into_iter().map(|item| self.node(item)).collect::<Result<_, _>>()?)
            }
            yaml::Value::Map(members) => {
                let pair = |member: yaml::Member| Ok((self.node(member.name)?, self.node(member.value)?));
                Value::Map(members.into_iter().map(pair).collect::<Result<_, _>>()?)
            }
        };
        let last = match &value {
            Value::Text(_) => None,
            Value::List(items) => items.last(),
            Value::Map(members) => members.last().map(|(_, last)| last),
        };
        Ok(Node { at, last_line: last.map_or(at.line, |last| last.last_line.max(at.line)), value })
    }
}

/// Finds the comments, which the parser skips: `#` after white space, outside the scalars that begin at `quotes`.
fn comments(text: &str, quotes: &BTreeSet<Position>) -> Vec<Comment> {
    let mut found = Vec::new();
    let mut open_quote = None;
    for (line, text) in (1..).zip(text.lines()) {
        let mut characters = (1..).zip(text.chars()).peekable();
        let mut previous = ' ';
        while let Some((column, character)) = characters.next() {
            match (open_quote, character) {
                (None, '#') if matches!(previous, ' ' | '\t') => {
                    let text: String = characters.by_ref().map(|(_, c)| c).collect();
                    found.push(Comment { line, last_line: line, text: text.trim_end().to_owned() });
                }
                (None, _) if quotes.contains(&Position { line, column }) => open_quote = Some(character),
                (Some('"'), '\\') => drop(characters.next()),
                (Some('\''), '\'') if characters.next_if(|(_, next)| *next == '\'').is_some() => {}
                (Some(quote), _) if quote == character => open_quote = None,
                _ => {}
            }
            previous = character;
        }
    }
    found
}
