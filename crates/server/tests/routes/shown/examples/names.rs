//! Names in questions about the past, and in suggested commands.

use super::{Site, assert_has, assert_lacks};
use serde_json::{Value, json};

#[tokio::test]
async fn name_of_a_user_means_its_holder_in_the_span() {
    let site = Site::new().await;
    site.all(&["user create sam", "grant allow sam -p docs.doc.read --on folder:top"]).await;
    let first = site.api.id_of("sam").to_string();
    let then = site.api.head();
    site.all(&["user offboard sam --yes", "user edit sam --username sam-2026"]).await;
    let report = format!("what sam --from 0 --to {then}");
    assert_has(&site.run(&report).await, "folder:top");
    site.all(&["user create sam"]).await;
    let second = site.api.id_of("sam").to_string();

    assert_has(&site.run(&report).await, "folder:top");
    assert_has(&site.run(&format!("check sam docs.doc.read doc:plan --as-of {then}")).await, "yes");
    assert_has(
        &site.run(&format!("audit --subject sam --to {then}")).await,
        "ada gave sam-2026 docs.doc.read",
    );
    for question in [
        "what sam --from 0",
        "audit --subject sam --from 0",
        "audit --actor sam --from 0",
        &format!("audit diff --from {then} --user sam"),
    ] {
        let refusal = site.run(question).await;
        assert_has(&refusal, "several users had this name during this time");
        assert_has(&refusal, &format!("`{second}` or `{first}`"));
    }
    let today = site.run("audit --subject sam").await;
    assert_has(&today, &format!("The name `sam` means {second} here. At other times it meant {first}"));
    assert_lacks(&today, "offboarded");
}

#[tokio::test]
async fn deleted_object_and_group_have_a_history_under_their_names() {
    let site = Site::new().await;
    site.all(&["object create doc:x", "object rm doc:x --yes", "group rm team --yes"]).await;

    assert_has(&site.run("audit --object doc:x").await, "ada deleted");
    assert_has(&site.run("audit --subject group:team").await, "ada added bob to group:");

    site.all(&["object create doc:x"]).await;
    let printed = site.run("audit --object doc:x").await;
    assert_has(&printed, "The name `doc:x` means ");
    assert_lacks(&printed, "ada deleted");
    assert_has(&site.run("audit --object doc:x --from 0").await, "several objects had this name");
}

#[tokio::test]
async fn reader_of_one_object_learns_nothing_about_earlier_names() {
    let site = Site::new().await;
    site.all(&["object create doc:x", "object rm doc:x --yes"]).await;
    let token = site.api.user("kim").await;
    site.api.grant("user:kim", &["core.audit.read", "docs.doc.read"], "folder:top").await;
    let ask = async |name: &str| {
        site.api.by(&token, "GET", &format!("/audit?object=doc:{name}"), Value::Null).await
    };

    assert_eq!(
        ask("x").await.refused(404, "not_found").text_without_name(),
        ask("y").await.text_without_name()
    );
}

#[tokio::test]
async fn suggested_command_quotes_the_id_of_an_object() {
    let site = Site::new().await;
    for id in ["x;touch MARK;y", "Q1 plan", "o'n"] {
        site.api.admin("POST", "/objects", json!({"type": "doc", "external_id": id})).await.ok(201);
        let object = format!("doc:{id}");

        let printed =
            site.run(&format!("why bob docs.doc.read {}", shlex::try_quote(&object).unwrap())).await;

        let command = printed.lines().find_map(|line| line.strip_prefix("To ask for it: ")).unwrap();
        assert_eq!(
            shlex::split(command).unwrap(),
            ["charter", "request", "ask", &object, "-p", "docs.doc.read"]
        );
    }
}
