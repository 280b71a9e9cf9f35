//! Prints an access review as text, as rows for a spreadsheet, or as one document.

use super::{Report, gaps::Section};
use crate::{
    app::App,
    cmd::shared::{
        eligibility_layouts::ELIGIBILITY,
        heading::{Heading, HeadingArgs},
        table_layouts::{self, effective_in_words, grant_in_words},
    },
    exit::Outcome,
    output::{Format, TableLayout, as_sent, as_table, column, text_of},
};
use serde_json::{Value, json};
use std::{borrow::Cow, collections::BTreeMap};

pub(super) fn report(app: &App, report: &Report) -> Outcome<()> {
    // A filter on stdout may drop what the report says about its gaps.
    if !matches!(app.out.format(), Format::Table) && !report.gaps.is_empty() {
        let sections: Vec<&str> = report.gaps.affected_sections().map(Section::json_member).collect();
        app.out.warn(&format!("warning: these parts may be incomplete: {}", sections.join(", ")));
    }
    match app.out.format() {
        Format::Table => {
            heading(report).print(app, HeadingArgs::ALWAYS)?;
            app.out.text(report_text(report).trim_start())
        }
        Format::Csv | Format::Name => app.out.rows(&ROW, &rows(report)),
        _ => app.out.value(&report.document(), String::new),
    }
}

const MEMBERSHIP: TableLayout = TableLayout {
    columns: &[column("GROUP", "/slug"), column("NAME", "/name")],
    name: "/slug",
    view: as_sent,
};

const GRANT: TableLayout = TableLayout {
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
    view: grant_and_through,
};

/// Permissions on one scope that have the same state and the same reason.
const PERMISSION_GROUP: TableLayout = TableLayout {
    columns: &[
        column("AT", "/place"),
        column("STATE", "/state"),
        column("FROM", "/from"),
        column("PERMISSIONS", "/permissions"),
    ],
    name: "/place",
    view: as_sent,
};

const TOKEN: TableLayout = TableLayout {
    columns: &[
        column("NAME", "/name"),
        column("ISSUED", "/issued_at"),
        column("UNTIL", "/expires_at"),
        column("LAST USED", "/last_used"),
        column("PERMISSIONS", "/permissions"),
        column("TOKEN", "/id"),
    ],
    name: "/id",
    view: as_sent,
};

/// What the report has in `through` for a grant that is not a group's.
const OWN_GRANT: &str = "(direct)";

/// A row of the report in a spreadsheet.
const ROW: TableLayout = TableLayout {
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
    view: as_sent,
};

fn grant_and_through(row: &Value) -> Cow<'_, Value> {
    let mut view = grant_in_words(row).into_owned();
    let through = match row.get("through").and_then(Value::as_str) {
        Some(slug) => format!("group:{slug}"),
        None => OWN_GRANT.to_owned(),
    };
    if let Some(members) = view.as_object_mut() {
        members.insert("through".to_owned(), through.into());
    }
    Cow::Owned(view)
}

fn heading(report: &Report) -> Heading {
    let text = |member: &str| report.user.get(member).filter(|value| !value.is_null()).map(text_of);
    let name = text("username").or_else(|| text("id")).unwrap_or_default();
    let about: Vec<String> =
        ["display_name", "email", "kind", "status", "external_id"].into_iter().filter_map(text).collect();
    let about = if about.is_empty() { String::new() } else { format!(" ({})", about.join(", ")) };
    let mut heading = Heading::new(format!("Which access does {name}{about} have?"));
    if let Some(version) = report.versions.last() {
        heading = heading.period_in_words(format!("Offset {version} ({})", text_of(&report.at)));
    }
    report.gaps.texts().fold(heading, Heading::omission)
}

fn report_text(report: &Report) -> String {
    let mut paper = String::new();
    if report.user.get("administrator") == Some(&Value::Bool(true)) {
        paper.push_str("Administrator: has every permission everywhere.\n");
    }
    let grouped_permissions = grouped_permissions(report);
    let sections: [(Section, &str, &TableLayout, &[Value]); 7] = [
        (Section::Groups, "Groups", &MEMBERSHIP, &report.memberships),
        (Section::Grants, "Grants", &GRANT, &report.grants),
        (Section::Roles, "Roles in these grants", &table_layouts::ROLE, &report.roles),
        (Section::Permissions, "Resulting permissions", &PERMISSION_GROUP, &grouped_permissions),
        (Section::Eligibilities, "Eligibilities", &ELIGIBILITY, &report.eligibilities),
        (Section::Owned, "Owned objects", &table_layouts::OBJECT, &report.owned),
        (Section::Tokens, "API tokens", &TOKEN, &report.tokens),
    ];
    for (section, heading, shape, rows) in sections {
        paper.push_str(&format!("\n{heading}{}\n", heading_suffix(report, section, rows.len())));
        if !rows.is_empty() {
            paper.push_str(&as_table(shape, rows));
        }
    }
    paper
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
        let mut rows: BTreeMap<(String, String), Vec<Value>> = BTreeMap::new();
        for permission in permissions(place) {
            let words = effective_in_words(permission);
            let word =
                |member: &str| words.get(member).filter(|v| !v.is_null()).map(text_of).unwrap_or_default();
            let key = permission.get("permission").cloned().unwrap_or_default();
            rows.entry((word("state"), word("from"))).or_default().push(key);
        }
        let at = place.get("place");
        if rows.is_empty() {
            all.push(json!({"place": at, "state": "nothing"}));
        }
        all.extend(rows.into_iter().map(|((state, from), permissions)| {
            json!({"place": at, "state": state, "from": from, "permissions": permissions})
        }));
    }
    all
}

fn permissions(place: &Value) -> &[Value] {
    place.get("permissions").and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

fn rows(report: &Report) -> Vec<Value> {
    let user = &report.user;
    let mut rows = vec![json!({
        "section": Section::Account.csv_name(),
        "what": user.get("username").or_else(|| user.get("id")), "state": user.get("status"),
        "begins": user.get("created_at"), "detail": user.get("display_name"),
    })];
    for section in report.gaps.affected_sections() {
        let row = |why| json!({"section": "not shown", "what": why, "detail": section.csv_name()});
        rows.extend(report.gaps.texts_of(section).map(row));
    }
    for group in &report.memberships {
        rows.push(json!({
            "section": Section::Groups.csv_name(), "what": group.get("slug"), "detail": group.get("name"),
        }));
    }
    for grant in &report.grants {
        let words = grant_in_words(grant);
        let group = grant.get("through").and_then(Value::as_str).map(|slug| format!("group:{slug}"));
        rows.push(json!({
            "section": Section::Grants.csv_name(),
            "place": words.get("on"), "what": words.get("what"), "state": words.get("effect"),
            "through": group.as_deref().unwrap_or(OWN_GRANT), "begins": words.get("not_before"),
            "ends": words.get("expires_at"), "detail": words.get("reach"),
        }));
    }
    for eligibility in &report.eligibilities {
        let words = (ELIGIBILITY.view)(eligibility);
        rows.push(json!({
            "section": Section::Eligibilities.csv_name(), "place": words.get("scope"), "what": words.get("role"),
            "through": words.get("who"), "detail": words.get("rules"),
        }));
    }
    for role in &report.roles {
        rows.push(json!({
            "section": Section::Roles.csv_name(), "what": role.get("slug"), "detail": role.get("permissions"),
        }));
    }
    for place in &report.places {
        for permission in permissions(place) {
            let words = effective_in_words(permission);
            rows.push(json!({
                "section": Section::Permissions.csv_name(),
                "place": place.get("place"), "what": words.get("permission"),
                "state": words.get("state"), "through": words.get("from"),
            }));
        }
    }
    for object in &report.owned {
        let name = table_layouts::OBJECT_REF.name_of(object);
        rows.push(json!({
            "section": Section::Owned.csv_name(), "place": name, "what": name, "detail": object.get("name"),
        }));
    }
    for token in &report.tokens {
        let used = token.get("last_used").filter(|used| !used.is_null()).map(text_of);
        rows.push(json!({
            "section": Section::Tokens.csv_name(), "what": token.get("name"), "begins": token.get("issued_at"),
            "ends": token.get("expires_at"), "detail": token.get("permissions"),
            "state": used.map(|used| format!("last used {used}")),
        }));
    }
    rows
}
