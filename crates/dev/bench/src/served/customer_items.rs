//! The items of a customer with 5 users, 3 groups, 2 roles and a document.

use super::application::{FOLDER, READ};
use serde_json::{Value, json};

/// The role of each customer's first user.
pub(super) const ADMINISTRATOR_ROLE: &str = "administrator";

pub(super) struct Customer {
    number: usize,
    key: String,
    pub(super) folder: String,
    pub(super) users: [String; 5],
}

impl Customer {
    pub(super) fn new(number: usize) -> Self {
        let key = format!("c{number}");
        let folder = format!("folder:{key}");
        Self { number, key, folder, users: [0, 1, 2, 3, 4].map(|user| format!("u{number}-{user}")) }
    }

    /// Returns the items of each request that an application sends for a new customer.
    pub(super) fn steps(&self, has_ceiling: bool) -> [Vec<Value>; 3] {
        let home = if has_ceiling { vec![self.creation()] } else { self.home_without_ceiling() };
        [self.accounts(), home, self.content()]
    }

    /// Returns all that the customer's folder holds after those steps.
    pub(super) fn statement(&self) -> Vec<Value> {
        let customer = json!({"customer": {"external_id": self.key, "parent": FOLDER}});
        [vec![customer, self.grant_of_administrator()], self.content()].concat()
    }

    pub(super) fn accounts(&self) -> Vec<Value> {
        self.users.iter().map(|user| json!({"user": {"external_id": user}})).collect()
    }

    /// Returns the item of `create_customer`.
    pub(super) fn creation(&self) -> Value {
        json!({"customer": {
            "external_id": self.key, "parent": FOLDER, "administrator": self.users[0], "role": ADMINISTRATOR_ROLE,
        }})
    }

    fn home_without_ceiling(&self) -> Vec<Value> {
        vec![
            json!({"object": {"type": "folder", "external_id": self.key, "parent": FOLDER, "home": true}}),
            self.grant_of_administrator(),
        ]
    }

    fn grant_of_administrator(&self) -> Value {
        let subject = format!("user:{}", self.users[0]);
        json!({"grant": {"subject": subject, "role": ADMINISTRATOR_ROLE, "scope": self.folder}})
    }

    fn content(&self) -> Vec<Value> {
        let Self { number, key, folder, users } = self;
        vec![
            json!({"role": {"slug": format!("{key}/reader"), "permissions": [READ]}}),
            json!({"role": {"slug": format!("{key}/reviewer"), "permissions": [READ]}}),
            json!({"group": {"slug": format!("{key}/members"), "members": users}}),
            json!({"group": {"slug": format!("{key}/design"), "members": [users[1], users[2]]}}),
            json!({"group": {"slug": format!("{key}/sales"), "members": []}}),
            json!({"grant": {"subject": format!("group:{key}/sales"), "role": format!("{key}/reader"), "scope": folder}}),
            json!({"object": {"type": "doc", "external_id": format!("d{number}"), "parent": folder}}),
        ]
    }
}
