//! Builds the tree of each document from the parser's events, and stops as soon as a limit is passed.

use crate::{Error, Member, Node, Position, Style, Value, error::shown};
use granit_parser::{ErrorKind, Event, Marker, Parser, ScalarStyle, StrInput, Tag};
use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

/// The longest text. Most kinds of file have a lower limit of their own.
pub const TEXT_BYTES_MAX: usize = 32 * 1024 * 1024;
/// The deepest nesting of lists and maps, with the aliases written out.
pub const DEPTH_LEVELS_MAX: usize = 16;
/// How much all aliases of a text may add when they are written out.
pub const ALIASED_BYTES_MAX: usize = 8 * 1024 * 1024;
/// What each value counts towards that limit besides its text, so that empty values have a cost too.
const NODE_BYTES: usize = 16;
/// The name of the member that adds the members of other maps.
const MERGE: &str = "<<";
/// How many comments of a text may lack the space before their `#`. The text is parsed again for each of them.
const CRAMPED_COMMENTS_MAX: usize = 20;

/// Returns the documents of a text, without those that have no content.
///
/// # Errors
/// If the text is no YAML, or passes a limit.
pub fn documents(text: &str) -> Result<Vec<Node>, Error> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(serde::de::Error::custom(format!("the file has more than {TEXT_BYTES_MAX} bytes")));
    }
    let mut text = Cow::Borrowed(text.trim_start_matches('\u{feff}'));
    refuse_nul(&text)?;
    let mut spaces_added = 0;
    loop {
        let mut builder = Builder::new(&text);
        let documents = builder.documents();
        // The standard forbids `[a]# b`, but most programs take it.
        let cramped = builder.cramped_comment.filter(|_| spaces_added < CRAMPED_COMMENTS_MAX);
        let Some((start, _)) = cramped.and_then(|index| text.char_indices().nth(index)) else {
            return documents;
        };
        drop(builder);
        text.to_mut().insert(start, ' ');
        spaces_added += 1;
    }
}

/// The parser would take this character for the end of the text, and silently skip the rest.
fn refuse_nul(text: &str) -> Result<(), Error> {
    let Some((before, _)) = text.split_once('\0') else { return Ok(()) };
    let line = before.matches('\n').count() + 1;
    let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
    let cause = "save the file as UTF-8: like UTF-16 without a byte order mark, it has a NUL character";
    Err(Error::at(Position { line, column }, cause))
}

struct Builder<'a> {
    parser: Parser<'a, StrInput<'a>>,
    /// Where the last event begins.
    at: Position,
    anchors: BTreeMap<usize, Anchor>,
    /// The size of all values so far, with the aliases written out.
    bytes: usize,
    /// The part of `bytes` that aliases have added.
    aliased_bytes: usize,
    /// The index of the character at which the parser has stopped, if that is a `#` without a space before it.
    cramped_comment: Option<usize>,
}

struct Anchor {
    node: Node,
    bytes: usize,
    levels: usize,
}

impl<'a> Builder<'a> {
    fn new(text: &'a str) -> Self {
        Self {
            parser: Parser::new_from_str(text),
            at: Position::START,
            anchors: BTreeMap::new(),
            bytes: 0,
            aliased_bytes: 0,
            cramped_comment: None,
        }
    }

    fn documents(&mut self) -> Result<Vec<Node>, Error> {
        let mut documents = Vec::new();
        while let Some(event) = self.next()? {
            if event.is_node() {
                documents.extend(Some(self.node(event, 0)?).filter(|root| !root.lacks_value()));
            }
        }
        Ok(documents)
    }

    fn next(&mut self) -> Result<Option<Event<'a>>, Error> {
        match self.parser.next_event().transpose() {
            Ok(None) => Ok(None),
            Ok(Some((event, span))) => {
                self.at = position(&span.start);
                Ok(Some(event))
            }
            Err(error) => {
                let is_cramped = matches!(error.kind(), ErrorKind::CommentNotSeparated);
                self.cramped_comment = is_cramped.then(|| error.marker().index());
                let cause = match error.kind() {
                    // The parser looks ahead, and so can pass a limit of its own first.
                    ErrorKind::RecursionLimitExceeded => too_deep(),
                    _ => format!("invalid YAML: {}", error.info()),
                };
                Err(Error::at(position(error.marker()), cause))
            }
        }
    }

    /// `depth` is the number of lists and maps around the value.
    fn node(&mut self, event: Event<'a>, depth: usize) -> Result<Node, Error> {
        let at = self.at;
        let bytes_before = self.bytes;
        self.bytes += NODE_BYTES;
        let (value, anchor) = match event {
            Event::Alias { anchor_id, .. } => return self.alias(anchor_id, depth),
            Event::Scalar { value: text, style, anchor_id: anchor, tag, .. } => {
                self.bytes += text.len();
                self.require_known_tag(tag.as_deref())?;
                (scalar(&text, style, tag.as_deref()), anchor)
            }
            Event::SequenceStart { anchor_id: anchor, tag, .. } => {
                self.require_known_tag(tag.as_deref())?;
                (Value::List(self.children(depth)?), anchor)
            }
            Event::MappingStart { anchor_id: anchor, tag, .. } => {
                self.require_known_tag(tag.as_deref())?;
                (Value::Map(members(self.children(depth)?)?), anchor)
            }
            _ => return Err(Error::at(at, "invalid YAML: a value was expected")),
        };
        let node = Node { at, is_shared: anchor != 0, value };
        if node.is_shared {
            let bytes = self.bytes - bytes_before;
            self.anchors.insert(anchor, Anchor { node: node.clone(), bytes, levels: levels_of(&node) });
        }
        Ok(node)
    }

    fn children(&mut self, depth: usize) -> Result<Vec<Node>, Error> {
        self.require_shallow(depth + 1)?;
        let mut children = Vec::new();
        loop {
            match self.next()? {
                None | Some(Event::SequenceEnd { .. } | Event::MappingEnd { .. }) => return Ok(children),
                Some(event) => children.push(self.node(event, depth + 1)?),
            }
        }
    }

    fn alias(&mut self, anchor: usize, depth: usize) -> Result<Node, Error> {
        let Some(Anchor { node, bytes, levels }) = self.anchors.get(&anchor) else {
            return Err(Error::at(self.at, "an alias can't stand inside the value of its own anchor"));
        };
        self.require_shallow(depth + levels)?;
        self.bytes += bytes;
        self.aliased_bytes += bytes;
        if self.aliased_bytes > ALIASED_BYTES_MAX {
            let cause =
                format!("the file grows by more than {ALIASED_BYTES_MAX} bytes with its aliases written out");
            return Err(Error::at(self.at, cause));
        }
        Ok(node.clone())
    }

    fn require_shallow(&self, levels: usize) -> Result<(), Error> {
        if levels > DEPTH_LEVELS_MAX {
            return Err(Error::at(self.at, too_deep()));
        }
        Ok(())
    }

    /// The tags of other programs, such as `!include`, ask for something that Charter would not do.
    fn require_known_tag(&self, tag: Option<&Tag>) -> Result<(), Error> {
        match tag.filter(|tag| !tag.is_yaml_core_schema()) {
            Some(tag) => {
                let cause = format!(
                    "write the value out: Charter does not know the tag `{}`",
                    shown(&tag.original())
                );
                Err(Error::at(self.at, cause))
            }
            None => Ok(()),
        }
    }
}

fn too_deep() -> String {
    format!("lists and maps are nested more than {DEPTH_LEVELS_MAX} levels deep")
}

fn position(marker: &Marker) -> Position {
    Position { line: marker.line(), column: marker.col() + 1 }
}

fn scalar(text: &str, style: ScalarStyle, tag: Option<&Tag>) -> Value {
    let style = match style {
        ScalarStyle::Plain { .. } if tag.is_some_and(|tag| tag.suffix() == "str") => Style::Tagged,
        // The parser writes `~` where the text has nothing.
        ScalarStyle::Plain { implicit: true, .. } => return Value::Text(String::new(), Style::Plain),
        ScalarStyle::Plain { .. } => Style::Plain,
        ScalarStyle::Literal { .. } | ScalarStyle::Folded { .. } => Style::Block,
        _ => Style::Quoted,
    };
    let text = if style == Style::Block { text.trim_end() } else { text };
    Value::Text(text.to_owned(), style)
}

fn levels_of(node: &Node) -> usize {
    match &node.value {
        Value::Text(..) => 0,
        Value::List(items) => 1 + items.iter().map(levels_of).max().unwrap_or(0),
        Value::Map(members) => {
            let children = members.iter().flat_map(|member| [&member.name, &member.value]);
            1 + children.map(levels_of).max().unwrap_or(0)
        }
    }
}

/// Pairs names with values, and adds the members of the maps under `<<`, as far as their names are still free.
fn members(children: Vec<Node>) -> Result<Vec<Member>, Error> {
    let mut members = Vec::with_capacity(children.len() / 2);
    let mut merged = Vec::new();
    let mut children = children.into_iter();
    while let Some((name, mut value)) = children.next().zip(children.next()) {
        // The parser places a missing value at the next thing that is written, which may be many lines below.
        if value.as_plain() == Some("") {
            value.at = name.at;
        }
        match value.value {
            Value::List(maps) if name.as_plain() == Some(MERGE) => merged.extend(maps),
            _ if name.as_plain() == Some(MERGE) => merged.push(value),
            _ => members.push(Member { name, value }),
        }
    }
    if !merged.is_empty() {
        merge(&mut members, merged)?;
    }
    Ok(members)
}

fn merge(members: &mut Vec<Member>, maps: Vec<Node>) -> Result<(), Error> {
    let name_of = |member: &Member| member.name.as_text().map(str::to_owned);
    let mut taken: BTreeSet<_> = members.iter().map(name_of).collect();
    for map in maps {
        let Value::Map(mut added) = map.value else {
            return Err(Error::at(map.at, "`<<` needs a map, or a list of maps"));
        };
        added.retain(|member| !taken.contains(&name_of(member)));
        for mut member in added {
            taken.insert(name_of(&member));
            member.name.is_shared = true;
            members.push(member);
        }
    }
    Ok(())
}
