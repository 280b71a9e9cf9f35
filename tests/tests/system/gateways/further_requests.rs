//! A request can't carry a second one past the gateway. The token's user may use only the server `survival`.

use super::{SURVIVAL, fronts::Front};

pub(super) async fn destination_needs_what_a_put_needs(front: &Front, token: &str) {
    for (destination, expected) in [
        ("/files/survival/b", 200),
        ("http://app.example.org:8000/files/survival/b", 200),
        ("/files/creative/b", 403),
        ("http://app.example.org:8000/files/creative/b", 403),
        ("http://app.example.org:8000/files/survival/../creative/b", 403),
        ("/files/survival/%2e%2e/creative/b", 403),
        ("/files/survival/b?/../../creative/b", 403),
        ("http://other.example.org/files/survival/b", 403),
        ("/without/a/route", 403),
    ] {
        for request in ["MOVE /files/survival/a", "COPY /static/a"] {
            let (status, _) =
                front.send(request, &[("Authorization", token), ("Destination", destination)]).await;
            assert_eq!(status, expected, "{request} to {destination}");
        }
    }
    assert_eq!(front.send("COPY /static/a", &[("Destination", "/files/survival/b")]).await.0, 401);
}

/// A gateway that does not show the header to Charter has to remove it, or to refuse the request itself.
pub(super) async fn application_gets_no_upgrade_to_http_2(front: &Front, token: &str) {
    for protocol in ["h2c", "H2C", "websocket, h2c"] {
        let headers = [
            ("Authorization", token),
            ("Connection", "Upgrade, HTTP2-Settings"),
            ("Upgrade", protocol),
            ("HTTP2-Settings", "AAMAAABk"),
        ];
        let (_, got) = front.send(SURVIVAL, &headers).await;
        assert!(got.get("upgrade").is_none(), "{protocol}: {got}");
    }
}
