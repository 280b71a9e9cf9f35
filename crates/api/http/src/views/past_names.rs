//! Resolves the names in a question about the past, for the API and for the offline tools. The caller must be allowed
//! to read the whole log, because the result tells which names exist or existed.

use charter_api_types as dto;
use charter_control::AsOfError;
use charter_events::{GroupId, NameTag, ObjectId, ObjectReference, Offset, Scope, Timestamp, UserId};
use charter_http_core::{parameter::Parameter, problem::Problem, request_context::AuthenticatedRequest};
use charter_policy::{NoNameHolder, PastName, Policy};
use charter_store::as_of::{AsOf, resolve_version};
use std::ops::RangeInclusive;
use uuid::Uuid;

/// The most holders that a refusal or an answer lists.
const LISTED_MAX: usize = 10;

#[derive(Debug, thiserror::Error)]
pub enum PastNameError {
    #[error("there is no {kind} `{name}`, now or earlier")]
    Unknown { kind: &'static str, name: String },
    #[error("several {kind}s had this name during this time: name the {kind} by its id, such as {}", .ids.join(" or "))]
    Several { kind: &'static str, ids: Vec<String> },
}

impl PastNameError {
    pub fn of_parameter(self, parameter: Parameter) -> Problem {
        match &self {
            Self::Unknown { kind, name } => Problem::no_such(kind, name).with_field(parameter.name),
            Self::Several { .. } => Problem::invalid_parameter(parameter.name, self.to_string()),
        }
    }
}

/// The names of one question.
pub struct PastNames<'a> {
    newest: &'a Policy,
    span: Option<RangeInclusive<Offset>>,
    /// The resolved names that others have had too. The answer must say so.
    pub reused: Vec<dto::ReusedName>,
}

impl<'a> PastNames<'a> {
    /// Without a span of versions, each name means its latest holder.
    pub const fn during(newest: &'a Policy, span: Option<RangeInclusive<Offset>>) -> Self {
        Self { newest, span, reused: Vec::new() }
    }

    /// Takes the bounds of a list, which are both included. The span begins with the version before the first listed
    /// event, so that a deletion in the range counts for the name's earlier holder.
    pub async fn between(
        request: &'a AuthenticatedRequest,
        from: Option<AsOf>,
        to: Option<AsOf>,
    ) -> Result<Self, Problem> {
        let first = match from {
            Some(AsOf::Offset(offset)) => Offset::new(offset.get().saturating_sub(1)).unwrap_or_default(),
            Some(AsOf::Time(time)) => version_at(request, time.saturating_add_micros(-1)).await?,
            None => Offset::ZERO,
        };
        let last = match to {
            Some(AsOf::Offset(offset)) => offset,
            Some(AsOf::Time(time)) => version_at(request, time).await?,
            None => Offset::MAX,
        };
        Ok(Self::during(&request.policy, from.or(to).map(|_| first..=last)))
    }

    /// Resolves the user that a parameter names. An erased user is found while their names are kept.
    pub async fn user_in_request(
        &mut self,
        request: &AuthenticatedRequest,
        parameter: Parameter,
        text: &str,
    ) -> Result<UserId, Problem> {
        let accounts = request.app.control.accounts();
        let tags = accounts.name_tags(self.newest, text);
        let kept =
            Vec::from_iter(accounts.kept_names(&self.newest.erased_holders_of(&tags)).await?.into_keys());
        let holder = self.holder(PastName::User { text, tags: &tags, kept: &kept });
        holder.map(UserId::new).map_err(|error| error.of_parameter(parameter))
    }

    pub fn user(&mut self, text: &str, tags: &[NameTag]) -> Result<UserId, PastNameError> {
        self.holder(PastName::User { text, tags, kept: &[] }).map(UserId::new)
    }

    pub fn group(&mut self, text: &str) -> Result<GroupId, PastNameError> {
        self.holder(PastName::Group(text)).map(GroupId::new)
    }

    pub fn object(&mut self, text: &str) -> Result<ObjectId, PastNameError> {
        self.holder(PastName::Object(text)).map(ObjectId::new)
    }

    /// Takes `global` too.
    pub fn scope(&mut self, text: &str) -> Result<Scope, PastNameError> {
        if text == "global" { Ok(Scope::Global) } else { self.object(text).map(Scope::Object) }
    }

    fn holder(&mut self, name: PastName<'_>) -> Result<Uuid, PastNameError> {
        let (kind, text) = match name {
            PastName::User { text, .. } => ("user", text),
            PastName::Group(text) => ("group", text),
            PastName::Object(text) => ("object", text),
        };
        match self.newest.holder_of_name(name, self.span.clone()) {
            Ok(mut found) => {
                found.others.truncate(LISTED_MAX);
                if !found.others.is_empty() || found.had_erased_holder {
                    self.reused.push(dto::ReusedName {
                        name: text.to_owned(),
                        holder: found.id,
                        others: found.others,
                        had_erased_holder: found.had_erased_holder,
                    });
                }
                Ok(found.id)
            }
            Err(NoNameHolder::Unknown) => Err(PastNameError::Unknown { kind, name: text.to_owned() }),
            Err(NoNameHolder::Several(ids)) => {
                let reference = ObjectReference::parse(text).filter(|_| matches!(name, PastName::Object(_)));
                let prefix = reference.map(|it| format!("{}:", it.object_type)).unwrap_or_default();
                let ids = ids.iter().take(LISTED_MAX).map(|id| format!("`{prefix}{id}`")).collect();
                Err(PastNameError::Several { kind, ids })
            }
        }
    }
}

pub(crate) async fn version_at(request: &AuthenticatedRequest, time: Timestamp) -> Result<Offset, Problem> {
    let control = &request.app.control;
    let corrections: Vec<_> = request.policy.clock_corrections().iter().map(|it| it.offset).collect();
    let store = control.store();
    let found =
        resolve_version(store.as_ref(), &control.head(), &corrections, AsOf::Time(time), request.now).await;
    match found.map_err(AsOfError::from) {
        Ok(version) => Ok(version.head.offset),
        Err(AsOfError::BeforeFirstEvent { .. }) => Ok(Offset::ZERO),
        Err(AsOfError::BeyondHead { .. }) => Ok(Offset::MAX),
        Err(error) => Err(error.into()),
    }
}
