//! A proxy between a store and its database.

use charter_test_services::Proxy;

/// Starts a proxy to the server in a URL. Also returns the URL with the proxy in place of the server.
pub(crate) async fn proxy_to(url: &str) -> (Proxy, String) {
    let server = host_and_port(url);
    let proxy = Proxy::start(server, |request| request.ends_with(b"COMMIT\0")).await.unwrap();
    let url = url.replace(server, &format!("127.0.0.1:{}", proxy.port()));
    (proxy, url)
}

pub(crate) fn host_and_port(url: &str) -> &str {
    url.rsplit_once('@').unwrap().1.split('/').next().unwrap()
}
