//! Access requests: a user asks for a grant on an object, and a user who may issue that grant answers.

use super::{
    arguments::{ObjectName, path},
    changes::{Access, post},
    charter::Charter,
    error::Error,
    pages::Pages,
};
use crate::request::Request;
use charter_api_types::{AccessRequest, AccessRequestCreate, AccessRequestDecline, AccessRequestGrant};
use reqwest::Method;
use std::fmt::Display;

/// A part of the access requests that the caller may see.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestView {
    /// Those that the caller has made.
    Own,
    /// Those that wait for an answer that the caller can give.
    ToAnswer,
}

impl RequestView {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Own => "own",
            Self::ToAnswer => "to_answer",
        }
    }
}

/// Access requests, newest first. It reads a page when it needs one.
#[derive(Debug)]
#[must_use]
pub struct AccessRequests {
    pages: Pages<AccessRequest>,
}

impl AccessRequests {
    /// Returns the next request, or `None` after the last. After an error it can be called again.
    pub async fn try_next(&mut self) -> Result<Option<AccessRequest>, Error> {
        self.pages.try_next().await
    }
}

impl Charter {
    /// Asks for access to an object, for the user who is [acted for](Self::acting_for). They need not be able to see
    /// it. The grant is to last `seconds` from the answer on, or to have no end. The reason stays in the log.
    pub async fn request_access(
        &self,
        object: &str,
        access: &Access,
        seconds: Option<u32>,
        reason: Option<&str>,
    ) -> Result<AccessRequest, Error> {
        ObjectName::parse(object)?;
        require_seconds(seconds)?;
        let (role, permissions) = access.members()?;
        let reason = reason.unwrap_or_default().to_owned();
        let body = AccessRequestCreate { object: object.to_owned(), role, permissions, seconds, reason };
        self.send_for_access_request(post("/access-requests", &body)?).await
    }

    /// Returns the access request with this id.
    pub async fn access_request(&self, id: impl Display) -> Result<AccessRequest, Error> {
        let path = path(&["access-requests", &id.to_string()])?;
        self.send_for_access_request(Request::new(Method::GET, &path)).await
    }

    /// Begins to read the access requests that the caller may see, or those of one view.
    pub fn access_requests(&self, view: Option<RequestView>) -> AccessRequests {
        let query = view.map(|view| ("view", view.as_str().to_owned()));
        AccessRequests { pages: Pages::new(self, "/access-requests", query.as_slice()) }
    }

    /// Answers a request with the grant that it asks for, which is refused as [`Self::share`] would be. The grant
    /// lasts at most `seconds`, and never longer than was asked for.
    pub async fn grant_request(
        &self,
        id: impl Display,
        seconds: Option<u32>,
        reason: Option<&str>,
    ) -> Result<AccessRequest, Error> {
        let path = path(&["access-requests", &id.to_string(), "grant"])?;
        require_seconds(seconds)?;
        let body = AccessRequestGrant { seconds, reason: reason.unwrap_or_default().to_owned() };
        self.send_for_access_request(post(&path, &body)?).await
    }

    /// Answers a request with a no. A requester who can't see the object is not told.
    pub async fn decline_request(&self, id: impl Display, reason: &str) -> Result<AccessRequest, Error> {
        let path = path(&["access-requests", &id.to_string(), "decline"])?;
        if reason.is_empty() {
            return Err(Error::invalid_argument("declining needs a reason"));
        }
        let body = AccessRequestDecline { reason: reason.to_owned() };
        self.send_for_access_request(post(&path, &body)?).await
    }

    /// Withdraws a pending request of the user who is [acted for](Self::acting_for).
    pub async fn withdraw_request(&self, id: impl Display) -> Result<AccessRequest, Error> {
        let path = path(&["access-requests", &id.to_string(), "withdraw"])?;
        self.send_for_access_request(post(&path, &serde_json::Map::new())?).await
    }

    async fn send_for_access_request(&self, request: Request) -> Result<AccessRequest, Error> {
        self.transport.send(request, self.acts_for.as_deref(), |_| true).await
    }
}

fn require_seconds(seconds: Option<u32>) -> Result<(), Error> {
    if seconds == Some(0) { Err(Error::invalid_argument("access lasts at least a second")) } else { Ok(()) }
}
