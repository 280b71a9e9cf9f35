//! Shows what a group gives, and who added its members.

use crate::{
    app::App,
    client::{Client, route, typed},
    cmd::shared::{
        args::{AsOfArgs, LimitArgs},
        eligibility_layouts::ELIGIBILITY,
        lists::print_rows,
        table_layouts::{CEILING, GRANT, GROUP},
        values::counted,
    },
    exit::Outcome,
    output::{Format, TableLayout, as_table, column, rows_of, with_members},
};
use charter_api_types::{Group, GroupMember};
use serde_json::Value;

const MEMBER: TableLayout = TableLayout {
    of: "GroupMember",
    columns: &[
        column("USERNAME", "/username /id"),
        column("NAME", "/display_name"),
        column("ADDED BY", "/added_by"),
        column("DELETED", "/deleted").if_set(),
    ],
    name: "/username /id",
    view: Some(member_in_words),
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
        ("Members have:", rows_of(&gives.grants), &GRANT),
        ("Members may ask for:", rows_of(&gives.eligibilities), &ELIGIBILITY),
        ("Members approve or oversee:", rows_of(&gives.approves), &ELIGIBILITY),
        ("These ceilings name the group:", rows_of(&gives.ceilings), &CEILING),
    ];
    for (heading, rows, layout) in sections.iter().filter(|(_, rows, _)| !rows.is_empty()) {
        app.out.text(&format!("\n{heading}\n{}", as_table(layout, rows)?))?;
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

fn member_in_words(row: &Value) -> Outcome<Value> {
    let GroupMember { origin, .. } = typed(row)?;
    Ok(with_members(row, [("added_by", origin.map(|origin| origin.to_string()).into())]))
}
