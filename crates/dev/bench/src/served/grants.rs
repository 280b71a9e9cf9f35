//! The commands of a load: each grants a random role to a random user on a random object.

use super::{
    client::{Client, request},
    server::object_name,
};
use crate::world::World;
use anyhow::Context;
use charter_testkit::{
    Rng,
    workload::{ROLES, RbacW},
};
use serde_json::json;
use std::collections::HashSet;

pub(super) const USERS: usize = 1_000;
/// More than a server accepts.
pub(super) const COMMANDS_PER_SECOND_MAX: f64 = 25_000.0;

/// Creates the users, and returns the requests. The workload's own users have no keys, so their names are never cached,
/// and each response would look for them in the database.
pub(super) fn grants<'a>(
    world: &World<'_>,
    port: u16,
    token: &'a str,
) -> anyhow::Result<impl Iterator<Item = Vec<u8>> + use<'a>> {
    let mut client = Client::connect(port)?;
    let mut subjects = Vec::new();
    for number in 0..USERS {
        let user =
            json!({"username": format!("grantee-{number}"), "display_name": format!("Grantee {number}")});
        let created = client.ask(&request("/api/v1/users", token, Some(&user)))?;
        subjects.push(format!("user:{}", created["id"].as_str().context("a user has an id")?));
    }
    let (_, objects) = world.size.counts();
    let rbac = RbacW::new(world.size, world.options.seed);
    let mut rng = Rng::part(world.options.seed, 100, 0);
    // The server refuses a grant that exists.
    let mut granted = HashSet::new();
    let drawn = std::iter::repeat_with(move || (rng.below(USERS), rng.below(ROLES), rng.below(objects)));
    Ok(drawn.filter(move |grant| granted.insert(*grant)).map(move |(user, role, object)| {
        let body = json!({
            "subject": subjects[user],
            "role": format!("role-{role}"),
            "scope": object_name(&rbac, object),
        });
        request("/api/v1/grants", token, Some(&body))
    }))
}

/// The idempotency keys of a load.
#[derive(Clone, Copy)]
pub(super) enum Keys {
    None,
    /// Each key begins with its time, like the keys of the SDKs.
    Ordered,
    Random,
}

impl Keys {
    pub(super) fn add_to(self, request: Vec<u8>) -> Vec<u8> {
        let key = match self {
            Self::None => return request,
            Self::Ordered => uuid::Uuid::now_v7(),
            Self::Random => uuid::Uuid::new_v4(),
        };
        let header = format!("\r\nidempotency-key: {key}\r\n");
        String::from_utf8_lossy(&request).replacen("\r\n", &header, 1).into_bytes()
    }
}
