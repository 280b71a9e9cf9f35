//! The last refused request of a directory about each user and group. A refusal is no event, so it is a record beside
//! the log, where every server finds it for the findings.

use crate::{
    problem::Problem,
    request_context::{AuthenticatedRequest, RequestContext},
};
use charter_commands::{Code, users::suspended_by_another};
use charter_events::{GroupId, Timestamp, UserId};
use charter_policy::{Policy, UserStatus};
use charter_store::{Record, RecordKind, RecordQuery, RecordValue, SecretWrite};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

const KIND: RecordKind = RecordKind::DirectoryRefusal;
const KEPT_SECONDS: u32 = 30 * 86_400;
const DETAIL_CHARS_MAX: usize = 2_000;
const USERS_MAX: usize = 1_000;

/// What a request was about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Target {
    User(UserId),
    Group(GroupId),
    /// A user or group that this directory wanted to create.
    CreationBy(UserId),
}

impl Target {
    fn record_id(self) -> Uuid {
        match self {
            Self::User(user) | Self::CreationBy(user) => user.as_uuid(),
            Self::Group(group) => group.as_uuid(),
        }
    }

    /// Whether the policy has the user or group.
    pub fn exists(self, policy: &Policy) -> bool {
        match self {
            Self::User(user) | Self::CreationBy(user) => {
                policy.user(user).is_some_and(|user| user.status != UserStatus::Erased)
            }
            Self::Group(group) => policy.group(group).is_some(),
        }
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DirectoryRefusal {
    pub directory: UserId,
    pub target: Target,
    pub at: Timestamp,
    /// The method and the route.
    pub route: String,
    pub code: String,
    pub detail: String,
    /// The users whom the directory could not suspend, or could not remove from the group.
    pub leavers: Vec<UserId>,
    /// The users whom the directory could not add to a group that limits its members.
    #[serde(default)]
    pub joiners: Vec<UserId>,
    /// Whether the directory or application wanted a user active whom another caller had suspended or deleted.
    #[serde(default)]
    pub is_rehire: bool,
    /// The new account that the directory got when it sent the names of this deleted user again.
    #[serde(default)]
    pub namesake: Option<UserId>,
}

impl DirectoryRefusal {
    /// Describes a refusal that has kept no leaver.
    pub fn new(request: &RequestContext, directory: UserId, target: Target, problem: &Problem) -> Self {
        Self {
            directory,
            target,
            at: request.now,
            route: format!("{} {}", request.route.method, request.route.path),
            code: problem.code().to_owned(),
            detail: problem.to_plain_text().chars().take(DETAIL_CHARS_MAX).collect(),
            leavers: Vec::new(),
            joiners: Vec::new(),
            is_rehire: false,
            namesake: None,
        }
    }

    /// Returns the users who still lack the limits of the group that the directory wanted to add them to.
    pub fn remaining_joiners(&self, policy: &Policy) -> Vec<UserId> {
        let Target::Group(group) = self.target else { return Vec::new() };
        let is_unlimited = |user: &UserId| {
            !policy.is_member(group, *user) && policy.user(*user).is_some_and(|it| it.is_active())
        };
        self.joiners.iter().copied().filter(is_unlimited).collect()
    }

    /// Whether a user who was to return is still not active.
    pub fn keeps_user_out(&self, policy: &Policy) -> bool {
        self.is_rehire
            && matches!(self.target, Target::User(user) if policy.user(user).is_some_and(|it| !it.is_active()))
    }

    /// Returns the leavers who still have the access that the directory wanted to take away.
    pub fn remaining_leavers(&self, policy: &Policy) -> Vec<UserId> {
        let has_access = |user: &UserId| match self.target {
            Target::Group(group) => policy.is_member(group, *user),
            Target::User(_) | Target::CreationBy(_) => policy
                .user(*user)
                .is_some_and(|user| matches!(user.status, UserStatus::Active | UserStatus::Invited)),
        };
        self.leavers.iter().copied().filter(has_access).collect()
    }

    /// Stores the refusal in place of the target's earlier refusal, without forgetting a user whose access is still
    /// wider than the directory wanted.
    pub async fn store(mut self, request: &RequestContext) -> Result<(), Problem> {
        let control = &request.app.control;
        if let Some(earlier) = read(request, self.target).await? {
            let leavers = earlier.remaining_leavers(&control.policy());
            let joiners = earlier.remaining_joiners(&control.policy());
            if self.leavers.is_empty()
                && self.joiners.is_empty()
                && !(leavers.is_empty() && joiners.is_empty())
            {
                return Ok(());
            }
            self.leavers.extend(leavers);
            self.joiners.extend(joiners);
        }
        for users in [&mut self.leavers, &mut self.joiners] {
            users.sort_unstable();
            users.dedup();
            users.truncate(USERS_MAX);
        }
        let record = Record {
            kind: KIND,
            id: self.target.record_id(),
            user: match self.target {
                Target::User(user) => Some(user),
                Target::Group(_) | Target::CreationBy(_) => None,
            },
            created_at: self.at,
            expires_at: Some(self.at.plus_seconds(KEPT_SECONDS)),
            value: RecordValue::new(serde_json::to_vec(&self).map_err(|error| unreadable(&error))?),
        };
        Ok(control.store().write_secrets(&[SecretWrite::PutRecord(record)]).await?)
    }
}

/// Counts a refused request.
pub fn count() {
    metrics::counter!("charter_scim_refusals_total").increment(1);
}

/// Records that a directory or an application wanted a user active, and that another caller's suspension stays. The
/// request itself succeeds, so nothing else would tell the administrators.
pub async fn note_rehire(request: &AuthenticatedRequest, user: UserId) {
    if request.preview.is_some() {
        return;
    }
    let program = if request.integration().is_some() { "an application" } else { "a directory" };
    let problem = Problem::from(suspended_by_another(program));
    tracing::warn!(sender = %request.user, %user, "a suspension was not lifted: see `charter audit findings leavers`");
    let refusal = DirectoryRefusal::new(request, request.user, Target::User(user), &problem);
    log_failure(DirectoryRefusal { is_rehire: true, ..refusal }.store(request).await);
}

/// Records that a directory sent the names of a deleted user, and got a new account. Only an administrator can know
/// whether both accounts are one person's.
pub async fn note_namesake(request: &AuthenticatedRequest, deleted: UserId, new: UserId) {
    if request.preview.is_some() {
        return;
    }
    let problem =
        Problem::new(Code::NameTaken, "the names were those of a deleted account, which was not restored");
    tracing::warn!(%deleted, %new, "a new account has a deleted account's names: see `charter audit findings leavers`");
    let refusal = DirectoryRefusal::new(request, request.user, Target::User(deleted), &problem);
    log_failure(DirectoryRefusal { namesake: Some(new), ..refusal }.store(request).await);
}

/// Removes a directory's refusal after its next request has succeeded, unless what was at stake still is.
pub async fn forget(request: &RequestContext, directory: UserId, target: Target) -> Result<(), Problem> {
    let Some(refusal) = read(request, target).await? else { return Ok(()) };
    let policy = request.app.control.policy();
    let is_settled = refusal.remaining_leavers(&policy).is_empty()
        && refusal.remaining_joiners(&policy).is_empty()
        && !refusal.keeps_user_out(&policy);
    if refusal.directory == directory && is_settled { remove(request, target).await } else { Ok(()) }
}

/// Removes the record of a refused rehire, after the directory has deactivated the user too.
pub async fn forget_rehire(request: &AuthenticatedRequest, user: UserId) -> Result<(), Problem> {
    let target = Target::User(user);
    let refusal = read(request, target).await?;
    let is_own = refusal.is_some_and(|it| it.is_rehire && it.directory == request.user);
    if is_own && request.preview.is_none() { remove(request, target).await } else { Ok(()) }
}

async fn remove(request: &RequestContext, target: Target) -> Result<(), Problem> {
    let removal = SecretWrite::RemoveRecord { kind: KIND, id: target.record_id() };
    Ok(request.app.control.store().write_secrets(&[removal]).await?)
}

/// The sender gets the answer to its request, even if the finding can't be updated.
pub fn log_failure(result: Result<(), Problem>) {
    if let Err(problem) = result {
        tracing::error!(code = problem.code(), "the finding about a directory's request can't be updated");
    }
}

/// Returns the refusals of the last 30 days. There is at most one for each user and group.
pub async fn all(request: &RequestContext) -> Result<Vec<DirectoryRefusal>, Problem> {
    let mut refusals = Vec::new();
    let mut query = RecordQuery::of_kind(KIND);
    loop {
        let page = request.app.control.store().records(query).await?;
        for record in &page {
            refusals.extend(decode(record, request.now)?);
        }
        if page.len() < query.rows_max() {
            return Ok(refusals);
        }
        query.before = page.last().map(|record| record.id);
    }
}

async fn read(request: &RequestContext, target: Target) -> Result<Option<DirectoryRefusal>, Problem> {
    let record = request.app.control.store().record(KIND, target.record_id()).await?;
    record.map_or(Ok(None), |record| decode(&record, request.now))
}

fn decode(record: &Record, now: Timestamp) -> Result<Option<DirectoryRefusal>, Problem> {
    if record.expires_at.is_some_and(|end| end <= now) {
        return Ok(None);
    }
    serde_json::from_slice(record.value.expose()).map(Some).map_err(|error| unreadable(&error))
}

fn unreadable(error: &serde_json::Error) -> Problem {
    tracing::error!(%error, "the record of a directory's refused request is invalid");
    Problem::internal()
}
