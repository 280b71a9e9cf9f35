//! Prints the eligibilities in a view of who has access.

use super::eligibility_layouts::ELIGIBILITY;
use crate::{
    app::App,
    exit::{Outcome, ResultExt},
    output::{Format, as_table},
};
use charter_api_types::EligibleAccess;
use serde_json::Value;

/// Prints the eligibilities below a table of who has access. Beside data for programs, they go to stderr.
pub(crate) fn print_below(app: &App, access: &EligibleAccess) -> Outcome<()> {
    warn_of_unlisted(app, access.hidden, access.more);
    if access.items.is_empty() {
        return Ok(());
    }
    let text = format!("Eligible to escalate:\n{}", as_table(&ELIGIBILITY, &rows(access)?)?);
    if app.out.format() == Format::Table {
        return app.out.text(&text);
    }
    app.out.warn(text.trim_end());
    Ok(())
}

/// Prints the eligibilities as the command's data.
pub(crate) fn print_alone(app: &App, access: &EligibleAccess) -> Outcome<()> {
    warn_of_unlisted(app, access.hidden, access.more);
    app.out.rows(&ELIGIBILITY, &rows(access)?)
}

fn rows(access: &EligibleAccess) -> Outcome<Vec<Value>> {
    access.items.iter().map(|item| serde_json::to_value(item).context("write JSON")).collect()
}

pub(crate) fn warn_of_unlisted(app: &App, hidden: u64, more: u64) {
    let counted =
        |count: u64| if count == 1 { "1 eligibility".to_owned() } else { format!("{count} eligibilities") };
    if hidden > 0 {
        app.out.warn(&format!("Not shown: {} that you can't see.", counted(hidden)));
    }
    if more > 0 {
        app.out.warn(&format!(
            "Not shown: a further {}. `charter request eligibility ls` lists all.",
            counted(more)
        ));
    }
}
