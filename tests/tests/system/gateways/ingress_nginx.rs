//! nginx as ingress-nginx configures it from the manual's annotations.

use super::{
    SURVIVAL, bearer_token,
    fronts::Front,
    populate,
    sign_in::{NAVIGATE, callback, cookie, location},
    with_routes,
};
use charter_tests::{DatabaseKind, Installation, Server};
use serde_json::json;

#[tokio::test]
#[ignore = "tests gateways with real proxies and clients: make test SUITE=protocols"]
async fn programs_and_browsers_pass_only_where_they_may() {
    let open_host = "  - {request: GET /private, host: open.example.org, allow: anyone}";
    let (installation, address) = with_routes(Installation::new(DatabaseKind::Sqlite).unwrap(), open_host);
    let server = Server::start(&installation).await.unwrap();
    let (_, alice) = populate(&installation, &server).await;
    let front = Front::proxy("ingress-nginx", &address).await;
    let token = bearer_token(&alice, json!(["minecraft.*"])).await;
    let forged = [("Authorization", &*token), ("X-Original-URL", "http://app.example.org/static/a")];

    let (status, got) = front.send(SURVIVAL, &forged).await;
    assert_eq!((status, &got["charter-user"]), (200, &json!("alice")));
    assert!(got["authorization"].is_null() && got["x-original-url"].is_null(), "{got}");
    for request in
        ["GET /servers/creative", "POST /servers/survival/restart", "GET /servers/creative/../survival"]
    {
        assert_eq!(front.send(request, &forged).await.0, 403, "{request}");
    }
    assert_eq!(
        front.send("GET http://app.example.org/private", &[("Host", "open.example.org")]).await.0,
        403
    );

    let refused = front.exchange(SURVIVAL, &[NAVIGATE]).await;
    let begin = refused.to_client["location"].as_str().unwrap().replace("https://app.example.org", "GET ");
    assert_eq!(front.send(&begin, &[]).await.0, 401);
    let redirect = front.exchange(&format!("{begin}%3Fq%3Da%2520b"), &[NAVIGATE]).await;
    let finish = format!("GET {}", callback(&alice, &redirect).await);
    let back = front.exchange(&finish, &[NAVIGATE, ("Cookie", &cookie(&redirect))]).await;
    assert_eq!(location(&back), "https://app.example.org/servers/survival?q=a%20b");
    let (status, got) = front.send(SURVIVAL, &[NAVIGATE, ("Cookie", &cookie(&back))]).await;
    assert_eq!((status, got.get("cookie")), (200, None));
}
