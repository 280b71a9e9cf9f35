//! The program serves its manual.

use crate::support::{Home, Server, finish};
use std::process::Command;

#[test]
#[ignore = "needs curl: make test"]
fn manual_is_served_without_sign_in() {
    charter_test_services::Tool::CURL.require().unwrap();
    let home = Home::new();
    let server = Server::start(&home.path("data"));
    let get = |path: &str, tag: &str| {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--include", "--path-as-is", "--header"]).arg(format!("If-None-Match: {tag}"));
        finish(curl.arg(format!("{}{path}", server.url)), "").done().stdout
    };

    assert!(get("/docs", "none").contains("\nlocation: docs/\r"));
    assert!(get("/docs/reference/errors.html", "none").contains("id=\"row-not_found\""));
    for path in ["/docs/nothing.html", "/docs/../Cargo.toml"] {
        assert!(get(path, "none").starts_with("HTTP/1.1 404"), "{path}");
    }

    let index = get("/docs/", "none");
    assert!(index.starts_with("HTTP/1.1 200") && index.contains("Search the manual"), "{index}");
    let again = get("/docs/", index.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap());
    assert!(again.starts_with("HTTP/1.1 304") && again.contains("script-src 'self'"), "{again}");
}
