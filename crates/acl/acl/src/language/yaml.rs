//! Reads YAML. Every scalar is a text, so `no` and `007` remain names. Aliases and tags are refused: a reviewer should
//! see each permission where it applies.

use super::tree::{Comment, DEPTH_LEVELS_MAX, Document, Fault, Node, Position, Resource, Value, quoted};
use saphyr_parser::{Event, Marker, Parser, ScalarStyle, StrInput};
use std::collections::BTreeSet;

pub(super) fn read(text: &str) -> Result<Document, Fault> {
    let start = Position { line: 1, column: 1 };
    let mut reader = Reader { parser: Parser::new_from_str(text), at: start, quotes: BTreeSet::new() };
    let mut root = None;
    loop {
        match reader.next()? {
            Event::StreamEnd => break,
            Event::DocumentStart(_) if root.is_some() => {
                return Err(Fault::new(reader.at, "a file holds one YAML document: remove this `---`"));
            }
            Event::StreamStart | Event::DocumentStart(_) | Event::DocumentEnd => {}
            event => root = Some(reader.node(event, 0)?),
        }
    }
    let mut document = Document { comments: comments(text, &reader.quotes), ..Document::default() };
    if let Some(comment) =
        document.comments.iter().find(|comment| comment.text.trim().starts_with("dialect:"))
    {
        let at = Position { line: comment.line, ..start };
        return Err(Fault::new(at, "in YAML the dialect is a key: remove the `#` before it"));
    }
    let mut has_acl = false;
    for (key, value) in
        root.map_or(Ok(Vec::new()), |root| members(root, "`acl:` with the titles below it"))?
    {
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

struct Reader<'a> {
    parser: Parser<'a, StrInput<'a>>,
    /// Where the last event begins.
    at: Position,
    /// Where the quoted scalars begin.
    quotes: BTreeSet<Position>,
}

fn position(marker: &Marker) -> Position {
    Position { line: marker.line(), column: marker.col() + 1 }
}

impl<'a> Reader<'a> {
    fn next(&mut self) -> Result<Event<'a>, Fault> {
        match self.parser.next_event() {
            Some(Ok((event, span))) => {
                self.at = position(&span.start);
                Ok(event)
            }
            Some(Err(error)) => {
                Err(Fault::new(position(error.marker()), format!("invalid YAML: {}", error.info())))
            }
            None => Ok(Event::StreamEnd),
        }
    }

    fn node(&mut self, event: Event<'a>, depth: usize) -> Result<Node, Fault> {
        let at = self.at;
        if depth > DEPTH_LEVELS_MAX {
            return Err(Fault::too_deep(at));
        }
        match event {
            Event::Scalar(text, ScalarStyle::Plain, 0, None)
                if ["~", "null", "Null", "NULL"].contains(&&*text) =>
            {
                Err(Fault::new(at, "a value is missing here"))
            }
            Event::Scalar(_, ScalarStyle::Literal | ScalarStyle::Folded, ..) => {
                Err(Fault::new(at, "write this text on one line, without `|` or `>`"))
            }
            Event::Scalar(text, style, 0, None) => {
                if style != ScalarStyle::Plain {
                    self.quotes.insert(at);
                }
                Ok(Node { at, last_line: at.line, value: Value::Text(text.into_owned()) })
            }
            Event::SequenceStart(0, None) => {
                let items = self.children(depth)?;
                let last_line = items.last().map_or(at.line, |last| last.last_line);
                Ok(Node { at, last_line, value: Value::List(items) })
            }
            Event::MappingStart(0, None) => {
                let mut children = self.children(depth)?.into_iter();
                let members: Vec<_> = std::iter::from_fn(|| children.next().zip(children.next())).collect();
                let last_line = members.last().map_or(at.line, |(_, last)| last.last_line);
                Ok(Node { at, last_line, value: Value::Map(members) })
            }
            _ => Err(Fault::new(at, "anchors, aliases and tags can't be used: write the value out")),
        }
    }

    fn children(&mut self, depth: usize) -> Result<Vec<Node>, Fault> {
        let mut children = Vec::new();
        loop {
            match self.next()? {
                Event::SequenceEnd | Event::MappingEnd => return Ok(children),
                event => children.push(self.node(event, depth + 1)?),
            }
        }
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
