//! The faults that led to the search, each with its right answer. Most run the program `charter`, as their finders did.

mod history;
mod names;
mod previews;
mod reasons;

use super::{sentences::charter, world::catalog};
use crate::support::Api;
use charter_control::Config;
use serde_json::Value;

/// An installation with documents, `doc:plan` in `folder:sub` in `folder:top`, and `bob` in the group `team`.
struct Site {
    api: Api,
    token: String,
}

impl Site {
    async fn new() -> Self {
        let api = Api::with_config(Config::default().with(|config| config.decision_log.days = 90)).await;
        api.admin("PUT", "/catalog/docs", catalog(0)).await.ok(200);
        let site = Self { token: api.admin.clone(), api };
        site.all(&[
            "object folder create top",
            "object folder create sub --in folder:top",
            "object create doc:plan --in folder:sub",
            "user create bob",
            "group create team",
            "group add team bob",
        ])
        .await;
        site
    }

    /// Runs a command as the administrator, and returns all that it prints, with single spaces.
    async fn run(&self, line: &str) -> String {
        self.run_as(&self.token, line).await
    }

    async fn run_as(&self, token: &str, line: &str) -> String {
        let words = shlex::split(line).unwrap();
        let printed = charter(&self.api, token, &words.iter().map(String::as_str).collect::<Vec<_>>()).await;
        printed.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ") + "\n").collect()
    }

    /// Runs commands that must each write an event.
    async fn all(&self, lines: &[&str]) {
        for line in lines {
            let head = self.api.head();
            let printed = self.run(line).await;
            assert!(self.api.head() > head, "{line}: {printed}");
        }
    }

    async fn get(&self, path: &str) -> Value {
        self.api.admin("GET", path, Value::Null).await.ok(200).body
    }

    /// Creates a user with these platform-wide permissions, and returns a token of theirs.
    async fn user_with(&self, name: &str, keys: &[&str]) -> String {
        let token = self.api.user(name).await;
        self.api.grant(&format!("user:{name}"), keys, "global").await;
        token
    }

    async fn second_administrator(&self, name: &str) -> String {
        self.all(&[
            &format!("user create {name}"),
            &format!("grant allow {name} --role administrator --on global"),
        ])
        .await;
        self.api.token(self.api.id_of(name), None).await
    }
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "`{part}` is not in:\n{text}");
}

#[track_caller]
fn assert_lacks(text: &str, part: &str) {
    assert!(!text.contains(part), "`{part}` is in:\n{text}");
}
