//! How a browser gets the cookie of an application, whose host never sees the session of the dashboard.
//!
//! 1. [`begin`] marks the browser with a random cookie on the application's host, and sends it to the dashboard with a
//!    [`SignInRequest`], which has only the hash of that mark.
//! 2. The dashboard signs the user in, and exchanges the request for a code at the API.
//! 3. [`finish`] takes the code on the application's host, from the marked browser alone, and sets the cookie.
//!
//! So a code that leaks is worthless, and no site can sign a visitor in to another user's account.

use crate::{
    codes,
    request::{OriginalRequest, Redirect},
    routes::{Application, CALLBACK_PATH, Routes},
};
use axum::http::HeaderValue;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_control::{AuthError, ClientKey, SecretText};
use charter_http_core::{
    app::App, cookies::GatewayCookie, digest::digest, problem::Problem, request_context::accepts,
};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};

/// The longest path and query that a browser returns to, in bytes. Encoded, it fits the 8 KiB of nginx's request line.
const RETURN_TO_BYTES_MAX: usize = 4 * 1024;
/// What can't be in a header `Location`, besides all that is not ASCII.
const NOT_IN_LOCATION: &AsciiSet = &CONTROLS.add(b' ');

/// What a browser takes to the dashboard. It is no secret, and anyone can write one.
pub(crate) struct SignInRequest<'a> {
    application: &'a Application,
    /// The hash of the browser's mark.
    browser: [u8; 32],
    /// The path and the query on the application's host.
    return_to: String,
}

impl<'a> SignInRequest<'a> {
    /// Reads a request. Returns `None` unless it is well-formed and for one of the applications of `routes`.
    pub(crate) fn parse(routes: &'a Routes, text: &str) -> Option<Self> {
        let (host, rest) = text.split_once('~')?;
        let (browser, return_to) = rest.split_once('~')?;
        Some(Self {
            application: routes.application(host)?,
            browser: URL_SAFE_NO_PAD.decode(browser).ok()?.try_into().ok()?,
            return_to: decode_return_to(return_to)?,
        })
    }

    fn to_text(&self) -> String {
        let browser = URL_SAFE_NO_PAD.encode(self.browser);
        format!("{}~{browser}~{}", self.application.host, URL_SAFE_NO_PAD.encode(&self.return_to))
    }

    /// Returns what the code must be bound to: the application and the browser.
    pub(crate) fn recipient(&self) -> [u8; 32] {
        digest(&[self.application.origin.as_bytes(), &self.browser])
    }

    /// Returns the address at which the browser presents its code.
    pub(crate) fn callback(&self, code: &SecretText) -> String {
        let return_to = URL_SAFE_NO_PAD.encode(&self.return_to);
        format!("{}{CALLBACK_PATH}?code={}&return_to={return_to}", self.application.origin, code.expose())
    }
}

/// The result follows an origin, so with its first `/` it can't name another host.
fn decode_return_to(encoded: &str) -> Option<String> {
    let text = String::from_utf8(URL_SAFE_NO_PAD.decode(encoded).ok()?).ok()?;
    let is_plain = text.bytes().all(|byte| byte.is_ascii_graphic());
    (text.starts_with('/') && is_plain && text.len() <= RETURN_TO_BYTES_MAX).then_some(text)
}

fn hash_of_mark(mark: &str) -> [u8; 32] {
    digest(&[b"gateway browser", mark.as_bytes()])
}

/// Whether a browser opens a page. Scripts, forms and programs could not follow a redirect to the sign-in.
pub(crate) fn opens_page(request: &OriginalRequest) -> bool {
    let headers = &request.headers;
    // Without TLS, browsers don't send the mode.
    let is_navigation = headers
        .get("sec-fetch-mode")
        .map_or_else(|| accepts(headers, "text/html"), |mode| mode == "navigate");
    request.method == "GET" && is_navigation
}

/// Sends a browser to the sign-in.
pub(crate) fn begin(
    app: &App,
    application: &Application,
    request: &OriginalRequest,
) -> Result<Redirect, Problem> {
    let charter = app.config.public_url.as_ref().ok_or_else(Problem::internal)?;
    // A browser keeps its mark, so that several of its tabs can sign in at once.
    let mark = match GatewayCookie::Browser.read(application.is_secure, &request.headers)? {
        Some(mark) if URL_SAFE_NO_PAD.decode(mark).is_ok_and(|bytes| bytes.len() == 32) => mark.to_owned(),
        _ => new_mark()?,
    };
    let target = utf8_percent_encode(&request.target, NOT_IN_LOCATION).to_string();
    let return_to = if target.len() <= RETURN_TO_BYTES_MAX { target } else { "/".to_owned() };
    let sign_in = SignInRequest { application, browser: hash_of_mark(&mark), return_to };
    let set_cookie = GatewayCookie::Browser.set(application.is_secure, &mark, None);
    redirect(format!("{charter}/#/gateway?request={}", sign_in.to_text()), set_cookie)
}

fn new_mark() -> Result<String, Problem> {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).map_err(|_| Problem::internal())?;
    Ok(URL_SAFE_NO_PAD.encode(bytes))
}

/// Whether a browser returns from the sign-in.
pub(crate) fn is_callback(request: &OriginalRequest) -> bool {
    request.target.split('?').next() == Some(CALLBACK_PATH)
}

/// Exchanges the code of a returning browser for the application's cookie, and sends it to the page that it asked for.
pub(crate) async fn finish(
    app: &App,
    application: &Application,
    request: &OriginalRequest,
) -> Result<Redirect, Problem> {
    app.rate_limiters.check_address(request.client_ip)?;
    let _place = app.concurrency.admit_lookup(ClientKey::address(request.client_ip))?;
    let query = request.target.split_once('?').map_or("", |(_, query)| query);
    let parameter = |name: &str| query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
    let code = parameter("code").ok_or_else(invalid_code)?;
    let return_to = parameter("return_to").and_then(decode_return_to).ok_or_else(invalid_code)?;
    let location = format!("{}{return_to}", application.origin);

    let mark = GatewayCookie::Browser.read(application.is_secure, &request.headers)?;
    let recipient =
        mark.map(|mark| SignInRequest { application, browser: hash_of_mark(mark), return_to }.recipient());
    match app.control.accounts().redeem_gateway_code(code, recipient, &application.origin).await {
        Ok(Some(session)) => {
            let micros = session.expires_at.as_micros().saturating_sub(app.control.now().as_micros());
            let seconds = Some(micros.max(0) / 1_000_000);
            redirect(
                location,
                GatewayCookie::Session.set(application.is_secure, session.secret.expose(), seconds),
            )
        }
        // Tabs that began at the same time got a mark each, and the browser kept one. The others begin again.
        Ok(None) if mark.is_some() => redirect(location, None),
        Err(error @ AuthError::Unavailable) => Err(error.into()),
        // A browser that keeps no cookies must not be sent round in circles.
        Ok(None) | Err(_) => Err(invalid_code()),
    }
}

fn invalid_code() -> Problem {
    let detail = "this sign-in was already used, has expired or began in another browser: allow cookies, \
         and open the application again";
    Problem::new(codes::INVALID_CODE, detail)
}

fn redirect(location: String, set_cookie: Option<HeaderValue>) -> Result<Redirect, Problem> {
    Ok(Redirect { location: HeaderValue::try_from(location).map_err(|_| Problem::internal())?, set_cookie })
}
