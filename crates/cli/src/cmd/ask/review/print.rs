//! Prints an access review as text, as rows for a spreadsheet, or as one document.

use super::{Account, HeldGrant, Report, gaps::Section};
use crate::{
    app::App,
    client::typed,
    cmd::shared::{
        eligibility_layouts::{ELIGIBILITY, terms_text},
        heading::{Heading, HeadingArgs},
        row_words::{content_name, grant_in_words, reach_name, scope_name, source_name, state_name},
        table_layouts::{self},
    },
    exit::Outcome,
    output::{Format, OWN_ROWS, TableLayout, as_table, column, rows_of, with_members, word_of},
};
use charter_events::PermissionKey;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) fn report(app: &App, report: &Report) -> Outcome<()> {
    // A filter on stdout may drop what the report says about its gaps.
    if !matches!(app.out.format(), Format::Table) && !report.gaps.is_empty() {
        let sections: Vec<&str> = report.gaps.affected_sections().map(Section::json_member).collect();
        app.out.warn(&format!("warning: these parts may be incomplete: {}", sections.join(", ")));
    }
    match app.out.format() {
        Format::Table => {
            heading(report).print(app, HeadingArgs::ALWAYS)?;
            app.out.text(report_text(report)?.trim_start())
        }
        Format::Csv | Format::Name => app.out.rows(&ROW, &rows(report)),
        _ => app.out.value(&report.document(), String::new),
    }
}

const MEMBERSHIP: TableLayout = TableLayout {
    of: "GroupRef",
    columns: &[column("GROUP", "/slug"), column("NAME", "/name")],
    name: "/slug",
    view: None,
};

const GRANT: TableLayout = TableLayout {
    of: "Grant",
    columns: &[
        column("THROUGH", "/through"),
        column("EFFECT", "/effect"),
        column("WHAT", "/what"),
        column("ON", "/on"),
        column("REACH", "/reach"),
        column("FROM", "/not_before"),
        column("UNTIL", "/expires_at"),
        column("ACTIVE", "/active"),
        column("GRANT", "/id"),
    ],
    name: "/id",
    view: Some(grant_and_through),
};

/// Permissions on one scope that have the same state and the same reason.
const PERMISSION_GROUP: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("AT", "/place"),
        column("STATE", "/state"),
        column("FROM", "/from"),
        column("PERMISSIONS", "/permissions"),
    ],
    name: "/place",
    view: None,
};

const TOKEN: TableLayout = TableLayout {
    of: "Token",
    columns: &[
        column("NAME", "/name"),
        column("ISSUED", "/issued_at"),
        column("UNTIL", "/expires_at"),
        column("LAST USED", "/last_used"),
        column("PERMISSIONS", "/permissions"),
        column("TOKEN", "/id"),
    ],
    name: "/id",
    view: None,
};

/// What the report has in `through` for a grant that is not a group's.
const OWN_GRANT: &str = "(direct)";

/// A row of the report in a spreadsheet.
const ROW: TableLayout = TableLayout {
    of: OWN_ROWS,
    columns: &[
        column("SECTION", "/section"),
        column("PLACE", "/place"),
        column("WHAT", "/what"),
        column("STATE", "/state"),
        column("THROUGH", "/through"),
        column("BEGINS", "/begins"),
        column("ENDS", "/ends"),
        column("DETAIL", "/detail"),
    ],
    name: "/section+/what",
    view: None,
};

fn grant_and_through(row: &Value) -> Outcome<Value> {
    Ok(with_members(&grant_in_words(row)?, [("through", through_name(&typed(row)?).into())]))
}

fn through_name(held: &HeldGrant) -> String {
    held.through.as_ref().map_or_else(|| OWN_GRANT.to_owned(), |slug| format!("group:{slug}"))
}

/// Returns the username or the id of the user, and their display name.
fn names_of(account: &Account) -> (String, Option<&String>) {
    match account {
        Account::Whole(user) => {
            (user.username.clone().unwrap_or_else(|| user.id.to_string()), user.display_name.as_ref())
        }
        Account::Own(user) => (user.to_string(), user.display_name.as_ref()),
        Account::Named { username } => (username.clone(), None),
    }
}

fn heading(report: &Report) -> Heading {
    let (name, display_name) = names_of(&report.user);
    let mut about = Vec::from_iter(display_name.map(word_of));
    match &report.user {
        Account::Whole(user) => {
            about.extend(user.email.iter().map(word_of));
            about.extend([word_of(user.kind), word_of(user.status)]);
            about.extend(user.external_id.iter().map(word_of));
        }
        Account::Own(user) => about.extend(user.external_id.iter().map(word_of)),
        Account::Named { .. } => {}
    }
    let about = if about.is_empty() { String::new() } else { format!(" ({})", about.join(", ")) };
    let mut heading = Heading::new(format!("Which access does {name}{about} have?"));
    if let Some(version) = report.versions.last() {
        heading = heading.period_in_words(format!("Offset {version} ({})", word_of(report.at)));
    }
    report.gaps.texts().fold(heading, Heading::omission)
}

fn report_text(report: &Report) -> Outcome<String> {
    let mut paper = String::new();
    if matches!(&report.user, Account::Whole(user) if user.administrator == Some(true)) {
        paper.push_str("Administrator: has every permission everywhere.\n");
    }

    let sections: [(Section, &str, &TableLayout, Vec<Value>); 7] = [
        (Section::Groups, "Groups", &MEMBERSHIP, rows_of(&report.memberships)),
        (Section::Grants, "Grants", &GRANT, rows_of(&report.grants)),
        (Section::Roles, "Roles in these grants", &table_layouts::ROLE, rows_of(&report.roles)),
        (Section::Permissions, "Resulting permissions", &PERMISSION_GROUP, grouped_permissions(report)),
        (Section::Eligibilities, "Eligibilities", &ELIGIBILITY, rows_of(&report.eligibilities)),
        (Section::Owned, "Owned objects", &table_layouts::OBJECT, rows_of(&report.owned)),
        (Section::Tokens, "API tokens", &TOKEN, rows_of(&report.tokens)),
    ];
    for (section, heading, shape, rows) in sections {
        paper.push_str(&format!("\n{heading}{}\n", heading_suffix(report, section, rows.len())));
        if !rows.is_empty() {
            paper.push_str(&as_table(shape, &rows)?);
        }
    }
    Ok(paper)
}

/// Says how many rows a section has. A bare number means that there are no others.
fn heading_suffix(report: &Report, section: Section, rows: usize) -> String {
    let is_incomplete = report.gaps.affect(section);
    match section {
        // Its rows are groups of permissions, so their number says nothing.
        Section::Permissions if is_incomplete => ": may be incomplete".to_owned(),
        Section::Permissions => String::new(),
        _ if is_incomplete && rows == 0 => ": unknown".to_owned(),
        _ if is_incomplete => format!(": may be incomplete, {rows} shown"),
        _ => format!(": {rows}"),
    }
}

/// Groups the permissions on each scope by state and reason.
fn grouped_permissions(report: &Report) -> Vec<Value> {
    let mut all = Vec::new();
    for place in &report.places {
        let mut rows: BTreeMap<(String, String), Vec<&PermissionKey>> = BTreeMap::new();
        for it in &place.permissions {
            rows.entry((state_name(it), source_name(it).unwrap_or_default()))
                .or_default()
                .push(&it.permission);
        }
        let at = &place.place;
        if rows.is_empty() {
            all.push(json!({"place": at, "state": "nothing"}));
        }
        all.extend(rows.into_iter().map(|((state, from), permissions)| {
            json!({"place": at, "state": state, "from": from, "permissions": permissions})
        }));
    }
    all
}

fn rows(report: &Report) -> Vec<Value> {
    let (name, display_name) = names_of(&report.user);
    let whole = if let Account::Whole(user) = &report.user { Some(user) } else { None };
    let mut rows = vec![json!({
        "section": Section::Account.csv_name(), "what": name, "state": whole.map(|user| user.status),
        "begins": whole.and_then(|user| user.created_at), "detail": display_name,
    })];
    for section in report.gaps.affected_sections() {
        let row = |why| json!({"section": "not shown", "what": why, "detail": section.csv_name()});
        rows.extend(report.gaps.texts_of(section).map(row));
    }
    for group in &report.memberships {
        rows.push(json!({"section": Section::Groups.csv_name(), "what": group.slug, "detail": group.name}));
    }
    for held @ HeldGrant { grant, .. } in &report.grants {
        rows.push(json!({
            "section": Section::Grants.csv_name(), "place": scope_name(&grant.scope),
            "what": content_name(grant.role.as_ref(), grant.permissions.as_deref()), "state": grant.effect,
            "through": through_name(held), "begins": grant.not_before, "ends": grant.expires_at,
            "detail": reach_name(grant.affects, grant.child_types),
        }));
    }
    for it in &report.eligibilities {
        rows.push(json!({
            "section": Section::Eligibilities.csv_name(), "place": it.scope, "what": it.role,
            "through": it.subject.to_string(), "detail": terms_text(it),
        }));
    }
    for role in &report.roles {
        rows.push(
            json!({"section": Section::Roles.csv_name(), "what": role.slug, "detail": role.permissions}),
        );
    }
    for place in &report.places {
        for it in &place.permissions {
            rows.push(json!({
                "section": Section::Permissions.csv_name(), "place": place.place, "what": it.permission,
                "state": state_name(it), "through": source_name(it),
            }));
        }
    }
    for object in &report.owned {
        let name = format!("{}:{}", object.object_type, object.external_id);
        rows.push(
            json!({"section": Section::Owned.csv_name(), "place": name, "what": name, "detail": object.name}),
        );
    }
    for token in &report.tokens {
        rows.push(json!({
            "section": Section::Tokens.csv_name(), "what": token.name, "begins": token.issued_at,
            "ends": token.expires_at, "detail": token.permissions,
            "state": token.last_used.map(|used| format!("last used {used}")),
        }));
    }
    rows
}
