//! Creates or updates the user of one line. They never get a password here: they are given a way to sign in afterwards.

use super::{ImportContext, LineKind, ReportedLine, is_fatal, listed, report::LineResult};
use crate::{
    client::{ApiResponse, route},
    exit::{Failure, Outcome},
};
use charter_api_types::{User, UserCreate, UserPatch, UserStatus};
use charter_events::{DisplayName, ExternalId, Slug, UserKind, unicode::composed};
use charter_import_files::Columns;
use charter_people_lists::{Person, Status};
use reqwest::Method;
use serde::Deserialize;
use serde_json::{Map, Value};

pub(super) struct Users;

/// What a user is to be. A line of JSON has this form.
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

impl From<Line> for Person {
    fn from(line: Line) -> Self {
        Self {
            account_name: Some(line.username.to_string()),
            login_name: line.login_name,
            email: line.email,
            display_name: line.display_name.map(|name| name.to_string()),
            external_id: line.external_id.map(|id| id.to_string()),
            is_named_as_in_charter: true,
            status: match line.status {
                None | Some(UserStatus::Invited) => Status::Unstated,
                Some(UserStatus::Active) => Status::Active,
                Some(UserStatus::Suspended) => Status::Disabled,
                Some(UserStatus::AwaitingDeletion | UserStatus::Erased) => Status::Deleted,
            },
            kind: line.kind,
        }
    }
}

/// The change that one line asks for.
pub(super) struct Change<'a> {
    pub(super) context: &'a ImportContext,
    pub(super) line: &'a Line,
    /// Whether this is a preview, and the line takes a name that another line frees. The server still has that name.
    pub(super) takes_freed_name: bool,
}

/// Returns the user who has this username.
pub(super) async fn find(context: &ImportContext, username: &Slug) -> Outcome<Option<ApiResponse>> {
    match context.client.get(&route(&["users", username.as_str()])?, &[]).await {
        // The name may be the external id of another user. The server reports then that it is taken.
        Ok(user) => {
            Ok((user.parse::<User>()?.username.as_deref() == Some(username.as_str())).then_some(user))
        }
        Err(failure) if failure.status == Some(404) => Ok(None),
        Err(failure) => Err(failure),
    }
}

impl Change<'_> {
    pub(super) async fn create(&self) -> Outcome<LineResult> {
        let Self { context, line, .. } = *self;
        let body = UserCreate {
            username: line.username.clone(),
            kind: line.kind,
            display_name: line.display_name.clone(),
            email: line.email.clone(),
            login_name: line.login_name.clone(),
            external_id: line.external_id.clone(),
            password: None,
            groups: Vec::new(),
            same_access_as: None,
            leave_out: Vec::new(),
        };
        self.accept(context.client.post("/users", &body).await)?;
        if line.status == Some(UserStatus::Suspended) && !context.dry_run() {
            suspend(context, line.username.as_str()).await?;
        }
        Ok(LineResult::created())
    }

    pub(super) async fn update(&self, current: &ApiResponse) -> Outcome<LineResult> {
        let Self { context, line, .. } = *self;
        let user: User = current.parse()?;
        let differing = line.differing(&user);
        let id = &user.id.to_string();
        let is_suspended_in_both =
            line.status == Some(UserStatus::Suspended) && user.status == UserStatus::Suspended;
        if context.update && is_suspended_in_both {
            repeat_suspension(context, id).await?;
        }
        if differing.is_empty() {
            return Ok(LineResult::unchanged());
        }
        if !context.update {
            return Ok(LineResult::differs(&differing));
        }
        let differs = |member: &str| differing.iter().any(|name| name == member);
        if differs("status") && line.status == Some(UserStatus::Active) {
            context.require_not_offboarded(&user)?;
        }
        let patch = UserPatch {
            username: differs("username").then(|| line.username.clone()),
            kind: line.kind,
            display_name: line.display_name.clone().map(Some),
            email: line.email.clone().map(Some),
            login_name: line.login_name.clone().map(Some),
            external_id: line.external_id.clone().map(Some),
        };
        let edited = if differing.iter().any(|member| member != "status") {
            self.accept(context.client.patch(&route(&["users", id])?, current, &patch).await)
        } else {
            Ok(())
        };
        let suspends = differs("status") && line.status == Some(UserStatus::Suspended);
        match edited {
            Ok(()) if suspends => suspend(context, id).await?,
            Ok(()) if differs("status") => {
                let at = route(&["users", id, "reactivate"])?;
                context.accept_preview(context.client.send(Method::POST, &at).await)?;
            }
            Ok(()) => {}
            Err(refusal) if suspends && !is_fatal(&refusal) => {
                return Err(suspend_despite(context, id, refusal).await);
            }
            Err(failure) => return Err(failure),
        }
        Ok(LineResult::changed(&differing))
    }

    fn accept(&self, sent: Outcome<ApiResponse>) -> Outcome<()> {
        match sent {
            Err(failure) if self.takes_freed_name && failure.has_code("name_taken") => Ok(()),
            sent => self.context.accept_preview(sent),
        }
    }
}

/// Suspends the user with this id or username.
pub(super) async fn suspend(context: &ImportContext, user: &str) -> Outcome<()> {
    let at = route(&["users", user, "suspend"])?;
    context.accept_preview(context.client.send(Method::POST, &at).await)
}

/// Suspends a user who is suspended already, so that a directory which has suspended them can't lift that alone. The
/// server records nothing if that changes nothing. A caller who may not suspend the user has nothing to add.
pub(super) async fn repeat_suspension(context: &ImportContext, user: &str) -> Outcome<()> {
    if context.dry_run() {
        return Ok(());
    }
    match suspend(context, user).await {
        Err(failure) if failure.status == Some(403) => Ok(()),
        sent => sent,
    }
}

/// Suspends a user whose other changes were refused. Returns the refusal, which then also says what was done.
async fn suspend_despite(context: &ImportContext, user: &str, refusal: Failure) -> Failure {
    let outcome = match suspend(context, user).await {
        Ok(()) if context.dry_run() => "despite this error, the user would be suspended".to_owned(),
        Ok(()) => "despite this error, the user is suspended".to_owned(),
        Err(failure) if is_fatal(&failure) => return failure,
        Err(failure) => format!("the suspension was refused too: {}", failure.message),
    };
    Failure { message: format!("{}; {outcome}", refusal.message), ..refusal }
}

impl Line {
    /// Returns the members of the file whose values differ at the server.
    fn differing(&self, user: &User) -> Vec<String> {
        let differs = |stated: Option<&str>, stored: &Option<String>| {
            stated.is_some_and(|stated| Some(composed(stated)) != stored.as_deref().map(composed))
        };
        let status_differs = match self.status {
            Some(UserStatus::Active) => user.status != UserStatus::Active,
            // A user who awaits deletion is suspended already. Suspending them again would keep a directory from
            // restoring them.
            Some(UserStatus::Suspended) => {
                !matches!(user.status, UserStatus::Suspended | UserStatus::AwaitingDeletion)
            }
            _ => false,
        };
        let members = [
            ("username", differs(Some(self.username.as_str()), &user.username)),
            ("kind", self.kind.is_some_and(|kind| kind != user.kind)),
            ("status", status_differs),
            (
                "display_name",
                differs(self.display_name.as_ref().map(DisplayName::as_str), &user.display_name),
            ),
            ("email", differs(self.email.as_deref(), &user.email)),
            ("login_name", differs(self.login_name.as_deref(), &user.login_name)),
            ("external_id", differs(self.external_id.as_ref().map(ExternalId::as_str), &user.external_id)),
        ];
        members.into_iter().filter(|(_, differs)| *differs).map(|(member, _)| member.to_owned()).collect()
    }
}
