//! Reaches the routes that have no call of their own.

use super::{charter::Charter, error::Error};
use crate::request::Request;
use percent_encoding::percent_decode_str;
use reqwest::Method;
use serde_json::Value;

impl Charter {
    /// Sends a request to any route, with the token, the acting user and the retries of the other calls. The path is
    /// below `/api/v1` and may have a query, as in `/ceilings?limit=10`. [`route`](crate::route) builds a path from
    /// names. A change is made to whichever version of the resource exists. A response without a body gives `null`.
    pub async fn request(&self, method: Method, path: &str, body: Option<&Value>) -> Result<Value, Error> {
        let mut request = Request { may_be_question: true, ..Request::new(method, &path_below_api(path)?) };
        match request.method {
            Method::GET if body.is_some() => return Err(Error::invalid_argument("a GET has no body")),
            Method::GET | Method::PUT => {}
            Method::POST | Method::PATCH | Method::DELETE => request = request.if_match("*"),
            _ => return Err(Error::invalid_argument("the method must be GET, POST, PUT, PATCH or DELETE")),
        }
        if let Some(body) = body {
            request = request.json(body).map_err(Error::invalid_argument)?;
        }
        self.transport.send(request, self.acts_for.as_deref(), |_| true).await
    }
}

/// Refuses a path that a URL parser or a proxy could resolve to a place outside `/api/v1`.
fn path_below_api(path: &str) -> Result<String, Error> {
    let relative = path.strip_prefix('/').unwrap_or(path);
    let route = relative.split_once('?').map_or(relative, |(route, _)| route);
    let is_plain = relative.bytes().all(|byte| byte.is_ascii_graphic() && !matches!(byte, b'#' | b'\\'));
    let has_empty_segment = route.split('/').any(str::is_empty);
    let decoded = percent_decode_str(route).decode_utf8_lossy();
    let has_dot_segment = decoded.split(['/', '\\']).any(|segment| matches!(segment, "." | ".."));
    if !is_plain || has_empty_segment || has_dot_segment {
        return Err(Error::invalid_argument(
            "the path must be a percent-encoded route below /api/v1, without an empty segment, `.` or `..`",
        ));
    }
    Ok(format!("/{relative}"))
}
