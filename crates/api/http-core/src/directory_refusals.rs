//! The last refused request of a directory about each user and group. A refusal is no event, so it is a record beside
//! the log, where every server finds it for the findings.

use crate::{problem::Problem, request_context::RequestContext};
use charter_events::{GroupId, Timestamp, UserId};
use charter_policy::{Policy, UserStatus};
use charter_store::{Record, RecordKind, RecordQuery, RecordValue, SecretWrite};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

const KIND: RecordKind = RecordKind::DirectoryRefusal;
const KEPT_SECONDS: u32 = 30 * 86_400;
const DETAIL_CHARS_MAX: usize = 2_000;
const LEAVERS_MAX: usize = 1_000;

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
        }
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

    /// Stores the refusal in place of the target's earlier refusal, without forgetting a leaver who still has access.
    pub async fn store(mut self, request: &RequestContext) -> Result<(), Problem> {
        let control = &request.app.control;
        let earlier = read(request, self.target).await?;
        let earlier_leavers = earlier.map(|it| it.remaining_leavers(&control.policy())).unwrap_or_default();
        if self.leavers.is_empty() && !earlier_leavers.is_empty() {
            return Ok(());
        }
        self.leavers.extend(earlier_leavers);
        self.leavers.sort_unstable();
        self.leavers.dedup();
        self.leavers.truncate(LEAVERS_MAX);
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

/// Removes a directory's refusal after its next request has succeeded, unless a leaver still has access.
pub async fn forget(request: &RequestContext, directory: UserId, target: Target) -> Result<(), Problem> {
    let control = &request.app.control;
    let Some(refusal) = read(request, target).await? else { return Ok(()) };
    if refusal.directory == directory && refusal.remaining_leavers(&control.policy()).is_empty() {
        control
            .store()
            .write_secrets(&[SecretWrite::RemoveRecord { kind: KIND, id: target.record_id() }])
            .await?;
    }
    Ok(())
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
