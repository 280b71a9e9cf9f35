//! Users and permissions, as people type them.

use crate::{client::Client, exit::Outcome};
use charter_api_types::CurrentUser;
use charter_events::{InvalidName, Pattern, PermissionKey, Slug};
use std::str::FromStr;

/// Returns the name of a user, who may also be written like a subject, as `user:alice`.
pub(crate) fn without_user_prefix(text: &str) -> &str {
    text.strip_prefix("user:").unwrap_or(text)
}

/// Returns a user as the API names them. `me` is the caller, and `user:me` a user with that name.
pub(crate) async fn user_name(client: &Client, text: &str) -> Outcome<String> {
    if text != "me" {
        return Ok(without_user_prefix(text).to_owned());
    }
    Ok(client.get("/user/me", &[]).await?.parse::<CurrentUser>()?.user.id.to_string())
}

/// Parses the name of a new user. `me` would be ambiguous.
pub(crate) fn parse_username(text: &str) -> Result<Slug, String> {
    if text == "me" {
        return Err("choose another name: commands use `me` for the user who is signed in".to_owned());
    }
    text.parse().map_err(|error: InvalidName| error.to_string())
}

/// Parses a permission. If it is another argument or several permissions, the error says how to write them.
pub(crate) fn parse_permission<T: FromStr<Err = InvalidName>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: InvalidName| match text {
        _ if text.contains(',') => "repeat `-p` for each permission".to_owned(),
        _ if text.contains(':') => {
            "this looks like an object, and the permission comes before the object".to_owned()
        }
        _ if text.parse::<Pattern>().is_ok() => {
            "this command takes no wildcard: `charter application permission ls` lists the permissions"
                .to_owned()
        }
        _ if !text.contains('.') => {
            "name the whole permission, as `charter application permission ls` does".to_owned()
        }
        _ => error.to_string(),
    })
}

/// Like [`parse_permission`], for a question that also takes a wildcard, `role:SLUG` or `privileged`.
pub(crate) fn parse_selection(text: &str) -> Result<charter_policy::periods::PermissionSelection, String> {
    if text.contains(',') {
        return Err("name one permission, a wildcard such as `wiki.*`, or `role:SLUG`".to_owned());
    }
    parse_permission(text)
}

/// Like [`parse_permission`], for a command that can grant a role instead.
pub(crate) fn parse_permission_to_allow(text: &str) -> Result<PermissionKey, String> {
    if text.parse::<Pattern>().is_ok_and(|pattern| pattern.is_wildcard()) {
        let advice =
            "wildcards go into roles: create one with `charter role create`, and grant it with `--role`";
        return Err(advice.to_owned());
    }
    parse_permission(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_may_be_written_like_a_subject() {
        assert_eq!(["alice", "user:alice", "user:me"].map(without_user_prefix), ["alice", "alice", "me"]);
        assert!(parse_username("me").is_err() && parse_username("mei").is_ok());
    }
}
