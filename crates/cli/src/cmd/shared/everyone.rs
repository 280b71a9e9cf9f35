//! What the commands share that go through all users, after a restore or a leak.

use crate::{
    client::Client,
    exit::{Exit, Failure, Outcome},
};
use charter_api_types::User;
use std::time::Duration;

/// A rate limit counts the requests of a minute.
const LIMITED_TRIES_MAX: usize = 70;
const LIMITED_PAUSE: Duration = Duration::from_secs(1);

pub(crate) async fn all_users(client: &Client) -> Outcome<Vec<User>> {
    let listed = client.list("/users", &[], usize::MAX).await?;
    if listed.may_hide_rows == Some(true) {
        return Err(Failure::new(Exit::Denied, "you can't see all users").hint("sign in as an administrator"));
    }
    Ok(serde_json::from_value(listed.rows.into())?)
}

pub(crate) fn name_of(user: &User) -> String {
    user.username.clone().unwrap_or_else(|| user.id.to_string())
}

/// Repeats a request that a rate limit has refused. Such a request has changed nothing.
pub(crate) async fn within_rate_limit<T>(request: impl AsyncFn() -> Outcome<T>) -> Outcome<T> {
    for _ in 1..LIMITED_TRIES_MAX {
        match request().await {
            Err(failure) if failure.has_code("rate_limited") => tokio::time::sleep(LIMITED_PAUSE).await,
            result => return result,
        }
    }
    request().await
}
