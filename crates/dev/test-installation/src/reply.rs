//! A response, with the assertions that tests make about it.

use axum::{body::to_bytes, http::HeaderMap};
use serde_json::Value;

/// A response that was read to its end.
#[derive(Debug)]
pub struct Reply {
    pub status: u16,
    pub headers: HeaderMap,
    pub text: String,
    pub body: Value,
}

impl Reply {
    pub fn code(&self) -> &str {
        self.body["code"].as_str().unwrap_or_default()
    }

    /// Returns the body without the name that a 404 response repeats from its request, so that the responses for an
    /// existing and a missing resource can be compared.
    pub fn text_without_name(&self) -> String {
        const AFTER_NAME: &str = "`, or you can't see it";
        let Some((before, after)) = self.text.split_once(AFTER_NAME) else { return self.text.clone() };
        let (before, _) = before.rsplit_once('`').unwrap();
        format!("{before}`NAME{AFTER_NAME}{after}")
    }

    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map(|v| v.to_str().unwrap()).unwrap_or_default()
    }

    #[track_caller]
    pub fn ok(self, status: u16) -> Self {
        assert_eq!(self.status, status, "{}", self.text);
        self
    }

    #[track_caller]
    pub fn refused(self, status: u16, code: &str) -> Self {
        assert_eq!((self.status, self.code()), (status, code), "{}", self.text);
        assert_eq!(self.header("content-type"), "application/problem+json");
        self
    }

    pub fn ids(&self, member: &str) -> Vec<String> {
        let rows = self.body[member].as_array().unwrap_or_else(|| panic!("no {member}: {}", self.text));
        rows.iter().map(|row| row["id"].as_str().unwrap().to_owned()).collect()
    }

    pub fn texts(&self, rows: &str, member: &str) -> Vec<String> {
        let rows = self.body[rows].as_array().unwrap_or_else(|| panic!("no {rows}: {}", self.text));
        rows.iter().map(|row| row[member].as_str().unwrap_or_default().to_owned()).collect()
    }
}

pub async fn read(response: axum::response::Response) -> Reply {
    let (parts, body) = response.into_parts();
    // Tiles of hashes are not text; no test reads them here.
    let text = String::from_utf8_lossy(&to_bytes(body, usize::MAX).await.unwrap()).into_owned();
    let body = serde_json::from_str(&text).unwrap_or(Value::Null);
    Reply { status: parts.status.as_u16(), headers: parts.headers, text, body }
}
