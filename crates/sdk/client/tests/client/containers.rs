//! An application with its own containers, and rows that it does not register.

use crate::{application::create_integration, server::Server};
use charter_client::{
    application::{Charter, Check, Column, Dialect, Filter, NewCustomer, Table},
    types::{CheckBatchRequest, CheckItem, CheckRequest, FilterRequest},
};
use charter_events::PermissionKey;
use serde_json::json;

const READ: &str = "docs.doc.read";
const FILE: &str = "namespace: docs
revision: 1
permissions: [{key: docs.doc.read, object_types: [doc]}, {key: docs.team.use, object_types: [team]}]
object_types: [{name: team, container: true, read: docs.team.use, create: docs.team.use, manage: docs.team.use}]
roles: [{slug: member, permissions: [docs.doc.read]}]
";

#[tokio::test]
async fn customer_of_a_container_type_reaches_its_unregistered_rows_until_it_is_removed() {
    let server = Server::start().await;
    let token = create_integration(&server).await;
    let charter = Charter::builder(&server.url, token).build().unwrap().with_customer_type("team");
    let planned = charter.dry_run_catalog(FILE).await.unwrap();
    assert_eq!(charter.apply_catalog(FILE).await.unwrap().changes, planned.changes);
    assert_eq!(charter.catalog("docs").await.unwrap().roles.len(), 1);
    charter.apply(&[crate::server::item(json!({"user": {"external_id": "alice"}}))]).await.unwrap();
    let customer = NewCustomer::new("folder:docs", "alice", "member");
    charter.create_customer("7", customer).await.unwrap();

    assert!(charter.can_in("alice", READ, "doc:1", "team:7", false).await.unwrap());
    let row = Check::new(READ, "doc:1");
    let checks = [
        row.in_parent("team:7").private(false),
        row.in_parent("team:7").private(true),
        row.private(true).in_parent("team:7"),
    ];
    assert_eq!(charter.check_each("alice", &checks).await.unwrap(), [true, false, false]);
    let unstated = charter.check_each("alice", &[row.in_parent("team:7")]).await;
    assert_eq!(unstated.unwrap_err().code(), "invalid_argument");
    let filter = charter.filter_by_parents("alice", READ, "doc", None, &["team"]).await.unwrap();
    assert!(filter.selects_in("1", "team:7") && !filter.selects_in("1", "folder:7"));
    let in_teams =
        Table::new(Column::Integer("id")).parent("team", Column::Integer("team_id")).without_private_rows();
    assert!(filter.to_sql(&in_teams, Dialect::Sqlite, 1).is_ok());
    let also_in_folders = in_teams.parent("folder", Column::Text("folder_id")).without_private_rows();
    let error = filter.to_sql(&also_in_folders, Dialect::Sqlite, 1).unwrap_err();
    assert!(error.to_string().contains("leaves out parents of the type `folder`"), "{error}");
    assert_eq!(
        charter.filter("alice", READ, "doc", None).await.unwrap_err().code(),
        "containers_not_understood"
    );

    charter.remove_customer("7").await.unwrap();
    assert!(!charter.can_in("alice", READ, "doc:1", "team:7", false).await.unwrap());
}

#[test]
fn filter_that_does_not_fit_the_table_is_refused() {
    let table =
        Table::new(Column::Integer("id")).parent("team", Column::Integer("team_id")).without_private_rows();
    for (member, value, cause) in [
        ("container_parents", json!({"project": ["1"]}), "`project`"),
        ("parents", json!(["1"]), "`folder`"),
        ("deny", json!(["07"]), "register the row under the id that the database prints"),
        ("deny", json!(["readme"]), "`id`"),
    ] {
        let mut members = json!({
            "all": false, "top": false, "parents": [], "allow": [], "deny": [], "complete": true, "policy_version": 1,
        });
        members[member] = value;
        let filter: Filter = serde_json::from_value(members).unwrap();
        let error = filter.to_sql(&table, Dialect::Postgres, 1).unwrap_err();
        assert!(error.to_string().contains(cause), "{error}");
    }
}

#[test]
fn struct_literals_of_earlier_programs_compile_and_send_no_new_member() {
    let key = || READ.parse::<PermissionKey>().unwrap();
    let check = CheckRequest::new(key());
    let checks = vec![CheckItem::new(key())];
    let batch = CheckBatchRequest::new(checks);
    let filter = FilterRequest::new(key(), "doc");

    assert_eq!(json!(check), json!({"permission": READ}));
    assert_eq!(json!(batch), json!({"checks": [{"permission": READ}]}));
    assert_eq!(json!(filter), json!({"permission": READ, "type": "doc"}));
}
