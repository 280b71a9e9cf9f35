//! Parses filters (RFC 7644, 3.4.2.2) into a small tree. Owns the grammar and its limits. Must not know which values a
//! resource has: that is in `filter_eval`.
//!
//! The length, the number of comparisons and the nesting depth are limited. An unknown attribute is an error and never
//! ignored: a filter with a condition left out would match more resources than the client requested.

use crate::error::{ErrorType, bad_request};
use charter_events::{Timestamp, unicode::comparable};
use charter_http_core::problem::Problem;

/// The longest filter, in bytes.
pub(crate) const FILTER_BYTES_MAX: usize = 4_096;
/// The most comparisons in one filter.
const TERMS_MAX: usize = 32;
/// The deepest nesting of parentheses.
const DEPTH_LEVELS_MAX: usize = 16;

/// The type of resource that a filter applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResourceType {
    User,
    Group,
}

/// An attribute that can be filtered and sorted by.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    Id,
    ExternalId,
    UserName,
    DisplayName,
    Active,
    Email,
    EmailType,
    EmailPrimary,
    Groups,
    GroupsDisplay,
    Members,
    MembersType,
    ResourceType,
    Created,
}

/// A multi-valued attribute with sub-attributes. In `emails[…]`, one element has to match the whole filter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListAttribute {
    Emails,
    Groups,
    Members,
}

/// The type of a field's values, and how text is compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ValueType {
    /// Text that is compared exactly.
    CaseExact,
    /// Text that is compared ignoring case.
    CaseInsensitive,
    Bool,
    Time,
}

impl Field {
    pub(crate) const fn value_type(self) -> ValueType {
        match self {
            Self::Id | Self::ExternalId | Self::Groups | Self::Members => ValueType::CaseExact,
            Self::UserName
            | Self::DisplayName
            | Self::Email
            | Self::EmailType
            | Self::GroupsDisplay
            | Self::MembersType
            | Self::ResourceType => ValueType::CaseInsensitive,
            Self::Active | Self::EmailPrimary => ValueType::Bool,
            Self::Created => ValueType::Time,
        }
    }

    /// Returns whether the value is part of the encrypted profile, so that profiles must be decrypted to evaluate it.
    pub(crate) const fn is_encrypted(self) -> bool {
        matches!(
            self,
            Self::UserName
                | Self::DisplayName
                | Self::ExternalId
                | Self::Email
                | Self::EmailType
                | Self::EmailPrimary
        )
    }

    /// Returns the field of an attribute path, ignoring case. The path may begin with the schema of the resource.
    pub(crate) fn from_path(kind: ResourceType, path: &str) -> Option<Self> {
        let path = path.to_ascii_lowercase();
        let path = match path.strip_prefix(kind.schema_lowercase()) {
            Some(rest) => rest.strip_prefix(':')?,
            None => &path,
        };
        let both = match path {
            "id" => Some(Self::Id),
            "externalid" => Some(Self::ExternalId),
            "displayname" => Some(Self::DisplayName),
            "meta.resourcetype" => Some(Self::ResourceType),
            _ => None,
        };
        both.or(match (kind, path) {
            (ResourceType::User, "username") => Some(Self::UserName),
            (ResourceType::User, "active") => Some(Self::Active),
            (ResourceType::User, "emails" | "emails.value") => Some(Self::Email),
            (ResourceType::User, "emails.type") => Some(Self::EmailType),
            (ResourceType::User, "emails.primary") => Some(Self::EmailPrimary),
            (ResourceType::User, "groups" | "groups.value") => Some(Self::Groups),
            (ResourceType::User, "groups.display") => Some(Self::GroupsDisplay),
            (ResourceType::User, "meta.created") => Some(Self::Created),
            (ResourceType::Group, "members" | "members.value") => Some(Self::Members),
            (ResourceType::Group, "members.type") => Some(Self::MembersType),
            _ => None,
        })
    }
}

impl ResourceType {
    pub(crate) const fn schema_lowercase(self) -> &'static str {
        match self {
            Self::User => "urn:ietf:params:scim:schemas:core:2.0:user",
            Self::Group => "urn:ietf:params:scim:schemas:core:2.0:group",
        }
    }
}

impl ListAttribute {
    fn from_path(kind: ResourceType, path: &str) -> Option<(Self, &'static str)> {
        match Field::from_path(kind, path)? {
            Field::Email => Some((Self::Emails, "emails")),
            Field::Groups => Some((Self::Groups, "groups")),
            Field::Members => Some((Self::Members, "members")),
            _ => None,
        }
    }
}

/// A comparison operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CompareOp {
    Eq,
    Ne,
    Co,
    Sw,
    Ew,
    Gt,
    Ge,
    Lt,
    Le,
}

/// The value that an attribute is compared with. Text is in lower case if the field ignores case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Literal {
    Text(String),
    Bool(bool),
    Time(Timestamp),
    Null,
}

/// A parsed filter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Filter {
    And(Box<Filter>, Box<Filter>),
    Or(Box<Filter>, Box<Filter>),
    Not(Box<Filter>),
    Present(Field),
    Compare(Field, CompareOp, Literal),
    /// One element of the attribute matches the whole inner filter.
    Has(ListAttribute, Box<Filter>),
}

impl Filter {
    /// Whether the filter looks at this field.
    pub(crate) fn mentions(&self, wanted: Field) -> bool {
        match self {
            Self::And(one, other) | Self::Or(one, other) => one.mentions(wanted) || other.mentions(wanted),
            Self::Not(inner) | Self::Has(_, inner) => inner.mentions(wanted),
            Self::Present(field) | Self::Compare(field, ..) => *field == wanted,
        }
    }

    /// Parses a filter for one type of resource.
    ///
    /// # Errors
    /// `invalidFilter`, with the position of the error.
    pub fn parse(kind: ResourceType, text: &str) -> Result<Self, Problem> {
        let mut parser = Parser::new(kind, text)?;
        let filter = parser.or(0)?;
        parser.end()?;
        Ok(filter)
    }

    /// Returns the unique value that every match must have, if the filter requires one. Such a resource is looked up
    /// directly, without a search.
    pub(crate) fn unique_key(&self) -> Option<(Field, &str)> {
        match self {
            Self::Compare(
                field @ (Field::Id | Field::UserName | Field::ExternalId),
                CompareOp::Eq,
                Literal::Text(text),
            ) => Some((*field, text)),
            Self::And(one, other) => one.unique_key().or_else(|| other.unique_key()),
            _ => None,
        }
    }

    /// Returns the id, if the filter selects one member of a group by its id.
    pub(crate) fn single_member(&self) -> Option<&str> {
        match self {
            Self::Compare(Field::Members, CompareOp::Eq, Literal::Text(id)) => Some(id.trim()),
            _ => None,
        }
    }

    /// Returns whether profiles must be decrypted to evaluate the filter.
    pub(crate) fn needs_profiles(&self) -> bool {
        match self {
            Self::And(one, other) | Self::Or(one, other) => one.needs_profiles() || other.needs_profiles(),
            Self::Not(of) => of.needs_profiles(),
            Self::Present(field) | Self::Compare(field, ..) => field.is_encrypted(),
            Self::Has(elements, _) => *elements == ListAttribute::Emails,
        }
    }
}

/// Parses filters, and the paths of patch operations, which may contain a filter.
pub(crate) struct Parser<'a> {
    kind: ResourceType,
    text: &'a str,
    rest: &'a str,
    terms: usize,
    /// Inside brackets: the multi-valued attribute whose sub-attributes the names refer to.
    list: Option<&'static str>,
    error_type: ErrorType,
}

impl<'a> Parser<'a> {
    pub(crate) fn new(kind: ResourceType, text: &'a str) -> Result<Self, Problem> {
        if text.len() > FILTER_BYTES_MAX {
            return Err(bad_request(
                ErrorType::Filter,
                format!("the filter is too long: the limit is {FILTER_BYTES_MAX} bytes"),
            ));
        }
        Ok(Self { kind, text, rest: text, terms: 0, list: None, error_type: ErrorType::Filter })
    }

    /// Creates a parser for the path of a patch operation. Its errors are `invalidPath`.
    pub(crate) fn for_path(kind: ResourceType, text: &'a str) -> Result<Self, Problem> {
        Ok(Self {
            error_type: ErrorType::Path,
            ..Self::new(kind, text).map_err(|_| bad_request(ErrorType::Path, "the path is too long"))?
        })
    }

    fn error(&self, what: &str) -> Problem {
        let at = self.text.len().saturating_sub(self.rest.len());
        bad_request(self.error_type, format!("{what} (at byte {at})"))
    }

    fn skip(&mut self) {
        self.rest = self.rest.trim_start_matches(' ');
    }

    /// Consumes the character if it is next, and returns whether it was.
    pub(crate) fn take_char(&mut self, sign: char) -> bool {
        match self.rest.strip_prefix(sign) {
            Some(rest) => {
                self.rest = rest;
                true
            }
            None => false,
        }
    }

    /// Requires that no input is left.
    pub(crate) fn end(&mut self) -> Result<(), Problem> {
        self.skip();
        if self.rest.is_empty() { Ok(()) } else { Err(self.error("the filter should end here")) }
    }

    /// Consumes the next word: an attribute's path, an operator, or a keyword such as `and`. Returns an empty string if
    /// there is none.
    pub(crate) fn word(&mut self) -> &'a str {
        let is_word = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | ':' | '-' | '_' | '$');
        let end = self.rest.find(|c| !is_word(c)).unwrap_or(self.rest.len());
        let (word, rest) = self.rest.split_at_checked(end).unwrap_or((self.rest, ""));
        self.rest = rest;
        word
    }

    fn next_word_is(&self, word: &str) -> bool {
        let mut ahead = Self { rest: self.rest, ..*self };
        ahead.word().eq_ignore_ascii_case(word)
    }

    fn or(&mut self, depth: usize) -> Result<Filter, Problem> {
        let mut left = self.and(depth)?;
        loop {
            self.skip();
            if !self.next_word_is("or") {
                return Ok(left);
            }
            self.word();
            left = Filter::Or(Box::new(left), Box::new(self.and(depth)?));
        }
    }

    fn and(&mut self, depth: usize) -> Result<Filter, Problem> {
        let mut left = self.factor(depth)?;
        loop {
            self.skip();
            if !self.next_word_is("and") {
                return Ok(left);
            }
            self.word();
            left = Filter::And(Box::new(left), Box::new(self.factor(depth)?));
        }
    }

    fn factor(&mut self, depth: usize) -> Result<Filter, Problem> {
        if depth >= DEPTH_LEVELS_MAX {
            return Err(self.error("the filter is nested too deeply"));
        }
        self.skip();
        if self.take_char('(') {
            return self.until(depth, ')');
        }
        if self.next_word_is("not") {
            self.word();
            self.skip();
            if !self.take_char('(') {
                return Err(self.error("`not` must be followed by `(`"));
            }
            return Ok(Filter::Not(Box::new(self.until(depth, ')')?)));
        }
        self.term()
    }

    /// Parses a filter up to its closing character.
    fn until(&mut self, depth: usize, sign: char) -> Result<Filter, Problem> {
        let filter = self.or(depth.saturating_add(1))?;
        self.skip();
        if self.take_char(sign) { Ok(filter) } else { Err(self.error(&format!("`{sign}` is missing"))) }
    }

    /// Parses the filter in brackets after the name of a multi-valued attribute.
    pub(crate) fn bracketed(&mut self, list: &'static str) -> Result<Filter, Problem> {
        if self.list.is_some() {
            return Err(self.error("brackets can't be nested"));
        }
        self.list = Some(list);
        let filter = self.until(1, ']');
        self.list = None;
        filter
    }

    fn term(&mut self) -> Result<Filter, Problem> {
        self.terms = self.terms.saturating_add(1);
        if self.terms > TERMS_MAX {
            return Err(self.error(&format!("the filter has more than {TERMS_MAX} comparisons")));
        }
        let path = self.word();
        if path.is_empty() {
            return Err(self.error("an attribute is missing"));
        }
        if self.take_char('[') {
            let (elements, list) = ListAttribute::from_path(self.kind, path)
                .ok_or_else(|| self.error("this attribute has no list of values"))?;
            let mut filter = self.bracketed(list)?;
            // Entra ID writes `emails[type eq "work"].value eq "…"`.
            if self.take_char('.') {
                self.list = Some(list);
                filter = Filter::And(Box::new(filter), Box::new(self.term()?));
                self.list = None;
            }
            return Ok(Filter::Has(elements, Box::new(filter)));
        }
        let full = self.list.map(|list| format!("{list}.{path}"));
        let field = Field::from_path(self.kind, full.as_deref().unwrap_or(path));
        let field = field.ok_or_else(|| self.error("this attribute is unknown, or can't be filtered by"))?;
        self.skip();
        let op = match self.word().to_ascii_lowercase().as_str() {
            "pr" => return Ok(Filter::Present(field)),
            "eq" => CompareOp::Eq,
            "ne" => CompareOp::Ne,
            "co" => CompareOp::Co,
            "sw" => CompareOp::Sw,
            "ew" => CompareOp::Ew,
            "gt" => CompareOp::Gt,
            "ge" => CompareOp::Ge,
            "lt" => CompareOp::Lt,
            "le" => CompareOp::Le,
            _ => return Err(self.error("an operator is missing, such as `eq`")),
        };
        self.skip();
        let literal = self.literal(field, op)?;
        Ok(Filter::Compare(field, op, literal))
    }

    fn literal(&mut self, field: Field, op: CompareOp) -> Result<Literal, Problem> {
        let text = if self.rest.starts_with('"') {
            Some(self.quoted_string()?)
        } else if field == Field::Members {
            self.unquoted_id()
        } else {
            self.unquoted_name(field, op)
        };
        if let Some(text) = text {
            return match field.value_type() {
                // A provider that stores ids as UUIDs may send them back in capitals.
                ValueType::CaseExact if field == Field::Members => {
                    Ok(Literal::Text(text.to_ascii_lowercase()))
                }
                ValueType::CaseExact => Ok(Literal::Text(text)),
                ValueType::CaseInsensitive => Ok(Literal::Text(comparable(&text))),
                ValueType::Time if !matches!(op, CompareOp::Co | CompareOp::Sw | CompareOp::Ew) => {
                    match text.parse() {
                        Ok(time) => Ok(Literal::Time(time)),
                        Err(_) => Err(self.error("the value must be a time such as `2026-01-31T12:00:00Z`")),
                    }
                }
                ValueType::Time => Err(self.error("this operator does not work with times")),
                ValueType::Bool => Err(self.error("the value must be `true` or `false`, without quotes")),
            };
        }
        let equals = matches!(op, CompareOp::Eq | CompareOp::Ne);
        match (self.word().to_ascii_lowercase().as_str(), field.value_type()) {
            ("true", ValueType::Bool) if equals => Ok(Literal::Bool(true)),
            ("false", ValueType::Bool) if equals => Ok(Literal::Bool(false)),
            ("null", _) if equals => Ok(Literal::Null),
            _ => {
                Err(self
                    .error("the value does not fit this attribute and operator: text needs double quotes"))
            }
        }
    }

    /// Parses a string in quotes, with the escapes of JSON.
    fn quoted_string(&mut self) -> Result<String, Problem> {
        let mut escaped = false;
        let end = self.rest.char_indices().skip(1).find(|(_, c)| {
            let ends = *c == '"' && !escaped;
            escaped = *c == '\\' && !escaped;
            ends
        });
        let Some((end, _)) = end else { return Err(self.error("the text has no closing quote")) };
        let (quoted, rest) = self.rest.split_at_checked(end.saturating_add(1)).unwrap_or((self.rest, ""));
        let text =
            serde_json::from_str(quoted).map_err(|_| self.error("the text is not a valid JSON string"))?;
        self.rest = rest;
        Ok(text)
    }

    /// Reads the id of a member without quotes, or in single quotes.
    fn unquoted_id(&mut self) -> Option<String> {
        let mut ahead = Self { rest: self.rest, ..*self };
        let is_quoted = ahead.take_char('\'');
        let id = uuid::Uuid::try_parse(ahead.word()).ok()?;
        (!is_quoted || ahead.take_char('\'')).then_some(())?;
        self.rest = ahead.rest;
        Some(id.to_string())
    }

    /// authentik looks a resource up as `userName eq ada@example.org`, without quotes. This is accepted only as the
    /// whole filter, where it can mean nothing else.
    fn unquoted_name(&mut self, field: Field, op: CompareOp) -> Option<String> {
        let is_lookup = self.terms == 1
            && op == CompareOp::Eq
            && matches!(field, Field::UserName | Field::DisplayName | Field::ExternalId);
        let is_keyword = |word: &str| {
            ["", "and", "or", "null", "true", "false"].contains(&word.to_ascii_lowercase().as_str())
        };
        let is_name = !self.rest.split(' ').any(is_keyword)
            && !self.rest.contains(['"', '(', ')', '[', ']'])
            && !self.rest.starts_with('\'');
        (is_lookup && is_name).then(|| std::mem::take(&mut self.rest).to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::{Duration, Instant};

    /// Returns the number of comparisons in a filter, and its nesting depth.
    fn terms_and_depth(filter: &Filter) -> (usize, usize) {
        match filter {
            Filter::And(one, other) | Filter::Or(one, other) => {
                let one = terms_and_depth(one);
                let other = terms_and_depth(other);
                (one.0 + other.0, one.1.max(other.1) + 1)
            }
            Filter::Not(of) | Filter::Has(_, of) => (terms_and_depth(of).0, terms_and_depth(of).1 + 1),
            Filter::Present(_) | Filter::Compare(..) => (1, 1),
        }
    }

    /// Parses filters of the sizes 1, 2, 4 … until they exceed the length limit.
    fn parse_at_each_size(of: impl Fn(usize) -> String) -> Vec<(usize, Option<(usize, usize)>)> {
        let sizes = std::iter::successors(Some(1_usize), |size| Some(size * 2));
        sizes
            .take_while(|size| *size <= 2 * FILTER_BYTES_MAX)
            .map(|size| {
                (size, Filter::parse(ResourceType::User, &of(size)).ok().as_ref().map(terms_and_depth))
            })
            .collect()
    }

    #[test]
    fn parsed_filter_terms_and_depth_are_bounded() {
        let joined = |word: &'static str| move |size: usize| vec!["id pr"; size].join(&format!(" {word} "));
        type Case = (&'static str, Box<dyn Fn(usize) -> String>);
        let cases: [Case; 5] = [
            ("or", Box::new(joined("or"))),
            ("and", Box::new(joined("and"))),
            ("not", Box::new(|size| format!("{}id pr{}", "not (".repeat(size), ")".repeat(size)))),
            ("nested", Box::new(|size| format!("{}id pr{}", "(".repeat(size), ")".repeat(size)))),
            ("branching", Box::new(|size| format!("{}id pr{}", "(id pr or ".repeat(size), ")".repeat(size)))),
        ];
        for (name, of) in cases {
            let found = parse_at_each_size(of);
            assert!(found[0].1.is_some() && found.last().unwrap().1.is_none(), "{name}");
            for (size, parsed) in found {
                let Some((terms, depth)) = parsed else { continue };
                assert!(terms <= TERMS_MAX && depth <= TERMS_MAX + DEPTH_LEVELS_MAX, "{name} of {size}");
            }
        }
    }

    #[test]
    fn invalid_filter_of_any_size_is_rejected_quickly() {
        let start = Instant::now();
        for beginning in
            ["", "id eq \"", "id eq ", "emails[", "emails[emails[", "not (", "id pr ", "id pr and "]
        {
            for unit in
                ["a", "(", ")", "[", "\"", "\\", "\\\"", " ", ".", ":", "and ", "not ", "not(", "\u{e9}"]
            {
                let found = parse_at_each_size(|size| format!("{beginning}{}", unit.repeat(size)));
                assert_eq!(found.last().unwrap().1, None, "{beginning}{unit}");
            }
        }
        assert!(start.elapsed() < Duration::from_secs(5), "{:?}", start.elapsed());
    }

    #[test]
    fn invalid_patch_path_of_any_size_is_rejected_quickly() {
        let start = Instant::now();
        for unit in ["a", "emails[", "emails[type eq ", ".", "]", "\"", "("] {
            for size in std::iter::successors(Some(1_usize), |size| Some(size * 2)).take(14) {
                let path = format!("emails[{}", unit.repeat(size));
                let read = Parser::for_path(ResourceType::User, &path).and_then(|mut parser| {
                    parser.word();
                    parser.take_char('[');
                    parser.bracketed("emails")
                });
                assert!(read.is_err(), "{unit} {size} times");
            }
        }
        assert!(start.elapsed() < Duration::from_secs(5), "{:?}", start.elapsed());
    }
}
