//! Customers and comparisons, as far as the cases that all SDKs share can't express them.

use crate::{
    application::create_integration,
    server::{Server, item},
};
use charter_client::{
    application::{Charter, CompareOptions, CreateOptions, Error, NewCustomer, RoleOptions},
    types::{ChangeItem, GroupItem},
};
use serde_json::json;
use std::sync::atomic::{AtomicUsize, Ordering};

async fn example(charter: &Charter) -> Result<(), Box<dyn std::error::Error>> {
    use charter_client::application::{CompareOptions, Error, NewCustomer, RoleOptions};
    use charter_client::types::{ComparedKind, MemberItem};

    charter.put_role("admin", &["docs.*", "core.grant.manage"], RoleOptions::default()).await?;
    charter.create_customer("acme", NewCustomer::new("folder:docs", "alice", "admin")).await?;

    let options = CompareOptions::default().container("folder:acme").kinds(&[ComparedKind::Member]);
    let comparison = charter
        .repair(options, async |statement| {
            // Query your database here, and not before the call.
            for user in ["alice", "bob"] {
                statement.add(MemberItem::of_customer("folder:acme", user)).await?;
            }
            Ok::<(), Error>(())
        })
        .await?;
    assert!(comparison.differences.iter().all(|difference| difference.not_repaired.is_none()));
    Ok(())
}

async fn client_with_users(server: &Server) -> Charter {
    let charter = Charter::builder(&server.url, create_integration(server).await).build().unwrap();
    charter.apply(&["alice", "bob"].map(|id| item(json!({"user": {"external_id": id}})))).await.unwrap();
    charter
}

fn document(id: usize) -> ChangeItem {
    item(json!({"object": {"type": "doc", "external_id": id.to_string(), "parent": "folder:docs"}}))
}

#[tokio::test]
async fn example_of_the_readme_admits_the_missing_member() {
    let server = Server::start().await;
    let charter = client_with_users(&server).await;

    // A handler of a web server must be able to call it.
    let handler = charter.clone();
    tokio::spawn(async move { example(&handler).await.unwrap() }).await.unwrap();

    let customer = charter.acting_for("bob").unwrap().customers().try_next().await.unwrap().unwrap();
    assert_eq!(customer.external_id, "acme");
    let without_spaces = |text: &str| text.split_whitespace().collect::<String>();
    let readme = include_str!("../../README.md");
    let printed = readme.split("```").filter_map(|block| block.strip_prefix("rust")).nth(1).unwrap();
    assert!(without_spaces(include_str!("customers.rs")).contains(&without_spaces(printed)));
}

#[tokio::test]
async fn repair_reads_again_and_leaves_the_private_row_of_an_open_transaction() {
    let server = Server::start().await;
    let charter = client_with_users(&server).await;
    let mut private = document(2);
    private.object.as_mut().unwrap().inherits = Some(false);
    charter.apply(std::slice::from_ref(&private)).await.unwrap();
    let reads = AtomicUsize::new(0);

    let options = CompareOptions::default().types(&["doc"]).spare_seconds(3);
    let comparison = charter.repair(options, async |statement| {
        statement.add(document(1)).await?;
        let is_committed = reads.fetch_add(1, Ordering::Relaxed) > 0;
        if is_committed { statement.add(private.clone()).await } else { Ok(()) }
    });

    let differences = comparison.await.unwrap().differences;
    assert_eq!(differences.iter().map(|it| &it.change).collect::<Vec<_>>(), [&document(1)]);
    assert_eq!(reads.into_inner(), 2);
}

#[tokio::test]
async fn ignored_error_of_a_statement_removes_nothing() {
    let server = Server::start().await;
    let charter = client_with_users(&server).await;
    charter.apply(&[document(1), document(2)]).await.unwrap();

    let options = CompareOptions::default().types(&["doc"]).repair();
    let compared = charter
        .compare(options, async |statement| {
            statement.add(document(1)).await?;
            // The server refuses the page that has an item of no kind.
            statement.add(ChangeItem::default()).await?;
            let mut refused = false;
            for _ in 0..500 {
                refused |= statement.add(GroupItem::new("team".parse().unwrap())).await.is_err();
            }
            assert!(refused);
            Ok::<(), Error>(())
        })
        .await;

    assert_eq!(compared.unwrap_err().code(), "invalid_value");
    let mut documents = charter.objects("doc");
    for id in ["1", "2"] {
        assert_eq!(documents.try_next().await.unwrap().unwrap().external_id, id);
    }
}

#[tokio::test]
async fn last_administrator_stays_if_the_customer_asks_for_it() {
    let server = Server::start().await;
    let charter = client_with_users(&server).await;
    charter
        .put_role("admin", &["docs.*", "core.grant.manage"], RoleOptions::default().name("Owner"))
        .await
        .unwrap();
    let customer = NewCustomer::new("folder:docs", "alice", "admin");
    charter.create_customer("acme", customer.keep_administrator()).await.unwrap();
    charter.apply(&[item(json!({"member": {"customer": "folder:acme", "user": "bob"}}))]).await.unwrap();

    let left = charter.acting_for("alice").unwrap().remove_member("acme", "alice", "bob").await;

    assert_eq!(left.unwrap_err().code(), "last_administrator");
    assert!(charter.customers().try_next().await.unwrap().unwrap().keep_administrator);
    assert_eq!(charter.roles().try_next().await.unwrap().unwrap().name, "Owner");
}

#[tokio::test]
async fn customer_is_created_left_and_removed() {
    let server = Server::start().await;
    let charter = Charter::builder(&server.url, create_integration(&server).await).build().unwrap();
    charter.apply(&[item(json!({"user": {"external_id": "alice"}}))]).await.unwrap();
    charter.put_role("admin", &["docs.*"], RoleOptions::default()).await.unwrap();
    let customer = NewCustomer::new("folder:docs", "alice", "admin");
    charter.create_customer("acme", customer).await.unwrap();
    charter
        .acting_for("alice")
        .unwrap()
        .create("doc:1", "folder:acme", CreateOptions::default().creator_role("admin"))
        .await
        .unwrap();

    charter.remove_member("acme", "alice", "bob").await.unwrap();
    charter.create_customer("acme", customer).await.unwrap();
    assert!(!charter.can("alice", "docs.doc.read", "doc:1").await.unwrap());

    assert_eq!(charter.preview_customer_removal("acme").await.unwrap().unwrap().objects, 2);
    charter.remove_customer("acme").await.unwrap();
    assert_eq!(charter.preview_customer_removal("acme").await.unwrap(), None);
}
