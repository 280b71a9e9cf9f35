//! A help desk can't get past a factor, and `recover-admin` is the way back.

use super::{
    app::AppUser,
    requests::{Expectations, get, is_signed_in, post, send},
    site::{Site, factor_kinds},
};
use charter_tests::{ADMIN, Caller, Installation, PASSWORD, on_both_databases};
use reqwest::Method;
use serde_json::json;

on_both_databases!(
    ignore = "needs oathtool: make test SUITE=databases",
    only_administrators_and_the_host_remove_a_factor,
);

async fn only_administrators_and_the_host_remove_a_factor(installation: Installation) {
    let mut site = Site::start(installation).await;
    let helper = site.user("helper").await;
    let keys = ["core.user.read", "core.user.create", "core.user.edit"];
    let grant = json!({"subject": "user:helper", "permissions": keys, "scope": "global"});
    post(&site.ada, "/grants", grant).await.accepted();
    let mut carol = AppUser::enrol(&site, &site.user("carol").await).await;
    check_other_credentials(&helper).await;
    check_resets(&site, &helper).await;

    let session = site.caller(&site.sign_in(0, "carol", Some(carol.code_proof(&site))).await.accepted());
    send(&site.ada, Method::DELETE, "/users/carol/factors").await.accepted();
    assert!(!is_signed_in(&session).await);
    assert!(factor_kinds(&site.caller(&site.sign_in(0, "carol", None).await.accepted())).await.is_empty());

    check_recovery(&mut site).await;
    site.stop_and_verify();
}

async fn check_other_credentials(helper: &Caller) {
    send(helper, Method::DELETE, "/users/carol/factors").await.refused(403, "protected_by_factor");
    let identity = json!({"issuer": "https://id.invalid", "subject": "helper"});
    helper.put("/api/v1/users/carol/identity", &identity).await.unwrap().refused(403, "protected_by_factor");
    let token = post(helper, "/users/carol/tokens", json!({"name": "way round"})).await;
    assert!(matches!(token.code(), "invalid_credential" | "protected_by_factor"), "{token:?}");
    let factors = get(helper, "/users/carol/factors").await.accepted();
    assert_eq!(factors["items"].as_array().unwrap().len(), 2);
}

/// The help desk comes to know the password in both ways, and that is not enough.
async fn check_resets(site: &Site, helper: &Caller) {
    post(helper, "/users/carol/credential-reset", json!({"password": PASSWORD})).await.accepted();
    site.sign_in(1, "carol", None).await.refused(401, "second_factor_required");

    let link = post(helper, "/users/carol/reset-link", json!({})).await.accepted();
    let reset = json!({"secret": link["secret"], "password": PASSWORD});
    assert!(post(&site.anonymous(0), "/password/reset", reset).await.accepted().is_null());
    site.sign_in(1, "carol", None).await.refused(401, "second_factor_required");
}

async fn check_recovery(site: &mut Site) {
    let lost = AppUser::enrol(site, &site.ada).await;
    site.sign_in(0, ADMIN, None).await.refused(401, "second_factor_required");
    site.stop_servers();
    let recovery =
        site.installation.run(&["system", "recover-admin", "--username", ADMIN, "--keep-password"]).unwrap();
    let notes = String::from_utf8_lossy(&recovery.stderr);
    assert!(recovery.status.success() && notes.contains("The second factors of ada were removed"), "{notes}");
    site.start_stopped_servers().await;
    assert!(!is_signed_in(&lost.session).await);
    assert!(factor_kinds(&site.caller(&site.sign_in(0, ADMIN, None).await.accepted())).await.is_empty());
}
