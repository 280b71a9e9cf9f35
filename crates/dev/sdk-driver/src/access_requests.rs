//! The calls about access requests, and a request as the cases describe it.

use crate::failure::{Failure, access_of};
use charter_client::{
    application::{Charter, RequestView, Timestamp},
    types::{AccessRequest, AccessRequestAnswer},
};
use serde::Deserialize;
use serde_json::{Number, Value, json};

const SECOND_MICROS: i64 = 1_000_000;

#[derive(Deserialize)]
pub(crate) struct Asking {
    object: String,
    role: Option<String>,
    permissions: Option<Vec<String>>,
    seconds: Option<Number>,
    reason: Option<String>,
}

impl Asking {
    pub(crate) async fn make(self, client: &Charter) -> Result<Value, Failure> {
        let access = access_of(self.role.as_deref(), self.permissions.as_deref())?;
        let seconds = whole_seconds(self.seconds)?;
        Ok(describe(&client.request_access(&self.object, &access, seconds, self.reason.as_deref()).await?))
    }
}

#[derive(Deserialize)]
pub(crate) struct Granting {
    id: String,
    seconds: Option<Number>,
    reason: Option<String>,
}

impl Granting {
    pub(crate) async fn make(self, client: &Charter) -> Result<Value, Failure> {
        let seconds = whole_seconds(self.seconds)?;
        Ok(describe(&client.grant_request(&self.id, seconds, self.reason.as_deref()).await?))
    }
}

pub(crate) async fn request_ids(client: &Charter, view: Option<&str>) -> Result<Vec<String>, Failure> {
    let view = match view {
        None => None,
        Some("own") => Some(RequestView::Own),
        Some("to_answer") => Some(RequestView::ToAnswer),
        Some(_) => return Err(Failure::Inexpressible),
    };
    let mut requests = client.access_requests(view);
    let mut ids = Vec::new();
    while let Some(request) = requests.try_next().await? {
        ids.push(request.id.to_string());
    }
    Ok(ids)
}

pub(crate) fn describe(request: &AccessRequest) -> Value {
    let object = request.object.as_ref();
    let permissions: Vec<&str> = request.permissions.iter().map(|known| known.key.as_str()).collect();
    json!({
        "id": request.id,
        "state": request.state,
        "user": request.user.external_id,
        "reference": request.reference,
        "object": object.map(|object| format!("{}:{}", object.object_type, object.external_id)),
        "owner": request.owner.as_ref().map(|owner| &owner.external_id),
        "hidden": request.hidden,
        "role": request.role.as_ref().map(|role| &role.slug),
        "permissions": permissions,
        "seconds": request.seconds,
        "reason": request.reason,
        "opened_at": unix_seconds(request.opened_at),
        "lapses_at": unix_seconds(request.lapses_at),
        "lapse_cause": request.lapse_cause,
        "answer": request.answer.as_ref().map(describe_answer),
        "can_answer": request.can_answer,
    })
}

fn describe_answer(answer: &AccessRequestAnswer) -> Value {
    json!({
        "by": answer.by.external_id,
        "at": unix_seconds(answer.at),
        "reason": answer.reason,
        "grant": answer.grant,
        "grant_active": answer.grant_active,
        "expires_at": answer.expires_at.map(unix_seconds),
    })
}

const fn unix_seconds(time: Timestamp) -> i64 {
    time.as_micros() / SECOND_MICROS
}

fn whole_seconds(seconds: Option<Number>) -> Result<Option<u32>, Failure> {
    let Some(seconds) = seconds else { return Ok(None) };
    let whole = seconds.as_u64().and_then(|whole| u32::try_from(whole).ok());
    whole.map(Some).ok_or(Failure::Inexpressible)
}
