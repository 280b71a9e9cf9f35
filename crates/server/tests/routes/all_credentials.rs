//! Every route that lets one user create a credential for another account, found through the access table. No such
//! credential leads into a privileged account.

use crate::route_fixture::{ADMIN, RouteFixture};
use crate::support::access_table;
use charter_commands::is_link_usable;
use charter_events::UserId;
use charter_http::RouteRule;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The helper may manage users, and nothing else.
const HELPER_PERMISSIONS: &[&str] =
    &["core.user.read", "core.user.create", "core.user.edit", "core.user.suspend", "core.user.delete"];

/// The routes by which a helper creates credentials for other accounts, and their kinds. `assert_gives_no_privilege`
/// checks each kind: a new route or kind has to be covered there.
const CREDENTIAL_ROUTES: &[(&str, &str)] = &[
    ("PATCH /api/v1/users/{id}", "address"),
    ("POST /api/v1/invitations", "address link"),
    ("POST /api/v1/invitations/{id}/resend", "link"),
    ("POST /api/v1/users", "address password"),
    ("POST /api/v1/users/{id}/credential-reset", "password"),
    ("POST /api/v1/users/{id}/reset-link", "link"),
    ("POST /api/v1/users/{id}/tokens", "token"),
    ("POST /scim/v2/Users", "address"),
    ("PUT /api/v1/users/{id}/identity", "identity"),
    ("PUT /scim/v2/Users/{id}", "address"),
];

/// Returns the users that the credential and user events after `head` concern.
async fn affected_users(fixture: &RouteFixture, head: u64) -> BTreeSet<UserId> {
    let lines =
        fixture.api.admin("GET", &format!("/events?after={head}&limit=100"), Value::Null).await.ok(200);
    let events = lines.text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let of_users = events.filter(|event| {
        let kind = event["type"].as_str().unwrap();
        kind.starts_with("credential.") || kind.starts_with("user.")
    });
    of_users.filter_map(|event| event["payload"]["user"].as_str()?.parse().ok()).collect()
}

/// Returns the kinds of the user's credentials that are recorded as created by the helper.
fn credentials_created_by(fixture: &RouteFixture, helper: UserId, user: UserId) -> BTreeSet<&'static str> {
    let policy = fixture.api.control.policy();
    let credentials = policy.tokens_of(user).filter_map(|token| Some(("token", token.made_by?)));
    let others = [
        ("password", policy.password_set_by(user)),
        ("identity", policy.identity_set_by(user)),
        ("address", policy.address_set_by(user)),
        ("link", policy.links_made_by(user)),
    ];
    let others = others.into_iter().filter_map(|(kind, creator)| Some((kind, creator?)));
    credentials.chain(others).filter(|(_, creator)| *creator == helper).map(|(kind, _)| kind).collect()
}

/// An account that the helper keeps is not promoted, and a link that was not used yet ends with the promotion.
async fn assert_gives_no_privilege(
    fixture: &RouteFixture,
    user: UserId,
    kinds: &BTreeSet<&'static str>,
    about: &str,
) {
    let promotion =
        json!({"subject": format!("user:{user}"), "permissions": ["core.role.edit"], "scope": "global"});
    let granted = fixture.api.admin("POST", "/grants", promotion).await;
    if *kinds == BTreeSet::from(["link"]) {
        granted.ok(201);
        assert!(
            !is_link_usable(&fixture.api.control.policy(), user, true, fixture.api.control.now()),
            "{about}"
        );
    } else {
        granted.refused(409, "identity_not_confirmed");
    }
}

#[tokio::test]
#[ignore = "takes long: make test SUITE=slow"]
async fn credential_created_for_another_user_gives_no_privilege() {
    let mut fixture = RouteFixture::new().await;
    let helper = fixture.api.user_without_token("helper").await;
    fixture.api.grant("user:helper", HELPER_PERMISSIONS, "global").await;
    let mut found = BTreeSet::new();
    for row in access_table().iter().filter(|row| row.method != "GET" && !is_slow_to_prepare(row)) {
        let prepared = fixture.prepare(row, ADMIN).await;
        let secret = fixture.api.sign_in("helper").await;
        let head = fixture.api.head().get();
        let reply = fixture.anonymous_call(row, &prepared).by(&secret).send().await;
        if !(200..300).contains(&reply.status) {
            continue;
        }
        let route = format!("{} {}", row.method, row.path);
        for user in affected_users(&fixture, head).await.into_iter().filter(|user| *user != helper) {
            let mut kinds = credentials_created_by(&fixture, helper, user);
            if reply.body["delivery"].is_null() {
                // Ending the pending links is recorded with its caller, too.
                kinds.remove("link");
            }
            if !kinds.is_empty() {
                assert_gives_no_privilege(&fixture, user, &kinds, &route).await;
                found.insert((route.clone(), kinds.into_iter().collect::<Vec<_>>().join(" ")));
            }
        }
    }
    let expected: BTreeSet<(String, String)> =
        CREDENTIAL_ROUTES.iter().map(|(route, kinds)| ((*route).to_owned(), (*kinds).to_owned())).collect();
    assert_eq!(found, expected);
}

/// These routes create no accounts and take long to prepare.
fn is_slow_to_prepare(row: &RouteRule) -> bool {
    row.path.contains("/projections/") || row.path.contains("/operations/") || row.path.contains("/backups")
}
