//! Imports users from a file. They never get a password here: they are given a way to sign in afterwards.

use super::{ImportContext, ImportKind, LineKind, ReportedLine, is_fatal, listed, report::LineResult};
use crate::{
    client::route,
    exit::{Failure, Outcome},
};
use charter_api_types::{UserCreate, UserPatch, UserStatus};
use charter_events::{DisplayName, ExternalId, Slug, UserKind, unicode::composed};
use charter_import_files::Columns;
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Map, Value};

pub(super) struct Users;

/// A line that describes a user.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Line {
    pub(super) username: Slug,
    #[serde(default)]
    pub(super) kind: Option<UserKind>,
    #[serde(default)]
    pub(super) display_name: Option<DisplayName>,
    #[serde(default)]
    pub(super) email: Option<String>,
    #[serde(default)]
    pub(super) login_name: Option<String>,
    #[serde(default)]
    pub(super) external_id: Option<ExternalId>,
    #[serde(default)]
    pub(super) status: Option<UserStatus>,
}

impl ReportedLine for Line {
    const WHAT: &str = Columns::USERS.what;

    fn name(&self) -> String {
        self.username.to_string()
    }
}

impl LineKind for Users {
    type Line = Line;
    const COLUMNS: Columns = Columns::USERS;

    fn normalize(members: &mut Map<String, Value>) -> Result<(), String> {
        listed::user(members)
    }

    fn unique(line: &Line) -> Option<String> {
        Some(line.username.to_string())
    }
}

impl ImportKind for Users {
    type Line = Line;

    async fn import_line(&mut self, context: &ImportContext, line: &Line) -> Outcome<LineResult> {
        if matches!(line.status, Some(UserStatus::AwaitingDeletion | UserStatus::Erased)) {
            return Ok(LineResult::unchanged().with(Some("deleted users are not imported".to_owned())));
        }
        let at = route(&["users", line.username.as_str()])?;
        let current = match context.client.get(&at, &[]).await {
            Ok(current) => current,
            Err(failure) if failure.status == Some(404) => return create(context, line).await,
            Err(failure) => return Err(failure),
        };
        // The name may be the external id of another user. The server reports then that it is taken.
        if current.body.get("username").and_then(Value::as_str) != Some(line.username.as_str()) {
            return create(context, line).await;
        }
        let differing = line.differing(&current.body);
        if differing.is_empty() {
            return Ok(LineResult::unchanged());
        }
        if !context.update {
            return Ok(LineResult::differs(&differing));
        }
        let patch = UserPatch {
            kind: line.kind,
            display_name: line.display_name.clone().map(Some),
            email: line.email.clone().map(Some),
            login_name: line.login_name.clone().map(Some),
            external_id: line.external_id.clone().map(Some),
            ..UserPatch::default()
        };
        let edited = if differing.iter().any(|member| member != "status") {
            context.accept_preview(context.client.patch(&at, &current, &patch).await)
        } else {
            Ok(())
        };
        let changes_status = differing.iter().any(|member| member == "status");
        match edited {
            Ok(()) if changes_status => set_status(context, line).await?,
            Ok(()) => {}
            Err(refusal)
                if changes_status && line.status == Some(UserStatus::Suspended) && !is_fatal(&refusal) =>
            {
                return Err(suspend_despite(context, &line.username, refusal).await);
            }
            Err(failure) => return Err(failure),
        }
        Ok(LineResult::changed(&differing))
    }
}

async fn create(context: &ImportContext, line: &Line) -> Outcome<LineResult> {
    let body = UserCreate {
        username: line.username.clone(),
        kind: line.kind,
        display_name: line.display_name.clone(),
        email: line.email.clone(),
        login_name: line.login_name.clone(),
        external_id: line.external_id.clone(),
        password: None,
    };
    context.accept_preview(context.client.post("/users", &body).await)?;
    if line.status == Some(UserStatus::Suspended) && !context.dry_run() {
        set_status(context, line).await?;
    }
    Ok(LineResult::created())
}

async fn set_status(context: &ImportContext, line: &Line) -> Outcome<()> {
    if line.status == Some(UserStatus::Suspended) {
        return suspend(context, &line.username).await;
    }
    let at = route(&["users", line.username.as_str(), "reactivate"])?;
    context.accept_preview(context.client.send(Method::POST, &at).await)
}

pub(super) async fn suspend(context: &ImportContext, username: &Slug) -> Outcome<()> {
    let at = route(&["users", username.as_str(), "suspend"])?;
    context.accept_preview(context.client.send(Method::POST, &at).await)
}

/// Suspends a user whose other changes were refused. Returns the refusal, which then also says what was done.
async fn suspend_despite(context: &ImportContext, username: &Slug, refusal: Failure) -> Failure {
    let outcome = match suspend(context, username).await {
        Ok(()) if context.dry_run() => "despite this error, the user would be suspended".to_owned(),
        Ok(()) => "despite this error, the user is suspended".to_owned(),
        Err(failure) if is_fatal(&failure) => return failure,
        Err(failure) => format!("the suspension was refused too: {}", failure.message),
    };
    Failure { message: format!("{}; {outcome}", refusal.message), ..refusal }
}

impl Line {
    /// Returns the members of the file whose values differ at the server.
    fn differing(&self, at_server: &Value) -> Vec<String> {
        let kind = self.kind.map(|kind| kind.as_str().to_owned());
        let status = match self.status {
            Some(UserStatus::Active) => Some("active".to_owned()),
            Some(UserStatus::Suspended) => Some("suspended".to_owned()),
            _ => None,
        };
        // A user who awaits deletion is suspended already. Suspending them again would keep a directory from restoring
        // them.
        let is_deleted = at_server.get("status").is_some_and(|status| status == "awaiting_deletion");
        let status = status.filter(|_| !is_deleted || self.status != Some(UserStatus::Suspended));
        let named = [
            ("kind", kind),
            ("status", status),
            ("display_name", self.display_name.as_ref().map(ToString::to_string)),
            ("email", self.email.clone()),
            ("login_name", self.login_name.clone()),
            ("external_id", self.external_id.as_ref().map(ToString::to_string)),
        ];
        let at_server = |member: &str| at_server.get(member).and_then(Value::as_str).map(composed);
        named
            .into_iter()
            .filter(|(member, value)| value.is_some() && value.as_deref().map(composed) != at_server(member))
            .map(|(member, _)| member.to_owned())
            .collect()
    }
}
