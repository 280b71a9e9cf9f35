//! A document as a tree, in which each alias is replaced by what it stands for.

/// A line and a column, counted in characters from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    pub line: usize,
    pub column: usize,
}

impl Position {
    pub const START: Self = Self { line: 1, column: 1 };
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// Where the value begins. For an alias, this is where its anchor's value begins.
    pub at: Position,
    /// Whether the text has an anchor or an alias here.
    pub is_shared: bool,
    pub value: Value,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    /// Any scalar. The wanted type decides whether `007` or `no` is more than a text.
    Text(String, Style),
    List(Vec<Node>),
    /// The members in their order, followed by those that `<<` adds. A name may be repeated.
    Map(Vec<Member>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub name: Node,
    pub value: Node,
}

/// How a scalar is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Style {
    Plain,
    Quoted,
    /// After `|` or `>`. The line breaks at the end of such a text are removed.
    Block,
    /// Without quotes, after the tag `!!str`.
    Tagged,
}

impl Node {
    pub(crate) const fn new(at: Position, value: Value) -> Self {
        Self { at, is_shared: false, value }
    }

    pub fn as_text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text, _) => Some(text),
            Value::List(_) | Value::Map(_) => None,
        }
    }

    pub(crate) fn as_plain(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text, Style::Plain) => Some(text),
            _ => None,
        }
    }

    /// Whether nothing is written here, or one of the words for nothing.
    pub fn lacks_value(&self) -> bool {
        matches!(self.as_plain(), Some("" | "~" | "null" | "Null" | "NULL"))
    }

    /// Returns the value of a map's member.
    pub fn member(&self, name: &str) -> Option<&Self> {
        let Value::Map(members) = &self.value else { return None };
        members.iter().find(|member| member.name.as_text() == Some(name)).map(|member| &member.value)
    }

    /// Returns an item of a list.
    pub fn item(&self, index: usize) -> Option<&Self> {
        let Value::List(items) = &self.value else { return None };
        items.get(index)
    }
}
