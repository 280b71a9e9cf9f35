//! The session cookies of browsers, and what keeps other sites from using them.
//!
//! A browser sends a cookie by itself, whichever site caused the request. So a request with a cookie is checked first:
//! it must come from a page of this installation and, unless it only reads, must prove that in three ways that no page
//! of another site can.

use crate::{config::HttpConfig, problem::Problem, public_url::PublicUrl};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, header};
use charter_events::Timestamp;

/// The header that a page must send with every change. No form can send it, and no script of another site without
/// permission.
pub const PAGE_HEADER: HeaderName = HeaderName::from_static("x-charter-request");
/// The header in which a browser reports which kind of site caused the request.
pub const SEC_FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// Whether browsers reach this installation by TLS alone.
fn is_secure(config: &HttpConfig) -> bool {
    config.encrypted || config.public_url.as_ref().is_some_and(PublicUrl::is_secure)
}

/// Returns the name of the session cookie. With `__Host-` browsers accept it only from this host and over TLS, so no
/// neighbouring site can plant one.
fn session_cookie_name(config: &HttpConfig) -> &'static str {
    if is_secure(config) { "__Host-charter" } else { "charter" }
}

/// Returns the secret in the session cookie of a request.
///
/// # Errors
/// 400, if there are two.
pub fn read_session<'a>(config: &HttpConfig, headers: &'a HeaderMap) -> Result<Option<&'a str>, Problem> {
    cookie_value(session_cookie_name(config), headers)
}

/// A cookie on the host of an application behind a gateway. The API reads neither.
#[derive(Debug, Clone, Copy)]
pub enum GatewayCookie {
    /// Stands for a session, at this application alone.
    Session,
    /// Marks the browser in which a sign-in began.
    Browser,
}

impl GatewayCookie {
    const fn name(self, is_secure: bool) -> &'static str {
        match (self, is_secure) {
            (Self::Session, true) => "__Host-charter-gateway",
            (Self::Session, false) => "charter-gateway",
            (Self::Browser, true) => "__Host-charter-browser",
            (Self::Browser, false) => "charter-browser",
        }
    }

    /// Returns its value in a request. `is_secure` says whether browsers reach the application by TLS.
    ///
    /// # Errors
    /// 400, if it is sent twice.
    pub fn read(self, is_secure: bool, headers: &HeaderMap) -> Result<Option<&str>, Problem> {
        cookie_value(self.name(is_secure), headers)
    }

    /// Returns the header that makes a browser store it: for some seconds, or until the browser is closed. It is `Lax`,
    /// because the browser comes back from Charter's host, and links from other sites have to work.
    pub fn set(self, is_secure: bool, value: &str, seconds: Option<i64>) -> Option<HeaderValue> {
        let name = self.name(is_secure);
        let max_age = seconds.map(|seconds| format!("; Max-Age={seconds}")).unwrap_or_default();
        let secure = if is_secure { "; Secure" } else { "" };
        let line = format!("{name}={value}; Path=/{max_age}; HttpOnly; SameSite=Lax{secure}");
        let mut value = HeaderValue::from_str(&line).ok()?;
        value.set_sensitive(true);
        Some(value)
    }
}

/// Returns the cookies of a request that are not Charter's, for an application behind a gateway.
pub fn without_session(headers: &HeaderMap) -> HeaderValue {
    let kept: Vec<&[u8]> = cookie_pairs(headers).filter(|pair| !pair.is_empty() && !is_own(pair)).collect();
    HeaderValue::from_bytes(&kept.join(&b"; "[..])).unwrap_or(HeaderValue::from_static(""))
}

/// Whether a request has any of Charter's cookies.
pub fn has_own(headers: &HeaderMap) -> bool {
    cookie_pairs(headers).any(is_own)
}

fn is_own(pair: &[u8]) -> bool {
    let own: [&[u8]; 4] = [b"charter=", b"charter-oidc=", b"charter-gateway=", b"charter-browser="];
    let pair = pair.strip_prefix(b"__Host-").unwrap_or(pair);
    own.iter().any(|name| pair.starts_with(name))
}

/// They are bytes, because another application on the same host may store anything in a cookie.
fn cookie_pairs(headers: &HeaderMap) -> impl Iterator<Item = &[u8]> {
    let lines = headers.get_all(header::COOKIE).iter();
    lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';')).map(<[u8]>::trim_ascii)
}

/// Returns the value of the cookie with this name.
fn cookie_value<'a>(name: &str, headers: &'a HeaderMap) -> Result<Option<&'a str>, Problem> {
    let pairs = cookie_pairs(headers).filter_map(|pair| str::from_utf8(pair).ok()?.split_once('='));
    let mut found = pairs.filter(|(known, _)| *known == name).map(|(_, value)| value);
    match (found.next(), found.next()) {
        (one, None) => Ok(one),
        (_, Some(_)) => Err(Problem::invalid_header(
            "Cookie",
            "it contains two sessions: delete the cookies of this site",
        )),
    }
}

/// Returns the header that makes a browser store a session.
pub fn set_session(
    config: &HttpConfig,
    secret: &str,
    now: Timestamp,
    expires_at: Timestamp,
) -> Option<HeaderValue> {
    let seconds = expires_at.as_micros().saturating_sub(now.as_micros()).max(0) / 1_000_000;
    let mut value = HeaderValue::from_str(&session_cookie(config, secret, seconds)).ok()?;
    value.set_sensitive(true);
    Some(value)
}

/// Returns the header that makes a browser delete its session.
pub fn clear_session(config: &HttpConfig) -> Option<HeaderValue> {
    HeaderValue::from_str(&session_cookie(config, "", 0)).ok()
}

fn session_cookie(config: &HttpConfig, secret: &str, seconds: i64) -> String {
    format!("{}={secret}; {}", session_cookie_name(config), attributes(config, "Strict", seconds))
}

fn attributes(config: &HttpConfig, same_site: &str, seconds: i64) -> String {
    let secure = if is_secure(config) { "; Secure" } else { "" };
    format!("Path=/; Max-Age={seconds}; HttpOnly; SameSite={same_site}{secure}")
}

/// Returns the name of the cookie that holds a sign-in flow while the browser is at the identity provider.
fn flow_cookie_name(config: &HttpConfig) -> &'static str {
    if is_secure(config) { "__Host-charter-oidc" } else { "charter-oidc" }
}

/// Returns the encrypted sign-in flow that a returning browser sends.
///
/// # Errors
/// 400, if it is sent twice.
pub fn read_flow<'a>(config: &HttpConfig, headers: &'a HeaderMap) -> Result<Option<&'a str>, Problem> {
    cookie_value(flow_cookie_name(config), headers)
}

/// Returns the header that makes a browser store an encrypted sign-in flow. The browser must send it when the page of
/// the identity provider sends it back, so the cookie can't be `Strict`. It is useless without the code that the
/// provider issues.
pub fn set_flow(config: &HttpConfig, encrypted: &str, seconds: i64) -> Option<HeaderValue> {
    let line = format!("{}={encrypted}; {}", flow_cookie_name(config), attributes(config, "Lax", seconds));
    let mut value = HeaderValue::from_str(&line).ok()?;
    value.set_sensitive(true);
    Some(value)
}

/// Returns the header that makes a browser delete its sign-in flow.
pub fn clear_flow(config: &HttpConfig) -> Option<HeaderValue> {
    set_flow(config, "", 0)
}

/// Refuses a request that another site may have caused.
///
/// # Errors
/// 403 `cross_site`.
pub fn require_own_site(config: &HttpConfig, method: &Method, headers: &HeaderMap) -> Result<(), Problem> {
    let reads = [Method::GET, Method::HEAD].contains(method);
    let site = single_header(headers, &SEC_FETCH_SITE)?;
    // `none` means that the user entered the address, which can only cause a read.
    let is_own = site.is_none_or(|site| site == "same-origin" || (reads && site == "none"));
    if !is_own {
        return Err(Problem::cross_site("the browser sent this request for another site"));
    }
    let origin = single_header(headers, &header::ORIGIN)?;
    match origin {
        None if reads => {}
        None => return Err(Problem::cross_site("the request has no header `Origin`")),
        Some(origin) if is_own_origin(config, origin, headers) => {}
        Some(_) => return Err(Problem::cross_site("the request comes from a page of another site")),
    }
    if !reads && single_header(headers, &PAGE_HEADER)?.is_none_or(str::is_empty) {
        return Err(Problem::cross_site(
            "a request that changes something needs the header `X-Charter-Request`",
        ));
    }
    Ok(())
}

/// Whether an origin is this installation: its public address or, if that is not configured, the host of the request.
fn is_own_origin(config: &HttpConfig, origin: &str, headers: &HeaderMap) -> bool {
    match &config.public_url {
        Some(url) => url.origin().eq_ignore_ascii_case(origin),
        None => {
            let host = headers.get(header::HOST).and_then(|host| host.to_str().ok());
            let of = origin.strip_prefix("http://").or_else(|| origin.strip_prefix("https://"));
            host.is_some_and(|host| of.is_some_and(|of| of.eq_ignore_ascii_case(host)))
        }
    }
}

/// Returns a header that may be sent only once.
fn single_header<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Result<Option<&'a str>, Problem> {
    let mut values = headers.get_all(name).iter();
    match (values.next(), values.next()) {
        (None, _) => Ok(None),
        (Some(value), None) => {
            value.to_str().map(Some).map_err(|_| Problem::cross_site("a header of the request can't be read"))
        }
        (Some(_), Some(_)) => Err(Problem::cross_site("the request has the same header twice")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(public_url: Option<&str>) -> HttpConfig {
        HttpConfig { public_url: public_url.map(|url| url.parse().unwrap()), ..HttpConfig::default() }
    }

    fn sent(headers: &[(&'static str, &'static str)]) -> HeaderMap {
        let mut map = HeaderMap::new();
        for (name, value) in headers {
            map.append(HeaderName::from_static(name), HeaderValue::from_static(value));
        }
        map
    }

    #[test]
    fn session_cookie_has_protective_attributes() {
        let at = |second: i64| Timestamp::from_micros(second * 1_000_000).unwrap();
        let line_of = |config: &HttpConfig| {
            let value = set_session(config, "chs_x", at(10), at(70)).unwrap();
            assert!(!format!("{value:?}").contains("chs_x"));
            value.to_str().unwrap().to_owned()
        };
        let line = |public_url| line_of(&config(public_url));
        assert_eq!(
            line(Some("https://charter.example")),
            "__Host-charter=chs_x; Path=/; Max-Age=60; HttpOnly; SameSite=Strict; Secure"
        );
        assert_eq!(line(None), "charter=chs_x; Path=/; Max-Age=60; HttpOnly; SameSite=Strict");
        let encrypted = HttpConfig { encrypted: true, ..config(None) };
        assert!(
            line_of(&encrypted).starts_with("__Host-charter=") && line_of(&encrypted).ends_with("; Secure")
        );
        let cleared = clear_session(&config(None)).unwrap();
        assert_eq!(cleared.to_str().unwrap(), "charter=; Path=/; Max-Age=0; HttpOnly; SameSite=Strict");
    }

    #[test]
    fn flow_cookie_survives_redirect_and_is_no_session() {
        let secure = config(Some("https://charter.example"));
        let line = set_flow(&secure, "opaque", 600).unwrap();
        assert_eq!(
            line.to_str().unwrap(),
            "__Host-charter-oidc=opaque; Path=/; Max-Age=600; HttpOnly; SameSite=Lax; Secure"
        );
        assert!(!format!("{line:?}").contains("opaque"));
        let headers = sent(&[("cookie", "__Host-charter-oidc=opaque")]);
        assert_eq!(read_flow(&secure, &headers).ok(), Some(Some("opaque")));
        assert_eq!(read_session(&secure, &headers).ok(), Some(None));
        assert_eq!(read_flow(&secure, &sent(&[("cookie", "charter-oidc=planted")])).ok(), Some(None));
        assert!(read_flow(&config(None), &sent(&[("cookie", "charter-oidc=1; charter-oidc=2")])).is_err());
        assert!(
            clear_flow(&config(None))
                .unwrap()
                .to_str()
                .unwrap()
                .starts_with("charter-oidc=; Path=/; Max-Age=0")
        );
    }

    #[test]
    fn session_is_read_from_its_own_cookie_alone() {
        let secure = config(Some("https://charter.example"));
        let read = |config: &HttpConfig, line| {
            read_session(config, &sent(&[("cookie", line)]))
                .map(|found| found.map(str::to_owned))
                .map_err(|_| ())
        };
        assert_eq!(read(&secure, "a=b; __Host-charter=chs_x; c=d"), Ok(Some("chs_x".to_owned())));
        assert_eq!(read(&secure, "charter=chs_x"), Ok(None), "a neighbouring site could plant it");
        assert_eq!(read(&config(None), "xcharter=1; charter=chs_x"), Ok(Some("chs_x".to_owned())));
        assert_eq!(read(&config(None), "charter=1; charter=2"), Err(()));
        assert_eq!(read(&config(None), ""), Ok(None));
    }

    #[test]
    fn only_own_pages_may_change_something() {
        let own = [("host", "charter.example"), ("origin", "https://charter.example")];
        let page = [own[0], own[1], ("x-charter-request", "1")];
        let may = |method: Method, headers: &[(&'static str, &'static str)]| {
            require_own_site(&config(Some("https://charter.example")), &method, &sent(headers)).is_ok()
        };
        assert!(may(Method::POST, &page));
        assert!(may(Method::POST, &[&page[..], &[("sec-fetch-site", "same-origin")]].concat()));
        assert!(!may(Method::POST, &own), "without the page's own header");
        assert!(!may(Method::POST, &[page[0], page[2]]), "without an origin");
        for origin in
            ["null", "https://evil.example", "http://charter.example", "https://charter.example:444", ""]
        {
            assert!(!may(Method::DELETE, &[("origin", origin), page[0], page[2]]), "{origin}");
            assert!(!may(Method::GET, &[("origin", origin)]), "{origin}");
        }
        for site in ["cross-site", "same-site", "none", "x"] {
            assert!(!may(Method::PUT, &[&page[..], &[("sec-fetch-site", site)]].concat()), "{site}");
        }
        assert!(may(Method::GET, &[]) && may(Method::GET, &[("sec-fetch-site", "none")]));
        assert!(!may(Method::GET, &[("sec-fetch-site", "cross-site")]));
        assert!(!may(Method::POST, &[&page[..], &[("origin", "https://evil.example")]].concat()), "twice");
        // Without a configured address, the host of the request counts.
        let at = |host, origin| {
            let headers = sent(&[("host", host), ("origin", origin), ("x-charter-request", "1")]);
            require_own_site(&config(None), &Method::POST, &headers).is_ok()
        };
        assert!(at("127.0.0.1:7400", "http://127.0.0.1:7400") && at("x.example", "https://x.example"));
        assert!(!at("127.0.0.1:7400", "http://127.0.0.1:7401") && !at("x.example", "null"));
    }
}
