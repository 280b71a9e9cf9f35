//! Headers by which one request makes the application do more than its method and path say. Charter checks what it can
//! of that, and refuses the rest.

use crate::{
    codes,
    request::OriginalRequest,
    routes::{Access, Routes, host_name},
};
use axum::http::{HeaderMap, header};
use charter_http_core::{problem::Problem, request_context::single_header};

/// Refuses an upgrade to any protocol but WebSocket. After an upgrade to HTTP/2, the client could send further requests
/// on the same connection, and the gateway would not ask about them.
pub(crate) fn refuse_other_protocols(headers: &HeaderMap) -> Result<(), Problem> {
    let mut protocols = headers.get_all(header::UPGRADE).iter();
    if protocols.all(|protocol| protocol.as_bytes().eq_ignore_ascii_case(b"websocket")) {
        return Ok(());
    }
    Err(Problem::new(codes::REQUEST_REFUSED, "the header `Upgrade` may ask only for `websocket`"))
}

/// Returns what a `PUT` to the request's `Destination` needs, if it has that header. WebDAV's `COPY` and `MOVE` write
/// there.
pub(crate) fn access_to_destination(
    routes: &Routes,
    request: &OriginalRequest,
) -> Result<Option<Access>, Problem> {
    let Some(value) = single_header(&request.headers, "destination")? else { return Ok(None) };
    let refused = |cause: &str| {
        Problem::new(codes::REQUEST_REFUSED, format!("`Destination` is checked as a PUT, and {cause}"))
    };
    let destination = str::from_utf8(value.as_bytes()).map_err(|_| refused("it is not UTF-8"))?;
    let host = request.host.as_deref();
    let path = path_on_host(destination, host).map_err(refused)?;
    let route = routes.find("PUT", host, path).map_err(|refusal| refused(&refusal.to_string()))?;
    Ok(Some(route.access))
}

/// Returns the path as it was sent. A parser of URLs would resolve `..`, which the application may not do.
fn path_on_host<'a>(destination: &'a str, host: Option<&str>) -> Result<&'a str, &'static str> {
    // Some applications read a query as a part of the path.
    if destination.contains('?') {
        return Err("it has a query");
    }
    if destination.starts_with('/') {
        return Ok(destination);
    }
    let (authority, path) = destination
        .split_once("://")
        .filter(|(scheme, _)| ["http", "https"].iter().any(|known| scheme.eq_ignore_ascii_case(known)))
        .and_then(|(_, rest)| rest.split_at_checked(rest.find('/')?))
        .ok_or("it is neither a URL nor a path")?;
    let named_host = host_name(authority).ok_or("it has no valid host")?;
    if host.is_some_and(|host| host_name(host) != Some(named_host)) {
        return Err("it names another host");
    }
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_websocket_is_an_upgrade() {
        for (protocols, is_accepted) in [
            (&["WebSocket"][..], true),
            (&[], true),
            (&["h2c"], false),
            (&["TLS/1.3"], false),
            (&["websocket, h2c"], false),
            (&["websocket", "h2c"], false),
        ] {
            let lines = protocols.iter().map(|it| (header::UPGRADE, header::HeaderValue::from_static(it)));
            assert_eq!(refuse_other_protocols(&lines.collect()).is_ok(), is_accepted, "{protocols:?}");
        }
    }

    #[test]
    fn destination_is_a_path_on_the_host_of_the_request() {
        for (destination, expected) in [
            ("/a/../b", Some("/a/../b")),
            ("https://App.example:8443/a/%2e%2e/b", Some("/a/%2e%2e/b")),
            ("https://other.example/a", None),
            ("https://app.example@other.example/a", None),
            ("https://app.example", None),
            ("../b/http://app.example/a", None),
            ("/a?/../b", None),
            ("b", None),
            ("", None),
        ] {
            assert_eq!(path_on_host(destination, Some("app.example:80")).ok(), expected, "{destination}");
        }
    }
}
