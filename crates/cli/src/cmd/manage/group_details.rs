//! Shows what a group gives, and who added its members.

use crate::{
    app::App,
    client::{Client, route},
    cmd::shared::{
        args::{AsOfArgs, LimitArgs},
        eligibility_layouts::ELIGIBILITY,
        lists::print_rows,
        table_layouts::{CEILING, GRANT, GROUP, origin_in_words, set},
        values::counted,
    },
    exit::Outcome,
    output::{Format, TableLayout, as_table, column},
};
use charter_api_types::Group;
use serde_json::Value;
use std::borrow::Cow;

const MEMBER: TableLayout = TableLayout {
    columns: &[
        column("USERNAME", "/username /id"),
        column("NAME", "/display_name"),
        column("ADDED BY", "/added_by"),
        column("DELETED", "/deleted").if_set(),
    ],
    name: "/username /id",
    view: member_in_words,
};

pub(super) async fn show(app: &App, client: &Client, group: &str, as_of: &AsOfArgs) -> Outcome<()> {
    let path = route(&["groups", group])?;
    let with_details = [as_of.query(), vec![("details", "true".to_owned())]].concat();
    let response = client.get(&path, &with_details).await?;
    app.out.one(&GROUP, &response.body)?;
    let Some(gives) = response.parse::<Group>()?.gives.filter(|_| app.out.format() == Format::Table) else {
        return Ok(());
    };
    if gives.hidden > 0 {
        app.out.line(&format!("\nNot shown: {} that you can't see.", counted(gives.hidden, "item")))?;
    }
    if gives.more > 0 {
        app.out.line(&format!("\nNot shown: a further {}.", counted(gives.more, "item")))?;
    }
    let sections = [
        ("Members have:", "/gives/grants", &GRANT),
        ("Members may ask for:", "/gives/eligibilities", &ELIGIBILITY),
        ("Members approve or oversee:", "/gives/approves", &ELIGIBILITY),
        ("These ceilings name the group:", "/gives/ceilings", &CEILING),
    ];
    for (heading, member, layout) in sections {
        if let Some(rows) =
            response.body.pointer(member).and_then(Value::as_array).filter(|rows| !rows.is_empty())
        {
            app.out.text(&format!("\n{heading}\n{}", as_table(layout, rows)))?;
        }
    }
    if gives == Default::default() {
        app.out.line("\nThe group gives nothing.")?;
    }
    Ok(())
}

pub(super) async fn members(
    app: &App,
    client: &Client,
    group: &str,
    limit: LimitArgs,
    as_of: &AsOfArgs,
) -> Outcome<()> {
    let found = client.list(&route(&["groups", group, "memberships"])?, &as_of.query(), limit.limit).await?;
    print_rows(app, &found, limit, &MEMBER)
}

fn member_in_words(row: &Value) -> Cow<'_, Value> {
    let mut view = row.clone();
    set(&mut view, "added_by", origin_in_words(row.get("origin")).into());
    Cow::Owned(view)
}
