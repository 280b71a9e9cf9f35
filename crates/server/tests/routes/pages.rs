//! How the dashboard is served: what a browser may do on it, and that everything it references exists. Its screens are
//! tested in a browser, in `dashboard/tests`.

use crate::support::Api;
use axum::{body::Body, http::Request};
use serde_json::Value;
use std::io::Read;
use tower::ServiceExt;

const PAGES: [&str; 3] = ["/", "/invitation", "/reset-password"];
const FIRST_LOAD_BYTES_MAX: usize = 220_000;

/// Returns the addresses of the files that a page loads.
fn references(page: &str) -> Vec<&str> {
    let values = |begin| page.split(begin).skip(1).map(|rest: &str| rest.split('"').next().unwrap());
    values(" src=\"").chain(values(" href=\"")).collect()
}

async fn compressed(api: &Api, path: &str) -> Vec<u8> {
    let request = Request::get(path).header("accept-encoding", "br, gzip;q=0.8").body(Body::empty()).unwrap();
    let (parts, body) = api.router.clone().oneshot(request).await.unwrap().into_parts();
    assert_eq!(parts.headers["content-encoding"], "gzip", "{path}");
    axum::body::to_bytes(body, usize::MAX).await.unwrap().to_vec()
}

#[tokio::test]
async fn page_loads_only_own_assets_and_is_not_cached() {
    let api = Api::with_config(crate::safe_defaults::default_config()).await;
    for path in PAGES {
        let reply = api.call("GET", path).send().await.ok(200);
        let policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
                      connect-src 'self'; form-action 'none'; frame-ancestors 'none'; base-uri 'none'";
        for (name, value) in [
            ("content-security-policy", policy),
            ("content-type", "text/html; charset=utf-8"),
            ("referrer-policy", "no-referrer"),
            ("cache-control", "no-store"),
            ("x-content-type-options", "nosniff"),
            ("set-cookie", ""),
        ] {
            assert_eq!(reply.header(name), value, "{path} {name}");
        }
        assert!(!reply.text.contains("://"), "{path} has no URL of another host");
        // The page is the same for every caller.
        assert_eq!(api.admin("GET", path, Value::Null).await.ok(200).text, reply.text);
    }
    // Other responses permit a browser to load nothing at all.
    let reply = api.call("GET", "/healthz").send().await.ok(200);
    assert_eq!(reply.header("content-security-policy"), "default-src 'none'; frame-ancestors 'none'");
}

#[tokio::test]
async fn first_load_is_small_and_works_below_any_path() {
    let api = Api::new().await;
    let page = api.call("GET", "/").send().await.ok(200).text;
    assert!(references(&page).contains(&"./assets/dashboard.js"), "{page}");
    let mut bytes = page.len();
    // A German browser also loads its texts.
    for reference in references(&page).into_iter().chain(["./assets/de.js"]) {
        let path = reference.strip_prefix('.').unwrap();
        let gzip = compressed(&api, path).await;
        let mut text = String::new();
        flate2::read::GzDecoder::new(gzip.as_slice()).read_to_string(&mut text).unwrap();
        let plain = api.call("GET", path).header("accept-encoding", "gzip;q=0").send().await.ok(200);
        assert!(plain.text == text && plain.header("content-encoding").is_empty(), "{path}");
        bytes += gzip.len();
    }
    assert!(bytes < FIRST_LOAD_BYTES_MAX, "{bytes} bytes");
}

/// During an upgrade, a server of another build would lack an imported file, and the page would stay blank.
#[tokio::test]
async fn first_script_imports_nothing_and_names_its_screens() {
    let api = Api::new().await;
    let script = api.call("GET", "/assets/dashboard.js").send().await.ok(200).text;
    assert!(!script.starts_with("import") && !script.contains("from\"./"));

    let hash = script.split("assets/screens-").nth(1).unwrap().split(".js").next().unwrap();
    let screens = api.call("GET", &format!("/assets/screens-{hash}.js")).send().await.ok(200).text;
    assert!(screens.contains("from\"./dashboard.js\""));
}

#[tokio::test]
async fn browser_keeps_an_asset_until_it_changes() {
    let api = Api::new().await;
    let get = |tag: &str| api.call("GET", "/assets/dashboard.js").header("if-none-match", tag).send();
    let first = get("W/\"earlier\"").await.ok(200);
    assert_eq!((first.header("cache-control"), first.header("vary")), ("no-cache", "accept-encoding"));

    let again = get(first.header("etag")).await.ok(304);

    assert_eq!((again.text.as_str(), again.header("etag")), ("", first.header("etag")));
    let style = api.call("GET", "/assets/dashboard.css").send().await.ok(200);
    assert_ne!(style.header("etag"), first.header("etag"));
    for missing in ["/assets/other.js", "/assets/..%2Findex.html"] {
        let reply = api.call("GET", missing).send().await.refused(404, "not_found");
        assert_eq!(reply.header("cache-control"), "no-store");
    }
}
