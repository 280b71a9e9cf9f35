//! The text of a filter's condition is that of the other SDKs.

use charter_client::application::{Column, Dialect, Filter, Table};
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeMap;

const CASES: &str = include_str!("../../../../../sdks/cases/conditions.json");

#[derive(Deserialize)]
struct Case {
    name: String,
    except: Vec<String>,
    id_type: String,
    private: bool,
    #[serde(flatten)]
    selection: Selection,
    parents: Vec<Parent>,
    conditions: BTreeMap<String, Expected>,
}

#[derive(Deserialize)]
struct Selection {
    all: bool,
    top: bool,
    allow: Vec<String>,
    allow_up_to: u32,
    deny: Vec<String>,
}

#[derive(Deserialize)]
struct Parent {
    r#type: String,
    key_type: String,
    keys: Vec<String>,
}

#[derive(Deserialize)]
struct Expected {
    sql: Vec<String>,
    parameters: Option<Vec<String>>,
}

fn column(name: &'static str, key_type: &str) -> Column {
    let columns =
        [("text", Column::Text(name)), ("bigint", Column::Integer(name)), ("uuid", Column::Uuid(name))];
    *BTreeMap::from(columns).get(key_type).unwrap()
}

impl Case {
    fn table(&self) -> Table {
        let mut table = Table::new(column("id", &self.id_type));
        for parent in &self.parents {
            let name = format!("{}_id", parent.r#type).leak();
            table = table
                .parent(parent.r#type.clone().leak(), column(name, &parent.key_type))
                .without_private_rows();
        }
        if self.private { table.private("is_private") } else { table }
    }

    fn filter(&self) -> Filter {
        let Selection { all, top, allow, allow_up_to, deny } = &self.selection;
        let numbers = (1..=*allow_up_to).map(|number| number.to_string());
        let allow: Vec<String> = allow.iter().cloned().chain(numbers).collect();
        let mut containers: BTreeMap<&str, &[String]> =
            self.parents.iter().map(|parent| (parent.r#type.as_str(), parent.keys.as_slice())).collect();
        let folders = containers.remove("folder").unwrap_or_default();
        let members = json!({
            "all": all, "top": top, "parents": folders, "container_parents": containers, "allow": allow, "deny": deny,
            "complete": true, "policy_version": 1,
        });
        serde_json::from_value(members).unwrap()
    }
}

fn cases() -> Vec<Case> {
    let mut cases: Vec<Case> = serde_json::from_str(CASES).unwrap();
    cases.retain(|case| !case.except.iter().any(|sdk| sdk == "rust"));
    assert!(!cases.is_empty());
    cases
}

#[test]
fn condition_is_that_of_the_shared_cases() {
    let dialects = BTreeMap::from([
        ("postgresql", Dialect::Postgres),
        ("sqlite", Dialect::Sqlite),
        ("mysql", Dialect::MySql),
    ]);
    for case in cases() {
        for (database, expected) in &case.conditions {
            let condition =
                case.filter().to_positional_sql(&case.table(), dialects[database.as_str()]).unwrap();
            assert_eq!(condition.sql, expected.sql.join(" "), "{}", case.name);
            if let Some(parameters) = &expected.parameters {
                assert_eq!(&condition.parameters, parameters, "{}", case.name);
            }
        }
    }
}

#[test]
fn id_with_padding_is_refused_where_a_column_may_pad() {
    let members = json!({
        "all": false, "top": true, "parents": [], "allow": [], "deny": ["A-41    "], "complete": true,
        "policy_version": 1,
    });
    let filter: Filter = serde_json::from_value(members).unwrap();
    let table = Table::new(Column::Text("id"));
    for dialect in [Dialect::Postgres, Dialect::MySql] {
        assert_eq!(filter.to_positional_sql(&table, dialect).unwrap_err().code(), "invalid_argument");
    }
    assert!(filter.to_positional_sql(&table, Dialect::Sqlite).is_ok());
}

#[test]
fn uuid_in_another_spelling_is_refused() {
    let members = json!({
        "all": false, "top": false, "parents": [], "allow": ["abcdef00000040008000000000000001"], "deny": [],
        "complete": true, "policy_version": 1,
    });
    let filter: Filter = serde_json::from_value(members).unwrap();
    let error = filter.to_positional_sql(&Table::new(Column::Uuid("id")), Dialect::Sqlite).unwrap_err();
    assert_eq!(error.code(), "invalid_argument");
}

#[test]
fn mysql_gets_no_numbered_parameter() {
    let case = &cases()[0];
    let error = case.filter().to_sql(&case.table(), Dialect::MySql, 1).unwrap_err();
    assert!(error.to_string().contains("`to_positional_sql`"), "{error}");
}
