//! Finds a comment that has swallowed the rest of its query. YAML joins the lines after `>`, and the lines of a text
//! without `|`, so a comment in the middle would silently remove a `WHERE`.

use crate::database::Dialect;

/// Returns the first comment of a query that does not stand on one line of the file.
pub(crate) fn folded_comment<'a>(sql: &'a str, file_text: &str, dialect: Dialect) -> Option<&'a str> {
    comments(sql, dialect).into_iter().find(|comment| !file_text.contains(comment))
}

/// Returns the comments that reach to the end of their line.
fn comments(sql: &str, dialect: Dialect) -> Vec<&str> {
    let mut found = Vec::new();
    let mut rest = sql;
    while let Some(first) = rest.chars().next() {
        let is_comment = rest.starts_with("--") || (first == '#' && dialect == Dialect::MySql);
        let after_first = rest.get(first.len_utf8()..).unwrap_or_default();
        rest = if is_comment {
            let (comment, after) = rest.split_once('\n').unwrap_or((rest, ""));
            found.push(comment.trim_end());
            after
        } else if ['\'', '"', '`'].contains(&first) {
            after_first.split_once(first).map_or("", |(_, after)| after)
        } else if rest.starts_with("/*") {
            rest.split_once("*/").map_or("", |(_, after)| after)
        } else {
            after_first
        };
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_comment_that_spans_lines_of_the_file_is_found() {
        let file =
            "q: >\n  SELECT '--' FROM t /* it's */\n  -- kept for the audit\n  # too\n  WHERE NOT revoked\n";
        let found = |sql, dialect| folded_comment(sql, file, dialect).is_some();
        assert!(found(
            "SELECT '--' FROM t /* it's */ -- kept for the audit WHERE NOT revoked",
            Dialect::Sqlite
        ));
        assert!(found("SELECT 1 # too WHERE NOT revoked", Dialect::MySql));
        assert!(!found("SELECT 1 # too WHERE NOT revoked", Dialect::Postgres));
        assert!(!found("SELECT '--' FROM t\n-- kept for the audit\nWHERE NOT revoked", Dialect::Sqlite));
    }
}
