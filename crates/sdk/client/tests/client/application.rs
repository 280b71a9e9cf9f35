//! The client of an application. The cases that all SDKs share test it further, with outages and lost responses.

use crate::server::Server;
use charter_client::{BuildError, application::Charter};
use serde_json::json;

async fn example(url: &str, token: &str) -> Result<(), Box<dyn std::error::Error>> {
    use charter_client::application::{Access, Charter, CreateOptions, ErrorKind};
    use charter_client::types::UserItem;

    let charter = Charter::builder(url, token).build()?;
    charter.apply(&[UserItem::new("alice".parse()?).into(), UserItem::new("bob".parse()?).into()]).await?;
    charter.share("folder:docs", "user:alice", &Access::permissions(["docs.doc.create"]), None).await?;

    // Charter's guards judge Alice, who owns what she creates.
    let alice = charter.acting_for("alice")?;
    alice.create("doc:42", "folder:docs", CreateOptions::default()).await?;
    alice.share("doc:42", "user:bob", &Access::permissions(["docs.doc.read"]), None).await?;

    assert!(charter.can("bob", "docs.doc.read", "doc:42").await?);
    let refused = charter.require("bob", "docs.doc.manage", "doc:42").await;
    assert!(refused.is_err_and(|error| error.kind() == ErrorKind::Denied));

    let filter = charter.filter("bob", "docs.doc.read", "doc", None).await?;
    assert!(filter.selects("42", Some("docs")));
    Ok(())
}

#[tokio::test]
async fn example_of_the_readme_works() {
    let server = Server::start().await;
    let token = create_integration(&server).await;

    // A handler of a web server must be able to call it.
    let url = server.url.clone();
    tokio::spawn(async move { example(&url, &token).await.unwrap() }).await.unwrap();

    let without_spaces = |text: &str| text.split_whitespace().collect::<String>();
    let readme = include_str!("../../README.md");
    let printed = readme.split("```").find_map(|block| block.strip_prefix("rust")).unwrap();
    assert!(without_spaces(include_str!("application.rs")).contains(&without_spaces(printed)));
}

#[test]
fn token_is_never_printed_and_a_damaged_one_is_refused() {
    let builder = Charter::builder("http://127.0.0.1:1", "cht_secret");
    assert!(!format!("{builder:?}").contains("cht_secret"));
    assert!(!format!("{:?}", builder.build().unwrap()).contains("cht_secret"));
    for token in ["", "cht_secret\n"] {
        assert!(matches!(
            Charter::builder("http://127.0.0.1:1", token).build(),
            Err(BuildError::InvalidToken)
        ));
    }
}

pub(crate) async fn create_integration(server: &Server) -> String {
    let permission =
        |action: &str, of: &str| json!({"key": format!("docs.doc.{action}"), "object_types": [of]});
    let catalog = json!({
        "permissions": [permission("read", "doc"), permission("create", "folder"), permission("manage", "doc")],
        "object_types": [
            {"name": "doc", "read": "docs.doc.read", "create": "docs.doc.create", "manage": "docs.doc.manage"},
        ],
    });
    let created =
        server.create("/integrations", json!({"name": "docs", "folder": "docs", "catalog": catalog})).await;

    created.get("secret").unwrap().as_str().unwrap().to_owned()
}
