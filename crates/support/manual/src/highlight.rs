//! Marks the comments, strings, numbers and keywords of a code block. It knows only the words and quotes of each
//! language, and no grammar, which is enough for the manual's short examples.

use crate::escape::escape;

struct Language {
    names: &'static [&'static str],
    comment: &'static str,
    quotes: &'static str,
    /// The keywords, with spaces between them.
    keywords: &'static str,
    /// A word or a string before this character is the name of a member.
    after_member: Option<char>,
    has_variables: bool,
}

const PLAIN: Language = Language {
    names: &[],
    comment: "#",
    quotes: "\"",
    keywords: "",
    after_member: None,
    has_variables: false,
};

const LANGUAGES: [Language; 9] = [
    Language {
        names: &["sh", "console"],
        quotes: "\"'",
        keywords: "cargo charter curl do done echo export fi for helm if kubectl make sudo then",
        has_variables: true,
        ..PLAIN
    },
    Language { names: &["json", "yaml"], keywords: "false null true", after_member: Some(':'), ..PLAIN },
    Language { names: &["toml"], keywords: "false true", after_member: Some('='), ..PLAIN },
    Language { names: &["caddyfile", "nginx", "puppet"], quotes: "\"'", has_variables: true, ..PLAIN },
    Language {
        names: &["python"],
        quotes: "\"'",
        keywords: "False None True and as assert async await class def elif else except for from if import in is \
                   lambda not or raise return try while with yield",
        ..PLAIN
    },
    Language {
        names: &["ts"],
        comment: "//",
        quotes: "\"'`",
        keywords: "async await catch const else export false for from function if import let new null of return \
                   throw true try type",
        ..PLAIN
    },
    Language {
        names: &["go"],
        comment: "//",
        quotes: "\"`",
        keywords: "defer else false for func if import nil package range return struct true type var",
        ..PLAIN
    },
    Language {
        names: &["rust"],
        comment: "//",
        keywords: "async await else false fn for if impl in let match mut pub return self struct true use while",
        ..PLAIN
    },
    Language {
        names: &["sql"],
        comment: "--",
        quotes: "'",
        keywords: "ALL AND ANY AS BY CREATE EXISTS FROM GRANT GROUP IN IS JOIN LIMIT NOT NULL ON OR ORDER RECURSIVE \
                   SELECT TABLE TO UNION WHERE WITH",
        ..PLAIN
    },
];

/// Returns the code as HTML. Code in an unknown language is only escaped.
pub(crate) fn html(language: &str, code: &str) -> String {
    let Some(language) = LANGUAGES.iter().find(|it| it.names.contains(&language)) else {
        return escape(code);
    };
    let mut html = String::new();
    let mut rest = code;
    let mut follows_space = true;
    while !rest.is_empty() {
        let (token, after) = rest.split_at(token_length(language, rest, follows_space));
        html += &match class_of(language, token, after, follows_space) {
            Some(class) => format!("<span class=\"{class}\">{}</span>", escape(token)),
            None => escape(token),
        };
        follows_space = token.ends_with(char::is_whitespace);
        rest = after;
    }
    html
}

fn is_in_word(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Returns the bytes of the token that the text begins with. A name such as `user.read` or `a-b` is one token.
fn token_length(language: &Language, text: &str, follows_space: bool) -> usize {
    let mut characters = text.chars();
    let first = characters.next().unwrap_or_default();
    let rest = characters.as_str();
    let until = |end: Option<usize>| first.len_utf8() + end.unwrap_or(rest.len());
    if follows_space && text.starts_with(language.comment) {
        until(rest.find('\n'))
    } else if language.quotes.contains(first) {
        until(Some(string_length(rest, first).unwrap_or(0)))
    } else if first == '$' && language.has_variables {
        until(rest.find(|c| !is_in_word(c)))
    } else if is_in_word(first) {
        until(rest.find(|c| !is_in_word(c) && !"-./".contains(c)))
    } else {
        first.len_utf8()
    }
}

/// Returns the bytes up to and with the closing quote, if the string has an end.
fn string_length(text: &str, quote: char) -> Option<usize> {
    let mut is_escaped = false;
    let end = text.find(|c| {
        let is_end = c == quote && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_end
    });
    end.map(|end| end + quote.len_utf8())
}

fn class_of(language: &Language, token: &str, after: &str, follows_space: bool) -> Option<&'static str> {
    let is_string = token.len() > 1 && token.starts_with(|c| language.quotes.contains(c));
    let after_member = language.after_member.and_then(|c| after.trim_start_matches(' ').strip_prefix(c));
    // In `scope: folder:eu`, only `scope` is a member.
    let is_word_member =
        token.starts_with(is_in_word) && after_member.is_some_and(|it| it.starts_with([' ', '\n']));
    if follows_space && token.starts_with(language.comment) {
        Some("comment")
    } else if is_word_member || (is_string && after_member.is_some()) {
        Some("name")
    } else if is_string {
        Some("string")
    } else if token.len() > 1 && token.starts_with('$') {
        Some("name")
    } else if follows_space && token.starts_with(|c: char| c.is_ascii_digit()) && token.parse::<f64>().is_ok()
    {
        Some("number")
    } else {
        language.keywords.split(' ').any(|keyword| keyword == token).then_some("keyword")
    }
}
