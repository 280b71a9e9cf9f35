//! Prints the lists of the API.

use super::args::LimitArgs;
use crate::{
    app::App,
    client::{Client, Rows},
    exit::Outcome,
    output::TableLayout,
};

/// Reads a list and prints it.
pub(crate) async fn list(
    app: &App,
    client: &Client,
    path: &str,
    query: &[(&str, String)],
    limit: LimitArgs,
    shape: &TableLayout,
) -> Outcome<()> {
    print_rows(app, &client.list(path, query, limit.limit).await?, limit, shape)
}

/// Prints a list, and says what it lacks.
pub(crate) fn print_rows(app: &App, found: &Rows, limit: LimitArgs, shape: &TableLayout) -> Outcome<()> {
    let Rows { has_more, may_hide_rows, .. } = *found;
    if may_hide_rows == Some(true) {
        app.out.warn("incomplete: this list has only what you may see");
    }
    app.out.incomplete_if(has_more || may_hide_rows == Some(true)).rows(shape, &found.rows)?;
    if has_more {
        note_more(app, limit.limit);
    }
    Ok(())
}

/// Notes that a list has more rows than were printed.
pub(crate) fn note_more(app: &App, limit: usize) {
    app.out.note(&format!("Only the first {limit} are shown. `--limit` shows more."));
}
