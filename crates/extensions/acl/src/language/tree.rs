//! The syntax tree that both notations share.

/// The deepest nesting of lists and maps. A valid file needs six levels.
pub(super) const DEPTH_LEVELS_MAX: usize = 16;

/// A line and a column, counted in characters from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    pub(super) line: usize,
    pub(super) column: usize,
}

impl Position {
    /// Returns the position after a character at this one.
    pub(super) const fn after(self, character: char) -> Self {
        match character {
            '\n' => Self { line: self.line + 1, column: 1 },
            _ => Self { line: self.line, column: self.column + 1 },
        }
    }
}

/// Something wrong in a file.
#[derive(Debug)]
pub(super) struct Fault {
    pub(super) at: Position,
    pub(super) cause: String,
}

impl Fault {
    pub(super) fn new(at: Position, cause: impl Into<String>) -> Self {
        Self { at, cause: cause.into() }
    }

    pub(super) fn too_deep(at: Position) -> Self {
        Self::new(at, format!("lists and maps are nested more than {DEPTH_LEVELS_MAX} levels deep"))
    }
}

#[derive(Debug, Clone)]
pub(super) struct Node {
    pub(super) at: Position,
    pub(super) last_line: usize,
    pub(super) value: Value,
}

impl Node {
    pub(super) fn as_text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text) => Some(text),
            Value::List(_) | Value::Map(_) => None,
        }
    }
}

#[derive(Debug, Clone)]
pub(super) enum Value {
    /// A word or a quoted text.
    Text(String),
    List(Vec<Node>),
    Map(Vec<(Node, Node)>),
}

/// A title with its parameters.
#[derive(Debug)]
pub(super) struct Resource {
    /// Where the declaration begins.
    pub(super) at: Position,
    pub(super) title: Node,
    pub(super) parameters: Node,
}

#[derive(Debug)]
pub(super) struct Comment {
    pub(super) line: usize,
    pub(super) last_line: usize,
    /// The text of each line after `#`.
    pub(super) text: String,
}

#[derive(Debug, Default)]
pub(super) struct Document {
    pub(super) dialect: Option<Node>,
    pub(super) resources: Vec<Resource>,
    pub(super) comments: Vec<Comment>,
    /// Whether the canonical form would lose something: what only Puppet reads, or an anchor or a folded text of YAML.
    pub(super) loses_by_formatting: bool,
}

/// Quotes a user's text for a message: short, and without characters that a terminal would act on.
pub(super) fn quoted(text: &str) -> String {
    const CHARS_MAX: usize = 60;
    let escape = |c: char| if c.is_control() { c.escape_default().collect() } else { String::from(c) };
    let shown: String = text.chars().take(CHARS_MAX).map(escape).collect();
    format!("`{shown}{}`", if text.chars().nth(CHARS_MAX).is_some() { "…" } else { "" })
}
