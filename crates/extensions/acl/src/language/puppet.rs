//! Reads `acl { 'title': … }`: the resource declarations of Puppet's language, with literal values only.

use super::{
    puppet_forms::is_metaparameter,
    tree::{Comment, DEPTH_LEVELS_MAX, Document, Fault, Node, Position, Resource, Value, quoted},
};

const CATALOG_HINT: &str = "For a whole manifest, give the catalog that `puppet catalog compile` makes of it";

pub(super) fn read(text: &str) -> Result<Document, Fault> {
    let start = Position { line: 1, column: 1 };
    let mut reader = Reader { rest: text, at: start, token_end: start, document: Document::default() };
    while reader.peek()?.is_some() {
        reader.resources()?;
        while reader.accept("->")? || reader.accept("~>")? {
            reader.document.loses_by_formatting = true;
            reader.peek()?;
            reader.resources()?;
        }
    }
    Ok(reader.document)
}

struct Reader<'a> {
    rest: &'a str,
    at: Position,
    /// The position after the last token, where a missing comma belongs.
    token_end: Position,
    document: Document,
}

const fn is_in_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.')
}

impl<'a> Reader<'a> {
    fn advance(&mut self, bytes: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at_checked(bytes).unwrap_or((self.rest, ""));
        self.at = taken.chars().fold(self.at, Position::after);
        self.rest = rest;
        taken
    }

    fn advance_while(&mut self, wanted: impl Fn(char) -> bool) -> &'a str {
        self.advance(self.rest.find(|c| !wanted(c)).unwrap_or(self.rest.len()))
    }

    /// Skips white space and comments, and returns the next character.
    fn peek(&mut self) -> Result<Option<char>, Fault> {
        loop {
            self.advance_while(char::is_whitespace);
            let at = self.at;
            if self.rest.starts_with('#') {
                self.advance(1);
                let text = self.advance_while(|c| c != '\n');
                self.comment(at, text)?;
            } else if let Some(inner) = self.rest.strip_prefix("/*") {
                let (inner, _) =
                    inner.split_once("*/").ok_or_else(|| Fault::new(at, "this comment has no `*/`"))?;
                self.advance(inner.len() + 4);
                let lines: Vec<_> = inner.trim().lines().map(|line| format!(" {}", line.trim())).collect();
                self.comment(at, &lines.join("\n"))?;
            } else {
                return Ok(self.rest.chars().next());
            }
        }
    }

    /// Keeps a comment. The dialect is stated in one, so that the file remains a manifest that Puppet can read.
    fn comment(&mut self, at: Position, text: &str) -> Result<(), Fault> {
        let Some(name) = text.trim_start().strip_prefix("dialect:") else {
            let comment = Comment { line: at.line, last_line: self.at.line, text: text.to_owned() };
            self.document.comments.push(comment);
            return Ok(());
        };
        if self.document.dialect.is_some() || !self.document.resources.is_empty() {
            return Err(Fault::new(at, "state the dialect once, before the first declaration"));
        }
        self.document.dialect =
            Some(Node { at, last_line: at.line, value: Value::Text(name.trim().to_owned()) });
        Ok(())
    }

    fn accept(&mut self, token: &str) -> Result<bool, Fault> {
        self.peek()?;
        let is_next = self.rest.starts_with(token);
        if is_next {
            self.advance(token.len());
            self.token_end = self.at;
        }
        Ok(is_next)
    }

    fn expect(&mut self, token: &str, purpose: &str) -> Result<(), Fault> {
        if self.accept(token)? { Ok(()) } else { Err(self.unexpected(&format!("`{token}` {purpose}"))) }
    }

    fn unexpected(&self, expected: &str) -> Fault {
        let word = self.rest.split(|c| !is_in_word(c)).next().unwrap_or_default();
        let found = match self.rest.chars().next() {
            None => "the end of the file".to_owned(),
            Some('$') => format!("a variable: only literal values can be used. {CATALOG_HINT}"),
            Some(quote @ ('‘' | '’' | '“' | '”' | '„')) => {
                format!("the typographic quote {quote}: use '")
            }
            Some(_) if !word.is_empty() => quoted(word),
            Some(other) if other.is_ascii() => quoted(&other.to_string()),
            Some(other) => format!("the character U+{:04X}, which needs quotes around it", u32::from(other)),
        };
        Fault::new(self.at, format!("expected {expected}, found {found}"))
    }

    /// Reads one `acl { … }`. It may hold several declarations, separated by `;`.
    fn resources(&mut self) -> Result<(), Fault> {
        let mut at = self.at;
        match self.advance_while(is_in_word) {
            "acl" => {}
            "" => return Err(self.unexpected("`acl {`")),
            other => {
                let cause = format!(
                    "expected `acl {{`, found {}: only `acl` resources can be read. {CATALOG_HINT}",
                    quoted(other)
                );
                return Err(Fault::new(at, cause));
            }
        }
        if self.peek()? == Some(':') {
            return Err(Fault::new(self.at, "this looks like YAML: the file's name must end with `.yaml`"));
        }
        self.expect("{", "after `acl`")?;
        loop {
            let title = self.value(0)?;
            self.expect(":", "after the title")?;
            let members = self.items(&['}', ';'], |reader| reader.member(0))?;
            let has_more = self.accept(";")? && self.peek()? != Some('}');
            if !has_more {
                self.expect("}", "at the end of the declaration")?;
            }
            let parameters = Node { at, last_line: self.token_end.line, value: Value::Map(members) };
            self.document.resources.push(Resource { at, title, parameters });
            if !has_more {
                return Ok(());
            }
            at = self.at;
        }
    }

    /// Reads items that are separated by commas, up to one of the `ends`.
    fn items<T>(
        &mut self,
        ends: &[char],
        item: impl Fn(&mut Self) -> Result<T, Fault>,
    ) -> Result<Vec<T>, Fault> {
        let mut items = Vec::new();
        let mut has_comma = true;
        loop {
            match self.peek()? {
                Some(next) if ends.contains(&next) => return Ok(items),
                Some(next) if has_comma && !matches!(next, '}' | ']') => items.push(item(self)?),
                Some(next) if is_in_word(next) || matches!(next, '\'' | '"' | '{' | '[') => {
                    return Err(Fault::new(self.token_end, "a comma is missing here"));
                }
                _ => return Err(self.unexpected(&format!("`,` or `{}`", ends.first().unwrap_or(&'}')))),
            }
            has_comma = self.accept(",")?;
        }
    }

    fn member(&mut self, depth: usize) -> Result<(Node, Node), Fault> {
        let name = self.value(depth)?;
        self.expect("=>", "after the name")?;
        if depth == 0 && is_metaparameter(&name) {
            self.skip_references(depth)?;
            let skipped = Node { at: name.at, last_line: self.at.line, value: Value::List(Vec::new()) };
            return Ok((name, skipped));
        }
        Ok((name, self.value(depth)?))
    }

    /// Skips one value such as `[File["${root}/a"], Web::Site[$name]]`. It is parsed, so that it can't swallow the next
    /// parameter if a comma is missing.
    fn skip_references(&mut self, depth: usize) -> Result<(), Fault> {
        let next = self.peek()?;
        if depth > DEPTH_LEVELS_MAX {
            return Err(Fault::too_deep(self.at));
        }
        if let Some(quote @ ('\'' | '"')) = next {
            self.skip_text(quote)?;
        } else if self.advance_while(|c| is_in_word(c) || matches!(c, '$' | ':')).is_empty()
            && next != Some('[')
        {
            return Err(self.unexpected("a value"));
        }
        self.token_end = self.at;
        while self.accept("[")? {
            self.items(&[']'], |reader| reader.skip_references(depth + 1))?;
            self.expect("]", "at the end of the list")?;
        }
        Ok(())
    }

    fn skip_text(&mut self, quote: char) -> Result<(), Fault> {
        let mut characters = self.rest.char_indices().skip(1).take_while(|(_, c)| *c != '\n');
        while let Some((position, character)) = characters.next() {
            if character == '\\' {
                characters.next();
            } else if character == quote {
                self.advance(position + 1);
                return Ok(());
            }
        }
        Err(Fault::new(self.at, "this text does not end on its line"))
    }

    fn value(&mut self, depth: usize) -> Result<Node, Fault> {
        let next = self.peek()?;
        let at = self.at;
        if depth > DEPTH_LEVELS_MAX {
            return Err(Fault::too_deep(at));
        }
        let value = match next {
            Some(quote @ ('\'' | '"')) => Value::Text(self.text(quote)?),
            Some('[') => {
                self.advance(1);
                let items = self.items(&[']'], |reader| reader.value(depth + 1))?;
                self.advance(1);
                Value::List(items)
            }
            Some('{') => {
                self.advance(1);
                let members = self.items(&['}'], |reader| reader.member(depth + 1))?;
                self.advance(1);
                Value::Map(members)
            }
            Some(first) if is_in_word(first) => match self.advance_while(is_in_word) {
                "undef" => {
                    return Err(Fault::new(at, "`undef` is not a value here: leave the parameter out"));
                }
                word => Value::Text(word.to_owned()),
            },
            _ => return Err(self.unexpected("a value")),
        };
        self.token_end = self.at;
        Ok(Node { at, last_line: self.at.line, value })
    }

    /// Reads a quoted text. As in Puppet, a backslash stays unless it escapes the quote or another backslash.
    fn text(&mut self, quote: char) -> Result<String, Fault> {
        let start = self.at;
        self.advance(1);
        let mut text = String::new();
        loop {
            text.push_str(self.advance_while(|c| c != quote && !matches!(c, '\\' | '\n' | '$')));
            let mut next = self.rest.chars();
            let (character, bytes) = match (next.next(), next.next()) {
                (Some('\\'), Some(escaped)) if escaped == quote || escaped == '\\' => (escaped, 2),
                (Some('\\'), Some('$')) if quote == '"' => ('$', 2),
                (Some('\\'), Some(letter @ ('n' | 'r' | 's' | 't' | 'u' | '\''))) if quote == '"' => {
                    let cause = format!("`\\{letter}` is an escape in double quotes: use single quotes");
                    return Err(Fault::new(self.at, cause));
                }
                (Some('$'), Some(name))
                    if quote == '"' && (name.is_alphanumeric() || "{_:".contains(name)) =>
                {
                    let cause =
                        format!("variables can't be used: write `$` in single quotes. {CATALOG_HINT}");
                    return Err(Fault::new(self.at, cause));
                }
                (Some(literal @ ('\\' | '$')), _) => (literal, 1),
                (Some('\n') | None, _) => {
                    let cause = "this text does not end on its line; a backslash at its end must be doubled";
                    return Err(Fault::new(start, cause));
                }
                (Some(_), _) => {
                    self.advance(1);
                    return Ok(text);
                }
            };
            text.push(character);
            self.advance(bytes);
        }
    }
}
