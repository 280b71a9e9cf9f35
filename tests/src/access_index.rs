//! An index of who has a permission, built only from the feed of the changes of access.

use crate::{Caller, Response};
use anyhow::{Context, ensure};
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash, Hasher},
    time::{Duration, Instant},
};

/// Small pages leave many cursors in the middle of a change.
const PAGE_ROWS: usize = 7;
const RESPONSE_WAIT: Duration = Duration::from_secs(5);

/// Everything that a consumer stores. It refuses a row that is gained twice or lost twice.
#[derive(Debug, Clone, Default)]
pub struct AccessIndex {
    permission: String,
    cursor: Option<String>,
    /// For each object as `type:key`, or `global`, the names of the users by their ids.
    pub users: BTreeMap<String, BTreeMap<String, String>>,
    /// How often the present state was loaded.
    pub loads: usize,
    /// How many rows each kind of cause had.
    pub rows_by_cause: BTreeMap<String, usize>,
    /// The objects whose rows have changed since a comparison began.
    changed: BTreeSet<String>,
    /// The same rows as `users`, by their ids.
    pub rows: RowIds,
    /// When the index last left each of its earlier states, by the hash of the state's rows.
    left_at: BTreeMap<u64, Instant>,
}

/// The id of the user and the id of the object of each row. A platform-wide row has an empty id for the object.
pub type RowIds = BTreeSet<(String, String)>;

impl AccessIndex {
    pub fn new(permission: &str) -> Self {
        Self { permission: permission.to_owned(), ..Self::default() }
    }

    /// Asks for one page and applies it. Returns whether the index has caught up, which it has not if the server gives
    /// no answer. If this future is dropped, the index stays as it was.
    ///
    /// # Errors
    /// Fails if the server refuses for good, or if a row contradicts the index.
    pub async fn advance(&mut self, caller: &Caller, wait_seconds: u32) -> anyhow::Result<bool> {
        let cursor = self.cursor.as_ref().map(|cursor| format!("&cursor={cursor}")).unwrap_or_default();
        let query = format!("permission={}&limit={PAGE_ROWS}&wait={wait_seconds}{cursor}", self.permission);
        let request = caller.request(Method::GET, &format!("/api/v1/access-changes?{query}"));
        let page = match caller.send(request.timeout(RESPONSE_WAIT)).await {
            Err(_) | Ok(Response { status: 429 | 503, .. }) => {
                tokio::time::sleep(Duration::from_millis(50)).await;
                return Ok(false);
            }
            Ok(response) if response.code() == "history_replaced" => {
                self.cursor = None;
                return Ok(false);
            }
            Ok(response) => response.expect(200)?.body,
        };
        if page.get("reset") == Some(&json!(true)) {
            self.reset();
        }
        list(&page, "changes")?.iter().try_for_each(|change| self.apply(change))?;
        self.cursor = Some(text(&page, "/cursor")?);
        Ok(page.get("caught_up") == Some(&json!(true)))
    }

    /// Reads pages until the index has caught up.
    ///
    /// # Errors
    /// As [`Self::advance`], and if that takes more than 90 seconds.
    pub async fn catch_up(&mut self, caller: &Caller) -> anyhow::Result<()> {
        let reading = async {
            while !self.advance(caller, 0).await? {}
            Ok(())
        };
        tokio::time::timeout(Duration::from_secs(90), reading).await.context("the index does not catch up")?
    }

    /// Deletes all rows, because the present state follows.
    pub fn reset(&mut self) {
        self.users.clear();
        self.rows.clear();
        self.loads += 1;
    }

    /// Applies one change of a page or of a message.
    ///
    /// # Errors
    /// Fails if a row contradicts the index.
    pub fn apply(&mut self, change: &Value) -> anyhow::Result<()> {
        self.left_at.insert(hash_of(&self.rows), Instant::now());
        for side in ["lost", "gained"] {
            for row in list(change, side)? {
                let object = match row.get("object") {
                    Some(_) => format!("{}:{}", text(row, "/type")?, text(row, "/object")?),
                    None => "global".to_owned(),
                };
                let users = self.users.entry(object.clone()).or_default();
                let user = text(row, "/user_id")?;
                let ids = (user.clone(), text(row, "/object_id").unwrap_or_default());
                let fits = match side {
                    "lost" => users.remove(&user).is_some() && self.rows.remove(&ids),
                    _ => users.insert(user, text(row, "/user")?).is_none() && self.rows.insert(ids),
                };
                ensure!(fits, "{row} is {side} twice, the second time in {change}");
                self.changed.insert(object);
                *self.rows_by_cause.entry(text(change, "/cause/kind")?).or_default() += 1;
            }
        }
        self.users.retain(|_, users| !users.is_empty());
        Ok(())
    }

    /// Returns whether the index had exactly these rows at any time since a moment.
    pub fn had_since(&self, rows: &RowIds, since: Instant) -> bool {
        self.rows == *rows || self.left_at.get(&hash_of(rows)).is_some_and(|left_at| *left_at >= since)
    }

    /// Returns whether the index had exactly these rows at any time.
    pub fn ever_had(&self, rows: &RowIds) -> bool {
        self.rows == *rows || self.left_at.contains_key(&hash_of(rows))
    }

    /// Compares the index with "who can", on its own objects and on the given objects. An object whose access changes
    /// during the comparison is left out. Returns how many objects were compared.
    ///
    /// # Errors
    /// Fails with the first difference.
    pub async fn compare(&mut self, caller: &Caller, objects: &[String]) -> anyhow::Result<usize> {
        self.catch_up(caller).await?;
        self.changed.clear();
        let mut answers = BTreeMap::new();
        for object in self.users.keys().chain(objects).collect::<BTreeSet<_>>() {
            answers.insert(object.clone(), self.who_can(caller, object).await?);
        }
        self.catch_up(caller).await?;
        answers.retain(|object, _| !self.changed.contains(object));
        for (object, allowed) in &answers {
            let indexed = self.users.get(object).cloned().unwrap_or_default();
            ensure!(
                indexed == *allowed,
                "on {object}, the index has {indexed:?}, and \"who can\" has {allowed:?}"
            );
        }
        Ok(answers.len())
    }

    async fn who_can(&self, caller: &Caller, object: &str) -> anyhow::Result<BTreeMap<String, String>> {
        let question = match object {
            "global" => json!({"permission": self.permission}),
            _ => json!({"permission": self.permission, "object": object}),
        };
        let answer = caller.post("/api/v1/who-can", &question).await?;
        if answer.status == 404 {
            return Ok(BTreeMap::new());
        }
        let answer = answer.expect(200)?.body;
        list(&answer, "users")?
            .iter()
            .map(|it| Ok((text(it, "/user/id")?, text(it, "/user/username")?)))
            .collect()
    }
}

fn hash_of(rows: &RowIds) -> u64 {
    let mut hasher = DefaultHasher::new();
    rows.hash(&mut hasher);
    hasher.finish()
}

fn list<'a>(value: &'a Value, member: &str) -> anyhow::Result<&'a Vec<Value>> {
    value.get(member).and_then(Value::as_array).with_context(|| format!("no {member} in {value}"))
}

fn text(value: &Value, pointer: &str) -> anyhow::Result<String> {
    let found = value.pointer(pointer).and_then(Value::as_str);
    found.map(str::to_owned).with_context(|| format!("no {pointer} in {value}"))
}
