//! Resolves the names in the filters of the history.

use super::{FROM, OBJECT, SUBJECT, TO, parse_bound};
use charter_api_types as dto;
use charter_events::{CorePermission, GroupId, Scope, UserId};
use charter_http::views::{
    lists::filters,
    past_names::{PastNameError, PastNames},
};
use charter_http_core::{
    parameter::Parameter,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
};
use uuid::Uuid;

pub(super) struct FilterNames<'a> {
    request: &'a AuthenticatedRequest,
    /// `None` for a caller who reads only the history of one object. They get today's names, as far as they see them.
    past: Option<PastNames<'a>>,
}

impl<'a> FilterNames<'a> {
    pub(super) async fn of(request: &'a AuthenticatedRequest, may_read_all: bool) -> Result<Self, Problem> {
        let past = if may_read_all {
            Some(PastNames::between(request, parse_bound(request, FROM)?, parse_bound(request, TO)?).await?)
        } else {
            None
        };
        Ok(Self { request, past })
    }

    /// Refuses a caller who may not read the history of the object.
    pub(super) fn object(&mut self, text: &str) -> Result<Uuid, Problem> {
        let request = self.request;
        let needs = RequiredPermission::Core(CorePermission::AuditRead);
        let id = match self.past.as_mut().map(|past| past.object(text)) {
            Some(Ok(id)) if request.policy.object(id).is_none() => return Ok(id.as_uuid()),
            Some(Ok(id)) => id,
            Some(Err(error @ PastNameError::Several { .. })) => return Err(error.of_parameter(OBJECT)),
            // The usual refusal also says what is wrong with the form of the name.
            Some(Err(PastNameError::Unknown { .. })) | None => {
                request.object_ref(text, OBJECT.name, &needs)?
            }
        };
        request.require(CorePermission::AuditRead, Scope::Object(id))?;
        Ok(id.as_uuid())
    }

    pub(super) async fn user(&mut self, parameter: Parameter, text: &str) -> Result<Option<UserId>, Problem> {
        match &mut self.past {
            Some(past) => past.user_in_request(self.request, parameter, text).await.map(Some),
            None => filters::user(self.request, parameter.name, text),
        }
    }

    pub(super) fn group(&mut self, text: &str) -> Result<Option<GroupId>, Problem> {
        match &mut self.past {
            Some(past) => past.group(text).map(Some).map_err(|error| error.of_parameter(SUBJECT)),
            None => filters::group(self.request, SUBJECT.name, text).map(|found| found.or(text.parse().ok())),
        }
    }

    pub(super) fn into_reused(self) -> Vec<dto::ReusedName> {
        self.past.map(|past| past.reused).unwrap_or_default()
    }
}
