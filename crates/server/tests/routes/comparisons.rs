//! An application states what a container should hold, and the server reports or repairs the difference.

use crate::{
    customers::{acme_with_a_diary, can},
    integrations::{Docs, READ},
    support::Reply,
};
use serde_json::{Value, json};

/// A statement that has begun.
struct Statement<'a> {
    docs: &'a Docs,
    cursor: Value,
    receipts: Vec<Value>,
    differences: Vec<Value>,
}

impl<'a> Statement<'a> {
    async fn begin(docs: &'a Docs, terms: Value) -> Self {
        let cursor = docs.send("POST", "/comparisons", terms).await.ok(200).body["cursor"].clone();
        Self { docs, cursor, receipts: Vec::new(), differences: Vec::new() }
    }

    async fn page(&mut self, items: &[Value]) {
        let sent = json!({"cursor": self.cursor, "changes": items});
        let reply = self.docs.send("POST", "/comparisons", sent).await.ok(200);
        self.receipts.push(reply.body["receipt"].clone());
        self.take(&reply);
    }

    async fn try_end(&self) -> Reply {
        self.docs
            .send("POST", "/comparisons", json!({"cursor": self.cursor, "receipts": self.receipts}))
            .await
    }

    async fn end(mut self) -> Vec<Value> {
        while !self.cursor.is_null() {
            let reply = self.try_end().await.ok(200);
            self.take(&reply);
        }
        self.differences
    }

    fn take(&mut self, reply: &Reply) {
        self.cursor = reply.body["cursor"].clone();
        self.differences.extend(reply.body["differences"].as_array().unwrap().iter().cloned());
    }
}

pub(crate) async fn compare(docs: &Docs, terms: Value, items: &[Value]) -> Vec<Value> {
    let mut statement = Statement::begin(docs, terms).await;
    for page in items.chunks(500) {
        statement.page(page).await;
    }
    statement.end().await
}

fn all_of_acme(dry_run: bool) -> Value {
    let kinds = ["group", "member", "role", "grant", "ceiling", "customer"];
    json!({"container": "folder:acme", "types": ["doc", "folder"], "kinds": kinds, "dry_run": dry_run})
}

fn doc(key: &str) -> Value {
    json!({"object": {"type": "doc", "external_id": key, "parent": "folder:acme"}})
}

fn reader(user: &str, key: &str) -> Value {
    json!({"grant": {"subject": format!("user:{user}"), "permissions": [READ], "scope": format!("doc:{key}")}})
}

fn removed(mut item: Value) -> Value {
    item["remove"] = json!(true);
    item
}

/// What the fixture has put into `acme`, and some more items.
fn acme_and(more: &[Value]) -> Vec<Value> {
    let members =
        ["acme0", "acme1", "acme2"].map(|user| json!({"member": {"customer": "folder:acme", "user": user}}));
    let grants = [
        json!({"access": {"subject": "user:acme0", "role": "admin", "scope": "folder:acme"}}),
        json!({"grant": {"subject": "group:acme/members", "permissions": ["docs.doc.create"], "scope": "folder:acme"}}),
    ];
    [&members[..], &grants, more].concat()
}

fn reasons(differences: &[Value]) -> Vec<&str> {
    differences.iter().map(|it| it["not_repaired"]["code"].as_str().unwrap_or("repaired")).collect()
}

#[tokio::test]
async fn surplus_of_every_kind_is_found_and_removed_in_one_container() {
    let docs = Docs::with_acme().await;
    docs.add_customer("zenith").await;
    let stated = acme_and(&[doc("kept"), json!({"group": {"slug": "acme/admins"}})]);
    docs.apply(json!(stated)).await;
    let planted = [
        json!({"member": {"group": "acme/admins", "user": "acme1"}}),
        json!({"group": {"slug": "acme/surplus"}}),
        json!({"role": {"slug": "acme/surplus", "permissions": [READ]}}),
        json!({"ceiling": {"slug": "frozen", "scope": "folder:acme", "permissions": ["docs.doc.manage"]}}),
        json!({"customer": {"external_id": "branch", "parent": "folder:acme"}}),
        doc("surplus"),
        reader("acme1", "kept"),
    ];
    docs.apply(json!(planted)).await;

    let version = docs.api.head();
    let preview = compare(&docs, all_of_acme(true), &stated).await;
    assert_eq!(docs.api.head(), version);
    let kind_of =
        |it: &Value| it["change"].as_object().unwrap().keys().find(|key| *key != "remove").unwrap().clone();
    let mut kinds: Vec<String> = preview.iter().map(kind_of).collect();
    kinds.sort();
    assert_eq!(kinds, ["ceiling", "customer", "grant", "group", "member", "object", "role"]);
    let listed: Vec<&Value> = preview.iter().map(|it| &it["change"]).collect();
    assert!(!json!(listed).to_string().contains("null"), "{listed:?}");
    let tried = docs.send("POST", "/changes", json!({"changes": listed, "dry_run": true})).await.ok(200);
    assert_eq!(tried.texts("results", "outcome"), ["removed"; 7]);

    assert_eq!(compare(&docs, all_of_acme(false), &stated).await, preview);
    assert_eq!(compare(&docs, all_of_acme(true), &stated).await, Vec::<Value>::new());
    assert!(can(&docs, "acme0", READ, "doc:kept").await && !can(&docs, "acme1", READ, "doc:kept").await);
    assert!(can(&docs, "zenith0", READ, "folder:zenith").await);
}

#[tokio::test]
async fn later_page_names_what_an_earlier_page_creates() {
    let docs = Docs::with_acme().await;
    let pages = [
        json!({"user": {"external_id": "zoe"}}),
        json!({"customer": {"external_id": "lost", "parent": "folder:docs"}}),
        json!({"role": {"slug": "lost/reader", "permissions": [READ]}}),
        json!({"member": {"customer": "folder:lost", "user": "zoe"}}),
        json!({"access": {"subject": "user:zoe", "role": "lost/reader", "scope": "folder:lost"}}),
    ];
    for dry_run in [true, false] {
        let mut statement = Statement::begin(&docs, json!({"dry_run": dry_run})).await;
        for item in &pages {
            statement.page(std::slice::from_ref(item)).await;
        }
        assert_eq!(statement.end().await, vec![json!({"outcome": "created", "item": 0}); 5]);
    }
    assert!(can(&docs, "zoe", READ, "folder:lost").await);
}

#[tokio::test]
async fn changes_after_the_beginning_are_neither_removed_nor_brought_back() {
    let docs = Docs::with_acme().await;
    let stated = acme_and(&[doc("kept"), doc("deleted"), reader("acme1", "kept"), reader("acme2", "kept")]);
    docs.apply(json!([doc("kept"), doc("deleted"), doc("surplus"), reader("acme1", "kept")])).await;
    let mut statement = Statement::begin(&docs, all_of_acme(false)).await;
    docs.apply(json!([
        removed(reader("acme1", "kept")),
        reader("acme2", "kept"),
        removed(reader("acme2", "kept")),
        removed(doc("deleted")),
        {"member": {"customer": "folder:acme", "user": "acme2"}, "remove": true},
        {"member": {"customer": "folder:acme", "user": "bob"}},
        doc("new"),
        reader("bob", "surplus"),
    ]))
    .await;
    let version = docs.api.head();

    statement.page(&stated).await;

    assert_eq!(reasons(&statement.end().await), ["stale"; 4]);
    assert_eq!(docs.api.head(), version);
}

#[tokio::test]
async fn user_who_was_erased_after_the_beginning_is_not_brought_back() {
    let docs = Docs::with_acme().await;
    let mut statement = Statement::begin(&docs, json!({})).await;
    docs.apply(json!([{"user": {"external_id": "acme2", "erase": true}, "remove": true}])).await;

    statement.page(&[json!({"user": {"external_id": "acme2"}})]).await;

    assert_eq!(reasons(&statement.end().await), ["stale"]);
}

#[tokio::test]
async fn statement_that_is_empty_or_lacks_a_page_removes_nothing() {
    let docs = Docs::with_acme().await;
    docs.apply(json!([doc("one"), doc("two")])).await;
    let version = docs.api.head();
    let documents = json!({"container": "folder:acme", "types": ["doc"]});
    let mut statement = Statement::begin(&docs, documents.clone()).await;
    statement.try_end().await.refused(422, "empty");
    statement.page(&[]).await;
    statement.try_end().await.refused(422, "empty");
    statement.page(&[doc("one")]).await;
    statement.page(&[doc("two")]).await;
    let late_option = json!({"cursor": statement.cursor, "receipts": statement.receipts, "dry_run": true});
    docs.send("POST", "/comparisons", late_option).await.refused(422, "invalid_value");
    statement.receipts.pop();
    statement.try_end().await.refused(422, "invalid_value");
    statement.cursor = json!(format!("e30{}", statement.cursor.as_str().unwrap()));
    statement.try_end().await.refused(400, "invalid_cursor");
    assert_eq!(docs.api.head(), version);

    let mut emptied = documents;
    emptied["allow_empty"] = json!(true);
    assert_eq!(reasons(&compare(&docs, emptied, &[]).await), ["repaired"; 2]);
}

#[tokio::test]
async fn refused_difference_keeps_no_other_access() {
    let docs = Docs::with_acme().await;
    let inner = json!({"object": {"type": "doc", "external_id": "inner", "parent": "folder:box"}});
    let folder = json!({"object": {"type": "folder", "external_id": "box", "parent": "folder:acme"}});
    docs.apply(json!([folder, inner, doc("other"), reader("acme1", "inner")])).await;
    let stated = acme_and(&[
        inner,
        doc("other"),
        reader("bob", "inner"),
        reader("acme2", "typo"),
        reader("acme2", "other"),
    ]);

    let differences = compare(&docs, all_of_acme(false), &stated).await;

    assert_eq!(reasons(&differences), ["above_ceiling", "not_found", "repaired", "repaired", "not_empty"]);
    assert!(can(&docs, "acme2", READ, "doc:other").await && !can(&docs, "acme1", READ, "doc:inner").await);
}

#[tokio::test]
async fn surplus_of_a_large_container_comes_in_pages() {
    let docs = Docs::with_acme().await;
    let all: Vec<Value> = (0..2_400).map(|number| doc(&number.to_string())).collect();
    for batch in all.chunks(800) {
        docs.apply(json!(batch)).await;
    }
    let stated: Vec<Value> = all.into_iter().step_by(2).collect();
    let terms = |dry_run| json!({"container": "folder:acme", "types": ["doc"], "dry_run": dry_run});

    for (dry_run, surplus) in [(true, 1_200), (false, 1_200), (true, 0)] {
        assert_eq!(compare(&docs, terms(dry_run), &stated).await.len(), surplus);
    }
}

#[tokio::test]
async fn only_an_application_compares_and_only_as_itself() {
    let docs = Docs::with_acme().await;
    docs.api.admin("POST", "/comparisons", json!({})).await.refused(403, "integration_boundary");
    docs.send_for("acme0", "POST", "/comparisons", json!({})).await.refused(403, "integration_boundary");
    let statement = Statement::begin(&docs, json!({"allow_empty": true, "types": ["doc"]})).await;
    let other = crate::integrations::create_empty(&docs.api, "wiki").await;
    let end = json!({"cursor": statement.cursor, "receipts": []});
    docs.api.by(&other, "POST", "/comparisons", end).await.refused(400, "invalid_cursor");
}

#[tokio::test]
async fn repaired_removal_of_a_member_leaves_their_objects_with_the_customer() {
    let member = |user: &str| json!({"member": {"customer": "folder:acme", "user": user}});
    let terms = json!({"container": "folder:acme", "kinds": ["member"]});
    for is_stated in [false, true] {
        let docs = acme_with_a_diary().await;
        let mut stated = vec![member("acme0"), member("acme2"), member("alice")];
        if is_stated {
            // Only the first half of the removal has arrived.
            docs.apply(json!([removed(json!({"member": {"group": "acme/members", "user": "acme1"}}))])).await;
            stated.push(removed(member("acme1")));
        }

        let differences = compare(&docs, terms.clone(), &stated).await;

        assert_eq!(reasons(&differences), ["repaired"]);
        assert_eq!(compare(&docs, terms.clone(), &stated).await, Vec::<Value>::new());
        docs.apply(json!([member("acme1")])).await;
        assert!(!can(&docs, "acme1", READ, "doc:diary").await);
    }
}

#[tokio::test]
async fn member_who_is_surplus_in_another_excepted_group_stays_a_member() {
    let docs = acme_with_a_diary().await;
    docs.apply(json!([
        {"group": {"slug": "acme/guests", "members": ["acme1"]}},
        {"ceiling": {"slug": "only", "scope": "folder:acme", "excepts": ["acme/members", "acme/guests"]}},
    ]))
    .await;
    let stated = ["acme0", "acme1", "acme2", "alice"]
        .map(|user| json!({"member": {"customer": "folder:acme", "user": user}}));

    let differences = compare(&docs, json!({"container": "folder:acme", "kinds": ["member"]}), &stated).await;

    assert_eq!(
        differences[0]["change"],
        removed(json!({"member": {"group": "acme/guests", "user": "acme1"}}))
    );
    assert!(can(&docs, "acme1", READ, "doc:diary").await);
}

#[tokio::test]
async fn repair_that_gives_access_spares_recent_changes_and_a_revocation_never_waits() {
    let docs = Docs::with_acme().await;
    let mut private = doc("private");
    private["object"]["inherits"] = json!(false);
    docs.apply(json!([doc("open"), reader("acme1", "open"), private, reader("acme2", "open")])).await;
    docs.apply(json!([removed(reader("acme1", "open"))])).await;
    // The database does not have the private document and the revocation yet, and never had the grant to `acme2`.
    let stated = acme_and(&[doc("open"), reader("acme1", "open")]);
    let mut terms = all_of_acme(false);
    terms["spare_seconds"] = json!(300);

    let mut statement = Statement::begin(&docs, terms).await;
    statement.page(&stated).await;
    let end = statement.try_end().await.ok(200);

    assert!(end.body["read_again_in_ms"].is_u64(), "{}", end.text);
    assert!(!can(&docs, "acme1", READ, "doc:open").await && !can(&docs, "acme2", READ, "doc:open").await);
    docs.send("GET", "/objects/doc/private", Value::Null).await.ok(200);
}

#[tokio::test]
async fn repair_that_admits_a_member_keeps_what_the_statement_gives_them() {
    let docs = Docs::with_acme().await;
    let team = json!({"group": {"slug": "acme/team", "members": ["acme1"]}});
    let stated = acme_and(&[doc("plan2"), team, reader("acme1", "plan2")]);
    docs.apply(json!(stated)).await;
    docs.apply(json!([doc("old"), reader("acme1", "old")])).await;
    docs.apply(json!([removed(json!({"member": {"group": "acme/members", "user": "acme1"}}))])).await;

    let repaired = compare(&docs, json!({"container": "folder:acme"}), &stated).await;

    assert_eq!(reasons(&repaired), ["repaired"]);
    assert_eq!(compare(&docs, json!({"dry_run": true}), &stated).await, [Value::Null; 0]);
    assert!(!can(&docs, "acme1", READ, "doc:old").await);
}

#[tokio::test]
async fn dry_run_refuses_an_unknown_role_unless_an_earlier_page_creates_one() {
    let docs = Docs::new().await;
    let role = json!({"role": {"slug": "auditor", "permissions": [READ]}});
    let share = json!({"access": {"subject": "user:bob", "scope": "doc:plan", "role": "auditor"}});
    let dry_run = json!({"dry_run": true});
    let shares = std::slice::from_ref(&share);
    assert_eq!(reasons(&compare(&docs, dry_run.clone(), shares).await), ["not_found"]);

    let mut statement = Statement::begin(&docs, dry_run).await;
    statement.page(&[role]).await;
    statement.page(shares).await;

    assert_eq!(reasons(&statement.end().await), ["repaired"; 2]);
}
