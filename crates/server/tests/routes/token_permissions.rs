//! A token with limited permissions. Whatever its holder reads about their own access shows what the token may do, in
//! every question and on every row.

use crate::{
    authzen::question,
    authzen_agreement::{KEYS, OBJECTS, RandomInstallation},
    support::{Api, Reply},
};
use serde_json::{Value, json};

const SEEDS: u64 = 6;

/// Permissions of tokens: some of the tested keys or all of them, with and without the permission to evaluate others.
const TOKEN_PERMISSIONS: [&[&str]; 6] = [
    &["lib.doc.read"],
    &["lib.doc.*", "core.folder.read"],
    &["core.*"],
    &["core.decision.read", "lib.doc.read"],
    &["core.decision.read", "core.grant.read", "lib.doc.edit", "lib.doc.share"],
    &["*"],
];

fn allows(permissions: &[&str], key: &str) -> bool {
    permissions.iter().any(|item| match item.strip_suffix('*') {
        Some(prefix) => key.starts_with(prefix),
        None => *item == key,
    })
}

/// A user with an unrestricted token and one with limited permissions.
struct TokenHolder<'a> {
    api: &'a Api,
    name: &'a str,
    unrestricted: String,
    limited: String,
    permissions: &'a [&'a str],
}

impl TokenHolder<'_> {
    async fn post(&self, path: &str, body: Value) -> Reply {
        self.api.by(&self.limited, "POST", path, body).await
    }

    /// Returns whether the token has a permission, and asserts that every question about it agrees.
    async fn check(&self, key: &str, object: Option<&str>) -> bool {
        let question_body = json!({"permission": key, "object": object});
        let without_limits = self.api.by(&self.unrestricted, "POST", "/check", question_body.clone()).await;
        let expected = without_limits.body["allowed"] == true && allows(self.permissions, key);
        let checked = self.post("/check", question_body.clone()).await;
        assert_eq!(checked.body["allowed"] == true, expected, "{key} {object:?}: {}", checked.text);
        assert!(expected || [200, 404].contains(&checked.status), "{}", checked.text);

        let named = json!({"user": self.name, "permission": key, "object": object});
        let named = self.post("/check", named).await;
        let same =
            |reply: &Reply| (reply.status, reply.body["allowed"].clone(), reply.body["reason_code"].clone());
        assert_eq!(same(&named), same(&checked), "by name: {key} {object:?}");
        let batch = json!({"checks": [{"permission": key, "object": object}]});
        let batch = self.post("/check/batch", batch).await;
        assert_eq!(batch.status, checked.status, "{}", batch.text);
        let explanation = self.post("/explain", question_body).await;
        assert_eq!(explanation.status, checked.status, "{}", explanation.text);
        if checked.status == 200 {
            for member in ["allowed", "reason_code", "grants"] {
                assert_eq!(batch.body["results"][0][member], checked.body[member], "{key} {object:?}");
                assert_eq!(explanation.body["decision"][member], checked.body[member], "{key} {object:?}");
            }
            assert_eq!(explanation.body["token_allows"], allows(self.permissions, key));
            let is_token_the_reason = without_limits.body["allowed"] == true && !expected;
            assert_eq!(
                checked.body["reason_code"] == "token_too_narrow",
                is_token_the_reason,
                "{}",
                checked.text
            );
            let without = &explanation.body["decision_without_token"];
            assert_eq!(*without != Value::Null, is_token_the_reason, "{}", explanation.text);
            if is_token_the_reason {
                assert_eq!(
                    without["reason_code"], without_limits.body["reason_code"],
                    "{}",
                    explanation.text
                );
            }
        }
        let row = self.effective(key, object).await;
        assert_eq!(row["state"] == "allowed", expected, "{key} {object:?}: {row}");
        if row != Value::Null && checked.status == 200 {
            assert_eq!(row["reason_code"], checked.body["reason_code"], "{key} {object:?}");
        }
        expected
    }

    async fn effective(&self, key: &str, object: Option<&str>) -> Value {
        let reply = self.post("/effective", json!({"object": object})).await;
        assert!([200, 404].contains(&reply.status), "{}", reply.text);
        let rows = reply.body["permissions"].as_array();
        rows.and_then(|rows| rows.iter().find(|row| row["permission"] == key)).cloned().unwrap_or_default()
    }

    /// Asserts that lists, rows and AuthZEN agree with the decision on one permission and object.
    async fn lists_agree(&self, key: &str, kind: &str, name: &str, expected: bool) {
        let object = format!("{kind}:{name}");
        let label = format!("{} with {:?}: {key} on {object}", self.name, self.permissions);
        let listed = self.post("/allowed-objects", json!({"permission": key, "type": kind})).await.ok(200);
        assert_eq!(listed.texts("objects", "external_id").contains(&name.to_owned()), expected, "{label}");
        if !allows(self.permissions, key) {
            assert_eq!(listed.body["all"], false, "{label}");
        }
        let row = self.api.by(&self.limited, "GET", &format!("/objects/{kind}/{name}"), Value::Null).await;
        if row.status == 200 && kind == "doc" {
            let allowed = row.body["permissions"].as_array().unwrap().contains(&json!(key));
            assert_eq!(allowed, expected, "{label}: {}", row.text);
        }
        let subjects = self.post("/who-can", json!({"permission": key, "object": object})).await;
        if subjects.status == 200 {
            let rows = subjects.body["users"].as_array().unwrap();
            let own = rows.iter().find(|row| row["user"]["username"] == self.name);
            let is_listed = own.map(|row| row.get("token_allows") != Some(&json!(false)));
            assert_eq!(is_listed.unwrap_or(false), expected, "{label}: {}", subjects.text);
            assert!(
                rows.iter()
                    .all(|row| row["user"]["username"] == self.name || row.get("token_allows").is_none())
            );
        }
        self.standard_agrees(key, kind, name, expected, &label).await;
    }

    async fn standard_agrees(&self, key: &str, kind: &str, name: &str, expected: bool, label: &str) {
        let evaluate = async |path: &str| {
            let reply = self.post(&format!("/access/v1/{path}"), question(self.name, key, kind, name)).await;
            assert!([200, 403].contains(&reply.status), "{label}: {}", reply.text);
            reply
        };
        let evaluation = evaluate("evaluation").await;
        if evaluation.status == 403 {
            return;
        }
        assert_eq!(evaluation.body["decision"] == true, expected, "{label}: {}", evaluation.text);
        let resources = evaluate("search/resource").await;
        assert_eq!(
            resources.texts("results", "id").contains(&name.to_owned()),
            expected,
            "{label}: {}",
            resources.text
        );
        let actions = evaluate("search/action").await.ok(200);
        if kind == "doc" && key.starts_with("lib.doc.") {
            let names = KEYS.iter().find(|(known, _)| *known == key).map_or(&[][..], |(_, names)| *names);
            let action = names.first().copied().unwrap_or(key).to_owned();
            assert_eq!(
                actions.texts("results", "name").contains(&action),
                expected,
                "{label}: {}",
                actions.text
            );
        }
        let subjects = evaluate("search/subject").await;
        if subjects.status == 200 && !subjects.body["results"].as_array().unwrap().is_empty() {
            let own = subjects.texts("results", "id").contains(&self.name.to_owned());
            assert_eq!(own, expected, "{label}: {}", subjects.text);
        }
    }
}

#[tokio::test]
async fn every_question_about_oneself_respects_token_permissions() {
    let mut allowed_count = 0;
    let mut excluded_count = 0;
    for seed in 0..SEEDS {
        let installation = RandomInstallation::new(100 + seed).await;
        let api = &installation.api;
        for (index, name) in ["ada", "u0", "u1"].into_iter().enumerate() {
            let permissions = TOKEN_PERMISSIONS[(seed as usize + index) % TOKEN_PERMISSIONS.len()];
            let user = api.id_of(name);
            let unrestricted = api.token(user, None).await;
            let limited = api.token(user, Some(permissions)).await;
            let holder = TokenHolder { api, name, unrestricted, limited, permissions };
            for (key, _) in KEYS {
                let mut results = Vec::new();
                for (kind, object) in OBJECTS {
                    let expected = holder.check(key, Some(&format!("{kind}:{object}"))).await;
                    holder.lists_agree(key, kind, object, expected).await;
                    results.push(expected);
                }
                let platform_wide = holder.check(key, None).await;
                let me = api.by(&holder.limited, "GET", "/user/me", Value::Null).await.ok(200);
                let listed = me.body["permissions"].as_array().unwrap().contains(&json!(key));
                assert_eq!(listed, platform_wide, "{name} {key}: {}", me.text);
                assert_eq!(
                    me.body["administrator"],
                    name == "ada" && permissions.contains(&"*"),
                    "{name} {permissions:?}"
                );
                allowed_count += results.iter().filter(|expected| **expected).count();
                excluded_count += usize::from(!allows(permissions, key));
            }
        }
    }
    assert!(
        allowed_count > 50 && excluded_count > 20,
        "too few cases: {allowed_count} allowed, {excluded_count} excluded"
    );
}
