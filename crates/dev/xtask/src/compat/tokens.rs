//! Splits a `.proto` or WIT file into words and signs, and groups them into statements. Must not know either language.

/// What stands before a `;`, or before a block together with that block.
#[derive(Debug, Default)]
pub(super) struct Statement {
    pub(super) words: Vec<String>,
    /// The statements between the braces.
    pub(super) block: Vec<Self>,
}

impl Statement {
    /// Returns the words in a form that `match` can take apart.
    pub(super) fn words(&self) -> Vec<&str> {
        self.words.iter().map(String::as_str).collect()
    }
}

/// Returns the statements of a file, without its comments.
pub(super) fn statements(text: &str) -> Vec<Statement> {
    block(&mut tokens(text).into_iter())
}

/// Reads statements up to the closing brace.
fn block(tokens: &mut impl Iterator<Item = String>) -> Vec<Statement> {
    let mut statements = Vec::new();
    let mut words = Vec::new();
    while let Some(token) = tokens.next() {
        match token.as_str() {
            "}" => break,
            ";" => statements.push(Statement { words: std::mem::take(&mut words), block: Vec::new() }),
            "{" => statements.push(Statement { words: std::mem::take(&mut words), block: block(tokens) }),
            _ => words.push(token),
        }
    }
    // The members of a WIT record end without a `;`.
    statements.push(Statement { words, block: Vec::new() });
    statements.retain(|statement| !statement.words.is_empty());
    statements
}

fn tokens(text: &str) -> Vec<String> {
    let is_in_word = |c: char| c.is_alphanumeric() || "_-.@".contains(c);
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let length = if rest.starts_with("//") {
            rest.find('\n')
        } else if rest.starts_with("/*") {
            rest.find("*/").map(|at| at + "*/".len())
        } else if first == '"' {
            rest.match_indices('"').nth(1).map(|(at, _)| at + 1)
        } else if is_in_word(first) {
            rest.find(|c| !is_in_word(c))
        } else {
            Some(first.len_utf8())
        };
        let (token, after) = rest.split_at(length.unwrap_or(rest.len()));
        if !token.starts_with("//") && !token.starts_with("/*") {
            tokens.push(token.to_owned());
        }
        rest = after.trim_start();
    }
    tokens
}

/// Joins words, with a space only where two names meet. So the layout of a file makes no difference.
pub(super) fn joined(words: &[&str]) -> String {
    let mut text = String::new();
    for word in words {
        if text.ends_with(char::is_alphanumeric) && word.starts_with(char::is_alphanumeric) {
            text.push(' ');
        }
        text.push_str(word);
    }
    text
}
